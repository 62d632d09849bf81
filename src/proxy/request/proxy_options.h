/* Proxy options: the settings and callbacks that are fixed when a proxy is created. */
#ifndef PROXY_REQUEST_PROXY_OPTIONS_H
#define PROXY_REQUEST_PROXY_OPTIONS_H

#include "core/codec/url.h"
#include "core/shm/node_rate.h"
#include "http/exchange.h"
#include "proxy/request/access_record.h"
#include "proxy/request/proxy_spans.h"
#include "script/script.h"

struct body_budget;
struct catalog_route;
struct config;
struct descriptors;
struct fetch_options;
struct http_client;
struct line_writer;
struct model_ref;
struct model_strings;
struct node_quotas;
struct node_segment;
struct proxy;
struct cluster_rates;
struct spill_file;
struct store_read;

struct proxy_header {
    struct str name;
    struct str value;
};

/* For the quota policy. The members must live as long as the modules' VM. */
struct proxy_options_quotas {
    struct node_quotas *table;        /* NULL: requests with a quota are rejected */
    const struct script_clock *clock; /* for tools; NULL: the wall clock */
    bool is_clustered;
    /* Begins a snapshot of the store; returns NULL on failure. NULL: there is no store. */
    struct store_read *(*snapshot)(void *user);
    void (*request_flush)(void *user); /* asks control to store the counts now; may be NULL */
    void *user;
};

