#include "core/io/resolver_channel.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/time.h>

#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/io/loop.h"
#include "core/io/poller.h"
#include "core/io/timeout.h"

enum {
    TRIES = 2,
    POLL_MS = 100, /* maximum interval of c-ares timeout processing while queries are pending */
    FILE_CHECK_MS = 1000,
};

/* File identity, to detect changes. */
struct file_stamp {
    uint64_t device;
    uint64_t inode;
    struct timespec modified;
    int64_t size;
};

enum { FILE_HOSTS, FILE_RESOLV_CONF, FILE_COUNT };

/* A socket of c-ares. */
struct ares_watch {
    struct ilist_node node;
    struct resolver_channel *channel;
    struct poller *poller;
    ares_socket_t fd;
};

struct resolver_channel {
    struct loop *loop;
    struct resolver_options options;
    ares_channel ares;
    ares_channel scoped; /* for the names in options.domains; NULL: there are none */
    struct ilist sockets;
    struct timeout timer;
    uint32_t pending; /* queries */
    uint64_t files_checked_ms;
    struct file_stamp stamps[FILE_COUNT];
};

static void set_timer(struct resolver_channel *c)
{
    struct timeval max_wait = {.tv_usec = POLL_MS * US_PER_MS};
    struct timeval tv;
    if (c->pending == 0) {
        timeout_clear(&c->timer);
        return;
    }
    struct timeval *wait = ares_timeout(c->ares, &max_wait, &tv);
    struct timeval scoped_tv;
    if (c->scoped != NULL)
        wait = ares_timeout(c->scoped, wait, &scoped_tv);
    const uint64_t ms = (uint64_t)wait->tv_sec * MS_PER_S + (uint64_t)wait->tv_usec / US_PER_MS;
    timeout_set(&c->timer, ms + 1);
}

/* A channel ignores the sockets of the other. */
static void process(struct resolver_channel *c, ares_socket_t readable, ares_socket_t writable)
{
    ares_process_fd(c->ares, readable, writable);
    if (c->scoped != NULL)
        ares_process_fd(c->scoped, readable, writable);
    set_timer(c);
}

static void on_timer(struct timeout *t)
{
    process(container_of(t, struct resolver_channel, timer), ARES_SOCKET_BAD, ARES_SOCKET_BAD);
}

static void on_poll(void *user, int events)
{
    const struct ares_watch *w = user;
    process(w->channel, (events & POLLER_READ) != 0 ? w->fd : ARES_SOCKET_BAD,
            (events & POLLER_WRITE) != 0 ? w->fd : ARES_SOCKET_BAD);
}

static void on_socket_state(void *data, ares_socket_t fd, int readable, int writable)
{
    struct resolver_channel *c = data;
    struct ares_watch *w = NULL;
    ilist_for_each (n, &c->sockets) {
        struct ares_watch *each = container_of(n, struct ares_watch, node);
        if (each->fd == fd)
            w = each;
    }
    if (!readable && !writable) {
        if (w == NULL)
            return;
        ilist_remove(&w->node);
        poller_destroy(w->poller);
        free(w);
        return;
    }
    if (w == NULL) {
        w = mem_alloc(sizeof(*w));
        w->channel = c;
        w->fd = fd;
        w->poller = poller_create(c->loop, fd, on_poll, w);
        ilist_push(&c->sockets, &w->node);
    }
    poller_watch(w->poller, (readable ? POLLER_READ : 0) | (writable ? POLLER_WRITE : 0));
}

static struct str without_root(const char *name)
{
    const struct str s = str_of(name);
    return s.len > 0 && s.p[s.len - 1] == '.' ? str_slice(s, 0, s.len - 1) : s;
}

static ares_channel channel_for(const struct resolver_channel *c, const char *text)
{
    const struct str name = without_root(text);
    for (size_t i = 0; c->scoped != NULL && i < c->options.domain_count; i++) {
        const struct str domain = without_root(c->options.domains[i]);
        if (str_ends_nocase(name, domain) &&
            (name.len == domain.len || name.p[name.len - domain.len - 1] == '.'))
            return c->scoped;
    }
    return c->ares;
}

void resolver_channel_query_addresses(struct resolver_channel *c, const char *name,
                                      const struct ares_addrinfo_hints *hints,
                                      ares_addrinfo_callback callback, void *user)
{
    c->pending++;
    ares_getaddrinfo(channel_for(c, name), name, NULL, hints, callback, user);
    set_timer(c);
}

void resolver_channel_query_records(struct resolver_channel *c, const char *name, uint16_t type,
                                    ares_callback callback, void *user)
{
    enum { CLASS_IN = 1 };
    c->pending++;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations" /* c-ares 1.18 lacks the replacement */
    ares_query(channel_for(c, name), name, CLASS_IN, type, callback, user);
#pragma GCC diagnostic pop
    set_timer(c);
}

void resolver_channel_end_query(struct resolver_channel *c)
{
    c->pending--;
}

/* Change detection for the hosts file and resolv.conf. */

static bool read_stamp(const char *path, struct file_stamp *ret)
{
    struct stat st;
    *ret = (struct file_stamp){0};
    if (stat(path, &st) != 0)
        return false;
    ret->device = st.st_dev;
    ret->inode = st.st_ino;
    ret->modified = st.st_mtim;
    ret->size = st.st_size;
    return true;
}

