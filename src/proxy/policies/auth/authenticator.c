#include "proxy/policies/auth/authenticator.h"

#include "core/credentials/password_verifier.h"
#include "proxy/policies/auth/auth_cache.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/downstream/proxy_limits.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_state.h"

enum proxy_action authenticator_admit(struct proxy_request *r, struct policy_caller *caller)
{
    r->caller = caller;
    if (!policy_caller_in_groups(caller, auth_state_config(r)->groups))
        return proxy_error_reject(r, PROXY_CODE_GROUP_REQUIRED, "caller is not in a required group",
                                  (struct str){0});
    return proxy_limits_caller(r);
}

enum proxy_action authenticator_reject_token(struct proxy_request *r, enum proxy_code code,
                                             const char *text, const char *error)
{
    struct proxy_failure f = {.code = code,
                              .message = text,
                              .challenge = str_of(auth_state_config(r)->challenge),
                              .skip_error_handler = true};
    if (auth_cache_take_failure(r))
        return proxy_state_reject_unreadable(r);
    if (error != NULL && !arena_printf(&r->down->arena, &f.challenge, "%s, error=\"%s\"",
                                       auth_state_config(r)->challenge, error))
        return proxy_error_out_of_memory(r);
    return proxy_error_fail(r, &f);
}

enum proxy_action authenticator_reject(struct proxy_request *r, enum proxy_code code,
                                       const char *text)
{
    return authenticator_reject_token(r, code, text, NULL);
}

struct password_verifier *authenticator_verifier(const struct proxy_request *r)
{
    struct auth_worker *w = auth_state_worker(r->proxy);
    if (w->passwords == NULL)
        w->passwords = password_verifier_create(r->proxy->loop);
    return w->passwords;
}
