#include "proxy/request/forward/proxy_headers.h"

#include <string.h>

#include "config/model/model.h"
#include "core/base/container.h"
#include "core/codec/content_coding.h"
#include "core/codec/http/cache_control.h"
#include "core/codec/http/forwarded.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/header_names.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_identity.h"
#include "proxy/request/forward/proxy_mtls.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"
#include "proxy/request/proxy_policy.h"

/* Request headers that are not forwarded (as in DGate 1; RFC 9110 section 11.7.2). */
static const bool dropped_from_requests[HTTP_HEADER_COUNT] = {
    [HTTP_HEADER_EXPECT] = true,
    [HTTP_HEADER_FORWARDED] = true,
    [HTTP_HEADER_PROXY_AUTHENTICATE] = true,
    [HTTP_HEADER_PROXY_AUTHORIZATION] = true,
    [HTTP_HEADER_X_FORWARDED_FOR] = true,
    [HTTP_HEADER_X_FORWARDED_HOST] = true,
    [HTTP_HEADER_X_FORWARDED_PROTO] = true,
    [HTTP_HEADER_X_REAL_IP] = true,
    [HTTP_HEADER_X_REQUEST_ID] = true,
};

static const bool dropped_from_responses[HTTP_HEADER_COUNT] = {
    [HTTP_HEADER_PROXY_AUTHENTICATE] = true,
    [HTTP_HEADER_PROXY_AUTHORIZATION] = true,
    [HTTP_HEADER_X_REQUEST_ID] = true,
};

/* Connection and framing headers. http/ keeps them out of the header list. */
static const bool framing_headers[HTTP_HEADER_COUNT] = {
    [HTTP_HEADER_CONNECTION] = true, [HTTP_HEADER_CONTENT_LENGTH] = true,
    [HTTP_HEADER_EXPECT] = true,     [HTTP_HEADER_HOST] = true,
    [HTTP_HEADER_KEEP_ALIVE] = true, [HTTP_HEADER_PROXY_CONNECTION] = true,
    [HTTP_HEADER_TE] = true,         [HTTP_HEADER_TRAILER] = true,
    [HTTP_HEADER_UPGRADE] = true,    [HTTP_HEADER_TRANSFER_ENCODING] = true,
};

/* Returns true for response headers whose values accumulate instead of replacing each other. */
static bool is_additive(const struct http_header *f)
{
    return f->id == HTTP_HEADER_SET_COOKIE ||
           (f->id == HTTP_HEADER_OTHER &&
            (str_eq_nocase(f->name, STR("vary")) || str_eq_nocase(f->name, STR("link"))));
}

/* Defines a constant header. */
#define CONST_HEADER(header_name, header_id, text)                                                 \
    {                                                                                              \
        .name = {header_name, sizeof(header_name) - 1}, .value = {text, sizeof(text) - 1},         \
        .id = (header_id)                                                                          \
    }
static const struct http_header via_1_0 = CONST_HEADER("Via", HTTP_HEADER_VIA, "1.0 dgate");
static const struct http_header via_1_1 = CONST_HEADER("Via", HTTP_HEADER_VIA, "1.1 dgate");
static const struct http_header via_2 = CONST_HEADER("Via", HTTP_HEADER_VIA, "2 dgate");
static const struct http_header via_3 = CONST_HEADER("Via", HTTP_HEADER_VIA, "3 dgate");

static const struct http_header *via(uint8_t version)
{
    if (version == HTTP_1_0)
        return &via_1_0;
    if (version < HTTP_2)
        return &via_1_1;
    return version == HTTP_2 ? &via_2 : &via_3;
}

/* Returns true if a request header is forwarded. Headers addressed to the gateway are not. Headers
 * that upstreams trust as coming from a proxy are forwarded only behind a trusted proxy. */
