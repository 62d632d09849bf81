#include "model/fields.h"

#include <assert.h>

#include "base/container.h"
#include "base/time_units.h"
#include "codec/cron.h"
#include "codec/destination.h"
#include "codec/http/trusted_proxies.h"
#include "codec/json/json.h"
#include "model/backends.h"
#include "model/checks.h"
#include "model/expiry.h"
#include "model/health_request.h"
#include "model/model_listener.h"
#include "model/policies_checks.h"
#include "model/policies_module.h"
#include "model/rate.h"
#include "model/rate_limits.h"
#include "model/route_match.h"
#include "model/route_parameters.h"
#include "model/service_sharing.h"
#include "model/service_upstream.h"
#include "model/service_url.h"

#define AT(member) .offset = offsetof(struct model_resource, member)

enum { TEXT_MAX = 2048, SECRET_MAX = 65536, HOST_MAX = 253 };

static const struct fields_choice module_types[] = {
    {"typescript", MODEL_MODULE_TYPESCRIPT},
    {"javascript", MODEL_MODULE_JAVASCRIPT},
    {"ts", MODEL_MODULE_TYPESCRIPT},
    {"js", MODEL_MODULE_JAVASCRIPT},
    {NULL, 0},
};

static const struct fields_choice module_scopes[] = {
    {"route", MODEL_MODULE_SCOPE_ROUTE},
    {"namespace", MODEL_MODULE_SCOPE_NAMESPACE},
    {NULL, 0},
};

static const struct fields_choice module_apis[] = {
#define X(name, text) {text, MODEL_MODULE_API_##name},
    MODEL_MODULE_APIS(X)
#undef X
        {NULL, 0},
};

static const struct fields_choice propagation_checks[] = {
    {"authoritative", MODEL_DNS01_AUTHORITATIVE},
    {"resolvers", MODEL_DNS01_RESOLVERS},
    {"none", MODEL_DNS01_NONE},
    {NULL, 0},
};

static const struct fields_choice visibilities[] = {
    {"public", MODEL_VISIBILITY_PUBLIC},
    {"private", MODEL_VISIBILITY_PRIVATE},
    {NULL, 0},
};

static const struct fields_choice balances[] = {
#define BALANCER(symbol, name, uses_hash_key) {#name, MODEL_BALANCE_##symbol},
#include "model/balancers.def"
#undef BALANCER
    {NULL, 0},
};

static const struct fields_choice rate_scopes[] = {
    {"node", RATE_NODE},
    {"cluster", RATE_CLUSTER},
    {NULL, 0},
};

static const struct fields_choice client_certs[] = {
    {"required", MODEL_CLIENT_CERT_REQUIRED},
    {"optional", MODEL_CLIENT_CERT_OPTIONAL},
    {NULL, 0},
};

static const struct fields_choice listener_client_certs[] = {
    {"required", MODEL_CLIENT_CERT_REQUIRED},
    {"optional", MODEL_CLIENT_CERT_OPTIONAL},
    {"fallback", MODEL_CLIENT_CERT_FALLBACK},
    {NULL, 0},
};

static const struct fields_choice redirects[] = {
    {"host", MODEL_REDIRECTS_HOST},
    {"paths", MODEL_REDIRECTS_PATHS},
    {"off", MODEL_REDIRECTS_OFF},
    {NULL, 0},
};

static const struct fields_choice buffering_modes[] = {
    {"off", 0},
    {"chunked", MODEL_BUFFERING_REQUESTS | MODEL_BUFFERING_ONLY_CHUNKED},
    {"requests", MODEL_BUFFERING_REQUESTS},
    {"responses", MODEL_BUFFERING_RESPONSES},
    {"both", MODEL_BUFFERING_REQUESTS | MODEL_BUFFERING_RESPONSES},
    {NULL, 0},
};

static const struct fields_choice grpc_web_modes[] = {
    {"auto", MODEL_GRPC_WEB_AUTO},
    {"translate", MODEL_GRPC_WEB_TRANSLATE},
    {"pass", MODEL_GRPC_WEB_PASS},
    {NULL, 0},
};

static const struct fields_choice proxy_protocols[] = {{"off", 0}, {"v1", 1}, {"v2", 2}, {NULL, 0}};
static const struct fields_choice listener_protocols[] = {
    {"http", MODEL_LISTENER_HTTP},
    {"https", MODEL_LISTENER_HTTPS},
    {"tls", MODEL_LISTENER_TLS},
    {"tcp", MODEL_LISTENER_TCP},
    {NULL, 0},
};

static const struct fields_choice listener_proxy_protocols[] = {
    {"inherit", MODEL_LISTENER_PROXY_INHERIT},
    {"off", MODEL_LISTENER_PROXY_OFF},
    {"on", MODEL_LISTENER_PROXY_ON},
    {NULL, 0},
};

static const struct fields_choice tls_modes[] = {
    {"passthrough", MODEL_LISTENER_PASSTHROUGH},
    {"terminate", MODEL_LISTENER_TERMINATE},
    {NULL, 0},
};

static const struct fields_choice collection_types[] = {{"document", 0}, {NULL, 0}};

#define NAME_FIELD(member, what)                                                                   \
    {                                                                                              \
        .name = "name", .type = FIELDS_STRING, .flags = FIELDS_REQUIRED, AT(member),               \
        .max = MODEL_NAME_MAX, .check = checks_name, .doc = "name of the " what                    \
    }
#define NS_FIELD(member) NS_ALIAS_FIELD(member, NULL)
#define NS_ALIAS_FIELD(member, in_config)                                                          \
    {                                                                                              \
        .name = "namespace", .config_alias = (in_config), .type = FIELDS_STRING,                   \
        .flags = FIELDS_REQUIRED | FIELDS_NS, AT(member), .max = MODEL_NAME_MAX,                   \
        .check = checks_name, .doc = "namespace it belongs to"                                     \
    }
#define TAGS_FIELD(member)                                                                         \
    {                                                                                              \
        .name = "tags", .type = FIELDS_STRINGS, .output = FIELDS_OMIT_EMPTY,                       \
        .flags = FIELDS_UNIQUE, AT(member), .max = MODEL_NAME_MAX, .check = checks_name,           \
        .doc = "free-form labels"                                                                  \
    }
#define TIME_FIELD(field, snake, member, text)                                                     \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_STRING, .output = FIELDS_OMIT_EMPTY,     \
        .flags = FIELDS_SERVER_SET, AT(member), .max = MODEL_NAME_MAX, .doc = (text)               \
    }
#define BOOL_FIELD(field, snake, member, ...)                                                      \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_BOOL, AT(member), __VA_ARGS__            \
    }
#define BODY_MAX_FIELD(member, text)                                                               \
    {                                                                                              \
        .name = "maxRequestBody", .alias = "max_request_body", .type = FIELDS_INT,                 \
        .unit = SCALAR_BYTES, .output = FIELDS_OMIT_EMPTY, AT(member), .max = INT64_C(1) << 50,    \
        .doc = (text)                                                                              \
    }
#define DURATION_FIELD(field, snake, member, text, standard_name)                                  \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_DURATION, AT(member), .max = NS_PER_DAY, \
        .standard = (standard_name), .doc = (text)                                                 \
    }
/* Service tuning fields; omitted from output when they have their default. */
#define TUNING_INT_FIELD(field, snake, member, low, high, initial, text)                           \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_INT, .output = FIELDS_OMIT_EMPTY,        \
        AT(member), .min = (low), .max = (high), .default_int = (initial), .doc = (text)           \
    }
#define TUNING_DURATION_FIELD(field, snake, member, low, initial, text)                            \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_DURATION, .output = FIELDS_OMIT_EMPTY,   \
        AT(member), .min = (low), .max = NS_PER_DAY, .default_int = (initial), .doc = (text)       \
    }
