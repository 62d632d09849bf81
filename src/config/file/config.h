/* Configuration: loads the file and the environment into one struct. The key table
 * (config/file/keys/keys.c), with types, defaults and descriptions, drives parsing, validation and
 * docs/reference/configuration.md.
 *
 * The supervisor loads it and passes it to its children as JSON; they never read the file. */
#ifndef CONFIG_FILE_CONFIG_H
#define CONFIG_FILE_CONFIG_H

#include <jansson.h>

#include "config/model/model.h"
#include "config/model/routes/rate.h"
#include "core/base/err.h"
#include "core/base/log.h"
#include "core/base/vec.h"
#include "core/codec/socket_path.h"

struct config_pair {
    char *name;
    char *value;
};
struct config_pairs {
    VEC_OF(struct config_pair);
};

struct config_user {
    char *username;
    char *password;
};
struct config_users {
    VEC_OF(struct config_user);
};

/* Single sign-on for the console. */
struct config_oidc {
    bool enabled;
    char *issuer;
    char *client_id;
    char *client_secret; /* "": a public client */
    char *redirect_uri;
    json_t *roles;               /* group -> roles (roles.h) */
    struct model_strings scopes; /* empty: the default ones */
    char *groups_claim;
    char *name_claim;
    int64_t session_ttl_ms;
    char *label;
    char *logout_url; /* may be "", like the next two */
    char *internal_url;
    char *tls_ca;
};

/* A TLS port next to the plain one, on the same addresses. */
struct config_tls {
    bool enabled;
    int64_t port;
    char *cert_file; /* "": none */
    char *key_file;
    bool auto_generate;
    char *cert; /* PEM from the files, or self-signed; "": none */
    char *key;
};

enum { CONFIG_HOSTS_MAX = 4 }; /* listen addresses per server */

enum config_sandbox {
    CONFIG_SANDBOX_AUTO,
    CONFIG_SANDBOX_ON,
    CONFIG_SANDBOX_REQUIRE,
    CONFIG_SANDBOX_OFF,
};

enum config_storage { CONFIG_STORAGE_FILE, CONFIG_STORAGE_MEMORY };
enum config_route_metrics {
    CONFIG_ROUTE_METRICS_OFF,
    CONFIG_ROUTE_METRICS_COUNTERS,
    CONFIG_ROUTE_METRICS_HISTOGRAMS,
};
enum config_access_log { CONFIG_ACCESS_LOG_OFF, CONFIG_ACCESS_LOG_TEXT, CONFIG_ACCESS_LOG_JSON };
enum config_proxy_protocol { CONFIG_PROXY_PROTOCOL_OFF, CONFIG_PROXY_PROTOCOL_ON };
enum config_takeovers { CONFIG_TAKEOVERS_WILDCARDS, CONFIG_TAKEOVERS_ALL, CONFIG_TAKEOVERS_NONE };
enum config_auth { CONFIG_AUTH_NONE, CONFIG_AUTH_BASIC, CONFIG_AUTH_KEY };

