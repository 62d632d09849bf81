#include "proxy/policies/oidc/oidc_callback.h"

#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json.h"
#include "proxy/policies/auth/auth_config.h"
#include "proxy/policies/auth/email_claims.h"
#include "proxy/policies/auth/jwks_source.h"
#include "proxy/policies/oidc/oidc_client_auth.h"
#include "proxy/policies/oidc/oidc_state.h"
#include "proxy/request/proxy_error.h"

static void warn(const struct proxy_request *r, const char *text, struct str why)
{
    struct oidc_config *l = oidc_state_config(r);
    if (log_limit_allows(&l->failure_log))
        log_warn("proxy", "login at %.*s in namespace %s: %s: %.*s",
                 STR_ARG(jwks_source_shown_issuer(l->rules.issuer)), l->ns, text, STR_ARG(why));
}

static enum proxy_action fail(struct proxy_request *r, enum proxy_code code, const char *text,
                              struct str why)
{
    struct str detail = {0};
    if (proxy_code_status(code) >= 500)
        warn(r, text, why);
    if (!arena_printf(&r->down->arena, &detail, "%s: %.*s", text, STR_ARG(why)))
        detail.len = 0;
    return proxy_error_reject(r, code, text, detail);
}

/* --- code exchange --- */

static enum proxy_action exchange_code(struct proxy_request *r, struct oidc_callback *c)
{
    struct buf form;
    struct buf authorization;
    buf_init(&form, OIDC_CLIENT_AUTH_FORM_MAX);
    buf_init(&authorization, OIDC_CLIENT_AUTH_HEADER_MAX);
    const bool fits = oidc_config_write_code_form(c->attempt, c->code, c->callback_url, &form);
    const bool has_client_auth =
        fits && oidc_client_auth_add(r, c->login, c->provider, &form, &authorization);
    const struct proxy_fetch_request q = {.url = json_text_member(c->provider, "token_endpoint"),
                                          .authorization = buf_str(&authorization),
                                          .form = buf_str(&form),
                                          .ca_pem = c->login->ca_pem};
    if (has_client_auth)
        proxy_fetch_start(&c->fetch, r, &q);
    buf_finish(&authorization);
    buf_finish(&form);
    c->stage = OIDC_CALLBACK_VERIFY_TOKEN;
    if (!fits)
        return proxy_error_out_of_memory(r);
    return has_client_auth
               ? PROXY_SUSPEND
               : fail(r, PROXY_CODE_IDENTITY_PROVIDER_UNAVAILABLE, "cannot complete the login",
                      STR("cannot read the client secret"));
}

/* --- ID token --- */

static enum proxy_action read_token_response(struct proxy_request *r, struct oidc_callback *c)
{
    const struct proxy_fetch *f = &c->fetch;
    const char *text = "token request to the identity provider failed";
    if (f->status == 0)
        return fail(r, PROXY_CODE_IDENTITY_PROVIDER_UNAVAILABLE, text, f->error);
    c->tokens = json_incref(f->json);
    c->id_token = json_text_member(c->tokens, "id_token");
    if (c->id_token.len > 0)
        return PROXY_NEXT;
    const struct str why = json_text_member(c->tokens, "error");
    /* A code is single-use and short-lived: a user who returns to this URL must log in again. */
    if (str_eq(why, STR("invalid_grant")))
        return fail(r, PROXY_CODE_LOGIN_EXPIRED, "login expired: open the page again", why);
    return fail(r, PROXY_CODE_IDENTITY_PROVIDER_UNAVAILABLE, text,
                why.len > 0 ? why : STR("response has no ID token"));
}

