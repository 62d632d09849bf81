/* A name gets a cache entry with its first query. The entry waits for c-ares (resolving), or holds
 * an answer or a failure until due_ms. Queries wait in the entry. A task delivers the results,
 * because c-ares may complete synchronously.
 *
 * c-ares sends the A and AAAA queries together, and completes when it has both answers. Some name
 * servers never answer AAAA queries. So when an answer is late, a separate A query runs in
 * parallel, and the first result wins. */
#include "io/resolver.h"

#include <ares.h>
#include <arpa/inet.h>
#include <assert.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/time.h>

#include "base/container.h"
#include "base/fair_pool.h"
#include "base/hmap.h"
#include "base/job_failures.h"
#include "base/log.h"
#include "base/mem.h"
#include "base/time_units.h"
#include "io/loop.h"
#include "io/poller.h"
#include "io/timeout.h"

enum {
    TTL_MIN_MS = 1000,
    STALE_MS = 30000, /* how long an expired answer is served during its refresh */
    TRIES = 2,
    NAME_MAX_LEN = 255,
    POLL_MS = 100, /* maximum interval of c-ares timeout processing while queries are pending */
    V4_FALLBACK_MS = 40, /* delay before the separate A query; about 50 ms with its round trip */
    FILE_CHECK_MS =
        1000, /* minimum interval between checks of the system files, which lookups trigger */
};

const char resolver_busy[] = "too many names are being resolved";

struct resolver_entry {
    struct hmap_node node;
    struct ilist_node completed; /* in resolver.completed: its queries await delivery */
    struct resolver *resolver;
    struct fair_pool_item share;
    struct ilist queries;
    bool resolving;
    bool resolving_v4;
    bool has_v4;     /* the A query was answered while the combined query is pending */
    bool delivering; /* callbacks of its queries are running */
    struct timeout fallback_timer;
    bool has_answer;
    bool is_gone;    /* since the last answer, a name server has denied that it has addresses */
    uint64_t due_ms; /* expiry of the answer or the failure */
    uint64_t answered_ms;
    const char *error; /* of the last query; NULL if it succeeded */
    struct resolver_answer answer;
    uint32_t next; /* rotation index for the next answer */
    char name[];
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
    struct resolver *resolver;
    struct poller *poller;
    ares_socket_t fd;
};

struct resolver {
    struct loop *loop;
    struct resolver_options options;
    ares_channel channel;
    struct hmap names;
    struct fair_pool shares;
    struct ilist completed;
    struct ilist sockets;
    struct loop_task task;
    struct timeout timer;
    uint32_t resolving;
    bool closing;
    uint64_t files_checked_ms;
    struct file_stamp stamps[FILE_COUNT];
};

static void set_timer(struct resolver *r)
{
    struct timeval max_wait = {.tv_usec = POLL_MS * US_PER_MS};
    struct timeval tv;
    if (r->resolving == 0) {
        timeout_clear(&r->timer);
        return;
    }
    const struct timeval *wait = ares_timeout(r->channel, &max_wait, &tv);
    const uint64_t ms = (uint64_t)wait->tv_sec * MS_PER_S + (uint64_t)wait->tv_usec / US_PER_MS;
    timeout_set(&r->timer, ms + 1);
}

static void on_timer(struct timeout *t)
{
    struct resolver *r = container_of(t, struct resolver, timer);
    ares_process_fd(r->channel, ARES_SOCKET_BAD, ARES_SOCKET_BAD);
    set_timer(r);
}

static void on_poll(void *user, int events)
{
    const struct ares_watch *w = user;
    struct resolver *r = w->resolver;
    const ares_socket_t fd = w->fd;
    ares_process_fd(r->channel, (events & POLLER_READ) != 0 ? fd : ARES_SOCKET_BAD,
                    (events & POLLER_WRITE) != 0 ? fd : ARES_SOCKET_BAD);
    set_timer(r);
}

