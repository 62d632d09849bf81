#include "control/cluster/ops/joining_host.h"

#include "control/cluster/cluster_membership.h"
#include "control/cluster/ops/cluster_admin.h"

static const struct err WAITING = {
    .code = ERR_UNAVAILABLE,
    .msg = "this node is waiting to join its cluster: its log says for what"};

static json_t *on_status(void *user)
{
    const struct joining_host *h = user;
    if (h->admin != NULL)
        return cluster_admin_host(h->admin).status(h->admin);
    return json_pack("{s:b, s:s, s:s, s:b, s:b, s:n, s:n, s:n, s:n, s:s, s:s, s:[]}", "enabled", 1,
                     "mode", "raft", "node_id", h->node, "can_write", 0, "is_leader", 0,
                     "leader_id", "term", "last_applied_log", "commit_index", "state", "candidate",
                     "problem", WAITING.msg, "members");
}

static json_t *on_join(void *user, const json_t *request, bool is_local, struct err *e)
{
    const struct joining_host *h = user;
    if (h->admin != NULL)
        return cluster_admin_host(h->admin).admit_node(h->admin, request, is_local, e);
    if (h->waiting != NULL)
        return cluster_membership_respond_waiting(h->waiting, request, is_local, e);
    *e = WAITING;
    return NULL;
}

static void on_operation(void *user, enum admin_cluster_operation what, const char *name,
                         cluster_done_fn done, void *done_user)
{
    const struct joining_host *h = user;
    if (h->admin != NULL)
        cluster_admin_host(h->admin).run_operation(h->admin, what, name, done, done_user);
    else
        done(done_user, &WAITING);
}

static void on_query(void *user, json_t *query, uint64_t takes_ms, admin_cluster_responses_fn done,
                     void *done_user)
{
    const struct joining_host *h = user;
    if (h->admin != NULL) {
        cluster_admin_host(h->admin).query(h->admin, query, takes_ms, done, done_user);
        return;
    }
    json_decref(query);
    done(done_user, NULL, &WAITING);
}

static const char *on_rejection_reason(void *user)
{
    const struct joining_host *h = user;
    return h->admin != NULL ? cluster_admin_host(h->admin).reject_reason(h->admin) : NULL;
}

static bool allows_clock_step(void *user, bool is_back)
{
    const struct joining_host *h = user;
    return h->admin != NULL && cluster_admin_host(h->admin).allows_clock_step(h->admin, is_back);
}

struct admin_cluster_host joining_host_of(struct joining_host *h)
{
    return (struct admin_cluster_host){.status = on_status,
                                       .admit_node = on_join,
                                       .run_operation = on_operation,
                                       .query = on_query,
                                       .reject_reason = on_rejection_reason,
                                       .allows_clock_step = allows_clock_step,
                                       .user = h};
}
