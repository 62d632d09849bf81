#include "proxy/policies/oidc/oidc_client_auth.h"

#include "config/model/model.h"
#include "core/codec/base64.h"
#include "core/codec/url.h"
#include "proxy/policies/oidc/oidc_config.h"
#include "proxy/policy_api/policy_caller.h"

enum { SECRET_MAX = 128 * 1024 };

/* The ID and the secret are form-encoded first (RFC 6749 section 2.3.1). */
static bool write_basic(struct buf *out, struct str id, struct str secret)
{
    struct buf id_secret;
    buf_init(&id_secret, OIDC_CLIENT_AUTH_FORM_MAX);
    const bool fits = url_encode(&id_secret, id) && buf_add(&id_secret, STR(":")) &&
                      url_encode(&id_secret, secret) && buf_add(out, STR("Basic ")) &&
                      base64_encode(out, buf_str(&id_secret));
    buf_finish(&id_secret);
    return fits;
}

/* client_secret_basic is the default (OpenID Connect Discovery section 3). */
static bool supports_basic(const json_t *provider)
{
    const json_t *methods = json_object_get(provider, "token_endpoint_auth_methods_supported");
    bool found = !json_is_array(methods);
    for (size_t i = 0; !found && i < json_array_size(methods); i++)
        found = str_eq(json_text_str(json_array_get(methods, i)), STR("client_secret_basic"));
    return found;
}

bool oidc_client_auth_write(struct str id, struct str secret, const json_t *provider,
                            struct buf *form, struct buf *authorization)
{
    if (secret.len > 0 && supports_basic(provider))
        return write_basic(authorization, id, secret);
    return buf_add(form, STR("&client_id=")) && url_encode(form, id) &&
           (secret.len == 0 || (buf_add(form, STR("&client_secret=")) && url_encode(form, secret)));
}

bool oidc_client_auth_add(const struct proxy_request *r, const struct oidc_config *l,
                          const json_t *provider, struct buf *form, struct buf *authorization)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct model_ref ref = {.kind = MODEL_SECRET, .ns = str_of(l->ns), .name = l->secret};
    const struct str id = l->rules.audience;
    struct buf stored;
    json_t *json = NULL;
    struct str secret = {0};
    buf_init(&stored, SECRET_MAX);
    if (l->secret.len > 0 && o->read_resource != NULL &&
        o->read_resource(o->store_user, &ref, &stored) == ERR_OK)
        secret = policy_caller_read_secret(buf_str(&stored), &json);
    const bool fits = (l->secret.len == 0 || secret.len > 0) &&
                      oidc_client_auth_write(id, secret, provider, form, authorization);
    json_decref(json);
    buf_finish(&stored);
    return fits;
}