static void on_socket_state(void *data, ares_socket_t fd, int readable, int writable)
{
    struct resolver *r = data;
    struct ares_watch *w = NULL;
    ilist_for_each (n, &r->sockets) {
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
        w->resolver = r;
        w->fd = fd;
        w->poller = poller_create(r->loop, fd, on_poll, w);
        ilist_push(&r->sockets, &w->node);
    }
    poller_watch(w->poller, (readable ? POLLER_READ : 0) | (writable ? POLLER_WRITE : 0));
}

static void entry_destroy(struct resolver_entry *e)
{
    assert(!e->resolving && !e->resolving_v4 && ilist_empty(&e->queries));
    timeout_finish(&e->fallback_timer);
    hmap_remove(&e->resolver->names, &e->node);
    ilist_remove(&e->completed);
    fair_pool_remove(&e->share);
    free(e);
}

/* Copies the answer, rotating the addresses in the family of the first one. The others follow as a
 * fallback. */
static void copy_rotated(struct resolver_entry *e, struct resolver_answer *ret)
{
    const struct resolver_answer *a = &e->answer;
    uint32_t same = 1;
    assert(a->n > 0);
    while (same < a->n && a->v[same].any.sa_family == a->v[0].any.sa_family)
        same++;
    const uint32_t first = e->next++ % same;
    *ret = *a;
    for (uint32_t i = 0; i < same; i++)
        ret->v[i] = a->v[(first + i) % same];
}

/* Completes the waiting queries. Queries started by their callbacks wait for the next turn. */
static void deliver(struct resolver_entry *e)
{
    struct ilist now;
    struct ilist_node *n = NULL;
    ilist_init(&now);
    while ((n = ilist_pop(&e->queries)) != NULL)
        ilist_push(&now, n);
    e->delivering = true;
    while ((n = ilist_pop(&now)) != NULL) {
        struct resolver_query *q = container_of(n, struct resolver_query, node);
        struct resolver_answer answer;
        q->entry = NULL;
        if (e->has_answer) {
            copy_rotated(e, &answer);
            q->done(q, &answer, NULL);
        } else {
            q->done(q, NULL, q->is_rejected ? resolver_busy : e->error);
        }
    }
    e->delivering = false;
}

static void on_task(struct loop_task *t)
{
    struct resolver *r = container_of(t, struct resolver, task);
    struct ilist now;
    struct ilist_node *n = NULL;
    ilist_init(&now);
    while ((n = ilist_pop(&r->completed)) != NULL)
        ilist_push(&now, n);
    while ((n = ilist_pop(&now)) != NULL)
        deliver(container_of(n, struct resolver_entry, completed));
}

static void complete(struct resolver_entry *e)
{
    if (!ilist_linked(&e->completed))
        ilist_push(&e->resolver->completed, &e->completed);
    loop_schedule(e->resolver->loop, &e->resolver->task);
}

static void lower_ttl(uint64_t *ttl_ms, int seconds)
{
    const uint64_t ttl = seconds > 0 ? (uint64_t)seconds * MS_PER_S : 0;
    if (ttl < *ttl_ms)
        *ttl_ms = ttl;
}

/* Copies the addresses, and lowers *ttl_ms to the lowest TTL among them and their CNAMEs. Returns
 * false if there are none. */
static bool copy_addresses(const struct ares_addrinfo *info, struct resolver_answer *ret,
                           uint64_t *ttl_ms)
{
    ret->n = 0;
    for (const struct ares_addrinfo_cname *c = info->cnames; c != NULL; c = c->next)
        lower_ttl(ttl_ms, c->ttl);
    for (const struct ares_addrinfo_node *n = info->nodes; n != NULL; n = n->ai_next) {
        if (ret->n == RESOLVER_ADDRESSES_MAX || n->ai_addrlen > sizeof(ret->v[0]) ||
            (n->ai_family != AF_INET && n->ai_family != AF_INET6))
            continue;
        ret->v[ret->n] = (union resolver_address){0};
        memcpy(&ret->v[ret->n++], n->ai_addr, n->ai_addrlen);
        lower_ttl(ttl_ms, n->ai_ttl);
    }
    return ret->n > 0;
}

