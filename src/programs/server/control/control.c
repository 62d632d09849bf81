/* Startup: open the store, create the commit engine and the change pipeline, apply
 * proxy.init_resources and the objects of Kubernetes, then accept worker links and become ready.
 * The admin API serves from the start; /readyz returns 503 until then. A cluster node joins first,
 * but a pod that shares state joins meanwhile (control_state.h).
 *
 * A reload of sites repeats only the step that applies the file (control_reload.h).
 *
 * SIGTERM: the server reports not ready and waits for all workers to exit (a service manager
 * signals all processes at once, and draining workers may need this one). Then the admin API
 * drains, the engine finishes pending work and the loop ends.
 *
 * LAUNCH_SIGNAL_RETIRE: the same without waiting for workers, and a keep-alive client has
 * RETIRE_IDLE_MS to send one more request. New connections wait in the listen backlog for the next
 * control process, and workers hold module writes until it is up. */
#include "programs/server/control/control.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/keys/kubernetes_keys.h"
#include "config/file/reload/reload_result.h"
#include "control/admin/router/admin.h"
#include "control/admin/status/admin_events.h"
#include "control/cluster/cluster.h"
#include "control/cluster/join/cluster_files.h"
#include "control/cluster/ops/cluster_admin.h"
#include "control/cluster/ops/cluster_catch_up.h"
#include "control/cluster/ops/cluster_status.h"
#include "control/file_sync/init_folders.h"
#include "control/file_sync/init_gaps.h"
#include "control/file_sync/init_node.h"
#include "control/file_sync/init_resources.h"
#include "control/file_sync/init_retry.h"
#include "control/file_sync/init_sweep.h"
#include "control/kube/control/kube_controller.h"
#include "control/module_logs/journal.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/offline.h"
#include "core/io/cgroup.h"
#include "core/io/loop.h"
#include "core/io/resolver.h"
#include "core/io/signals.h"
#include "core/io/timeout.h"
#include "core/shm/node_segment.h"
#include "http/client/http_client.h"
#include "process/launch_store.h"
#include "process/worker_links.h"
#include "programs/server/control/compile_pool.h"
#include "programs/server/control/compile_setup.h"
#include "programs/server/control/control_admin.h"
#include "programs/server/control/control_certs.h"
#include "programs/server/control/control_internal.h"
#include "programs/server/control/control_keys.h"
#include "programs/server/control/control_listeners.h"
#include "programs/server/control/control_offline.h"
#include "programs/server/control/control_reload.h"
#include "programs/server/control/control_state.h"
#include "programs/server/control/control_waiting.h"
#include "programs/server/control/job_runner.h"
#include "programs/server/control/jobs.h"
#include "programs/server/control/test_server.h"
#include "programs/server/control/worker_calls.h"
#include "programs/server/jobs/file_watch.h"
#include "programs/server/jobs/listener_ports.h"
#include "programs/server/library_check.h"
#include "programs/server/offline/offline_link.h"
#include "programs/server/offline/offline_mode.h"
#include "programs/server/server_certs.h"
#include "proxy/setup/change_setup.h"
#include "proxy/setup/http_setup.h"
#include "proxy/upstream/discovery/endpoint_slices.h"
#include "script/jsc/jsc_library.h"
#include "state/change/apply/change_visibility.h"
#include "state/change/kv/apply_barrier.h"
#include "state/change/kv/kv_store.h"
#include "state/change/pipeline/change.h"
#include "state/commit/local_engine.h"
#include "state/replication/replicated_engine.h"
#include "state/store/store_checksum.h"
#include "state/store/store_marker.h"

enum {
    RETIRE_IDLE_MS = 200,
    PAUSE_MS = 2000, /* time for pending module writes when retiring */
    WORKER_POLL_MS = 10,
};

/* Key-value entries, such as module storage, are not in the change log. */
static bool is_in_change_log(const struct engine_applied *applied)
{
    for (size_t i = 0; i < applied->key_count; i++)
        if (applied->keys[i].table != STORE_ENTRIES)
            return true;
    return applied->reset;
}

