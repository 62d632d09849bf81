#include "core/codec/http/front_proxy.h"

#include "core/base/container.h"

#define ROW(prefix, kind)                                                                          \
    {                                                                                              \
        {prefix, sizeof(prefix) - 1}, FRONT_PROXY_##kind                                           \
    }

/* Sorted. The longest prefix of a name decides. docs/guides/traffic/trusted-proxies.md names the
 * products. */
static const struct {
    struct str prefix;
    enum front_proxy_kind kind;
} rows[] = {
    ROW("cf-", NETWORK),
    ROW("cf-access-", USER),
    ROW("cf-aig-", NONE),
    ROW("cf-cert-", USER),
    ROW("cf-client-cert-", USER),
    ROW("client-cert", USER),
    ROW("client-ip", NETWORK),
    ROW("cloudfront-", NETWORK),
    ROW("fastly-client-ip", NETWORK),
    ROW("fly-client-ip", NETWORK),
    ROW("forwarded-for", NETWORK),
    ROW("front-end-https", URL),
    ROW("oidc-", USER),
    ROW("remote-email", USER),
    ROW("remote-groups", USER),
    ROW("remote-name", USER),
    ROW("remote-user", USER),
    ROW("ssl-client-", USER),
    ROW("tailscale-", USER),
    ROW("teleport-jwt-", USER),
    ROW("true-client-ip", NETWORK),
    ROW("x-access-token", USER),
    ROW("x-amzn-ava-", USER),
    ROW("x-amzn-mtls-", USER),
    ROW("x-amzn-oidc-", USER),
    ROW("x-apigateway-api-userinfo", USER),
    ROW("x-arr-clientcert", USER),
    ROW("x-auth-email", USER),
    ROW("x-auth-groups", USER),
    ROW("x-auth-request-", USER),
    ROW("x-auth-subject", USER),
    ROW("x-auth-user", USER),
    ROW("x-authenticated-", USER),
    ROW("x-authentik-", USER),
    ROW("x-azure-clientip", NETWORK),
    ROW("x-azure-fdid", NETWORK),
    ROW("x-azure-socketip", NETWORK),
    ROW("x-client-cert", USER),
    ROW("x-client-ip", NETWORK),
    ROW("x-cluster-client-ip", NETWORK),
    ROW("x-consumer-", USER),
    ROW("x-credential-", USER),
    ROW("x-email", USER),
    ROW("x-endpoint-api-userinfo", USER),
    ROW("x-envoy-external-address", NETWORK),
    ROW("x-forwarded-", USER),
    ROW("x-forwarded-by", NETWORK),
    ROW("x-forwarded-for", NETWORK),
    ROW("x-forwarded-host", URL),
    ROW("x-forwarded-method", URL),
    ROW("x-forwarded-path", URL),
    ROW("x-forwarded-port", URL),
    ROW("x-forwarded-prefix", URL),
    ROW("x-forwarded-proto", URL),
    ROW("x-forwarded-scheme", URL),
    ROW("x-forwarded-server", NETWORK),
    ROW("x-forwarded-ssl", URL),
    ROW("x-forwarded-uri", URL),
    ROW("x-goog-authenticated-user-", USER),
    ROW("x-goog-iap-", USER),
    ROW("x-groups", USER),
    ROW("x-http-host-override", URL),
    ROW("x-id-token", USER),
    ROW("x-jwt-", USER),
    ROW("x-ms-client-principal", USER),
    ROW("x-ms-token-", USER),
    ROW("x-original-authorization", USER),
    ROW("x-original-for", NETWORK),
    ROW("x-original-host", URL),
    ROW("x-original-method", URL),
    ROW("x-original-path", URL),
    ROW("x-original-prefix", URL),
    ROW("x-original-proto", URL),
    ROW("x-original-uri", URL),
    ROW("x-original-url", URL),
    ROW("x-pomerium-", USER),
    ROW("x-remote-email", USER),
    ROW("x-remote-groups", USER),
    ROW("x-remote-name", USER),
    ROW("x-remote-user", USER),
    ROW("x-rewrite-url", URL),
    ROW("x-scheme", URL),
    ROW("x-serverless-authorization", USER),
    ROW("x-ssl-client-", USER),
    ROW("x-url-scheme", URL),
    ROW("x-user", USER),
    ROW("x-user-agent", NONE),
    ROW("x-vouch-", USER),
    ROW("x-webauth-", USER),
};

enum { PREFIX_MIN = 3 };

static char fold(char c)
{
    const char lower = str_lower(c);
    return (char)((lower >= 'a' && lower <= 'z') || (c >= '0' && c <= '9') ? lower : '-');
}

/* Returns the sort order of name and prefix, or 0 if name starts with it. */
static int compare(struct str name, struct str prefix)
{
    for (size_t i = 0; i < prefix.len; i++) {
        const int order = i < name.len ? fold(name.p[i]) - prefix.p[i] : -1;
        if (order != 0)
            return order;
    }
    return 0;
}

/* The cache calls this for each header of each request. */
enum front_proxy_kind front_proxy_classify(struct str name)
{
    size_t low = 0;
    size_t high = ARRAY_LEN(rows);
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (compare(name, rows[middle].prefix) >= 0)
            low = middle + 1;
        else
            high = middle;
    }
    /* A name sorts after its prefixes, and all rows between them share its first letters. */
    for (; low > 0 && compare(name, str_slice(rows[low - 1].prefix, 0, PREFIX_MIN)) == 0; low--) {
        if (compare(name, rows[low - 1].prefix) == 0)
            return rows[low - 1].kind;
    }
    return FRONT_PROXY_NONE;
}
