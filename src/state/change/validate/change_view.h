/* Change view: the state that a request is validated against, a store snapshot overlaid with the
 * request's own parts. Every read from the store adds a guard; reads of the request's parts do not.
 * Internal to change/. */
#ifndef STATE_CHANGE_VALIDATE_CHANGE_VIEW_H
#define STATE_CHANGE_VALIDATE_CHANGE_VIEW_H

#include "state/change/change_part.h"
#include "state/change/validate/routes/route_index.h"

struct change_view;

/* Sets the snapshot members of the n parts, which must outlive the view. default_namespace: that
 * namespace exists without being stored. */
enum err_code change_view_create(struct store *store, struct route_index *routes,
                                 struct change_part *parts, size_t n, bool default_namespace,
                                 struct change_view **ret, struct err *e)
    __attribute__((warn_unused_result));
void change_view_destroy(struct change_view *v);

/* Ends the snapshot; the guards remain valid. */
enum err_code change_view_end_snapshot(struct change_view *v, struct err *e)
    __attribute__((warn_unused_result));

/* Returns the revision of the set's last membership change, or 0 if the set does not exist. */
uint64_t change_view_set_revision(const struct change_view *v, struct str set);

/* Borrows the declared_secrets of the request. change_view_awaits() returns true for one of them that
 * does not exist yet. */
void change_view_declare(struct change_view *v, const json_t *secrets);
bool change_view_awaits(struct change_view *v, const struct model_ref *ref);

/* Returns true if ref exists after the change. */
bool change_view_exists(struct change_view *v, const struct model_ref *ref);

/* Like change_view_exists(), and sets *part to the part that puts it (else NULL) and *value to the
 * stored value (else empty). */
bool change_view_get(struct change_view *v, const struct model_ref *ref,
                     const struct change_part **part, struct str *value);

/* Returns the resource after the change, which may be a built-in module, or NULL. The caller
 * destroys *stored. */
const struct model_resource *change_view_find(struct change_view *v, const struct model_ref *ref,
                                              struct model_resource **stored);

/* Returns the request's part for ref, or NULL. */
const struct change_part *change_view_entry(const struct change_view *v,
                                            const struct model_ref *ref);

/* change_view_each() visits everything that exists after the change with scope's kind, namespace
 * and, for documents, collection (if not empty). fn gets either part, or key and value, and returns
 * false to stop. */
struct change_view_item {
    const struct change_part *part; /* put by the request, or NULL */
    struct str key;
    struct str value;
};
typedef bool (*change_view_fn)(void *user, const struct change_view_item *item);
void change_view_each(struct change_view *v, const struct model_ref *scope, change_view_fn fn,
                      void *user);

/* Like change_view_each() for the routes of ns, but skips most stored routes that have none of the
 * terms. It visits all routes that the request puts there. */
void change_view_each_route(struct change_view *v, struct str ns,
                            const struct route_index_terms *terms, change_view_fn fn, void *user);

/* Returns the snapshot, for reads without a guard. */
struct store_read *change_view_read(const struct change_view *v);

/* Adds a guard: no resource under prefix was written after revision. */
void change_view_guard_range(struct change_view *v, struct str prefix, uint64_t revision);

/* Returns the guards, borrowed. */
const struct engine_guard *change_view_guards(const struct change_view *v, size_t *count);

#endif
