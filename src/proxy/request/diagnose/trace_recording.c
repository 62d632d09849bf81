/* The step runner reports each pipeline step. Policies, modules, limits and attempts always become
 * steps of the trace. The gateway's other steps do if they fail, change headers or wait. */
#include "proxy/request/diagnose/trace_recording.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/diagnose/request_failure.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/call/module_websocket.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_hidden.h"

enum {
    MEMORY_MAX = 128 * 1024,
    NOTABLE_NS = NS_PER_MS,
    FETCHES_MAX = 24, /* so that the other steps fit */
    TOKEN_MIN = 16,   /* bytes of a path segment that may be a credential */
};

enum kind { GATEWAY, LIMITS, POLICY, MODULE, ATTEMPT, BACKOFF, RESPONSE };

static const struct {
    enum kind kind;
    bool continues; /* in the next step, unless it jumps */
    const char *label;
} pipeline[PROXY_STEP_COUNT] = {
    [PROXY_ACCESS] = {POLICY, false, "access"},
    [PROXY_EARLY_RESPONSE] = {POLICY, false, "earlyResponse"},
    [PROXY_ROUTE_LIMITS] = {LIMITS, false, "limits"},
    [PROXY_BODY_LIMIT] = {GATEWAY, false, "check the body size"},
    [PROXY_AUTHENTICATE] = {POLICY, false, "authenticate"},
    [PROXY_LINK_PROGRAM] = {GATEWAY, false, "load modules"},
    [PROXY_PREPARE_HEADERS] = {GATEWAY, false, "prepare headers"},
    [PROXY_SELECT_SERVICE] = {POLICY, false, "selectService"},
    [PROXY_AUTH_HEADERS] = {POLICY, false, "authHeaders"},
    [PROXY_HOPS] = {GATEWAY, false, "check for loops"},
    [PROXY_BUFFER_REQUEST] = {GATEWAY, false, "read the request body"},
    [PROXY_MODIFY_REQUEST] = {MODULE, true, "requestModifier"},
    [PROXY_REQUEST_MODIFIED] = {MODULE, false, "requestModifier"},
    [PROXY_CONTENT] = {POLICY, false, "content"},
    [PROXY_REQUEST_HANDLER] = {MODULE, true, "requestHandler"},
    [PROXY_REQUEST_HANDLED] = {MODULE, false, "requestHandler"},
    [PROXY_FETCH_UPSTREAM] = {MODULE, true, "fetchUpstream"},
    [PROXY_UPSTREAM_FETCHED] = {MODULE, false, "fetchUpstream"},
    [PROXY_MODULE_CHOICES] = {GATEWAY, false, "apply the choices of modules"},
    [PROXY_REWRITE] = {POLICY, false, "rewrite"},
    [PROXY_REQUEST_HEADERS] = {POLICY, false, "requestHeaders"},
    [PROXY_BEFORE_UPSTREAM] = {POLICY, false, "beforeUpstream"},
    [PROXY_SPOOL_REQUEST] = {GATEWAY, false, "buffer the request body"},
    [PROXY_BALANCE] = {GATEWAY, false, "select an endpoint"},
    [PROXY_BEFORE_ATTEMPT] = {POLICY, false, "beforeAttempt"},
    [PROXY_ATTEMPT] = {ATTEMPT, true, NULL},
    [PROXY_AWAIT] = {ATTEMPT, false, NULL},
    [PROXY_UPSTREAM_HEAD] = {GATEWAY, false, "check the response"},
    [PROXY_UPSTREAM_RESPONSE] = {POLICY, false, "upstreamResponse"},
    [PROXY_BUFFER_RESPONSE] = {GATEWAY, false, "read the response body"},
    [PROXY_MODIFY_RESPONSE] = {MODULE, true, "responseModifier"},
    [PROXY_RESPONSE_MODIFIED] = {MODULE, false, "responseModifier"},
    [PROXY_FINAL_RESPONSE] = {POLICY, false, "finalResponse"},
    [PROXY_RELAY] = {RESPONSE, false, NULL},
    [PROXY_SEND_FILE] = {RESPONSE, false, NULL},
    [PROXY_STREAM] = {RESPONSE, false, NULL},
    [PROXY_SEND_BODY] = {RESPONSE, false, NULL},
    [PROXY_CLOSED] = {RESPONSE, false, NULL},
    [PROXY_BACKOFF] = {BACKOFF, false, "wait before the retry"},
    [PROXY_HOLD_RESPONSE] = {GATEWAY, false, "hold the early response"},
    [PROXY_RELEASE_RESPONSE] = {GATEWAY, false, "send the early response"},
    [PROXY_ERROR_HANDLER] = {MODULE, true, "errorHandler"},
    [PROXY_ERROR_HANDLED] = {MODULE, false, "errorHandler"},
    [PROXY_ERROR] = {RESPONSE, false, NULL},
    [PROXY_ERROR_PAGE] = {RESPONSE, false, NULL},
    [PROXY_SEND_ERROR] = {RESPONSE, false, NULL},
    [PROXY_ABORT] = {RESPONSE, false, NULL},
};

