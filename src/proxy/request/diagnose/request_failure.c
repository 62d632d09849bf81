#include "proxy/request/diagnose/request_failure.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "config/model/reserved_name.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/json/json.h"
#include "core/credentials/credential.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_hidden.h"

enum { CLIENT_ERROR = 400, SERVER_ERROR = 500, PATH_SHOWN = 512, ERROR_BODY_MAX = 2048 };

/* Returns the length of the "user:password@" with which the rest of a URL starts, or 0. */
static size_t userinfo_length(struct str rest)
{
    size_t len = 0;
    for (size_t i = 0; i < rest.len && strchr("/?# ", rest.p[i]) == NULL; i++) {
        if (rest.p[i] == '@')
            len = i + 1;
    }
    return len;
}

struct str request_failure_clean(struct str text, char out[REQUEST_FAILURE_REASON_SIZE])
{
    size_t n = 0;
    bool is_in_path = false;
    bool is_hidden = false;
    text = str_slice(text, 0, str_index(text, '\n', 0));
    const size_t end = utf8_cut(text, REQUEST_FAILURE_REASON_SIZE).len;
    for (size_t i = 0; i < end; i++) {
        const char c = text.p[i];
        if (c == ' ')
            is_in_path = is_hidden = false;
        else if (c == '/')
            is_in_path = true;
        else if ((c == '?' || (c == '#' && is_in_path)) && i + 1 < end && text.p[i + 1] != ' ')
            is_hidden = true;
        if (!is_hidden)
            out[n++] = c;
        if (c == '/' && str_ends(str_slice(text, 0, i + 1), STR("://")))
            i += userinfo_length(str_skip(text, i + 1));
    }
    return (struct str){out, n};
}

static void set_reason(struct request_failure *f, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));

static void set_reason(struct request_failure *f, const char *fmt, ...)
{
    char text[2 * REQUEST_FAILURE_REASON_SIZE];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    f->entry.reason = request_failure_clean(str_of(text), f->reason);
}

static void set_cause(struct request_failure *f, const char *code, const char *source)
{
    f->entry.code = str_of(code);
    f->entry.source = str_of(source);
}

static struct str deciding_policy(const struct proxy_request *r)
{
    return r->deciding_policy > 0
               ? str_of(r->proxy->policies->types[r->deciding_policy - 1]->section)
               : (struct str){0};
}

/* --- errors of the gateway --- */

static const char *source_of(const struct proxy_request *r)
{
    const enum proxy_code code = r->failure.code;
    const struct str name = str_of(proxy_code_name(code));
    if (r->failure.module.len > 0 || str_starts(name, STR("module_")))
        return "module";
    if (code == PROXY_CODE_RATE_LIMITED || code == PROXY_CODE_CONCURRENCY_LIMITED ||
        code == PROXY_CODE_BODY_TOO_LARGE || code == PROXY_CODE_BODY_MEMORY_EXHAUSTED)
        return "limits";
    if (str_contains(name, STR("upstream")) ||
        (code == PROXY_CODE_DEADLINE_EXCEEDED && r->attempt.started))
        return "upstream";
    if (r->deciding_policy > 0)
        return "policy";
    return r->route == NULL && code <= PROXY_CODE_PATH_MATCH_LIMIT ? "router" : "gateway";
}

/* These come in floods, so the usual cases avoid set_reason(). */
static void describe_rate_limit(const struct proxy_request *r, struct request_failure *f)
{
    const struct model_route *route = r->route != NULL ? r->route->model : NULL;
    if (route == NULL) {
        f->entry.reason = STR("too many requests: the client exceeded proxy.rate_limit");
    } else if (route->rates.windows.n > 0 || route->rates.shared.n > 0) {
        f->entry.reason = STR("too many requests: one of the route's rate limits is used up");
    } else if (route->rate_period_ns % NS_PER_S == 0) {
        char digits[STR_DIGITS_MAX];
        char *at = f->reason;
        (void)str_copy_to(&at, STR("too many requests: the route's rate limit is "));
        (void)str_copy_to(&at, str_from_u64((uint64_t)route->rate_limit, digits));
        (void)str_copy_to(&at, STR(" per "));
        (void)str_copy_to(&at, str_from_u64((uint64_t)route->rate_period_ns / NS_PER_S, digits));
        (void)str_copy_to(&at, STR(" s"));
        f->entry.reason = (struct str){f->reason, (size_t)(at - f->reason)};
    } else {
        set_reason(f, "too many requests: the route's rate limit is %lld per %g s",
                   (long long)route->rate_limit, (double)route->rate_period_ns / NS_PER_S);
    }
}

