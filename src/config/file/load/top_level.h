/* Top-level resources: the resource lists beside the settings of a file, and its keys "set" and
 * "exact". */
#ifndef CONFIG_FILE_LOAD_TOP_LEVEL_H
#define CONFIG_FILE_LOAD_TOP_LEVEL_H

#include "config/file/config.h"
#include "config/file/report.h"

struct top_level {
    json_t *lists; /* {"routes": [...], ...} as the file has them; NULL: none */
    json_t *set;   /* a string, or NULL */
    bool exact;
    json_t *taken; /* all that was removed from the tree */
};

/* Moves the lists, "set" and "exact" from tree to *t. */
void top_level_take(struct top_level *t, json_t *tree);

/* Returns true for those keys and "sites", and for a misspelled list. */
bool top_level_claims(const char *key);

/* Fills in t's other members. Reports wrong types, and keys of tree that look like a misspelled
 * list: its resources would be pruned. */
void top_level_read(struct top_level *t, json_t *tree, struct report *r);
void top_level_finish(struct top_level *t);

/* Returns a new object with the line of each list, such as {"routes": 12}. Call it
 * before sites add their own. The configuration's origins keep it under this name. */
#define TOP_LEVEL_LOCATIONS "top-level lists"
json_t *top_level_locate(json_t *tree, const struct report *r) __attribute__((warn_unused_result));

/* Rejects "sites" and resource lists without a value. Call it before they leave the tree. */
void top_level_check_values(json_t *tree, struct report *r);

#endif
