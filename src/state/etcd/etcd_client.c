/* A request goes to the current member. If that does not respond within a second or reports itself
 * unavailable, all requests fail over to the next member. The request is retried there, unless it
 * may have been executed and is not idempotent. */
#include "state/etcd/etcd_client.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/backoff.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "core/codec/url.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "http/client/http_client.h"
#include "http/tls/tls_client_config.h"
#include "state/etcd/etcd_auth.h"

enum {
    ATTEMPT_MS = 1000,
    PAUSE_MS = 50,             /* after all members were tried */
    PAUSE_MAX_MS = 400,        /* in an outage; it bounds the delay of the recovery */
    LOCKED_OUT_PAUSE_MS = 500, /* a rejected certificate: spare the members the handshakes */
    MESSAGE_MAX = 16 * 1024 * 1024,
    URL_MAX = 1024,
    HEAD_MAX = 16 * 1024,
    HEADERS_MAX = 64,
    IDLE_MS = 60 * 1000,
    BUFFER = 256 * 1024,
    MEMORY = 256 * 1024,
    CONNECTIONS = 4,
    QUEUE = 1000,
    ROUNDS_MAX = 5,
    SLOW_ROUNDS = 3, /* initial backoff round of a slow request */
};

static const struct {
    const char *path;
    bool idempotent;
} methods[] = {
#define X(name, path, idempotent) [ETCD_##name] = {path, idempotent},
    ETCD_METHODS(X)
#undef X
};

struct member {
    char *url;
    char *host;
    uint16_t port;
    bool secure;
};

struct etcd_client {
    struct loop *loop;
    struct http_client *http;
    struct tls_client_config *terms;
    struct members {
        VEC_OF(struct member);
    } members;
    size_t now; /* index of the current member */
    uint64_t generation;
    uint64_t outage_since_ms; /* all members have failed since then; 0: no outage */
    struct ilist requests;
    struct etcd_auth *auth; /* NULL: no login */
    const char *denial;     /* why the last transaction was denied, or NULL */
    bool is_locked_out;     /* as in the last call's struct grpc_call_end */
};

struct etcd_request {
    struct ilist_node node;
    struct etcd_client *client;
    enum etcd_method method;
    struct buf message;
    struct buf response;
    char *member; /* NULL: any */
    uint64_t due_ms;
    uint64_t generation; /* the client's generation at the last attempt */
    uint64_t token_hash; /* of the token of the last attempt */
    size_t failed;       /* members tried since the last pause */
    unsigned rounds;     /* pauses so far; each doubles the attempt timeout */
    bool may_be_denied;
    bool sent;              /* it may have been executed */
    struct grpc_call *call; /* NULL: between attempts */
    struct timeout pause;
    struct err error; /* of the last attempt */
    etcd_response_fn done;
    void *user;
};

/* --- members --- */

static void free_members(struct members *all)
{
    for (size_t i = 0; i < all->n; i++) {
        free(all->v[i].url);
        free(all->v[i].host);
    }
    vec_finish(all);
}

static enum err_code read_member(struct str text, struct member *ret, struct err *e)
{
    struct url url = {0};
    const enum err_code code = url_parse(text, &url, e);
    if (code != ERR_OK ||
        (!str_eq_nocase(url.scheme, STR("https")) && !str_eq_nocase(url.scheme, STR("http"))))
        return err_set(e, ERR_INVALID, "%.*s is not a valid etcd URL, such as https://host:2379",
                       STR_ARG(text));
    *ret = (struct member){.url = mem_dup(text.p, text.len),
                           .host = mem_dup(url.host.p, url.host.len),
                           .port = url.port,
                           .secure = url_is_secure(url.scheme)};
    return ERR_OK;
}

static size_t find_member(const struct members *all, const char *url)
{
    size_t i = 0;
    while (i < all->n && strcmp(all->v[i].url, url) != 0)
        i++;
    return i;
}

