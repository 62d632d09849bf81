/* Hot reload rules: compares and merges two configurations by each key's enum keys_reload. */
#ifndef CONFIG_FILE_RELOAD_RELOADABLE_H
#define CONFIG_FILE_RELOAD_RELOADABLE_H

#include "config/file/config.h"

/* A changed key that needs a restart. running and wanted are malloc()ed JSON, or "absent". */
struct reloadable_deferred {
    const char *path;
    char *running;
    char *wanted;
};
struct reloadable_deferred_list {
    VEC_OF(struct reloadable_deferred);
};

/* Sets *ret to wanted, but with the running values of keys that need a restart, and adds those that
 * differ to deferred. Returns ERR_INVALID if the combination is invalid. */
enum err_code reloadable_merge(const struct config *running, const struct config *wanted,
                               struct config **ret, struct reloadable_deferred_list *deferred,
                               struct err *e) __attribute__((warn_unused_result));
void reloadable_deferred_finish(struct reloadable_deferred_list *deferred);

/* Returns true if both configurations are equal, ignoring the file name. */
bool reloadable_equal(const struct config *a, const struct config *b);

/* Returns true if they differ at most in their resources, and in the settings that sites imply. The
 * running control process can then apply b. */
bool reloadable_equal_for_control(const struct config *a, const struct config *b);

/* The same, and they have the same folders and declared secrets. Workers get the rest from the
 * control process. */
bool reloadable_equal_for_workers(const struct config *a, const struct config *b);

/* Exchanges all that reloadable_equal_for_control() ignores. */
void reloadable_swap_sites(struct config *a, struct config *b);

/* Records in c->top_level.given which of the settings that sites imply the file gives itself, and whether
 * it gives the drain timeout. Call it before the sites are expanded. */
void reloadable_note_given(struct config *c, const json_t *tree);
bool reloadable_is_given(const struct config *c, const char *path);

/* Frees the resources and their origins. A hash takes their place, for reloadable_equal(). */
void reloadable_drop_resources(struct config *c);

#endif
