#include "proxy/catalog/catalog.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "config/model/routes/fallback_route.h"
#include "config/routing/host_pattern.h"
#include "config/routing/host_table.h"
#include "config/routing/router.h"
#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_canary.h"
#include "proxy/catalog/catalog_entry.h"
#include "proxy/catalog/catalog_eviction.h"
#include "proxy/catalog/catalog_handler.h"
#include "proxy/catalog/catalog_identity.h"
#include "proxy/catalog/catalog_index.h"
#include "proxy/catalog/catalog_internal.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/catalog/catalog_slot.h"
#include "proxy/catalog/catalog_state.h"
#include "proxy/catalog/domain_tls.h"
#include "proxy/policy_api/policy.h"
#include "proxy/upstream/balancer/balancer.h"
#include "proxy/upstream/balancer/rotation.h"

struct domain {
    struct hmap_node node;
    char *name;
    struct domain_tls tls;
    bool requires_certificate;
};

static struct catalog_route *build_route(struct catalog_entry_owner *owner,
                                         struct model_resource *resource);

struct catalog *catalog_create(struct script_vm *vm, const struct catalog_options *options)
{
    struct catalog *c = mem_alloc(sizeof(*c));
    c->vm = vm;
    c->options = *options;
    ilist_init(&c->handlers);
    ilist_init(&c->address_domains);
    c->hosts = host_table_create();
    c->index = catalog_index_create();
    c->owner.build = build_route;
    catalog_eviction_init(&c->eviction);
    c->no_routes = router_create();
    c->listeners = catalog_listeners_create(c);
    catalog_listeners_use_routes(c->listeners, &c->index->listeners);
    return c;
}

void catalog_destroy(struct catalog *c)
{
    if (c == NULL)
        return;
    c->options.client = NULL;
    catalog_clear(c);
    hmap_finish(&c->namespaces);
    host_table_destroy(c->hosts);
    catalog_listeners_destroy(c->listeners);
    while (!catalog_index_release(c->index))
        continue;
    router_destroy(c->no_routes);
    free(c);
}

/* --- namespaces and domains --- */

static struct catalog_ns *ns_get(struct catalog *c, struct str name)
{
    struct catalog_ns *s = catalog_state_find_ns(c, name);
    if (s != NULL)
        return s;
    s = mem_alloc(sizeof(*s));
    s->name = mem_dup(name.p, name.len);
    s->view.original = &s->view;
    s->view.router = c->no_routes;
    if (c->options.node != NULL)
        s->view.series.key = node_segment_series_key(c->options.node, NODE_SERIES_NAMESPACE, 0,
                                                     (struct str){0}, name);
    ilist_init(&s->built);
    s->identity = (struct catalog_identity){.catalog = c, .ns = s->name, .version = 1};
    hmap_add(&c->namespaces, &s->node, (struct str){s->name, name.len});
    if (str_eq(name, STR("default")))
        c->fallback = s;
    return s;
}

static void ns_drop_if_empty(struct catalog *c, struct catalog_ns *s)
{
    if (s->declared != NULL || s->routes != NULL ||
        s->services.count + s->modules.count + s->domains.count > 0)
        return;
    assert(ilist_empty(&s->built));
    if (c->fallback == s)
        c->fallback = NULL;
    hmap_remove(&c->namespaces, &s->node);
    hmap_finish(&s->services);
    hmap_finish(&s->modules);
    vec_finish(&s->canaries);
    catalog_identity_finish(&s->identity);
    hmap_finish(&s->domains);
    free(s->name);
    free(s);
}