static bool is_forwarded(const struct http_header *f, bool behind_proxies)
{
    if (f->id != HTTP_HEADER_OTHER)
        return !dropped_from_requests[f->id];
    const enum forwarded_sender claim = forwarded_allowed_sender(f->name);
    return claim == FORWARDED_NONE || (claim == FORWARDED_PROXY && behind_proxies);
}

/* Allocates an empty list with capacity for n headers. */
static bool reserve(struct http_headers *list, struct arena *a, uint32_t n)
{
    *list = (struct http_headers){.cap = n, .v = arena_alloc_uninit(a, n * sizeof(*list->v))};
    return list->v != NULL;
}

static bool add(struct http_headers *list, struct arena *a, const struct http_header *f)
{
    if (list->n == list->cap)
        return http_head_add(list, a, f->name, f->value);
    list->v[list->n++] = *f;
    return true;
}

static bool add_all(struct http_headers *list, struct arena *a, const struct http_headers *more)
{
    for (uint32_t i = 0; i < more->n; i++)
        if (!add(list, a, &more->v[i]))
            return false;
    return true;
}

/* Sets X-Forwarded-Prefix: the prefix from a trusted proxy, followed by what stripPath removed. */
static bool put_prefix(const struct proxy_request *r, struct http_headers *list)
{
    const struct str name = STR("X-Forwarded-Prefix");
    if (r->stripped_prefix.len == 0)
        return true;
    const struct http_header *before = http_head_find_name(list, name);
    struct str all = r->stripped_prefix;
    if (before != NULL) {
        struct str outer = before->value;
        while (outer.len > 0 && outer.p[outer.len - 1] == '/')
            outer.len--;
        char *text = arena_alloc_uninit(&r->down->arena, outer.len + r->stripped_prefix.len);
        if (text == NULL)
            return false;
        memcpy(text, outer.p, outer.len);
        memcpy(text + outer.len, r->stripped_prefix.p, r->stripped_prefix.len);
        all = (struct str){text, outer.len + r->stripped_prefix.len};
        (void)http_head_remove(list, name);
    }
    list->v[list->n++] = (struct http_header){.name = name, .value = all};
    return true;
}

/* Sets X-Forwarded-*. The values are replaced, not appended to, so untrusted entries end here. */
static bool put_forwarded(const struct proxy_request *r, struct http_headers *list)
{
    struct str client = client_ip_address(r);
    struct str host = client_ip_host(r);
    if (client.len > 0) {
        list->v[list->n++] =
            (struct http_header){STR("X-Forwarded-For"), client, HTTP_HEADER_X_FORWARDED_FOR};
        list->v[list->n++] = (struct http_header){STR("X-Real-IP"), client, HTTP_HEADER_X_REAL_IP};
    }
    if (host.len > 0)
        list->v[list->n++] =
            (struct http_header){STR("X-Forwarded-Host"), host, HTTP_HEADER_X_FORWARDED_HOST};
    list->v[list->n++] = (struct http_header){STR("X-Forwarded-Proto"),
                                              client_ip_secure(r) ? STR("https") : STR("http"),
                                              HTTP_HEADER_X_FORWARDED_PROTO};
    return put_prefix(r, list);
}

/* Replaces the configured header, such as CF-Connecting-IP, because upstreams may trust it too. */
static bool put_vendor_header(const struct proxy_request *r, struct http_headers *list,
                              bool behind_proxies)
{
    struct arena *a = &r->down->arena;
    struct str name = client_ip_vendor_header(r->proxy, r->down->listener_port);
    header_names_remove(list, name);
    return !behind_proxies || name.len == 0 ||
           (arena_copy(a, name, &name) && http_head_add(list, a, name, client_ip_address(r)));
}

static struct http_header request_id(const struct proxy_request *r)
{
    return (struct http_header){STR("X-Request-Id"), r->id, HTTP_HEADER_X_REQUEST_ID};
}

