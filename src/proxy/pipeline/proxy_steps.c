#include "proxy/pipeline/proxy_steps.h"

#include <assert.h>
#include <stdlib.h>

#include "catalog/catalog.h"
#include "catalog/catalog_route.h"
#include "proxy/client_ip.h"
#include "proxy/downstream/proxy_access.h"
#include "proxy/downstream/proxy_limits.h"
#include "proxy/downstream/proxy_match.h"
#include "proxy/downstream/proxy_response.h"
#include "proxy/forward/proxy_attempt.h"
#include "proxy/forward/proxy_balancer.h"
#include "proxy/forward/proxy_grpc.h"
#include "proxy/forward/proxy_headers.h"
#include "proxy/forward/proxy_hops.h"
#include "proxy/forward/proxy_mtls.h"
#include "proxy/forward/proxy_upload.h"
#include "proxy/modules/module_buffer.h"
#include "proxy/modules/module_response.h"
#include "proxy/modules/module_stream.h"
#include "proxy/modules/module_subrequest.h"
#include "proxy/modules/proxy_modules.h"
#include "proxy/modules/proxy_program.h"
#include "proxy/pipeline/proxy_end.h"
#include "proxy/proxy_policy.h"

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
    while (run_steps(r) != PROXY_SUSPEND)
        ;
    r->running = false;
    check(r);
}
