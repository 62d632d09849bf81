/* Startup: map the scoreboard, follow the control process until a state is loaded, then accept from
 * this worker's listening socket and send heartbeats. A sibling with a late heartbeat may be
 * stopped or dead while the kernel keeps queueing connections on its socket, so this worker accepts
 * from that socket too. An idle worker sleeps between rare heartbeats
 * (docs/internals/design/performance.md).
 *
 * SIGTERM: accept the connections in the backlog, close the sockets, and exit after the last
 * exchange. With limits.shutdown_delay_ms, first go on accepting for that long while each response
 * closes its connection.
 *
 * LAUNCH_SIGNAL_RETIRE: a new process already accepts from this socket. Each response closes its
 * connection. Idle connections are closed only after RETIRE_IDLE_MS, because a client that sends
 * just as its connection closes may lose the request. */
#include "programs/server/worker/worker.h"

#include <errno.h>
#include <malloc.h>
#include <signal.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control/telemetry/otlp_batch.h"
#include "core/base/body_budget.h"
#include "core/base/now.h"
#include "core/base/offline.h"
#include "core/base/paused_time.h"
#include "core/base/time_units.h"
#include "core/codec/url.h"
#include "core/io/descriptors.h"
#include "core/io/line_writer.h"
#include "core/io/listeners.h"
#include "core/io/loop.h"
#include "core/io/resolver.h"
#include "core/io/signals.h"
#include "core/io/spill_file.h"
#include "core/io/timeout.h"
#include "core/shm/node_job_failures.h"
#include "core/shm/node_segment.h"
#include "http/client/http_client.h"
#include "http/exchange.h"
#include "http/server/http_server.h"
#include "http/tcp/tcp_client.h"
#include "http/tcp/tcp_server.h"
#include "process/scoreboard.h"
#include "process/sockets.h"
#include "programs/server/offline/offline_link.h"
#include "programs/server/offline/offline_mode.h"
#include "programs/server/server_certs.h"
#include "programs/server/worker/accept_balance.h"
#include "programs/server/worker/acme_challenge.h"
#include "programs/server/worker/conn_limit.h"
#include "programs/server/worker/module_log.h"
#include "programs/server/worker/replica.h"
#include "programs/server/worker/scheduled_runs.h"
#include "programs/server/worker/worker_counters.h"
#include "programs/server/worker/worker_descriptors.h"
#include "programs/server/worker/worker_internal.h"
#include "programs/server/worker/worker_offline.h"
#include "programs/server/worker/worker_ports.h"
#include "programs/server/worker/worker_proxy.h"
#include "programs/server/worker/worker_samples.h"
#include "programs/server/worker/worker_scripts.h"
#include "programs/server/worker/worker_siblings.h"
#include "programs/server/worker/worker_tcp.h"
#include "programs/server/worker/worker_udp.h"
#include "proxy/catalog/catalog.h"
#include "proxy/request/downstream/cluster_rates.h"
#include "proxy/request/pipeline/proxy.h"
#include "proxy/setup/http_setup.h"
#include "script/debug/script_inspector.h"
#include "script/pubsub/pubsub_hub.h"

enum {
    HEARTBEAT_MS = 20,
    IDLE_HEARTBEAT_MS = 750, /* body_budget_sweep() must be less than a second late */
    IDLE_TURNS = 3,          /* of the loop between two heartbeats; timers alone take that many */
    DRAIN_AFTER_MS = 20,
    RETIRE_IDLE_MS = 2000,
    CONTROL_WAIT_MS = 2000,
    TRIM_MS = 3000,
    RECYCLE_MS = 5000, /* drain timeout after modules exceeded the heap limit */
};

/* Adds the hub's counters to p, and publishes its gauge. */
static void add_pubsub_stats(const struct worker *w, struct proxy_stats *p)
{
    const struct pubsub_hub_stats *s = pubsub_hub_stats(w->pubsub);
    p->counts[PROXY_COUNTER_PUBSUB_PUBLISHED] += s->published;
    p->counts[PROXY_COUNTER_PUBSUB_DELIVERED] += s->delivered;
    p->counts[PROXY_COUNTER_PUBSUB_SLOW] += s->slow;
    p->counts[PROXY_COUNTER_PUBSUB_OVERLOAD] += s->overloaded;
    atomic_store_explicit(&w->page->pubsub_subscribers, s->subscribers, memory_order_relaxed);
}

