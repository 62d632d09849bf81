#include "proxy/request/modules/steps/module_handler.h"

#include "proxy/catalog/catalog_handler.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_country.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_hops.h"
#include "proxy/request/forward/proxy_identity.h"
#include "proxy/request/forward/proxy_mtls.h"
#include "proxy/request/modules/base/handler_cache.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/modules/base/module_secrets.h"
#include "proxy/request/modules/call/module_breaker.h"
#include "proxy/request/modules/call/module_reject.h"
#include "proxy/request/modules/steps/proxy_modules.h"
#include "proxy/request/observe/proxy_trace.h"
#include "proxy/request/own_origin.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_state.h"
#include "script/modules/script_reload.h"

enum { SPARE_HEADERS = 8 };

static enum proxy_action fail(struct module_handler *h, struct str detail, enum script_limit limit,
                              enum err_code cause)
{
    struct proxy_request *r = h->request;
    const bool is_auth = h->config->function == SCRIPT_AUTHENTICATE;
    struct proxy_failure f = {
        .code = is_auth ? PROXY_CODE_AUTH_MODULE_FAILED : PROXY_CODE_UPSTREAM_MODIFIER_FAILED,
        .message = is_auth ? "authentication module failed" : "upstreamModifier failed",
        .detail = module_call_keep_text(r, detail),
        .log_text = h->outcome.log_text,
        .limit = limit < SCRIPT_LIMIT_COUNT ? script_limit_name(limit) : NULL,
        .module = h->config->module,
        .function = script_function_name(h->run != NULL ? h->config->function : SCRIPT_TOP_LEVEL),
        .skip_error_handler = true,
    };
    proxy_state_adjust_failure(r, cause, &f);
    return module_error_fail(r, &f);
}

static enum proxy_action fail_to_load(struct module_handler *h, const struct err *e)
{
    return fail(h, str_of(e->msg), script_limit_of_link_error(e->code), e->code);
}

enum proxy_action module_handler_fail(struct module_handler *h, struct str detail)
{
    return fail(h, detail, SCRIPT_LIMIT_COUNT, ERR_INVALID);
}

static void wake(struct proxy_request *r)
{
    if (!r->running)
        loop_schedule(r->proxy->loop, &r->wake);
}

static void on_started(struct script_waiter *w)
{
    wake(container_of(w, struct module_handler, waiter)->request);
}

static enum proxy_action acquire(struct module_handler *h, struct catalog_handler *config)
{
    struct proxy_request *r = h->request;
    struct err e __attribute__((uninitialized));
    enum proxy_action action = proxy_hops_check_fetches(r);
    if (action == PROXY_NEXT)
        action = module_secrets_check(r);
    if (action != PROXY_NEXT)
        return action;
    struct route_modules *program =
        catalog_handler_link(config, r->proxy->catalog, r->route->model, &e);
    if (program == NULL)
        return fail_to_load(h, &e);
    if (module_breaker_reject_program(r, config->fingerprint, &h->probe, &action))
        return action;
    const uint32_t retry_after_s = route_modules_admit(program);
    if (retry_after_s > 0)
        return module_call_shed(r, retry_after_s);
    h->program = route_modules_ref(program);
    h->identity = config->identity;
    return PROXY_NEXT;
}

enum proxy_action module_handler_link(struct module_handler *h, struct proxy_request *r,
                                      struct catalog_handler *config)
{
    if (h->request == NULL) {
        h->request = r;
        h->config = config;
        arena_init(&h->arena, r->proxy->options.module_memory);
    }
    /* A program that failed to start as a replacement leaves the previous one in service. */
    if (h->program != NULL && script_reload_has_failed(h->program)) {
        route_modules_unref(h->program);
        h->program = NULL;
    }
    const enum proxy_action action = h->program == NULL ? acquire(h, config) : PROXY_NEXT;
    if (action != PROXY_NEXT)
        return action;
    if (script_start_is_pending(h->program)) {
        h->waiter.started = on_started;
        if (!ilist_linked(&h->waiter.node))
            script_start_wait(h->program, &h->waiter);
        return PROXY_SUSPEND;
    }
    const struct err *why = script_start_error(h->program);
    return why != NULL ? fail_to_load(h, why) : PROXY_NEXT;
}

