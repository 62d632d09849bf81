/* Access policy: filtering by IP address and country, and conditions on the client certificate. */
#include "core/codec/http/trusted_proxies.h"
#include "proxy/policies/access/access_config.h"
#include "proxy/policies/policy_table.h"
#include "proxy/request/client_country.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_client_cert.h"
#include "proxy/request/proxy_error.h"

static void *create(const json_t *section, const struct policy_scope *scope)
{
    (void)scope;
    return access_config_create(section);
}

static void destroy(void *config)
{
    access_config_destroy(config);
}

static enum proxy_action check_address(struct proxy_request *r, const struct access_config *c,
                                       struct str address)
{
    const enum access_config_verdict verdict = access_config_check_address(c, address);
    struct str country;
    if (verdict == ACCESS_CONFIG_ADMIT)
        return PROXY_NEXT;
    if (verdict == ACCESS_CONFIG_REJECT)
        return client_ip_reject(r, PROXY_CODE_ADDRESS_NOT_ALLOWED, "this client is not allowed");
    if (!client_country_find(r, address, &country)) {
        return proxy_error_reject(r, PROXY_CODE_GEOIP_UNAVAILABLE,
                                  "the client's country cannot be checked",
                                  STR("this node has no usable database in proxy.geoip_file"));
    }
    if (access_config_allows_country(c, verdict, country))
        return PROXY_NEXT;
    return client_ip_reject(r, PROXY_CODE_COUNTRY_NOT_ALLOWED,
                            "clients from this country are not allowed");
}

static enum proxy_action check_client(struct proxy_request *r, const void *config)
{
    enum proxy_action action = check_address(r, config, client_ip_address(r));
    for (uint32_t i = 0; action == PROXY_NEXT && r->claims != NULL && i < r->claims->n; i++)
        action = check_address(r, config, r->claims->v[i]);
    if (action != PROXY_NEXT || access_config_allows_certificate(config, proxy_client_cert_peer(r)))
        return action;
    return proxy_error_reject(r, PROXY_CODE_CLIENT_CERTIFICATE_REQUIRED,
                              "an allowed client certificate is required", (struct str){0});
}

static bool rejects_address(const void *config, struct str client)
{
    return access_config_check_address(config, client) == ACCESS_CONFIG_REJECT;
}

const struct policy_type access_policy = {
    .section = "access",
    .is_stateless = true,
    .create = create,
    .destroy = destroy,
    .rejects_address = rejects_address,
    .phases[POLICY_ACCESS] = check_client,
};
