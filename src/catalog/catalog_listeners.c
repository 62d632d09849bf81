#include "catalog/catalog_listeners.h"

#include <assert.h>
#include <string.h>

#include "base/ilist.h"
#include "base/log.h"
#include "base/mem.h"
#include "catalog/catalog_route.h"
#include "catalog/host_map.h"
#include "catalog/listener_certificates.h"
#include "http/tls/tls_client_ca.h"
#include "model/model_listener.h"
#include "model/route_match.h"
#include "route/router.h"

/* The routes that compete for a request or a connection. */
struct table {
    struct hmap_node node; /* by namespace; "": all that the listener names */
    struct router *router;
    struct hmap streams;  /* a host map of the routes without paths */
    struct ilist waiting; /* attachments that conflict with others */
    size_t count;
    char ns[];
};

struct attachment {
    struct hmap_node node; /* by the address of route */
    struct catalog_route *route;
    struct table *table; /* NULL: the listener is absent, or does not admit the route */
    struct ilist_node waiting;
};

/* It exists while it has a resource or attachments. */
struct catalog_listener {
    struct hmap_node node;
    struct catalog_listeners *owner;
    struct model_resource *resource;            /* may be NULL */
    struct listener_certificates *certificates; /* may be NULL */
    struct tls_client_ca *client_ca;
    struct hmap attachments;
    struct hmap tables;
    char name[];
};

struct port {
    struct hmap_node node;
    uint16_t number;
    enum model_listener_protocol protocol; /* of its listeners other than tls */
    size_t tls_count;
    struct hmap hosts; /* a host map of listeners */
};

struct catalog_listeners {
    const struct catalog *catalog;
    struct hmap listeners;
    struct hmap ports;
    struct router *no_routes;
    size_t count;
    size_t mtls_count;
    void (*changed)(void *user);
    void *user;
};

#define BYTES_OF(value) ((struct str){(const char *)&(value), sizeof(value)})

struct catalog_listeners *catalog_listeners_create(const struct catalog *c)
{
    struct catalog_listeners *ls = mem_calloc(1, sizeof(*ls));
    ls->catalog = c;
    ls->no_routes = router_create();
    return ls;
}

void catalog_listeners_destroy(struct catalog_listeners *ls)
{
    assert(ls->listeners.count == 0 && ls->ports.count == 0);
    hmap_finish(&ls->listeners);
    hmap_finish(&ls->ports);
    router_destroy(ls->no_routes);
    free(ls);
}

const struct model_listener *catalog_listeners_model(const struct catalog_listener *l)
{
    return &l->resource->listener;
}

/* --- tables --- */

static struct table *table_find(const struct catalog_listener *l, struct str ns)
{
    const bool is_open = model_listener_is_open(&l->resource->listener);
    struct hmap_node *n = hmap_get(&l->tables, is_open ? ns : STR(""));
    return n != NULL ? container_of(n, struct table, node) : NULL;
}

static struct table *table_get(struct catalog_listener *l, struct str ns)
{
    struct table *t = table_find(l, ns);
    if (t != NULL)
        return t;
    const size_t len = model_listener_is_open(&l->resource->listener) ? ns.len : 0;
    t = mem_calloc(1, sizeof(*t) + len + 1);
    if (len > 0)
        memcpy(t->ns, ns.p, len);
    t->router = router_create();
    router_set_strict_methods(t->router, l->resource->listener.strict_methods);
    ilist_init(&t->waiting);
    hmap_add(&l->tables, &t->node, (struct str){t->ns, len});
    return t;
}

/* Every worker must break ties alike, whatever the order of arrival. */
static bool route_precedes(const void *a, const void *b)
{
    const struct model_route *x = ((const struct catalog_route *)a)->model;
    const struct model_route *y = ((const struct catalog_route *)b)->model;
    int order = (x->match.order[0] == '\0') - (y->match.order[0] == '\0');
    order = order != 0 ? order : strcmp(x->match.order, y->match.order);
    order = order != 0 ? order : strcmp(x->ns, y->ns);
    return (order != 0 ? order : strcmp(x->name, y->name)) < 0;
}