bool module_handler_begin(struct module_handler *h, const struct http_headers *headers)
{
    struct proxy_request *r = h->request;
    const struct http_head *head = r->down->request;
    struct script_exchange *x = &h->x;
    module_handler_end(h);
    const uint32_t cap = headers->n + SPARE_HEADERS;
    *x = (struct script_exchange){
        .arena = &h->arena,
        .id = r->id,
        .trace = proxy_trace_id(r),
        .method = head->method,
        .path = r->path,
        .query = r->query,
        .host = head->authority,
        .untrusted_origins = own_origin_untrusted,
        .host_user = r,
        .secure = client_ip_secure(r),
        .certificate = proxy_mtls_certificate(r),
        .tls_cipher = r->down->tls_cipher,
        .proto = module_call_proto(head->version),
        .remote_address = client_ip_address(r),
        .country = client_country_code(r),
        .client = module_breaker_client(r),
        .content_length = head->content_length,
        .request_headers = {.v = arena_alloc_uninit(&h->arena, cap * sizeof(*headers->v)),
                            .n = headers->n,
                            .cap = cap},
        .route = r->route->model,
    };
    proxy_trace_headers(r, &x->traceparent, &x->tracestate);
    if (r->caller != NULL)
        x->caller = policy_caller_to_json(r->caller, &h->arena);
    if (x->request_headers.v == NULL || (r->caller != NULL && x->caller.len == 0) ||
        !proxy_modules_set_params(r, x))
        return false;
    for (uint32_t i = 0; i < headers->n; i++)
        x->request_headers.v[i] = headers->v[i];
    h->revision = handler_cache_revision(r);
    h->run = script_run_create(h->program, x);
    return proxy_identity_filter_fetches(
        r, r->script != NULL ? r->script->first_headers : &head->headers, h->run);
}

static void on_call_done(void *user, const struct script_outcome *outcome)
{
    struct module_handler *h = user;
    struct proxy_request *r = h->request;
    h->pending = false;
    r->times.module_ns += proxy_request_now(r) - r->times.call_ns;
    proxy_trace_call_end(r, outcome->status != SCRIPT_OK);
    h->outcome = *outcome;
    h->outcome.log_text = module_call_keep_text(r, outcome->log_text);
    if (outcome->text.len > 0 && !arena_copy(&h->arena, outcome->text, &h->outcome.text)) {
        h->outcome.status = SCRIPT_THREW;
        h->outcome.text = STR("the result exceeds limits.module_request_memory");
    }
    wake(r);
}

void module_handler_call(struct module_handler *h, struct str text)
{
    struct proxy_request *r = h->request;
    h->pending = true;
    r->times.call_ns = proxy_request_now(r);
    proxy_trace_call_begin(r, h->config->function);
    script_run_call(h->run, h->config->function, text, on_call_done, h);
}

enum proxy_action module_handler_await(struct module_handler *h, struct str challenge)
{
    struct proxy_request *r = h->request;
    const struct script_outcome *o = &h->outcome;
    if (h->pending)
        return PROXY_SUSPEND;
    if (o->status == SCRIPT_SHED)
        return module_call_shed(r, 1);
    if (h->probe != 0 && o->status != SCRIPT_CPU)
        module_breaker_enable(r, h->probe);
    h->probe = 0;
    if (o->status != SCRIPT_OK)
        return fail(h, o->text, o->limit,
                    o->status == SCRIPT_THREW ? proxy_state_cause(r, h->program) : ERR_INVALID);
    return h->x.rejection != NULL ? module_reject_fail(r, &h->x, o, challenge) : PROXY_NEXT;
}

struct str module_handler_next_line(struct str *text)
{
    const struct str line = str_slice(*text, 0, str_index(*text, '\n', 0));
    *text = str_skip(*text, line.len < text->len ? line.len + 1 : line.len);
    return line;
}

int64_t module_handler_next_time(struct str *text)
{
    uint64_t ms = 0;
    return str_to_u64(module_handler_next_line(text), INT64_MAX, &ms) ? (int64_t)ms : 0;
}

void module_handler_end(struct module_handler *h)
{
    struct script_run *run = h->run;
    if (run == NULL)
        return;
    h->run = NULL;
    h->request->times.cpu_ns += script_run_cpu_ns(run);
    if (h->pending)
        script_run_cancel(run);
    else
        script_run_detach(run);
    h->pending = false;
    buf_finish(&h->x.response_body);
    buf_finish(&h->x.request_body.written);
}

void module_handler_finish(struct module_handler *h)
{
    if (h->request == NULL)
        return;
    ilist_remove(&h->waiter.node);
    module_handler_end(h);
    route_modules_unref(h->program);
    arena_finish(&h->arena);
    h->program = NULL;
    h->request = NULL;
}