static void publish(void *user, const struct engine_applied *applied)
{
    struct control *c = container_of(user, struct control, pools);
    if (is_in_change_log(applied))
        control_reload_prepare_workers(c->reload);
    worker_links_publish(c->links, applied);
}

static void when_served(void *user, uint64_t revision, void (*done)(void *done_user),
                        void *done_user)
{
    struct control *c = container_of(user, struct control, pools);
    worker_links_when_served(c->links, revision, done, done_user);
}

static uint64_t worker_format(void *user)
{
    const struct control *c = container_of(user, struct control, pools);
    return atomic_load(&c->scoreboard->worker_format);
}

static void on_applied(void *user, const struct engine_applied *applied)
{
    struct control *c = user;
    kv_store_on_applied(c->entries, applied);
    change_on_applied(c->changes, applied);
    if (c->barrier != NULL)
        apply_barrier_applied(c->barrier, applied);
    control_keys_applied(c, applied);
    job_runner_applied(c->jobs, applied);
    if (c->ready && !offline_is_on && is_in_change_log(applied))
        init_audit_applied(&c->audit, applied);
    if (c->admin != NULL && is_in_change_log(applied))
        admin_events_applied(c->admin);
}

static void on_broadcast(void *user, const struct broadcast *n)
{
    struct control *c = user;
    job_runner_broadcast(c->jobs, n);
    cluster_admin_on_broadcast(c->cluster_admin, n);
}

static void on_call(void *user, struct worker_links_call *call, uint64_t op, struct str ns,
                    struct str module, struct str args)
{
    struct control *c = user;
    if (c->engine == NULL)
        worker_links_reply(call, ERR_UNAVAILABLE, STR("the server is stopping"));
    else
        worker_calls_dispatch(c->jobs, &c->job_env,
                              &(struct worker_calls_request){call, op, ns, module, args});
}

/* A killed worker may leave a stale store reader. If its link closes before the process is gone,
 * the next call reaps the reader. */
static void on_worker(void *user)
{
    struct control *c = user;
    (void)store_reap_readers(c->store);
    if (c->state.is_separate)
        (void)store_reap_readers(c->state.store);
}

/* Destroys everything that may still call the engine, or is owned by something that may. */
static void destroy_engine_users(void *user)
{
    struct control *c = user;
    c->subsystems_destroyed = true;
    test_server_destroy(c->test_server);
    control_listeners_destroy(c->listeners);
    file_watch_destroy(c->cert_files);
    server_certs_destroy(c->certs);
    admin_destroy(c->admin);
    c->admin = NULL; /* cluster queries read it */
    admin_destroy(c->health);
    job_runner_stop(c->jobs, JOB_STOP_BEFORE_LINKS);
    journal_destroy(c->journal);
    worker_links_close(c->links);
    job_runner_stop(c->jobs, JOB_STOP_DEFAULT);
    http_client_destroy(c->client);
    listener_guard_finish(&c->guard);
    compile_setup_finish(&c->pools);
    kv_store_destroy(c->entries);
    if (c->state.is_separate)
        kv_store_destroy(c->state.kv);
    init_audit_finish(&c->audit);
    change_destroy(c->changes);
    init_settled_finish(&c->settled);
    init_sources_finish(&c->sources);
    init_retry_destroy(c->init_retry);
    init_sweep_destroy(c->init_sweep);
    init_takeover_finish(&c->takeover);
    job_runner_stop(c->jobs, JOB_STOP_AFTER_CHANGES);
}

static void destroy_subsystems(struct control *c)
{
    if (c->shared != NULL)
        control_state_close_gate(c->shared, destroy_engine_users, c);
    else
        destroy_engine_users(c);
}

static void on_cluster_closed(void *user)
{
    struct control *c = user;
    c->cluster = NULL;
    c->has_stopped = true;
    loop_stop(c->loop);
}

static void on_engine_closed(void *user)
{
    struct control *c = user;
    c->engine = NULL;
    cluster_catch_up_stop(&c->catch_up);
    cluster_admin_destroy(c->cluster_admin);
    apply_barrier_destroy(c->barrier);
    c->barrier = NULL;
    destroy_subsystems(c); /* now, because the loop keeps running while etcd stops */
    if (c->cluster != NULL)
        cluster_close(c->cluster, on_cluster_closed, c);
    else
        on_cluster_closed(c);
}

