/* OIDC policy (auth.login): authenticates requests by their session cookie, as the auth policy's
 * fallback authenticator. It also serves the callback and logout paths (oidc_login.c).
 */
#include <assert.h>
#include <stdlib.h>

#include "config/model/policies/policies.h"
#include "core/base/mem.h"
#include "core/codec/http/cookie.h"
#include "proxy/policies/auth/auth_cache.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policies/auth/authenticator.h"
#include "proxy/policies/auth/browser_request.h"
#include "proxy/policies/auth/chosen_caller.h"
#include "proxy/policies/auth/jwks_cache.h"
#include "proxy/policies/oidc/oidc_config.h"
#include "proxy/policies/oidc/oidc_cookie.h"
#include "proxy/policies/oidc/oidc_endpoint.h"
#include "proxy/policies/oidc/oidc_flow.h"
#include "proxy/policies/oidc/oidc_login.h"
#include "proxy/policies/oidc/oidc_state.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/header_names.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/downstream/proxy_limits.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/request/proxy_state.h"

/* The authenticator's state. */
struct session_check {
    struct jwks_cache_waiter waiter; /* linked while the provider's metadata is fetched */
    bool has_waited;
    struct oidc_cookie_change *refresh; /* the token refresh; NULL: none was due */
    uint64_t deadline_ms;               /* end of the wait for the provider; 0: it has not begun */
};

/* Returns true if the request may go on waiting for something that began at began_ms. */
static bool waits_since(struct proxy_request *r, struct session_check *s, uint64_t began_ms)
{
    const uint64_t now_ms = loop_now_ms(r->proxy->loop);
    if (s->deadline_ms == 0 || began_ms + OIDC_CONFIG_WAIT_MS < s->deadline_ms)
        s->deadline_ms = began_ms + OIDC_CONFIG_WAIT_MS;
    if (now_ms >= s->deadline_ms)
        return false;
    proxy_request_timer_set(r, s->deadline_ms - now_ms);
    return true;
}

/* Starts a token refresh. Returns true if the request has to wait. The refresh goes on without it
 * after the deadline. */
static bool refresh_session(struct proxy_request *r, struct session_check *s)
{
    json_t *provider = NULL;
    switch (jwks_cache_provider_metadata(r, oidc_state_config(r)->source, s->has_waited, &s->waiter,
                                         &provider)) {
    case JWKS_CACHE_WAIT:
        return waits_since(r, s, loop_now_ms(r->proxy->loop));
    case JWKS_CACHE_OK:
        s->refresh = oidc_cookie_refresh(r, provider);
        json_decref(provider);
        return waits_since(r, s, s->refresh->began_ms);
    case JWKS_CACHE_INVALID:
    case JWKS_CACHE_UNAVAILABLE:
    default:
        return false;
    }
}

/* Policies share sessions, so each checks the email domain for itself. */
static enum proxy_action admit(struct proxy_request *r, struct policy_caller *caller)
{
    if (oidc_config_allows_email(oidc_state_config(r), caller->session_claims,
                                 auth_state_config(r)->allows_unverified_email))
        return authenticator_admit(r, caller);
    r->caller = caller; /* for the access log */
    return proxy_error_reject(r, PROXY_CODE_EMAIL_DOMAIN_NOT_ALLOWED,
                              "user has no verified email address in an allowed domain",
                              (struct str){0});
}

/* Admits requests with a session. Other page loads are redirected to the login; scripts could not
 * follow, so they get 401. */
static enum proxy_action check_session(struct proxy_request *r, struct session_check *s)
{
    const struct auth_config *a = auth_state_config(r);
    bool is_due = false;
    if (proxy_state_is_missing(r, oidc_state_config(r)->ns))
        return proxy_state_reject(r);
    struct policy_caller *caller = oidc_cookie_caller(r, s->refresh == NULL ? &is_due : NULL);
    if (is_due && refresh_session(r, s))
        return PROXY_SUSPEND;
    if (s->deadline_ms > 0)
        proxy_request_timer_clear(r);
    if (is_due)
        caller = oidc_cookie_caller(r, NULL);
    if (caller == NULL && auth_cache_take_failure(r))
        return proxy_state_reject_unreadable(r);
    if (caller != NULL)
        caller_lease_begin(&r->proxy->caller_leases, &r->caller_lease, oidc_cookie_check_lease);
    else if (chosen_caller_exists(r))
        caller = chosen_caller_create(r, STR("login"));
    if (caller != NULL)
        return admit(r, caller);
    if (a->is_optional)
        return proxy_limits_caller(r);
    return browser_request_is_navigation(r->down->request)
               ? oidc_login_redirect(r)
               : authenticator_reject(r, PROXY_CODE_CREDENTIAL_REQUIRED,
                                      "credential or login session required");
}

