/* Module authentication: the export authenticate of a module identifies the caller. */
#include "catalog/catalog_handler.h"
#include "policies/auth/auth_state.h"
#include "policies/auth/authenticator.h"
#include "policy/policy_caller.h"
#include "proxy/downstream/proxy_limits.h"
#include "proxy/forward/proxy_headers.h"
#include "proxy/modules/module_handler.h"
#include "proxy/proxy_error.h"

/* The module sees the headers as a requestModifier would, so it cannot trust a forged one. */
static enum proxy_action call(struct proxy_request *r, struct module_handler *h)
{
    enum proxy_action action = module_handler_link(h, r, auth_state_config(r)->module);
    if (action == PROXY_NEXT)
        action = proxy_headers_prepare(r);
    if (action != PROXY_NEXT)
        return action;
    if (!module_handler_begin(h, &r->headers))
        return proxy_error_out_of_memory(r);
    module_handler_call(h, STR(""));
    return PROXY_NEXT;
}

/* A credential that the module does not know is invalid, so it does not pass as anonymous. */
static enum proxy_action without_caller(struct proxy_request *r,
                                        const struct auth_config_credential *credential)
{
    if (credential->kind != AUTH_CONFIG_NONE)
        return authenticator_reject(r, PROXY_CODE_CREDENTIAL_MALFORMED, "malformed credential");
    return auth_state_config(r)->is_optional
               ? proxy_limits_caller(r)
               : authenticator_reject(r, PROXY_CODE_CREDENTIAL_REQUIRED, "credential required");
}

static enum proxy_action authenticate(struct proxy_request *r,
                                      const struct auth_config_credential *credential, void *state)
{
    const struct auth_config *a = auth_state_config(r);
    struct module_handler *h = state;
    enum proxy_action action = h->run == NULL ? call(r, h) : PROXY_NEXT;
    if (action == PROXY_NEXT)
        action = module_handler_await(h, str_of(a->challenge));
    if (action != PROXY_NEXT)
        return action;
    const bool is_anonymous = str_eq(h->outcome.text, STR("null"));
    struct policy_caller *caller =
        is_anonymous ? NULL : policy_caller_from_module(a->module->module, h->outcome.text);
    if (caller == NULL && !is_anonymous)
        return module_handler_fail(h, STR("authenticate returned an invalid identity"));
    module_handler_finish(h);
    return caller != NULL ? authenticator_admit(r, caller) : without_caller(r, credential);
}

static void finish(void *state)
{
    module_handler_finish(state);
}

const struct authenticator module_auth_authenticator = {
    .state_size = sizeof(struct module_handler),
    .authenticate = authenticate,
    .finish = finish,
};
