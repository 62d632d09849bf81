#include "config/model/operations/relations.h"

#include <stdio.h>
#include <string.h>

#include "config/model/fields/field_rules.h"
#include "config/model/fields/fields.h"
#include "config/model/model_listener.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/rate.h"
#include "config/model/routes/rate_limits.h"
#include "config/model/services/service_upstream.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/ip_address.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/certificate_list.h"

enum { ACME_NAMES_MAX = 100, SCHEDULES_MAX = 16 };

/* Returns the name of the first algorithm that hashOn applies to. */
static const char *first_hashing_balancer(void)
{
    static const char *const names[] = {
#define BALANCER(symbol, name, uses_hash_key) #name,
#include "config/model/services/balancers.def"
#undef BALANCER
    };
    int64_t balance = 0;
    while (!model_balance_uses_hash_key(balance))
        balance++;
    return names[balance];
}

static void check_balance(struct field_rules *r, const struct model_service *s)
{
    if (s->hash_on[0] != '\0' && !model_balance_uses_hash_key(s->balance))
        field_rules_conflict(r, "hashOn", "has no effect without \"balance\": \"%s\"",
                             first_hashing_balancer());
    if (s->weights.n != 0 && s->weights.n != s->urls.n)
        field_rules_report(r, "weights", "must have as many elements as urls: %zu, not %zu",
                           s->urls.n, s->weights.n);
}

/* Rejects a health check setting that differs from its default while active checks are disabled. */
static void check_unused(struct field_rules *r, const char *name, int64_t value)
{
    const struct fields_field *f = fields_find(MODEL_SERVICE, str_of(name), MODEL_FROM_STORE);
    if (value != f->default_int)
        field_rules_conflict(r, name, "has no effect without healthPath");
}

static void check_health(struct field_rules *r, const struct model_service *s)
{
    if (service_upstream_has_health_check(s))
        return;
    if (s->fail_fast && s->max_fails == 0)
        field_rules_conflict(r, "failFast", "has no effect without maxFails or healthPath");
    check_unused(r, "healthInterval", s->health_interval_ns);
    check_unused(r, "healthTimeout", s->health_timeout_ns);
    check_unused(r, "healthyThreshold", s->healthy_threshold);
    check_unused(r, "unhealthyThreshold", s->unhealthy_threshold);
    if (s->health_statuses.n > 0)
        field_rules_conflict(r, "healthStatuses", "has no effect without healthPath");
}

static void check_limits(struct field_rules *r, const struct model_route *route)
{
    struct err e = {0};
    struct rate rate = {route->rate_limit, route->rate_period_ns, route->rate_burst};
    const bool has_rate = route->rate_limit > 0 || route->rates.windows.n > 0;
    const bool limited = has_rate || route->max_concurrent > 0;
    if (route->rate_limit == 0 && route->rate_burst > 0)
        field_rules_conflict(r, "rateBurst", "has no effect without rateLimit");
    if (route->rate_limit == 0 && route->rate_period_ns != MODEL_RATE_PERIOD_NS)
        field_rules_conflict(r, "ratePeriod", "has no effect without rateLimit");
    if (!has_rate && route->rate_scope != RATE_NODE)
        field_rules_conflict(r, "rateScope", "has no effect without rateLimit or rateWindows");
    if (route->rate_scope == RATE_NODE && route->rate_block > 0)
        field_rules_conflict(r, "rateBlock", "has no effect without rateScope cluster");
    if (!limited && route->limit_by[0] != '\0')
        field_rules_conflict(r, "limitBy",
                             "has no effect without rateLimit, rateWindows or maxConcurrent");
    if (rate_check(&rate, &e) != ERR_OK)
        field_rules_report(r, "rateBurst", "%s", e.msg);
}

static void check_raw_path(struct field_rules *r, const struct model_route *route)
{
    if (route->raw_path && route->strip_path)
        field_rules_conflict(r, "rawPath",
                             "cannot be combined with stripPath, which changes the path");
    if (route->raw_path_fallback && !route->raw_path)
        field_rules_conflict(r, "rawPathFallback", "has no effect without rawPath");
}

