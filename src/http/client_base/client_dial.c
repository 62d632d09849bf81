#include "http/client_base/client_dial.h"

#include <assert.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/ip_address.h"
#include "core/io/timeout.h"
#include "http/client_base/client_failure.h"
#include "http/client_base/client_unix.h"
#include "http/client_base/http_client_types.h"
#include "http/protected_listener.h"

static_assert(sizeof((struct exchange_peer){0}.address) >= INET6_ADDRSTRLEN, "for any address");

/* Maximum delay before the next address is tried in parallel (RFC 8305 section 8). */
enum { ATTEMPT_DELAY_MS = 250, NAME_MAX_BYTES = 256 };

/* The kernel does not queue a connect to a Unix socket whose backlog is full. */
enum { BACKLOG_RETRY_MS = 5 };

/* An attempt that runs in parallel to the one on the wire's socket. */
struct racer {
    struct sock sock;
    struct client_dial *dial;
    uint32_t address;
};

struct client_dial {
    struct client_dial_owner owner;
    struct client_dial_target target;
    union resolver_address first;
    struct resolver_query query;
    struct resolver_answer answer;
    struct racer racers[RESOLVER_ADDRESSES_MAX];
    struct loop_task task; /* starts the attempts */
    struct timeout timer;
    uint32_t primary; /* index of the address that the wire's socket tries */
    uint32_t next;    /* index of the next address to try */
    uint32_t open;    /* attempts in progress */
    bool in_handshake;
    bool is_resolving;
    bool lacks_port;               /* an attempt has found no free local port */
    enum exchange_reset_code code; /* of the last attempt that failed */
    struct client_dial_end end;
    char detail[SOCKET_PATH_MAX + 160];
};

static void try_next(struct client_dial *d);

/* Stops the DNS query, the timer and the parallel attempts. */
static void end_race(struct client_dial *d)
{
    resolver_cancel(&d->query);
    timeout_clear(&d->timer);
    for (uint32_t i = 0; i < RESOLVER_ADDRESSES_MAX; i++)
        sock_close(&d->racers[i].sock);
}

void client_dial_cancel(struct client_dial *d)
{
    if (d == NULL)
        return;
    end_race(d);
    loop_unschedule(&d->task);
    timeout_finish(&d->timer);
    free(d);
}

/* Reports the result and frees d. */
static void finish(struct client_dial *d)
{
    const client_dial_fn done = d->owner.done;
    done(d->owner.user, &d->end);
    client_dial_cancel(d);
}

static void fail(struct client_dial *d, enum exchange_reset_code code, const char *detail)
{
    const struct exchange_reset why = {.code = code, .unsent = true, .detail = detail};
    d->end.why = &why;
    finish(d);
}

/* With IPv6, the same error usually means that the machine has no such address. */
static bool lacks_port(int error, const union resolver_address *a)
{
    return error == EADDRNOTAVAIL && a->any.sa_family == AF_INET;
}

/* A lack of descriptors or memory is not the upstream's failure. */
static enum exchange_reset_code code_of(int error)
{
    if (error == EMFILE || error == ENFILE)
        return EXCHANGE_DESCRIPTORS;
    if (error == ENOBUFS || error == ENOMEM)
        return EXCHANGE_OVERLOADED;
    return error == ETIMEDOUT ? EXCHANGE_CONNECT_TIMEOUT : EXCHANGE_CONNECT;
}

static void record_failure(struct client_dial *d, uint32_t i, const char *reason)
{
    char address[RESOLVER_TEXT_SIZE];
    d->end.error = 0;
    if (str_ends(str_of(d->detail), STR(PROTECTED_LISTENER_NO_LOGIN_REASON)))
        return; /* that names the fix; another address of "localhost" is only refused */
    if (socket_path_is_host(d->target.host)) {
        (void)snprintf(d->detail, sizeof(d->detail), "%.*s: %s", STR_ARG(d->target.host), reason);
        return;
    }
    resolver_address_text(&d->answer.v[i], address);
    (void)snprintf(d->detail, sizeof(d->detail), "%s: %s", address, reason);
}

static void record_error(struct client_dial *d, uint32_t i, int error)
{
    record_failure(d, i, strerrordesc_np(error));
    d->end.error = error;
    d->lacks_port |= lacks_port(error, &d->answer.v[i]);
}

/* TLS. */

