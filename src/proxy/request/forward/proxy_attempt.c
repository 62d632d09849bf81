#include "proxy/request/forward/proxy_attempt.h"

#include <assert.h>

#include "config/model/model.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/time_units.h"
#include "http/client/http_client.h"
#include "http/client_base/client_failure.h"
#include "http/protected_listener.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/request/forward/failure_attribution.h"
#include "proxy/request/forward/proxy_balancer.h"
#include "proxy/request/forward/proxy_concurrency.h"
#include "proxy/request/forward/proxy_endpoint.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_origin.h"
#include "proxy/request/forward/proxy_pin.h"
#include "proxy/request/forward/proxy_retry.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/upstream/upstream_transport.h"

enum {
    /* wait for the upstream's 100 Continue before sending the body anyway */
    CONTINUE_WAIT_MS = 1000,
    STALE_RETRIES_MAX = 3, /* extra retries after stale keep-alive connections */
};

static void detach_upstream(struct proxy_request *r)
{
    struct exchange *up = r->attempt.up;
    proxy_balancer_end(r);
    proxy_trace_attempt_end(r, 0); /* no effect if the span has ended */
    r->attempt.delayed = up->delayed;
    r->attempt.up = NULL;
    exchange_detach(up);
}

void proxy_attempt_on_reset(struct proxy_request *r, const struct exchange_reset *why)
{
    struct proxy_attempt *a = &r->attempt;
    struct str detail = {0};
    a->failed = true;
    a->reset = *why;
    a->reset.detail = NULL;
    if (why->detail != NULL && arena_copy(&r->down->arena, str_of(why->detail), &detail))
        a->reset.detail = detail.p;
    proxy_balancer_locate_failure(r);
    detach_upstream(r);
}

bool proxy_attempt_receive(struct proxy_request *r, size_t n)
{
    struct proxy_attempt *a = &r->attempt;
    const int64_t max = r->service_model->max_response_body;
    a->received += n;
    if (max == 0 || r->has_inner || a->received <= (uint64_t)max || r->response.tunnel)
        return true;
    proxy_attempt_cancel(r);
    a->failed = true;
    a->too_large = true;
    a->reset = (struct exchange_reset){.code = EXCHANGE_TOO_LARGE};
    return false;
}

enum proxy_action proxy_attempt_abort_response(struct proxy_request *r)
{
    const struct proxy_attempt *a = &r->attempt;
    if (r->has_inner) /* which has reported it */
        return proxy_request_abort(r, a->reset.code);
    proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
    log_warn("proxy", "request %.*s: response from upstream %.*s was aborted: %s", STR_ARG(r->id),
             STR_ARG(upstream_url_shown(a->url)),
             a->too_large ? "response body exceeds maxResponseBody"
                          : exchange_reset_text(a->reset.code));
    return proxy_request_abort(r, a->reset.code);
}

void proxy_attempt_on_done(struct proxy_request *r)
{
    proxy_balancer_end(r);
    r->attempt.up = NULL;
}

void proxy_attempt_grant(struct proxy_request *r, size_t window)
{
    struct proxy_attempt *a = &r->attempt;
    size_t want = window < PROXY_WINDOW ? window : PROXY_WINDOW;
    /* Defer small grants: each may cost a system call. */
    if (want <= a->credit || (a->credit > 0 && want - a->credit < PROXY_WINDOW / 4))
        return;
    size_t n = want - a->credit;
    a->credit = want;
    if (a->up != NULL)
        exchange_grant(a->up, n);
    else /* a file takes the upstream's place: see modules/steps/module_file.h */
        loop_schedule(r->proxy->loop, &r->wake);
}

void proxy_attempt_pull(struct proxy_request *r)
{
    if (proxy_attempt_has_more(r))
        proxy_attempt_grant(r, proxy_policy_send_space(r));
}

