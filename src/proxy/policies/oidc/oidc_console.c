/* Requests to the provider:
 *   start      discovery
 *   complete   discovery, token, JWKS, and userinfo if the ID token lacks the groups or the name */
#include "proxy/policies/oidc/oidc_console.h"

#include <stdlib.h>

#include "config/file/config.h"
#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "http/fetch/fetch.h"
#include "http/fetch/fetch_json.h"
#include "proxy/policies/auth/email_claims.h"
#include "proxy/policies/auth/jwks.h"
#include "proxy/policies/auth/jwks_source.h"
#include "proxy/policies/auth/oidc_discovery.h"
#include "proxy/policies/oidc/oidc_client_auth.h"
#include "proxy/policies/oidc/oidc_config.h"
#include "proxy/policy_api/policy_caller.h"
#include "state/commit/job.h"

enum {
    LOGINS_MAX = 64, /* that wait for the provider; one client gets half */
    TIMEOUT_MS = 10 * 1000,
    URL_MAX = 256 * 1024,
    CLAIMS_MAX = 4 * FETCH_JSON_BODY_MAX,
    USER_NAME_MAX = 255, /* as sub (OpenID Connect Core section 2) */
    QUOTED_MAX = 150,
    STATUS_OK = 200,
};

struct oidc_console {
    struct loop *loop;
    const struct config_oidc *config;
    json_t *section; /* the configuration, as an auth.oidc policy */
    struct oidc_config *client;
    struct jwks_source source;
    struct fetch_pool *pool;
    uint64_t timeout_ms;
    struct fair_pool logins;
};

/* One step of a login. */
struct login {
    struct fair_pool_item slot;
    struct oidc_console *console;
    oidc_console_fn done;
    void *user;
    struct oidc_config_attempt attempt;
    char secret[CREDENTIAL_KEY_SIZE]; /* of a login that starts */
    bool prompts;
    json_t *response;         /* the authorization response; NULL: the login starts */
    struct fetch_json *fetch; /* NULL: none is running */
    json_t *provider;         /* NULL until received, like the following */
    json_t *jwks_url;
    json_t *tokens;
    json_t *claims;
};

/* Takes ownership of result. */
static void finish(struct login *l, json_t *result, const struct err *e)
{
    fair_pool_remove(&l->slot);
    fetch_json_cancel(l->fetch);
    l->done(l->user, result, e);
    json_decref(result);
    json_decref(l->response);
    json_decref(l->provider);
    json_decref(l->jwks_url);
    json_decref(l->tokens);
    json_decref(l->claims);
    free(l);
}

static void reject(struct login *l, const char *why)
{
    struct err e = {0};
    (void)err_set(&e, ERR_INVALID, "%s", why);
    finish(l, NULL, &e);
}

/* Reports a fault of the provider or of admin.oidc. Only the log gets detail, which may be NULL. */
static void fail(struct login *l, const char *what, const char *why, const char *detail)
{
    struct err e = {0};
    struct oidc_config *client = l->console->client;
    (void)err_set(&e, ERR_UNAVAILABLE, "%s: %s", what, why);
    if (log_limit_allows(&client->failure_log)) {
        log_warn("admin", "single sign-on at %.*s: %s%s%s",
                 STR_ARG(jwks_source_shown_issuer(client->rules.issuer)), e.msg,
                 detail != NULL ? ": " : "", detail != NULL ? detail : "");
    }
    finish(l, NULL, &e);
}

static void start_request(struct login *l, struct fetch_json_request request, fetch_json_fn done)
{
    const struct oidc_console *c = l->console;
    request.ca_pem = c->source.ca_pem;
    request.timeout_ms = c->timeout_ms;
    l->fetch = fetch_json_start(c->loop, c->pool, &request, done, l);
}

/* Returns true for 200 with a JSON object. Otherwise it ends the login. */
static bool accept_response(struct login *l, const char *what, const struct fetch_json_response *r)
{
    struct err why = {0};
    l->fetch = NULL;
    if (r->status == STATUS_OK && json_is_object(r->json))
        return true;
    const struct str error = utf8_cut(json_text_member(r->json, "error"), QUOTED_MAX);
    if (r->status == 0)
        (void)err_set(&why, ERR_UNAVAILABLE, "no response");
    else if (r->status == STATUS_OK)
        (void)err_set(&why, ERR_UNAVAILABLE, "the response is not a JSON object");
    else
        (void)err_set(&why, ERR_UNAVAILABLE, "status %u%s%.*s", (unsigned)r->status,
                      error.len > 0 ? ", " : "", STR_ARG(error));
    fail(l, what, why.msg, r->error);
    return false;
}