/* Every duration is in milliseconds, every size in bytes. */
struct config_limits {
    int64_t request_line_max;
    int64_t header_max;
    int64_t header_fields_max;
    int64_t trailer_max;
    int64_t header_timeout_ms;
    int64_t client_idle_timeout_ms;
    int64_t request_body_max;         /* 0: no limit */
    int64_t request_body_rate_min;    /* bytes per second; 0: none */
    int64_t upstream_idle_timeout_ms; /* between bytes of a response */
    int64_t tunnel_idle_timeout_ms;   /* 0: none */
    int64_t upstream_keepalive_ms;    /* idle timeout of a pooled connection */
    int64_t connect_timeout_ms;       /* default of service.connectTimeout */
    int64_t dns_timeout_ms;           /* per attempt */
    int64_t request_timeout_ms;       /* default of service.requestTimeout */
    int64_t upstream_connections;     /* per upstream address and worker */
    int64_t upstream_queue;           /* requests waiting for a connection */
    int64_t upstream_streams;         /* long responses outside the pool size */
    int64_t upstream_long_request_ms; /* after which a request becomes one of them */
    int64_t http2_streams;            /* per client connection */
    int64_t http2_window_max;         /* per upload */
    int64_t http2_window_memory;      /* per worker */
    int64_t client_connections;       /* per worker */
    int64_t exchange_buffer;          /* per direction */
    int64_t request_memory;           /* arena of one request */
    int64_t access_log_buffer;
    int64_t accept_burst;
    int64_t admin_body_max;
    int64_t document_max;
    int64_t body_memory; /* all buffered bodies of a worker */
    int64_t body_wait_ms;
    int64_t buffer_disk;           /* per worker */
    int64_t module_body_max;       /* body buffered for a module */
    int64_t module_request_memory; /* what modules add to a request, excluding bodies */
    int64_t module_cpu_ms;         /* per call */
    int64_t module_cpu_burst_ms;   /* per namespace and worker */
    int64_t module_startup_ms;
    int64_t module_wall_ms;
    int64_t module_idle_ms;
    int64_t module_heap_mb;         /* per worker VM */
    int64_t module_contexts;        /* per worker */
    int64_t module_queue_ms;        /* backlog per namespace and worker; 0: unlimited */
    int64_t module_fetches;         /* per request */
    int64_t fetch_connections;      /* per host and worker */
    int64_t fetch_queue;            /* fetches waiting for a connection */
    int64_t fetch_idle_connections; /* across all hosts, per worker */
    int64_t fetch_connect_timeout_ms;
    int64_t fetch_idle_timeout_ms; /* for the response headers, and between body bytes */
    int64_t fetch_header_max;
    int64_t module_timers;         /* per request */
    int64_t module_sockets;        /* per namespace and worker */
    int64_t module_socket_idle_ms; /* 0: no limit */
    int64_t module_wait_until;     /* requests per worker that continue after their response */
    int64_t module_websockets;     /* per namespace and worker */
    int64_t module_log_lines;      /* per second and worker */
    int64_t module_log_rate;       /* per second, module and worker */
    int64_t module_log_keep;       /* lines per module, in the control process */
    int64_t module_log_bytes;      /* across all modules */
    int64_t event_streams;         /* of the admin API */
    int64_t module_raise_max;      /* factor by which a module may raise its own limits */
    int64_t module_kills_max; /* worker kills before a route's modules are disabled; 0: never */
    int64_t module_kills_window_ms;
    int64_t module_stops_max; /* calls stopped by a limit, likewise; 0: never */
    int64_t module_stops_window_ms;
    int64_t module_backoff_ms; /* first pause of the circuit breaker; 0: unlimited */
    int64_t module_source_max;
    int64_t module_compiled_max;
    int64_t module_wasm_max;       /* all WebAssembly files of a module */
    int64_t module_wasm_memory_mb; /* per module, route and worker */
    int64_t compile_timeout_ms;
    int64_t compiler_idle_ms;
    int64_t compiler_memory_mb;
    int64_t changes_pending;
    int64_t change_log_keep;
    int64_t history_bytes;
    int64_t store_map_mb;
    int64_t retries_max;
    int64_t shutdown_delay_ms; /* not ready, but still accepting */
    int64_t shutdown_grace_ms;
    int64_t replace_grace_ms;   /* drain timeout of a worker replaced by a reload or upgrade */
    int64_t confirm_timeout_ms; /* a worker that has not confirmed a change is skipped */
    int64_t hang_cpu_ms;        /* CPU time without a heartbeat before a worker is killed */
    int64_t schema_max;
    int64_t validate_timeout_ms;
    int64_t cache_bytes;        /* per node */
    int64_t http_cache_bytes;   /* per node */
    int64_t static_cache_bytes; /* per worker */
    int64_t cache_value_max;    /* per value, as JSON */
    int64_t pubsub_message_max;
    int64_t pubsub_backlog; /* per subscriber */
    int64_t storage_value_max;
    int64_t storage_entries; /* per namespace */
    int64_t storage_bytes;   /* keys and values, per namespace */
    int64_t node_rate_buckets;
    int64_t node_counts;
    int64_t node_upstreams;
    int64_t node_endpoints;
    int64_t node_quotas;
    int64_t usage_days;
    int64_t usage_records;
    int64_t node_switches;
    int64_t health_checks; /* active checks in flight */
};

