/* The fields of services. */
#include "config/model/fields/checks.h"
#include "config/model/fields/fields_rows.h"
#include "config/model/policies/variable_key.h"
#include "config/model/routes/rate.h"
#include "config/model/services/health_request.h"
#include "config/model/services/service_sharing.h"
#include "config/model/services/service_upstream.h"
#include "config/model/services/service_url.h"
#include "core/base/time_units.h"

static const struct fields_choice balances[] = {
#define BALANCER(symbol, name, uses_hash_key) {#name, MODEL_BALANCE_##symbol},
#include "config/model/services/balancers.def"
#undef BALANCER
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

#define DURATION_FIELD(field, snake, member, text, standard_name)                                  \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_DURATION, AT(member), .max = NS_PER_DAY, \
        .standard = (standard_name), .doc = (text)                                                 \
    }

/* Service tuning fields; omitted from output when they have their default. */
/* The last arguments of these three are the description, and then any further members. */
#define TUNING_INT_FIELD(field, snake, member, low, high, initial, ...)                            \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_INT, .output = FIELDS_OMIT_EMPTY,        \
        AT(member), .min = (low), .max = (high), .default_int = (initial), .doc = __VA_ARGS__      \
    }

#define TUNING_DURATION_FIELD(field, snake, member, low, initial, ...)                             \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_DURATION, .output = FIELDS_OMIT_EMPTY,   \
        AT(member), .min = (low), .max = NS_PER_DAY, .default_int = (initial), .doc = __VA_ARGS__  \
    }