struct trace_recording *trace_recording_of(const struct proxy_request *r)
{
    return r->observer != NULL ? container_of(r->observer, struct trace_recording, observer) : NULL;
}

/* --- storage --- */

static struct str keep(struct trace_recording *t, struct str text)
{
    char cleaned[REQUEST_FAILURE_REASON_SIZE];
    struct str copy = {0};
    if (text.len > 0 && !arena_copy(&t->arena, request_failure_clean(text, cleaned), &copy))
        t->is_truncated = true;
    return copy;
}

static bool looks_like_token(struct str segment)
{
    bool is_words = true;
    for (size_t i = 0; i < segment.len; i++) {
        const char c = segment.p[i];
        is_words = is_words && ((c >= 'a' && c <= 'z') || c == '-' || c == '_' || c == '.');
    }
    return segment.len >= TOKEN_MIN && !is_words;
}

/* Like keep(), for text with a path that a module may have built. Webhook URLs have their credential
 * there, so it hides the segments that look like one, unless the client has sent them. */
static struct str keep_url(const struct proxy_request *r, struct trace_recording *t,
                           struct str text)
{
    char cleaned[REQUEST_FAILURE_REASON_SIZE];
    char masked[REQUEST_FAILURE_REASON_SIZE];
    char *at = masked;
    const struct str sent = module_subrequest_client_head(r)->target;
    const struct str sent_path = str_slice(sent, 0, str_index(sent, '?', 0));
    text = request_failure_clean(text, cleaned);
    for (size_t i = 0, end = 0; i < text.len; i = end) {
        const struct str before = str_slice(text, 0, i);
        const bool is_segment = str_ends(before, STR("/")) && !str_ends(before, STR("://"));
        while (end < text.len && text.p[end] != '/' && text.p[end] != ' ')
            end++;
        end += end == i;
        const struct str part = str_slice(text, i, end);
        const bool is_hidden =
            is_segment && looks_like_token(part) && !str_contains(sent_path, part);
        (void)str_copy_to(&at, is_hidden ? STR("***") : part);
    }
    return keep(t, (struct str){masked, (size_t)(at - masked)});
}

static void place(struct trace_recording *t, struct trace_recording_step *step)
{
    uint32_t i = t->step_count++;
    for (; i > 0 && t->steps[i - 1]->begin_ns > step->begin_ns; i--)
        t->steps[i] = t->steps[i - 1];
    t->steps[i] = step;
}

/* Ends the step now. A hook that ran within a step was added before it. Returns the copy, or NULL. */
static struct trace_recording_step *insert(struct trace_recording *t,
                                           const struct trace_recording_step *step)
{
    struct trace_recording_step *copy = arena_alloc(&t->arena, sizeof(*copy));
    if (copy == NULL || t->step_count == TRACE_RECORDING_STEPS_MAX) {
        t->is_truncated = true;
        return NULL;
    }
    *copy = *step;
    copy->name = keep(t, step->name);
    copy->code = keep(t, step->code); /* the trace outlives an inner request's arena */
    copy->detail = keep(t, step->detail);
    copy->end_ns = now_mono_ns();
    place(t, copy);
    return copy;
}

