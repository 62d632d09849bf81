#include "programs/server/control/control_admin.h"

#include <stdlib.h>

#include "config/file/keys/address.h"
#include "config/file/keys/kubernetes_keys.h"
#include "config/file/schema/config_schema.h"
#include "config/model/modules/module_wasm.h"
#include "control/acme/acme.h"
#include "control/admin/router/admin.h"
#include "control/cluster/ops/cluster_admin.h"
#include "control/kube/control/kube_controller.h"
#include "control/telemetry/job_metrics.h"
#include "control/telemetry/metrics.h"
#include "core/base/mem.h"
#include "core/base/version.h"
#include "core/codec/json/json_access.h"
#include "core/codec/prometheus.h"
#include "process/launch.h"
#include "process/scoreboard.h"
#include "process/sockets.h"
#include "programs/server/control/control_internal.h"
#include "programs/server/control/control_listeners.h"
#include "programs/server/control/control_state.h"
#include "programs/server/control/job_runner.h"
#include "programs/server/control/jobs.h"
#include "programs/server/jobs/cert_expiry.h"
#include "programs/server/jobs/listener_ports.h"
#include "programs/server/jobs/profiler.h"
#include "programs/server/jobs/schedule_state.h"
#include "programs/server/jobs/scheduler.h"
#include "programs/server/listener_guard.h"
#include "programs/server/server_certs.h"
#include "proxy/policies/oidc/oidc_console.h"
#include "proxy/policies/policy_table.h"
#include "proxy/setup/change_setup.h"
#include "proxy/setup/http_setup.h"
#include "proxy/setup/script_setup.h"
#include "state/change/kv/apply_barrier.h"
#include "state/replication/lineage.h"

enum { ADMIN_CONNECTIONS_MAX = 1024, ADMIN_DRAIN_MAX = 64 * 1024 };

static bool is_ready(void *user)
{
    const struct control *c = user;
    return c->ready && !c->shutting_down &&
           cluster_admin_readiness(c->cluster_admin) == SCOREBOARD_READY &&
           scoreboard_count(c->scoreboard, SCOREBOARD_UP) > 0;
}

static json_t *source_of(void *user, struct store_read *read, const struct model_ref *ref)
{
    struct control *c = user;
    return init_sources_describe(&c->sources, read, ref);
}

static json_t *site_of(void *user, const struct model_ref *ref)
{
    struct control *c = user;
    return init_sources_site(&c->sources, ref);
}

static bool write_memory_metric(const struct control *c, struct buf *out)
{
    static const char name[] = "dgate_memory_overcommitted";
    return prometheus_family(out, name, PROMETHEUS_GAUGE,
                             "1 if the node's limits allow more memory than it has.") &&
           prometheus_sample(out, name, NULL, c->local.memory_problem != NULL ? 1 : 0);
}

static bool write_metrics(void *user, struct buf *out)
{
    const struct control *c = user;
    return metrics_write(out, c->scoreboard, c->node, version_text()) &&
           write_memory_metric(c, out) && admin_write_metrics(c->admin, out) &&
           job_runner_write_metrics(c->jobs, out) && job_metrics_write(out, c->node) &&
           (c->shared != NULL ? control_state_write_metrics(c->shared, out)
                              : cluster_admin_write_metrics(c->cluster_admin, out));
}

static void add_stats(void *user, json_t *row)
{
    const struct control *c = user;
    job_runner_add_stats(c->jobs, row);
}

static enum admin_metrics_routes route_metrics(const struct config *c)
{
    static const enum admin_metrics_routes all[] = {
        [CONFIG_ROUTE_METRICS_OFF] = ADMIN_METRICS_NO_ROUTES,
        [CONFIG_ROUTE_METRICS_COUNTERS] = ADMIN_METRICS_COUNTERS,
        [CONFIG_ROUTE_METRICS_HISTOGRAMS] = ADMIN_METRICS_HISTOGRAMS};
    return all[c->metrics.routes];
}

static void when_everywhere(void *user, apply_barrier_done_fn done, void *done_user)
{
    struct control *c = user;
    if (c->shared != NULL)
        control_state_when_everywhere(c->shared, done, done_user);
    else if (c->barrier != NULL)
        apply_barrier_wait(c->barrier, done, done_user);
    else
        done(done_user, NULL);
}

static bool is_state_available(void *user)
{
    const struct control *c = user;
    return control_state_is_available(c->shared);
}

static bool is_state_ready(void *user, bool is_required)
{
    const struct control *c = user;
    return control_state_is_ready(c->shared, is_required);
}

static struct admin_shared_state shared_state(const struct control *c)
{
    if (c->shared == NULL)
        return (struct admin_shared_state){0};
    return (struct admin_shared_state){c->state.store, is_state_available, is_state_ready};
}