static void publish_counters(struct worker *w)
{
    struct proxy_stats p;
    struct http_server_stats h;
    proxy_stats_get(w->proxy, &p);
    http_server_stats_get(w->http, &h);
    worker_tcp_add_stats(w, &p, &h);
    add_pubsub_stats(w, &p);
    worker_counters_publish(&w->counters, w->page, &p, &h);
    atomic_store_explicit(&w->page->module_heap_bytes, script_vm_heap_bytes(w->vm),
                          memory_order_relaxed);
}

/* Skips the teardown, for which the supervisor leaves no time. */
static void exit_now(struct worker *w)
{
    publish_counters(w);
    line_writer_destroy(w->access_log);
    _exit(EXIT_SUCCESS);
}

static void on_exported(void *user)
{
    struct worker *w = user;
    if (timeout_is_set(&w->abort))
        exit_now(w);
    loop_stop(w->loop);
}

static void on_idle(void *user)
{
    const struct worker *w = user;
    otlp_batch_drain(w->traces, on_exported, user);
}

static void on_runs_ended(void *user)
{
    const struct worker *w = user;
    script_wait_until_on_idle(w->vm, on_idle, user);
}

/* Modules may still run background work after their responses. */
static void on_tcp_drained(void *user)
{
    const struct worker *w = user;
    scheduled_runs_on_idle(w->scheduled, on_runs_ended, user);
}

/* A TCP connection has no point at which it could be closed safely, so it runs to its end. */
static void on_drained(void *user)
{
    const struct worker *w = user;
    tcp_server_drain(w->tcp, on_tcp_drained, user);
}

static void stop_accepting(struct worker *w)
{
    if (w->stopping)
        return;
    w->stopping = true;
    for (uint32_t i = 0; i < w->launch->workers; i++)
        listeners_stop(w->listeners[i]);
    worker_ports_stop(w->ports);
    worker_udp_stop(w->udp);
    accept_balance_stop(w->balance);
    atomic_store(&w->page->serves, 0); /* once this is visible, nothing more is accepted */
    timeout_set(&w->drain, DRAIN_AFTER_MS);
}

static void stop(struct worker *w)
{
    proxy_drain(w->proxy);
    stop_accepting(w);
}

static void on_retire(void *user, int signum)
{
    struct worker *w = user;
    if (signum != WORKER_SIGNAL_KEEP_STREAMS)
        proxy_drain(w->proxy);
    if (w->stopping)
        return;
    stop_accepting(w);
    w->retired = true;
    http_server_retire(w->http, on_drained, w);
    timeout_set(&w->drain, RETIRE_IDLE_MS);
}

/* The delay gave the last accepted connections time to send their requests. */
static void on_drain(struct timeout *t)
{
    struct worker *w = container_of(t, struct worker, drain);
    http_server_drain(w->http, on_drained, w);
}

/* At shutdown, accepts the backlogs and closes the sockets. A replaced worker leaves the backlogs
 * to the others. */
static void close_sockets(struct worker *w)
{
    for (uint32_t i = 0; i < w->launch->workers; i++) {
        if (w->serving && !w->retired)
            listeners_drain(w->listeners[i]);
        listeners_destroy(w->listeners[i]);
        w->listeners[i] = NULL;
    }
    worker_ports_close(w->ports, w->serving && !w->retired);
}

/* Exits because a new VM did not release the memory. Siblings accept this worker's connections
 * until the supervisor has restarted it. */
static void recycle(struct worker *w)
{
    log_warn("worker", "the modules use more than limits.module_heap_mb: restarting this worker");
    atomic_store(&w->page->heartbeat_ns, 0);
    timeout_set(&w->recycle_timer, RECYCLE_MS);
    stop(w);
}

static void on_recycle_timeout(struct timeout *t)
{
    struct worker *w = container_of(t, struct worker, recycle_timer);
    loop_stop(w->loop);
}

