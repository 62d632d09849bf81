#include "proxy/request/observe/proxy_trace.h"

#include <string.h>

#include "config/model/model.h"
#include "core/base/buf.h"
#include "core/codec/hex.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_hidden.h"
#include "proxy/request/proxy_spans.h"

enum { SPANS_MAX = 32, SHARE_ALL = 1000000 };
enum { STATE_MAX = 32 * 514 }; /* the longest valid tracestate: 32 members */
enum { SPAN_STATE_MAX = 512 }; /* a longer one is not repeated in every span */

struct proxy_trace {
    struct trace_context context;
    struct proxy_span spans[SPANS_MAX]; /* further spans are dropped */
    uint32_t span_count;
    uint32_t attempt; /* span index of the last attempt; 0: none */
    uint32_t call;
    struct str pattern;
    char traceparent[TRACE_CONTEXT_TEXT_SIZE]; /* buffer for proxy_trace_headers() */
    char id[2 * TRACE_CONTEXT_TRACE_SIZE];     /* buffer for proxy_trace_id() */
};

static const struct str TRACEPARENT = {"traceparent", sizeof("traceparent") - 1};
static const struct str TRACESTATE = {"tracestate", sizeof("tracestate") - 1};

static uint64_t make_id(struct proxy *p, char trace[TRACE_CONTEXT_TRACE_SIZE])
{
    char text[REQUEST_ID_SIZE];
    uint64_t parts[2] = {1, 0};
    static_assert(sizeof(parts) == TRACE_CONTEXT_TRACE_SIZE, "an id has as many bytes as a trace");
    request_id_generate(&p->ids, text);
    const bool ok = hex_decode((char *)parts, (struct str){text, sizeof(text)});
    if (trace != NULL)
        memcpy(trace, parts, sizeof(parts));
    const uint64_t id = parts[0] ^ parts[1];
    return ok && id != 0 ? id : 1;
}

/* Starts a span and returns its index, or 0 if the array is full. */
static uint32_t begin_span(struct proxy_request *r, enum proxy_span_kind kind, struct str name)
{
    struct proxy_trace *t = r->trace;
    if (t->span_count == SPANS_MAX)
        return 0;
    t->spans[t->span_count] = (struct proxy_span){.kind = kind,
                                                  .id = make_id(r->proxy, NULL),
                                                  .begin_ns = proxy_request_now(r),
                                                  .name = name};
    return t->span_count++;
}

/* Returns the received tracestate: as many of its header lines as fit into STATE_MAX. */
static struct str received_state(struct proxy_request *r)
{
    const struct http_headers *received = &r->down->request->headers;
    struct str state = {0};
    struct buf all; /* each line with a comma after it */
    size_t len = 0;
    buf_init(&all, STATE_MAX);
    for (uint32_t i = 0; i < received->n; i++) {
        const struct http_header *h = &received->v[i];
        if (!str_eq_nocase(h->name, TRACESTATE) || h->value.len == 0)
            continue;
        if (!buf_add(&all, h->value) || !buf_add(&all, STR(",")))
            break;
        len = all.len - 1;
    }
    const bool ok =
        len > 0 && arena_copy(&r->down->arena, str_slice(buf_str(&all), 0, len), &state);
    buf_finish(&all);
    return ok ? state : (struct str){0};
}

/* A valid traceparent decides on sampling; otherwise options.trace_share does. */
void proxy_trace_begin(struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    if (o->on_trace == NULL)
        return;
    struct trace_context c = {.sampled = true};
    const struct http_header *f = http_head_find_name(&r->down->request->headers, TRACEPARENT);
    const bool has_parent = f != NULL && trace_context_parse(f->value, &c);
    const uint64_t random = has_parent ? 0 : make_id(r->proxy, c.trace);
    if (has_parent ? !c.sampled : random % SHARE_ALL >= o->trace_share)
        return;
    r->trace = arena_alloc(&r->down->arena, sizeof(*r->trace));
    if (r->trace == NULL)
        return;
    r->trace->context = c;
    (void)begin_span(r, PROXY_SPAN_REQUEST, (struct str){0});
}

void proxy_trace_set_pattern(struct proxy_request *r, struct str pattern)
{
    if (r->trace != NULL)
        r->trace->pattern = pattern;
}

/* Copies the strings, because a module's URL and method do not outlive the modules. */
static bool describe_attempt(struct proxy_request *r, struct proxy_span *s)
{
    struct arena *a = &r->down->arena;
    const struct str target = r->attempt.target;
    s->secure = r->attempt.url->secure;
    return arena_copy(a, r->method, &s->method) &&
           arena_copy(a, r->attempt.url->authority, &s->authority) &&
           arena_copy(
               a, proxy_hidden_upstream_path(r, str_slice(target, 0, str_index(target, '?', 0))),
               &s->path);
}

