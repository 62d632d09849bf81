/* A request is authenticated, routed to its handler and authorized. Then its body is read. */
#include "control/admin/router/admin.h"

#include <assert.h>
#include <stdlib.h>

#include "control/admin/admin_authz.h"
#include "control/admin/admin_consistency.h"
#include "control/admin/admin_idempotency.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_account_cache.h"
#include "control/admin/auth/admin_auth_config.h"
#include "control/admin/auth/admin_authn.h"
#include "control/admin/auth/admin_csrf.h"
#include "control/admin/auth/admin_sessions.h"
#include "control/admin/auth/admin_sso.h"
#include "control/admin/diagnose/admin_certificates.h"
#include "control/admin/diagnose/admin_failures.h"
#include "control/admin/diagnose/admin_findings.h"
#include "control/admin/diagnose/admin_profile.h"
#include "control/admin/diagnose/admin_route_status.h"
#include "control/admin/diagnose/admin_service_health.h"
#include "control/admin/diagnose/admin_traces.h"
#include "control/admin/diagnose/admin_traffic.h"
#include "control/admin/ops/admin_acme.h"
#include "control/admin/ops/admin_cache.h"
#include "control/admin/ops/admin_cluster.h"
#include "control/admin/ops/admin_console.h"
#include "control/admin/ops/admin_disabled_routes.h"
#include "control/admin/ops/admin_encryption.h"
#include "control/admin/ops/admin_explain.h"
#include "control/admin/ops/admin_module_caches.h"
#include "control/admin/ops/admin_openapi.h"
#include "control/admin/ops/admin_schedules.h"
#include "control/admin/ops/admin_workbench.h"
#include "control/admin/resources/admin_apply.h"
#include "control/admin/resources/admin_backup.h"
#include "control/admin/resources/admin_credential.h"
#include "control/admin/resources/admin_credential_list.h"
#include "control/admin/resources/admin_document.h"
#include "control/admin/resources/admin_export.h"
#include "control/admin/resources/admin_history.h"
#include "control/admin/resources/admin_page.h"
#include "control/admin/resources/admin_password.h"
#include "control/admin/resources/admin_promote.h"
#include "control/admin/resources/admin_resource.h"
#include "control/admin/resources/admin_restore.h"
#include "control/admin/status/admin_events.h"
#include "control/admin/status/admin_info.h"
#include "control/admin/status/admin_listeners.h"
#include "control/admin/status/admin_logs.h"
#include "control/admin/status/admin_stats.h"
#include "control/admin/status/admin_stats_history.h"
#include "control/admin/status/admin_usage.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/ip_address.h"
#include "core/codec/url.h"
#include "state/change/apply/change_index.h"

enum { ALLOWED_MAX = 64, WHAT_SIZE = 160, PATH_SHOWN = 100 };

enum { SMALL_BODY_MAX = 64 * 1024, JOIN_BODY_MAX = 16 * 1024, DEFAULT_BODY_MAX = 16 * 1024 * 1024 };

enum body_size {
    BODY_SMALL,     /* a few options, or nothing */
    BODY_JOIN,      /* read before authentication */
    BODY_RESOURCES, /* up to options.body_max */
    BODY_LISTS,     /* the same, or a whole export: see is_large_export() */
    BODY_BACKUP,
};

/* The handlers of a path; NULL: method not allowed. */
struct endpoint {
    admin_request_fn get;
    admin_request_fn put;
    admin_request_fn delete;
    admin_request_fn patch;
    admin_request_fn post;
    /* Authorizes all methods but GET and HEAD, before the body is read. NULL: global admins. */
    admin_authz_fn authorize;
    /* The get handler does its own authorization. Otherwise it requires a global viewer. */
    bool checks_access;
    bool changes_nothing; /* no method changes resources, so a read-only API allows all */
    bool needs_no_quorum; /* its changes are not in the store */
    bool uses_state;      /* it needs the state that pods share, and changes only that */
    bool is_diagnostic;   /* a stalled node serves it, like those that need no quorum */
    bool by_namespace;    /* viewers of the namespace in the query may read, too */
    bool idempotent;      /* accepts an Idempotency-Key */
    enum body_size body;
};