/* Cluster settings: several servers that act as one gateway. */
/* When DGate compacts an external etcd. */
enum config_compaction {
    CONFIG_COMPACTION_AUTO, /* while it holds only DGate's keys */
    CONFIG_COMPACTION_ALWAYS,
    CONFIG_COMPACTION_NEVER,
};

struct config_cluster {
    bool enabled;
    bool bootstrap;  /* bootstraps the cluster if no address in join responds */
    bool watch_only; /* a non-voting node, without etcd */
    char *name;
    char *join;  /* comma-separated admin API addresses of members; "": bootstrap a cluster */
    char *token; /* "": none */
    char *host;  /* the address at which other nodes reach this one */
    int64_t client_port;
    int64_t peer_port;
    char *etcd;      /* the etcd program; "": search PATH */
    char *endpoints; /* comma-separated URLs of an external etcd; "": managed etcd */
    char *ca_file;   /* for endpoints; "": none, likewise the next two */
    char *cert_file;
    char *key_file;
    char *username; /* for endpoints; "": none, likewise the next two */
    char *password;
    char *password_file;
    enum config_compaction compaction;
};

/* Where the Services of Gateways are. */
enum config_services { CONFIG_SERVICES_GATEWAY_NAMESPACE, CONFIG_SERVICES_OWN_NAMESPACE };

enum config_service_type {
    CONFIG_SERVICE_LOAD_BALANCER,
    CONFIG_SERVICE_NODE_PORT,
    CONFIG_SERVICE_CLUSTER_IP,
};

enum config_traffic_policy { CONFIG_TRAFFIC_LOCAL, CONFIG_TRAFFIC_CLUSTER };

/* The Kubernetes controller. Loading fills in api_server, namespace and module_namespaces, and adds
 * the ports to proxy.listener_ports. */
struct config_kubernetes {
    bool enabled;
    char *api_server; /* an https URL */
    char *token_file;
    char *ca_file;
    char *namespace; /* of the pod */
    char *controller_name;
    char *ingress_class;       /* "": Ingresses are not served */
    int64_t ingress_http_port; /* the pod's ports behind 80 and 443 of service */
    int64_t ingress_https_port;
    char *ingress_default_certificate; /* "NAMESPACE/NAME" of a Secret; "": none */
    bool ingress_ssl_passthrough;
    enum config_takeovers reject_host_takeovers;
    char *service;       /* the Service that selects the pods; also the name of the Lease */
    char *pod_selector;  /* "KEY=VALUE,..."; "": none */
    char *gateway_ports; /* "FIRST-LAST" */
    enum config_services services;
    enum config_service_type service_type;
    enum config_traffic_policy external_traffic_policy;
    struct model_strings module_namespaces;    /* names or "*" */
    struct model_strings ingress_shared_hosts; /* "HOST=NAMESPACE,NAMESPACE" */
    bool external_names;
    int64_t lease_duration_ms;
    int64_t watch_timeout_ms;
};

/* The keys that are "auto". They have their largest automatic value until config/file/keys/sizing.h
 * fits them to the memory limit. */
struct config_automatic {
    bool workers;
    bool module_heap_mb;
    bool body_memory;
    bool http2_window_memory;
};

/* What the loader records about the form of the file. Each member may be NULL. */
struct config_top_level {
    /* The index of the first top-level entry of each list that has one, such as {"routes": 0}. NULL
     * if the file has neither such entries nor "sites". */
    json_t *first;
    json_t *set;   /* the name of the set of those entries */
    json_t *given; /* has the paths of keys as members; see reloadable_note_given() */
};