/* --- the user --- */

static bool is_name(struct str text)
{
    for (size_t i = 0; i < text.len; i++) {
        if ((unsigned char)text.p[i] < ' ' || text.p[i] == 0x7f)
            return false;
    }
    return text.len > 0 && text.len <= USER_NAME_MAX;
}

/* Returns {"sub", "name", "groups"} as a new object, with an empty name if the claim is unusable. */
static json_t *read_user(const struct login *l)
{
    const struct config_oidc *config = l->console->config;
    const bool withholds_email =
        email_claims_means_unverified(json_object_get(l->claims, "email_verified"));
    struct json_view view;
    struct buf text;
    json_t *user = NULL;
    buf_init(&text, CLAIMS_MAX);
    if (json_text_write(&text, l->claims) && json_view_open(&view, buf_str(&text))) {
        struct policy_caller *caller =
            policy_caller_from_claims(STR("login"), &view, config->groups_claim, withholds_email);
        const bool is_withheld =
            withholds_email && str_eq(str_of(config->name_claim), STR("email"));
        const struct str name = json_text_member(l->claims, config->name_claim);
        user = json_pack("{s:O, s:o, s:O*}", "sub", json_object_get(l->claims, "sub"), "name",
                         json_text_string(is_name(name) && !is_withheld ? name : STR("")), "groups",
                         caller->groups);
        policy_caller_unref(caller);
    }
    buf_finish(&text);
    return user;
}

/* Takes ownership of user. */
static void succeed(struct login *l, json_t *user)
{
    if (!is_name(json_text_member(user, "sub"))) {
        json_decref(user);
        fail(l, "invalid ID token", "sub is too long or has control characters", NULL);
        return;
    }
    if (json_text_member(user, "name").len == 0)
        json_put_shared(user, "name", json_object_get(user, "sub"));
    finish(l, user, NULL);
}

static bool has_groups(const json_t *user)
{
    return json_array_size(json_object_get(user, "groups")) > 0;
}

/* Completes a login that lacks only the name. Returns false if the groups are missing too. */
static bool succeed_without_userinfo(struct login *l, const struct fetch_json_response *r)
{
    json_t *user = read_user(l);
    if (!has_groups(user)) {
        json_decref(user);
        return false;
    }
    if (log_limit_allows(&l->console->client->failure_log)) {
        log_warn("admin",
                 "single sign-on: sub names the user, because the ID token has no usable %s "
                 "(admin.oidc.name_claim) and the userinfo request failed (status %u)",
                 l->console->config->name_claim, (unsigned)r->status);
    }
    l->fetch = NULL;
    succeed(l, user);
    return true;
}

/* The ID token's claims take precedence (OpenID Connect Core section 5.3.2). */
static void on_userinfo(void *user, const struct fetch_json_response *r)
{
    struct login *l = user;
    const char *what = "the identity provider's userinfo request failed";
    if ((r->status != STATUS_OK || !json_is_object(r->json)) && succeed_without_userinfo(l, r))
        return;
    if (!accept_response(l, what, r))
        return;
    if (!str_eq(json_text_member(r->json, "sub"), json_text_member(l->claims, "sub"))) {
        fail(l, what, "the response is about another user", NULL);
        return;
    }
    email_claims_add_userinfo(l->claims, r->json);
    succeed(l, read_user(l));
}

/* Returns false if there is no userinfo endpoint or no access token. */
static bool request_userinfo(struct login *l)
{
    const struct str url = json_text_member(l->provider, "userinfo_endpoint");
    const struct str token = json_text_member(l->tokens, "access_token");
    if (url.len == 0 || token.len == 0)
        return false;
    json_t *bearer = json_sprintf("Bearer %.*s", STR_ARG(token));
    start_request(l,
                  (struct fetch_json_request){.url = url, .authorization = json_text_str(bearer)},
                  on_userinfo);
    json_decref(bearer);
    return true;
}

/* --- the ID token --- */

/* Sets the claims, or returns the reason to reject the token. */
static const char *verify_id_token(struct login *l, const struct jwks *keys)
{
    struct jwt t;
    const char *why = "it is malformed or too large";
    if (jwt_parse(&t, json_text_member(l->tokens, "id_token"))) {
        why = oidc_config_check_id_token(l->console->client, &t, str_of(l->attempt.nonce),
                                         now_wall_ms() / MS_PER_S);
    }
    if (why == NULL && jwks_verify(keys, &t) != JWKS_VALID)
        why = "invalid signature";
    if (why == NULL)
        l->claims = json_text_parse(t.claims.text, NULL);
    jwt_finish(&t);
    return why;
}