static void add(struct trace_recording *t, const struct trace_recording_step *step)
{
    (void)insert(t, step);
}

static void update(struct trace_recording *t, struct trace_headers *snapshot,
                   const struct http_headers *now, struct trace_recording_step *step)
{
    if (!trace_headers_update(snapshot, now, &t->arena, snapshot != &t->request,
                              step != NULL ? &step->changes : NULL))
        t->is_truncated = true;
}

/* --- steps --- */

static struct trace_recording_step step_of(const struct trace_recording *t, const char *type,
                                           struct str name)
{
    return (struct trace_recording_step){
        .type = type, .name = name, .begin_ns = t->begin_ns, .outcome = "passed"};
}

static bool has_failed(const struct proxy_request *r, enum proxy_action action)
{
    return action == PROXY_JUMP && (r->step == PROXY_ERROR || r->step == PROXY_ERROR_HANDLER);
}

/* PROXY_SUSPEND means that the request ended during the step. */
static void set_outcome(const struct proxy_request *r, enum proxy_action action,
                        struct trace_recording_step *s)
{
    if (has_failed(r, action)) {
        s->outcome = r->failure.status >= 500 ? "failed" : "rejected";
        s->status = r->failure.status;
        s->code = str_of(proxy_error_code(&r->failure));
        s->detail = r->failure.detail;
    } else if (action == PROXY_SUSPEND || r->step == PROXY_ABORT) {
        s->outcome = "aborted";
    } else if (action == PROXY_JUMP) {
        s->outcome = "responded";
        s->status = r->response.status;
    }
}

/* Compares the message that the current step may have changed. */
static void compare_headers(const struct proxy_request *r, struct trace_recording *t,
                            struct trace_recording_step *s)
{
    if (t->step >= PROXY_PREPARE_HEADERS && t->step <= PROXY_AWAIT)
        update(t, &t->request, &r->headers, s);
    else if (t->step == PROXY_UPSTREAM_HEAD || t->step == PROXY_SEND_HEAD)
        update(t, &t->response, &r->response.head.headers, NULL);
    else if (t->step == PROXY_UPSTREAM_RESPONSE)
        update(t, &t->response, &r->response.head.headers, s);
}

static struct str describe_secrets(struct trace_recording *t, const struct http_headers *secrets)
{
    struct buf names;
    bool ok = true;
    buf_init(&names, REQUEST_FAILURE_REASON_SIZE);
    for (uint32_t i = 0; i < secrets->n; i++)
        ok = ok && buf_addf(&names, "%s%.*s", i == 0 ? "from secrets: " : ", ",
                            STR_ARG(secrets->v[i].name));
    const struct str text = keep(t, buf_str(&names));
    buf_finish(&names);
    return text;
}

static void add_policy(struct proxy_request *r, struct trace_recording *t, enum proxy_action action)
{
    struct trace_recording_step s = step_of(t, "policy", t->name);
    s.phase = str_of(pipeline[t->step].label);
    set_outcome(r, action, &s);
    if (action == PROXY_NEXT)
        compare_headers(r, t, &s);
    if (action == PROXY_NEXT && t->step == PROXY_SELECT_SERVICE && r->service_model != NULL)
        (void)!arena_printf(&t->arena, &s.detail, "service %s", r->service_model->name);
    if (action == PROXY_NEXT && t->step == PROXY_REWRITE)
        (void)!arena_printf(&t->arena, &s.detail, "path %.*s",
                            STR_ARG(proxy_hidden_upstream_path(r, r->upstream_path)));
    if (action == PROXY_NEXT && t->step == PROXY_REQUEST_HEADERS && r->attempt.secrets != NULL)
        s.detail = describe_secrets(t, r->attempt.secrets);
    add(t, &s);
}

