#include "config/file/keys/keys.h"

#include <string.h>

#include "config/file/config.h"
#include "config/file/keys/address.h"
#include "config/file/keys/kubernetes_keys.h"
#include "config/file/keys/text_checks.h"
#include "config/model/directories.h"
#include "config/model/fields/checks.h"
#include "config/model/model_listener.h"
#include "config/model/modules/module_source.h"
#include "config/model/policies/policies_checks.h"
#include "config/model/routes/rate.h"
#include "core/base/container.h"
#include "core/codec/destination.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/socket_path.h"
#include "core/encryption/keyring.h"

#define KEY(name, how, kind, member, ...)                                                          \
    {                                                                                              \
        .path = (name), .reload = KEYS_##how, .type = (kind),                                      \
        .offset = offsetof(struct config, member),                                                 \
        .size = sizeof(((struct config *)NULL)->member), __VA_ARGS__                               \
    }
#define MAP(name, text)                                                                            \
    {                                                                                              \
        .path = (name), .reload = KEYS_LIVE, .type = KEYS_MAP, .doc = (text)                       \
    }
#define REJECTED(name, reason, text)                                                               \
    {                                                                                              \
        .path = (name), .reload = KEYS_LIVE, .type = KEYS_REJECTED, .note = (reason),              \
        .doc = (text)                                                                              \
    }
#define RENAMED(name, other, text)                                                                 \
    {                                                                                              \
        .path = (name), .reload = KEYS_LIVE, .type = KEYS_RENAMED, .replacement = (other),         \
        .doc = (text)                                                                              \
    }
#define UNUSED(name, reason, text)                                                                 \
    {                                                                                              \
        .path = (name), .reload = KEYS_LIVE, .type = KEYS_UNUSED, .note = (reason), .doc = (text)  \
    }
#define TRANSLATED(name, result, text)                                                             \
    {                                                                                              \
        .path = (name), .reload = KEYS_LIVE, .type = KEYS_TRANSLATED, .note = (result),            \
        .doc = (text)                                                                              \
    }
#define TRANSPORT(name) "proxy.client_transport." name
#define NUMBER(name, how, value, min_value, max_value, text)                                       \
    KEY("limits." #name, how, KEYS_INT, limits.name, .default_int = (value), .min = (min_value),   \
        .max = (max_value), .doc = (text), .guards = true)
#define SIZE(name, how, in, value, min_value, max_value, text)                                     \
    KEY("limits." #name, how, KEYS_INT, limits.name, .unit = SCALAR_##in, .default_int = (value),  \
        .min = (min_value), .max = (max_value), .doc = (text), .guards = true)
#define AUTO(name) .auto_offset = offsetof(struct config, automatic.name)
#define SIZED(name, how, in, is_auto, value, min_value, max_value, text)                           \
    KEY("limits." #name, how, KEYS_INT, limits.name, AUTO(name), .unit = SCALAR_##in,              \
        .is_auto_by_default = (is_auto), .default_int = (value), .min = (min_value),               \
        .max = (max_value), .doc = (text), .guards = true)
#define TIME(name, how, value, min_value, max_value, text)                                         \
    KEY("limits." #name, how, KEYS_MS, limits.name, .default_int = (value), .min = (min_value),    \
        .max = (max_value), .doc = (text), .guards = true)

enum { KIB = 1024, MIB = 1024 * 1024 };
enum { PATH_BYTES = 4096, SECRET_BYTES = 1024, PATTERN_BYTES = 2048, DIRECTORY_BYTES = 400 };
enum { NODE_BYTES = 64, ADDRESSES_BYTES = 4096, HOST_BYTES = 255 };
enum { SECOND = 1000, MINUTE = 60 * SECOND, HOUR = 60 * MINUTE };

static const char buffer_unused[] = "limits.exchange_buffer sets the body buffer size";
static const char idle_unused[] =
    "limits.upstream_connections and limits.upstream_keepalive_ms limit idle connections";
static const char one_mode[] = "every cluster uses Raft, with a majority quorum";

static const struct keys_word rate_scopes[] = {
    {"node", RATE_NODE},
    {"cluster", RATE_CLUSTER},
    {NULL, 0},
};

static const struct keys_word log_levels[] = {
    {"debug", LOG_DEBUG},  {"info", LOG_INFO},
    {"warn", LOG_WARN},    {"error", LOG_ERROR},
    {"trace", LOG_DEBUG},  {"warning", LOG_WARN},
    {"fatal", LOG_ERROR},  {"panic", LOG_ERROR},
    {"dpanic", LOG_ERROR}, {NULL, 0},
};

static const struct keys_word storages[] = {
    {"file", CONFIG_STORAGE_FILE},
    {"memory", CONFIG_STORAGE_MEMORY},
    {NULL, 0},
};

static const struct keys_word sandbox_modes[] = {
    {"auto", CONFIG_SANDBOX_AUTO},
    {"on", CONFIG_SANDBOX_ON},
    {"require", CONFIG_SANDBOX_REQUIRE},
    {"off", CONFIG_SANDBOX_OFF},
    {NULL, 0},
};

static const struct keys_word auths[] = {
    {"none", CONFIG_AUTH_NONE},
    {"basic", CONFIG_AUTH_BASIC},
    {"key", CONFIG_AUTH_KEY},
    {NULL, 0},
};

static const struct keys_word proxy_protocols[] = {
    {"off", CONFIG_PROXY_PROTOCOL_OFF},
    {"on", CONFIG_PROXY_PROTOCOL_ON},
    {NULL, 0},
};

static const struct keys_word takeovers[] = {
    {"wildcards", CONFIG_TAKEOVERS_WILDCARDS},
    {"true", CONFIG_TAKEOVERS_ALL},
    {"false", CONFIG_TAKEOVERS_NONE},
    {NULL, 0},
};

static const struct keys_word access_logs[] = {
    {"off", CONFIG_ACCESS_LOG_OFF},
    {"text", CONFIG_ACCESS_LOG_TEXT},
    {"json", CONFIG_ACCESS_LOG_JSON},
    {NULL, 0},
};

static const struct keys_word service_places[] = {
    {"gateway_namespace", CONFIG_SERVICES_GATEWAY_NAMESPACE},
    {"own_namespace", CONFIG_SERVICES_OWN_NAMESPACE},
    {NULL, 0},
};

static const struct keys_word traffic_policies[] = {
    {"Local", CONFIG_TRAFFIC_LOCAL},
    {"Cluster", CONFIG_TRAFFIC_CLUSTER},
    {NULL, 0},
};

static const struct keys_word service_types[] = {
    {"LoadBalancer", CONFIG_SERVICE_LOAD_BALANCER},
    {"NodePort", CONFIG_SERVICE_NODE_PORT},
    {"ClusterIP", CONFIG_SERVICE_CLUSTER_IP},
    {NULL, 0},
};

static const struct keys_word compactions[] = {
    {"auto", CONFIG_COMPACTION_AUTO},
    {"always", CONFIG_COMPACTION_ALWAYS},
    {"never", CONFIG_COMPACTION_NEVER},
    {NULL, 0},
};

static const struct keys_word route_metrics[] = {
    {"off", CONFIG_ROUTE_METRICS_OFF},
    {"counters", CONFIG_ROUTE_METRICS_COUNTERS},
    {"histograms", CONFIG_ROUTE_METRICS_HISTOGRAMS},
    {NULL, 0},
};

