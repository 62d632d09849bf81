#include "state/etcd/grpc_call.h"

#include <arpa/inet.h>
#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "http/client/http_client.h"

enum {
    PREFIX = 5,                      /* message prefix: compressed flag and length */
    MESSAGE_MAX = 160 * 1024 * 1024, /* a transaction may read 128 of the largest batches */
    WINDOW = 1024 * 1024,            /* receive window */
    CONNECT_MS = 1000,
    FOREVER_MS = 1000 * 1000 * 1000,
    HTTP_OK = 200,
};

/* The status codes that this file distinguishes. */
enum grpc_status {
    GRPC_OK = 0,
    GRPC_UNKNOWN = 2,
    GRPC_INVALID_ARGUMENT = 3,
    GRPC_DEADLINE = 4,
    GRPC_NOT_FOUND = 5,
    GRPC_PERMISSION_DENIED = 7,
    GRPC_RESOURCE_EXHAUSTED = 8,
    GRPC_FAILED_PRECONDITION = 9,
    GRPC_OUT_OF_RANGE = 11,
    GRPC_UNAVAILABLE = 14,
    GRPC_UNAUTHENTICATED = 16,
    GRPC_STATUS_MAX = 16,
};

struct grpc_call {
    struct exchange *x;
    void (*on_message)(void *user, struct str message);
    void (*on_end)(void *user, const struct grpc_call_end *end);
    void *user;
    struct buf in;
    struct timeout timeout;
    struct grpc_call_end end;
    bool has_status;
    bool paused;
    size_t pending_credit; /* flow-control credit not yet granted */
    bool in_callback;      /* inside on_message */
    bool canceled;
};

static void destroy(struct grpc_call *c)
{
    timeout_finish(&c->timeout);
    buf_finish(&c->in);
    free(c);
}

/* --- call status --- */

static enum err_code code_of(uint64_t status, struct str message)
{
    switch (status) {
    case GRPC_OK:
        return ERR_OK;
    case GRPC_INVALID_ARGUMENT:
        return str_contains(message, STR("too large")) ? ERR_TOO_LARGE : ERR_INVALID;
    case GRPC_DEADLINE:
        return ERR_TIMEOUT;
    case GRPC_NOT_FOUND:
    case GRPC_OUT_OF_RANGE:
        return ERR_NOT_FOUND;
    case GRPC_PERMISSION_DENIED:
        return ERR_FORBIDDEN;
    case GRPC_UNAUTHENTICATED:
        return ERR_UNAUTHORIZED;
    case GRPC_RESOURCE_EXHAUSTED:
        return str_contains(message, STR("space"))         ? ERR_NO_SPACE
               : str_contains(message, STR("larger than")) ? ERR_TOO_LARGE
                                                           : ERR_UNAVAILABLE;
    case GRPC_FAILED_PRECONDITION:
        return ERR_CONFLICT;
    case GRPC_UNAVAILABLE:
        return ERR_UNAVAILABLE;
    default:
        return ERR_INTERNAL;
    }
}

/* The status is in the headers if there are no messages, otherwise in the trailers. */
static void read_status(struct grpc_call *c, const struct http_headers *fields)
{
    const struct http_header *status = http_head_find_name(fields, STR("grpc-status"));
    const struct http_header *message = http_head_find_name(fields, STR("grpc-message"));
    uint64_t n = 0;
    if (status == NULL)
        return;
    if (!str_to_u64(status->value, GRPC_STATUS_MAX, &n))
        n = GRPC_UNKNOWN;
    const struct str text = message != NULL ? message->value : STR("no reason given");
    c->has_status = true;
    c->end.error.code = ERR_OK;
    if (n != GRPC_OK)
        (void)err_set(&c->end.error, code_of(n, text), "%.*s", STR_ARG(text));
    /* A member that stops or times out may report CANCELLED or UNKNOWN for a request that it
     * executed. */
    const enum err_code code = c->end.error.code;
    c->end.peer_failed = code == ERR_UNAVAILABLE || code == ERR_TIMEOUT || code == ERR_INTERNAL;
}

static void on_reset(struct exchange *x, const struct exchange_reset *why)
{
    struct grpc_call *c = x->user;
    if (c->has_status)
        return;
    (void)err_set(&c->end.error, ERR_UNAVAILABLE, "%s%s%s", exchange_reset_text(why->code),
                  why->detail != NULL ? ": " : "", why->detail != NULL ? why->detail : "");
    /* The detail of a TLS failure is OpenSSL's reason. */
    c->end.is_locked_out = str_contains(str_of(why->detail), STR("certificate"));
    c->end.unsent = why->unsent;
    c->end.peer_failed = true;
    c->has_status = true;
}

static void on_done(struct exchange *x)
{
    struct grpc_call *c = x->user;
    const struct grpc_call_end end = c->end;
    void (*on_end)(void *, const struct grpc_call_end *) = c->on_end;
    void *user = c->user;
    assert(!c->in_callback);
    destroy(c);
    on_end(user, &end);
}

static void fail(struct grpc_call *c, enum err_code code, const char *why)
{
    (void)err_set(&c->end.error, code, "%s", why);
    c->end.peer_failed = code != ERR_TOO_LARGE;
    c->has_status = true;
    exchange_reset(c->x, EXCHANGE_CANCELED);
}

static void on_timeout(struct timeout *t)
{
    struct grpc_call *c = container_of(t, struct grpc_call, timeout);
    if (!c->has_status)
        fail(c, ERR_TIMEOUT, "request timed out");
}

/* --- receiving --- */

static void on_head(struct exchange *x, const struct http_head *head)
{
    struct grpc_call *c = x->user;
    read_status(c, &head->headers);
    if (head->status != HTTP_OK && !c->has_status)
        fail(c, ERR_UNAVAILABLE, "the peer is not a gRPC server");
}