static uint64_t timeout_or_default_ms(int64_t configured_ns, uint64_t fallback_ms)
{
    return configured_ns > 0 ? model_ns_to_ms(configured_ns) : fallback_ms;
}

/* Returns the timeout that replaces the server's for the head and between reads; 0: none. */
static uint64_t default_timeout_ms(const struct proxy_request *r)
{
    if (r->script != NULL && r->script->default_timeout_ms > 0)
        return r->script->default_timeout_ms;
    return proxy_grpc_idle_timeout_ms(r);
}

static uint64_t configured_head_timeout_ms(const struct proxy_request *r)
{
    const int64_t own_ns = proxy_request_target(r)->model->forwarding.attempt_timeout_ns;
    if (own_ns > 0)
        return model_ns_to_ms(own_ns);
    const uint64_t default_ms = default_timeout_ms(r);
    return timeout_or_default_ms(r->service_model->request_timeout_ns,
                                 default_ms > 0 ? default_ms
                                                : r->proxy->options.request_timeout_ms);
}

static uint64_t head_timeout_ms(const struct proxy_request *r)
{
    const uint64_t ms = configured_head_timeout_ms(r);
    if (r->script == NULL || r->script->first_event_timeout_ms == 0)
        return ms;
    return ms > 0 && ms < r->script->first_event_timeout_ms ? ms
                                                            : r->script->first_event_timeout_ms;
}

static bool set_all(struct http_headers *to, struct arena *a, const struct http_headers *from)
{
    bool ok = true;
    for (uint32_t i = 0; ok && from != NULL && i < from->n; i++)
        ok = http_head_set(to, a, from->v[i].name, from->v[i].value);
    return ok;
}

bool proxy_attempt_add_private(struct proxy_request *r, struct http_headers *to)
{
    const struct http_headers *from = r->attempt.private_headers;
    /* An upstream echoes a TRACE request (RFC 9110 section 9.3.8). */
    if (from == NULL || str_eq(r->method, STR("TRACE")))
        return true;
    bool ok = true;
    for (uint32_t i = 0; ok && i < from->n; i++) {
        if (http_head_find_name(to, from->v[i].name) == NULL)
            ok = http_head_add(to, &r->down->arena, from->v[i].name, from->v[i].value);
    }
    return ok;
}

/* Sets headers that share no list with r->headers. Each attempt has its own traceparent. */
static bool set_private_headers(struct proxy_request *r, struct http_head *head)
{
    const struct proxy_attempt *attempt = &r->attempt;
    const struct http_headers *from = attempt->headers != NULL ? attempt->headers : &r->headers;
    struct arena *a = &r->down->arena;
    enum { SPARE = 4 };
    head->headers =
        (struct http_headers){.v = arena_alloc_uninit(a, (from->n + SPARE) * sizeof(*from->v)),
                              .n = from->n,
                              .cap = from->n + SPARE};
    if (head->headers.v == NULL)
        return false;
    for (uint32_t i = 0; i < from->n; i++)
        head->headers.v[i] = from->v[i];
    bool ok = attempt->headers != NULL || proxy_attempt_add_private(r, &head->headers);
    for (uint32_t i = 0; ok && attempt->headers != NULL && i < r->headers.n; i++) {
        const struct http_header *f = &r->headers.v[i];
        if (proxy_attempt_is_trace_header(r, f->name))
            ok = http_head_add(&head->headers, a, f->name, f->value);
    }
    return ok && set_all(&head->headers, a, attempt->secrets);
}

static bool set_headers(struct proxy_request *r, struct http_head *head)
{
    if (r->attempt.secrets != NULL || r->attempt.headers != NULL ||
        r->attempt.private_headers != NULL)
        return set_private_headers(r, head);
    head->headers = r->headers;
    return true;
}

bool proxy_attempt_is_trace_header(const struct proxy_request *r, struct str name)
{
    return r->trace != NULL &&
           (str_eq_nocase(name, STR("traceparent")) || str_eq_nocase(name, STR("tracestate")));
}

