/* Requests:
 *   GET /page             302 to the provider, with the attempt cookie
 *   GET /_login?code=...  exchange the code, store the session, 302 to /page with its cookie
 *   GET /_login?to=/page  like /page, also for pages that need no login
 *   GET /_logout          delete the session, 302 to the provider's logout
 *
 * A callback without its attempt cookie, or with another state, gets 400 and causes no request to
 * the provider. No response redirects to a foreign host, other than the provider's and those in the
 * policy. */
#include "policies/oidc/oidc_login.h"

#include "auth/credential.h"
#include "base/log.h"
#include "base/now.h"
#include "base/time_units.h"
#include "catalog/catalog.h"
#include "codec/base64.h"
#include "codec/http/cookie.h"
#include "codec/json/json.h"
#include "codec/url.h"
#include "policies/auth/auth_config.h"
#include "policies/auth/browser_request.h"
#include "policies/auth/jwks_cache.h"
#include "policies/auth/oidc_discovery.h"
#include "policies/oidc/oidc_callback.h"
#include "policies/oidc/oidc_config.h"
#include "policies/oidc/oidc_cookie.h"
#include "policies/oidc/oidc_logout.h"
#include "policies/oidc/oidc_page.h"
#include "policies/oidc/oidc_session.h"
#include "policies/oidc/oidc_state.h"
#include "policies/oidc/oidc_target.h"
#include "policy/policy_caller.h"
#include "proxy/client_ip.h"
#include "proxy/downstream/proxy_response.h"
#include "proxy/forward/proxy_headers.h"
#include "proxy/observe/proxy_series.h"
#include "proxy/proxy_error.h"

enum {
    ATTEMPT_S = 3600, /* time allowed for a login */
    ATTEMPTS_MAX = 8, /* attempt cookies per browser */
    URL_MAX = 16 * 1024,
    PARAMETER_MAX = 32 * 1024,
    PAGE_MAX = 256 * 1024,
    HEADERS_MAX = 5, /* more go to the arena */
};

#define CONSENT_MARK "!" /* precedes the packed target of an attempt with prompt=consent */

static const struct str no_detail;

struct oidc_login {
    enum proxy_action (*run)(struct proxy_request *r);
    const struct oidc_config *policy;
    struct str target;        /* where to redirect after the login */
    struct str packed_target; /* as the callback received it (oidc_target.h) */
    struct str secret;        /* of the attempt, or of the session */
    struct oidc_config_attempt attempt;
    json_t *provider;                /* provider metadata; NULL: not fetched yet */
    struct jwks_cache_waiter waiter; /* linked while the metadata is fetched */
    bool has_waited;
    bool is_provider_slow; /* the wait for the metadata timed out */
    bool asks_consent;     /* the attempt has prompt=consent */
    struct oidc_callback claims;
    struct oidc_cookie_change *change;
    struct str id_token;        /* of the session that ends */
    struct fair_pool_item slot; /* while the code is exchanged */
    bool keeps_refresh_token;   /* a policy that accepts this session has refresh */
    bool keeps_access_token;    /* or accessTokenHeader */
    bool keeps_fragment;        /* or keepFragment */
    bool shares_callback;       /* with a login at another issuer */
};

/* The request slot; NULL if the request is not part of a login or logout. */
static struct oidc_login *login_of(const struct proxy_request *r)
{
    return proxy_policy_state(r, POLICY_ID_OIDC);
}

/* --- responses --- */

/* Response headers under construction, with inline storage. */
struct response {
    struct http_header v[HEADERS_MAX];
    struct http_headers fields;
};

static bool add(struct proxy_request *r, struct response *a, struct str name, struct str value)
{
    if (a->fields.v == NULL)
        a->fields = (struct http_headers){.v = a->v, .cap = HEADERS_MAX};
    return http_head_add(&a->fields, &r->down->arena, name, value);
}

