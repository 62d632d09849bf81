#include "control/admin/diagnose/traffic_checks.h"

#include "control/admin/admin_lookup.h"
#include "control/admin/diagnose/admin_failures.h"
#include "control/admin/diagnose/endpoint_probe.h"
#include "control/admin/diagnose/findings.h"
#include "control/admin/diagnose/geoip_checks.h"
#include "control/admin/diagnose/job_checks.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/route_health.h"
#include "control/admin/module_labels.h"
#include "control/admin/resources/canary_reports.h"
#include "control/admin/status/admin_health.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_overload.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_series.h"
#include "core/shm/node_token_rejections.h"
#include "proxy/upstream/health/endpoint_error.h"
#include "state/change/stored_resource.h"

struct job {
    struct node_segment *node;
    struct store_read *read;
    const json_t *args;
    struct findings findings;
};

/* Reports a limit that recently rejected requests. */
static void check_overload(struct job *j, enum findings_check check,
                           struct findings_subject subject,
                           const struct node_overload_subject *record)
{
    char text[NODE_FAILURES_TEXT_MAX];
    char time[NOW_RFC3339_SIZE];
    struct node_failures_entry e;
    if (!node_overload_recent(j->node, record, text, &e))
        return;
    now_rfc3339(e.time_ms, time);
    (void)findings_add(&j->findings, check, subject, "%.*s, last at %s", STR_ARG(e.reason), time);
}

static void check_service_overload(struct job *j, const struct model_ref *service)
{
    struct node_overload_subject record = {NODE_OVERLOAD_POOL, service->ns, service->name};
    check_overload(j, FINDINGS_POOL_FULL, findings_subject_of(service), &record);
    record.kind = NODE_OVERLOAD_CONCURRENCY;
    check_overload(j, FINDINGS_SERVICE_SHEDDING, findings_subject_of(service), &record);
}

static void check_route_overload(struct job *j, const struct model_ref *route)
{
    const struct node_overload_subject record = {NODE_OVERLOAD_TERMINATION, route->ns, route->name};
    check_overload(j, FINDINGS_MODULE_RELOADED, findings_subject_of(route), &record);
}

/* An empty ns stands for the gateway's own requests. */
static void check_namespace_overload(struct job *j, struct str ns)
{
    const struct findings_subject subject = {ns.len > 0 ? "namespace" : "server", ns, ns};
    struct node_overload_subject record = {.kind = NODE_OVERLOAD_DESCRIPTORS, .ns = ns};
    check_overload(j, FINDINGS_DESCRIPTORS_EXHAUSTED, subject, &record);
    record.kind = NODE_OVERLOAD_FETCH_POOL;
    check_overload(j, FINDINGS_FETCH_POOL_FULL, subject, &record);
    record.kind = NODE_OVERLOAD_SOCKETS;
    check_overload(j, FINDINGS_MODULE_SOCKETS_LEAKED, subject, &record);
}

static int number_of(const json_t *o, const char *name)
{
    return (int)json_get_int(o, name);
}

/* --- routes --- */

static void add_route(struct job *j, const json_t *item)
{
    const enum route_health_state state = route_health_state_of(item);
    const json_t *recent = json_object_get(item, "recent");
    json_t *failure = json_object_get(item, "failure");
    const int server = number_of(recent, "serverErrors");
    const int errors = server + number_of(recent, "clientErrors");
    enum findings_check check = FINDINGS_ROUTE_REJECTING;
    if (state != ROUTE_HEALTH_REJECTING)
        check = state == ROUTE_HEALTH_FAILING ? FINDINGS_ROUTE_FAILING : FINDINGS_ROUTE_DEGRADED;
    const struct findings_subject route = {"route", json_text_member(item, "namespace"),
                                           json_text_member(item, "name")};
    json_t *finding = findings_add(
        &j->findings, check, route, "%d of its last %d requests %s%s%.*s",
        state == ROUTE_HEALTH_REJECTING ? errors : server, errors + number_of(recent, "ok"),
        state == ROUTE_HEALTH_REJECTING ? "were rejected" : "failed", failure != NULL ? ": " : "",
        STR_ARG(json_text_member(failure, "reason")));
    if (failure != NULL)
        json_put_shared(finding, "failure", failure);
}

