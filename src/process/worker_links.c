#include "process/worker_links.h"

#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>

#include "core/base/buf.h"
#include "core/base/fair_pool.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_limit.h"
#include "core/codec/json/json_scan.h"
#include "core/io/ipc.h"
#include "core/io/loop.h"
#include "core/io/poller.h"
#include "core/io/timeout.h"
#include "process/messages.h"
#include "state/store/store.h"

enum { LATE_MS = 500, CALLS_MAX = 4096, RECHECK_MS = 20, QUIET_MS = 10000 };
enum { RUNNER_LATE_MS = 5000 }; /* a worker that is silent for longer gets no MESSAGE_RUN */

/* A running worker loads a large change between requests, and gets this much more time for it. */
enum { RESOURCES_PER_MS = 5, LARGE_CHANGE_MIN = 100 };

/* A call's weight is the memory of its parsed arguments; the minimum caps calls at CALLS_MAX. */
enum { CALLS_MEMORY_MAX = 256 * 1024 * 1024, CALL_WEIGHT_MIN = CALLS_MEMORY_MAX / CALLS_MAX };

struct link {
    struct ilist_node node;
    struct worker_links *links;
    struct ipc *ipc;
    struct ilist calls; /* awaiting a reply */
    uint32_t slot;      /* the worker's slot */
    bool authenticated;
    bool paused;
    uint64_t last_type; /* the highest message type that the worker knows */
    uint64_t format;    /* the newest store format that it reads; 0: this version's */
    uint64_t applied;
};

struct worker_links_call {
    struct ilist_node node;
    struct fair_pool_item share;
    struct link *link;          /* NULL once the worker is gone */
    struct worker_links *links; /* NULL once the links are closed */
    uint64_t id;
};

struct waiter {
    struct ilist_node node;
    uint64_t revision;
    uint64_t due_ms;
    uint64_t running_due_ms; /* for a worker whose loop runs, if it is later */
    void (*done)(void *user);
    void *user;
};

struct worker_links {
    struct loop *loop;
    struct worker_links_options options;
    struct poller *poller;
    struct ilist all;
    struct link *by_slot[LAUNCH_SLOTS_MAX];
    struct ilist orphans; /* pending calls whose worker is gone */
    bool was_reset;       /* a connecting worker may have this revision of another state */
    struct ilist waiters; /* sorted by revision and by due_ms */
    struct timeout timer;
    uint64_t revision;
    uint64_t large_due_ms;   /* when the large changes so far must be confirmed */
    bool is_open;            /* until then, no worker can confirm */
    uint64_t quiet_until_ms; /* rate-limits warnings about lagging workers */
    uint32_t calls;
    uint32_t run_slot;             /* the slot that got the last MESSAGE_RUN */
    struct fair_pool shares;       /* the admitted calls, by namespace */
    void (*on_paused)(void *user); /* NULL: not requested, or already called */
    void *paused_user;
    struct buf certificate;  /* payload of MESSAGE_CERTIFICATE; empty: none */
    struct buf shared_state; /* payload of MESSAGE_SHARED_STATE; empty: none */
    struct buf settings;     /* payload of MESSAGE_SETTINGS; empty: none */
    int geoip;               /* the snapshot; -1: none */
    void (*on_geoip)(void *user, int fd);
    void *geoip_user;
};

static void check_waiters(struct worker_links *l);
static void check_paused(struct worker_links *l);

/* Returns the worker number that logs show for a slot. */
static uint32_t worker_of(const struct worker_links *l, uint32_t slot)
{
    return slot % l->options.launch->workers;
}

static void link_destroy(struct link *k)
{
    struct worker_links *l = k->links;
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&k->calls)) != NULL) {
        container_of(n, struct worker_links_call, node)->link = NULL;
        ilist_push(&l->orphans, n);
    }
    if (k->authenticated && l->by_slot[k->slot] == k)
        l->by_slot[k->slot] = NULL;
    ilist_remove(&k->node);
    ipc_close(k->ipc);
    free(k);
}

static void notify_worker_change(const struct worker_links *l)
{
    if (l->options.on_worker != NULL)
        l->options.on_worker(l->options.user);
}