/* The list is sorted by precedence. */
static void wait_in_table(struct attachment *a)
{
    struct ilist_node *before = &a->table->waiting.head;
    while (before->next != &a->table->waiting.head &&
           route_precedes(container_of(before->next, struct attachment, waiting)->route, a->route))
        before = before->next;
    ilist_insert_after(before, &a->waiting);
}

static void register_waiting(struct table *t)
{
    ilist_for_each_safe (n, next, &t->waiting) {
        if (catalog_route_register(container_of(n, struct attachment, waiting)->route, t->router))
            ilist_remove(n);
    }
}

/* With allNamespaces, a write is not compared with the other namespaces. So the routes that may
 * conflict with a enter the table again, in an order on which all workers agree. */
static void settle_conflict(struct catalog_listener *l, const struct attachment *a)
{
    hmap_for_each (n, &l->attachments) {
        struct attachment *other = container_of(n, struct attachment, node);
        if (other->table != a->table || ilist_linked(&other->waiting) ||
            other->route->model->paths.n == 0 ||
            !route_match_conflict(other->route->model, a->route->model))
            continue;
        catalog_route_unregister(other->route, a->table->router);
        wait_in_table(other);
    }
    register_waiting(a->table);
}

static void enter(struct catalog_listener *l, struct attachment *a)
{
    const struct model_route *route = a->route->model;
    if (l->resource == NULL || !model_listener_admits(&l->resource->listener, str_of(route->ns)))
        return;
    a->table = table_get(l, str_of(route->ns));
    a->table->count++;
    if (route->paths.n == 0) {
        host_map_add(&a->table->streams, &route->match.hosts, a->route, route_precedes);
    } else if (!catalog_route_register(a->route, a->table->router)) {
        log_warn("proxy",
                 "route %s/%s and another one have the same path on listener %s: only one of them "
                 "is served",
                 route->ns, route->name, l->name);
        wait_in_table(a);
        if (l->resource->listener.all_namespaces)
            settle_conflict(l, a);
    }
}

static void leave(struct catalog_listener *l, struct attachment *a)
{
    struct table *t = a->table;
    a->table = NULL;
    if (t == NULL)
        return;
    if (ilist_linked(&a->waiting))
        ilist_remove(&a->waiting);
    else if (a->route->model->paths.n == 0)
        host_map_remove(&t->streams, &a->route->model->match.hosts, a->route);
    else
        catalog_route_unregister(a->route, t->router);
    register_waiting(t);
    if (--t->count > 0)
        return;
    hmap_remove(&l->tables, &t->node);
    router_destroy(t->router);
    free(t);
}

/* --- listeners and ports --- */

static struct catalog_listener *listener_find(const struct catalog_listeners *ls, struct str name)
{
    struct hmap_node *n = hmap_get(&ls->listeners, name);
    return n != NULL ? container_of(n, struct catalog_listener, node) : NULL;
}

static struct catalog_listener *listener_get(struct catalog_listeners *ls, struct str name)
{
    struct catalog_listener *l = listener_find(ls, name);
    if (l != NULL)
        return l;
    l = mem_calloc(1, sizeof(*l) + name.len + 1);
    l->owner = ls;
    if (name.len > 0)
        memcpy(l->name, name.p, name.len);
    hmap_add(&ls->listeners, &l->node, (struct str){l->name, name.len});
    return l;
}

static void drop_if_unused(struct catalog_listener *l)
{
    if (l->resource != NULL || l->attachments.count > 0)
        return;
    hmap_remove(&l->owner->listeners, &l->node);
    hmap_finish(&l->attachments);
    hmap_finish(&l->tables);
    free(l);
}

static struct port *port_find(const struct catalog_listeners *ls, uint16_t number)
{
    struct hmap_node *n = hmap_get(&ls->ports, BYTES_OF(number));
    return n != NULL ? container_of(n, struct port, node) : NULL;
}

static bool listener_precedes(const void *a, const void *b)
{
    return strcmp(((const struct catalog_listener *)a)->name,
                  ((const struct catalog_listener *)b)->name) < 0;
}

/* A port with https and tls listeners accepts like one for tls, which reads the SNI name first. */
static enum model_listener_protocol protocol_of(const struct port *p)
{
    return p->tls_count > 0 ? MODEL_LISTENER_TLS : p->protocol;
}