/* A NULL value deletes the cookie. */
static bool add_cookie(struct proxy_request *r, struct response *a, struct str name,
                       const struct str *value, uint64_t seconds)
{
    struct buf b;
    struct str text = {0};
    buf_init(&b, URL_MAX);
    const bool fits = buf_add(&b, name) && buf_add(&b, STR("=")) &&
                      (value == NULL || buf_add(&b, *value)) &&
                      buf_addf(&b, "; Path=/; Max-Age=%llu; HttpOnly; SameSite=Lax%s",
                               (unsigned long long)(value != NULL ? seconds : 0),
                               client_ip_secure(r) ? "; Secure" : "") &&
                      arena_copy(&r->down->arena, buf_str(&b), &text);
    buf_finish(&b);
    return fits && add(r, a, STR("Set-Cookie"), text);
}

/* Sends a 302 to location, or a 200 with text if location is empty. */
static enum proxy_action reply(struct proxy_request *r, struct response *a, struct str location,
                               struct str type, struct str text)
{
    struct http_headers fields;
    if (!add(r, a, STR("Cache-Control"), STR("no-store")) ||
        (location.len > 0 && !add(r, a, STR("Location"), location)) ||
        !proxy_headers_local_response(r, &a->fields, &fields))
        return proxy_error_out_of_memory(r);
    return proxy_response_send_local(r, location.len > 0 ? 302 : 200, &fields, type, text);
}

static enum proxy_action redirect(struct proxy_request *r, struct response *a, struct str location)
{
    return reply(r, a, location, no_detail, no_detail);
}

/* Like redirect(), with a page that write() makes (oidc_page.h). */
static enum proxy_action redirect_by_page(struct proxy_request *r, struct response *a,
                                          struct str location,
                                          bool (*write)(struct str location, struct buf *out))
{
    struct str text = no_detail;
    struct buf b;
    buf_init(&b, PAGE_MAX);
    const bool fits = write(location, &b) && arena_copy(&r->down->arena, buf_str(&b), &text);
    buf_finish(&b);
    return fits ? reply(r, a, no_detail, STR("text/html; charset=utf-8"), text)
                : proxy_error_out_of_memory(r);
}

/* Gets the provider metadata. Returns true if the request has to wait for it. */
static bool awaits_provider(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
    if (l->provider != NULL)
        return false;
    if (ilist_linked(&l->waiter.node))
        return true;
    const bool waits = jwks_cache_provider_metadata(r, l->policy->source, l->has_waited, &l->waiter,
                                                    &l->provider) == JWKS_CACHE_WAIT;
    l->has_waited = l->has_waited || waits;
    return waits;
}

/* The same, for at most OIDC_CONFIG_WAIT_MS. The fetch goes on after that. */
static bool briefly_awaits_provider(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
    const bool had_waited = l->has_waited;
    if (r->timer_fired && ilist_linked(&l->waiter.node)) {
        ilist_remove(&l->waiter.node);
        l->is_provider_slow = true;
    }
    const bool waits = awaits_provider(r);
    if (waits && !had_waited)
        proxy_request_timer_set(r, OIDC_CONFIG_WAIT_MS);
    else if (!waits && had_waited)
        proxy_request_timer_clear(r);
    return waits;
}

bool oidc_login_response_headers(const struct proxy_request *r, const void *config,
                                 struct http_headers *fields)
{
    const struct oidc_login *l = login_of(r);
    (void)config;
    return l == NULL || !l->is_provider_slow || l->provider != NULL ||
           str_eq(r->path, l->policy->logout) ||
           http_head_add(fields, &r->down->arena, STR("Refresh"), STR("2"));
}

static enum proxy_action check_provider(struct proxy_request *r)
{
    return oidc_discovery_has_login(login_of(r)->provider)
               ? PROXY_NEXT
               : proxy_error_reject(r, PROXY_CODE_IDENTITY_PROVIDER_UNAVAILABLE,
                                    "identity provider unavailable", no_detail);
}

/* Builds the URL of a path on the request's host. */
static bool write_own_url(struct proxy_request *r, struct str path, struct str *ret)
{
    return arena_printf(&r->down->arena, ret, "%s://%.*s%.*s",
                        client_ip_secure(r) ? "https" : "http", STR_ARG(client_ip_host(r)),
                        STR_ARG(path));
}

/* Reads an attempt's cookie: the secret, a dot, and the target in base64url. Returns false and
 * leaves *secret unchanged if it is malformed. */
