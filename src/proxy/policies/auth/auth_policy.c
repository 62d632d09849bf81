/* Auth policy: selects the authenticator for a request and sends the caller's identity upstream. */
#include <stdlib.h>

#include "config/model/model.h"
#include "config/model/policies/policies_fields.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "core/codec/http/cookie.h"
#include "core/codec/http/http_head.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "core/credentials/password_verifier.h"
#include "proxy/policies/auth/auth_cache.h"
#include "proxy/policies/auth/auth_state.h"
#include "proxy/policies/auth/authenticator.h"
#include "proxy/policies/auth/chosen_caller.h"
#include "proxy/policies/auth/forward_auth_config.h"
#include "proxy/policies/auth/jwks_cache.h"
#include "proxy/policies/auth/resource_metadata.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/header_names.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/downstream/proxy_limits.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

/* The request slot. */
struct auth_request {
    const struct authenticator *authenticator;
    struct auth_config_credential credential;
    void *state; /* the authenticator's state */
};

/* Indexed by credential kind. */
static const struct authenticator *const authenticators[] = {
    [AUTH_CONFIG_KEY] = &key_auth_authenticator,
    [AUTH_CONFIG_PASSWORD] = &basic_auth_authenticator,
    [AUTH_CONFIG_TOKEN] = &jwt_auth_authenticator,
    [AUTH_CONFIG_MODULE] = &module_auth_authenticator,
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct auth_config *a = auth_config_create(section, scope->ns_name);
    if (a->forward != NULL)
        auth_config_set_fallback(a, &forward_auth_authenticator, STR(""));
    if (a->module != NULL)
        auth_config_set_fallback(a, &module_auth_authenticator, STR(""));
    scope->policy->verifies_authorization = a->realm.len > 0 || a->jwt != NULL ||
                                            auth_config_is_key_header(a, STR("Authorization")) ||
                                            auth_config_is_module_header(a, STR("Authorization"));
    return a;
}

static void destroy(void *config)
{
    auth_config_destroy(config);
}

static void *worker_create(void)
{
    return mem_alloc(sizeof(struct auth_worker));
}

static void worker_destroy(void *state)
{
    struct auth_worker *w = state;
    password_verifier_destroy(w->passwords);
    auth_cache_destroy(w->callers);
    jwks_cache_destroy(w->keys);
    free(w);
}

static enum proxy_action start(struct proxy_request *r, const struct authenticator *authenticator,
                               const struct auth_config_credential *credential)
{
    const size_t size = authenticator->state_size;
    if (size == 0)
        return authenticator->authenticate(r, credential, NULL);
    void *state = arena_alloc(&r->down->arena, size);
    struct auth_request *s =
        state != NULL ? proxy_policy_state_create(r, POLICY_ID_AUTH, sizeof(*s)) : NULL;
    if (s == NULL)
        return proxy_error_out_of_memory(r);
    *s = (struct auth_request){authenticator, *credential, state};
    return authenticator->authenticate(r, &s->credential, state);
}

/* Beside jwt, the module gets the bearer tokens that are not JWTs. */
static bool is_opaque_token(const struct auth_config *a, const struct auth_config_credential *c)
{
    if (a->module == NULL || c->is_cookie || !auth_config_is_module_header(a, STR("Authorization")))
        return false;
    struct jwt t __attribute__((uninitialized));
    const bool is_jwt = jwt_parse(&t, c->text);
    jwt_finish(&t);
    return !is_jwt;
}

static enum proxy_action authenticate(struct proxy_request *r, const void *config)
{
    const struct auth_config *a = config;
    const struct auth_request *s = proxy_policy_state(r, POLICY_ID_AUTH);
    if (s != NULL)
        return s->authenticator->authenticate(r, &s->credential, s->state);
    const struct auth_config_credential credential =
        auth_config_find_credential(a, r->down->request, r->query, &r->down->arena);
    switch (credential.kind) {
    case AUTH_CONFIG_TOKEN:
        if (is_opaque_token(a, &credential))
            return start(r, &module_auth_authenticator, &credential);
        return start(r, authenticators[credential.kind], &credential);
    case AUTH_CONFIG_KEY:
    case AUTH_CONFIG_PASSWORD:
    case AUTH_CONFIG_MODULE:
        return start(r, authenticators[credential.kind], &credential);
    case AUTH_CONFIG_AMBIGUOUS:
        return authenticator_reject(r, PROXY_CODE_CREDENTIAL_AMBIGUOUS,
                                    "request has more than one credential");
    case AUTH_CONFIG_INVALID:
        return authenticator_reject(r, PROXY_CODE_CREDENTIAL_MALFORMED, "malformed credential");
    case AUTH_CONFIG_NONE:
        break;
    }
    if (chosen_caller_exists(r) && r->policy->configs[POLICY_ID_OIDC] == NULL)
        return chosen_caller_admit(r);
    if (a->fallback != NULL)
        return start(r, a->fallback, &credential);
    if (a->is_optional)
        return proxy_limits_caller(r);
    return authenticator_reject(r, PROXY_CODE_CREDENTIAL_REQUIRED, "credential required");
}