struct proxy_options {
    struct node_segment *node;      /* shared memory for limits, counts and health; borrowed */
    uint32_t worker;                /* this worker's column in the node's counts */
    struct line_writer *access_log; /* borrowed; NULL: none */
    enum access_record_format access_format;
    bool x_forwarded_headers;   /* send X-Forwarded-* and X-Real-IP */
    unsigned path_flags;        /* enum url_path_flags, for request paths */
    unsigned ambiguity_options; /* enum path_ambiguity_option */
    bool upstream_http2; /* offer HTTP/2 to HTTPS upstreams for all requests, not only gRPC */
    uint64_t x_forwarded_for_depth; /* number of trusted proxies, each of which appends an entry */
    const struct model_strings *trusted_proxies; /* instead of the depth; may be NULL */
    const char *client_ip_header;                /* for them; NULL or "": X-Forwarded-For */
    bool proxy_protocol;                         /* for ports that do not set it themselves */
    /* The next three lists are borrowed. NULL or empty: no such rule. */
    const struct model_strings *allow_list; /* client addresses and CIDR ranges; others get 403 */
    const struct model_strings *allowed_domains; /* host patterns; others get 403 */
    const struct model_strings *redirect_https;  /* host patterns; plain HTTP is redirected */
    /* proxy.port and proxy.tls.port as bound, and their addresses, which are borrowed or NULL. */
    uint16_t port;
    uint16_t tls_port;
    const struct model_strings *addresses;
    uint16_t https_port; /* the port in those redirects; 0: 443 */
    bool strict; /* close the connection instead of sending 404 if a host has no namespace */
    /* Added to the responses of routes that have a service. Invalid headers are skipped. Borrowed,
     * like all strings here. */
    const struct proxy_header *global_headers;
    size_t global_header_count;
    const char *const *tags; /* sent to upstreams as X-DGate-Tags */
    size_t tag_count;
    uint64_t connect_timeout_ms; /* default for services; 0: none */
    uint64_t request_timeout_ms; /* default for services, until the response head; 0: none */
    uint64_t request_body_max;   /* default for routes and services; 0: no limit */
    uint32_t retries_max;
    uint64_t tunnel_idle_ms; /* 0: tunnels may stay idle forever */
    size_t module_memory; /* limit on what modules add to a request and response, except bodies */
    /* limit on a body buffered for modules: 413 (request) or 502 (response) above it */
    size_t module_buffer_max;
    size_t replay_max; /* limit on the request body that is buffered for retries */
    /* idle timeout while a body is buffered for modules; 0: none */
    uint64_t request_body_timeout_ms;
    struct body_budget *bodies; /* borrowed; NULL: no limit on the sum of buffered bodies */
    uint64_t body_wait_ms;      /* timeout of a wait for its memory; 0: no waiting */
    struct spill_file *spill;   /* borrowed; NULL: services do not buffer */
    /* Per-client limits. They require node. */
    struct node_rate_limit client_rate; /* period_ns is 0: no limit */
    uint32_t client_block;              /* lease size if client_rate is cluster-wide; otherwise 0 */
    struct cluster_rates *cluster_rates; /* borrowed; NULL: no cluster */
    uint32_t client_requests_max;        /* concurrent requests; 0: no limit */
    unsigned limit_ipv6_prefix;          /* also the default of routes; 0: the whole address */
    /* The client for upstreams that fetchUpstream chooses on one of the next three ports. Borrowed;
     * NULL: use the normal client. */
    struct http_client *module_client;
    struct descriptors *descriptors; /* borrowed; NULL: no budget */
    uint16_t admin_port;
    uint16_t admin_tls_port; /* 0: none */
    uint16_t metrics_port;   /* 0: none */
    /* Called at the end of each traced request. NULL: tracing is disabled. */
    proxy_spans_fn on_trace;
    void *on_trace_user;
    uint32_t trace_share; /* requests without a traceparent to sample, per million */
    /* Rate-limits the module log: returns true if one more module error may be logged. NULL: no
     * limit. */
    bool (*may_log_module_error)(void *user);
    void *may_log_module_error_user;
    /* For policies: reads a stored resource. Returns NOT_FOUND if it does not exist, and
 * UNAVAILABLE if the store cannot tell. NULL: none exists. */
    enum err_code (*read_resource)(void *user, const struct model_ref *ref, struct buf *out);
    void *store_user;
    /* Returns a number that changes whenever read_resource() may change for that model_key(), or
     * read_session() if key is empty. The key of a secret without a name stands for all secrets of
     * its namespace. It gets store_user. NULL: results never change. */
    uint64_t (*revision)(void *user, struct str key);
    /* As config.declared_secrets, in a copy that the proxy changes (module_secrets.c); or NULL. */
    struct json_t *declared_secrets;
    /* Calls the control process. op is a MESSAGES_CALL_* of process/messages.h, and args is copied.
     * done runs exactly once. NULL: there is no control process. */
    void (*call_control)(void *user, uint64_t op, struct str args, script_state_done done,
                         void *done_user);
    void *call_control_user;
    /* Reads a session by the hash of its secret, with the same results. It gets store_user. */
    enum err_code (*read_session)(void *user, struct str id, struct buf *out);
    /* For proxy/request/caller_lease.h; set with read_session, and they get store_user too. The
     * numbers change whenever that session, or any session or credential, may have changed. */
    bool (*has_session)(void *user, struct str id);
    uint64_t (*session_revision)(void *user, struct str id);
    uint64_t (*callers_revision)(void *user);
    /* Returns true if the state of a namespace is available (proxy/request/proxy_state.h). It gets
     * store_user. NULL: it always is. */
    bool (*has_state)(void *user, struct str ns);
    /* Sets *ret to the country of an address, as country_find() returns it. Returns false if the
     * GeoIP database is missing or damaged. NULL: none is configured. */
    bool (*find_country)(void *user, struct str address, struct str *ret);
    void *find_country_user;
    /* Returns true if HTTP/3 is served on that listener_port of an exchange. It gets store_user.
     * NULL: HTTP/3 is off. */
    bool (*serves_http3)(void *user, uint16_t port);
    /* For policies: the server's configuration and the store's directory. NULL: not in a server. */
    const struct config *config;
    const char *store_dir;
    const struct fetch_options *fetch; /* for requests to identity providers; NULL: they fail */
    struct proxy_options_quotas quotas;
    /* For tools: receives the reason why a request or a module's response stream failed. Returns
     * true to suppress the log line. May be NULL. */
    bool (*on_failure)(void *user, const struct exchange *down, struct str why);
    void *on_failure_user;
    /* For tools: returns the proxy that serves a request of ctx.fetchRoute(). It gets
     * on_failure_user. NULL: this proxy serves all. */
    struct proxy *(*find_proxy)(void *user, const struct http_head *request);
    /* Likewise for ctx.describeRoute(); returns NULL if there is no such route. */
    struct catalog_route *(*find_route)(void *user, struct str name);
};

#endif
