#include "proxy/policy_api/policy.h"

#include <assert.h>
#include <stdlib.h>

#include "config/model/policies/policies.h"
#include "config/model/policies/policies_sum.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/maintenance_route.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

/* Returns the route's section with the rules of the namespace's that add up, as a new reference. A
 * secret header is for the routes that have no headers of their own. */
static json_t *sum_of(const char *name, const json_t *inherited, const struct model_route *route)
{
    json_t *own = json_object_get(route->policies, name);
    if (inherited != NULL && strcmp(name, "access") == 0 &&
        !model_strings_has(&route->tags, POLICIES_SUM_OWN_ACCESS))
        return policies_sum_access(inherited, own);
    if (inherited == NULL || strcmp(name, "headers") != 0 ||
        model_strings_has(&route->tags, POLICIES_SUM_OWN_HEADERS))
        return json_incref(own);
    json_t *all = json_object();
    policies_sum_headers(all, inherited, false);
    policies_sum_headers(all, own, true);
    return all;
}

/* Returns a new object with the merged sections. A route's `false` removes the namespace's
 * section. route may be NULL. */
static json_t *merge(json_t *ns_sections, const struct model_route *route)
{
    json_t *all = json_object();
    json_each_member (name, section, ns_sections)
        json_put_shared(all, name, section);
    json_each_member (name, section, route != NULL ? route->policies : NULL) {
        if (json_is_false(section))
            (void)json_object_del(all, name);
        else
            json_put(all, name, sum_of(name, json_object_get(all, name), route));
    }
    return all;
}

/* Adds an empty section for each policy that only backends have. A policy reads their sections from
 * the route. */
static void add_backend_sections(json_t *all, const struct model_route *route)
{
    for (size_t i = 0; i < backends_count(route); i++) {
        json_each_member (name, section, json_text_unconst(backends_at(route, i).policies)) {
            if (json_object_get(all, name) == NULL)
                json_put(all, name, json_object());
        }
    }
}

static bool implements(const struct policy_type *t, enum policy_hook hook)
{
    const bool others[POLICY_HOOK_COUNT] = {
        [POLICY_REQUEST_SENT] = t->request_sent != NULL,
        [POLICY_UPSTREAM_ERROR] = t->upstream_error != NULL,
        [POLICY_ERROR_PAGE] = t->error_page != NULL,
        [POLICY_RESPONSE_HEADERS] = t->response_headers != NULL,
        [POLICY_RESPONSE_BODY] = t->response_body != NULL,
        [POLICY_OWNS_HEADER] = t->owns_header != NULL,
        [POLICY_CALLER_KEY] = t->caller_key != NULL,
        [POLICY_MASK_URL] = t->mask_url != NULL,
        [POLICY_LOG] = t->log != NULL,
    };
    return hook < POLICY_PHASE_COUNT ? t->phases[hook] != NULL : others[hook];
}

static void compile(struct policy_scope *scope, unsigned id)
{
    struct policy *p = scope->policy;
    const struct policy_type *t = p->table->types[id];
    const json_t *section = policies_value_at(p->source, t->section);
    if (section == NULL)
        return;
    scope->is_inherited =
        scope->route == NULL || policies_value_at(scope->route->policies, t->section) == NULL;
    p->configs[id] = t->create(section, scope);
    assert(p->configs[id] != NULL);
    for (enum policy_hook hook = POLICY_ACCESS; hook < POLICY_HOOK_COUNT; hook++) {
        if (implements(t, hook) && (t->uses == NULL || t->uses(p->configs[id], hook)))
            p->hooks[hook] |= (policy_mask)1 << id;
    }
}

struct policy *policy_create(const struct policy_table *table, const struct model_namespace *ns,
                             const struct model_route *route)
{
    json_t *source = merge(ns != NULL ? ns->policies : NULL, route);
    if (route != NULL && json_object_get(source, "static") == NULL &&
        maintenance_route_name(route).len > 0)
        json_put(source, "static", json_object());
    add_backend_sections(source, route);
    if (json_object_size(source) == 0) {
        json_decref(source);
        return NULL;
    }
    assert(table != NULL); /* a configured policy must never be skipped */
    struct policy *p = mem_alloc(sizeof(*p) + table->count * sizeof(p->configs[0]));
    struct policy_scope scope = {.policy = p, .ns = ns, .route = route};
    if (ns != NULL)
        scope.ns_name = str_of(ns->name);
    if (route != NULL)
        scope.ns_name = str_of(route->ns);
    p->refs = 1;
    p->table = table;
    p->source = source;
    for (unsigned id = 0; id < table->count; id++)
        compile(&scope, id);
    return p;
}

struct policy *policy_ref(struct policy *p)
{
    if (p != NULL) {
        assert(p->refs > 0 && p->refs < UINT32_MAX);
        p->refs++;
    }
    return p;
}

void policy_unref(struct policy *p)
{
    if (p == NULL || --p->refs > 0)
        return;
    for (unsigned id = p->table->count; id-- > 0;) {
        if (p->configs[id] != NULL)
            p->table->types[id]->destroy(p->configs[id]);
    }
    json_decref(p->source);
    free(p);
}

bool policy_is_stateless(const struct policy *p)
{
    for (unsigned id = 0; p != NULL && id < p->table->count; id++) {
        if (p->configs[id] != NULL && !p->table->types[id]->is_stateless)
            return false;
    }
    return true;
}