static void add_module(struct proxy_request *r, struct trace_recording *t, struct str name,
                       enum proxy_action action)
{
    const struct str policy = request_failure_policy_of(name);
    struct trace_recording_step s =
        policy.len > 0 ? step_of(t, "policy", policy)
                       : step_of(t, "module", name.len > 0 ? name : STR("(modules)"));
    const struct script_exchange *x = &r->modules->x;
    s.phase = str_of(pipeline[t->step].label);
    set_outcome(r, action, &s);
    if (action == PROXY_JUMP && r->step == PROXY_MODULE_RESPONSE)
        s.status = x->response_status != 0 ? x->response_status : 200;
    if (action == PROXY_JUMP && (r->step == PROXY_START_MODULES || r->step == PROXY_REPEAT))
        s.outcome = "retried";
    if (t->step < PROXY_ATTEMPT)
        update(t, &t->request, &x->request_headers, &s);
    else if (t->step == PROXY_MODIFY_RESPONSE || t->step == PROXY_RESPONSE_MODIFIED)
        update(t, &t->response, &x->upstream_headers, &s);
    update(t, &t->module_response, &x->response_headers, &s);
    add(t, &s);
}

static void add_attempt(struct proxy_request *r, struct trace_recording *t,
                        enum proxy_action action)
{
    const struct proxy_attempt *a = &r->attempt;
    struct trace_recording_step s = step_of(t, "upstream", t->name);
    compare_headers(r, t, &s);
    s.status = a->status;
    s.path = keep_url(
        r, t, proxy_hidden_upstream_path(r, str_slice(a->target, 0, str_index(a->target, '?', 0))));
    if (action == PROXY_NEXT) {
        s.outcome = "responded";
    } else if (action == PROXY_SUSPEND || has_failed(r, action)) {
        set_outcome(r, action, &s);
        s.status = 0;
    } else {
        s.outcome =
            r->step == PROXY_BEFORE_ATTEMPT || r->step == PROXY_ATTEMPT || r->step == PROXY_BACKOFF
                ? "retried"
                : "failed";
        const char *why = a->timed_out ? "timed out waiting for the response"
                                       : exchange_reset_text(a->reset.code);
        const char *more = a->reset.detail;
        if (a->status == 0)
            (void)!arena_printf(&t->arena, &s.detail, "%s%s%s", why, more != NULL ? ": " : "",
                                more != NULL ? more : "");
    }
    add(t, &s);
}

static void add_other(struct proxy_request *r, struct trace_recording *t, enum proxy_action action)
{
    const enum kind kind = pipeline[t->step].kind;
    const char *label = pipeline[t->step].label;
    const char *type = kind == LIMITS ? "limits" : kind == BACKOFF ? "backoff" : "gateway";
    struct trace_recording_step s = step_of(t, type, str_of(label != NULL ? label : "gateway"));
    const bool is_failure = has_failed(r, action);
    if (is_failure || action == PROXY_SUSPEND)
        set_outcome(r, action, &s);
    else if (action == PROXY_NEXT)
        compare_headers(r, t, &s);
    if (kind != GATEWAY || is_failure || s.changes != NULL ||
        (label != NULL && now_mono_ns() - t->begin_ns >= NOTABLE_NS))
        add(t, &s);
}

static void close_step(struct proxy_request *r, struct trace_recording *t, enum proxy_action action)
{
    const enum kind kind = pipeline[t->step].kind;
    t->is_open = false;
    if (kind == POLICY && t->name.len > 0)
        add_policy(r, t, action);
    else if (kind == MODULE && !pipeline[t->step].continues && r->modules != NULL)
        add_module(r, t, r->modules->outcome.module, action);
    else if (kind == ATTEMPT && t->step == PROXY_AWAIT)
        add_attempt(r, t, action);
    else if (kind != POLICY && kind != RESPONSE && t->step != PROXY_ERROR_HANDLER)
        add_other(r, t, action);
    t->name = (struct str){0};
}

/* --- events --- */

static void on_policy(struct proxy_request *r, const struct policy_type *type,
                      enum proxy_action action)
{
    struct trace_recording *t = trace_recording_of(r);
    t->name = str_of(type->section);
    if (action == PROXY_SUSPEND)
        return;
    add_policy(r, t, action);
    t->name = (struct str){0};
    t->begin_ns = now_mono_ns();
}

