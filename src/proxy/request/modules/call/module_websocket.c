/* An open connection replaces the events of the client's exchange, so other requests need no test
 * for it. */
#include "proxy/request/modules/call/module_websocket.h"

#include <stdlib.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "http/websocket.h"
#include "http/websocket_key.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_balancer.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_tunnel.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/modules/base/module_restart.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/proxy_error.h"

struct module_websocket {
    struct module_restart restart; /* tracks it while it is open */
    struct proxy_request *request;
    struct websocket *client;                   /* held; may be NULL */
    struct websocket *upstream;                 /* likewise */
    const struct exchange_events *proxy_events; /* of the client's exchange; NULL: not replaced */
};

/* --- the handshake --- */

static const char *connect_upstream(struct module_websocket *w, struct websocket *ws)
{
    struct proxy_request *r = w->request;
    const struct http_head *head = &r->response.head;
    if (w->upstream != NULL)
        return "another module already reads the upstream's WebSocket";
    if (!r->modules->x.has_upstream)
        return "the upstream's WebSocket is available only until the module returns its response";
    if (head->status != 101 || !str_eq_nocase(head->upgrade, STR("websocket")))
        return "the upstream did not switch to the WebSocket protocol";
    if (http_head_find_name(&head->headers, STR("Sec-WebSocket-Extensions")) != NULL)
        return "the upstream uses a WebSocket extension: remove the request header "
               "Sec-WebSocket-Extensions";
    websocket_hold(w->upstream = ws);
    /* The balancer counts the connection until module_websocket_finish() or a retry. */
    if (r->attempt.up != NULL)
        websocket_adopt(ws, r->attempt.up);
    else
        websocket_detach(ws);
    r->attempt.up = NULL;
    return NULL;
}

const char *module_websocket_connect(void *user, enum script_side side, struct websocket *ws)
{
    struct proxy_request *r = user;
    struct proxy_modules *m = r->modules;
    if (r->down->head_sent || r->released)
        return "the response was already sent";
    if (m->websocket == NULL) {
        m->websocket = mem_alloc(sizeof(*m->websocket));
        m->websocket->request = r;
    }
    if (side == SCRIPT_UPSTREAM_BODY)
        return connect_upstream(m->websocket, ws);
    if (m->websocket->client != NULL)
        return "another module already has the client's WebSocket";
    websocket_hold(m->websocket->client = ws);
    return NULL;
}

bool module_websocket_has_client(const struct proxy_request *r)
{
    return r->modules->websocket != NULL && r->modules->websocket->client != NULL;
}

/* Returns the Sec-WebSocket-Key of a valid handshake (RFC 6455 section 4.2.1), or empty. */
static struct str key_of(const struct http_head *request)
{
    const struct http_headers *list = &request->headers;
    const struct http_header *key = http_head_find_name(list, STR("Sec-WebSocket-Key"));
    const struct http_header *version = http_head_find_name(list, STR("Sec-WebSocket-Version"));
    struct str offer = proxy_headers_upgrade(request);
    struct str protocol;
    bool is_offered = false;
    while (!is_offered && str_next_item(&offer, &protocol))
        is_offered = str_eq_nocase(protocol, STR("websocket"));
    const bool is_valid = is_offered && str_eq(request->method, STR("GET")) && key != NULL &&
                          key->value.len == WEBSOCKET_KEY_SIZE - 1 && version != NULL &&
                          str_eq(version->value, STR("13"));
    return is_valid ? key->value : (struct str){0};
}

/* The response names the supported version (section 4.4). */
static enum proxy_action reject_handshake(struct proxy_request *r)
{
    const enum proxy_code code = PROXY_CODE_INVALID_WEBSOCKET_HANDSHAKE;
    struct arena *a = &r->down->arena;
    struct proxy_rejection *rejection = arena_alloc(a, sizeof(*rejection));
    if (rejection == NULL ||
        !http_head_add(&rejection->headers, a, STR("Sec-WebSocket-Version"), STR("13")))
        return proxy_error_out_of_memory(r);
    rejection->code = proxy_code_name(code);
    const struct proxy_failure f = {.code = code,
                                    .message = "the request is not a valid WebSocket handshake",
                                    .rejection = rejection,
                                    .skip_error_handler = true};
    return proxy_error_fail(r, &f);
}

enum proxy_action module_websocket_accept(struct proxy_request *r, struct http_headers headers)
{
    struct arena *a = &r->down->arena;
    struct http_head *head = &r->response.head;
    const struct str key = key_of(r->down->request);
    proxy_attempt_cancel(r);
    if (key.len == 0)
        return reject_handshake(r);
    if (!proxy_headers_sanitize(&headers)) {
        return module_call_reject_result(r, PROXY_CODE_MODULE_INVALID_RESPONSE,
                                         "module produced an invalid response", (struct str){0});
    }
    const struct http_head given = {.status = 101,
                                    .reason = http_head_reason(101),
                                    .version = head->version,
                                    .headers = headers,
                                    .no_body = true,
                                    .upgrade = STR("websocket")};
    char *accept = arena_alloc(a, WEBSOCKET_ACCEPT_SIZE);
    if (accept == NULL || !http_head_copy(a, &given, head))
        return proxy_error_out_of_memory(r);
    websocket_key_accept(key, accept);
    (void)http_head_remove(&head->headers, STR("Sec-WebSocket-Extensions"));
    if (!http_head_set(&head->headers, a, STR("Sec-WebSocket-Accept"), str_of(accept)))
        return proxy_error_out_of_memory(r);
    r->flow.is_websocket = true;
    return PROXY_NEXT;
}