static void close_engine(void *user)
{
    struct control *c = user;
    engine_close(c->engine, on_engine_closed, c);
}

static void on_jobs_drained(void *user)
{
    struct control *c = user;
    if (c->shared != NULL)
        control_state_leave(c->shared, close_engine, c);
    else
        close_engine(c);
}

/* The engine closes last: abandoned changes can still reach it while the loop runs. */
static void on_paused(void *user)
{
    struct control *c = user;
    timeout_clear(&c->pause);
    job_runner_drain(c->jobs, c->retired, on_jobs_drained, c);
}

static void on_pause_timeout(struct timeout *t)
{
    struct control *c = container_of(t, struct control, pause);
    log_warn("state", "some module writes did not finish within %d ms", PAUSE_MS);
    worker_links_pause(c->links, NULL, NULL);
    on_paused(c);
}

static void on_listeners_closed(void *user)
{
    struct control *c = user;
    if (!c->retired) {
        on_paused(c);
        return;
    }
    timeout_set(&c->pause, PAUSE_MS);
    worker_links_pause(c->links, on_paused, c);
}

static bool begin_stop(struct control *c, const char *why)
{
    if (c->stopping)
        return false;
    c->stopping = true;
    job_runner_stop(c->jobs, JOB_STOP_EARLY);
    admin_events_end_all(c->admin, why);
    if (c->test_server != NULL)
        test_server_stop(c->test_server);
    return true;
}

static void stop(struct control *c)
{
    if (begin_stop(c, "stopped"))
        control_listeners_drain(c->listeners, on_listeners_closed, c);
}

static void on_retire(void *user, int signum)
{
    (void)signum;
    struct control *c = user;
    if (!begin_stop(c, "replaced"))
        return;
    c->retired = true;
    control_listeners_retire(c->listeners, RETIRE_IDLE_MS, on_listeners_closed, c);
}

static void on_joined_cluster(void *user)
{
    struct control *c = user;
    log_info("cluster", "this server's cluster has changed: restarting the control process");
    c->status = LAUNCH_EXIT_RESTART;
    on_retire(c, 0);
}

static void stop_after_workers(struct control *c)
{
    if (!c->stopping && scoreboard_has_workers(c->scoreboard))
        timeout_set(&c->worker_poll, WORKER_POLL_MS);
    else
        stop(c);
}

static void on_worker_poll(struct timeout *t)
{
    stop_after_workers(container_of(t, struct control, worker_poll));
}

static void on_term(void *user, int signum)
{
    (void)signum;
    struct control *c = user;
    c->shutting_down = true;
    stop_after_workers(c);
}

/* The state stays in the store, which has already dropped the cluster's log position. */
static void leave_cluster(const struct config *config)
{
    if (!config->cluster.enabled && config->storage == CONFIG_STORAGE_FILE &&
        cluster_files_leave(config->storage_dir))
        log_warn("cluster", "cluster.enabled is not set: this server has left its cluster and runs "
                            "standalone with its state");
}

static void write_marker(const struct control *c, enum store_marker marker)
{
    if (c->launch->config->storage == CONFIG_STORAGE_FILE)
        (void)store_marker_write(c->launch->config->storage_dir, marker);
}

/* The empty store that replaces a damaged one must not become the state of a cluster. */
static bool may_bootstrap(const struct control *c)
{
    const char *dir = c->launch->config->storage_dir;
    if (store_marker_read(dir) != STORE_MARKER_RELOADING)
        return cluster_is_bootstrap_node(c->cluster);
    log_warn("state",
             "only the cluster has this node's state; if the cluster is lost, replace all of %s "
             "with a backup",
             dir);
    return false;
}

static void open_links(struct control *c)
{
    struct engine_status status = {0};
    engine_status_get(c->engine, &status);
    worker_links_open(c->links, status.revision);
    atomic_store(&c->scoreboard->revision, status.revision);
}