struct config {
    char *file; /* NULL: built-in defaults */
    char *version;
    enum log_level log_level;
    bool log_json;
    char *node_id; /* "": the host name */
    struct model_strings tags;
    bool debug;
    bool disable_default_namespace;
    bool disable_metrics;
    int64_t workers; /* 0: one per core */
    struct {
        char *directory;
        char *email; /* "": none, likewise the next two */
        char *eab_kid;
        char *eab_hmac_key;
        struct model_strings dns_resolvers; /* empty: those of the server */
    } acme;
    struct {
        char *endpoint;              /* "": none */
        int64_t trace_share;         /* see scalar.h */
        bool logs;                   /* export module logs */
        int64_t metrics_interval_ms; /* 0: no metrics export */
        char *service_name;
        struct config_pairs headers;
    } otlp;
    struct {
        enum config_route_metrics routes;
        int64_t series_max;        /* 0: per-resource metrics are disabled */
        int64_t custom_series_max; /* 0: dgate/metrics records nothing */
    } metrics;
    struct {
        enum config_sandbox mode;
        struct model_strings read_paths;
    } sandbox;

    enum config_storage storage;
    char *storage_dir;
    char *storage_dir_as_written; /* NULL: it is the same; children do not get it */
    bool keep_dev_data;
    struct {
        char *key_file; /* "": none */
        char *keys;     /* as for keyring_parse(), also if they come from the file; "": none */
        bool decrypt;
    } encryption;

    struct {
        struct model_strings hosts; /* IP addresses, at least one */
        int64_t port;
        enum config_proxy_protocol proxy_protocol;
        enum log_level console_log_level;
        enum config_access_log access_log;
        char *access_log_file; /* "": standard output */
        struct config_pairs global_headers;
        bool disable_x_forwarded_headers;
        bool merge_slashes;
        bool allow_encoded_backslash;
        bool guard_letter_case;
        bool guard_trailing_slash;
        struct model_strings dns_domains; /* the names for dns_server; none: all */
        char *dns_server;                 /* "": those of /etc/resolv.conf */
        bool upstream_http2; /* offer HTTP/2 to all HTTPS upstreams, regardless of the service */
        struct {
            int64_t requests; /* per period and client; 0: no limit */
            int64_t period_ms;
            int64_t burst; /* 0: same as requests */
            enum rate_scope scope;
        } rate_limit;
        int64_t max_connections_per_client; /* 0: no limit */
        int64_t max_requests_per_client;    /* concurrent; 0: no limit */
        int64_t limit_ipv6_prefix;
        int64_t x_forwarded_for_depth;
        struct model_strings trusted_proxies; /* validated IP addresses and CIDR ranges */
        char *client_ip_header;               /* "": X-Forwarded-For */
        struct model_strings allow_list;      /* validated IP addresses and CIDR ranges */
        struct model_strings allowed_domains;
        struct model_strings module_env;      /* environment variables visible to modules */
        struct model_strings wasm_namespaces; /* names or "*" */
        struct model_strings redirect_https;
        int64_t redirect_https_port;         /* 0: that of tls */
        struct model_strings listener_ports; /* validated: "8443" or "9000-9099" */
        struct model_strings static_dirs;    /* see directories.h */
        char *buffer_dir;                    /* "": automatic */
        char *geoip_file;                    /* "": none */
        char *health_path;                   /* "": none */
        struct config_tls tls;
        bool enable_http2;
        bool enable_h2c;
        bool enable_http3;
        bool io_uring;
        char *init_set; /* the set that owns init_resources; "": none */
        bool strict_mode;
        bool disable_private_ips;
        struct model_strings unix_sockets;    /* rules of socket_path.h */
        struct model_strings allowed_sockets; /* scoped rules of destination.h */
    } proxy;

