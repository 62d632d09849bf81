/* The rows of a kind are its stored resources. Each row is read twice: for sorting and for output.
 * With "seconds", the response waits that long and covers only that interval. */
#include "control/admin/status/admin_stats.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/roles.h"
#include "control/admin/admin_nodes.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/admin_share.h"
#include "control/admin/module_labels.h"
#include "control/admin/resources/admin_stored.h"
#include "control/admin/resources/canary_reports.h"
#include "control/admin/status/admin_stats_files.h"
#include "control/admin/status/admin_stats_history.h"
#include "control/admin/status/admin_stats_merge.h"
#include "control/admin/status/admin_stats_row.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/io/timeout.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum {
    SECONDS_MAX = 60,
    WAITING_MAX = 16,
    WAITING_BYTES = 128 * 1024 * 1024, /* held by delayed responses; a single one may exceed it */
    CLUSTER_QUERIES_MAX = 2,           /* per account: each node works on only a few at once */
    LIMIT_DEFAULT = 1000,
};

static const struct kind {
    const char *name;
    const char *plural;
    enum model_kind model;
} kinds[NODE_SERIES_KIND_COUNT] = {
    [NODE_SERIES_SERVER] = {"server", "server", MODEL_KIND_COUNT},
    [NODE_SERIES_NAMESPACE] = {"namespace", "namespaces", MODEL_NAMESPACE},
    [NODE_SERIES_SERVICE] = {"service", "services", MODEL_SERVICE},
    [NODE_SERIES_ROUTE] = {"route", "routes", MODEL_ROUTE},
    [NODE_SERIES_MODULE] = {"module", "modules", MODEL_MODULE},
};

/* A delayed response. */
struct admin_stats {
    struct admin_request *rq;
    struct named_series *series;
    size_t bytes;
    struct timeout timeout;
};

struct row {
    struct model_ref ref; /* points into the store, or into file */
    json_t *file;         /* see admin_stats_files_find(); NULL: the row has only ref */
    double value;
};

/* The rows of one kind. */
struct list {
    const struct named_series *series;
    enum node_series_kind kind;
    admin_stats_value_fn value; /* NULL: sort by name */
    struct str ns;              /* namespace filter; "": all */
    json_t *files;              /* NULL: each stored module has a row */
    VEC_OF(struct row);
};

static struct named_series_name name_of(enum node_series_kind kind, const struct model_ref *ref)
{
    return (struct named_series_name){.kind = kind, .ns = ref->ns, .name = ref->name};
}

/* Returns the number of stored names that a row covers. */
static size_t name_count(const struct row *row)
{
    return row->file != NULL ? json_array_size(json_object_get(row->file, "names")) : 1;
}

static struct named_series_name name_at(const struct list *l, const struct row *row, size_t i)
{
    struct named_series_name name = name_of(l->kind, &row->ref);
    if (row->file != NULL)
        name.name = json_text_str(json_array_get(json_object_get(row->file, "names"), i));
    return name;
}

static bool add_row(void *user, struct str key, struct str value)
{
    struct list *l = user;
    struct row row = {.value = 0};
    (void)value;
    if (!model_key_parse(key, &row.ref) ||
        (l->kind == NODE_SERIES_NAMESPACE && l->ns.len > 0 && !str_eq(row.ref.name, l->ns)))
        return true;
    row.file = admin_stats_files_find(l->files, &row.ref);
    if (!str_eq(name_at(l, &row, 0).name, row.ref.name))
        return true;
    if (name_count(&row) > 1)
        row.ref.name = json_text_member(row.file, "moduleFile");
    if (l->value != NULL) {
        struct node_series_sums sums = {0};
        for (size_t i = 0; i < name_count(&row); i++) {
            const struct named_series_name name = name_at(l, &row, i);
            named_series_read(l->series, &name, &sums);
        }
        row.value = l->value(&sums);
    }
    vec_push(l, row);
    return true;
}

