#include "proxy/request/modules/next/module_subrequest.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/http/forwarded.h"
#include "http/client/http_client.h"
#include "http/exchange_pipe.h"
#include "http/tls/tls_client_ca.h"
#include "http/tls/tls_identity.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_backends.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/modules/base/module_credential.h"
#include "proxy/request/modules/base/module_route_info.h"
#include "proxy/request/modules/base/nested_head.h"
#include "proxy/request/modules/next/module_continuation.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/service_call.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"

#define SERVICE_OPTION STR("DGate-Service")

static const struct str no_detail;

/* The transport to the rest of the parent's route. It lives in the parent's arena. */
struct rest {
    struct http_client client;
    struct parent *parent;
    struct module_continuation *saved;
    uint32_t position;
    bool is_own_error;           /* see script_routes */
    struct http_head end;        /* has the trailers of a further next() */
    struct http_headers cookies; /* see module_sticky.h */
    struct rest *next;           /* an older one */
};

/* A copy of what subrequests take from the request that makes them, which may end first. Its run
 * and its subrequests hold references. */
struct parent {
    struct http_client client;
    struct script_routes routes;
    uint32_t refs;
    struct proxy *proxy;
    struct proxy_request *request; /* only with middleware, and until it ends; else NULL */
    struct ilist_node node;        /* in the proxy's subrequest_parents */
    struct parent *root;           /* of the client's request; a reference. NULL: this one */
    uint32_t depth;                /* 0: a client's request */
    uint32_t routed_depth;         /* the same without continuations, which cannot loop */
    uint32_t total;                /* in the root: subrequests so far */
    struct rest *rests;
    struct catalog_route *route;  /* for service calls; a reference until the proxy stops */
    struct policy_caller *caller; /* likewise; may be NULL */
    struct arena arena;
    struct http_head head;
    struct str id;
    struct str ns;
    struct module_route_info_origin origin;
    struct exchange_peer peer;
    struct tls_client_ca *client_ca; /* a reference; may be NULL */
    struct str certificate;
    struct tls_identity *identity; /* owned; NULL without a certificate */
    char *server_name;             /* owned; NULL: no SNI */
    const char *tls_cipher;
    uint16_t listener_port;
    bool secure;
    bool lacks_sni;
};

struct module_subrequest {
    struct ilist_node node; /* in the subrequests of proxy */
    struct proxy *proxy;
    struct parent *parent; /* a reference */
    struct exchange_pipe *pipe;
    struct http_head *head; /* in the arena of the pipe's server side; NULL: it did not fit */
    struct str route;       /* the route that must match, percent-encoded; empty: any */
    struct rest *rest;      /* the parent's; NULL: it is routed */
    struct str service;     /* of ctx.fetchService(), percent-encoded; empty: none */
    bool hides_credentials;
};

static struct parent *ref(struct parent *p)
{
    p->refs++;
    return p;
}

static void release_state(struct parent *p)
{
    catalog_route_unref(p->route);
    policy_caller_unref(p->caller);
    p->route = NULL;
    p->caller = NULL;
    for (; p->rests != NULL; p->rests = p->rests->next)
        module_continuation_release(p->rests->saved);
}

static void unref(struct parent *p)
{
    while (p != NULL && --p->refs == 0) {
        struct parent *root = p->root;
        ilist_remove(&p->node);
        release_state(p);
        tls_client_ca_release(p->client_ca);
        free(p->identity);
        free(p->server_name);
        arena_finish(&p->arena);
        free(p);
        p = root;
    }
}

static struct parent *root_of(struct parent *p)
{
    return p->root != NULL ? p->root : p;
}

/* Returns true for a header that says who the client is or where its request comes from. A module
 * cannot change these: the address rules and the CSRF protection of the target depend on them. */
static bool describes_client(const struct http_header *f, struct str vendor_header)
{
    if (f->id == HTTP_HEADER_OTHER) {
        return forwarded_allowed_sender(f->name) != FORWARDED_NONE ||
               str_eq_nocase(f->name, vendor_header) || str_eq_nocase(f->name, STR("Origin")) ||
               str_eq_nocase(f->name, STR("Sec-Fetch-Site"));
    }
    return f->id == HTTP_HEADER_X_FORWARDED_FOR || f->id == HTTP_HEADER_X_FORWARDED_HOST ||
           f->id == HTTP_HEADER_X_FORWARDED_PROTO || f->id == HTTP_HEADER_X_REAL_IP ||
           f->id == HTTP_HEADER_FORWARDED || f->id == HTTP_HEADER_CDN_LOOP;
}