struct fixed_path {
    const char *path;
    struct endpoint endpoint;
};

static const struct fixed_path health_paths[] = {
    {"/healthz", {.get = admin_info_healthz, .checks_access = true, .is_diagnostic = true}},
    {"/health", {.get = admin_info_health, .checks_access = true, .is_diagnostic = true}},
    {"/readyz", {.get = admin_info_readyz, .checks_access = true, .is_diagnostic = true}},
};

static const struct fixed_path metrics_paths[] = {
    {"/metrics", {.get = admin_info_metrics, .is_diagnostic = true}},
};

static const struct fixed_path server_paths[] = {
    {"/", {.get = admin_info_root, .checks_access = true, .is_diagnostic = true}},
    {"/api/v1/proxy", {.get = admin_info_proxy, .checks_access = true}},
    {"/changelog", {.get = admin_info_changelog, .checks_access = true}},
    {"/api/v1/changelog", {.get = admin_info_changelog_list, .checks_access = true}},
    {"/api/v1/whoami", {.get = admin_authz_whoami, .checks_access = true, .is_diagnostic = true}},
    {"/api/v1/whoami/password",
     {.put = admin_password_change, .authorize = admin_authz_any_caller}},
    {"/api/v1/session",
     {.post = admin_sessions_post,
      .delete = admin_sessions_delete,
      .authorize = admin_authz_any_caller,
      .changes_nothing = true}},
    {"/api/v1/openapi.json", {.get = admin_openapi_get, .checks_access = true}},
    {"/api/v1/schema/config.json", {.get = admin_openapi_config, .checks_access = true}},
    {"/api/v1/route-explain",
     {.post = admin_explain_post, .authorize = admin_authz_any_caller, .changes_nothing = true}},
    {"/api/v1/module-check",
     {.post = admin_workbench_check,
      .authorize = admin_authz_modules,
      .changes_nothing = true,
      .body = BODY_RESOURCES}},
    {"/api/v1/module-run",
     {.post = admin_workbench_run,
      .authorize = admin_authz_modules,
      .changes_nothing = true,
      .body = BODY_RESOURCES}},
    {"/api/v1/plan",
     {.post = admin_apply_plan,
      .authorize = admin_authz_any_caller,
      .changes_nothing = true,
      .body = BODY_LISTS}},
    {"/api/v1/apply",
     {.post = admin_apply_run, .authorize = admin_authz_any_editor, .body = BODY_LISTS}},
    {"/api/v1/export", {.get = admin_export_run, .checks_access = true}},
    {"/api/v1/history", {.get = admin_history_list, .checks_access = true}},
    {"/api/v1/rollback", {.post = admin_history_rollback, .authorize = admin_authz_any_caller}},
    {"/api/v1/logs", {.get = admin_logs_list, .by_namespace = true}},
    {"/api/v1/failures", {.get = admin_failures_list, .checks_access = true}},
    {"/api/v1/traffic", {.get = admin_traffic_get, .checks_access = true}},
    {"/api/v1/profile",
     {.post = admin_profile_record, .authorize = admin_profile_authorize, .changes_nothing = true}},
    {"/api/v1/attention",
     {.get = admin_findings_attention, .checks_access = true, .is_diagnostic = true}},
    {"/api/v1/doctor",
     {.get = admin_findings_doctor, .checks_access = true, .is_diagnostic = true}},
    {"/api/v1/certificates", {.get = admin_certificates_list, .checks_access = true}},
    {"/api/v1/events", {.get = admin_events_open, .by_namespace = true}},
    {"/api/v1/credential",
     {.get = admin_credential_list_get,
      .post = admin_credential_create,
      .authorize = admin_authz_any_editor,
      .checks_access = true,
      .idempotent = true}},
    {"/api/v1/usage", {.get = admin_usage_list, .checks_access = true, .uses_state = true}},
    {"/api/v1/usage/reset",
     {.post = admin_usage_reset, .authorize = admin_authz_any_editor, .uses_state = true}},
    {"/api/v1/backup", {.get = admin_backup_create, .checks_access = true}},
    {"/api/v1/listener-status", {.get = admin_listeners_status}},
    {"/api/v1/encryption", {.get = admin_encryption_get, .is_diagnostic = true}},
    {"/api/v1/cluster/status", {.get = admin_cluster_status, .is_diagnostic = true}},
    {"/api/v1/cluster/join",
     {.post = admin_cluster_join,
      .authorize = admin_cluster_may_join,
      .changes_nothing = true,
      .body = BODY_JOIN}},
    {"/api/v1/cluster/rotate", {.post = admin_cluster_rotate, .uses_state = true}},
    {"/api/v1/cluster/transfer", {.post = admin_cluster_transfer, .needs_no_quorum = true}},
    {"/api/v1/cluster/recover", {.post = admin_cluster_recover, .needs_no_quorum = true}},
    {"/api/v1/cluster/found-again", {.post = admin_cluster_recover, .needs_no_quorum = true}},
    {"/api/v1/cluster/enter", {.post = admin_cluster_join_other, .needs_no_quorum = true}},
    {"/api/v1/cluster/compare", {.get = admin_cluster_compare}},
    {"/api/v1/restore", {.post = admin_restore, .body = BODY_BACKUP}},
};

