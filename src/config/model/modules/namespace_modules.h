/* Namespace modules: they run on each route of the namespace, before its own, unless the route has
 * them in skipModules. One that the route also lists runs once, with the route's options if it has
 * any. */
#ifndef CONFIG_MODEL_MODULES_NAMESPACE_MODULES_H
#define CONFIG_MODEL_MODULES_NAMESPACE_MODULES_H

#include "config/model/model.h"

/* Returns the first of them that runs on the route, or NULL. ns may be NULL. */
const char *namespace_modules_first(const struct model_namespace *ns, const struct model_route *r);

/* Returns a view of the route whose modules and module_options are the namespace's, the guards, and
 * then its own. If !with_own, its own are left out. The view
 * borrows the rest of r, and nothing of ns, which may be NULL. */
struct model_route *namespace_modules_merge(const struct model_namespace *ns,
                                            const struct model_route *r, bool with_own)
    __attribute__((warn_unused_result));

/* Frees such a view. Accepts NULL. */
void namespace_modules_destroy(struct model_route *view);

/* Returns true if two views have the same modules and options, or are both NULL. */
bool namespace_modules_equal(const struct model_route *a, const struct model_route *b);

/* Returns true if a runs each of them that b runs, with the same options. ns may be NULL. */
bool namespace_modules_cover(const struct model_namespace *ns, const struct model_route *a,
                             const struct model_route *b);

#endif
