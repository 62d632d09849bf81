#include "proxy/request/modules/next/module_continuation.h"

#include "proxy/catalog/catalog_identity.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/module_bypass.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/next/module_service.h"
#include "proxy/request/modules/next/module_target.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"
#include "script/script_log_fields.h"
#include "script/script_quotas.h"

struct module_continuation {
    struct script_continuation at;
    /* References; all but the first two may be NULL. */
    struct catalog_route *route;
    struct route_modules *program;
    struct policy *policy;
    struct policy_caller *caller;
    struct script_quotas *quotas;

    struct module_target target;
    struct str path; /* that matched the route */
    struct str method;
    struct str raw_path;
    struct str removed_authorization;
    struct router_param *params;
    uint32_t param_count;
    uint32_t default_timeout_ms;
    struct http_headers gateway_headers;
    struct http_headers private_headers;
    struct http_headers first_headers;
    struct proxy_held held;               /* status 0: none */
    const struct script_segment *segment; /* of program; NULL: no module is left */
    bool has_chosen_service;              /* by its own call of next() */
    bool fails_fast;
    bool hides_client;
    bool client_cert_verified;
};

/* --- the parent --- */

static bool copy_headers(struct arena *a, const struct http_headers *from, struct http_headers *to)
{
    struct http_head copy;
    if (!http_head_copy(a, &(struct http_head){.headers = *from}, &copy))
        return false;
    *to = copy.headers;
    return true;
}

/* These stay even if the program omits them, as in js/runtime/forward.ts. */
static bool copy_gateway_headers(struct arena *a, const struct http_headers *from,
                                 struct http_headers *to)
{
    struct http_headers found = {0};
    for (uint32_t i = 0; i < from->n; i++) {
        const struct http_header *f = &from->v[i];
        const bool stays = f->id == HTTP_HEADER_X_REAL_IP || f->id == HTTP_HEADER_X_REQUEST_ID ||
                           str_starts_nocase(f->name, STR("X-Forwarded-"));
        if (stays && !http_head_add(&found, a, f->name, f->value))
            return false;
    }
    return copy_headers(a, &found, to);
}

static bool copy_params(struct arena *a, const struct proxy_request *r,
                        struct module_continuation *c)
{
    c->params = arena_alloc(a, (r->param_count + 1) * sizeof(*c->params));
    c->param_count = r->param_count;
    bool ok = c->params != NULL;
    for (uint32_t i = 0; ok && i < r->param_count; i++) {
        c->params[i].name = r->params[i].name; /* the route owns it */
        ok = arena_copy(a, r->params[i].value, &c->params[i].value);
    }
    return ok;
}

/* The policy owns the body. */
static bool copy_held(struct arena *a, const struct proxy_held *from, struct proxy_held *to)
{
    *to = *from;
    return copy_headers(a, &from->headers, &to->headers);
}

struct module_continuation *module_continuation_save(const struct proxy_request *r, struct arena *a,
                                                     const struct script_continuation *at,
                                                     const struct script_target *target)
{
    const struct script_exchange *x = r->script;
    const bool is_next = !at->is_detached;
    const bool has_next = proxy_request_has_next(r);
    if (has_next ? at->layer > 0 && at->layer >= r->segment->layers : is_next)
        return NULL;
    struct module_continuation *c = arena_alloc(a, sizeof(*c));
    if (c == NULL || at->stripped > r->path.len || !arena_copy(a, r->path, &c->path) ||
        !arena_copy(a, r->down->request->method, &c->method) ||
        !arena_copy(a, x->raw_path, &c->raw_path) ||
        !arena_copy(a, r->removed_authorization, &c->removed_authorization) ||
        !copy_params(a, r, c) ||
        (!is_next && !copy_gateway_headers(a, &x->request_headers, &c->gateway_headers)) ||
        !copy_headers(a, &x->private_headers, &c->private_headers))
        return NULL;
    if (catalog_identity_exposed(r->route) != NULL &&
        !copy_headers(a, x->first_headers, &c->first_headers))
        return NULL;
    if ((r->held != NULL && !copy_held(a, r->held, &c->held)) ||
        !module_target_save(r, at, target, a, &c->target))
        return NULL;
    c->at = *at;
    c->segment = has_next ? r->segment + at->layer + 1 : NULL;
    c->at.segment = c->segment != NULL ? c->segment->index : 0;
    if (is_next) {
        c->at.handle = r->is_nested ? x->continuation->handle : x->handle;
    }
    c->fails_fast = x->fails_fast;
    c->hides_client = x->hides_client;
    c->route = catalog_route_ref(r->route);
    c->program = route_modules_ref(r->program);
    c->policy = policy_ref(module_state_own_policy(r));
    c->caller = r->caller != NULL ? policy_caller_ref(r->caller) : NULL;
    c->quotas = script_quotas_ref(x->quotas);
    c->default_timeout_ms = x->default_timeout_ms;
    c->has_chosen_service = target->service.len > 0 && r->held == NULL;
    c->client_cert_verified = r->client_cert_verified;
    c->at.hides_caller = r->hides_caller;
    return c;
}

