/* libcurl's callbacks only buffer the input. The call's task delivers the events, because an owner
 * may do anything to any exchange, and libcurl forbids that inside its callbacks. */
#include "http/fetch/fetch_curl.h"

#include <assert.h>
#include <curl/curl.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/buf.h"
#include "core/base/ca_file.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "core/io/sock.h"
#include "core/io/timeout.h"
#include "http/client_base/client_failure.h"
#include "http/client_base/client_stream.h"
#include "http/exchange_impl.h"
#include "http/fetch/fetch_curl_dns.h"
#include "http/fetch/fetch_curl_loop.h"
#include "http/fetch/fetch_curl_request.h"
#include "http/fetch/fetch_curl_slots.h"
#include "http/fetch/fetch_proxy.h"

/* Unsent bytes of a body of unknown length, whose owner waits for on_writable. */
enum { UPLOAD_MAX = 4 * 1024 * 1024 };

struct client {
    struct http_client base;
    struct fetch_curl_options options;
    struct loop *loop;
    struct fetch_curl_loop *transfers;
    CURLSH *sessions;   /* TLS session cache */
    const char *bundle; /* the system's CA certificates, which are read once; may be NULL */
    struct ilist calls;
    struct fetch_curl_slots slots;
};

static_assert(offsetof(struct client, base) == 0, "client_stats() relies on it");

struct call {
    struct exchange x;
    struct ilist_node node; /* in the client's calls */
    struct client *client;
    struct loop_task task;
    struct fetch_curl_slots_item slot;
    struct timeout timer;
    struct timeout idle; /* libcurl's low-speed limit is an average, not the time between reads */
    uint64_t idle_timeout_ms;
    bool has_progress; /* since idle was last set */
    bool is_uploading; /* libcurl has begun to read the request body */
    CURL *easy;
    struct curl_slist *headers;
    struct str host;
    uint16_t port;
    struct fetch_curl_dns dns;
    uint64_t connect_timeout_ms;
    enum exchange_reset_code abort_code; /* EXCHANGE_PROTOCOL unless set */
    struct buf upload;                   /* unsent request body */
    int64_t upload_left; /* bytes that the owner has yet to send; negative: unknown */
    bool upload_paused;  /* libcurl waits for the owner */
    bool owner_waits;    /* for on_writable */
    bool started;
    struct str tenant;
    struct descriptors_ticket *ticket;
    struct buf text; /* raw response head */
    struct http1_head head;
    struct str method;
    bool has_head;
    bool head_delivered;
    struct buf in; /* response body */
    size_t credit;
    bool paused;
    bool finished;
    CURLcode result;
    const char *abort_reason;      /* why we aborted the transfer */
    char message[CURL_ERROR_SIZE]; /* libcurl's error text */
};

static_assert(offsetof(struct call, x) == 0, "call_send_space() relies on it");

static struct call *of(struct exchange *x)
{
    return container_of(x, struct call, x);
}

static void schedule(struct call *c)
{
    loop_schedule(c->client->loop, &c->task);
}

static void on_finished(void *owner, CURLcode result)
{
    struct call *c = owner;
    c->finished = true;
    c->result = result;
    schedule(c);
}

/* libcurl callbacks */

static size_t on_body(const char *bytes, size_t size, size_t count, void *user)
{
    struct call *c = user;
    const size_t n = size * count;
    if (c->in.len >= c->client->options.buffer) {
        c->paused = true;
        return CURL_WRITEFUNC_PAUSE;
    }
    if (n > 0 && !buf_add(&c->in, (struct str){bytes, n}))
        return 0;
    c->has_progress = true;
    schedule(c);
    return n;
}

static bool read_head(struct call *c)
{
    const struct http1_error *error = NULL;
    struct http1_reader reader = {.limits = &c->client->options.limits, .arena = &c->x.arena};
    size_t used = 0;
    const enum http1_result result =
        http1_read_response(&reader, buf_str(&c->text), c->method, &c->head, &used, &error);
    if (result != HTTP1_DONE) {
        c->abort_reason =
            result == HTTP1_ERROR ? error->text : "the response headers are incomplete";
        return false;
    }
    c->has_head = c->head.head.status >= 200;
    if (c->has_head)
        schedule(c);
    else
        buf_clear(&c->text);
    return true;
}

