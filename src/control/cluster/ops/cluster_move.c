#include "control/cluster/ops/cluster_move.h"

#include <inttypes.h>

#include "control/cluster/cluster.h"
#include "control/cluster/cluster_internal.h"
#include "control/cluster/cluster_rejoin.h"
#include "control/cluster/join/join_survey.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"
#include "state/commit/engine.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/managed/etcd_members.h"
#include "state/etcd/managed/etcd_process.h"
#include "state/replication/lineage.h"
#include "state/replication/replicated_engine.h"

enum { TIMEOUT_MS = 5000, SURVEY_AFTER_MS = 1500, REQUEST_MAX = 4096 };
enum { ELECTION_WAIT_MS = 5000 }; /* longer than an election */

/* --- registering the address --- */

static void on_updated(void *user, const struct etcd_response *a)
{
    struct cluster_move *m = user;
    m->update = NULL;
    if (a->error.code == ERR_OK)
        log_info("cluster", "this node has moved to %s", m->recovery->cluster->peer_url);
    else
        log_warn("cluster", "cannot register this node's new address yet: %s", a->error.msg);
}

/* etcd 3.4 would turn a learner into a voter. */
static void update_address(void *user, const struct etcd_member *member)
{
    struct cluster_move *m = user;
    const struct cluster *c = m->recovery->cluster;
    const bool is_own =
        str_eq(member->client_url, str_of(c->client_url))
            ? str_eq(member->name, str_of(c->node))
            : cluster_has_moved(c) && str_eq(member->name, str_of(c->identity.name));
    if (!is_own || member->is_learner || m->update != NULL ||
        str_eq(member->peer_url, str_of(c->peer_url)))
        return;
    struct buf message;
    buf_init(&message, REQUEST_MAX);
    etcd_message_update_member(&message, member->id, str_of(c->peer_url));
    const struct etcd_request_spec q = {
        .method = ETCD_UPDATE_MEMBER, .message = buf_str(&message), .timeout_ms = TIMEOUT_MS};
    m->update = etcd_client_send(c->client, &q, on_updated, m);
    buf_finish(&message);
}

/* --- finding the others --- */

static void add_name(void *user, const struct etcd_member *member)
{
    (void)json_object_setn_new(user, member->name.len > 0 ? member->name.p : "", member->name.len,
                               json_true());
}

static void add_id(void *user, const struct etcd_member *member)
{
    if (member->name.len == 0)
        return;
    (void)json_object_setn_new(user, member->name.p, member->name.len,
                               json_pack("{s:o, s:o}", "id", json_sprintf("%" PRIx64, member->id),
                                         "peer_url", json_text_string(member->peer_url)));
}

json_t *cluster_move_state(const struct cluster_move *m)
{
    const struct cluster *c = m->recovery->cluster;
    struct replicated_engine_status s;
    struct engine_status engine = {0};
    struct lineage own = {0};
    json_t *members = json_object();
    json_t *ids = json_object();
    replicated_engine_status_get(m->recovery->engine, &s);
    engine_status_get(m->recovery->engine, &engine);
    (void)!lineage_read(m->recovery->store, &own, NULL);
    etcd_members_each(c->members, add_name, members);
    etcd_members_each(c->members, add_id, ids);
    const bool is_idle = m->recovery->done == NULL;
    const bool has_quorum = is_idle && s.log.writable && !cluster_has_moved(c);
    const bool is_stranded =
        is_idle && !s.log.writable && cluster_has_moved(c) && !c->identity.is_learner;
    return json_pack("{s:s, s:o, s:s, s:o, s:o, s:I, s:I, s:I, s:b, s:b}", "node_id", c->node,
                     "cluster", json_sprintf("%" PRIx64, own.cluster), "voters",
                     cluster_stored_voters(c), "members", members, "ids", ids, "recovery",
                     (json_int_t)own.recovery, "position", (json_int_t)own.position.count,
                     "revision", (json_int_t)engine.revision, "has_quorum", (int)has_quorum,
                     "is_stranded", (int)is_stranded);
}