#define TUNING_INTS_FIELD(field, snake, member, low, high, text)                                   \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_INTS, .output = FIELDS_OMIT_EMPTY,       \
        AT(member), .min = (low), .max = (high), .doc = (text)                                     \
    }
/* A route's override of a service's duration. */
#define FORWARDING_DURATION_FIELD(field, snake, member, text, standard_name)                       \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_DURATION, .output = FIELDS_OMIT_EMPTY,   \
        AT(route.forwarding.member), .max = NS_PER_DAY, .since = 7, .standard = (standard_name),   \
        .doc = (text)                                                                              \
    }
/* A module limit; 0 selects the server's limit and is omitted from output. */
#define MODULE_LIMIT_FIELD(field, snake, member, kind, high, text)                                 \
    {                                                                                              \
        .name = "limits." field, .alias = (snake), .type = (kind), .output = FIELDS_OMIT_EMPTY,    \
        AT(module.limits.member), .max = (high), .doc = (text)                                     \
    }
/* Fields of a canary module. */
#define CANARY_SHARE_FIELD(field, snake, member, high, initial, text)                              \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_INT, .output = FIELDS_OMIT_EMPTY,        \
        AT(member), .unit = SCALAR_SHARE, .max = (int64_t)SCALAR_PERCENT * (high),                 \
        .default_int = (int64_t)SCALAR_PERCENT * (initial), .since = 3, .doc = (text)              \
    }
#define CANARY_MATCH_FIELD(field, member, text)                                                    \
    {                                                                                              \
        .name = (field), .type = FIELDS_STRING, .output = FIELDS_OMIT_EMPTY, AT(member),           \
        .max = MODEL_NAME_MAX, .check = policies_checks_name_value, .since = 3, .doc = (text)      \
    }
#define CONFIG_FILE_FIELD(field, snake, reason)                                                    \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_REJECTED, .output = FIELDS_INPUT_ONLY,   \
        .flags = FIELDS_CONFIG_ONLY, .reject_reason = (reason), .doc = "path of a PEM file"        \
    }

#define POLICIES_FIELD(member, text)                                                               \
    {                                                                                              \
        .name = "policies", .type = FIELDS_POLICIES, .output = FIELDS_OMIT_EMPTY, AT(member),      \
        .since = 3, .doc = (text)                                                                  \
    }

/* The stored name is part of the store format. */
#define POLICY_MODULE_FIELD(member)                                                                \
    {                                                                                              \
        .name = "validator", .type = FIELDS_JSON, .output = FIELDS_INTERNAL, AT(member),           \
        .since = 3, .doc = "the module that a policy section compiles to"                          \
    }

static const char pem_file[] =
    "only a configuration file can name a file; give the PEM text instead";

static const struct fields_field namespace_fields[] = {
    NAME_FIELD(namespace.name, "namespace"),
    POLICIES_FIELD(namespace.policies,
                   "policies for all routes of the namespace, such as cors, access and headers"),
    POLICY_MODULE_FIELD(namespace.policy_module),
    {.name = "allowedHosts",
     .alias = "allowed_hosts",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_KEEP_IF_OMITTED,
     AT(namespace.allowed_hosts),
     .max = TEXT_MAX,
     .check = checks_domain_pattern,
     .since = 5,
     .doc = "host patterns that its domains must stay within; only global admins change it; "
            "omitted: unchanged; empty: any host"},
    {.name = "allowedSockets",
     .alias = "allowed_sockets",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_KEEP_IF_OMITTED,
     AT(namespace.allowed_sockets),
     .max = DESTINATION_RULE_MAX,
     .check = destination_check_rule,
     .since = 13,
     .doc = "destinations, as HOST:PORT, to which its modules may open TCP connections; only "
            "global admins change it; omitted: unchanged; empty: none"},
    {.name = "rateLimits",
     .alias = "rate_limits",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(namespace.rate_limits),
     .shape = &rate_limits_shape,
     .since = 7,
     .doc = "rate limits that routes share through sharedLimits, by name; each has windows, and "
            "optionally limitBy, rateScope, rateBlock, limitIpv6Prefix and credentialRate; "
            "omitted: unchanged"},
    {.name = "modules",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_WITH_OPTIONS | FIELDS_KEEP_IF_OMITTED,
     AT(namespace.modules),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .since = 11,
     .doc = "modules that run on all routes of the namespace, before their own; an entry may be "
            "{name, options}; omitted: unchanged"},
    {.name = "moduleOptions",
     .alias = "module_options",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_NULL_CLEARS,
     AT(namespace.module_options),
     .since = 11,
     .doc = "options of the modules, by module name, as in a route"},
    TAGS_FIELD(namespace.tags),
};

static const struct fields_field domain_fields[] = {
    NAME_FIELD(domain.name, "domain"),
    NS_FIELD(domain.ns),
    {.name = "patterns",
     .type = FIELDS_STRINGS,
     .flags = FIELDS_REQUIRED | FIELDS_UNIQUE,
     AT(domain.patterns),
     .max = TEXT_MAX,
     .check = checks_domain_pattern,
     .doc = "host patterns that route to the namespace: exact, *x, x*, *x* or /regex/"},
    {.name = "priority",
     .type = FIELDS_INT,
     AT(domain.priority),
     .min = INT32_MIN,
     .max = INT32_MAX,
     .doc = "among matching domains, the highest priority wins"},
    {.name = "cert",
     .type = FIELDS_STRING,
     .flags = FIELDS_PEM,
     AT(domain.cert),
     .max = SECRET_MAX,
     .since = 2,
     .doc = "PEM certificate chain for these hosts, leaf first; selected by SNI"},
    {.name = "key",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     AT(domain.key),
     .max = SECRET_MAX,
     .certificate = "cert",
     .since = 2,
     .doc = "PEM private key of cert"},
    CONFIG_FILE_FIELD("certFile", "cert_file", pem_file),
    CONFIG_FILE_FIELD("keyFile", "key_file", pem_file),
    BOOL_FIELD("acme", NULL, domain.acme, .output = FIELDS_OMIT_EMPTY, .since = 3,
               .doc = "obtain and renew a certificate for these hosts with ACME"),
    {.name = "dns01.name",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(domain.dns01.module),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .since = 12,
     .doc = "DNS provider for the ACME challenge dns-01, which wildcards need: a module that "
            "exports present and cleanup, such as dgate:dns-cloudflare"},
    {.name = "dns01.options",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     AT(domain.dns01.options),
     .shape = &policies_module_options,
     .since = 12,
     .doc = "the module's ctx.options, which its optionsSchema checks"},
    {.name = "dns01.propagationCheck",
     .alias = "dns01.propagation_check",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(domain.dns01.check),
     .choices = propagation_checks,
     .since = 12,
     .doc = "the servers that must have a TXT record before the CA validates it: the zone's name "
            "servers, acme.dns_resolvers, or none"},
    {.name = "dns01.propagationDelay",
     .alias = "dns01.propagation_delay_ms",
     .type = FIELDS_DURATION,
     .output = FIELDS_OMIT_EMPTY,
     AT(domain.dns01.delay_ns),
     .max = 2 * NS_PER_HOUR,
     .since = 12,
     .doc = "wait between the provider's last call and the propagation check"},
    {.name = "dns01.propagationTimeout",
     .alias = "dns01.propagation_timeout_ms",
     .type = FIELDS_DURATION,
     .output = FIELDS_OMIT_EMPTY,
     AT(domain.dns01.timeout_ns),
     .min = NS_PER_S,
     .max = 2 * NS_PER_HOUR,
     .default_int = 10 * NS_PER_MINUTE,
     .since = 12,
     .doc = "timeout of the propagation check"},
    {.name = "clientCa",
     .alias = "client_ca",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_PEM,
     AT(domain.client_ca),
     .max = SECRET_MAX,
     .since = 3,
     .doc = "PEM CA bundle that verifies client certificates (mTLS); CRLs in it are "
            "enforced"},
    {.name = "clientCert",
     .alias = "client_cert",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(domain.client_cert),
     .choices = client_certs,
     .since = 3,
     .doc = "whether a client certificate is required; an optional one is still verified"},
    CONFIG_FILE_FIELD("clientCaFile", "client_ca_file", pem_file),
    {.name = "patternTiers",
     .alias = "pattern_tiers",
     .type = FIELDS_INTS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_SERVER_SET,
     AT(domain.pattern_tiers),
     .max = INT64_C(1) << 50,
     .since = 5,
     .doc = "one tier per pattern; between namespaces the lowest tier wins, regardless of "
            "priority; set by the server, ignored on input"},
    BOOL_FIELD("certRestricted", "cert_restricted", domain.cert_restricted,
               .output = FIELDS_OMIT_EMPTY, .flags = FIELDS_SERVER_SET, .since = 5,
               .doc = "the certificate is not used for hosts of other namespaces; set by the "
                      "server, ignored on input"),
    TAGS_FIELD(domain.tags),
};

