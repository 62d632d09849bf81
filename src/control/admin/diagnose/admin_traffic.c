#include "control/admin/diagnose/admin_traffic.h"

#include <stdlib.h>
#include <string.h>

#include "control/admin/admin_authz.h"
#include "control/admin/admin_nodes.h"
#include "control/admin/admin_response.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/resources/admin_stored.h"
#include "control/admin/status/admin_stats_merge.h"
#include "control/admin/status/admin_stats_row.h"
#include "control/telemetry/traffic_history.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_history.h"
#include "core/shm/node_segment.h"
#include "state/change/apply/change_history.h"

enum {
    HOUR_MINUTES = MS_PER_HOUR / MS_PER_MINUTE,
    DAY_MINUTES = MS_PER_DAY / MS_PER_MINUTE,
    CHANGES_MAX = 500,
};

#define DISABLED "statistics are disabled: metrics.series_max is 0"

/* The periods that a query covers. */
struct window {
    enum node_history_tier tier;
    int64_t step_ms;
    int64_t first;
    int64_t count;
};

static struct window window_of(const json_t *args)
{
    const int64_t given = json_get_int(args, "minutes");
    const int64_t minutes = given > 0 && given < DAY_MINUTES ? given : DAY_MINUTES;
    struct window w = {.tier = minutes > HOUR_MINUTES ? NODE_HISTORY_DAY : NODE_HISTORY_HOUR};
    w.step_ms = node_history_step_ms(w.tier);
    w.count = (minutes * MS_PER_MINUTE + w.step_ms - 1) / w.step_ms;
    w.first = json_get_int(args, "now") / w.step_ms - w.count + 1;
    return w;
}

/* --- the called side --- */

struct keys {
    const struct node_segment *node;
    VEC_OF(uint64_t);
};

static void on_namespace(void *user, const struct model_ref *ref, struct str value)
{
    struct keys *k = user;
    (void)value;
    vec_push(k, node_segment_series_key(k->node, NODE_SERIES_NAMESPACE, 0, STR(""), ref->name));
}

static void select_series(struct keys *k, struct store_read *read, const json_t *args)
{
    const struct str name = json_text_member(args, "name");
    const bool is_route = str_eq(json_text_member(args, "resource"), STR("route"));
    if (name.len > 0) {
        vec_push(k, node_segment_series_key(k->node,
                                            is_route ? NODE_SERIES_ROUTE : NODE_SERIES_SERVICE, 0,
                                            json_text_member(args, "namespace"), name));
    } else if (node_gather_covers(args, STR(""))) {
        vec_push(k, NAMED_SERIES_SERVER_KEY);
    } else {
        node_gather_each(read, args, MODEL_NAMESPACE, on_namespace, k);
    }
    if (k->n > 0)
        qsort(k->v, k->n, sizeof(*k->v), node_history_compare_keys);
}

json_t *admin_traffic_find(const struct admin_node_env *env, const json_t *args, struct err *e)
{
    const struct window w = window_of(args);
    struct keys k = {.node = env->node};
    struct store_read *read = NULL;
    if (!traffic_history_sample(env->node)) {
        (void)err_set(e, ERR_NOT_FOUND, DISABLED);
        return NULL;
    }
    if (store_read_begin(env->store, &read, e) != ERR_OK)
        return NULL;
    select_series(&k, read, args);
    if (store_read_end(read, e) != ERR_OK) {
        vec_finish(&k);
        return NULL;
    }
    /* A restart has lost the earlier requests of its period. */
    const int64_t started = node_series_began_ms(node_segment_series(env->node)) / w.step_ms;
    json_t *periods = json_array();
    for (int64_t i = 0; i < w.count; i++) {
        struct node_history_counts c;
        json_t *period = json_null();
        if (node_history_read(node_segment_history(env->node), w.tier, w.first + i, k.v, k.n, &c)) {
            period = json_pack("[b, o]", (int)(c.is_partial || w.first + i == started),
                               admin_stats_merge_write_numbers(c.values, NODE_HISTORY_VALUES));
        }
        json_push(periods, period);
    }
    vec_finish(&k);
    return json_pack("{s:o}", "periods", periods);
}

/* --- the calling side --- */

static json_t *encode_counts(const struct node_history_counts *c)
{
    struct node_series_sums sums = {0};
    memcpy(sums.counts, c->values, NODE_HISTORY_COUNTERS * sizeof(*c->values));
    memcpy(sums.durations, c->values + NODE_HISTORY_COUNTERS, sizeof(sums.durations));
    return admin_stats_row_brief(&sums);
}

/* Sums a period over the nodes' results, and adds it to total. */
static json_t *encode_point(const json_t *results, const struct window *w, int64_t index,
                            struct node_history_counts *total)
{
    char time[NOW_RFC3339_SIZE];
    struct node_history_counts sum = {0};
    bool is_known = false;
    json_each (result, results) {
        const json_t *period = json_array_get(json_object_get(result, "periods"), (size_t)index);
        struct node_history_counts c = {.is_partial = !json_is_false(json_array_get(period, 0))};
        admin_stats_merge_read_numbers(json_array_get(period, 1), c.values, NODE_HISTORY_VALUES);
        node_history_sum(&sum, &c);
        is_known = is_known || json_is_array(period);
    }
    node_history_sum(total, &sum);
    now_rfc3339((w->first + index) * w->step_ms, time);
    json_t *point = json_pack("{s:s}", "time", time);
    if (is_known)
        (void)json_object_update_new(point, encode_counts(&sum));
    if (is_known && sum.is_partial)
        json_put_bool(point, "partial", true);
    return point;
}

