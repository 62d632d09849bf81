#include "server/node_start.h"

#include "base/container.h"
#include "base/log.h"

enum { AGAIN_MS = 2000 };

static void end(struct node_start *s, const struct err *e)
{
    if (s->is_done && e != NULL)
        log_error("state", "the configuration's resources are refused: %s", e->msg);
    if (s->is_done)
        return;
    s->is_done = true;
    s->done(s->user, e);
}

/* Whether it is the cluster's state now, and not the file, that is to blame. */
static bool may_pass(const struct err *e)
{
    return e->code == ERR_UNAVAILABLE || e->code == ERR_UNKNOWN_OUTCOME || e->code == ERR_NO_SPACE;
}

static void on_applied(void *user, const struct err *e)
{
    struct node_start *s = user;
    if (s->is_stopped)
        return;
    if (e == NULL || !may_pass(e)) {
        end(s, e);
        return;
    }
    if (!s->has_complained)
        log_warn("state", "the configuration's resources are applied later: %s", e->msg);
    s->has_complained = true;
    timeout_set(&s->again, AGAIN_MS);
    end(s, NULL);
}

static void on_again(struct timeout *t)
{
    struct node_start *s = container_of(t, struct node_start, again);
    init_node_apply(&s->node, on_applied, s);
}

static void on_current(void *user)
{
    const struct node_start *s = user;
    if (!s->is_done)
        s->current(s->user);
}

static void on_alone(void *user)
{
    log_warn("cluster", "no quorum answers: what this node had is served");
    end(user, NULL);
}

static void on_caught_up(void *user)
{
    struct node_start *s = user;
    init_node_apply(&s->node, on_applied, s);
}

void node_start_begin(struct node_start *s, struct loop *loop)
{
    timeout_init(&s->again, loop, on_again);
    s->catch_up = (struct catch_up){.cluster = s->cluster,
                                    .engine = s->node.engine,
                                    .current = on_current,
                                    .alone = on_alone,
                                    .done = on_caught_up,
                                    .user = s};
    catch_up_start(&s->catch_up, loop);
}

void node_start_stop(struct node_start *s)
{
    s->is_stopped = true;
    catch_up_stop(&s->catch_up);
    timeout_finish(&s->again);
}