static void on_link_closed(void *user, const char *text)
{
    struct link *k = user;
    struct worker_links *l = k->links;
    if (k->authenticated)
        log_debug("state", "the link to worker-%u ended: %s", worker_of(l, k->slot), text);
    const bool worker = k->authenticated;
    k->ipc = NULL;
    link_destroy(k);
    if (worker)
        notify_worker_change(l);
    check_waiters(l);
    check_paused(l);
}

static void send(struct link *k, enum message_type type, const struct buf *payload)
{
    ipc_send(k->ipc, (uint8_t)type, buf_str(payload));
}

/* A cluster may store a newer format while this node is away, as it is between two control
 * processes. An old worker then keeps its state: it would drop the routes that it cannot decode. */
static bool can_load(const struct link *k)
{
    struct store_read *read = NULL;
    if (k->format == 0 || k->format >= STORE_FORMAT)
        return true;
    const bool can = store_read_begin(k->links->options.store, &read, NULL) == ERR_OK &&
                     store_format(read) <= k->format;
    return store_read_end(read, NULL) == ERR_OK && can;
}

static void send_welcome(struct link *k)
{
    struct worker_links *l = k->links;
    struct buf b;
    buf_init(&b, 256);
    const bool must_load = (k->applied != l->revision || l->was_reset) && can_load(k);
    bool ok = ipc_write_u64(&b, MESSAGES_VERSION) && ipc_write_u64(&b, l->revision) &&
              ipc_write_u64(&b, must_load) && ipc_write_u64(&b, 0);
    if (ok)
        send(k, MESSAGE_WELCOME, &b);
    buf_finish(&b);
}

static void send_certificate(struct link *k)
{
    if (k->links->certificate.len > 0 && k->last_type >= MESSAGE_CERTIFICATE)
        send(k, MESSAGE_CERTIFICATE, &k->links->certificate);
}

static void send_shared_state(struct link *k)
{
    if (k->links->shared_state.len > 0 && k->last_type >= MESSAGE_SHARED_STATE)
        send(k, MESSAGE_SHARED_STATE, &k->links->shared_state);
}

static void send_settings(struct link *k)
{
    if (k->links->settings.len > 0 && k->last_type >= MESSAGE_SETTINGS)
        send(k, MESSAGE_SETTINGS, &k->links->settings);
}

static void send_geoip(struct link *k)
{
    if (k->links->geoip < 0 || k->last_type < MESSAGE_GEOIP)
        return;
    ipc_attach_descriptor(k->ipc, k->links->geoip);
    ipc_send(k->ipc, MESSAGE_GEOIP, STR(""));
}

static void receive_geoip(const struct link *k)
{
    const int fd = ipc_take_descriptor(k->ipc);
    if (fd >= 0 && k->links->on_geoip != NULL)
        k->links->on_geoip(k->links->geoip_user, fd);
    else if (fd >= 0)
        (void)close(fd);
}

static void on_hello(struct link *k, struct ipc_reader *r)
{
    struct worker_links *l = k->links;
    uint64_t version = ipc_read_u64(r);
    struct str token = ipc_read_bytes(r);
    uint64_t slot = ipc_read_u64(r);
    uint64_t applied = ipc_read_u64(r);
    if (r->bad || k->authenticated || version != MESSAGES_VERSION ||
        slot >= launch_slots(l->options.launch) ||
        !str_eq(token, str_of(l->options.launch->token))) {
        log_warn("state", "rejected a worker link: invalid handshake");
        link_destroy(k);
        return;
    }
    if (l->by_slot[slot] != NULL)
        link_destroy(l->by_slot[slot]);
    k->authenticated = true;
    k->slot = (uint32_t)slot;
    k->applied = applied;
    l->by_slot[slot] = k;
    k->last_type = r->rest.len > 0 ? ipc_read_u64(r) : MESSAGE_PAUSED;
    k->format =
        r->rest.len > 0 ? ipc_read_u64(r) : atomic_load(&l->options.scoreboard->worker_format);
    notify_worker_change(l);
    send_certificate(k); /* first, because the worker serves after the welcome */
    send_settings(k);
    send_shared_state(k);
    send_geoip(k);
    receive_geoip(k);
    send_welcome(k);
}

/* Larger arguments are rejected unparsed, with an error that names their limit. */
static size_t weight_of(struct str args)
{
    const size_t memory = json_scan_measure(args).memory;
    return memory > CALL_WEIGHT_MIN && memory <= (size_t)JSON_LIMIT_RESOURCE * JSON_LIMIT_FACTOR
               ? memory
               : CALL_WEIGHT_MIN;
}