/* Returns true if the error comes from a cluster that accepts no changes, and this node has a state
 * to serve. During a reload it returns false, so the reload rolls back. */
static bool can_defer_init(const struct control *c, const struct err *e)
{
    struct engine_status status = {0};
    engine_status_get(c->engine, &status);
    return !c->ready && c->cluster != NULL && c->shared == NULL && status.revision > 0 &&
           !scoreboard_any_serving(c->scoreboard) && init_retry_is_transient(e);
}

static struct init_node init_node_of(struct control *c)
{
    return (struct init_node){.sink = c->changes,
                              .store = c->store,
                              .engine = c->engine,
                              .config = c->launch->config,
                              .node_id = c->shared == NULL ? c->local.name : NULL,
                              .bootstraps =
                                  c->cluster != NULL && cluster_is_bootstrap_node(c->cluster),
                              .is_stopping = &c->stopping,
                              .settled = &c->settled,
                              .launch = c->launch};
}

static void defer_init(struct control *c, const struct err *cause)
{
    const struct init_node node = init_node_of(c);
    c->init_retry = init_retry_start(c->loop, &node, cause);
}

/* A ready process goes on with the previous file. After a new one, the next control process continues
 * the admin API, so retire gracefully: accepted clients must not notice. */
static void reject_config(struct control *c)
{
    if (c->ready) {
        control_reload_end(c->reload, false);
        return;
    }
    c->status = LAUNCH_EXIT_BAD_CONFIG;
    if (!scoreboard_any_serving(c->scoreboard))
        stop(c);
    else if (begin_stop(c, "replaced"))
        control_listeners_retire(c->listeners, RETIRE_IDLE_MS, on_listeners_closed, c);
}

static void become_ready(void *user)
{
    struct control *c = user;
    if (c->stopping)
        return;
    if (offline_is_on) {
        offline_link_announce(true, c->launch->store_dir);
    } else {
        change_report_overlaps(c->changes);
        change_visibility_log_public(c->store);
    }
    open_links(c);
    c->ready = true;
    leave_cluster(c->launch->config);
    if (c->cluster != NULL && c->shared == NULL)
        c->init_sweep = init_sweep_create(c->loop, c->cluster, c->engine, c->store);
    job_runner_start(c->jobs, JOB_START_READY, &c->job_env);
    if (!offline_is_on && atomic_load(&c->scoreboard->is_reloading) != 0)
        listener_ports_add_to_reload(job_runner_find(c->jobs, &listener_ports_job));
    /* Last: from now on, the supervisor may end the start or reload, and collect its result. */
    log_flush();
    atomic_store(&c->scoreboard->control_ready, cluster_admin_readiness(c->cluster_admin));
}

static void warn_of_folders(const struct control *c)
{
    if (c->cluster == NULL || c->shared != NULL || atomic_load(&c->scoreboard->is_reloading) == 0)
        return;
    json_t *others = cluster_status_present(c->cluster, c->engine);
    (void)json_object_del(others, cluster_node_id(c->cluster));
    init_folders_warn(c->launch->config, c->store, others);
    json_decref(others);
}

static void on_initialized(void *user, const struct err *e)
{
    struct control *c = user;
    if (c->stopping)
        return;
    if (e != NULL && e->reason == ERR_REASON_UPGRADE_REQUIRED &&
        atomic_load(&c->scoreboard->is_reloading) == 0) {
        log_warn("state", "%s is deferred until the upgrade is complete: %s",
                 init_resources_name(c->launch->config), e->msg);
        defer_init(c, e);
    } else if (e != NULL && can_defer_init(c, e)) {
        log_error("state", "proxy.init_resources is deferred until the cluster accepts changes: %s",
                  e->msg);
        defer_init(c, e);
    } else if (e != NULL) {
        reload_result_log_summary("state", "%s was rejected: %s",
                                  init_resources_name(c->launch->config), e->msg);
        reject_config(c);
        return;
    }
    if (!offline_is_on)
        init_gaps_log(c->store, c->launch->config);
    warn_of_folders(c);
    if (c->ready) {
        change_report_overlaps(c->changes);
        control_reload_end(c->reload, true);
        return;
    }
    /* Workers serve nothing before the first complete state from Kubernetes. So if one does, the
     * store has such a state, and this process need not wait for the API server. */
    struct kube_controller *kubernetes = job_runner_find(c->jobs, &kube_controller_job);
    const bool waits = kubernetes != NULL && !scoreboard_any_serving(c->scoreboard);
    if (kubernetes != NULL)
        kube_controller_start(kubernetes, waits ? become_ready : NULL, c);
    if (!waits)
        become_ready(c);
}

