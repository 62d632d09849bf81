#include "proxy/catalog/catalog_route.h"

#include <assert.h>
#include <string.h>

#include "config/model/model.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/modules/module_file.h"
#include "config/model/modules/namespace_modules.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/fallback_route.h"
#include "config/routing/guard_clearance.h"
#include "config/routing/known_mistakes.h"
#include "config/routing/path_pattern.h"
#include "core/base/container.h"
#include "core/base/err.h"
#include "core/base/hash.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/hex.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_backends.h"
#include "proxy/catalog/catalog_canary.h"
#include "proxy/catalog/catalog_declaration.h"
#include "proxy/catalog/catalog_limits.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/policy_api/policy.h"
#include "script/modules/script_reload.h"
#include "state/change/validate/modules/change_chain.h"

/* Skips a resource name that is not a valid header value. */
static void add_header(struct catalog_route *r, struct str name, const char *value)
{
    struct str text = str_of(value);
    if (text.len > 0 && http_head_is_value(text))
        r->headers.v[r->headers.n++] = (struct http_header){.name = name, .value = text};
}

static void make_loop_token(struct catalog_route *r, const struct node_segment *node)
{
    const struct str ns = str_of(r->model->ns);
    const struct str name = str_of(r->model->name);
    uint64_t keys[2];
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        keys[i] = node != NULL ? node_segment_key(node, (char)('m' + i), ns, name)
                               : hash_bytes(hash_bytes(i, ns), name);
    static_assert(CATALOG_ROUTE_LOOP_TOKEN_SIZE == 2 * sizeof(keys), "two digits for each byte");
    (void)hex_encode(r->loop_token, (struct str){(const char *)keys, sizeof(keys)});
}

static void acquire_modules(struct catalog_route *r)
{
    const struct model_strings *names = &catalog_route_listing(r)->modules;
    free(r->modules);
    r->module_count = names->n;
    r->modules = names->n > 0 ? mem_calloc(names->n, sizeof(*r->modules)) : NULL;
    for (size_t i = 0; i < names->n; i++)
        catalog_slot_acquire(&r->modules[i], catalog_slot_get(r->module_slots, str_of(names->v[i])),
                             r);
}

/* Requires an unlinked route. */
static void drop_early(struct catalog_route *r)
{
    if (r->early != NULL)
        namespace_modules_destroy(r->early->merged);
    free(r->early);
    r->early = NULL;
}

struct catalog_route *catalog_route_create(struct model_resource *resource, struct hmap *services,
                                           struct hmap *modules, const struct node_segment *node)
{
    assert(resource->kind == MODEL_ROUTE);
    const struct model_route *model = &resource->route;
    struct catalog_route *r = mem_alloc(sizeof(*r));
    r->refs = 1;
    r->resource = resource;
    r->model = model;
    r->backends = catalog_backends_create(model);
    r->has_retry_rules = backends_has_retry_rules(&model->forwarding);
    r->limits = catalog_limits_create(model);
    make_loop_token(r, node);
    if (node != NULL)
        r->series.key = node_segment_series_key(node, NODE_SERIES_ROUTE, 0, str_of(model->ns),
                                                str_of(model->name));

    r->headers.cap = 3;
    r->headers.v = mem_calloc(r->headers.cap, sizeof(struct http_header));
    add_header(r, STR("X-DGate-Namespace"), model->ns);
    add_header(r, STR("X-DGate-Route"), model->name);
    add_header(r, STR("X-DGate-Service"), model->service);

    if (model->service[0] != '\0')
        catalog_slot_acquire(&r->service, catalog_slot_get(services, str_of(model->service)), r);
    r->module_slots = modules;
    acquire_modules(r);
    return r;
}

void catalog_route_keep_patterns(struct catalog_route *r, struct path_pattern *const *patterns,
                                 uint32_t count)
{
    assert(r->patterns == NULL);
    r->pattern_count = count;
    r->patterns = count > 0 ? mem_calloc(count, sizeof(struct path_pattern *)) : NULL;
    for (size_t i = 0; i < count; i++)
        r->patterns[i] = path_pattern_ref(patterns[i]);
}

struct catalog_route *catalog_route_ref(struct catalog_route *r)
{
    assert(r->refs > 0 && r->refs < UINT32_MAX);
    r->refs++;
    return r;
}

