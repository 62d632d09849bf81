#include "control/cluster/ops/cluster_status.h"

#include "control/cluster/cluster.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/cluster_membership.h"
#include "control/cluster/ops/stall_watch.h"
#include "control/cluster/revocation.h"
#include "core/base/container.h"
#include "core/base/version.h"
#include "core/codec/json/json_access.h"
#include "core/codec/prometheus.h"
#include "state/replication/replicated_engine.h"

/* Returns this node's own problem, or NULL. */
static const char *problem_of(const struct cluster *c, const struct replicated_engine_status *r)
{
    if (cluster_rejection_reason(c) != NULL)
        return cluster_rejection_reason(c);
    if (!r->log.writable && cluster_access_problem(c) != NULL)
        return cluster_access_problem(c);
    if (r->problem[0] != '\0')
        return r->problem;
    if (cluster_member_problem(c) != NULL)
        return cluster_member_problem(c);
    if (!r->log.writable && cluster_quorum_advice(c) != NULL)
        return cluster_quorum_advice(c);
    return r->log.writable && cluster_is_etcd_unresponsive(c)
               ? "the node's own etcd is not responding"
               : NULL;
}

/* Uses DGate 2's member names, and null for absent values as DGate 2 does. */
json_t *cluster_status_get(const struct cluster *c, const struct engine *g)
{
    struct engine_status status = {0};
    struct replicated_engine_status r = {0};
    engine_status_get(g, &status);
    json_t *all = json_pack("{s:b, s:s, s:n, s:b, s:b, s:n, s:n, s:n, s:n, s:s}", "enabled",
                            (int)(c != NULL), "mode", "standalone", "node_id", "can_write",
                            (int)status.writable, "is_leader", 1, "leader_id", "term",
                            "last_applied_log", "commit_index", "state", "standalone");
    if (c == NULL)
        return all;
    replicated_engine_status_get(g, &r);
    const char *node = cluster_node_id(c);
    const bool is_leader = str_eq(r.log.leader, str_of(node));
    json_put(all, "mode", json_string("raft"));
    json_put(all, "node_id", json_string(node));
    json_put(all, "is_leader", json_boolean(is_leader));
    json_put(all, "state",
             json_string(is_leader        ? "leader"
                         : r.log.writable ? "follower"
                                          : "candidate"));
    json_put(all, "last_applied_log", json_integer((json_int_t)r.position.count));
    json_put(all, "commit_index", json_integer((json_int_t)r.log.last.count));
    if (r.log.leader.len > 0)
        json_put(all, "leader_id", json_text_string(r.log.leader));
    if (r.log.term > 0)
        json_put(all, "term", json_integer((json_int_t)r.log.term));
    if (problem_of(c, &r) != NULL)
        json_put(all, "problem", json_string(problem_of(c, &r)));
    else if (!r.log.writable)
        json_put(all, "problem", json_string("no quorum: this node serves its last state"));
    else if (r.log.is_full) /* not in problem_of(), because a full etcd rejects an announcement */
        json_put(all, "problem",
                 json_string("etcd is full (NOSPACE alarm), and rejects all changes"));
    if (r.log.is_full)
        json_put(all, "can_write", json_false());
    if (cluster_rejection_reason(c) != NULL) {
        json_put(all, "state", json_string("removed"));
        json_put(all, "can_write", json_false());
    }
    if (r.is_diverged)
        json_put(all, "diverged", json_true());
    json_put(all, "members", cluster_status_members(c, g));
    json_put(all, "certificates", revocation_status(c));
    return all;
}

static bool is_named(const json_t *member, struct str id)
{
    return str_eq(json_text_member(member, "id"), id);
}

static bool add_node(void *user, const struct shared_log_node *n)
{
    json_t *all = user;
    size_t i = 0;
    while (i < json_array_size(all) && !is_named(json_array_get(all, i), n->id))
        i++;
    if (i == json_array_size(all)) {
        json_push(all, json_pack("{s:o, s:s, s:b, s:b}", "id", json_text_string(n->id), "addr", "",
                                 "learner", 0, "votes", 0));
    }
    json_t *description = json_text_parse(n->description, NULL);
    (void)json_object_del(description, "peer_url");
    (void)json_object_del(description, "recovery");
    (void)json_object_del(description, STALL_WATCH_FAILING_AT);
    json_put(json_array_get(all, i), "alive", json_true());
    (void)json_object_update_missing(json_array_get(all, i), description);
    json_decref(description);
    return true;
}

