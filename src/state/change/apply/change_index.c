#include "state/change/apply/change_index.h"

#include <stdlib.h>

#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "state/commit/history.h"
#include "state/store/store.h"

enum { PRUNE_MIN = 16 };

/* Consecutive changes of one kind, namespace and collection. They are sorted, so runs are few. */
struct run {
    enum model_kind kind;
    char *ns;
    char *collection;
    size_t end; /* in names; it starts where the previous run ends */
};

struct summary {
    struct hmap_node node;
    char revision[STORE_U64_SIZE];
    uint64_t id_hash; /* a node that loads a snapshot may see another entry at the same revision */
    bool has_history;
    struct {
        VEC_OF(struct run);
    } runs;
    struct {
        VEC_OF(uint64_t);
    } names;
};

struct change_index {
    struct hmap summaries;
    size_t prune_at;
};

/* --- walking an entry --- */

struct walk {
    bool has_history;
    change_index_fn fn;
    /* Optional: gets the namespace of each item that is not passed to fn. */
    void (*skipped)(void *user, struct str ns);
    void *user;
};

static bool has_history(const struct change_index_source *s)
{
    return s->revision >= history_first(s->read);
}

static bool on_key(void *user, struct str key)
{
    const struct walk *w = user;
    struct change_index_change change = {.key = key};
    if (model_key_parse_all(key, &change.ref))
        w->fn(w->user, &change);
    return true;
}

static void on_item(const struct walk *w, const struct change_entry *item)
{
    struct change_index_change change = {
        .ref = {.ns = item->ns, .collection = item->collection, .name = item->name}, .item = item};
    if (model_kind_parse_all(item->resource, &change.ref.kind) &&
        (!w->has_history || change.ref.kind == MODEL_DOCUMENT))
        w->fn(w->user, &change);
    else if (w->skipped != NULL)
        w->skipped(w->user, item->ns);
}

static void walk(const struct change_index_source *s, struct walk w)
{
    struct str items = s->entry->items;
    struct change_entry item;
    w.has_history = has_history(s);
    if (w.has_history)
        history_each(s->read, s->revision, on_key, &w);
    if (!s->entry->has_items)
        on_item(&w, s->entry);
    while (change_entry_next(&items, &item)) {
        on_item(&w, &item);
        change_entry_finish(&item);
    }
}

void change_index_walk(const struct change_index_source *source, change_index_fn fn, void *user)
{
    walk(source, (struct walk){.fn = fn, .user = user});
}

/* --- summaries --- */

static struct run *run_for(struct summary *s, enum model_kind kind, struct str ns,
                           struct str collection)
{
    const struct run *last = s->runs.n > 0 ? &s->runs.v[s->runs.n - 1] : NULL;
    if (last == NULL || last->kind != kind || !str_eq(str_of(last->ns), ns) ||
        !str_eq(str_of(last->collection), collection)) {
        const struct run run = {kind, mem_dup(ns.p, ns.len), mem_dup(collection.p, collection.len),
                                s->names.n};
        vec_push(&s->runs, run);
    }
    return &s->runs.v[s->runs.n - 1];
}

static void add_change(void *user, const struct change_index_change *change)
{
    struct summary *s = user;
    const struct model_ref *ref = &change->ref;
    run_for(s, ref->kind, ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns, ref->collection)
        ->end++;
    vec_push(&s->names, str_hash(ref->name));
}

/* A run without names counts for change_index_touches() only. */
static void add_namespace(void *user, struct str ns)
{
    (void)run_for(user, MODEL_NAMESPACE, ns, STR(""));
}

static void drop(struct change_index *index, struct summary *s)
{
    hmap_remove(&index->summaries, &s->node);
    for (size_t i = 0; i < s->runs.n; i++) {
        free(s->runs.v[i].ns);
        free(s->runs.v[i].collection);
    }
    vec_finish(&s->runs);
    vec_finish(&s->names);
    free(s);
}

/* Drops the summaries of entries that the log no longer has. */
static void prune(struct change_index *index, struct store_read *read)
{
    struct hmap_node *n = hmap_first(&index->summaries);
    while (n != NULL) {
        struct summary *s = container_of(n, struct summary, node);
        struct str text = {0};
        n = hmap_next(&index->summaries, n);
        if (!store_get(read, STORE_LOG, s->node.key, &text))
            drop(index, s);
    }
    index->prune_at = index->summaries.count + index->summaries.count / 4 + PRUNE_MIN;
}

static const struct summary *summary_of(struct change_index *index,
                                        const struct change_index_source *source)
{
    struct summary wanted = {.id_hash = str_hash(source->entry->id),
                             .has_history = has_history(source)};
    assert(source->entry->has_items);
    store_u64_key(source->revision, wanted.revision);
    struct hmap_node *n =
        hmap_get(&index->summaries, (struct str){wanted.revision, sizeof(wanted.revision)});
    if (n != NULL) {
        struct summary *known = container_of(n, struct summary, node);
        if (known->id_hash == wanted.id_hash && known->has_history == wanted.has_history)
            return known;
        drop(index, known);
    }
    if (index->summaries.count >= index->prune_at)
        prune(index, source->read);
    struct summary *s = mem_alloc(sizeof(*s));
    *s = wanted;
    walk(source, (struct walk){.fn = add_change, .skipped = add_namespace, .user = s});
    if (store_read_error(source->read, NULL) != ERR_OK)
        s->id_hash = ~s->id_hash; /* it is incomplete, so no later lookup may match */
    if (s->names.n > 0) {
        s->names.v = mem_resize(s->names.v, s->names.n, sizeof(s->names.v[0]));
        s->names.cap = s->names.n;
    }
    hmap_add(&index->summaries, &s->node, (struct str){s->revision, sizeof(s->revision)});
    return s;
}

static bool has_name(const struct summary *s, size_t from, size_t to, struct str name)
{
    const uint64_t hash = str_hash(name);
    for (size_t i = from; i < to; i++) {
        if (name.len == 0 || s->names.v[i] == hash)
            return true;
    }
    return false;
}

bool change_index_matches(struct change_index *index, const struct change_index_source *source,
                          struct str name, change_index_filter_fn filter, void *user)
{
    const struct summary *s = summary_of(index, source);
    size_t from = 0;
    for (size_t i = 0; i < s->runs.n; i++) {
        const struct run *run = &s->runs.v[i];
        const struct str ns = str_of(run->ns);
        const struct model_ref ref = {
            .kind = run->kind, .ns = ns, .collection = str_of(run->collection), .name = ns};
        if (run->end > from && filter(user, &ref) && has_name(s, from, run->end, name))
            return true;
        from = run->end;
    }
    return false;
}

bool change_index_touches(struct change_index *index, const struct change_index_source *source,
                          struct str ns)
{
    const struct summary *s = summary_of(index, source);
    for (size_t i = 0; i < s->runs.n; i++) {
        if (str_eq(str_of(s->runs.v[i].ns), ns))
            return true;
    }
    return false;
}

struct change_index *change_index_create(void)
{
    return mem_alloc(sizeof(struct change_index));
}

void change_index_destroy(struct change_index *index)
{
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&index->summaries)) != NULL)
        drop(index, container_of(n, struct summary, node));
    hmap_finish(&index->summaries);
    free(index);
}