bool proxy_attempt_is_for_service(const struct proxy_request *r)
{
    const struct upstream_url *url = r->attempt.url;
    if (url != &r->attempt.module_url)
        return true;
    for (size_t i = 0; i < r->service->url_count; i++) {
        const struct upstream_url *own = &r->service->urls[i];
        if (!own->is_socket && own->secure == url->secure && own->port == url->port &&
            str_eq_nocase(own->host, url->host))
            return true;
    }
    return false;
}

__attribute__((always_inline)) static inline bool describe(struct proxy_request *r,
                                                           struct http_head *head)
{
    const struct http_head *received = r->down->request;
    const struct upstream_url *url = r->attempt.url;
    struct upstream_query query = {r->query, r->has_query};
    if (r->service_model->disable_query_params)
        query = (struct upstream_query){0};
    *head = (struct http_head){
        .method = r->method,
        .scheme = url->secure ? STR("https") : STR("http"),
        .authority = url->authority,
        .upgrade = proxy_headers_upgrade(received),
    };
    if (proxy_request_target(r)->model->preserve_host && received->authority.len > 0 &&
        !proxy_headers_hide_client(r))
        head->authority = received->authority;
    if (r->upstream_host.len > 0)
        head->authority = r->upstream_host;
    proxy_upload_set_framing(r, head);
    return proxy_headers_complete(r) &&
           upstream_url_target(&r->down->arena, url, r->upstream_path, query, &head->target);
}

bool proxy_attempt_describe(struct proxy_request *r, struct http_head *head)
{
    return describe(r, head);
}

static bool build_head(struct proxy_request *r, struct http_head *head)
{
    if (!describe(r, head))
        return false;
    r->attempt.target = head->target;
    if (!proxy_trace_attempt_begin(r))
        return false;
    return set_headers(r, head) && proxy_grpc_rewrite_request(r, head);
}

static void start_head_timer(struct proxy_request *r)
{
    uint64_t ms = head_timeout_ms(r);
    if (!r->upload.may_send && (ms == 0 || ms > CONTINUE_WAIT_MS))
        ms = CONTINUE_WAIT_MS;
    if (ms > 0)
        proxy_request_timer_set(r, ms);
    else
        proxy_request_timer_clear(r);
}

/* A URL from fetchUpstream reaches the gateway's own listeners as far as a module does. */
static struct http_client *client_for(const struct proxy_request *r)
{
    const struct proxy_options *o = &r->proxy->options;
    const bool is_from_module = r->attempt.url == &r->attempt.module_url;
    const uint16_t port = r->attempt.url->port;
    const bool is_admin =
        port == o->admin_port || port == o->admin_tls_port || port == o->metrics_port;
    return is_from_module && o->module_client != NULL && is_admin ? o->module_client
                                                                  : r->proxy->client;
}

