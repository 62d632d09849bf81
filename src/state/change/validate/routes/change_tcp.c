#include "state/change/validate/routes/change_tcp.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/model_listener.h"
#include "config/model/routes/tcp_route.h"
#include "core/base/mem.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/policies/change_policies.h"
#include "state/change/validate/validation_cache.h"

enum { FIELD_SIZE = 40 };

/* A key of a table, with what it belongs to. */
struct entry {
    struct hmap_node node;
    const char *route;
    const struct change_part *part; /* of the route; NULL: stored */
    int64_t protocol;
    char key[];
};

struct check {
    const struct change_hosts_request *request;
    struct validation_cache *facts;
    struct model_problems *problems;
    const struct change_part *part; /* the one being checked */
    struct hmap protocols;          /* by listener */
    struct hmap namespaces;         /* those that were walked */
    struct hmap claims;             /* of one namespace: by listener, host and order */
    json_t *policies;               /* of that namespace */
};

static struct entry *find(const struct hmap *table, struct str key)
{
    struct hmap_node *n = hmap_get(table, key);
    return n != NULL ? container_of(n, struct entry, node) : NULL;
}

static struct entry *add(struct hmap *table, struct str key)
{
    struct entry *e = mem_alloc(sizeof(*e) + key.len);
    if (key.len > 0)
        memcpy(e->key, key.p, key.len);
    hmap_add(table, &e->node, (struct str){e->key, key.len});
    return e;
}

static void clear(struct hmap *table)
{
    for (struct hmap_node *n = hmap_first(table), *next = NULL; n != NULL; n = next) {
        next = hmap_next(table, n);
        hmap_remove(table, n);
        free(container_of(n, struct entry, node));
    }
    hmap_finish(table);
    hmap_init(table);
}

/* Returns an enum model_listener_protocol, or -1 if there is no such listener. */
static int64_t protocol_of(struct check *c, struct str name)
{
    const struct model_ref ref = {.kind = MODEL_LISTENER, .name = name};
    const struct change_part *part = NULL;
    struct str value = {0};
    struct entry *e = find(&c->protocols, name);
    if (e != NULL)
        return e->protocol;
    if (!change_view_get(c->request->view, &ref, &part, &value))
        return -1;
    struct model_resource *stored =
        part == NULL ? model_decode_stored(MODEL_LISTENER, store_value_json(value), NULL) : NULL;
    const struct model_resource *r = part != NULL ? part->resource : stored;
    e = add(&c->protocols, name);
    e->protocol = r != NULL ? r->listener.protocol : -1;
    model_destroy(stored);
    return e->protocol;
}

/* Returns false if a listener does not fit the kind of route. */
static bool check_listeners(struct check *c, const struct model_route *route)
{
    const size_t before = c->problems->n;
    for (size_t i = 0; i < route->listeners.n; i++) {
        const char *name = route->listeners.v[i];
        const int64_t protocol = protocol_of(c, str_of(name));
        const bool is_http = protocol == MODEL_LISTENER_HTTP || protocol == MODEL_LISTENER_HTTPS;
        char field[FIELD_SIZE];
        (void)snprintf(field, sizeof(field), "listeners[%zu]", i);
        if (protocol >= 0 && is_http == tcp_route_is(route)) {
            change_check_problem(c->problems, c->part->path, field,
                                 "listener %s has protocol %s, so its routes %s paths", name,
                                 model_listener_protocol_name(protocol),
                                 is_http ? "need" : "cannot have");
        } else if (protocol == MODEL_LISTENER_TCP && route->match.hosts.n > 0) {
            change_check_problem(c->problems, c->part->path, "hosts",
                                 "listener %s has protocol tcp, which names no host: use tls",
                                 name);
        }
    }
    return c->problems->n == before;
}

static void on_problem(void *user, const char *field, const char *text)
{
    const struct check *c = user;
    change_check_problem(c->problems, c->part->path, field, "%s", text);
}

