/* upstreamModifier policy: a module sets the headers of each attempt. They go only into the head
 * that is sent, so cache keys, mirrors, traces and other modules never see them.
 *
 * Each attempt is one run, with up to three calls (js/runtime/policy_handlers.ts): the handler, its
 * continuation once the body is buffered, and the callbacks for a response status. An attempt
 * with reused headers (reused_headers.h) has no run. If its status needs a callback, the next run that
 * gives the same headers gets that callback, and is then repeated. */
#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "proxy/catalog/catalog_handler.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policies/upstream_modifier/attempt_body.h"
#include "proxy/policies/upstream_modifier/reused_headers.h"
#include "proxy/policy_api/header_names.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_balancer.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/steps/module_handler.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

enum { STATUS_SIZE = 8, SPARE_HEADERS = 4 };

enum stage { IDLE, MODIFYING, READING_BODY, REPORTING_STATUS };

/* The request slot. */
struct modifier {
    struct module_handler handler;
    struct attempt_body body;
    enum stage stage;
    unsigned attempts; /* that have their headers */
    bool is_repeating; /* the handler, after the callbacks for an earlier attempt */
    struct reused_headers reused;
    struct http_headers given; /* to the module */
    struct http_headers sent;
    struct http_headers changed; /* by the module, in any attempt */
    struct str statuses;         /* that have a callback, as ",401,403," */
    char status[STATUS_SIZE];
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct catalog_handler *h = mem_alloc(sizeof(*h));
    (void)scope;
    catalog_handler_init(h, SCRIPT_UPSTREAM_MODIFIER, section);
    return h;
}

static void destroy(void *config)
{
    catalog_handler_finish(config);
    free(config);
}

/* --- the callbacks --- */

/* Starts them if the status has any. */
static bool begin_report(struct modifier *m, uint16_t status)
{
    const struct str statuses = m->statuses;
    m->statuses = (struct str){0};
    if (statuses.len == 0 || !reused_headers_has_status(statuses, status))
        return false;
    (void)snprintf(m->status, sizeof(m->status), ",%u,", (unsigned)status);
    m->stage = REPORTING_STATUS;
    module_handler_call(&m->handler, str_of(m->status));
    return true;
}

static enum proxy_action await_report(struct modifier *m)
{
    const enum proxy_action action = module_handler_await(&m->handler, STR(""));
    if (action == PROXY_NEXT)
        m->stage = IDLE;
    return action;
}

/* --- the handler --- */

static bool collect_headers(struct proxy_request *r, struct arena *a, struct http_headers *ret)
{
    const uint32_t cap = r->headers.n + SPARE_HEADERS;
    *ret = (struct http_headers){.v = arena_alloc_uninit(a, cap * sizeof(*ret->v)), .cap = cap};
    if (ret->v == NULL)
        return false;
    for (uint32_t i = 0; i < r->headers.n; i++) {
        if (r->trace == NULL || !proxy_attempt_is_trace_header(r, r->headers.v[i].name))
            ret->v[ret->n++] = r->headers.v[i];
    }
    return proxy_attempt_add_private(r, ret);
}

static enum proxy_action call(struct proxy_request *r, struct modifier *m)
{
    struct module_handler *h = &m->handler;
    const enum proxy_action action =
        module_handler_link(h, r, proxy_policy_config(r, POLICY_ID_UPSTREAM_MODIFIER));
    if (action != PROXY_NEXT)
        return action;
    struct http_head head;
    struct str text = {0};
    if (!proxy_attempt_describe(r, &head) || !collect_headers(r, &h->arena, &head.headers) ||
        !proxy_grpc_rewrite_request(r, &head) || !module_handler_begin(h, &head.headers))
        return proxy_error_out_of_memory(r);
    m->given = head.headers;
    h->x.method = head.method;
    h->x.host = head.authority;
    h->x.content_length = head.no_body ? 0 : head.content_length;
    const bool has_body = attempt_body_get(r, &h->x.request_body);
    const struct str service = m->reused.inputs[REUSED_HEADERS_SERVICE];
    const struct str client = m->reused.inputs[REUSED_HEADERS_CLIENT_AUTHORIZATION];
    /* STR_ARG() would truncate a long target. */
    if (!arena_printf(&h->arena, &text, "%.*s\n%.*s\n%.*s\n%.*s\n%.*s\n%u\n%d\n%.*s",
                      STR_ARG(head.method), STR_ARG(head.scheme), (int)head.authority.len,
                      head.authority.p, (int)head.target.len, head.target.p, (int)service.len,
                      service.p, m->attempts + 1, has_body, (int)client.len,
                      client.len > 0 ? client.p : ""))
        return proxy_error_out_of_memory(r);
    m->stage = MODIFYING;
    module_handler_call(h, text);
    return PROXY_NEXT;
}

