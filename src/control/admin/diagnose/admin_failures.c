/* All matching entries are listed by time first. Only the newest are then read again and encoded. */
#include "control/admin/diagnose/admin_failures.h"

#include <stdlib.h>

#include "control/admin/admin_response.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/source_objects.h"
#include "control/admin/module_labels.h"
#include "control/module_logs/journal_filter.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"
#include "core/codec/http/status_filter.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_segment.h"
#include "state/store/store.h"

uint64_t admin_failures_key(const struct node_segment *node, struct str ns, struct str route)
{
    if (route.len > 0)
        return node_segment_series_key(node, NODE_SERIES_ROUTE, 0, ns, route);
    return ns.len > 0 ? node_segment_series_key(node, NODE_SERIES_NAMESPACE, 0, STR(""), ns)
                      : NODE_FAILURES_NO_NAMESPACE;
}

static void set_text(json_t *o, const char *name, struct str text)
{
    if (text.len > 0)
        json_put_str(o, name, text);
}

json_t *admin_failures_encode(const struct node_failures_entry *e, struct str ns, struct str route)
{
    char time[NOW_RFC3339_SIZE];
    char first[NOW_RFC3339_SIZE];
    now_rfc3339(e->time_ms, time);
    now_rfc3339(e->first_ms, first);
    json_t *o = json_pack("{s:s, s:s, s:I, s:i, s:f}", "time", time, "firstTime", first, "count",
                          (json_int_t)e->count, "status", (int)e->status, "durationMs",
                          (double)e->duration_us / US_PER_MS);
    set_text(o, "namespace", ns);
    set_text(o, "route", route);
    set_text(o, "caller", e->caller);
#define X(member, max, is_identifying) set_text(o, #member, e->member);
    NODE_FAILURES_STRINGS(X)
#undef X
    return o;
}

static bool is_of_caller(struct str filter, struct str caller)
{
    return filter.len == 0 || str_eq(utf8_cut(filter, NODE_FAILURES_CALLER_MAX), caller);
}

/* --- the called side --- */

struct candidate {
    int64_t time_ms;
    uint64_t key;
    size_t index;
    struct str ns; /* both point into the store */
    struct str route;
};

struct search {
    struct node_segment *node;
    struct str route;
    struct str status;
    struct str request;
    struct str caller;
    int64_t since_ms;
    VEC_OF(struct candidate);
};

static bool read_match(const struct search *s, const struct candidate *c, char *text,
                       struct node_failures_entry *e)
{
    return node_failures_read(node_segment_failures(s->node), c->key, c->index, text, e) &&
           e->time_ms >= s->since_ms && status_filter_matches(s->status, e->status) &&
           (s->request.len == 0 || str_eq(s->request, e->request)) &&
           is_of_caller(s->caller, e->caller);
}

static void add_candidates(struct search *s, struct str ns, struct str route)
{
    struct candidate c = {.key = admin_failures_key(s->node, ns, route), .ns = ns, .route = route};
    if (!node_failures_has(node_segment_failures(s->node), c.key))
        return;
    for (; c.index < NODE_FAILURES_PER_KEY; c.index++) {
        char text[NODE_FAILURES_TEXT_MAX];
        struct node_failures_entry e;
        if (read_match(s, &c, text, &e)) {
            c.time_ms = e.time_ms;
            vec_push(s, c);
        }
    }
}

static void on_resource(void *user, const struct model_ref *ref, struct str value)
{
    struct search *s = user;
    (void)value;
    if (ref->kind == MODEL_NAMESPACE)
        add_candidates(s, ref->name, STR(""));
    else if (s->route.len == 0 || str_eq(s->route, ref->name))
        add_candidates(s, ref->ns, ref->name);
}

static int compare_candidates(const void *a, const void *b)
{
    const struct candidate *x = a;
    const struct candidate *y = b;
    return (x->time_ms < y->time_ms) - (x->time_ms > y->time_ms);
}

static json_t *encode_newest(struct search *s, size_t limit)
{
    json_t *items = json_array();
    if (s->n > 0)
        qsort(s->v, s->n, sizeof(*s->v), compare_candidates);
    for (size_t i = 0; i < s->n && i < limit; i++) {
        char text[NODE_FAILURES_TEXT_MAX];
        struct node_failures_entry e;
        if (read_match(s, &s->v[i], text, &e))
            json_push(items, admin_failures_encode(&e, s->v[i].ns, s->v[i].route));
    }
    return items;
}