/* Delivers the complete messages. Returns false if the call was freed. */
static bool deliver(struct grpc_call *c)
{
    while (c->in.len >= PREFIX && !c->canceled) {
        const struct str in = buf_str(&c->in);
        uint32_t len = 0;
        memcpy(&len, in.p + 1, sizeof(len));
        len = ntohl(len);
        if (in.p[0] != 0 || len > MESSAGE_MAX) {
            fail(c, ERR_TOO_LARGE, "the gRPC message is too large");
            return true;
        }
        if (in.len - PREFIX < len)
            return true;
        c->in_callback = true;
        c->on_message(c->user, str_slice(in, PREFIX, PREFIX + (size_t)len));
        c->in_callback = false;
        buf_consume(&c->in, PREFIX + (size_t)len);
    }
    if (!c->canceled)
        return true;
    destroy(c);
    return false;
}

static void on_data(struct exchange *x, struct str data)
{
    struct grpc_call *c = x->user;
    if (c->has_status)
        return;
    if (!buf_add(&c->in, data)) {
        fail(c, ERR_TOO_LARGE, "the gRPC message is too large");
        return;
    }
    c->pending_credit += data.len;
    if (!deliver(c) || c->paused || c->has_status)
        return;
    const size_t n = c->pending_credit;
    c->pending_credit = 0;
    exchange_grant(x, n);
}

static void on_end(struct exchange *x, const struct http_headers *trailers)
{
    struct grpc_call *c = x->user;
    if (trailers != NULL && !c->has_status)
        read_status(c, trailers);
    if (!c->has_status)
        fail(c, ERR_UNAVAILABLE, "the response has no gRPC status");
}

static const struct exchange_events events = {.on_head = on_head,
                                              .on_data = on_data,
                                              .on_end = on_end,
                                              .on_reset = on_reset,
                                              .on_done = on_done};

/* --- public functions --- */

void grpc_call_send(struct grpc_call *c, struct str message)
{
    char prefix[PREFIX] = {0};
    const uint32_t len = htonl((uint32_t)message.len);
    assert(message.len <= MESSAGE_MAX);
    if (c->x->reset_done)
        return;
    memcpy(prefix + 1, &len, sizeof(len));
    exchange_send_data(c->x, (struct str){prefix, sizeof(prefix)});
    exchange_send_data(c->x, message);
}

struct grpc_call *grpc_call_start(const struct grpc_call_spec *spec)
{
    struct grpc_call *c = mem_alloc(sizeof(*c));
    const struct grpc_call_peer *peer = spec->peer;
    char limit[32];
    char authority[300];
    const bool is_v6 = memchr(peer->host.p, ':', peer->host.len) != NULL;
    (void)snprintf(limit, sizeof(limit), "%llum", (unsigned long long)spec->timeout_ms);
    (void)snprintf(authority, sizeof(authority), is_v6 ? "[%.*s]:%u" : "%.*s:%u",
                   STR_ARG(peer->host), (unsigned)peer->port);
    struct http_header fields[] = {
        {STR("content-type"), STR("application/grpc"), HTTP_HEADER_CONTENT_TYPE},
        {STR("user-agent"), STR("dgate"), HTTP_HEADER_USER_AGENT},
        {.id = HTTP_HEADER_OTHER}, /* two optional headers */
        {.id = HTTP_HEADER_OTHER},
    };
    uint32_t n = 2;
    if (spec->timeout_ms > 0)
        fields[n++] = (struct http_header){STR("grpc-timeout"), str_of(limit), HTTP_HEADER_OTHER};
    if (spec->token.len > 0)
        fields[n++] = (struct http_header){STR("token"), spec->token, HTTP_HEADER_OTHER};
    const struct http_head head = {
        .method = STR("POST"),
        .scheme = peer->secure ? STR("https") : STR("http"),
        .authority = str_of(authority),
        .target = str_of(spec->method),
        .headers = {.v = fields, .n = n, .cap = ARRAY_LEN(fields)},
        .content_length = HTTP_LENGTH_UNKNOWN,
        .te_trailers = true,
    };
    const struct http_client_request request = {
        .host = peer->host,
        .port = peer->port,
        .security = peer->secure ? HTTP_CLIENT_VERIFIED : HTTP_CLIENT_PLAIN,
        .tls_config = peer->terms,
        .protocol = HTTP_CLIENT_HTTP2,
        .head = &head,
        .connect_timeout_ms = CONNECT_MS,
        .idle_timeout_ms = FOREVER_MS,
        .events = &events,
        .user = c,
    };
    *c = (struct grpc_call){
        .on_message = spec->on_message, .on_end = spec->on_end, .user = spec->user};
    buf_init(&c->in, MESSAGE_MAX + PREFIX);
    timeout_init(&c->timeout, spec->loop, on_timeout);
    c->x = http_client_open(spec->client, &request);
    exchange_grant(c->x, WINDOW);
    grpc_call_send(c, spec->message);
    if (!spec->keep_open)
        exchange_send_end(c->x, NULL);
    if (spec->timeout_ms > 0)
        timeout_set(&c->timeout, spec->timeout_ms);
    return c;
}

void grpc_call_pause(struct grpc_call *c, bool paused)
{
    const size_t n = c->pending_credit;
    c->paused = paused;
    if (paused || n == 0 || c->in_callback || c->x->reset_done)
        return;
    c->pending_credit = 0;
    exchange_grant(c->x, n);
}

void grpc_call_cancel(struct grpc_call *c)
{
    if (c == NULL || c->canceled)
        return;
    c->canceled = true;
    exchange_reset(c->x, EXCHANGE_CANCELED);
    exchange_detach(c->x);
    if (!c->in_callback)
        destroy(c);
}
