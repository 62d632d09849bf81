/* A learner has no name until its etcd has caught up, which can take long. So a live node claims it
 * by its peer URL, the "peer_url" of the node's description. */
#include "control/cluster/ops/learner_sweep.h"

#include "control/cluster/cluster_internal.h"
#include "core/base/log.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "state/etcd/etcd_client.h"
#include "state/etcd/managed/etcd_members.h"
#include "state/replication/replicated_engine.h"

enum { GRACE_MS = 8000, TIMEOUT_MS = 5000, REQUEST_MAX = 64 };

struct search {
    const struct learner_sweep *owner;
    struct etcd_member learner; /* the one being examined, and finally an unclaimed one */
    bool is_claimed;
    bool is_found;
};

static bool check_claim(void *user, const struct shared_log_node *n)
{
    struct search *s = user;
    json_t *description = json_text_parse(n->description, NULL);
    s->is_claimed = str_eq(json_text_member(description, "peer_url"), s->learner.peer_url);
    json_decref(description);
    return !s->is_claimed;
}

static void check_member(void *user, const struct etcd_member *m)
{
    struct search *s = user;
    if (!m->is_learner || s->is_found)
        return;
    s->learner = *m;
    s->is_claimed = false;
    replicated_engine_each_node(s->owner->engine, check_claim, s);
    s->is_found = !s->is_claimed;
}

static void on_removed(void *user, const struct etcd_response *a)
{
    struct learner_sweep *s = user;
    s->request = NULL;
    s->suspect = 0;
    if (a->error.code != ERR_OK)
        log_warn("cluster", "cannot drop the learner: %s", a->error.msg);
}

static void drop(struct learner_sweep *s, const struct etcd_member *learner)
{
    struct buf message;
    log_warn("cluster",
             "the server at %.*s failed while it joined: dropping it, so that others can",
             STR_ARG(learner->peer_url));
    buf_init(&message, REQUEST_MAX);
    etcd_message_member(&message, learner->id);
    const struct etcd_request_spec q = {
        .method = ETCD_REMOVE_MEMBER, .message = buf_str(&message), .timeout_ms = TIMEOUT_MS};
    s->request = etcd_client_send(s->cluster->client, &q, on_removed, s);
    buf_finish(&message);
}

void learner_sweep_tick(struct learner_sweep *s)
{
    const uint64_t now = loop_now_ms(s->cluster->options.loop);
    struct search search = {.owner = s};
    struct engine_status status = {0};
    engine_status_get(s->engine, &status);
    if (s->request != NULL)
        return;
    if (s->cluster->members != NULL && status.is_coordinator && status.writable)
        etcd_members_each(s->cluster->members, check_member, &search);
    const uint64_t suspect = search.is_found ? search.learner.id : 0;
    if (suspect != s->suspect)
        s->since_ms = now;
    s->suspect = suspect;
    if (suspect != 0 && now - s->since_ms >= GRACE_MS)
        drop(s, &search.learner);
}

void learner_sweep_finish(struct learner_sweep *s)
{
    etcd_client_cancel(s->request);
}
