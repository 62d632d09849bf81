/* Startup: lock the storage directory, bind, create the launch settings and the scoreboard, start
 * the control process and the workers, wait until they are ready, then monitor them.
 *
 * SIGTERM or SIGINT: the workers drain first, since they may need the control process; then it
 * exits, then the supervisor. Processes left after the grace period are killed.
 *
 * Failures: a dead child is restarted (process_slot.h). If the control process exits before it was
 * ever ready, startup fails; later the workers keep serving without it. A worker that uses
 * hang_cpu_ms of CPU time without a heartbeat is killed, and so is a blocked child.
 *
 * SIGHUP reloads and SIGUSR2 upgrades (reconfigure.h). After an upgrade the new program starts in
 * the same process, and inherits the sockets, the storage lock and the children. */
#include "programs/server/supervisor/supervisor.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/offline.h"
#include "core/base/time_units.h"
#include "core/base/version.h"
#include "core/codec/json/json_access.h"
#include "core/io/child.h"
#include "core/io/loop.h"
#include "core/io/signals.h"
#include "core/shm/node_job_failures.h"
#include "core/shm/node_segment.h"
#include "process/launch_store.h"
#include "process/sandbox/sandbox.h"
#include "process/server_keys.h"
#include "process/storage_owner.h"
#include "programs/server/buffer_dir.h"
#include "programs/server/offline/offline_mode.h"
#include "programs/server/supervisor/config_reload.h"
#include "programs/server/supervisor/dev_mode.h"
#include "programs/server/supervisor/handover.h"
#include "programs/server/supervisor/memory_plan.h"
#include "programs/server/supervisor/port_broker.h"
#include "programs/server/supervisor/readiness.h"
#include "programs/server/supervisor/reconfigure.h"
#include "programs/server/supervisor/reload_requests.h"
#include "programs/server/supervisor/self_signed.h"
#include "programs/server/supervisor/systemd_notify.h"
#include "programs/server/supervisor/udp_ports.h"
#include "programs/server/supervisor/upgrade_check.h"
#include "programs/server/worker/worker.h"
#include "script/jsc/executable_memory.h"
#include "script/jsc/jsc_library.h"

enum {
    WATCH_MS = 50,
    START_WATCH_MS = 5,
    START_MAX_MS = 15 * 60 * 1000, /* a start that waits for its cluster may never end */
};

struct supervisor {
    struct loop *loop;
    struct launch launch; /* owns its config */
    struct storage_dir storage;
    char *storage_dir; /* storage.dir, for files */
    struct store_files files;
    struct sockets sockets;
    struct port_broker *ports; /* NULL while stopping */
    struct udp_ports *udp;
    struct scoreboard *scoreboard;
    struct node_segment *node;
    struct process_slot_shared shared;
    struct process_slot *process_slots; /* control, then the workers */
    size_t slot_count;
    struct reconfigure reconfigure;
    struct signals *signals[6];
    struct timeout watch;
    struct timeout grace;
    struct readiness *ready;         /* NULL: --ready cannot find this server */
    struct reload_requests *reloads; /* NULL: "dgate reload" cannot find it */
    uint64_t began_ms;
    bool announced;
    bool is_aborting;   /* the grace period has expired */
    bool reconfiguring; /* the service manager was sent RELOADING=1 */
    int status;
};

static void stop(struct supervisor *sv);

static size_t running(const struct supervisor *sv, enum launch_role role)
{
    size_t n = 0;
    for (size_t i = 0; i < sv->slot_count; i++)
        n += sv->process_slots[i].role == role ? process_slot_running(&sv->process_slots[i]) : 0;
    return n;
}

static void signal_all(struct supervisor *sv, enum launch_role role, int signum)
{
    for (size_t i = 0; i < sv->slot_count; i++) {
        if (sv->process_slots[i].role == role)
            process_slot_signal(&sv->process_slots[i], signum);
    }
}

/* Advances the shutdown: signals the control process again once no worker is left, and ends the
 * loop once it has exited. */
static void stop_next(struct supervisor *sv)
{
    if (running(sv, LAUNCH_WORKER) > 0)
        return;
    if (running(sv, LAUNCH_CONTROL) > 0)
        signal_all(sv, LAUNCH_CONTROL, SIGTERM);
    else
        loop_stop(sv->loop);
}