const struct keys_key keys_all[] = {
    KEY("version", LIVE, KEYS_STRING, version, .default_text = "v1", .check = text_checks_version,
        .doc = "version of the file format: v1"),
    KEY("log_level", LIVE, KEYS_WORD, log_level, .default_int = LOG_INFO, .words = log_levels,
        .doc = "minimum log level"),
    KEY("log_json", LIVE, KEYS_BOOL, log_json, .doc = "log one JSON object per line"),
    UNUSED("log_color", "the log has no colours", "colours in the log"),
    UNUSED("stats?", "metrics are on by default", "in DGate 1's sample files"),
    UNUSED("Logger", "only log_level and log_json are configurable", "DGate 1's logger settings"),
    KEY("node_id", LIVE, KEYS_STRING, node_id, .max = NODE_BYTES, .check = text_checks_node,
        .doc = "name of this node in its cluster; empty: the host name"),
    KEY("tags", LIVE, KEYS_STRINGS, tags, .max = MODEL_NAME_MAX, .check = text_checks_tag,
        .doc = "server labels, sent to upstreams in X-DGate-Tags"),
    KEY("debug", LIVE, KEYS_BOOL, debug,
        .doc = "set log_level to debug, unless log_level is given"),
    KEY("disable_default_namespace", LIVE, KEYS_BOOL, disable_default_namespace, .guards = true,
        .doc = "do not create the namespace \"default\", assume it where none is named, or "
               "use it for hosts that no domain matches"),
    KEY("disable_metrics", LIVE, KEYS_BOOL, disable_metrics,
        .doc = "disable /metrics on the admin API"),
    KEY("keep_dev_data", LIVE, KEYS_BOOL, keep_dev_data,
        .doc = "dgate dev keeps its data in .dgate/dev, beside this file"),
    KEY("workers", RESTART, KEYS_INT, workers, .max = 256, AUTO(workers),
        .doc = "number of worker processes; 0: one per available CPU; auto: fewer if the memory "
               "limit cannot hold them"),

    MAP("sandbox", "sandbox of workers and the compiler: Landlock and seccomp"),
    KEY("sandbox.mode", LIVE, KEYS_WORD, sandbox.mode, .default_int = CONFIG_SANDBOX_AUTO,
        .words = sandbox_modes, .guards = true,
        .doc = "on: use the layers that the kernel has; require: do not start without all; auto: "
               "on for x86-64, otherwise off"),
    KEY("sandbox.read_paths", LIVE, KEYS_STRINGS, sandbox.read_paths, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "more files and directories that sandboxed processes may read"),

    MAP("storage", "state storage"),
    KEY("storage.type", RESTART, KEYS_WORD, storage, .default_int = CONFIG_STORAGE_FILE,
        .words = storages, .doc = "storage backend; memory loses all state when the server stops"),
    KEY("storage.dir", RESTART, KEYS_STRING, storage_dir, .default_text = ".dgate/data",
        .max = PATH_BYTES, .check = text_checks_dir,
        .doc =
            "data directory for type file and for the shared state of pods, created if "
            "missing; relative to this file, or to the working directory if this file is in /etc"),
    KEY("storage.encryption_key_file", LIVE, KEYS_STRING, encryption.key_file, .max = PATH_BYTES,
        .doc = "file with the keys for encryption at rest, one per line; the first one encrypts"),
    KEY("storage.encryption_key", LIVE, KEYS_STRING, encryption.keys, .max = KEYRING_TEXT_MAX,
        .doc = "the keys themselves, separated by commas, for use with an environment variable"),
    KEY("storage.decrypt", LIVE, KEYS_BOOL, encryption.decrypt,
        .doc = "turn encryption at rest off: use the keys to convert the store to plaintext"),

    MAP("proxy", "proxy listener"),
    UNUSED("proxy.enable_console_logger", "proxy.console_log_level selects the output of modules",
           "in DGate 1's sample file"),
    KEY("proxy.host", RESTART, KEYS_HOSTS, proxy.hosts, .default_text = "0.0.0.0",
        .max = MODEL_NAME_MAX, .check = address_check_host, .guards = true,
        .doc = "IP addresses to listen on"),
    KEY("proxy.port", RESTART, KEYS_INT, proxy.port, .default_int = 80, .max = UINT16_MAX,
        .doc = "port; 0: any free port"),
    KEY("proxy.proxy_protocol", LIVE, KEYS_WORD, proxy.proxy_protocol,
        .default_int = CONFIG_PROXY_PROTOCOL_OFF, .words = proxy_protocols, .guards = true,
        .doc = "require a PROXY protocol header (version 1 or 2) from trusted_proxies, and "
               "take the client address from it"),
    KEY("proxy.console_log_level", LIVE, KEYS_WORD, proxy.console_log_level,
        .default_int = KEYS_AS_LOG_LEVEL, .words = log_levels,
        .doc = "minimum log level of console output from modules"),
    KEY("proxy.unix_sockets", IMPLIED, KEYS_STRINGS, proxy.unix_sockets, .max = PATH_BYTES,
        .check = socket_path_check_rule,
        .doc = "Unix sockets that services may connect to, each as NAMESPACE:PATH; the namespace "
               "and the last segment of the path may be *"),
    KEY("proxy.allowed_sockets", LIVE, KEYS_STRINGS, proxy.allowed_sockets,
        .max = DESTINATION_RULE_MAX, .check = destination_check_scoped_rule,
        .doc = "destinations to which modules may open TCP connections, besides allowedSockets of "
               "their namespace, each as NAMESPACE:HOST:PORT; the namespace may be *"),
    KEY("proxy.module_env", LIVE, KEYS_STRINGS, proxy.module_env, .max = MODEL_NAME_MAX,
        .check = text_checks_variable,
        .doc = "environment variables that modules see in process.env"),
    KEY("proxy.wasm_namespaces", LIVE, KEYS_STRINGS, proxy.wasm_namespaces, .max = MODEL_NAME_MAX,
        .check = text_checks_namespace_rule,
        .doc = "namespaces whose modules may import WebAssembly files, or \"*\""),
    KEY("proxy.access_log", LIVE, KEYS_WORD, proxy.access_log, .default_int = CONFIG_ACCESS_LOG_OFF,
        .words = access_logs, .doc = "access log format; one line is written when a request ends"),
    KEY("proxy.access_log_file", LIVE, KEYS_STRING, proxy.access_log_file, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "access log file, relative to the working directory; empty: standard output"),
    KEY("proxy.global_headers", LIVE, KEYS_PAIRS, proxy.global_headers,
        .doc = "headers added to responses from a service"),
    KEY("proxy.disable_x_forwarded_headers", LIVE, KEYS_BOOL, proxy.disable_x_forwarded_headers,
        .doc = "do not send X-Forwarded-* and X-Real-IP to upstreams"),
    KEY("proxy.allow_list", LIVE, KEYS_STRINGS, proxy.allow_list, .max = MODEL_NAME_MAX,
        .check = address_check_cidr, .guards = true,
        .doc = "IP addresses and CIDR ranges of allowed clients; others get 403; empty: all"),
    KEY("proxy.allowed_domains", LIVE, KEYS_STRINGS, proxy.allowed_domains, .max = PATTERN_BYTES,
        .check = text_checks_host_pattern, .guards = true,
        .doc = "allowed host patterns, as in domains; other hosts get 403; empty: all"),
    KEY("proxy.redirect_https", WITH_RESOURCES, KEYS_STRINGS, proxy.redirect_https,
        .max = PATTERN_BYTES, .check = text_checks_host_pattern, .guards = true,
        .doc = "host patterns for which HTTP requests are redirected to HTTPS"),
    KEY("proxy.redirect_https_port", LIVE, KEYS_INT, proxy.redirect_https_port, .max = UINT16_MAX,
        .doc = "public port in redirects to HTTPS, if a load balancer or a container maps ports; "
               "0: proxy.tls.port, or 443 without proxy.tls"),
    KEY("proxy.listener_ports", IMPLIED, KEYS_STRINGS, proxy.listener_ports, .max = PATTERN_BYTES,
        .check = model_listener_check_range,
        .doc = "ports that listeners may bind, such as \"8443\" or \"9000-9099\"; empty: none"),
    KEY("proxy.strict_mode", LIVE, KEYS_BOOL, proxy.strict_mode, .guards = true,
        .doc = "close the connection instead of responding 404 if no namespace serves the "
               "host"),
    KEY("proxy.trusted_proxies", LIVE, KEYS_STRINGS, proxy.trusted_proxies, .max = MODEL_NAME_MAX,
        .check = address_check_cidr, .guards = true,
        .doc = "IP addresses and CIDR ranges of the load balancers and CDNs that may name the "
               "client's address, scheme and host"),
    KEY("proxy.client_ip_header", LIVE, KEYS_STRING, proxy.client_ip_header,
        .max = TRUSTED_PROXIES_HEADER_MAX, .check = trusted_proxies_check_header, .guards = true,
        .doc = "header in which trusted_proxies name the client, such as Forwarded, X-Real-IP or "
               "CF-Connecting-IP; empty: X-Forwarded-For; none: only the PROXY protocol"),
    KEY("proxy.x_forwarded_for_depth", LIVE, KEYS_INT, proxy.x_forwarded_for_depth, .max = 100,
        .guards = true,
        .doc = "instead of trusted_proxies: trust every peer, and take the client address from "
               "that entry of X-Forwarded-For, counted from the end; 0: the peer address"),
    KEY("proxy.health_path", LIVE, KEYS_STRING, proxy.health_path, .max = PATH_BYTES,
        .check = text_checks_health_path,
        .doc = "health check path for load balancers: 200 while serving, 503 during "
               "shutdown; empty: none"),
    KEY("proxy.merge_slashes", LIVE, KEYS_BOOL, proxy.merge_slashes,
        .doc = "merge consecutive slashes in the request path"),
    KEY("proxy.allow_encoded_backslash", LIVE, KEYS_BOOL, proxy.allow_encoded_backslash,
        .doc = "pass %5C in request paths on like %2F, instead of responding 400"),
    KEY("proxy.guard_letter_case", LIVE, KEYS_BOOL, proxy.guard_letter_case, .default_int = 1,
        .guards = true,
        .doc = "reject a path that differs only in letter case from one that another route guards; "
               "for upstreams that ignore case, such as Express and IIS"),
    KEY("proxy.guard_trailing_slash", LIVE, KEYS_BOOL, proxy.guard_trailing_slash, .default_int = 1,
        .guards = true, .doc = "the same for a path that differs only in a trailing slash"),
    KEY("proxy.geoip_file", LIVE, KEYS_STRING, proxy.geoip_file, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "GeoIP database (MMDB) for the clients' countries, relative to the working "
               "directory; read again when it changes"),
    KEY("proxy.static_dirs", IMPLIED, KEYS_STRINGS, proxy.static_dirs, .max = PATH_BYTES,
        .check = directories_check_entry,
        .doc = "directories that the static policy may serve, as NAMESPACE:/path; the namespace * "
               "stands for all"),
    KEY("proxy.buffer_dir", LIVE, KEYS_STRING, proxy.buffer_dir, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "directory for the temporary files of services with buffering; empty: storage.dir, "
               "or a temporary directory if the store is in memory"),
    MAP("proxy.rate_limit", "rate limit per client address; excess requests get 429"),
    KEY("proxy.rate_limit.requests", LIVE, KEYS_INT, proxy.rate_limit.requests,
        .max = RATE_REQUESTS_MAX, .guards = true, .doc = "requests per period; 0: no limit"),
    KEY("proxy.rate_limit.period", LIVE, KEYS_MS, proxy.rate_limit.period_ms, .default_int = SECOND,
        .min = SECOND, .max = 24 * HOUR, .guards = true, .doc = "period of the rate limit"),
    KEY("proxy.rate_limit.burst", LIVE, KEYS_INT, proxy.rate_limit.burst, .max = RATE_REQUESTS_MAX,
        .guards = true, .doc = "burst size; 0: same as requests"),
    KEY("proxy.rate_limit.scope", LIVE, KEYS_WORD, proxy.rate_limit.scope, .words = rate_scopes,
        .doc = "count requests per node or across the cluster"),
    KEY("proxy.max_connections_per_client", LIVE, KEYS_INT, proxy.max_connections_per_client,
        .max = MIB, .guards = true,
        .doc = "maximum open connections per client address; 0: no limit"),
    KEY("proxy.max_requests_per_client", LIVE, KEYS_INT, proxy.max_requests_per_client, .max = MIB,
        .guards = true, .doc = "maximum concurrent requests per client address; 0: no limit"),
    KEY("proxy.limit_ipv6_prefix", LIVE, KEYS_INT, proxy.limit_ipv6_prefix, .default_int = 64,
        .min = 1, .max = 128, .guards = true,
        .doc = "prefix length by which rate, concurrency and connection limits count IPv6 "
               "clients; 128: by address"),
    {.path = "proxy.init_resources",
     .reload = KEYS_WITH_RESOURCES,
     .type = KEYS_RESOURCES,
     .offset = offsetof(struct config, init_resources),
     .size = sizeof(json_t *),
     .doc = "resources to apply at startup and on reload"},
    KEY("proxy.init_set", WITH_RESOURCES, KEYS_STRING, proxy.init_set, .max = MODEL_NAME_MAX,
        .check = checks_name,
        .doc = "set that owns init_resources; a removed entry then also deletes its document or "
               "secret; empty: none"),
    {.path = "proxy.tls",
     .reload = KEYS_RESTART,
     .type = KEYS_MAP,
     .offset = offsetof(struct config, proxy.tls.enabled),
     .min = 1,
     .doc = "HTTPS listener; enabled if this map has keys"},
    KEY("proxy.tls.port", RESTART, KEYS_INT, proxy.tls.port, .default_int = 443, .max = UINT16_MAX,
        .doc = "TLS port on the addresses of proxy.host; 0: any free port"),
    KEY("proxy.tls.cert_file", LIVE, KEYS_STRING, proxy.tls.cert_file, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "PEM file with the certificate chain, leaf first; relative to the working "
               "directory; loaded again when it changes"),
    KEY("proxy.tls.key_file", LIVE, KEYS_STRING, proxy.tls.key_file, .max = PATH_BYTES,
        .check = text_checks_path, .doc = "PEM file with the private key"),
    KEY("proxy.tls.auto_generate", LIVE, KEYS_BOOL, proxy.tls.auto_generate,
        .doc = "for development: without cert_file, generate a self-signed certificate and "
               "keep it in storage.dir"),
    KEY("proxy.enable_http2", LIVE, KEYS_BOOL, proxy.enable_http2, .default_int = 1,
        .doc = "offer HTTP/2 over TLS (ALPN), also on the admin API's TLS port"),
    KEY("proxy.enable_h2c", LIVE, KEYS_BOOL, proxy.enable_h2c,
        .doc = "accept cleartext HTTP/2 (h2c) with prior knowledge on proxy.port"),
    KEY("proxy.enable_http3", LIVE, KEYS_BOOL, proxy.enable_http3,
        .doc = "serve HTTP/3 (QUIC) on the UDP ports of proxy.tls.port and of all https listeners, "
               "and announce it with Alt-Svc"),
    KEY("proxy.io_uring", LIVE, KEYS_BOOL, proxy.io_uring, .default_int = 1,
        .doc = "batch socket writes with io_uring where it is available; set to false if a "
               "seccomp filter kills processes that call it"),
    MAP("proxy.client_transport", "upstream connections; see also limits.*"),
    KEY("proxy.client_transport.disable_private_ips", LIVE, KEYS_BOOL, proxy.disable_private_ips,
        .guards = true,
        .doc = "SSRF protection: reject upstreams and module fetches with private, loopback, "
               "link-local or other non-public addresses (502)"),
    KEY("proxy.client_transport.force_attempt_http2", LIVE, KEYS_BOOL, proxy.upstream_http2,
        .doc = "offer HTTP/2 to all HTTPS upstreams, as if every service had http2"),
    KEY("proxy.client_transport.dns_server", LIVE, KEYS_STRING, proxy.dns_server,
        .max = MODEL_NAME_MAX, .check = address_check_server,
        .doc = "DNS server to use instead of those in /etc/resolv.conf, such as 10.0.0.1:53"),
    KEY("proxy.client_transport.dns_domains", LIVE, KEYS_STRINGS, proxy.dns_domains,
        .max = MODEL_NAME_MAX, .check = address_check_domain,
        .doc = "domains that dns_server resolves, such as consul; other names go to the servers in "
               "/etc/resolv.conf; absent: all names"),
    {.path = "proxy.client_transport.dns_prefer_go",
     .reload = KEYS_LIVE,
     .type = KEYS_IGNORED,
     .doc = "ignored; the server always uses its own resolver"},
    {.path = "proxy.client_transport.disable_compression",
     .reload = KEYS_LIVE,
     .type = KEYS_IGNORED,
     .doc = "ignored; bodies are always forwarded unchanged"},
    RENAMED(TRANSPORT("dns_timeout"), "limits.dns_timeout_ms", "DNS query timeout"),
    RENAMED(TRANSPORT("dns_timeout_ms"), "limits.dns_timeout_ms", "DNS query timeout"),
    {.path = TRANSPORT("disable_keep_alives"),
     .reload = KEYS_LIVE,
     .type = KEYS_SET_ZERO,
     .replacement = "limits.upstream_keepalive_ms",
     .doc = "one request per connection"},
    RENAMED(TRANSPORT("idle_conn_timeout"), "limits.upstream_keepalive_ms",
            "idle connection timeout"),
    RENAMED(TRANSPORT("idle_conn_timeout_ms"), "limits.upstream_keepalive_ms",
            "idle connection timeout"),
    RENAMED(TRANSPORT("dial_timeout"), "limits.connect_timeout_ms", "connect timeout"),
    RENAMED(TRANSPORT("response_header_timeout"), "limits.request_timeout_ms",
            "response header timeout"),
    RENAMED(TRANSPORT("max_response_header_bytes"), "limits.header_max",
            "maximum response header size; here it also limits requests"),
    RENAMED(TRANSPORT("max_conns_per_host"), "limits.upstream_connections",
            "maximum connections per host; here per worker"),
    UNUSED(TRANSPORT("max_idle_conns"), idle_unused, "idle connections"),
    UNUSED(TRANSPORT("max_idle_conns_per_host"), idle_unused, "idle connections per host"),
    UNUSED(TRANSPORT("tls_handshake_timeout"),
           "limits.connect_timeout_ms includes the TLS handshake", "TLS handshake timeout"),
    UNUSED(TRANSPORT("expect_continue_timeout"),
           "the timeout for 100 (Continue) is fixed at one second", "timeout for 100 (Continue)"),
    UNUSED(TRANSPORT("write_buffer_size"), buffer_unused, "write buffer size"),
    UNUSED(TRANSPORT("read_buffer_size"), buffer_unused, "read buffer size"),
    UNUSED(TRANSPORT("max_body_bytes"), "a service's maxResponseBody limits its responses",
           "maximum response body size"),
    UNUSED(TRANSPORT("keep_alive"), "the TCP keep-alive interval is fixed",
           "TCP keep-alive interval"),

    MAP("admin", "the admin API"),
    KEY("admin.enabled", RESTART, KEYS_BOOL, admin.enabled, .default_int = 1, .guards = true,
        .doc = "enable the admin API listener"),
    KEY("admin.host", RESTART, KEYS_HOSTS, admin.hosts, .default_text = "127.0.0.1",
        .max = MODEL_NAME_MAX, .check = address_check_host, .guards = true,
        .doc = "IP addresses to listen on; a non-loopback address requires auth_method or "
               "allow_list"),
    KEY("admin.port", RESTART, KEYS_INT, admin.port, .default_int = 9080, .max = UINT16_MAX,
        .doc = "port; 0: any free port"),
    KEY("admin.allow_list", LIVE, KEYS_STRINGS, admin.allow_list, .max = MODEL_NAME_MAX,
        .check = address_check_cidr, .guards = true,
        .doc = "IP addresses and CIDR ranges that may connect; empty: all"),
    KEY("admin.hosts", LIVE, KEYS_STRINGS, admin.names, .max = MODEL_NAME_MAX,
        .check = text_checks_host_name,
        .doc = "host names of the admin API, in addition to IP addresses and localhost; web "
               "pages on these hosts may make changes"),
    KEY("admin.allow_modules", LIVE, KEYS_BOOL, admin.allow_modules,
        .doc = "allow modules to reach the admin API with fetch() and fetchUpstream; "
               "without auth_method, they are admins"),
    KEY("admin.read_only", LIVE, KEYS_BOOL, admin.read_only,
        .doc = "reject all changes with 403; init_resources are still applied"),
    KEY("admin.trusted_proxies", LIVE, KEYS_STRINGS, admin.trusted_proxies, .max = MODEL_NAME_MAX,
        .check = address_check_cidr, .guards = true,
        .doc = "IP addresses and CIDR ranges of the proxies whose X-Forwarded-For names the "
               "client, for allow_list and login throttling"),
    KEY("admin.x_forwarded_for_depth", LIVE, KEYS_INT, admin.x_forwarded_for_depth,
        .default_int = -1, .min = -1, .max = 100, .guards = true,
        .doc = "instead of trusted_proxies: trust every peer, and take the client address from "
               "that entry of X-Forwarded-For, counted from the end; 0 or less: the peer address"),
    KEY("admin.auth_method", LIVE, KEYS_WORD, admin.auth, .default_int = CONFIG_AUTH_NONE,
        .words = auths, .guards = true,
        .doc = "authentication method; with none, only root, the server's user and other machines "
               "in allow_list need no token"),
    MAP("admin.basic_auth", "settings for auth_method basic"),
    KEY("admin.basic_auth.users", LIVE, KEYS_USERS, admin.users, .guards = true,
        .doc = "admin users, each with username and password; dgate hash-password hashes "
               "a password"),
    MAP("admin.key_auth", "settings for auth_method key"),
    KEY("admin.key_auth.keys", LIVE, KEYS_STRINGS, admin.keys, .max = SECRET_BYTES,
        .check = text_checks_credential, .guards = true, .doc = "admin API keys"),
    KEY("admin.key_auth.header_name", LIVE, KEYS_STRING, admin.key_header, .max = MODEL_NAME_MAX,
        .check = text_checks_header_name, .guards = true,
        .doc = "header that carries the key; X-DGate-Key if neither name is set"),
    KEY("admin.key_auth.query_param_name", LIVE, KEYS_STRING, admin.key_query,
        .max = MODEL_NAME_MAX, .check = text_checks_tag, .guards = true,
        .doc = "query parameter that carries the key, instead of a header"),
    {.path = "admin.oidc",
     .reload = KEYS_LIVE,
     .type = KEYS_MAP,
     .offset = offsetof(struct config, admin.oidc.enabled),
     .min = 1,
     .doc = "single sign-on (SSO) for the console with OpenID Connect, in addition to auth_method"},
    KEY("admin.oidc.issuer", LIVE, KEYS_STRING, admin.oidc.issuer, .max = SECRET_BYTES,
        .check = policies_checks_base_url, .doc = "issuer URL of the identity provider; required"),
    KEY("admin.oidc.client_id", LIVE, KEYS_STRING, admin.oidc.client_id, .max = SECRET_BYTES,
        .check = text_checks_credential, .doc = "client ID at the provider; required"),
    KEY("admin.oidc.client_secret", LIVE, KEYS_STRING, admin.oidc.client_secret,
        .max = SECRET_BYTES, .check = text_checks_credential,
        .doc = "client secret; empty: a public client"),
    KEY("admin.oidc.redirect_uri", LIVE, KEYS_STRING, admin.oidc.redirect_uri, .max = SECRET_BYTES,
        .check = text_checks_console_url,
        .doc = "the console's public URL, which ends in /ui/; required"),
    KEY("admin.oidc.roles", LIVE, KEYS_ROLES, admin.oidc.roles,
        .doc = "roles by group, such as `ops: admin`; a user in none of the groups cannot log in; "
               "required"),
    KEY("admin.oidc.scopes", LIVE, KEYS_STRINGS, admin.oidc.scopes, .max = MODEL_NAME_MAX,
        .check = policies_checks_scope,
        .doc = "scopes to request in addition to openid; empty: profile and email"),
    KEY("admin.oidc.groups_claim", LIVE, KEYS_STRING, admin.oidc.groups_claim,
        .default_text = "groups", .max = MODEL_NAME_MAX, .check = checks_name,
        .doc = "claim that lists the user's groups; dots select a nested one"),
    KEY("admin.oidc.name_claim", LIVE, KEYS_STRING, admin.oidc.name_claim,
        .default_text = "preferred_username", .max = MODEL_NAME_MAX, .check = checks_name,
        .doc = "claim that names the user in the history; without it, sub does"),
    KEY("admin.oidc.session_ttl", LIVE, KEYS_MS, admin.oidc.session_ttl_ms, .default_int = 8 * HOUR,
        .min = MINUTE, .max = 7 * 24 * HOUR, .doc = "lifetime of a session"),
    KEY("admin.oidc.label", LIVE, KEYS_STRING, admin.oidc.label, .default_text = "SSO",
        .max = NODE_BYTES, .check = text_checks_credential,
        .doc = "name of the provider on the login button"),
    KEY("admin.oidc.logout_url", LIVE, KEYS_STRING, admin.oidc.logout_url, .max = PATTERN_BYTES,
        .check = policies_checks_url,
        .doc = "page to open after a logout, such as the provider's logout page"),
    KEY("admin.oidc.internal_url", LIVE, KEYS_STRING, admin.oidc.internal_url, .max = SECRET_BYTES,
        .check = policies_checks_base_url,
        .doc = "URL at which the server reaches the issuer, if that differs from the public one"),
    KEY("admin.oidc.tls_ca", LIVE, KEYS_STRING, admin.oidc.tls_ca, .max = POLICIES_CHECKS_CA_MAX,
        .check = policies_checks_ca_bundle,
        .doc = "CA bundle (PEM) that verifies the issuer's certificate; empty: the system's CAs"),
    KEY("admin.health_port", RESTART, KEYS_INT, admin.health_port, .default_int = -1, .min = -1,
        .max = UINT16_MAX,
        .doc = "port that serves only /healthz and /readyz, without authentication; 0: any "
               "free port; -1: none"),
    KEY("admin.health_host", RESTART, KEYS_HOSTS, admin.health_hosts, .max = MODEL_NAME_MAX,
        .check = address_check_host,
        .doc = "IP addresses of health_port; empty: those of admin.host"),
    KEY("admin.health_metrics", RESTART, KEYS_BOOL, admin.health_metrics,
        .doc = "also serve /metrics on health_port"),
    {.path = "admin.key_auth.key",
     .reload = KEYS_LIVE,
     .type = KEYS_UNUSED,
     .note = "list the keys under admin.key_auth.keys",
     .replacement = "admin.key_auth.keys",
     .doc = "key that DGate 1 required but did not accept"},
    REJECTED("admin.jwt_auth",
             "JWT authentication is not supported for the admin API; remove the key",
             "JWT authentication"),
    {.path = "admin.tls",
     .reload = KEYS_RESTART,
     .type = KEYS_MAP,
     .offset = offsetof(struct config, admin.tls.enabled),
     .min = 1,
     .doc = "HTTPS listener; enabled if this map has keys"},
    KEY("admin.tls.port", RESTART, KEYS_INT, admin.tls.port, .default_int = 9443, .max = UINT16_MAX,
        .doc = "TLS port on the addresses of admin.host; 0: any free port"),
    KEY("admin.tls.cert_file", LIVE, KEYS_STRING, admin.tls.cert_file, .max = PATH_BYTES,
        .check = text_checks_path, .doc = "as proxy.tls.cert_file"),
    KEY("admin.tls.key_file", LIVE, KEYS_STRING, admin.tls.key_file, .max = PATH_BYTES,
        .check = text_checks_path, .doc = "PEM file with the private key"),
    KEY("admin.tls.auto_generate", LIVE, KEYS_BOOL, admin.tls.auto_generate,
        .doc = "as proxy.tls.auto_generate"),
    RENAMED("admin.watch_only", "admin.read_only", "read-only node"),
    TRANSLATED("admin.replication", "`node_id` and `cluster`", "DGate 1's cluster"),

    MAP("metrics", "per-resource metrics"),
    KEY("metrics.routes", LIVE, KEYS_WORD, metrics.routes,
        .default_int = CONFIG_ROUTE_METRICS_COUNTERS, .words = route_metrics,
        .doc = "per-route metrics; histograms adds 18 series per route, for quantiles"),
    KEY("metrics.series_max", RESTART, KEYS_INT, metrics.series_max, .default_int = 12000,
        .max = 1000000,
        .doc = "maximum routes, services, namespaces and module functions with their own "
               "metrics (1.5 KiB each once used); the rest are counted together; 0: none are "
               "counted"),
    KEY("metrics.custom_series_max", RESTART, KEYS_INT, metrics.custom_series_max,
        .default_int = 20000, .max = 200000,
        .doc = "maximum series of dgate/metrics (about 2 KiB each once used); a namespace gets up "
               "to a fifth, a module up to 1,000; 0: nothing is recorded"),

    MAP("acme", "automatic TLS (ACME) for domains with \"acme\""),
    KEY("acme.directory", LIVE, KEYS_STRING, acme.directory, .max = DIRECTORY_BYTES,
        .default_text = "https://acme-v02.api.letsencrypt.org/directory",
        .check = text_checks_acme_directory,
        .doc = "directory URL of the ACME server (RFC 8555); using it accepts its terms of "
               "service"),
    KEY("acme.email", LIVE, KEYS_STRING, acme.email, .max = MODEL_NAME_MAX,
        .check = text_checks_email, .doc = "contact address of the ACME account"),
    KEY("acme.eab_kid", LIVE, KEYS_STRING, acme.eab_kid, .max = PATH_BYTES,
        .doc = "key ID for external account binding (EAB)"),
    KEY("acme.eab_hmac_key", LIVE, KEYS_STRING, acme.eab_hmac_key, .max = PATH_BYTES,
        .doc = "HMAC key for external account binding, in base64url"),
    KEY("acme.dns_resolvers", LIVE, KEYS_STRINGS, acme.dns_resolvers, .max = MODEL_NAME_MAX,
        .check = text_checks_dns_resolver,
        .doc = "DNS servers for the lookups of dns-01 challenges, such as 1.1.1.1:53; empty: those "
               "of the server"),

    MAP("otlp", "OpenTelemetry export of traces, logs and metrics"),
    KEY("otlp.endpoint", LIVE, KEYS_STRING, otlp.endpoint, .max = PATH_BYTES,
        .check = text_checks_endpoint,
        .doc = "URL of an OTLP/HTTP collector, such as http://127.0.0.1:4318; empty: no "
               "export"),
    KEY("otlp.trace_percent", LIVE, KEYS_INT, otlp.trace_share, .unit = SCALAR_SHARE,
        .default_int = INT64_C(100) * SCALAR_PERCENT, .max = INT64_C(100) * SCALAR_PERCENT,
        .doc = "percentage of requests to sample, unless the client has made the sampling "
               "decision"),
    KEY("otlp.logs", LIVE, KEYS_BOOL, otlp.logs, .default_int = true,
        .doc = "also export module logs"),
    KEY("otlp.metrics_interval_ms", LIVE, KEYS_MS, otlp.metrics_interval_ms, .default_int = MINUTE,
        .max = 24 * HOUR, .doc = "metrics export interval; 0: never"),
    KEY("otlp.service_name", LIVE, KEYS_STRING, otlp.service_name, .default_text = "dgate",
        .max = MODEL_NAME_MAX, .check = text_checks_tag,
        .doc = "service.name of the exported data"),
    KEY("otlp.headers", LIVE, KEYS_PAIRS, otlp.headers, .guards = true,
        .doc = "headers sent to the collector, such as an API key"),

    {.path = "test_server",
     .reload = KEYS_RESTART,
     .type = KEYS_MAP,
     .offset = offsetof(struct config, test_server.enabled),
     .doc = "echo server for testing; runs if this map is present"},
    KEY("test_server.host", RESTART, KEYS_STRING, test_server.host, .default_text = "127.0.0.1",
        .max = MODEL_NAME_MAX, .check = address_check_host, .doc = "IP address to listen on"),
    KEY("test_server.port", RESTART, KEYS_INT, test_server.port, .default_int = 8888,
        .max = UINT16_MAX, .doc = "port; 0: any free port"),
    KEY("test_server.enable_env_vars", LIVE, KEYS_BOOL, test_server.enable_env_vars,
        .doc = "include the server's environment in every response"),
    KEY("test_server.global_headers", LIVE, KEYS_PAIRS, test_server.global_headers,
        .doc = "headers added to every response"),
    KEY("test_server.enable_http2", LIVE, KEYS_BOOL, test_server.enable_http2, .default_int = 1,
        .doc = "accept HTTP/2; also requires test_server.enable_h2c"),
    KEY("test_server.enable_h2c", LIVE, KEYS_BOOL, test_server.enable_h2c, .default_int = 1,
        .doc = "accept cleartext HTTP/2 (h2c) with prior knowledge"),

    MAP("cluster", "clustering"),
    KEY("cluster.enabled", LIVE, KEYS_BOOL, cluster.enabled,
        .doc = "run as a cluster node; bootstraps a new cluster unless cluster.join is set"),
    KEY("cluster.name", LIVE, KEYS_STRING, cluster.name, .default_text = "dgate", .max = NODE_BYTES,
        .check = text_checks_node, .doc = "cluster name, the same on all nodes"),
    KEY("cluster.join", LIVE, KEYS_STRING, cluster.join, .max = ADDRESSES_BYTES,
        .check = text_checks_path,
        .doc = "comma-separated admin API addresses of members to join, such as "
               "10.0.0.1:9080; on Kubernetes, those of admin.health_port"),
    KEY("cluster.bootstrap", LIVE, KEYS_BOOL, cluster.bootstrap,
        .doc = "bootstrap the cluster at first start once most others in cluster.join confirm "
               "that none exists; of several such nodes, the first in that list does"),
    KEY("cluster.watch_only", LIVE, KEYS_BOOL, cluster.watch_only, .alias = "cluster.non_voting",
        .doc = "run as a non-voting node without etcd; it still serves traffic and accepts "
               "changes"),
    KEY("cluster.token", LIVE, KEYS_STRING, cluster.token, .max = SECRET_BYTES,
        .check = text_checks_cluster_token, .guards = true,
        .doc = "shared secret for joining, at least 16 characters; empty: only nodes on the "
               "same machine and user can join"),
    KEY("cluster.host", LIVE, KEYS_STRING, cluster.host, .default_text = "127.0.0.1",
        .max = HOST_BYTES, .check = text_checks_host,
        .doc = "IP address or host name at which other nodes reach this one"),
    KEY("cluster.client_port", LIVE, KEYS_INT, cluster.client_port, .default_int = 2379, .min = 1,
        .max = UINT16_MAX, .doc = "etcd client port"),
    KEY("cluster.peer_port", LIVE, KEYS_INT, cluster.peer_port, .default_int = 2380, .min = 1,
        .max = UINT16_MAX, .doc = "etcd peer port"),
    KEY("cluster.etcd", LIVE, KEYS_STRING, cluster.etcd, .max = PATH_BYTES,
        .check = text_checks_path, .doc = "path of the etcd program; empty: search PATH"),
    KEY("cluster.endpoints", LIVE, KEYS_STRING, cluster.endpoints, .max = ADDRESSES_BYTES,
        .check = text_checks_path,
        .doc = "comma-separated URLs of an external etcd, such as https://10.0.0.1:2379, "
               "instead of the managed one"),
    KEY("cluster.ca_file", LIVE, KEYS_STRING, cluster.ca_file, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "PEM file with the CA bundle for cluster.endpoints; empty: the system CAs"),
    KEY("cluster.cert_file", LIVE, KEYS_STRING, cluster.cert_file, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "PEM file with the client certificate for cluster.endpoints"),
    KEY("cluster.key_file", LIVE, KEYS_STRING, cluster.key_file, .max = PATH_BYTES,
        .check = text_checks_path, .doc = "PEM file with the private key"),
    KEY("cluster.username", LIVE, KEYS_STRING, cluster.username, .max = SECRET_BYTES,
        .check = text_checks_path, .doc = "etcd user for cluster.endpoints; empty: none"),
    KEY("cluster.password", LIVE, KEYS_STRING, cluster.password, .max = SECRET_BYTES,
        .doc = "password of that user; take it from a variable, such as ${ETCD_PASSWORD}"),
    KEY("cluster.password_file", LIVE, KEYS_STRING, cluster.password_file, .max = PATH_BYTES,
        .check = text_checks_path,
        .doc = "file with the password, instead of cluster.password; read at each login"),
    KEY("cluster.compaction", LIVE, KEYS_WORD, cluster.compaction, .words = compactions,
        .doc = "when DGate compacts and defragments the etcd of cluster.endpoints; auto: while it "
               "holds no keys but DGate's"),
    UNUSED("cluster.mode", one_mode, "DGate 2's consensus mode"),
    UNUSED("cluster.tempo", one_mode, "settings of mode tempo"),
    TRANSLATED("cluster.node_id", "`node_id`", "DGate 2's node number"),
    TRANSLATED("cluster.advertise_addr", "`cluster.host` and the ports of etcd",
               "advertised address of DGate 2's admin API"),
    TRANSLATED("cluster.initial_members", "`cluster.join` and `cluster.bootstrap`",
               "initial members of DGate 2's cluster"),
    TRANSLATED("cluster.discovery", "`cluster.join`", "DGate 2's member discovery"),

    MAP("kubernetes", "Gateway API and Ingress controller"),
    KEY("kubernetes.enabled", RESTART, KEYS_BOOL, kubernetes.enabled,
        .doc = "take the resources from the Kubernetes API; implies storage.type memory, "
               "read-only resources and no history; with cluster.enabled, the pods share state"),
    KEY("kubernetes.api_server", LIVE, KEYS_STRING, kubernetes.api_server, .max = PATH_BYTES,
        .check = kubernetes_keys_check_server,
        .doc = "https URL of the API server; empty: from $KUBERNETES_SERVICE_HOST and "
               "$KUBERNETES_SERVICE_PORT"),
    KEY("kubernetes.token_file", LIVE, KEYS_STRING, kubernetes.token_file, .max = PATH_BYTES,
        .default_text = KUBERNETES_KEYS_ACCOUNT_DIR "/token", .check = text_checks_path,
        .doc = "file with the service account token; read every minute and after a 401"),
    KEY("kubernetes.ca_file", LIVE, KEYS_STRING, kubernetes.ca_file, .max = PATH_BYTES,
        .default_text = KUBERNETES_KEYS_ACCOUNT_DIR "/ca.crt", .check = text_checks_path,
        .doc = "PEM file with the CA bundle of the API server; read every minute"),
    KEY("kubernetes.namespace", LIVE, KEYS_STRING, kubernetes.namespace, .max = NODE_BYTES,
        .check = kubernetes_keys_check_optional_name,
        .doc = "namespace of the pod; empty: from the file \"namespace\" beside token_file"),
    KEY("kubernetes.service", LIVE, KEYS_STRING, kubernetes.service, .default_text = "dgate",
        .max = NODE_BYTES, .check = kubernetes_keys_check_name,
        .doc = "Service in that namespace that selects the pods; also the name of the Lease"),
    KEY("kubernetes.controller_name", LIVE, KEYS_STRING, kubernetes.controller_name,
        .max = HOST_BYTES, .default_text = "dgate.io/gateway-controller",
        .check = kubernetes_keys_check_controller, .guards = true,
        .doc = "controllerName of the GatewayClasses to serve"),
    KEY("kubernetes.ingress_class", LIVE, KEYS_STRING, kubernetes.ingress_class, .max = NODE_BYTES,
        .check = kubernetes_keys_check_optional_name, .guards = true,
        .doc = "IngressClass to serve; empty: no Ingresses"),
    KEY("kubernetes.ingress_http_port", LIVE, KEYS_INT, kubernetes.ingress_http_port,
        .default_int = 10080, .min = 1, .max = UINT16_MAX,
        .doc = "port of the pod behind port 80 of kubernetes.service"),
    KEY("kubernetes.ingress_https_port", LIVE, KEYS_INT, kubernetes.ingress_https_port,
        .default_int = 10443, .min = 1, .max = UINT16_MAX, .doc = "the same for port 443"),
    KEY("kubernetes.ingress_default_certificate", LIVE, KEYS_STRING,
        kubernetes.ingress_default_certificate, .max = DIRECTORY_BYTES,
        .check = kubernetes_keys_check_reference,
        .doc = "NAMESPACE/NAME of the TLS Secret for Ingress hosts that have none; empty: a "
               "self-signed certificate"),
    KEY("kubernetes.ingress_ssl_passthrough", LIVE, KEYS_BOOL, kubernetes.ingress_ssl_passthrough,
        .default_int = 1,
        .doc = "apply the annotation ssl-passthrough; false: ignore it, and terminate TLS"),
    KEY("kubernetes.ingress_shared_hosts", LIVE, KEYS_STRINGS, kubernetes.ingress_shared_hosts,
        .max = PATH_BYTES, .check = kubernetes_keys_check_shared_host,
        .doc =
            "entries HOST=NAMESPACE,NAMESPACE: these namespaces share the Ingress host; HOST may "
            "be *.suffix or *; HOST=*: all namespaces"),
    KEY("kubernetes.reject_host_takeovers", LIVE, KEYS_WORD, kubernetes.reject_host_takeovers,
        .default_int = CONFIG_TAKEOVERS_WILDCARDS, .words = takeovers,
        .doc = "do not serve an Ingress host below an earlier wildcard of another namespace; true: "
               "also protect rules without a host, and ListenerSets; false: only report takeovers"),
    KEY("kubernetes.gateway_ports", LIVE, KEYS_STRING, kubernetes.gateway_ports, .max = NODE_BYTES,
        .default_text = "20000-29999", .check = model_listener_check_range,
        .doc = "ports of the pod behind the ports of the Gateways' Services"),
    KEY("kubernetes.pod_selector", LIVE, KEYS_STRING, kubernetes.pod_selector, .max = PATH_BYTES,
        .check = kubernetes_keys_check_selector,
        .doc = "labels of the pods as KEY=VALUE,KEY=VALUE, for the Services in their namespace; "
               "empty: no Service has a selector"),
    KEY("kubernetes.services", LIVE, KEYS_WORD, kubernetes.services, .words = service_places,
        .doc = "where the Service of each Gateway is; only in own_namespace does it have a "
               "selector"),
    KEY("kubernetes.service_type", LIVE, KEYS_WORD, kubernetes.service_type, .words = service_types,
        .guards = true, .doc = "type of those Services"),
    KEY("kubernetes.external_traffic_policy", LIVE, KEYS_WORD, kubernetes.external_traffic_policy,
        .words = traffic_policies, .guards = true,
        .doc = "externalTrafficPolicy of those that are load balancers; Cluster hides the clients' "
               "addresses"),
    KEY("kubernetes.module_namespaces", LIVE, KEYS_STRINGS, kubernetes.module_namespaces,
        .max = NODE_BYTES, .check = kubernetes_keys_check_namespace_rule, .guards = true,
        .doc = "namespaces that may have modules, or \"*\"; absent: kubernetes.namespace"),
    KEY("kubernetes.external_names", LIVE, KEYS_BOOL, kubernetes.external_names,
        .doc = "allow Services of type ExternalName as backends"),
    KEY("kubernetes.lease_duration_ms", LIVE, KEYS_MS, kubernetes.lease_duration_ms,
        .default_int = 15 * SECOND, .min = SECOND, .max = HOUR,
        .doc = "time after which another pod takes over from a leader that does not renew its "
               "Lease"),
    KEY("kubernetes.watch_timeout_ms", LIVE, KEYS_MS, kubernetes.watch_timeout_ms,
        .default_int = MINUTE, .min = SECOND, .max = HOUR,
        .doc = "duration of one watch request; one that is silent a quarter longer is replaced. "
               "Below a minute, it is also the interval for reading token_file and ca_file"),

    MAP("limits", "limits and timeouts; sizes are in bytes unless the name says otherwise"),
    SIZE(request_line_max, LIVE, BYTES, 16 * KIB, 256, MIB, "maximum size of the request line"),
    SIZE(header_max, LIVE, BYTES, 64 * KIB, KIB, MIB,
         "maximum total header size of a request or response"),
    NUMBER(header_fields_max, LIVE, 100, 10, 10000, "maximum number of headers"),
    SIZE(trailer_max, LIVE, BYTES, 16 * KIB, 0, MIB, "maximum total trailer size"),
    TIME(header_timeout_ms, LIVE, 10 * SECOND, 100, HOUR,
         "timeout for receiving the request headers"),
    TIME(client_idle_timeout_ms, LIVE, 75 * SECOND, 100, HOUR,
         "idle timeout of client connections"),
    SIZE(request_body_max, LIVE, BYTES, 0, 0, INT64_C(1) << 50,
         "maximum request body size, unless the route or service sets maxRequestBody; "
         "0: no limit"),
    SIZE(request_body_rate_min, LIVE, BYTES, 100, 0, 1000 * 1000 * 1000,
         "minimum average data rate of a request body, in bytes per second, with a "
         "grace period of client_idle_timeout_ms; 0: no minimum"),
    TIME(upstream_idle_timeout_ms, LIVE, MINUTE, 100, HOUR,
         "timeout between two reads of an upstream response"),
    TIME(tunnel_idle_timeout_ms, LIVE, HOUR, 0, 24 * HOUR,
         "idle timeout of tunnels (WebSockets); 0: none"),
    TIME(upstream_keepalive_ms, LIVE, 30 * SECOND, 0, HOUR,
         "idle timeout of upstream keep-alive connections"),
    TIME(connect_timeout_ms, LIVE, 5 * SECOND, 1, HOUR,
         "connect timeout of services without connectTimeout"),
    TIME(dns_timeout_ms, LIVE, 2 * SECOND, 10, MINUTE, "timeout of one DNS query attempt"),
    TIME(request_timeout_ms, LIVE, MINUTE, 1, 24 * HOUR,
         "response header timeout of services without attemptTimeout"),
    NUMBER(upstream_connections, LIVE, 256, 1, 65536,
           "connection pool size per upstream address, service and worker; tunnels "
           "and upstream_streams do not count"),
    NUMBER(upstream_queue, LIVE, 1024, 0, MIB,
           "maximum requests waiting for a pooled upstream connection"),
    NUMBER(upstream_streams, LIVE, 10000, 0, MIB,
           "streams and long requests per pool that do not count toward upstream_connections or "
           "fetch_connections; further ones do"),
    TIME(upstream_long_request_ms, LIVE, 500, 0, HOUR,
         "time after which a request, such as a long poll, leaves a full pool and counts toward "
         "upstream_streams; 0: never"),
    NUMBER(http2_streams, LIVE, 128, 1, 4096,
           "maximum concurrent requests per HTTP/2 or HTTP/3 client connection"),
    SIZE(http2_window_max, LIVE, BYTES, 16 * MIB, 512 * KIB, 256 * MIB,
         "maximum flow control window of an HTTP/2 or HTTP/3 upload, and unacknowledged bytes of "
         "an HTTP/3 connection"),
    SIZED(http2_window_memory, LIVE, BYTES, true, 128 * MIB, 0, INT64_C(1) << 36,
          "memory per worker for upload windows above 512 KiB and for unacknowledged HTTP/3 "
          "responses; QUIC's own state may take as much again; auto: from the memory limit, at "
          "most 128 MiB"),
    NUMBER(client_connections, LIVE, 16384, 1, MIB, "maximum client connections per worker"),
    SIZE(exchange_buffer, LIVE, BYTES, 64 * KIB, 4 * KIB, 16 * MIB,
         "body buffer per request and direction"),
    SIZE(request_memory, LIVE, BYTES, MIB, 64 * KIB, 256 * MIB,
         "maximum memory per request, excluding its body"),
    SIZE(access_log_buffer, LIVE, BYTES, MIB, 16 * KIB, 256 * MIB,
         "access log buffer per worker; lines are dropped when it is full"),
    NUMBER(accept_burst, LIVE, 64, 1, 4096,
           "maximum connections accepted per event loop iteration"),
    SIZE(admin_body_max, LIVE, BYTES, 16 * MIB, KIB, 256 * MIB,
         "maximum body size of an admin request"),
    NUMBER(event_streams, LIVE, 64, 1, 1000, "maximum open event streams of the admin API"),
    SIZE(document_max, LIVE, BYTES, MIB, 64, MIB, "maximum document size"),
    SIZED(
        body_memory, LIVE, BYTES, true, 512 * MIB, MIB, INT64_C(1) << 40,
        "memory per worker for all buffered bodies; auto: from the memory limit, at most 512 MiB"),
    TIME(body_wait_ms, LIVE, 10 * SECOND, 0, HOUR,
         "how long a body waits for body_memory before its request gets 503; 0: it does not wait"),
    SIZE(buffer_disk, LIVE, BYTES, INT64_C(3) << 30, 0, INT64_C(1) << 40,
         "disk space per worker for services with buffering; one client gets at most a third; "
         "0: memory only"),
    SIZE(module_body_max, LIVE, BYTES, 8 * MIB, 0, 256 * MIB,
         "maximum body size that is buffered for a module"),
    SIZE(module_request_memory, LIVE, BYTES, 8 * MIB, 64 * KIB, 256 * MIB,
         "maximum size of the headers, path and query that modules set on a request "
         "and its response, including overwritten values"),
    TIME(module_cpu_ms, LIVE, 100, 1, HOUR, "CPU time limit of one module call"),
    TIME(module_cpu_burst_ms, LIVE, SECOND, 0, HOUR,
         "CPU time per namespace and worker that calls may use above module_cpu_ms; refills "
         "within 100 s; 0: none"),
    TIME(module_startup_ms, LIVE, SECOND, 1, HOUR,
         "CPU time limit of the top-level code of a route's modules"),
    TIME(module_wall_ms, LIVE, 30 * SECOND, 1, HOUR, "wall time limit of one module call"),
    TIME(module_idle_ms, LIVE, 60 * SECOND, 1, HOUR,
         "timeout between two chunks of a body that a module streams"),
    SIZED(module_heap_mb, LIVE, MIB, false, 256, 16, 65536,
          "JavaScript heap limit per worker, in MiB; auto: from the memory limit, at most 256"),
    NUMBER(module_contexts, LIVE, 512, 1, 65536,
           "namespaces per worker that keep their JavaScript context; above that, idle ones are "
           "evicted and their top-level variables are reset"),
    TIME(module_queue_ms, LIVE, 2 * SECOND, 0, HOUR,
         "load shedding: JavaScript backlog of a namespace in a worker above which its new "
         "requests get 503; 0: never"),
    NUMBER(module_fetches, LIVE, 32, 0, 10000, "maximum fetch() calls per request"),
    NUMBER(fetch_connections, LIVE, 256, 1, 65536,
           "fetch() connection pool size per host, namespace and worker; "
           "upstream_keepalive_ms applies"),
    NUMBER(fetch_queue, LIVE, 1024, 0, MIB,
           "maximum fetch() calls waiting for a pooled connection"),
    NUMBER(fetch_idle_connections, LIVE, 64, 1, 65536,
           "maximum idle fetch() connections per worker, across all hosts"),
    TIME(fetch_connect_timeout_ms, LIVE, 10 * SECOND, 1, HOUR,
         "connect timeout of fetch(), including DNS and queueing"),
    TIME(fetch_idle_timeout_ms, LIVE, 30 * SECOND, 100, HOUR,
         "timeout of fetch() for the response headers, and between two reads of the "
         "body"),
    SIZE(fetch_header_max, LIVE, BYTES, 64 * KIB, KIB, MIB,
         "maximum total header size of a fetch() response"),
    NUMBER(module_timers, LIVE, 100, 0, 10000, "maximum active timers per request"),
    NUMBER(module_sockets, LIVE, 256, 0, 65536,
           "maximum open TCP connections of modules per namespace and worker"),
    TIME(module_socket_idle_ms, LIVE, 300 * SECOND, 0, 24 * HOUR,
         "idle timeout of a module's TCP connection without setKeepAlive(); 0: none"),
    NUMBER(module_wait_until, LIVE, 1000, 0, MIB,
           "maximum requests per worker with ctx.waitUntil() work pending after the "
           "response"),
    NUMBER(module_websockets, LIVE, 16384, 0, MIB,
           "maximum WebSockets that the modules of a namespace have open in one worker"),
    NUMBER(module_log_lines, LIVE, 1000, 0, MIB,
           "maximum log lines per second and worker, across all modules"),
    NUMBER(module_log_rate, LIVE, 100, 1, 1000 * 1000,
           "maximum log lines per second, module and worker; the burst size is five "
           "times that"),
    NUMBER(module_log_keep, LIVE, 1000, 1, 1000 * 1000,
           "log lines kept per module for the admin API"),
    SIZE(module_log_bytes, LIVE, BYTES, 16 * MIB, 64 * KIB, 1024 * MIB,
         "memory for the kept log lines of all modules"),
    NUMBER(module_raise_max, LIVE, 10, 1, 1000,
           "factor by which a module's own limits may exceed these; 1: modules can only "
           "lower them"),
    NUMBER(module_kills_max, LIVE, 3, 0, 1000,
           "module circuit breaker: worker kills after which a route's modules are "
           "disabled; 0: never"),
    TIME(module_kills_window_ms, LIVE, 10 * MINUTE, SECOND, 24 * HOUR,
         "time window for module_kills_max"),
    NUMBER(module_stops_max, LIVE, 100, 0, 1000 * 1000,
           "module circuit breaker: calls of one client stopped by CPU or memory limits in one "
           "worker after which a route's modules are disabled for that client, if they are at "
           "least half of its calls; 0: never"),
    TIME(module_stops_window_ms, LIVE, MINUTE, SECOND, 24 * HOUR,
         "time window for module_stops_max"),
    TIME(module_backoff_ms, LIVE, 10 * SECOND, 0, HOUR,
         "module circuit breaker: pause until a disabled route is tried again; doubles with each "
         "failure, up to 64 times; 0: it stays disabled"),
    SIZE(module_source_max, LIVE, BYTES, MODULE_SOURCE_CODE_MAX, KIB, MODULE_SOURCE_CODE_MAX,
         "maximum source size of a module, without its inline source map"),
    SIZE(module_compiled_max, LIVE, BYTES, 16 * MIB, KIB, 16 * MIB,
         "maximum compiled size of a module"),
    SIZE(module_wasm_max, LIVE, BYTES, 8 * MIB, KIB, MODULE_SOURCE_WASM_MAX,
         "maximum total size of a module's WebAssembly files"),
    SIZE(module_wasm_memory_mb, LIVE, MIB, 128, 1, 4096,
         "limit of a module's WebAssembly memories and tables per route and worker, in MiB"),
    TIME(compile_timeout_ms, LIVE, 10 * SECOND, 100, HOUR,
         "CPU time limit for compiling a module; the wall time limit is 20 times that"),
    TIME(compiler_idle_ms, LIVE, MINUTE, 0, HOUR, "idle timeout of the compiler process"),
    SIZE(compiler_memory_mb, LIVE, MIB, 1024, 64, 65536,
         "memory limit of the compiler process, in MiB"),
    NUMBER(changes_pending, LIVE, 1024, 1, MIB,
           "maximum pending changes; as many again are reserved for other accounts and "
           "namespaces"),
    NUMBER(change_log_keep, LIVE, 1000, 1, 1000 * 1000, "entries kept in the change log"),
    SIZE(history_bytes, LIVE, BYTES, 256 * MIB, 0, (int64_t)64 * 1024 * MIB,
         "maximum size of the previous resource values kept for history and rollback"),
    SIZE(store_map_mb, RESTART, MIB, 16384, 16, MIB, "maximum size of the store, in MiB"),
    NUMBER(retries_max, LIVE, 3, 0, 100,
           "maximum retries per request, regardless of the service's retries"),
    TIME(shutdown_delay_ms, LIVE, 0, 0, HOUR,
         "how long a stopping server reports not ready but still accepts connections"),
    TIME(shutdown_grace_ms, LIVE, 10 * SECOND, 0, HOUR,
         "graceful shutdown timeout for requests in flight"),
    KEY("limits.replace_grace_ms", LIVE, KEYS_MS, limits.replace_grace_ms,
        .alias = "limits.drain_timeout_ms", .default_int = HOUR, .max = 24 * HOUR, .guards = true,
        .doc = "drain timeout for the requests of a worker that a reload or upgrade replaces; "
               "unless it is set, tunnels and event streams get 30 s"),
    TIME(confirm_timeout_ms, LIVE, 250, 10, MINUTE,
         "timeout for a worker to confirm a change, after which it stops accepting "
         "connections; a running worker gets 1 s more per 5,000 changed resources"),
    TIME(hang_cpu_ms, LIVE, 1500, 100, HOUR,
         "CPU time without a heartbeat after which a worker is replaced"),
    SIZE(schema_max, LIVE, BYTES, 64 * KIB, 64, 512 * KIB,
         "maximum size of a collection's JSON Schema"),
    TIME(validate_timeout_ms, LIVE, 5 * SECOND, 100, HOUR,
         "CPU time limit for validating the documents of one change against a JSON "
         "Schema; the wall time limit is 20 times that"),
    SIZE(cache_bytes, RESTART, BYTES, 16 * MIB, 64 * KIB, 1024 * MIB,
         "size of the module cache (`setCache()`), shared by all workers"),
    SIZE(http_cache_bytes, RESTART, BYTES, 64 * MIB, 8 * MIB, (int64_t)16 * 1024 * MIB,
         "size of the HTTP cache (`policies.cache` and the Cache API), shared by all workers; one "
         "response may use 1/64 of it"),
    SIZE(static_cache_bytes, LIVE, BYTES, 16 * MIB, 0, 1024 * MIB,
         "memory per worker for recently served static files"),
    SIZE(cache_value_max, LIVE, BYTES, 64 * KIB, 1, 16 * MIB,
         "maximum size of a module cache value, as JSON"),
    SIZE(pubsub_message_max, LIVE, BYTES, 256 * KIB, 1, MIB,
         "maximum size of a message that a module publishes"),
    SIZE(pubsub_backlog, LIVE, BYTES, MIB, KIB, 64 * MIB,
         "unsent bytes above which a subscriber is disconnected as slow"),
    SIZE(storage_value_max, LIVE, BYTES, 128 * KIB, 1, 512 * KIB,
         "maximum size of a value in the replicated store, as JSON"),
    NUMBER(storage_entries, LIVE, 100 * 1000, 1, 100 * 1000 * 1000,
           "maximum entries per namespace in the replicated store"),
    SIZE(storage_bytes, LIVE, BYTES, 64 * MIB, KIB, 1024 * MIB,
         "maximum size of a namespace's keys and values in the replicated store"),
    NUMBER(node_rate_buckets, RESTART, 64 * KIB, KIB, 16 * MIB,
           "maximum token buckets for rate limits; the fullest buckets are evicted first"),
    NUMBER(node_counts, RESTART, 16 * KIB, KIB, 16 * MIB,
           "maximum clients, routes and upstreams with connection and request counters; "
           "the excess is not limited"),
    NUMBER(node_upstreams, RESTART, 64 * KIB, 64, MIB,
           "maximum upstreams with a health state; the excess counts as healthy"),
    NUMBER(node_endpoints, RESTART, 64 * KIB, 64, MIB,
           "maximum discovered endpoints; a namespace gets at most half of what the others leave"),
    NUMBER(node_quotas, RESTART, 32 * KIB, 64, MIB,
           "quota counts in memory (1 KiB each once used); the others are read from the store"),
    NUMBER(usage_days, LIVE, 400, 1, 3660, "days for which the usage of quotas is kept"),
    NUMBER(usage_records, LIVE, 100 * 1000, 1, 100 * 1000 * 1000,
           "maximum usage records per namespace and month; one per quota, caller and node"),
    NUMBER(node_switches, RESTART, 256, 64, MIB,
           "maximum routes that the module circuit breaker tracks"),
    NUMBER(health_checks, LIVE, 1024, 1, 4096, "maximum concurrent active health checks"),
};

