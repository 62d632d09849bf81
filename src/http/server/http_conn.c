/* A connection is a state machine:
 *
 *   PREFACE -> HANDSHAKE -> SERVE        the PROXY header and TLS, if configured
 *   PREFACE -> DETECT -> SERVE           plaintext, if HTTP/2 prior knowledge is allowed
 *   SERVE -> FLUSH -> LINGER -> CLOSED   after the last response, with unread client input
 *
 * It runs when the socket is ready, when a timer fires, and as a task at the end of a turn in which
 * an exchange owner acted. */
#include "http/server/http_conn.h"

#include <arpa/inet.h>
#include <assert.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/codec/proxy_protocol.h"
#include "core/io/loop.h"
#include "core/io/peer_user.h"
#include "http/protected_listener.h"
#include "http/server/h2_receive.h"
#include "http/server/h2_server.h"
#include "http/server/proxy_header_log.h"

enum {
    READS_PER_TURN = 4,
    LINGER_MS = 2000,
    LINGER_BYTES = 64 << 20, /* a client that is cut off while sending may lose the response */
    SPARES_MAX = 256,
};

static const struct http_server_options *options_of(const struct http_conn *c)
{
    return c->shared->options;
}

void http_conn_schedule(struct http_conn *c)
{
    loop_schedule(c->shared->loop, &c->task);
}

void http_conn_set_wait(struct http_conn *c, enum http_conn_wait wait, uint64_t ms)
{
    c->wait = wait;
    if (wait == HTTP_CONN_WAIT_NOTHING)
        timeout_clear(&c->timer);
    else
        timeout_set(&c->timer, ms);
}

void http_conn_close(struct http_conn *c, bool abort)
{
    if (abort) {
        sock_abort(&c->wire.sock);
    } else {
        http_wire_close_notify(&c->wire);
        sock_close(&c->wire.sock);
    }
    c->protocol->cleanup(c);
    http_conn_set_wait(c, HTTP_CONN_WAIT_NOTHING, 0);
    c->step = HTTP_CONN_CLOSED;
    http_conn_schedule(c);
}

void http_conn_close_gracefully(struct http_conn *c)
{
    c->step = HTTP_CONN_FLUSH;
    http_conn_set_wait(c, HTTP_CONN_WAIT_PEER, options_of(c)->idle_timeout_ms);
}

enum sock_result http_conn_read(struct http_conn *c)
{
    if (!c->wire.sock.readable)
        return SOCK_AGAIN;
    if (c->reads == 0) {
        http_conn_schedule(c);
        return SOCK_AGAIN;
    }
    c->reads--;
    return http_wire_fill(&c->wire);
}

enum http_conn_turn http_conn_read_or_close(struct http_conn *c)
{
    const enum sock_result result = c->half_closed ? SOCK_EOF : http_conn_read(c);
    if (result == SOCK_OK)
        return HTTP_CONN_AGAIN;
    if (result != SOCK_AGAIN)
        http_conn_close(c, false);
    return HTTP_CONN_PARKED;
}

/* Client address */

static void set_peer(struct http_conn *c, const struct sockaddr *address)
{
    struct exchange_peer *peer = &c->peer;
    peer->address[0] = '\0';
    peer->port = 0;
    if (address->sa_family == AF_INET) {
        const struct sockaddr_in *in = (const struct sockaddr_in *)(const void *)address;
        (void)inet_ntop(AF_INET, &in->sin_addr, peer->address, sizeof(peer->address));
        peer->port = ntohs(in->sin_port);
    } else if (address->sa_family == AF_INET6) {
        const struct sockaddr_in6 *in6 = (const struct sockaddr_in6 *)(const void *)address;
        const bool mapped = IN6_IS_ADDR_V4MAPPED(&in6->sin6_addr);
        (void)inet_ntop(mapped ? AF_INET : AF_INET6,
                        mapped ? &in6->sin6_addr.s6_addr[12] : in6->sin6_addr.s6_addr,
                        peer->address, sizeof(peer->address));
        peer->port = ntohs(in6->sin6_port);
    }
    c->peer_known = true;
}