static void on_keys(void *user, const struct fetch_json_response *r)
{
    struct login *l = user;
    const char *what = "the identity provider's JWKS request failed";
    if (!accept_response(l, what, r))
        return;
    struct jwks *keys = jwks_create(r->json);
    if (keys == NULL) {
        fail(l, what, "the response is not a JWKS", NULL);
        return;
    }
    const char *why = verify_id_token(l, keys);
    jwks_destroy(keys);
    if (why != NULL) {
        fail(l, "invalid ID token", why, NULL);
        return;
    }
    json_t *found = read_user(l);
    const bool is_complete = has_groups(found) && json_text_member(found, "name").len > 0;
    if (is_complete || !request_userinfo(l))
        succeed(l, found);
    else
        json_decref(found);
}

static void on_tokens(void *user, const struct fetch_json_response *r)
{
    struct login *l = user;
    const char *what = "the identity provider's token request failed";
    if (str_eq(json_text_member(r->json, "error"), STR("invalid_grant"))) {
        l->fetch = NULL;
        reject(l, "the login has expired or was used already: log in again");
        return;
    }
    if (!accept_response(l, what, r))
        return;
    if (json_text_member(r->json, "id_token").len == 0) {
        fail(l, what, "the response has no ID token", NULL);
        return;
    }
    l->tokens = json_incref(r->json);
    start_request(l,
                  (struct fetch_json_request){.url = json_text_str(l->jwks_url),
                                              .accept = STR("*/*"),
                                              .follows_redirects = true},
                  on_keys);
}

static void redeem_code(struct login *l)
{
    const struct config_oidc *config = l->console->config;
    struct buf form;
    struct buf authorization;
    if (oidc_discovery_sends_iss(l->provider) && json_object_get(l->response, "iss") == NULL) {
        reject(l, "the authorization response has no iss parameter");
        return;
    }
    buf_init(&form, OIDC_CLIENT_AUTH_FORM_MAX);
    buf_init(&authorization, OIDC_CLIENT_AUTH_HEADER_MAX);
    if (oidc_config_write_code_form(&l->attempt, json_text_member(l->response, "code"),
                                    str_of(config->redirect_uri), &form) &&
        oidc_client_auth_write(str_of(config->client_id), str_of(config->client_secret),
                               l->provider, &form, &authorization)) {
        start_request(
            l,
            (struct fetch_json_request){.url = json_text_member(l->provider, "token_endpoint"),
                                        .authorization = buf_str(&authorization),
                                        .form = buf_str(&form)},
            on_tokens);
    } else {
        reject(l, "the authorization code is too long");
    }
    buf_finish(&authorization);
    buf_finish(&form);
}

/* --- both steps --- */

static void finish_start(struct login *l)
{
    const struct oidc_console *c = l->console;
    const struct str endpoint = json_text_member(l->provider, "authorization_endpoint");
    struct buf url;
    buf_init(&url, URL_MAX); /* above the sum of the configuration's limits */
    const bool fits = buf_add(&url, endpoint) &&
                      buf_add(&url, str_contains(endpoint, STR("?")) ? STR("&") : STR("?")) &&
                      oidc_config_write_auth_query(c->client, &l->attempt,
                                                   str_of(c->config->redirect_uri), &url) &&
                      (!l->prompts || buf_add(&url, STR("&prompt=login")));
    assert(fits);
    finish(l, json_pack("{s:o, s:s}", "url", json_text_string(buf_str(&url)), "attempt", l->secret),
           NULL);
    buf_finish(&url);
}

static void on_discovery(void *user, const struct fetch_json_response *r)
{
    struct login *l = user;
    const struct jwks_source *source = &l->console->source;
    const char *what = "the identity provider's discovery failed";
    const char *why = "it names no usable authorization and token endpoints";
    struct err ignored = {0};
    if (!accept_response(l, what, r))
        return;
    l->jwks_url = oidc_discovery_jwks_url(source, r->json, &why);
    l->provider = oidc_discovery_trim(source, r->json, &ignored);
    if (l->jwks_url == NULL || !oidc_discovery_has_login(l->provider))
        fail(l, what, why, ignored.code != ERR_OK ? ignored.msg : NULL);
    else if (l->response == NULL)
        finish_start(l);
    else
        redeem_code(l);
}

static void discover(struct login *l, struct str client)
{
    struct oidc_console *c = l->console;
    if (!fair_pool_admits(&c->logins, client)) {
        struct err e = {0};
        (void)err_set_reason(&e, ERR_REASON_BUSY, "too many logins at once: try again");
        finish(l, NULL, &e);
        return;
    }
    fair_pool_add(&c->logins, &l->slot, client, 1);
    json_t *url = oidc_discovery_url(&c->source);
    start_request(l,
                  (struct fetch_json_request){
                      .url = json_text_str(url), .accept = STR("*/*"), .follows_redirects = true},
                  on_discovery);
    json_decref(url);
}

