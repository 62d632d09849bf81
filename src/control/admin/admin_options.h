/* Admin API options: what the server passes to admin_create(). */
#ifndef CONTROL_ADMIN_ADMIN_OPTIONS_H
#define CONTROL_ADMIN_ADMIN_OPTIONS_H

#include <jansson.h>

#include "core/base/err.h"
#include "core/base/str.h"
#include "state/change/change_server.h"

struct admin_profile_request;
struct buf;
struct change_sink;
struct engine;
struct http_client;
struct journal;
struct kv_store;
struct loop;
struct model_ref;
struct model_strings;
struct node_segment;
struct policy_table;
struct store;
struct store_read;

enum admin_auth_config_method {
    ADMIN_AUTH_CONFIG_NONE,
    ADMIN_AUTH_CONFIG_BASIC,
    ADMIN_AUTH_CONFIG_KEY
};

struct admin_auth_config_user {
    const char *name;
    const char *password; /* plain text or a hash */
};

struct admin_auth_config_options {
    const struct model_strings *allow_list; /* addresses and CIDR ranges; NULL or empty: all */
    /* The client is the n-th address from the right in X-Forwarded-For, or the leftmost if there
     * are fewer. With 0 or less, or without the header, it is the connection's peer. */
    int64_t x_forwarded_for_depth;
    const struct model_strings *trusted_proxies; /* instead of the depth; may be NULL */
    enum admin_auth_config_method method;
    const struct admin_auth_config_user *users; /* BASIC */
    size_t user_count;
    const struct model_strings *keys; /* KEY */
    const char *key_header;           /* NULL or "": "X-DGate-Key", unless key_query is set */
    const char *key_query;            /* NULL or "": keys are accepted only in the header */
};

/* Same as oidc_console_fn (proxy/policies/oidc/oidc_console.h). */
typedef void (*admin_sso_fn)(void *user, const json_t *result, const struct err *e);

/* Single sign-on for the console. All is borrowed. The functions get admin_options.user, and are
 * those of proxy/policies/oidc/oidc_console.h. */
struct admin_sso_options {
    const json_t *roles; /* by group; NULL: single sign-on is off */
    const char *issuer;
    const char *client_id;
    const char *client_secret;
    const char *groups_claim;
    const char *label;
    const char *console_url;
    const char *logout_url; /* "": none */
    int64_t session_ms;
    struct kv_store *entries; /* sweeps expired sessions */
    void (*start)(void *user, struct str client, bool prompts, admin_sso_fn done, void *done_user);
    void (*complete)(void *user, struct str client, struct str attempt, json_t *response,
                     admin_sso_fn done, void *done_user);
};

/* Same as node_query_done_fn (state/replication/node_query.h). */
typedef void (*admin_cluster_responses_fn)(void *user, json_t *responses, const struct err *e);

enum admin_cluster_operation {
    ADMIN_CLUSTER_REMOVE,   /* remove a member */
    ADMIN_CLUSTER_TRANSFER, /* transfer leadership to a member */
    ADMIN_CLUSTER_RECOVER,  /* recover the cluster from this node, after losing the others */
    ADMIN_CLUSTER_JOIN,     /* join the cluster at an address */
    ADMIN_CLUSTER_ROTATE,   /* replace the cluster CA and the node certificates */
};

/* Cluster operations that the server provides. Without a cluster, all functions except status may
 * be NULL. */
struct admin_cluster_host {
    json_t *(*status)(void *user); /* returns a new object */
    /* Authenticates a join request and returns the response, or NULL with e filled. is_local: the
     * request comes from this machine. */
    json_t *(*admit_node)(void *user, const json_t *query, bool is_local, struct err *e);
    void (*run_operation)(void *user, enum admin_cluster_operation what, const char *name,
                          void (*done)(void *done_user, const struct err *e), void *done_user);
    /* Same as node_query_send(); control/cluster/ops/cluster_queries.h defines the
     * queries. */
    void (*query)(void *user, json_t *query, uint64_t duration_ms, admin_cluster_responses_fn done,
                  void *done_user);
    /* Returns why this node permanently rejects changes, or NULL if it accepts them. */
    const char *(*reject_reason)(void *user);
    bool (*is_stalled)(void *user);                      /* see stall_watch.h; may be NULL */
    bool (*allows_clock_step)(void *user, bool is_back); /* see clock_skew.h; NULL: always */
    void *user;
};