static bool has_entry(const struct http_headers *list, const struct http_header *f)
{
    for (uint32_t i = 0; i < list->n; i++) {
        if (list->v[i].name.p == f->name.p && list->v[i].value.p == f->value.p)
            return true;
    }
    return false;
}

static bool has_other_spelling(const struct http_headers *list, struct str name)
{
    for (uint32_t i = 0; i < list->n; i++) {
        if (header_names_equivalent(list->v[i].name, name) && !str_eq_nocase(list->v[i].name, name))
            return true;
    }
    return false;
}

/* Records the entries of from that to lacks. */
static bool add_changes(struct modifier *m, const struct http_headers *from,
                        const struct http_headers *to)
{
    bool ok = true;
    for (uint32_t i = 0; ok && i < from->n; i++) {
        if (!has_entry(to, &from->v[i]))
            ok = http_head_set(&m->changed, &m->handler.arena, from->v[i].name, STR(""));
    }
    return ok;
}

/* A deleted header may have been absent, and still come in another spelling or as a trailer. */
static bool add_names(struct modifier *m, struct str names)
{
    struct str name;
    bool ok = true;
    while (ok && str_next_item(&names, &name))
        ok = http_head_set(&m->changed, &m->handler.arena, name, STR(""));
    return ok;
}

/* Takes a copy, because a timer of the module may still write to its list. An upstream could read
 * the client's X_Api_Key in place of the module's X-Api-Key, so such headers are removed. */
static bool take_headers(struct proxy_request *r, struct modifier *m)
{
    struct module_handler *h = &m->handler;
    const struct http_headers *from = &h->x.request_headers;
    bool ok = add_changes(m, from, &m->given) && add_changes(m, &m->given, from);
    m->sent = (struct http_headers){
        .v = arena_alloc_uninit(&h->arena, (from->n + 1) * sizeof(*from->v)), .cap = from->n + 1};
    ok = ok && m->sent.v != NULL;
    for (uint32_t i = 0; ok && i < from->n; i++) {
        const struct http_header *f = &from->v[i];
        if (!proxy_attempt_is_trace_header(r, f->name) &&
            !(has_other_spelling(&m->changed, f->name) && has_entry(&m->given, f)))
            m->sent.v[m->sent.n++] = *f;
    }
    return ok;
}

static void use_headers(struct proxy_request *r, struct modifier *m)
{
    m->attempts++;
    m->is_repeating = false;
    r->attempt.headers = &m->sent;
    r->attempt.claimed = &m->changed;
    if (r->upload.trailers != NULL)
        r->upload.trailers = proxy_headers_trailers(r, r->upload.trailers);
    if (m->statuses.len == 0)
        module_handler_end(&m->handler);
}

static bool record_edits(struct modifier *m, const struct reused_headers_result *result)
{
    struct http_headers added = {0};
    bool ok = true;
    for (uint32_t i = 0; ok && i < m->sent.n; i++) {
        if (!has_entry(&m->given, &m->sent.v[i]))
            ok = http_head_add(&added, &m->handler.arena, m->sent.v[i].name, m->sent.v[i].value);
    }
    if (ok)
        reused_headers_record(&m->reused, &m->handler, result, &added);
    return ok;
}

/* May begin the callbacks for an earlier attempt instead. */
static enum proxy_action apply(struct proxy_request *r, struct modifier *m)
{
    struct module_handler *h = &m->handler;
    const struct reused_headers_result result = reused_headers_parse_result(h->outcome.text);
    m->stage = IDLE;
    m->statuses = result.statuses;
    h->x.request_body = (struct script_body){0}; /* the proxy frees it once it is sent */
    if (!add_names(m, result.names) || !take_headers(r, m))
        return proxy_error_out_of_memory(r);
    if (!proxy_headers_sanitize(&m->sent))
        return module_handler_fail(h, STR("upstreamModifier set an invalid header"));
    if (result.until_ms > 0) {
        if (!record_edits(m, &result))
            return proxy_error_out_of_memory(r);
        const uint16_t status = reused_headers_rejected_with(&m->reused, r);
        if (!m->is_repeating && reused_headers_has_status(m->statuses, status)) {
            m->is_repeating = begin_report(m, status);
            return PROXY_NEXT;
        }
        reused_headers_store(&m->reused, h, result.until_ms);
    }
    if (h->x.removes_trailers)
        proxy_upload_drop_trailers(r);
    use_headers(r, m);
    return PROXY_NEXT;
}

/* Takes the headers from the cache, or else calls the handler. */
static enum proxy_action begin(struct proxy_request *r, struct modifier *m)
{
    const struct catalog_handler *config = proxy_policy_config(r, POLICY_ID_UPSTREAM_MODIFIER);
    if (!proxy_headers_complete(r))
        return proxy_error_out_of_memory(r);
    reused_headers_begin(&m->reused, r);
    if (!reused_headers_find(&m->reused, r, config->identity))
        return call(r, m);
    if (!collect_headers(r, &r->down->arena, &m->sent) ||
        !reused_headers_apply(&m->reused, r, &m->sent, &m->changed))
        return proxy_error_out_of_memory(r);
    use_headers(r, m);
    return PROXY_NEXT;
}

