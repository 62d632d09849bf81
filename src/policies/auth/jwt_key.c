#include "policies/auth/jwt_key.h"

#include "auth/credential.h"
#include "auth/signature.h"
#include "base/log.h"
#include "base/log_limit.h"
#include "base/now.h"
#include "codec/base64.h"
#include "policies/auth/auth_state.h"
#include "policies/auth/authenticator.h"
#include "policy/policy_caller.h"

static enum jwks_cache_result unusable(const struct proxy_request *r, const char *kind,
                                       struct str name, const char *why)
{
    struct auth_config *a = auth_state_config(r);
    if (log_limit_allows(&a->key_log))
        log_warn("auth", "%s %s/%.*s %s", kind, a->ns, STR_ARG(name), why);
    return JWKS_CACHE_UNAVAILABLE;
}

static enum jwks_cache_result verify_hmac(const struct proxy_request *r, struct str name,
                                          struct str secret, const struct jwt *t)
{
    /* Anyone could sign tokens with the text of a public key (RFC 8725 section 2.1). */
    if (str_contains(secret, STR("PUBLIC KEY-----")) ||
        str_contains(secret, STR("CERTIFICATE-----"))) {
        return unusable(r, "secret", name,
                        "is a public key or certificate, not an HMAC secret: publish the key as a "
                        "JWKS and set auth.jwt.jwksUri");
    }
    return signature_verify_hmac(secret, t->algorithm, t->signed_part, buf_str(&t->signature))
               ? JWKS_CACHE_OK
               : JWKS_CACHE_INVALID;
}

enum jwks_cache_result jwt_key_verify_secret(const struct proxy_request *r, struct str name,
                                             const struct jwt *t)
{
    struct buf stored;
    struct buf decoded;
    json_t *json = NULL;
    enum jwks_cache_result result;
    const bool found = authenticator_read_stored(r, MODEL_SECRET, (struct str){0}, name, &stored);
    const struct str secret = found ? policy_caller_read_secret(buf_str(&stored), &json) : STR("");
    buf_init(&decoded, secret.len + 3);
    if (!found)
        result = unusable(r, "secret", name, "does not exist");
    else if (!auth_state_config(r)->jwt->secret_is_base64)
        result = verify_hmac(r, name, secret, t);
    else if (base64_decode_forgiving(&decoded, secret, true))
        result = verify_hmac(r, name, buf_str(&decoded), t);
    else
        result =
            unusable(r, "secret", name, "is not base64, although auth.jwt.secretIsBase64 is set");
    buf_finish(&decoded);
    json_decref(json);
    buf_finish(&stored);
    return result;
}

static enum jwks_cache_result verify_with(const struct proxy_request *r,
                                          const struct policy_caller *c, const struct jwt *t)
{
    const struct str algorithm = json_text_str(json_object_get(c->claims, "algorithm"));
    const struct str secret = json_text_str(json_object_get(c->claims, "secret"));
    const bool is_hmac = str_starts(algorithm, STR("HS"));
    if (algorithm.len == 0 || (is_hmac && !model_name_valid(secret, MODEL_NAME_MAX)))
        return unusable(r, "credential", c->id, "needs algorithm, and secret or publicKey");
    if (!str_eq(algorithm, t->algorithm))
        return JWKS_CACHE_INVALID;
    if (is_hmac)
        return jwt_key_verify_secret(r, secret, t);
    struct signature_key *key =
        signature_key_from_pem(json_text_str(json_object_get(c->claims, "publicKey")));
    if (key == NULL)
        return unusable(r, "credential", c->id, "has no usable publicKey");
    const bool is_valid = signature_verify(key, algorithm, t->signed_part, buf_str(&t->signature));
    signature_key_destroy(key);
    return is_valid ? JWKS_CACHE_OK : JWKS_CACHE_INVALID;
}

/* Returns the caller of the credential that the token names, or NULL. */
static struct policy_caller *find_caller(const struct proxy_request *r, const struct jwt *t)
{
    const char *claim = auth_state_config(r)->jwt->key_claim;
    const json_t *value = json_object_get(t->claims, claim);
    const struct str name =
        json_text_str(value != NULL ? value : json_object_get(t->header, claim));
    struct policy_caller *c = NULL;
    struct buf id;
    struct buf document = {0};
    buf_init(&id, MODEL_DOCUMENT_ID_MAX);
    if (model_name_valid(name, MODEL_DOCUMENT_ID_MAX) && buf_add(&id, STR(CREDENTIAL_JWT)) &&
        buf_add(&id, name) && authenticator_read_document(r, buf_str(&id), &document))
        c = policy_caller_from_document(STR("jwt"), buf_str(&id), buf_str(&document),
                                        now_wall_ms());
    buf_finish(&document);
    buf_finish(&id);
    return c;
}

enum jwks_cache_result jwt_key_verify_credential(const struct proxy_request *r, const struct jwt *t,
                                                 struct policy_caller **ret)
{
    struct policy_caller *c = find_caller(r, t);
    const enum jwks_cache_result result = c != NULL ? verify_with(r, c, t) : JWKS_CACHE_INVALID;
    if (result != JWKS_CACHE_OK) {
        policy_caller_unref(c);
        return result;
    }
    /* The caller signs its own tokens, so their claims stay apart from those of the credential. */
    (void)json_object_set(json_object_get(c->json, "claims"), "token", t->claims);
    *ret = c;
    return result;
}