/* The first node's resources and state become those of the cluster. */
static enum err_code open_replicated(struct control *c, struct err *e)
{
    const struct config_limits *limits = &c->launch->config->limits;
    const struct replicated_engine_options options = {.log_keep = (uint64_t)limits->change_log_keep,
                                                      .history_bytes =
                                                          (uint64_t)limits->history_bytes,
                                                      .bootstraps = may_bootstrap(c),
                                                      .joins = cluster_is_new(c->cluster),
                                                      .name = cluster_log_name(c->cluster),
                                                      .backup_dir = c->launch->config->storage_dir,
                                                      .on_broadcast = on_broadcast,
                                                      .on_applied = on_applied,
                                                      .user = c};
    return replicated_engine_create(c->loop, c->store, cluster_log(c->cluster), &options,
                                    &c->engine, e);
}

static enum err_code open_local(struct control *c, struct err *e)
{
    const struct config_limits *limits = &c->launch->config->limits;
    const struct local_engine_options options = {.log_keep = (uint64_t)limits->change_log_keep,
                                                 .history_bytes = (uint64_t)limits->history_bytes,
                                                 .on_applied = on_applied,
                                                 .user = c};
    return local_engine_create(c->loop, c->store, &options, &c->engine, e);
}

static bool open_state(struct control *c, struct err *e)
{
    if ((kubernetes_keys_shares_state(c->launch->config) && control_state_open(c, e) != ERR_OK) ||
        launch_store_open(c->launch, STORE_READ_WRITE, &c->store, e) != ERR_OK ||
        control_keys_open(c, e) != ERR_OK)
        return false;
    if (c->shared == NULL) {
        c->state.store = c->store;
        control_keys_activate(c);
    }
    store_keep_disk_reserve(c->store);
    return (c->cluster != NULL ? open_replicated(c, e) : open_local(c, e)) == ERR_OK;
}

static void on_waiting(void *user, struct cluster *cluster)
{
    struct control *c = user;
    if (c->waiting == NULL)
        c->waiting = control_waiting_open(c, cluster);
}

static enum err_code read_membership(const struct control *c, bool *was_member, struct err *e)
{
    struct store *store = NULL;
    enum err_code code = launch_store_open(c->launch, STORE_READ_WRITE, &store, e);
    if (code == ERR_OK)
        code = replicated_engine_has_followed(store, was_member, e);
    store_close(store);
    return code;
}

/* Runs before anything else is opened, because admission to the cluster can take long. */
static enum err_code open_cluster(struct control *c, struct err *e)
{
    if (!c->launch->config->cluster.enabled || c->launch->config->kubernetes.enabled)
        return ERR_OK;
    struct cluster_options options = {.loop = c->loop,
                                      .config = c->launch->config,
                                      .resolver = c->resolver,
                                      .admin_port = c->launch->admin_port,
                                      .is_serving = scoreboard_any_serving(c->scoreboard),
                                      .on_cluster_changed = on_joined_cluster,
                                      .on_waiting = on_waiting,
                                      .user = c};
    enum err_code code = read_membership(c, &options.was_member, e);
    if (code == ERR_OK)
        code = cluster_open(&options, &c->cluster, e);
    control_waiting_close(c->waiting);
    c->waiting = NULL;
    return code;
}

static void warn_of_reload(void *user, struct store_read *read, const struct model_ref *ref,
                           const struct model_resource *written, struct model_problems *warnings)
{
    struct control *c = container_of(user, struct control, pools);
    init_sources_warn(&c->sources, read, ref, written, warnings);
}

