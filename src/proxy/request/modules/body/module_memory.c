#include "proxy/request/modules/body/module_memory.h"

#include "config/model/model.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/proxy_error.h"

enum { RETRY_AFTER_S = 2 };

static struct str namespace_of(const struct proxy_request *r)
{
    return str_of(r->route->model->ns);
}

static size_t held(const struct proxy_request *r)
{
    const struct proxy_modules *m = r->modules;
    const bool has_request = r->upload.buffering || r->upload.buffered;
    return (has_request ? r->upload.buffer.len : 0) + r->response.buffer.len +
           m->x.request_body.written.len + m->x.upstream_body.written.len + m->x.response_body.len +
           m->sent_bodies[SCRIPT_REQUEST_BODY].len + m->sent_bodies[SCRIPT_UPSTREAM_BODY].len +
           (m->held_events != NULL ? m->held_events->len : 0);
}

size_t module_memory_limit(const struct proxy_request *r, size_t len, size_t max)
{
    const size_t capacity = body_budget_capacity(r->proxy->options.bodies);
    const size_t others = held(r) - len;
    const size_t left = others + BODY_BUDGET_FREE < capacity ? capacity - others : BODY_BUDGET_FREE;
    return left < max ? left : max;
}

static size_t reserved(const struct proxy_modules *m)
{
    return m->reserved > 0 ? m->reserved : BODY_BUDGET_FREE;
}

static void wake(void *user)
{
    struct proxy_request *r = user;
    if (!r->released)
        loop_schedule(r->proxy->loop, &r->wake);
}

/* Returns the size of the request's claim if the body has that size. */
static size_t claim_size(const struct proxy_request *r, const struct body_growth *body, size_t size)
{
    const size_t capacity = body_budget_capacity(r->proxy->options.bodies);
    const size_t total = held(r) - body->len + size + body_growth_backlog(body);
    return total < capacity ? total : capacity;
}

static bool has_claim(const struct proxy_request *r)
{
    return (r->modules != NULL && r->modules->claim != NULL) ||
           (r->run != NULL && script_run_holds_body(r->run));
}

static const struct proxy_request *outer_of(const struct proxy_request *r)
{
    return r->is_inner ? *r->outer : NULL;
}

static const struct proxy_request *inner_of(const struct proxy_request *r)
{
    return r->has_inner ? module_state_inner(r) : NULL;
}

bool module_memory_is_admitted(void *request)
{
    const struct proxy_request *r = request;
    for (const struct proxy_request *o = outer_of(r); o != NULL; o = outer_of(o)) {
        if (has_claim(o))
            return true;
    }
    for (const struct proxy_request *i = inner_of(r); i != NULL; i = inner_of(i)) {
        if (has_claim(i))
            return true;
    }
    return false;
}

static enum body_budget_state grow(struct proxy_request *r, const struct body_growth *body)
{
    const struct proxy_options *o = &r->proxy->options;
    struct proxy_modules *m = r->modules;
    m->reserved = body_growth_next(body);
    const bool is_upload = r->step == PROXY_BUFFER_REQUEST;
    const size_t later =
        is_upload ? body_growth_after_wait(body, body_budget_capacity(o->bodies)) : m->reserved;
    const struct body_budget_request q = {
        .ns = namespace_of(r),
        .size = claim_size(r, body, m->reserved),
        .size_after_wait = o->body_wait_ms > 0 ? claim_size(r, body, later) : 0,
        .is_large = body_growth_is_large(body),
        .is_upload = is_upload,
        .is_admitted = module_memory_is_admitted(r),
        .wake = wake,
        .user = r,
    };
    /* A subrequest would wait for memory that its parent holds. */
    if (r->subrequest != NULL && !r->is_inner) {
        return body_budget_take(o->bodies, &m->claim, q.ns, q.size) ? BODY_BUDGET_GRANTED
                                                                    : BODY_BUDGET_REJECTED;
    }
    const enum body_budget_state state = body_budget_reserve(o->bodies, &m->claim, &q);
    m->awaits_memory = state == BODY_BUDGET_WAITING;
    if (m->awaits_memory) {
        m->reserved = later;
        const uint64_t now_ms = loop_now_ms(r->proxy->loop);
        proxy_request_timer_set(r, body_growth_begin_wait(&m->waited, now_ms, o->body_wait_ms));
    }
    return state;
}

static void end_wait(struct proxy_request *r)
{
    if (!r->modules->awaits_memory)
        return;
    proxy_request_timer_clear(r);
    body_growth_end_wait(&r->modules->waited, loop_now_ms(r->proxy->loop));
    r->modules->awaits_memory = false;
}

enum body_budget_state module_memory_reserve(struct proxy_request *r,
                                             const struct body_growth *body)
{
    struct proxy_modules *m = r->modules;
    const enum body_budget_state state = body_budget_state(m->claim);
    if (state == BODY_BUDGET_WAITING && r->timer_fired) {
        body_budget_give_up(m->claim);
        return BODY_BUDGET_REJECTED;
    }
    if (state != BODY_BUDGET_GRANTED)
        return state;
    end_wait(r);
    const bool fits = body->len <= reserved(m) && body->length <= (int64_t)reserved(m);
    return fits ? BODY_BUDGET_GRANTED : grow(r, body);
}

size_t module_memory_window(const struct proxy_request *r, const struct body_growth *body)
{
    const size_t size = reserved(r->modules);
    return (size < body->max ? size : body->max) - body->len + 1;
}

void module_memory_settle(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    const size_t size = held(r);
    m->reserved = 0;
    if (m->claim == NULL && size <= BODY_BUDGET_FREE)
        return;
    end_wait(r);
    m->waited = (struct body_wait){0};
    body_budget_set(r->proxy->options.bodies, &m->claim, namespace_of(r), size);
}

bool module_memory_hold(void *request, size_t extra)
{
    struct proxy_request *r = request;
    struct proxy_modules *m = r->modules;
    /* A module may write while the response is buffered for it. That reservation stays. */
    const size_t len = r->response.buffer.len;
    const size_t unfilled = m->x.awaits_body && m->reserved > len ? m->reserved - len : 0;
    return !m->awaits_memory && body_budget_take(r->proxy->options.bodies, &m->claim,
                                                 namespace_of(r), held(r) + unfilled + extra);
}

static enum proxy_action reject(struct proxy_request *r, struct str detail)
{
    const struct proxy_failure f = {
        .code = PROXY_CODE_BODY_MEMORY_EXHAUSTED,
        .message = "too many bodies are buffered; try again",
        .detail = detail,
        .retry_after_s = RETRY_AFTER_S,
        .skip_error_handler = true,
    };
    return proxy_error_fail(r, &f);
}

enum proxy_action module_memory_reject(struct proxy_request *r)
{
    return reject(r, STR("the namespace's share of limits.body_memory is used up"));
}

enum proxy_action module_memory_reject_values(struct proxy_request *r)
{
    return reject(r, STR("parsed bodies leave no room in limits.module_heap_mb"));
}

enum proxy_action module_memory_reject_slow(struct proxy_request *r)
{
    return proxy_error_reject(r, PROXY_CODE_BODY_TIMEOUT,
                              "request body is too slow, and others wait for its memory",
                              (struct str){0});
}