static void on_call(struct link *k, struct ipc_reader *r)
{
    struct worker_links *l = k->links;
    uint64_t id = ipc_read_u64(r);
    uint64_t op = ipc_read_u64(r);
    struct str ns = ipc_read_bytes(r);
    struct str module = ipc_read_bytes(r);
    struct str args = ipc_read_bytes(r);
    if (r->bad) {
        link_destroy(k);
        return;
    }
    struct worker_links_call *call = mem_alloc(sizeof(*call));
    call->links = l;
    call->link = k;
    call->id = id;
    ilist_push(&k->calls, &call->node);
    l->calls++;
    const size_t weight = weight_of(args);
    if (!fair_pool_admits_with_reserve(&l->shares, ns, weight)) {
        worker_links_reply(call, ERR_UNAVAILABLE, STR("too many module writes are waiting"));
        return;
    }
    fair_pool_add(&l->shares, &call->share, ns, weight);
    l->options.on_call(l->options.user, call, op, ns, module, args);
}

static void on_link_message(void *user, uint8_t type, struct str payload)
{
    struct link *k = user;
    struct worker_links *l = k->links;
    struct ipc_reader r = {.rest = payload};
    if (type == MESSAGE_HELLO) {
        on_hello(k, &r);
    } else if (type == MESSAGE_APPLIED && k->authenticated) {
        k->applied = ipc_read_u64(&r);
        check_waiters(l);
    } else if (type == MESSAGE_CALL && k->authenticated) {
        on_call(k, &r);
    } else if (type == MESSAGE_PAUSED && k->authenticated) {
        k->paused = true;
        check_paused(l);
    } else {
        log_warn("state", "unexpected message %u on a worker link", type);
        link_destroy(k);
    }
}

static const struct ipc_events LINK_EVENTS = {on_link_message, on_link_closed};
static const struct ipc_options LINK_OPTIONS = {.frame_max = MESSAGES_FRAME_MAX,
                                                .backlog_max = MESSAGES_BACKLOG_MAX,
                                                .takes_descriptors = true};

static void on_acceptable(void *user, int events)
{
    (void)events;
    struct worker_links *l = user;
    int fd = ipc_accept(l->options.listen_fd);
    if (fd < 0)
        return;
    struct link *k = mem_alloc(sizeof(*k));
    k->links = l;
    ilist_init(&k->calls);
    ilist_push(&l->all, &k->node);
    k->ipc = ipc_create(l->loop, fd, &LINK_OPTIONS, &LINK_EVENTS, k);
    ipc_enable_coalescing(k->ipc);
}

/* Returns true if worker i may still serve requests from a state older than revision. A worker with
 * neither a heartbeat nor a loaded state serves nothing. One with a state but no heartbeat is being
 * replaced and is finishing its requests. */
static bool is_behind(const struct worker_links *l, uint32_t i, uint64_t revision)
{
    struct scoreboard_worker *page = &l->options.scoreboard->worker[i];
    if (atomic_load(&page->applied) >= revision || atomic_load(&page->required) >= revision)
        return false;
    if (atomic_load(&page->heartbeat_ns) == 0 && atomic_load(&page->applied) == 0)
        return false;
    if (l->by_slot[i] != NULL)
        return l->by_slot[i]->applied < revision;
    if (scoreboard_alive(page, now_mono_ns(), LATE_MS * 1000000ull))
        return true;
    /* Dead or stopped, so do not wait. If it resumes, it must load this revision first. */
    scoreboard_require(page, revision);
    return false;
}

/* Returns true if worker i may take longer, because it serves requests while it loads. */
static bool has_more_time(const struct worker_links *l, uint32_t i, const struct waiter *w)
{
    return l->is_open && loop_now_ms(l->loop) < w->running_due_ms && l->by_slot[i] != NULL &&
           scoreboard_alive(&l->options.scoreboard->worker[i], now_mono_ns(),
                            l->options.confirm_ms * NS_PER_MS);
}