static void put_patterns(struct host_table *hosts, const struct model_domain *model,
                         struct domain_tls *tls)
{
    struct host_pattern **patterns =
        mem_calloc(model->patterns.n + 1, sizeof(struct host_pattern *));
    int64_t *tiers = mem_calloc(model->patterns.n + 1, sizeof(*tiers));
    struct host_table_domain domain = {.ns = str_of(model->ns),
                                       .name = str_of(model->name),
                                       .priority = model->priority,
                                       .patterns = patterns,
                                       .tiers = tiers,
                                       .flags = tls->flags,
                                       .data = tls};
    for (size_t i = 0; i < model->patterns.n; i++) {
        struct err e;
        if (host_pattern_create(str_of(model->patterns.v[i]), &patterns[domain.count], &e) ==
            ERR_OK)
            tiers[domain.count++] = model_domain_tier(model, i);
        else
            log_error("proxy", "domain %s/%s: ignoring invalid pattern %s: %s", model->ns,
                      model->name, model->patterns.v[i], e.msg);
    }
    host_table_put(hosts, &domain);
    free(tiers);
    free(patterns);
}

static struct domain *domain_get(struct catalog *c, struct catalog_ns *s, const char *name)
{
    struct hmap_node *n = hmap_get(&s->domains, str_of(name));
    if (n != NULL)
        return container_of(n, struct domain, node);
    struct domain *d = mem_calloc(1, sizeof(*d));
    d->name = mem_strdup(name);
    hmap_add(&s->domains, &d->node, str_of(d->name));
    c->counts[MODEL_DOMAIN]++;
    return d;
}

static void set_required(struct catalog_ns *s, struct domain *d, bool is_required)
{
    const bool had_any = s->required_mtls_domains > 0;
    s->required_mtls_domains += is_required;
    s->required_mtls_domains -= d->requires_certificate;
    d->requires_certificate = is_required;
    if (had_any == (s->required_mtls_domains > 0))
        return;
    ilist_for_each (n, &s->built)
        catalog_route_follow_domains(container_of(n, struct catalog_route, node), !had_any);
}

static void put_domain(struct catalog *c, struct catalog_ns *s, const struct model_domain *model)
{
    struct domain *d = domain_get(c, s, model->name);
    c->mtls_domains -= d->tls.client_ca != NULL;
    s->mtls_domains -= d->tls.client_ca != NULL;
    domain_tls_update(&d->tls, model, &c->address_domains);
    c->mtls_domains += d->tls.client_ca != NULL;
    s->mtls_domains += d->tls.client_ca != NULL;
    set_required(s, d,
                 d->tls.client_ca != NULL && model->client_cert == MODEL_CLIENT_CERT_REQUIRED);
    put_patterns(c->hosts, model, &d->tls);
}

static void remove_domain(struct catalog *c, struct catalog_ns *s, struct str name)
{
    struct hmap_node *n = hmap_get(&s->domains, name);
    if (n == NULL)
        return;
    struct domain *d = container_of(n, struct domain, node);
    hmap_remove(&s->domains, n);
    host_table_remove(c->hosts, str_of(s->name), str_of(d->name));
    c->mtls_domains -= d->tls.client_ca != NULL;
    s->mtls_domains -= d->tls.client_ca != NULL;
    set_required(s, d, false);
    domain_tls_finish(&d->tls);
    free(d->name);
    free(d);
    c->counts[MODEL_DOMAIN]--;
}

/* --- routes --- */

/* Call it after the index has changed. May free s. */
static void follow_index(struct catalog *c, struct catalog_ns *s)
{
    s->routes = catalog_index_find_namespace(c->index, s->node.key);
    s->view.router = s->routes != NULL ? s->routes->router : c->no_routes;
    ns_drop_if_empty(c, s);
}

static struct catalog_route *build_route(struct catalog_entry_owner *owner,
                                         struct model_resource *resource)
{
    struct catalog *c = container_of(owner, struct catalog, owner);
    struct catalog_ns *s = catalog_state_find_ns(c, str_of(resource->route.ns));
    struct catalog_route *r =
        catalog_route_create(resource, &s->services, &s->modules, c->options.node);
    r->canaries = &s->canaries;
    r->identity.of_namespace = &s->identity;
    r->policy_table = c->options.policies;
    catalog_route_set_namespace(r, s->declared);
    catalog_route_follow_domains(r, s->required_mtls_domains > 0);
    ilist_push(&s->built, &r->node);
    catalog_eviction_add(&c->eviction, r);
    return r;
}

