/* The listeners of the request are compared with all others, and its routes with their listeners.
 * Stored routes are read only if a listener stops admitting them, or is shared by namespaces. */
#include "state/change/validate/listeners/change_listeners.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "config/model/model_listener.h"
#include "config/routing/host_index.h"
#include "config/routing/host_pattern.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/listeners/listener_index.h"
#include "state/change/validate/listeners/listener_routes.h"
#include "state/change/validate/validation_cache.h"

enum { FIELD_SIZE = 32, RANGES_TEXT_MAX = 200 };

/* A listener as it is after the change. */
struct entry {
    struct hmap_node node; /* by name */
    const struct model_listener *model;
    const struct change_part *part; /* NULL: stored */
    bool has_new_routes;
};

struct check {
    const struct change_hosts_request *request;
    const struct change_ports *ports;
    struct validation_cache *facts;
    struct model_problems *problems;
    struct model_problems *warnings;
    struct hmap listeners; /* those that were needed so far */
    struct listener_index index;
    json_t *cert_users; /* by the certFrom of stored listeners: the name of one */
};

static struct entry *add_entry(struct check *c, const struct change_view_item *item)
{
    const struct model_listener *model =
        item->part != NULL ? &item->part->resource->listener
                           : validation_cache_listener(c->facts, item->key, item->value);
    if (model == NULL)
        return NULL;
    struct entry *e = mem_calloc(1, sizeof(*e));
    e->part = item->part;
    e->model = model;
    hmap_add(&c->listeners, &e->node, str_of(e->model->name));
    return e;
}

static bool add_item(void *user, const struct change_view_item *item)
{
    struct check *c = user;
    const struct entry *e = add_entry(c, item);
    if (e == NULL)
        return true;
    const char *from = e->model->cert_from;
    listener_index_add(&c->index, e->model);
    if (e->part == NULL && from[0] != '\0' && json_object_get(c->cert_users, from) == NULL)
        json_put(c->cert_users, from, json_string(e->model->name));
    return true;
}

static struct entry *find(struct check *c, struct str name)
{
    const struct model_ref ref = {.kind = MODEL_LISTENER, .name = name};
    struct change_view_item item = {0};
    struct entry *e = NULL;
    struct buf key;
    struct hmap_node *n = hmap_get(&c->listeners, name);
    if (n != NULL)
        return container_of(n, struct entry, node);
    buf_init(&key, STORE_KEY_MAX);
    if (model_key(&key, &ref) && change_view_get(c->request->view, &ref, &item.part, &item.value)) {
        item.key = buf_str(&key);
        e = add_entry(c, &item);
    }
    buf_finish(&key);
    return e;
}

/* --- listeners --- */

/* A stored listener must restore and apply again under a narrower configuration. */
static void check_port(struct check *c, const struct change_part *part)
{
    const int64_t port = part->resource->listener.port;
    const struct model_strings *allowed = c->ports->allowed;
    const bool is_new = change_part_is_new(part, CHANGE_FROM_STORE) &&
                        (part->before == NULL || part->before->listener.port != port ||
                         !model_listener_opens_port(&part->before->listener));
    struct model_problems *to = is_new ? c->problems : c->warnings;
    if (!model_listener_opens_port(&part->resource->listener))
        return;
    for (size_t i = 0; i < ARRAY_LEN(c->ports->own); i++) {
        if (c->ports->own[i] != port)
            continue;
        change_check_problem(
            to, part->path, "port",
            "port %" PRId64
            " is used by the server's configuration; choose another, or for a site on the port of "
            "proxy, write its address as :80 or https://:443, or without a port",
            port);
        return;
    }
    if (model_listener_in_ranges(allowed, port))
        return;
    struct buf ranges;
    buf_init(&ranges, RANGES_TEXT_MAX);
    for (size_t i = 0; allowed != NULL && i < allowed->n; i++)
        (void)!buf_addf(&ranges, "%s%s", i > 0 ? ", " : "", allowed->v[i]);
    change_check_problem(to, part->path, "port",
                         "port %" PRId64 " is not allowed: proxy.listener_ports has %s", port,
                         ranges.len > 0 ? buf_cstr(&ranges) : "no ports");
    buf_finish(&ranges);
}

static void check_proxy_protocol(struct check *c, const struct change_part *part)
{
    if (!model_listener_needs_server_proxies(&part->resource->listener) ||
        c->ports->has_trusted_proxies)
        return;
    change_check_problem(change_part_is_new(part, CHANGE_FROM_STORE) ? c->problems : c->warnings,
                         part->path, "proxyProtocol",
                         "has no proxy to take the header from: list your load balancers in "
                         "trustedProxies or proxy.trusted_proxies");
}