#define CHANGES(what, put_fn, patch_fn)                                                            \
    .put = (put_fn), .patch = (patch_fn), .delete = admin_##what##_delete, .checks_access = true,  \
    .authorize = admin_authz_resource, .idempotent = true, .body = BODY_RESOURCES
#define RESOURCE(get_fn)                                                                           \
    {                                                                                              \
        .get = (get_fn), CHANGES(resource, admin_resource_put, admin_resource_patch)               \
    }

/* Indexed by the number of path segments after the kind. The first table is for kinds without a
 * namespace. */
static const struct endpoint global_endpoints[] = {
    RESOURCE(admin_resource_list),
    RESOURCE(admin_resource_get),
};
static const struct endpoint namespaced_endpoints[] = {
    RESOURCE(admin_resource_list),
    RESOURCE(admin_resource_get),
    RESOURCE(admin_resource_get),
};
static const struct endpoint document_endpoints[] = {
    {.get = admin_document_list, CHANGES(document, admin_document_put, admin_document_patch)},
    {.get = admin_document_get,
     CHANGES(document, admin_document_put_data, admin_document_patch_data)},
    {.get = NULL},
    {.get = admin_document_get, CHANGES(document, admin_document_put, admin_document_patch)},
};

struct admin *admin_create(const struct admin_options *options)
{
    struct admin *a = mem_alloc(sizeof(*a));
    a->options = *options;
    a->options.auth = (struct admin_auth_config_options){0};
    a->options.version = NULL;
    a->version = mem_strdup(options->version);
    if (options->store != NULL)
        a->accounts = admin_account_cache_create(options->store, options->changes);
    a->authn = admin_authn_create(options->loop, &options->auth, a->accounts, options->node);
    a->auth = admin_authn_config(a->authn);
    a->is_key_param = admin_auth_config_is_key_param;
    a->has_auth = admin_auth_config_is_enabled(a->auth);
    a->log_index = change_index_create();
    if (!options->health_only)
        a->history = admin_stats_history_create(options->loop, options->node);
    admin_quota_init(&a->quota);
    ilist_init(&a->requests);
    ilist_init(&a->events);
    return a;
}

const struct admin_stats_history *admin_get_stats_history(const struct admin *a)
{
    return a != NULL ? a->history : NULL;
}

void admin_set_server(struct admin *a, const struct change_server *server)
{
    if (a != NULL)
        a->options.server = *server;
}

void admin_destroy(struct admin *a)
{
    if (a == NULL)
        return;
    admin_backup_cancel(a);
    ilist_for_each_safe (n, next, &a->requests) {
        admin_request_orphan(container_of(n, struct admin_request, node));
    }
    admin_quota_finish(&a->quota);
    admin_console_destroy(a->console);
    admin_authn_destroy(a->authn);
    admin_account_cache_destroy(a->accounts);
    admin_stats_history_destroy(a->history);
    change_index_destroy(a->log_index);
    admin_page_destroy(a->last_page);
    free(a->version);
    free(a);
}