static void skip_laggards(struct worker_links *l, const struct waiter *w)
{
    const uint64_t revision = w->revision;
    for (uint32_t i = 0; i < launch_slots(l->options.launch); i++) {
        if (!is_behind(l, i, revision) || has_more_time(l, i, w))
            continue;
        scoreboard_require(&l->options.scoreboard->worker[i], revision);
        if (!l->is_open || loop_now_ms(l->loop) < l->quiet_until_ms)
            continue;
        l->quiet_until_ms = loop_now_ms(l->loop) + QUIET_MS;
        log_warn("state",
                 "worker-%u has not confirmed revision %" PRIu64
                 " in time: it serves no requests until it does",
                 worker_of(l, i), revision);
    }
}

static bool is_served(struct worker_links *l, const struct waiter *w)
{
    if (!l->is_open || loop_now_ms(l->loop) >= w->due_ms)
        skip_laggards(l, w);
    for (uint32_t i = 0; i < launch_slots(l->options.launch); i++) {
        if (is_behind(l, i, w->revision))
            return false;
    }
    return true;
}

static void check_waiters(struct worker_links *l)
{
    while (!ilist_empty(&l->waiters)) {
        struct waiter *w = container_of(l->waiters.head.next, struct waiter, node);
        if (!is_served(l, w)) {
            /* Poll, because a worker may die or reload by itself without sending a message. */
            uint64_t now = loop_now_ms(l->loop);
            uint64_t left = w->due_ms > now ? w->due_ms - now : RECHECK_MS;
            timeout_set(&l->timer, left < RECHECK_MS ? left : RECHECK_MS);
            return;
        }
        ilist_remove(&w->node);
        w->done(w->user);
        free(w);
    }
    timeout_clear(&l->timer);
}

static void on_timer(struct timeout *t)
{
    check_waiters(container_of(t, struct worker_links, timer));
}

struct worker_links *worker_links_create(struct loop *loop,
                                         const struct worker_links_options *options)
{
    struct worker_links *l = mem_alloc(sizeof(*l));
    l->loop = loop;
    l->options = *options;
    l->geoip = -1;
    ilist_init(&l->all);
    ilist_init(&l->orphans);
    fair_pool_init(&l->shares, CALLS_MEMORY_MAX);
    ilist_init(&l->waiters);
    buf_init(&l->certificate, MESSAGES_FRAME_MAX);
    buf_init(&l->shared_state, MESSAGES_FRAME_MAX);
    buf_init(&l->settings, MESSAGES_FRAME_MAX);
    timeout_init(&l->timer, loop, on_timer);
    l->poller = poller_create(loop, options->listen_fd, on_acceptable, l);
    return l;
}

void worker_links_open(struct worker_links *l, uint64_t revision)
{
    l->revision = revision;
    l->is_open = true;
    poller_watch(l->poller, POLLER_READ);
}

void worker_links_close(struct worker_links *l)
{
    if (l == NULL)
        return;
    ilist_for_each_safe (n, tmp, &l->all)
        link_destroy(container_of(n, struct link, node));
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&l->waiters)) != NULL) {
        struct waiter *w = container_of(n, struct waiter, node);
        w->done(w->user);
        free(w);
    }
    while ((n = ilist_pop(&l->orphans)) != NULL)
        container_of(n, struct worker_links_call, node)->links = NULL;
    fair_pool_finish(&l->shares);
    buf_finish(&l->certificate);
    buf_finish(&l->shared_state);
    buf_finish(&l->settings);
    if (l->geoip >= 0)
        (void)close(l->geoip);
    timeout_finish(&l->timer);
    poller_destroy(l->poller);
    free(l);
}

static bool write_state(struct buf *b, const struct engine_applied *applied)
{
    bool ok = ipc_write_u64(b, applied->revision) && ipc_write_u64(b, applied->reset) &&
              ipc_write_u64(b, applied->key_count);
    for (size_t i = 0; ok && i < applied->key_count; i++)
        ok = ipc_write_u64(b, applied->keys[i].table) && ipc_write_bytes(b, applied->keys[i].key);
    return ok;
}

static void allow_time_for(struct worker_links *l, const struct engine_applied *applied)
{
    const uint64_t earliest = loop_now_ms(l->loop) + l->options.confirm_ms;
    size_t resources = 0;
    for (size_t i = 0; i < applied->key_count; i++)
        resources += applied->keys[i].table == STORE_RESOURCES;
    const uint64_t due_ms = earliest + resources / RESOURCES_PER_MS;
    if (resources >= LARGE_CHANGE_MIN && due_ms > l->large_due_ms)
        l->large_due_ms = due_ms;
}

