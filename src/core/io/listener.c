/* The listener accepts until the backlog is empty or the burst limit is reached. The rest waits for
 * the next loop iteration, so that existing connections are served in between. When descriptors run
 * out, it releases a reserve descriptor to accept and close pending connections. Otherwise the
 * socket would stay readable and its clients would hang. */
#include "core/io/listener.h"

#include <arpa/inet.h>
#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "core/io/sock.h"
#include "core/io/timeout.h"

enum { WARN_INTERVAL_MS = 1000, RETRY_MS = 10, UDP_BUFFER = 4 << 20 };

struct listener {
    struct loop *loop;
    struct loop_watch watch;
    struct loop_task task;      /* continues after a full burst */
    struct timeout retry;       /* retries after a resource shortage */
    struct listener_gate *gate; /* may be NULL */
    struct ilist_node gate_node;
    struct timeout overdue; /* set after connections were passed on */
    int fd;
    int reserve;
    uint32_t burst;
    listener_fn on_accept;
    void *user;
    bool started;
    uint64_t warned_ms;
    uint64_t dropped; /* since the last warning */
};

union address {
    struct sockaddr any;
    struct sockaddr_in in;
    struct sockaddr_in6 in6;
    struct sockaddr_un un;
};

static bool is_wildcard(const struct listener_address *a)
{
    return a->path.len == 0 && (a->host.len == 0 || str_eq(a->host, STR("*")));
}

/* Returns true if the socket also accepts IPv4 connections (ipv6(7), IPV6_V6ONLY). */
static bool is_dual_stack(const struct listener_address *a, const union address *address)
{
    return address->any.sa_family == AF_INET6 && !a->only_v6 &&
           IN6_IS_ADDR_UNSPECIFIED(&address->in6.sin6_addr);
}

