#include "control/cluster/ops/split_watch.h"

#include "control/cluster/cluster_internal.h"
#include "control/cluster/join/join_survey.h"
#include "core/base/backoff.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "core/io/loop.h"

/* Most splits happen while the nodes start. */
enum { PAUSE_MIN_MS = 1000, PAUSE_MAX_MS = 15000, NAMES_MAX = 300 };

#define MESSAGE                                                                                    \
    "cluster.join names nodes of a different cluster, which get none of this node's changes: %s"

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_CLUSTER_JOIN};

/* Returns "" for a node that has no cluster's state yet. Its store still has an ID of its own. */
static struct str cluster_of(const json_t *state)
{
    const bool has_joined = json_get_int(state, "position") > 0;
    return has_joined ? json_text_member(state, "cluster") : STR("");
}

static void on_surveyed(void *user, const struct join_survey_response *all, size_t n)
{
    struct split_watch *w = user;
    struct buf names;
    json_t *own = cluster_move_state(w->move);
    const int64_t pause_ms = backoff_doubled(++w->rounds, PAUSE_MIN_MS, PAUSE_MAX_MS);
    w->survey = NULL;
    w->due_ms = loop_now_ms(w->move->recovery->cluster->options.loop) + (uint64_t)pause_ms;
    buf_init(&names, NAMES_MAX);
    for (size_t i = 0; i < n && cluster_of(own).len > 0; i++) {
        const struct str id = cluster_of(all[i].state);
        if (id.len == 0 || str_eq(id, cluster_of(own)))
            continue;
        (void)!buf_addf(&names, "%s%.*s at %.*s", names.len > 0 ? ", " : "",
                        STR_ARG(json_text_member(all[i].state, "node_id")), STR_ARG(all[i].entry));
    }
    if (names.len > 0 && job_failures_get(&SUBJECT) == NULL)
        log_warn("cluster", MESSAGE, buf_cstr(&names));
    if (names.len > 0)
        job_failures_set(&SUBJECT, pause_ms, MESSAGE, buf_cstr(&names));
    else
        job_failures_clear(&SUBJECT);
    buf_finish(&names);
    json_decref(own);
}

void split_watch_tick(struct split_watch *w)
{
    const struct cluster *c = w->move->recovery->cluster;
    if (c->members == NULL || c->config->join[0] == '\0' || w->survey != NULL ||
        loop_now_ms(c->options.loop) < w->due_ms)
        return;
    w->survey = join_survey_start(&(struct join_survey_options){
        .server = &c->options, .self = cluster_identity(c), .done = on_surveyed, .user = w});
}

void split_watch_finish(struct split_watch *w)
{
    join_survey_cancel(w->survey);
}