void catalog_route_unref(struct catalog_route *r)
{
    if (r == NULL)
        return;
    assert(r->refs > 0);
    if (--r->refs > 0)
        return;
    assert(r->service.slot == NULL && r->program == NULL && !ilist_linked(&r->node));
    for (size_t i = 0; i < r->pattern_count; i++)
        path_pattern_unref(r->patterns[i]);
    free(r->patterns);
    free(r->headers.v);
    free(r->modules);
    drop_early(r);
    namespace_modules_destroy(r->merged);
    free(r->backends);
    free(r->clearance);
    json_decref(r->identity.dropped);
    json_decref(r->identity.exposed);
    policy_unref(r->policy);
    catalog_limits_destroy(r->limits);
    catalog_declaration_unref(r->declaration);
    model_destroy(r->resource);
    free(r);
}

static void drop_fallback(struct catalog_route *r)
{
    policy_unref(r->fallback.policy);
    catalog_route_unref(r->fallback.route);
    r->fallback.policy = NULL;
    r->fallback.route = NULL;
}

void catalog_route_detach(struct catalog_route *r, struct hmap *services, struct hmap *modules)
{
    r->canaries = NULL;
    drop_fallback(r);
    catalog_route_unlink(r);
    catalog_slot_release(services, &r->service);
    for (size_t i = 0; i < r->module_count; i++)
        catalog_slot_release(modules, &r->modules[i]);
}

struct catalog_service *catalog_route_service(const struct catalog_route *r)
{
    return r->service.slot != NULL ? r->service.slot->service : NULL;
}

struct policy *catalog_route_fallback_policy(struct catalog_route *r,
                                             struct catalog_route *fallback)
{
    if (r->fallback.route == fallback)
        return policy_ref(r->fallback.policy);
    const struct model_route view = fallback_route_view(r->model, fallback->model);
    struct policy *p = policy_create(fallback->policy_table, fallback->ns, &view);
    json_decref(view.policies);
    if (catalog_route_is_current(r)) {
        drop_fallback(r);
        r->fallback.route = catalog_route_ref(fallback);
        r->fallback.policy = policy_ref(p);
    }
    return p;
}

struct policy *catalog_route_policy(struct catalog_route *r)
{
    if (!r->is_policy_compiled) {
        r->policy = policy_create(r->policy_table, r->ns, r->model);
        r->has_policy = r->policy != NULL;
        r->is_policy_compiled = true;
    }
    return r->policy;
}

/* Keeps the program if its modules and options stay the same. */
static void set_namespace_modules(struct catalog_route *r, const struct model_namespace *ns)
{
    struct model_route *merged =
        namespace_modules_first(ns, r->model) != NULL || guard_modules_count(r->model) > 0
            ? namespace_modules_merge(ns, r->model, true)
            : NULL;
    if (r->early != NULL)
        catalog_route_unlink(r->early);
    drop_early(r);
    if (namespace_modules_equal(merged, r->merged)) {
        namespace_modules_destroy(merged);
        return;
    }
    catalog_route_unlink(r);
    for (size_t i = 0; i < r->module_count; i++)
        catalog_slot_release(r->module_slots, &r->modules[i]);
    namespace_modules_destroy(r->merged);
    r->merged = merged;
    acquire_modules(r);
}

struct catalog_route *catalog_route_early(struct catalog_route *r)
{
    if (!policy_has_modules(catalog_route_policy(r)))
        return r;
    if (r->early == NULL) {
        struct model_route *merged = namespace_modules_merge(r->ns, r->model, true);
        r->early = mem_alloc(sizeof(*r->early));
        /* The view keeps the order of the modules, so it shares the route's slots. */
        *r->early = (struct catalog_route){.model = r->model,
                                           .merged = merged,
                                           .modules = r->modules,
                                           .module_count = merged->modules.n,
                                           .canaries = r->canaries,
                                           .is_policy_compiled = true};
    }
    return r->early;
}

static void set_check(struct catalog_route *r, enum catalog_route_check check, bool is_needed)
{
    r->guard_checks = (uint8_t)(is_needed ? r->guard_checks | check : r->guard_checks & ~check);
}

static void set_namespace_guards(struct catalog_route *r, const struct model_namespace *ns)
{
    const struct model_route plain = {.ns = r->model->ns};
    const struct guard_settings own = {r->model, ns};
    free(r->clearance);
    r->clearance = NULL;
    r->holds_responses = restrictions_hold_responses(own);
    set_check(r, CATALOG_ROUTE_LEAVES_NAMESPACE,
              !guard_settings_cover(own, (struct guard_settings){&plain, ns}));
    struct known_mistake m __attribute__((uninitialized));
    const bool has_mistake = known_mistakes_in_effect(own, &m);
    set_check(r, CATALOG_ROUTE_HAS_MISTAKE, has_mistake && !m.unless_certificate);
    set_check(r, CATALOG_ROUTE_HAS_MISTAKE_UNLESS_CERTIFICATE, has_mistake && m.unless_certificate);
}