struct module_continuation *module_continuation_anonymous(const struct module_continuation *from,
                                                          struct arena *a)
{
    struct module_continuation *c = arena_alloc(a, sizeof(*c));
    if (c == NULL)
        return NULL;
    *c = *from;
    c->gateway_headers = c->private_headers = (struct http_headers){0};
    for (uint32_t i = 0; i < from->gateway_headers.n; i++) {
        const struct http_header *f = &from->gateway_headers.v[i];
        /* Another one, such as X-Forwarded-User, may name the caller. */
        if (f->id != HTTP_HEADER_OTHER && !http_head_add(&c->gateway_headers, a, f->name, f->value))
            return NULL;
    }
    c->at.hides_caller |= c->caller != NULL || c->client_cert_verified;
    c->caller = NULL;
    c->client_cert_verified = false;
    c->removed_authorization = (struct str){0};
    c->at.handle = 0;
    c->route = catalog_route_ref(from->route);
    c->program = route_modules_ref(from->program);
    c->policy = policy_ref(from->policy);
    c->quotas = script_quotas_ref(from->quotas);
    return c;
}

bool module_continuation_is_detached(const struct module_continuation *c)
{
    return c->at.is_detached;
}

void module_continuation_release(struct module_continuation *c)
{
    script_quotas_unref(c->quotas);
    policy_caller_unref(c->caller);
    policy_unref(c->policy);
    route_modules_unref(c->program);
    catalog_route_unref(c->route);
}

/* --- the subrequest --- */

static bool complete_headers(struct proxy_request *r, const struct module_continuation *c)
{
    bool ok = proxy_headers_sanitize(&r->headers);
    for (uint32_t i = 0; ok && i < c->gateway_headers.n; i++) {
        const struct http_header *f = &c->gateway_headers.v[i];
        ok = http_head_find_name(&r->headers, f->name) != NULL ||
             http_head_add(&r->headers, &r->down->arena, f->name, f->value);
    }
    return ok;
}

/* Returns the length of the prefix that stripPath removes from the program's path. */
static size_t stripped_length(const struct module_continuation *c, struct str path)
{
    const size_t n = c->at.stripped;
    return str_starts(path, str_slice(c->path, 0, n)) && (path.len == n || path.p[n] == '/') ? n
                                                                                             : 0;
}

/* Policies see the path that matched the route, and the program's as a module's change of it. */
static void set_paths(struct proxy_request *r, const struct module_continuation *c)
{
    const struct str path = r->path;
    const size_t stripped = stripped_length(c, path);
    r->modules->fetched_path = path;
    r->path = c->path;
    r->stripped_prefix = str_slice(c->path, 0, c->at.stripped);
    r->has_raw_path = c->raw_path.len > 0;
    if (r->has_raw_path && str_eq(path, c->path))
        r->upstream_path = c->raw_path;
    else
        r->upstream_path = path.len > stripped ? str_skip(path, stripped) : STR("/");
}

static bool adopt(struct proxy_request *r, const struct module_continuation *c)
{
    struct arena *a = &r->down->arena;
    r->route = catalog_route_ref(c->route);
    r->policy = policy_ref(c->policy);
    r->caller = c->caller != NULL ? policy_caller_ref(c->caller) : NULL;
    r->params = c->params;
    r->param_count = c->param_count;
    r->removed_authorization = c->removed_authorization;
    r->client_cert_verified = c->client_cert_verified;
    r->hides_caller = c->at.hides_caller;
    if (!c->client_cert_verified)
        r->down->client_ca = NULL; /* or its own subrequests would have the certificate */
    r->modules = arena_alloc(a, sizeof(*r->modules));
    if (r->modules == NULL)
        return false;
    r->modules->request = r;
    r->modules->continuation = c;
    r->program = route_modules_ref(c->program);
    r->segment = c->segment;
    r->functions = c->segment != NULL ? c->segment->functions : 0;
    set_paths(r, c);
    if (c->held.status != 0) {
        r->held = arena_alloc(a, sizeof(*r->held));
        if (r->held == NULL || !copy_held(a, &c->held, r->held))
            return false;
    }
    return complete_headers(r, c);
}