const size_t keys_count = ARRAY_LEN(keys_all);

const struct keys_key *keys_find(struct str path)
{
    for (size_t i = 0; i < keys_count; i++) {
        if (str_eq(path, str_of(keys_all[i].path)))
            return &keys_all[i];
    }
    return NULL;
}

bool keys_is_legacy(const struct keys_key *k)
{
    return k->type == KEYS_RENAMED || k->type == KEYS_SET_ZERO || k->type == KEYS_UNUSED ||
           k->type == KEYS_REJECTED || k->type == KEYS_TRANSLATED;
}

bool keys_is_guard(const struct keys_key *k)
{
    const size_t len = strlen(k->path);
    bool guards = k->guards;
    for (size_t i = 0; i < keys_count && k->type == KEYS_MAP && !guards; i++) {
        const struct keys_key *inner = &keys_all[i];
        guards =
            inner->guards && strncmp(inner->path, k->path, len) == 0 && inner->path[len] == '.';
    }
    return guards;
}

json_t *keys_map_of(json_t *tree, const char *path)
{
    const char *last = keys_last_name(path);
    json_t *map = tree;
    while (map != NULL && path < last) {
        size_t len = strcspn(path, ".");
        map = json_object_getn(map, path, len);
        path += len + 1;
    }
    return map;
}

const char *keys_last_name(const char *path)
{
    const char *dot = strrchr(path, '.');
    return dot == NULL ? path : dot + 1;
}

const char *keys_word_text(const struct keys_key *k, unsigned value)
{
    for (const struct keys_word *w = k->words; w->text != NULL; w++) {
        if (w->value == value)
            return w->text;
    }
    return "";
}

json_t *keys_value_at(json_t *tree, const char *path)
{
    json_t *value = json_object_get(keys_map_of(tree, path), keys_last_name(path));
    return json_is_null(value) ? NULL : value;
}