static int open_socket(const struct listener_address *a, int family)
{
    return socket(family, (a->udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

/* Converts the address; *len is its length for bind(). */
static enum err_code to_address(const struct listener_address *a, union address *ret,
                                socklen_t *len, struct err *e)
{
    char host[INET6_ADDRSTRLEN + 1] = {0};
    *ret = (union address){0};
    if (a->path.len > 0) {
        if (a->path.len >= sizeof(ret->un.sun_path))
            return err_set(e, ERR_INVALID, "%.*s: socket path is longer than %zu bytes",
                           STR_ARG(a->path), sizeof(ret->un.sun_path) - 1);
        ret->un.sun_family = AF_UNIX;
        memcpy(ret->un.sun_path, a->path.p, a->path.len);
        *len = sizeof(ret->un);
        return ERR_OK;
    }
    if (is_wildcard(a)) {
        ret->in6 = (struct sockaddr_in6){
            .sin6_family = AF_INET6, .sin6_port = htons(a->port), .sin6_addr = in6addr_any};
        *len = sizeof(ret->in6);
        return ERR_OK;
    }
    if (str_eq_nocase(a->host, STR("localhost")))
        memcpy(host, "127.0.0.1", 9);
    else if (a->host.len < sizeof(host))
        memcpy(host, a->host.p, a->host.len);
    if (inet_pton(AF_INET, host, &ret->in.sin_addr) == 1) {
        ret->in.sin_family = AF_INET;
        ret->in.sin_port = htons(a->port);
        *len = sizeof(ret->in);
        return ERR_OK;
    }
    if (inet_pton(AF_INET6, host, &ret->in6.sin6_addr) == 1) {
        ret->in6.sin6_family = AF_INET6;
        ret->in6.sin6_port = htons(a->port);
        *len = sizeof(ret->in6);
        return ERR_OK;
    }
    return err_set(e, ERR_INVALID, "%.*s is not an IP address", STR_ARG(a->host));
}

/* Removes a Unix socket file that has no listener. */
static void remove_stale_socket(const union address *address)
{
    struct stat st;
    if (stat(address->un.sun_path, &st) != 0 || !S_ISSOCK(st.st_mode))
        return;
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return;
    if (connect(fd, &address->any, sizeof(address->un)) != 0 && errno == ECONNREFUSED)
        (void)unlink(address->un.sun_path);
    (void)close(fd);
}

static void set_option(int fd, int level, int name, int value)
{
    (void)setsockopt(fd, level, name, &value, sizeof(value));
}

static const char *reason(int error)
{
    static const struct {
        int error;
        const char *text;
    } reasons[] = {
        {EADDRINUSE, "address already in use"}, {EADDRNOTAVAIL, "this machine has no such address"},
        {EACCES, "permission denied"},          {EMFILE, "too many open files"},
        {ENOENT, "no such directory"},
    };
    for (size_t i = 0; i < ARRAY_LEN(reasons); i++)
        if (reasons[i].error == error)
            return reasons[i].text;
    return strerrordesc_np(error);
}

/* Packets may queue before a reader sets its own options, and it needs their destinations. The
 * kernel limits the buffers to net.core.rmem_max and wmem_max. */
static void tune_udp(int fd, int family)
{
    set_option(fd, SOL_SOCKET, SO_RCVBUF, UDP_BUFFER);
    set_option(fd, SOL_SOCKET, SO_SNDBUF, UDP_BUFFER);
    set_option(fd, IPPROTO_IP, IP_PKTINFO, 1);
    if (family == AF_INET6)
        set_option(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, 1);
}

/* With UDP, SO_REUSEADDR would let two servers share a port. */
static bool bind_address(int fd, const struct listener_address *a, const union address *address,
                         socklen_t len)
{
    if (address->any.sa_family == AF_UNIX) {
        remove_stale_socket(address);
    } else if (a->udp) {
        tune_udp(fd, address->any.sa_family);
    } else {
        set_option(fd, SOL_SOCKET, SO_REUSEADDR, 1);
        sock_tune(fd);
    }
    if (a->reuseport)
        set_option(fd, SOL_SOCKET, SO_REUSEPORT, 1);
    if (address->any.sa_family == AF_INET6)
        set_option(fd, IPPROTO_IPV6, IPV6_V6ONLY, is_dual_stack(a, address) ? 0 : 1);
    return bind(fd, &address->any, len) == 0 && (a->udp || listen(fd, LISTENER_BACKLOG) == 0);
}

static enum err_code fail(const struct listener_address *a, int error, struct err *e)
{
    const enum err_code code = error == EADDRINUSE ? ERR_CONFLICT : err_from_errno(error);
    if (a->path.len > 0)
        return err_set(e, code, "%.*s: %s", STR_ARG(a->path), reason(error));
    const struct str host = a->host.len > 0 ? a->host : STR("*");
    const bool v6 = str_contains(host, STR(":"));
    const bool needs_root = error == EACCES && a->port < IPPORT_RESERVED;
    return err_set(e, code, "%s%.*s%s:%u: %s%s", v6 ? "[" : "", STR_ARG(host), v6 ? "]" : "",
                   a->port, reason(error),
                   needs_root ? "; ports below 1024 need root or CAP_NET_BIND_SERVICE" : "");
}

enum err_code listener_bind(const struct listener_address *a, int *ret, struct err *e)
{
    union address address;
    socklen_t len = 0;
    enum err_code code = to_address(a, &address, &len, e);
    if (code != ERR_OK)
        return code;
    int fd = open_socket(a, address.any.sa_family);
    if (fd < 0 && errno == EAFNOSUPPORT && is_dual_stack(a, &address)) {
        /* The kernel has no IPv6: fall back to the IPv4 wildcard address. */
        address = (union address){.in = {.sin_family = AF_INET, .sin_port = htons(a->port)}};
        len = sizeof(address.in);
        fd = open_socket(a, AF_INET);
    }
    if (fd < 0)
        return fail(a, errno, e);
    if (!bind_address(fd, a, &address, len)) {
        code = fail(a, errno, e);
        (void)close(fd);
        return code;
    }
    *ret = fd;
    return ERR_OK;
}

/* Logs at most one warning per second. */
static void warn_accept_failed(struct listener *l, int error)
{
    const uint64_t now = loop_now_ms(l->loop);
    if (l->warned_ms != 0 && now - l->warned_ms < WARN_INTERVAL_MS)
        return;
    l->warned_ms = now;
    log_warn("io", "cannot accept: %s; %llu connections were dropped", reason(error),
             (unsigned long long)l->dropped);
    l->dropped = 0;
}

static int open_reserve(void)
{
    return open("/dev/null", O_RDONLY | O_CLOEXEC);
}

/* Releases the reserve descriptor to accept and close one connection. */
static bool drop_one(struct listener *l)
{
    if (l->reserve < 0)
        return false;
    (void)close(l->reserve);
    const int fd = accept4(l->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
        (void)close(fd);
        l->dropped++;
    }
    l->reserve = open_reserve();
    return fd >= 0;
}

/* Returns false if the caller should stop accepting for now. */
static bool accept_one(struct listener *l)
{
    struct sockaddr_storage peer;
    socklen_t len = sizeof(peer);
    peer.ss_family = AF_UNSPEC;
    const int fd = accept4(l->fd, (struct sockaddr *)&peer, &len, SOCK_NONBLOCK | SOCK_CLOEXEC);
    if (fd >= 0) {
        l->on_accept(l->user, fd, (const struct sockaddr *)&peer);
        return true;
    }
    const int error = errno;
    switch (error) {
    case EAGAIN:
    case EINVAL: /* another process has shut the socket down */
        return false;
    case EMFILE:
    case ENFILE: {
        const bool dropped = drop_one(l);
        warn_accept_failed(l, error);
        if (!dropped)
            timeout_set(&l->retry, RETRY_MS);
        return dropped;
    }
    case ENOBUFS:
    case ENOMEM:
        warn_accept_failed(l, error);
        timeout_set(&l->retry, RETRY_MS);
        return false;
    default:
        return true; /* the connection already failed (see accept(2)), or EINTR */
    }
}

/* Returns false if the gate leaves the backlog to another process. */
static bool passes_gate(struct listener *l)
{
    if (l->gate == NULL || l->gate->may_accept(l->gate))
        return true;
    struct pollfd backlog = {.fd = l->fd, .events = POLLIN};
    if (poll(&backlog, 1, 0) == 0)
        return false;
    l->gate->pass_on(l->gate);
    if (l->started)
        timeout_set(&l->overdue, l->gate->wait_ms);
    return false;
}

static void accept_burst(struct listener *l, bool is_overdue)
{
    for (uint32_t i = 0; i < l->burst && l->started; i++)
        if (!(is_overdue || passes_gate(l)) || !accept_one(l))
            return;
    if (l->started)
        loop_schedule(l->loop, &l->task);
}

static void on_overdue(struct timeout *t)
{
    accept_burst(container_of(t, struct listener, overdue), true);
}

static void on_watch(struct loop_watch *w, uint32_t events)
{
    (void)events;
    accept_burst(container_of(w, struct listener, watch), false);
}

static void on_task(struct loop_task *t)
{
    accept_burst(container_of(t, struct listener, task), false);
}

static void on_retry(struct timeout *t)
{
    accept_burst(container_of(t, struct listener, retry), false);
}

struct listener *listener_create(struct loop *loop, int fd, uint32_t burst, listener_fn on_accept,
                                 void *user)
{
    struct listener *l = mem_alloc(sizeof(*l));
    assert(burst > 0);
    l->loop = loop;
    l->fd = fd;
    l->burst = burst;
    l->on_accept = on_accept;
    l->user = user;
    l->watch.fire = on_watch;
    l->task.run = on_task;
    timeout_init(&l->retry, loop, on_retry);
    timeout_init(&l->overdue, loop, on_overdue);
    l->reserve = open_reserve();
    return l;
}

void listener_set_gate(struct listener *l, struct listener_gate *g)
{
    assert(l->gate == NULL);
    l->gate = g;
    ilist_push(&g->listeners, &l->gate_node);
}

/* The process that passed a connection on accepts it after wait_ms, if it is still pending. */
void listener_gate_accept_pending(struct listener_gate *g)
{
    size_t count = 0;
    ilist_for_each (n, &g->listeners)
        count++;
    struct pollfd *backlogs = mem_calloc(count + 1, sizeof(*backlogs));
    struct pollfd *next = backlogs;
    ilist_for_each (n, &g->listeners)
        *next++ = (struct pollfd){container_of(n, struct listener, gate_node)->fd, POLLIN, 0};
    (void)poll(backlogs, count, 0);
    next = backlogs;
    ilist_for_each (n, &g->listeners) {
        struct listener *l = container_of(n, struct listener, gate_node);
        const bool is_pending = (next++->revents & POLLIN) != 0;
        for (uint32_t i = 0; is_pending && i < l->burst; i++)
            if (!passes_gate(l) || !accept_one(l))
                break;
    }
    free(backlogs);
}

void listener_start(struct listener *l)
{
    if (l->started)
        return;
    if (!loop_watch_add(l->loop, &l->watch, l->fd, EPOLLIN)) {
        log_error("io", "cannot watch a listening socket: %s", reason(errno));
        return;
    }
    l->started = true;
}

void listener_stop(struct listener *l)
{
    if (!l->started)
        return;
    l->started = false;
    loop_watch_remove(l->loop, &l->watch, l->fd, true);
    loop_unschedule(&l->task);
    timeout_clear(&l->retry);
    timeout_clear(&l->overdue);
}

bool listener_is_started(const struct listener *l)
{
    return l->started;
}

void listener_drain(struct listener *l)
{
    listener_start(l);
    for (uint32_t i = 0; i < LISTENER_BACKLOG && accept_one(l); i++)
        continue;
    listener_stop(l);
}

void listener_destroy(struct listener *l)
{
    if (l == NULL)
        return;
    listener_stop(l);
    timeout_finish(&l->retry);
    timeout_finish(&l->overdue);
    ilist_remove(&l->gate_node);
    if (l->reserve >= 0)
        (void)close(l->reserve);
    free(l);
}