/* Turns the head that the module made into one that the client could have sent. */
static bool complete_head(struct arena *a, struct http_head *head, const struct parent *p)
{
    struct http_headers *list = &head->headers;
    const struct str vendor_header = client_ip_vendor_header(p->proxy, p->listener_port);
    uint32_t kept = 0;
    head->scheme = p->head.scheme;
    head->authority = p->head.authority;
    head->host = p->head.host;
    head->version = HTTP_1_1;
    for (uint32_t i = 0; i < list->n; i++)
        if (!describes_client(&list->v[i], vendor_header))
            list->v[kept++] = list->v[i];
    list->n = kept;
    bool ok = proxy_headers_sanitize(list);
    for (uint32_t i = 0; ok && i < p->head.headers.n; i++) {
        const struct http_header *f = &p->head.headers.v[i];
        ok = !describes_client(f, vendor_header) || http_head_add(list, a, f->name, f->value);
    }
    return ok && http_head_set(list, a, STR("X-Request-Id"), p->id);
}

/* js/runtime/fetch_route.ts sends the options as headers. */
static void take_options(struct module_subrequest *s)
{
    struct http_headers *list = &s->head->headers;
    const struct http_header *route = http_head_find_name(list, STR("DGate-Route"));
    s->route = route != NULL ? route->value : STR("");
    (void)http_head_remove(list, STR("DGate-Route"));
    s->hides_credentials = http_head_remove(list, STR("DGate-Hide-Credentials")) > 0;
}

/* Later steps recognize a received header by the address of its strings. */
static bool borrow_headers(struct arena *a, const struct http_headers *from,
                           struct http_headers *to)
{
    bool ok = true;
    for (uint32_t i = 0; ok && i < from->n; i++)
        ok = http_head_add(to, a, from->v[i].name, from->v[i].value);
    return ok;
}

static bool is_nested(const struct module_subrequest *s)
{
    return s->rest != NULL && !module_continuation_is_detached(s->rest->saved);
}

static bool prepare_nested(struct module_subrequest *s, struct arena *a, struct http_headers *given)
{
    const struct proxy_request *outer = s->parent->request;
    proxy_headers_withhold_validators(outer, &s->head->headers);
    return nested_head_restore_target(a, s->head, module_continuation_path(outer),
                                      outer->modules->next->query) &&
           nested_head_build(a, s->head, &s->parent->head, outer->script, given);
}

/* Makes s->head the received request. *given gets the upstream's headers of a continuation. */
static bool prepare_head(struct module_subrequest *s, struct arena *a, struct http_headers *given)
{
    const struct parent *p = s->parent;
    if (is_nested(s))
        return p->request != NULL && prepare_nested(s, a, given);
    if (s->rest == NULL) {
        s->service = http_head_value(&s->head->headers, SERVICE_OPTION);
        (void)http_head_remove(&s->head->headers, SERVICE_OPTION);
    }
    if (((s->rest != NULL || s->service.len > 0) && !borrow_headers(a, &s->head->headers, given)) ||
        !complete_head(a, s->head, p))
        return false;
    take_options(s);
    return true;
}

static bool serve(void *user, struct exchange *x)
{
    struct module_subrequest *s = user;
    const struct parent *p = s->parent;
    struct http_headers given = {0};
    if (s->head == NULL || p->routes.is_closed || !prepare_head(s, &x->arena, &given))
        return false;
    x->request = s->head;
    x->peer = p->peer;
    x->listener_port = p->listener_port;
    x->secure = p->secure;
    x->lacks_sni = p->lacks_sni;
    x->tls_cipher = p->tls_cipher;
    x->client_ca = p->client_ca;
    x->certificate = p->certificate;
    x->tls_identity = p->identity;
    x->server_name = p->server_name;
    struct proxy_request *r = s->proxy->create_request(s->proxy, x);
    if (r == NULL)
        return false;
    r->subrequest = s;
    r->is_service_call = s->service.len > 0;
    r->is_continuation = s->rest != NULL || r->is_service_call;
    r->is_nested = is_nested(s);
    r->outer = &s->parent->request;
    if (r->is_nested) {
        r->id = p->id;
        r->is_inner = s->rest->position == SCRIPT_POSITION_INNER;
        r->is_further = !r->is_inner || p->request->is_further;
    }
    if (r->is_inner)
        s->proxy->stats.active--; /* its outer request counts */
    else
        proxy_request_count(r, PROXY_COUNTER_REQUESTS);
    r->headers = given;
    r->wake.run(&r->wake);
    return true;
}