/* The last state holds while the control process restarts. */
static void note_stall(struct worker *w)
{
    const uint32_t readiness = atomic_load(&w->scoreboard->control_ready);
    if (readiness != 0)
        w->is_stalled = readiness == SCOREBOARD_STALLED;
}

/* The heartbeat is in the future only while the loop blocks, so a hang is timed from its start. */
static void on_sleep(void *user, bool is_asleep)
{
    struct worker *w = user;
    if (w->stopping || (is_asleep && script_vm_wants_restart(w->vm)))
        return;
    if (is_asleep) {
        publish_counters(w);
        timeout_move(&w->heartbeat, w->sleep_ms);
        atomic_store(&w->page->heartbeat_ns, w->heartbeat.due_ms * NS_PER_MS + paused_time_ns());
        return;
    }
    atomic_store(&w->page->heartbeat_ns, loop_now_ns(w->loop) + paused_time_ns());
    note_stall(w);
    if (w->heartbeat.due_ms > loop_now_ms(w->loop) + HEARTBEAT_MS)
        timeout_set(&w->heartbeat, HEARTBEAT_MS);
}

static void on_heartbeat(struct timeout *t)
{
    struct worker *w = container_of(t, struct worker, heartbeat);
    body_budget_sweep(w->bodies, loop_now_ms(w->loop));
    catalog_evict_idle(w->catalog, loop_now_ms(w->loop));
    uint64_t now = now_mono_ns();
    note_stall(w);
    publish_counters(w);
    module_log_report_drops(&w->lines, loop_now_ms(w->loop));
    timeout_set(&w->heartbeat, HEARTBEAT_MS);
    if (timeout_is_set(&w->recycle_timer))
        return;
    atomic_store_explicit(&w->page->heartbeat_ns, now + paused_time_ns(), memory_order_release);
    if (w->retired && script_vm_wants_restart(w->vm))
        recycle(w);
    if (w->stopping)
        return;
    const uint64_t sleep_ms = worker_siblings_watch(w, now);
    w->sleep_ms = sleep_ms < IDLE_HEARTBEAT_MS ? sleep_ms : IDLE_HEARTBEAT_MS;
    const bool is_idle = loop_turns(w->loop) - w->turns <= IDLE_TURNS;
    w->turns = loop_turns(w->loop);
    loop_observe_sleep(w->loop, is_idle && sleep_ms > 0 ? on_sleep : NULL, w);
    if (script_vm_wants_restart(w->vm))
        recycle(w);
}

static void on_socket(void *user, int fd, const struct sockaddr *peer)
{
    struct worker *w = user;
    http_server_accept(w->http, fd, peer);
}

static void on_tls_socket(void *user, int fd, const struct sockaddr *peer)
{
    struct worker *w = user;
    http_server_accept_tls(w->http, fd, peer);
}

static void on_port_socket(void *user, int fd, const struct sockaddr *peer, uint16_t port,
                           enum model_listener_protocol protocol)
{
    struct worker *w = user;
    if (protocol == MODEL_LISTENER_HTTP)
        http_server_accept_on(w->http, fd, peer, port, NULL);
    else if (protocol == MODEL_LISTENER_HTTPS)
        http_server_accept_on(w->http, fd, peer, port, server_certs_context(w->certs));
    else
        tcp_server_accept(w->tcp, fd, peer, port,
                          protocol == MODEL_LISTENER_TLS ? server_certs_context(w->certs) : NULL);
}

static void on_port_removed(void *user, uint16_t port)
{
    struct worker *w = user;
    http_server_drain_port(w->http, port);
}

static void on_ports_updated(void *user)
{
    const struct worker *w = user;
    worker_udp_update(w->udp);
}

static void on_request(void *user, struct exchange *x)
{
    struct worker *w = user;
    if (!w->is_stalled && replica_catch_up(w->replica)) {
        proxy_handle(w->proxy, x);
        return;
    }
    exchange_detach(x);
    exchange_respond(
        x, 503, NULL, STR("application/json"),
        w->is_stalled
            ? STR("{\"error\":\"this node is out of date\",\"code\":\"state_unavailable\"}\n")
            : STR("{\"error\":\"the state cannot be read\",\"code\":\"state_unavailable\"}\n"));
}

