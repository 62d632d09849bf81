#include "control/cluster/ops/stall_watch.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/log.h"
#include "core/codec/json/json.h"
#include "state/replication/replicated_engine.h"
#include "state/store/store_dir.h"

/* A batch that no node can apply must not stop the traffic: no node has accepted a later change.
 * So the others get time to announce that they fail too. */
enum { GRACE_TICKS = 5 };

#define UNKNOWN_GOAL UINT64_MAX

static const char *rejected(const struct stall_watch *w)
{
    return w->is_pod ? "requests that need the shared state" : "all requests";
}

/* The marker is an empty file, which fits on a full disk. */
static bool marker_path(const struct stall_watch *w, char path[PATH_MAX])
{
    return w->dir != NULL && file_join(path, w->dir, "stalled");
}

static void set_stalled(struct stall_watch *w, bool is_stalled)
{
    char path[PATH_MAX];
    w->is_stalled = is_stalled;
    if (!marker_path(w, path))
        return;
    if (!is_stalled) {
        (void)unlink(path);
        return;
    }
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        log_warn("cluster", "cannot create %s, so a restart forgets the stall: %s", path,
                 strerror(errno));
        return;
    }
    (void)close(fd);
    (void)!store_dir_sync(w->dir, NULL);
}

void stall_watch_resume(struct stall_watch *w, bool was_stalled)
{
    char path[PATH_MAX];
    if (!was_stalled && !(marker_path(w, path) && access(path, F_OK) == 0))
        return;
    w->is_stalled = true;
    w->nodes = SIZE_MAX; /* any node may have been ahead */
    w->goal = UNKNOWN_GOAL;
    log_error("cluster", "this node rejects %s until it catches up: it was stalled", rejected(w));
}

/* The other live nodes. */
struct census {
    struct str self;
    uint64_t position; /* this node's */
    size_t nodes;
    size_t ahead; /* those that report no problem, or fail at a later batch */
    size_t level; /* those that fail at the same batch or an earlier one */
};

static bool count_node(void *user, const struct shared_log_node *n)
{
    struct census *c = user;
    if (str_eq(n->id, c->self))
        return true;
    json_t *description = json_text_parse(n->description, NULL);
    const json_t *failing_at = json_object_get(description, STALL_WATCH_FAILING_AT);
    c->nodes++;
    if (failing_at != NULL && (uint64_t)json_integer_value(failing_at) <= c->position)
        c->level++;
    else if (failing_at != NULL || json_object_get(description, "problem") == NULL)
        c->ahead++;
    json_decref(description);
    return true;
}

/* A node that has gone since the stall began may have been ahead. */
static bool is_over(const struct stall_watch *w, const struct replicated_engine_status *r,
                    const struct census *c)
{
    if (r->is_failing)
        return c->level == c->nodes && c->nodes >= w->nodes;
    return r->is_diverged || r->position.count >= w->goal ||
           (r->is_following && r->log.writable && r->position.count >= r->log.last.count);
}

/* A node that loses the quorum while it runs was current until then, and keeps serving. One that
 * starts may come from a snapshot of any age, and a reload does not make it current. */
static void check_start(struct stall_watch *w, const struct replicated_engine_status *r,
                        uint64_t peer_position)
{
    w->is_unconfirmed = w->is_unconfirmed && !r->log.writable;
    if (!w->is_unconfirmed || w->is_stalled || r->is_diverged || r->is_excluded ||
        peer_position <= r->position.count)
        return;
    set_stalled(w, true);
    w->nodes = SIZE_MAX;
    w->goal = peer_position;
    log_error("cluster",
              "this node rejects %s until it catches up: another node has later changes, "
              "and there is no quorum",
              rejected(w));
}

void stall_watch_tick(struct stall_watch *w, uint64_t peer_position)
{
    struct replicated_engine_status r = {0};
    replicated_engine_status_get(w->engine, &r);
    check_start(w, &r, peer_position);
    struct census c = {.self = str_of(w->node), .position = r.position.count};
    if (r.is_failing && r.log.writable)
        replicated_engine_each_node(w->engine, count_node, &c);
    /* Without a quorum, the last known position may be older than the missed change. */
    if (r.log.writable && (r.is_failing || (r.is_following && w->goal == UNKNOWN_GOAL)))
        w->goal = r.log.last.count;
    w->ticks = c.ahead > 0 ? w->ticks + 1 : 0;
    if (!w->is_stalled && w->ticks >= GRACE_TICKS) {
        set_stalled(w, true);
        w->nodes = c.nodes;
        log_error("cluster", "this node rejects %s until it catches up: %s", rejected(w),
                  r.problem);
    } else if (w->is_stalled && is_over(w, &r, &c)) {
        set_stalled(w, false);
        log_info("cluster", "this node serves requests again");
    }
}
