/* A port goes through these states: requested, held, served, draining. The supervisor keeps it
 * bound while the UDP board names this worker as a borrower, so the sockets never go stale. A request
 * is therefore never canceled: its reply may already have made this worker a borrower. */
#include "programs/server/worker/worker_udp.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "core/base/backoff.h"
#include "core/base/hmap.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/poller.h"
#include "core/io/shm.h"
#include "http/quic/quic_server.h"
#include "process/port_channel.h"
#include "process/sockets.h"
#include "process/udp_board.h"
#include "programs/server/server_certs.h"
#include "programs/server/worker/worker_internal.h"
#include "proxy/catalog/catalog_listeners.h"

enum { RETRY_FIRST_MS = 2, RETRY_MAX_MS = 250 };

static_assert((int)QUIC_SERVER_ID_SIZE == QUIC_STEERING_ID_SIZE &&
                  (int)QUIC_SERVER_SECRET_SIZE == QUIC_STEERING_SECRET_SIZE,
              "the server and the steering agree");

struct port {
    struct hmap_node node; /* by listener_port */
    struct worker_udp *owner;
    uint16_t listener_port; /* 0: the TLS port */
    uint32_t index;         /* in the UDP board, while there are sockets */
    struct port_channel_fds sockets;
    struct quic_endpoint *endpoints[CONFIG_HOSTS_MAX]; /* all NULL: not served */
    size_t draining;                                   /* endpoints */
    struct poller *poller;                             /* NULL: no reply is awaited */
    int reply;
    struct timeout timer; /* advances the port */
    uint64_t retry_ms;
};

struct worker_udp {
    const struct worker *worker;
    struct udp_board *board;
    struct quic_server *quic;
    struct hmap ports;
    bool is_started;
    bool is_stopped;
};

static void advance(struct port *p);

static const struct catalog_listeners *listeners_of(const struct worker_udp *u)
{
    return catalog_lookup_listeners(u->worker->catalog);
}

static struct port *find_port(const struct worker_udp *u, uint16_t listener_port)
{
    struct hmap_node *n =
        hmap_get(&u->ports, (struct str){(char *)&listener_port, sizeof(listener_port)});
    return n != NULL ? container_of(n, struct port, node) : NULL;
}

static void retry_later(struct port *p)
{
    timeout_set(&p->timer, p->retry_ms);
    p->retry_ms = backoff_next(p->retry_ms, RETRY_MAX_MS);
}

static void close_reply(struct port *p)
{
    if (p->poller == NULL)
        return;
    poller_destroy(p->poller);
    p->poller = NULL;
    (void)close(p->reply);
}

static void on_reply(void *user, int events)
{
    struct port *p = user;
    (void)events;
    if (port_channel_receive(p->reply, &p->index, sizeof(p->index), &p->sockets) < 0 &&
        errno == EAGAIN)
        return;
    close_reply(p);
    if (p->sockets.n == 0)
        retry_later(p);
    else
        advance(p);
}

static void request_sockets(struct port *p)
{
    const struct worker *w = p->owner->worker;
    const struct port_channel_udp_request request = {
        .port = p->listener_port != 0 ? p->listener_port : (uint16_t)w->launch->tls_port,
        .slot = (uint16_t)w->slot};
    p->reply = port_channel_request_udp(sockets_of_channel(LAUNCH_WORKER), &request);
    if (p->reply < 0) {
        retry_later(p);
        return;
    }
    p->poller = poller_create(w->loop, p->reply, on_reply, p);
    poller_watch(p->poller, POLLER_READ);
}

static void close_endpoints(struct port *p)
{
    for (size_t i = 0; i < p->sockets.n; i++) {
        quic_server_close_endpoint(p->endpoints[i]);
        p->endpoints[i] = NULL;
    }
}

static void on_drained(void *user)
{
    struct port *p = user;
    if (--p->draining > 0)
        return;
    close_endpoints(p);
    advance(p);
}

static void remove_port(struct port *p)
{
    struct worker_udp *u = p->owner;
    const bool is_borrower = p->sockets.n > 0;
    hmap_remove(&u->ports, &p->node);
    close_reply(p);
    timeout_finish(&p->timer);
    close_endpoints(p);
    port_channel_close_fds(&p->sockets);
    if (is_borrower)
        atomic_store(&u->board->borrowers[p->index][u->worker->slot], 0);
    free(p);
}

/* May free p. */
static void advance(struct port *p)
{
    const struct worker_udp *u = p->owner;
    const bool is_served = p->endpoints[0] != NULL;
    const bool is_wanted =
        p->listener_port == 0 || catalog_listeners_has_http3(listeners_of(u), p->listener_port);
    if (p->poller != NULL || p->draining > 0)
        return;
    timeout_clear(&p->timer);
    if (!is_wanted && is_served) {
        p->draining = p->sockets.n;
        for (size_t i = 0; i < p->sockets.n; i++)
            quic_server_drain_endpoint(p->endpoints[i], on_drained, p);
    } else if (!is_wanted) {
        remove_port(p);
    } else if (p->sockets.n == 0 && !u->is_stopped) {
        request_sockets(p);
    } else if (!is_served && u->is_started) {
        for (size_t i = 0; i < p->sockets.n; i++)
            p->endpoints[i] = quic_server_listen(u->quic, p->sockets.v[i], p->listener_port);
    }
}

