/* A row is [kind, function, namespace, name, active, counts, durations, last use]. Counts and
 * durations are sparse: [index, number, ...] for the non-zero entries. */
#include "control/admin/status/admin_stats_merge.h"

#include "config/model/model.h"
#include "control/admin/status/admin_stats_history.h"
#include "core/codec/json/json_access.h"
#include "state/store/store.h"

enum { KIND, FUNCTION, NS, NAME, ACTIVE, COUNTS, DURATIONS, USED_MS };

struct writer {
    const struct named_series *series;
    const struct admin_stats_history *history;
    enum node_series_kind kind;
    struct str ns;
    json_t *rows;
};

json_t *admin_stats_merge_write_numbers(const uint64_t *v, size_t n)
{
    json_t *pairs = json_array();
    for (size_t i = 0; i < n; i++) {
        if (v[i] == 0)
            continue;
        json_push(pairs, json_integer((json_int_t)i));
        json_push(pairs, json_integer((json_int_t)v[i]));
    }
    return pairs;
}

static int64_t last_use(const struct writer *w, const struct named_series_name *name,
                        const struct node_series_sums *sums)
{
    struct node_series_sums whole = {0}; /* a module's row has only one function */
    if (w->history == NULL)
        return 0;
    if (name->kind == NODE_SERIES_SERVER)
        return admin_stats_history_last_use(w->history, NULL, sums);
    named_series_read(w->series, name, &whole);
    return admin_stats_history_last_use(w->history, name, &whole);
}

static void write_row(const struct writer *w, const struct named_series_name *name,
                      uint32_t function, const struct node_series_sums *sums)
{
    if (sums->active == 0 && node_histogram_count(sums->durations) == 0)
        return;
    json_t *row = json_pack(
        "[i, i, o, o, I, o, o, I]", (int)name->kind, (int)function, json_text_string(name->ns),
        json_text_string(name->name), (json_int_t)sums->active,
        admin_stats_merge_write_numbers(sums->counts, NODE_SERIES_COUNTER_COUNT),
        admin_stats_merge_write_numbers(sums->durations, NODE_HISTOGRAM_BUCKETS),
        (json_int_t)last_use(w, name, sums));
    json_push(w->rows, row);
}

static bool write_resource(void *user, struct str key, struct str value)
{
    const struct writer *w = user;
    struct model_ref ref;
    (void)value;
    if (!model_key_parse(key, &ref) || (w->ns.len > 0 && ref.ns.len > 0 && !str_eq(ref.ns, w->ns)))
        return true;
    const struct named_series_name name = {.kind = w->kind, .ns = ref.ns, .name = ref.name};
    for (uint32_t f = 0; f < (w->kind == NODE_SERIES_MODULE ? NAMED_SERIES_FUNCTIONS : 1); f++) {
        struct node_series_sums sums = {0};
        named_series_read_function(w->series, &name, f, &sums);
        write_row(w, &name, f, &sums);
    }
    return true;
}

json_t *admin_stats_merge_write(const struct named_series *s,
                                const struct admin_stats_history *history, struct store_read *read,
                                enum node_series_kind kind, struct str ns)
{
    const struct str prefixes[NODE_SERIES_KIND_COUNT] = {[NODE_SERIES_NAMESPACE] =
                                                             STR("namespace\0"),
                                                         [NODE_SERIES_SERVICE] = STR("service\0"),
                                                         [NODE_SERIES_ROUTE] = STR("route\0"),
                                                         [NODE_SERIES_MODULE] = STR("module\0")};
    struct writer w = {.series = s, .history = history, .ns = ns, .rows = json_array()};
    for (w.kind = NODE_SERIES_SERVER; w.kind < NODE_SERIES_KIND_COUNT; w.kind++) {
        struct node_series_sums other = {0};
        if (kind != w.kind && kind != NODE_SERIES_KIND_COUNT)
            continue;
        named_series_read_overflow(s, w.kind, &other);
        write_row(&w, &(struct named_series_name){.kind = w.kind}, 0, &other);
        if (w.kind != NODE_SERIES_SERVER)
            store_each(read, STORE_RESOURCES, prefixes[w.kind], STR(""), write_resource, &w);
    }
    return w.rows;
}

static uint64_t number_at(const json_t *array, size_t i)
{
    return (uint64_t)json_integer_value(json_array_get(array, i));
}

/* Ignores unknown indexes: a newer version may have more counters. */
void admin_stats_merge_read_numbers(const json_t *pairs, uint64_t *v, size_t n)
{
    for (size_t i = 0; i < json_array_size(pairs); i += 2) {
        const uint64_t index = number_at(pairs, i);
        if (index < n)
            v[index] = number_at(pairs, i + 1);
    }
}

void admin_stats_merge_read(struct named_series *s, const json_t *rows)
{
    json_each (row, rows) {
        const uint64_t kind = number_at(row, KIND);
        const uint64_t function = number_at(row, FUNCTION);
        if (kind >= NODE_SERIES_KIND_COUNT || function >= NAMED_SERIES_FUNCTIONS)
            continue;
        const struct named_series_name name = {.kind = (enum node_series_kind)kind,
                                               .ns = json_text_str(json_array_get(row, NS)),
                                               .name = json_text_str(json_array_get(row, NAME))};
        struct node_series_sums sums = {.active = number_at(row, ACTIVE)};
        admin_stats_merge_read_numbers(json_array_get(row, COUNTS), sums.counts,
                                       NODE_SERIES_COUNTER_COUNT);
        admin_stats_merge_read_numbers(json_array_get(row, DURATIONS), sums.durations,
                                       NODE_HISTOGRAM_BUCKETS);
        named_series_add(s, &name, (uint32_t)function, &sums,
                         json_integer_value(json_array_get(row, USED_MS)));
    }
}
