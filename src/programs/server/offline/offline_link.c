#include "programs/server/offline/offline_link.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/log.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "core/io/ipc.h"
#include "core/io/loop.h"
#include "http/client/offline_client.h"
#include "http/mock/exchange_mem.h"
#include "programs/server/offline/offline_mode.h"
#include "proxy/simulation/http_json.h"
#include "proxy/simulation/test_traffic.h"

enum { BUFFER = 64 * 1024, FIRST_PORT = 32768, ADDRESS_SIZE = 108 };

struct outgoing {
    struct exchange *x;
    bool is_reported;
};

static struct {
    struct loop *loop;
    struct loop_task pump;
    struct ipc *ipc;
    struct test_traffic traffic; /* the owner of a request is its command */
    struct http_client *client;
    struct {
        VEC_OF(struct outgoing);
    } outgoing;
    json_int_t last_id;
    offline_link_fn handle;
    void *user;
} self;

static void wake(void)
{
    loop_schedule(self.loop, &self.pump);
}

static void add_event(json_t *event)
{
    json_push(self.traffic.events, event);
    wake();
}

/* --- requests --- */

static const struct test_traffic_exchange *find(struct str address, uint16_t port)
{
    for (size_t i = 0; i < self.traffic.requests.n; i++) {
        const struct exchange_peer *peer = &self.traffic.requests.v[i].x->peer;
        if (str_eq(address, str_of(peer->address)) && (port == 0 || port == peer->port))
            return &self.traffic.requests.v[i];
    }
    return NULL;
}

struct str offline_link_find(struct str address, uint16_t port, const char *member)
{
    const struct test_traffic_exchange *n = find(address, port);
    return json_text_member(n != NULL ? n->owner : NULL, member);
}

void offline_link_set_trace(const struct exchange *x, struct str json)
{
    const struct test_traffic_exchange *n = find(str_of(x->peer.address), x->peer.port);
    if (n != NULL && n->x == x)
        json_put_str(n->owner, "trace", json);
}

static void abort_request(struct exchange *x)
{
    if (!x->done)
        exchange_reset(x, EXCHANGE_SHUTDOWN);
    (void)exchange_mem_run(x);
}

static void release(void *request, struct exchange *x, json_t *event)
{
    (void)exchange_mem_run(x);
    abort_request(x);
    json_put_shared(event, "trace", json_object_get(request, "trace"));
    exchange_mem_destroy(x);
    json_decref(request);
}

static enum err_code submit(json_t *request, struct http_head *head, struct str body, struct err *e)
{
    const struct str address = json_text_member(request, "address");
    const json_int_t length = json_get_int(request, "length");
    const bool is_secure = json_get_bool(request, "secure");
    struct ip_address ip;
    uint16_t port = 0;
    if (!url_split_authority(head->authority, &head->host, &port))
        return err_set(e, ERR_INVALID, "\"%.*s\" is not a host", STR_ARG(head->authority));
    if (!ip_address_parse(address, &ip))
        return err_set(e, ERR_INVALID, "\"%.*s\" is not an IP address", STR_ARG(address));
    head->scheme = is_secure ? STR("https") : STR("http");
    head->content_length = length > 0 ? length : (int64_t)body.len;
    head->no_body = head->content_length == 0;
    struct exchange *x = exchange_mem_create(head, BUFFER);
    exchange_detach(x);
    x->secure = is_secure;
    (void)snprintf(x->peer.address, sizeof(x->peer.address), "%.*s", STR_ARG(address));
    for (x->peer.port = FIRST_PORT; find(address, x->peer.port) != NULL;)
        x->peer.port++;
    if (body.len > 0) {
        exchange_mem_data(x, body);
        exchange_mem_end(x, NULL);
    }
    const struct test_traffic_exchange n = {.id = json_get_int(request, "id"),
                                            .owner = json_incref(request),
                                            .x = x,
                                            .is_streamed = json_get_bool(request, "stream")};
    vec_push(&self.traffic.requests, n);
    const char *why = self.handle(self.user, x, request);
    if (why == NULL)
        return ERR_OK;
    self.traffic.requests.n--;
    release(request, x, NULL);
    return err_set(e, ERR_UNAVAILABLE, "%s", why);
}

static void start_request(json_t *request)
{
    struct arena a;
    struct buf body;
    struct http_head head;
    struct err e = {0};
    arena_init(&a, TEST_TRAFFIC_HEAD_MAX);
    buf_init(&body, TEST_TRAFFIC_BODY_MAX);
    if (!test_traffic_read_head(request, &a, &head, &e) ||
        !http_json_parse_body(json_object_get(request, "body"), &body, &e) ||
        submit(request, &head, buf_str(&body), &e) != ERR_OK) {
        add_event(json_pack("{s:s, s:O, s:o}", "event", "response", "id",
                            json_object_get(request, "id"), "reset",
                            json_text_string(str_of(e.msg))));
    }
    buf_finish(&body);
    arena_finish(&a);
}

static bool never_ends(const json_t *request, const struct exchange_mem_sent *sent)
{
    if (sent->head == NULL)
        return json_object_get(request, "length") != NULL && sent->granted > 0;
    const struct http_header *type = http_head_find_name(&sent->head->headers, STR("Content-Type"));
    return json_get_bool(request, "probe") &&
           (sent->head->status == 101 ||
            (type != NULL && str_starts(type->value, STR("text/event-stream"))));
}

/* --- outgoing requests --- */