/* Called for each line. Lines after the head are trailers. */
static size_t on_header(const char *bytes, size_t size, size_t count, void *user)
{
    struct call *c = user;
    const struct str line = {bytes, size * count};
    if (c->has_head)
        return line.len;
    if (!buf_add(&c->text, line)) {
        c->abort_reason = "the response headers are too large";
        return 0;
    }
    const bool last = str_eq(line, STR("\r\n")) || str_eq(line, STR("\n"));
    return last && !read_head(c) ? 0 : line.len;
}

static size_t on_upload(char *to, size_t size, size_t count, void *user)
{
    struct call *c = user;
    const struct str left = buf_str(&c->upload);
    c->is_uploading = true;
    c->has_progress |= left.len > 0;
    schedule(c);
    if (left.len == 0 && !c->x.end_sent) {
        c->upload_paused = true;
        return CURL_READFUNC_PAUSE;
    }
    const size_t n = left.len < size * count ? left.len : size * count;
    if (n > 0)
        memcpy(to, left.p, n);
    buf_consume(&c->upload, n);
    return n;
}

/* Stops libcurl from resending a body after a keep-alive connection closed: the server may have
 * processed it. */
static int on_rewind(void *user, curl_off_t offset, int origin)
{
    (void)user;
    (void)offset;
    (void)origin;
    return CURL_SEEKFUNC_FAIL;
}

static curl_socket_t open_socket(void *user, curlsocktype purpose, struct curl_sockaddr *a)
{
    (void)user;
    (void)purpose;
    const int fd = socket(a->family, a->socktype | SOCK_CLOEXEC, a->protocol);
    if (fd >= 0)
        sock_tune(fd);
    return fd;
}

static void set_callbacks(struct call *c)
{
    CURL *e = c->easy;
    bool ok = curl_easy_setopt(e, CURLOPT_PRIVATE, c) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_ERRORBUFFER, c->message) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_WRITEFUNCTION, on_body) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_WRITEDATA, c) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_HEADERFUNCTION, on_header) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_HEADERDATA, c) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_READFUNCTION, on_upload) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_READDATA, c) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_SEEKFUNCTION, on_rewind) == CURLE_OK;
    ok = ok && curl_easy_setopt(e, CURLOPT_OPENSOCKETFUNCTION, open_socket) == CURLE_OK;
    if (!ok)
        abort();
}

/* Returns the proxy URL, or "" if there is none, for example because no_proxy has changed. */
static const char *find_proxy(struct call *c)
{
    struct fetch_proxy proxy = {.url = "", .wants_address = true};
    if (fetch_proxy_find(&c->x.arena, c->x.secure, c->host, &proxy))
        fetch_curl_dns_add(&c->dns, proxy.host, proxy.port, "the proxy");
    if (proxy.wants_address)
        fetch_curl_dns_add(&c->dns, c->host, c->port, "");
    return proxy.url;
}

/* libcurl does not cache certificates from a CA directory between connections. */
static bool set_system_cas(CURL *easy, const char *bundle)
{
    return bundle == NULL || (curl_easy_setopt(easy, CURLOPT_CAINFO, bundle) == CURLE_OK &&
                              curl_easy_setopt(easy, CURLOPT_PROXY_CAINFO, bundle) == CURLE_OK &&
                              curl_easy_setopt(easy, CURLOPT_CAPATH, NULL) == CURLE_OK);
}

static bool set_request(struct call *c, const struct http_client_request *r)
{
    const struct client *k = c->client;
    /* We read the proxy variables ourselves; libcurl must not. */
    bool ok = set_system_cas(c->easy, k->bundle) &&
              fetch_curl_request_set(c->easy, r, &k->options, &c->headers) &&
              curl_easy_setopt(c->easy, CURLOPT_PROXY, find_proxy(c)) == CURLE_OK &&
              curl_easy_setopt(c->easy, CURLOPT_NOPROXY, "") == CURLE_OK;
    ok = ok && curl_easy_setopt(c->easy, CURLOPT_SHARE, k->sessions) == CURLE_OK;
    set_callbacks(c);
    return ok;
}

/* Running a call */

