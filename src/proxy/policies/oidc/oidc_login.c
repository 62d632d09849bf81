/* Requests:
 *   GET /page             302 to the provider, with the attempt cookie
 *   GET /_login?code=...  exchange the code, store the session, 302 to /page with its cookie
 *   GET /_login?to=/page  like /page, also for pages that need no login
 *
 * A callback without its attempt cookie, or with another state, gets 400 and causes no request to
 * the provider. No response redirects to a foreign host, other than the provider's and those in the
 * policy. */
#include "proxy/policies/oidc/oidc_login.h"

#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json.h"
#include "core/credentials/credential.h"
#include "proxy/policies/auth/jwks_source.h"
#include "proxy/policies/auth/oidc_discovery.h"
#include "proxy/policies/oidc/oidc_attempt.h"
#include "proxy/policies/oidc/oidc_cookie.h"
#include "proxy/policies/oidc/oidc_flow.h"
#include "proxy/policies/oidc/oidc_page.h"
#include "proxy/policies/oidc/oidc_response.h"
#include "proxy/policies/oidc/oidc_session.h"
#include "proxy/policies/oidc/oidc_target.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_error.h"

enum { URL_MAX = 16 * 1024 };

static const struct str no_detail;

static enum proxy_action find_provider(struct proxy_request *r)
{
    if (oidc_flow_awaits_provider(r))
        return PROXY_SUSPEND;
    return oidc_discovery_has_login(oidc_flow_of(r)->provider)
               ? PROXY_NEXT
               : proxy_error_reject(r, PROXY_CODE_IDENTITY_PROVIDER_UNAVAILABLE,
                                    "identity provider unavailable", no_detail);
}

/* --- authorization request --- */

static bool write_authorization_url(struct proxy_request *r, struct str *ret)
{
    const struct oidc_flow *l = oidc_flow_of(r);
    const struct str url = json_text_member(l->provider, "authorization_endpoint");
    struct str callback;
    struct buf b;
    buf_init(&b, URL_MAX);
    const bool fits = oidc_response_own_url(r, l->policy->callback, &callback) &&
                      buf_add(&b, url) &&
                      buf_add(&b, str_index(url, '?', 0) < url.len ? STR("&") : STR("?")) &&
                      oidc_config_write_auth_query(l->policy, &l->attempt, callback, &b) &&
                      (!l->asks_consent || buf_add(&b, STR("&prompt=consent"))) &&
                      arena_copy(&r->down->arena, buf_str(&b), ret);
    buf_finish(&b);
    return fits;
}

static enum proxy_action redirect_to_provider(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    char secret[CREDENTIAL_KEY_SIZE];
    struct oidc_response a = {0};
    struct str url = no_detail;
    const enum proxy_action action = find_provider(r);
    if (action != PROXY_NEXT)
        return action;
    credential_generate(secret);
    l->secret = str_of(secret);
    oidc_config_derive(l->policy, l->secret, &l->attempt);
    const bool fits = oidc_attempt_add(r, &a) && write_authorization_url(r, &url);
    l->secret = no_detail;
    if (!fits)
        return proxy_error_out_of_memory(r);
    return l->policy->keeps_fragment && !str_eq(r->path, l->policy->callback)
               ? oidc_response_redirect_by_page(r, &a, url, oidc_page_write_departure)
               : oidc_response_redirect(r, &a, url);
}

enum proxy_action oidc_login_redirect(struct proxy_request *r)
{
    if (oidc_flow_of(r) == NULL) {
        if (oidc_flow_begin(r, redirect_to_provider) != PROXY_NEXT)
            return PROXY_JUMP;
        oidc_flow_of(r)->target = oidc_target_of_page(r->down->request->target, &r->down->arena);
    }
    return oidc_flow_of(r)->run(r);
}

/* --- authorization response --- */

/* The new cookie replaces the browser's previous one, whose session no logout could end. */
static void end_previous_session(struct proxy_request *r)
{
    struct oidc_session s;
    struct str secret;
    if (!oidc_cookie_find(r, oidc_flow_of(r)->policy, &s, &secret))
        return;
    oidc_session_finish(&s);
    oidc_cookie_release(oidc_cookie_write(r, secret, NULL));
}

