#include "programs/server/supervisor/process_slot.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/backoff.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/log_tap.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/io/child.h"
#include "core/io/loop.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_counts.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_inboxes.h"
#include "core/shm/node_segment.h"
#include "process/port_channel.h"
#include "programs/server/supervisor/crash_log.h"
#include "programs/server/worker/worker.h"

enum {
    LATE_MS = 500, /* CPU time is measured once the heartbeat is this old */
    BLOCKED_S = 30,
    REPORT_S = 5, /* for the crash report of a blocked process */
    CRASH_WINDOW_MS = 10000,
    BACKOFF_FIRST_MS = 250,
    BACKOFF_MAX_MS = 5000,
    /* limits.drain_timeout_ms is for workers. A short one would lose admin requests and module
     * writes, and a long one would let one admin client hold up the next control process. */
    CONTROL_DRAIN_MS = 30000,
};

static void on_restart(struct timeout *t)
{
    process_slot_start(container_of(t, struct process_slot, restart));
}

static uint64_t drain_ms(const struct process_slot *k)
{
    return k->role == LAUNCH_CONTROL ? CONTROL_DRAIN_MS : k->shared->drain_ms;
}

static void abort_draining(struct process_slot_process *p, uint64_t after_ms, const char *why)
{
    const struct process_slot *k = p->owner;
    log_warn("server",
             "%s (process %d) was replaced %" PRIu64 " ms ago%s: closing its remaining connections",
             k->name, (int)child_pid(p->child), after_ms, why);
    p->is_aborting = true;
    child_signal(p->child, k->role == LAUNCH_WORKER ? WORKER_SIGNAL_ABORT : SIGKILL);
    timeout_set(&p->grace, WORKER_ABORT_MS);
}

static void on_drain_timeout(struct timeout *t)
{
    struct process_slot_process *p = container_of(t, struct process_slot_process, grace);
    if (p->is_aborting)
        child_signal(p->child, SIGKILL);
    else
        abort_draining(p, p->drain_ms, "");
}

/* Returns the end of a sentence that names what waits for the draining process. */
static const char *waiting_for(const struct process_slot_process *p)
{
    const struct process_slot_shared *s = p->owner->shared;
    if (p->is_adopted && atomic_load(&s->scoreboard->worker_format) != 0)
        return "; resources with fields of the new version wait for it";
    return !p->is_adopted && p->keys != s->keys ? "; a new encryption key waits for it" : "";
}

static void on_streams_timeout(struct timeout *t)
{
    const struct process_slot_process *p = container_of(t, struct process_slot_process, streams);
    const struct process_slot *k = p->owner;
    const uint64_t drained_ms = loop_now_ms(k->shared->loop) - p->replaced_ms;
    if (p->is_aborting || drained_ms >= p->drain_ms)
        return;
    log_info(
        "server",
        "%s (process %d) still drains, for at most %" PRIu64 " s more (limits.drain_timeout_ms)%s",
        k->name, (int)child_pid(p->child), (p->drain_ms - drained_ms) / MS_PER_S, waiting_for(p));
    if (k->shared->ends_streams && !p->is_released)
        child_signal(p->child, WORKER_SIGNAL_END_STREAMS);
}

struct process_slot_process *process_slot_each(const struct process_slot *k,
                                               const struct process_slot_process *p)
{
    if (p == NULL && k->now != NULL)
        return k->now;
    if ((p == NULL || p == k->now) && k->next != NULL)
        return k->next;
    return p == NULL || p == k->now || p == k->next ? k->old : p->older;
}

void process_slot_init(struct process_slot *k, struct process_slot_shared *shared,
                       enum launch_role role, uint32_t index)
{
    *k = (struct process_slot){.shared = shared, .role = role, .index = index};
    if (role == LAUNCH_CONTROL)
        (void)snprintf(k->name, sizeof(k->name), "control");
    else
        (void)snprintf(k->name, sizeof(k->name), "worker-%u", index);
    timeout_init(&k->restart, shared->loop, on_restart);
}

void process_slot_finish(struct process_slot *k)
{
    timeout_finish(&k->restart);
}