static int compare_names(struct str a, struct str b)
{
    const size_t n = a.len < b.len ? a.len : b.len;
    const int order = n > 0 ? memcmp(a.p, b.p, n) : 0;
    return order != 0 ? order : (a.len > b.len) - (a.len < b.len);
}

/* Sorts by descending value, then by name. */
static int compare(const void *a, const void *b)
{
    const struct row *x = a;
    const struct row *y = b;
    if (x->value < y->value || x->value > y->value)
        return x->value < y->value ? 1 : -1;
    const int order = compare_names(x->ref.ns, y->ref.ns);
    return order != 0 ? order : compare_names(x->ref.name, y->ref.name);
}

static bool is_cluster_wide(const struct admin_request *rq)
{
    return admin_request_param(rq, ADMIN_REQUEST_NODES).len > 0 && !admin_nodes_is_local(rq);
}

static bool is_merged(const struct admin_request *rq)
{
    return is_cluster_wide(rq) && rq->admin->options.cluster.query != NULL;
}

static const struct admin_stats_history *history_of(const struct admin_request *rq)
{
    return rq->stats == NULL && !is_merged(rq) ? rq->admin->history : NULL;
}

static int64_t last_use(const struct admin_request *rq, const struct named_series *s,
                        const struct named_series_name *name, const struct node_series_sums *sums)
{
    const struct admin_stats_history *history = history_of(rq);
    return history != NULL ? admin_stats_history_last_use(history, name, sums)
                           : named_series_last_use(s, name);
}

static void put_last_use(json_t *row, int64_t used)
{
    char time[NOW_RFC3339_SIZE];
    if (used > 0) {
        now_rfc3339(used, time);
        json_put(row, "lastUsedAt", json_string(time));
    }
}

/* Returns a row with its last use and the requested minutes. Delayed responses have neither. */
static json_t *row_of(const struct admin_request *rq, const struct named_series *s,
                      const struct named_series_name *name, const struct node_series_sums *sums)
{
    uint64_t minutes = 0;
    const struct admin_stats_history *history = history_of(rq);
    json_t *row = admin_stats_row(s, name, sums);
    put_last_use(row, last_use(rq, s, name, sums));
    if (history != NULL && str_to_u64(admin_request_param(rq, ADMIN_REQUEST_MINUTES),
                                      ADMIN_STATS_HISTORY_MINUTES, &minutes))
        json_put(row, "minutes", admin_stats_history_minutes(history, name, sums, minutes));
    return row;
}

/* Adds up the histograms, so that the quantiles are those of all the file's calls. */
static json_t *row_of_file(const struct admin_request *rq, const struct list *l,
                           const struct row *file)
{
    const struct named_series_name whole = name_of(l->kind, &file->ref);
    struct named_series *total = named_series_open_empty(rq->admin->options.node);
    for (size_t i = 0; i < name_count(file); i++) {
        const struct named_series_name name = name_at(l, file, i);
        struct node_series_sums all = {0};
        named_series_read(l->series, &name, &all);
        const int64_t used = last_use(rq, l->series, &name, &all);
        for (uint32_t f = 0; f < NAMED_SERIES_FUNCTIONS; f++) {
            struct node_series_sums part = {0};
            named_series_read_function(l->series, &name, f, &part);
            named_series_add(total, &whole, f, &part, used);
        }
    }
    struct node_series_sums sums = {0};
    named_series_read(total, &whole, &sums);
    json_t *row = admin_stats_row(total, &whole, &sums);
    put_last_use(row, named_series_last_use(total, &whole));
    (void)json_object_update(row, file->file);
    named_series_close(total);
    return row;
}

/* Adds a canary's reports to its row. */
static json_t *with_verdicts(json_t *row, const json_t *reports)
{
    json_t *own = json_array();
    for (size_t i = 0; i < json_array_size(reports); i++) {
        json_t *report = json_array_get(reports, i);
        if (canary_reports_is_of(report, json_text_member(row, "namespace"),
                                 json_text_member(row, "name")))
            json_push_shared(own, report);
    }
    if (json_array_size(own) > 0)
        json_put_shared(row, "verdicts", own);
    json_decref(own);
    return row;
}