/* Checks the fields that a canary needs and that other modules must not set. */
static void check_canary(struct field_rules *r, const struct model_module *m)
{
    static const char *const others[] = {"maxErrors", "maxCpu", "onClientErrors", "onLatency",
                                         "onRejections"};
    const int64_t values[] = {m->max_errors, m->max_cpu, m->on_client_errors, m->on_latency,
                              m->on_rejections};
    if (m->version_of[0] != '\0') {
        if (m->share == 0 && m->header[0] == '\0' && m->cookie[0] == '\0') {
            field_rules_report(
                r, "share",
                "is required unless header or cookie is set: otherwise no request reaches the "
                "canary");
        }
        if (strcmp(m->version_of, m->name) == 0)
            field_rules_report(r, "versionOf", "must be another module");
        return;
    }
    if (m->share != 0)
        field_rules_conflict(r, "share", "has no effect without versionOf");
    if (m->header[0] != '\0')
        field_rules_conflict(r, "header", "has no effect without versionOf");
    if (m->cookie[0] != '\0')
        field_rules_conflict(r, "cookie", "has no effect without versionOf");
    for (size_t i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
        const struct fields_field *f =
            fields_find(MODEL_MODULE, str_of(others[i]), MODEL_FROM_STORE);
        if (values[i] != f->default_int)
            field_rules_conflict(r, others[i], "has no effect without versionOf");
    }
}

static void check_schedules(struct field_rules *r, const struct model_module *m)
{
    if (m->schedules.n > SCHEDULES_MAX)
        field_rules_report(r, "schedules", "has more than %d expressions", SCHEDULES_MAX);
    if (m->schedules.n > 0 && m->version_of[0] != '\0')
        field_rules_conflict(r, "schedules",
                             "cannot be set on a canary: scheduled runs use the stable module");
}

static void check_workers_mode(struct field_rules *r, const struct model_module *m)
{
    if (m->bindings != NULL && !m->is_worker)
        field_rules_conflict(r, "bindings", "has no effect without workersMode");
}

static const char *text_of(const struct model_resource *r, const struct fields_field *f)
{
    return *(char *const *)(const void *)((const char *)r + f->offset);
}

/* key_field is the private key's field, or NULL if the kind has none. */
static void check_certificate(struct field_rules *r, const struct model_resource *resource,
                              const struct fields_field *key_field)
{
    struct err e = {0};
    struct certificate *read = NULL;
    if (key_field == NULL)
        return;
    const struct str name = str_of(key_field->certificate);
    const struct fields_field *cert_field = fields_find(resource->kind, name, MODEL_FROM_STORE);
    const char *cert = text_of(resource, cert_field);
    const char *key = text_of(resource, key_field);
    if (cert[0] == '\0' && key[0] == '\0')
        return;
    if (cert[0] == '\0' || key[0] == '\0') {
        field_rules_report(r, cert[0] == '\0' ? cert_field->name : key_field->name,
                           "is missing: %s and %s must be set together", cert_field->name,
                           key_field->name);
    } else if ((resource->kind == MODEL_LISTENER
                    ? certificate_list_check(str_of(cert), str_of(key), &e)
                    : certificate_read(str_of(cert), str_of(key), &read, &e)) != ERR_OK) {
        field_rules_report(r,
                           e.reason == ERR_REASON_PRIVATE_KEY ? key_field->name : cert_field->name,
                           "%s", e.msg);
    }
    certificate_unref(read);
}

static void check_ca_bundle(struct field_rules *r, const char *field, const char *text)
{
    struct err e = {0};
    struct x509_store_st *read = NULL;
    if (text[0] == '\0')
        return;
    if (certificate_read_ca_bundle(str_of(text), &read, &e) != ERR_OK)
        field_rules_report(r, field, "%s", e.msg);
    certificate_free_ca_bundle(read);
}

/* Returns false for patterns, IP addresses and names without a dot. */
static bool is_public_host(const char *text)
{
    struct ip_address address;
    const struct str host = str_of(text);
    for (size_t i = 0; i < host.len; i++) {
        if (strchr("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-", text[i]) ==
            NULL)
            return false;
    }
    return str_contains(host, STR(".")) && !ip_address_parse(host, &address);
}