static void on_free(void *user)
{
    struct module_subrequest *s = user;
    ilist_remove(&s->node);
    unref(s->parent);
    free(s);
}

static struct exchange *open_pipe(struct parent *p, struct proxy *proxy, struct rest *rest,
                                  const struct http_client_request *q)
{
    static const struct exchange_pipe_events events = {serve, on_free};
    struct module_subrequest *s = mem_alloc(sizeof(*s));
    s->proxy = proxy;
    s->rest = rest;
    s->parent = ref(p);
    s->pipe = exchange_pipe_create(s->proxy->loop, p->arena.limit, !q->head->no_body, &events, s);
    ilist_push(&s->proxy->subrequests, &s->node);
    struct arena *a = &exchange_pipe_server(s->pipe)->arena;
    s->head = arena_alloc(a, sizeof(*s->head));
    if (s->head != NULL && !http_head_copy(a, q->head, s->head))
        s->head = NULL;
    struct exchange *x = exchange_pipe_client(s->pipe);
    x->events = q->events;
    x->user = q->user;
    return x;
}

static struct exchange *open_exchange(struct http_client *c, const struct http_client_request *q)
{
    struct parent *p = container_of(c, struct parent, client);
    const struct proxy_options *o = &p->proxy->options;
    const bool is_routed = http_head_find_name(&q->head->headers, SERVICE_OPTION) == NULL;
    struct proxy *proxy =
        o->find_proxy != NULL && is_routed ? o->find_proxy(o->on_failure_user, q->head) : p->proxy;
    return open_pipe(p, proxy, NULL, q);
}

static struct exchange *open_rest(struct http_client *c, const struct http_client_request *q)
{
    struct rest *rest = container_of(c, struct rest, client);
    return open_pipe(rest->parent, rest->parent->proxy, rest, q);
}

static void get_stats(const struct http_client *c, struct http_client_stats *ret)
{
    (void)c;
    memset(ret, 0, sizeof(*ret));
}

static void release_client(struct http_client *c)
{
    unref(container_of(c, struct parent, client));
}

static bool copy_claims(struct parent *p, const struct trusted_proxies_claims *claims)
{
    struct trusted_proxies_claims *copy = arena_alloc(&p->arena, sizeof(*copy));
    bool ok = copy != NULL;
    for (; ok && copy->n < claims->n; copy->n++)
        ok = arena_copy(&p->arena, claims->v[copy->n], &copy->v[copy->n]);
    p->origin.claims = copy;
    return ok;
}

static bool copy_request(struct parent *p, const struct proxy_request *r)
{
    const struct exchange *x = r->down;
    const struct str authority = client_ip_host(r);
    p->peer = x->peer;
    p->listener_port = x->listener_port;
    p->secure = x->secure;
    p->lacks_sni = x->lacks_sni;
    p->tls_cipher = x->tls_cipher;
    p->server_name = x->server_name != NULL ? mem_strdup(x->server_name) : NULL;
    p->identity = tls_identity_copy(x->tls_identity);
    /* If the domain's CA has changed since the handshake, the subrequest is misdirected. */
    struct tls_client_ca *ca = proxy_listener_client_ca(r, x->request->host);
    if (ca != NULL && ca == x->client_ca)
        p->client_ca = tls_client_ca_ref(ca);
    const struct catalog_listener *l = x->listener_port != 0 ? proxy_listener_of(r) : NULL;
    p->origin.head = &p->head;
    p->origin.is_https = client_ip_secure(r);
    return http_head_copy(&p->arena, x->request, &p->head) &&
           arena_copy(&p->arena, client_ip_address(r), &p->origin.client) &&
           (r->claims == NULL || copy_claims(p, r->claims)) &&
           (l == NULL ||
            arena_copy(&p->arena, str_of(catalog_listeners_model(l)->name), &p->origin.listener)) &&
           arena_copy(&p->arena, x->certificate, &p->certificate) &&
           arena_copy(&p->arena, r->id, &p->id) &&
           arena_copy(&p->arena, str_of(r->route->model->ns), &p->ns) &&
           arena_printf(&p->arena, &p->routes.origin, "%s://%.*s",
                        client_ip_secure(r) ? "https" : "http",
                        STR_ARG(authority.len > 0 ? authority : STR("localhost")));
}