static void check_neighbors(struct check *c, const struct change_part *part)
{
    const struct model_listener *l = &part->resource->listener;
    const struct model_listener *other = listener_index_misfit(&c->index, l);
    const char *host = NULL;
    if (other != NULL && !listener_index_protocols_fit(l, other)) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_LISTENER_CONFLICT, part->path,
                                "protocol", "must be %s, like listener %s on the same port",
                                model_listener_protocol_name(other->protocol), other->name);
        return;
    }
    if (other != NULL) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_LISTENER_CONFLICT, part->path,
                                model_listener_proxy_difference(l, other),
                                "must equal that of listener %s on the same port; change both "
                                "in one apply",
                                other->name);
        return;
    }
    other = listener_index_rival(&c->index, l, &host);
    if (other != NULL) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_LISTENER_CONFLICT, part->path,
                                l->protocol == MODEL_LISTENER_TCP ? "port" : "hosts",
                                "listener %s already serves %s on port %" PRId64
                                "; delete it and its routes first, or apply their set with --prune",
                                other->name, host[0] != '\0' ? host : "any host", l->port);
    }
}

static void check_cert_from(struct check *c, const struct change_part *part)
{
    const char *name = part->resource->listener.cert_from;
    if (name[0] == '\0')
        return;
    const struct entry *holder = find(c, str_of(name));
    if (holder == NULL) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, part->path,
                                "certFrom", "listener not found: %s", name);
    } else if (holder->model->cert[0] == '\0') {
        change_check_problem(c->problems, part->path, "certFrom",
                             "listener %s has no cert of its own", name);
    }
}

static bool loses_cert(const struct change_part *part)
{
    return part->ref.kind == MODEL_LISTENER && part->before != NULL &&
           part->before->listener.cert[0] != '\0' &&
           (part->resource == NULL || part->resource->listener.cert[0] == '\0');
}

/* Listeners of the request report the missing certificate themselves. */
static void check_cert_users(struct check *c, const struct change_part *part)
{
    const char *user = json_get_string(c->cert_users, part->before->listener.name);
    if (user == NULL)
        return;
    if (part->resource == NULL && c->request->n == 1) {
        (void)err_set_reason(&c->request->result->error, ERR_REASON_IN_USE,
                             "%s: still used by certFrom of listener %s", part->label.p, user);
    } else {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_IN_USE, part->path,
                                part->resource != NULL ? "cert" : "",
                                "%s: still used by certFrom of listener %s", part->label.p, user);
    }
}

/* Blames the last listeners that are new or move, as many as are too many, and not the others. */
static void check_counts(struct check *c)
{
    bool *is_used = mem_calloc(UINT16_MAX + 1, sizeof(bool));
    size_t ports = 0;
    hmap_for_each (n, &c->listeners) {
        const int64_t port = container_of(n, struct entry, node)->model->port;
        ports += !is_used[port];
        is_used[port] = true;
    }
    free(is_used);
    size_t excess = ports > MODEL_LISTENER_PORTS_MAX ? ports - MODEL_LISTENER_PORTS_MAX : 0;
    if (c->listeners.count > MODEL_LISTENER_MAX + excess)
        excess = c->listeners.count - MODEL_LISTENER_MAX;
    for (size_t i = c->request->n; i-- > 0 && excess > 0;) {
        const struct change_part *part = &c->request->parts[i];
        if (!change_part_is(part, CHANGE_PUT, MODEL_LISTENER) ||
            (part->before != NULL && part->before->listener.port == part->resource->listener.port))
            continue;
        excess--;
        change_check_problem(c->problems, part->path, "port",
                             "there would be %zu listeners on %zu ports; the limit is %d on %d",
                             c->listeners.count, ports, MODEL_LISTENER_MAX,
                             MODEL_LISTENER_PORTS_MAX);
    }
}

/* An unknown namespace is only a warning, because it may be created later. */
static void check_namespaces(struct check *c, const struct change_part *part)
{
    const struct model_listener *l = &part->resource->listener;
    for (size_t i = 0; i < l->namespaces.n && !model_listener_is_open(l); i++) {
        const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = str_of(l->namespaces.v[i])};
        if (!change_view_exists(c->request->view, &ref))
            change_check_problem(c->warnings, part->path, "namespaces",
                                 "%s: namespace not found: %s", part->label.p, l->namespaces.v[i]);
    }
}

/* Returns true if a put cannot conflict with other listeners, such as a certificate renewal. */
static bool keeps_place(const struct change_part *part)
{
    const struct model_listener *l = &part->resource->listener;
    const struct model_listener *old = part->before != NULL ? &part->before->listener : NULL;
    bool is_same = old != NULL && old->port == l->port && old->protocol == l->protocol &&
                   old->hosts.n == l->hosts.n && model_listener_proxy_difference(old, l) == NULL;
    for (size_t i = 0; is_same && i < l->hosts.n; i++)
        is_same = strcmp(old->hosts.v[i], l->hosts.v[i]) == 0;
    return is_same;
}

static bool needs_all_listeners(const struct change_hosts_request *r)
{
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *part = &r->parts[i];
        if (loses_cert(part) ||
            (change_part_is(part, CHANGE_PUT, MODEL_LISTENER) && !keeps_place(part)))
            return true;
    }
    return false;
}