static void report(struct exchange *up)
{
    const struct http_client_request *r = exchange_mem_request(up);
    const char *kind = r->lane != 0 ? "service" : "fetch";
    json_t *address = NULL;
    if (socket_path_is_host(r->host))
        address = json_sprintf("unix:%.*s", STR_ARG(r->host));
    else if (str_contains(r->host, STR(":")))
        address = json_sprintf("[%.*s]:%u", STR_ARG(r->host), r->port);
    else
        address = json_sprintf("%.*s:%u", STR_ARG(r->host), r->port);
    self.last_id += 2;
    json_t *event = test_traffic_add_upstream(
        &self.traffic, self.last_id, r->security == HTTP_CLIENT_PLAIN ? "http" : "https", up);
    json_put(event, "address", address);
    json_put(event, "kind", json_string(r->is_mirror ? "mirror" : kind));
}

static void advance(struct exchange *x)
{
    exchange_mem_drain(x, SIZE_MAX);
    (void)exchange_mem_run(x);
}

static void advance_outgoing(void)
{
    for (struct exchange *up = NULL; (up = exchange_mem_client_next(self.client)) != NULL;)
        vec_push(&self.outgoing, (struct outgoing){.x = up});
    for (size_t i = 0; i < self.outgoing.n; i++) {
        struct outgoing *o = &self.outgoing.v[i];
        advance(o->x);
        if (!o->is_reported && !o->x->done && exchange_mem_sent(o->x)->ended) {
            o->is_reported = true;
            report(o->x);
        }
    }
}

static void free_outgoing(void)
{
    for (size_t i = self.outgoing.n; i > 0; i--) {
        struct exchange *up = self.outgoing.v[i - 1].x;
        if (!up->done)
            continue;
        test_traffic_remove_upstream(&self.traffic, up);
        exchange_mem_destroy(up);
        self.outgoing.v[i - 1] = self.outgoing.v[--self.outgoing.n];
    }
}

/* --- the link --- */

static void send_events(void)
{
    struct buf text;
    buf_init(&text, TEST_TRAFFIC_BODY_MAX);
    for (size_t i = 0; i < json_array_size(self.traffic.events); i++) {
        buf_clear(&text);
        if (json_text_write(&text, json_array_get(self.traffic.events, i)))
            ipc_send(self.ipc, 0, buf_str(&text));
    }
    (void)json_array_clear(self.traffic.events);
    buf_finish(&text);
}

static void on_pump(struct loop_task *t)
{
    (void)t;
    for (size_t i = 0; i < self.traffic.requests.n; i++) {
        const struct test_traffic_exchange *n = &self.traffic.requests.v[i];
        advance(n->x);
        if (never_ends(n->owner, exchange_mem_sent(n->x)))
            abort_request(n->x);
    }
    advance_outgoing();
    if (test_traffic_collect(&self.traffic))
        wake();
    free_outgoing();
    send_events();
}

static void fail_upstream(json_int_t id, const char *reason)
{
    struct err e = {0};
    json_t *command = json_pack("{s:s, s:I, s:s}", "op", "answer", "id", id, "fail", reason);
    (void)!test_traffic_execute(&self.traffic, command, &e);
    json_decref(command);
}

static void on_message(void *user, uint8_t type, struct str payload)
{
    struct err e = {0};
    json_t *command = json_text_parse(payload, NULL);
    const struct str op = json_text_member(command, "op");
    (void)user;
    (void)type;
    if (str_eq(op, STR("request"))) {
        start_request(command);
    } else if (str_eq(op, STR("cancel"))) {
        test_traffic_cancel(&self.traffic);
        while (self.traffic.upstreams.n > 0)
            fail_upstream(self.traffic.upstreams.v[0].id, "SHUTDOWN");
        add_event(json_pack("{s:s}", "event", "canceled"));
    } else if (!test_traffic_execute(&self.traffic, command, &e)) {
        log_error("server", "invalid fake response: %s", e.msg);
        fail_upstream(json_get_int(command, "id"), "PROTOCOL");
    }
    json_decref(command);
    wake();
}

static void on_closed(void *user, const char *text)
{
    (void)user;
    (void)text;
    _exit(EXIT_FAILURE);
}

void offline_link_open(struct loop *loop, offline_link_fn handle, void *user)
{
    static const struct ipc_events events = {on_message, on_closed};
    static const struct ipc_options options = {.frame_max = TEST_TRAFFIC_BODY_MAX,
                                               .backlog_max = TEST_TRAFFIC_BODY_MAX};
    char address[ADDRESS_SIZE] = "";
    struct err e = {0};
    (void)snprintf(address + 1, sizeof(address) - 1, "%.*s",
                   STR_ARG(json_text_str(offline_mode_setting("link"))));
    const int fd = ipc_connect((struct str){address, 1 + strlen(address + 1)}, &e);
    if (fd < 0)
        _exit(EXIT_FAILURE);
    self.loop = loop;
    self.pump.run = on_pump;
    self.handle = handle;
    self.user = user;
    self.last_id = (json_int_t)getpid() << TEST_TRAFFIC_ID_BITS;
    self.ipc = ipc_create(loop, fd, &options, &events, NULL);
    self.client = exchange_mem_client_create(BUFFER);
    test_traffic_init(&self.traffic, release);
    offline_client_set_target(self.client);
    exchange_mem_observe(wake);
}

void offline_link_announce(bool is_admin, const char *store_dir)
{
    add_event(json_pack("{s:s, s:i, s:b, s:s}", "event", "ready", "pid", (int)getpid(), "admin",
                        is_admin, "store", store_dir));
}