    struct {
        bool enabled;
        struct model_strings hosts; /* IP addresses, at least one */
        int64_t port;
        struct config_tls tls;
        struct model_strings names;      /* host names of the API, besides IP addresses */
        struct model_strings allow_list; /* validated IP addresses and CIDR ranges */
        struct model_strings trusted_proxies;
        int64_t x_forwarded_for_depth; /* -1: the peer's address */
        enum config_auth auth;
        struct config_users users;
        struct model_strings keys;
        char *key_header; /* "X-DGate-Key" unless set; "" when the query parameter is used */
        char *key_query;  /* "" unless set */
        struct config_oidc oidc;
        struct model_strings health_hosts; /* empty: same as hosts */
        int64_t health_port;               /* -1: none */
        bool health_metrics;
        bool allow_modules; /* modules may fetch from the admin API */
        bool read_only;
    } admin;

    struct {
        bool enabled;
        char *host;
        int64_t port;
        bool enable_env_vars;
        bool enable_http2;
        bool enable_h2c;
        struct config_pairs global_headers;
    } test_server;

    struct config_cluster cluster;
    struct config_kubernetes kubernetes;
    struct config_limits limits;
    struct config_automatic automatic;

    /* {"namespaces": [...], ...} with payload and certificate files inlined. Entries are in the
     * MODEL_FROM_CONFIG form. JSON null if there are none. In each list, the entries of the file's
     * top level follow those of proxy.init_resources. */
    json_t *init_resources;
    struct config_top_level top_level;
    /* The entries that name certificate files: [{"list": "domains", "index": 0, "files": {"cert":
     * PATH, ...}}, ...]. May be NULL. */
    json_t *certificate_files;
    json_t *declared_secrets; /* declared_secrets_of() the resources; may be NULL */
    json_t *hidden_values;    /* hidden_fields_values_in() of the resources; may be NULL */
    json_t *origins;          /* of expanded sites (sites_file.h); may be NULL */
    json_t *local_ca;      /* {"cert", "key", "file" of cert, "private": the same}; may be NULL */
    json_t *static_scopes; /* see static_dirs.h; may be NULL */
};

struct config_warning {
    char *text;
};
struct config_warnings {
    VEC_OF(struct config_warning);
};

/* Finds the file: flag (unless NULL or ""), then $DG_CONFIG_PATH, then the search order in
 * docs/reference/configuration.md. Returns NULL if there is none, so that $DG_CONFIG_DATA or the
 * defaults apply. The caller frees the result. */
char *config_find(const char *flag);

/* Loads path; with NULL, $DG_CONFIG_DATA (with $DG_CONFIG_TYPE) or the defaults. On failure, e has
 * the first problem with its location (file:line, key) and the allowed values, and problems (may be
 * NULL) has all. Unknown keys become warnings with their line, or problems if they weaken a
 * guard. */
enum err_code config_load(const char *path, struct config **ret, struct config_warnings *warnings,
                          struct model_problems *problems, struct err *e)
    __attribute__((warn_unused_result));
void config_warnings_finish(struct config_warnings *w);

/* Sets the listener's default certificate, for clients whose SNI matches no other. Copies cert and
 * key. */
void config_set_certificate(struct config_tls *t, const char *cert, const char *key);

/* Returns the listen addresses of admin.health_port. */
const struct model_strings *config_health_hosts(const struct config *c);

/* Returns the enum url_path_flags with which the proxy normalizes request paths. */
unsigned config_path_flags(const struct config *c);

/* Returns the rules of proxy.unix_sockets, which borrow from c. */
static inline struct socket_path_rules config_unix_sockets(const struct config *c)
{
    return (struct socket_path_rules){c->proxy.unix_sockets.v, c->proxy.unix_sockets.n};
}

/* Serialize the configuration as one JSON object for another process, and parse it back. */
json_t *config_to_json(const struct config *c) __attribute__((warn_unused_result));
enum err_code config_from_json(const json_t *json, struct config **ret, struct err *e)
    __attribute__((warn_unused_result));

void config_destroy(struct config *c);

#endif