/* Accepts the singular and the plural: "route" and "routes". */
static bool parse_kind(struct str text, enum model_kind *ret)
{
    if (model_kind_parse_all(text, ret))
        return true;
    return str_ends(text, STR("s")) && model_kind_parse_all(str_slice(text, 0, text.len - 1), ret);
}

/* raw must come from a path whose encoding was validated. */
static bool decode_part(struct admin_request *rq, struct str raw, struct str *ret)
{
    struct buf b;
    buf_init(&b, raw.len);
    bool ok = url_decode(&b, raw, false) && arena_copy(&rq->x->arena, buf_str(&b), ret);
    buf_finish(&b);
    return ok && ret->len > 0;
}

/* Splits "/PART/PART", or uses the name from the query: some names cannot appear in a path. Returns
 * false for too many or empty segments. */
static bool split_parts(struct admin_request *rq, struct str rest)
{
    size_t slash = 0;
    while (slash < rest.len) {
        size_t next = str_index(rest, '/', slash + 1);
        if (rq->part_count == ADMIN_REQUEST_PARTS_MAX ||
            !decode_part(rq, str_slice(rest, slash + 1, next), &rq->parts[rq->part_count]))
            return false;
        rq->part_count++;
        slash = next;
    }
    struct str name = admin_request_name(rq);
    if (rq->part_count == 0 && name.len > 0)
        rq->parts[rq->part_count++] = name;
    return true;
}

/* Splits the path after "/api/v1/". Returns false if it is not a resource path. */
static bool split_path(struct admin_request *rq, struct str rest)
{
    size_t slash = str_index(rest, '/', 0);
    return parse_kind(str_slice(rest, 0, slash), &rq->kind) &&
           split_parts(rq, str_skip(rest, slash));
}

static const struct endpoint *find_resource(struct admin_request *rq, struct str path)
{
    /* A dry run has its own path, because a lost parameter would make it write. */
    const struct str dry_run = STR("/api/v1/dry-run/");
    rq->is_dry_run = str_starts(path, dry_run);
    const struct str prefix = rq->is_dry_run ? dry_run : STR("/api/v1/");
    const struct endpoint *v = namespaced_endpoints;
    size_t n = ARRAY_LEN(namespaced_endpoints);
    if (!str_starts(path, prefix) || !split_path(rq, str_skip(path, prefix.len)))
        return NULL;
    if (!model_kind_has_namespace(rq->kind)) {
        v = global_endpoints;
        n = ARRAY_LEN(global_endpoints);
    } else if (rq->kind == MODEL_DOCUMENT) {
        v = document_endpoints;
        n = ARRAY_LEN(document_endpoints);
    }
    return rq->part_count < n && v[rq->part_count].get != NULL ? &v[rq->part_count] : NULL;
}

/* Node-local state of resources: all at PATH, one at PATH/NAME or PATH/NAMESPACE/NAME. */
static const struct {
    const char *path;
    enum model_kind kind;
    struct endpoint all;
    struct endpoint one;
} node_local_paths[] = {
    {"/api/v1/service-health",
     MODEL_SERVICE,
     {.get = admin_service_health_list, .checks_access = true},
     {.get = admin_service_health_get, .checks_access = true}},
    {"/api/v1/route-status",
     MODEL_ROUTE,
     {.get = admin_route_status_list, .checks_access = true},
     {.get = admin_route_status_get, .checks_access = true}},
    {"/api/v1/traces",
     MODEL_ROUTE,
     {.get = admin_traces_list,
      .post = admin_traces_start,
      .authorize = admin_traces_authorize,
      .checks_access = true,
      .changes_nothing = true},
     {.get = admin_traces_get,
      .delete = admin_traces_stop,
      .authorize = admin_traces_authorize,
      .checks_access = true,
      .changes_nothing = true}},
    {"/api/v1/schedules",
     MODEL_MODULE,
     {.get = admin_schedules_list, .checks_access = true, .uses_state = true},
     {.get = admin_schedules_get, .checks_access = true, .uses_state = true}},
    {"/api/v1/cache",
     MODEL_ROUTE,
     {.get = NULL},
     {.delete = admin_cache_delete, .authorize = admin_authz_action, .needs_no_quorum = true}},
    {"/api/v1/module-caches",
     MODEL_NAMESPACE,
     {.get = NULL},
     {.get = admin_module_caches_get,
      .delete = admin_module_caches_delete,
      .authorize = admin_module_caches_authorize,
      .needs_no_quorum = true,
      .checks_access = true}},
    {"/api/v1/disabled-routes",
     MODEL_ROUTE,
     {.get = admin_disabled_routes_list, .checks_access = true},
     {.get = admin_disabled_routes_get,
      .delete = admin_disabled_routes_delete,
      .authorize = admin_authz_action,
      .needs_no_quorum = true,
      .checks_access = true}},
    {"/api/v1/switched-off",
     MODEL_ROUTE,
     {.get = admin_disabled_routes_list, .checks_access = true},
     {.get = admin_disabled_routes_get,
      .delete = admin_disabled_routes_delete,
      .authorize = admin_authz_action,
      .needs_no_quorum = true,
      .checks_access = true}},
};