/* The others have one protocol once a change is complete, so the latest one sets it. */
static void join_port(struct catalog_listener *l)
{
    const struct model_listener *model = &l->resource->listener;
    struct port *p = port_find(l->owner, (uint16_t)model->port);
    if (p == NULL) {
        p = mem_calloc(1, sizeof(*p));
        p->number = (uint16_t)model->port;
        hmap_add(&l->owner->ports, &p->node, BYTES_OF(p->number));
    }
    if (model->protocol == MODEL_LISTENER_TLS)
        p->tls_count++;
    else
        p->protocol = (enum model_listener_protocol)model->protocol;
    host_map_add(&p->hosts, &model->hosts, l, listener_precedes);
}

static void leave_port(struct catalog_listener *l)
{
    const struct model_listener *model = &l->resource->listener;
    struct port *p = port_find(l->owner, (uint16_t)model->port);
    p->tls_count -= model->protocol == MODEL_LISTENER_TLS;
    host_map_remove(&p->hosts, &model->hosts, l);
    if (p->hosts.count > 0)
        return;
    hmap_remove(&l->owner->ports, &p->node);
    free(p);
}

/* Keeps an unchanged client CA, so that open connections stay authenticated. */
static void set_tls(struct catalog_listener *l, const struct model_listener *model)
{
    char label[MODEL_LABEL_SIZE];
    const struct str bundle = model != NULL ? str_of(model->client_ca) : STR("");
    const bool required = model != NULL && model->client_cert == MODEL_CLIENT_CERT_REQUIRED;
    const bool is_lenient = model != NULL && model->client_cert == MODEL_CLIENT_CERT_FALLBACK;
    listener_certificates_destroy(l->certificates);
    l->certificates = model != NULL ? listener_certificates_create(model) : NULL;
    if (l->client_ca != NULL && tls_client_ca_equals(l->client_ca, bundle, required) &&
        tls_client_ca_is_lenient(l->client_ca) == is_lenient)
        return;
    l->owner->mtls_count -= l->client_ca != NULL;
    tls_client_ca_release(l->client_ca);
    model_ref_label(&(struct model_ref){.kind = MODEL_LISTENER, .name = str_of(l->name)}, label);
    l->client_ca = NULL;
    if (bundle.len > 0) {
        l->client_ca = is_lenient ? tls_client_ca_create_lenient(label, bundle)
                                  : tls_client_ca_create(label, bundle, required);
    }
    l->owner->mtls_count += l->client_ca != NULL;
}

static bool has_same_tables(const struct model_resource *a, const struct model_resource *b)
{
    if (a == NULL || b == NULL || a->listener.strict_methods != b->listener.strict_methods ||
        a->listener.all_namespaces != b->listener.all_namespaces ||
        a->listener.namespaces.n != b->listener.namespaces.n)
        return false;
    for (size_t i = 0; i < a->listener.namespaces.n; i++) {
        if (strcmp(a->listener.namespaces.v[i], b->listener.namespaces.v[i]) != 0)
            return false;
    }
    return true;
}

static void each_attachment(struct catalog_listener *l,
                            void (*fn)(struct catalog_listener *l, struct attachment *a))
{
    hmap_for_each (n, &l->attachments)
        fn(l, container_of(n, struct attachment, node));
}

/* Takes ownership of r. NULL removes the listener, and may free l. */
static void set_resource(struct catalog_listener *l, struct model_resource *r)
{
    struct catalog_listeners *ls = l->owner;
    const bool rebuilds = !has_same_tables(l->resource, r);
    if (rebuilds)
        each_attachment(l, leave);
    if (l->resource != NULL)
        leave_port(l);
    ls->count += r != NULL;
    ls->count -= l->resource != NULL;
    model_destroy(l->resource);
    l->resource = r;
    set_tls(l, r != NULL ? &r->listener : NULL);
    if (r != NULL)
        join_port(l);
    if (rebuilds)
        each_attachment(l, enter);
    drop_if_unused(l);
    if (ls->changed != NULL)
        ls->changed(ls->user);
}

void catalog_listeners_put(struct catalog_listeners *ls, struct model_resource *r)
{
    set_resource(listener_get(ls, str_of(r->listener.name)), r);
}

void catalog_listeners_remove(struct catalog_listeners *ls, struct str name)
{
    struct catalog_listener *l = listener_find(ls, name);
    if (l != NULL)
        set_resource(l, NULL);
}