/* Takes ownership of x and responds with 200, with 503 if serves is false, or with 405 for methods
 * other than GET and HEAD. */
static void respond_to_health_path(struct exchange *x, bool serves)
{
    const struct str method = x->request->method;
    struct http_header allow = {STR("Allow"), STR("GET, HEAD"), HTTP_HEADER_OTHER};
    struct http_header no_store = {STR("Cache-Control"), STR("no-store"), HTTP_HEADER_OTHER};
    struct http_headers fields = {.v = &no_store, .n = 1, .cap = 1};
    uint16_t status = serves ? 200 : 503;
    struct str body = serves ? STR("{\"status\":\"ok\"}\n") : STR("{\"status\":\"not ready\"}\n");
    if (!str_eq(method, STR("GET")) && !str_eq(method, STR("HEAD"))) {
        fields.v = &allow;
        status = 405;
        body = STR("{\"error\":\"method not allowed\",\"code\":\"method_not_allowed\"}\n");
    }
    exchange_detach(x);
    exchange_respond(x, status, &fields, STR("application/json"), body);
}

/* Built-in paths bypass routes, policies and limits. */
static void on_any_request(void *user, struct exchange *x)
{
    struct worker *w = user;
    struct str path = {0};
    struct str query = {0};
    bool has_query = false;
    url_split_target(x->request->target, &path, &query, &has_query);
    const struct str health = str_of(w->launch->config->proxy.health_path);
    if (health.len > 0 && str_eq(path, health)) {
        respond_to_health_path(x,
                               !w->shutting_down && !w->is_stalled && replica_catch_up(w->replica));
    } else if (!acme_challenge_respond(x, path, w->replica)) {
        on_request(user, x);
    }
}

/* The control process waits for this worker only once it sees a heartbeat, so load everything that
 * it applied before then. */
static void on_loaded(void *user)
{
    struct worker *w = user;
    if (w->stopping)
        return;
    atomic_store(&w->page->heartbeat_ns, now_mono_ns() + paused_time_ns());
    scoreboard_require(w->page, atomic_load(&w->scoreboard->revision));
    note_stall(w);
    w->serving = true;
    if (offline_is_on)
        offline_link_announce(false, w->launch->store_dir);
    listeners_start(w->listeners[w->index]);
    worker_udp_start(w->udp);
    accept_balance_start(w->balance);
    atomic_store(&w->page->serves, (uint64_t)w->index + 1);
    timeout_set(&w->heartbeat, HEARTBEAT_MS);
}

/* Idle connections get the same time as in a reload. */
static void on_shutdown_delay(struct timeout *t)
{
    struct worker *w = container_of(t, struct worker, shutdown_delay);
    const bool was_stopping = w->stopping;
    stop(w);
    close_sockets(w);
    if (was_stopping)
        return;
    http_server_retire(w->http, on_drained, w);
    timeout_set(&w->drain, RETIRE_IDLE_MS);
}

static void on_end_streams(void *user, int signum)
{
    (void)signum;
    const struct worker *w = user;
    tcp_server_abort(w->tcp);
    proxy_end_streams(w->proxy);
}

/* Resets the connections, so that a truncated stream does not look complete. The loop goes on
 * briefly, because a request's log line may wait for requestFinished. */
static void on_abort(void *user, int signum)
{
    (void)signum;
    struct worker *w = user;
    if (timeout_is_set(&w->abort))
        return;
    timeout_set(&w->abort, WORKER_ABORT_MS / 4);
    stop_accepting(w);
    worker_udp_destroy(w->udp);
    w->udp = NULL;
    tcp_server_abort(w->tcp);
    http_server_abort(w->http);
}

static void on_abort_timeout(struct timeout *t)
{
    exit_now(container_of(t, struct worker, abort));
}

static void on_term(void *user, int signum)
{
    (void)signum;
    struct worker *w = user;
    const uint64_t delay_ms = (uint64_t)w->launch->config->limits.shutdown_delay_ms;
    if (w->shutting_down)
        return;
    w->shutting_down = true;
    if (delay_ms > 0 && w->serving && !w->stopping) {
        http_server_retire(w->http, NULL, NULL);
        timeout_set(&w->shutdown_delay, delay_ms);
        return;
    }
    stop(w);
    if (w->listeners[0] != NULL)
        close_sockets(w);
}