enum proxy_action proxy_headers_prepare(struct proxy_request *r)
{
    const struct http_headers *received = &r->down->request->headers;
    struct http_headers *list = &r->headers;
    const bool sends_forwarded = r->proxy->options.x_forwarded_headers;
    const bool behind_proxies = sends_forwarded && r->is_behind_proxy;
    uint32_t added = 9U + r->has_vendor_header + r->route->headers.n + r->proxy->tag_headers.n;
    if (!reserve(list, &r->down->arena, received->n + added))
        return proxy_error_out_of_memory(r);
    for (uint32_t i = 0; i < received->n; i++) {
        const struct http_header *f = &received->v[i];
        if (is_forwarded(f, behind_proxies))
            list->v[list->n++] = *f;
    }
    proxy_identity_drop(r, list);
    if ((r->has_vendor_header && !put_vendor_header(r, list, behind_proxies)) ||
        (sends_forwarded && !put_forwarded(r, list)) || !proxy_mtls_add_headers(r, list) ||
        (r->namespace_policies != 0 && !proxy_policy_strip_headers(r, list)))
        return proxy_error_out_of_memory(r);
    list->v[list->n++] = request_id(r);
    if (r->down->listener_port != 0 && sends_forwarded && !proxy_listener_add_port(r, list))
        return proxy_error_out_of_memory(r);
    return PROXY_NEXT;
}

const struct http_headers *proxy_headers_trailers(struct proxy_request *r,
                                                  const struct http_headers *received)
{
    struct http_headers *kept = arena_alloc(&r->down->arena, sizeof(*kept));
    if (kept == NULL || !reserve(kept, &r->down->arena, received->n))
        return NULL;
    for (uint32_t i = 0; i < received->n; i++) {
        const bool is_policy_owned =
            r->policy != NULL && proxy_policy_owns(r, POLICY_OWNS_HEADER, received->v[i].name);
        if (!is_policy_owned && is_forwarded(&received->v[i], false))
            kept->v[kept->n++] = received->v[i];
    }
    for (uint32_t i = 0; r->script != NULL && i < r->script->claimed_headers.n; i++)
        header_names_remove(kept, r->script->claimed_headers.v[i].name);
    for (uint32_t i = 0; r->attempt.claimed != NULL && i < r->attempt.claimed->n; i++)
        header_names_remove(kept, r->attempt.claimed->v[i].name);
    if (r->route != NULL)
        proxy_identity_drop(r, kept);
    if (r->script != NULL && r->headers_complete)
        proxy_identity_drop_for_upstream(r, received, kept);
    return kept->n > 0 ? kept : NULL;
}

static bool is_dgate(const struct http_header *f)
{
    static const struct str names[] = {{"X-DGate-Namespace", 17},
                                       {"X-DGate-Route", 13},
                                       {"X-DGate-Service", 15},
                                       {"X-DGate-Tags", 12}};
    const size_t dash = STR("X-DGate").len;
    if (f->name.len <= dash || f->name.p[dash] != '-')
        return false;
    for (size_t i = 0; i < ARRAY_LEN(names); i++)
        if (str_eq_nocase(f->name, names[i]))
            return true;
    return false;
}

void proxy_headers_remove_own(struct http_headers *list)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < list->n; i++)
        if (!is_dgate(&list->v[i]))
            list->v[kept++] = list->v[i];
    list->n = kept;
}

/* Removes the client's conditional and range headers. Modules need the full body, and the client's
 * copy is not the upstream's version. Headers that a module set are kept. */
static void remove_conditional_headers(struct proxy_request *r)
{
    static const struct str names[] = {
        {"If-None-Match", 13}, {"If-Modified-Since", 17}, {"If-Range", 8}, {"Range", 5}};
    if (!str_eq(r->method, STR("GET")) && !str_eq(r->method, STR("HEAD")))
        return;
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        const struct http_header *sent = http_head_find_name(&r->down->request->headers, names[i]);
        const struct http_header *f = http_head_find_name(&r->headers, names[i]);
        if (sent != NULL && f != NULL && f->value.p == sent->value.p)
            (void)http_head_remove(&r->headers, names[i]);
    }
}