static bool parse_attempt(struct str value, struct arena *memory, struct str *secret,
                          struct str *target)
{
    const size_t dot = str_index(value, '.', 0);
    struct buf b;
    buf_init(&b, URL_MAX);
    const bool read = dot < value.len && dot < CREDENTIAL_KEY_SIZE &&
                      base64_decode_url(&b, str_skip(value, dot + 1)) &&
                      arena_copy(memory, buf_str(&b), target);
    buf_finish(&b);
    if (read)
        *secret = str_slice(value, 0, dot);
    return read;
}

static struct str without_consent_mark(struct str target)
{
    return str_skip(target, str_starts(target, STR(CONSENT_MARK)) ? sizeof(CONSENT_MARK) - 1 : 0);
}

/* Returns the slots (oidc_target.h) of the browser's other attempts. */
static unsigned taken_slots(const struct proxy_request *r)
{
    const struct http_header *f = http_head_find(&r->down->request->headers, HTTP_HEADER_COOKIE);
    char own[OIDC_CONFIG_NAME_SIZE];
    const struct str own_name =
        oidc_config_attempt_name(str_of(login_of(r)->attempt.state), client_ip_secure(r), own);
    struct str rest = f != NULL ? f->value : no_detail;
    struct str name;
    struct str value;
    unsigned taken = 0;
    while (cookie_next(&rest, &name, &value)) {
        struct str secret;
        struct str target;
        if (oidc_config_is_attempt(name) && !str_eq(name, own_name) &&
            parse_attempt(value, &r->down->arena, &secret, &target))
            taken |= oidc_target_slots(without_consent_mark(target));
    }
    return taken;
}

static struct oidc_target_cookies target_cookies(const struct proxy_request *r,
                                                 struct http_headers *response)
{
    return (struct oidc_target_cookies){login_of(r)->policy->callback, client_ip_secure(r),
                                        ATTEMPT_S, response, taken_slots(r)};
}

/* --- authorization request --- */

/* Deletes the oldest attempt cookie at the limit. Browsers send cookies in order of creation. */
static bool limit_attempts(struct proxy_request *r, struct response *a)
{
    const struct http_header *f = http_head_find(&r->down->request->headers, HTTP_HEADER_COOKIE);
    struct str rest = f != NULL ? f->value : no_detail;
    struct str first = {0};
    struct str name;
    struct str value;
    size_t count = 0;
    while (cookie_next(&rest, &name, &value)) {
        if (oidc_config_is_attempt(name) && count++ == 0)
            first = name;
    }
    return count < ATTEMPTS_MAX || add_cookie(r, a, first, NULL, 0);
}

static bool add_attempt(struct proxy_request *r, struct response *a)
{
    const struct oidc_login *l = login_of(r);
    struct arena *memory = &r->down->arena;
    char name[OIDC_CONFIG_NAME_SIZE];
    struct http_headers parts = {0};
    const struct oidc_target_cookies cookies = target_cookies(r, &parts);
    struct str target = no_detail;
    struct buf value;
    buf_init(&value, URL_MAX);
    bool fits =
        oidc_target_pack(l->target, &cookies, memory, &target) &&
        (!l->asks_consent || arena_printf(memory, &target, CONSENT_MARK "%.*s", STR_ARG(target))) &&
        buf_add(&value, l->secret) && buf_add(&value, STR(".")) &&
        base64_encode_as(&value, target, BASE64_URL | BASE64_RAW);
    const struct str text = buf_str(&value);
    fits = fits && limit_attempts(r, a) &&
           add_cookie(r, a,
                      oidc_config_attempt_name(str_of(l->attempt.state), client_ip_secure(r), name),
                      &text, ATTEMPT_S);
    for (uint32_t i = 0; fits && i < parts.n; i++)
        fits = add(r, a, parts.v[i].name, parts.v[i].value);
    buf_finish(&value);
    return fits;
}

