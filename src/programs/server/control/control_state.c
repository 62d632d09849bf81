/* The state is available once the pod has caught up with the log, or has given up on the quorum and
 * has a stored state. It is not while the node is stalled or excluded. */
#include "programs/server/control/control_state.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "control/cluster/cluster.h"
#include "control/cluster/join/node_identity.h"
#include "control/cluster/ops/cluster_admin.h"
#include "control/cluster/ops/joining_host.h"
#include "control/kube/control/kube_controller.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/prometheus.h"
#include "core/io/loop.h"
#include "process/launch_store.h"
#include "process/worker_links.h"
#include "programs/server/control/control_internal.h"
#include "programs/server/control/control_keys.h"
#include "programs/server/control/job_runner.h"
#include "programs/server/control/jobs.h"
#include "proxy/setup/change_setup.h"
#include "script/script.h"
#include "state/change/kv/kv_store.h"
#include "state/commit/gated_engine.h"
#include "state/replication/replicated_engine.h"
#include "state/store/store_check.h"
#include "state/store/store_clock.h"
#include "state/store/store_lock.h"

enum {
    TICK_MS = 1000,
    PREFERRED_WAIT_MS = 15000, /* longer than a catch-up waits for the quorum */
};

struct control_state {
    struct control *control;
    struct node_identity identity;
    int lock_fd;
    struct engine *replicated; /* NULL until the pod has joined */
    struct joining_host host;
    struct apply_barrier *barrier;
    struct cluster_catch_up catch_up;
    const struct model_strings *withheld; /* the controller's */
    struct timeout tick;
    uint64_t started_ms;
    bool is_loaded;
    bool is_settled; /* the catch-up has ended */
    bool is_available;
    void (*left)(void *user);
    void *left_user;
};

/* --- availability --- */

static void tell_workers(const struct control_state *s)
{
    worker_links_set_shared_state(s->control->links, s->is_available, s->withheld);
}

static void on_withheld_changed(void *user)
{
    tell_workers(user);
}

static void notify_users(struct control *c, const struct engine_applied *applied)
{
    kv_store_on_applied(c->state.kv, applied);
    job_runner_state_applied(c->jobs, applied);
}

static void update(struct control_state *s)
{
    const bool is_available =
        s->is_loaded && cluster_admin_readiness(s->host.admin) == SCOREBOARD_READY;
    struct engine_status status = {0};
    if (is_available == s->is_available)
        return;
    s->is_available = is_available;
    gated_engine_set(s->control->state.engine, is_available ? s->replicated : NULL);
    engine_status_get(s->replicated, &status);
    if (is_available) {
        log_info("cluster", "the shared state is available");
        notify_users(s->control,
                     &(struct engine_applied){.revision = status.revision, .reset = true});
    } else {
        log_error("cluster", "%s: routes that need it respond with 503", SCRIPT_STATE_NOT_LOADED);
    }
    tell_workers(s);
}

static void on_tick(struct timeout *t)
{
    update(container_of(t, struct control_state, tick));
    timeout_set(t, TICK_MS);
}

static void on_current(void *user)
{
    struct control_state *s = user;
    s->is_loaded = true;
    update(s);
}

static void on_caught_up(void *user, bool is_current)
{
    struct control_state *s = user;
    if (!is_current) {
        log_warn("cluster", "cannot catch up: this pod has only the state that it stored last");
        cluster_admin_on_start_without_quorum(s->host.admin);
    }
    s->is_settled = true;
    on_current(s);
}

bool control_state_is_available(const struct control_state *s)
{
    return s->is_available;
}

bool control_state_is_ready(const struct control_state *s, bool is_required)
{
    struct engine_status status = {0};
    if (!is_required)
        return s->is_settled || loop_now_ms(s->control->loop) - s->started_ms >= PREFERRED_WAIT_MS;
    engine_status_get(s->control->state.engine, &status);
    return s->is_settled && status.writable && !cluster_is_etcd_unresponsive(s->control->cluster);
}

/* --- the replicated commit engine --- */

static void on_applied(void *user, const struct engine_applied *applied)
{
    struct control_state *s = user;
    if (s->barrier != NULL)
        apply_barrier_applied(s->barrier, applied);
    control_keys_applied(s->control, applied);
    notify_users(s->control, applied);
}