/* Returns true if the cluster has this node, at its address, under another member id than its data.
 * Its etcd cannot learn that by itself if the others have moved since. From 3.5 on, etcd lists no
 * members until it has had a quorum, so the stored id stands in. */
static bool is_superseded(const struct cluster *c, const json_t *own, const json_t *peer)
{
    const json_t *listed = json_object_get(json_object_get(own, "ids"), c->identity.name);
    const json_t *current = json_object_get(json_object_get(peer, "ids"), c->node);
    const struct str id =
        listed != NULL ? json_text_member(listed, "id") : str_of(c->identity.member_id);
    return id.len > 0 && !c->identity.is_learner &&
           str_eq(json_text_member(current, "peer_url"), str_of(c->peer_url)) &&
           !str_eq(json_text_member(current, "id"), id);
}

/* A member that is missing for any other reason than a recovery was removed, and stays so. */
static void follow_peer(struct cluster *c, const json_t *own, const json_t *peer)
{
    const struct str voters = json_text_member(peer, "voters");
    if (c->process == NULL) {
        (void)!etcd_client_set_members(c->client, voters, NULL);
    } else if (cluster_has_moved(c) &&
               json_get_int(peer, "recovery") > json_get_int(own, "recovery") &&
               !json_get_bool(json_object_get(peer, "members"), c->identity.name)) {
        log_warn("cluster", "the cluster was recovered: this node rejoins as a new member");
        cluster_rejoin_start(c, voters);
    } else if (is_superseded(c, own, peer)) {
        log_warn("cluster",
                 "%s/data is damaged or was restored from an older snapshot: this node rejoins as "
                 "a new member",
                 c->files.dir);
        cluster_rejoin_start(c, voters);
    }
}

static bool is_ahead(const json_t *a, const json_t *b)
{
    const json_int_t x = json_get_int(a, "position");
    const json_int_t y = json_get_int(b, "position");
    return x != y ? x > y
                  : str_cmp(json_text_member(a, "node_id"), json_text_member(b, "node_id")) < 0;
}

static size_t count_items(struct str list)
{
    struct str item;
    size_t n = 0;
    while (str_next_item(&list, &item))
        n++;
    return n;
}

/* Every voter must respond: each change that one has acknowledged is then in the chosen state. */
static bool is_chosen(const json_t *own, const struct join_survey_response *all, size_t n)
{
    json_t *others = json_object();
    bool is_best = json_get_bool(own, "is_stranded");
    for (size_t i = 0; i < n; i++) {
        const json_t *peer = all[i].state;
        const struct str name = json_text_member(peer, "node_id");
        if (!json_get_bool(peer, "is_stranded") || str_eq(name, json_text_member(own, "node_id")) ||
            !str_eq(json_text_member(peer, "cluster"), json_text_member(own, "cluster")) ||
            !str_eq(json_text_member(peer, "voters"), json_text_member(own, "voters")))
            continue;
        is_best = is_best && !is_ahead(peer, own);
        (void)json_object_setn_new(others, name.p, name.len, json_true());
    }
    const size_t found = json_object_size(others);
    json_decref(others);
    return is_best && found > 0 && found + 1 == count_items(json_text_member(own, "voters"));
}

static void on_recovered(void *user, const struct err *e)
{
    (void)user;
    if (e->code != ERR_OK)
        log_warn("cluster", "cannot recover the cluster at its new addresses: %s", e->msg);
}

/* A node from before a recovery may have changes that the cluster has dropped. The log also has
 * entries that change nothing. */
static void note_position(struct cluster_move *m, const json_t *own, const json_t *peer)
{
    const uint64_t position = (uint64_t)json_get_int(peer, "position");
    const bool has_changes = json_get_int(peer, "revision") > json_get_int(own, "revision");
    if (has_changes &&
        str_eq(json_text_member(peer, "cluster"), json_text_member(own, "cluster")) &&
        json_get_int(peer, "recovery") >= json_get_int(own, "recovery") &&
        position > m->peer_position)
        m->peer_position = position;
}