json_t *cluster_status_members(const struct cluster *c, const struct engine *g)
{
    struct replicated_engine_status r = {0};
    json_t *all = cluster_membership_members(c);
    replicated_engine_status_get(g, &r);
    replicated_engine_each_node(g, add_node, all);
    json_each (one, all) {
        const bool is_alive = json_object_get(one, "alive") != NULL;
        json_put(one, "alive", r.log.writable ? json_boolean(is_alive) : json_null());
        json_put(one, "is_leader", json_boolean(is_named(one, r.log.leader)));
    }
    return all;
}

static bool add_name(void *user, struct str name)
{
    (void)json_object_setn_new(user, name.p, name.len, json_null());
    return true;
}

json_t *cluster_status_present(const struct cluster *c, const struct engine *g)
{
    struct engine_status status = {0};
    json_t *members = cluster_membership_members(c);
    json_t *all = NULL;
    engine_status_get(g, &status);
    if (status.writable && (c->members == NULL || json_array_size(members) > 0)) {
        all = json_object();
        engine_each_node(g, add_name, all);
        json_each (member, members)
            (void)add_name(all, json_text_member(member, "id"));
    }
    json_decref(members);
    return all;
}

void cluster_status_announce(const struct cluster *c, struct engine *g, int format)
{
    struct buf text;
    struct replicated_engine_status r = {0};
    replicated_engine_status_get(g, &r);
    json_t *self = json_pack("{s:s, s:i, s:s*}", "version", version_text(), "format", format,
                             "problem", problem_of(c, &r));
    json_put(self, "commit", json_string(version_commit()));
    json_put(self, "peer_url", json_string(cluster_peer_url(c)));
    if (r.is_failing)
        json_put(self, STALL_WATCH_FAILING_AT, json_integer((json_int_t)r.position.count));
    if (r.is_diverged) {
        json_put(self, "diverged", json_true());
        json_put(self, "recovery", json_integer((json_int_t)r.recovery));
    }
    buf_init(&text, SHARED_LOG_DESCRIPTION_MAX);
    if (self != NULL && json_text_write(&text, self))
        replicated_engine_describe(g, buf_str(&text));
    buf_finish(&text);
    json_decref(self);
}

static bool count(void *user, struct str name)
{
    (void)name;
    ++*(uint32_t *)user;
    return true;
}

uint32_t cluster_status_nodes(const struct engine *g)
{
    uint32_t n = 0;
    engine_each_node(g, count, &n);
    return n > 0 ? n : 1;
}

bool cluster_status_is_excluded(const struct cluster *c, const struct engine *g)
{
    struct replicated_engine_status r = {0};
    replicated_engine_status_get(g, &r);
    return r.is_excluded || cluster_rejection_reason(c) != NULL;
}

bool cluster_status_write(const struct cluster *c, const struct engine *g, struct buf *out)
{
    struct replicated_engine_status r = {0};
    replicated_engine_status_get(g, &r);
    const struct prometheus_gauge all[] = {
        {"dgate_cluster_writable", "1 if this node accepts changes.",
         r.is_following && r.log.writable && !r.log.is_full && !r.is_outnumbered &&
             cluster_rejection_reason(c) == NULL},
        {"dgate_cluster_leader", "1 if this node is the leader.",
         str_eq(r.log.leader, str_of(cluster_node_id(c)))},
        {"dgate_cluster_nodes", "Live nodes; 1 without a quorum.",
         r.log.writable ? cluster_status_nodes(g) : 1},
        {"dgate_cluster_behind_batches", "Batches of changes that this node has not applied yet.",
         r.log.last.count > r.position.count ? r.log.last.count - r.position.count : 0},
    };
    return revocation_write_metrics(c, out) && prometheus_gauges(out, all, ARRAY_LEN(all));
}