static const struct fields_field service_fields[] = {
    NAME_FIELD(service.name, "service"),
    {.name = "urls",
     .type = FIELDS_STRINGS,
     .required_unless = "discover",
     AT(service.urls),
     .max = TEXT_MAX,
     .check = service_url_check,
     .doc = "upstream URLs (http, https, h2c, ws, wss, tcp, tls or unix); a URL's path is "
            "prepended to the request path; a URL listed twice gets twice the traffic; omit it "
            "with discover"},
    NS_FIELD(service.ns),
    {.name = "balance",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.balance),
     .choices = balances,
     .doc = "load-balancing algorithm: round robin, fewest requests in flight, hash of hashOn, "
            "or lowest latency"},
    {.name = "hashOn",
     .alias = "hash_on",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.hash_on),
     .max = TEXT_MAX,
     .check = checks_hash_on,
     .doc = "hash key for balance hash: ip, path, header:NAME or cookie:NAME; empty: ip"},
    TUNING_INTS_FIELD("weights", NULL, service.weights, 1, 1000,
                      "weight of each URL, in the order of urls; empty: equal weights"),
    TUNING_INT_FIELD("maxFails", "max_fails", service.max_fails, 0, 1000, 3,
                     "passive health check: consecutive failures after which a URL is ejected; 0: "
                     "never"),
    TUNING_DURATION_FIELD("failTimeout", "fail_timeout_ms", service.fail_timeout_ns, NS_PER_MS,
                          10000 * (int64_t)NS_PER_MS,
                          "how long a URL stays ejected; then one request at a time probes it"),
    TUNING_INTS_FIELD("failStatuses", "fail_statuses", service.fail_statuses, 400, 599,
                      "response statuses that count as failures"),
    BOOL_FIELD("failFast", "fail_fast", service.fail_fast, .output = FIELDS_OMIT_EMPTY, .since = 3,
               .doc = "respond 503 immediately while no URL is healthy, instead of trying all of "
                      "them"),
    {.name = "healthPath",
     .alias = "health_path",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.health_path),
     .max = TEXT_MAX,
     .check = checks_health_path,
     .doc = "path of the active health check, with an optional query; empty: no checks"},
    BOOL_FIELD("healthConnect", "health_connect", service.health_connect,
               .output = FIELDS_OMIT_EMPTY, .since = 7,
               .doc = "active health check that only connects, instead of healthPath"),
    TUNING_DURATION_FIELD("healthInterval", "health_interval_ms", service.health_interval_ns,
                          10 * (int64_t)NS_PER_MS, 5000 * (int64_t)NS_PER_MS,
                          "interval between health checks"),
    TUNING_DURATION_FIELD("healthTimeout", "health_timeout_ms", service.health_timeout_ns,
                          10 * (int64_t)NS_PER_MS, 2000 * (int64_t)NS_PER_MS,
                          "timeout of one health check"),
    TUNING_INT_FIELD("healthyThreshold", "healthy_threshold", service.healthy_threshold, 1, 100, 2,
                     "consecutive successful checks that mark a URL as up"),
    TUNING_INT_FIELD("unhealthyThreshold", "unhealthy_threshold", service.unhealthy_threshold, 1,
                     100, 3, "consecutive failed checks that mark a URL as down"),
    TUNING_INTS_FIELD("healthStatuses", "health_statuses", service.health_statuses, 100, 599,
                      "statuses of a successful health check; empty: 200 to 399"),