static void withhold(const struct proxy_request *r, struct http_headers *list, struct str name,
                     struct str *withheld)
{
    const struct str sent = http_head_value(&r->down->request->headers, name);
    if (sent.len > 0 && str_eq(http_head_value(list, name), sent)) {
        (void)http_head_remove(list, name);
        *withheld = sent;
    }
}

void proxy_headers_withhold_validators(const struct proxy_request *r, struct http_headers *list)
{
    const struct str method = r->down->request->method;
    if (!route_modules_may_edit_response(r->program) ||
        (!str_eq(method, STR("GET")) && !str_eq(method, STR("HEAD"))))
        return;
    withhold(r, list, STR("If-None-Match"), &r->script->if_none_match);
    withhold(r, list, STR("If-Modified-Since"), &r->script->if_modified_since);
}

/* Restricts Accept-Encoding to the codings that the gateway can decode for a streaming module. */
static bool limit_codings(struct proxy_request *r)
{
    struct arena *a = &r->down->arena;
    const struct http_header *f = http_head_find(&r->headers, HTTP_HEADER_ACCEPT_ENCODING);
    if (f == NULL)
        return true;
    char *text = arena_alloc_uninit(a, f->value.len + 2);
    if (text == NULL)
        return false;
    struct str rest = f->value;
    struct str item;
    size_t len = 0;
    bool all = true;
    while (str_next_item(&rest, &item)) {
        const struct str name = str_trim(str_slice(item, 0, str_index(item, ';', 0)));
        if (!content_coding_is_supported(name) && !str_eq_nocase(name, STR("identity"))) {
            all = false;
            continue;
        }
        if (len > 0) {
            text[len++] = ',';
            text[len++] = ' ';
        }
        memcpy(text + len, item.p, item.len);
        len += item.len;
    }
    const struct str left = len > 0 ? (struct str){text, len} : STR("identity");
    return all || http_head_set(&r->headers, a, STR("Accept-Encoding"), left);
}

bool proxy_headers_adapt_for_modules(struct proxy_request *r)
{
    if (!proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER))
        return true;
    if (!proxy_request_reads_response(r)) {
        proxy_headers_withhold_validators(r, &r->headers);
        return limit_codings(r);
    }
    remove_conditional_headers(r);
    return http_head_set(&r->headers, &r->down->arena, STR("Accept-Encoding"), STR("identity"));
}

static bool sends_via(const struct proxy_request *r)
{
    return !r->service_model->hide_via && !r->service_model->hide_dgate_headers;
}

/* Returns the service's name, or empty if it is not a valid header value. */
static struct str service_name(const struct proxy_request *r)
{
    const struct str name = str_of(r->service_model->name);
    return http_head_is_value(name) ? name : STR("");
}

static bool clean_after_modules(struct proxy_request *r)
{
    if (r->script->headers_written && !r->script->hides_client)
        proxy_headers_remove_own(&r->headers);
    proxy_identity_drop_for_upstream(r, r->script->first_headers, &r->headers);
    if (r->upload.trailers != NULL)
        r->upload.trailers = proxy_headers_trailers(r, r->upload.trailers);
    return r->attempt.private_headers == NULL || proxy_identity_drop_private(r);
}