static bool add(struct proxy_request *r, struct str name, struct str value)
{
    return value.len == 0 || !http_head_is_value(value) ||
           http_head_add(&r->headers, &r->down->arena, name, value);
}

/* The upstream may trust the token cookie, so it gets only a token that was verified. */
static bool remove_unverified_cookies(struct proxy_request *r, const struct auth_config *a)
{
    if (a->jwt == NULL || a->jwt->cookie.len == 0)
        return true;
    const struct auth_request *s = proxy_policy_state(r, POLICY_ID_AUTH);
    const bool has_token = s != NULL && s->credential.kind == AUTH_CONFIG_TOKEN;
    return cookie_keep_value(&r->headers, &r->down->arena, a->jwt->cookie,
                             has_token ? s->credential.text : STR(""));
}

/* Replaces the identity headers that the client sent with those of the caller. */
static enum proxy_action set_headers(struct proxy_request *r, const void *config)
{
    const struct auth_config *a = config;
    const struct policy_caller *c = r->caller;
    struct arena *memory = &r->down->arena;
    for (size_t i = 0; i < a->field_count; i++)
        header_names_remove(&r->headers, a->fields[i].name);
    if (!remove_unverified_cookies(r, a))
        return proxy_error_out_of_memory(r);
    if (c == NULL)
        return PROXY_NEXT;
    bool fits = true;
    if (r->service_model == NULL || !r->service_model->hide_dgate_headers)
        fits = policy_caller_set_headers(c, &r->headers, memory);
    for (size_t i = 0; i < a->field_count; i++)
        fits =
            fits && add(r, a->fields[i].name, policy_caller_claim(c, a->fields[i].claim, memory));
    return fits ? PROXY_NEXT : proxy_error_out_of_memory(r);
}

static bool response_headers(const struct proxy_request *r, const void *config,
                             struct http_headers *fields)
{
    const struct auth_request *s = proxy_policy_state(r, POLICY_ID_AUTH);
    (void)config;
    return s == NULL || s->authenticator->response_headers == NULL ||
           s->authenticator->response_headers(r, s->state, fields);
}

static bool put_module_headers(const struct auth_config *a, const struct http_headers *sent,
                               policy_key_fn put, void *key)
{
    bool fits = true;
    for (uint32_t i = 0; fits && i < sent->n; i++) {
        if (auth_config_is_module_header(a, sent->v[i].name))
            fits = put(key, sent->v[i].name) && put(key, sent->v[i].value);
    }
    return fits;
}

/* Adds the forwarded claims to the cache key. A forward-auth caller without a name is identified
 * only by the headers sent to the auth service. */
static bool caller_key(const struct proxy_request *r, const void *config, policy_key_fn put,
                       void *key)
{
    const struct auth_config *a = config;
    const struct http_headers *sent = &r->down->request->headers;
    const struct auth_request *s = proxy_policy_state(r, POLICY_ID_AUTH);
    /* Tokens of one subject can differ in scope, and a rewrite may drop them from the query. */
    bool fits =
        s == NULL || s->credential.kind != AUTH_CONFIG_TOKEN || put(key, s->credential.text);
    for (size_t i = 0; fits && i < a->field_count; i++)
        fits = put(key, policy_caller_claim(r->caller, a->fields[i].claim, &r->down->arena));
    /* A module may give one ID different rights for each credential. */
    if (s != NULL && s->authenticator == &module_auth_authenticator) {
        return fits && put(key, policy_caller_groups(r->caller, &r->down->arena)) &&
               put_module_headers(a, sent, put, key);
    }
    if (a->forward == NULL || r->caller->name.len > 0)
        return fits;
    for (uint32_t i = 0; fits && i < sent->n; i++) {
        const struct http_header *f = &sent->v[i];
        if (forward_auth_config_sends(a->forward, f->name))
            fits = put(key, STR("shown")) && put(key, f->name) && put(key, f->value);
    }
    return fits;
}