void worker_links_publish(struct worker_links *l, const struct engine_applied *applied)
{
    allow_time_for(l, applied);
    l->was_reset = l->was_reset || applied->reset;
    /* The state of a newly joined cluster may have a lower revision than this server had. */
    for (uint32_t i = 0; applied->reset && i < launch_slots(l->options.launch); i++) {
        struct scoreboard_worker *page = &l->options.scoreboard->worker[i];
        if (atomic_load(&page->required) > applied->revision)
            atomic_store(&page->required, applied->revision);
    }
    l->revision = applied->revision;
    atomic_store(&l->options.scoreboard->revision, applied->revision);
    struct buf b;
    buf_init(&b, MESSAGES_FRAME_MAX);
    struct engine_applied all = {.revision = applied->revision, .reset = true};
    if (!write_state(&b, applied)) {
        buf_clear(&b);
        (void)write_state(&b, &all);
    }
    for (uint32_t i = 0; i < launch_slots(l->options.launch); i++) {
        if (l->by_slot[i] != NULL && can_load(l->by_slot[i]))
            send(l->by_slot[i], MESSAGE_STATE, &b);
    }
    buf_finish(&b);
}

void worker_links_set_certificate(struct worker_links *l, struct str cert, struct str key)
{
    buf_clear(&l->certificate);
    if (!ipc_write_bytes(&l->certificate, cert) || !ipc_write_bytes(&l->certificate, key))
        buf_clear(&l->certificate);
    for (uint32_t i = 0; i < launch_slots(l->options.launch); i++) {
        if (l->by_slot[i] != NULL)
            send_certificate(l->by_slot[i]);
    }
}

static bool write_strings(struct buf *b, const struct model_strings *list)
{
    bool ok = ipc_write_u64(b, list->n);
    for (size_t i = 0; ok && i < list->n; i++)
        ok = ipc_write_bytes(b, str_of(list->v[i]));
    return ok;
}

/* If they do not fit into a message, no worker confirms them, so the supervisor replaces all. */
void worker_links_set_settings(struct worker_links *l, const struct model_strings *https_hosts,
                               unsigned ambiguity_options, const struct model_strings *unix_sockets)
{
    struct buf before = l->settings;
    struct buf *b = &l->settings;
    buf_init(b, MESSAGES_FRAME_MAX);
    if (!ipc_write_u64(b, (uint64_t)getpid()) || !write_strings(b, https_hosts) ||
        !ipc_write_u64(b, ambiguity_options) || !write_strings(b, unix_sockets))
        buf_clear(b);
    const bool differs = !str_eq(buf_str(b), buf_str(&before));
    buf_finish(&before);
    for (uint32_t i = 0; differs && i < launch_slots(l->options.launch); i++) {
        atomic_store(&l->options.scoreboard->worker[i].settings_from, 0);
        if (l->by_slot[i] != NULL)
            send_settings(l->by_slot[i]);
    }
}

static bool write_shared_state(struct buf *b, bool is_available,
                               const struct model_strings *withheld)
{
    buf_clear(b);
    return ipc_write_u64(b, is_available) && write_strings(b, withheld);
}

void worker_links_set_shared_state(struct worker_links *l, bool is_available,
                                   const struct model_strings *withheld)
{
    if (!write_shared_state(&l->shared_state, is_available, withheld))
        (void)write_shared_state(&l->shared_state, false, &(struct model_strings){0});
    for (uint32_t i = 0; i < launch_slots(l->options.launch); i++) {
        if (l->by_slot[i] != NULL)
            send_shared_state(l->by_slot[i]);
    }
}

void worker_links_set_geoip(struct worker_links *l, int fd)
{
    if (l->geoip >= 0)
        (void)close(l->geoip);
    l->geoip = fd;
    for (uint32_t i = 0; i < launch_slots(l->options.launch); i++) {
        if (l->by_slot[i] != NULL)
            send_geoip(l->by_slot[i]);
    }
}

void worker_links_watch_geoip(struct worker_links *l, void (*fn)(void *user, int fd), void *user)
{
    l->on_geoip = fn;
    l->geoip_user = user;
}