static void on_ended(void *user)
{
    stop_next(user);
}

/* Makes the control process report not ready; it keeps running until it sees no worker. Skipped
 * during an upgrade, because it cannot see the workers of another version. */
static void notify_control_of_stop(struct supervisor *sv)
{
    if (sv->reconfigure.upgraded_from == NULL && running(sv, LAUNCH_WORKER) > 0)
        signal_all(sv, LAUNCH_CONTROL, SIGTERM);
}

static void stop(struct supervisor *sv)
{
    if (sv->shared.stopping)
        return;
    sv->shared.stopping = true;
    systemd_notify_stopping("finishing what is in flight");
    notify_control_of_stop(sv);
    reconfigure_stop(&sv->reconfigure);
    reload_requests_destroy(sv->reloads);
    sv->reloads = NULL;
    port_broker_destroy(sv->ports);
    sv->ports = NULL;
    sockets_stop_listening(&sv->sockets);
    const struct config_limits *limits = &sv->launch.config->limits;
    if (limits->shutdown_delay_ms > 0 && sv->announced) {
        log_info("server", "not ready; accepting connections for another %" PRId64 " ms",
                 limits->shutdown_delay_ms);
    }
    timeout_set(&sv->grace, (uint64_t)(limits->shutdown_delay_ms + limits->shutdown_grace_ms));
    signal_all(sv, LAUNCH_WORKER, offline_is_on ? SIGKILL : SIGTERM);
    if (offline_is_on) /* nothing of it is kept */
        signal_all(sv, LAUNCH_CONTROL, SIGKILL);
    stop_next(sv);
}

static void kill_all(struct supervisor *sv)
{
    signal_all(sv, LAUNCH_WORKER, SIGKILL);
    signal_all(sv, LAUNCH_CONTROL, SIGKILL);
}

static void on_grace_timeout(struct timeout *t)
{
    struct supervisor *sv = container_of(t, struct supervisor, grace);
    if (sv->is_aborting) {
        kill_all(sv);
        return;
    }
    log_warn("server",
             "the grace period of %" PRId64 " ms has expired: aborting requests in flight",
             sv->launch.config->limits.shutdown_grace_ms);
    sv->is_aborting = true;
    signal_all(sv, LAUNCH_WORKER, WORKER_SIGNAL_ABORT);
    signal_all(sv, LAUNCH_CONTROL, SIGKILL);
    timeout_set(&sv->grace, WORKER_ABORT_MS);
}

static void on_stop_signal(void *user, int signum)
{
    struct supervisor *sv = user;
    if (sv->shared.stopping) {
        kill_all(sv);
        return;
    }
    log_info("server", "stopping (%s)", signum == SIGINT ? "SIGINT" : "SIGTERM");
    stop(sv);
}

static void on_reconfigure_signal(void *user, int signum)
{
    struct supervisor *sv = user;
    bool upgrade = signum == SIGUSR2;
    if (offline_is_on)
        return;
    if (sv->shared.stopping || !sv->announced) {
        log_warn("server", "%s is ignored: the server %s", upgrade ? "SIGUSR2" : "SIGHUP",
                 sv->shared.stopping ? "stops" : "is not ready yet");
        return;
    }
    sv->reconfiguring = true;
    systemd_notify_reloading(upgrade ? "upgrading the program" : "reloading the configuration");
    reconfigure_request(&sv->reconfigure, upgrade ? RECONFIGURE_UPGRADE : RECONFIGURE_RELOAD);
}

static void on_reopen_signal(void *user, int signum)
{
    struct supervisor *sv = user;
    (void)signum;
    if (sv->shared.stopping)
        return;
    log_info("server", "reopening the access log (SIGUSR1)");
    signal_all(sv, LAUNCH_WORKER, LAUNCH_SIGNAL_REOPEN);
}

static bool on_empty(void *user, struct process_slot *k, int64_t status, int signum)
{
    struct supervisor *sv = user;
    if (k->role != LAUNCH_CONTROL)
        return true;
    bool logged =
        signum == 0 && (status == LAUNCH_EXIT_BAD_CONFIG || status == LAUNCH_EXIT_NO_STATE);
    bool was_ready = atomic_load(&sv->scoreboard->control_ready) != 0;
    if (sv->announced && sv->reconfigure.rolling.active)
        return was_ready || !reconfigure_control_failed(&sv->reconfigure);
    if (sv->announced)
        return true;
    if (!logged)
        log_error("server", "control ended before it was ready (%s %" PRId64 ")",
                  signum != 0 ? "signal" : "exit status", signum != 0 ? signum : status);
    sv->status = EXIT_FAILURE;
    stop(sv);
    return false;
}