bool proxy_trace_attempt_begin(struct proxy_request *r)
{
    struct proxy_trace *t = r->trace;
    struct arena *a = &r->down->arena;
    if (t == NULL)
        return true;
    t->attempt = begin_span(r, PROXY_SPAN_ATTEMPT, (struct str){0});
    if (t->attempt != 0 && !describe_attempt(r, &t->spans[t->attempt]))
        return false;
    struct trace_context c = t->context;
    c.span = t->spans[t->attempt].id; /* the request's span if the array is full */
    char *text = arena_alloc_uninit(a, TRACE_CONTEXT_TEXT_SIZE);
    if (text == NULL)
        return false;
    trace_context_write(&c, text);
    (void)http_head_remove(&r->headers, TRACEPARENT);
    /* the trace starts here, so a received tracestate belongs to another */
    if (t->context.span == 0)
        (void)http_head_remove(&r->headers, TRACESTATE);
    return http_head_add(&r->headers, a, TRACEPARENT, (struct str){text, TRACE_CONTEXT_TEXT_SIZE});
}

static void end_span(struct proxy_request *r, uint32_t span, uint16_t status, bool failed)
{
    struct proxy_span *s = &r->trace->spans[span];
    if (span == 0 || s->end_ns != 0)
        return;
    s->end_ns = proxy_request_now(r);
    s->status = status;
    s->failed = failed;
}

static const char *error_of(const struct proxy_attempt *a)
{
    static const char *const names[] = {
#define X(name, text, status, http2) #name,
        EXCHANGE_RESETS(X)
#undef X
    };
    return names[a->failed ? a->reset.code : EXCHANGE_CANCELED];
}

void proxy_trace_attempt_end(struct proxy_request *r, uint16_t status)
{
    if (r->trace == NULL)
        return;
    struct proxy_span *s = &r->trace->spans[r->trace->attempt];
    if (r->trace->attempt != 0 && s->end_ns == 0 && status == 0)
        s->error = error_of(&r->attempt);
    end_span(r, r->trace->attempt, status, status == 0 || status >= 400);
}

void proxy_trace_call_begin(struct proxy_request *r, enum script_function f)
{
    if (r->trace != NULL)
        r->trace->call = begin_span(r, PROXY_SPAN_MODULES, script_function_name(f));
}

void proxy_trace_call_end(struct proxy_request *r, bool failed)
{
    if (r->trace != NULL)
        end_span(r, r->trace->call, 0, failed);
}

void proxy_trace_end(struct proxy_request *r)
{
    struct proxy_trace *t = r->trace;
    if (t == NULL)
        return;
    const struct model_route *route = r->route != NULL ? r->route->model : NULL;
    for (uint32_t i = 1; i < t->span_count; i++)
        end_span(r, i, 0, true);
    t->spans[0].end_ns = proxy_request_now(r);
    t->spans[0].status = r->response.status;
    t->spans[0].failed = r->response.status >= 500 || r->truncated;
    const struct str state = t->context.span != 0 ? received_state(r) : (struct str){0};
    const struct proxy_spans traced = {
        .context = t->context,
        .state = state.len <= SPAN_STATE_MAX ? state : (struct str){0},
        .spans = t->spans,
        .span_count = t->span_count,
        .method = r->down->request->method,
        .path = proxy_hidden_path(r, r->path),
        .host = r->down->request->authority,
        .pattern = proxy_hidden_path(r, t->pattern),
        .secure = client_ip_secure(r),
        .version = r->down->request->version,
        .code = r->failure.status != 0 ? proxy_error_code(&r->failure) : NULL,
        .client = client_ip_address(r),
        .id = r->id,
        .ns = str_of(route != NULL ? route->ns : NULL),
        .route = str_of(route != NULL ? route->name : NULL),
        .service = proxy_backend_name(r),
    };
    r->proxy->options.on_trace(r->proxy->options.on_trace_user, &traced);
    r->trace = NULL;
}

struct str proxy_trace_id(struct proxy_request *r)
{
    struct proxy_trace *t = r->trace;
    if (t == NULL)
        return (struct str){0};
    (void)hex_encode(t->id, (struct str){t->context.trace, sizeof(t->context.trace)});
    return (struct str){t->id, sizeof(t->id)};
}

/* An unsampled request passes its header on, so that the next service does not start a trace. */
void proxy_trace_headers(struct proxy_request *r, struct str *traceparent, struct str *tracestate)
{
    struct proxy_trace *t = r->trace;
    const struct http_headers *received = &r->down->request->headers;
    struct trace_context c = {0};
    *traceparent = *tracestate = (struct str){0};
    if (r->proxy->options.on_trace == NULL)
        return;
    const struct http_header *parent = http_head_find_name(received, TRACEPARENT);
    if (parent != NULL && trace_context_parse(parent->value, &c)) {
        *traceparent = parent->value;
        *tracestate = received_state(r);
    }
    if (t == NULL)
        return;
    c = t->context;
    c.span = t->spans[0].id;
    trace_context_write(&c, t->traceparent);
    *traceparent = (struct str){t->traceparent, sizeof(t->traceparent)};
}