void worker_links_announce_endpoints(struct worker_links *l, struct str ns, struct str service)
{
    struct buf b;
    buf_init(&b, MESSAGES_FRAME_MAX);
    const bool ok = ipc_write_bytes(&b, ns) && ipc_write_bytes(&b, service);
    for (uint32_t i = 0; ok && i < launch_slots(l->options.launch); i++) {
        if (l->by_slot[i] != NULL && l->by_slot[i]->last_type >= MESSAGE_ENDPOINTS)
            send(l->by_slot[i], MESSAGE_ENDPOINTS, &b);
    }
    buf_finish(&b);
}

void worker_links_request_samples(struct worker_links *l)
{
    for (uint32_t i = 0; i < launch_slots(l->options.launch); i++) {
        if (l->by_slot[i] != NULL && l->by_slot[i]->last_type >= MESSAGE_SAMPLE)
            ipc_send(l->by_slot[i]->ipc, MESSAGE_SAMPLE, STR(""));
    }
}

static struct link *next_runner(const struct worker_links *l)
{
    const uint32_t slots = launch_slots(l->options.launch);
    for (uint32_t i = 1; i <= slots; i++) {
        struct link *k = l->by_slot[(l->run_slot + i) % slots];
        if (k == NULL || k->paused || k->last_type < MESSAGE_RUN)
            continue;
        struct scoreboard_worker *page = &l->options.scoreboard->worker[k->slot];
        if (atomic_load(&page->serves) != 0 &&
            scoreboard_alive(page, now_mono_ns(), RUNNER_LATE_MS * 1000000ull))
            return k;
    }
    return NULL;
}

bool worker_links_can_run(const struct worker_links *l)
{
    return next_runner(l) != NULL;
}

bool worker_links_run(struct worker_links *l, struct str json)
{
    struct link *k = next_runner(l);
    struct buf b;
    buf_init(&b, MESSAGES_FRAME_MAX);
    const bool ok = k != NULL && ipc_write_bytes(&b, json);
    if (ok) {
        l->run_slot = k->slot;
        send(k, MESSAGE_RUN, &b);
    }
    buf_finish(&b);
    return ok;
}

void worker_links_when_served(struct worker_links *l, uint64_t revision, void (*done)(void *user),
                              void *user)
{
    struct waiter *w = mem_alloc(sizeof(*w));
    w->revision = revision;
    w->due_ms = loop_now_ms(l->loop) + l->options.confirm_ms;
    w->running_due_ms = l->large_due_ms;
    w->done = done;
    w->user = user;
    ilist_push(&l->waiters, &w->node);
    check_waiters(l);
}

/* Links without a completed handshake cannot have calls and are ignored. */
static void check_paused(struct worker_links *l)
{
    if (l->on_paused == NULL || l->calls > 0)
        return;
    ilist_for_each (n, &l->all) {
        const struct link *k = container_of(n, struct link, node);
        if (k->authenticated && !k->paused)
            return;
    }
    void (*done)(void *user) = l->on_paused;
    l->on_paused = NULL;
    done(l->paused_user);
}

void worker_links_pause(struct worker_links *l, void (*done)(void *user), void *user)
{
    struct buf empty;
    buf_init(&empty, 1);
    l->on_paused = done;
    l->paused_user = user;
    poller_watch(l->poller, 0);
    ilist_for_each (n, &l->all) {
        struct link *k = container_of(n, struct link, node);
        if (k->authenticated)
            send(k, MESSAGE_PAUSE, &empty);
    }
    buf_finish(&empty);
    check_paused(l);
}

void worker_links_reply(struct worker_links_call *call, enum err_code code, struct str text)
{
    if (call->link != NULL) {
        struct buf b;
        buf_init(&b, MESSAGES_FRAME_MAX);
        bool ok =
            ipc_write_u64(&b, call->id) && ipc_write_u64(&b, code) && ipc_write_bytes(&b, text);
        if (!ok) {
            buf_clear(&b);
            ok = ipc_write_u64(&b, call->id) && ipc_write_u64(&b, ERR_TOO_LARGE) &&
                 ipc_write_bytes(&b, STR("the response is too large"));
        }
        if (ok)
            send(call->link, MESSAGE_REPLY, &b);
        buf_finish(&b);
    }
    ilist_remove(&call->node);
    fair_pool_remove(&call->share);
    struct worker_links *l = call->links;
    free(call);
    if (l == NULL)
        return;
    l->calls--;
    check_paused(l);
}