bool proxy_headers_complete(struct proxy_request *r)
{
    struct http_headers *list = &r->headers;
    struct arena *a = &r->down->arena;
    if (r->headers_complete)
        return true;
    r->headers_complete = true;
    if ((r->script != NULL && !clean_after_modules(r)) || !proxy_headers_adapt_for_modules(r))
        return false;
    if (r->service_model->hide_via)
        (void)http_head_remove_id(list, HTTP_HEADER_VIA);
    if (sends_via(r) && !add(list, a, via(r->down->request->version)))
        return false;
    const struct http_header cdn_loop = {
        .name = STR("CDN-Loop"),
        .value = {r->route->loop_token, sizeof(r->route->loop_token)},
        .id = HTTP_HEADER_CDN_LOOP};
    if (!add(list, a, &cdn_loop))
        return false;
    if (r->service_model->hide_dgate_headers || proxy_headers_hide_client(r))
        return true;
    const bool is_other_service = strcmp(r->service_model->name, r->route->model->service) != 0;
    return add_all(list, a, &r->route->headers) && add_all(list, a, &r->proxy->tag_headers) &&
           (!is_other_service || http_head_set(list, a, STR("X-DGate-Service"), service_name(r)));
}

static bool has(const struct http_headers *list, const struct http_header *f)
{
    for (uint32_t i = 0; i < list->n; i++)
        if (list->v[i].id == f->id && str_eq_nocase(list->v[i].name, f->name))
            return true;
    return false;
}

/* Replaces the headers of the same names. */
static bool set_all(struct http_headers *list, struct arena *a, const struct http_headers *more)
{
    for (uint32_t i = 0; i < more->n; i++) {
        if (!http_head_set(list, a, more->v[i].name, more->v[i].value))
            return false;
    }
    return true;
}

enum { HTTPS_PORT = 443 };

/* A load balancer or a container may map the port, so the bound one is not the client's. */
static uint16_t public_port(const struct proxy_request *r)
{
    struct str host = {0};
    uint16_t port = proxy_listener_public_port(r);
    if (port == 0 && !url_split_authority(r->down->request->authority, &host, &port))
        return HTTPS_PORT;
    return port != 0 ? port : HTTPS_PORT;
}

/* Replaces the Alt-Svc of a response if the request's port serves HTTP/3 (RFC 9114 section 3.1.1).
 * The proxy must have the option serves_http3. Returns false without memory. */
static bool advertise_http3(const struct proxy_request *r, struct http_headers *headers)
{
    const struct proxy_options *o = &r->proxy->options;
    struct exchange *x = r->down;
    struct str value = {0};
    if (!x->secure || !o->serves_http3(o->store_user, proxy_listener_own_port(r)))
        return true;
    return arena_printf(&x->arena, &value, "h3=\":%u\"; ma=3600", public_port(r)) &&
           http_head_set(headers, &x->arena, STR("Alt-Svc"), value);
}

/* A global header takes precedence. */
static bool set_alt_svc(const struct proxy_request *r, bool globals, struct http_headers *list)
{
    return (globals && http_head_find_name(&r->proxy->global_headers, STR("Alt-Svc")) != NULL) ||
           advertise_http3(r, list);
}

/* Sets *ret to the global headers of the response. They do not make an error cacheable. */
static bool select_globals(const struct proxy_request *r, const struct http_headers *from,
                           struct http_headers *ret)
{
    const struct http_headers *all = &r->proxy->global_headers;
    *ret = *all;
    if (!cache_control_is_transient(r->response.head_status, from))
        return true;
    if (!reserve(ret, &r->down->arena, all->n))
        return false;
    for (uint32_t i = 0; i < all->n; i++) {
        if (!cache_control_permits_reuse(all->v[i].name, all->v[i].value))
            ret->v[ret->n++] = all->v[i];
    }
    return true;
}