/* Writes a summary such as "proxy on 0.0.0.0:80, 4 workers". */
static void describe(const struct supervisor *sv, char *text, size_t size)
{
    const struct launch *l = &sv->launch;
    char *proxy = sockets_format("", &l->config->proxy.hosts, l->proxy_port);
    (void)snprintf(text, size, "proxy on %s, %u worker%s", proxy, l->workers,
                   l->workers == 1 ? "" : "s");
    free(proxy);
}

static void notify_ready(const struct supervisor *sv)
{
    char text[READINESS_TEXT_SIZE];
    describe(sv, text, sizeof(text));
    systemd_notify_ready(text);
}

/* Responds to --ready. During an upgrade the old workers keep serving, but may not be visible. */
static void describe_readiness(void *user, char text[READINESS_TEXT_SIZE])
{
    const struct supervisor *sv = user;
    const char *why = NULL;
    if (sv->shared.stopping)
        why = "the server stops";
    else if (!sv->announced)
        why = "the server starts";
    else if (atomic_load(&sv->scoreboard->is_store_damaged) != 0)
        why = "the store is damaged: dgate doctor says what to do";
    else if (scoreboard_count(sv->scoreboard, SCOREBOARD_UP) == 0 &&
             sv->reconfigure.upgraded_from == NULL)
        why = "no worker serves";
    else if (atomic_load(&sv->scoreboard->control_ready) == SCOREBOARD_EXCLUDED)
        why = "this node is not part of its cluster: dgate cluster says why";
    else if (atomic_load(&sv->scoreboard->control_ready) == SCOREBOARD_STALLED)
        why = "this node cannot apply its cluster's changes: dgate cluster says why";
    const int n = snprintf(text, READINESS_TEXT_SIZE, why != NULL ? "not ready: " : "ready: ");
    if (why != NULL)
        (void)snprintf(text + n, (size_t)(READINESS_TEXT_SIZE - n), "%s", why);
    else
        describe(sv, text + n, (size_t)(READINESS_TEXT_SIZE - n));
}

static void announce(struct supervisor *sv)
{
    if (sv->announced || atomic_load(&sv->scoreboard->control_ready) == 0)
        return;
    for (uint32_t i = 0; i < sv->launch.workers; i++) {
        if (atomic_load(&sv->scoreboard->worker[i].heartbeat_ns) == 0)
            return;
    }
    const struct config *c = sv->launch.config;
    sv->announced = true;
    char text[READINESS_TEXT_SIZE];
    describe(sv, text, sizeof(text));
    log_info("server", "ready: %s", text);
    char *secure = sockets_format("https://", &c->proxy.hosts, sv->launch.tls_port);
    char *admin_tls = sockets_format("https://", &c->admin.hosts, sv->launch.admin_tls_port);
    char *admin = sockets_format("http://", &c->admin.hosts, sv->launch.admin_port);
    char *health = sockets_format("http://", config_health_hosts(c), sv->launch.health_port);
    if (c->proxy.tls.enabled)
        log_info("server", "TLS on %s", secure);
    free(secure);
    if (c->admin.enabled)
        log_info("server", "admin API on %s", admin);
    if (c->admin.enabled && c->admin.tls.enabled)
        log_info("server", "admin API with TLS on %s", admin_tls);
    free(admin_tls);
    if (c->admin.health_port >= 0)
        log_info("server", "health port on %s", health);
    free(admin);
    free(health);
    if (c->test_server.enabled)
        log_info("server", "test server on http://%s:%" PRId64, c->test_server.host,
                 sv->launch.test_port);
    systemd_notify_ready(text);
    dev_mode_announce(&sv->launch);
}

/* The active key must not change while a process may lack the new one, or a reload may roll
 * back. */