enum proxy_action proxy_attempt_open(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    struct http_head head;
    assert(a->up == NULL);
    if (proxy_concurrency_is_limited(r) && !proxy_concurrency_acquire(r))
        return proxy_attempt_shed(r);
    if (!build_head(r, &head)) {
        proxy_balancer_end(r);
        return proxy_error_out_of_memory(r);
    }
    a->failed = false;
    a->timed_out = false;
    a->too_large = false;
    if ((r->service_model->retry_budget > 0 || proxy_request_target(r)->has_retry_rules) &&
        !a->started)
        proxy_retry_deposit(r);
    a->started = true;
    a->credit = 0;
    a->received = 0;
    proxy_balancer_begin(r);
    r->times.attempt_ns = proxy_request_now(r);
    a->last_progress_ns = r->times.attempt_ns;
    struct http_client_request request = {
        .head = &head,
        .lane = r->service->series.key,
        .connect_timeout_ms = timeout_or_default_ms(r->service_model->connect_timeout_ns,
                                                    r->proxy->options.connect_timeout_ms),
        .idle_timeout_ms =
            timeout_or_default_ms(proxy_backend_idle_timeout_ns(r), default_timeout_ms(r)),
        .is_unrepeatable = proxy_upload_may_outgrow_replay(r),
        .events = r->proxy->upstream_events,
        .user = r,
    };
    upstream_transport_set(&request, a->url, r->service_model,
                           a->url == &a->module_url ? proxy_backend_tls_config(r)
                                                    : r->service->tls_config);
    struct client_preface_origin origin __attribute__((uninitialized));
    if (request.proxy_protocol != 0)
        request.origin = proxy_origin_of(r, &origin);
    if ((r->grpc.kind != GRPC_NONE || r->proxy->options.upstream_http2) &&
        request.protocol == HTTP_CLIENT_HTTP1)
        request.protocol = HTTP_CLIENT_EITHER;
    if (request.protocol == HTTP_CLIENT_HTTP2 && !head.no_body)
        head.upgrade = (struct str){0}; /* an extended CONNECT has no request body */
    proxy_pin_set(r, PROXY_PIN_SERVICE, a->url->text, &request);
    a->up = http_client_open(client_for(r), &request);
    proxy_upload_begin(r);
    if (r->policy != NULL)
        proxy_policy_request_sent(r);
    start_head_timer(r);
    return PROXY_NEXT;
}

void proxy_attempt_progress(struct proxy_request *r)
{
    uint64_t ms = head_timeout_ms(r);
    r->attempt.last_progress_ns = proxy_request_now(r);
    if (ms > 0)
        proxy_request_timer_set(r, ms);
}

/* The timeout applies to the upstream. It restarts while the proxy waits for the client's body. */
static void on_head_timeout(struct proxy_request *r)
{
    struct proxy_upload *u = &r->upload;
    uint64_t ms = head_timeout_ms(r);
    bool waits_for_client = !u->ended && u->credit > 0;
    r->timer_fired = false;
    if (!u->may_send && (ms == 0 || ms > CONTINUE_WAIT_MS)) {
        proxy_upload_continue(r);
        if (ms > 0)
            proxy_request_timer_set(r, ms);
        return;
    }
    if (waits_for_client) {
        proxy_request_timer_set(r, ms);
        return;
    }
    r->attempt.failed = true;
    r->attempt.timed_out = true;
    /* An upstream may ignore Expect and wait for the body, which the client still holds back. */
    r->attempt.reset =
        (struct exchange_reset){.code = EXCHANGE_TIMEOUT, .blameless = !u->may_send && !u->ended};
    proxy_balancer_locate_failure(r);
    proxy_attempt_cancel(r);
}

static bool is_retryable_error(enum exchange_reset_code code)
{
    switch (code) {
    case EXCHANGE_PEER_CLOSED:
    case EXCHANGE_PEER_RESET:
    case EXCHANGE_TIMEOUT:
    case EXCHANGE_RESOLVE:
    case EXCHANGE_CONNECT:
    case EXCHANGE_TLS:
    case EXCHANGE_CONNECT_TIMEOUT:
    case EXCHANGE_OVERLOADED:
    case EXCHANGE_REFUSED:
        return true;
    case EXCHANGE_CANCELED:
    case EXCHANGE_PROTOCOL:
    case EXCHANGE_DESCRIPTORS:
    case EXCHANGE_TOO_LARGE:
    case EXCHANGE_SHUTDOWN:
        break;
    }
    return false;
}

/* Returns true if the upstream may be overloaded or still processing the request. A retry to the
 * same endpoint would make that worse. */
static bool is_timeout(const struct proxy_attempt *a)
{
    const enum exchange_reset_code code = a->reset.code;
    return code == EXCHANGE_TIMEOUT || code == EXCHANGE_CONNECT_TIMEOUT ||
           (code == EXCHANGE_OVERLOADED && a->delayed);
}

