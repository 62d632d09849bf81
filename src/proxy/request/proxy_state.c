#include "proxy/request/proxy_state.h"

#include "proxy/catalog/catalog_route.h"
#include "script/modules/script_state_fault.h"

static void describe(struct proxy_failure *f)
{
    f->code = PROXY_CODE_STATE_UNAVAILABLE;
    f->message = SCRIPT_STATE_NOT_LOADED;
    f->retry_after_s = 1;
}

enum proxy_action proxy_state_reject_unreadable(struct proxy_request *r)
{
    struct proxy_failure f = {.skip_error_handler = true};
    describe(&f);
    f.message = "the store cannot be read";
    return proxy_error_fail(r, &f);
}

enum proxy_action proxy_state_reject(struct proxy_request *r)
{
    struct proxy_failure f = {.skip_error_handler = true};
    describe(&f);
    return proxy_error_fail(r, &f);
}

void proxy_state_adjust_failure(const struct proxy_request *r, enum err_code cause,
                                struct proxy_failure *f)
{
    if (cause == ERR_UNAVAILABLE && r->proxy->options.has_state != NULL)
        describe(f);
}

enum err_code proxy_state_cause(const struct proxy_request *r, const struct route_modules *p)
{
    return proxy_state_is_missing(r, r->route->model->ns) && script_state_fault_is_set(p)
               ? ERR_UNAVAILABLE
               : ERR_INVALID;
}
