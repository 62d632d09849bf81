/* Apply target: the desired state, decoded from an apply's lists. Internal to change/. */
#ifndef STATE_CHANGE_APPLY_CHANGE_TARGET_H
#define STATE_CHANGE_APPLY_CHANGE_TARGET_H

#include "config/model/operations/hidden_values.h"
#include "core/base/hmap.h"
#include "state/change/apply/change_apply.h"
#include "state/change/apply/change_merge.h"

struct store_read;

struct change_target_item {
    struct hmap_node node;           /* by key */
    struct model_resource *resource; /* NULL once taken */
    char *path;                      /* "routes[0]" */
    char *key;                       /* store key */
    size_t key_len;
    change_merge_mask stated; /* not in a restore: see change_merge_stated() */
    bool is_declared;         /* a secret without a value: no set gains it by naming it */
    char *set;                /* restore only: its set; NULL: none */
};

struct change_target {
    VEC_OF(struct change_target_item *);
    struct hmap keys;
};

/* An apply's lists. Parsed JSON takes ten times the memory of its text, so the first reading
 * replaces all entries by null and keeps their text. Each reading parses one entry at a time. */
struct change_target_lists {
    json_t *json;    /* borrowed */
    struct buf text; /* one line per entry */
    bool is_packed;
    struct hidden_values hidden; /* the resources get marks for these */
};

void change_target_lists_init(struct change_target_lists *l, json_t *json);
void change_target_lists_finish(struct change_target_lists *l);

/* Authorizes a resource before it is looked up in the store. Returning false stops the reading. */
typedef bool (*change_target_allow_fn)(void *user, const struct model_ref *ref);

/* Decodes the lists and reports errors in problems. Omitted secrets are filled in from the
 * store. */
void change_target_init(struct change_target *t, struct store_read *read,
                        struct change_target_lists *lists, const char *default_ns,
                        change_target_allow_fn allow, void *user, struct model_problems *problems);

/* Decodes lists of all kinds, including accounts, in store form. */
void change_target_init_whole(struct change_target *t, struct store_read *read,
                              struct change_target_lists *lists, struct model_problems *problems);
void change_target_finish(struct change_target *t);

struct str change_target_key(const struct change_target_item *item);

#endif
