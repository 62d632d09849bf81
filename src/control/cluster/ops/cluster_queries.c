#include "control/cluster/ops/cluster_queries.h"

#include <stdlib.h>

#include "control/admin/router/admin.h"
#include "control/admin/router/admin_node_functions.h"
#include "control/admin/status/admin_stats_merge.h"
#include "control/cluster/cluster.h"
#include "control/cluster/cluster_membership.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/io/timeout.h"
#include "state/commit/store_digest.h"

enum { JOBS_MAX = 8 };

struct job {
    struct ilist_node node;
    struct cluster_queries *owner;
    json_t *query;
    struct timeout timer;
    struct store_digest digest;
    struct named_series *series;
};

static struct job *job_start(struct cluster_queries *a, json_t *query, timeout_fn run,
                             uint64_t after_ms)
{
    struct job *j = mem_alloc(sizeof(*j));
    *j = (struct job){.owner = a, .query = json_incref(query)};
    timeout_init(&j->timer, a->loop, run);
    timeout_set(&j->timer, after_ms);
    ilist_push(&a->jobs, &j->node);
    a->job_count++;
    return j;
}

static void job_destroy(struct job *j)
{
    j->owner->job_count--;
    ilist_remove(&j->node);
    timeout_finish(&j->timer);
    store_read_close(j->digest.read);
    named_series_close(j->series);
    json_decref(j->query);
    free(j);
}

static void on_digest(struct timeout *t)
{
    struct job *j = container_of(t, struct job, timer);
    json_t *response = store_digest_step(&j->digest);
    if (response == NULL) {
        timeout_set(t, 1);
        return;
    }
    struct err e = {0};
    if (store_read_error(j->digest.read, &e) == ERR_OK) {
        node_query_respond(j->owner->node_query, j->query, response);
    } else {
        json_decref(response);
        node_query_reject(j->owner->node_query, j->query, e.msg);
    }
    job_destroy(j);
}

static enum err_code start_digest(struct cluster_queries *a, json_t *query, struct err *e)
{
    struct store_read *read = NULL;
    const enum err_code code = store_read_begin(a->store, &read, e);
    if (code == ERR_OK)
        job_start(a, query, on_digest, 0)->digest.read = read;
    return code;
}

static void on_stats(struct timeout *t)
{
    struct job *j = container_of(t, struct job, timer);
    const json_int_t kind = json_get_int(j->query, "kind");
    const struct str ns = json_text_member(j->query, "namespace");
    struct store_read *read = NULL;
    struct err e = {0};
    json_t *rows = NULL;
    if (store_read_begin(j->owner->local->store, &read, &e) == ERR_OK) {
        named_series_reindex(j->series);
        const bool is_delta = json_get_int(j->query, "seconds") > 0;
        const struct admin_stats_history *history =
            is_delta ? NULL : admin_get_stats_history(*j->owner->admin);
        rows = admin_stats_merge_write(j->series, history, read, (enum node_series_kind)kind, ns);
    }
    if (store_read_end(read, &e) == ERR_OK && e.code == ERR_OK)
        node_query_respond(j->owner->node_query, j->query, json_pack("{s:O}", "series", rows));
    else
        node_query_reject(j->owner->node_query, j->query, e.msg);
    json_decref(rows);
    job_destroy(j);
}

static enum err_code start_stats(struct cluster_queries *a, json_t *query, struct err *e)
{
    const uint64_t seconds = (uint64_t)json_get_int(query, "seconds");
    struct named_series *series = named_series_open(a->node);
    if (series == NULL)
        return err_set(e, ERR_NOT_FOUND, "statistics are disabled: metrics.series_max is 0");
    if (seconds > 0)
        named_series_set_baseline(series);
    job_start(a, query, on_stats, seconds * MS_PER_S)->series = series;
    return ERR_OK;
}

static enum err_code promote(struct cluster_queries *a, const json_t *query, struct err *e)
{
    const struct str node = json_text_member(query, "node");
    const enum err_code code = str_eq(node, str_of(cluster_node_id(a->cluster)))
                                   ? cluster_membership_promote(a->cluster, e)
                                   : ERR_OK;
    if (code == ERR_OK)
        node_query_respond(a->node_query, query, json_object());
    return code;
}

static enum err_code serve_call(struct cluster_queries *a, admin_node_call_fn fn,
                                const json_t *query, struct err *e)
{
    json_t *response = admin_node_call_serve(a->local, fn, query, e);
    if (response == NULL)
        return e->code;
    node_query_respond(a->node_query, query, response);
    return ERR_OK;
}

static enum err_code dispatch(struct cluster_queries *a, json_t *query, struct err *e)
{
    const struct str what = json_text_member(query, "for");
    const admin_node_call_fn fn = admin_node_functions_find(what);
    if (fn != NULL)
        return serve_call(a, fn, query, e);
    if (str_eq(what, STR("vote")))
        return promote(a, query, e);
    if (str_eq(what, STR("ping"))) {
        node_query_respond(a->node_query, query, json_object());
        return ERR_OK;
    }
    if (a->job_count == JOBS_MAX)
        return err_set(e, ERR_UNAVAILABLE, "the node already has %d queries in progress", JOBS_MAX);
    if (str_eq(what, STR("digest")))
        return start_digest(a, query, e);
    if (str_eq(what, STR("stats")))
        return start_stats(a, query, e);
    return err_set(e, ERR_INVALID, "the node's version does not support this query");
}

void cluster_queries_handle(void *user, json_t *query)
{
    struct cluster_queries *a = user;
    struct err e = {0};
    if (dispatch(a, query, &e) != ERR_OK)
        node_query_reject(a->node_query, query, e.msg);
}

void cluster_queries_finish(struct cluster_queries *a)
{
    ilist_for_each_safe (n, next, &a->jobs) {
        job_destroy(container_of(n, struct job, node));
    }
}