/* Blames the route that the request writes. */
static void claim(struct check *c, const struct model_route *route, const struct change_part *part,
                  const char *listener, const char *host)
{
    char *key = mem_printf("%s\n%s\n%s", listener, host, route->match.order);
    struct entry *e = find(&c->claims, str_of(key));
    if (e == NULL) {
        e = add(&c->claims, str_of(key));
        e->route = route->name;
        e->part = part;
    } else if (part != NULL || e->part != NULL) {
        CHANGE_CHECK_PROBLEM_AS(
            c->problems, MODEL_PROBLEM_ROUTE_CONFLICT, (part != NULL ? part : e->part)->path,
            host[0] != '\0' ? "hosts" : "listeners", "route %s already serves %s on listener %s",
            part != NULL ? e->route : route->name, host[0] != '\0' ? host : "all connections",
            listener);
    }
    free(key);
}

static const struct model_route *route_of(struct check *c, const struct change_view_item *item)
{
    if (item->part != NULL)
        return &item->part->resource->route;
    if (!str_contains(item->value, STR("\"listeners\""))) /* saves decoding it */
        return NULL;
    const struct validation_cache_route *cached =
        validation_cache_route(c->facts, item->key, item->value);
    return cached != NULL ? cached->route : NULL;
}

static bool on_route(void *user, const struct change_view_item *item)
{
    struct check *c = user;
    const struct model_route *route = route_of(c, item);
    if (route == NULL || !tcp_route_is(route))
        return true;
    const struct model_strings *hosts = &route->match.hosts;
    for (size_t i = 0; i < route->listeners.n; i++) {
        for (size_t k = 0; k == 0 || k < hosts->n; k++)
            claim(c, route, item->part, route->listeners.v[i], hosts->n > 0 ? hosts->v[k] : "");
    }
    const char *guard = tcp_route_http_guard(c->policies, route->policies);
    if (guard != NULL) {
        change_check_problem(&c->request->result->warnings,
                             (item->part != NULL ? item->part : c->part)->path, "policies",
                             "route %s/%s rejects all connections: the namespace's %s policy needs "
                             "HTTP; set policies.%s to false on the route to do without it",
                             route->ns, route->name, guard, guard);
    }
    return true;
}

static void check_namespace(struct check *c, struct str ns)
{
    if (find(&c->namespaces, ns) != NULL)
        return;
    (void)add(&c->namespaces, ns);
    c->policies = change_policies_of(c->request->view, ns);
    struct route_index_terms terms = {0};
    route_index_add_pathless(&terms, ns);
    change_view_each_route(c->request->view, ns, &terms, on_route, c);
    vec_finish(&terms);
    json_decref(c->policies);
    clear(&c->claims);
}

static void check_route(struct check *c)
{
    const struct model_route *route = &c->part->resource->route;
    if (tcp_route_is(route) && route->listeners.n == 0) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REQUIRED, c->part->path, "paths",
                                "is required");
    } else if (!tcp_route_is(route) && route->methods.n == 0) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REQUIRED, c->part->path, "methods",
                                "is required");
    }
    if (!check_listeners(c, route) || !tcp_route_is(route) || route->listeners.n == 0)
        return;
    tcp_route_check(c->part->resource, on_problem, c);
    check_namespace(c, c->part->ref.ns);
}

/* Returns true if the part gives its namespace a guard that closes TCP routes. */
static bool adds_guard(const struct change_part *part)
{
    return change_part_is(part, CHANGE_PUT, MODEL_NAMESPACE) && part->before != NULL &&
           tcp_route_http_guard(part->resource->namespace.policies,
                                part->before->namespace.policies) != NULL;
}

void change_tcp_check(const struct change_hosts_request *r, struct validation_cache *facts)
{
    struct check c = {.request = r, .facts = facts, .problems = &r->result->problems};
    for (size_t i = 0; i < r->n; i++) {
        c.part = &r->parts[i];
        if (change_part_is(c.part, CHANGE_PUT, MODEL_ROUTE))
            check_route(&c);
        else if (adds_guard(c.part))
            check_namespace(&c, c.part->ref.name);
    }
    clear(&c.protocols);
    clear(&c.namespaces);
}