static enum proxy_action verify_id_token(struct proxy_request *r, struct oidc_callback *c,
                                         const struct jwt *t)
{
    const char *text = "invalid ID token";
    const char *why = oidc_config_check_id_token(c->login, t, str_of(c->attempt->nonce),
                                                 now_wall_ms() / MS_PER_S);
    if (why != NULL)
        return fail(r, PROXY_CODE_ID_TOKEN_INVALID, text, str_of(why));
    switch (jwks_cache_verify(r, c->login->source, t, c->has_waited, &c->waiter)) {
    case JWKS_CACHE_WAIT:
        return PROXY_SUSPEND;
    case JWKS_CACHE_UNAVAILABLE:
        return fail(r, PROXY_CODE_SIGNING_KEYS_UNAVAILABLE, text,
                    STR("the provider's JWKS is unavailable"));
    case JWKS_CACHE_INVALID:
        return fail(r, PROXY_CODE_ID_TOKEN_INVALID, text, STR("invalid signature"));
    case JWKS_CACHE_OK:
        break;
    }
    c->claims = json_text_parse(t->claims.text, NULL);
    return PROXY_NEXT;
}

static enum proxy_action check_id_token(struct proxy_request *r, struct oidc_callback *c)
{
    struct jwt t;
    const enum proxy_action action =
        jwt_parse(&t, c->id_token)
            ? verify_id_token(r, c, &t)
            : fail(r, PROXY_CODE_ID_TOKEN_INVALID, "invalid ID token", STR("malformed token"));
    jwt_finish(&t);
    return action;
}

/* --- userinfo --- */

/* Returns false if there is no userinfo endpoint or no access token. */
static bool request_userinfo(struct proxy_request *r, struct oidc_callback *c)
{
    const struct str url = json_text_member(c->provider, "userinfo_endpoint");
    const struct str token = json_text_member(c->tokens, "access_token");
    struct buf authorization;
    buf_init(&authorization, OIDC_CLIENT_AUTH_HEADER_MAX);
    const bool fits = url.len > 0 && token.len > 0 && buf_add(&authorization, STR("Bearer ")) &&
                      buf_add(&authorization, token);
    if (fits) {
        const struct proxy_fetch_request q = {
            .url = url, .authorization = buf_str(&authorization), .ca_pem = c->login->ca_pem};
        proxy_fetch_start(&c->fetch, r, &q);
    }
    buf_finish(&authorization);
    return fits;
}

/* The ID token's claims take precedence. A response for another subject is ignored (OpenID Connect
 * Core section 5.3.2). */
static void merge_userinfo(const struct proxy_request *r, struct oidc_callback *c)
{
    json_t *userinfo = c->fetch.status == 200 ? c->fetch.json : NULL;
    if (str_eq(json_text_member(userinfo, "sub"), json_text_member(c->claims, "sub"))) {
        email_claims_add_userinfo(c->claims, userinfo);
    } else {
        warn(r, "the userinfo request failed",
             c->fetch.status == 0 ? c->fetch.error
                                  : STR("the response is not 200 with JSON about this subject"));
    }
}

enum proxy_action oidc_callback_run(struct proxy_request *r, struct oidc_callback *c)
{
    enum proxy_action action = PROXY_NEXT;
    if (c->stage == OIDC_CALLBACK_EXCHANGE_CODE)
        return exchange_code(r, c);
    if (c->fetch.fetch != NULL || ilist_linked(&c->waiter.node))
        return PROXY_SUSPEND;
    if (c->stage == OIDC_CALLBACK_VERIFY_TOKEN) {
        if (c->tokens == NULL)
            action = read_token_response(r, c);
        else
            c->has_waited = true;
        if (action == PROXY_NEXT)
            action = check_id_token(r, c);
        if (action != PROXY_NEXT)
            return action;
        c->stage = OIDC_CALLBACK_USERINFO;
        if (request_userinfo(r, c))
            return PROXY_SUSPEND;
    } else if (c->stage == OIDC_CALLBACK_USERINFO) {
        merge_userinfo(r, c);
    }
    c->stage = OIDC_CALLBACK_DONE;
    return PROXY_NEXT;
}

void oidc_callback_finish(struct oidc_callback *c)
{
    ilist_remove(&c->waiter.node);
    proxy_fetch_finish(&c->fetch);
    json_decref(c->claims);
    json_decref(c->tokens);
    c->claims = NULL;
    c->tokens = NULL;
}