static bool describe(struct script_routes *routes, struct str name, struct buf *out)
{
    const struct parent *p = container_of(routes, struct parent, routes);
    const struct proxy_options *o = &p->proxy->options;
    struct catalog_route *route = o->find_route != NULL
                                      ? o->find_route(o->on_failure_user, name)
                                      : catalog_find_route(p->proxy->catalog, p->ns, name);
    return route != NULL ? module_route_info_write(out, route, &p->origin)
                         : buf_add(out, STR("null"));
}

static bool has_service(struct script_routes *routes, const char *name)
{
    const struct parent *p = container_of(routes, struct parent, routes);
    return catalog_backends_resolve(p->proxy->catalog, p->route->model->ns, name).service != NULL;
}

/* Takes saved, which may be NULL. Returns NULL at the arena's limit. */
static struct rest *add_rest(struct parent *p, struct module_continuation *saved, uint32_t position)
{
    static const struct http_client_impl impl = {.open = open_rest, .stats = get_stats};
    if (saved == NULL)
        return NULL;
    struct rest *rest = arena_alloc(&p->arena, sizeof(*rest));
    if (rest == NULL) {
        module_continuation_release(saved);
        return NULL;
    }
    *rest = (struct rest){
        .client.impl = &impl, .parent = p, .saved = saved, .position = position, .next = p->rests};
    p->rests = rest;
    return rest;
}

static void save_rest(struct script_routes *routes, void *request,
                      const struct script_continuation *at, const struct script_target *target)
{
    struct parent *p = container_of(routes, struct parent, routes);
    (void)add_rest(p, module_continuation_save(request, &p->arena, at, target), at->position);
}

static struct http_client *find_rest(struct script_routes *routes, uint32_t position)
{
    struct parent *p = container_of(routes, struct parent, routes);
    struct rest *rest = p->rests;
    while (rest != NULL && rest->position != position &&
           (rest->position | SCRIPT_POSITION_ANONYMOUS) != position)
        rest = rest->next;
    if (rest != NULL && rest->position != position)
        rest = add_rest(p, module_continuation_anonymous(rest->saved, &p->arena), position);
    return rest != NULL ? &rest->client : NULL;
}

/* Returns the newest one with that position, anonymous or not. p may be NULL. */
static const struct rest *rest_at(const struct parent *p, uint32_t position)
{
    const struct rest *rest = p != NULL ? p->rests : NULL;
    while (rest != NULL && (rest->position & ~(uint32_t)SCRIPT_POSITION_ANONYMOUS) != position)
        rest = rest->next;
    return rest;
}

static bool is_own_error(struct script_routes *routes, uint32_t position)
{
    const struct rest *rest = rest_at(container_of(routes, struct parent, routes), position);
    return rest != NULL && rest->is_own_error;
}

void module_subrequest_mark_own_error(const struct proxy_request *r)
{
    if (r->subrequest != NULL && r->subrequest->rest != NULL)
        r->subrequest->rest->is_own_error = true;
}

/* Returns NULL at the arena's limit. */
static struct parent *create_parent(const struct proxy_request *r)
{
    static const struct http_client_impl impl = {
        .open = open_exchange, .stats = get_stats, .destroy = release_client};
    struct parent *p = mem_alloc(sizeof(*p));
    p->client.impl = &impl;
    p->routes.client = &p->client;
    p->routes.describe = describe;
    p->routes.has_service = has_service;
    p->routes.save = save_rest;
    p->routes.find = find_rest;
    p->routes.is_own_error = is_own_error;
    p->refs = 1;
    p->proxy = r->proxy;
    p->route = catalog_route_ref(r->route);
    p->caller = r->caller != NULL ? policy_caller_ref(r->caller) : NULL;
    ilist_push(&r->proxy->subrequest_parents, &p->node);
    arena_init(&p->arena, r->down->arena.limit);
    p->depth = module_subrequest_depth(r);
    if (r->subrequest != NULL) {
        p->root = ref(root_of(r->subrequest->parent));
        p->routed_depth = r->subrequest->parent->routed_depth + !r->is_continuation;
    }
    if (copy_request(p, r))
        return p;
    unref(p);
    return NULL;
}