static bool cache_answer(struct resolver_entry *e, int status, struct ares_addrinfo *info)
{
    const struct resolver *r = e->resolver;
    struct resolver_answer answer = {0};
    uint64_t ttl = r->options.ttl_max_ms;
    const bool ok = status == ARES_SUCCESS && copy_addresses(info, &answer, &ttl);
    if (info != NULL)
        ares_freeaddrinfo(info);
    if (!ok)
        return false;
    e->answer = answer;
    e->has_answer = true;
    e->is_gone = false;
    e->error = NULL;
    e->answered_ms = loop_now_ms(r->loop);
    e->due_ms = e->answered_ms + (ttl > TTL_MIN_MS ? ttl : TTL_MIN_MS);
    return true;
}

static void start_query(struct resolver_entry *e);

static void on_answer(void *arg, int status, int timeouts, struct ares_addrinfo *info)
{
    (void)timeouts;
    struct resolver_entry *e = arg;
    struct resolver *r = e->resolver;
    e->resolving = false;
    r->resolving--;
    timeout_clear(&e->fallback_timer);
    if (status == ARES_EDESTRUCTION && !r->closing) {
        start_query(e); /* retry with the new name servers */
        return;
    }
    if (!cache_answer(e, status, info) && !e->has_v4) {
        e->error = ares_strerror(status == ARES_SUCCESS ? ARES_ENODATA : status);
        e->is_gone |= status == ARES_SUCCESS || status == ARES_ENODATA || status == ARES_ENOTFOUND;
        e->due_ms = loop_now_ms(r->loop) + r->options.negative_ms;
    }
    if (!r->closing)
        complete(e);
}

static void on_v4_answer(void *arg, int status, int timeouts, struct ares_addrinfo *info)
{
    (void)timeouts;
    struct resolver_entry *e = arg;
    struct resolver *r = e->resolver;
    e->resolving_v4 = false;
    r->resolving--;
    if (!e->resolving) {
        if (info != NULL)
            ares_freeaddrinfo(info);
        return;
    }
    e->has_v4 = cache_answer(e, status, info);
    if (e->has_v4 && !r->closing)
        complete(e);
}

static void query_family(struct resolver_entry *e, int family, ares_addrinfo_callback callback)
{
    struct resolver *r = e->resolver;
    const struct ares_addrinfo_hints hints = {
        .ai_family = family, .ai_socktype = SOCK_STREAM, .ai_flags = ARES_AI_ENVHOSTS};
    r->resolving++;
    ares_getaddrinfo(r->channel, e->name, NULL, &hints, callback, e);
    set_timer(r);
}

static void start_query(struct resolver_entry *e)
{
    e->resolving = true;
    e->has_v4 = false;
    timeout_set(&e->fallback_timer, V4_FALLBACK_MS);
    query_family(e, AF_UNSPEC, on_answer);
}

static void start_v4_query(struct resolver_entry *e)
{
    if (e->resolving_v4)
        return;
    e->resolving_v4 = true;
    query_family(e, AF_INET, on_v4_answer);
}

static void on_fallback_timer(struct timeout *t)
{
    struct resolver_entry *e = container_of(t, struct resolver_entry, fallback_timer);
    if (e->resolving)
        start_v4_query(e);
}

