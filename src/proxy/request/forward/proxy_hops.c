#include "proxy/request/forward/proxy_hops.h"

#include "config/routing/router.h"
#include "http/fetch/fetch_depth.h"
#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"

enum { ALLOW_SIZE = 512, HEADERS_MAX = 24, TRACE_MAX = 256 * 1024 };

static const struct str no_detail;

bool proxy_hops_is_loop(const struct proxy_request *r)
{
    const struct str token = {r->route->loop_token, sizeof(r->route->loop_token)};
    for (uint32_t i = 0; i < r->headers.n; i++) {
        struct str rest = r->headers.v[i].value;
        struct str item;
        if (r->headers.v[i].id != HTTP_HEADER_CDN_LOOP)
            continue;
        while (str_next_item(&rest, &item))
            if (str_eq(item, token))
                return true;
    }
    return false;
}

enum proxy_action proxy_hops_check_fetches(struct proxy_request *r)
{
    if (fetch_depth_of(&r->down->request->headers) < FETCH_DEPTH_MAX)
        return PROXY_NEXT;
    return proxy_error_reject(
        r, PROXY_CODE_LOOP_DETECTED,
        "loop detected: modules have fetched their own host 16 times in a row", no_detail);
}

static enum proxy_action respond(struct proxy_request *r, struct str allow, struct str type,
                                 struct str body)
{
    struct http_header header = {.name = STR("Allow"), .value = allow, .id = HTTP_HEADER_ALLOW};
    const struct http_headers given = {.v = &header, .n = allow.len > 0 ? 1 : 0, .cap = 1};
    struct http_headers headers;
    if (!proxy_headers_local_response(r, 200, &given, &headers))
        return proxy_error_out_of_memory(r);
    if (headers.n > HEADERS_MAX)
        headers.n = HEADERS_MAX;
    if (http_head_find(&headers, HTTP_HEADER_CONTENT_TYPE) != NULL) /* a policy has set it */
        type = no_detail;
    r->response.status = 200;
    exchange_respond(r->down, 200, &headers, type, body);
    return proxy_request_jump(r, PROXY_CLOSED);
}

static enum proxy_action respond_options(struct proxy_request *r)
{
    char allow[ALLOW_SIZE] = "";
    const struct router_request request = {.head = r->down->request,
                                           .path = r->path,
                                           .client = client_ip_address(r),
                                           .claims = r->claims};
    const struct catalog_namespace *ns = proxy_listener_namespace(r);
    if (ns != NULL)
        router_allow_request(ns->router, &request, allow, sizeof(allow));
    return respond(r, str_of(allow), no_detail, no_detail);
}

static bool is_secret(const struct http_header *f)
{
    return f->id == HTTP_HEADER_AUTHORIZATION || f->id == HTTP_HEADER_COOKIE ||
           f->id == HTTP_HEADER_PROXY_AUTHORIZATION;
}

/* Serializes the received request without credentials, which page scripts must not see (RFC 9110
 * section 9.3.8). */
static bool print_request(struct buf *b, const struct http_head *head)
{
    bool ok = buf_add(b, head->method) && buf_add(b, STR(" ")) && buf_add(b, head->target) &&
              buf_add(b, head->version == HTTP_1_0 ? STR(" HTTP/1.0") : STR(" HTTP/1.1")) &&
              buf_add(b, STR("\r\nHost: ")) && buf_add(b, head->authority) &&
              buf_add(b, STR("\r\n"));
    for (uint32_t i = 0; i < head->headers.n && ok; i++) {
        const struct http_header *f = &head->headers.v[i];
        if (!is_secret(f))
            ok = buf_add(b, f->name) && buf_add(b, STR(": ")) && buf_add(b, f->value) &&
                 buf_add(b, STR("\r\n"));
    }
    return ok && buf_add(b, STR("\r\n"));
}

static enum proxy_action respond_trace(struct proxy_request *r)
{
    struct buf b;
    buf_init(&b, TRACE_MAX);
    const enum proxy_action action = print_request(&b, r->down->request)
                                         ? respond(r, no_detail, STR("message/http"), buf_str(&b))
                                         : proxy_error_out_of_memory(r);
    buf_finish(&b);
    return action;
}

/* Decrements Max-Forwards. At zero, the gateway is the final recipient and responds itself. */
static enum proxy_action apply_max_forwards(struct proxy_request *r, bool is_trace)
{
    const struct str name = STR("Max-Forwards");
    const struct http_header *f = http_head_find_name(&r->headers, name);
    uint64_t left = 0;
    if (f == NULL || !str_to_u64(f->value, UINT64_MAX, &left))
        return PROXY_NEXT;
    if (left == 0)
        return is_trace ? respond_trace(r) : respond_options(r);
    struct str text;
    if (!arena_printf(&r->down->arena, &text, "%llu", (unsigned long long)(left - 1)) ||
        !http_head_set(&r->headers, &r->down->arena, name, text))
        return proxy_error_out_of_memory(r);
    return PROXY_NEXT;
}

enum proxy_action proxy_hops_check(struct proxy_request *r)
{
    if (proxy_hops_is_loop(r)) {
        return proxy_error_reject(r, PROXY_CODE_LOOP_DETECTED,
                                  "loop detected: the request already passed through this route",
                                  no_detail);
    }
    const bool is_trace = str_eq(r->method, STR("TRACE"));
    if (is_trace || str_eq(r->method, STR("OPTIONS")))
        return apply_max_forwards(r, is_trace);
    return PROXY_NEXT;
}

enum proxy_action proxy_hops_options(struct proxy_request *r)
{
    return respond(r, STR("GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS, TRACE"), no_detail,
                   no_detail);
}