static enum exchange_user user_of(int fd, const struct sockaddr *peer)
{
    uid_t user = 0;
    if (peer_user_find(fd, &user))
        return user == 0 || user == geteuid() ? EXCHANGE_USER_OWN : EXCHANGE_USER_OTHER;
    return peer == NULL || protected_listener_is_local(peer) ? EXCHANGE_USER_UNKNOWN
                                                             : EXCHANGE_USER_UNCHECKED;
}

void http_conn_ensure_peer(struct http_conn *c)
{
    struct sockaddr_storage address = {0};
    socklen_t len = sizeof(address);
    if (c->peer_known)
        return;
    if (getpeername(c->wire.sock.fd, (struct sockaddr *)&address, &len) != 0)
        address.ss_family = AF_UNSPEC;
    set_peer(c, (const struct sockaddr *)&address);
}

void http_conn_set_client_info(struct http_conn *c, struct exchange *x)
{
    const bool has_client_ca = c->secure && c->wire.tls->client_ca != NULL;
    x->pins = &c->pins;
    x->listener_port = c->port;
    x->server_name = c->secure ? tls_server_name(c->wire.tls) : NULL;
    x->tls_cipher = c->secure ? tls_cipher_name(c->wire.tls) : NULL;
    x->lacks_sni = c->secure && x->server_name == NULL;
    x->client_ca = has_client_ca ? c->wire.tls->client_ca : NULL;
    x->certificate = has_client_ca ? tls_client_certificate(c->wire.tls) : (struct str){0};
    x->tls_identity = has_client_ca ? c->wire.tls->identity : NULL;
}

/* PREFACE and HANDSHAKE */

/* Sends an HTTP/1 error response and closes. An unfinished TLS handshake is not worth completing:
 * that connection just closes. */
static void reject(struct http_conn *c, uint16_t status, const char *text)
{
    if (c->secure && (c->wire.tls == NULL || !c->wire.tls->ready))
        http_conn_close(c, false);
    else
        h1_server_send_error(c, status, text);
}

/* Runs the admission check, once the client's address is known. A rejected connection starts
 * closing. */
static void enter(struct http_conn *c)
{
    const struct http_server_gate *gate = &options_of(c)->gate;
    if (gate->enter == NULL)
        return;
    http_conn_ensure_peer(c);
    c->admitted = gate->enter(gate->user, c->peer.address, &c->ticket);
    if (c->admitted)
        return;
    c->limited = true;
    c->shared->stats->limited++;
    if (++c->shared->limited > HTTP_CONN_REJECTED_MAX)
        http_conn_close(c, false);
    else
        reject(c, 429, "too many connections from this client");
}

static void use_proxy_source(struct http_conn *c, const struct proxy_protocol *p)
{
    static_assert(sizeof(c->peer.address) >= IP_ADDRESS_TEXT_SIZE, "for any address");
    (void)ip_address_text(&p->source, c->peer.address);
    c->peer.port = p->port;
    client_preface_set_destination(&c->pins.prefaces, p);
    c->peer_known = true;
}

static bool expects_proxy_header(struct http_conn *c)
{
    if (c->port == 0 && !options_of(c)->proxy_protocol)
        return false;
    http_conn_ensure_peer(c);
    return http_server_expects_proxy_header(options_of(c), c->port, c->peer.address);
}

/* Enters the state that follows PREFACE. */
static void begin(struct http_conn *c)
{
    http_conn_set_wait(c, HTTP_CONN_WAIT_REQUEST,
                       http_conn_is_draining(c) ? HTTP_CONN_DRAIN_GRACE_MS
                                                : options_of(c)->header_timeout_ms);
    const bool allows_h2c = options_of(c)->allow_h2c;
    c->step = c->secure ? HTTP_CONN_HANDSHAKE : allows_h2c ? HTTP_CONN_DETECT : HTTP_CONN_SERVE;
    if (c->secure) {
        http_wire_accept(&c->wire, c->tls);
        c->wire.tls->port = c->port;
    }
}

/* Explains the mistake to a client that used http:// on a TLS port. */
static enum http_conn_turn reject_plaintext(struct http_conn *c)
{
    http_wire_drop_tls(&c->wire);
    c->secure = false;
    reject(c, 400, "plain HTTP request sent to an HTTPS port");
    return HTTP_CONN_AGAIN;
}

