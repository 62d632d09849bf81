#include "proxy/simulation/test_traffic.h"

#include <string.h>

#include "core/codec/json/json_access.h"
#include "http/mock/exchange_mem.h"
#include "proxy/simulation/http_json.h"
#include "proxy/simulation/test_websockets.h"

void test_traffic_init(struct test_traffic *t, test_traffic_release_fn release)
{
    *t = (struct test_traffic){.events = json_array(), .release = release};
    ilist_init(&t->websockets);
}

void test_traffic_finish(struct test_traffic *t)
{
    json_decref(t->events);
    vec_finish(&t->requests);
    vec_finish(&t->upstreams);
}

/* Moves the Upgrade header to where a parser puts it. Returns true. */
static bool take_upgrade(struct http_head *head)
{
    const struct http_header *f = http_head_find(&head->headers, HTTP_HEADER_UPGRADE);
    head->upgrade = f != NULL ? f->value : STR("");
    (void)http_head_remove_id(&head->headers, HTTP_HEADER_UPGRADE);
    return true;
}

bool test_traffic_read_head(const json_t *args, struct arena *a, struct http_head *head,
                            struct err *e)
{
    *head = (struct http_head){.method = json_text_member(args, "method"),
                               .scheme = STR("http"),
                               .authority = json_text_member(args, "host"),
                               .target = json_text_member(args, "target"),
                               .version = HTTP_1_1,
                               .no_body = !json_is_object(json_object_get(args, "body"))};
    if (!http_head_is_token(head->method))
        (void)err_set(e, ERR_INVALID, "\"%.*s\" is not a method", STR_ARG(head->method));
    else if (head->target.len + head->authority.len > TEST_TRAFFIC_HEAD_MAX)
        (void)err_set(e, ERR_TOO_LARGE, "the path is longer than %d bytes", TEST_TRAFFIC_HEAD_MAX);
    else if (http_json_parse_headers(json_object_get(args, "headers"), a, &head->headers, e))
        return take_upgrade(head);
    return false;
}

static void disconnect(struct test_traffic *t, const json_t *args)
{
    for (size_t i = 0; i < t->requests.n; i++) {
        const struct test_traffic_exchange n = t->requests.v[i];
        if (n.id != json_get_int(args, "id"))
            continue;
        t->requests.v[i] = t->requests.v[--t->requests.n];
        t->release(n.owner, n.x, NULL);
        break;
    }
}