/* Returns the restart delay: 0 unless the process has died too often recently. */
static uint64_t next_delay(struct process_slot *k, uint64_t now)
{
    memmove(k->deaths + 1, k->deaths, sizeof(k->deaths) - sizeof(k->deaths[0]));
    k->deaths[0] = now;
    uint64_t oldest = k->deaths[PROCESS_SLOT_IMMEDIATE_RESTARTS];
    if (oldest == 0 || now - oldest > CRASH_WINDOW_MS) {
        k->backoff_ms = 0;
        return 0;
    }
    k->backoff_ms =
        k->backoff_ms == 0 ? BACKOFF_FIRST_MS : backoff_next(k->backoff_ms, BACKOFF_MAX_MS);
    return k->backoff_ms;
}

static void describe_exit(char how[64], int64_t status, int signum)
{
    if (signum != 0)
        (void)snprintf(how, 64, "signal %d (%s)", signum, strsignal(signum));
    else
        (void)snprintf(how, 64, "exit status %" PRId64, status);
}

static void log_death(const struct process_slot *k, int64_t status, int signum, uint64_t delay)
{
    char how[64];
    describe_exit(how, status, signum);
    if (delay > 0) {
        log_error("server", "%s ended with %s; restarting it in %" PRIu64 " ms", k->name, how,
                  delay);
    } else {
        log_error("server", "%s ended with %s; restarting it", k->name, how);
    }
}

/* Returns a worker's page, or NULL for the control process or a foreign page. */
static struct scoreboard_worker *page_of(const struct process_slot_process *p)
{
    if (p->owner->role != LAUNCH_WORKER || p->foreign_page)
        return NULL;
    return &p->owner->shared->scoreboard->worker[p->slot];
}

static void clear_page(const struct process_slot_process *p, bool died)
{
    struct scoreboard_worker *page = page_of(p);
    if (page == NULL)
        return;
    atomic_store(&page->heartbeat_ns, 0);
    atomic_store(&page->serves, 0);
    atomic_store(&page->applied, 0);
    atomic_store(&page->pid, 0);
    atomic_store(&page->settings_from, 0);
    if (died)
        atomic_fetch_add(&page->restarts, 1);
}

/* Resets the dead worker's in-flight counts now, because its slot may stay empty for long. */
static void reset_counts(const struct process_slot_process *p)
{
    struct node_segment *node = p->owner->shared->node;
    if (p->owner->role != LAUNCH_WORKER || node == NULL)
        return;
    node_counts_reset_worker(node_segment_counts(node), p->slot);
    node_series_reset_worker(node_segment_series(node), p->slot);
    node_inboxes_close(node_segment_inboxes(node), p->slot);
}

/* Records a worker's death for `dgate doctor`. */
static void record_death(const struct process_slot_process *p, int64_t status, int signum)
{
    struct node_segment *node = p->owner->shared->node;
    char how[64];
    char reason[160];
    const char *why = "";
    if (page_of(p) == NULL || node == NULL || (status == 0 && signum == 0))
        return;
    if (p->hung)
        why = ", because it hung (limits.hang_cpu_ms)";
    else if (p->aborted_ns != 0)
        why = ", because it was blocked";
    else if (signum == SIGKILL)
        why = ", which the kernel sends at the memory limit";
    describe_exit(how, status, signum);
    (void)snprintf(reason, sizeof(reason), "%s%s", how, why);
    node_failures_add_worker_death(node_segment_failures(node), str_of(reason));
}

/* Handles the exit of the slot's only current or replacement process. */
static void on_slot_empty(struct process_slot *k, int64_t status, int signum)
{
    struct process_slot_shared *s = k->shared;
    if (k->role == LAUNCH_CONTROL && signum == 0 && status == LAUNCH_EXIT_RESTART) {
        process_slot_start(k);
        return;
    }
    if (!s->on_empty(s->user, k, status, signum))
        return;
    uint64_t delay = next_delay(k, loop_now_ms(s->loop));
    log_death(k, status, signum, delay);
    if (k->role == LAUNCH_CONTROL)
        atomic_fetch_add(&s->scoreboard->control_restarts, 1);
    if (delay == 0)
        process_slot_start(k);
    else
        timeout_set(&k->restart, delay);
}