static void report_failed_handshake(struct http_conn *c, enum tls_failures_reason reason)
{
    c->shared->stats->handshakes_failed++;
    c->shared->stats->handshake_failures[reason]++;
    tls_failures_notify(&options_of(c)->handshakes, c->wire.tls, reason, c->peer.address);
    tls_failures_log(&c->shared->tls_failures, c->wire.tls, reason, c->peer.address,
                     loop_now_ms(c->shared->loop));
}

static enum http_conn_turn step_handshake(struct http_conn *c)
{
    switch (http_wire_handshake(&c->wire)) {
    case SOCK_OK:
        c->shared->stats->handshakes++;
        c->step = HTTP_CONN_SERVE;
        if (tls_negotiated_http2(c->wire.tls))
            h2_server_begin(c);
        return HTTP_CONN_AGAIN;
    case SOCK_AGAIN:
        return HTTP_CONN_PARKED;
    case SOCK_EOF:
    case SOCK_ERROR:
    default:
        report_failed_handshake(c, tls_failures_reason_of(c->wire.tls));
        if (tls_got_plain_http(c->wire.tls))
            return reject_plaintext(c);
        http_conn_close(c, false);
        return HTTP_CONN_PARKED;
    }
}

/* Detects HTTP/2 by its connection preface (RFC 9113 section 3.3). */
static enum http_conn_turn step_detect(struct http_conn *c)
{
    const struct str in = buf_str(&c->wire.in);
    const bool is_http2 = h2_receive_is_preface(in);
    if (in.len == 0 || (is_http2 && in.len < H2_RECEIVE_PREFACE.len))
        return http_conn_read_or_close(c);
    c->step = HTTP_CONN_SERVE;
    if (is_http2)
        h2_server_begin(c);
    return HTTP_CONN_AGAIN;
}

static enum http_conn_turn step_preface(struct http_conn *c)
{
    struct proxy_protocol p;
    size_t used = 0;
    const char *error = NULL;
    switch (proxy_protocol_read(buf_str(&c->wire.in), &p, &used, &error)) {
    case PROXY_PROTOCOL_DONE:
        http_wire_consume(&c->wire, used);
        if (p.has_source)
            use_proxy_source(c, &p);
        begin(c);
        enter(c);
        return HTTP_CONN_AGAIN;
    case PROXY_PROTOCOL_ERROR:
        c->shared->stats->rejected++;
        proxy_header_log_invalid(c->peer.address, c->port, error);
        http_conn_close(c, false);
        return HTTP_CONN_PARKED;
    case PROXY_PROTOCOL_MORE:
        break;
    }
    return http_conn_read_or_close(c);
}

static enum http_conn_turn step_serve(struct http_conn *c)
{
    return c->protocol->run(c);
}

/* FLUSH, LINGER */

static enum http_conn_turn step_flush(struct http_conn *c)
{
    http_wire_flush(&c->wire);
    if (c->wire.sock.failed) {
        http_conn_close(c, false);
        return HTTP_CONN_PARKED;
    }
    if (http_wire_pending(&c->wire) > 0)
        return HTTP_CONN_PARKED;
    http_wire_shutdown(&c->wire);
    c->step = HTTP_CONN_LINGER;
    c->discarded = 0;
    http_conn_set_wait(c, HTTP_CONN_WAIT_LINGER, LINGER_MS);
    return HTTP_CONN_AGAIN;
}

static enum http_conn_turn step_linger(struct http_conn *c)
{
    c->discarded += (uint32_t)c->wire.in.len;
    http_wire_consume(&c->wire, c->wire.in.len);
    if (c->discarded > LINGER_BYTES) {
        http_conn_close(c, false);
        return HTTP_CONN_PARKED;
    }
    return http_conn_read_or_close(c);
}

static enum http_conn_turn step_closed(struct http_conn *c)
{
    (void)c;
    return HTTP_CONN_PARKED;
}

/* State machine */

