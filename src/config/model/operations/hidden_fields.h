/* Hidden fields: the strings of a resource that viewers, plans and logs do not get, and that
 * encryption at rest covers (docs/internals/design/configuration.md). They are
 * - its credentials (hidden_walk.h), and
 * - its marks: the paths of the other strings that have the value of a secret variable. The
 *   resource stores them in the internal field hiddenFields, as {PATH: true}.
 *
 * Documents, secrets and accounts have none. */
#ifndef CONFIG_MODEL_OPERATIONS_HIDDEN_FIELDS_H
#define CONFIG_MODEL_OPERATIONS_HIDDEN_FIELDS_H

#include "config/model/model.h"
#include "config/model/operations/hidden_values.h"

#define HIDDEN_FIELDS_NAME        "hiddenFields"
#define HIDDEN_FIELDS_PLACEHOLDER "(hidden)"
#define HIDDEN_FIELDS_CHANGED     "(hidden, changed)"

enum { HIDDEN_FIELDS_FORMAT = 17 }; /* the store format of marks */
enum { HIDDEN_FIELDS_URL_SIZE = 320 };

/* Returns true if resources of the kind can have hidden fields. */
bool hidden_fields_exist_in(enum model_kind kind);

/* Returns true if a resource has one. The second takes the stored form. */
bool hidden_fields_has(const struct model_resource *r);
bool hidden_fields_has_stored(enum model_kind kind, const json_t *stored);

/* Returns the marks of r, borrowed, or NULL. */
json_t *hidden_fields_marks(const struct model_resource *r);

/* Returns new marks for the strings of a resource in JSON form that have one of the values. */
json_t *hidden_fields_find(enum model_kind kind, const json_t *resource,
                           const struct hidden_values *values) __attribute__((warn_unused_result));

/* Adds those marks to r. Returns true if one is new. */
bool hidden_fields_mark(struct model_resource *r, const struct hidden_values *values);

/* Adds one mark. */
void hidden_fields_mark_path(struct model_resource *r, const char *path);
void hidden_fields_unmark(struct model_resource *r);

/* Appends the marked strings of r to the array. */
void hidden_fields_list(const struct model_resource *r, json_t *values);

/* Marks the strings of r that have a marked string of stored, which may be NULL. */
void hidden_fields_inherit(struct model_resource *r, const struct model_resource *stored);

/* Returns the values of the secret variables that the lists of a file have where they can be
 * hidden, as a new array; or NULL if there are none. variables is {name: value}. */
json_t *hidden_fields_values_in(const json_t *lists, json_t *variables)
    __attribute__((warn_unused_result));

/* The next three take ownership of a resource in JSON form, which may be NULL, and return it with
 * placeholders. marks may be NULL. */
json_t *hidden_fields_hide(enum model_kind kind, json_t *resource, const json_t *marks)
    __attribute__((warn_unused_result));
json_t *hidden_fields_hide_in(const struct model_resource *r, json_t *resource)
    __attribute__((warn_unused_result));

/* The same for both sides of a change. A new string that replaces another one becomes
 * HIDDEN_FIELDS_CHANGED. An old string is also hidden if its successor is marked. */
struct hidden_fields_side {
    json_t *resource;
    const json_t *marks;
};
void hidden_fields_hide_change(enum model_kind kind, struct hidden_fields_side *before,
                               struct hidden_fields_side *after);

/* Hides the credentials in an entry of the change log. Releases up to 0.3.0 logged them. */
void hidden_fields_hide_logged(json_t *entry);

/* Returns an endpoint of s for logs and diagnostics: url, or if that is hidden, its origin and a
 * placeholder in space. Different URLs of s stay different. */
struct str hidden_fields_show_url(const struct model_service *s, struct str url,
                                  char space[HIDDEN_FIELDS_URL_SIZE]);

/* Returns true if the path of one of the marks, which may be NULL, begins with prefix. */
bool hidden_fields_has_mark(const json_t *marks, struct str prefix);

/* Returns true if the route, which may be NULL, has a marked path. The paths of its requests are
 * then secret too. */
static inline bool hidden_fields_has_path(const struct model_route *route)
{
    return route != NULL && route->hidden_fields != NULL &&
           hidden_fields_has_mark(route->hidden_fields, STR("/paths/"));
}

#endif