static void describe_error(const struct proxy_request *r, struct request_failure *f)
{
    const struct proxy_failure *e = &r->failure;
    set_cause(f, proxy_error_code(e), source_of(r));
    f->entry.is_client_error = e->status < SERVER_ERROR;
    f->entry.name = str_eq(f->entry.source, STR("policy")) ? deciding_policy(r) : e->module;
    if (r->grpc.kind != GRPC_NONE && r->grpc.status != 0)
        f->entry.status = e->status;
    f->is_rescued = f->entry.status != 0 && f->entry.status < CLIENT_ERROR && !r->truncated;
    if (e->code == PROXY_CODE_RATE_LIMITED && str_eq(e->detail, STR("too many requests")))
        describe_rate_limit(r, f);
    else if (e->rejection != NULL)
        set_reason(f, "%s", e->message);
    else if (e->allow.len > 0)
        set_reason(f, "%.*s; allowed: %.*s", STR_ARG(e->detail), STR_ARG(e->allow));
    else
        f->entry.reason = request_failure_clean(e->detail, f->reason);
}

/* --- requests without a complete response --- */

/* A TCP session has a reason, but no steps and no code. */
static bool ended_by(const struct proxy_request *r, enum exchange_reset_code code)
{
    return r->step == PROXY_CLOSED && r->abort_reason != NULL && r->abort_code == code;
}

static void describe_no_response(const struct proxy_request *r, struct request_failure *f)
{
    const bool is_client = ended_by(r, EXCHANGE_PEER_CLOSED) || ended_by(r, EXCHANGE_PEER_RESET);
    f->entry.is_client_error = true;
    set_cause(f, is_client ? "client_closed" : "response_aborted", "client");
    if (is_client && r->attempt.up != NULL) {
        set_reason(f, "the client disconnected before the upstream responded (%.*s)",
                   STR_ARG(f->entry.upstream));
    } else if (is_client) {
        set_reason(f, "the client disconnected before the response");
    } else if (r->proxy->options.strict && r->series.namespace_key == 0 &&
               ended_by(r, EXCHANGE_CANCELED)) {
        set_cause(f, proxy_code_name(PROXY_CODE_NO_NAMESPACE), "router");
        set_reason(f, "no namespace serves this host, and proxy.strict_mode sends no response");
    } else {
        set_reason(f, "the request ended before the response: %.*s",
                   STR_ARG(str_of(r->abort_reason)));
    }
}

static void describe_truncation(const struct proxy_request *r, struct request_failure *f)
{
    const struct proxy_attempt *a = &r->attempt;
    set_cause(f, "response_aborted", r->flow.failed ? "module" : "upstream");
    if (r->grpc.expired) {
        set_reason(f, "the response was aborted: the request exceeded its total timeout");
    } else if (r->flow.failed) {
        set_reason(f, "the response was aborted: a module's body stream failed");
    } else if (a->failed) {
        set_reason(f, "the response was aborted: %s (%.*s)",
                   a->too_large ? "its body exceeds maxResponseBody"
                                : exchange_reset_text(a->reset.code),
                   STR_ARG(f->entry.upstream));
    } else {
        f->entry.source = STR("gateway");
        set_reason(f, "the response was aborted: %.*s", STR_ARG(str_of(r->abort_reason)));
    }
}

/* --- error statuses that others chose --- */

struct str request_failure_policy_of(struct str module)
{
    const struct str prefix = STR(RESERVED_NAME_MODULE_PREFIX);
    return str_starts(module, prefix) ? str_skip(module, prefix.len) : (struct str){0};
}

/* Only its response says why a policy's module rejected the request: as {"error": TEXT}, where what
 * follows a colon may quote the request, or as {"error": {"code": TEXT}}. */
static void describe_policy_module(const struct proxy_request *r, struct request_failure *f)
{
    const struct str body = buf_str(&r->response.buffer);
    json_t *json = body.len > 0 && body.len <= ERROR_BODY_MAX ? json_text_parse(body, NULL) : NULL;
    const json_t *error = json_object_get(json, "error");
    struct str why = json_text_str(json_is_object(error) ? json_object_get(error, "code") : error);
    why = str_slice(why, 0, str_index(why, ':', 0));
    set_cause(f, "policy_status", "policy");
    f->entry.name = request_failure_policy_of(r->modules->outcome.module);
    set_reason(f, "policy %.*s responded with %u%s%.*s", STR_ARG(f->entry.name),
               (unsigned)r->response.status, why.len > 0 ? ": " : "", STR_ARG(why));
    json_decref(json);
}

static void describe_status(const struct proxy_request *r, struct request_failure *f)
{
    const unsigned status = r->response.status;
    const bool is_module = r->deciding_policy == 0 && r->modules != NULL;
    f->entry.is_client_error = status < SERVER_ERROR;
    if (r->attempt.status == status) {
        set_cause(f, "upstream_status", "upstream");
        set_reason(f, "upstream responded with %u (%.*s)", status, STR_ARG(f->entry.upstream));
    } else if (is_module && request_failure_policy_of(r->modules->outcome.module).len > 0) {
        describe_policy_module(r, f);
    } else if (is_module) {
        const struct script_author *author = &r->modules->author;
        set_cause(f, "module_status", "module");
        f->entry.name = author->status == status ? author->module : r->modules->outcome.module;
        set_reason(f, "module %.*s responded with %u",
                   STR_ARG(catalog_route_module_label(r->route, f->entry.name)), status);
    } else {
        set_cause(f, "policy_status", "policy");
        f->entry.name = deciding_policy(r);
        set_reason(f, "policy %.*s responded with %u", STR_ARG(f->entry.name), status);
    }
}

