/* All nodes run the traffic checks. This node adds those of the cluster, its listeners, the
 * certificates and the configuration. */
#include "control/admin/diagnose/admin_findings.h"

#include <stdlib.h>

#include "control/admin/admin_hidden.h"
#include "control/admin/admin_job.h"
#include "control/admin/admin_response.h"
#include "control/admin/diagnose/admin_certificates.h"
#include "control/admin/diagnose/config_checks.h"
#include "control/admin/diagnose/docker_checks.h"
#include "control/admin/diagnose/endpoint_probe.h"
#include "control/admin/diagnose/finding_causes.h"
#include "control/admin/diagnose/findings.h"
#include "control/admin/diagnose/job_checks.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/source_objects.h"
#include "control/admin/diagnose/traffic_checks.h"
#include "control/admin/module_labels.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "state/store/store.h"

/* --- the server --- */

static void check_cluster(const struct admin_options *o, struct findings *f)
{
    json_t *status = o->cluster.status != NULL ? o->cluster.status(o->cluster.user) : NULL;
    const json_t *members = json_object_get(status, "members");
    struct findings_subject node = {.kind = "cluster", .name = json_text_member(status, "node_id")};
    if (json_text_member(status, "problem").len > 0)
        (void)findings_add(f, FINDINGS_CLUSTER_PROBLEM, node, "%.*s",
                           STR_ARG(json_text_member(status, "problem")));
    json_each (member, members) {
        node.name = json_text_member(member, "id");
        if (json_is_false(json_object_get(member, "alive"))) {
            (void)findings_add(f, FINDINGS_NODE_DOWN, node, "node %.*s is down",
                               STR_ARG(node.name));
        } else if (json_text_member(member, "problem").len > 0) {
            (void)findings_add(f, FINDINGS_CLUSTER_PROBLEM, node, "%.*s",
                               STR_ARG(json_text_member(member, "problem")));
        }
    }
    json_decref(status);
}

static void check_listeners(const struct admin_options *o, struct findings *f)
{
    json_t *rows = o->listener_status != NULL ? o->listener_status(o->user) : NULL;
    json_each (row, rows) {
        const struct findings_subject listener = {.kind = "listener",
                                                  .name = json_text_member(row, "name")};
        if (str_eq(json_text_member(row, "state"), STR("failed"))) {
            json_t *finding = findings_add(
                f, FINDINGS_LISTENER_DOWN, listener, "port %d is not open: %.*s",
                (int)json_get_int(row, "port"), STR_ARG(json_text_member(row, "error")));
            job_checks_annotate(finding,
                                &(struct job_failures_subject){.job = JOB_FAILURES_LISTENER,
                                                               .kind = "listener",
                                                               .name = listener.name});
        }
    }
    json_decref(rows);
}

static void check_depth(const char *section, bool is_set, struct findings *f)
{
    if (!is_set)
        return;
    (void)findings_add(f, FINDINGS_FORWARDED_DEPTH, (struct findings_subject){.kind = "server"},
                       "%s.x_forwarded_for_depth trusts every peer, so a client that reaches the "
                       "port directly can choose its address",
                       section);
}

/* This is no finding, because scripts fail on those, and no configuration change removes it. */
static void warn_of_library(struct admin_request *rq)
{
    const struct admin_node_env *env = rq->admin->options.local;
    if (env == NULL || env->library_warning == NULL)
        return;
    if (rq->warnings == NULL)
        rq->warnings = json_array();
    json_push(rq->warnings, json_string(env->library_warning));
}

/* --- certificates --- */

static struct findings_subject owner_of(const json_t *certificate)
{
    return (struct findings_subject){json_get_string(certificate, "kind"),
                                     json_text_member(certificate, "namespace"),
                                     json_text_member(certificate, "name")};
}

static void check_expiry(const struct admin_options *o, const json_t *args, struct findings *f)
{
    json_t *list = o->expiring_certificates != NULL ? o->expiring_certificates(o->user) : NULL;
    const int64_t now_ms = now_wall_ms();
    json_each (c, list) {
        const int64_t ends_ms = json_get_int(c, "endsMs");
        char when[NOW_RFC3339_SIZE];
        now_rfc3339(ends_ms, when);
        if (!node_gather_covers(args, json_text_member(c, "namespace")))
            continue;
        if (ends_ms <= now_ms) {
            (void)findings_add(f, FINDINGS_CERTIFICATE_EXPIRED, owner_of(c),
                               "its certificate expired at %s", when);
        } else {
            (void)findings_add(f, FINDINGS_CERTIFICATE_EXPIRING, owner_of(c),
                               "its certificate expires in %d days, at %s",
                               (int)((ends_ms - now_ms) / MS_PER_DAY), when);
        }
    }
    json_decref(list);
}