static enum exchange_reset_code reset_code(const char *name)
{
#define X(code, text, status, http2)                                                               \
    if (strcmp(name, #code) == 0)                                                                  \
        return EXCHANGE_##code;
    EXCHANGE_RESETS(X)
#undef X
    return EXCHANGE_CONNECT;
}

static void fail_upstream(struct exchange *up, const char *name)
{
    const enum exchange_reset_code code = reset_code(name);
    const bool unsent = code == EXCHANGE_CONNECT || code == EXCHANGE_TLS ||
                        code == EXCHANGE_CONNECT_TIMEOUT || code == EXCHANGE_RESOLVE;
    exchange_mem_reset(up, &(struct exchange_reset){.code = code, .unsent = unsent});
}

static bool respond_as_upstream(struct exchange *up, const json_t *args, struct err *e)
{
    struct arena a;
    struct buf body;
    arena_init(&a, TEST_TRAFFIC_HEAD_MAX);
    buf_init(&body, TEST_TRAFFIC_BODY_MAX);
    const uint16_t status = (uint16_t)json_get_int(args, "status");
    struct http_head head = {
        .status = status, .reason = http_head_reason(status), .version = HTTP_1_1};
    const bool ok =
        http_json_parse_headers(json_object_get(args, "headers"), &a, &head.headers, e) &&
        http_json_parse_body(json_object_get(args, "body"), &body, e);
    if (ok && status == 101) {
        head.upgrade = STR("websocket");
        head.content_length = HTTP_LENGTH_UNKNOWN;
        exchange_mem_head(up, &head);
    } else if (ok) {
        head.no_body = status == 204 || status == 304 ||
                       str_eq(exchange_mem_sent(up)->head->method, STR("HEAD"));
        head.content_length = (int64_t)body.len;
        exchange_mem_head(up, &head);
        if (!head.no_body)
            exchange_mem_data(up, buf_str(&body));
        exchange_mem_end(up, NULL);
    }
    buf_finish(&body);
    arena_finish(&a);
    return ok;
}

static bool handle_upstream_response(struct test_traffic *t, const json_t *args, struct err *e)
{
    const json_int_t id = json_get_int(args, "id");
    for (size_t i = 0; i < t->upstreams.n; i++) {
        if (t->upstreams.v[i].id != id)
            continue;
        struct exchange *up = t->upstreams.v[i].x;
        const char *failure = json_get_string(args, "fail");
        if (!up->done && failure != NULL)
            fail_upstream(up, failure);
        else if (!up->done && !respond_as_upstream(up, args, e))
            return false;
        if (!up->done && json_get_int(args, "status") == 101)
            test_websockets_add(&t->websockets, id, up);
        t->upstreams.v[i] = t->upstreams.v[--t->upstreams.n];
        break;
    }
    return true;
}

static json_t *response_event(json_int_t id, const struct exchange *x)
{
    const struct exchange_mem_sent *sent = exchange_mem_sent(x);
    json_t *event = json_pack("{s:s, s:I}", "event", "response", "id", id);
    if (sent->head != NULL) {
        json_put_int(event, "status", sent->head->status);
        json_put(event, "headers", http_json_headers(&sent->head->headers));
        json_put(event, "body",
                 http_json_body(sent->head->status == 101 ? STR("") : buf_str(&sent->data)));
    }
    if (sent->reset || sent->head == NULL)
        json_put(event, "reset", json_string(exchange_reset_text(sent->reset_code)));
    return event;
}

static void collect_data(struct test_traffic *t, struct test_traffic_exchange *n)
{
    const struct exchange_mem_sent *sent = exchange_mem_sent(n->x);
    if (sent->head == NULL || (n->has_head && n->reported == sent->data.len))
        return;
    json_push(t->events,
              json_pack("{s:s, s:I, s:i, s:o, s:o}", "event", "data", "id", n->id, "status",
                        (int)sent->head->status, "headers", http_json_headers(&sent->head->headers),
                        "body", http_json_body(str_skip(buf_str(&sent->data), n->reported))));
    n->has_head = true;
    n->reported = sent->data.len;
}

static void collect_responses(struct test_traffic *t)
{
    for (size_t i = t->requests.n; i > 0; i--) {
        if (t->requests.v[i - 1].is_streamed)
            collect_data(t, &t->requests.v[i - 1]);
        const struct test_traffic_exchange n = t->requests.v[i - 1];
        const struct exchange_mem_sent *sent = exchange_mem_sent(n.x);
        if (!n.is_tunnel && sent->reset_code != EXCHANGE_SHUTDOWN && sent->head != NULL &&
            sent->head->status == 101) {
            json_push(t->events, response_event(n.id, n.x));
            test_websockets_add(&t->websockets, n.id, n.x);
            t->requests.v[i - 1].is_tunnel = true;
            continue;
        }
        if (!n.x->done && (n.is_tunnel || !(sent->ended || sent->reset)))
            continue;
        json_t *event = n.is_tunnel ? NULL : response_event(n.id, n.x);
        t->release(n.owner, n.x, event);
        if (event != NULL)
            json_push(t->events, event);
        t->requests.v[i - 1] = t->requests.v[--t->requests.n];
    }
}

json_t *test_traffic_add_upstream(struct test_traffic *t, json_int_t id, const char *scheme,
                                  struct exchange *up)
{
    const struct http_head *head = exchange_mem_sent(up)->head;
    const struct test_traffic_exchange n = {.id = id, .x = up};
    struct buf url;
    buf_init(&url, TEST_TRAFFIC_HEAD_MAX);
    const bool ok = buf_addf(&url, "%s://%.*s", scheme, STR_ARG(head->authority)) &&
                    buf_add(&url, head->target);
    json_t *event = json_pack("{s:s, s:I, s:o, s:o, s:o, s:o}", "event", "upstream", "id", id,
                              "method", json_text_string(head->method), "url",
                              json_text_string(ok ? buf_str(&url) : STR("http://too.long/")),
                              "headers", http_json_headers(&head->headers), "body",
                              http_json_body(buf_str(&exchange_mem_sent(up)->data)));
    buf_finish(&url);
    vec_push(&t->upstreams, n);
    json_push(t->events, event);
    return event;
}

void test_traffic_remove_upstream(struct test_traffic *t, const struct exchange *up)
{
    for (size_t i = t->upstreams.n; i > 0; i--) {
        if (t->upstreams.v[i - 1].x == up)
            t->upstreams.v[i - 1] = t->upstreams.v[--t->upstreams.n];
    }
}

bool test_traffic_execute(struct test_traffic *t, const json_t *args, struct err *e)
{
    const struct str op = json_text_member(args, "op");
    if (str_eq(op, STR("answer")))
        return handle_upstream_response(t, args, e);
    if (str_eq(op, STR("websocket")))
        return test_websockets_send(&t->websockets, args, e);
    if (!str_eq(op, STR("disconnect"))) {
        (void)err_set(e, ERR_INVALID, "unknown operation \"%.*s\"", STR_ARG(op));
        return false;
    }
    disconnect(t, args);
    return true;
}

bool test_traffic_collect(struct test_traffic *t)
{
    const bool progress = test_websockets_collect(&t->websockets, t->events);
    collect_responses(t);
    return progress;
}

void test_traffic_cancel(struct test_traffic *t)
{
    test_websockets_clear(&t->websockets);
    while (t->requests.n > 0) {
        const struct test_traffic_exchange n = t->requests.v[--t->requests.n];
        t->release(n.owner, n.x, NULL);
    }
}
