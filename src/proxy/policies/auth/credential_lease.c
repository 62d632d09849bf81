#include "proxy/policies/auth/credential_lease.h"

#include "core/base/now.h"
#include "core/codec/json/json_view.h"
#include "core/credentials/credential.h"
#include "proxy/policies/auth/auth_cache.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policy_api/policy_caller.h"

static bool has_same(const struct policy_caller *c, struct str data, struct str member)
{
    return str_eq(json_view_find(c->claims, member), json_view_find(data, member));
}

/* An API key needs no comparison, because its hash is its ID. */
static bool is_replaced(const struct proxy_request *r, struct str data)
{
    const struct policy_caller *c = r->caller;
    if (str_starts(c->id, STR(CREDENTIAL_USER)))
        return !json_view_equals(json_view_find(data, STR("password")), r->caller_lease.proof);
    return str_starts(c->id, STR(CREDENTIAL_JWT)) &&
           !(has_same(c, data, STR("algorithm")) && has_same(c, data, STR("secret")) &&
             has_same(c, data, STR("publicKey")));
}

const char *credential_lease_check(struct proxy_request *r)
{
    struct caller_lease *lease = &r->caller_lease;
    const struct str id = r->caller->id;
    const int64_t now_ms = now_wall_ms();
    if (caller_lease_is_current(lease, auth_cache_credential_revision(r, id)) &&
        lease->expires_ms > now_ms)
        return NULL;
    const struct str data = auth_cache_credential(r, id);
    if (data.len == 0)
        return auth_cache_take_failure(r) ? "the credential cannot be read"
                                          : "the credential was revoked";
    if (is_replaced(r, data))
        return "the credential was replaced";
    struct policy_caller *c =
        policy_caller_from_credential(r->caller->by, id, data, STR(""), now_ms);
    if (c == NULL)
        return "the credential has expired";
    const bool is_member = policy_caller_in_groups(c, auth_state_config(r)->groups);
    lease->expires_ms = c->expires_ms;
    policy_caller_unref(c);
    return is_member ? NULL : "the caller is no longer in a required group";
}