static void on_handshake_failure(void *user, const struct tls_failures_report *report)
{
    const struct worker *w = user;
    proxy_handshake_failed(w->proxy, report);
}

static bool expects_proxy_header(void *user, uint16_t port, const char *peer)
{
    const struct worker *w = user;
    return proxy_expects_proxy_header(w->proxy, port, peer);
}

static void open_http(struct worker *w)
{
    const struct config_limits *l = &w->launch->config->limits;
    struct http_server_options server = http_setup_server(l);
    server.proxy_protocol = w->launch->config->proxy.proxy_protocol == CONFIG_PROXY_PROTOCOL_ON;
    server.expects_proxy_header = expects_proxy_header;
    server.expects_proxy_header_user = w;
    server.allow_h2c = w->launch->config->proxy.enable_h2c;
    w->gate = (struct conn_limit){
        .node = w->node,
        .worker = w->slot,
        .connections_max = (uint32_t)w->launch->config->proxy.max_connections_per_client,
        .ipv6_prefix = (unsigned)w->launch->config->proxy.limit_ipv6_prefix,
    };
    if (w->gate.connections_max > 0)
        server.gate = conn_limit_for_server(&w->gate);
    w->certs = server_certs_create_for_proxy(w->launch);
    server.tls = w->launch->config->proxy.tls.enabled ? server_certs_context(w->certs) : NULL;
    server.handshakes = (struct tls_failures_observer){on_handshake_failure, w};
    w->bodies = body_budget_create((size_t)l->body_memory);
    w->http = http_server_create(w->loop, &server, on_any_request, w);
    w->resolver = http_setup_resolver(w->loop, w->launch->config);
    http_setup_share_resolver(w->resolver, node_segment_names(w->node), w->launch->workers);
    struct http_client_options client = http_setup_client(l, w->resolver);
    client.descriptors = w->descriptors;
    client.deny_private = w->launch->config->proxy.disable_private_ips;
    client.unix_sockets = config_unix_sockets(w->launch->config);
    listener_guard_init(&w->guard, w->launch);
    client.deny_listeners = &w->guard.for_services;
    w->client = http_client_create(w->loop, &client);
    client.deny_listeners = &w->guard.admin;
    w->module_client = http_client_create(w->loop, &client);
}

static void on_reopen(void *user, int signum)
{
    const struct worker *w = user;
    (void)signum;
    if (w->access_log != NULL)
        line_writer_reopen(w->access_log);
}

static json_t *find_challenge(void *replica, struct str name)
{
    return replica_system_entry(replica, SYSTEM_ENTRIES_ALPN_CHALLENGE, name);
}

static void on_certificate(void *user, struct str cert, struct str key)
{
    const struct worker *w = user;
    server_certs_set_default(w->certs, cert, key);
}

static void on_site_settings(void *user, unsigned ambiguity_options,
                             struct model_strings *unix_sockets)
{
    struct worker *w = user;
    struct config *c = w->launch->config;
    const struct model_strings before = c->proxy.unix_sockets;
    c->proxy.unix_sockets = *unix_sockets;
    *unix_sockets = before;
    http_client_set_unix_sockets(w->client, config_unix_sockets(c));
    http_client_set_unix_sockets(w->module_client, config_unix_sockets(c));
    proxy_set_ambiguity_options(w->proxy, ambiguity_options);
}

static void on_https_hosts(void *user, const struct model_strings *hosts)
{
    const struct worker *w = user;
    proxy_set_https_hosts(w->proxy, hosts);
}

static void on_run(void *user, struct str json)
{
    const struct worker *w = user;
    scheduled_runs_start(w->scheduled, json);
}

static uint32_t count_connections(void *user)
{
    const struct worker *w = user;
    struct http_server_stats http;
    struct tcp_server_stats tcp;
    http_server_stats_get(w->http, &http);
    tcp_server_stats_get(w->tcp, &tcp);
    return http.connections + tcp.connections;
}