static enum proxy_action complete_login(struct proxy_request *r)
{
    const struct oidc_flow *l = oidc_flow_of(r);
    const bool secure = client_ip_secure(r);
    char session[OIDC_CONFIG_NAME_SIZE];
    struct oidc_response a = {0};
    if (!oidc_response_set_cookie(r, &a, oidc_config_session_name(l->policy, secure, session),
                                  &l->secret, l->policy->session_ms / MS_PER_S) ||
        !oidc_attempt_delete(r, &a))
        return proxy_error_out_of_memory(r);
    end_previous_session(r);
    return l->keeps_fragment
               ? oidc_response_redirect_by_page(r, &a, l->target, oidc_page_write_return)
               : oidc_response_redirect(r, &a, l->target);
}

/* Always creates a new session with a new secret, which prevents session fixation. */
static enum proxy_action create_session(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    struct oidc_session s;
    char secret[CREDENTIAL_KEY_SIZE];
    credential_generate(secret);
    if (!arena_copy(&r->down->arena, str_of(secret), &l->secret))
        return proxy_error_out_of_memory(r);
    const struct oidc_session_tokens tokens = {l->claims.tokens, l->keeps_refresh_token,
                                               l->keeps_access_token};
    if (l->keeps_refresh_token && json_object_get(tokens.response, "refresh_token") == NULL &&
        log_limit_allows(&oidc_state_config(r)->refresh_log)) {
        log_warn("proxy",
                 "login at %.*s in namespace %s: %s without a refresh token; the provider may need "
                 "the scope offline_access, or authParams such as access_type: offline",
                 STR_ARG(jwks_source_shown_issuer(l->policy->rules.issuer)), l->policy->ns,
                 l->keeps_access_token
                     ? "sessions with login.accessTokenHeader end with their access token"
                     : "login.refresh has no effect");
    }
    oidc_session_init(&s, l->policy, json_incref(l->claims.claims), &tokens, now_wall_ms());
    l->change = oidc_cookie_write(r, l->secret, &s);
    oidc_session_finish(&s);
    return PROXY_SUSPEND;
}

/* Some providers ignore offline_access without prompt=consent. Entra ID would then ask at every
 * login, so only a login that got no refresh token is repeated with it, once. */
static enum proxy_action use_tokens(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    const json_t *tokens = l->claims.tokens;
    if (l->keeps_access_token && json_string_length(json_object_get(tokens, "access_token")) == 0) {
        return proxy_error_reject(r, PROXY_CODE_IDENTITY_PROVIDER_UNAVAILABLE,
                                  "the identity provider sent no access token", no_detail);
    }
    if (!l->keeps_refresh_token || json_object_get(tokens, "refresh_token") != NULL ||
        l->asks_consent || !oidc_config_may_need_consent(l->policy))
        return create_session(r);
    l->asks_consent = true;
    l->run = redirect_to_provider;
    return redirect_to_provider(r);
}

static enum proxy_action redeem_code(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    if (l->change != NULL && !l->change->done)
        return PROXY_SUSPEND;
    if (l->change != NULL) {
        return l->change->failed ? proxy_error_reject(r, PROXY_CODE_SESSION_STORE_FAILED,
                                                      "cannot store the session", no_detail)
                                 : complete_login(r);
    }
    const enum proxy_action action = oidc_callback_run(r, &l->claims);
    return action == PROXY_NEXT ? use_tokens(r) : action;
}

/* Handles the callback of an attempt that has expired or belongs to another browser. */
static enum proxy_action reject_unknown_attempt(struct proxy_request *r)
{
    struct oidc_response a = {0};
    bool is_due = false; /* the next page load refreshes the session */
    struct policy_caller *caller = oidc_cookie_caller(r, &is_due);
    const bool has_session = caller != NULL || is_due;
    policy_caller_unref(caller);
    if (has_session)
        return oidc_response_redirect(r, &a, STR("/"));
    return proxy_error_reject(
        r, PROXY_CODE_LOGIN_EXPIRED,
        "login expired or was started in another browser: open the page again", no_detail);
}

static enum proxy_action report_denial(struct proxy_request *r, struct str error)
{
    struct str detail = {0};
    const char *text = "identity provider denied the login";
    const struct str description = oidc_flow_parameter(r, STR("error_description"));
    if (!arena_printf(&r->down->arena, &detail, "%s: %.*s %.*s", text, STR_ARG(error),
                      STR_ARG(description)))
        detail.len = 0;
    return proxy_error_reject(r, PROXY_CODE_LOGIN_DENIED, text, detail);
}