void catalog_route_set_namespace(struct catalog_route *r, struct catalog_declaration *d)
{
    const struct model_namespace *ns = catalog_declaration_model(d);
    struct catalog_declaration *old = r->declaration;
    set_namespace_guards(r, ns);
    set_namespace_modules(r, ns);
    if (policy_has_modules(r->policy))
        catalog_route_unlink(r);
    drop_fallback(r);
    policy_unref(r->policy);
    r->policy = NULL;
    catalog_limits_set_namespace(r->limits, r->model, ns);
    r->declaration = catalog_declaration_ref(d);
    r->ns = ns;
    catalog_declaration_unref(old);
    r->identity.version = 0;
    r->has_policy = true;
    r->is_policy_compiled = false;
    const bool was_used =
        r->program != NULL || r->link_error != NULL || r->is_canary_resolved || r->fingerprint != 0;
    if (was_used && policy_has_modules(catalog_route_policy(r)))
        catalog_route_unlink(r);
}

void catalog_route_follow_domains(struct catalog_route *r, bool require_certificate)
{
    set_check(r, CATALOG_ROUTE_NEEDS_CERTIFICATE,
              require_certificate && guard_claim_follows_domains(r->model));
}

struct guard_settings catalog_route_settings(const void *route)
{
    const struct catalog_route *r = route;
    return (struct guard_settings){r->model, r->ns};
}

struct guard_cover catalog_route_cover(const struct catalog_route *r, const struct router *router)
{
    return (struct guard_cover){router, catalog_route_settings, .own = catalog_route_settings(r)};
}

struct guard_clearance *catalog_route_clearance(struct catalog_route *r)
{
    if (r->clearance == NULL)
        r->clearance = guard_clearance_create(r->model);
    return r->clearance;
}

bool catalog_route_has_program(struct catalog_route *r)
{
    const struct policy *p = r->has_policy ? catalog_route_policy(r) : NULL;
    return r->module_count > 0 || policy_has_modules(p);
}

/* Returns the route's modules in a list that the caller frees. canary, unless NULL, replaces its
 * base module. Missing modules are skipped, and *missing names the last of them. */
static const struct model_module **list_modules(struct catalog_route *r,
                                                const struct model_module *canary, size_t *count,
                                                const char **missing)
{
    const struct policy *p = catalog_route_policy(r);
    const struct model_module **list =
        mem_calloc(r->module_count + 1 + POLICY_SHIPPED_MAX, sizeof(*list));
    *count = 0;
    *missing = NULL;
    if (p != NULL && p->module != NULL)
        list[(*count)++] = p->module;
    for (size_t i = 0; i < r->module_count; i++) {
        const struct catalog_slot *slot = r->modules[i].slot;
        assert(slot != NULL);
        if (canary != NULL && strcmp(slot->name, canary->version_of) == 0)
            list[(*count)++] = canary;
        else if (catalog_slot_module(slot) != NULL)
            list[(*count)++] = catalog_slot_module(slot);
        else
            *missing = slot->name;
    }
    for (size_t i = 0; p != NULL && i < p->shipped_count; i++)
        list[(*count)++] = p->shipped[i];
    return list;
}

static uint64_t fingerprint_of(struct catalog_route *r)
{
    size_t count = 0;
    const char *missing = NULL;
    const struct model_module **list = list_modules(r, NULL, &count, &missing);
    const uint64_t fingerprint = route_modules_fingerprint(catalog_route_listing(r), list, count);
    free(list);
    return fingerprint;
}

struct catalog_canary *catalog_route_find_canary(struct catalog_route *r)
{
    assert(r->canaries != NULL);
    for (size_t i = 0; r->canary == NULL && i < r->module_count; i++) {
        const struct catalog_slot *base = r->modules[i].slot;
        const struct model_module *m = catalog_canary_lookup(r->canaries, base->name);
        if (m != NULL) {
            r->canary = catalog_canary_create(m, catalog_slot_module(base), r->model);
        }
    }
    r->is_canary_resolved = true;
    return r->canary;
}