static bool is_admin_api_closed(const struct proxy_attempt *a)
{
    return a->reset.code == EXCHANGE_CONNECT &&
           str_ends(str_of(a->reset.detail), STR(PROTECTED_LISTENER_NO_LOGIN_REASON));
}

static bool is_safe_to_retry(const struct proxy_request *r)
{
    const struct exchange_reset *why = &r->attempt.reset;
    return proxy_upload_is_replayable(r) && (why->unsent || proxy_retry_allows_method(r));
}

static enum proxy_action start_again(struct proxy_request *r)
{
    return proxy_request_jump(r, policy_has(r->policy, POLICY_BEFORE_ATTEMPT) ? PROXY_BEFORE_ATTEMPT
                                                                              : PROXY_ATTEMPT);
}

/* Starts a retry. failed is the URL of the previous attempt. */
static enum proxy_action retry(struct proxy_request *r, struct str failed, const char *why)
{
    struct proxy_attempt *a = &r->attempt;
    a->retries++;
    proxy_request_count(r, PROXY_COUNTER_RETRIES);
    log_debug("proxy", "request %.*s: attempt %u at %.*s failed: %s", STR_ARG(r->id),
              (unsigned)a->retries, STR_ARG(failed), why);
    const uint64_t ms = proxy_retry_delay_ms(r);
    if (ms == 0)
        return start_again(r);
    proxy_request_timer_set(r, ms);
    return proxy_request_jump(r, PROXY_BACKOFF);
}

/* Returns true if a GOAWAY left the request out, and it has time left for another connection. */
static bool follows_goaway(const struct proxy_request *r)
{
    const uint64_t timeout_ms = head_timeout_ms(r);
    return r->attempt.reset.left_out && r->attempt.goaway_retries < EXCHANGE_LEFT_OUT_MAX &&
           (timeout_ms == 0 || r->times.upstream_ns / NS_PER_MS < timeout_ms);
}

static enum proxy_action on_failure(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    r->times.upstream_ns += proxy_request_now(r) - r->times.attempt_ns;
    proxy_request_timer_clear(r);
    if (follows_goaway(r) && is_safe_to_retry(r)) {
        a->goaway_retries++;
        return start_again(r);
    }
    if (a->reset.stale && a->stale_retries < STALE_RETRIES_MAX && is_safe_to_retry(r)) {
        a->stale_retries++;
        return start_again(r);
    }
    proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
    /* The move from a pinned endpoint that is dead costs no retry. */
    bool has_next = false;
    const bool is_released =
        r->endpoint != NULL && is_safe_to_retry(r) && proxy_endpoint_release(r, &has_next);
    if (has_next)
        return start_again(r);
    proxy_balancer_on_failure(r);
    const struct str failed = upstream_url_shown(a->url);
    if (is_released && (!is_timeout(a) || proxy_balancer_exclude(r)) && proxy_balancer_next(r))
        return start_again(r);
    /* The next address of a host name is part of connecting, and costs no retry. */
    if (a->reset.code == EXCHANGE_CONNECT && !is_admin_api_closed(a) && is_safe_to_retry(r) &&
        proxy_balancer_next_address(r))
        return start_again(r);
    if (proxy_retry_is_left(r) && is_retryable_error(a->reset.code) && is_safe_to_retry(r) &&
        (!is_timeout(a) || proxy_retry_allows_return(r) || proxy_balancer_exclude(r)) &&
        proxy_retry_withdraw(r) && proxy_balancer_next(r))
        return retry(r, failed, exchange_reset_text(a->reset.code));
    return proxy_attempt_raise(r);
}

static bool wants_status_retry(const struct proxy_request *r)
{
    return model_ints_has(&proxy_request_target(r)->model->forwarding.retry_on,
                          r->attempt.head->status) &&
           proxy_retry_is_left(r) && proxy_upload_is_replayable(r) && proxy_retry_allows_method(r);
}