static void publish_settled_keys(struct supervisor *sv)
{
    bool settled = !sv->reconfigure.rolling.active;
    for (size_t i = 0; settled && i < sv->slot_count; i++)
        settled = !process_slot_drains_other_keys(&sv->process_slots[i]);
    atomic_store(&sv->scoreboard->settled_keys, settled ? sv->shared.keys : 0);
}

/* Returns how long on_watch() has nothing to do, unless an event arrives. */
static uint64_t quiet_ms(const struct supervisor *sv)
{
    if (!sv->announced || sv->shared.stopping || sv->reconfiguring ||
        sv->reconfigure.rolling.active || !reconfigure_is_idle(&sv->reconfigure) ||
        !reload_requests_is_idle(sv->reloads))
        return 0;
    const uint64_t now = now_mono_ns();
    uint64_t due = systemd_notify_due_ns();
    for (size_t i = 0; i < sv->slot_count; i++) {
        const uint64_t slot_due = process_slot_watch_due_ns(&sv->process_slots[i], now);
        due = slot_due < due ? slot_due : due;
    }
    return due > now ? (due - now) / NS_PER_MS + 2 : 0; /* the loop's clock rounds down too */
}

/* Postpones on_watch() only while the loop blocks, so it follows any event within WATCH_MS. */
static void on_sleep(void *user, bool is_asleep)
{
    struct supervisor *sv = user;
    if (is_asleep) {
        const uint64_t ms = quiet_ms(sv);
        if (ms > WATCH_MS)
            timeout_move(&sv->watch, ms);
    } else if (sv->watch.due_ms > loop_now_ms(sv->loop) + WATCH_MS) {
        timeout_set(&sv->watch, WATCH_MS / 2);
    }
}

/* Returns true during a start, reload, upgrade or shutdown. Each has its own time limit. */
static bool needs_time(const struct supervisor *sv)
{
    if (sv->shared.stopping)
        return true;
    if (!sv->announced)
        return loop_now_ms(sv->loop) - sv->began_ms < START_MAX_MS;
    return !reconfigure_is_idle(&sv->reconfigure);
}

static void on_watch(struct timeout *t)
{
    struct supervisor *sv = container_of(t, struct supervisor, watch);
    announce(sv);
    uint64_t now = now_mono_ns();
    for (size_t i = 0; i < sv->slot_count; i++)
        process_slot_watch(&sv->process_slots[i], now);
    udp_ports_step(sv->udp,
                   now); /* a replacement gets new connections before the old one retires */
    if (!sv->shared.stopping)
        reconfigure_step(&sv->reconfigure);
    if (sv->announced)
        reload_requests_step(sv->reloads);
    publish_settled_keys(sv);
    if (sv->reconfiguring && !sv->shared.stopping && reconfigure_is_idle(&sv->reconfigure)) {
        sv->reconfiguring = false;
        notify_ready(sv);
    }
    systemd_notify_alive(now);
    if (needs_time(sv))
        systemd_notify_extend(now);
    child_reap_orphans();
    timeout_set(&sv->watch, sv->announced ? WATCH_MS : START_WATCH_MS);
    loop_observe_sleep(sv->loop, on_sleep, sv);
}

static void generate_token(char token[LAUNCH_TOKEN_SIZE])
{
    unsigned char bytes[(LAUNCH_TOKEN_SIZE - 1) / 2];
    if (getrandom(bytes, sizeof(bytes), 0) != (ssize_t)sizeof(bytes))
        abort();
    for (size_t i = 0; i < sizeof(bytes); i++)
        (void)snprintf(token + 2 * i, 3, "%02x", bytes[i]);
}

static bool create_node_segment(struct supervisor *sv, struct err *e)
{
    const struct config_limits *limits = &sv->launch.config->limits;
    struct node_segment_options node = {.workers = launch_slots(&sv->launch),
                                        .rate_buckets = (uint32_t)limits->node_rate_buckets,
                                        .counts = (uint32_t)limits->node_counts,
                                        .upstreams = (uint32_t)limits->node_upstreams,
                                        .cache_bytes = (uint64_t)limits->cache_bytes,
                                        .http_cache_bytes = (uint64_t)limits->http_cache_bytes,
                                        .breakers = (uint32_t)limits->node_switches,
                                        .series = (uint32_t)sv->launch.config->metrics.series_max};
    node.workers_used = sv->launch.workers;
    node.quotas = (uint32_t)limits->node_quotas;
    node.endpoints = (uint32_t)limits->node_endpoints;
    node.custom_series = (uint32_t)sv->launch.config->metrics.custom_series_max;
    return node_segment_create(&node, &sv->sockets.fds[LAUNCH_FD_NODE], &sv->node, e) == ERR_OK;
}