static json_t *module_config(void *user, struct str ns)
{
    const struct control *c = user;
    json_t *config = script_setup_config(c->launch->config);
    if (module_wasm_is_allowed(&c->launch->config->proxy.wasm_namespaces, ns))
        json_put(json_object_get(config, "proxy"), "wasm_namespaces", json_pack("[s]", "*"));
    return config;
}

static json_t *module_listeners(void *user)
{
    const struct control *c = user;
    return listener_guard_list(c->launch);
}

static void run_module(void *user, const struct model_ref *module, const char *cron,
                       scheduler_done_fn done, void *done_user)
{
    const struct control *c = user;
    scheduler_run(job_runner_find(c->jobs, &scheduler_job), module, cron, done, done_user);
}

static json_t *listener_status(void *user)
{
    const struct control *c = user;
    return listener_ports_status(job_runner_find(c->jobs, &listener_ports_job));
}

static json_t *expiring_certificates(void *user)
{
    const struct control *c = user;
    return cert_expiry_due(job_runner_find(c->jobs, &cert_expiry_job));
}

static json_t *host_takeovers(void *user)
{
    const struct control *c = user;
    return kube_controller_takeovers(job_runner_find(c->jobs, &kube_controller_job));
}

static void retry_order(void *user, const struct model_ref *domain, acme_retry_fn done,
                        void *done_user)
{
    const struct control *c = user;
    acme_retry(job_runner_find(c->jobs, &acme_job), domain, done, done_user);
}

static void record_profile(void *user, const struct admin_profile_request *request)
{
    const struct control *c = user;
    profiler_record(job_runner_find(c->jobs, &profiler_job), request);
}

static void start_sso(void *user, struct str client, bool prompts, oidc_console_fn done,
                      void *done_user)
{
    const struct control *c = user;
    oidc_console_start(job_runner_find(c->jobs, &oidc_console_job), client, prompts, done,
                       done_user);
}

static void complete_sso(void *user, struct str client, struct str attempt, json_t *response,
                         oidc_console_fn done, void *done_user)
{
    const struct control *c = user;
    oidc_console_complete(job_runner_find(c->jobs, &oidc_console_job), client, attempt, response,
                          done, done_user);
}

static struct admin_sso_options sso_options(const struct control *c)
{
    const struct config_oidc *oidc = &c->launch->config->admin.oidc;
    return (struct admin_sso_options){.roles = oidc->enabled ? oidc->roles : NULL,
                                      .issuer = oidc->issuer,
                                      .client_id = oidc->client_id,
                                      .client_secret = oidc->client_secret,
                                      .groups_claim = oidc->groups_claim,
                                      .label = oidc->label,
                                      .console_url = oidc->redirect_uri,
                                      .logout_url = oidc->logout_url,
                                      .session_ms = oidc->session_ttl_ms,
                                      .entries = c->state.kv,
                                      .start = start_sso,
                                      .complete = complete_sso};
}

/* Behind another proxy, DNS has the addresses of that one. */
static bool lacks_ipv6(const struct config *c)
{
    bool is_reachable = false;
    for (size_t i = 0; i < c->proxy.hosts.n; i++) {
        const struct str host = str_of(c->proxy.hosts.v[i]);
        if (str_eq(host, STR("127.0.0.1")) || str_eq(host, STR("::1")) ||
            str_eq(host, STR("localhost")))
            continue;
        if (!str_contains(host, STR(".")))
            return false;
        is_reachable = true;
    }
    return is_reachable && !c->kubernetes.enabled && c->proxy.trusted_proxies.n == 0 &&
           c->proxy.proxy_protocol == CONFIG_PROXY_PROTOCOL_OFF;
}