/* Discards the response and retries. Returns PROXY_NEXT if the client must get the response. */
static enum proxy_action retry_after_status(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    const struct str failed = upstream_url_shown(a->url);
    if (!wants_status_retry(r) || !proxy_retry_withdraw(r))
        return PROXY_NEXT;
    proxy_balancer_end(r); /* while the balancer still names this endpoint */
    if (!proxy_balancer_next(r))
        return PROXY_NEXT;
    a->failed = true;
    a->head = NULL;
    r->times.head_ns = 0;
    proxy_attempt_cancel(r);
    return retry(r, failed, "the status is in retryOn");
}

enum proxy_action proxy_attempt_repeat(struct proxy_request *r)
{
    proxy_attempt_cancel(r);
    r->attempt.head = NULL;
    r->attempt.ended = false;
    r->times.head_ns = 0;
    return start_again(r);
}

enum proxy_action proxy_attempt_await(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    if (a->head != NULL) {
        proxy_request_timer_clear(r);
        proxy_balancer_on_response(r);
        if (a->concurrency != NULL)
            proxy_concurrency_on_response(r);
        if (proxy_request_target(r)->has_retry_rules) {
            const enum proxy_action action = retry_after_status(r);
            if (action != PROXY_NEXT)
                return action;
        }
        proxy_upload_pump(r);
        return PROXY_NEXT;
    }
    if (r->timer_fired && !a->failed)
        on_head_timeout(r);
    return a->failed ? on_failure(r) : PROXY_SUSPEND;
}

enum proxy_action proxy_attempt_backoff(struct proxy_request *r)
{
    if (!r->timer_fired)
        return PROXY_SUSPEND;
    proxy_request_timer_clear(r);
    return start_again(r);
}

static enum proxy_code code_of(const struct proxy_attempt *a)
{
    if (a->shed_by != PROXY_SHED_NONE)
        return PROXY_CODE_UPSTREAM_CONCURRENCY_LIMITED;
    switch (a->reset.code) {
    case EXCHANGE_PEER_CLOSED:
    case EXCHANGE_PEER_RESET:
        return PROXY_CODE_UPSTREAM_CLOSED;
    case EXCHANGE_PROTOCOL:
        return PROXY_CODE_UPSTREAM_PROTOCOL_ERROR;
    case EXCHANGE_TIMEOUT:
        return PROXY_CODE_UPSTREAM_TIMEOUT;
    case EXCHANGE_RESOLVE:
        return PROXY_CODE_UPSTREAM_DNS_FAILED;
    case EXCHANGE_CONNECT:
        return PROXY_CODE_UPSTREAM_CONNECT_FAILED;
    case EXCHANGE_TLS:
        return PROXY_CODE_UPSTREAM_TLS_FAILED;
    case EXCHANGE_CONNECT_TIMEOUT:
        return PROXY_CODE_UPSTREAM_CONNECT_TIMEOUT;
    case EXCHANGE_OVERLOADED:
        return PROXY_CODE_UPSTREAM_OVERLOADED;
    case EXCHANGE_DESCRIPTORS:
        return PROXY_CODE_DESCRIPTORS_EXHAUSTED;
    case EXCHANGE_REFUSED:
        return PROXY_CODE_UPSTREAM_REFUSED;
    case EXCHANGE_TOO_LARGE:
        return PROXY_CODE_UPSTREAM_RESPONSE_TOO_LARGE;
    case EXCHANGE_SHUTDOWN:
        return PROXY_CODE_SHUTTING_DOWN;
    case EXCHANGE_CANCELED:
        break;
    }
    return PROXY_CODE_UPSTREAM_CANCELED;
}

static bool lacks_port(const struct proxy_attempt *a)
{
    return str_eq(str_of(a->reset.detail), STR(CLIENT_FAILURE_NO_PORT));
}