static void continue_handshake(struct client_dial *d)
{
    struct http_wire *w = d->owner.wire;
    const enum sock_result result = http_wire_handshake(w);
    if (result == SOCK_AGAIN)
        return;
    if (result == SOCK_OK) {
        finish(d);
        return;
    }
    (void)snprintf(d->detail, sizeof(d->detail), "%s: TLS handshake failed: %s",
                   d->end.peer.address, tls_failure(w->tls));
    fail(d, EXCHANGE_TLS, d->detail);
}

static void begin_tls(struct client_dial *d)
{
    char name[NAME_MAX_BYTES];
    struct str host = d->target.host; /* certificates omit the trailing dot */
    struct tls_peer peer = d->target.peer;
    if (host.len > 1 && host.p[host.len - 1] == '.')
        host.len--;
    if (peer.name == NULL && host.len >= sizeof(name)) {
        fail(d, EXCHANGE_TLS, "the host name is too long");
        return;
    }
    (void)snprintf(name, sizeof(name), "%.*s", STR_ARG(host));
    if (peer.name == NULL)
        peer.name = name;
    http_wire_connect(d->owner.wire, d->target.tls, &peer);
    d->in_handshake = true;
    continue_handshake(d);
}

/* Addresses. */

/* The send buffer of a new socket always has room for the preface. */
static bool send_preface(struct client_dial *d)
{
    struct http_wire *w = d->owner.wire;
    if (d->target.preface.len == 0)
        return true;
    http_wire_send(w, d->target.preface, (struct str){0});
    http_wire_flush(w);
    return http_wire_pending(w) == 0;
}

static void connected(struct client_dial *d, uint32_t i)
{
    d->end.address = d->answer.v[i];
    if (!socket_path_is_host(d->target.host)) {
        resolver_address_host(&d->end.address, d->end.peer.address);
        d->end.peer.port = d->target.port;
    }
    end_race(d);
    if (!send_preface(d)) {
        record_failure(d, i, "cannot send the PROXY header");
        fail(d, EXCHANGE_CONNECT, d->detail);
    } else if (d->target.tls != NULL) {
        begin_tls(d);
    } else {
        finish(d);
    }
}

/* Checks the result of the attempt that s makes with address i. */
static void on_attempt(struct client_dial *d, struct sock *s, uint32_t i)
{
    struct sock *primary = &d->owner.wire->sock;
    const int error = sock_connected(s);
    if (error == EINPROGRESS)
        return;
    if (error == 0) {
        if (s != primary) {
            sock_close(primary);
            sock_move(primary, s, d->owner.on_ready);
        }
        connected(d, i);
        return;
    }
    sock_close(s);
    d->open--;
    d->code = code_of(error);
    record_error(d, i, error);
    try_next(d);
}

static void on_racer(struct sock *s)
{
    const struct racer *r = container_of(s, struct racer, sock);
    on_attempt(r->dial, s, r->address);
}

void client_dial_ready(struct client_dial *d)
{
    if (d->in_handshake)
        continue_handshake(d);
    else
        on_attempt(d, &d->owner.wire->sock, d->primary);
}

static void set_port(union resolver_address *a, uint16_t port)
{
    if (a->any.sa_family == AF_INET)
        a->in.sin_port = htons(port);
    else
        a->in6.sin6_port = htons(port);
}

/* Returns the reason why connecting to a is denied, or NULL if it is allowed. */
static const char *deny_reason(const struct client_dial *d, const union resolver_address *a)
{
    const struct http_client_options *o = d->owner.options;
    struct ip_address ip;
    if (o->deny_private && ip_address_from_sockaddr(&a->any, &ip) && ip_address_is_private(&ip))
        return "a private address (proxy.client_transport.disable_private_ips)";
    if (o->deny_link_local && ip_address_from_sockaddr(&a->any, &ip) &&
        ip_address_is_link_local(&ip))
        return "a link-local address (kubernetes.enabled)";
    const char *reason = protected_listener_deny_reason(d->target.deny, &a->any);
    if (reason == NULL && d->owner.deny_reason != NULL)
        reason = d->owner.deny_reason(d->owner.user, &a->any);
    return reason != NULL ? reason : protected_listener_deny_reason(o->deny_listeners, &a->any);
}