static void on_response_headers(const struct proxy_request *r, const struct policy_type *type,
                                const struct http_headers *headers)
{
    struct trace_recording *t = trace_recording_of(r);
    struct trace_recording_step s = step_of(t, "policy", str_of(type != NULL ? type->section : ""));
    s.phase = STR("responseHeaders");
    s.begin_ns = t->hook_ns;
    update(t, &t->response, headers, type != NULL ? &s : NULL);
    if (s.changes != NULL)
        add(t, &s);
    t->hook_ns = now_mono_ns();
}

/* Runs within JavaScript, between the functions of two modules. */
static void on_module_done(void *user, struct str module)
{
    struct proxy_request *r = user;
    struct trace_recording *t = trace_recording_of(r);
    if (t == NULL || pipeline[t->step].kind != MODULE)
        return;
    add_module(r, t, module, PROXY_NEXT);
    t->begin_ns = now_mono_ns();
}

/* A call without a response keeps this outcome, and lasts until the trace ends. */
static const char unfinished[] = "unfinished";

static void *on_fetch_begin(void *user, struct str method, struct str url)
{
    const struct proxy_request *r = user;
    struct trace_recording *t = trace_recording_of(r);
    if (t == NULL)
        return NULL;
    if (t->fetch_count++ >= FETCHES_MAX) {
        t->is_truncated = true;
        return NULL;
    }
    return insert(t, &(struct trace_recording_step){.type = "fetch",
                                                    .name = keep_url(r, t, url),
                                                    .phase = keep(t, method),
                                                    .outcome = unfinished,
                                                    .begin_ns = now_mono_ns()});
}

static void on_fetch_end(void *user, void *call, uint16_t status, struct str error)
{
    const struct proxy_request *r = user;
    struct trace_recording *t = trace_recording_of(r);
    struct trace_recording_step *s = call;
    if (t == NULL)
        return;
    s->outcome = status != 0 ? "responded" : error.len > 0 ? "failed" : "connected";
    s->status = status;
    s->detail = keep_url(r, t, error);
    s->end_ns = now_mono_ns();
}

static void on_module_step(void *user, const char *type, const char *phase, struct str name,
                           const char *outcome)
{
    const struct proxy_request *r = user;
    struct trace_recording *t = trace_recording_of(r);
    if (t == NULL)
        return;
    if (t->fetch_count++ >= FETCHES_MAX) {
        t->is_truncated = true;
        return;
    }
    add(t, &(struct trace_recording_step){.type = type,
                                          .name = keep_url(r, t, name),
                                          .phase = str_of(phase),
                                          .outcome = outcome,
                                          .begin_ns = now_mono_ns()});
}

static const struct script_fetch_observer fetch_observer = {
    .begin = on_fetch_begin,
    .end = on_fetch_end,
    .step = on_module_step,
};

void trace_recording_before(struct proxy_request *r)
{
    struct trace_recording *t = trace_recording_of(r);
    if (t->is_open && t->step != r->step) /* an event jumped, such as the deadline */
        close_step(r, t, PROXY_JUMP);
    if (t->is_open)
        return;
    t->is_open = true;
    t->step = r->step;
    t->begin_ns = now_mono_ns();
    if (r->step == PROXY_ATTEMPT) {
        r->attempt.status = 0;
        t->name = keep(t, upstream_url_shown(r->attempt.url));
    } else if (r->step == PROXY_MODIFY_RESPONSE) { /* the response may come from the cache */
        update(t, &t->response, &r->response.head.headers, NULL);
    }
    if (pipeline[r->step].kind == MODULE && r->modules != NULL) {
        r->modules->x.module_done = on_module_done;
        r->modules->x.fetch_observer = &fetch_observer;
    }
}

