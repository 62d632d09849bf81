#include "control/cluster/ops/cluster_admin.h"

#include <stdlib.h>

#include "control/cluster/cluster.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/cluster_membership.h"
#include "control/cluster/join/join_keys.h"
#include "control/cluster/join/join_survey.h"
#include "control/cluster/ops/clock_skew.h"
#include "control/cluster/ops/cluster_move.h"
#include "control/cluster/ops/cluster_queries.h"
#include "control/cluster/ops/cluster_status.h"
#include "control/cluster/ops/learner_sweep.h"
#include "control/cluster/ops/split_watch.h"
#include "control/cluster/ops/stall_watch.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/codec/prometheus.h"
#include "core/io/timeout.h"
#include "process/scoreboard.h"
#include "state/store/store.h"

enum { ANNOUNCE_INTERVAL_MS = 1000 };

struct cluster_admin {
    struct cluster *cluster;
    struct engine *engine;
    struct scoreboard *scoreboard;
    bool leaves_readiness;
    struct cluster_queries queries;
    struct cluster_recovery recovery;
    struct cluster_move move;
    struct split_watch split;
    struct learner_sweep learners;
    struct clock_skew clocks;
    struct stall_watch stall;
    struct timeout announce_timer;
};

static json_t *on_status(void *user)
{
    const struct cluster_admin *a = user;
    json_t *status = cluster_status_get(a->cluster, a->engine);
    clock_skew_annotate(&a->clocks, json_object_get(status, "members"));
    return status;
}

static json_t *on_join(void *user, const json_t *request, bool is_local, struct err *e)
{
    const struct cluster_admin *a = user;
    if (a->cluster->members == NULL) /* an external etcd admits nobody */
        return cluster_membership_admit(a->cluster, request, is_local, e);
    const struct join_messages self = cluster_identity(a->cluster);
    if (join_survey_is_request(request))
        return join_survey_respond(&self, request, is_local, cluster_move_state(&a->move), e);
    if (join_messages_check_request(&self, request, is_local, e) != ERR_OK ||
        join_keys_check(a->queries.store, request, e) != ERR_OK)
        return NULL;
    return cluster_membership_admit(a->cluster, request, is_local, e);
}

static void on_command(void *user, enum admin_cluster_operation what, const char *name,
                       cluster_done_fn done, void *done_user)
{
    static void (*const commands[])(struct cluster *, const char *, cluster_done_fn, void *) = {
        [ADMIN_CLUSTER_REMOVE] = cluster_membership_remove,
        [ADMIN_CLUSTER_TRANSFER] = cluster_membership_transfer,
        [ADMIN_CLUSTER_JOIN] = cluster_membership_join,
        [ADMIN_CLUSTER_ROTATE] = cluster_membership_rotate,
    };
    struct cluster_admin *a = user;
    struct err e = {0};
    if (what == ADMIN_CLUSTER_RECOVER) {
        cluster_recovery_start(&a->recovery, name, CLUSTER_RECOVERY_LOSS, done, done_user);
        return;
    }
    json_t *members = cluster_status_members(a->cluster, a->engine);
    const size_t nodes = json_array_size(members);
    json_decref(members);
    if (what == ADMIN_CLUSTER_JOIN && nodes != 1) {
        (void)err_set(
            &e, ERR_CONFLICT,
            "this server is one of %zu nodes: only a single-node cluster can join another cluster",
            nodes);
        done(done_user, &e);
        return;
    }
    commands[what](a->cluster, name, done, done_user);
}

struct pending_query {
    json_t *members;
    admin_cluster_responses_fn done;
    void *user;
};

/* The query did not wait for members that are down; add an error for each. */
static void on_responses(void *user, json_t *responses, const struct err *e)
{
    struct pending_query *q = user;
    for (size_t i = 0; responses != NULL && i < json_array_size(q->members); i++) {
        const char *id = json_get_string(json_array_get(q->members, i), "id");
        if (json_object_get(responses, id) == NULL)
            json_put(responses, id, json_pack("{s:s}", "error", "it is down"));
    }
    q->done(q->user, responses, e);
    json_decref(q->members);
    free(q);
}

static void on_query(void *user, json_t *query, uint64_t takes_ms, admin_cluster_responses_fn done,
                     void *done_user)
{
    const struct cluster_admin *a = user;
    struct pending_query *q = mem_alloc(sizeof(*q));
    *q = (struct pending_query){cluster_membership_members(a->cluster), done, done_user};
    node_query_send(a->queries.node_query, query, takes_ms, on_responses, q);
}

static const char *on_rejection_reason(void *user)
{
    const struct cluster_admin *a = user;
    return cluster_rejection_reason(a->cluster);
}

static bool is_stalled(void *user)
{
    const struct cluster_admin *a = user;
    return a->stall.is_stalled;
}

static bool allows_clock_step(void *user, bool is_back)
{
    const struct cluster_admin *a = user;
    return clock_skew_allows_step(&a->clocks, is_back);
}