#include "model/service_upstream_fields.def"
    {.name = "retries",
     .type = FIELDS_INT,
     AT(service.retries),
     .default_int = 3,
     .max = 100,
     .doc = "maximum retries, capped by limits.retries_max"},
    DURATION_FIELD("retryTimeout", "retry_timeout_ms", service.retry_timeout_ns,
                   "delay before each retry", "retryDelay"),
    {.name = "retryBudget",
     .alias = "retry_budget",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(service.retry_budget),
     .unit = SCALAR_SHARE,
     .max = INT64_C(10000) * SCALAR_PERCENT,
     .since = 7,
     .doc = "maximum retries, in percent of the last 10 seconds' requests; 0: 20 for routes with "
            "their own retry settings, and no limit for others; omitted: unchanged"},
    {.name = "retryBudgetMin",
     .alias = "retry_budget_min",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(service.retry_budget_min),
     .default_int = 10,
     .max = 1000000,
     .since = 7,
     .doc = "retries per second and node that are allowed beyond retryBudget; omitted: unchanged"},
    {.name = "maxConcurrent",
     .alias = "max_concurrent",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.max_concurrent),
     .max = RATE_REQUESTS_MAX,
     .since = 9,
     .doc = "maximum concurrent requests per node, from all routes; further ones get 503; 0: no "
            "limit"},
    BOOL_FIELD("adaptiveConcurrency", "adaptive_concurrency", service.adaptive_concurrency,
               .output = FIELDS_OMIT_EMPTY, .since = 9,
               .doc = "shed load with 503 while the upstream's latency rises with its load"),
    DURATION_FIELD("connectTimeout", "connect_timeout_ms", service.connect_timeout_ns,
                   "connect timeout; 0: limits.connect_timeout_ms", NULL),
    DURATION_FIELD("requestTimeout", "request_timeout_ms", service.request_timeout_ns,
                   "response header timeout; 0: limits.request_timeout_ms", "attemptTimeout"),
    TUNING_DURATION_FIELD(
        "totalTimeout", "total_timeout_ms", service.total_timeout_ns, 0, 0,
        "timeout of the whole request, including retries and the response body; 0: "
        "none"),
    TUNING_DURATION_FIELD("idleTimeout", "idle_timeout_ms", service.idle_timeout_ns, 0, 0,
                          "timeout between two reads of the response; 0: "
                          "limits.upstream_idle_timeout_ms"),
    BOOL_FIELD("tlsSkipVerify", "tls_skip_verify", service.tls_skip_verify, .since = 2,
               .doc = "do not verify the upstream's certificate"),
    {.name = "tlsCa",
     .alias = "tls_ca",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_PEM,
     AT(service.tls_ca),
     .max = SECRET_MAX,
     .since = 3,
     .doc = "PEM CA bundle that verifies upstreams, instead of the system CAs"},
    {.name = "tlsServerName",
     .alias = "tls_server_name",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.tls_server_name),
     .max = HOST_MAX,
     .check = checks_host,
     .since = 3,
     .doc = "server name for SNI and certificate verification; empty: the host of the URL"},
    BOOL_FIELD("tlsServerNameFromHost", "tls_server_name_from_host",
               service.tls_server_name_from_host, .output = FIELDS_OMIT_EMPTY, .since = 6,
               .doc = "use the Host that the upstream gets for SNI and certificate verification"),
    {.name = "tlsSubjectNames",
     .alias = "tls_subject_names",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_KEEP_IF_OMITTED,
     AT(service.tls_subject_names),
     .max = TEXT_MAX,
     .check = checks_subject_name,
     .since = 8,
     .doc = "DNS names or URIs, such as SPIFFE IDs, of which the upstream's certificate must have "
            "one, instead of the server name; omitted: unchanged, as is an omitted tlsCa"},
    {.name = "tlsCert",
     .alias = "tls_cert",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_PEM,
     AT(service.tls_cert),
     .max = SECRET_MAX,
     .since = 3,
     .doc = "PEM client certificate chain for mTLS to upstreams, leaf first"},
    {.name = "tlsKey",
     .alias = "tls_key",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     .flags = FIELDS_OMIT_UNSET,
     AT(service.tls_key),
     .max = SECRET_MAX,
     .certificate = "tlsCert",
     .since = 3,
     .doc = "PEM private key of tlsCert"},
    CONFIG_FILE_FIELD("tlsCaFile", "tls_ca_file", pem_file),
    CONFIG_FILE_FIELD("tlsCertFile", "tls_cert_file", pem_file),
    CONFIG_FILE_FIELD("tlsKeyFile", "tls_key_file", pem_file),
    BOOL_FIELD("http2", NULL, service.http2, .output = FIELDS_OMIT_EMPTY, .since = 3,
               .doc = "offer HTTP/2 to HTTPS upstreams for all requests, not only for gRPC"),
    BOOL_FIELD("http2Only", "http2_only", service.http2_only, .since = 3,
               .doc = "always use HTTP/2 to the upstream, also without TLS (h2c)"),
    {.name = "proxyProtocol",
     .alias = "proxy_protocol",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(service.proxy_protocol),
     .choices = proxy_protocols,
     .since = 7,
     .doc = "begin each upstream connection with a PROXY protocol header that names the client; "
            "omitted: unchanged"},
    BOOL_FIELD("hideDGateHeaders", "hide_dgate_headers", service.hide_dgate_headers,
               .doc = "do not send X-DGate-* and Via headers to the upstream"),
    BOOL_FIELD("disableQueryParams", "disable_query_params", service.disable_query_params,
               .doc = "do not send the query to the upstream"),
    BOOL_FIELD("hideVia", "hide_via", service.hide_via, .output = FIELDS_OMIT_EMPTY, .since = 2,
               .doc = "do not add Via, and remove the Via of other proxies from the upstream "
                      "request"),
    BOOL_FIELD("keepRequestId", "keep_request_id", service.keep_request_id,
               .output = FIELDS_OMIT_EMPTY, .since = 6,
               .doc = "keep the X-Request-Id of the upstream's response instead of replacing it"),
    {.name = "grpcWeb",
     .alias = "grpc_web",
     .since = 6,
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.grpc_web),
     .choices = grpc_web_modes,
     .doc = "translate gRPC-Web to gRPC, or pass it on; auto: pass it on if all URLs use "
            "HTTP/1.1 without TLS"},
    {.name = "rewriteRedirects",
     .alias = "rewrite_redirects",
     .since = 2,
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.rewrite_redirects),
     .default_int = MODEL_REDIRECTS_HOST,
     .choices = redirects,
     .doc = "host: rewrite a Location that names the upstream; paths: also restore the "
            "stripped prefix in Location and cookie paths; off: no rewriting"},
    {.name = "locationRewrites",
     .alias = "location_rewrites",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(service.location_rewrites),
     .max = TEXT_MAX,
     .check = checks_rewrite_rule,
     .since = 12,
     .doc = "rules \"FROM TO\" that replace a prefix of the URL in Location and Refresh; the first "
            "match precedes rewriteRedirects"},
    {.name = "cookiePathRewrites",
     .alias = "cookie_path_rewrites",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(service.cookie_path_rewrites),
     .max = TEXT_MAX,
     .check = checks_rewrite_rule,
     .since = 12,
     .doc = "such rules for a prefix of the Path in Set-Cookie"},
    {.name = "cookieDomainRewrites",
     .alias = "cookie_domain_rewrites",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(service.cookie_domain_rewrites),
     .max = TEXT_MAX,
     .check = checks_rewrite_rule,
     .since = 12,
     .doc = "such rules for the whole Domain in Set-Cookie"},
    BODY_MAX_FIELD(service.max_request_body,
                   "maximum request body size in bytes (413 if larger); 0: "
                   "limits.request_body_max"),
    {.name = "maxResponseBody",
     .alias = "max_response_body",
     .type = FIELDS_INT,
     .unit = SCALAR_BYTES,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.max_response_body),
     .max = INT64_C(1) << 50,
     .since = 3,
     .doc = "maximum response body size in bytes (502 if larger); 0: no limit"},
    {.name = "buffering",
     .since = 12,
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.buffering),
     .choices = buffering_modes,
     .doc = "bodies to buffer in memory and on disk, so that slow clients do not occupy the "
            "upstream; chunked: only requests without Content-Length"},
    {.name = "sharedWith",
     .alias = "shared_with",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(service.shared_with),
     .max = MODEL_NAME_MAX,
     .check = service_sharing_check_namespace,
     .since = 7,
     .doc = "namespaces whose routes may use the service as NAMESPACE/NAME, with its client "
            "certificate and without the policies of its namespace"},
    TAGS_FIELD(service.tags),
};