enum err_code etcd_client_set_members(struct etcd_client *c, struct str urls, struct err *e)
{
    struct members all = {0};
    struct str url;
    while (str_next_item(&urls, &url)) {
        struct member m;
        if (read_member(url, &m, e) != ERR_OK) {
            free_members(&all);
            return ERR_INVALID;
        }
        vec_push(&all, m);
    }
    const size_t now = c->members.n > 0 ? find_member(&all, c->members.v[c->now].url) : all.n;
    if (now == all.n)
        c->generation++;
    c->now = now < all.n ? now : 0;
    free_members(&c->members);
    c->members = all;
    return ERR_OK;
}

uint64_t etcd_client_generation(const struct etcd_client *c)
{
    return c->generation;
}

void etcd_client_prefer(struct etcd_client *c, const char *url)
{
    const size_t i = find_member(&c->members, url);
    if (i == c->members.n || i == c->now)
        return;
    c->now = i;
    c->generation++;
}

void etcd_client_fail_over(struct etcd_client *c)
{
    if (c->members.n > 0)
        c->now = (c->now + 1) % c->members.n;
    c->generation++;
}

static struct grpc_call_peer peer_of(const struct etcd_client *c, const struct member *m)
{
    return (struct grpc_call_peer){
        .host = str_of(m->host), .port = m->port, .secure = m->secure, .terms = c->terms};
}

/* --- requests --- */

static void destroy(struct etcd_request *r)
{
    ilist_remove(&r->node);
    timeout_finish(&r->pause);
    grpc_call_cancel(r->call);
    buf_finish(&r->message);
    buf_finish(&r->response);
    free(r->member);
    free(r);
}

static void finish(struct etcd_request *r)
{
    const struct etcd_response response = {.error = r->error,
                                           .maybe_executed = r->sent && r->error.code != ERR_OK,
                                           .message = buf_str(&r->response)};
    ilist_remove(&r->node);
    r->done(r->user, &response);
    destroy(r);
}

static void on_message(void *user, struct str message)
{
    struct etcd_request *r = user;
    buf_clear(&r->response);
    (void)!buf_add(&r->response, message); /* the gRPC call limits its size */
}

/* The interval doubles with each second of an outage, after the two that an election may take. */
static uint64_t retry_interval_ms(const struct etcd_client *c)
{
    const uint64_t ms = c->outage_since_ms > 0 ? loop_now_ms(c->loop) - c->outage_since_ms : 0;
    return (uint64_t)backoff_doubled((int64_t)(ms / MS_PER_S), PAUSE_MS, PAUSE_MAX_MS);
}

/* In an outage, all requests retry at the same time, so they share a connection. */
static uint64_t round_pause_ms(const struct etcd_request *r)
{
    const struct etcd_client *c = r->client;
    const uint64_t now = loop_now_ms(c->loop);
    const uint64_t interval = retry_interval_ms(c);
    if (c->is_locked_out && now + LOCKED_OUT_PAUSE_MS < r->due_ms)
        return LOCKED_OUT_PAUSE_MS;
    if (r->member != NULL || interval == PAUSE_MS || now >= r->due_ms)
        return PAUSE_MS;
    const uint64_t pause_ms = interval - (now - c->outage_since_ms) % interval;
    return now + pause_ms < r->due_ms ? pause_ms : r->due_ms - now;
}

/* Resumes the requests that have backed off. */
static void end_outage(struct etcd_client *c)
{
    if (retry_interval_ms(c) > PAUSE_MS) {
        ilist_for_each (n, &c->requests) {
            struct etcd_request *r = container_of(n, struct etcd_request, node);
            if (r->call == NULL)
                timeout_set(&r->pause, 0);
        }
    }
    c->outage_since_ms = 0;
}

/* Schedules a retry. Each member is tried once; then follows a pause, and the attempt timeout
 * doubles. */
static void retry_later(struct etcd_request *r)
{
    struct etcd_client *c = r->client;
    const bool is_next = ++r->failed < c->members.n && r->member == NULL;
    if (!is_next) {
        r->failed = 0;
        r->rounds += r->rounds < ROUNDS_MAX;
        if (r->member == NULL && c->outage_since_ms == 0)
            c->outage_since_ms = loop_now_ms(c->loop);
    }
    timeout_set(&r->pause, is_next ? 0 : round_pause_ms(r));
}

