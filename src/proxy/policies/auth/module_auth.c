/* Module authentication: the export authenticate of a module identifies the caller. */
#include "proxy/catalog/catalog_handler.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policies/auth/authenticator.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/downstream/proxy_limits.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/modules/base/handler_cache.h"
#include "proxy/request/modules/steps/module_handler.h"
#include "proxy/request/proxy_error.h"

/* The key has the credential headers as the module sees them. Without one, nothing is cached. It
 * always has Authorization, which a module may read although credentialHeaders omits it. */
static struct handler_cache_key key_of(const struct proxy_request *r, uint64_t identity,
                                       struct str parts[HANDLER_CACHE_PARTS_MAX])
{
    const struct auth_config *a = auth_state_config(r);
    size_t count = 0;
    bool has_value = false;
    for (uint32_t i = 0; i < r->headers.n; i++) {
        const struct http_header *f = &r->headers.v[i];
        const bool is_declared = auth_config_is_module_header(a, f->name);
        if (!is_declared && f->id != HTTP_HEADER_AUTHORIZATION)
            continue;
        if (count == HANDLER_CACHE_PARTS_MAX)
            return (struct handler_cache_key){0};
        parts[count++] = f->name;
        parts[count++] = f->value;
        has_value = has_value || (is_declared && f->value.len > 0);
    }
    return (struct handler_cache_key){has_value ? identity : 0, parts, count};
}

static struct policy_caller *find_caller(const struct proxy_request *r)
{
    struct str parts[HANDLER_CACHE_PARTS_MAX] __attribute__((uninitialized));
    const struct handler_cache_key key = key_of(r, auth_state_config(r)->module->identity, parts);
    const struct handler_cache_result *found = handler_cache_find(r, &key);
    return found != NULL ? policy_caller_ref(found->caller) : NULL;
}

static void keep_caller(const struct module_handler *h, struct policy_caller *caller,
                        int64_t until_ms)
{
    struct str parts[HANDLER_CACHE_PARTS_MAX];
    const struct handler_cache_key key = key_of(h->request, h->identity, parts);
    handler_cache_put(h->request, &key, &(struct handler_cache_result){.caller = caller},
                      h->revision, until_ms);
}

static enum proxy_action call(struct proxy_request *r, struct module_handler *h)
{
    const enum proxy_action action = module_handler_link(h, r, auth_state_config(r)->module);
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

static enum proxy_action ask(struct proxy_request *r,
                             const struct auth_config_credential *credential,
                             struct module_handler *h)
{
    const struct auth_config *a = auth_state_config(r);
    enum proxy_action action = h->run == NULL ? call(r, h) : PROXY_NEXT;
    if (action == PROXY_NEXT)
        action = module_handler_await(h, str_of(a->challenge));
    if (action != PROXY_NEXT)
        return action;
    struct str identity = h->outcome.text;
    const int64_t until_ms = module_handler_next_time(&identity);
    const bool is_anonymous = str_eq(identity, STR("null"));
    struct policy_caller *caller =
        is_anonymous ? NULL : policy_caller_from_module(a->module->module, identity);
    if (caller == NULL && !is_anonymous)
        return module_handler_fail(h, STR("authenticate returned an invalid identity"));
    if (caller != NULL && until_ms > 0)
        keep_caller(h, caller, until_ms);
    module_handler_finish(h);
    return caller != NULL ? authenticator_admit(r, caller) : without_caller(r, credential);
}

/* The module sees the headers as a requestModifier would, so it cannot trust a forged one. */
static enum proxy_action authenticate(struct proxy_request *r,
                                      const struct auth_config_credential *credential, void *state)
{
    struct module_handler *h = state;
    if (h->request != NULL)
        return ask(r, credential, h);
    const enum proxy_action action = proxy_headers_prepare(r);
    if (action != PROXY_NEXT)
        return action;
    struct policy_caller *caller = find_caller(r);
    return caller != NULL ? authenticator_admit(r, caller) : ask(r, credential, h);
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