/* This node, as the functions that other nodes call see it (control/admin/admin_node_call.h). They
 * run even if the admin API is disabled. All is borrowed. */
struct admin_node_env {
    const char *name; /* NULL: standalone */
    struct store *store;
    struct store *state_store; /* of the state that pods share; NULL: it is in store */
    struct node_segment *node;
    struct journal *journal;              /* may be NULL */
    const char *wanted_key;               /* id of the configured encryption key; "": none */
    const char *memory_problem;           /* from sizing_check(); NULL: none */
    const char *library_problem;          /* what the loaded JavaScriptCore lacks; NULL: nothing */
    const char *library_warning;          /* about its version; NULL: none */
    bool (*check_library)(struct err *e); /* tests the installed one, and blocks; may be NULL */
    bool has_geoip_file;
    /* Returns true if all processes of this node have the same encryption keys. */
    bool (*are_keys_settled)(void *user);
    uint32_t (*count_blocked_workers)(void *user); /* may be NULL */
    void *user;
};

/* Returns the store that a cluster replicates and that encryption at rest covers. */
static inline struct store *admin_options_node_state(const struct admin_node_env *env)
{
    return env->state_store != NULL ? env->state_store : env->store;
}

/* The state that pods share. The functions get admin_options.user. All is NULL without one. */
struct admin_shared_state {
    struct store *store; /* borrowed */
    bool (*is_available)(void *user);
    /* For /readyz?state=required, or else ?state=preferred. */
    bool (*is_ready)(void *user, bool is_required);
};

/* The scheduler of modules. The functions get admin_options.user. */
struct admin_scheduler_host {
    /* Returns a new object with a module's schedules and runs. read is a snapshot of the state, and
     * value the stored module. Returns NULL if only_scheduled is set and it has no schedules. */
    json_t *(*describe)(struct store_read *read, struct str key, struct str value,
                        bool only_scheduled);
    /* Starts a run. cron may be NULL. Calls done once, possibly at once, with the borrowed run or
     * an error: CONFLICT if the module is running already. */
    void (*run)(void *user, const struct model_ref *module, const char *cron,
                void (*done)(void *done_user, json_t *run, const struct err *e), void *done_user);
};

/* Per-route detail in /metrics. */
enum admin_metrics_routes {
    ADMIN_METRICS_NO_ROUTES,
    ADMIN_METRICS_COUNTERS,
    ADMIN_METRICS_HISTOGRAMS,
};