struct str catalog_route_module_label(const struct catalog_route *r, struct str name)
{
    for (size_t i = 0; r != NULL && r->modules != NULL && i < r->module_count; i++) {
        const struct catalog_slot *slot = r->modules[i].slot;
        if (slot != NULL && slot->module != NULL && str_eq(name, str_of(slot->name)))
            return str_of(module_file_label(&slot->module->module));
    }
    return name;
}

uint64_t catalog_route_fingerprint(struct catalog_route *r)
{
    if (r->fingerprint == 0)
        r->fingerprint = fingerprint_of(r);
    return r->fingerprint;
}

static enum err_code link_program(struct catalog_route *r, const struct model_module *canary,
                                  struct script_vm *vm, struct route_modules **ret, struct err *e)
{
    size_t count = 0;
    const char *missing = NULL;
    const struct model_module **list = list_modules(r, canary, &count, &missing);
    const struct model_route *listing = catalog_route_listing(r);
    const struct policy *p = catalog_route_policy(r);
    const size_t first_listed = p != NULL && p->module != NULL ? 1 : 0;
    enum err_code rc = ERR_CONFLICT;
    if (missing != NULL)
        rc = err_set(e, ERR_NOT_FOUND, "module %s does not exist", missing);
    else if (!change_chain_skips_guard(listing, list + first_listed, e))
        rc = route_modules_create(vm, listing, list, count, ret, e);
    free(list);
    return rc;
}

/* Drops a failed start after a pause, which doubles each time. What the start needed may be
 * available now, and a cold worker needs more CPU time than a warm one. */
static void retry_failed_start(struct catalog_route *r)
{
    enum { DOUBLINGS_MAX = 6 };
    const uint32_t retries = r->start_retries;
    const uint64_t failed_ns =
        r->program != NULL ? script_start_failed_ns(r->program) : r->link_failed_ns;
    if (now_mono_ns() - failed_ns < (uint64_t)NS_PER_S << retries)
        return;
    catalog_route_unlink(r);
    r->start_retries = retries < DOUBLINGS_MAX ? retries + 1 : retries;
}

static struct route_modules *reload_program(struct catalog_route *r,
                                            const struct model_module *canary,
                                            struct route_modules **program)
{
    size_t count = 0;
    const char *missing = NULL;
    const struct model_module **list = list_modules(r, canary, &count, &missing);
    assert(missing == NULL); /* deleting a module unlinks its routes */
    struct route_modules *next = script_reload_step(program, catalog_route_listing(r), list, count);
    free(list);
    return next;
}

struct route_modules *catalog_route_link(struct catalog_route *r, struct script_vm *vm,
                                         struct err *e)
{
    assert(catalog_route_has_program(r));
    if (r->program != NULL ? script_start_error(r->program) != NULL : r->link_error != NULL)
        retry_failed_start(r);
    struct route_modules *program = r->program;
    if (program != NULL && script_reload_is_needed(program))
        program = reload_program(r, NULL, &r->program);
    if (program != NULL)
        return program;
    if (r->link_error == NULL) {
        struct err error;
        if (link_program(r, NULL, vm, &r->program, &error) == ERR_OK)
            return r->program;
        log_error("proxy", "route %s/%s: %s", r->model->ns, r->model->name, error.msg);
        r->link_error = mem_alloc(sizeof(*r->link_error));
        *r->link_error = error;
        r->link_failed_ns = now_mono_ns();
    }
    *e = *r->link_error;
    return NULL;
}

struct route_modules *catalog_route_link_canary(struct catalog_route *r, struct catalog_canary *t,
                                                struct script_vm *vm, struct err *e)
{
    if (t->link_failed)
        return NULL;
    if (t->program != NULL && script_reload_is_needed(t->program)) {
        struct route_modules *next = reload_program(r, t->module, &t->program);
        if (next != NULL)
            return next;
    }
    if (t->program != NULL) {
        const struct err *why = script_start_error(t->program);
        if (why == NULL)
            return t->program;
        *e = *why;
        t->link_failed = true;
        return NULL;
    }
    t->link_failed = link_program(r, t->module, vm, &t->program, e) != ERR_OK;
    return t->program;
}

static void unlink_program(struct catalog_route *r)
{
    catalog_canary_destroy(r->canary);
    r->canary = NULL;
    r->is_canary_resolved = false;
    route_modules_unref(r->program);
    r->program = NULL;
    r->fingerprint = 0;
    free(r->link_error);
    r->link_error = NULL;
    r->start_retries = 0;
}

void catalog_route_unlink(struct catalog_route *r)
{
    unlink_program(r);
    if (r->early != NULL)
        unlink_program(r->early);
}