/* Refreshes an expired answer. */
static void refresh(struct resolver_entry *e)
{
    if (!e->resolving)
        start_query(e);
    else if (e->has_v4) /* the combined query may stay pending for seconds */
        start_v4_query(e);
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
static bool has_changed(struct resolver *r, int which, const char *path)
{
    struct file_stamp now;
    struct file_stamp *previous = &r->stamps[which];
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

static const char *resolv_conf_path(const struct resolver *r)
{
    return r->options.resolv_conf != NULL ? r->options.resolv_conf : "/etc/resolv.conf";
}

static bool open_channel(struct resolver *r, ares_channel *ret)
{
    const uint64_t timeout = r->options.timeout_ms;
    char *path = mem_strdup(resolv_conf_path(r));
    struct ares_options ares = {
        .timeout = (int)(timeout < INT32_MAX ? timeout : INT32_MAX),
        .tries = TRIES,
        .sock_state_cb = on_socket_state,
        .sock_state_cb_data = r,
        .resolvconf_path = path,
    };
    const int mask =
        ARES_OPT_TIMEOUTMS | ARES_OPT_TRIES | ARES_OPT_SOCK_STATE_CB | ARES_OPT_RESOLVCONF;
    const bool ok = ares_init_options(ret, &ares, mask) == ARES_SUCCESS;
    free(path);
    if (ok && r->options.servers != NULL &&
        ares_set_servers_ports_csv(*ret, r->options.servers) != ARES_SUCCESS) {
        ares_destroy(*ret);
        *ret = NULL;
        return false;
    }
    return ok;
}

/* on_answer() restarts the pending queries. */
static void reopen_channel(struct resolver *r)
{
    ares_channel old = r->channel;
    ares_channel new = NULL;
    const struct job_failures_subject subject = {.job = JOB_FAILURES_RESOLVER};
    if (!open_channel(r, &new)) {
        log_warn("resolver", "cannot load %s; keeping the previous name servers",
                 resolv_conf_path(r));
        job_failures_set(&subject, JOB_FAILURES_NO_RETRY,
                         "cannot load %s, so the previous name servers stay in use",
                         resolv_conf_path(r));
        return;
    }
    job_failures_clear(&subject);
    log_info("resolver", "%s has changed: using its name servers", resolv_conf_path(r));
    r->channel = new;
    ares_destroy(old);
}

/* A change expires all cache entries. */
static void check_system_files(struct resolver *r)
{
    const uint64_t now = loop_now_ms(r->loop);
    if (now - r->files_checked_ms < FILE_CHECK_MS)
        return;
    r->files_checked_ms = now;
    const bool hosts = has_changed(r, FILE_HOSTS, hosts_path());
    const bool servers = has_changed(r, FILE_RESOLV_CONF, resolv_conf_path(r));
    if (servers)
        reopen_channel(r);
    if (!hosts && !servers)
        return;
    hmap_for_each (n, &r->names) {
        struct resolver_entry *e = container_of(n, struct resolver_entry, node);
        if (e->due_ms > now)
            e->due_ms = now;
    }
}

/* Evicts a name without waiting queries from the largest tenant that holds at least `held` names.
 * Prefers an expired name. */
static bool evict(struct resolver *r, size_t held)
{
    const uint64_t now = loop_now_ms(r->loop);
    struct resolver_entry *victim = NULL;
    hmap_for_each (n, &r->names) {
        struct resolver_entry *e = container_of(n, struct resolver_entry, node);
        if (e->resolving || e->resolving_v4 || e->delivering || !ilist_empty(&e->queries) ||
            e->node.key.len == 0)
            continue;
        const size_t owner_held = fair_pool_owner_held(&e->share);
        if (owner_held < held || (owner_held == held && victim != NULL && victim->due_ms <= now))
            continue;
        victim = e;
        held = owner_held;
    }
    if (victim == NULL)
        return false;
    entry_destroy(victim);
    return true;
}

static struct resolver_entry *entry_create(struct resolver *r, struct str host)
{
    struct resolver_entry *e = mem_alloc(sizeof(*e) + host.len + 1);
    if (host.len > 0)
        memcpy(e->name, host.p, host.len);
    e->resolver = r;
    timeout_init(&e->fallback_timer, r->loop, on_fallback_timer);
    ilist_init(&e->queries);
    hmap_add(&r->names, &e->node, (struct str){e->name, host.len});
    return e;
}

/* Finds or creates the entry for a name. Returns NULL if the tenant is at its limit. */
static struct resolver_entry *find_or_add_entry(struct resolver *r, struct str host,
                                                struct str tenant)
{
    struct hmap_node *n = hmap_get(&r->names, host);
    if (n != NULL)
        return container_of(n, struct resolver_entry, node);
    while (!fair_pool_admits(&r->shares, tenant))
        if (!evict(r, fair_pool_held(&r->shares, tenant)))
            return NULL;
    struct resolver_entry *e = entry_create(r, host);
    fair_pool_add(&r->shares, &e->share, tenant, 1);
    return e;
}

bool resolver_is_address(struct str host, union resolver_address *ret)
{
    char text[INET6_ADDRSTRLEN + 1] = {0};
    union resolver_address a = {0};
    if (host.len == 0 || host.len >= sizeof(text))
        return false;
    memcpy(text, host.p, host.len);
    if (inet_pton(AF_INET, text, &a.in.sin_addr) == 1)
        a.in.sin_family = AF_INET;
    else if (inet_pton(AF_INET6, text, &a.in6.sin6_addr) == 1)
        a.in6.sin6_family = AF_INET6;
    else
        return false;
    *ret = a;
    return true;
}

/* RFC 6761 section 6.3: these names always resolve to the loopback address. */
static bool is_localhost(struct str host)
{
    const struct str name = STR("localhost");
    if (host.len > 0 && host.p[host.len - 1] == '.')
        host.len--;
    if (!str_ends_nocase(host, name))
        return false;
    return host.len == name.len || host.p[host.len - name.len - 1] == '.';
}

bool resolver_is_static(struct str host)
{
    union resolver_address address;
    return resolver_is_address(host, &address) || is_localhost(host);
}

/* Returns the entry for a name if it has an answer, or NULL. */
static struct resolver_entry *find_answered(struct resolver *r, struct str host)
{
    check_system_files(r);
    struct hmap_node *n = hmap_get(&r->names, host);
    if (n == NULL)
        return NULL;
    struct resolver_entry *e = container_of(n, struct resolver_entry, node);
    return e->has_answer ? e : NULL;
}

bool resolver_lookup(struct resolver *r, struct str host, struct resolver_answer *ret)
{
    if (resolver_is_address(host, &ret->v[0])) {
        ret->n = 1;
        return true;
    }
    if (is_localhost(host)) {
        *ret = (struct resolver_answer){.n = 2};
        ret->v[0].in =
            (struct sockaddr_in){.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
        ret->v[1].in6 =
            (struct sockaddr_in6){.sin6_family = AF_INET6, .sin6_addr = in6addr_loopback};
        return true;
    }
    struct resolver_entry *e = find_answered(r, host);
    if (e == NULL)
        return false;
    const uint64_t now = loop_now_ms(r->loop);
    if (now >= e->due_ms) {
        /* After a failed refresh, the previous answer stays usable until the next result. */
        if (e->error == NULL && now - e->due_ms > STALE_MS)
            return false;
        refresh(e);
    }
    copy_rotated(e, ret);
    return true;
}

bool resolver_lookup_stale(struct resolver *r, struct str host, struct resolver_answer *ret)
{
    struct resolver_entry *e = find_answered(r, host);
    if (e == NULL)
        return false;
    if (loop_now_ms(r->loop) >= e->due_ms)
        refresh(e);
    *ret = e->answer;
    return true;
}

void resolver_resolve(struct resolver *r, struct resolver_query *q, struct str host)
{
    assert(q->done != NULL && !ilist_linked(&q->node));
    const struct str none = {"", 0};
    check_system_files(r);
    struct resolver_entry *e =
        find_or_add_entry(r, host.len <= NAME_MAX_LEN ? host : none, q->tenant);
    q->is_rejected = e == NULL;
    if (e == NULL)
        e = find_or_add_entry(r, none, q->tenant);
    q->entry = e;
    ilist_push(&e->queries, &q->node);
    if (e->resolving && !e->has_v4)
        return;
    if (e->node.key.len == 0) {
        e->error = "the name is too long";
        complete(e);
        return;
    }
    const uint64_t now = loop_now_ms(r->loop);
    if ((e->has_answer || e->error != NULL) && now < e->due_ms)
        complete(e);
    else
        refresh(e);
}

void resolver_expire(struct resolver *r, struct str host)
{
    struct resolver_entry *e = find_answered(r, host);
    const uint64_t now = loop_now_ms(r->loop);
    if (e != NULL && e->error == NULL && now - e->answered_ms >= TTL_MIN_MS && e->due_ms > now)
        e->due_ms = now;
}

void resolver_cancel(struct resolver_query *q)
{
    ilist_remove(&q->node);
    q->entry = NULL;
}

uint64_t resolver_ttl_ms(const struct resolver *r, struct str host)
{
    struct hmap_node *n = hmap_get(&r->names, host);
    const uint64_t due_ms = n != NULL ? container_of(n, struct resolver_entry, node)->due_ms : 0;
    return due_ms > loop_now_ms(r->loop) ? due_ms - loop_now_ms(r->loop) : 0;
}

bool resolver_is_gone(const struct resolver *r, struct str host)
{
    struct hmap_node *n = hmap_get(&r->names, host);
    return n != NULL && container_of(n, struct resolver_entry, node)->is_gone;
}

/* Record queries. c-ares cannot cancel one query, so a canceled one lives until it completes. */

struct resolver_records {
    struct resolver *resolver;
    struct loop_task task;
    void (*done)(void *user, const struct resolver_records_result *result); /* NULL: canceled */
    void *user;
    bool is_complete;
    struct resolver_records_result result;
};

static void records_destroy(struct resolver_records *q)
{
    loop_unschedule(&q->task);
    str_free(q->result.message);
    free(q);
}

static void on_records_task(struct loop_task *t)
{
    struct resolver_records *q = container_of(t, struct resolver_records, task);
    q->done(q->user, &q->result);
    records_destroy(q);
}

const char *resolver_error_code(const char *error)
{
    static const struct {
        int status;
        const char *code;
    } codes[] = {
        {ARES_ENOTFOUND, "ENOTFOUND"},       {ARES_ENODATA, "ENODATA"},
        {ARES_ETIMEOUT, "ETIMEOUT"},         {ARES_EREFUSED, "EREFUSED"},
        {ARES_ECONNREFUSED, "ECONNREFUSED"}, {ARES_EBADNAME, "EBADNAME"},
        {ARES_EBADRESP, "EBADRESP"},
    };
    for (size_t i = 0; i < ARRAY_LEN(codes); i++) {
        if (strcmp(error, ares_strerror(codes[i].status)) == 0)
            return codes[i].code;
    }
    return error == resolver_busy ? "EBUSY" : "ESERVFAIL";
}

/* NOLINTNEXTLINE(readability-non-const-parameter): the signature of ares_callback */
static void on_records_answer(void *arg, int status, int timeouts, unsigned char *message, int len)
{
    (void)timeouts;
    struct resolver_records *q = arg;
    q->resolver->resolving--;
    q->is_complete = true;
    if (q->done == NULL) {
        records_destroy(q);
        return;
    }
    if (status == ARES_SUCCESS)
        q->result.message = (struct str){mem_dup(message, (size_t)len), (size_t)len};
    else if (status == ARES_ENOTFOUND || status == ARES_ENODATA)
        q->result.status = RESOLVER_RECORDS_NONE;
    else
        q->result.status = RESOLVER_RECORDS_FAILED;
    /* Also for NONE, where it tells a missing name from missing records. */
    q->result.error = status != ARES_SUCCESS ? ares_strerror(status) : NULL;
    loop_schedule(q->resolver->loop, &q->task);
}

struct resolver_records *resolver_records_start(
    struct resolver *r, struct str name, uint16_t type,
    void (*done)(void *user, const struct resolver_records_result *result), void *user)
{
    enum { CLASS_IN = 1 };
    struct resolver_records *q = mem_alloc(sizeof(*q));
    *q = (struct resolver_records){
        .resolver = r, .task.run = on_records_task, .done = done, .user = user};
    char *text = mem_dup(name.p, name.len);
    check_system_files(r);
    r->resolving++;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations" /* c-ares 1.18 lacks the replacement */
    ares_query(r->channel, text, CLASS_IN, type, on_records_answer, q);
#pragma GCC diagnostic pop
    free(text);
    set_timer(r);
    return q;
}

void resolver_records_cancel(struct resolver_records *q)
{
    if (q != NULL && q->is_complete)
        records_destroy(q);
    else if (q != NULL)
        q->done = NULL;
}

bool resolver_address_equal(const union resolver_address *a, const union resolver_address *b)
{
    if (a->any.sa_family != b->any.sa_family)
        return false;
    if (a->any.sa_family == AF_INET)
        return a->in.sin_addr.s_addr == b->in.sin_addr.s_addr;
    return memcmp(&a->in6.sin6_addr, &b->in6.sin6_addr, sizeof(a->in6.sin6_addr)) == 0 &&
           a->in6.sin6_scope_id == b->in6.sin6_scope_id;
}

socklen_t resolver_address_size(const union resolver_address *a)
{
    return a->any.sa_family == AF_INET ? sizeof(a->in) : sizeof(a->in6);
}

void resolver_address_host(const union resolver_address *a, char ret[INET6_ADDRSTRLEN])
{
    const void *bytes = a->any.sa_family == AF_INET ? (const void *)&a->in.sin_addr
                                                    : (const void *)&a->in6.sin6_addr;
    if (inet_ntop(a->any.sa_family, bytes, ret, INET6_ADDRSTRLEN) == NULL)
        ret[0] = '\0';
}

void resolver_address_text(const union resolver_address *a, char ret[RESOLVER_TEXT_SIZE])
{
    char host[INET6_ADDRSTRLEN];
    resolver_address_host(a, host);
    const bool v4 = a->any.sa_family == AF_INET;
    (void)snprintf(ret, RESOLVER_TEXT_SIZE, v4 ? "%s:%u" : "[%s]:%u", host,
                   ntohs(v4 ? a->in.sin_port : a->in6.sin6_port));
}

struct resolver *resolver_create(struct loop *loop, const struct resolver_options *options)
{
    struct resolver *r = mem_alloc(sizeof(*r));
    assert(options->names_max > 0);
    r->loop = loop;
    r->options = *options;
    r->task.run = on_task;
    fair_pool_init(&r->shares, (size_t)2 * options->names_max);
    ilist_init(&r->completed);
    ilist_init(&r->sockets);
    timeout_init(&r->timer, loop, on_timer);

    r->files_checked_ms = loop_now_ms(loop);
    (void)read_stamp(hosts_path(), &r->stamps[FILE_HOSTS]);
    (void)read_stamp(resolv_conf_path(r), &r->stamps[FILE_RESOLV_CONF]);
    if (ares_library_init(ARES_LIB_INIT_ALL) != ARES_SUCCESS || !open_channel(r, &r->channel))
        abort();
    (void)entry_create(r, (struct str){"", 0}); /* shared by rejected and overlong names */
    return r;
}

void resolver_destroy(struct resolver *r)
{
    if (r == NULL)
        return;
    r->closing = true;
    ares_destroy(r->channel);
    ares_library_cleanup();
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&r->names)) != NULL)
        entry_destroy(container_of(n, struct resolver_entry, node));
    hmap_finish(&r->names);
    fair_pool_finish(&r->shares);
    assert(ilist_empty(&r->sockets));
    loop_unschedule(&r->task);
    timeout_finish(&r->timer);
    free(r);
}