static void note_denial(struct etcd_client *c, const struct err *e)
{
    const char *denial = NULL;
    if (e->code == ERR_FORBIDDEN) {
        denial = "etcd denies access: give this user the permission readwrite on the prefix "
                 "/dgate/";
    } else if (e->code != ERR_OK && str_contains(str_of(e->msg), STR("user name is empty"))) {
        denial = "etcd requires a login: set cluster.username and cluster.password";
    }
    if (denial != NULL && denial != c->denial)
        log_error("cluster", "%s", denial);
    c->denial = denial;
}

bool etcd_client_is_locked_out(const struct etcd_client *c)
{
    return c->is_locked_out;
}

static void on_end(void *user, const struct grpc_call_end *end)
{
    struct etcd_request *r = user;
    struct etcd_client *c = r->client;
    if (!end->peer_failed)
        end_outage(c);
    r->call = NULL;
    r->error = end->error;
    c->is_locked_out = end->is_locked_out;
    if (etcd_auth_on_error(c->auth, r->token_hash, &r->error)) {
        r->error.code = ERR_UNAVAILABLE;
        timeout_set(&r->pause, PAUSE_MS);
        return;
    }
    if (r->method == ETCD_TXN && !r->may_be_denied)
        note_denial(c, &r->error);
    if (!end->peer_failed) {
        finish(r);
        return;
    }
    r->sent = r->sent || !end->unsent;
    if (r->member == NULL && r->generation == c->generation)
        etcd_client_fail_over(c);
    if (r->sent && !methods[r->method].idempotent)
        finish(r);
    else
        retry_later(r);
}

static void attempt(struct etcd_request *r)
{
    struct etcd_client *c = r->client;
    const uint64_t now = loop_now_ms(c->loop);
    struct member named = {0};
    const struct member *m = c->members.n > 0 ? &c->members.v[c->now] : NULL;
    if (now >= r->due_ms) {
        finish(r);
        return;
    }
    if (r->method != ETCD_AUTHENTICATE && !etcd_auth_is_ready(c->auth, &r->error)) {
        timeout_set(&r->pause, PAUSE_MS);
        return;
    }
    if (r->member != NULL)
        m = read_member(str_of(r->member), &named, &r->error) == ERR_OK ? &named : NULL;
    if (m == NULL) {
        retry_later(r);
        return;
    }
    const uint64_t left = r->due_ms - now;
    const uint64_t attempt_ms = (uint64_t)ATTEMPT_MS << r->rounds;
    const struct grpc_call_peer peer = peer_of(c, m);
    const struct grpc_call_spec spec = {
        .loop = c->loop,
        .client = c->http,
        .peer = &peer,
        .method = methods[r->method].path,
        .message = buf_str(&r->message),
        .token = etcd_auth_token(c->auth),
        .timeout_ms = methods[r->method].idempotent && attempt_ms < left ? attempt_ms : left,
        .on_message = on_message,
        .on_end = on_end,
        .user = r,
    };
    buf_clear(&r->response);
    r->generation = c->generation;
    r->token_hash = str_hash(spec.token);
    r->call = grpc_call_start(&spec);
    free(named.url);
    free(named.host);
}

static void on_pause(struct timeout *t)
{
    attempt(container_of(t, struct etcd_request, pause));
}

struct etcd_request *etcd_client_send(struct etcd_client *c, const struct etcd_request_spec *q,
                                      etcd_response_fn done, void *user)
{
    struct etcd_request *r = mem_alloc(sizeof(*r));
    *r = (struct etcd_request){.client = c,
                               .method = q->method,
                               .due_ms = loop_now_ms(c->loop) + q->timeout_ms,
                               .rounds = q->is_slow ? SLOW_ROUNDS : 0,
                               .may_be_denied = q->may_be_denied,
                               .done = done,
                               .user = user};
    (void)err_set(&r->error, ERR_UNAVAILABLE, "no etcd member is known");
    buf_init(&r->message, MESSAGE_MAX);
    buf_init(&r->response, SIZE_MAX / 8);
    const bool added = buf_add(&r->message, q->message);
    assert(added);
    (void)added;
    if (q->member.len > 0)
        r->member = mem_dup(q->member.p, q->member.len);
    timeout_init(&r->pause, c->loop, on_pause);
    ilist_push(&c->requests, &r->node);
    if (c->members.n > 0 || r->member != NULL)
        attempt(r);
    else
        timeout_set(&r->pause, PAUSE_MS);
    return r;
}