static void check_fit(const json_t *c, struct findings *f)
{
    const json_t *hosts = json_object_get(c, "uncoveredHosts");
    const json_t *names = json_object_get(c, "names");
    const struct str first = json_text_str(json_array_get(names, 0));
    if (hosts != NULL) {
        (void)findings_add(f, FINDINGS_CERTIFICATE_MISMATCH, owner_of(c),
                           "its certificate is not valid for %.*s%s; it is for %.*s%s",
                           STR_ARG(json_text_str(json_array_get(hosts, 0))),
                           json_array_size(hosts) > 1 ? " and others" : "",
                           STR_ARG(first.len > 0 ? first : STR("no host")),
                           json_array_size(names) > 1 ? " and others" : "");
    } else if (str_eq(json_text_member(c, "problem"), STR("not_yet_valid"))) {
        (void)findings_add(f, FINDINGS_CERTIFICATE_MISMATCH, owner_of(c),
                           "its certificate is not valid before %.*s",
                           STR_ARG(json_text_member(c, "notBefore")));
    }
}

/* --- Kubernetes --- */

static void check_takeovers(const struct admin_options *o, const json_t *args, struct findings *f)
{
    json_t *takeovers = o->host_takeovers != NULL ? o->host_takeovers(o->user) : NULL;
    json_each (item, takeovers) {
        const struct findings_subject subject = {.kind = "namespace",
                                                 .name = json_text_member(item, "namespace")};
        if (!node_gather_covers(args, subject.name))
            continue;
        json_t *finding = findings_add(f, FINDINGS_HOST_TAKEOVER, subject, "%.*s",
                                       STR_ARG(json_text_member(item, "message")));
        json_put_shared(finding, "sourceObject", json_object_get(item, "sourceObject"));
    }
    json_decref(takeovers);
}

/* A user there can change only the source object, and cannot tag a route as public. */
static void adapt_to_source(json_t *finding)
{
    static const char *const hints[][2] = {
        {"service_unreachable", "check the Service's selector, ports and pods"},
        {"discovery_failed", "check the Service's EndpointSlices"},
        {"route_shadowed", "delete the rule, or change its matches or hostnames"},
        {"guard_gap", "change the Policy, or the rule's matches"},
        {"known_mistake", "change the Policy, or the rule's filters"},
        {"route_open", "unless it is public, guard it with a Policy"},
    };
    const struct str check = json_text_member(finding, "check");
    const struct str source = json_text_member(finding, "sourceObject");
    if (source.len == 0)
        return;
    const char *docker_hint =
        str_starts(source, STR("Container/")) ? "check the container and its labels" : NULL;
    for (size_t i = 0; i < ARRAY_LEN(hints); i++) {
        if (str_eq(check, str_of(hints[i][0]))) {
            json_put(finding, "hint", json_string(docker_hint != NULL ? docker_hint : hints[i][1]));
        }
    }
    if (str_eq(check, STR("known_mistake"))) /* its requests do not fail */
        findings_set_severity(finding, FINDINGS_WARNING);
    if (str_eq(check, STR("route_open")))
        findings_set_severity(finding, FINDINGS_INFO);
}

/* --- responses --- */

static bool is_by_cause(const struct admin_request *rq)
{
    return str_eq(admin_request_param(rq, ADMIN_REQUEST_BY), STR("cause"));
}

static json_t *check_args(const struct admin_request *rq)
{
    json_t *args = node_gather_args(rq);
    json_put_bool(args, "byCause", is_by_cause(rq));
    return args;
}

/* Returns false after responding. */
static bool check_configuration(struct admin_request *rq, const json_t *args, struct findings *f)
{
    const struct admin_options *o = &rq->admin->options;
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return false;
    json_t *certificates = admin_certificates_describe(o, read, args);
    json_each (certificate, certificates)
        check_fit(certificate, f);
    json_decref(certificates);
    findings_extend(f, json_object_get(rq->local_result, "configuration"));
    check_takeovers(o, args, f);
    if (node_gather_covers(args, STR(""))) {
        check_depth("proxy", o->has_proxy_depth, f);
        check_depth("admin", o->auth.x_forwarded_for_depth > 0, f);
        warn_of_library(rq);
    }
    store_read_close(read);
    return true;
}