/* Returns the parent that a request with middleware holds, or NULL. */
static struct parent *held_parent(const struct proxy_request *r)
{
    struct script_routes *routes = r->modules->next != NULL ? r->modules->next->routes : NULL;
    return routes != NULL ? container_of(routes, struct parent, routes) : NULL;
}

struct script_routes *module_subrequest_open(void *user)
{
    struct proxy_request *r = user;
    struct parent *p = held_parent(r);
    if (p != NULL)
        return &ref(p)->routes;
    p = create_parent(r);
    if (p != NULL && r->modules->next != NULL) {
        p->request = r;
        r->modules->next->routes = &ref(p)->routes;
    }
    return p != NULL ? &p->routes : NULL;
}

void module_subrequest_end(struct proxy_request *r)
{
    struct parent *p = held_parent(r);
    if (p != NULL)
        p->request = NULL;
    unref(p);
}

struct exchange *module_subrequest_open_inner(struct proxy_request *r,
                                              const struct http_client_request *q)
{
    const struct script_continuation at = {.position = SCRIPT_POSITION_INNER,
                                           .layer = r->script->layer,
                                           .stripped = r->script->stripped};
    struct script_routes *routes = module_subrequest_open(r);
    if (routes == NULL)
        return NULL;
    struct parent *p = container_of(routes, struct parent, routes);
    struct rest *rest =
        routes->is_closed
            ? NULL
            : add_rest(p, module_continuation_save(r, &p->arena, &at, &(struct script_target){0}),
                       at.position);
    struct exchange *x = rest != NULL ? open_rest(&rest->client, q) : NULL;
    unref(p);
    return x;
}

/* Returns the further next() whose response r sends, or NULL. */
static const struct rest *chosen_rest(const struct proxy_request *r)
{
    return rest_at(held_parent(r), r->modules->x.chosen_position);
}

bool module_subrequest_report_cookies(const struct proxy_request *r,
                                      const struct http_headers *cookies)
{
    struct http_head copy;
    if (r->subrequest == NULL || r->subrequest->rest == NULL)
        return true;
    if (!http_head_copy(&r->subrequest->parent->arena, &(struct http_head){.headers = *cookies},
                        &copy))
        return false;
    r->subrequest->rest->cookies = copy.headers;
    return true;
}

const struct http_headers *module_subrequest_inner_cookies(const struct proxy_request *r)
{
    const struct rest *rest = r->has_inner ? rest_at(held_parent(r), SCRIPT_POSITION_INNER) : NULL;
    return rest != NULL ? &rest->cookies : NULL;
}

const struct http_headers *module_subrequest_further_cookies(const struct proxy_request *r,
                                                             bool takes_any)
{
    const struct parent *p = held_parent(r);
    const struct rest *rest = chosen_rest(r);
    /* After ctx.waitUntil(), the calls of a program share a position that is not theirs. */
    if (rest == NULL && p != NULL && (takes_any || r->modules->x.chosen_position != 0)) {
        rest = p->rests;
        while (rest != NULL && (rest->cookies.n == 0 || rest->position == SCRIPT_POSITION_INNER))
            rest = rest->next;
    }
    return rest != NULL ? &rest->cookies : NULL;
}

bool module_subrequest_has_trailers(const struct proxy_request *r)
{
    const struct rest *rest = chosen_rest(r);
    return rest != NULL && rest->end.headers.n > 0;
}

const struct http_headers *module_subrequest_pass_trailers(struct proxy_request *r,
                                                           const struct http_headers *trailers)
{
    const struct rest *rest = chosen_rest(r);
    if (rest != NULL)
        trailers = rest->end.headers.n > 0 ? &rest->end.headers : NULL;
    /* At the arena's limit the response lacks its status, which clients take for a failure. */
    if (r->is_continuation && !r->is_inner && trailers != NULL) {
        (void)!http_head_copy(&r->subrequest->parent->arena,
                              &(struct http_head){.headers = *trailers}, &r->subrequest->rest->end);
    }
    return trailers;
}