struct etcd_request *etcd_client_probe(struct etcd_client *c, struct str member,
                                       uint64_t timeout_ms, etcd_response_fn done, void *user)
{
    enum { PROBE_MAX = 4096 };
    struct buf message;
    buf_init(&message, PROBE_MAX);
    etcd_message_range(&message, &(struct etcd_range){.key = STR("/")});
    const struct etcd_request_spec q = {.method = ETCD_RANGE,
                                        .message = buf_str(&message),
                                        .timeout_ms = timeout_ms,
                                        .member = member};
    struct etcd_request *r = etcd_client_send(c, &q, done, user);
    buf_finish(&message);
    return r;
}

void etcd_client_cancel(struct etcd_request *r)
{
    if (r != NULL)
        destroy(r);
}

struct grpc_call *etcd_client_stream(struct etcd_client *c, const struct etcd_stream *s)
{
    assert(c->members.n > 0);
    const struct grpc_call_peer peer = peer_of(c, &c->members.v[c->now]);
    return grpc_call_start(&(struct grpc_call_spec){.loop = c->loop,
                                                    .client = c->http,
                                                    .peer = &peer,
                                                    .method = methods[s->method].path,
                                                    .message = s->message,
                                                    .token = etcd_auth_token(c->auth),
                                                    .keep_open = s->keep_open,
                                                    .on_message = s->on_message,
                                                    .on_end = s->on_end,
                                                    .user = s->user});
}

struct http_client *etcd_client_http(struct etcd_client *c, struct grpc_call_peer *ret)
{
    assert(c->members.n > 0);
    *ret = peer_of(c, &c->members.v[c->now]);
    return c->http;
}

/* --- credentials --- */

void etcd_client_set_login(struct etcd_client *c, const struct etcd_auth_login *login)
{
    assert(c->auth == NULL);
    c->auth = etcd_auth_create(c->loop, c, login);
}

void etcd_client_set_tls(struct etcd_client *c, struct tls_client_config *terms)
{
    struct tls_client_config *old = c->terms;
    c->terms = tls_client_config_ref(terms);
    tls_client_config_release(old);
    c->generation++;
}

const char *etcd_client_access_problem(const struct etcd_client *c)
{
    return etcd_auth_problem(c->auth) != NULL ? etcd_auth_problem(c->auth) : c->denial;
}

/* --- lifecycle --- */

struct etcd_client *etcd_client_create(struct loop *loop, const struct etcd_client_options *options)
{
    struct etcd_client *c = mem_alloc(sizeof(*c));
    const struct http_client_options http = {
        .limits = {.line_max = URL_MAX,
                   .head_max = HEAD_MAX,
                   .headers_max = HEADERS_MAX,
                   .trailer_max = HEAD_MAX},
        .idle_timeout_ms = IDLE_MS,
        .keepalive_ms = IDLE_MS,
        .buffer = BUFFER,
        .request_memory = MEMORY,
        .connections_max = CONNECTIONS,
        .queue_max = QUEUE,
        .resolver = options->resolver,
    };
    c->loop = loop;
    c->terms = tls_client_config_ref(options->terms);
    c->http = http_client_create(loop, &http);
    ilist_init(&c->requests);
    return c;
}

void etcd_client_destroy(struct etcd_client *c)
{
    if (c == NULL)
        return;
    etcd_auth_destroy(c->auth);
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&c->requests)) != NULL)
        destroy(container_of(n, struct etcd_request, node));
    http_client_destroy(c->http);
    tls_client_config_release(c->terms);
    free_members(&c->members);
    free(c);
}