static const struct fields_field route_fields[] = {
    NAME_FIELD(route.name, "route"),
    {.name = "paths",
     .type = FIELDS_STRINGS,
     .flags = FIELDS_UNIQUE,
     .required_unless = "listeners",
     AT(route.paths),
     .max = TEXT_MAX,
     .check = checks_route_path,
     .doc = "path patterns: /literal, {name}, {name:regex}, a trailing * or **; or ~REGEX for "
            "the whole path; omit it on tcp and tls listeners"},
    {.name = "methods",
     .type = FIELDS_STRINGS,
     .flags = FIELDS_UNIQUE | FIELDS_UPPER,
     AT(route.methods),
     .max = MODEL_NAME_MAX,
     .exclusive = "*",
     .check = checks_method,
     .doc = "HTTP methods such as GET or PROPFIND, or \"*\" alone for all; omitted: all, but "
            "an update of a route that lists methods must have it; only with paths"},
    {.name = "hosts",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_KEEP_IF_OMITTED,
     AT(route.match.hosts),
     .max = HOST_MAX,
     .check = route_match_check_host,
     .since = 7,
     .doc = "hosts that the route is limited to, exact or *.suffix; kept if omitted, [] removes "
            "them"},
    {.name = "when",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(route.match.when),
     .shape = &route_match_when_shape,
     .since = 7,
     .doc = "conditions on headers, query and cookies, by name: a value, a list of values, "
            "{regex} or {present}; and clients, a list of IP addresses and CIDR ranges; kept if "
            "omitted, {} removes them"},
    {.name = "order",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(route.match.order),
     .max = ROUTE_MATCH_ORDER_MAX,
     .check = route_match_check_order,
     .since = 7,
     .doc = "among equally specific routes, the one whose text sorts first wins; kept if omitted"},
    {.name = "listeners",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_KEEP_IF_OMITTED,
     AT(route.listeners),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .since = 7,
     .doc = "listeners that serve the route; omitted: unchanged; empty: proxy.port and "
            "proxy.tls.port"},
    BOOL_FIELD("defaultPorts", "default_ports", route.default_ports, .output = FIELDS_OMIT_EMPTY,
               .flags = FIELDS_KEEP_IF_OMITTED, .since = 12,
               .doc = "serve a route that has listeners on proxy.port and proxy.tls.port too; "
                      "omitted: unchanged"),
    BOOL_FIELD("preserveHost", "preserve_host", route.preserve_host,
               .doc = "forward the client's Host header to the upstream"),
    BOOL_FIELD("stripPath", "strip_path", route.strip_path,
               .doc = "strip what precedes the pattern's final wildcard from the path"),
    BOOL_FIELD("rawPath", "raw_path", route.raw_path, .output = FIELDS_OMIT_EMPTY, .since = 6,
               .doc = "forward the path byte for byte instead of the normalized path"),
    BOOL_FIELD("rawPathFallback", "raw_path_fallback", route.raw_path_fallback,
               .output = FIELDS_OMIT_EMPTY, .since = 12,
               .doc = "with rawPath: forward the normalized path instead of responding 400 if the "
                      "raw one could leave the route"),
    BOOL_FIELD("redirectHttps", "redirect_https", route.redirect_https, .output = FIELDS_OMIT_EMPTY,
               .flags = FIELDS_KEEP_IF_OMITTED, .since = 10,
               .doc = "redirect plain HTTP requests to HTTPS (307); omitted: unchanged"),
    {.name = "service",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.service),
     .max = SERVICE_SHARING_REFERENCE_MAX,
     .check = service_sharing_check_reference,
     .doc = "service in the same namespace, or a shared one as NAMESPACE/NAME; without it or "
            "backends, a module or policy must respond"},
    {.name = "backends",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.forwarding.backends),
     .shape = &backends_shape,
     .since = 7,
     .doc = "instead of service: a list of {service, weight, policies} or {status, weight}, of "
            "which each request gets one by weight"},
    FORWARDING_DURATION_FIELD("totalTimeout", "total_timeout_ms", total_timeout_ns,
                              "timeout of the whole request, including retries and the response "
                              "body; 0: the service's",
                              NULL),
    FORWARDING_DURATION_FIELD("attemptTimeout", "attempt_timeout_ms", attempt_timeout_ns,
                              "response header timeout of each attempt; 0: the service's "
                              "attemptTimeout",
                              NULL),
    {.name = "idleTimeout",
     .alias = "idle_timeout_ms",
     .type = FIELDS_DURATION,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.forwarding.idle_timeout_ns),
     .max = NS_PER_DAY,
     .since = 12,
     .doc = "timeout between two reads of the response; it also extends "
            "limits.tunnel_idle_timeout_ms; 0: the service's"},
    {.name = "retries",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.forwarding.retries),
     .default_int = -1,
     .min = -1,
     .max = 100,
     .since = 7,
     .doc = "maximum retries, capped by limits.retries_max; -1: the service's"},
    {.name = "retryOn",
     .alias = "retry_on",
     .type = FIELDS_INTS,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.forwarding.retry_on),
     .min = 400,
     .max = 599,
     .since = 7,
     .doc = "response statuses after which an idempotent request is retried"},
    {.name = "retryMethods",
     .alias = "retry_methods",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_UPPER,
     AT(route.forwarding.retry_methods),
     .max = MODEL_NAME_MAX,
     .check = backends_check_retry_method,
     .since = 12,
     .doc = "methods such as POST that are retried like idempotent ones; the upstream may then "
            "process a request twice"},
    FORWARDING_DURATION_FIELD("retryTimeout", "retry_timeout_ms", retry_timeout_ns,
                              "delay before each retry; 0: the service's", "retryDelay"),
    NS_FIELD(route.ns),
    {.name = "modules",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_WITH_OPTIONS,
     AT(route.modules),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .doc = "modules in the same namespace, or built-in ones such as dgate:webhook, in execution "
            "order; an entry may be {name, options}"},
    {.name = "moduleOptions",
     .alias = "module_options",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_NULL_CLEARS,
     AT(route.module_options),
     .since = 6,
     .doc = "options of the modules, by module name; if omitted, a module that is listed only by "
            "name keeps its stored options"},
    {.name = "skipModules",
     .alias = "skip_modules",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(route.skip_modules),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .since = 11,
     .doc = "names in the namespace's modules that do not run on this route"},
    {.name = "rateLimit",
     .alias = "rate_limit",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.rate_limit),
     .max = RATE_REQUESTS_MAX,
     .doc = "requests per ratePeriod; 0: no limit"},
    {.name = "ratePeriod",
     .alias = "rate_period_ms",
     .type = FIELDS_DURATION,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.rate_period_ns),
     .default_int = MODEL_RATE_PERIOD_NS,
     .min = MODEL_RATE_PERIOD_NS,
     .max = NS_PER_DAY,
     .doc = "period of rateLimit"},
    {.name = "rateBurst",
     .alias = "rate_burst",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.rate_burst),
     .max = RATE_REQUESTS_MAX,
     .doc = "burst size; 0: same as rateLimit"},
    {.name = "rateWindows",
     .alias = "rate_windows",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(route.rates.windows),
     .max = RATE_LIMITS_TEXT_MAX,
     .check = rate_limits_check_window,
     .since = 7,
     .doc = "rate limits that all apply, such as 10/1s or \"1000/1h burst 50\"; at most 8; "
            "omitted: unchanged, as are an omitted limitBy, rateScope, rateBlock and rateHeaders"},
    {.name = "rateScope",
     .alias = "rate_scope",
     .since = 4,
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.rate_scope),
     .choices = rate_scopes,
     .doc = "apply rateLimit and rateWindows per node or across the cluster"},
    {.name = "rateBlock",
     .alias = "rate_block",
     .since = 4,
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.rate_block),
     .max = RATE_REQUESTS_MAX,
     .doc = "with rateScope cluster: requests that a node admits before it informs the "
            "others; 0: derived from the rate"},
    {.name = "maxConcurrent",
     .alias = "max_concurrent",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.max_concurrent),
     .max = RATE_REQUESTS_MAX,
     .doc = "maximum concurrent requests; 0: no limit"},
    {.name = "limitBy",
     .alias = "limit_by",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.limit_by),
     .max = MODEL_NAME_MAX,
     .check = checks_limit_by,
     .doc = "key of the rate and concurrency limits: client (default), route, caller or "
            "header:NAME"},
    {.name = "limitIpv6Prefix",
     .alias = "limit_ipv6_prefix",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(route.rates.ipv6_prefix),
     .max = RATE_LIMITS_IPV6_BITS,
     .since = 7,
     .doc = "prefix length by which these limits count IPv6 clients, such as 64; 0: "
            "proxy.limit_ipv6_prefix; omitted: unchanged"},
    {.name = "limitGroup",
     .alias = "limit_group",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.rates.group),
     .max = MODEL_NAME_MAX,
     .check = rate_limits_check_group,
     .since = 12,
     .doc = "routes of a namespace with the same group and equal limits share the counts of "
            "rateLimit, rateWindows and maxConcurrent; empty: the route counts alone"},
    {.name = "sharedLimits",
     .alias = "shared_limits",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_KEEP_IF_OMITTED,
     AT(route.rates.shared),
     .max = MODEL_NAME_MAX,
     .check = rate_limits_check_name,
     .since = 7,
     .doc = "names in the namespace's rateLimits that also apply; at most 8; omitted: unchanged"},
    {.name = "rateHeaders",
     .alias = "rate_headers",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.rates.headers),
     .choices = rate_limits_header_choices,
     .since = 7,
     .doc = "response headers with the remaining quota; standard: RateLimit and RateLimit-Policy; "
            "legacy: X-RateLimit-*; kong: those of Kong"},
    BODY_MAX_FIELD(route.max_request_body,
                   "maximum request body size in bytes (413 if larger); 0: the service's limit"),
    POLICIES_FIELD(route.policies,
                   "route policies; a section replaces the namespace's section, and false "
                   "disables it"),
    POLICY_MODULE_FIELD(route.policy_module),
    {.name = "summary",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.docs.summary),
     .max = ROUTE_PARAMETERS_SUMMARY_MAX,
     .since = 8,
     .doc = "short description of the route's operation"},
    {.name = "description",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.docs.description),
     .max = ROUTE_PARAMETERS_DESCRIPTION_MAX,
     .since = 8,
     .doc = "long description of the route's operation"},
    {.name = "parameters",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     AT(route.docs.parameters),
     .shape = &route_parameters_shape,
     .since = 8,
     .doc = "parameter descriptions: a list of {name, in, description, required}, where in is "
            "path, query, header or cookie; style, explode and schema tell MCP tools how to send "
            "a value; only the validate policy checks requests"},
    TAGS_FIELD(route.tags),
};

