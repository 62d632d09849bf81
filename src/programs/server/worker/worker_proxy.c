#include "programs/server/worker/worker_proxy.h"

#include "config/model/routes/rate.h"
#include "control/telemetry/trace_export.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/offline.h"
#include "core/base/time_units.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "core/io/spill_file.h"
#include "core/shm/node_segment.h"
#include "process/messages.h"
#include "process/scoreboard.h"
#include "programs/server/worker/replica.h"
#include "programs/server/worker/worker_internal.h"
#include "programs/server/worker/worker_offline.h"
#include "programs/server/worker/worker_sockets.h"
#include "programs/server/worker/worker_udp.h"
#include "proxy/catalog/catalog.h"
#include "proxy/policies/policy_table.h"
#include "proxy/request/downstream/cluster_rates.h"
#include "proxy/request/pipeline/proxy.h"
#include "state/store/store.h"

static bool may_log_module_error(void *user)
{
    struct worker *w = user;
    return module_log_admit_failure(&w->lines, loop_now_ms(w->loop));
}

static enum err_code read_stored(void *user, const struct model_ref *ref, struct buf *out)
{
    const struct worker *w = user;
    return replica_stored(w->replica, ref, out);
}

static uint64_t state_revision(void *user, struct str key)
{
    const struct worker *w = user;
    return replica_revision(w->replica, key);
}

static void call_control(void *user, uint64_t op, struct str args, script_state_done done,
                         void *done_user)
{
    const struct worker *w = user;
    replica_call(w->replica, op, args, done, done_user);
}

static enum err_code read_session(void *user, struct str id, struct buf *out)
{
    const struct worker *w = user;
    struct store_read *read = replica_state_snapshot(w->replica, NULL);
    json_t *session =
        read != NULL ? system_entries_get(read, SYSTEM_ENTRIES_OIDC_SESSION, id, NULL) : NULL;
    const bool found = session != NULL && json_text_write(out, session);
    json_decref(session);
    if (read == NULL || store_read_end(read, NULL) != ERR_OK)
        return ERR_UNAVAILABLE;
    return found ? ERR_OK : ERR_NOT_FOUND;
}

/* An expired session counts until the sweep deletes it. */
static bool has_session(void *user, struct str id)
{
    const struct worker *w = user;
    struct store_read *read = replica_state_snapshot(w->replica, NULL);
    struct buf key;
    struct str value;
    buf_init(&key, STORE_KEY_MAX);
    const bool found = read != NULL && system_entries_key(&key, SYSTEM_ENTRIES_OIDC_SESSION, id) &&
                       store_get(read, STORE_ENTRIES, buf_str(&key), &value);
    buf_finish(&key);
    return store_read_end(read, NULL) == ERR_OK && found;
}

static uint64_t session_revision(void *user, struct str id)
{
    const struct worker *w = user;
    return replica_session_revision(w->replica, id);
}

static uint64_t callers_revision(void *user)
{
    const struct worker *w = user;
    return replica_callers_revision(w->replica);
}

static bool has_state(void *user, struct str ns)
{
    const struct worker *w = user;
    return replica_has_state(w->replica, ns);
}

static bool serves_http3(void *user, uint16_t port)
{
    const struct worker *w = user;
    return worker_udp_serves(w->udp, port);
}

/* A failure is not fatal: requests are served without an access log. */
static void open_access_log(struct worker *w)
{
    const struct config *c = w->launch->config;
    struct err e = {0};
    if (c->proxy.access_log != CONFIG_ACCESS_LOG_OFF &&
        http_setup_access_log(w->loop, c, &w->access_log, &e) != ERR_OK)
        log_error("worker", "%s", e.msg);
}

/* The reply of control/cluster/ops/rate_reports.c is the number of nodes. */
static void on_rates_reported(void *user, struct str result, const struct err *error)
{
    uint64_t nodes = 0;
    const bool ok = error == NULL && str_to_u64(result, UINT16_MAX, &nodes);
    cluster_rates_reported(user, ok ? (uint32_t)nodes : 0);
}

static void report_rates(void *user, struct str report)
{
    const struct worker *w = user;
    replica_call(w->replica, MESSAGES_CALL_RATES, report, on_rates_reported, w->rates);
}

static struct store_read *begin_snapshot(void *user)
{
    const struct worker *w = user;
    struct err e = {0};
    return replica_state_snapshot(w->replica, &e);
}

static void ignore_reply(void *user, struct str result, const struct err *error)
{
    (void)user;
    (void)result;
    (void)error;
}

static void request_quota_flush(void *user)
{
    const struct worker *w = user;
    replica_call(w->replica, MESSAGES_CALL_QUOTA_FLUSH, STR(""), ignore_reply, NULL);
}

