/* Proxy context: the definition of struct proxy, the per-worker state. Only proxy/ and policies/
 * include this header. */
#ifndef PROXY_REQUEST_PROXY_CONTEXT_H
#define PROXY_REQUEST_PROXY_CONTEXT_H

#include "core/base/ilist.h"
#include "core/base/vec.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/ip_address.h"
#include "core/io/loop.h"
#include "core/shm/proxy_stats.h"
#include "proxy/policy_api/policy_type.h"
#include "proxy/request/caller_lease.h"
#include "proxy/request/proxy_code.h"
#include "proxy/request/proxy_lease.h"
#include "proxy/request/proxy_options.h"
#include "proxy/request/proxy_timer.h"
#include "proxy/request/request_id.h"

struct catalog;
struct exchange_events;
struct fetch_pool;
struct handler_cache;
struct host_pattern;
struct http_client;
struct loop;
struct module_restarts;
struct node_series;
struct proxy_request;
struct script_stream_ops;

struct proxy_access_hosts {
    bool configured; /* the option is set, even if no pattern is valid */
    VEC_OF(struct host_pattern *);
};

/* The compiled rules of proxy_access.c. */
struct proxy_access {
    bool has_allow_list;
    struct ip_address_list allow_list;
    bool has_host_rules; /* either of the next two is configured */
    struct proxy_access_hosts allowed_hosts;
    struct proxy_access_hosts https_hosts;
    uint16_t https_port; /* 0: 443 */
};

/* Limits the log lines for the shed requests of one error code (proxy_error.c). */
struct proxy_shed_log {
    uint64_t second;  /* of the last line, on the loop's clock */
    uint64_t omitted; /* since that line */
    uint32_t lines;   /* in that second */
};

struct proxy {
    struct loop *loop;
    struct catalog *catalog;
    struct http_client *client;
    struct proxy_options options;
    bool has_client_limits;   /* the options set per-client limits: step CLIENT_LIMITS runs */
    bool is_draining;         /* see proxy_drain() */
    bool has_warned_of_proxy; /* client_ip.c has seen an unlisted proxy */
    struct http_headers global_headers; /* from options.global_headers */
    struct http_headers tag_headers;    /* from options.tags */
    struct trusted_proxies trusted;     /* from options.trusted_proxies */
    struct proxy_access access;
    struct proxy_timers timers;
    struct ilist streams;            /* the requests that proxy_end_streams() ends */
    struct loop_task end_streams;    /* does that */
    bool ends_streams;               /* it has been called */
    struct ilist subrequests;        /* of ctx.fetchRoute() (module_subrequest.c) */
    struct ilist subrequest_parents; /* the requests that may make them */
    /* proxy_events_create_request(), for the layers below it */
    struct proxy_request *(*create_request)(struct proxy *p, struct exchange *x);
    struct ilist adaptive_attempts; /* those that count toward an adaptive limit */
    struct timeout adaptive_timer;  /* for them (proxy_concurrency.c) */
    struct proxy_leases leases;
    proxy_lease_fn on_lease_revoked; /* proxy_events_on_lease_revoked(), for the layers below it */
    struct caller_leases caller_leases;
    struct request_id ids;
    uintptr_t last_namespace; /* address of the previous request's namespace; only for comparing */
    struct proxy_stats stats;
    struct proxy_shed_log shed_logs[PROXY_CODE_COUNT];
    const struct policy_table *policies;   /* from the catalog */
    void *policy_slots[POLICY_TYPES_MAX];  /* by id: policy_type.worker_create */
    struct fetch_pool *fetch_pool;         /* for identity providers; created on first use */
    struct handler_cache *handler_cache;   /* created on first use */
    struct module_restarts *restarts;      /* likewise */
    struct node_series *series;            /* per-route statistics; NULL: disabled */
    const _Atomic uint32_t *active_traces; /* node_traces_active(); never NULL */
    uint32_t recordings;                   /* requests that are being recorded for them */
    const struct exchange_events
        *upstream_events; /* the callbacks for upstream exchanges (proxy_events.c) */
    const struct script_stream_ops
        *flow; /* the body streaming callbacks for modules (module_stream.c) */
};

#endif