static enum proxy_action begin_service_call(struct proxy_request *r, struct parent *p)
{
    if (p->route == NULL)
        return proxy_request_abort(r, EXCHANGE_CANCELED);
    /* A guard may have set the caller since the copy was made. */
    return service_call_begin(
        r, &(struct service_call){.service = r->subrequest->service,
                                  .route = p->route,
                                  .caller = p->request != NULL ? p->request->caller : p->caller,
                                  .parent = &p->head,
                                  .client = &root_of(p)->head});
}

enum proxy_action module_subrequest_check(struct proxy_request *r)
{
    struct parent *p = r->subrequest->parent;
    if (!str_eq(p->ns, str_of(catalog_lookup_namespace_name(r->ns)))) {
        return proxy_error_reject(r, PROXY_CODE_ROUTE_CHANGED,
                                  "the host moved to another namespace during the request",
                                  no_detail);
    }
    if (r->is_inner) /* r has the path and query now, like those that a module has set */
        r->subrequest->head->target = p->head.target;
    if (r->is_service_call)
        return begin_service_call(r, p);
    if (r->is_continuation)
        return module_continuation_begin(r, r->subrequest->rest->saved);
    if (p->routed_depth >= MODULE_SUBREQUEST_DEPTH_MAX) {
        return proxy_error_reject(r, PROXY_CODE_LOOP_DETECTED,
                                  "loop detected: ctx.fetchRoute() is nested more than 4 deep",
                                  no_detail);
    }
    if (root_of(p)->total == MODULE_SUBREQUEST_TOTAL_MAX) {
        return proxy_error_reject(r, PROXY_CODE_LOOP_DETECTED,
                                  "loop detected: more than 1000 calls of ctx.fetchRoute()",
                                  no_detail);
    }
    root_of(p)->total++;
    return PROXY_NEXT;
}

static bool is_named(const struct proxy_request *r, struct str encoded)
{
    struct buf name;
    buf_init(&name, encoded.len);
    const bool is_same =
        url_decode(&name, encoded, false) && str_eq(buf_str(&name), str_of(r->route->model->name));
    buf_finish(&name);
    return is_same;
}

enum proxy_action module_subrequest_inherit(struct proxy_request *r)
{
    const struct module_subrequest *s = r->subrequest;
    if (s->route.len > 0 && !is_named(r, s->route))
        return proxy_error_reject(r, PROXY_CODE_NO_ROUTE,
                                  "the request does not match the expected route", no_detail);
    return module_credential_inherit(r, s->head, &root_of(s->parent)->head)
               ? PROXY_NEXT
               : proxy_error_out_of_memory(r);
}

enum proxy_action module_subrequest_hide(struct proxy_request *r)
{
    return !r->subrequest->hides_credentials || module_credential_hide(r)
               ? PROXY_NEXT
               : proxy_error_out_of_memory(r);
}

unsigned module_subrequest_depth(const struct proxy_request *r)
{
    return r->subrequest != NULL ? r->subrequest->parent->depth + 1 : 0;
}

bool module_subrequest_is_routed(const struct proxy_request *r)
{
    return r->subrequest != NULL &&
           (!r->is_continuation || r->subrequest->parent->routed_depth > 0);
}

const struct http_head *module_subrequest_client_head(const struct proxy_request *r)
{
    return r->subrequest != NULL ? &root_of(r->subrequest->parent)->head : r->down->request;
}

void module_subrequest_stop_all(struct proxy *p)
{
    for (;;) { /* closing runs modules, which may create more of both */
        struct ilist_node *n = NULL;
        while ((n = ilist_pop(&p->subrequest_parents)) != NULL) {
            struct parent *parent = container_of(n, struct parent, node);
            parent->routes.is_closed = true;
            release_state(parent); /* a detached run may outlive the catalog */
        }
        n = ilist_pop(&p->subrequests);
        if (n == NULL)
            return;
        exchange_pipe_close(container_of(n, struct module_subrequest, node)->pipe);
    }
}