static json_t *with_file(json_t *row, struct store_read *read, const struct model_ref *ref)
{
    struct module_labels labels = {.read = read};
    json_t *path =
        ref->kind == MODEL_MODULE ? module_labels_find(&labels, ref->ns, ref->name) : NULL;
    if (path != NULL)
        json_put_shared(row, "moduleFile", path);
    module_labels_finish(&labels);
    return row;
}

static json_t *reports_for(const struct admin_request *rq, struct store_read *read,
                           enum node_series_kind kind)
{
    return kind == NODE_SERIES_MODULE ? canary_reports_list(rq->admin->options.local, read) : NULL;
}

/* Adds the "(other)" row for resources without their own series, if it is not empty. */
static void add_other(json_t *array, const struct named_series *s, enum node_series_kind kind)
{
    const struct named_series_name name = {.kind = kind, .name = STR("(other)")};
    struct node_series_sums sums = {0};
    named_series_read_overflow(s, kind, &sums);
    if (node_histogram_count(sums.durations) > 0)
        json_push(array, admin_stats_row(s, &name, &sums));
}

/* Collects and sorts all rows of the kind that match the query. */
static void collect(struct list *l, struct store_read *read)
{
    const struct model_ref all = {.kind = kinds[l->kind].model, .ns = l->ns};
    if (all.ns.len > 0)
        stored_resource_each(read, &all, add_row, l);
    else
        stored_resource_each_of_kind(read, all.kind, add_row, l);
    if (l->n > 0)
        qsort(l->v, l->n, sizeof(*l->v), compare);
}

/* Returns the requested page of a kind, and sets *count to the total. The overview of all kinds has
 * one row for each file of a site. */
static json_t *list_kind(const struct admin_request *rq, const struct named_series *s,
                         struct store_read *read, enum node_series_kind kind,
                         const struct admin_request_page *page, size_t *count)
{
    struct list l = {.series = s,
                     .kind = kind,
                     .value = admin_stats_row_value(admin_request_param(rq, ADMIN_REQUEST_SORT)),
                     .ns = admin_request_scope(rq)};
    if (kind == NODE_SERIES_MODULE && rq->part_count == 0)
        l.files = admin_stats_files_read(read, l.ns);
    collect(&l, read);
    json_t *reports = reports_for(rq, read, kind);
    json_t *array = json_array();
    for (size_t i = page->offset; i < l.n && i - page->offset < page->limit; i++) {
        if (l.v[i].file != NULL) {
            json_push(array, row_of_file(rq, &l, &l.v[i]));
            continue;
        }
        const struct named_series_name name = name_of(kind, &l.v[i].ref);
        struct node_series_sums sums = {0};
        named_series_read(s, &name, &sums);
        json_t *row = with_file(row_of(rq, s, &name, &sums), read, &l.v[i].ref);
        json_push(array, with_verdicts(row, reports));
    }
    json_decref(reports);
    if (l.ns.len == 0 && page->offset + page->limit >= l.n)
        add_other(array, s, kind);
    *count = l.n;
    json_decref(l.files);
    vec_finish(&l);
    return array;
}

static json_t *server_row(const struct admin_request *rq, const struct named_series *s)
{
    struct node_series_sums sums = {0};
    named_series_read_overflow(s, NODE_SERIES_SERVER, &sums);
    json_t *row = row_of(rq, s, NULL, &sums);
    const struct admin_options *o = &rq->admin->options;
    if (o->add_stats != NULL && admin_request_scope(rq).len == 0)
        o->add_stats(o->user, row);
    return row;
}

static bool get_page(struct admin_request *rq, struct admin_request_page *page)
{
    struct store_read *read = admin_request_list_snapshot(rq, page);
    if (read == NULL)
        return false;
    store_read_close(read);
    if (admin_request_param(rq, ADMIN_REQUEST_LIMIT).len == 0)
        page->limit = LIMIT_DEFAULT;
    return true;
}