/* --- the open connection --- */

static struct module_websocket *of(const struct exchange *x)
{
    const struct proxy_request *r = x->user;
    return r->modules->websocket;
}

static void on_data(struct exchange *x, struct str data)
{
    const struct module_websocket *w = of(x);
    w->request->upload.received += data.len;
    websocket_on_data(w->client, data);
}

static void on_end(struct exchange *x, const struct http_headers *trailers)
{
    (void)trailers;
    websocket_on_end(of(x)->client);
}

static void on_writable(struct exchange *x)
{
    websocket_on_writable(of(x)->client);
}

static void on_reset(struct exchange *x, const struct exchange_reset *why)
{
    of(x)->proxy_events->on_reset(x, why);
}

static void on_done(struct exchange *x)
{
    const struct module_websocket *w = of(x);
    const struct exchange_events *events = w->proxy_events;
    websocket_detach(w->client);
    if (x->reset_done) /* the closing handshake has stalled */
        events->on_reset(x, &(struct exchange_reset){.code = EXCHANGE_TIMEOUT});
    events->on_done(x);
}

static void close_both(const struct module_websocket *w, uint16_t code, struct str reason)
{
    websocket_close(w->client, code, reason);
    if (w->upstream != NULL)
        websocket_close(w->upstream, WEBSOCKET_GOING_AWAY, reason);
}

static void restart(struct proxy_request *r)
{
    close_both(r->modules->websocket, WEBSOCKET_RESTART, STR("restarting"));
}

void module_websocket_revoke(struct proxy_request *r, struct str reason)
{
    close_both(r->modules->websocket, WEBSOCKET_POLICY_VIOLATION, reason);
}

void module_websocket_open(struct proxy_request *r)
{
    static const struct exchange_events events = {
        .on_data = on_data,
        .on_end = on_end,
        .on_writable = on_writable,
        .on_reset = on_reset,
        .on_done = on_done,
    };
    static const struct module_restart_kind kind = {.close = restart, .closes_on_drain = true};
    struct module_websocket *w = r->modules->websocket;
    w->proxy_events = r->down->events;
    r->down->events = &events;
    module_restart_track(&w->restart, r, &kind);
    websocket_attach(w->client, r->down);
}

enum proxy_action module_websocket_relay(struct proxy_request *r)
{
    const struct module_websocket *w = r->modules->websocket;
    if (!r->timer_fired)
        return PROXY_SUSPEND;
    uint64_t active_ms = websocket_active_ms(w->client);
    if (w->upstream != NULL && websocket_active_ms(w->upstream) > active_ms)
        active_ms = websocket_active_ms(w->upstream);
    const uint64_t idle_ms = loop_now_ms(r->proxy->loop) - active_ms;
    proxy_request_timer_clear(r);
    if (idle_ms < proxy_tunnel_idle_ms(r))
        proxy_request_timer_set(r, proxy_tunnel_idle_ms(r) - idle_ms);
    else
        close_both(w, WEBSOCKET_GOING_AWAY, STR("idle timeout"));
    return PROXY_SUSPEND;
}

bool module_websocket_describe(const struct proxy_request *r, struct arena *a, struct str *ret)
{
    const struct websocket_summary *s = websocket_summary(r->modules->websocket->client);
    const unsigned code = s->own_code != 0 ? s->own_code : s->peer_code;
    return arena_printf(a, ret, "WebSocket messages: %llu received, %llu sent; %s with %u",
                        (unsigned long long)s->received, (unsigned long long)s->sent,
                        s->own_code != 0 ? "the gateway closed"
                        : code != 0      ? "the client closed"
                                         : "lost",
                        code != 0 ? code : WEBSOCKET_ABNORMAL);
}

void module_websocket_report(void *user, const char *error)
{
    struct proxy_request *r = user;
    const struct proxy_failure f = {.detail = str_of(error), .skip_error_handler = true};
    module_error_record(r, &f);
    if (!proxy_error_report(r, f.detail)) {
        log_warn("proxy", "request %.*s: closing a WebSocket of route %s: %s", STR_ARG(r->id),
                 r->route->model->name, error);
    }
}

void module_websocket_finish(struct proxy_request *r)
{
    struct module_websocket *w = r->modules->websocket;
    r->modules->websocket = NULL;
    r->flow.is_websocket = false;
    module_restart_untrack(&w->restart);
    if (w->proxy_events != NULL)
        r->down->events = w->proxy_events;
    if (w->client != NULL) {
        websocket_detach(w->client);
        websocket_unhold(w->client);
    }
    if (w->upstream != NULL) {
        websocket_close(w->upstream, WEBSOCKET_GOING_AWAY, STR(""));
        websocket_unhold(w->upstream);
        proxy_balancer_end(r);
    }
    free(w);
}