static void open_changes(struct control *c)
{
    const struct config *config = c->launch->config;
    struct change_host host = {.publish = publish,
                               .when_served = when_served,
                               .worker_format = worker_format,
                               .warn_of_reload = warn_of_reload};
    compile_setup_attach(&c->pools, &host);
    c->sources.config = config;
    c->sources.node = c->cluster != NULL && c->shared == NULL ? cluster_node_id(c->cluster) : NULL;
    init_audit_init(&c->audit, c->loop, c->store, &c->sources);
    struct change_options options = change_setup_options(config);
    c->changes = change_create(c->loop, c->store, c->engine, &host, &options);
    struct kv_store_options entries = change_setup_kv_store(config);
    c->entries = kv_store_create(c->loop, c->store, c->engine, &entries);
    if (c->shared == NULL)
        c->state = (struct job_state){.store = c->store, .engine = c->engine, .kv = c->entries};
    struct worker_links_options links = {
        .launch = c->launch,
        .scoreboard = c->scoreboard,
        .store = c->store,
        .listen_fd = LAUNCH_FD_CONTROL,
        .confirm_ms = (uint64_t)config->limits.confirm_timeout_ms,
        .on_call = on_call,
        .on_worker = on_worker,
        .user = c,
    };
    c->links = worker_links_create(c->loop, &links);
    control_reload_send_settings(c->reload);
    const char *storage_dir = c->launch->store_files != NULL ? c->launch->store_files->dir : NULL;
    c->cluster_admin =
        cluster_admin_create(&(struct cluster_admin_options){.loop = c->loop,
                                                             .store = c->store,
                                                             .node = c->node,
                                                             .local = &c->local,
                                                             .admin = &c->admin,
                                                             .scoreboard = c->scoreboard,
                                                             .storage_dir = storage_dir,
                                                             .cluster = c->cluster,
                                                             .engine = c->engine});
    if (c->cluster != NULL) {
        c->barrier = apply_barrier_create(
            &(struct apply_barrier_options){.loop = c->loop,
                                            .store = c->store,
                                            .engine = c->engine,
                                            .node_id = cluster_node_id(c->cluster),
                                            .when_served = when_served,
                                            .user = &c->pools});
    }
    compile_setup_init(&c->pools, c->loop, config, LAUNCH_FD_SETTINGS);
}

static void open_job_client(struct control *c)
{
    const struct config_limits *limits = &c->launch->config->limits;
    struct http_client_options client = http_setup_client(limits, c->resolver);
    client.keepalive_ms = 0;
    /* A health check that waited for a connection would time out through no fault of its own. */
    client.connections_max += (uint32_t)limits->health_checks;
    client.deny_private = c->launch->config->proxy.disable_private_ips;
    client.unix_sockets = config_unix_sockets(c->launch->config);
    listener_guard_init(&c->guard, c->launch);
    client.deny_listeners = &c->guard.for_services;
    c->client = http_client_create(c->loop, &client);
}

/* The OTLP log export needs the journal even without the admin API. */
static void open_journal(struct control *c)
{
    const struct config_limits *limits = &c->launch->config->limits;
    struct node_logs *logs = node_segment_logs(c->node);
    const struct journal_options options = {.logs = logs,
                                            .workers = c->launch->workers,
                                            .lines_max = (uint32_t)limits->module_log_keep,
                                            .bytes_max = (size_t)limits->module_log_bytes};
    if (c->launch->config->admin.enabled || c->launch->config->otlp.endpoint[0] != '\0')
        c->journal = journal_create(c->loop, &options);
}

static uint32_t count_blocked_workers(void *user)
{
    const struct control *c = user;
    return scoreboard_count(c->scoreboard, SCOREBOARD_BLOCKED);
}