static void reply_all(struct admin_request *rq, const struct named_series *s,
                      struct store_read *read, const struct admin_request_page *page)
{
    const bool sees_server = roles_everywhere(rq->roles) >= ROLES_VIEWER;
    json_t *data =
        json_pack("{s:o*}", kinds[NODE_SERIES_SERVER].name, sees_server ? server_row(rq, s) : NULL);
    for (enum node_series_kind k = NODE_SERIES_NAMESPACE; k < NODE_SERIES_KIND_COUNT; k++) {
        size_t count = 0;
        json_t *list = list_kind(rq, s, read, k, page, &count);
        json_put(data, kinds[k].plural, list);
    }
    admin_response_data(rq, 200, data);
}

/* Responds with one resource's row, or 404. Its namespace may be in the path or the query. */
static void reply_one(struct admin_request *rq, const struct named_series *s,
                      struct store_read *read, enum node_series_kind kind)
{
    const bool is_in_path = rq->part_count > 1;
    struct model_ref ref = {.kind = kinds[kind].model,
                            .name = is_in_path ? rq->parts[rq->part_count - 1]
                                               : admin_request_name(rq)};
    if (kind != NODE_SERIES_NAMESPACE)
        ref.ns = rq->part_count > 2 ? rq->parts[1] : admin_request_ns(rq);
    if (kind != NODE_SERIES_NAMESPACE && ref.ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
    } else if (!stored_resource_exists(read, &ref)) {
        admin_stored_reply_not_found(rq, &ref);
    } else {
        const struct named_series_name name = name_of(kind, &ref);
        struct node_series_sums sums = {0};
        named_series_read(s, &name, &sums);
        json_t *reports = reports_for(rq, read, kind);
        json_t *row = with_file(row_of(rq, s, &name, &sums), read, &ref);
        admin_response_data(rq, 200, with_verdicts(row, reports));
        json_decref(reports);
    }
}

static enum node_series_kind kind_of(const struct admin_request *rq)
{
    enum node_series_kind k = NODE_SERIES_SERVER;
    while (k < NODE_SERIES_KIND_COUNT && !str_eq(rq->parts[0], str_of(kinds[k].name)) &&
           !str_eq(rq->parts[0], str_of(kinds[k].plural)))
        k++;
    return k;
}

bool admin_stats_is_scoped(const struct admin_request *rq)
{
    if (rq->part_count != 1)
        return rq->part_count == 0;
    const enum node_series_kind kind = kind_of(rq);
    return kind == NODE_SERIES_ROUTE || kind == NODE_SERIES_SERVICE || kind == NODE_SERIES_MODULE;
}

static void reply(struct admin_request *rq, const struct named_series *s)
{
    struct admin_request_page page;
    struct store_read *read = get_page(rq, &page) ? admin_request_snapshot(rq) : NULL;
    if (read == NULL)
        return;
    const enum node_series_kind kind = rq->part_count > 0 ? kind_of(rq) : NODE_SERIES_KIND_COUNT;
    size_t count = 0;
    if (kind == NODE_SERIES_KIND_COUNT) {
        reply_all(rq, s, read, &page);
    } else if (kind == NODE_SERIES_SERVER) {
        admin_response_data(rq, 200, server_row(rq, s));
    } else if (rq->part_count > 1 || admin_request_name(rq).len > 0) {
        reply_one(rq, s, read, kind);
    } else {
        json_t *list = list_kind(rq, s, read, kind, &page, &count);
        admin_response_list(rq, list, count);
    }
    store_read_close(read);
}

static void on_timeout(struct timeout *t)
{
    struct admin_stats *s = container_of(t, struct admin_stats, timeout);
    struct named_series *series = s->series;
    s->series = NULL; /* responding may free s */
    named_series_reindex(series);
    reply(s->rq, series);
    named_series_close(series);
}

static void cleanup(struct admin_request *rq)
{
    struct admin_stats *s = rq->stats;
    if (s == NULL)
        return;
    rq->stats = NULL;
    s->rq->admin->stats_waiting--;
    timeout_finish(&s->timeout);
    named_series_close(s->series);
    free(s);
}