static void check_tokens(struct job *j, const struct model_ref *route)
{
    char text[NODE_FAILURES_TEXT_MAX];
    const struct str report = node_token_rejections_get(j->node, route->ns, route->name, text);
    if (report.len > 0) {
        (void)findings_add(&j->findings, FINDINGS_TOKEN_REJECTED, findings_subject_of(route),
                           "%.*s", STR_ARG(report));
    }
}

static void on_route(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    (void)value;
    check_tokens(j, ref);
    check_route_overload(j, ref);
}

static void check_routes(struct job *j)
{
    json_t *items = route_health_list(j->node, j->read, j->args, ROUTE_HEALTH_DEGRADED);
    json_each (item, items) {
        if (!json_get_bool(j->args, "byCause") || json_object_get(item, "expected") == NULL)
            add_route(j, item);
    }
    json_decref(items);
    node_gather_each(j->read, j->args, MODEL_ROUTE, on_route, j);
}

static json_t *add_breaker_finding(struct job *j, const struct model_ref *ref,
                                   const struct node_breakers_info *info)
{
    char module[MODEL_NAME_MAX + 1];
    struct module_labels labels = {.read = j->read};
    const char *path =
        json_string_value(module_labels_find(&labels, ref->ns, str_of(info->module)));
    (void)snprintf(module, sizeof(module), "%.*s", MODEL_NAME_MAX,
                   path != NULL ? path : info->module);
    module_labels_finish(&labels);
    if (info->clients > 0) {
        return findings_add(&j->findings, FINDINGS_MODULE_CLIENTS_BLOCKED, findings_subject_of(ref),
                            "module %s is disabled for %u of its clients: their calls keep "
                            "exceeding a limit",
                            module, (unsigned)info->clients);
    }
    return findings_add(&j->findings, FINDINGS_MODULE_DISABLED, findings_subject_of(ref),
                        "module %s is disabled: it hung or crashed a worker %u times", module,
                        (unsigned)info->count);
}

static void check_breakers(struct job *j)
{
    const struct node_breakers *b = node_segment_breakers(j->node);
    const uint64_t now = (uint64_t)now_wall_ms();
    for (uint32_t i = 0; node_breakers_any_tripped(b) && i < node_breakers_slots(b); i++) {
        struct node_breakers_info info;
        struct model_ref ref = {.kind = MODEL_ROUTE};
        if (!node_breakers_at(b, i, now, &info))
            continue;
        node_breakers_split_route(info.route, &ref.ns, &ref.name);
        if (!stored_resource_exists(j->read, &ref) &&
            str_starts(ref.name, STR(NODE_BREAKERS_CRON))) {
            ref.kind = MODEL_MODULE;
            ref.name = str_skip(ref.name, STR(NODE_BREAKERS_CRON).len);
        }
        if (!node_gather_covers(j->args, ref.ns) || !stored_resource_exists(j->read, &ref))
            continue;
        json_t *finding = add_breaker_finding(j, &ref, &info);
        json_put_str(finding, "module", str_of(info.module));
    }
}

/* --- requests without a route --- */

/* Returns the newest recent failure that is, or is not, of a handshake; or NULL. */
static json_t *newest_unmatched(const struct job *j, struct str ns, bool is_tls)
{
    const uint64_t key = admin_failures_key(j->node, ns, STR(""));
    int64_t newest_ms = now_wall_ms() - NODE_SERIES_RECENT_MS;
    json_t *newest = NULL;
    for (size_t i = 0; i < NODE_FAILURES_PER_KEY; i++) {
        char text[NODE_FAILURES_TEXT_MAX];
        struct node_failures_entry e;
        if (node_failures_read(node_segment_failures(j->node), key, i, text, &e) &&
            e.time_ms > newest_ms && str_eq(e.source, STR("tls")) == is_tls) {
            newest_ms = e.time_ms;
            json_decref(newest);
            newest = admin_failures_encode(&e, ns, STR(""));
        }
    }
    return newest;
}