void catalog_listeners_clear(struct catalog_listeners *ls)
{
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&ls->listeners)) != NULL) {
        struct catalog_listener *l = container_of(n, struct catalog_listener, node);
        assert(l->attachments.count == 0);
        set_resource(l, NULL);
    }
}

static struct str attachment_key(struct catalog_route *const *r)
{
    return (struct str){(const char *)r, sizeof(void *)};
}

void catalog_listeners_attach(struct catalog_listeners *ls, struct catalog_route *r)
{
    for (size_t i = 0; i < r->model->listeners.n; i++) {
        struct catalog_listener *l = listener_get(ls, str_of(r->model->listeners.v[i]));
        struct attachment *a = mem_calloc(1, sizeof(*a));
        a->route = r;
        hmap_add(&l->attachments, &a->node, attachment_key(&a->route));
        enter(l, a);
    }
}

void catalog_listeners_detach(struct catalog_listeners *ls, struct catalog_route *r)
{
    for (size_t i = 0; i < r->model->listeners.n; i++) {
        struct catalog_listener *l = listener_find(ls, str_of(r->model->listeners.v[i]));
        struct hmap_node *n = hmap_get(&l->attachments, attachment_key(&r));
        struct attachment *a = container_of(n, struct attachment, node);
        hmap_remove(&l->attachments, n);
        leave(l, a);
        free(a);
        drop_if_unused(l);
    }
}

size_t catalog_listeners_count(const struct catalog_listeners *ls)
{
    return ls->count;
}

size_t catalog_listeners_mtls_count(const struct catalog_listeners *ls)
{
    return ls->mtls_count;
}

void catalog_listeners_watch(struct catalog_listeners *ls, void (*changed)(void *user), void *user)
{
    ls->changed = changed;
    ls->user = user;
}

/* --- lookups --- */

bool catalog_listeners_has_port(const struct catalog_listeners *ls, uint16_t port)
{
    return port_find(ls, port) != NULL;
}

bool catalog_listeners_is_stream_port(const struct catalog_listeners *ls, uint16_t port)
{
    const struct port *p = port_find(ls, port);
    return p != NULL && (p->protocol == MODEL_LISTENER_TCP || p->tls_count > 0);
}

void catalog_listeners_each_port(const struct catalog_listeners *ls, catalog_listeners_port_fn fn,
                                 void *user)
{
    hmap_for_each (n, &ls->ports) {
        const struct port *p = container_of(n, struct port, node);
        fn(user, p->number, protocol_of(p));
    }
}

const struct catalog_listener *catalog_listeners_find(const struct catalog_listeners *ls,
                                                      uint16_t port, struct str host)
{
    const struct port *p = port_find(ls, port);
    return p != NULL ? host_map_find(&p->hosts, host) : NULL;
}

struct certificate *catalog_listeners_certificate(const struct catalog_listener *l,
                                                  const char *host)
{
    return l->certificates != NULL ? listener_certificates_select(l->certificates, host) : NULL;
}

struct tls_client_ca *catalog_listeners_client_ca(const struct catalog_listeners *ls, uint16_t port,
                                                  struct str host)
{
    const struct catalog_listener *l = catalog_listeners_find(ls, port, host);
    struct tls_client_ca *of_domain = catalog_client_ca(ls->catalog, host);
    if (l == NULL || l->client_ca == NULL)
        return of_domain;
    const bool is_stricter = of_domain != NULL && tls_client_ca_is_required(of_domain) &&
                             !tls_client_ca_is_required(l->client_ca);
    return is_stricter ? of_domain : l->client_ca;
}

bool catalog_listeners_has_ca_conflict(const struct catalog_listener *l, struct str host)
{
    const struct tls_client_ca *of_domain =
        l->client_ca != NULL ? catalog_client_ca(l->owner->catalog, host) : NULL;
    return of_domain != NULL &&
           !tls_client_ca_equals(of_domain, str_of(l->resource->listener.client_ca),
                                 tls_client_ca_is_required(of_domain));
}

/* Returns false if the listener does not serve host. *owner is the namespace that the domains give
 * it to, or NULL. */