static const struct fields_field module_fields[] = {
    NAME_FIELD(module.name, "module"),
    NS_FIELD(module.ns),
    {.name = "payload",
     .type = FIELDS_SOURCE,
     .flags = FIELDS_REQUIRED,
     AT(module.payload),
     .max = MODEL_SOURCE_MAX,
     .doc = "source in base64; payloadRaw takes plain text"},
    {.name = "payloadRaw",
     .alias = "payload_raw",
     .type = FIELDS_RAW_SOURCE,
     .output = FIELDS_INPUT_ONLY,
     AT(module.payload),
     .max = MODEL_SOURCE_MAX,
     .doc = "source as plain text, instead of payload"},
    {.name = "payloadFile",
     .alias = "payload_file",
     .type = FIELDS_REJECTED,
     .output = FIELDS_INPUT_ONLY,
     .reject_reason =
         "only a configuration file can name a source file; give payload or payloadRaw",
     .doc = "in a configuration file: path of the source, relative to that file, instead "
            "of payload"},
    {.name = "moduleType",
     .alias = "module_type",
     .type = FIELDS_ENUM,
     AT(module.type),
     .default_int = MODEL_MODULE_TYPESCRIPT,
     .choices = module_types,
     .doc = "source language"},
    {.name = "moduleApi",
     .alias = "module_api",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.api),
     .default_int = MODEL_MODULE_API_AUTO,
     .choices = module_apis,
     .doc = "version of the ctx API; auto: detected from the source"},
    {.name = "scope",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.scope),
     .default_int = MODEL_MODULE_SCOPE_ROUTE,
     .choices = module_scopes,
     .since = 9,
     .doc = "route: each route has its own instance of the module, with its own top-level "
            "variables; namespace: all routes share one"},
    BOOL_FIELD("background", NULL, module.background, .output = FIELDS_OMIT_EMPTY, .since = 13,
               .doc = "its timers outlive their request, and end with the module's instance"),
    MODULE_LIMIT_FIELD("cpu", "limits.cpu_ms", cpu_ns, FIELDS_DURATION, NS_PER_HOUR,
                       "CPU time limit of one call; 0: limits.module_cpu_ms"),
    MODULE_LIMIT_FIELD("wall", "limits.wall_ms", wall_ns, FIELDS_DURATION, NS_PER_HOUR,
                       "wall time limit of one call; 0: limits.module_wall_ms"),
    {.name = "limits.body",
     .type = FIELDS_INT,
     .unit = SCALAR_BYTES,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.limits.body),
     .max = (int64_t)256 * 1024 * 1024,
     .doc = "maximum size in bytes of a body that is read or written; 0: limits.module_body_max"},
    MODULE_LIMIT_FIELD("fetches", NULL, fetches, FIELDS_INT, 10000,
                       "maximum fetch() calls per request; 0: limits.module_fetches"),
    MODULE_LIMIT_FIELD("timers", NULL, timers, FIELDS_INT, 10000,
                       "maximum active timers per request; 0: limits.module_timers"),
    MODULE_LIMIT_FIELD("logRate", "limits.log_rate", log_rate, FIELDS_INT, 1000 * 1000,
                       "maximum log lines per second; 0: limits.module_log_rate"),
    {.name = "schedules",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(module.schedules),
     .max = CRON_TEXT_MAX,
     .check = cron_check,
     .since = 6,
     .doc = "cron expressions (five fields, UTC) at which the module's scheduled() is called; at "
            "most 16"},
    {.name = "versionOf",
     .standard = "canaryOf",
     .alias = "version_of",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.version_of),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .since = 3,
     .doc = "makes this module a canary of another one in the same namespace, on all its "
            "routes"},
    {.name = "share",
     .standard = "percent",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(module.share),
     .unit = SCALAR_SHARE,
     .max = INT64_C(100) * SCALAR_PERCENT,
     .since = 3,
     .doc = "percentage of callers (or client addresses, without authentication) that get "
            "the canary; the assignment is sticky"},
    CANARY_MATCH_FIELD("header", module.header,
                       "requests with this header also get the canary: NAME or NAME=VALUE"),
    CANARY_MATCH_FIELD("cookie", module.cookie,
                       "requests with this cookie also get the canary: NAME or NAME=VALUE"),
    CANARY_SHARE_FIELD("maxErrors", "max_errors", module.max_errors, 100, 5,
                       "percentage points by which the canary's error rate may exceed the stable "
                       "module's before it is rolled back"),
    CANARY_SHARE_FIELD("maxCpu", "max_cpu", module.max_cpu, 100000, 300,
                       "maximum CPU time of the canary, in percent of the stable module's; 0: no "
                       "limit"),
    {.name = "optionsSchema",
     .alias = "options_schema",
     .type = FIELDS_JSON,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_NULL_CLEARS,
     AT(module.options_schema),
     .since = 6,
     .doc = "JSON Schema of the module's options on a route; null removes it, and omitting it "
            "keeps the stored one"},
    {.name = "compiled",
     .type = FIELDS_JSON,
     .output = FIELDS_INTERNAL,
     AT(module.compiled),
     .doc = "compiled form of the source"},
    TAGS_FIELD(module.tags),
};

static const struct fields_field collection_fields[] = {
    NAME_FIELD(collection.name, "collection"),
    NS_FIELD(collection.ns),
    {.name = "schema",
     .type = FIELDS_JSON,
     AT(collection.schema),
     .doc = "JSON Schema of the documents, or null"},
    {.name = "visibility",
     .type = FIELDS_ENUM,
     AT(collection.visibility),
     .default_int = MODEL_VISIBILITY_PUBLIC,
     .choices = visibilities,
     .doc = "whether the admin API and other namespaces may read the documents"},
    {.name = "type",
     .type = FIELDS_ENUM,
     AT(collection.type),
     .choices = collection_types,
     .doc = "collection type"},
    TAGS_FIELD(collection.tags),
};

static const struct fields_field document_fields[] = {
    {.name = "id",
     .type = FIELDS_STRING,
     .flags = FIELDS_REQUIRED,
     AT(document.id),
     .max = MODEL_DOCUMENT_ID_MAX,
     .check = checks_document_id,
     .doc = "ID, unique within the collection"},
    TIME_FIELD("createdAt", "created_at", document.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", document.updated_at,
               "time of the last update; set by the server, ignored on input"),
    NS_ALIAS_FIELD(document.ns, "NamespaceName"),
    {.name = "collection",
     .config_alias = "CollectionName",
     .type = FIELDS_STRING,
     .flags = FIELDS_REQUIRED,
     AT(document.collection),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .doc = "collection it belongs to"},
    {.name = "data",
     .type = FIELDS_JSON,
     .flags = FIELDS_REQUIRED,
     AT(document.data),
     .doc = "any JSON value"},
};

