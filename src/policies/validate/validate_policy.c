/* Validate policy: checks requests against JSON Schemas. The script compiler turns the section into
 * a module, which runs before the route's own modules and under the same limits.
 */
#include <stdlib.h>

#include "base/mem.h"
#include "model/model.h"
#include "policies/policy_table.h"
#include "policy/policy.h"

/* Without a compiled validator the module fails to load, so requests are rejected. */
static void *create(const json_t *section, const struct policy_scope *scope)
{
    static char name[] = "policies.validate"; /* in logs and statistics */
    struct model_module *m = mem_alloc(sizeof(*m));
    (void)section;
    m->name = name;
    m->ns = mem_dup(scope->ns_name.p, scope->ns_name.len);
    m->compiled = scope->is_inherited ? scope->ns->policy_module : scope->route->policy_module;
    scope->policy->module = m;
    return m;
}

static void destroy(void *config)
{
    struct model_module *m = config;
    free(m->ns);
    free(m);
}

static void describe(const void *config, json_t *section, const struct http_head *request,
                     json_t *description)
{
    (void)config;
    (void)request;
    (void)json_object_set(description, "validate", section);
}

const struct policy_type validate_policy = {
    .section = "validate",
    .create = create,
    .destroy = destroy,
    .describe = describe,
};
