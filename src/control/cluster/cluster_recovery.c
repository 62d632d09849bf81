#include "control/cluster/cluster_recovery.h"

#include "control/cluster/cluster_internal.h"
#include "control/cluster/cluster_membership.h"
#include "control/cluster/revocation.h"
#include "core/base/log.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/managed/etcd_force_new.h"
#include "state/replication/log_recovery.h"
#include "state/replication/replicated_engine.h"

static void complete(struct cluster_recovery *r, const struct err *e)
{
    const cluster_done_fn done = r->done;
    r->done = NULL;
    done(r->user, e);
}

/* The recovery has succeeded either way. */
static void on_rotation_requested(void *user, const struct err *e)
{
    struct cluster_recovery *r = user;
    if (e->code == ERR_OK) {
        log_warn("cluster", "the lost nodes lose access when the CA rotation is complete; they "
                            "still know cluster.token and all secrets: change them then");
    } else {
        log_error("cluster", "the lost nodes keep access (%s): run dgate cluster rotate", e->msg);
    }
    if (r->done != NULL)
        complete(r, &(struct err){0});
}

static void on_log_recovered(void *user, const struct err *e)
{
    struct cluster_recovery *r = user;
    r->log = NULL;
    if (e->code == ERR_OK)
        log_warn("cluster", "the cluster continues with this node's state");
    if (e->code == ERR_OK && r->revokes)
        revocation_rotate(r->cluster, on_rotation_requested, r);
    else
        complete(r, e);
}

static void recover_log(struct cluster_recovery *r)
{
    r->log = log_recovery_start(&(struct log_recovery_options){.loop = r->cluster->options.loop,
                                                               .store = r->store,
                                                               .engine = r->engine,
                                                               .done = on_log_recovered,
                                                               .user = r});
}

static void on_quorum_recovered(void *user, const struct err *e)
{
    struct cluster_recovery *r = user;
    struct cluster *c = r->cluster;
    if (e->code != ERR_OK) {
        complete(r, e);
        return;
    }
    (void)!etcd_client_set_members(c->client, str_of(c->client_url), NULL);
    recover_log(r);
}

void cluster_recovery_start(struct cluster_recovery *r, const char *node,
                            enum cluster_recovery_cause cause, cluster_done_fn done, void *user)
{
    struct cluster *c = r->cluster;
    struct replicated_engine_status s;
    struct err e = {0};
    replicated_engine_status_get(r->engine, &s);
    /* A node can diverge before it sees the quorum. Without an etcd of its own, it waits for it. */
    const bool is_log_lost = s.log.writable
                                 ? s.is_diverged || replicated_engine_has_diverged_node(r->engine)
                                 : s.is_diverged && c->process == NULL && !c->is_removed;
    if (r->done != NULL) {
        (void)err_set(&e, ERR_CONFLICT, "this node is already recovering the cluster");
    } else if (is_log_lost && !s.is_diverged && !s.is_following) {
        (void)err_set(&e, ERR_CONFLICT, "this node lacks the cluster's state: use another node");
    } else if (!is_log_lost && c->members == NULL) {
        (void)err_set(&e, ERR_CONFLICT, "%s",
                      s.log.writable ? "no node is ahead of the cluster log: it needs no recovery"
                                     : "the external etcd (cluster.endpoints) does not respond: "
                                       "repair it, or start an empty one");
    }
    if (e.code != ERR_OK) {
        done(user, &e);
        return;
    }
    r->done = done;
    r->user = user;
    r->revokes = !is_log_lost && cause == CLUSTER_RECOVERY_LOSS;
    if (!is_log_lost)
        cluster_membership_recover(c, node, on_quorum_recovered, r);
    else if (cluster_membership_check_self(c, node, &e) == ERR_OK)
        recover_log(r);
    else
        complete(r, &e);
}

void cluster_recovery_finish(struct cluster_recovery *r)
{
    struct err e = {0};
    if (r->done == NULL)
        return;
    log_recovery_cancel(r->log);
    r->log = NULL;
    etcd_force_new_cancel(r->cluster->force_new);
    r->cluster->force_new = NULL;
    (void)err_set(&e, ERR_UNAVAILABLE, "the server is stopping");
    complete(r, &e);
}