static void check_http2(struct field_rules *r, const struct model_service *s)
{
    if (!s->http2)
        return;
    bool secure = service_upstream_may_use_tls(s);
    for (size_t i = 0; i < s->urls.n; i++) {
        secure = secure || str_starts(str_of(s->urls.v[i]), STR("https:")) ||
                 str_starts(str_of(s->urls.v[i]), STR("wss:")) ||
                 str_starts(str_of(s->urls.v[i]), STR("tls:"));
    }
    if (s->http2_only)
        field_rules_conflict(r, "http2", "has no effect with http2Only");
    else if (!secure)
        field_rules_conflict(
            r, "http2", "has no effect without an https URL; use http2Only for HTTP/2 without TLS");
}

static void check_dns01(struct field_rules *r, const struct model_domain *d)
{
    const struct model_dns01 *s = &d->dns01;
    const struct fields_field *timeout =
        fields_find(MODEL_DOMAIN, STR("dns01.propagationTimeout"), MODEL_FROM_STORE);
    const bool has_timeout = s->timeout_ns != timeout->default_int;
    if (s->module[0] == '\0' && (s->options != NULL || s->check != MODEL_DNS01_AUTHORITATIVE ||
                                 s->delay_ns != 0 || has_timeout))
        field_rules_report(r, "dns01.name", "is required: the DNS provider's module");
    if (s->module[0] != '\0' && !d->acme)
        field_rules_conflict(r, "dns01", "has no effect without \"acme\": true");
    if (s->check == MODEL_DNS01_NONE && has_timeout)
        field_rules_conflict(r, timeout->name, "has no effect with propagationCheck none");
}

static void check_acme(struct field_rules *r, const struct model_domain *d)
{
    check_dns01(r, d);
    if (!d->acme)
        return;
    if (d->cert[0] != '\0')
        field_rules_conflict(r, "acme", "cannot be combined with cert");
    if (d->patterns.n > ACME_NAMES_MAX)
        field_rules_conflict(r, "acme", "a certificate has at most %d hosts", ACME_NAMES_MAX);
    for (size_t i = 0; i < d->patterns.n; i++) {
        const char *host = d->patterns.v[i];
        const bool is_wildcard = str_starts(str_of(host), STR("*."));
        if (!is_public_host(is_wildcard ? host + 2 : host)) {
            field_rules_conflict(r, "acme",
                                 "ACME supports only public host names such as shop.example.com or "
                                 "*.example.com, not %s: set cert and key instead",
                                 host);
        } else if (is_wildcard && d->dns01.module[0] == '\0') {
            field_rules_report(r, "acme",
                               "the wildcard %s needs a DNS provider: set dns01, or cert and key "
                               "instead of acme",
                               host);
        }
    }
}

static void check_listener_proxies(struct field_rules *r, const struct model_listener *l)
{
    const struct str header = str_of(l->client_ip_header);
    if (header.len > 0 && l->protocol == MODEL_LISTENER_TCP)
        field_rules_conflict(r, "clientIpHeader", "has no effect with protocol tcp");
    else if (header.len > 0 && l->trusted_proxies.n == 0 && !trusted_proxies_is_no_header(header))
        field_rules_conflict(r, "clientIpHeader", "has no effect without trustedProxies");
    if (l->trusted_proxies.n > 0 && l->proxy_protocol == MODEL_LISTENER_PROXY_OFF &&
        (l->protocol == MODEL_LISTENER_TCP || trusted_proxies_is_no_header(header)))
        field_rules_conflict(r, "trustedProxies",
                             "has no effect without a header or proxyProtocol");
}