static void on_broadcast(void *user, const struct broadcast *n)
{
    const struct control_state *s = user;
    job_runner_broadcast(s->control->jobs, n);
    cluster_admin_on_broadcast(s->host.admin, n);
}

/* Workers read the state from the store, so they serve each change at once. */
static void when_served(void *user, uint64_t revision, void (*done)(void *done_user),
                        void *done_user)
{
    (void)user;
    (void)revision;
    done(done_user);
}

static enum err_code open_engine(struct control_state *s, struct err *e)
{
    struct control *c = s->control;
    const struct config *config = c->launch->config;
    const struct replicated_engine_options options = {
        .log_keep = (uint64_t)config->limits.change_log_keep,
        .bootstraps = cluster_is_bootstrap_node(c->cluster),
        .joins = cluster_is_new(c->cluster),
        .name = cluster_log_name(c->cluster),
        .backup_dir = config->storage_dir,
        .on_broadcast = on_broadcast,
        .on_applied = on_applied,
        .user = s};
    control_keys_activate(c);
    const enum err_code code = replicated_engine_create(
        c->loop, c->state.store, cluster_log(c->cluster), &options, &s->replicated, e);
    if (code != ERR_OK)
        return code;
    s->host.admin =
        cluster_admin_create(&(struct cluster_admin_options){.loop = c->loop,
                                                             .store = c->state.store,
                                                             .node = c->node,
                                                             .local = &c->local,
                                                             .admin = &c->admin,
                                                             .scoreboard = c->scoreboard,
                                                             .storage_dir = config->storage_dir,
                                                             .leaves_readiness = true,
                                                             .cluster = c->cluster,
                                                             .engine = s->replicated});
    s->barrier = apply_barrier_create(&(struct apply_barrier_options){.loop = c->loop,
                                                                      .store = c->state.store,
                                                                      .engine = s->replicated,
                                                                      .node_id = s->host.node,
                                                                      .entry_ttl_ms = MS_PER_DAY,
                                                                      .when_served = when_served});
    return ERR_OK;
}

static void on_waiting(void *user, struct cluster *cluster)
{
    const struct control *c = user;
    c->shared->host.waiting = cluster;
}

enum err_code control_state_join(struct control_state *s, void (*on_cluster_changed)(void *user),
                                 struct err *e)
{
    struct control *c = s->control;
    struct cluster_options options = {.loop = c->loop,
                                      .config = c->launch->config,
                                      .resolver = c->resolver,
                                      .admin_port = c->launch->health_port,
                                      .is_serving = scoreboard_any_serving(c->scoreboard),
                                      .has_stopped = &c->has_stopped,
                                      .on_cluster_changed = on_cluster_changed,
                                      .on_waiting = on_waiting,
                                      .user = c};
    s->withheld = kube_controller_withheld(job_runner_find(c->jobs, &kube_controller_job),
                                           on_withheld_changed, s);
    tell_workers(s);
    enum err_code code = replicated_engine_has_followed(c->state.store, &options.was_member, e);
    if (code == ERR_OK)
        code = cluster_open(&options, &c->cluster, e);
    s->host.waiting = NULL;
    if (code == ERR_OK && c->stopping)
        code = err_set(e, ERR_CANCELED, "the server is stopping");
    if (code == ERR_OK)
        code = open_engine(s, e);
    if (code != ERR_OK)
        return code;
    s->catch_up = (struct cluster_catch_up){.cluster = c->cluster,
                                            .engine = s->replicated,
                                            .current = on_current,
                                            .done = on_caught_up,
                                            .user = s};
    cluster_catch_up_start(&s->catch_up, c->loop);
    struct engine_status status = {0};
    engine_status_get(s->replicated, &status);
    /* Only the control process is new. The workers go on with the state that they have used. */
    s->is_loaded = options.is_serving && options.was_member && status.has_state;
    s->is_settled = s->is_loaded;
    on_tick(&s->tick);
    return ERR_OK;
}

void control_state_when_everywhere(struct control_state *s, apply_barrier_done_fn done, void *user)
{
    if (s->barrier != NULL)
        apply_barrier_wait(s->barrier, done, user);
    else
        done(user, NULL);
}