static void reply(struct admin_request *rq, const struct admin_node_call_result *others,
                  bool checks_configuration)
{
    const struct admin_options *o = &rq->admin->options;
    struct findings f = {.items = node_gather_items(rq, others)};
    json_t *args = node_gather_args(rq);
    f.omitted = (size_t)json_get_int(rq->local_result, "omitted");
    if (node_gather_covers(args, STR(""))) {
        check_cluster(o, &f);
        check_listeners(o, &f);
    }
    check_expiry(o, args, &f);
    docker_checks_run(rq, args, &f);
    if (!checks_configuration || check_configuration(rq, args, &f)) {
        source_objects_add(o->store, f.items);
        admin_hidden_mask_findings(o->store, f.items);
        for (size_t i = 0; i < json_array_size(f.items); i++)
            adapt_to_source(json_array_get(f.items, i));
        json_t *merged = findings_merge(f.items, &f.omitted);
        if (is_by_cause(rq))
            finding_causes_join(o->store, merged);
        module_labels_add_all(o->store, merged);
        node_gather_reply(rq, 200, merged, json_array_size(merged) + f.omitted, others);
    }
    json_decref(f.items);
    json_decref(args);
}

static void reply_attention(struct admin_request *rq, const struct admin_node_call_result *others)
{
    reply(rq, others, false);
}

static void reply_doctor(struct admin_request *rq, const struct admin_node_call_result *others)
{
    reply(rq, others, true);
}

/* The checks that visit every route. Their results describe this node only. */
struct scan {
    struct admin_job job;
    bool is_doctor;
    json_t *args;
    json_t *probes; /* may be NULL */
    json_t *routes;
    json_t *configuration;                /* NULL unless is_doctor */
    bool (*check_library)(struct err *e); /* may be NULL */
    struct err library;
};

static void scan_routes(struct admin_job *job, struct store_read *read)
{
    struct scan *s = container_of(job, struct scan, job);
    s->routes = traffic_checks_routes(job->options.node, read, s->args);
    if (!s->is_doctor)
        return;
    struct findings f = {.items = json_array()};
    config_checks_run(read, s->args, &job->options, &f);
    findings_extend(&f, json_object_get(s->probes, "findings"));
    s->configuration = findings_encode(&f);
    if (s->check_library != NULL)
        (void)s->check_library(&s->library);
}

static void gather(struct admin_job *job)
{
    const struct scan *s = container_of(job, struct scan, job);
    const struct admin_node_call_spec spec = {
        .name = "findings", .args = check_args(job->rq), .is_optional = true};
    if (s->probes != NULL)
        json_put_shared(s->args, "probes", s->probes);
    json_put_shared(s->args, "routes", s->routes);
    if (s->library.code != ERR_OK)
        json_put_str(s->args, "library", str_of(s->library.msg));
    json_t *local = node_gather_run(job->rq, traffic_checks_run, s->args);
    if (local != NULL && s->is_doctor)
        json_put_shared(local, "configuration", s->configuration);
    node_gather_start(job->rq, &spec, local, s->is_doctor ? reply_doctor : reply_attention);
}

static void destroy_scan(struct admin_job *job)
{
    struct scan *s = container_of(job, struct scan, job);
    json_decref(s->args);
    json_decref(s->probes);
    json_decref(s->routes);
    json_decref(s->configuration);
    free(s);
}

static void start(struct admin_request *rq, json_t *probes, bool is_doctor)
{
    struct scan *s = mem_alloc(sizeof(*s));
    *s = (struct scan){.job = {.work = scan_routes, .respond = gather, .destroy = destroy_scan},
                       .is_doctor = is_doctor,
                       .args = check_args(rq),
                       .probes = json_incref(probes)};
    if (is_doctor && rq->admin->options.local != NULL && node_gather_covers(s->args, STR("")))
        s->check_library = rq->admin->options.local->check_library;
    s->job.is_slow = s->check_library != NULL;
    admin_job_start(rq, &s->job);
}

void admin_findings_attention(struct admin_request *rq)
{
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(NODES) |
                                            ADMIN_REQUEST_BIT(BY)))
        return;
    if (admin_request_param(rq, ADMIN_REQUEST_BY).len > 0 && !is_by_cause(rq))
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "by must be cause");
    else
        start(rq, NULL, false);
}

static void start_doctor(struct admin_request *rq, json_t *probes)
{
    start(rq, probes, true);
}

void admin_findings_doctor(struct admin_request *rq)
{
    bool connects = false;
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(NODES) |
                                            ADMIN_REQUEST_BIT(CONNECT)) ||
        !admin_request_flag(rq, ADMIN_REQUEST_CONNECT, &connects))
        return;
    if (connects)
        endpoint_probe_start(rq, start_doctor);
    else
        start_doctor(rq, NULL);
}