/* Returns a new array with the results of the chosen nodes. Only those stay in others->missing. */
static json_t *chosen_results(const struct admin_request *rq,
                              const struct admin_node_call_result *others)
{
    json_t *results = json_array();
    if (others->self == NULL || admin_nodes_is_chosen(rq, str_of(others->self)))
        json_push_shared(results, rq->local_result);
    json_each_member (node, result, others->results) {
        if (admin_nodes_is_chosen(rq, str_of(node)))
            json_push_shared(results, result);
    }
    for (size_t i = json_array_size(others->missing); i-- > 0;) {
        if (!admin_nodes_is_chosen(rq,
                                   json_text_member(json_array_get(others->missing, i), "node")))
            (void)json_array_remove(others->missing, i);
    }
    return results;
}

static void reply(struct admin_request *rq, const struct admin_node_call_result *others)
{
    const json_t *args = json_object_get(rq->local_result, "args");
    const struct window w = window_of(args);
    const struct change_history_filter filter = {.ns = json_text_member(args, "namespace"),
                                                 .roles = rq->roles,
                                                 .limit = CHANGES_MAX,
                                                 .index = rq->admin->log_index};
    struct node_history_counts total = {0};
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    json_t *changes = change_history_marks(read, &filter, w.first * w.step_ms);
    store_read_close(read);
    json_t *results = chosen_results(rq, others);
    json_t *points = json_array();
    for (int64_t i = 0; i < w.count; i++)
        json_push(points, encode_point(results, &w, i, &total));
    json_decref(results);
    node_gather_reply(rq, 200,
                      json_pack("{s:i, s:o, s:o, s:o}", "stepSeconds", (int)(w.step_ms / MS_PER_S),
                                "total", encode_counts(&total), "points", points, "changes",
                                changes),
                      0, others);
}

/* Reads and authorizes the namespace or resource. Returns false after responding. */
static bool read_subject(struct admin_request *rq, struct model_ref *ref)
{
    const struct str kind = admin_request_param(rq, ADMIN_REQUEST_RESOURCE);
    *ref = (struct model_ref){.kind = str_eq(kind, STR("service")) ? MODEL_SERVICE : MODEL_ROUTE,
                              .ns = admin_request_scope(rq),
                              .name = admin_request_name(rq)};
    if (kind.len == 0 && ref->name.len == 0)
        return ref->ns.len == 0 || admin_authz_check(rq, ref, ROLES_READ);
    if (ref->name.len == 0 || !str_eq(kind, str_of(model_kind_name(ref->kind)))) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "give both resource (route or service) and name, or neither");
        return false;
    }
    ref->ns = admin_request_ns(rq);
    return admin_authz_check(rq, ref, ROLES_READ) && admin_stored_require(rq, ref);
}

void admin_traffic_get(struct admin_request *rq)
{
    const struct str text = admin_request_param(rq, ADMIN_REQUEST_MINUTES);
    struct node_segment *node = rq->admin->options.node;
    uint64_t minutes = HOUR_MINUTES;
    struct model_ref ref;
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(RESOURCE) |
                                            ADMIN_REQUEST_BIT(NAME) | ADMIN_REQUEST_BIT(MINUTES) |
                                            ADMIN_REQUEST_BIT(NODES)) ||
        !read_subject(rq, &ref) || !admin_nodes_check_choice(rq))
        return;
    if (text.len > 0 && (!str_to_u64(text, DAY_MINUTES, &minutes) || minutes == 0)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "minutes must be an integer from 1 to %d", DAY_MINUTES);
        return;
    }
    if (node == NULL || !node_series_enabled(node_segment_series(node))) {
        admin_response_error(rq, ADMIN_CODE_METRICS_DISABLED, DISABLED);
        return;
    }
    json_t *args = json_pack("{s:o, s:O*, s:s, s:o, s:i, s:I}", "namespace",
                             json_text_string(ref.ns), "roles", rq->roles, "resource",
                             model_kind_name(ref.kind), "name", json_text_string(ref.name),
                             "minutes", (int)minutes, "now", (json_int_t)now_wall_ms());
    json_t *local = node_gather_run(rq, admin_traffic_find, args);
    if (local == NULL) {
        json_decref(args);
        return;
    }
    json_put(local, "args", args);
    rq->local_result = local;
    if (admin_nodes_is_local(rq)) {
        reply(rq, &(struct admin_node_call_result){0});
        return;
    }
    const struct admin_node_call_spec spec = {.name = "traffic",
                                              .args = json_incref(args),
                                              .is_optional = true,
                                              .only = admin_nodes_choice(rq)};
    admin_node_call_for(rq, &spec, reply);
}