static void release(struct call *c)
{
    if (c->started && !c->finished)
        fetch_curl_loop_remove(c->client->transfers, c->easy);
    curl_easy_cleanup(c->easy);
    descriptors_return(c->ticket);
    fetch_curl_slots_release(&c->client->slots, &c->slot);
    timeout_finish(&c->timer);
    timeout_finish(&c->idle);
    fetch_curl_dns_finish(&c->dns);
    curl_slist_free_all(c->headers);
    buf_finish(&c->upload);
    buf_finish(&c->in);
    loop_unschedule(&c->task);
    ilist_remove(&c->node);
    exchange_impl_done(&c->x);
    buf_finish(&c->text);
    free(c);
}

static enum exchange_reset_code code_of(const struct call *c)
{
    static const struct {
        CURLcode result;
        enum exchange_reset_code code;
    } codes[] = {
        {CURLE_COULDNT_RESOLVE_HOST, EXCHANGE_RESOLVE},
        {CURLE_COULDNT_RESOLVE_PROXY, EXCHANGE_RESOLVE},
        {CURLE_COULDNT_CONNECT, EXCHANGE_CONNECT},
        {CURLE_SSL_CONNECT_ERROR, EXCHANGE_TLS},
        {CURLE_PEER_FAILED_VERIFICATION, EXCHANGE_TLS},
        {CURLE_SSL_CERTPROBLEM, EXCHANGE_TLS},
        {CURLE_SSL_CIPHER, EXCHANGE_TLS},
        {CURLE_SSL_CACERT_BADFILE, EXCHANGE_TLS},
        {CURLE_GOT_NOTHING, EXCHANGE_PEER_CLOSED},
        {CURLE_PARTIAL_FILE, EXCHANGE_PEER_CLOSED},
        {CURLE_SEND_ERROR, EXCHANGE_PEER_RESET},
        {CURLE_SEND_FAIL_REWIND, EXCHANGE_PEER_RESET},
        {CURLE_RECV_ERROR, EXCHANGE_PEER_RESET},
    };
    curl_off_t ready = 0;
    if (c->result == CURLE_OPERATION_TIMEDOUT) {
        (void)curl_easy_getinfo(c->easy, CURLINFO_PRETRANSFER_TIME_T, &ready);
        return ready > 0 ? EXCHANGE_TIMEOUT : EXCHANGE_CONNECT_TIMEOUT;
    }
    for (size_t i = 0; i < ARRAY_LEN(codes); i++)
        if (codes[i].result == c->result)
            return codes[i].code;
    return EXCHANGE_PROTOCOL;
}

static void fail(struct call *c, enum exchange_reset_code code, const char *detail)
{
    const struct exchange_reset why = {.code = code, .detail = detail};
    exchange_impl_reset(&c->x, &why);
    release(c);
}

static void report_failure(struct call *c)
{
    const char *detail = c->abort_reason;
    if (detail == NULL)
        detail = c->message[0] != '\0' ? c->message : curl_easy_strerror(c->result);
    fail(c, c->abort_reason != NULL ? c->abort_code : code_of(c), detail);
}

/* Delivers buffered body bytes, up to the credit. */
static void deliver(struct call *c)
{
    while (c->in.len > 0 && c->credit > 0 && !c->x.reset_done) {
        struct str data = buf_str(&c->in);
        if (data.len > c->credit)
            data.len = c->credit;
        c->credit -= data.len;
        exchange_impl_data(&c->x, data);
        buf_consume(&c->in, data.len);
    }
    if (!c->paused || c->finished || c->x.reset_done || c->in.len > c->client->options.buffer / 2)
        return;
    c->paused = false;
    (void)curl_easy_pause(c->easy, CURLPAUSE_CONT);
}

static void abort_call(struct call *c, enum exchange_reset_code code, const char *text)
{
    c->abort_code = code;
    c->abort_reason = text;
    schedule(c);
}

static void on_resolved(struct fetch_curl_dns *n, enum exchange_reset_code code, const char *error)
{
    struct call *c = container_of(n, struct call, dns);
    if (error != NULL) {
        abort_call(c, code, error);
        return;
    }
    if (!descriptors_take(c->client->options.descriptors, DESCRIPTORS_FETCH, c->tenant,
                          &c->ticket)) {
        abort_call(c, EXCHANGE_DESCRIPTORS, DESCRIPTORS_DENIED);
        return;
    }
    if (curl_easy_setopt(c->easy, CURLOPT_RESOLVE, n->addresses) != CURLE_OK)
        abort();
    c->started = true;
    fetch_curl_loop_add(c->client->transfers, c->easy);
}