static bool write_authorization_url(struct proxy_request *r, struct str *ret)
{
    const struct oidc_login *l = login_of(r);
    const struct str url = json_text_str(json_object_get(l->provider, "authorization_endpoint"));
    struct str callback;
    struct buf b;
    buf_init(&b, URL_MAX);
    const bool fits = write_own_url(r, l->policy->callback, &callback) && buf_add(&b, url) &&
                      buf_add(&b, str_index(url, '?', 0) < url.len ? STR("&") : STR("?")) &&
                      oidc_config_write_auth_query(l->policy, &l->attempt, callback, &b) &&
                      (!l->asks_consent || buf_add(&b, STR("&prompt=consent"))) &&
                      arena_copy(&r->down->arena, buf_str(&b), ret);
    buf_finish(&b);
    return fits;
}

static enum proxy_action redirect_to_provider(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
    char secret[CREDENTIAL_KEY_SIZE];
    struct response a = {0};
    struct str url = no_detail;
    const enum proxy_action action = briefly_awaits_provider(r) ? PROXY_SUSPEND : check_provider(r);
    if (action != PROXY_NEXT)
        return action;
    credential_generate(secret);
    l->secret = str_of(secret);
    oidc_config_derive(l->policy, l->secret, &l->attempt);
    const bool fits = add_attempt(r, &a) && write_authorization_url(r, &url);
    l->secret = no_detail;
    if (!fits)
        return proxy_error_out_of_memory(r);
    return l->policy->keeps_fragment && !str_eq(r->path, l->policy->callback)
               ? redirect_by_page(r, &a, url, oidc_page_write_departure)
               : redirect(r, &a, url);
}

static enum proxy_action begin(struct proxy_request *r, const struct oidc_config *policy,
                               enum proxy_action (*run)(struct proxy_request *r))
{
    struct oidc_login *l = proxy_policy_state_create(r, POLICY_ID_OIDC, sizeof(*l));
    if (l == NULL)
        return proxy_error_out_of_memory(r);
    l->policy = policy;
    l->run = run;
    return PROXY_NEXT;
}

enum proxy_action oidc_login_redirect(struct proxy_request *r)
{
    if (login_of(r) == NULL) {
        if (begin(r, oidc_state_config(r), redirect_to_provider) != PROXY_NEXT)
            return PROXY_JUMP;
        login_of(r)->target = oidc_target_of_page(r->down->request->target, &r->down->arena);
    }
    return login_of(r)->run(r);
}

/* --- authorization response --- */

/* Takes the next value of the parameter from *rest. Returns false if there is none. */
static bool next_value(struct str *rest, struct str name, struct str *value)
{
    struct url_param param;
    while (url_next_param(rest, &param)) {
        if (param.has_value && str_eq(param.name, name)) {
            *value = param.value;
            return true;
        }
    }
    return false;
}

static size_t count_parameter(const struct proxy_request *r, struct str name)
{
    struct str rest = r->query;
    struct str value;
    size_t count = 0;
    while (next_value(&rest, name, &value))
        count++;
    return count;
}

/* Returns the decoded query parameter, or an empty string. */
static struct str parameter(const struct proxy_request *r, struct str name)
{
    struct str rest = r->query;
    struct str value;
    struct str found = {0};
    struct buf b;
    buf_init(&b, PARAMETER_MAX);
    if (!next_value(&rest, name, &value) || !url_decode(&b, value, true) ||
        !arena_copy(&r->down->arena, buf_str(&b), &found))
        found = no_detail;
    buf_finish(&b);
    return found;
}

static enum proxy_action complete_login(struct proxy_request *r)
{
    const struct oidc_login *l = login_of(r);
    const bool secure = client_ip_secure(r);
    char session[OIDC_CONFIG_NAME_SIZE];
    char attempt[OIDC_CONFIG_NAME_SIZE];
    struct response a = {0};
    const struct oidc_target_cookies cookies = target_cookies(r, &a.fields);
    if (!add_cookie(r, &a, oidc_config_session_name(l->policy, secure, session), &l->secret,
                    l->policy->session_ms / MS_PER_S) ||
        !add_cookie(r, &a, oidc_config_attempt_name(str_of(l->attempt.state), secure, attempt),
                    NULL, 0) ||
        !oidc_target_delete(l->packed_target, &cookies, &r->down->arena))
        return proxy_error_out_of_memory(r);
    return l->keeps_fragment ? redirect_by_page(r, &a, l->target, oidc_page_write_return)
                             : redirect(r, &a, l->target);
}