static void open_limits(struct worker *w, struct proxy_options *options)
{
    const struct config *c = w->launch->config;
    const struct rate rate = {c->proxy.rate_limit.requests,
                              c->proxy.rate_limit.period_ms * NS_PER_MS, c->proxy.rate_limit.burst};
    const struct cluster_rates_options rates = {
        .loop = w->loop, .node = w->node, .report = report_rates, .user = w};
    w->rates = c->cluster.enabled ? cluster_rates_create(&rates) : NULL;
    options->cluster_rates = w->rates;
    options->quotas = (struct proxy_options_quotas){.table = node_segment_quotas(w->node),
                                                    .snapshot = begin_snapshot,
                                                    .is_clustered = c->cluster.enabled,
                                                    .request_flush = request_quota_flush,
                                                    .user = w};
    options->limit_ipv6_prefix = (unsigned)c->proxy.limit_ipv6_prefix;
    options->client_requests_max = (uint32_t)c->proxy.max_requests_per_client;
    if (rate.requests == 0)
        return;
    options->client_rate = (struct node_rate_limit){rate_interval_ns(&rate), rate_burst(&rate)};
    options->client_block = c->proxy.rate_limit.scope == RATE_CLUSTER ? rate_block(&rate, 0) : 0;
}

void worker_proxy_open(struct worker *w)
{
    const struct config *c = w->launch->config;
    open_access_log(w);
    struct catalog_options catalog = {.default_namespace = !c->disable_default_namespace,
                                      .policies = &policy_table,
                                      .client = w->client,
                                      .node = w->node,
                                      .on_namespace = worker_sockets_recheck,
                                      .user = w,
                                      .worker = w->index,
                                      .workers = w->launch->workers};
    w->catalog = catalog_create(w->vm, &catalog);
    w->global_headers = mem_calloc(c->proxy.global_headers.n + 1, sizeof(*w->global_headers));
    for (size_t i = 0; i < c->proxy.global_headers.n; i++) {
        w->global_headers[i].name = str_of(c->proxy.global_headers.v[i].name);
        w->global_headers[i].value = str_of(c->proxy.global_headers.v[i].value);
    }
    w->tags = mem_calloc(c->tags.n + 1, sizeof(*w->tags));
    for (size_t i = 0; i < c->tags.n; i++)
        w->tags[i] = c->tags.v[i];
    struct proxy_options options = http_setup_proxy(c);
    options.node = w->node;
    options.worker = w->slot;
    options.bodies = w->bodies;
    w->spill = spill_file_create(w->loop, w->launch->spill_fd, (uint64_t)c->limits.buffer_disk);
    options.spill = w->spill;
    options.may_log_module_error = may_log_module_error;
    options.may_log_module_error_user = w;
    options.read_resource = read_stored;
    options.store_user = w;
    options.declared_secrets = w->declared_secrets = json_deep_copy(c->declared_secrets);
    options.revision = state_revision;
    options.call_control = call_control;
    options.call_control_user = w;
    options.read_session = read_session;
    options.has_session = has_session;
    options.session_revision = session_revision;
    options.callers_revision = callers_revision;
    options.has_state = w->launch->state_store != NULL ? has_state : NULL;
    options.serves_http3 = c->proxy.enable_http3 ? serves_http3 : NULL;
    options.find_country = c->proxy.geoip_file[0] != '\0' ? worker_geoip_find : NULL;
    if (offline_is_on && options.find_country != NULL)
        options.find_country = worker_offline_find_country;
    options.find_country_user = &w->geoip;
    options.config = c;
    options.store_dir = w->launch->store_dir;
    options.fetch = &w->fetch;
    options.descriptors = w->descriptors;
    options.module_client = w->module_client;
    options.port = (uint16_t)w->launch->proxy_port;
    options.tls_port = c->proxy.tls.enabled ? (uint16_t)w->launch->tls_port : 0;
    options.addresses = &c->proxy.hosts;
    options.admin_port = c->admin.enabled ? (uint16_t)w->launch->admin_port : 0;
    options.admin_tls_port = c->admin.tls.enabled ? (uint16_t)w->launch->admin_tls_port : 0;
    options.metrics_port = w->guard.metrics.port;
    options.access_log = w->access_log;
    options.access_format =
        c->proxy.access_log == CONFIG_ACCESS_LOG_JSON ? ACCESS_RECORD_JSON : ACCESS_RECORD_TEXT;
    options.allow_list = &c->proxy.allow_list;
    options.allowed_domains = &c->proxy.allowed_domains;
    options.redirect_https = &c->proxy.redirect_https;
    options.https_port = c->proxy.tls.enabled ? (uint16_t)w->launch->tls_port : 0;
    if (c->proxy.redirect_https_port != 0)
        options.https_port = (uint16_t)c->proxy.redirect_https_port;
    options.strict = c->proxy.strict_mode;
    options.x_forwarded_for_depth = (uint64_t)c->proxy.x_forwarded_for_depth;
    options.trusted_proxies = &c->proxy.trusted_proxies;
    options.client_ip_header = c->proxy.client_ip_header;
    options.proxy_protocol = c->proxy.proxy_protocol == CONFIG_PROXY_PROTOCOL_ON;
    options.global_headers = w->global_headers;
    options.global_header_count = c->proxy.global_headers.n;
    options.tags = w->tags;
    options.tag_count = c->tags.n;
    open_limits(w, &options);
    w->traces = trace_export_create(w->loop, c, w->resolver);
    options.on_trace = w->traces != NULL ? trace_export_add : NULL;
    options.on_trace_user = w->traces;
    options.trace_share = (uint32_t)c->otlp.trace_share;
    w->proxy = proxy_create(w->loop, w->catalog, w->client, &options);
}
