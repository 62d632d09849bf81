/* Compiled policies: the merged policy sections of a route and its namespace. A route's section
 * replaces the namespace's, except for the rules that add up (config/model/policies/policies_sum.h).
 *
 * Reference-counted. A request keeps the version that it started with. */
#ifndef PROXY_POLICY_API_POLICY_H
#define PROXY_POLICY_API_POLICY_H

#include "proxy/policy_api/policy_type.h"

struct model_module;

enum { POLICY_SHIPPED_MAX = 4 };

/* Read-only, except that a policy_type.create may set the marked members. */
struct policy {
    uint32_t refs;
    policy_mask hooks[POLICY_HOOK_COUNT]; /* the types to call for each hook */
    const struct policy_table *table;
    json_t *source; /* the merged sections, which the configs point into */
    /* Set by create: a module to run before those of the route; NULL: none. */
    const struct model_module *module;
    /* Set by shipped_module_create(): modules to run after those of the route. */
    const struct model_module *shipped[POLICY_SHIPPED_MAX];
    uint8_t shipped_count;
    /* Set by create: the gateway verifies the Authorization header of each request. */
    bool verifies_authorization;
    void *configs[]; /* by id; NULL: the route does not have that policy */
};

/* Returns NULL if there are no policies. ns and route may be NULL. All must outlive the result. */
struct policy *policy_create(const struct policy_table *table, const struct model_namespace *ns,
                             const struct model_route *route);

/* Both accept NULL. */
struct policy *policy_ref(struct policy *p);
void policy_unref(struct policy *p);

/* Returns true if all of its types are stateless. p may be NULL. */
bool policy_is_stateless(const struct policy *p);

/* Returns true if any policy uses the hook. p may be NULL. */
static inline bool policy_has(const struct policy *p, enum policy_hook hook)
{
    return p != NULL && p->hooks[hook] != 0;
}

/* Returns true if a policy adds a module to the route. p may be NULL. */
static inline bool policy_has_modules(const struct policy *p)
{
    return p != NULL && (p->module != NULL || p->shipped_count > 0);
}

#endif