/* Takes over the steps that led to the response of an inner request, which may be NULL. */
static void adopt(struct trace_recording *t, struct proxy_request *inner)
{
    struct trace_recording *from = inner != NULL ? trace_recording_of(inner) : NULL;
    if (from == NULL)
        return;
    if (from->is_open)
        close_step(inner, from, PROXY_JUMP);
    uint32_t i = from->step_count > 0 && from->steps[0]->status == 0; /* skips the routing */
    for (; i < from->step_count && t->step_count < TRACE_RECORDING_STEPS_MAX; i++)
        place(t, from->steps[i]);
    t->is_truncated |= from->is_truncated || i < from->step_count;
    t->request = from->request;
    while (t->adopted != NULL)
        t = t->adopted;
    t->adopted = from;
    inner->observer = NULL;
    inner->is_observed = false;
}

void trace_recording_after(struct proxy_request *r, enum proxy_step step, enum proxy_action action)
{
    struct trace_recording *t = trace_recording_of(r);
    if (step == PROXY_AWAIT_INNER && action != PROXY_SUSPEND)
        adopt(t, module_state_inner(r));
    if (action == PROXY_NEXT && pipeline[step].continues)
        t->step = (enum proxy_step)(step + 1);
    else if (action != PROXY_SUSPEND)
        close_step(r, t, action);
    if (t->response_ns != 0 || r->response.status == 0)
        return;
    t->response_ns = now_mono_ns();
}

/* --- lifetime --- */

static struct str describe_route(const struct proxy_request *r, struct buf *out)
{
    const struct model_strings *tags = &r->route->model->tags;
    bool ok = r->service_model == NULL || buf_addf(out, "service %s", r->service_model->name);
    for (size_t i = 0; ok && i < tags->n; i++)
        ok = buf_addf(out, "%s%s%s", out->len > 0 ? ", " : "", i == 0 ? "tags " : "", tags->v[i]);
    return buf_str(out);
}

/* Before routing, a request may also have met a server-wide limit or a policy's reserved path. */
static void add_routing(struct proxy_request *r, struct trace_recording *t)
{
    struct trace_recording_step s =
        step_of(t, "route", str_of(r->route != NULL ? r->route->model->name : "(none)"));
    struct buf text;
    buf_init(&text, REQUEST_FAILURE_REASON_SIZE);
    s.begin_ns = r->times.begin_ns;
    s.outcome = r->route != NULL ? "matched" : r->response.status != 0 ? "responded" : "aborted";
    if (r->failure.status != 0)
        set_outcome(r, PROXY_JUMP, &s);
    else if (r->route != NULL)
        s.detail = describe_route(r, &text);
    add(t, &s);
    buf_finish(&text);
}

void trace_recording_create(struct proxy_request *r)
{
    struct trace_recording *t = mem_alloc(sizeof(*t));
    t->observer = (struct proxy_observer){on_policy, on_response_headers};
    arena_init(&t->arena, MEMORY_MAX);
    r->observer = &t->observer;
    r->proxy->recordings++;
    update(t, &t->request, r->is_inner ? &r->headers : &r->down->request->headers, NULL);
    add_routing(r, t);
}

void trace_recording_end(struct proxy_request *r)
{
    struct trace_recording *t = trace_recording_of(r);
    if (t->is_open)
        close_step(r, t, PROXY_SUSPEND);
    for (uint32_t i = 0; i < t->step_count; i++) {
        if (strcmp(t->steps[i]->outcome, unfinished) == 0)
            t->steps[i]->end_ns = now_mono_ns();
    }
    struct trace_recording_step s = step_of(t, "response", STR("response"));
    s.begin_ns = t->response_ns != 0 ? t->response_ns : now_mono_ns();
    s.status = r->response.status;
    s.outcome = r->abort_reason != NULL ? "aborted" : "sent";
    s.detail = str_of(r->abort_reason);
    if (r->flow.is_websocket && r->response.tunnel)
        (void)!module_websocket_describe(r, &t->arena, &s.detail);
    add(t, &s);
}

void trace_recording_destroy(struct proxy_request *r)
{
    struct trace_recording *t = trace_recording_of(r);
    r->observer = NULL;
    while (t != NULL) {
        struct trace_recording *next = t->adopted;
        r->proxy->recordings--;
        arena_finish(&t->arena);
        free(t);
        t = next;
    }
}