struct catalog_route *catalog_find_route(const struct catalog *c, struct str ns, struct str name)
{
    struct catalog_entry *e = catalog_index_find(c->index, ns, name);
    return e != NULL ? catalog_entry_route(e) : NULL;
}

struct catalog_route *catalog_find_fallback(const struct catalog *c,
                                            const struct model_route *route)
{
    const struct str name = fallback_route_name(route);
    return name.len > 0 ? catalog_find_route(c, str_of(route->ns), name) : NULL;
}

struct policy *catalog_find_policy(struct catalog_namespace *view, catalog_policy_fn matches,
                                   void *user)
{
    const struct catalog_ns *s = container_of(view->original, struct catalog_ns, view);
    if (view->policy != NULL && matches(user, view->policy, NULL))
        return view->policy;
    if (s->routes == NULL)
        return NULL;
    hmap_for_each (n, &s->routes->members) {
        struct catalog_entry *e = container_of(n, struct catalog_index_member, node)->entry;
        /* A route without policies inherits the namespace's, which were checked above. */
        struct policy *p = e->has_policies ? catalog_route_policy(catalog_entry_route(e)) : NULL;
        if (p != NULL && matches(user, p, e->route))
            return p;
    }
    return NULL;
}

static void detach_route(struct catalog_ns *s, struct catalog_route *r)
{
    ilist_remove(&r->node);
    catalog_eviction_remove(r);
    if (r->refs > 1) { /* for the requests that still hold it */
        (void)catalog_identity_dropped(r);
        (void)catalog_identity_exposed(r);
    }
    r->identity.of_namespace = NULL;
    catalog_route_detach(r, &s->services, &s->modules);
}

void catalog_evict_idle(struct catalog *c, uint64_t now_ms)
{
    uint32_t budget = 512; /* routes; about a millisecond */
    struct catalog_entry *e = NULL;
    while ((e = catalog_eviction_next(&c->eviction, now_ms, &budget)) != NULL) {
        detach_route(catalog_state_find_ns(c, str_of(catalog_entry_ns(e))), e->route);
        catalog_entry_drop_route(e);
    }
}

struct catalog_entry *catalog_create_entry(struct catalog *c, struct model_resource *r,
                                           struct str json)
{
    return catalog_entry_create(&c->owner, c->options.policies, r, json);
}

void catalog_note_added(struct catalog *c, const struct catalog_entry *e)
{
    if (e->details->reserving == NULL && e->details->claims == NULL)
        return;
    struct catalog_ns *s = catalog_state_find_ns(c, str_of(catalog_entry_ns(e)));
    catalog_reserved_add(&s->view.reserved, c->options.policies, e->details->reserving);
    catalog_identity_count_claims(&s->identity, e->details->claims, 1);
}

void catalog_note_leaving(struct catalog *c, const struct catalog_entry *e)
{
    if (e->route == NULL && e->details->reserving == NULL && e->details->claims == NULL)
        return;
    struct catalog_ns *s = catalog_state_find_ns(c, str_of(catalog_entry_ns(e)));
    if (e->details->reserving != NULL)
        catalog_reserved_remove(&s->view.reserved, c->options.policies, e->details->reserving);
    if (e->route != NULL)
        detach_route(s, e->route);
    catalog_identity_count_claims(&s->identity, e->details->claims, -1);
}

void catalog_put_entry(struct catalog *c, struct catalog_entry *e)
{
    const struct str ns = str_of(catalog_entry_ns(e));
    const struct catalog_entry *old =
        catalog_index_find(c->index, ns, str_of(catalog_entry_name(e)));
    if (old != NULL)
        catalog_note_leaving(c, old);
    catalog_index_put(c->index, e);
    follow_index(c, ns_get(c, ns));
    catalog_note_added(c, e);
}