static const struct admin_request_hooks hooks = {.on_reset = cleanup, .cleanup = cleanup};

/* Delays the response. The state ends with the request. */
static void wait_for(struct admin_request *rq, struct named_series *series, uint64_t seconds)
{
    struct admin_stats *s = mem_alloc(sizeof(*s));
    *s = (struct admin_stats){
        .rq = rq, .series = series, .bytes = named_series_baseline_size(series)};
    rq->stats = s;
    rq->hooks = &hooks;
    rq->admin->stats_waiting++;
    named_series_set_baseline(series);
    timeout_init(&s->timeout, rq->admin->options.loop, on_timeout);
    timeout_set(&s->timeout, seconds * MS_PER_S);
}

/* Each delayed response holds a copy of all series. The minimum weight limits their number to
 * WAITING_MAX. */
static size_t weight_of(size_t bytes)
{
    if (bytes > WAITING_BYTES)
        return WAITING_BYTES;
    return bytes > WAITING_BYTES / WAITING_MAX ? bytes : WAITING_BYTES / WAITING_MAX;
}

static size_t waiting_weight(const struct admin_request *rq)
{
    return rq->stats != NULL ? weight_of(rq->stats->bytes) : 0;
}

static bool may_wait(const struct admin_request *rq, const struct named_series *series)
{
    return admin_share_admits(rq, waiting_weight, weight_of(named_series_baseline_size(series)),
                              WAITING_BYTES);
}

/* Returns the number of path segments that address one resource of that kind. */
static size_t parts_of(enum node_series_kind kind)
{
    if (kind == NODE_SERIES_SERVER)
        return 1;
    return kind == NODE_SERIES_NAMESPACE ? 2 : 3;
}

/* Validates the path and query. Returns false after responding. */
static bool check(struct admin_request *rq, uint64_t *seconds)
{
    const struct str sort = admin_request_param(rq, ADMIN_REQUEST_SORT);
    const struct str text = admin_request_param(rq, ADMIN_REQUEST_SECONDS);
    const struct str minutes = admin_request_param(rq, ADMIN_REQUEST_MINUTES);
    const bool is_one = rq->part_count > 1 || admin_request_name(rq).len > 0 ||
                        (rq->part_count == 1 && kind_of(rq) == NODE_SERIES_SERVER);
    uint64_t n = 0;
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(NAME) |
                                            ADMIN_REQUEST_BIT(SORT) | ADMIN_REQUEST_BIT(SECONDS) |
                                            ADMIN_REQUEST_BIT(MINUTES) | ADMIN_REQUEST_BIT(LIMIT) |
                                            ADMIN_REQUEST_BIT(OFFSET) | ADMIN_REQUEST_BIT(NODES)))
        return false;
    if (rq->part_count > 0 && kind_of(rq) == NODE_SERIES_KIND_COUNT) {
        admin_response_error(
            rq, ADMIN_CODE_ENDPOINT_NOT_FOUND,
            "statistics exist for server, namespace, service, route and module, not for %.*s",
            STR_ARG(rq->parts[0]));
        return false;
    }
    if (rq->part_count > 0 && rq->part_count > parts_of(kind_of(rq))) {
        admin_response_error(rq, ADMIN_CODE_ENDPOINT_NOT_FOUND,
                             "unexpected path segment %.*s in the statistics of a %s",
                             STR_ARG(rq->parts[rq->part_count - 1]), kinds[kind_of(rq)].name);
        return false;
    }
    if (sort.len > 0 && !str_eq(sort, STR("name")) && admin_stats_row_value(sort) == NULL) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER, "sort must be one of %s",
                             admin_stats_row_sorts);
        return false;
    }
    if (minutes.len > 0 && (!str_to_u64(minutes, ADMIN_STATS_HISTORY_MINUTES, &n) || n == 0)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "minutes must be an integer from 1 to %d",
                             ADMIN_STATS_HISTORY_MINUTES);
        return false;
    }
    if (minutes.len > 0 && (!is_one || text.len > 0)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "minutes requires the server or a single resource, and cannot be "
                             "combined with seconds");
        return false;
    }
    if (text.len > 0 && (!str_to_u64(text, SECONDS_MAX, seconds) || *seconds == 0)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "seconds must be an integer from 1 to %d", SECONDS_MAX);
        return false;
    }
    return true;
}