static void on_replaced_exit(struct process_slot *k, int64_t status, int signum)
{
    if (status != 0 || signum != 0) {
        char how[64];
        describe_exit(how, status, signum);
        log_warn("server", "%s, which was replaced, ended with %s", k->name, how);
    }
    if (k->role == LAUNCH_CONTROL)
        process_slot_start(k);
}

/* Logs a crash during shutdown. The signals that stop a process are expected then. */
static void log_shutdown_crash(const struct process_slot *k, int signum)
{
    char how[64];
    if (signum == 0 || signum == SIGKILL || signum == SIGTERM || signum == SIGINT ||
        signum == WORKER_SIGNAL_ABORT)
        return;
    describe_exit(how, 0, signum);
    log_error("server", "%s ended with %s", k->name, how);
}

/* Returns false if p was not draining. */
static bool end_draining(struct process_slot_process *p)
{
    struct process_slot_process **link = &p->owner->old;
    while (*link != NULL && *link != p)
        link = &(*link)->older;
    if (*link == NULL)
        return false;
    *link = p->older;
    timeout_finish(&p->grace);
    timeout_finish(&p->streams);
    return true;
}

static void on_child_exit(void *user, int64_t status, int signum)
{
    struct process_slot_process *p = user;
    struct process_slot *k = p->owner;
    bool stopping = k->shared->stopping;
    if (page_of(p) != NULL && k->shared->node != NULL)
        crash_log_write(node_segment_logs(k->shared->node), p->slot, page_of(p), signum, p->hung);
    clear_page(p, p == k->now && !stopping);
    reset_counts(p);
    if (p->channel >= 0)
        (void)close(p->channel);
    k->ended_generation = p->generation;
    if (p->is_adopted && k->role == LAUNCH_WORKER && --k->shared->adopted_workers == 0)
        atomic_store(&k->shared->scoreboard->worker_format, 0);
    if (end_draining(p)) {
        if (!stopping)
            on_replaced_exit(k, status, signum);
    } else if (p == k->next) {
        k->next = NULL;
        char how[64];
        describe_exit(how, status, signum);
        log_error("server", "%s ended with %s before it served: keeping the previous worker",
                  k->name, how);
    } else {
        k->now = k->next;
        k->next = NULL;
        if (!stopping && k->now == NULL) {
            record_death(p, status, signum);
            on_slot_empty(k, status, signum);
        }
    }
    free(p);
    if (stopping) {
        log_shutdown_crash(k, signum);
        k->shared->on_ended(k->shared->user);
    }
}

/* Returns the lowest scoreboard slot of this worker that none of its processes has, or the number
 * of slots or more. */
static uint32_t unused_slot(const struct process_slot *k)
{
    for (uint32_t slot = k->index;; slot += k->shared->workers) {
        const struct process_slot_process *p = process_slot_each(k, NULL);
        while (p != NULL && p->slot != slot)
            p = process_slot_each(k, p);
        if (p == NULL)
            return slot;
    }
}

bool process_slot_make_room(struct process_slot *k)
{
    if (unused_slot(k) < k->shared->scoreboard->slots)
        return true;
    struct process_slot_process *oldest = k->old;
    while (oldest != NULL && oldest->older != NULL)
        oldest = oldest->older;
    if (oldest == NULL || oldest->is_aborting)
        return false;
    const uint64_t drained_ms = loop_now_ms(k->shared->loop) - oldest->replaced_ms;
    if (drained_ms >= PROCESS_SLOT_DRAIN_MIN_MS)
        abort_draining(oldest, drained_ms, ", and no more workers may drain");
    return false;
}

