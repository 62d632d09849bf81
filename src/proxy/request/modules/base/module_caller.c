#include "proxy/request/modules/base/module_caller.h"

#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/modules/base/module_state.h"

static bool give(struct proxy_request *r, struct policy_caller *caller)
{
    const struct str json = policy_caller_to_json(caller, &r->down->arena);
    if (json.len == 0)
        return false;
    policy_caller_unref(r->caller);
    r->caller = policy_caller_ref(caller);
    r->modules->x.caller = json;
    return true;
}

/* The requests around a nested one log and respond for it. Around a further next(), one may have
 * sent headers that borrow from its caller, so it keeps that. */
static bool give_to_all(struct proxy_request *r, struct policy_caller *caller)
{
    bool may_replace = true;
    for (; r != NULL; r = r->is_nested ? *r->outer : NULL) {
        if ((may_replace || r->caller == NULL) && !give(r, caller))
            return false;
        may_replace = may_replace && r->is_inner;
    }
    return true;
}

const char *module_caller_set(void *request, struct str module, struct str identity)
{
    struct proxy_request *r = request;
    if (r->caller != NULL && !r->caller->is_of_guard)
        return "the request already has a caller from auth: check ctx.caller() first";
    struct policy_caller *caller = policy_caller_from_module(module, identity);
    if (caller == NULL)
        return "the identity is invalid";
    caller->is_of_guard = true;
    const bool fits = give_to_all(r, caller);
    policy_caller_unref(caller);
    return fits ? NULL : "the request is out of memory";
}

bool module_caller_add_headers(struct proxy_request *r)
{
    return r->caller == NULL || !r->caller->is_of_guard || r->service_model->hide_dgate_headers ||
           proxy_headers_hide_client(r) ||
           policy_caller_set_headers(r->caller, &r->headers, &r->down->arena);
}