void oidc_console_start(struct oidc_console *c, struct str client, bool prompts,
                        oidc_console_fn done, void *user)
{
    struct login *l = mem_alloc(sizeof(*l));
    *l = (struct login){.console = c, .done = done, .user = user, .prompts = prompts};
    credential_generate(l->secret);
    oidc_config_derive(c->client, str_of(l->secret), &l->attempt);
    discover(l, client);
}

/* Validates what needs no request to the provider. */
static enum err_code check_response(struct login *l, struct str attempt, struct err *e)
{
    const struct oidc_config *client = l->console->client;
    const json_t *issuer = json_object_get(l->response, "iss");
    const struct str error = json_text_member(l->response, "error");
    const struct str description = json_text_member(l->response, "error_description");
    const bool has_attempt = attempt.len > 0 && attempt.len < CREDENTIAL_KEY_SIZE;
    if (has_attempt)
        oidc_config_derive(client, attempt, &l->attempt);
    if (!has_attempt || !str_eq(json_text_member(l->response, "state"), str_of(l->attempt.state)))
        return err_set(e, ERR_INVALID, "the login was started in another tab: log in again");
    if (issuer != NULL && !str_eq(json_text_str(issuer), client->rules.issuer))
        return err_set(e, ERR_INVALID, "the authorization response is from another issuer");
    if (error.len > 0) {
        return err_set(e, ERR_INVALID, "the identity provider denied the login: %.*s%s%.*s",
                       STR_ARG(utf8_cut(error, QUOTED_MAX)), description.len > 0 ? ": " : "",
                       STR_ARG(utf8_cut(description, QUOTED_MAX)));
    }
    if (json_text_member(l->response, "code").len == 0)
        return err_set(e, ERR_INVALID, "the authorization response has no code");
    return ERR_OK;
}

void oidc_console_complete(struct oidc_console *c, struct str client, struct str attempt,
                           json_t *response, oidc_console_fn done, void *user)
{
    struct err e = {0};
    struct login *l = mem_alloc(sizeof(*l));
    *l = (struct login){.console = c, .done = done, .user = user};
    l->response = json_incref(response);
    if (check_response(l, attempt, &e) == ERR_OK)
        discover(l, client);
    else
        finish(l, NULL, &e);
}

/* The job (state/commit/job.h). */

static json_t *section_of(const struct config_oidc *config)
{
    json_t *section =
        json_pack("{s:s, s:s, s:s, s:s}", "issuer", config->issuer, "clientId", config->client_id,
                  "internalUrl", config->internal_url, "tlsCa", config->tls_ca);
    if (config->scopes.n > 0)
        json_put(section, "scopes", model_strings_encode(&config->scopes));
    return section;
}

static void *create_job(const struct job_env *env)
{
    if (!env->config->admin.enabled || !env->config->admin.oidc.enabled)
        return NULL;
    struct oidc_console *c = mem_alloc(sizeof(*c));
    struct fetch_options options = *env->fetch;
    const uint64_t timeout_ms = fetch_json_timeout_ms(&options);
    options.deny_private = false; /* the operator chose the issuer, not a tenant */
    c->loop = env->loop;
    c->config = &env->config->admin.oidc;
    c->section = section_of(c->config);
    c->client = oidc_config_create(c->section, STR(""));
    c->source = jwks_source_parse(str_of(c->client->source));
    c->pool = fetch_pool_create(env->loop, &options);
    c->timeout_ms = timeout_ms < TIMEOUT_MS ? timeout_ms : TIMEOUT_MS;
    fair_pool_init(&c->logins, LOGINS_MAX);
    return c;
}

static void destroy_job(void *job)
{
    struct oidc_console *c = job;
    struct fair_pool_item *item = NULL;
    struct err e = {0};
    (void)err_set(&e, ERR_UNAVAILABLE, "the server is stopping");
    while ((item = fair_pool_next(&c->logins)) != NULL)
        finish(container_of(item, struct login, slot), NULL, &e);
    fair_pool_finish(&c->logins);
    fetch_pool_destroy(c->pool);
    oidc_config_destroy(c->client);
    json_decref(c->section);
    free(c);
}

const struct job_type oidc_console_job = {
    .name = "oidc_console",
    .stop_when = JOB_STOP_BEFORE_LINKS, /* outlives the admin API */
    .create = create_job,
    .destroy = destroy_job,
};