static const struct {
    const char *name;
    enum http_conn_turn (*run)(struct http_conn *c);
} steps[] = {
    [HTTP_CONN_PREFACE] = {"preface", step_preface},
    [HTTP_CONN_HANDSHAKE] = {"handshake", step_handshake},
    [HTTP_CONN_DETECT] = {"detect", step_detect},
    [HTTP_CONN_SERVE] = {"serve", step_serve},
    [HTTP_CONN_FLUSH] = {"flush", step_flush},
    [HTTP_CONN_LINGER] = {"linger", step_linger},
    [HTTP_CONN_CLOSED] = {"closed", step_closed},
};

static void run(struct http_conn *c)
{
    assert(!c->running);
    c->running = true;
    c->reads = READS_PER_TURN;
    enum http_conn_turn turn = HTTP_CONN_AGAIN;
    while (turn == HTTP_CONN_AGAIN) {
        assert(c->wire.in.len <= c->wire.in.max);
        turn = steps[c->step].run(c);
    }
    c->running = false;
}

static bool needs_flush(const struct http_conn *c)
{
    return http_wire_pending(&c->wire) > 0 && (!c->protocol->flushes || c->step != HTTP_CONN_SERVE);
}

/* batched: bytes that the send batch has just written. */
static void flush(struct http_conn *c, size_t put)
{
    const uint64_t before = c->wire.sock.sent - put;
    http_wire_flush(&c->wire);
    if (c->wire.sock.sent != before && c->wait == HTTP_CONN_WAIT_PEER)
        http_conn_set_wait(c, HTTP_CONN_WAIT_PEER, c->protocol->idle_limit_ms(c));
}

static void on_ready(struct sock *s)
{
    struct http_conn *c = container_of(s, struct http_conn, wire.sock);
    if (s->writable && needs_flush(c) && !ilist_linked(&c->task.node))
        flush(c, 0);
    run(c);
}

static void leave(struct http_conn *c)
{
    const struct http_server_gate *gate = &options_of(c)->gate;
    if (c->admitted)
        gate->leave(gate->user, c->ticket);
    if (c->limited)
        c->shared->limited--;
    c->admitted = false;
    c->limited = false;
}

static void release(struct http_conn *c)
{
    struct http_server_shared *shared = c->shared;
    leave(c);
    client_pins_close(&c->pins);
    loop_unschedule(&c->task);
    send_batch_cancel(&c->post);
    http_wire_finish(&c->wire);
    ilist_remove(&c->node);
    if (MEM_RECYCLE && shared->spare_count < SPARES_MAX) {
        shared->spare_count++;
        ilist_push_front(&shared->spares, &c->node);
    } else {
        timeout_finish(&c->timer);
        free(c);
    }
    shared->stats->connections--;
    shared->on_closed(shared);
}

static void end_turn(struct http_conn *c, size_t put)
{
    c->in_task = true;
    if (put > 0 || needs_flush(c))
        flush(c, put);
    run(c);
    if (needs_flush(c)) {
        flush(c, 0);
        run(c);
    }
    c->in_task = false;
    if (c->step == HTTP_CONN_CLOSED)
        release(c);
}

static void on_posted(struct send_batch_item *item)
{
    end_turn(container_of(item, struct http_conn, post), item->written);
}

static void on_task(struct loop_task *t)
{
    struct http_conn *c = container_of(t, struct http_conn, task);
    if (!needs_flush(c) || !http_wire_post(&c->wire, &c->post))
        end_turn(c, 0);
}

static void on_timer(struct timeout *t)
{
    struct http_conn *c = container_of(t, struct http_conn, timer);
    const enum http_conn_wait wait = c->wait;
    c->wait = HTTP_CONN_WAIT_NOTHING;
    if (c->step == HTTP_CONN_HANDSHAKE && !http_conn_is_draining(c))
        report_failed_handshake(c, TLS_FAILURES_TIMEOUT);
    if (c->step != HTTP_CONN_SERVE || !c->protocol->on_timeout(c, wait))
        http_conn_close(c, false);
    http_conn_schedule(c);
}

/* Interface for http_server.c */

static struct http_conn *take_spare(struct http_server_shared *shared)
{
    struct ilist_node *n = ilist_pop(&shared->spares);
    if (n == NULL) {
        struct http_conn *c = mem_alloc(sizeof(*c));
        timeout_init(&c->timer, shared->loop, on_timer);
        return c;
    }
    shared->spare_count--;
    struct http_conn *c = container_of(n, struct http_conn, node);
    const struct timeout timer = c->timer;
    memset(c, 0, sizeof(*c));
    c->timer = timer;
    return c;
}

