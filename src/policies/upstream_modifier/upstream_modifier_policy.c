/* upstreamModifier policy: a module sets the headers of each attempt. They go only into the head
 * that is sent, so cache keys, mirrors, traces and other modules never see them.
 *
 * Each attempt is one run, with up to three calls (js/runtime/policy_handlers.ts): the handler, its
 * continuation once the body is buffered, and the callbacks for a response status. */
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "catalog/catalog_handler.h"
#include "policies/policy_table.h"
#include "policies/upstream_modifier/attempt_body.h"
#include "policy/header_names.h"
#include "proxy/forward/proxy_attempt.h"
#include "proxy/forward/proxy_balancer.h"
#include "proxy/forward/proxy_grpc.h"
#include "proxy/forward/proxy_headers.h"
#include "proxy/modules/module_handler.h"
#include "proxy/proxy_backend.h"
#include "proxy/proxy_error.h"
#include "proxy/proxy_policy.h"

enum { STATUS_SIZE = 8 };

enum stage { IDLE, MODIFYING, READING_BODY, REPORTING_STATUS };

/* The request slot. */
struct modifier {
    struct module_handler handler;
    struct attempt_body body;
    enum stage stage;
    unsigned attempts;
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

/* --- the handler --- */

static bool collect_headers(struct proxy_request *r, struct modifier *m, struct http_head *head)
{
    const uint32_t n = r->headers.n;
    head->headers = (struct http_headers){
        .v = arena_alloc_uninit(&m->handler.arena, (n + 1) * sizeof(*r->headers.v)), .cap = n + 1};
    if (head->headers.v == NULL)
        return false;
    for (uint32_t i = 0; i < n; i++) {
        if (!proxy_attempt_is_trace_header(r, r->headers.v[i].name))
            head->headers.v[head->headers.n++] = r->headers.v[i];
    }
    return proxy_grpc_rewrite_request(r, head);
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
    if (!proxy_attempt_describe(r, &head) || !collect_headers(r, m, &head) ||
        !module_handler_begin(h, &head.headers))
        return proxy_error_out_of_memory(r);
    m->given = head.headers;
    h->x.method = head.method;
    h->x.host = head.authority;
    h->x.content_length = head.no_body ? 0 : head.content_length;
    const bool has_body = attempt_body_get(r, &h->x.request_body);
    const struct str service = proxy_attempt_is_for_service(r) ? proxy_backend_name(r) : STR("");
    /* STR_ARG() would truncate a long target. */
    if (!arena_printf(&h->arena, &text, "%.*s\n%.*s\n%.*s\n%.*s\n%.*s\n%u\n%d",
                      STR_ARG(head.method), STR_ARG(head.scheme), (int)head.authority.len,
                      head.authority.p, (int)head.target.len, head.target.p, (int)service.len,
                      service.p, ++m->attempts, has_body))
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

static enum proxy_action apply(struct proxy_request *r, struct modifier *m)
{
    struct module_handler *h = &m->handler;
    m->stage = IDLE;
    m->statuses = h->outcome.text;
    h->x.request_body = (struct script_body){0}; /* the proxy frees it once it is sent */
    if (!take_headers(r, m))
        return proxy_error_out_of_memory(r);
    if (!proxy_headers_sanitize(&m->sent))
        return module_handler_fail(h, STR("upstreamModifier set an invalid header"));
    r->attempt.headers = &m->sent;
    r->attempt.claimed = &m->changed;
    if (r->upload.trailers != NULL)
        r->upload.trailers = proxy_headers_trailers(r, r->upload.trailers);
    if (m->statuses.len == 0)
        module_handler_end(h);
    return PROXY_NEXT;
}

static enum proxy_action modify(struct proxy_request *r, struct modifier *m)
{
    struct module_handler *h = &m->handler;
    enum proxy_action action = m->stage == IDLE ? call(r, m) : PROXY_NEXT;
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

/* --- the callbacks --- */

/* Starts them if the last attempt's status has any. */
static bool begin_report(const struct proxy_request *r, struct modifier *m)
{
    const struct str statuses = m->statuses;
    m->statuses = (struct str){0};
    if (statuses.len == 0)
        return false;
    (void)snprintf(m->status, sizeof(m->status), ",%u,", (unsigned)r->attempt.status);
    if (!str_contains(statuses, str_of(m->status)))
        return false;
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

/* --- the hooks --- */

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
    if (m->stage == REPORTING_STATUS || begin_report(r, m)) { /* the status is in retryOn */
        const enum proxy_action action = await_report(m);
        if (action != PROXY_NEXT)
            return action;
    }
    r->attempt.status = 0;
    return modify(r, m);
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
    const enum proxy_action action = run(r);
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
    if (m->stage == IDLE && begin_report(r, m)) {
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