static bool copy_response(const struct proxy_request *r, const struct http_headers *from,
                          struct http_headers *ret)
{
    const struct proxy *p = r->proxy;
    struct http_headers global = {0};
    bool globals = r->service != NULL && p->global_headers.n > 0;
    if (globals && !select_globals(r, from, &global))
        return false;
    bool has_date = globals && http_head_find(&global, HTTP_HEADER_DATE) != NULL;
    const bool keeps_id = r->service != NULL && r->service_model->keep_request_id;
    bool has_id = globals && http_head_find(&global, HTTP_HEADER_X_REQUEST_ID) != NULL;
    uint32_t n = from != NULL ? from->n : 0;
    if (!reserve(ret, &r->down->arena, n + p->global_headers.n + 4))
        return false;
    for (uint32_t i = 0; i < n; i++) {
        const struct http_header *f = &from->v[i];
        has_date = has_date || f->id == HTTP_HEADER_DATE;
        const bool is_own_id = keeps_id && f->id == HTTP_HEADER_X_REQUEST_ID;
        has_id = has_id || is_own_id;
        if ((!dropped_from_responses[f->id] || is_own_id) && !(globals && has(&global, f)))
            ret->v[ret->n++] = *f;
    }
    if (!has_date) /* RFC 9110 section 6.6.1 */
        ret->v[ret->n++] = (struct http_header){STR("Date"), exchange_date(), HTTP_HEADER_DATE};
    if (!has_id)
        ret->v[ret->n++] = request_id(r);
    return (p->options.serves_http3 == NULL || set_alt_svc(r, globals, ret)) &&
           (!globals || add_all(ret, &r->down->arena, &global)) &&
           (r->limits == NULL || set_all(ret, &r->down->arena, &r->limits->headers)) &&
           (r->policy == NULL || proxy_policy_response_headers(r, ret));
}

/* Merges the headers that modules set with the upstream's. The modules' take precedence. */
static bool merge_headers(const struct proxy_request *r, const struct http_headers *set,
                          const struct http_headers *received, struct http_headers *ret)
{
    if (!reserve(ret, &r->down->arena, set->n + received->n))
        return false;
    for (uint32_t i = 0; i < set->n; i++)
        ret->v[ret->n++] = set->v[i];
    for (uint32_t i = 0; i < received->n; i++) {
        const struct http_header *f = &received->v[i];
        if (is_additive(f) || !has(set, f))
            ret->v[ret->n++] = *f;
    }
    return true;
}

bool proxy_headers_response(struct proxy_request *r, const struct http_headers *received,
                            uint8_t version, struct http_headers *ret)
{
    struct http_headers both;
    if (r->script != NULL && r->script->response_headers.n > 0) {
        if (!merge_headers(r, &r->script->response_headers, received, &both))
            return false;
        received = &both;
    }
    r->response.head_status = r->response.head.status;
    if (!copy_response(r, received, ret))
        return false;
    const bool is_of_nested =
        r->has_inner || (r->script != NULL && r->script->chosen_position != 0);
    return r->response.responder != PROXY_RESPONDER_UPSTREAM || !sends_via(r) || is_of_nested ||
           add(ret, &r->down->arena, via(version));
}

bool proxy_headers_local_response(struct proxy_request *r, uint16_t status,
                                  const struct http_headers *given, struct http_headers *ret)
{
    r->response.head_status = status;
    return copy_response(r, given, ret);
}

bool proxy_headers_sanitize(struct http_headers *headers)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct http_header *f = &headers->v[i];
        const bool named = f->id != HTTP_HEADER_OTHER || http_head_is_token(f->name);
        if (!named || !http_head_is_value(f->value))
            return false;
        if (!framing_headers[f->id])
            headers->v[kept++] = *f;
    }
    headers->n = kept;
    return true;
}

/* Returns true for protocols that carry HTTP. Such a tunnel would let requests bypass routing. */
static bool is_http(struct str protocol)
{
    return str_starts_nocase(protocol, STR("h2")) || str_starts_nocase(protocol, STR("http")) ||
           str_starts_nocase(protocol, STR("tls"));
}

struct str proxy_headers_upgrade(const struct http_head *request)
{
    struct str rest = request->upgrade;
    struct str protocol;
    while (str_next_item(&rest, &protocol)) {
        /* A WebSocket handshake has no body (RFC 6455 section 4.1). */
        if (is_http(protocol) || (!request->no_body && str_eq_nocase(protocol, STR("websocket"))))
            return (struct str){0};
    }
    return request->upgrade;
}
