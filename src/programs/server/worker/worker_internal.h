/* Worker process internals, shared by worker.c (which owns them) and the other
 * worker_*.c files. */
#ifndef PROGRAMS_SERVER_WORKER_WORKER_INTERNAL_H
#define PROGRAMS_SERVER_WORKER_WORKER_INTERNAL_H

#include "core/io/timeout.h"
#include "process/launch.h"
#include "programs/server/listener_guard.h"
#include "programs/server/worker/conn_limit.h"
#include "programs/server/worker/module_log.h"
#include "programs/server/worker/worker_counters.h"
#include "programs/server/worker/worker_geoip.h"
#include "proxy/policies/cache/cache_api.h"
#include "proxy/setup/http_setup.h"
#include "proxy/setup/malloc_trimmer.h"
#include "proxy/setup/module_cache.h"
#include "proxy/setup/module_metrics.h"

struct worker {
    struct loop *loop;
    struct launch *launch;
    uint32_t index; /* selects the listening socket */
    uint32_t slot;
    struct scoreboard *scoreboard;
    struct scoreboard_worker *page;
    struct worker_counters counters;
    struct node_segment *node;
    struct conn_limit gate;
    /* For the gateway's own requests. Modules use a copy that cannot reach the admin API. */
    struct fetch_options fetch;
    struct module_cache cache;
    struct cache_api cache_api;
    struct module_metrics metrics;
    struct pubsub_hub *pubsub;
    struct scheduled_runs *scheduled;
    struct catalog *catalog;
    struct replica *replica;
    struct script_vm *vm;
    struct tcp_client_pool *sockets; /* of modules */
    struct resolver *resolver;
    struct descriptors *descriptors;
    struct http_client *client;
    struct listener_guard guard;       /* listeners that modules may not reach */
    struct http_client *module_client; /* enforces guard */
    struct http_server *http;
    struct tcp_server *tcp;
    struct server_certs *certs;
    struct worker_geoip geoip;
    struct proxy *proxy;
    struct body_budget *bodies;
    struct spill_file *spill;
    struct cluster_rates *rates;    /* NULL: standalone */
    struct line_writer *access_log; /* NULL: off */
    struct otlp_batch *traces;      /* NULL: off */
    struct listeners *listeners[LAUNCH_WORKERS_MAX];
    struct poller *backlogs; /* see worker_siblings.c; may be NULL */
    int backlogs_fd;
    struct accept_balance *balance;
    struct worker_ports *ports; /* of the listener resources */
    struct worker_udp *udp;     /* NULL: no HTTP/3 */
    struct timeout heartbeat;
    uint64_t turns;    /* of the loop, at the last heartbeat */
    uint64_t sleep_ms; /* until the next heartbeat, if the worker stays idle */
    struct malloc_trimmer trimmer;
    struct timeout sampling; /* set while the profiler runs */
    struct timeout recycle_timer;
    struct timeout drain;
    struct timeout shutdown_delay;
    struct timeout abort; /* set after WORKER_SIGNAL_ABORT */
    struct signals *signals[6];
    struct proxy_header *global_headers;
    json_t *declared_secrets; /* for struct proxy_options */
    const char **tags;
    bool serving;
    bool stopping;
    bool retired;
    bool is_stalled;    /* the node is: see control/cluster/ops/stall_watch.h */
    bool shutting_down; /* the whole server is stopping */
    struct module_log lines;
};

#endif