static void continue_upload(struct call *c)
{
    if (c->owner_waits && !c->x.reset_done && c->upload.len <= c->client->options.buffer / 2) {
        c->owner_waits = false;
        exchange_impl_writable(&c->x);
    }
    if (!c->upload_paused || c->finished || c->x.reset_done ||
        (c->upload.len == 0 && !c->x.end_sent))
        return;
    c->upload_paused = false;
    (void)curl_easy_pause(c->easy, c->paused ? CURLPAUSE_RECV : CURLPAUSE_CONT);
}

/* As in the other clients, only the time counts in which a body waits for the peer. */
static void update_idle_timer(struct call *c)
{
    const bool reads = c->has_head && c->credit > 0;
    const bool writes = c->is_uploading && c->upload.len > 0;
    if (c->finished || (!reads && !writes) || c->idle_timeout_ms == 0)
        timeout_clear(&c->idle);
    else if (c->has_progress || !timeout_is_set(&c->idle))
        timeout_set(&c->idle, c->idle_timeout_ms);
    c->has_progress = false;
}

static void on_idle(struct timeout *t)
{
    struct call *c = container_of(t, struct call, idle);
    if (!c->has_progress && !c->finished)
        abort_call(c, EXCHANGE_TIMEOUT, "the peer was idle for too long");
}

static void on_task(struct loop_task *t)
{
    struct call *c = container_of(t, struct call, task);
    if (!c->started && !fetch_curl_dns_is_pending(&c->dns) && c->abort_reason == NULL &&
        !c->x.reset_done && c->slot.state == FETCH_CURL_SLOTS_ACTIVE)
        fetch_curl_dns_resolve(&c->dns, c->connect_timeout_ms);
    if (c->has_head && !c->head_delivered && !c->x.reset_done) {
        c->head_delivered = true;
        timeout_set(&c->timer, client_stream_is_events(&c->head.head) ? 1 : CLIENT_STREAM_AFTER_MS);
        exchange_impl_head(&c->x, &c->head.head);
    }
    deliver(c);
    continue_upload(c);
    update_idle_timer(c);
    if (c->x.reset_done)
        release(c);
    else if (c->abort_reason != NULL || (c->finished && c->result != CURLE_OK))
        report_failure(c);
    else if (c->finished && c->in.len == 0) {
        exchange_impl_end(&c->x, NULL);
        release(c);
    }
}

/* Calls from the owner */

static void call_grant(struct exchange *x, size_t n)
{
    struct call *c = of(x);
    c->credit = n > SIZE_MAX - c->credit ? SIZE_MAX : c->credit + n;
    schedule(c);
}

static void call_send_data(struct exchange *x, struct str data)
{
    struct call *c = of(x);
    const bool is_counted = c->upload_left >= 0;
    if ((is_counted && data.len > (uint64_t)c->upload_left) || !buf_add(&c->upload, data))
        c->abort_reason = "the request body is longer than its Content-Length";
    else if (is_counted)
        c->upload_left -= (int64_t)data.len;
    c->owner_waits = c->upload.len > c->client->options.buffer / 2;
    schedule(c);
}

static void call_send_end(struct exchange *x, const struct http_headers *trailers)
{
    (void)trailers;
    struct call *c = of(x);
    if (c->upload_left > 0)
        c->abort_reason = "the request body is shorter than its Content-Length";
    schedule(c);
}

static size_t call_send_space(const struct exchange *x)
{
    const struct call *c = (const struct call *)(const void *)x;
    const size_t buffer = c->client->options.buffer;
    return c->upload.len < buffer ? buffer - c->upload.len : 0;
}

static void call_reset(struct exchange *x, enum exchange_reset_code code)
{
    (void)code;
    schedule(of(x));
}

static const struct exchange_impl call_impl = {
    .grant = call_grant,
    .send_data = call_send_data,
    .send_end = call_send_end,
    .send_space = call_send_space,
    .reset = call_reset,
};

/* Ends the wait for a slot, or the time after which an open body is a stream. */
static void on_timer(struct timeout *t)
{
    struct call *c = container_of(t, struct call, timer);
    if (c->head_delivered)
        fetch_curl_slots_stream(&c->client->slots, &c->slot);
    else if (c->slot.state == FETCH_CURL_SLOTS_WAITING)
        abort_call(c, EXCHANGE_OVERLOADED, CLIENT_FAILURE_POOL_FULL);
}