static enum proxy_action authenticate(struct proxy_request *r,
                                      const struct auth_config_credential *credential, void *state)
{
    struct session_check *s = state;
    (void)credential;
    if (proxy_policy_state(r, POLICY_ID_OIDC) != NULL) /* the redirect to the provider has begun */
        return oidc_login_redirect(r);
    if (!r->timer_fired &&
        ((s->refresh != NULL && !s->refresh->done) || ilist_linked(&s->waiter.node)))
        return PROXY_SUSPEND;
    ilist_remove(&s->waiter.node);
    const enum proxy_action action = check_session(r, s);
    s->has_waited = true;          /* on the second call, do not wait for the metadata again */
    if (action != PROXY_SUSPEND) { /* a late result must not wake a later step */
        ilist_remove(&s->waiter.node);
        oidc_cookie_release(s->refresh);
        s->refresh = NULL;
    }
    return action;
}

static void finish_check(void *state)
{
    struct session_check *s = state;
    oidc_cookie_release(s->refresh);
    ilist_remove(&s->waiter.node);
}

static const struct authenticator session_authenticator = {
    .state_size = sizeof(struct session_check),
    .authenticate = authenticate,
    .finish = finish_check,
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct oidc_config *c = oidc_config_create(section, scope->ns_name);
    /* Scripts cannot follow the redirect to the provider, so the challenge names the login path. */
    char *challenge = mem_printf("Login realm=\"dgate\", uri=\"%.*s\"", STR_ARG(c->callback));
    static_assert(POLICY_ID_AUTH < POLICY_ID_OIDC, "the auth config must exist already");
    auth_config_set_fallback(scope->policy->configs[POLICY_ID_AUTH], &session_authenticator,
                             str_of(challenge));
    free(challenge);
    return c;
}

static void destroy(void *config)
{
    oidc_config_destroy(config);
}

static bool is_authorization(struct str name)
{
    return str_eq_nocase(name, STR("Authorization"));
}

/* Sends the session's access token upstream. A client's own Authorization passes without one. */
static enum proxy_action set_access_token(struct proxy_request *r, const void *config)
{
    const struct oidc_config *l = config;
    const struct str name = l->access_token_header;
    struct str value = json_text_str(r->caller != NULL ? r->caller->access_token : NULL);
    if (value.len > 0 || !is_authorization(name))
        header_names_remove(&r->headers, name);
    if (value.len == 0 || !http_head_is_value(value))
        return PROXY_NEXT;
    struct buf b;
    buf_init(&b, value.len + sizeof("Bearer "));
    const bool fits = (!is_authorization(name) || buf_add(&b, STR("Bearer "))) &&
                      buf_add(&b, value) && arena_copy(&r->down->arena, buf_str(&b), &value) &&
                      http_head_add(&r->headers, &r->down->arena, name, value);
    buf_finish(&b);
    return fits ? PROXY_NEXT : proxy_error_out_of_memory(r);
}

/* The gateway's cookies are credentials, so the upstream does not get them. */
static bool strip_cookies(const struct proxy_request *r, struct http_headers *fields)
{
    struct arena *a = &r->down->arena;
    return cookie_remove(fields, a, STR(OIDC_CONFIG_COOKIE_HOST OIDC_CONFIG_COOKIE)) &&
           cookie_remove(fields, a, STR(OIDC_CONFIG_COOKIE));
}

static bool owns_header(const void *config, struct str name)
{
    const struct oidc_config *l = config;
    return !is_authorization(name) && header_names_equivalent(l->access_token_header, name);
}

static enum policy_credential credential_at(const void *config, struct str name, bool is_query)
{
    const struct oidc_config *l = config;
    return !is_query && header_names_equivalent(l->access_token_header, name)
               ? POLICY_CREDENTIAL_WHOLE
               : POLICY_CREDENTIAL_NONE;
}

static bool uses(const void *config, enum policy_hook hook)
{
    const struct oidc_config *l = config;
    return l->access_token_header.len > 0 ||
           (hook != POLICY_AUTH_HEADERS && hook != POLICY_OWNS_HEADER);
}

const struct policy_type oidc_policy = {
    .section = "auth.login",
    .create = create,
    .destroy = destroy,
    .worker_create = oidc_cookie_worker_create,
    .worker_destroy = oidc_cookie_worker_destroy,
    .finish = oidc_flow_finish,
    .uses = uses,
    .phases[POLICY_AUTH_HEADERS] = set_access_token,
    .response_headers = oidc_flow_response_headers,
    .owns_header = owns_header,
    .credential = credential_at,
    .reserved_paths = oidc_config_paths,
    .before_route = oidc_endpoint_serve,
    .strip_headers = strip_cookies,
};
