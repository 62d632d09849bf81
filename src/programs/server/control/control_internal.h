/* Control process internals, shared by control.c (which owns them) and control_admin.c. */
#ifndef PROGRAMS_SERVER_CONTROL_CONTROL_INTERNAL_H
#define PROGRAMS_SERVER_CONTROL_CONTROL_INTERNAL_H

#include "config/file/keys/sizing.h"
#include "control/admin/admin_options.h"
#include "control/cluster/ops/cluster_catch_up.h"
#include "control/file_sync/init_audit.h"
#include "control/file_sync/init_settled.h"
#include "control/file_sync/init_sources.h"
#include "control/file_sync/init_takeover.h"
#include "core/encryption/keyring.h"
#include "core/io/timeout.h"
#include "http/fetch/fetch.h"
#include "programs/server/control/compile_setup.h"
#include "programs/server/listener_guard.h"
#include "state/commit/job.h"

struct control {
    struct loop *loop;
    struct launch *launch;
    struct scoreboard *scoreboard;
    struct node_segment *node;
    struct resolver *resolver;
    struct endpoint_slices *slices; /* lent to jobs; NULL: not on Kubernetes */
    struct job_runner *jobs;
    struct job_env job_env;
    struct http_client *client;  /* lent to jobs */
    struct listener_guard guard; /* jobs connect to URLs that editors choose */
    struct fetch_options fetch;  /* lent to jobs */
    struct store *store;
    struct cluster *cluster;       /* NULL: standalone */
    struct apply_barrier *barrier; /* NULL: standalone */
    struct cluster_admin *cluster_admin;
    struct admin_cluster_host cluster_host;
    struct admin_node_env local;
    struct err library_problem;
    char memory_problem[SIZING_TEXT_SIZE];
    struct keyring_id wanted_key;
    struct init_retry *init_retry; /* NULL: proxy.init_resources was not deferred */
    struct cluster_catch_up catch_up;
    struct init_takeover takeover;
    struct control_reload *reload;
    struct init_sweep *init_sweep;
    struct control_waiting *waiting; /* while the cluster is being opened */
    struct engine *engine;
    struct change_sink *changes;
    struct init_sources sources;
    struct init_settled settled;
    struct init_audit audit;
    struct kv_store *entries;
    struct job_state state;       /* store, engine and entries, unless pods share state */
    struct control_state *shared; /* NULL: they do not. Otherwise it has the cluster's operations */
    struct worker_links *links;
    struct compile_setup pools;
    struct journal *journal; /* module logs */
    struct admin *admin;
    struct admin *health; /* serves admin.health_port; NULL: disabled */
    struct control_listeners *listeners;
    struct server_certs *certs; /* NULL: no TLS */
    struct file_watch *cert_files;
    struct test_server *test_server;
    struct signals *term;
    struct signals *retire;
    struct timeout worker_poll; /* polls until all workers have exited */
    struct timeout pause;
    bool ready;
    bool shutting_down; /* the whole server is stopping */
    bool stopping;
    bool has_stopped; /* the shutdown is complete */
    bool retired;
    bool subsystems_destroyed;
    int status;
};

#endif