static void check_unmatched(struct job *j, struct str ns)
{
    const struct findings_subject subject = {ns.len > 0 ? "namespace" : "server", ns, ns};
    json_t *f = newest_unmatched(j, ns, false);
    if (f != NULL) {
        json_t *finding = findings_add(
            &j->findings, FINDINGS_UNMATCHED_REQUESTS, subject, "%.*s %.*s%.*s: %.*s",
            STR_ARG(json_text_member(f, "method")), STR_ARG(json_text_member(f, "host")),
            STR_ARG(json_text_member(f, "path")), STR_ARG(json_text_member(f, "reason")));
        json_put(finding, "failure", f);
    }
    f = newest_unmatched(j, ns, true);
    if (f != NULL) {
        const struct str host = json_text_member(f, "host");
        json_t *finding = findings_add(&j->findings, FINDINGS_TLS_HANDSHAKES_FAILING, subject,
                                       "%.*s: %.*s", STR_ARG(host.len > 0 ? host : STR("no SNI")),
                                       STR_ARG(json_text_member(f, "reason")));
        json_put(finding, "failure", f);
    }
}

static void check_heap(struct job *j, struct str ns)
{
    char text[NODE_FAILURES_TEXT_MAX];
    struct node_failures_entry e;
    const uint64_t key = admin_failures_key(j->node, ns, STR(NODE_FAILURES_HEAP));
    if (node_failures_newest(node_segment_failures(j->node), key, false, text, &e) &&
        e.time_ms > now_wall_ms() - NODE_SERIES_RECENT_MS) {
        const struct findings_subject subject = {"namespace", ns, ns};
        (void)findings_add(&j->findings, FINDINGS_MODULE_HEAP_EXCEEDED, subject,
                           "its modules were reloaded at a worker's heap limit: %.*s",
                           STR_ARG(e.reason));
    }
}

static void on_namespace(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    (void)value;
    check_heap(j, ref->name);
    check_unmatched(j, ref->name);
    check_namespace_overload(j, ref->name);
}

/* --- services --- */

/* Returns why an endpoint is down; empty if it is not. */
static struct str endpoint_problem(const struct job *j, const struct model_ref *service,
                                   const json_t *endpoint)
{
    const json_t *error = json_object_get(endpoint, "lastError");
    const json_t *probe = endpoint_probe_result(json_object_get(j->args, "probes"), service,
                                                json_text_member(endpoint, "url"));
    const bool is_down = str_eq(json_text_member(endpoint, "state"), STR("down"));
    if (json_is_string(probe))
        return json_text_str(probe);
    /* An ejection lasts until the next request, so a connection test is more recent. */
    if (!is_down && probe != NULL &&
        str_eq(json_text_member(error, "code"), STR(ENDPOINT_ERROR_CONNECT)))
        return STR("");
    if (!is_down && !json_get_bool(endpoint, "ejected") && !json_get_bool(error, "current"))
        return STR("");
    return error != NULL ? json_text_member(error, "reason") : STR("it is down");
}

static void check_addresses(struct job *j, const struct model_ref *ref, const json_t *endpoint)
{
    const struct str url = json_text_member(endpoint, "url");
    const json_t *address = NULL;
    size_t from = 0;
    while ((address = admin_health_failing_address(endpoint, &from)) != NULL) {
        const json_t *error = json_object_get(address, "lastError");
        const struct str why =
            error != NULL ? json_text_member(error, "reason") : STR("it is down");
        json_t *finding = findings_add(&j->findings, FINDINGS_ENDPOINT_DOWN,
                                       findings_subject_of(ref), "%.*s (%.*s): %.*s", STR_ARG(url),
                                       STR_ARG(json_text_member(address, "address")), STR_ARG(why));
        json_put_str(finding, "url", url);
    }
}

static void check_endpoints(struct job *j, const struct model_ref *ref, const json_t *urls)
{
    const size_t n = json_array_size(urls);
    size_t down = 0;
    for (size_t i = 0; i < n; i++)
        down += endpoint_problem(j, ref, json_array_get(urls, i)).len > 0;
    for (size_t i = 0; i < n; i++) {
        const json_t *endpoint = json_array_get(urls, i);
        const struct str url = json_text_member(endpoint, "url");
        const struct str problem = endpoint_problem(j, ref, endpoint);
        if (down == n) {
            (void)findings_add(&j->findings, FINDINGS_SERVICE_UNREACHABLE, findings_subject_of(ref),
                               "%s%.*s: %.*s", n > 1 ? "all endpoints fail, such as " : "",
                               STR_ARG(url), STR_ARG(problem));
            return;
        }
        if (problem.len > 0) {
            json_t *finding =
                findings_add(&j->findings, FINDINGS_ENDPOINT_DOWN, findings_subject_of(ref),
                             "%.*s: %.*s", STR_ARG(url), STR_ARG(problem));
            json_put_str(finding, "url", url);
        } else {
            check_addresses(j, ref, endpoint);
        }
    }
}