static void check_listeners(struct check *c)
{
    const struct change_hosts_request *r = c->request;
    if (needs_all_listeners(r)) {
        c->cert_users = json_object();
        change_view_each(r->view, &(struct model_ref){.kind = MODEL_LISTENER}, add_item, c);
        check_counts(c);
    }
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *part = &r->parts[i];
        if (part->ref.kind == MODEL_LISTENER && !part->same)
            listener_routes_check_users(r, c->facts, part);
        if (loses_cert(part))
            check_cert_users(c, part);
        if (!change_part_is(part, CHANGE_PUT, MODEL_LISTENER))
            continue;
        (void)find(c, part->ref.name); /* for the check of its routes' conflicts */
        check_port(c, part);
        check_proxy_protocol(c, part);
        check_namespaces(c, part);
        check_neighbors(c, part);
        check_cert_from(c, part);
    }
    listener_index_finish(&c->index);
    json_decref(c->cert_users);
}

/* --- routes --- */

struct owner_search {
    const struct host_pattern *host;
    const struct host_index_claim *best;
    uint64_t steps;
};

static bool keep_best_claim(void *user, const struct host_index_claim *claim)
{
    enum { STEPS_MAX = 100 * 1000 };
    struct owner_search *s = user;
    if ((s->best == NULL || host_rank_compare(&claim->rank, &s->best->rank) < 0) &&
        host_pattern_covers(claim->pattern, s->host, &s->steps))
        s->best = claim;
    return ++s->steps < STEPS_MAX;
}

/* Only a warning: domains change, and the workers enforce their ownership with each request. */
static void check_owners(struct check *c, const struct change_part *part,
                         const struct model_listener *l)
{
    const struct change_hosts_request *r = c->request;
    const struct model_strings *hosts = &part->resource->route.match.hosts;
    for (size_t i = 0; i < hosts->n; i++) {
        struct host_pattern *p = NULL;
        struct err e = {0};
        char field[FIELD_SIZE];
        if (host_pattern_create(str_of(hosts->v[i]), &p, &e) != ERR_OK)
            continue;
        struct owner_search s = {.host = p};
        (void)host_index_each_covering(change_claims_get(r->claims, change_view_read(r->view)), p,
                                       keep_best_claim, &s);
        host_pattern_destroy(p);
        if (s.best == NULL || str_eq(s.best->rank.ns, part->ref.ns) ||
            (!model_listener_is_open(l) && (host_pattern_is_catch_all(s.best->pattern) ||
                                            model_listener_admits(l, s.best->rank.ns))))
            continue;
        (void)snprintf(field, sizeof(field), "hosts[%zu]", i);
        change_check_problem(c->warnings, part->path, field,
                             "%s: %s belongs to a domain of another namespace, so listener %s "
                             "sends this route no requests for it",
                             part->label.p, hosts->v[i], l->name);
    }
}

static void check_route(struct check *c, const struct change_part *part, bool changes_domains)
{
    const struct model_route *route = &part->resource->route;
    for (size_t i = 0; i < route->listeners.n; i++) {
        const char *name = route->listeners.v[i];
        struct entry *e = find(c, str_of(name));
        char field[FIELD_SIZE];
        (void)snprintf(field, sizeof(field), "listeners[%zu]", i);
        if (e == NULL) {
            CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, part->path,
                                    field, "listener not found: %s", name);
        } else if (!model_listener_admits(e->model, part->ref.ns)) {
            change_check_problem(c->problems, part->path, field,
                                 "listener %s does not admit namespace %s: ask a global admin to "
                                 "add it to the listener's namespaces",
                                 name, route->ns);
        } else if (!model_listener_hosts_overlap(&e->model->hosts, &route->match.hosts)) {
            change_check_problem(c->warnings, part->path, field,
                                 "%s: listener %s serves none of the route's hosts", part->label.p,
                                 name);
        } else if (!changes_domains && change_hosts_is_written(c->request, part)) {
            check_owners(c, part, e->model);
        }
        if (e != NULL && !part->same)
            e->has_new_routes = true;
    }
}

void change_listeners_check(const struct change_hosts_request *r, const struct change_ports *ports,
                            struct validation_cache *facts)
{
    struct check c = {.request = r,
                      .ports = ports,
                      .facts = facts,
                      .problems = &r->result->problems,
                      .warnings = &r->result->warnings};
    bool changes_domains = false; /* the index of claims does not have them yet */
    check_listeners(&c);
    for (size_t i = 0; i < r->n; i++)
        changes_domains |= r->parts[i].ref.kind == MODEL_DOMAIN && !r->parts[i].same;
    for (size_t i = 0; i < r->n; i++) {
        if (change_part_is(&r->parts[i], CHANGE_PUT, MODEL_ROUTE))
            check_route(&c, &r->parts[i], changes_domains);
    }
    for (struct hmap_node *n = hmap_any(&c.listeners); n != NULL; n = hmap_any(&c.listeners)) {
        struct entry *e = container_of(n, struct entry, node);
        const struct change_part *changed = e->part != NULL && !e->part->same ? e->part : NULL;
        if (e->model->namespaces.n > 1 && (changed != NULL || e->has_new_routes))
            listener_routes_check_conflicts(r, facts, e->model, changed);
        hmap_remove(&c.listeners, n);
        free(e);
    }
    hmap_finish(&c.listeners);
}