static const struct endpoint *find_node_local(struct admin_request *rq, struct str path)
{
    for (size_t i = 0; i < ARRAY_LEN(node_local_paths); i++) {
        struct str prefix = str_of(node_local_paths[i].path);
        if (!str_starts(path, prefix))
            continue;
        struct str rest = str_skip(path, prefix.len);
        if (rest.len > 0 && rest.p[0] != '/')
            continue;
        rq->kind = node_local_paths[i].kind;
        if (!split_parts(rq, rest) || rq->part_count > (rq->kind == MODEL_NAMESPACE ? 1 : 2))
            return NULL;
        const struct endpoint *e =
            rq->part_count == 0 ? &node_local_paths[i].all : &node_local_paths[i].one;
        return e->get != NULL || e->delete != NULL ? e : NULL;
    }
    return NULL;
}

/* POST /api/v1/KIND/NAME/ACTION, or .../NAMESPACE/NAME/ACTION. */
static const struct endpoint *find_action(struct admin_request *rq, struct str path)
{
    static const struct {
        enum model_kind kind;
        const char *prefix;
        const char *suffix;
        struct endpoint endpoint;
    } actions[] = {
        {MODEL_MODULE,
         "/api/v1/module/",
         "/promote",
         {.post = admin_promote_run, .authorize = admin_authz_action}},
        {MODEL_MODULE,
         "/api/v1/module/",
         "/run",
         {.post = admin_schedules_run, .authorize = admin_authz_action, .uses_state = true}},
        {MODEL_DOMAIN,
         "/api/v1/domain/",
         "/retry",
         {.post = admin_acme_retry, .authorize = admin_authz_action}},
    };
    for (size_t i = 0; i < ARRAY_LEN(actions); i++) {
        const struct str prefix = str_of(actions[i].prefix);
        const struct str suffix = str_of(actions[i].suffix);
        if (!str_eq(rq->x->request->method, STR("POST")) || !str_ends(path, suffix) ||
            !str_starts(path, prefix) || path.len < prefix.len + suffix.len)
            continue;
        rq->kind = actions[i].kind;
        const bool is_named =
            split_parts(rq, str_slice(path, prefix.len - 1, path.len - suffix.len));
        return is_named && rq->part_count <= 2 ? &actions[i].endpoint : NULL;
    }
    return NULL;
}

/* /api/v1/stats/KIND/NAMESPACE/NAME, or any prefix of it. */
static const struct endpoint *find_stats(struct admin_request *rq, struct str path)
{
    static const struct endpoint stats = {.get = admin_stats_get};
    static const struct endpoint scoped = {.get = admin_stats_get, .by_namespace = true};
    const struct str prefix = STR("/api/v1/stats");
    if (!str_starts(path, prefix))
        return NULL;
    const struct str rest = str_skip(path, prefix.len);
    if (rest.len > 0 && !(str_starts(rest, STR("/")) && split_parts(rq, rest)))
        return NULL;
    return admin_stats_is_scoped(rq) ? &scoped : &stats;
}