/* Clients of a port without HTTP/2 open many connections, which the kernel spreads well enough. */
static void open_listeners(struct worker *w)
{
    const uint32_t burst = (uint32_t)w->launch->config->limits.accept_burst;
    const struct accept_balance_options balance = {.launch = w->launch,
                                                   .scoreboard = w->scoreboard,
                                                   .index = w->index,
                                                   .slot = w->slot,
                                                   .late_ms = WORKER_SIBLINGS_LATE_MS,
                                                   .connections = count_connections,
                                                   .user = w};
    w->balance = accept_balance_create(w->loop, &balance);
    struct listener_gate *gate = accept_balance_gate(w->balance);
    for (uint32_t i = 0; i < w->launch->workers; i++) {
        int fds[CONFIG_HOSTS_MAX];
        const size_t n = sockets_of_worker(w->launch, i, fds);
        w->listeners[i] = listeners_create(w->loop, fds, n, burst, on_socket, w);
        const size_t secure = sockets_of_tls(w->launch, i, fds);
        listeners_add(w->listeners[i], fds, secure, on_tls_socket, w);
        listeners_set_gate(w->listeners[i], w->launch->config->proxy.enable_h2c ? 0 : n, gate);
    }
    w->ports =
        worker_ports_create(w->loop, &(struct worker_ports_options){.catalog = w->catalog,
                                                                    .burst = burst,
                                                                    .gate = gate,
                                                                    .on_accept = on_port_socket,
                                                                    .on_removed = on_port_removed,
                                                                    .on_updated = on_ports_updated,
                                                                    .user = w});
    w->udp = worker_udp_create(w);
}

static void open_replica(struct worker *w)
{
    struct replica_options options = {
        .launch = w->launch,
        .slot = w->slot,
        .scoreboard = w->scoreboard,
        .catalog = w->catalog,
        .geoip = &w->geoip,
        .node = w->node,
        .control_wait_ms = CONTROL_WAIT_MS,
        .on_loaded = on_loaded,
        .on_certificate = on_certificate,
        .on_https_hosts = on_https_hosts,
        .on_site_settings = on_site_settings,
        .on_run = on_run,
        .on_sample = worker_samples_report,
        .user = w,
    };
    w->replica = replica_create(w->loop, &options);
    w->scheduled =
        scheduled_runs_create(w->loop, w->vm, w->replica, node_segment_breakers(w->node));
    server_certs_follow(w->certs, w->catalog, find_challenge, w->replica);
}

static void finish(struct worker *w)
{
    publish_counters(w);
    atomic_store(&w->page->heartbeat_ns, 0);
    for (uint32_t i = 0; i < w->launch->workers; i++)
        listeners_destroy(w->listeners[i]);
    worker_ports_destroy(w->ports);
    worker_siblings_close(w);
    accept_balance_destroy(w->balance);
    timeout_finish(&w->heartbeat);
    malloc_trimmer_finish(&w->trimmer);
    timeout_finish(&w->recycle_timer);
    timeout_finish(&w->drain);
    timeout_finish(&w->abort);
    timeout_finish(&w->sampling);
    timeout_finish(&w->shutdown_delay);
    worker_udp_destroy(w->udp);
    w->udp = NULL;
    tcp_server_destroy(w->tcp);
    http_server_destroy(w->http);
    server_certs_destroy(w->certs);
    proxy_destroy(w->proxy);
    otlp_batch_destroy(w->traces);
    http_client_destroy(w->client);
    http_client_destroy(w->module_client);
    scheduled_runs_destroy(w->scheduled);
    w->scheduled = NULL; /* JavaScript may still run */
    replica_destroy(w->replica);
    worker_geoip_finish(&w->geoip);
    cluster_rates_destroy(w->rates);
    catalog_destroy(w->catalog);
    script_inspector_close();
    script_vm_destroy(w->vm);
    tcp_client_pool_destroy(w->sockets);
    pubsub_hub_destroy(w->pubsub);
    line_writer_destroy(w->access_log); /* a line may wait for requestFinished */
    spill_file_destroy(w->spill);
    body_budget_destroy(w->bodies);
    listener_guard_finish(&w->guard);
    resolver_destroy(w->resolver);
    descriptors_destroy(w->descriptors);
    free(w->global_headers);
    json_decref(w->declared_secrets);
    free(w->tags);
    scoreboard_unmap(w->scoreboard);
    node_job_failures_share(NULL);
    node_segment_unmap(w->node);
    /* Last, so that a late signal cannot end the worker before it has written its access log. */
    for (size_t i = 0; i < ARRAY_LEN(w->signals); i++)
        signals_stop_and_ignore(w->signals[i]);
    loop_destroy(w->loop);
}