/* May free s. */
static void remove_route(struct catalog *c, struct catalog_ns *s, struct str name)
{
    const struct catalog_entry *e = catalog_index_find(c->index, s->node.key, name);
    if (e == NULL)
        return;
    catalog_note_leaving(c, e);
    catalog_index_remove(c->index, s->node.key, name);
    follow_index(c, s);
}

struct catalog_index *catalog_swap_index(struct catalog *c, struct catalog_index *next)
{
    struct catalog_index *old = c->index;
    c->index = next;
    catalog_listeners_use_routes(c->listeners, &next->listeners);
    hmap_for_each (n, &next->namespaces)
        follow_index(c, ns_get(c, n->key));
    hmap_for_each (n, &old->namespaces)
        follow_index(c, catalog_state_find_ns(c, n->key));
    return old;
}

/* --- other resources --- */

static void replace_service(const struct catalog *c, struct catalog_ns *s,
                            struct catalog_slot *slot, struct catalog_service *next)
{
    if (next != NULL)
        rotation_stagger(next->balancer->rotation, c->options.worker, c->options.workers);
    if (slot->service != NULL && c->options.client != NULL)
        catalog_service_evict_removed(slot->service, next, c->options.client);
    catalog_slot_set_service(&s->services, slot, next);
}

static void refresh_endpoints(const struct catalog *c, struct catalog_ns *s,
                              struct catalog_slot *slot)
{
    struct catalog_service *next = slot != NULL && slot->service != NULL
                                       ? catalog_service_rediscover(slot->service, c->options.node)
                                       : NULL;
    if (next != NULL)
        replace_service(c, s, slot, next);
}

void catalog_refresh_endpoints(struct catalog *c, struct str ns, struct str service)
{
    struct catalog_ns *s = catalog_state_find_ns(c, ns);
    if (s != NULL)
        refresh_endpoints(c, s, catalog_slot_find(&s->services, service));
}

void catalog_refresh_all_endpoints(struct catalog *c)
{
    hmap_for_each (n, &c->namespaces) {
        struct catalog_ns *s = container_of(n, struct catalog_ns, node);
        hmap_for_each (each, &s->services)
            refresh_endpoints(c, s, container_of(each, struct catalog_slot, node));
    }
}

static bool is_shared(const struct catalog_service *service)
{
    return service != NULL && service->model->shared_with.n > 0;
}

/* full_name is NAMESPACE/NAME, by which other namespaces know a shared service of owner. */
static void count_identities(const struct catalog *c, struct catalog_ns *owner,
                             const char *full_name, bool in_all, int sign)
{
    catalog_identity_count_service(&owner->identity, full_name + owner->node.key.len + 1, sign);
    if (!in_all)
        return;
    hmap_for_each (n, &c->namespaces)
        catalog_identity_count_service(&container_of(n, struct catalog_ns, node)->identity,
                                       full_name, sign);
}

/* Takes over the reference to next, which may be NULL. */
static void set_service(struct catalog *c, struct catalog_ns *s, struct str name,
                        struct catalog_service *next)
{
    struct catalog_slot *slot =
        next != NULL ? catalog_slot_get(&s->services, name) : catalog_slot_find(&s->services, name);
    if (slot == NULL)
        return;
    c->counts[MODEL_SERVICE] += next != NULL;
    c->counts[MODEL_SERVICE] -= slot->service != NULL;
    const bool in_all = is_shared(slot->service) || is_shared(next);
    const size_t size = s->node.key.len + name.len + sizeof("/");
    char *full_name = mem_alloc(size);
    (void)snprintf(full_name, size, "%s/%.*s", s->name, STR_ARG(name));
    count_identities(c, s, full_name, in_all, -1);
    replace_service(c, s, slot, next);
    count_identities(c, s, full_name, in_all, 1);
    free(full_name);
    if (next != NULL)
        refresh_endpoints(c, s, slot); /* they may have changed since next was created */
}

struct catalog_service *catalog_create_service(const struct catalog *c, struct model_resource *r)
{
    return catalog_service_create(r, c->options.node);
}