struct admin_options {
    struct loop *loop;           /* borrowed */
    struct store *store;         /* borrowed */
    struct change_sink *changes; /* borrowed */
    struct engine *engine;       /* borrowed; that of admin_options_state() */
    struct admin_shared_state shared;
    int64_t usage_days;
    struct admin_auth_config_options auth; /* copied */
    struct admin_sso_options sso;
    /* Serve only /healthz, /readyz and, if metrics is set, /metrics. Needs no store. */
    bool health_only;
    bool admits_nodes;  /* and the join endpoint */
    bool read_only;     /* changes get 403 */
    bool changes_state; /* with read_only: except those of the shared state and its cluster */
    /* Host names of the API besides IP addresses and localhost. Borrowed; may be NULL. */
    const struct model_strings *host_names;
    bool has_tls;           /* other machines must use it, except for health checks and joins */
    bool default_namespace; /* an omitted namespace means "default" */
    size_t body_max;        /* maximum request body size in bytes; larger ones get 413 */
    const char *version;    /* copied */
    json_t *(*config_schema)(void); /* returns a new JSON Schema of the configuration */
    uint16_t proxy_port;            /* 0: none */
    uint16_t proxy_tls_port;
    bool has_proxy_tls;
    bool has_proxy_depth;                /* proxy.x_forwarded_for_depth is set */
    bool has_private_acme;               /* acme.directory is not that of Let's Encrypt */
    struct resolver *ipv6_resolver;      /* for diagnose/ipv6_check.h; NULL: it does not apply */
    const struct policy_table *policies; /* for route explanations; borrowed */
    unsigned path_flags;                 /* the proxy's url_path_flags */
    struct change_server server;
    /* Returns a new object: the configuration for modules of ns in the workbench. */
    json_t *(*module_config)(void *user, struct str ns);
    /* Returns the listeners that modules may not reach: a new array of "ADDRESS:PORT". */
    json_t *(*module_listeners)(void *user);
    /* Returns a new array with the state of each listener on this node. May be NULL. */
    json_t *(*listener_status)(void *user);
    /* Same as init_sources_describe() and init_sources_site()
     * (control/file_sync/init_sources.h). May be NULL. */
    json_t *(*source_of)(void *user, struct store_read *read, const struct model_ref *ref);
    json_t *(*site_of)(void *user, const struct model_ref *ref);
    /* PEM chains of proxy.tls and admin.tls; borrowed; NULL or "": none. */
    const char *proxy_cert;
    const char *admin_cert;
    /* Returns a new array of the certificates that expire soon: [{"kind", "namespace",
     * "name", "endsMs"}]. May be NULL. */
    json_t *(*expiring_certificates)(void *user);
    /* Same as kube_state_takeovers() (control/kube/kube_state.h). NULL outside Kubernetes. */
    json_t *(*host_takeovers)(void *user);
    /* Same as acme_retry() (control/acme/acme.h). */
    void (*retry_order)(void *user, const struct model_ref *domain,
                        void (*done)(void *done_user, const struct err *e, int64_t wait_ms),
                        void *done_user);
    /* Same as profiler_record() (programs/server/jobs/profiler.h). */
    void (*profile)(void *user, const struct admin_profile_request *request);
    struct http_client *client; /* for connection tests; borrowed; may be NULL */
    struct node_segment *node;  /* shared memory with upstream health; borrowed */
    struct journal *journal;    /* module logs; borrowed */
    uint32_t event_streams;     /* maximum open event streams */
    bool (*ready)(void *user);  /* for /readyz: true if the server serves traffic */
    /* Fails while the store lacks the cluster's state. May be NULL. */
    enum err_code (*check_loaded)(struct store *store, struct err *e);
    /* Writes the server's own metrics (core/codec/prometheus.h); returns false if out is full. NULL
     * disables /metrics. */
    bool (*metrics)(void *user, struct buf *out);
    enum admin_metrics_routes metrics_routes; /* services and modules always have all metrics */
    /* Adds members that span all namespaces to the server's statistics. May be NULL. */
    void (*add_stats)(void *user, json_t *row);
    struct admin_cluster_host cluster;
    struct admin_scheduler_host scheduler;
    const struct admin_node_env *local; /* borrowed */
    /* Calls done, possibly at once, when all nodes serve this node's current revision
     * (state/change/kv/apply_barrier.h). NULL: there are no other nodes. */
    void (*when_everywhere)(void *user, void (*done)(void *done_user, const json_t *behind),
                            void *done_user);
    void *user;
};

/* Returns the store of console sessions, quota counts and schedule states. */
static inline struct store *admin_options_state(const struct admin_options *o)
{
    return o->shared.store != NULL ? o->shared.store : o->store;
}

static inline bool admin_options_has_state(const struct admin_options *o)
{
    return o->shared.is_available == NULL || o->shared.is_available(o->user);
}

#endif