static void take_slot(struct call *c)
{
    c->slot.task = &c->task;
    timeout_init(&c->timer, c->client->loop, on_timer);
    if (!fetch_curl_slots_take(&c->client->slots, c->host, c->port, &c->slot)) {
        abort_call(c, EXCHANGE_OVERLOADED,
                   "too many fetches wait for a connection (limits.fetch_queue)");
    } else if (c->slot.state == FETCH_CURL_SLOTS_WAITING && c->connect_timeout_ms > 0) {
        timeout_set(&c->timer, c->connect_timeout_ms);
    }
}

static struct exchange *client_open(struct http_client *client, const struct http_client_request *r)
{
    struct client *k = container_of(client, struct client, base);
    struct call *c = mem_alloc(sizeof(*c));
    exchange_impl_init(&c->x, &call_impl, k->options.request_memory);
    c->x.events = r->events;
    c->x.user = r->user;
    c->x.secure = str_eq(r->head->scheme, STR("https"));
    c->x.head_sent = true;
    c->x.end_sent = r->head->no_body;
    c->client = k;
    c->task.run = on_task;
    c->method = str_eq(r->head->method, STR("HEAD")) ? STR("HEAD") : STR("GET");
    c->abort_code = EXCHANGE_PROTOCOL;
    c->port = r->port;
    c->connect_timeout_ms = r->connect_timeout_ms;
    c->idle_timeout_ms = r->idle_timeout_ms > 0 ? r->idle_timeout_ms : k->options.idle_timeout_ms;
    timeout_init(&c->idle, k->loop, on_idle);
    fetch_curl_dns_init(&c->dns, k->loop, k->options.resolver, on_resolved);
    if (!arena_copy(&c->x.arena, r->host, &c->host) ||
        !arena_copy(&c->x.arena, r->tenant, &c->tenant))
        abort();
    take_slot(c);
    ilist_push(&k->calls, &c->node);
    c->upload_left = r->head->content_length;
    buf_init(&c->upload, c->upload_left >= 0 ? (size_t)c->upload_left : UPLOAD_MAX);
    buf_init(&c->text, (size_t)k->options.limits.line_max + k->options.limits.head_max);
    buf_init(&c->in, k->options.buffer + CURL_MAX_WRITE_SIZE);
    c->easy = curl_easy_init();
    if (c->easy == NULL)
        abort();
    if (!set_request(c, r))
        c->abort_reason = "the request headers cannot be written";
    schedule(c);
    return &c->x;
}

static void client_stats(const struct http_client *client, struct http_client_stats *ret)
{
    const struct client *k = (const struct client *)(const void *)client;
    *ret = (struct http_client_stats){0};
    ilist_for_each (n, &k->calls)
        ret->active++;
}

static void client_destroy(struct http_client *client)
{
    struct client *k = container_of(client, struct client, base);
    while (!ilist_empty(&k->calls)) {
        struct call *c = container_of(k->calls.head.next, struct call, node);
        if (c->x.reset_done)
            release(c);
        else
            fail(c, EXCHANGE_SHUTDOWN, NULL);
    }
    hmap_finish(&k->slots.hosts);
    fetch_curl_loop_destroy(k->transfers);
    (void)curl_share_cleanup(k->sessions);
    curl_global_cleanup();
    free(k);
}

static const struct http_client_impl client_impl = {
    .open = client_open,
    .stats = client_stats,
    .destroy = client_destroy,
};

struct http_client *fetch_curl_create(struct loop *loop, const struct fetch_curl_options *options)
{
    struct client *k = mem_alloc(sizeof(*k));
    k->base.impl = &client_impl;
    k->options = *options;
    k->loop = loop;
    ilist_init(&k->calls);
    k->slots = (struct fetch_curl_slots){.loop = loop, .options = &k->options};
    if (curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
        abort();
    k->transfers = fetch_curl_loop_create(loop, options->idle_max, on_finished);
    k->sessions = curl_share_init();
    if (k->sessions == NULL)
        abort();
    (void)curl_share_setopt(k->sessions, CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION);
    k->bundle = ca_file_find(curl_version_info(CURLVERSION_NOW)->cainfo);
    return &k->base;
}