static bool create_scoreboard(struct supervisor *sv, struct err *e)
{
    if (scoreboard_create(sv->launch.workers, launch_slots(&sv->launch),
                          &sv->sockets.fds[LAUNCH_FD_SCOREBOARD], &sv->scoreboard, e) != ERR_OK)
        return false;
    atomic_store(&sv->scoreboard->started_ms, now_wall_ms());
    return true;
}

static bool open_ports(struct supervisor *sv, struct err *e)
{
    sv->udp = udp_ports_create(&sv->sockets, &sv->launch, e);
    if (sv->udp == NULL)
        return false;
    sv->ports = port_broker_create(sv->loop, &sv->sockets, sv->udp, &sv->launch, e);
    return sv->ports != NULL && sockets_open_wakeups(&sv->sockets, &sv->launch, e) == ERR_OK;
}

static bool hold_store(struct supervisor *sv, struct err *e)
{
    int *fds = sv->sockets.fds + SOCKETS_STORE;
    sv->launch.store_dir = sv->storage.path;
    sv->storage_dir = mem_strdup(sv->launch.config->storage_dir);
    sv->files = launch_store_files(&sv->launch, sv->storage_dir, fds);
    if (store_files_hold(&sv->files, e) != ERR_OK)
        return false;
    memcpy(fds, sv->files.fds, sizeof(sv->files.fds));
    sv->launch.store_files = &sv->files;
    storage_owner_claim(sv->launch.config);
    return true;
}

static bool prepare(struct supervisor *sv, struct err *e)
{
    struct launch *l = &sv->launch;
    if (access(LAUNCH_PROGRAM, X_OK) != 0) {
        (void)err_set(e, ERR_UNAVAILABLE, "cannot start child processes: /proc is not mounted");
        return false;
    }
    if (!executable_memory_allowed()) {
        log_warn("server", "executable memory is not allowed (systemd MemoryDenyWriteExecute=yes, "
                           "or SELinux): modules run without the JIT, about ten times slower");
    }
    l->workers = memory_plan_workers(l->config);
    l->extra_slots = launch_extra_slots(l->workers);
    memory_plan_fit(l->config, l->workers);
    memory_plan_log(l->config, l->workers);
    config_reload_fit_fd_limit(l->config, l->workers, NULL);
    if (sandbox_check(l->config, e) != ERR_OK ||
        storage_dir_acquire(l->config, &sv->storage, e) != ERR_OK ||
        offline_mode_copy_store(l->config, sv->storage.path, e) != ERR_OK || !hold_store(sv, e) ||
        buffer_dir_check(l->config, e) != ERR_OK || server_keys_check(l->config, l, e) != ERR_OK ||
        sockets_bind(&sv->sockets, l, e) != ERR_OK)
        return false;
    if (self_signed_fill(l->config, l->store_dir, e) != ERR_OK)
        return false;
    sv->sockets.fds[LAUNCH_FD_LOCK] = sv->storage.lock_fd;
    /* only the control process inherits it */
    (void)fcntl(sv->storage.lock_fd, F_SETFD, FD_CLOEXEC);
    generate_token(l->token);
    return create_scoreboard(sv, e) && create_node_segment(sv, e) && open_ports(sv, e) &&
           launch_write(l, &sv->sockets.fds[LAUNCH_FD_SETTINGS], e) == ERR_OK;
}

static void init_slots(struct supervisor *sv)
{
    sv->shared.sockets = &sv->sockets;
    sv->shared.scoreboard = sv->scoreboard;
    sv->shared.breakers = node_segment_breakers(sv->node);
    sv->shared.node = sv->node;
    node_job_failures_share(sv->node);
    sv->shared.workers = sv->launch.workers;
    sv->shared.generation = 1;
    reconfigure_apply(&sv->shared, sv->launch.config);
    sv->slot_count = 1 + sv->launch.workers;
    sv->process_slots = mem_calloc(sv->slot_count, sizeof(struct process_slot));
    for (size_t i = 0; i < sv->slot_count; i++)
        process_slot_init(&sv->process_slots[i], &sv->shared,
                          i == 0 ? LAUNCH_CONTROL : LAUNCH_WORKER, i == 0 ? 0 : (uint32_t)(i - 1));
    udp_ports_set_workers(sv->udp, sv->process_slots + 1);
    reconfigure_init(&sv->reconfigure, sv->process_slots, sv->slot_count);
}