static bool check_nodes(struct admin_request *rq)
{
    if (!admin_nodes_check_choice(rq))
        return false;
    if (!is_cluster_wide(rq) || admin_request_param(rq, ADMIN_REQUEST_MINUTES).len == 0)
        return true;
    admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                         "minutes cannot be combined with nodes; use /api/v1/traffic");
    return false;
}

static void on_node_responses(void *user, json_t *responses, const struct err *e)
{
    struct admin_request *rq = user;
    if (!admin_nodes_end_query(rq, e))
        return;
    struct named_series *series = named_series_open_empty(rq->admin->options.node);
    rq->warnings = json_array();
    json_each_member (node, response, responses) {
        const char *why = json_get_string(response, "error");
        if (!admin_nodes_is_chosen(rq, str_of(node)))
            continue;
        admin_stats_merge_read(series, json_object_get(response, "series"));
        if (why != NULL)
            json_push(rq->warnings, json_sprintf("node %s is omitted: %s", node, why));
    }
    const struct str chosen = admin_nodes_choice(rq);
    if (chosen.len > 0 && json_object_getn(responses, chosen.p, chosen.len) == NULL) {
        json_push(rq->warnings, json_sprintf("node %.*s is omitted: it is down", STR_ARG(chosen)));
    }
    reply(rq, series);
    named_series_close(series);
}

static size_t cluster_queries(const struct admin_request *rq)
{
    return rq->changing && is_cluster_wide(rq) ? 1 : 0;
}

static void query_all_nodes(struct admin_request *rq, uint64_t seconds)
{
    if (roles_everywhere(rq->roles) != ROLES_ADMIN &&
        admin_share_held(rq, cluster_queries) >= CLUSTER_QUERIES_MAX) {
        admin_response_error(
            rq, ADMIN_CODE_BUSY,
            "too many cluster-wide statistics requests: an account may have %d at once",
            CLUSTER_QUERIES_MAX);
        return;
    }
    const enum node_series_kind kind = rq->part_count > 0 ? kind_of(rq) : NODE_SERIES_KIND_COUNT;
    const struct str ns = rq->part_count > 2 ? rq->parts[1] : admin_request_scope(rq);
    json_t *query = json_pack("{s:s, s:i, s:o, s:i}", "for", "stats", "kind", (int)kind,
                              "namespace", json_text_string(ns), "seconds", (int)seconds);
    json_put_str(query, "only", admin_nodes_choice(rq));
    admin_nodes_query(rq, query, seconds * MS_PER_S, on_node_responses);
}

void admin_stats_get(struct admin_request *rq)
{
    uint64_t seconds = 0;
    struct admin_request_page page;
    if (!check(rq, &seconds) || !check_nodes(rq) || !get_page(rq, &page))
        return;
    if (is_merged(rq)) {
        query_all_nodes(rq, seconds);
        return;
    }
    struct named_series *series = named_series_open(rq->admin->options.node);
    if (series == NULL) {
        admin_response_error(rq, ADMIN_CODE_METRICS_DISABLED,
                             "statistics are disabled: metrics.series_max is 0");
    } else if (seconds > 0 && !may_wait(rq, series)) {
        admin_response_error(rq, ADMIN_CODE_BUSY,
                             "too many statistics requests with seconds: %u are already waiting",
                             (unsigned)rq->admin->stats_waiting);
        named_series_close(series);
    } else if (seconds > 0) {
        wait_for(rq, series, seconds);
    } else {
        reply(rq, series);
        named_series_close(series);
    }
}