/* /api/v1/cluster/members and /api/v1/cluster/members/NAME. */
static const struct endpoint *find_member(struct admin_request *rq, struct str path)
{
    static const struct endpoint all = {.get = admin_cluster_members, .is_diagnostic = true};
    static const struct endpoint one = {
        .put = admin_cluster_promote, .delete = admin_cluster_remove, .needs_no_quorum = true};
    const struct str prefix = STR("/api/v1/cluster/members");
    const struct str rest = str_skip(path, str_starts(path, prefix) ? prefix.len : path.len);
    if (!str_starts(path, prefix) || (rest.len > 0 && rest.p[0] != '/') || !split_parts(rq, rest) ||
        rq->part_count > 1)
        return NULL;
    return rq->part_count == 0 ? &all : &one;
}

static const struct endpoint *find_fixed(const struct fixed_path *v, size_t n, struct str path)
{
    for (size_t i = 0; i < n; i++) {
        if (str_eq(path, str_of(v[i].path)))
            return &v[i].endpoint;
    }
    return NULL;
}

/* Returns true for the API of a node that waits to join a cluster, and has no store yet. */
static bool is_waiting(const struct admin_request *rq)
{
    const struct admin_options *o = &rq->admin->options;
    return o->store == NULL && o->cluster.admit_node != NULL;
}

static const struct endpoint *find_endpoint(struct admin_request *rq, struct str path)
{
    const struct admin_options *o = &rq->admin->options;
    const struct endpoint *e = find_fixed(health_paths, ARRAY_LEN(health_paths), path);
    if (e == NULL && (o->metrics != NULL || !o->health_only))
        e = find_fixed(metrics_paths, ARRAY_LEN(metrics_paths), path);
    if (e == NULL && (is_waiting(rq) || o->admits_nodes) && rq->is_join)
        e = find_fixed(server_paths, ARRAY_LEN(server_paths), path);
    if (e != NULL || o->health_only)
        return e;
    e = find_fixed(server_paths, ARRAY_LEN(server_paths), path);
    if (e == NULL)
        e = find_node_local(rq, path);
    if (e == NULL)
        e = find_member(rq, path);
    if (e == NULL)
        e = find_stats(rq, path);
    if (e == NULL)
        e = find_action(rq, path);
    return e != NULL ? e : find_resource(rq, path);
}

/* Formats the Allow header of an endpoint. GET implies HEAD. */
static struct str format_allow(const struct endpoint *e, struct buf *text)
{
    const struct {
        const char *name;
        admin_request_fn run;
    } methods[] = {{"DELETE", e->delete}, {"GET", e->get},   {"HEAD", e->get},
                   {"PATCH", e->patch},   {"POST", e->post}, {"PUT", e->put}};
    bool ok = true;
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        if (methods[i].run != NULL)
            ok = ok && buf_addf(text, "%s%s", text->len > 0 ? ", " : "", methods[i].name);
    }
    assert(ok);
    return buf_str(text);
}

static bool is_reading(const struct exchange *x)
{
    return str_eq(x->request->method, STR("GET")) || str_eq(x->request->method, STR("HEAD"));
}

/* Returns the handler for a method other than GET and HEAD, or NULL. */
static admin_request_fn find_method(const struct endpoint *e, struct str method)
{
    const struct {
        struct str name;
        admin_request_fn run;
    } methods[] = {{STR("PUT"), e->put},
                   {STR("PATCH"), e->patch},
                   {STR("POST"), e->post},
                   {STR("DELETE"), e->delete}};
    for (size_t i = 0; i < ARRAY_LEN(methods); i++) {
        if (str_eq(method, methods[i].name))
            return methods[i].run;
    }
    return NULL;
}

