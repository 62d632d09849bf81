#include "core/codec/http/front_proxy.h"

#include "core/base/container.h"

#define ROW(prefix, kind)                                                                          \
    {                                                                                              \
        {prefix, sizeof(prefix) - 1}, FRONT_PROXY_##kind                                           \
    }

/* The first row that starts a name decides. docs/guides/traffic/trusted-proxies.md repeats them. */
static const struct {
    struct str prefix;
    enum front_proxy_kind kind;
} rows[] = {
    /* Cloudflare */
    ROW("cf-aig-", NONE),
    ROW("cf-access-", USER),
    ROW("cf-cert-", USER),
    ROW("cf-client-cert-", USER),
    ROW("cf-", NETWORK),
    /* AWS */
    ROW("cloudfront-", NETWORK),
    ROW("x-amzn-oidc-", USER),
    ROW("x-amzn-mtls-", USER),
    ROW("x-amzn-ava-", USER),
    /* Google */
    ROW("x-goog-iap-", USER),
    ROW("x-goog-authenticated-user-", USER),
    ROW("x-serverless-authorization", USER),
    ROW("x-apigateway-api-userinfo", USER),
    ROW("x-endpoint-api-userinfo", USER),
    /* Azure */
    ROW("x-ms-token-", USER),
    ROW("x-ms-client-principal", USER),
    ROW("x-arr-clientcert", USER),
    ROW("x-azure-clientip", NETWORK),
    ROW("x-azure-socketip", NETWORK),
    ROW("x-azure-fdid", NETWORK),
    /* Client addresses */
    ROW("client-ip", NETWORK),
    ROW("fastly-client-ip", NETWORK),
    ROW("fly-client-ip", NETWORK),
    ROW("forwarded-for", NETWORK),
    ROW("true-client-ip", NETWORK),
    ROW("x-client-ip", NETWORK),
    ROW("x-cluster-client-ip", NETWORK),
    ROW("x-envoy-external-address", NETWORK),
    ROW("x-forwarded-by", NETWORK),
    ROW("x-forwarded-for", NETWORK),
    ROW("x-forwarded-server", NETWORK),
    ROW("x-original-for", NETWORK),
    /* The original request */
    ROW("front-end-https", URL),
    ROW("x-forwarded-host", URL),
    ROW("x-forwarded-method", URL),
    ROW("x-forwarded-path", URL),
    ROW("x-forwarded-port", URL),
    ROW("x-forwarded-prefix", URL),
    ROW("x-forwarded-proto", URL),
    ROW("x-forwarded-scheme", URL),
    ROW("x-forwarded-ssl", URL),
    ROW("x-forwarded-uri", URL),
    ROW("x-http-host-override", URL),
    ROW("x-original-host", URL),
    ROW("x-original-method", URL),
    ROW("x-original-path", URL),
    ROW("x-original-prefix", URL),
    ROW("x-original-proto", URL),
    ROW("x-original-uri", URL),
    ROW("x-original-url", URL),
    ROW("x-rewrite-url", URL),
    ROW("x-scheme", URL),
    ROW("x-url-scheme", URL),
    /* Login proxies */
    ROW("oidc-", USER),
    ROW("remote-email", USER),
    ROW("remote-groups", USER),
    ROW("remote-name", USER),
    ROW("remote-user", USER),
    ROW("tailscale-", USER),
    ROW("teleport-jwt-", USER),
    ROW("x-access-token", USER),
    ROW("x-auth-request-", USER),
    ROW("x-authentik-", USER),
    ROW("x-consumer-", USER),
    ROW("x-credential-", USER),
    ROW("x-forwarded-", USER),
    ROW("x-id-token", USER),
    ROW("x-jwt-", USER),
    ROW("x-original-authorization", USER),
    ROW("x-pomerium-", USER),
    ROW("x-remote-email", USER),
    ROW("x-remote-groups", USER),
    ROW("x-remote-name", USER),
    ROW("x-remote-user", USER),
    ROW("x-userinfo", USER),
    ROW("x-vouch-", USER),
    ROW("x-webauth-", USER),
    /* Client certificates */
    ROW("client-cert", USER),
    ROW("ssl-client-", USER),
    ROW("x-client-cert", USER),
    ROW("x-ssl-client-", USER),
};

enum { FOLDED_MAX = 32 }; /* longer than every prefix */

static char fold(char c)
{
    const char lower = str_lower(c);
    return (char)((lower >= 'a' && lower <= 'z') || (c >= '0' && c <= '9') ? lower : '-');
}

enum front_proxy_kind front_proxy_classify(struct str name)
{
    char text[FOLDED_MAX];
    const struct str folded = {text, name.len < FOLDED_MAX ? name.len : FOLDED_MAX};
    if (name.len == 0)
        return FRONT_PROXY_NONE;
    for (size_t i = 0; i < folded.len; i++)
        text[i] = fold(name.p[i]);
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        if (rows[i].prefix.p[0] == text[0] && str_starts(folded, rows[i].prefix))
            return rows[i].kind;
    }
    return FRONT_PROXY_NONE;
}