/* By default glibc returns memory to the kernel as soon as 128 KiB are free. That would cost about
 * fifty page faults for each compressed response. */
static void tune_malloc(void)
{
    enum { MIB = 1 << 20 };
    (void)mallopt(M_TRIM_THRESHOLD, 2 * MIB);
    (void)mallopt(M_MMAP_THRESHOLD, MIB);
}

static void open_pubsub(struct worker *w)
{
    const struct config_limits *l = &w->launch->config->limits;
    w->pubsub =
        pubsub_hub_create(&(struct pubsub_hub_options){.loop = w->loop,
                                                       .message_max = (size_t)l->pubsub_message_max,
                                                       .backlog_max = (size_t)l->pubsub_backlog,
                                                       .node = w->node,
                                                       .slot = w->slot});
}

int worker_run(struct launch *l, const struct launch_child *identity)
{
    struct worker w = {
        .launch = l, .index = identity->index, .slot = identity->slot, .loop = loop_create()};
    struct err e = {0};
    tune_malloc();
    if (scoreboard_map(LAUNCH_FD_SCOREBOARD, launch_slots(l), &w.scoreboard, &e) != ERR_OK ||
        node_segment_map(LAUNCH_FD_NODE, &w.node, &e) != ERR_OK) {
        log_error("worker", "%s", e.msg);
        loop_destroy(w.loop);
        return EXIT_FAILURE;
    }
    node_job_failures_share(w.node);
    if (l->config->proxy.io_uring && !loop_enable_send_batch(w.loop))
        log_debug("worker", "io_uring is unavailable, using one system call per write: %s",
                  strerrordesc_np(errno));
    w.page = &w.scoreboard->worker[w.slot];
    worker_counters_begin(&w.counters, w.page);
    node_series_reset_worker(node_segment_series(w.node), w.slot);
    if (l->workers > 1)
        node_series_set_worker(node_segment_series(w.node), w.slot);
    timeout_init(&w.heartbeat, w.loop, on_heartbeat);
    malloc_trimmer_init(&w.trimmer, w.loop, TRIM_MS);
    timeout_init(&w.recycle_timer, w.loop, on_recycle_timeout);
    timeout_init(&w.drain, w.loop, on_drain);
    timeout_init(&w.abort, w.loop, on_abort_timeout);
    timeout_init(&w.shutdown_delay, w.loop, on_shutdown_delay);
    w.signals[0] = signals_watch(w.loop, SIGTERM, on_term, &w);
    w.signals[1] = signals_watch(w.loop, LAUNCH_SIGNAL_RETIRE, on_retire, &w);
    w.signals[2] = signals_watch(w.loop, WORKER_SIGNAL_ABORT, on_abort, &w);
    w.signals[3] = signals_watch(w.loop, WORKER_SIGNAL_KEEP_STREAMS, on_retire, &w);
    w.signals[4] = signals_watch(w.loop, LAUNCH_SIGNAL_REOPEN, on_reopen, &w);
    w.signals[5] = signals_watch(w.loop, WORKER_SIGNAL_END_STREAMS, on_end_streams, &w);
    if (offline_is_on)
        worker_offline_open(&w, on_any_request);
    worker_descriptors_open(&w);
    open_http(&w);
    open_pubsub(&w);
    worker_scripts_open(&w);
    worker_samples_open(&w);
    worker_proxy_open(&w);
    worker_tcp_open(&w);
    open_listeners(&w);
    worker_siblings_open(&w);
    open_replica(&w);
    loop_run(w.loop);
    offline_mode_exit(EXIT_SUCCESS);
    finish(&w);
    return EXIT_SUCCESS;
}