/* The HTTP statuses are those of google/rpc/code.proto. */
static void describe_grpc_status(const struct proxy_request *r, struct request_failure *f)
{
    enum { UNKNOWN = 2 };
    static const struct {
        const char *name;
        uint16_t http;
    } codes[] = {
        {"OK", 200},
        {"CANCELLED", 499},
        {"UNKNOWN", 500},
        {"INVALID_ARGUMENT", 400},
        {"DEADLINE_EXCEEDED", 504},
        {"NOT_FOUND", 404},
        {"ALREADY_EXISTS", 409},
        {"PERMISSION_DENIED", 403},
        {"RESOURCE_EXHAUSTED", 429},
        {"FAILED_PRECONDITION", 400},
        {"ABORTED", 409},
        {"OUT_OF_RANGE", 400},
        {"UNIMPLEMENTED", 501},
        {"INTERNAL", 500},
        {"UNAVAILABLE", 503},
        {"DATA_LOSS", 500},
        {"UNAUTHENTICATED", 401},
    };
    const unsigned status = r->grpc.status;
    const size_t i = status < ARRAY_LEN(codes) ? status : UNKNOWN;
    f->entry.status = codes[i].http;
    f->entry.is_client_error = f->entry.status < SERVER_ERROR;
    set_cause(f, "grpc_status", r->attempt.started ? "upstream" : "module");
    set_reason(f, "the call ended with grpc-status %u (%s)", status, codes[i].name);
}

static struct str path_of(const struct proxy_request *r)
{
    const struct str target = r->down->request->target;
    const struct str path =
        r->path.len > 0 ? r->path : str_slice(target, 0, str_index(target, '?', 0));
    return credential_mask(utf8_cut(proxy_hidden_path(r, path), PATH_SHOWN), &r->down->arena);
}

bool request_failure_describe(const struct proxy_request *r, struct request_failure *ret)
{
    const struct str url =
        r->attempt.started ? upstream_url_shown(r->attempt.url) : (struct str){0};
    ret->is_rescued = false;
    ret->entry = (struct node_failures_entry){
        .time_ms = now_wall_ms(),
        .duration_us = r->times.duration_ns / NS_PER_US,
        .status = r->response.status,
        .method = r->down->request->method,
        .host = r->down->request->authority,
        .path = path_of(r),
        .request = r->id,
        .client = client_ip_address(r),
        .caller = r->caller != NULL ? r->caller->name : (struct str){0},
        .upstream = str_slice(url, 0, str_index(url, '?', 0)),
    };
    if (r->failure.status != 0)
        describe_error(r, ret);
    else if (r->response.status == 0)
        describe_no_response(r, ret);
    else if (r->truncated && !r->response.tunnel)
        describe_truncation(r, ret);
    else if (r->response.status >= CLIENT_ERROR)
        describe_status(r, ret);
    else if (r->grpc.status != 0)
        describe_grpc_status(r, ret);
    else
        return false;
    ret->entry.reason = credential_mask(ret->entry.reason, &r->down->arena);
    return true;
}

/* --- recording --- */

static void add(const struct proxy *p, uint64_t key, const struct node_failures_entry *e)
{
    node_failures_add(node_segment_failures(p->options.node),
                      key != 0 ? key : NODE_FAILURES_NO_NAMESPACE, e);
}

void request_failure_record(const struct proxy_request *r, const struct request_failure *f)
{
    add(r->proxy, r->route != NULL ? r->route->series.key : r->series.namespace_key, &f->entry);
}

static const struct catalog_namespace *namespace_of(const struct proxy *p, uint16_t port,
                                                    struct str host)
{
    if (port == 0)
        return catalog_lookup_host(p->catalog, host);
    const struct catalog_listener *l =
        catalog_listeners_find(catalog_lookup_listeners(p->catalog), port, host);
    return l != NULL ? catalog_listeners_namespace(l, host, STR("/")) : NULL;
}

/* Handshakes share the entries of server errors, which requests without a route seldom use. */
void request_failure_record_handshake(struct proxy *p, const struct tls_failures_report *report)
{
    const char *meaning = "";
    if (report->reason == TLS_FAILURES_ALERT)
        meaning = "the client rejected it: ";
    else if (report->reason == TLS_FAILURES_CLIENT_CERT_INVALID)
        meaning = "invalid client certificate: ";
    else if (report->reason == TLS_FAILURES_CLOSED)
        meaning = "the client may not accept the certificate: ";
    struct request_failure f = {.entry = {.time_ms = now_wall_ms(),
                                          .host = report->server_name,
                                          .client = str_of(report->address)}};
    set_cause(&f, "tls_handshake_failed", "tls");
    set_reason(&f, "TLS handshake failed: %s%s", meaning, report->detail);
    const struct catalog_namespace *ns = namespace_of(p, report->port, report->server_name);
    if (p->options.node != NULL)
        add(p, ns != NULL ? ns->series.key : 0, &f.entry);
}
