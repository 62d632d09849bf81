#include "state/change/validate/change_view.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/declared_secrets.h"
#include "config/model/modules/builtin_modules.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/policies/policies.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_set.h"

/* A guard's identity, to avoid duplicates. */
struct seen {
    struct hmap_node node; /* by bytes: type, table, key */
    size_t index;          /* in guards */
    char bytes[];
};

struct guards {
    VEC_OF(struct engine_guard);
};

struct change_view {
    struct store_read *read;
    struct route_index *routes;
    uint64_t revision;
    struct change_part *parts;
    size_t n;
    bool default_namespace;
    const json_t *declared_secrets;
    struct hmap overlay; /* parts by key */
    struct hmap seen;
    struct guards guards;
};

/* Reads the stored state of the part's key. */
static void read_before(struct change_view *v, struct change_part *e)
{
    struct str value = {0};
    struct err error = {0};
    model_destroy(e->before);
    e->before = NULL;
    e->revision = 0;
    e->same = false;
    if (e->inherits_policies)
        policies_reset_to_omitted(e->resource);
    free(e->set);
    e->set = change_set_of(v->read, e->key, &e->set_revision);
    if (e->range || !store_get(v->read, e->table, e->key, &value))
        return;
    e->revision = store_value_revision(value);
    e->before = model_decode_stored(e->ref.kind, store_value_json(value), &error);
    if (e->before == NULL)
        log_warn("change", "cannot read the stored %s: %s", e->label.p, error.msg);
    if (e->inherits_policies)
        policies_inherit_omitted(e->resource, e->before);
    if (e->command == CHANGE_PUT) {
        model_inherit_omitted(e->resource, e->before);
        hidden_fields_inherit(e->resource, e->before);
    }
    if (e->before != NULL)
        e->same = e->command == CHANGE_PUT && model_equal(e->resource, e->before);
}

enum err_code change_view_create(struct store *store, struct route_index *routes,
                                 struct change_part *parts, size_t n, bool default_namespace,
                                 struct change_view **ret, struct err *e)
{
    struct store_read *read = NULL;
    enum err_code code = store_read_begin(store, &read, e);
    if (code != ERR_OK)
        return code;
    struct change_view *v = mem_alloc(sizeof(*v));
    v->read = read;
    v->routes = routes;
    v->parts = parts;
    v->n = n;
    v->default_namespace = default_namespace;
    hmap_init(&v->overlay);
    hmap_init(&v->seen);
    v->revision = store_revision(read);
    for (size_t i = 0; i < n; i++) {
        parts[i].is_duplicate = hmap_get(&v->overlay, parts[i].key) != NULL;
        if (!parts[i].is_duplicate)
            hmap_add(&v->overlay, &parts[i].node, parts[i].key);
        read_before(v, &parts[i]);
    }
    *ret = v;
    return ERR_OK;
}

uint64_t change_view_set_revision(const struct change_view *v, struct str set)
{
    return change_set_revision(v->read, set);
}

enum err_code change_view_end_snapshot(struct change_view *v, struct err *e)
{
    const enum err_code code = store_read_end(v->read, e);
    v->read = NULL;
    return code;
}

void change_view_destroy(struct change_view *v)
{
    if (v == NULL)
        return;
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&v->seen)) != NULL) {
        hmap_remove(&v->seen, n);
        free(container_of(n, struct seen, node));
    }
    hmap_finish(&v->seen);
    hmap_finish(&v->overlay);
    vec_finish(&v->guards);
    store_read_close(v->read);
    free(v);
}

static void add_guard(struct change_view *v, enum engine_guard_type type, enum store_table table,
                      struct str key, uint64_t revision)
{
    struct seen *s = mem_alloc(sizeof(*s) + 2 + key.len);
    s->bytes[0] = (char)type;
    s->bytes[1] = (char)table;
    memcpy(s->bytes + 2, key.p, key.len);
    struct str all = {s->bytes, 2 + key.len};
    struct hmap_node *known = hmap_get(&v->seen, all);
    if (known != NULL) { /* of two range guards, the older one is stricter */
        struct engine_guard *first = &v->guards.v[container_of(known, struct seen, node)->index];
        if (type == ENGINE_GUARD_RANGE && revision < first->revision)
            first->revision = revision;
        free(s);
        return;
    }
    s->index = v->guards.n;
    hmap_add(&v->seen, &s->node, all);
    struct engine_guard g = {
        .type = type, .table = table, .key = {s->bytes + 2, key.len}, .revision = revision};
    vec_push(&v->guards, g);
}

static const struct change_part *overlay_get(const struct change_view *v, struct str key)
{
    struct hmap_node *n = hmap_get(&v->overlay, key);
    return n != NULL ? container_of(n, struct change_part, node) : NULL;
}

const struct change_part *change_view_entry(const struct change_view *v,
                                            const struct model_ref *ref)
{
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    const struct change_part *e = model_key(&key, ref) ? overlay_get(v, buf_str(&key)) : NULL;
    buf_finish(&key);
    return e;
}

bool change_view_get(struct change_view *v, const struct model_ref *ref,
                     const struct change_part **part, struct str *value)
{
    struct buf key;
    enum store_table table = stored_resource_table(ref->kind);
    bool found = false;
    *part = NULL;
    *value = (struct str){.p = NULL};
    buf_init(&key, STORE_KEY_MAX);
    if (ref->name.len > 0 && model_key(&key, ref)) {
        const struct change_part *e = overlay_get(v, buf_str(&key));
        if (e == NULL) {
            found = store_get(v->read, table, buf_str(&key), value);
            add_guard(v, ENGINE_GUARD_REVISION, table, buf_str(&key),
                      found ? store_value_revision(*value) : 0);
        } else if (e->command == CHANGE_PUT) {
            *part = e;
            found = true;
            if (e->same) /* it is not written, so it must stay unchanged */
                add_guard(v, ENGINE_GUARD_REVISION, table, buf_str(&key), e->revision);
        }
    }
    buf_finish(&key);
    return found;
}