static void on_service(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    struct model_resource *r = admin_lookup_decode(MODEL_SERVICE, value);
    if (r == NULL)
        return;
    json_t *health = admin_health_describe(j->node, &r->service);
    const json_t *urls = json_object_get(health, "urls");
    const json_t *discovery = json_object_get(health, "discovery");
    const json_t *error = json_object_get(discovery, "error");
    check_endpoints(j, ref, urls);
    check_service_overload(j, ref);
    if (json_is_object(error)) {
        const bool has_none = json_array_size(urls) == 0;
        json_t *finding = findings_add(
            &j->findings, has_none ? FINDINGS_SERVICE_UNREACHABLE : FINDINGS_DISCOVERY_FAILED,
            findings_subject_of(ref), "%sdiscovery of %.*s: %.*s", has_none ? "no endpoints: " : "",
            STR_ARG(json_text_member(discovery, "target")),
            STR_ARG(json_text_member(error, "message")));
        job_checks_annotate(finding, &(struct job_failures_subject){.job = JOB_FAILURES_DISCOVERY,
                                                                    .kind = "service",
                                                                    .ns = ref->ns,
                                                                    .name = ref->name});
    }
    json_decref(health);
    model_destroy(r);
}

static void check_disk(struct job *j, const struct admin_node_env *env)
{
    struct store_disk d = {0};
    const struct findings_subject server = {.kind = "server",
                                            .name = str_of(env->name != NULL ? env->name : "")};
    if (store_measure_disk(admin_options_node_state(env), &d) && store_disk_is_full(&d)) {
        (void)findings_add(&j->findings, FINDINGS_DISK_FULL, server,
                           "the disk is full; %llu KiB are left for deletes and updates",
                           (unsigned long long)((d.free + d.reserved) / 1024));
    }
}

static void check_password_queues(struct job *j, const struct admin_node_env *env)
{
    const struct findings_subject server = {.kind = "server",
                                            .name = str_of(env->name != NULL ? env->name : "")};
    for (size_t i = 0; i < NODE_FAILURES_PER_KEY; i++) {
        char text[NODE_FAILURES_TEXT_MAX];
        struct node_failures_entry e;
        if (node_failures_read(node_segment_failures(j->node), NODE_FAILURES_PASSWORD_QUEUE, i,
                               text, &e) &&
            e.time_ms > now_wall_ms() - NODE_SERIES_RECENT_MS) {
            (void)findings_add(&j->findings, FINDINGS_PASSWORD_QUEUE_FULL, server,
                               "the %.*s's password queue was full: %llu requests got 503",
                               STR_ARG(e.source), (unsigned long long)e.count);
        }
    }
}

static void check_worker_deaths(struct job *j, const struct admin_node_env *env)
{
    const struct findings_subject server = {.kind = "server",
                                            .name = str_of(env->name != NULL ? env->name : "")};
    for (size_t i = 0; i < NODE_FAILURES_PER_KEY; i++) {
        char text[NODE_FAILURES_TEXT_MAX];
        char time[NOW_RFC3339_SIZE];
        struct node_failures_entry e;
        if (!node_failures_read(node_segment_failures(j->node), NODE_FAILURES_WORKER_DEATH, i, text,
                                &e) ||
            e.time_ms <= now_wall_ms() - NODE_SERIES_RECENT_MS)
            continue;
        now_rfc3339(e.time_ms, time);
        (void)findings_add(&j->findings, FINDINGS_WORKER_DIED, server,
                           "a worker ended with %.*s; %llu in all, last at %s", STR_ARG(e.reason),
                           (unsigned long long)e.count, time);
    }
}

static void check_blocked_workers(struct job *j, const struct admin_node_env *env)
{
    const uint32_t n =
        env->count_blocked_workers != NULL ? env->count_blocked_workers(env->user) : 0;
    if (n > 0) {
        (void)findings_add(&j->findings, FINDINGS_WORKER_BLOCKED, findings_server(env->name),
                           "%u %s no progress", n, n == 1 ? "worker makes" : "workers make");
    }
}