static enum proxy_action modify(struct proxy_request *r, struct modifier *m)
{
    struct module_handler *h = &m->handler;
    enum proxy_action action = m->stage == IDLE ? begin(r, m) : PROXY_NEXT;
    if (m->stage == IDLE)
        return action;
    if (action == PROXY_NEXT && m->stage == MODIFYING) {
        action = module_handler_await(h, STR(""));
        if (action == PROXY_NEXT && str_eq(h->outcome.text, STR("body")))
            m->stage = READING_BODY;
    }
    if (action == PROXY_NEXT && m->stage == READING_BODY) {
        action = attempt_body_read(&m->body, r, h->program);
        if (action != PROXY_NEXT)
            return action;
        (void)attempt_body_get(r, &h->x.request_body);
        m->stage = MODIFYING;
        module_handler_call(h, STR("body"));
        action = module_handler_await(h, STR(""));
    }
    return action == PROXY_NEXT ? apply(r, m) : action;
}

/* --- the hooks --- */

/* Returns true if callbacks have begun. */
static bool on_status(const struct proxy_request *r, struct modifier *m)
{
    reused_headers_on_status(&m->reused, r);
    return begin_report(m, r->attempt.status);
}

static enum proxy_action run(struct proxy_request *r)
{
    struct modifier *m = proxy_policy_state(r, POLICY_ID_UPSTREAM_MODIFIER);
    /* The upstream would echo the credentials (RFC 9110 section 9.3.8). */
    if (str_eq(r->method, STR("TRACE"))) {
        return proxy_error_reject(r, PROXY_CODE_METHOD_NOT_ALLOWED,
                                  "TRACE is not allowed on this route", (struct str){0});
    }
    if (m == NULL)
        m = proxy_policy_state_create(r, POLICY_ID_UPSTREAM_MODIFIER, sizeof(*m));
    if (m == NULL)
        return proxy_error_out_of_memory(r);
    if (m->stage == IDLE && r->attempt.status != 0) /* the status is in retryOn */
        (void)on_status(r, m);
    m->statuses = (struct str){0};
    r->attempt.status = 0;
    enum proxy_action action = PROXY_NEXT;
    do {
        action = m->stage == REPORTING_STATUS ? await_report(m) : PROXY_NEXT;
        if (action == PROXY_NEXT)
            action = modify(r, m);
    } while (action == PROXY_NEXT && m->stage == REPORTING_STATUS);
    return action;
}

/* The endpoint was not tried, so a half-open probe is released. */
static void release_endpoint(struct proxy_request *r)
{
    const bool has_failed = r->attempt.failed;
    r->attempt.failed = false;
    proxy_balancer_end(r);
    r->attempt.failed = has_failed;
}

static enum proxy_action before_attempt(struct proxy_request *r, const void *config)
{
    (void)config;
    const enum proxy_action action = r->hides_caller ? PROXY_NEXT : run(r);
    if (action == PROXY_JUMP)
        release_endpoint(r);
    return action;
}

static enum proxy_action upstream_response(struct proxy_request *r, const void *config)
{
    struct modifier *m = proxy_policy_state(r, POLICY_ID_UPSTREAM_MODIFIER);
    (void)config;
    if (m == NULL)
        return PROXY_NEXT;
    if (m->stage == IDLE && on_status(r, m)) {
        struct http_head copy; /* the upstream exchange may end before the call does */
        if (!http_head_copy(&r->down->arena, &r->response.head, &copy))
            return proxy_error_out_of_memory(r);
        r->response.head = copy;
        r->attempt.head = &r->response.head;
    }
    const enum proxy_action action = m->stage == REPORTING_STATUS ? await_report(m) : PROXY_NEXT;
    if (action == PROXY_NEXT) {
        module_handler_end(&m->handler);
        attempt_body_release(&m->body, r);
    }
    return action;
}

static void finish(struct proxy_request *r, void *state)
{
    struct modifier *m = state;
    if (m->stage != IDLE || ilist_linked(&m->handler.waiter.node))
        release_endpoint(r);
    r->attempt.headers = NULL;
    r->attempt.claimed = NULL;
    module_handler_finish(&m->handler);
    attempt_body_finish(&m->body);
}

const struct policy_type upstream_modifier_policy = {
    .section = "upstreamModifier",
    .create = create,
    .destroy = destroy,
    .finish = finish,
    .phases[POLICY_BEFORE_ATTEMPT] = before_attempt,
    .phases[POLICY_UPSTREAM_RESPONSE] = upstream_response,
};
