#include "proxy/request/pipeline/proxy_steps.h"

#include <assert.h>
#include <stdlib.h>

#include "proxy/catalog/catalog_lookup.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/diagnose/request_trace.h"
#include "proxy/request/downstream/early_response.h"
#include "proxy/request/downstream/proxy_access.h"
#include "proxy/request/downstream/proxy_limits.h"
#include "proxy/request/downstream/proxy_match.h"
#include "proxy/request/downstream/proxy_response.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_balancer.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_hops.h"
#include "proxy/request/forward/proxy_mtls.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/forward/upload_spool.h"
#include "proxy/request/modules/body/module_buffer.h"
#include "proxy/request/modules/call/proxy_program.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_retry.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/modules/steps/module_response.h"
#include "proxy/request/modules/steps/module_stream.h"
#include "proxy/request/modules/steps/proxy_modules.h"
#include "proxy/request/pipeline/proxy_end.h"
#include "proxy/request/proxy_policy.h"

/* Runs the current step and each later step whose condition holds, until one suspends or jumps. */
static enum proxy_action run_steps(struct proxy_request *r)
{
    enum proxy_action action = PROXY_JUMP;
    switch (r->step) {
#define X(name, function, needed)                                                                  \
    case PROXY_##name:                                                                             \
        if (action == PROXY_JUMP || (needed)) {                                                    \
            r->step = PROXY_##name;                                                                \
            action = function(r);                                                                  \
            if (action != PROXY_NEXT)                                                              \
                return action;                                                                     \
        }                                                                                          \
        __attribute__((fallthrough));
        PROXY_STEPS(X)
#undef X
    case PROXY_STEP_COUNT:
        break;
    }
    abort();
}

/* --- observed requests --- */

#define X(name, function, needed)                                                                  \
    static bool needs_##name(const struct proxy_request *r)                                        \
    {                                                                                              \
        (void)r;                                                                                   \
        return needed;                                                                             \
    }
PROXY_STEPS(X)
#undef X

static const struct {
    enum proxy_action (*run)(struct proxy_request *r);
    bool (*is_needed)(const struct proxy_request *r);
} steps[] = {
#define X(name, function, needed) {function, needs_##name},
    PROXY_STEPS(X)
#undef X
};

/* Like run_steps(), but runs one step, and reports it. */
static enum proxy_action run_observed_step(struct proxy_request *r)
{
    enum proxy_step step = r->step;
    request_trace_before(r);
    const bool has_hooks = r->observer != NULL && steps[step].run == proxy_policy_step;
    const enum proxy_action action = has_hooks ? proxy_policy_observed_step(r) : steps[step].run(r);
    request_trace_after(r, step, action);
    if (action != PROXY_NEXT)
        return action;
    do {
        step++;
        assert(step < PROXY_STEP_COUNT);
    } while (!steps[step].is_needed(r));
    return proxy_request_jump(r, step);
}

/* Returns true if the request is no longer observed, and has more steps to run. */
__attribute__((noinline, cold)) static bool run_observed(struct proxy_request *r)
{
    while (r->is_observed) {
        if (run_observed_step(r) == PROXY_SUSPEND)
            return false;
    }
    return true;
}

static void check(const struct proxy_request *r)
{
    assert(r->down->user == r && !r->down->done);
    assert(!r->released || r->step == PROXY_CLOSED);
}

void proxy_steps_run(struct proxy_request *r)
{
    if (r->running)
        return;
    check(r);
    r->running = true;
    if (!r->is_observed || run_observed(r)) {
        while (run_steps(r) != PROXY_SUSPEND)
            ;
    }
    r->running = false;
    check(r);
}