struct admin_cluster_host cluster_admin_host(struct cluster_admin *a)
{
    struct admin_cluster_host host = {.status = on_status, .user = a};
    if (a->cluster == NULL)
        return host;
    host.admit_node = on_join;
    host.run_operation = on_command;
    host.query = on_query;
    host.reject_reason = on_rejection_reason;
    host.is_stalled = is_stalled;
    host.allows_clock_step = allows_clock_step;
    return host;
}

void cluster_admin_on_broadcast(struct cluster_admin *a, const struct broadcast *n)
{
    node_query_on_broadcast(a->queries.node_query, n);
    clock_skew_on_broadcast(&a->clocks, n);
}

bool cluster_admin_write_metrics(const struct cluster_admin *a, struct buf *out)
{
    static const char skew[] = "dgate_cluster_clock_skew_seconds";
    static const char stalled[] = "dgate_cluster_stalled";
    return a->cluster == NULL ||
           (cluster_status_write(a->cluster, a->engine, out) &&
            prometheus_family(out, stalled, PROMETHEUS_GAUGE,
                              "1 if this node rejects requests because it cannot apply changes.") &&
            prometheus_sample(out, stalled, NULL, a->stall.is_stalled) &&
            prometheus_family(out, skew, PROMETHEUS_GAUGE,
                              "Largest difference between the clocks of this and a live node.") &&
            prometheus_decimal(out, skew, clock_skew_max_ms(&a->clocks)));
}

void cluster_admin_on_start_without_quorum(struct cluster_admin *a)
{
    a->stall.is_unconfirmed = true;
    stall_watch_tick(&a->stall, a->move.peer_position);
}

uint32_t cluster_admin_readiness(const struct cluster_admin *a)
{
    if (a->stall.is_stalled)
        return SCOREBOARD_STALLED;
    return a->cluster != NULL && cluster_status_is_excluded(a->cluster, a->engine)
               ? SCOREBOARD_EXCLUDED
               : SCOREBOARD_READY;
}

/* For the workers and dgate-server --ready. Leaves a 0, which means that a control process is
 * starting. */
static void publish_readiness(const struct cluster_admin *a)
{
    uint32_t before = atomic_load(&a->scoreboard->control_ready);
    if (before != 0 && !a->leaves_readiness) {
        (void)atomic_compare_exchange_strong(&a->scoreboard->control_ready, &before,
                                             cluster_admin_readiness(a));
    }
}

static void on_announce(struct timeout *t)
{
    struct cluster_admin *a = container_of(t, struct cluster_admin, announce_timer);
    const uint32_t older = atomic_load(&a->scoreboard->worker_format);
    cluster_status_announce(a->cluster, a->engine, older != 0 ? (int)older : STORE_FORMAT);
    stall_watch_tick(&a->stall, a->move.peer_position);
    publish_readiness(a);
    cluster_move_tick(&a->move);
    split_watch_tick(&a->split);
    learner_sweep_tick(&a->learners);
    clock_skew_tick(&a->clocks);
    timeout_set(t, ANNOUNCE_INTERVAL_MS);
}

struct cluster_admin *cluster_admin_create(const struct cluster_admin_options *options)
{
    const struct cluster_admin_options *o = options;
    struct cluster_admin *a = mem_alloc(sizeof(*a));
    *a = (struct cluster_admin){
        .cluster = o->cluster,
        .engine = o->engine,
        .scoreboard = o->scoreboard,
        .leaves_readiness = o->leaves_readiness,
        .queries = {.loop = o->loop, .store = o->store, .node = o->node, .cluster = o->cluster}};
    a->queries.local = o->local;
    a->queries.admin = o->admin;
    ilist_init(&a->queries.jobs);
    if (a->cluster == NULL)
        return a;
    a->queries.node_query =
        node_query_create(&(struct node_query_options){.loop = o->loop,
                                                       .engine = o->engine,
                                                       .node_id = cluster_node_id(a->cluster),
                                                       .on_query = cluster_queries_handle,
                                                       .user = &a->queries});
    a->recovery =
        (struct cluster_recovery){.cluster = o->cluster, .engine = o->engine, .store = o->store};
    a->move = (struct cluster_move){.recovery = &a->recovery};
    a->split = (struct split_watch){.move = &a->move};
    a->learners = (struct learner_sweep){.cluster = o->cluster, .engine = o->engine};
    a->clocks = (struct clock_skew){.engine = o->engine, .node = cluster_node_id(o->cluster)};
    a->stall = (struct stall_watch){.engine = o->engine,
                                    .node = cluster_node_id(o->cluster),
                                    .dir = o->storage_dir,
                                    .is_pod = o->leaves_readiness};
    stall_watch_resume(&a->stall, atomic_load(&o->scoreboard->control_ready) == SCOREBOARD_STALLED);
    timeout_init(&a->announce_timer, o->loop, on_announce);
    on_announce(&a->announce_timer);
    return a;
}

void cluster_admin_destroy(struct cluster_admin *a)
{
    if (a == NULL)
        return;
    timeout_finish(&a->announce_timer);
    split_watch_finish(&a->split);
    cluster_move_finish(&a->move);
    cluster_recovery_finish(&a->recovery);
    learner_sweep_finish(&a->learners);
    clock_skew_finish(&a->clocks);
    cluster_queries_finish(&a->queries);
    node_query_destroy(a->queries.node_query);
    free(a);
}