static bool take_ticket(struct client_dial *d, struct descriptors_ticket **ret)
{
    const struct http_client_options *o = d->owner.options;
    if (descriptors_take_for(o->descriptors, d->target.is_mirror ? DESCRIPTORS_MIRROR : o->use,
                             d->target.tenant, d->target.service, ret))
        return true;
    d->code = EXCHANGE_DESCRIPTORS;
    (void)snprintf(d->detail, sizeof(d->detail), "%s", DESCRIPTORS_DENIED);
    return false;
}

/* Starts an attempt. Returns false if it failed at once. */
static bool attempt(struct client_dial *d, uint32_t i)
{
    struct sock *wire = &d->owner.wire->sock;
    union resolver_address *a = &d->answer.v[i];
    set_port(a, d->target.port);
    const char *denied = deny_reason(d, a);
    if (denied != NULL) {
        record_failure(d, i, denied);
        return false;
    }
    struct descriptors_ticket *ticket = NULL;
    if (!take_ticket(d, &ticket))
        return false;
    const bool primary = wire->fd < 0;
    struct racer *r = &d->racers[i];
    if (primary)
        d->primary = i;
    r->dial = d;
    r->address = i;
    struct sock *s = primary ? wire : &r->sock;
    if (sock_connect(s, d->owner.loop, &a->any, resolver_address_size(a),
                     primary ? d->owner.on_ready : on_racer)) {
        s->ticket = ticket;
        d->open++;
        return true;
    }
    if (d->code == EXCHANGE_CONNECT)
        d->code = code_of(errno);
    record_error(d, i, errno);
    descriptors_return(ticket);
    return false;
}

/* Shortens the delay so that every address is tried within a short timeout. */
static uint64_t attempt_delay_ms(const struct client_dial *d)
{
    const uint64_t share = d->target.timeout_ms / d->answer.n;
    return d->target.timeout_ms > 0 && share < ATTEMPT_DELAY_MS ? share : ATTEMPT_DELAY_MS;
}

/* Tries the next address when an attempt fails or takes too long. The first to connect wins. */
static void try_next(struct client_dial *d)
{
    timeout_clear(&d->timer);
    while (d->next < d->answer.n) {
        if (!attempt(d, d->next++))
            continue;
        timeout_set(&d->timer, d->next < d->answer.n ? attempt_delay_ms(d) : ATTEMPT_DELAY_MS);
        return;
    }
    resolver_suspect(d->owner.options->resolver, d->target.host);
    if (d->open > 0)
        timeout_set(&d->timer, ATTEMPT_DELAY_MS);
    else if (d->lacks_port)
        fail(d, EXCHANGE_OVERLOADED, CLIENT_FAILURE_NO_PORT);
    else
        fail(d, d->code, d->detail);
}

/* The address of a removed container ignores connects. That of its successor joins the race. */
static void add_new_addresses(struct client_dial *d)
{
    struct resolver *resolver = d->owner.options->resolver;
    struct resolver_answer latest;
    resolver_expire(resolver, d->target.host);
    if (!resolver_lookup_stale(resolver, d->target.host, &latest))
        return;
    for (uint32_t i = 0; i < latest.n && d->answer.n < RESOLVER_ADDRESSES_MAX; i++) {
        const union resolver_address *a = &latest.v[i];
        if ((d->target.family == AF_UNSPEC || d->target.family == a->any.sa_family) &&
            !resolver_answer_has(&d->answer, a))
            d->answer.v[d->answer.n++] = *a;
    }
}

/* Removes the addresses of the other family. Returns false if none is left. */
static bool keep_family(struct resolver_answer *a, int family)
{
    uint32_t n = 0;
    for (uint32_t i = 0; i < a->n; i++) {
        if (a->v[i].any.sa_family == family)
            a->v[n++] = a->v[i];
    }
    a->n = n;
    return n > 0;
}

/* Orders the addresses so that families alternate (RFC 8305 section 4), with the preferred address
 * first, and starts connecting. */