static void on_surveyed(void *user, const struct join_survey_response *all, size_t n)
{
    struct cluster_move *m = user;
    struct cluster *c = m->recovery->cluster;
    const json_t *peer = NULL;
    m->survey = NULL;
    if (m->lost_ms == 0 || m->recovery->done != NULL || cluster_rejection_reason(c) != NULL)
        return;
    json_t *own = cluster_move_state(m);
    for (size_t i = 0; i < n; i++)
        note_position(m, own, all[i].state);
    for (size_t i = 0; i < n && peer == NULL; i++) {
        if (json_get_bool(all[i].state, "has_quorum") &&
            str_eq(json_text_member(all[i].state, "cluster"), json_text_member(own, "cluster")))
            peer = all[i].state;
    }
    if (peer != NULL) {
        follow_peer(c, own, peer);
    } else if (is_chosen(own, all, n)) {
        log_warn("cluster", "all voting nodes have new addresses, and none has a later state than "
                            "this one");
        cluster_recovery_start(m->recovery, c->node, CLUSTER_RECOVERY_MOVE, on_recovered, m);
    }
    json_decref(own);
}

/* Finds out whether the node that holds this node's name runs an etcd member elsewhere. */
struct twin_search {
    const struct cluster *cluster;
    bool is_found;
};

static bool check_twin(void *user, const struct shared_log_node *n)
{
    struct twin_search *s = user;
    if (!str_eq(n->id, str_of(s->cluster->node)))
        return true;
    json_t *description = json_text_parse(n->description, NULL);
    const struct str url = json_text_member(description, "peer_url");
    s->is_found = url.len > 0 && !str_eq(url, str_of(s->cluster->peer_url));
    json_decref(description);
    return false;
}

/* This node and a copy of it could not reach each other at the start. Only one may vote. */
static void stop_clone(struct cluster *c)
{
    cluster_rejoin_cancel(c);
    if (c->force_new != NULL)
        return;
    etcd_process_destroy(c->process);
    c->process = NULL;
}

void cluster_move_tick(struct cluster_move *m)
{
    struct cluster *c = m->recovery->cluster;
    const uint64_t now = loop_now_ms(c->options.loop);
    struct replicated_engine_status s;
    replicated_engine_status_get(m->recovery->engine, &s);
    if (c->members == NULL || cluster_rejection_reason(c) != NULL)
        return;
    m->has_moved = m->has_moved || cluster_has_moved(c);
    struct twin_search twin = {.cluster = c};
    if (s.log.is_duplicate)
        replicated_engine_each_node(m->recovery->engine, check_twin, &twin);
    if (s.log.is_duplicate && (m->has_moved || twin.is_found)) {
        stop_clone(c);
        return;
    }
    if (s.log.writable) {
        m->lost_ms = 0;
        m->has_had_quorum = true;
        if (c->process != NULL)
            etcd_members_each(c->members, update_address, m);
        return;
    }
    if (m->lost_ms == 0)
        m->lost_ms = now;
    /* A starting node needs the result before its catch-up times out. */
    const bool may_wait = m->has_had_quorum && c->process != NULL && !cluster_has_moved(c);
    if (now - m->lost_ms < (may_wait ? ELECTION_WAIT_MS : SURVEY_AFTER_MS) || m->survey != NULL)
        return;
    if (!m->has_logged && cluster_quorum_advice(c) != NULL) {
        log_warn("cluster", "%s", cluster_quorum_advice(c));
        m->has_logged = true;
    }
    m->survey = join_survey_start(&(struct join_survey_options){
        .server = &c->options, .self = cluster_identity(c), .done = on_surveyed, .user = m});
}

void cluster_move_finish(struct cluster_move *m)
{
    etcd_client_cancel(m->update);
    join_survey_cancel(m->survey);
}