/* Always creates a new session with a new secret, which prevents session fixation. */
static enum proxy_action create_session(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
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
                 STR_ARG(l->policy->rules.issuer), l->policy->ns,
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
    struct oidc_login *l = login_of(r);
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
    struct oidc_login *l = login_of(r);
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
    struct response a = {0};
    bool is_due = false; /* the next page load refreshes the session */
    struct policy_caller *caller = oidc_cookie_caller(r, &is_due);
    const bool has_session = caller != NULL || is_due;
    policy_caller_unref(caller);
    if (has_session)
        return redirect(r, &a, STR("/"));
    return proxy_error_reject(
        r, PROXY_CODE_LOGIN_EXPIRED,
        "login expired or was started in another browser: open the page again", no_detail);
}

static enum proxy_action report_denial(struct proxy_request *r, struct str error)
{
    struct str detail = {0};
    const char *text = "identity provider denied the login";
    const struct str description = parameter(r, STR("error_description"));
    if (!arena_printf(&r->down->arena, &detail, "%s: %.*s %.*s", text, STR_ARG(error),
                      STR_ARG(description)))
        detail.len = 0;
    return proxy_error_reject(r, PROXY_CODE_LOGIN_DENIED, text, detail);
}

/* Like parse_attempt(), for the attempt with that state. Its cookie may be missing. */
static bool read_attempt(struct proxy_request *r, struct str state, struct str *secret,
                         struct str *target)
{
    char name[OIDC_CONFIG_NAME_SIZE];
    struct str value;
    return state.len > 0 &&
           cookie_find(&r->down->request->headers,
                       oidc_config_attempt_name(state, client_ip_secure(r), name), &value) &&
           parse_attempt(value, &r->down->arena, secret, target);
}

/* Returns the reason to reject the authorization response, or NULL. See RFC 9207 section 2.4, and
 * RFC 6749 section 3.1 for repeated parameters. */
static const char *check_response(const struct proxy_request *r)
{
    const struct oidc_login *l = login_of(r);
    const size_t issuers = count_parameter(r, STR("iss"));
    if (issuers > 1 || count_parameter(r, STR("code")) > 1 || count_parameter(r, STR("state")) > 1)
        return "the authorization response repeats a parameter";
    if (issuers == 1 && !str_eq(parameter(r, STR("iss")), l->policy->rules.issuer))
        return "the authorization response is from another issuer";
    return NULL;
}

/* RFC 9700 section 4.4.2: without iss, only distinct redirect URIs prevent a mix-up attack. */
static void warn_of_mix_up(const struct proxy_request *r)
{
    struct oidc_config *l = oidc_state_config(r);
    if (login_of(r)->shares_callback && !oidc_discovery_sends_iss(login_of(r)->provider) &&
        log_limit_allows(&l->mix_up_log)) {
        log_warn("proxy",
                 "login at %.*s in namespace %s is open to mix-up attacks: the provider does not "
                 "support RFC 9207 and shares %.*s with another issuer; set login.callback",
                 STR_ARG(l->rules.issuer), l->ns, STR_ARG(l->callback));
    }
}