static const struct fields_field secret_fields[] = {
    NAME_FIELD(secret.name, "secret"),
    NS_ALIAS_FIELD(secret.ns, "NamespaceName"),
    {.name = "data",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     .flags = FIELDS_REQUIRED,
     AT(secret.data),
     .max = SECRET_MAX,
     .check = checks_secret,
     .doc = "the secret text; never shown again"},
    {.name = "dataFile",
     .alias = "data_file",
     .type = FIELDS_REJECTED,
     .output = FIELDS_INPUT_ONLY,
     .flags = FIELDS_CONFIG_ONLY,
     .reject_reason = "only a configuration file can name a file; give data instead",
     .doc = "path of a file with the text; a final newline is dropped"},
    TIME_FIELD("createdAt", "created_at", secret.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", secret.updated_at,
               "time of the last update; set by the server, ignored on input"),
    TAGS_FIELD(secret.tags),
};

static const struct fields_field listener_fields[] = {
    NAME_FIELD(listener.name, "listener"),
    {.name = "port",
     .type = FIELDS_INT,
     .flags = FIELDS_REQUIRED,
     AT(listener.port),
     .min = 1,
     .max = UINT16_MAX,
     .since = 7,
     .doc = "TCP port on the addresses of proxy.host, within proxy.listener_ports"},
    {.name = "protocol",
     .type = FIELDS_ENUM,
     AT(listener.protocol),
     .choices = listener_protocols,
     .since = 7,
     .doc = "what clients send: HTTP, HTTPS, TLS that is routed by SNI, or plain TCP"},
    {.name = "hosts",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(listener.hosts),
     .max = HOST_MAX,
     .check = model_listener_check_host,
     .since = 7,
     .doc = "host names or *.suffix; on a shared port the most specific one wins; empty: any "
            "host"},
    {.name = "namespaces",
     .type = FIELDS_STRINGS,
     .flags = FIELDS_REQUIRED | FIELDS_UNIQUE,
     AT(listener.namespaces),
     .max = MODEL_NAME_MAX,
     .exclusive = "*",
     .check = checks_name,
     .since = 7,
     .doc = "namespaces whose routes may attach and share its hosts, or \"*\" alone: every "
            "namespace, each for the hosts of its own domains"},
    BOOL_FIELD("allNamespaces", "all_namespaces", listener.all_namespaces,
               .output = FIELDS_OMIT_EMPTY, .since = 8,
               .doc = "the routes of every namespace may attach, and share hosts with those of "
                      "namespaces"),
    {.name = "publicPort",
     .alias = "public_port",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(listener.public_port),
     .max = UINT16_MAX,
     .since = 7,
     .doc = "port that clients connect to, for redirects and X-Forwarded-Port; 0: same as port"},
    {.name = "trustedProxies",
     .alias = "trusted_proxies",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(listener.trusted_proxies),
     .max = MODEL_NAME_MAX,
     .check = policies_checks_ip_range,
     .since = 12,
     .doc = "IP addresses and CIDR ranges of the proxies that may name the client; empty: as on "
            "proxy.port"},
    {.name = "clientIpHeader",
     .alias = "client_ip_header",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(listener.client_ip_header),
     .max = TRUSTED_PROXIES_HEADER_MAX,
     .check = trusted_proxies_check_header,
     .since = 12,
     .doc = "header in which trustedProxies name the client, by default X-Forwarded-For; none: "
            "trust no header on this port"},
    {.name = "proxyProtocol",
     .alias = "proxy_protocol",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(listener.proxy_protocol),
     .choices = listener_proxy_protocols,
     .since = 12,
     .doc = "require a PROXY protocol header from trusted proxies, or from every peer if there "
            "are none; inherit: as proxy.proxy_protocol"},
    {.name = "tlsMode",
     .alias = "tls_mode",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(listener.tls_mode),
     .choices = tls_modes,
     .since = 7,
     .doc = "with protocol tls: pass the TLS connection through, or decrypt it"},
    {.name = "alpn",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(listener.alpn),
     .max = MODEL_LISTENER_ALPN_MAX,
     .check = model_listener_check_alpn,
     .since = 12,
     .doc = "with tlsMode terminate: ALPN protocols in order of preference, such as h2 for gRPC; "
            "empty: none is negotiated"},
    {.name = "cert",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_PEM,
     AT(listener.cert),
     .max = SECRET_MAX,
     .since = 7,
     .doc = "PEM certificate chains, each with its leaf first; selected by SNI, before those of "
            "domains"},
    {.name = "key",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     .flags = FIELDS_OMIT_UNSET,
     AT(listener.key),
     .max = SECRET_MAX,
     .certificate = "cert",
     .since = 7,
     .doc = "PEM private keys, one for each chain of cert and in the same order; at most 16"},
    {.name = "certFrom",
     .alias = "cert_from",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(listener.cert_from),
     .max = MODEL_NAME_MAX,
     .check = checks_name,
     .since = 12,
     .doc = "another listener, whose cert and key this one uses instead of a copy"},
    CONFIG_FILE_FIELD("certFile", "cert_file", pem_file),
    CONFIG_FILE_FIELD("keyFile", "key_file", pem_file),
    {.name = "clientCa",
     .alias = "client_ca",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_PEM,
     AT(listener.client_ca),
     .max = SECRET_MAX,
     .since = 7,
     .doc = "PEM CA bundle that verifies client certificates (mTLS); CRLs in it are enforced"},
    {.name = "clientCert",
     .alias = "client_cert",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(listener.client_cert),
     .choices = listener_client_certs,
     .since = 7,
     .doc = "whether a client certificate is required; an optional one is still verified; "
            "fallback: an invalid one counts as none"},
    CONFIG_FILE_FIELD("clientCaFile", "client_ca_file", pem_file),
    BOOL_FIELD("strictMethods", "strict_methods", listener.strict_methods,
               .output = FIELDS_OMIT_EMPTY, .since = 7,
               .doc = "respond 404 instead of 405 to other methods, and do not use GET routes "
                      "for HEAD"),
    BOOL_FIELD("anySni", "any_sni", listener.any_sni, .output = FIELDS_OMIT_EMPTY, .since = 12,
               .doc = "serve its hosts also if SNI is missing or selects another listener, instead "
                      "of responding 421"),
    TAGS_FIELD(listener.tags),
};

#define ROLES_FIELD(member)                                                                        \
    {                                                                                              \
        .name = "roles", .type = FIELDS_ROLES, .flags = FIELDS_REQUIRED, AT(member),               \
        .doc = "role per namespace: admin, editor or viewer; * stands for all other "              \
               "namespaces"                                                                        \
    }

static const struct fields_field user_fields[] = {
    NAME_FIELD(user.name, "user"),
    {.name = "password",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     .flags = FIELDS_REQUIRED,
     AT(user.password),
     .max = MODEL_PASSWORD_MAX,
     .check = checks_secret,
     .doc = "password, or its hash from dgate-cli hash-password; only a hash is stored"},
    ROLES_FIELD(user.roles),
    TIME_FIELD("createdAt", "created_at", user.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", user.updated_at,
               "time of the last update; set by the server, ignored on input"),
    TAGS_FIELD(user.tags),
};