static bool find_owner(const struct catalog_listener *l, struct str host,
                       struct catalog_namespace **owner)
{
    const struct model_listener *model = &l->resource->listener;
    *owner = NULL;
    if (model->protocol == MODEL_LISTENER_TCP)
        return true;
    if (model_listener_is_open(model)) {
        *owner = catalog_find_namespace(l->owner->catalog, host);
        return *owner != NULL;
    }
    return catalog_find_owner(l->owner->catalog, host, owner) &&
           (*owner == NULL || model_listener_admits(model, str_of(catalog_namespace_name(*owner))));
}

static const struct table *table_of(const struct catalog_listener *l,
                                    struct catalog_namespace *owner)
{
    return table_find(l, owner != NULL ? str_of(catalog_namespace_name(owner)) : STR(""));
}

struct router *catalog_listeners_router(const struct catalog_listeners *ls, uint16_t port,
                                        struct str host)
{
    const struct catalog_listener *l = catalog_listeners_find(ls, port, host);
    struct catalog_namespace *owner = NULL;
    if (l == NULL || !find_owner(l, host, &owner))
        return NULL;
    const struct table *t = table_of(l, owner);
    return t != NULL ? t->router : ls->no_routes;
}

static bool reserves(const struct catalog_namespace *ns, struct str path)
{
    for (size_t i = 0; i < ns->reserved.n; i++) {
        if (str_eq(str_of(ns->reserved.v[i].text), path))
            return true;
    }
    return false;
}

static bool has_route_for(const struct catalog_listener *l, const char *ns, struct str host)
{
    hmap_for_each (n, &l->attachments) {
        const struct model_route *r = container_of(n, struct attachment, node)->route->model;
        if (strcmp(r->ns, ns) == 0 && model_listener_hosts_match(&r->match.hosts, host))
            return true;
    }
    return false;
}

struct catalog_namespace *catalog_listeners_namespace(const struct catalog_listener *l,
                                                      struct str host, struct str path)
{
    const struct model_listener *model = &l->resource->listener;
    struct catalog_namespace *chosen = NULL;
    if (!find_owner(l, host, &chosen))
        return NULL;
    if (model_listener_is_open(model) || (chosen != NULL && reserves(chosen, path)))
        return chosen;
    for (size_t i = 0; i < model->namespaces.n; i++) {
        const char *name = model->namespaces.v[i];
        struct catalog_namespace *ns = catalog_get_namespace(l->owner->catalog, str_of(name));
        if (ns != NULL && reserves(ns, path) && has_route_for(l, name, host))
            return ns;
        chosen = chosen != NULL ? chosen : ns;
    }
    return chosen;
}

uint16_t catalog_listeners_https_port(const struct catalog_listeners *ls, struct str ns,
                                      struct str host)
{
    uint16_t lowest = 0;
    hmap_for_each (n, &ls->ports) {
        const struct port *p = container_of(n, struct port, node);
        const struct catalog_listener *l =
            p->protocol == MODEL_LISTENER_HTTPS ? host_map_find(&p->hosts, host) : NULL;
        if (l == NULL || !model_listener_is_http(&l->resource->listener) ||
            !model_listener_admits(&l->resource->listener, ns))
            continue;
        const uint16_t port = model_listener_public_port(&l->resource->listener);
        lowest = lowest == 0 || port < lowest ? port : lowest;
    }
    return lowest;
}

bool catalog_listeners_find_stream(const struct catalog_listeners *ls, uint16_t port,
                                   struct str sni, struct catalog_listeners_stream *ret)
{
    const struct catalog_listener *l = catalog_listeners_find(ls, port, sni);
    struct catalog_namespace *owner = NULL;
    if (l == NULL || model_listener_is_http(&l->resource->listener) ||
        !find_owner(l, sni, &owner) || catalog_listeners_has_ca_conflict(l, sni))
        return false;
    const struct table *t = table_of(l, owner);
    struct catalog_route *route = t != NULL ? host_map_find(&t->streams, sni) : NULL;
    if (route == NULL)
        return false;
    const bool is_tls = l->resource->listener.protocol == MODEL_LISTENER_TLS;
    *ret = (struct catalog_listeners_stream){
        .listener = &l->resource->listener,
        .route = route,
        .client_ca = is_tls ? catalog_listeners_client_ca(ls, port, sni) : NULL,
    };
    return true;
}