static void on_timer(struct timeout *t)
{
    advance(container_of(t, struct port, timer));
}

static void add_port(struct worker_udp *u, uint16_t listener_port)
{
    struct port *p = mem_alloc(sizeof(*p));
    *p = (struct port){.owner = u, .listener_port = listener_port, .retry_ms = RETRY_FIRST_MS};
    timeout_init(&p->timer, u->worker->loop, on_timer);
    hmap_add(&u->ports, &p->node,
             (struct str){(char *)&p->listener_port, sizeof(p->listener_port)});
}

/* A listener cannot have the TLS port, whose sockets must not get a second reader. */
static void add_listener_port(void *user, uint16_t number, enum model_listener_protocol protocol)
{
    struct worker_udp *u = user;
    const struct launch *l = u->worker->launch;
    (void)protocol;
    if (catalog_listeners_has_http3(listeners_of(u), number) && find_port(u, number) == NULL &&
        !(l->config->proxy.tls.enabled && number == l->tls_port))
        add_port(u, number);
}

void worker_udp_update(struct worker_udp *u)
{
    if (u == NULL)
        return;
    catalog_listeners_each_port(listeners_of(u), add_listener_port, u);
    struct hmap_node *next = NULL;
    for (struct hmap_node *n = hmap_first(&u->ports); n != NULL; n = next) {
        next = hmap_next(&u->ports, n);
        advance(container_of(n, struct port, node));
    }
}

static void mark_id(void *user, uint8_t id[QUIC_SERVER_ID_SIZE])
{
    const struct worker_udp *u = user;
    quic_steering_mark(&u->board->steering, id, u->worker->slot);
}

static bool mark_id_for_successor(void *user, uint8_t id[QUIC_SERVER_ID_SIZE])
{
    const struct worker_udp *u = user;
    quic_steering_mark(&u->board->steering, id, QUIC_STEERING_ANY_SLOT);
    return !u->worker->shutting_down;
}

static bool may_reset(void *user, const uint8_t id[QUIC_SERVER_ID_SIZE])
{
    const struct worker_udp *u = user;
    return quic_steering_may_reset(&u->board->steering, id, u->worker->slot);
}

/* A tls listener that shares the port keeps its names. */
static bool serves_name(void *user, uint16_t port, struct str name)
{
    const struct catalog_listener *l = catalog_listeners_find(listeners_of(user), port, name);
    return l == NULL || catalog_listeners_model(l)->protocol == MODEL_LISTENER_HTTPS;
}

static struct quic_server *create_server(struct worker_udp *u)
{
    struct quic_server_options options = {.tls = server_certs_context(u->worker->certs),
                                          .mark_id = mark_id,
                                          .mark_id_for_successor = mark_id_for_successor,
                                          .may_reset = may_reset,
                                          .serves_name = serves_name,
                                          .user = u};
    memcpy(options.secret, u->board->steering.secret, sizeof(options.secret));
    return quic_server_create(u->worker->http, &options);
}

struct worker_udp *worker_udp_create(const struct worker *w)
{
    const struct config *c = w->launch->config;
    const int fd = sockets_of_udp_board(w->launch);
    struct err e = {0};
    struct udp_board *board = c->proxy.enable_http3 ? shm_map(fd, sizeof(*board), &e) : NULL;
    (void)close(fd);
    if (e.code != ERR_OK)
        log_error("worker", "cannot serve HTTP/3: %s", e.msg);
    if (board == NULL)
        return NULL;
    struct worker_udp *u = mem_alloc(sizeof(*u));
    *u = (struct worker_udp){.worker = w, .board = board};
    u->quic = create_server(u);
    if (u->quic == NULL) {
        log_error("worker", "cannot serve HTTP/3: this build lacks it");
        worker_udp_destroy(u);
        return NULL;
    }
    if (c->proxy.tls.enabled)
        add_port(u, 0);
    worker_udp_update(u);
    return u;
}

void worker_udp_start(struct worker_udp *u)
{
    if (u != NULL)
        u->is_started = true;
    worker_udp_update(u);
}

bool worker_udp_serves(const struct worker_udp *u, uint16_t port)
{
    const struct port *p = u != NULL ? find_port(u, port) : NULL;
    return p != NULL && p->sockets.n > 0 && p->draining == 0;
}

void worker_udp_stop(struct worker_udp *u)
{
    if (u == NULL)
        return;
    u->is_stopped = true;
    quic_server_stop(u->quic);
}

void worker_udp_destroy(struct worker_udp *u)
{
    if (u == NULL)
        return;
    for (struct hmap_node *n = hmap_any(&u->ports); n != NULL; n = hmap_any(&u->ports))
        remove_port(container_of(n, struct port, node));
    hmap_finish(&u->ports);
    quic_server_destroy(u->quic);
    shm_unmap(u->board, sizeof(*u->board));
    free(u);
}
