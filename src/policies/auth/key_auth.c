/* API key authentication: a key costs one hash and one lookup. */
#include "auth/credential.h"
#include "base/now.h"
#include "policies/auth/auth_cache.h"
#include "policies/auth/authenticator.h"
#include "policy/policy_caller.h"

static enum proxy_action check_key(struct proxy_request *r, struct str key)
{
    char id_buf[CREDENTIAL_ID_SIZE];
    struct buf document = {0};
    const struct str id = credential_id(key, id_buf);
    struct policy_caller *caller = NULL;
    if (authenticator_read_document(r, id, &document))
        caller = policy_caller_from_document(STR("key"), id, buf_str(&document), now_wall_ms());
    buf_finish(&document);
    if (caller == NULL)
        return authenticator_reject(r, PROXY_CODE_KEY_INVALID, "invalid API key");
    auth_cache_put(r, AUTH_CONFIG_KEY, key, caller, caller->expires_ms);
    return authenticator_admit(r, caller);
}

static enum proxy_action authenticate(struct proxy_request *r,
                                      const struct auth_config_credential *credential, void *state)
{
    struct policy_caller *cached = auth_cache_get(r, AUTH_CONFIG_KEY, credential->text);
    (void)state;
    return cached != NULL ? authenticator_admit(r, cached) : check_key(r, credential->text);
}

const struct authenticator key_auth_authenticator = {
    .authenticate = authenticate,
};
