#include "proxy/catalog/catalog_lookup.h"

#include <assert.h>

#include "config/model/modules/builtin_modules.h"
#include "config/routing/host_pattern.h"
#include "config/routing/host_table.h"
#include "proxy/catalog/catalog_index.h"
#include "proxy/catalog/catalog_slot.h"
#include "proxy/catalog/catalog_state.h"
#include "proxy/catalog/domain_tls.h"

/* Returns the sole namespace, or NULL. Ignores a "default" without routes, which every first start
 * creates. */
static struct catalog_ns *sole_namespace(const struct catalog *c)
{
    struct hmap_node *n = hmap_first(&c->namespaces);
    if (c->namespaces.count == 2 && c->fallback != NULL && c->fallback->routes == NULL)
        return container_of(n == &c->fallback->node ? hmap_next(&c->namespaces, n) : n,
                            struct catalog_ns, node);
    return c->namespaces.count == 1 ? container_of(n, struct catalog_ns, node) : NULL;
}

static struct catalog_ns *fallback_namespace(const struct catalog *c)
{
    struct catalog_ns *s = c->options.default_namespace ? c->fallback : NULL;
    if (s != NULL && s->domains.count > 0)
        s = NULL;
    if (s != NULL && s->routes != NULL)
        return s;
    struct catalog_ns *only = host_table_empty(c->hosts) ? sole_namespace(c) : NULL;
    return only != NULL ? only : s;
}

struct catalog_namespace *catalog_lookup_host(const struct catalog *c, struct str host)
{
    struct host_table_result found = {0};
    struct catalog_ns *s = NULL;
    if (!host_table_empty(c->hosts))
        found = host_table_find(c->hosts, host);
    if (found.match != NULL)
        s = catalog_state_find_ns(c, found.match->rank.ns);
    else if (found.undecided == NULL)
        s = fallback_namespace(c);
    return s != NULL ? &s->view : NULL;
}

const struct router *catalog_lookup_router(const struct catalog *c, struct str host)
{
    const struct catalog_namespace *s = catalog_lookup_host(c, host);
    return s != NULL ? s->router : NULL;
}

const char *catalog_lookup_namespace_name(struct catalog_namespace *view)
{
    return container_of(view->original, struct catalog_ns, view)->name;
}

struct catalog_namespace *catalog_lookup_namespace(const struct catalog *c, struct str name)
{
    struct catalog_ns *s = catalog_state_find_ns(c, name);
    return s != NULL ? &s->view : NULL;
}

const struct model_namespace *catalog_lookup_namespace_model(const struct catalog *c,
                                                             struct str name)
{
    const struct catalog_ns *s = catalog_state_find_ns(c, name);
    return s != NULL ? catalog_declaration_model(s->declared) : NULL;
}

bool catalog_lookup_owner(const struct catalog *c, struct str host,
                          struct catalog_namespace **owner)
{
    const struct host_table_result found = host_table_find(c->hosts, host);
    const bool is_claimed = found.match != NULL && !host_pattern_is_catch_all(found.match->pattern);
    *owner = is_claimed ? catalog_lookup_namespace(c, found.match->rank.ns) : NULL;
    return found.undecided == NULL;
}

bool catalog_lookup_names_host(const struct catalog *c, struct str host)
{
    const struct host_table_entry *e = host_table_find(c->hosts, host).match;
    return e != NULL && host_pattern_exact(e->pattern, &host);
}

struct catalog_listeners *catalog_lookup_listeners(const struct catalog *c)
{
    return c->listeners;
}

bool catalog_lookup_hit_match_limit(const struct catalog *c, struct str host)
{
    return host_table_find(c->hosts, host).undecided != NULL;
}

struct certificate *catalog_lookup_certificate(const struct catalog *c, struct str host)
{
    const struct host_table_entry *e = host_table_find(c->hosts, host).match;
    return e != NULL ? domain_tls_certificate(c->hosts, e->rank.ns, host) : NULL;
}

struct tls_client_ca *catalog_lookup_client_ca(const struct catalog *c, struct str host)
{
    const struct host_table_entry *e =
        c->mtls_domains > 0 ? host_table_find(c->hosts, host).match : NULL;
    if (e == NULL || catalog_state_find_ns(c, e->rank.ns)->mtls_domains == 0)
        return NULL;
    return domain_tls_client_ca(c->hosts, e->rank.ns, host);
}

struct catalog_service *catalog_lookup_service(const struct catalog *c, struct str ns,
                                               struct str name)
{
    const struct catalog_ns *s = catalog_state_find_ns(c, ns);
    const struct catalog_slot *slot = s != NULL ? catalog_slot_find(&s->services, name) : NULL;
    return slot != NULL ? slot->service : NULL;
}

const struct model_module *catalog_lookup_module(const struct catalog *c, struct str ns,
                                                 struct str name)
{
    const struct catalog_ns *s = catalog_state_find_ns(c, ns);
    const struct catalog_slot *slot = s != NULL ? catalog_slot_find(&s->modules, name) : NULL;
    return slot != NULL ? catalog_slot_module(slot) : builtin_modules_find(name);
}

bool catalog_lookup_uses_mtls(const struct catalog *c)
{
    return c->mtls_domains + c->mtls_listeners > 0;
}

bool catalog_lookup_has_guarded_namespace(const struct catalog *c)
{
    return c->guarded_namespaces > 0;
}

size_t catalog_lookup_count(const struct catalog *c, enum model_kind kind)
{
    assert(kind < MODEL_KIND_COUNT);
    return kind == MODEL_ROUTE ? c->index->count : c->counts[kind];
}

struct script_vm *catalog_lookup_vm(const struct catalog *c)
{
    return c->vm;
}

const struct policy_table *catalog_lookup_policy_table(const struct catalog *c)
{
    return c->options.policies;
}

struct catalog_index *catalog_lookup_index(const struct catalog *c)
{
    return c->index;
}

struct host_table *catalog_lookup_host_table(const struct catalog *c)
{
    return c->hosts;
}

struct ilist *catalog_lookup_handlers(struct catalog *c)
{
    return &c->handlers;
}

const struct ilist *catalog_lookup_address_domains(const struct catalog *c)
{
    return &c->address_domains;
}

bool catalog_lookup_may_have_domain(const struct catalog *c, struct str host)
{
    const struct host_table_result found = host_table_find(c->hosts, host);
    return found.match != NULL || found.undecided != NULL;
}