static struct process_slot_process *spawn(struct process_slot *k)
{
    struct process_slot_shared *s = k->shared;
    struct process_slot_process *p = mem_alloc(sizeof(*p));
    *p = (struct process_slot_process){
        .owner = k, .slot = unused_slot(k), .generation = s->generation, .keys = s->keys};
    if (k->role == LAUNCH_WORKER && s->node != NULL)
        node_segment_use_worker(s->node, p->slot);
    const struct launch_child identity = {.role = k->role, .index = k->index, .slot = p->slot};
    char role[LAUNCH_ROLE_SIZE];
    const char *args[4];
    int fds[SOCKETS_MAX];
    launch_args(&identity, role, args);
    struct child_spec spec = {
        .program = LAUNCH_PROGRAM,
        .args = args,
        .fds = fds,
        .fd_count = sockets_for(s->sockets, k->role, fds),
        .on_exit = on_child_exit,
        .user = p,
    };
    char tap[sizeof(LOG_TAP_VARIABLE "=") + STR_DIGITS_MAX];
    char channel[sizeof(RELOAD_CHANNEL_VARIABLE "=") + STR_DIGITS_MAX];
    const char *env[3] = {NULL};
    size_t variables = 0;
    int pair[2] = {-1, -1};
    if (k->role == LAUNCH_CONTROL && log_tap_descriptor() >= 0) {
        (void)snprintf(tap, sizeof(tap), LOG_TAP_VARIABLE "=%zu", spec.fd_count);
        fds[spec.fd_count++] = log_tap_descriptor();
        env[variables++] = tap;
    }
    if (k->role == LAUNCH_CONTROL &&
        socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, pair) == 0) {
        (void)snprintf(channel, sizeof(channel), RELOAD_CHANNEL_VARIABLE "=%zu", spec.fd_count);
        fds[spec.fd_count++] = pair[1];
        env[variables++] = channel;
    }
    spec.env = variables > 0 ? env : NULL;
    p->channel = pair[0];
    struct err e = {0};
    const enum err_code rc = child_spawn(s->loop, &spec, &p->child, &e);
    if (pair[1] >= 0)
        (void)close(pair[1]);
    if (rc != ERR_OK) {
        if (p->channel >= 0)
            (void)close(p->channel);
        log_error("server", "%s: %s", k->name, e.msg);
        free(p);
        return NULL;
    }
    struct scoreboard_worker *page = page_of(p);
    if (page != NULL)
        atomic_store(&page->pid, child_pid(p->child));
    return p;
}

void process_slot_start(struct process_slot *k)
{
    if (k->shared->stopping)
        return;
    /* No control process has accepted these settings yet. */
    if (k->role == LAUNCH_CONTROL && k->ended_generation != k->shared->generation)
        atomic_store(&k->shared->scoreboard->control_ready, 0);
    k->now = spawn(k);
    if (k->now == NULL)
        timeout_set(&k->restart, BACKOFF_MAX_MS);
}

static void start_draining(struct process_slot *k, struct process_slot_process *p)
{
    p->older = k->old;
    k->old = p;
    p->replaced_ms = loop_now_ms(k->shared->loop);
    timeout_init(&p->grace, k->shared->loop, on_drain_timeout);
    timeout_init(&p->streams, k->shared->loop, on_streams_timeout);
    p->keeps_streams = k->shared->keeps_streams && process_slot_serves(p);
    p->drain_ms = drain_ms(k);
    timeout_set(&p->grace, p->drain_ms);
    if (k->role == LAUNCH_WORKER && !p->keeps_streams)
        timeout_set(&p->streams, PROCESS_SLOT_DRAIN_MIN_MS);
}

void process_slot_end_kept_streams(struct process_slot *k)
{
    for (struct process_slot_process *p = k->old; p != NULL; p = p->older) {
        if (!p->keeps_streams)
            continue;
        p->keeps_streams = false;
        timeout_set(&p->streams, PROCESS_SLOT_DRAIN_MIN_MS);
        child_signal(p->child, LAUNCH_SIGNAL_RETIRE);
    }
}

void process_slot_update_drains(struct process_slot *k)
{
    for (struct process_slot_process *p = k->old; p != NULL; p = p->older) {
        if (p->is_aborting || p->drain_ms == drain_ms(k))
            continue;
        const uint64_t drained_ms = loop_now_ms(k->shared->loop) - p->replaced_ms;
        p->drain_ms = drain_ms(k) > drained_ms ? drain_ms(k) : drained_ms;
        timeout_set(&p->grace, p->drain_ms - drained_ms);
    }
}

bool process_slot_drains_other_keys(const struct process_slot *k)
{
    for (const struct process_slot_process *p = k->old; p != NULL; p = p->older) {
        if (p->keys != k->shared->keys)
            return true;
    }
    return false;
}