static enum proxy_action bind_service(struct proxy_request *r, const struct module_continuation *c)
{
    const struct catalog_pick pick =
        catalog_backends_resolve(r->proxy->catalog, c->route->model->ns, c->target.service.p);
    if (pick.service == NULL)
        return proxy_backend_reject_missing(r);
    if (!proxy_backend_use(r, &pick))
        return proxy_error_out_of_memory(r);
    r->backend = c->target.backend;
    if (proxy_backend_total_timeout_ns(r) > 0)
        proxy_request_deadline_set(r, proxy_backend_total_timeout_ns(r));
    return PROXY_NEXT;
}

/* totalTimeout covers all calls of next(). */
static void set_deadline(struct proxy_request *r, const struct proxy_request *origin)
{
    const int64_t total_ns = proxy_backend_total_timeout_ns(r);
    const int64_t left_ns = total_ns - (int64_t)(proxy_request_now(r) - origin->times.begin_ns);
    proxy_request_deadline_clear(r);
    if (total_ns > 0)
        proxy_request_deadline_set(r, left_ns > 0 ? left_ns : 1);
}

/* Completes the start of a nested request, which has its route. */
static enum proxy_action enter_nested(struct proxy_request *r)
{
    struct proxy_request *outer = *r->outer;
    const struct proxy_request *origin = proxy_request_origin(r);
    struct str detail = {0};
    if (origin == NULL)
        return proxy_request_abort(r, EXCHANGE_CANCELED);
    set_deadline(r, origin);
    if (r->is_inner && r->functions != 0 && r->proxy->options.access_log != NULL)
        r->modules->x.log_fields = script_log_fields_share(&outer->script->log_fields);
    if (outer->canary != NULL) /* it only collects failures */
        r->canary = arena_alloc(&r->down->arena, sizeof(*r->canary));
    if (!r->down->request->no_body && !proxy_grpc_begin_nested(r, outer))
        return proxy_error_out_of_memory(r);
    if (proxy_request_has_middleware(outer) &&
        module_bypass_is_found(r, outer->segment, r->modules->fetched_path, &detail)) {
        return proxy_error_reject(r, PROXY_CODE_PATH_GUARDED,
                                  "middleware changed the request to one with further guards",
                                  detail);
    }
    return PROXY_NEXT;
}

enum proxy_action module_continuation_begin(struct proxy_request *r,
                                            const struct module_continuation *c)
{
    enum proxy_action action = adopt(r, c) ? PROXY_NEXT : proxy_error_out_of_memory(r);
    if (action == PROXY_NEXT && c->target.service.len > 0)
        action = bind_service(r, c);
    proxy_series_enter(r);
    r->ns = NULL;
    if (action == PROXY_NEXT)
        action = c->has_chosen_service ? module_service_check(r) : proxy_upload_check_length(r);
    if (action == PROXY_NEXT && r->is_nested)
        action = enter_nested(r);
    else if (action == PROXY_NEXT)
        action = module_bypass_check(r, r->modules->fetched_path, c->method);
    if (action != PROXY_NEXT)
        return action;
    return proxy_request_jump(r, module_buffer_wants_request(r) ? PROXY_BUFFER_REQUEST
                                                                : PROXY_START_MODULES);
}

bool module_continuation_show(struct proxy_request *r)
{
    const struct module_continuation *c = r->modules->continuation;
    struct script_exchange *x = &r->modules->x;
    r->modules->chosen_url = c->target.url;
    x->continuation = &c->at;
    x->path = r->modules->fetched_path;
    x->path_written = !str_eq(x->path, c->path);
    x->stripped = stripped_length(c, x->path);
    x->raw_path = c->raw_path;
    x->first_headers = &c->first_headers;
    x->quotas = c->quotas;
    x->default_timeout_ms = c->default_timeout_ms;
    x->fails_fast = c->fails_fast;
    x->hides_client = c->hides_client;
    /* It may have no requestModifier, after which these are set. */
    x->headers_written = true;
    r->attempt.private_headers = c->private_headers.n > 0 ? &x->private_headers : NULL;
    return copy_headers(x->arena, &c->private_headers, &x->private_headers);
}

struct str module_continuation_path(const struct proxy_request *r)
{
    return r->modules != NULL && r->modules->continuation != NULL ? r->modules->fetched_path
                                                                  : r->path;
}

bool module_continuation_rejects(const struct proxy_request *r)
{
    return !r->is_nested && r->modules != NULL &&
           r->modules->continuation->target.service.len > 0 && !r->failure.skip_error_handler;
}