static void start_jobs(struct control *c)
{
    c->local.name = c->cluster != NULL ? cluster_node_id(c->cluster) : NULL;
    c->local.store = c->store;
    c->local.node = c->node;
    c->local.journal = c->journal;
    c->local.count_blocked_workers = count_blocked_workers;
    c->local.has_geoip_file = c->launch->config->proxy.geoip_file[0] != '\0';
    if (!sizing_check(c->launch->config, c->launch->workers, cgroup_usable_memory(""),
                      c->memory_problem))
        c->local.memory_problem = c->memory_problem;
    if (jsc_library_is_complete(&c->library_problem))
        c->local.check_library = library_check_run;
    else
        c->local.library_problem = c->library_problem.msg;
    c->local.library_warning = jsc_library_version_warning();
    c->cluster_host = cluster_admin_host(c->cluster_admin);
    if (c->shared != NULL) {
        c->local.name = control_state_node(c->shared);
        c->local.state_store = c->state.store;
        c->cluster_host = control_state_host(c->shared);
    }
    c->fetch = http_setup_fetch(c->launch->config, c->resolver);
    c->fetch.deny_listeners = &c->guard.for_services;
    c->slices = c->launch->config->kubernetes.enabled ? endpoint_slices_create() : NULL;
    c->job_env = (struct job_env){.loop = c->loop,
                                  .config = c->launch->config,
                                  .resolver = c->resolver,
                                  .store = c->store,
                                  .engine = c->engine,
                                  .changes = c->changes,
                                  .state = c->state,
                                  .node = c->node,
                                  .node_name = c->local.name,
                                  .scoreboard = c->scoreboard,
                                  .links = c->links,
                                  .journal = c->journal,
                                  .client = c->client,
                                  .cluster = &c->cluster_host,
                                  .local = &c->local,
                                  .fetch = &c->fetch,
                                  .slices = c->slices};
    job_runner_start(c->jobs, JOB_START_STORE_OPEN, &c->job_env);
}

static void apply_file(void *user)
{
    struct control *c = user;
    struct init_node node = init_node_of(c);
    node.nodes = c->takeover.nodes;
    if (atomic_load(&c->scoreboard->is_reloading) != 0)
        node.lack = INIT_RESOURCES_REJECT;
    if (offline_is_on)
        control_offline_apply_file(c, on_initialized);
    else if (!c->stopping)
        init_node_apply(&node, on_initialized, c);
}

/* New workers would not load a damaged store, so the reload would never end. */
static enum err_code check_reload(const struct control *c, struct err *e)
{
    struct store_read *read = NULL;
    if (atomic_load(&c->scoreboard->is_reloading) == 0 ||
        store_read_begin(c->store, &read, NULL) != ERR_OK)
        return ERR_OK;
    const enum err_code code = store_checksum_check_table(read, STORE_RESOURCES, e);
    store_read_close(read);
    return code;
}

static void initialize(struct control *c)
{
    struct err e = {0};
    if (check_reload(c, &e) != ERR_OK) {
        log_error("state", "%s: create it again, then reload", e.msg);
        reject_config(c);
        return;
    }
    const bool is_replica = c->cluster != NULL && c->shared == NULL;
    write_marker(c, is_replica ? STORE_MARKER_REPLICA : STORE_MARKER_STANDALONE);
    init_takeover_finish(&c->takeover);
    c->takeover = (struct init_takeover){0};
    if (!is_replica || atomic_load(&c->scoreboard->is_reloading) == 0 ||
        c->launch->config->top_level.first == NULL) {
        apply_file(c);
        return;
    }
    c->takeover = (struct init_takeover){.cluster = c->cluster,
                                         .engine = c->engine,
                                         .store = c->store,
                                         .config = c->launch->config,
                                         .done = apply_file,
                                         .user = c};
    init_takeover_start(&c->takeover, c->loop);
}

/* Opens the links early: running workers are holding their module writes, and etcd may take seconds
 * to replay its log. */
static void on_current(void *user)
{
    struct control *c = user;
    if (!c->stopping && scoreboard_any_serving(c->scoreboard))
        open_links(c);
}