/* The state is valid. An error response ends the login with or without iss. */
static enum proxy_action handle_authorization_response(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
    const enum proxy_action action = awaits_provider(r) ? PROXY_SUSPEND : check_provider(r);
    if (action != PROXY_NEXT)
        return action;
    const char *why = check_response(r);
    const struct str error = parameter(r, STR("error"));
    if (why != NULL)
        return proxy_error_reject(r, PROXY_CODE_LOGIN_RESPONSE_INVALID, why, no_detail);
    if (error.len > 0)
        return report_denial(r, error);
    if (oidc_discovery_sends_iss(l->provider) && count_parameter(r, STR("iss")) == 0)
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

static enum proxy_action begin_callback(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
    const struct str code = parameter(r, STR("code"));
    const struct str error = parameter(r, STR("error"));
    const struct str state = parameter(r, STR("state"));
    struct str target = {0};
    if (!str_eq(r->down->request->method, STR("GET")))
        return proxy_error_reject(r, PROXY_CODE_METHOD_NOT_ALLOWED,
                                  "login callback accepts only GET", no_detail);
    if (code.len == 0 && error.len == 0) {
        l->target = oidc_target_of_parameter(parameter(r, STR("to")), &r->down->arena);
        l->run = redirect_to_provider;
        return redirect_to_provider(r);
    }
    if (!read_attempt(r, state, &l->secret, &target))
        return reject_unknown_attempt(r);
    oidc_config_derive(l->policy, l->secret, &l->attempt);
    if (!str_eq(state, str_of(l->attempt.state)))
        return reject_unknown_attempt(r);
    l->asks_consent = str_starts(target, STR(CONSENT_MARK));
    l->packed_target = without_consent_mark(target);
    l->target = oidc_target_unpack(l->packed_target, &r->down->request->headers, &r->down->arena);
    l->claims.login = l->policy;
    l->claims.attempt = &l->attempt;
    l->claims.code = code;
    if (!write_own_url(r, l->policy->callback, &l->claims.callback_url))
        return proxy_error_out_of_memory(r);
    l->run = handle_authorization_response;
    return handle_authorization_response(r);
}

/* --- logout --- */

static enum proxy_action send_to_provider_logout(struct proxy_request *r, struct response *a,
                                                 struct str endpoint)
{
    const struct oidc_login *l = login_of(r);
    struct oidc_logout q = {endpoint, l->policy->rules.audience, l->id_token,
                            l->policy->post_logout_redirect};
    const bool is_form = oidc_logout_needs_form(&q);
    struct str text = no_detail;
    struct buf b;
    buf_init(&b, PAGE_MAX);
    const bool fits =
        (!str_starts(q.return_url, STR("/")) || write_own_url(r, q.return_url, &q.return_url)) &&
        (is_form ? oidc_logout_write_form(&q, &b) : oidc_logout_write_url(&q, &b)) &&
        arena_copy(&r->down->arena, buf_str(&b), &text);
    buf_finish(&b);
    if (!fits)
        return proxy_error_out_of_memory(r);
    return is_form ? reply(r, a, no_detail, STR("text/html; charset=utf-8"), text)
                   : redirect(r, a, text);
}

/* Only a page load can follow a redirect to another site. */
static enum proxy_action reply_to_logout(struct proxy_request *r, struct response *a)
{
    const struct oidc_login *l = login_of(r);
    const struct str endpoint = json_text_str(json_object_get(l->provider, "end_session_endpoint"));
    if (browser_request_is_navigation(r->down->request)) {
        if (l->policy->provider_logout_url.len > 0)
            return redirect(r, a, l->policy->provider_logout_url);
        if (endpoint.len > 0)
            return send_to_provider_logout(r, a, endpoint);
        if (l->policy->post_logout_redirect.len > 0)
            return redirect(r, a, l->policy->post_logout_redirect);
    }
    return reply(r, a, no_detail, STR("text/plain; charset=utf-8"), STR("You are logged out.\n"));
}

static enum proxy_action log_out(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
    char name[OIDC_CONFIG_NAME_SIZE];
    struct response a = {0};
    if (l->change != NULL && !l->change->done)
        return PROXY_SUSPEND;
    if (l->change != NULL && l->change->failed)
        return proxy_error_reject(r, PROXY_CODE_SESSION_STORE_FAILED, "cannot delete the session",
                                  no_detail);
    /* The session ends even if the metadata is unavailable. */
    if (l->policy->provider_logout_url.len == 0 && briefly_awaits_provider(r))
        return PROXY_SUSPEND;
    if (!add_cookie(r, &a, oidc_config_session_name(l->policy, client_ip_secure(r), name), NULL, 0))
        return proxy_error_out_of_memory(r);
    return reply_to_logout(r, &a);
}

static enum proxy_action begin_logout(struct proxy_request *r)
{
    struct oidc_login *l = login_of(r);
    struct oidc_session s;
    l->run = log_out;
    if (!oidc_cookie_find(r, l->policy, &s, &l->secret))
        return log_out(r);
    const bool fits = arena_copy(&r->down->arena, s.id_token, &l->id_token);
    oidc_session_finish(&s);
    if (!fits)
        return proxy_error_out_of_memory(r);
    l->change = oidc_cookie_write(r, l->secret, NULL);
    return PROXY_SUSPEND;
}

/* --- policy lookup --- */

/* Finds the policy for the path. If several share it, prefers the one that started the attempt or
 * owns the session. */
struct search {
    struct proxy_request *request;
    struct str state;
    struct str secret; /* of the attempt; empty: none */
    bool any;
};

static bool matches_search(void *user, const struct policy *p)
{
    const struct search *s = user;
    const struct proxy_request *r = s->request;
    const struct oidc_config *l = p->configs[POLICY_ID_OIDC];
    char name[OIDC_CONFIG_NAME_SIZE];
    struct oidc_config_attempt attempt;
    struct str value;
    if (l == NULL || (!str_eq(r->path, l->callback) && !str_eq(r->path, l->logout)))
        return false;
    if (s->any)
        return true;
    if (str_eq(r->path, l->logout))
        return cookie_find(&r->down->request->headers,
                           oidc_config_session_name(l, client_ip_secure(r), name), &value);
    oidc_config_derive(l, s->secret, &attempt);
    return str_eq(s->state, str_of(attempt.state));
}

static struct policy *find_policy(struct proxy_request *r)
{
    struct search s = {.request = r, .state = parameter(r, STR("state"))};
    struct str target;
    (void)!read_attempt(r, s.state, &s.secret, &target);
    struct policy *p = catalog_find_policy(r->ns, matches_search, &s);
    s.any = true;
    return p != NULL ? p : catalog_find_policy(r->ns, matches_search, &s);
}

/* Records whether another policy of the namespace refreshes this login's sessions or shares its
 * callback. Never ends the search. */
static bool inspect_other_policy(void *user, const struct policy *p)
{
    struct oidc_login *l = user;
    const struct oidc_config *other = p->configs[POLICY_ID_OIDC];
    if (other == NULL)
        return false;
    if (str_eq(str_of(other->id), str_of(l->policy->id))) {
        l->keeps_fragment = l->keeps_fragment || other->keeps_fragment;
        l->keeps_access_token = l->keeps_access_token || other->access_token_header.len > 0;
        l->keeps_refresh_token =
            l->keeps_refresh_token || other->refresh_ms > 0 || l->keeps_access_token;
    }
    if (str_eq(other->callback, l->policy->callback) &&
        !str_eq(other->rules.issuer, l->policy->rules.issuer))
        l->shares_callback = true;
    return false;
}

enum proxy_action oidc_login_serve(struct proxy_request *r)
{
    if (login_of(r) != NULL)
        return login_of(r)->run(r);
    struct policy *p =
        catalog_reserved_has(&r->ns->reserved, POLICY_ID_OIDC, r->path) ? find_policy(r) : NULL;
    if (p == NULL)
        return PROXY_NEXT;
    r->policy = policy_ref(p);
    proxy_series_enter(r);
    struct catalog_namespace *space = r->ns;
    r->ns = NULL;
    if (proxy_policy_run(r, POLICY_ACCESS) != PROXY_NEXT)
        return PROXY_JUMP;
    const bool is_logout = str_eq(r->path, oidc_state_config(r)->logout);
    const enum proxy_action action =
        begin(r, oidc_state_config(r), is_logout ? begin_logout : begin_callback);
    if (action != PROXY_NEXT)
        return action;
    if (!is_logout)
        (void)catalog_find_policy(space, inspect_other_policy, login_of(r));
    return login_of(r)->run(r);
}

bool oidc_login_strip_cookies(const struct proxy_request *r, struct http_headers *fields)
{
    struct arena *a = &r->down->arena;
    return cookie_remove(fields, a, STR(OIDC_CONFIG_COOKIE_HOST OIDC_CONFIG_COOKIE)) &&
           cookie_remove(fields, a, STR(OIDC_CONFIG_COOKIE));
}

void oidc_login_finish(struct proxy_request *r, void *state)
{
    struct oidc_login *l = state;
    (void)r;
    ilist_remove(&l->waiter.node);
    fair_pool_remove(&l->slot);
    oidc_callback_finish(&l->claims);
    oidc_cookie_release(l->change);
    json_decref(l->provider);
}