/* Reuses the old program's scoreboard and shared memory if their layouts match; otherwise creates
 * new ones. */
static bool inherit_shared_memory(struct supervisor *sv, bool *foreign_scoreboard, struct err *e)
{
    int *fds = sv->sockets.fds;
    *foreign_scoreboard = scoreboard_map(fds[LAUNCH_FD_SCOREBOARD], launch_slots(&sv->launch),
                                         &sv->scoreboard, e) != ERR_OK;
    if (*foreign_scoreboard) {
        (void)close(fds[LAUNCH_FD_SCOREBOARD]);
        if (!create_scoreboard(sv, e))
            return false;
    }
    if (node_segment_map(fds[LAUNCH_FD_NODE], &sv->node, e) == ERR_OK)
        return true;
    (void)close(fds[LAUNCH_FD_NODE]);
    return create_node_segment(sv, e);
}

static void adopt(struct supervisor *sv, const struct handover *h, bool foreign_scoreboard)
{
    for (size_t i = 0; i < h->n; i++) {
        const struct handover_process *p = &h->v[i];
        size_t slot_index = p->identity.role == LAUNCH_CONTROL ? 0 : 1 + (size_t)p->identity.index;
        struct process_slot_process process = {.slot = p->identity.slot,
                                               .generation = sv->shared.generation,
                                               .foreign_page = foreign_scoreboard,
                                               .is_released = h->store_format < 17 /* UNTIL 0.4 */};
        struct err e = {0};
        if (slot_index >= sv->slot_count || p->identity.slot >= launch_slots(&sv->launch) ||
            process_slot_adopt(&sv->process_slots[slot_index], &process, p->pid, p->drains, &e) !=
                ERR_OK)
            log_warn("server", "cannot adopt a process of the previous version: %s", e.msg);
    }
}

static bool take_over_from(struct supervisor *sv, struct handover *h, struct err *e)
{
    bool foreign_scoreboard = false;
    if (launch_read(h->sockets.fds[LAUNCH_FD_SETTINGS], &sv->launch, e) != ERR_OK)
        return false;
    free(sv->launch.store_dir);
    sv->sockets = h->sockets;
    sv->storage = h->storage;
    handover_keep_open(h, false);
    h->storage.path = NULL;
    const bool ok =
        hold_store(sv, e) && inherit_shared_memory(sv, &foreign_scoreboard, e) && open_ports(sv, e);
    if (ok) {
        config_reload_fit_fd_limit(sv->launch.config, sv->launch.workers, sv->launch.config);
        init_slots(sv);
        adopt(sv, h, foreign_scoreboard);
        sv->announced = true;
        sv->reconfiguring = true;
        log_info("server", "DGate %s takes over from %s", version_text(), h->from);
        reconfigure_continue_upgrade(&sv->reconfigure, h);
    }
    return ok;
}

static bool take_over(struct supervisor *sv, int fd, struct err *e)
{
    struct handover *h = mem_calloc(1, sizeof(*h));
    const bool ok = handover_read(fd, h, e) == ERR_OK && take_over_from(sv, h, e);
    handover_finish(h);
    free(h);
    return ok;
}

/* Reuses an inherited readiness socket. Failing to create one is not fatal. */
static void open_ready(struct supervisor *sv)
{
    int *fd = &sv->sockets.fds[SOCKETS_READY];
    struct err e = {0};
    if (dev_mode_owner() != 0) /* the real server may use the same file */
        return;
    if (*fd < 0 && readiness_listen(sv->reconfigure.flag, fd, &e) != ERR_OK)
        log_warn("server", "dgate-server --ready will not find this server: %s", e.msg);
    else
        sv->ready = readiness_create(sv->loop, *fd, describe_readiness, sv);
}