static const char *message_of(const struct proxy_attempt *a)
{
    static const char *const messages[] = {
#define X(name, text, status, http2) [EXCHANGE_##name] = "upstream failed: " text,
        EXCHANGE_RESETS(X)
#undef X
    };
    assert(a->failed && a->reset.code < ARRAY_LEN(messages));
    if (a->shed_by == PROXY_SHED_FIXED)
        return "service has too many concurrent requests (maxConcurrent)";
    if (a->shed_by == PROXY_SHED_ADAPTIVE)
        return "service is overloaded: its latency has risen (adaptiveConcurrency)";
    if (a->timed_out)
        return "upstream failed: timed out waiting for the response";
    if (a->too_large)
        return "upstream failed: response body exceeds maxResponseBody";
    if (is_admin_api_closed(a))
        return "the upstream is the admin API, which is closed to services until it has a login: "
               "set admin.auth_method";
    if (a->reset.code != EXCHANGE_OVERLOADED)
        return messages[a->reset.code];
    if (lacks_port(a))
        return "no local port is free for an upstream connection";
    return a->delayed ? "upstream connection pool is full (limits.upstream_connections)"
                      : "upstream connection pool and its queue are full "
                        "(limits.upstream_connections, limits.upstream_queue)";
}

enum proxy_action proxy_attempt_raise(struct proxy_request *r)
{
    const struct proxy_attempt *a = &r->attempt;
    const char *text = message_of(a);
    const bool is_shed =
        a->reset.code == EXCHANGE_OVERLOADED || a->reset.code == EXCHANGE_DESCRIPTORS;
    if (a->reset.code == EXCHANGE_OVERLOADED && !lacks_port(a))
        proxy_concurrency_report(r, text);
    if (r->policy != NULL && proxy_policy_upstream_error(r))
        return PROXY_JUMP;
    struct str detail = {0};
    if (!arena_printf(
            &r->down->arena, &detail, "%s%s%s (%.*s)", text, a->reset.detail != NULL ? ": " : "",
            a->reset.detail != NULL ? a->reset.detail : "", STR_ARG(upstream_url_shown(a->url))))
        detail.len = 0;
    return proxy_error_fail(r, &(struct proxy_failure){.code = code_of(a),
                                                       .message = text,
                                                       .detail = detail,
                                                       .retry_after_s = is_shed ? 1 : 0});
}

enum proxy_action proxy_attempt_shed(struct proxy_request *r)
{
    r->attempt.failed = false; /* so that a half-open probe is released */
    proxy_balancer_end(r);
    r->attempt.failed = true;
    r->attempt.reset = (struct exchange_reset){.code = EXCHANGE_OVERLOADED, .unsent = true};
    return proxy_attempt_raise(r);
}

void proxy_attempt_expire(struct proxy_request *r)
{
    struct proxy_attempt *a = &r->attempt;
    if (a->up != NULL && a->head == NULL && (r->upload.ended || r->upload.credit == 0)) {
        a->failed = true;
        a->reset = (struct exchange_reset){.code = EXCHANGE_TIMEOUT,
                                           .blameless = !failure_attribution_deadline_counts(r)};
        r->times.upstream_ns += proxy_request_now(r) - r->times.attempt_ns;
        proxy_balancer_locate_failure(r);
        proxy_attempt_cancel(r);
        if (!r->grpc.uses_client_deadline)
            proxy_request_count(r, PROXY_COUNTER_UPSTREAM_ERRORS);
        proxy_balancer_on_failure(r);
    }
    proxy_attempt_cancel(r);
}

void proxy_attempt_cancel(struct proxy_request *r)
{
    proxy_attempt_end(r, EXCHANGE_CANCELED);
}

void proxy_attempt_end(struct proxy_request *r, enum exchange_reset_code code)
{
    struct exchange *up = r->attempt.up;
    if (up == NULL)
        return;
    detach_upstream(r);
    /* A complete response finishes without a reset, so that its connection can be reused. */
    if (!r->attempt.ended || r->response.tunnel)
        exchange_reset(up, code);
}