/* Returns a connection without a socket. */
static struct http_conn *create(struct http_server_shared *shared,
                                const struct http_conn_mode *mode)
{
    struct http_conn *c = take_spare(shared);
    c->shared = shared;
    c->task.run = on_task;
    c->post.done = on_posted;
    http_wire_init(&c->wire, &shared->pool,
                   2 * (size_t)BUF_POOL_BLOCK + shared->options->limits.head_max);
    ilist_push(&shared->connections, &c->node);
    shared->stats->connections++;
    c->secure = mode->tls != NULL;
    c->tls = mode->tls;
    c->port = mode->port;
    client_pins_init(&c->pins);
    c->pins.prefaces.sock = &c->wire.sock;
    h1_server_begin(c);
    return c;
}

void http_conn_adopt(struct http_server_shared *shared, const struct http_server_handover *from)
{
    struct http_conn *c =
        create(shared, &(struct http_conn_mode){.tls = from->tls, .port = from->port});
    sock_move(&c->wire.sock, &from->wire->sock, on_ready);
    c->peer = *from->peer;
    c->peer_known = true;
    c->pins.prefaces.destination = from->prefaces->destination;
    c->pins.prefaces.destination_port = from->prefaces->destination_port;
    c->wire.tls = tls_accept(c->tls, &c->wire.sock, buf_str(&from->wire->in));
    c->wire.tls->port = c->port;
    c->step = HTTP_CONN_HANDSHAKE;
    http_conn_set_wait(c, HTTP_CONN_WAIT_REQUEST, shared->options->header_timeout_ms);
    enter(c);
    run(c);
}

void http_conn_open(struct http_server_shared *shared, int fd, const struct sockaddr *peer,
                    const struct http_conn_mode *mode)
{
    struct http_conn *c = create(shared, mode);
    if (!sock_open(&c->wire.sock, shared->loop, fd, on_ready)) {
        http_conn_close(c, false);
        return;
    }
    if (peer != NULL)
        set_peer(c, peer);
    if (shared->options->checks_user)
        c->peer.user = (uint8_t)user_of(fd, peer);
    if (expects_proxy_header(c)) {
        c->step = HTTP_CONN_PREFACE;
        http_conn_set_wait(c, HTTP_CONN_WAIT_REQUEST, shared->options->header_timeout_ms);
    } else {
        begin(c);
    }
    if (mode->reject)
        reject(c, 503, "too many connections");
    else if (c->step != HTTP_CONN_PREFACE)
        enter(c);
    run(c);
}

struct http_conn *http_conn_of(struct ilist_node *node)
{
    return container_of(node, struct http_conn, node);
}

void http_conn_drain(struct http_conn *c)
{
    c->draining = true;
    c->h1.s.last = &c->draining;
    if (c->step < HTTP_CONN_SERVE)
        http_conn_set_wait(c, HTTP_CONN_WAIT_REQUEST, HTTP_CONN_DRAIN_GRACE_MS);
    else if (c->step == HTTP_CONN_SERVE)
        c->protocol->drain(c);
    /* a request may have arrived that the loop has not reported yet */
    c->wire.sock.readable = true;
    http_conn_schedule(c);
}

void http_conn_kill(struct http_conn *c)
{
    assert(!c->running);
    c->protocol->kill(c);
    http_conn_close(c, true);
    release(c);
}

void http_conn_cut(struct http_conn *c)
{
    assert(!c->running);
    const struct http_server_stats before = *c->shared->stats;
    c->protocol->kill(c);
    http_conn_close(c, c->shared->stats->exchanges != before.exchanges ||
                           http_wire_pending(&c->wire) > 0);
    release(c);
}

void http_conn_free_spares(struct http_server_shared *shared)
{
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&shared->spares)) != NULL) {
        struct http_conn *c = container_of(n, struct http_conn, node);
        timeout_finish(&c->timer);
        free(c);
    }
    shared->spare_count = 0;
}
