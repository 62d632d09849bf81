#include "server/cluster_ops/stall_watch.h"

#include "base/log.h"
#include "cluster/replicated_engine.h"
#include "codec/json/json.h"

/* A batch that no node can apply must not stop the traffic: no node has accepted a later change.
 * So wait until the others have had time to announce the same problem. */
enum { GRACE_TICKS = 3 };

struct search {
    struct str self;
    bool found;
};

static bool find_healthy(void *user, const struct shared_log_node *n)
{
    struct search *s = user;
    json_t *description = json_text_parse(n->description, NULL);
    s->found = !str_eq(n->id, s->self) && json_object_get(description, "problem") == NULL;
    json_decref(description);
    return !s->found;
}

static bool is_another_healthy(const struct stall_watch *w)
{
    struct search s = {.self = str_of(w->node)};
    replicated_engine_each_node(w->engine, find_healthy, &s);
    return s.found;
}

void stall_watch_tick(struct stall_watch *w)
{
    struct replicated_engine_status r = {0};
    replicated_engine_status_get(w->engine, &r);
    w->ticks = r.is_failing && r.log.writable && is_another_healthy(w) ? w->ticks + 1 : 0;
    if (r.is_failing)
        w->goal = r.log.last.count;
    if (!w->is_stalled && w->ticks >= GRACE_TICKS) {
        w->is_stalled = true;
        log_error("cluster", "this node rejects all requests until it catches up: %s", r.problem);
    } else if (w->is_stalled && !r.is_failing &&
               (r.is_diverged || r.position.count >= w->goal ||
                (r.is_following && r.position.count >= r.log.last.count))) {
        w->is_stalled = false;
        log_info("cluster", "this node serves requests again");
    }
}
