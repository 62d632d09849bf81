#include "control/file_sync/init_takeover.h"

#include "control/cluster/cluster.h"
#include "control/cluster/ops/cluster_status.h"
#include "control/file_sync/init_node.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"

enum { POLL_MS = 100, WAIT_MS = 5000 };

struct census {
    const struct init_hash *own;
    struct init_hash empty; /* of a file without resources */
    json_t *nodes;          /* those present; null unless the node agrees */
    /* The hash of the last applied file, if no record has it. Its node may be about to write one. */
    struct str unclaimed;
    bool may_return; /* a node with another file */
};

static void count_node(void *user, struct str name, json_t *record, uint64_t revision)
{
    struct census *c = user;
    const struct str hash = json_text_member(record, "hash");
    const bool is_same = init_hash_is(c->own, hash);
    const bool agrees = is_same || init_hash_is(&c->empty, hash);
    (void)revision;
    if (str_eq(hash, c->unclaimed))
        c->unclaimed = STR("");
    if (json_object_getn(c->nodes, name.p, name.len) == NULL)
        c->may_return |= !agrees && json_object_get(record, INIT_NODE_GONE_AT) == NULL;
    else if (agrees)
        (void)json_object_setn_new(c->nodes, name.p, name.len, json_boolean(is_same));
}

static bool all_agree(const struct init_takeover *t, struct census *c)
{
    struct store_read *read = NULL;
    if (store_read_begin(t->store, &read, NULL) != ERR_OK)
        return false;
    c->empty = init_hash_of_empty_file(t->config);
    json_put_bool(c->nodes, cluster_node_id(t->cluster), true);
    (void)!store_get(read, STORE_META, INIT_RESOURCES_LAST_FILE, &c->unclaimed);
    init_node_each(read, count_node, c);
    if (store_read_end(read, NULL) != ERR_OK)
        return false;
    json_each_member (name, verdict, c->nodes) {
        if (json_is_null(verdict))
            return false;
    }
    return true;
}

static void on_timer(struct timeout *timer)
{
    struct init_takeover *t = container_of(timer, struct init_takeover, timer);
    struct census c = {.own = &t->hash, .nodes = cluster_status_present(t->cluster, t->engine)};
    const bool agree = c.nodes != NULL && all_agree(t, &c);
    const bool is_open = c.nodes == NULL || (agree && (c.may_return || c.unclaimed.len > 0));
    if (is_open && loop_now_ms(timer->loop) - t->since_ms < WAIT_MS) {
        timeout_set(timer, POLL_MS);
    } else {
        t->nodes = agree ? json_incref(c.nodes) : NULL;
        t->done(t->user);
    }
    json_decref(c.nodes);
}

void init_takeover_start(struct init_takeover *t, struct loop *loop)
{
    t->hash = init_hash_of_file(t->config);
    t->since_ms = loop_now_ms(loop);
    timeout_init(&t->timer, loop, on_timer);
    timeout_set(&t->timer, 0);
}

void init_takeover_finish(struct init_takeover *t)
{
    timeout_finish(&t->timer);
    json_decref(t->nodes);
    t->nodes = NULL;
}