static void begin_attempts(struct client_dial *d)
{
    const int family = d->target.family;
    d->is_resolving = false;
    if (family != AF_UNSPEC && !keep_family(&d->answer, family)) {
        fail(d, EXCHANGE_RESOLVE, family == AF_INET ? "no IPv4 address" : "no IPv6 address");
        return;
    }
    struct resolver_answer resolved = d->answer;
    for (uint32_t i = 1; d->target.first != NULL && i < resolved.n; i++) {
        if (!resolver_address_equal(&resolved.v[i], &d->first))
            continue;
        const union resolver_address first = resolved.v[i];
        memmove(&resolved.v[1], &resolved.v[0], i * sizeof(resolved.v[0]));
        resolved.v[0] = first;
    }
    const sa_family_t first_family = resolved.v[0].any.sa_family;
    uint32_t at[2] = {0}; /* next index in the first family, and in the other */
    for (uint32_t n = 0; n < resolved.n; n++) {
        uint32_t side = n % 2;
        for (uint32_t tries = 0; tries < 2; tries++, side = 1 - side) {
            while (at[side] < resolved.n &&
                   (resolved.v[at[side]].any.sa_family == first_family) != (side == 0))
                at[side]++;
            if (at[side] < resolved.n)
                break;
        }
        d->answer.v[n] = resolved.v[at[side]++];
    }
    try_next(d);
}

static void on_resolved(struct resolver_query *q, const struct resolver_answer *answer,
                        const char *error)
{
    struct client_dial *d = container_of(q, struct client_dial, query);
    if (answer == NULL) {
        fail(d, error == resolver_busy ? EXCHANGE_OVERLOADED : EXCHANGE_RESOLVE, error);
        return;
    }
    d->answer = *answer;
    begin_attempts(d);
}

/* A Unix socket is the only address of its host. */
static void attempt_unix(struct client_dial *d)
{
    const struct client_unix_target target = {d->owner.options->unix_sockets, d->target.tenant,
                                              d->target.host};
    d->answer.v[0].any.sa_family = AF_UNIX;
    struct descriptors_ticket *ticket = NULL;
    if (!take_ticket(d, &ticket)) {
        fail(d, d->code, d->detail);
        return;
    }
    const enum client_unix_result result =
        client_unix_connect(&d->owner.wire->sock, d->owner.loop, &target, d->owner.on_ready);
    const int error = errno;
    if (result == CLIENT_UNIX_STARTED) {
        d->owner.wire->sock.ticket = ticket;
        d->open++;
        return;
    }
    descriptors_return(ticket);
    if (result == CLIENT_UNIX_DENIED) {
        record_failure(d, 0, "not allowed for this namespace (proxy.unix_sockets)");
        fail(d, EXCHANGE_CONNECT, d->detail);
    } else if (error == EAGAIN) {
        timeout_set(&d->timer, BACKLOG_RETRY_MS);
    } else {
        record_error(d, 0, error);
        fail(d, code_of(error), d->detail);
    }
}

static void on_timer(struct timeout *t)
{
    struct client_dial *d = container_of(t, struct client_dial, timer);
    if (socket_path_is_host(d->target.host)) {
        attempt_unix(d);
    } else if (!d->is_resolving) {
        add_new_addresses(d);
        try_next(d);
    } else if (resolver_fall_back(&d->query, &d->answer)) {
        begin_attempts(d);
    }
}

/* Cached addresses are also tried on a later turn, so that a failure is never reported from within
 * client_dial_start(). */
static void on_start(struct loop_task *t)
{
    struct client_dial *d = container_of(t, struct client_dial, task);
    if (socket_path_is_host(d->target.host))
        attempt_unix(d);
    else
        begin_attempts(d);
}

struct client_dial *client_dial_start(const struct client_dial_owner *owner,
                                      const struct client_dial_target *target)
{
    struct client_dial *d = mem_alloc(sizeof(*d));
    struct resolver *resolver = owner->options->resolver;
    assert(owner->wire->sock.fd < 0);
    d->owner = *owner;
    d->target = *target;
    d->code = EXCHANGE_CONNECT;
    for (uint32_t i = 0; i < RESOLVER_ADDRESSES_MAX; i++)
        d->racers[i].sock.fd = -1;
    if (target->first != NULL) {
        d->first = *target->first;
        d->target.first = &d->first;
    }
    timeout_init(&d->timer, owner->loop, on_timer);
    d->task.run = on_start;
    d->query.done = on_resolved;
    d->query.tenant = target->tenant;
    d->query.is_kept = owner->options->keeps_answers;
    uint64_t wait_ms = 0;
    if (!socket_path_is_host(target->host))
        wait_ms = resolver_prepare_connect(resolver, &d->query, target->host, &d->answer);
    d->is_resolving = wait_ms > 0;
    const uint64_t half_ms = target->timeout_ms / 2;
    if (d->is_resolving)
        timeout_set(&d->timer, half_ms > 0 && half_ms < wait_ms ? half_ms : wait_ms);
    else
        loop_schedule(owner->loop, &d->task);
    return d;
}