bool change_view_exists(struct change_view *v, const struct model_ref *ref)
{
    const struct change_part *part = NULL;
    struct str value = {0};
    if (ref->kind == MODEL_NAMESPACE && v->default_namespace && str_eq(ref->name, STR("default")))
        return true;
    return change_view_get(v, ref, &part, &value);
}

const struct model_resource *change_view_find(struct change_view *v, const struct model_ref *ref,
                                              struct model_resource **stored)
{
    const struct change_part *part = NULL;
    struct str value = {0};
    struct err e;
    *stored = NULL;
    if (!change_view_get(v, ref, &part, &value))
        return ref->kind == MODEL_MODULE ? builtin_modules_resource(ref->name) : NULL;
    if (part != NULL)
        return part->resource;
    *stored = value.len > 0 ? model_decode_stored(ref->kind, store_value_json(value), &e) : NULL;
    return *stored;
}

struct walk {
    struct change_view *view;
    bool documents;
    bool stopped;
    change_view_fn fn;
    void *user;
};

/* Returns true if the request deletes all documents of key's collection. */
static bool range_deleted(const struct change_view *v, struct str key)
{
    const size_t end = str_after_last(key, '\0');
    const struct change_part *e = overlay_get(v, str_slice(key, 0, end));
    return e != NULL && e->range;
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct walk *w = user;
    if (overlay_get(w->view, key) != NULL || (w->documents && range_deleted(w->view, key)))
        return true;
    struct change_view_item item = {.key = key, .value = value};
    w->stopped = !w->fn(w->user, &item);
    return !w->stopped;
}

/* Builds "kind\0ns\0" or "document\0ns\0collection\0". */
static bool scope_prefix(const struct model_ref *scope, struct buf *out)
{
    if (scope->kind == MODEL_DOCUMENT && scope->collection.len == 0)
        return buf_addf(out, "document%c%.*s%c", '\0', STR_ARG(scope->ns), '\0');
    struct model_ref prefix = *scope;
    prefix.name = STR("");
    return model_key(out, &prefix);
}

/* Visits the resources under prefix that the request puts. */
static void each_part(struct walk *w, enum store_table table, struct str prefix)
{
    for (size_t i = 0; i < w->view->n && !w->stopped; i++) {
        const struct change_part *e = &w->view->parts[i];
        if (e->is_duplicate || e->command != CHANGE_PUT || e->table != table ||
            !str_starts(e->key, prefix))
            continue;
        struct change_view_item item = {.part = e, .key = e->key};
        w->stopped = !w->fn(w->user, &item);
    }
}

void change_view_each(struct change_view *v, const struct model_ref *scope, change_view_fn fn,
                      void *user)
{
    struct buf prefix;
    bool documents = scope->kind == MODEL_DOCUMENT;
    enum store_table table = documents ? STORE_DOCUMENTS : STORE_RESOURCES;
    struct walk w = {.view = v, .documents = documents, .fn = fn, .user = user};
    buf_init(&prefix, STORE_KEY_MAX);
    if (scope_prefix(scope, &prefix)) {
        add_guard(v, ENGINE_GUARD_RANGE, table, buf_str(&prefix), v->revision);
        store_each(v->read, table, buf_str(&prefix), STR(""), on_stored, &w);
        each_part(&w, table, buf_str(&prefix));
    }
    buf_finish(&prefix);
}

void change_view_each_route(struct change_view *v, struct str ns,
                            const struct route_index_terms *terms, change_view_fn fn, void *user)
{
    struct buf prefix;
    struct walk w = {.view = v, .fn = fn, .user = user};
    buf_init(&prefix, STORE_KEY_MAX);
    if (scope_prefix(&(struct model_ref){.kind = MODEL_ROUTE, .ns = ns}, &prefix)) {
        struct route_index_keys keys;
        const uint64_t indexed = route_index_find(v->routes, v->read, ns, terms, &keys);
        change_view_guard_range(v, buf_str(&prefix), indexed < v->revision ? indexed : v->revision);
        for (size_t i = 0; i < keys.n && !w.stopped; i++) {
            struct str value = {0};
            if (store_get(v->read, STORE_RESOURCES, keys.v[i], &value))
                (void)on_stored(&w, keys.v[i], value);
        }
        vec_finish(&keys);
        each_part(&w, STORE_RESOURCES, buf_str(&prefix));
    }
    buf_finish(&prefix);
}

struct store_read *change_view_read(const struct change_view *v)
{
    return v->read;
}

void change_view_guard_range(struct change_view *v, struct str prefix, uint64_t revision)
{
    add_guard(v, ENGINE_GUARD_RANGE, STORE_RESOURCES, prefix, revision);
}

const struct engine_guard *change_view_guards(const struct change_view *v, size_t *count)
{
    *count = v->guards.n;
    return v->guards.v;
}

void change_view_declare(struct change_view *v, const json_t *secrets)
{
    v->declared_secrets = secrets;
}

bool change_view_awaits(struct change_view *v, const struct model_ref *ref)
{
    return declared_secrets_has(v->declared_secrets, ref) && !change_view_exists(v, ref);
}