/* Returns the reason to reject the authorization response, or NULL. See RFC 9207 section 2.4, and
 * RFC 6749 section 3.1 for repeated parameters. */
static const char *check_response(const struct proxy_request *r)
{
    const struct oidc_flow *l = oidc_flow_of(r);
    const size_t issuers = oidc_flow_count_parameter(r, STR("iss"));
    if (issuers > 1 || oidc_flow_count_parameter(r, STR("code")) > 1 ||
        oidc_flow_count_parameter(r, STR("state")) > 1)
        return "the authorization response repeats a parameter";
    if (issuers == 1 && !str_eq(oidc_flow_parameter(r, STR("iss")), l->policy->rules.issuer))
        return "the authorization response is from another issuer";
    return NULL;
}

/* RFC 9700 section 4.4.2: without iss, only distinct redirect URIs prevent a mix-up attack. */
static void warn_of_mix_up(const struct proxy_request *r)
{
    struct oidc_config *l = oidc_state_config(r);
    if (oidc_flow_of(r)->shares_callback && !oidc_discovery_sends_iss(oidc_flow_of(r)->provider) &&
        log_limit_allows(&l->mix_up_log)) {
        log_warn("proxy",
                 "login at %.*s in namespace %s is open to mix-up attacks: the provider does not "
                 "support RFC 9207 and shares %.*s with another issuer; set login.callback",
                 STR_ARG(jwks_source_shown_issuer(l->rules.issuer)), l->ns, STR_ARG(l->callback));
    }
}

/* The state is valid. An error response ends the login with or without iss. */
static enum proxy_action handle_authorization_response(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    const enum proxy_action action = find_provider(r);
    if (action != PROXY_NEXT)
        return action;
    const char *why = check_response(r);
    const struct str error = oidc_flow_parameter(r, STR("error"));
    if (why != NULL)
        return proxy_error_reject(r, PROXY_CODE_LOGIN_RESPONSE_INVALID, why, no_detail);
    if (error.len > 0)
        return report_denial(r, error);
    if (oidc_discovery_sends_iss(l->provider) && oidc_flow_count_parameter(r, STR("iss")) == 0)
        return proxy_error_reject(r, PROXY_CODE_LOGIN_RESPONSE_INVALID,
                                  "the authorization response has no iss parameter", no_detail);
    if (!oidc_cookie_take_slot(r, l->policy, &l->slot))
        return proxy_error_reject(r, PROXY_CODE_AUTH_BUSY, "too many logins are in progress",
                                  no_detail);
    warn_of_mix_up(r);
    l->claims.provider = l->provider;
    l->run = redeem_code;
    return redeem_code(r);
}

enum proxy_action oidc_login_callback(struct proxy_request *r)
{
    struct oidc_flow *l = oidc_flow_of(r);
    const struct str code = oidc_flow_parameter(r, STR("code"));
    const struct str error = oidc_flow_parameter(r, STR("error"));
    const struct str state = oidc_flow_parameter(r, STR("state"));
    struct oidc_attempt cookie;
    if (!str_eq(r->down->request->method, STR("GET")))
        return proxy_error_reject(r, PROXY_CODE_METHOD_NOT_ALLOWED,
                                  "login callback accepts only GET", no_detail);
    if (code.len == 0 && error.len == 0) {
        l->target = oidc_target_of_parameter(oidc_flow_parameter(r, STR("to")), &r->down->arena);
        l->run = redirect_to_provider;
        return redirect_to_provider(r);
    }
    if (!oidc_attempt_read(r, state, &cookie))
        return reject_unknown_attempt(r);
    l->secret = cookie.secret;
    oidc_config_derive(l->policy, l->secret, &l->attempt);
    if (!str_eq(state, str_of(l->attempt.state)))
        return reject_unknown_attempt(r);
    l->asks_consent = cookie.asks_consent;
    l->packed_target = cookie.packed_target;
    l->target = oidc_target_unpack(l->packed_target, &r->down->request->headers, &r->down->arena);
    l->claims.login = l->policy;
    l->claims.attempt = &l->attempt;
    l->claims.code = code;
    if (!oidc_response_own_url(r, l->policy->callback, &l->claims.callback_url))
        return proxy_error_out_of_memory(r);
    l->run = handle_authorization_response;
    return handle_authorization_response(r);
}