static void open_reloads(struct supervisor *sv)
{
    sv->reloads = reload_requests_create(&sv->reconfigure);
    if (sv->reloads == NULL)
        log_warn("server", "dgate reload cannot reach this server: %s", strerror(errno));
}

static void finish(struct supervisor *sv)
{
    for (size_t i = 0; i < sv->slot_count; i++)
        process_slot_finish(&sv->process_slots[i]);
    free(sv->process_slots);
    port_broker_destroy(sv->ports);
    udp_ports_destroy(sv->udp);
    readiness_destroy(sv->ready);
    reload_requests_destroy(sv->reloads);
    reconfigure_finish(&sv->reconfigure);
    timeout_finish(&sv->watch);
    timeout_finish(&sv->grace);
    for (size_t i = 0; i < ARRAY_LEN(sv->signals); i++)
        signals_stop(sv->signals[i]);
    scoreboard_unmap(sv->scoreboard);
    node_job_failures_share(NULL);
    node_segment_unmap(sv->node);
    storage_dir_release(&sv->storage);
    free(sv->storage_dir);
    loop_destroy(sv->loop);
    config_destroy(sv->launch.config);
}

static void watch_signals(struct supervisor *sv)
{
    sigset_t none;
    (void)signal(SIGPIPE, SIG_IGN);
    sv->signals[0] = signals_watch(sv->loop, SIGTERM, on_stop_signal, sv);
    sv->signals[1] = signals_watch(sv->loop, SIGINT, on_stop_signal, sv);
    sv->signals[2] = signals_watch(sv->loop, SIGQUIT, on_stop_signal, sv);
    sv->signals[3] = signals_watch(sv->loop, SIGHUP, on_reconfigure_signal, sv);
    sv->signals[4] = signals_watch(sv->loop, SIGUSR2, on_reconfigure_signal, sv);
    sv->signals[5] = signals_watch(sv->loop, SIGUSR1, on_reopen_signal, sv);
    /* Delivers the signals that arrived during the upgrade. */
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
}

/* A spawn failure at startup is fatal; only a running server retries. */
static void start_all(struct supervisor *sv)
{
    for (size_t i = 0; i < sv->slot_count; i++) {
        process_slot_start(&sv->process_slots[i]);
        if (sv->process_slots[i].now != NULL)
            continue;
        sv->status = EXIT_FAILURE;
        stop(sv);
        return;
    }
}

int supervisor_run(const struct supervisor_options *options)
{
    /* Keep descriptors inherited from the parent away from the children. */
    (void)close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
    log_use_append_mode();
    log_start_async();
    systemd_notify_begin();
    struct supervisor sv = {.launch = {.config = options->config}, .loop = loop_create()};
    sv.began_ms = loop_now_ms(sv.loop);
    sv.storage.lock_fd = -1;
    sv.shared = (struct process_slot_shared){
        .loop = sv.loop, .on_empty = on_empty, .on_ended = on_ended, .user = &sv};
    sv.reconfigure = (struct reconfigure){.shared = &sv.shared,
                                          .launch = &sv.launch,
                                          .storage = &sv.storage,
                                          .flag = options->flag,
                                          .program = upgrade_check_find_program(options->argv0)};
    sockets_init(&sv.sockets);
    timeout_init(&sv.watch, sv.loop, on_watch);
    timeout_init(&sv.grace, sv.loop, on_grace_timeout);
    struct err e = {0};
    bool takes_over = options->config == NULL;
    struct err library = {0};
    if (!jsc_library_is_complete(&library))
        log_error("server", "%s", library.msg);
    if (!(takes_over ? take_over(&sv, options->takeover_fd, &e) : prepare(&sv, &e))) {
        (void)fprintf(stderr, "dgate-server: %s\n", e.msg);
        finish(&sv);
        return EXIT_FAILURE;
    }
    watch_signals(&sv);
    if (!offline_is_on) {
        open_ready(&sv);
        open_reloads(&sv);
    }
    if (!takes_over) {
        init_slots(&sv);
        publish_settled_keys(&sv);
        start_all(&sv);
    }
    timeout_set(&sv.watch, START_WATCH_MS);
    loop_run(sv.loop);
    loop_observe_sleep(sv.loop, NULL, NULL);
    log_info("server", "stopped");
    int status = sv.status;
    finish(&sv);
    return status;
}