/* --- opening and closing --- */

/* The KV store reads the clock before the commit engine exists. */
static enum err_code start_clock(struct store *store, struct err *e)
{
    struct store_write *w = NULL;
    struct store_clock clock;
    bool changed = false;
    enum err_code code = store_write_begin(store, &w, e);
    if (code != ERR_OK)
        return code;
    code = store_clock_begin(w, &clock, &changed, e);
    if (code == ERR_OK && changed)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}

static enum err_code open_store(struct control_state *s, struct err *e)
{
    struct control *c = s->control;
    const char *dir = c->launch->config->storage_dir;
    enum err_code code = store_lock(dir, &s->lock_fd, e);
    if (code == ERR_OK) /* a child that is still exiting must not block the next control process */
        (void)fcntl(s->lock_fd, F_SETFD, FD_CLOEXEC);
    if (code == ERR_OK && !scoreboard_any_serving(c->scoreboard))
        code = store_check(dir, e);
    if (code == ERR_OK)
        code = launch_store_open_state(c->launch, STORE_READ_WRITE, &c->state.store, e);
    if (code == ERR_OK) {
        store_keep_disk_reserve(c->state.store);
        code = start_clock(c->state.store, e);
    }
    if (code != ERR_OK)
        err_context(e, "storage.dir");
    return code;
}

enum err_code control_state_open(struct control *c, struct err *e)
{
    struct control_state *s = mem_alloc(sizeof(*s));
    *s = (struct control_state){.control = c,
                                .identity = node_identity_of_config(c->launch->config),
                                .lock_fd = -1,
                                .started_ms = loop_now_ms(c->loop)};
    s->host.node = s->identity.name;
    timeout_init(&s->tick, c->loop, on_tick);
    c->shared = s;
    c->state.is_separate = true;
    const enum err_code code = open_store(s, e);
    if (code != ERR_OK)
        return code;
    struct kv_store_options entries = change_setup_kv_store(c->launch->config);
    entries.lacks_resources = true;
    c->state.engine = gated_engine_create(c->loop, SCRIPT_STATE_NOT_LOADED);
    c->state.kv = kv_store_create(c->loop, c->state.store, c->state.engine, &entries);
    return ERR_OK;
}

/* The workers are not told: they keep reading until the next control process is there. */
static void on_engine_closed(void *user)
{
    struct control_state *s = user;
    struct cluster_admin *admin = s->host.admin;
    gated_engine_set(s->control->state.engine, NULL);
    s->replicated = NULL;
    s->host.admin = NULL;
    cluster_admin_destroy(admin);
    apply_barrier_destroy(s->barrier);
    s->barrier = NULL;
    s->left(s->left_user);
}

void control_state_leave(struct control_state *s, void (*done)(void *user), void *user)
{
    s->left = done;
    s->left_user = user;
    timeout_clear(&s->tick);
    cluster_catch_up_stop(&s->catch_up);
    if (s->replicated != NULL)
        engine_close(s->replicated, on_engine_closed, s);
    else
        done(user);
}

void control_state_close_gate(struct control_state *s, void (*destroy_users)(void *user),
                              void *user)
{
    if (s->control->state.engine != NULL)
        engine_close(s->control->state.engine, destroy_users, user);
    else
        destroy_users(user);
}

void control_state_destroy(struct control_state *s)
{
    if (s == NULL)
        return;
    timeout_finish(&s->tick);
    store_close(s->control->state.store);
    if (s->lock_fd >= 0)
        (void)close(s->lock_fd);
    free(s);
}

const char *control_state_node(const struct control_state *s)
{
    return s->host.node;
}

struct admin_cluster_host control_state_host(struct control_state *s)
{
    return joining_host_of(&s->host);
}

bool control_state_write_metrics(const struct control_state *s, struct buf *out)
{
    const struct prometheus_gauge loaded = {"dgate_kubernetes_state_loaded",
                                            "1 if this pod can use the shared state.",
                                            s->is_available};
    return prometheus_gauges(out, &loaded, 1) &&
           (s->host.admin == NULL || cluster_admin_write_metrics(s->host.admin, out));
}
