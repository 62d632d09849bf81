/* Hidden walk: visits the strings of a resource in JSON form, and says what their position makes of
 * them. It owns the rule of which strings are credentials. It skips sources, certificates, and the
 * fields that are always redacted. */
#ifndef CONFIG_MODEL_OPERATIONS_HIDDEN_WALK_H
#define CONFIG_MODEL_OPERATIONS_HIDDEN_WALK_H

#include "config/model/model.h"

struct hidden_walk_string {
    const char *path; /* a JSON Pointer: "/policies/headers/request/set/Authorization" */
    struct str text;
    bool is_credential;  /* by its name or form, wherever it came from */
    bool is_name;        /* of a resource or a host; it is never hidden */
    bool is_destination; /* a service or a URL to which the resource sends requests */
    bool is_sent;        /* it may go to those destinations */
    bool is_element;     /* it is below a list, so its path may change */
};

/* Returns the replacement of the string as a new reference, or NULL to keep it. */
typedef json_t *(*hidden_walk_fn)(void *user, const struct hidden_walk_string *s);

/* Returns the resource with the replacements as a new reference, and leaves the argument as it is.
 * Without a replacement, the result is the argument itself. */
json_t *hidden_walk_map(enum model_kind kind, const json_t *resource, hidden_walk_fn fn, void *user)
    __attribute__((warn_unused_result));

/* The same without a result. */
void hidden_walk_each(enum model_kind kind, const json_t *resource, hidden_walk_fn fn, void *user);

/* Returns the value at a path, or NULL. A member may have any spelling. */
json_t *hidden_walk_at(const json_t *resource, struct str path);

#endif