enum reload_channel_reply process_slot_reload(struct process_slot *k)
{
    struct process_slot_process *p = k->now;
    uint8_t reply = 0;
    if (p == NULL || p->channel < 0)
        return RELOAD_CHANNEL_DECLINED;
    if (!p->is_reloading) {
        const int tap = log_tap_descriptor();
        const struct port_channel_fds fds = {
            .v = {k->shared->sockets->fds[LAUNCH_FD_SETTINGS], tap}, .n = tap >= 0 ? 2 : 1};
        p->is_reloading = port_channel_send(p->channel, "r", 1, &fds);
        return p->is_reloading ? RELOAD_CHANNEL_PENDING : RELOAD_CHANNEL_DECLINED;
    }
    const ssize_t n = recv(p->channel, &reply, 1, MSG_DONTWAIT);
    if (n < 0 && errno == EAGAIN)
        return RELOAD_CHANNEL_PENDING;
    p->is_reloading = false;
    return n == 1 ? (enum reload_channel_reply)reply : RELOAD_CHANNEL_DECLINED;
}

enum err_code process_slot_adopt(struct process_slot *k, const struct process_slot_process *p,
                                 pid_t pid, bool drains, struct err *e)
{
    struct process_slot_process *copy = mem_alloc(sizeof(*copy));
    *copy = *p;
    copy->owner = k;
    copy->is_adopted = true;
    copy->channel = -1;
    enum err_code rc = child_adopt(k->shared->loop, pid, on_child_exit, copy, &copy->child, e);
    if (rc != ERR_OK) {
        free(copy);
        return rc;
    }
    k->shared->adopted_workers += k->role == LAUNCH_WORKER;
    if (drains) {
        start_draining(k, copy);
        child_signal(copy->child, LAUNCH_SIGNAL_RETIRE); /* it may have kept its streams */
    } else {
        k->now = copy;
    }
    return ERR_OK;
}

static void retire(struct process_slot *k)
{
    struct process_slot_process *p = k->now;
    k->now = NULL;
    start_draining(k, p);
    child_signal(p->child, p->keeps_streams ? WORKER_SIGNAL_KEEP_STREAMS : LAUNCH_SIGNAL_RETIRE);
}

void process_slot_replace(struct process_slot *k)
{
    timeout_clear(&k->restart);
    if (k->role == LAUNCH_WORKER && k->now != NULL)
        k->next = spawn(k);
    else if (k->now != NULL)
        retire(k);
    else if (k->role == LAUNCH_WORKER || k->old == NULL)
        process_slot_start(k);
}

bool process_slot_serves(const struct process_slot_process *p)
{
    const struct scoreboard_worker *page = p != NULL ? page_of(p) : NULL;
    return page != NULL && atomic_load(&page->serves) != 0;
}

bool process_slot_follows(const struct process_slot *k, const struct process_slot *control)
{
    return process_slot_serves(k->now) && control->now != NULL &&
           atomic_load(&page_of(k->now)->settings_from) == child_pid(control->now->child);
}

bool process_slot_advance(struct process_slot *k)
{
    if (!process_slot_serves(k->next))
        return false;
    struct process_slot_process *next = k->next;
    k->next = NULL;
    if (k->now != NULL)
        retire(k);
    k->now = next;
    return true;
}

void process_slot_abort_replacement(struct process_slot *k)
{
    if (k->next != NULL)
        child_signal(k->next->child, SIGKILL);
}

void process_slot_signal(struct process_slot *k, int signum)
{
    for (const struct process_slot_process *p = NULL; (p = process_slot_each(k, p)) != NULL;)
        child_signal(p->child, signum);
}

size_t process_slot_running(const struct process_slot *k)
{
    size_t n = 0;
    for (const struct process_slot_process *p = NULL; (p = process_slot_each(k, p)) != NULL;)
        n++;
    return n;
}

/* Records a worker kill against the route's module circuit breaker. */
static void record_kill(const struct process_slot_shared *s,
                        const struct scoreboard_running *running)
{
    const struct node_breakers_target target = {running->program, str_of(running->route),
                                                str_of(running->module), s->backoff_ms};
    if (running->program == 0 || s->breakers == NULL ||
        !node_breakers_record_kill(s->breakers, &target, s->kills_max, s->kills_window_ms,
                                   (uint64_t)now_wall_ms()))
        return;
    log_error("server",
              "the modules of route %s are disabled: %u workers hung in module %s within %" PRIu64
              " s; see limits.module_backoff_ms for the next attempt",
              running->route, (unsigned)s->kills_max, running->module,
              s->kills_window_ms / MS_PER_S);
}