void catalog_put_service(struct catalog *c, struct catalog_service *service)
{
    set_service(c, ns_get(c, str_of(service->model->ns)), str_of(service->model->name), service);
}

static void unlink_uses(const struct catalog_slot *slot)
{
    ilist_for_each (n, &slot->refs)
        catalog_route_unlink(container_of(n, struct catalog_slot_ref, node)->route);
}

/* Registers or unregisters m if it is a canary, and unlinks the routes that use its base module. */
static void set_canary(struct catalog_ns *s, const struct model_resource *m, bool is_added)
{
    if (m == NULL || str_of(m->module.version_of).len == 0)
        return;
    const struct catalog_slot *slot = catalog_slot_find(&s->modules, str_of(m->module.version_of));
    if (is_added)
        vec_push(&s->canaries, &m->module);
    else
        catalog_canary_unregister(&s->canaries, &m->module);
    if (slot != NULL)
        unlink_uses(slot);
}

/* Unlinks the programs that contain the module. Each is linked again on its next use. */
static void set_module(struct catalog *c, struct catalog_ns *s, struct str name,
                       struct model_resource *resource)
{
    struct catalog_slot *slot = resource != NULL ? catalog_slot_get(&s->modules, name)
                                                 : catalog_slot_find(&s->modules, name);
    if (slot == NULL)
        return;
    unlink_uses(slot);
    catalog_handler_unlink(&c->handlers, s->node.key, name);
    set_canary(s, slot->module, false);
    set_canary(s, resource, true);
    c->counts[MODEL_MODULE] += resource != NULL;
    c->counts[MODEL_MODULE] -= slot->module != NULL;
    catalog_slot_set_module(&s->modules, slot, resource);
}

static bool has_guard_settings(const struct model_namespace *ns)
{
    static const struct model_route plain;
    return ns != NULL && guard_settings_any((struct guard_settings){&plain, ns});
}

/* Takes ownership of r. NULL: the namespace is no longer declared. */
static void declare(struct catalog *c, struct catalog_ns *s, struct model_resource *r)
{
    struct catalog_declaration *declared = catalog_declaration_create(r);
    const struct model_namespace *ns = catalog_declaration_model(declared);
    const struct model_namespace *old = catalog_declaration_model(s->declared);
    c->counts[MODEL_NAMESPACE] += r != NULL;
    c->counts[MODEL_NAMESPACE] -= s->declared != NULL;
    c->guarded_namespaces += has_guard_settings(ns);
    c->guarded_namespaces -= has_guard_settings(old);
    ilist_for_each (n, &s->built)
        catalog_route_set_namespace(container_of(n, struct catalog_route, node), declared);
    if (ns != NULL)
        catalog_reserved_add(&s->view.reserved, c->options.policies, ns->policies);
    if (old != NULL)
        catalog_reserved_remove(&s->view.reserved, c->options.policies, old->policies);
    policy_unref(s->view.policy);
    s->view.policy = policy_create(c->options.policies, ns, NULL);
    catalog_declaration_unref(s->declared);
    s->declared = declared;
    if (c->options.on_namespace != NULL)
        c->options.on_namespace(c->options.user);
}

static void count_listeners(struct catalog *c)
{
    c->counts[MODEL_LISTENER] = catalog_listeners_count(c->listeners);
    c->mtls_listeners = catalog_listeners_mtls_count(c->listeners);
}

static void put_route(struct catalog *c, struct model_resource *r, struct str json)
{
    struct catalog_entry *e = catalog_create_entry(c, r, json);
    catalog_put_entry(c, e);
    catalog_entry_unref(e);
}

void catalog_put(struct catalog *c, struct model_resource *r)
{
    catalog_put_stored(c, r, STR(""));
}