#define TUNING_INTS_FIELD(field, snake, member, low, high, ...)                                    \
    {                                                                                              \
        .name = (field), .alias = (snake), .type = FIELDS_INTS, .output = FIELDS_OMIT_EMPTY,       \
        AT(member), .min = (low), .max = (high), .doc = __VA_ARGS__                                \
    }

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
     .check = variable_key_check_hash,
     .doc = "hash key for balance hash: ip, path, header:NAME, cookie:NAME, or a variable such as "
            "{request.query.NAME}; empty: ip"},
    TUNING_INTS_FIELD("weights", NULL, service.weights, 1, 1000,
                      "weight of each URL, in the order of urls; empty: equal weights"),
    TUNING_INT_FIELD("maxFails", "max_fails", service.max_fails, 0, 1000, 3,
                     "passive health check: consecutive failures after which a URL is ejected; 0: "
                     "never",
                     .role = FIELDS_EJECTS),
    TUNING_DURATION_FIELD("failTimeout", "fail_timeout_ms", service.fail_timeout_ns, NS_PER_MS,
                          10000 * (int64_t)NS_PER_MS,
                          "how long a URL stays ejected; then one request at a time probes it",
                          .role = FIELDS_EJECTS),
    TUNING_INTS_FIELD("failStatuses", "fail_statuses", service.fail_statuses, 400, 599,
                      "response statuses that count as failures", .role = FIELDS_EJECTS),
    BOOL_FIELD("failFast", "fail_fast", service.fail_fast, .role = FIELDS_EJECTS,
               .output = FIELDS_OMIT_EMPTY,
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
               .output = FIELDS_OMIT_EMPTY,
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
#include "config/model/services/service_upstream_fields.def"
    {.name = "retries",
     .type = FIELDS_INT,
     AT(service.retries),
     .default_int = 3,
     .max = 100,
     .doc = "maximum retries, capped by limits.retries_max"},
    DURATION_FIELD("retryTimeout", "retry_timeout_ms", service.retry_timeout_ns,
                   "delay before each retry", "retryDelay"),
    {.name = "retryBudget",
     .role = FIELDS_LIMIT,
     .alias = "retry_budget",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(service.retry_budget),
     .unit = SCALAR_SHARE,
     .max = INT64_C(10000) * SCALAR_PERCENT,
     .doc = "maximum retries, in percent of the last 10 seconds' requests; 0: 20 for routes with "
            "their own retry settings, and no limit for others; omitted: unchanged"},
    {.name = "retryBudgetMin",
     .role = FIELDS_LIMIT,
     .alias = "retry_budget_min",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(service.retry_budget_min),
     .default_int = 10,
     .max = 1000000,
     .doc = "retries per second and node that are allowed beyond retryBudget; omitted: unchanged"},
    {.name = "maxConcurrent",
     .role = FIELDS_LIMIT,
     .alias = "max_concurrent",
     .type = FIELDS_INT,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.max_concurrent),
     .max = RATE_REQUESTS_MAX,
     .doc = "maximum concurrent requests per node, from all routes; further ones get 503; 0: no "
            "limit"},
    BOOL_FIELD("adaptiveConcurrency", "adaptive_concurrency", service.adaptive_concurrency,
               .role = FIELDS_LIMIT, .output = FIELDS_OMIT_EMPTY,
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
    BOOL_FIELD("tlsSkipVerify", "tls_skip_verify", service.tls_skip_verify,
               .role = FIELDS_RESTRICTS, .flags = FIELDS_STORED_IF_SET,
               .doc = "do not verify the upstream's certificate"),
    {.name = "tlsCa",
     .role = FIELDS_RESTRICTS,
     .alias = "tls_ca",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_PEM,
     AT(service.tls_ca),
     .max = SECRET_MAX,
     .doc = "PEM CA bundle that verifies upstreams, instead of the system CAs"},
    {.name = "tlsServerName",
     .alias = "tls_server_name",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.tls_server_name),
     .max = HOST_MAX,
     .check = checks_host,
     .doc = "server name for SNI and certificate verification; empty: the host of the URL"},
    BOOL_FIELD("tlsServerNameFromHost", "tls_server_name_from_host",
               service.tls_server_name_from_host, .output = FIELDS_OMIT_EMPTY,
               .doc = "use the Host that the upstream gets for SNI and certificate verification"),
    {.name = "tlsSubjectNames",
     .role = FIELDS_RESTRICTS,
     .alias = "tls_subject_names",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE | FIELDS_KEEP_IF_OMITTED,
     AT(service.tls_subject_names),
     .max = TEXT_MAX,
     .check = checks_subject_name,
     .doc = "DNS names or URIs, such as SPIFFE IDs, of which the upstream's certificate must have "
            "one, instead of the server name; omitted: unchanged, as is an omitted tlsCa"},
    {.name = "tlsCert",
     .alias = "tls_cert",
     .type = FIELDS_STRING,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_PEM,
     AT(service.tls_cert),
     .max = SECRET_MAX,
     .doc = "PEM client certificate chain for mTLS to upstreams, leaf first"},
    {.name = "tlsKey",
     .alias = "tls_key",
     .type = FIELDS_STRING,
     .output = FIELDS_REDACTED,
     .flags = FIELDS_OMIT_UNSET,
     AT(service.tls_key),
     .max = SECRET_MAX,
     .certificate = "tlsCert",
     .doc = "PEM private key of tlsCert"},
    CONFIG_FILE_FIELD("tlsCaFile", "tls_ca_file", PEM_FILE),
    CONFIG_FILE_FIELD("tlsCertFile", "tls_cert_file", PEM_FILE),
    CONFIG_FILE_FIELD("tlsKeyFile", "tls_key_file", PEM_FILE),
    BOOL_FIELD("http2", NULL, service.http2, .output = FIELDS_OMIT_EMPTY,
               .doc = "offer HTTP/2 to HTTPS upstreams for all requests, not only for gRPC"),
    BOOL_FIELD("http2Only", "http2_only", service.http2_only, .flags = FIELDS_STORED_IF_SET,
               .doc = "always use HTTP/2 to the upstream, also without TLS (h2c)"),
    {.name = "proxyProtocol",
     .alias = "proxy_protocol",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_KEEP_IF_OMITTED,
     AT(service.proxy_protocol),
     .choices = proxy_protocols,
     .doc = "begin each upstream connection with a PROXY protocol header that names the client; "
            "omitted: unchanged"},
    BOOL_FIELD("hideDGateHeaders", "hide_dgate_headers", service.hide_dgate_headers,
               .doc = "do not send X-DGate-* and Via headers to the upstream"),
    BOOL_FIELD("disableQueryParams", "disable_query_params", service.disable_query_params,
               .doc = "do not send the query to the upstream"),
    BOOL_FIELD("hideVia", "hide_via", service.hide_via, .output = FIELDS_OMIT_EMPTY,
               .doc = "do not add Via, and remove the Via of other proxies from the upstream "
                      "request"),
    BOOL_FIELD("keepRequestId", "keep_request_id", service.keep_request_id,
               .output = FIELDS_OMIT_EMPTY,
               .doc = "keep the X-Request-Id of the upstream's response instead of replacing it"),
    {.name = "grpcWeb",
     .alias = "grpc_web",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.grpc_web),
     .choices = grpc_web_modes,
     .doc = "translate gRPC-Web to gRPC, or pass it on; auto: pass it on if all URLs use "
            "HTTP/1.1 without TLS"},
    {.name = "rewriteRedirects",
     .alias = "rewrite_redirects",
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
     .doc = "such rules for a prefix of the Path in Set-Cookie"},
    {.name = "cookieDomainRewrites",
     .alias = "cookie_domain_rewrites",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(service.cookie_domain_rewrites),
     .max = TEXT_MAX,
     .check = checks_rewrite_rule,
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
     .doc = "maximum response body size in bytes (502 if larger); 0: no limit"},
    {.name = "buffering",
     .type = FIELDS_ENUM,
     .output = FIELDS_OMIT_EMPTY,
     AT(service.buffering),
     .choices = buffering_modes,
     .doc = "bodies to buffer in memory and on disk, so that slow clients do not occupy the "
            "upstream; chunked: only requests without Content-Length"},
    {.name = "sharedWith",
     .role = FIELDS_RESTRICTS,
     .alias = "shared_with",
     .type = FIELDS_STRINGS,
     .output = FIELDS_OMIT_EMPTY,
     .flags = FIELDS_UNIQUE,
     AT(service.shared_with),
     .max = MODEL_NAME_MAX,
     .check = service_sharing_check_namespace,
     .doc = "namespaces whose routes may use the service as NAMESPACE/NAME, with its client "
            "certificate and without the policies of its namespace"},
    TAGS_FIELD(service.tags),
    HIDDEN_FIELDS_FIELD(service.hidden_fields),
};
const struct fields_table fields_service_table = {service_fields, ARRAY_LEN(service_fields)};
static_assert(ARRAY_LEN(service_fields) <= FIELDS_COUNT_MAX, "the table must fit");