static bool owns_header(const void *config, struct str name)
{
    return auth_config_owns_header(config, name);
}

static enum policy_credential credential_at(const void *config, struct str name, bool is_query)
{
    const struct auth_config *a = config;
    if (is_query) {
        const bool is_read =
            str_eq(name, a->key_query) || (a->jwt != NULL && str_eq(name, a->jwt->query));
        return is_read && name.len > 0 ? POLICY_CREDENTIAL_WHOLE : POLICY_CREDENTIAL_NONE;
    }
    if (auth_config_is_key_header(a, name) || auth_config_is_module_header(a, name) ||
        (str_eq_nocase(name, STR("Authorization")) && (a->realm.len > 0 || a->jwt != NULL)))
        return POLICY_CREDENTIAL_WHOLE;
    const bool is_named = a->forward != NULL && a->forward->send != NULL &&
                          forward_auth_config_sends(a->forward, name);
    return is_named ? POLICY_CREDENTIAL_PART : POLICY_CREDENTIAL_NONE;
}

static struct str mask_url(const void *config, struct str url, struct arena *arena)
{
    return auth_config_mask(config, url, arena);
}

static void finish(struct proxy_request *r, void *state)
{
    const struct auth_request *s = state;
    (void)r;
    if (s->authenticator->finish != NULL)
        s->authenticator->finish(s->state);
}

static const char *method_of(const struct auth_config *a, const struct auth_config_credential *c)
{
    switch (c->kind) {
    case AUTH_CONFIG_KEY:
        return "key";
    case AUTH_CONFIG_PASSWORD:
        return "basic";
    case AUTH_CONFIG_TOKEN:
        return is_opaque_token(a, c) ? "other" : "jwt";
    case AUTH_CONFIG_MODULE:
        return "other";
    case AUTH_CONFIG_NONE:
    case AUTH_CONFIG_AMBIGUOUS:
    case AUTH_CONFIG_INVALID:
        break;
    }
    return c->kind == AUTH_CONFIG_NONE && a->fallback != NULL ? "other" : "none";
}

static void describe(const void *config, json_t *section, const struct http_head *request,
                     json_t *description)
{
    enum { MEMORY_MAX = 1024 * 1024 };
    const struct auth_config *a = config;
    struct arena memory;
    struct str path;
    struct str query;
    bool has_query = false;
    json_t *issuers = json_array();
    for (size_t i = 0; a->jwt != NULL && i < a->jwt->issuer_count; i++)
        json_push(issuers, json_text_string(a->jwt->issuers[i].name));
    url_split_target(request->target, &path, &query, &has_query);
    arena_init(&memory, MEMORY_MAX);
    const struct auth_config_credential c = auth_config_find_credential(a, request, query, &memory);
    json_put(description, "auth",
             json_pack("{s:b, s:o, s:o, s:o, s:o, s:s, s:o}", "optional", a->is_optional, "groups",
                       policies_fields_list(section, "auth.groups"), "scopes",
                       policies_fields_list(json_object_get(section, "jwt"), "auth.jwt.scopes"),
                       "credentials", json_text_string(a->collection), "issuers", issuers, "by",
                       method_of(a, &c), "digest",
                       json_sprintf("%llx", (unsigned long long)hash_bytes(0, c.text))));
    arena_finish(&memory);
}

const struct policy_type auth_policy = {
    .section = "auth",
    .create = create,
    .destroy = destroy,
    .worker_create = worker_create,
    .worker_destroy = worker_destroy,
    .finish = finish,
    .phases[POLICY_AUTHENTICATE] = authenticate,
    .phases[POLICY_AUTH_HEADERS] = set_headers,
    .response_headers = response_headers,
    .owns_header = owns_header,
    .credential = credential_at,
    .caller_key = caller_key,
    .mask_url = mask_url,
    .describe = describe,
    .reserved_paths = resource_metadata_reserve,
    .before_route = resource_metadata_serve,
};