void catalog_put_stored(struct catalog *c, struct model_resource *r, struct str json)
{
    struct model_ref ref = model_ref_of(r);
    switch (r->kind) {
    case MODEL_NAMESPACE:
        declare(c, ns_get(c, ref.name), r);
        return;
    case MODEL_DOMAIN:
        put_domain(c, ns_get(c, ref.ns), &r->domain);
        break;
    case MODEL_SERVICE:
        catalog_put_service(c, catalog_create_service(c, r));
        return;
    case MODEL_ROUTE:
        put_route(c, r, json);
        return;
    case MODEL_MODULE:
        set_module(c, ns_get(c, ref.ns), ref.name, r);
        return;
    case MODEL_LISTENER:
        catalog_listeners_put(c->listeners, r);
        count_listeners(c);
        return;
    case MODEL_COLLECTION:
    case MODEL_DOCUMENT:
    case MODEL_SECRET:
    case MODEL_USER:
    case MODEL_TOKEN:
    case MODEL_ALL_COUNT:
        break;
    }
    model_destroy(r);
}

void catalog_remove(struct catalog *c, const struct model_ref *ref)
{
    struct catalog_ns *s =
        catalog_state_find_ns(c, ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns);
    if (ref->kind == MODEL_LISTENER) {
        catalog_listeners_remove(c->listeners, ref->name);
        count_listeners(c);
    }
    if (s == NULL)
        return;
    switch (ref->kind) {
    case MODEL_NAMESPACE:
        declare(c, s, NULL);
        break;
    case MODEL_DOMAIN:
        remove_domain(c, s, ref->name);
        break;
    case MODEL_SERVICE:
        set_service(c, s, ref->name, NULL);
        break;
    case MODEL_ROUTE:
        remove_route(c, s, ref->name);
        return;
    case MODEL_MODULE:
        set_module(c, s, ref->name, NULL);
        break;
    case MODEL_LISTENER:
    case MODEL_COLLECTION:
    case MODEL_DOCUMENT:
    case MODEL_SECRET:
    case MODEL_USER:
    case MODEL_TOKEN:
    case MODEL_ALL_COUNT:
        break;
    }
    ns_drop_if_empty(c, s);
}

static void ns_clear(struct catalog *c, struct catalog_ns *s)
{
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&s->services)) != NULL)
        set_service(c, s, n->key, NULL);
    while ((n = hmap_any(&s->modules)) != NULL)
        set_module(c, s, n->key, NULL);
    while ((n = hmap_any(&s->domains)) != NULL)
        remove_domain(c, s, n->key);
    declare(c, s, NULL);
    ns_drop_if_empty(c, s);
}

static void clear_routes(struct catalog *c)
{
    struct catalog_index_cursor at = {0};
    const struct catalog_index_member *m = NULL;
    while ((m = catalog_index_next(c->index, &at)) != NULL)
        catalog_note_leaving(c, m->entry);
    struct catalog_index *old = catalog_swap_index(c, catalog_index_create());
    while (!catalog_index_release(old))
        continue;
}

void catalog_clear(struct catalog *c)
{
    struct hmap_node *n = NULL;
    clear_routes(c);
    while ((n = hmap_any(&c->namespaces)) != NULL)
        ns_clear(c, container_of(n, struct catalog_ns, node));
    catalog_handler_unlink(&c->handlers, STR(""), STR(""));
    catalog_listeners_clear(c->listeners);
    count_listeners(c);
}

static void unlink_routes(const struct catalog_ns *s)
{
    ilist_for_each (n, &s->built) {
        catalog_route_unlink(container_of(n, struct catalog_route, node));
    }
}

void catalog_relink(struct catalog *c)
{
    catalog_handler_unlink(&c->handlers, STR(""), STR(""));
    hmap_for_each (n, &c->namespaces) {
        unlink_routes(container_of(n, struct catalog_ns, node));
    }
}

void catalog_relink_namespace(struct catalog *c, struct str ns)
{
    const struct catalog_ns *s = catalog_state_find_ns(c, ns);
    catalog_handler_unlink(&c->handlers, ns, STR(""));
    if (s != NULL)
        unlink_routes(s);
}