static void kill_hung(struct process_slot_process *p, struct scoreboard_worker *page)
{
    const struct process_slot *k = p->owner;
    struct scoreboard_running running;
    scoreboard_running_get(page, &running);
    if (!running.runs)
        log_error("server", "%s hangs: killing it", k->name);
    else
        log_error("server", "%s hangs in module function %s %s %s: killing it", k->name,
                  running.route, running.module, running.function);
    atomic_fetch_add(&page->kills, 1);
    if (running.runs)
        record_kill(k->shared, &running);
    p->hung = true;
    child_signal(p->child, SIGKILL);
}

static void watch_hang(struct process_slot_process *p, uint64_t now_ns)
{
    const struct process_slot *k = p->owner;
    struct scoreboard_worker *page = page_of(p);
    if (page == NULL || atomic_load(&page->heartbeat_ns) == 0 ||
        scoreboard_alive(page, now_ns, LATE_MS * 1000000ull)) {
        p->late_cpu_ns = 0;
        return;
    }
    uint64_t cpu = child_cpu_ns(child_pid(p->child));
    if (p->late_cpu_ns == 0) {
        p->late_cpu_ns = cpu;
        p->late_ns = now_ns;
        return;
    }
    /* The threads of the garbage collector use CPU time faster than time passes. */
    const uint64_t limit_ns = k->shared->hang_cpu_ms * 1000000u;
    if (cpu < p->late_cpu_ns || cpu - p->late_cpu_ns < limit_ns || now_ns - p->late_ns < limit_ns)
        return;
    kill_hung(p, page);
    p->late_cpu_ns = 0;
}

/* The main thread gets the signal, so that the crash report shows where it waits. */
static void abort_blocked(struct process_slot_process *p, uint64_t now_ns)
{
    const pid_t pid = child_pid(p->child);
    struct scoreboard_worker *page = page_of(p);
    log_error("server", "%s has been blocked for %d s: aborting it", p->owner->name, BLOCKED_S);
    if (page != NULL)
        atomic_fetch_add(&page->kills, 1);
    p->aborted_ns = now_ns;
    (void)tgkill(pid, pid, SIGABRT);
    child_signal(p->child, SIGCONT);
}

static void watch_block(struct process_slot_process *p, uint64_t now_ns)
{
    const struct scoreboard_worker *page = page_of(p);
    if (page != NULL && scoreboard_alive(page, now_ns, LATE_MS * (uint64_t)NS_PER_MS))
        return; /* saves reading /proc */
    if (block_watch_sample(&p->blocked, child_pid(p->child), now_ns) >= BLOCKED_S)
        abort_blocked(p, now_ns);
}

void process_slot_watch(struct process_slot *k, uint64_t now_ns)
{
    for (struct process_slot_process *p = NULL; (p = process_slot_each(k, p)) != NULL;) {
        if (p->aborted_ns == 0) {
            watch_hang(p, now_ns);
            watch_block(p, now_ns);
        } else if (now_ns - p->aborted_ns >= REPORT_S * (uint64_t)NS_PER_S) {
            child_signal(p->child, SIGKILL);
        }
    }
}

/* A sleeping worker has a heartbeat in the future, but may wake and hang at any time. */
uint64_t process_slot_watch_due_ns(const struct process_slot *k, uint64_t now_ns)
{
    const struct process_slot_process *p = k->now;
    if (p == NULL || k->next != NULL || k->old != NULL)
        return 0;
    if (k->role == LAUNCH_CONTROL)
        return p->blocked.sampled_ns + NS_PER_S;
    if (!process_slot_serves(p))
        return 0;
    const uint64_t heartbeat_ns = atomic_load(&page_of(p)->heartbeat_ns);
    return (heartbeat_ns < now_ns ? heartbeat_ns : now_ns) + LATE_MS * (uint64_t)NS_PER_MS;
}