/* A returning node serves once it has caught up, or serves its last state if there is no quorum. */
static void on_caught_up(void *user, bool is_current)
{
    struct control *c = user;
    struct replicated_engine_status status = {0};
    replicated_engine_status_get(c->engine, &status);
    if (!is_current)
        cluster_admin_on_start_without_quorum(c->cluster_admin);
    if (!is_current && !status.is_diverged && !status.is_excluded && !status.is_failing &&
        cluster_admin_readiness(c->cluster_admin) != SCOREBOARD_STALLED) {
        log_warn("cluster", "no quorum: serving this node's last state; changes to "
                            "proxy.init_resources are deferred until it returns");
    }
    if (!is_current)
        defer_init(c, NULL);
    if (is_current && !c->stopping)
        initialize(c);
    else
        on_initialized(c, NULL);
}

static void join_other_pods(struct control *c)
{
    struct err e = {0};
    if (control_state_join(c->shared, on_joined_cluster, &e) == ERR_OK || e.code == ERR_CANCELED)
        return;
    log_error("cluster", "%s", e.msg);
    c->status = LAUNCH_EXIT_NO_STATE;
    stop(c);
}

static void finish(struct control *c)
{
    offline_mode_exit(LAUNCH_EXIT_BAD_CONFIG);
    cluster_destroy(c->cluster);
    if (!c->subsystems_destroyed)
        destroy_subsystems(c);
    control_reload_destroy(c->reload);
    resolver_destroy(c->resolver);
    control_state_destroy(c->shared);
    store_close(c->store);
    node_segment_unmap(c->node);
    signals_stop(c->term);
    signals_stop(c->retire);
    timeout_finish(&c->pause);
    timeout_finish(&c->worker_poll);
    scoreboard_unmap(c->scoreboard);
    job_runner_stop(c->jobs, JOB_STOP_EXIT);
    job_runner_destroy(c->jobs);
    endpoint_slices_destroy(c->slices);
    loop_destroy(c->loop);
}

int control_run(struct launch *l)
{
    struct control c = {.launch = l, .loop = loop_create()};
    struct err e = {0};
    c.jobs = offline_is_on ? control_offline_open(&c) : job_runner_create(jobs_table, jobs_count);
    job_runner_start(c.jobs, JOB_START_PROCESS,
                     &(struct job_env){.loop = c.loop, .config = l->config});
    c.reload = control_reload_create(&c, initialize);
    c.resolver = http_setup_resolver(c.loop, l->config);
    if (scoreboard_map(LAUNCH_FD_SCOREBOARD, launch_slots(l), &c.scoreboard, &e) != ERR_OK ||
        open_cluster(&c, &e) != ERR_OK) {
        log_error("cluster", "%s", e.msg);
        finish(&c);
        return e.code == ERR_CANCELED ? EXIT_SUCCESS : LAUNCH_EXIT_NO_STATE;
    }
    c.listeners = control_listeners_create(c.loop);
    timeout_init(&c.pause, c.loop, on_pause_timeout);
    timeout_init(&c.worker_poll, c.loop, on_worker_poll);
    c.term = signals_watch(c.loop, SIGTERM, on_term, &c);
    c.retire = signals_watch(c.loop, LAUNCH_SIGNAL_RETIRE, on_retire, &c);
    if (node_segment_map(LAUNCH_FD_NODE, &c.node, &e) != ERR_OK || !open_state(&c, &e)) {
        log_error("state", "%s", e.msg);
        finish(&c);
        return LAUNCH_EXIT_NO_STATE;
    }
    open_changes(&c);
    open_job_client(&c);
    open_journal(&c);
    start_jobs(&c);
    control_admin_open(&c);
    control_certs_watch(&c);
    if (l->config->test_server.enabled)
        c.test_server = test_server_create(c.loop, l->config, LAUNCH_FD_TEST);
    c.catch_up = (struct cluster_catch_up){.cluster = c.cluster,
                                           .engine = c.engine,
                                           .current = on_current,
                                           .done = on_caught_up,
                                           .user = &c};
    if (c.cluster != NULL)
        cluster_catch_up_start(&c.catch_up, c.loop);
    else
        initialize(&c);
    if (c.shared != NULL)
        join_other_pods(&c);
    if (!c.has_stopped)
        loop_run(c.loop);
    finish(&c);
    return c.status;
}