json_t *admin_failures_find(const struct admin_node_env *env, const json_t *args, struct err *e)
{
    struct store_read *read = NULL;
    struct search s = {.node = env->node,
                       .route = json_text_member(args, "route"),
                       .status = json_text_member(args, "status"),
                       .request = json_text_member(args, "request"),
                       .caller = json_text_member(args, "caller"),
                       .since_ms = json_get_int(args, "since")};
    if (store_read_begin(env->store, &read, e) != ERR_OK)
        return NULL;
    if (!json_get_bool(args, "unmatched"))
        node_gather_each(read, args, MODEL_ROUTE, on_resource, &s);
    if (s.route.len == 0)
        node_gather_each(read, args, MODEL_NAMESPACE, on_resource, &s);
    if (s.route.len == 0 && node_gather_covers(args, STR("")))
        add_candidates(&s, STR(""), STR(""));
    json_t *items = encode_newest(&s, (size_t)json_get_int(args, "limit"));
    vec_finish(&s);
    if (store_read_end(read, e) != ERR_OK) {
        json_decref(items);
        return NULL;
    }
    return json_pack("{s:o}", "items", items);
}

/* --- the calling side --- */

static int newest_first(const json_t *a, const json_t *b)
{
    return str_cmp(json_text_member(b, "time"), json_text_member(a, "time"));
}

static void reply(struct admin_request *rq, const struct admin_node_call_result *others)
{
    struct admin_request_page page;
    if (!admin_request_page(rq, &page))
        return;
    json_t *items = node_gather_items(rq, others);
    /* UNTIL 0.4: a node of the last release ignores that filter. */
    const struct str caller = admin_request_param(rq, ADMIN_REQUEST_CALLER);
    for (size_t i = json_array_size(items); i-- > 0;) {
        if (!is_of_caller(caller, json_text_member(json_array_get(items, i), "caller")))
            (void)json_array_remove(items, i);
    }
    node_gather_sort(items, newest_first);
    while (json_array_size(items) > page.limit)
        (void)json_array_remove(items, json_array_size(items) - 1);
    source_objects_add(rq->admin->options.store, items);
    module_labels_add_all(rq->admin->options.store, items);
    node_gather_reply(rq, 200, items, json_array_size(items), others);
}

/* Returns false after responding. */
static bool read_filter(struct admin_request *rq, struct journal_filter *times, bool *is_unmatched)
{
    const struct str status = admin_request_param(rq, ADMIN_REQUEST_STATUS);
    const struct str since = admin_request_param(rq, ADMIN_REQUEST_SINCE);
    struct err e = {0};
    if (!admin_request_flag(rq, ADMIN_REQUEST_UNMATCHED, is_unmatched))
        return false;
    if (status.len > 0 && !status_filter_is_valid(status)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "status must be " STATUS_FILTER_SYNTAX);
    } else if (since.len > 0 && journal_filter_since(times, since, &e) != ERR_OK) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "since %s", e.msg);
    } else if (*is_unmatched && admin_request_param(rq, ADMIN_REQUEST_ROUTE).len > 0) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "unmatched cannot be combined with route");
    } else {
        return true;
    }
    return false;
}

void admin_failures_list(struct admin_request *rq)
{
    struct admin_request_page page;
    struct journal_filter times = {0};
    bool is_unmatched = false;
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(ROUTE) |
                                            ADMIN_REQUEST_BIT(UNMATCHED) |
                                            ADMIN_REQUEST_BIT(STATUS) | ADMIN_REQUEST_BIT(REQUEST) |
                                            ADMIN_REQUEST_BIT(SINCE) | ADMIN_REQUEST_BIT(LIMIT) |
                                            ADMIN_REQUEST_BIT(CALLER) | ADMIN_REQUEST_BIT(NODES)) ||
        !admin_request_page(rq, &page) || !read_filter(rq, &times, &is_unmatched))
        return;
    json_t *args = node_gather_args(rq);
    set_text(args, "route", admin_request_param(rq, ADMIN_REQUEST_ROUTE));
    set_text(args, "status", admin_request_param(rq, ADMIN_REQUEST_STATUS));
    set_text(args, "request", admin_request_param(rq, ADMIN_REQUEST_REQUEST));
    set_text(args, "caller", admin_request_param(rq, ADMIN_REQUEST_CALLER));
    (void)json_object_update_new(args, json_pack("{s:b, s:I, s:I}", "unmatched", (int)is_unmatched,
                                                 "since", (json_int_t)times.since_ms, "limit",
                                                 (json_int_t)page.limit));
    const struct admin_node_call_spec spec = {
        .name = "failures", .args = args, .is_optional = true};
    node_gather_start(rq, &spec, node_gather_run(rq, admin_failures_find, args), reply);
}