static void open_admin_api(struct control *c)
{
    const struct config *config = c->launch->config;
    struct admin_auth_config_user *users = mem_calloc(config->admin.users.n + 1, sizeof(*users));
    for (size_t i = 0; i < config->admin.users.n; i++) {
        users[i].name = config->admin.users.v[i].username;
        users[i].password = config->admin.users.v[i].password;
    }
    static const enum admin_auth_config_method methods[] = {
        [CONFIG_AUTH_NONE] = ADMIN_AUTH_CONFIG_NONE,
        [CONFIG_AUTH_BASIC] = ADMIN_AUTH_CONFIG_BASIC,
        [CONFIG_AUTH_KEY] = ADMIN_AUTH_CONFIG_KEY};

    struct admin_options options = {
        .loop = c->loop,
        .store = c->store,
        .changes = c->changes,
        .source_of = source_of,
        .site_of = site_of,
        .engine = c->state.engine,
        .shared = shared_state(c),
        .usage_days = config->limits.usage_days,
        .auth = {.allow_list = &config->admin.allow_list,
                 .x_forwarded_for_depth = config->admin.x_forwarded_for_depth,
                 .trusted_proxies = &config->admin.trusted_proxies,
                 .method = methods[config->admin.auth],
                 .users = users,
                 .user_count = config->admin.users.n,
                 .keys = &config->admin.keys,
                 .key_header = config->admin.key_header,
                 .key_query = config->admin.key_query},
        .sso = sso_options(c),
        .read_only = config->admin.read_only || config->kubernetes.enabled,
        .changes_state = kubernetes_keys_shares_state(config) && !config->admin.read_only,
        .host_names = &config->admin.names,
        .has_tls = config->admin.tls.enabled,
        .default_namespace = !config->disable_default_namespace,
        .body_max = (size_t)config->limits.admin_body_max,
        .version = version_text(),
        .config_schema = config_schema_for_server,
        .proxy_port = (uint16_t)c->launch->proxy_port,
        .proxy_tls_port = (uint16_t)c->launch->tls_port,
        .has_proxy_tls = config->proxy.tls.enabled,
        .has_proxy_depth = config->proxy.x_forwarded_for_depth > 0,
        .has_private_acme = strstr(config->acme.directory, ".api.letsencrypt.org/") == NULL,
        .ipv6_resolver = lacks_ipv6(config) ? c->resolver : NULL,
        .policies = &policy_table,
        .path_flags = config_path_flags(config),
        .server = change_setup_server(config),
        .module_config = module_config,
        .module_listeners = module_listeners,
        .listener_status = listener_status,
        .proxy_cert = config->proxy.tls.enabled ? config->proxy.tls.cert : NULL,
        .admin_cert = config->admin.tls.enabled ? config->admin.tls.cert : NULL,
        .expiring_certificates = expiring_certificates,
        .host_takeovers = config->kubernetes.enabled ? host_takeovers : NULL,
        .retry_order = retry_order,
        .profile = record_profile,
        .client = c->client,
        .node = c->node,
        .journal = c->journal,
        .event_streams = (uint32_t)config->limits.event_streams,
        .ready = is_ready,
        .check_loaded =
            config->cluster.enabled && !config->kubernetes.enabled ? lineage_check_loaded : NULL,
        .metrics = config->disable_metrics ? NULL : write_metrics,
        .metrics_routes = route_metrics(config),
        .add_stats = add_stats,
        .scheduler = {.describe = schedule_state_describe, .run = run_module},
        .cluster = c->cluster_host,
        .local = &c->local,
        .when_everywhere = config->cluster.enabled ? when_everywhere : NULL,
        .user = c,
    };
    c->admin = admin_create(&options);
    free(users);
}

/* Starts an HTTP server for a on these sockets. */
static void open_server(struct control *c, struct admin *a,
                        struct control_listeners_sockets sockets)
{
    const struct config_limits *limits = &c->launch->config->limits;
    struct http_server_options http = http_setup_server(limits);
    http.connections_max = ADMIN_CONNECTIONS_MAX;
    http.may_evict = admin_may_evict;
    http.checks_user = a == c->admin;
    http.drain_max = ADMIN_DRAIN_MAX;
    http.tls = server_certs_context(c->certs);
    sockets.burst = (uint32_t)limits->accept_burst;
    if (sockets.n > 0)
        control_listeners_open(c->listeners, &sockets, &http, admin_handle, a);
}

static void open_admin_server(struct control *c, const int *fds, size_t n, bool secure)
{
    open_server(c, c->admin,
                (struct control_listeners_sockets){.fds = fds, .n = n, .secure = secure});
}

static void open_admin(struct control *c)
{
    int fds[CONFIG_HOSTS_MAX];
    if (!c->launch->config->admin.enabled)
        return;
    open_admin_api(c);
    c->certs = server_certs_create(c->launch, &c->launch->config->admin.tls);
    open_admin_server(c, fds, sockets_of_admin(c->launch, fds), false);
    open_admin_server(c, fds, sockets_of_admin_tls(c->launch, fds), true);
}

static void open_health(struct control *c)
{
    const struct config *config = c->launch->config;
    int fds[CONFIG_HOSTS_MAX];
    const size_t n = sockets_of_health(c->launch, fds);
    if (n == 0)
        return;
    const bool admits_nodes = c->shared != NULL && config->cluster.endpoints[0] == '\0';
    const bool metrics = config->admin.health_metrics && !config->disable_metrics;
    const struct admin_options options = {
        .loop = c->loop,
        .auth = {.x_forwarded_for_depth = -1},
        .health_only = true,
        .admits_nodes = admits_nodes,
        .body_max = admits_nodes ? (size_t)config->limits.admin_body_max : 0,
        .shared = shared_state(c),
        .cluster = c->cluster_host,
        .version = version_text(),
        .ready = is_ready,
        .metrics = metrics ? write_metrics : NULL,
        .metrics_routes = route_metrics(config),
        .store = c->store,
        .node = c->node,
        .user = c,
    };
    c->health = admin_create(&options);
    open_server(c, c->health, (struct control_listeners_sockets){.fds = fds, .n = n});
}

void control_admin_open(struct control *c)
{
    open_admin(c);
    open_health(c);
}
