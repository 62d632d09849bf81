#include "proxy/request/modules/call/proxy_program.h"

#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy.h"
#include "proxy/request/forward/proxy_hops.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/modules/base/module_secrets.h"
#include "proxy/request/modules/call/module_breaker.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/call/module_canary.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_state.h"
#include "script/jsc/jsc_library.h"
#include "script/modules/script_reload.h"

static enum proxy_action fail_to_load(struct proxy_request *r, const struct err *e)
{
    const enum script_limit limit = script_limit_of_link_error(e->code);
    const bool stopped = limit < SCRIPT_LIMIT_COUNT;
    struct proxy_failure f = {
        .code = limit == SCRIPT_LIMIT_CPU    ? PROXY_CODE_MODULE_CPU_LIMIT
                : limit == SCRIPT_LIMIT_HEAP ? PROXY_CODE_MODULE_MEMORY_LIMIT
                                             : PROXY_CODE_MODULE_LOAD_FAILED,
        .message = limit == SCRIPT_LIMIT_CPU    ? MODULE_CALL_CPU_MESSAGE
                   : limit == SCRIPT_LIMIT_HEAP ? MODULE_CALL_MEMORY_MESSAGE
                                                : "cannot load the route's modules",
        .limit = stopped ? script_limit_name(limit) : NULL,
        .function = script_function_name(SCRIPT_TOP_LEVEL),
        .skip_error_handler = true,
    };
    if (e->code == ERR_CONFLICT) { /* see change_chain_skips_guard() */
        f.code = PROXY_CODE_KNOWN_MISTAKE;
        f.message = "the route's configuration has a mistake; see dgate doctor";
    }
    if (!jsc_library_runs_modules(NULL))
        f.code = PROXY_CODE_MODULE_DISABLED;
    if (!arena_copy(&r->down->arena, str_of(e->msg), &f.detail))
        f.detail.len = 0;
    proxy_state_adjust_failure(r, e->code, &f);
    return module_error_fail(r, &f);
}

static void on_started(struct script_waiter *w)
{
    struct proxy_request *r = container_of(w, struct proxy_modules, waiter)->request;
    if (!r->running)
        loop_schedule(r->proxy->loop, &r->wake);
}

/* Returns the route's current program, or NULL with e set. */
static struct route_modules *find_program(struct proxy_request *r, struct err *e)
{
    struct route_modules *program = NULL;
    struct catalog_route *route = proxy_program_route(r);
    if (catalog_route_canary(route) != NULL)
        program = module_canary_choose(r);
    return program != NULL ? program
                           : catalog_route_link(route, catalog_lookup_vm(r->proxy->catalog), e);
}

/* Returns true if the program failed to start, and the route has another: choosing again rolls a
 * canary back, or keeps the program that was to be replaced. */
static bool has_fallback(const struct proxy_request *r)
{
    return script_start_error(r->program) != NULL &&
           ((r->canary != NULL && r->canary->is_canary) || script_reload_has_failed(r->program)) &&
           proxy_program_is_available(r);
}

static bool choose_again(struct proxy_request *r, bool wants_newest, struct err *e)
{
    r->canary = NULL;
    struct route_modules *program = find_program(r, e);
    if (program == NULL)
        return false;
    struct route_modules *previous = r->program;
    r->program = route_modules_ref(wants_newest ? script_reload_newest(program) : program);
    route_modules_unref(previous);
    return true;
}

enum proxy_action proxy_program_renew(struct proxy_request *r)
{
    struct err e;
    return choose_again(r, true, &e) ? proxy_request_jump(r, PROXY_START_MODULES)
                                     : fail_to_load(r, &e);
}

/* Top-level code may await, or wait in the fair queue. */
enum proxy_action proxy_program_wait(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    struct err e __attribute__((uninitialized));
    if (has_fallback(r) && !choose_again(r, false, &e))
        return fail_to_load(r, &e);
    if (script_start_is_pending(r->program)) {
        m->waiter.started = on_started;
        if (!ilist_linked(&m->waiter.node))
            script_start_wait(r->program, &m->waiter);
        return PROXY_SUSPEND;
    }
    const struct err *why = script_start_error(r->program);
    if (why != NULL)
        return fail_to_load(r, why);
    r->segment = route_modules_segments(r->program);
    r->functions = r->segment != NULL ? r->segment->functions : route_modules_functions(r->program);
    return PROXY_NEXT;
}

enum proxy_action proxy_program_retain(struct proxy_request *r)
{
    struct err e;
    if (r->held != NULL && (r->route->module_count == 0 || !proxy_program_is_available(r)))
        return PROXY_NEXT;
    struct route_modules *program =
        catalog_route_link(proxy_program_route(r), catalog_lookup_vm(r->proxy->catalog), &e);
    if (program != NULL)
        r->program = route_modules_ref(program);
    return PROXY_NEXT;
}

/* Like module_breaker_reject(), for the modules that precede a held response. */
static bool reject_held(struct proxy_request *r, uint64_t *probe, enum proxy_action *action)
{
    struct catalog_route *route = proxy_program_route(r);
    return module_breaker_reject_program(
        r, route != r->route ? catalog_route_fingerprint(route) : 0, probe, action);
}

enum proxy_action proxy_program_link(struct proxy_request *r)
{
    if (r->modules != NULL)
        return proxy_program_wait(r);
    if (r->held != NULL && r->route->module_count == 0)
        return proxy_request_jump(r, PROXY_RELEASE_RESPONSE);
    enum proxy_action checked = proxy_hops_check_fetches(r);
    if (checked == PROXY_NEXT)
        checked = module_secrets_check(r);
    if (checked != PROXY_NEXT)
        return checked;
    struct route_modules *retained = r->program; /* released with the request if it fails here */
    struct route_modules *program = retained;
    uint64_t probe = 0;
    /* The route may have lost its program: its only module was a namespace validator that has been
     * removed. */
    if (proxy_program_is_available(r)) {
        enum proxy_action action;
        struct err e __attribute__((uninitialized));
        if (r->held != NULL ? reject_held(r, &probe, &action)
                            : module_breaker_reject(r, &probe, &action))
            return action;
        program = find_program(r, &e);
        if (program == NULL)
            return fail_to_load(r, &e);
    } else if (program == NULL) {
        return proxy_error_reject(r, PROXY_CODE_ROUTE_CHANGED,
                                  "route changed during the request; try again", (struct str){0});
    }
    const uint32_t retry_after_s = route_modules_admit(program);
    if (retry_after_s > 0)
        return module_call_shed(r, retry_after_s);
    r->modules = arena_alloc(&r->down->arena, sizeof(*r->modules));
    if (r->modules == NULL)
        return proxy_error_out_of_memory(r);
    r->modules->request = r;
    r->modules->probe = probe;
    r->program = route_modules_ref(program);
    route_modules_unref(retained);
    return proxy_program_wait(r);
}