/* Returns true if the file changed since the last check. A file that is briefly missing while it is
 * replaced counts as unchanged. */
static bool has_changed(struct resolver_channel *c, int which, const char *path)
{
    struct file_stamp now;
    struct file_stamp *previous = &c->stamps[which];
    if (!read_stamp(path, &now) ||
        (now.device == previous->device && now.inode == previous->inode &&
         now.size == previous->size && now.modified.tv_sec == previous->modified.tv_sec &&
         now.modified.tv_nsec == previous->modified.tv_nsec))
        return false;
    *previous = now;
    return true;
}

/* c-ares reads this variable too. */
static const char *hosts_path(void)
{
    const char *path = getenv("CARES_HOSTS");
    return path != NULL ? path : "/etc/hosts";
}

static const char *resolv_conf_path(const struct resolver_channel *c)
{
    return c->options.resolv_conf != NULL ? c->options.resolv_conf : "/etc/resolv.conf";
}

static bool has_domains(const struct resolver_channel *c)
{
    return c->options.servers != NULL && c->options.domain_count > 0;
}

static bool open_channel(struct resolver_channel *c, bool is_scoped, ares_channel *ret)
{
    const char *servers = is_scoped || !has_domains(c) ? c->options.servers : NULL;
    const uint64_t timeout = c->options.timeout_ms;
    char *path = mem_strdup(resolv_conf_path(c));
    struct ares_options ares = {
        .timeout = (int)(timeout < INT32_MAX ? timeout : INT32_MAX),
        .tries = TRIES,
        .ndots = 1,
        .sock_state_cb = on_socket_state,
        .sock_state_cb_data = c,
        .resolvconf_path = path,
    };
    int mask = ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB | ARES_OPT_RESOLVCONF;
    if (is_scoped) /* its servers would refuse a name with a search domain */
        mask |= ARES_OPT_DOMAINS | ARES_OPT_NDOTS;
#ifdef ARES_OPT_QUERY_CACHE
    /* A qcache_max_ttl of 0 disables the library's cache, which keeps an empty answer for an hour. */
    mask |= ARES_OPT_QUERY_CACHE;
#endif
    const bool ok = ares_init_options(ret, &ares, mask) == ARES_SUCCESS;
    free(path);
    if (ok && servers != NULL && ares_set_servers_ports_csv(*ret, servers) != ARES_SUCCESS) {
        ares_destroy(*ret);
        *ret = NULL;
        return false;
    }
    return ok;
}

/* The pending queries end with ARES_EDESTRUCTION. */
static void reopen_channel(struct resolver_channel *c)
{
    ares_channel old = c->ares;
    ares_channel new = NULL;
    const struct job_failures_subject subject = {.job = JOB_FAILURES_RESOLVER};
    if (!open_channel(c, false, &new)) {
        log_warn("resolver", "cannot load %s; keeping the previous name servers",
                 resolv_conf_path(c));
        job_failures_set(&subject, JOB_FAILURES_NO_RETRY,
                         "cannot load %s, so the previous name servers stay in use",
                         resolv_conf_path(c));
        return;
    }
    job_failures_clear(&subject);
    log_info("resolver", "%s has changed: using its name servers", resolv_conf_path(c));
    c->ares = new;
    ares_destroy(old);
}

bool resolver_channel_check_files(struct resolver_channel *c)
{
    const uint64_t now = loop_now_ms(c->loop);
    if (now - c->files_checked_ms < FILE_CHECK_MS)
        return false;
    c->files_checked_ms = now;
    const bool hosts = has_changed(c, FILE_HOSTS, hosts_path());
    const bool servers = has_changed(c, FILE_RESOLV_CONF, resolv_conf_path(c));
    if (servers)
        reopen_channel(c);
    return hosts || servers;
}

struct resolver_channel *resolver_channel_create(struct loop *loop,
                                                 const struct resolver_options *options)
{
    struct resolver_channel *c = mem_alloc(sizeof(*c));
    c->loop = loop;
    c->options = *options;
    ilist_init(&c->sockets);
    timeout_init(&c->timer, loop, on_timer);
    c->files_checked_ms = loop_now_ms(loop);
    (void)read_stamp(hosts_path(), &c->stamps[FILE_HOSTS]);
    (void)read_stamp(resolv_conf_path(c), &c->stamps[FILE_RESOLV_CONF]);
    if (ares_library_init(ARES_LIB_INIT_ALL) != ARES_SUCCESS || !open_channel(c, false, &c->ares) ||
        (has_domains(c) && !open_channel(c, true, &c->scoped)))
        abort();
    return c;
}

void resolver_channel_destroy(struct resolver_channel *c)
{
    if (c->scoped != NULL)
        ares_destroy(c->scoped);
    c->scoped = NULL;
    ares_destroy(c->ares);
    ares_library_cleanup();
    assert(ilist_empty(&c->sockets));
    timeout_finish(&c->timer);
    free(c);
}

struct loop *resolver_channel_loop(const struct resolver_channel *c)
{
    return c->loop;
}