static bool authorize_endpoint(struct admin_request *rq, const struct endpoint *e, bool reading)
{
    const struct model_ref all = {.kind = MODEL_MODULE, .ns = admin_request_scope(rq)};
    if (reading && e->checks_access)
        return true;
    if (!reading && e->authorize != NULL)
        return e->authorize(rq);
    if (reading && e->by_namespace)
        return admin_authz_check(rq, &all, ROLES_READ);
    char what[WHAT_SIZE];
    const struct http_head *head = rq->x->request;
    const struct str path = str_slice(head->target, 0, str_index(head->target, '?', 0));
    (void)snprintf(what, sizeof(what), "%.*s %.*s", STR_ARG(head->method),
                   STR_ARG(utf8_cut(path, PATH_SHOWN)));
    return admin_authz_check_everywhere(rq, reading ? ROLES_VIEWER : ROLES_ADMIN, what);
}

/* Responds with an error and returns true if the API is read-only or the node rejects changes. */
static bool reject_change(struct admin_request *rq, const struct endpoint *e)
{
    const struct admin_options *o = &rq->admin->options;
    const char *reason = admin_cluster_reject_reason(rq);
    const bool is_read_only =
        o->read_only && !(o->changes_state && (e->uses_state || e->needs_no_quorum));
    if (is_read_only) {
        admin_response_error(rq, ADMIN_CODE_READ_ONLY,
                             "the admin API is read-only: admin.read_only or kubernetes.enabled "
                             "is set");
    } else if (reason != NULL) {
        admin_response_error(rq, ADMIN_CODE_NODE_UNAVAILABLE, "%s", reason);
    }
    return is_read_only || reason != NULL;
}

/* Returns true after responding. */
static bool reject_without_state(struct admin_request *rq, const struct endpoint *e)
{
    if (!e->uses_state || admin_options_has_state(&rq->admin->options))
        return false;
    admin_response_error(rq, ADMIN_CODE_NODE_UNAVAILABLE,
                         "the shared state is not available on this pod: dgate cluster says why");
    return true;
}

/* A stalled node may not know that the caller's token is revoked. Returns true after responding. */
static bool reject_stalled(struct admin_request *rq, const struct endpoint *e)
{
    const struct admin_cluster_host *h = &rq->admin->options.cluster;
    if (e->is_diagnostic || e->needs_no_quorum || h->is_stalled == NULL || !h->is_stalled(h->user))
        return false;
    admin_response_error(rq, ADMIN_CODE_NODE_UNAVAILABLE,
                         "this node cannot apply its cluster's changes: use another node; "
                         "dgate cluster says why");
    return true;
}

/* A global admin may apply as much as it may restore, unless the operator has lowered the limit. */
static bool is_large_export(const struct admin_request *rq)
{
    const int64_t length = rq->x->request->content_length;
    return rq->body.max >= DEFAULT_BODY_MAX && length > 0 && (uint64_t)length > rq->body.max &&
           roles_everywhere(rq->roles) == ROLES_ADMIN;
}

static void limit_body(struct admin_request *rq, enum body_size size)
{
    if (size == BODY_SMALL)
        admin_request_lower_body_limit(rq, SMALL_BODY_MAX);
    else if (size == BODY_JOIN)
        admin_request_lower_body_limit(rq, JOIN_BODY_MAX);
    else if ((size == BODY_BACKUP || (size == BODY_LISTS && is_large_export(rq))) &&
             ADMIN_BACKUP_MAX > rq->body.max)
        admin_request_raise_body_limit(rq, ADMIN_BACKUP_MAX);
}

static void dispatch(struct admin_request *rq, const struct endpoint *e)
{
    const bool reading = is_reading(rq->x);
    admin_request_fn run = reading ? e->get : find_method(e, rq->x->request->method);
    if (run != NULL) {
        if (reject_stalled(rq, e) || !authorize_endpoint(rq, e, reading) ||
            (!reading && !e->changes_nothing && reject_change(rq, e)) ||
            reject_without_state(rq, e))
            return;
        limit_body(rq, e->body);
        if (reading)
            admin_consistency_read(rq, run);
        else if (!admin_consistency_change(rq, e->changes_nothing))
            return;
        else if (e->idempotent && !rq->is_dry_run)
            admin_idempotency_start(rq, run);
        else if (e->changes_nothing || e->needs_no_quorum)
            admin_request_start(rq, run, true);
        else
            admin_consistency_start(rq, run, true);
        return;
    }
    struct buf text;
    buf_init(&text, ALLOWED_MAX);
    admin_response_method_not_allowed(rq, format_allow(e, &text));
    buf_finish(&text);
}