static void check_canaries(struct job *j, const struct admin_node_env *env)
{
    json_t *reports = canary_reports_list(env, j->read);
    json_each (report, reports) {
        const struct findings_subject module = {"module", json_text_member(report, "namespace"),
                                                json_text_member(report, "module")};
        const struct str reason = json_text_member(report, "reason");
        const bool is_off = canary_reports_is_rolled_back(report);
        if (reason.len == 0 || !node_gather_covers(j->args, module.ns))
            continue;
        (void)findings_add(
            &j->findings, is_off ? FINDINGS_CANARY_ROLLED_BACK : FINDINGS_CANARY_WARNING, module,
            "the canary %s on route %.*s: %.*s", is_off ? "was rolled back" : "differs",
            STR_ARG(json_text_member(report, "route")), STR_ARG(reason));
    }
    json_decref(reports);
}

static void check_body_memory(void *user, const struct model_ref *ref, struct str value)
{
    struct job *j = user;
    const struct node_failures *failures = node_segment_failures(j->node);
    const uint64_t key = admin_failures_key(j->node, ref->ns, ref->name);
    (void)value;
    if (!node_failures_has(failures, key))
        return;
    const int64_t since_ms = now_wall_ms() - NODE_SERIES_RECENT_MS;
    for (size_t i = 0; i < NODE_FAILURES_PER_KEY; i++) {
        char text[NODE_FAILURES_TEXT_MAX];
        struct node_failures_entry e;
        if (!node_failures_read(failures, key, i, text, &e) || e.time_ms <= since_ms ||
            !str_eq(e.code, STR("body_memory_exhausted")))
            continue;
        json_t *finding =
            findings_add(&j->findings, FINDINGS_BODY_MEMORY_EXHAUSTED, findings_subject_of(ref),
                         "requests were rejected: %.*s", STR_ARG(e.reason));
        json_put(finding, "failure", admin_failures_encode(&e, ref->ns, ref->name));
        return;
    }
}

static void check_memory(struct job *j, const struct admin_node_env *env)
{
    node_gather_each(j->read, j->args, MODEL_ROUTE, check_body_memory, j);
    if (env->memory_problem != NULL && node_gather_covers(j->args, STR(""))) {
        (void)findings_add(&j->findings, FINDINGS_MEMORY_OVERCOMMITTED, findings_server(env->name),
                           "%s", env->memory_problem);
    }
}

json_t *traffic_checks_routes(struct node_segment *node, struct store_read *read,
                              const json_t *args)
{
    struct job j = {.node = node, .read = read, .args = args, .findings.items = json_array()};
    check_routes(&j);
    return findings_encode(&j.findings);
}

json_t *traffic_checks_run(const struct admin_node_env *env, const json_t *args, struct err *e)
{
    struct job j = {.node = env->node, .args = args};
    if (store_read_begin(env->store, &j.read, e) != ERR_OK)
        return NULL;
    j.findings.items = json_array();
    if (json_object_get(args, "routes") != NULL)
        findings_extend(&j.findings, json_object_get(args, "routes"));
    else
        check_routes(&j);
    check_breakers(&j);
    check_canaries(&j, env);
    job_checks_run(env, args, &j.findings);
    const char *library =
        env->library_problem != NULL ? env->library_problem : json_get_string(args, "library");
    if (library != NULL && node_gather_covers(args, STR(""))) {
        (void)findings_add(&j.findings, FINDINGS_LIBRARY_INCOMPATIBLE, findings_server(env->name),
                           "%s", library);
    }
    geoip_checks_run(env, j.read, args, &j.findings);
    check_memory(&j, env);
    node_gather_each(j.read, args, MODEL_SERVICE, on_service, &j);
    node_gather_each(j.read, args, MODEL_NAMESPACE, on_namespace, &j);
    if (node_gather_covers(args, STR(""))) {
        check_unmatched(&j, STR(""));
        check_namespace_overload(&j, STR(""));
        check_disk(&j, env);
        check_password_queues(&j, env);
        check_worker_deaths(&j, env);
        check_blocked_workers(&j, env);
    }
    store_read_close(j.read);
    return findings_encode(&j.findings);
}
