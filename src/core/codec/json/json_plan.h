/* JSON plan: a list of edits by path, compiled into a tree. The result equals that of applying the
 * edits one after another. In the tree, a member's name alone decides its new name and the edits of
 * its value. A node is compiled when a text first reaches it, because wildcards multiply the nodes.
 * Not thread-safe. */
#ifndef CORE_CODEC_JSON_JSON_PLAN_H
#define CORE_CODEC_JSON_JSON_PLAN_H

#include "core/codec/json/json_index.h"

struct json_plan;
struct json_plan_edit;

enum json_plan_kind { JSON_PLAN_REMOVE, JSON_PLAN_RENAME, JSON_PLAN_SET, JSON_PLAN_ADD };

/* The changes to a member. A slot is a name in the output that several members may compete for. */
struct json_plan_rule {
    struct str key;      /* the name as it is compared; NULL: all names that no path has */
    struct str new_name; /* with its quotes; empty: it stays */
    bool is_removed;
    uint32_t slot; /* unique in the plan; 0: none */
    uint32_t rank; /* a renamed member replaces those of its slot with a lower rank, and earlier
                    * ones with the same */
    struct json_plan_edit *below; /* the edits of its value */
    size_t below_count;
    struct json_plan_node *inner; /* those edits, once they are compiled */
};

/* A member for an object in which its slot is empty. */
struct json_plan_addition {
    struct str name; /* with its quotes */
    const struct json_index *source;
    const struct json_index_node *value;
    struct json_plan_rule rule; /* has the slot, and the later edits of the value */
};

/* The changes to an object, or to each object in an array. */
struct json_plan_node {
    struct json_plan_rule *rules; /* sorted by key */
    size_t rule_count;
    uint64_t lengths; /* a bit for the length of each key, modulo 64 */
    bool has_renames;
    struct json_plan_rule other;
    struct json_plan_addition *additions;
    size_t addition_count;
};

/* Returns the one form of a character that has several cases. */
typedef uint32_t (*json_plan_fold_fn)(uint32_t c);

/* edits is a JSON array of [kind, argument, name, ...], in which the name null is a wildcard, and
 * the argument is the new name or the value. With fold, names match in any case; it is called for
 * characters outside ASCII. Returns NULL if edits is malformed. */
struct json_plan *json_plan_create(struct str edits, json_plan_fold_fn fold);

/* Accepts NULL. */
void json_plan_destroy(struct json_plan *p);

size_t json_plan_size(const struct json_plan *p);
uint32_t json_plan_slot_count(const struct json_plan *p);

/* Returns the rule for the whole text. */
struct json_plan_rule *json_plan_root(struct json_plan *p);

/* Returns the node for the value of a rule that has edits below. Returns NULL if the plan has grown
 * too large. */
struct json_plan_node *json_plan_enter(struct json_plan *p, struct json_plan_rule *rule);

/* Returns the rule for a name, which is valid, without quotes and still escaped. */
struct json_plan_rule *json_plan_find(struct json_plan *p, struct json_plan_node *node,
                                      struct str name, bool is_coded);

#endif