static bool is_utf8(struct str encoded)
{
    struct buf b;
    buf_init(&b, encoded.len);
    bool ok = url_decode(&b, encoded, false) && utf8_is_valid(buf_str(&b));
    buf_finish(&b);
    return ok;
}

static bool is_health_path(struct str path)
{
    return find_fixed(health_paths, ARRAY_LEN(health_paths), path) != NULL;
}

/* Applies the DNS rebinding and CSRF checks. A web page has no credential, so Host matters only for
 * callers who need none. Probes and joining nodes use arbitrary host names, and get nothing private
 * for being admitted. */
static bool check_host_and_origin(struct admin_request *rq, struct str path)
{
    const bool any_host = rq->admin->options.health_only || is_health_path(path) || rq->is_join ||
                          admin_authz_is_authenticated(rq);
    return (any_host || admin_csrf_check_host(rq)) &&
           (is_reading(rq->x) || admin_csrf_check_change(rq));
}

/* Routes an authenticated request. */
static void on_authenticated(struct admin_request *rq)
{
    struct str raw = {0};
    struct str path = {0};
    struct str query = {0};
    bool has_query = false;
    url_split_target(rq->x->request->target, &raw, &query, &has_query);
    if (!admin_quota_enter(rq) || !admin_request_parse_query(rq, query) ||
        (!is_reading(rq->x) && admin_request_reject_misspelled(rq)))
        return;
    if (url_path_normalize(raw, URL_PATH_BACKSLASH, &rq->x->arena, &path) != URL_PATH_OK) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PATH, "the path is malformed");
        return;
    }
    if (!is_utf8(path)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PATH, "the path is not UTF-8");
        return;
    }
    if (!check_host_and_origin(rq, path))
        return;
    const struct endpoint *e = find_endpoint(rq, path);
    if (e == NULL && is_waiting(rq)) {
        admin_response_error(rq, ADMIN_CODE_NODE_UNAVAILABLE,
                             "this node is waiting to join its cluster: its log says for what");
    } else if (e == NULL) {
        admin_response_error(rq, ADMIN_CODE_ENDPOINT_NOT_FOUND, "no endpoint at %.*s",
                             STR_ARG(path));
    } else {
        dispatch(rq, e);
    }
}

/* Returns false after responding if another machine uses the plain port beside a TLS port. */
static bool check_transport(struct admin_request *rq, struct str path)
{
    struct ip_address peer;
    if (!rq->admin->options.has_tls || rq->x->secure || rq->is_join || is_health_path(path) ||
        !ip_address_parse(str_of(rq->x->peer.address), &peer) || ip_address_is_loopback(&peer))
        return true;
    admin_response_error(rq, ADMIN_CODE_TLS_REQUIRED,
                         "the admin API serves other machines only over TLS: use https:// and the "
                         "port in admin.tls.port");
    return false;
}

void admin_handle(void *user, struct exchange *x)
{
    struct admin_request *rq = admin_request_create(user, x);
    struct str path = {0};
    struct str query = {0};
    bool has_query = false;
    url_split_target(x->request->target, &path, &query, &has_query);
    rq->is_join = admin_cluster_is_join(rq);
    rq->is_monitoring =
        is_health_path(path) || find_fixed(metrics_paths, ARRAY_LEN(metrics_paths), path) != NULL;
    if (!check_transport(rq, path))
        return;
    if (rq->admin->options.health_only || !admin_auth_config_allows(rq->admin->auth, x) ||
        (!admin_console_serve(rq, path) && !admin_sso_serve(rq, path, query)))
        admin_authn_authenticate(rq, query, on_authenticated);
}

bool admin_may_evict(void *user, const struct exchange_peer *peer)
{
    const struct admin *a = user;
    return a->options.health_only || !admin_quota_has_request(&a->quota, peer);
}

bool admin_write_metrics(const struct admin *a, struct buf *out)
{
    return a == NULL || admin_authn_write_metrics(a->authn, out);
}