static void check_listener(struct field_rules *r, const struct model_listener *l)
{
    static const char needs_tls[] = "needs protocol https, or tls with tlsMode terminate";
    if (l->tls_mode != MODEL_LISTENER_PASSTHROUGH && l->protocol != MODEL_LISTENER_TLS)
        field_rules_report(r, "tlsMode", "needs protocol tls");
    if (l->alpn.n > 0 && l->tls_mode != MODEL_LISTENER_TERMINATE)
        field_rules_report(r, "alpn", "needs protocol tls with tlsMode terminate");
    check_listener_proxies(r, l);
    if (l->cert[0] != '\0' && !model_listener_terminates(l))
        field_rules_conflict(r, "cert", "%s", needs_tls);
    if (l->cert_from[0] != '\0' && !model_listener_terminates(l))
        field_rules_conflict(r, "certFrom", "%s", needs_tls);
    if (l->cert_from[0] != '\0' && l->cert[0] != '\0')
        field_rules_conflict(r, "certFrom", "cannot be combined with cert");
    if (l->client_ca[0] != '\0' && !model_listener_terminates(l))
        field_rules_conflict(r, "clientCa", "%s", needs_tls);
    if (l->client_ca[0] == '\0' && l->client_cert != MODEL_CLIENT_CERT_REQUIRED)
        field_rules_conflict(r, "clientCert", "has no effect without clientCa");
    if (l->any_sni && l->protocol != MODEL_LISTENER_HTTPS)
        field_rules_report(r, "anySni", "needs the protocol https");
    if (l->any_sni && l->client_ca[0] != '\0')
        field_rules_conflict(
            r, "anySni", "cannot be combined with clientCa, which the handshake selects by SNI");
    if (l->strict_methods && !model_listener_is_http(l))
        field_rules_report(r, "strictMethods", "needs protocol http or https");
    if (l->public_port != 0 && !model_listener_is_http(l))
        field_rules_report(r, "publicPort", "needs protocol http or https");
    if (l->protocol == MODEL_LISTENER_TCP && l->hosts.n > 0)
        field_rules_report(r, "hosts",
                           "needs protocol http, https or tls: a TCP connection names no host");
    if (l->all_namespaces && model_listener_is_open(l))
        field_rules_report(r, "allNamespaces",
                           "needs a name in namespaces, for requests without a route");
    if (l->protocol == MODEL_LISTENER_TCP && model_listener_is_open(l))
        field_rules_report(r, "namespaces",
                           "must be names with protocol tcp: no host selects a namespace");
}

bool relations_check(const struct model_resource *r, const char *base,
                     struct model_problems *problems)
{
    struct field_rules rules = {.base = base, .problems = problems};
    rules.broken = !backends_check(r, base, problems);
    if (r->kind == MODEL_SERVICE) {
        check_balance(&rules, &r->service);
        check_health(&rules, &r->service);
        check_http2(&rules, &r->service);
        rules.broken = !service_upstream_check(&r->service, base, problems) || rules.broken;
        if (r->service.tls_ca[0] != '\0' && r->service.tls_skip_verify)
            field_rules_conflict(&rules, "tlsCa", "has no effect with tlsSkipVerify");
        if (r->service.tls_subject_names.n > 0 && r->service.tls_skip_verify)
            field_rules_conflict(&rules, "tlsSubjectNames", "has no effect with tlsSkipVerify");
    } else if (r->kind == MODEL_ROUTE) {
        check_limits(&rules, &r->route);
        rules.broken = !rate_limits_check_route(r, base, problems) || rules.broken;
        check_raw_path(&rules, &r->route);
        if (r->route.redirect_https_status > 301 && r->route.redirect_https_status < 307)
            field_rules_report(&rules, "redirectHttpsStatus", "must be 301, 307 or 308");
    } else if (r->kind == MODEL_MODULE) {
        check_canary(&rules, &r->module);
        check_schedules(&rules, &r->module);
        check_workers_mode(&rules, &r->module);
    } else if (r->kind == MODEL_LISTENER) {
        check_listener(&rules, &r->listener);
    } else if (r->kind == MODEL_DOMAIN) {
        check_acme(&rules, &r->domain);
        if (r->domain.client_ca[0] == '\0' && r->domain.client_cert != MODEL_CLIENT_CERT_REQUIRED)
            field_rules_conflict(&rules, "clientCert", "has no effect without clientCa");
    }
    return !rules.broken;
}

bool relations_check_certificates(const struct model_resource *r, const char *base,
                                  struct model_problems *problems)
{
    struct field_rules rules = {.base = base, .problems = problems};
    check_certificate(&rules, r, fields_private_key(r->kind));
    if (r->kind == MODEL_SERVICE)
        check_ca_bundle(&rules, "tlsCa", r->service.tls_ca);
    else if (r->kind == MODEL_DOMAIN)
        check_ca_bundle(&rules, "clientCa", r->domain.client_ca);
    else if (r->kind == MODEL_LISTENER)
        check_ca_bundle(&rules, "clientCa", r->listener.client_ca);
    return !rules.broken;
}