static const struct fields_field token_fields[] = {
    NAME_FIELD(token.name, "token"),
    ROLES_FIELD(token.roles),
    {.name = "expiresAt",
     .alias = "expires_at",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(token.expires_at),
     .max = MODEL_NAME_MAX,
     .check = expiry_check,
     .doc = "expiry: a time such as 2027-01-31T12:00:00Z, a date, or a duration from now "
            "such as 90d; empty: never"},
    TIME_FIELD("createdAt", "created_at", token.created_at,
               "creation time; set by the server, ignored on input"),
    TIME_FIELD("updatedAt", "updated_at", token.updated_at,
               "time of the last update; set by the server, ignored on input"),
    {.name = "lastUsedAt",
     .alias = "last_used_at",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_SERVER_SET | FIELDS_LISTED,
     AT(token.last_used_at),
     .max = MODEL_NAME_MAX,
     .doc = "time of the last use; set by the server, ignored on input"},
    {.name = "digest",
     .type = FIELDS_STRING,
     .output = FIELDS_INTERNAL,
     AT(token.digest),
     .max = MODEL_NAME_MAX,
     .doc = "SHA-256 of the token"},
    TAGS_FIELD(token.tags),
};

#define TABLE(kind, fields) [kind] = {(fields), ARRAY_LEN(fields)}

static_assert(ARRAY_LEN(service_fields) <= FIELDS_COUNT_MAX, "the longest table must fit");

static const struct fields_table tables[MODEL_ALL_COUNT] = {
    TABLE(MODEL_NAMESPACE, namespace_fields), TABLE(MODEL_DOMAIN, domain_fields),
    TABLE(MODEL_SERVICE, service_fields),     TABLE(MODEL_ROUTE, route_fields),
    TABLE(MODEL_MODULE, module_fields),       TABLE(MODEL_COLLECTION, collection_fields),
    TABLE(MODEL_DOCUMENT, document_fields),   TABLE(MODEL_SECRET, secret_fields),
    TABLE(MODEL_USER, user_fields),           TABLE(MODEL_TOKEN, token_fields),
    TABLE(MODEL_LISTENER, listener_fields),
};

struct fields_table fields_of(enum model_kind kind)
{
    return tables[kind];
}

/* Compares the first byte first: every start decodes thousands of resources. */
static bool name_equals(const char *text, struct str name)
{
    return text != NULL && name.len > 0 && text[0] == name.p[0] && str_eq(name, str_of(text));
}

/* Skips "_" and "-". Returns the index of the next significant byte, or text.len. */
static size_t skip_separators(struct str text, size_t from)
{
    while (from < text.len && (text.p[from] == '_' || text.p[from] == '-'))
        from++;
    return from;
}

bool fields_is_spelling(const char *text, struct str name)
{
    const struct str known = str_of(text);
    size_t i = skip_separators(known, 0);
    size_t k = skip_separators(name, 0);
    while (i < known.len && k < name.len &&
           str_eq_nocase(str_slice(known, i, i + 1), str_slice(name, k, k + 1))) {
        i = skip_separators(known, i + 1);
        k = skip_separators(name, k + 1);
    }
    return text != NULL && i == known.len && k == name.len;
}

json_t *fields_member(const json_t *object, const char *name)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(json_text_unconst(object), key, value)
    {
        if (fields_is_spelling(name, str_of(key)))
            return value;
    }
    return NULL;
}

json_t *fields_respell(json_t *object, const char *const *names, const char *path,
                       struct model_problems *problems)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_t *out = json_object();
    json_object_foreach(object, key, value)
    {
        const char *const *name = names;
        while (*name != NULL && !fields_is_spelling(*name, str_of(key)))
            name++;
        if (*name != NULL && json_object_get(out, *name) != NULL) {
            model_problems_add(problems, path, "%s is given twice", *name);
            json_decref(out);
            return NULL;
        }
        (void)json_object_set(out, *name != NULL ? *name : key, value);
    }
    return out;
}

const struct fields_field *fields_private_key(enum model_kind kind)
{
    for (size_t i = 0; i < tables[kind].n; i++)
        if (tables[kind].v[i].certificate != NULL)
            return &tables[kind].v[i];
    return NULL;
}

const char *fields_key_in(enum model_kind kind, json_t *object, const struct fields_field *f)
{
    const char *key = NULL;
    json_t *value = NULL;
    json_object_foreach(object, key, value)
    {
        if (fields_find(kind, str_of(key), MODEL_FROM_CONFIG) == f)
            return key;
    }
    return NULL;
}

bool fields_is_alias(const struct fields_field *f, struct str name)
{
    return fields_is_spelling(f->alias, name) && !fields_is_spelling(f->name, name);
}

static bool has_name(const struct fields_field *f, struct str name, enum model_source source,
                     bool exactly)
{
    if (exactly)
        return name_equals(f->name, name) || name_equals(f->alias, name);
    return fields_is_spelling(f->name, name) || fields_is_spelling(f->alias, name) ||
           fields_is_spelling(f->standard, name) ||
           (source == MODEL_FROM_CONFIG && fields_is_spelling(f->config_alias, name));
}

static const struct fields_field *find(enum model_kind kind, struct str name,
                                       enum model_source source, bool exactly)
{
    for (size_t i = 0; i < tables[kind].n; i++) {
        const struct fields_field *f = &tables[kind].v[i];
        if (f->output == FIELDS_INTERNAL && source != MODEL_FROM_STORE)
            continue;
        if ((f->flags & FIELDS_CONFIG_ONLY) != 0 && source != MODEL_FROM_CONFIG)
            continue;
        if (has_name(f, name, source, exactly))
            return f;
    }
    return NULL;
}

const struct fields_field *fields_find(enum model_kind kind, struct str name,
                                       enum model_source source)
{
    const struct fields_field *f = find(kind, name, source, true);
    return f != NULL || source == MODEL_FROM_STORE ? f : find(kind, name, source, false);
}

bool fields_is_required_in(const struct fields_field *f, json_t *input)
{
    const char *key = NULL;
    json_t *value = NULL;
    if (f->required_unless == NULL)
        return (f->flags & FIELDS_REQUIRED) != 0;
    json_object_foreach(input, key, value)
    {
        const bool is_empty = json_is_null(value) ||
                              (json_is_array(value) && json_array_size(value) == 0) ||
                              (json_is_object(value) && json_object_size(value) == 0);
        if (!is_empty && fields_is_spelling(f->required_unless, str_of(key)))
            return false;
    }
    return true;
}

const char *fields_choice_text(const struct fields_field *f, int64_t value)
{
    for (const struct fields_choice *w = f->choices; w->text != NULL; w++) {
        if (w->value == value)
            return w->text;
    }
    return "";
}

json_t *fields_reset_value(const struct fields_field *f)
{
    if (f->type == FIELDS_STRINGS || f->type == FIELDS_INTS)
        return json_array();
    if (f->type == FIELDS_STRING)
        return json_string("");
    if (f->type == FIELDS_BOOL)
        return json_boolean(f->default_int != 0);
    if (f->type == FIELDS_ENUM)
        return json_string(fields_choice_text(f, f->default_int));
    if (f->type == FIELDS_DURATION || f->type == FIELDS_INT)
        return scalar_number_encode(f->unit, f->default_int);
    return json_null();
}

bool fields_is_empty(const struct fields_field *f, const struct model_resource *r)
{
    const void *slot = (const char *)r + f->offset;
    if (f->type == FIELDS_STRINGS)
        return ((const struct model_strings *)slot)->n == 0;
    if (f->type == FIELDS_INTS)
        return ((const struct model_ints *)slot)->n == 0;
    if (f->type == FIELDS_JSON || f->type == FIELDS_ROLES)
        return *(json_t *const *)slot == NULL;
    if (f->type == FIELDS_POLICIES)
        return json_object_size(*(json_t *const *)slot) == 0;
    if (f->type == FIELDS_BOOL)
        return *(const bool *)slot == (f->default_int != 0);
    if (f->type == FIELDS_INT || f->type == FIELDS_DURATION || f->type == FIELDS_ENUM)
        return *(const int64_t *)slot == f->default_int;
    return f->type == FIELDS_STRING && str_of(*(char *const *)slot).len == 0;
}
