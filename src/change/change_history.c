/* What resources were comes from the history that the engine keeps (cluster/history.h). Documents, and changes of versions without it,
 * have what the log says.
 */
#include "change/change_history.h"

#include "base/container.h"
#include "change/change_contents.h"
#include "cluster/history.h"
#include "codec/json.h"
#include "model/roles.h"
#include "store/store.h"

enum { CHANGES_MAX = 1000 };

/* One change on its way into the page. */
struct one {
    struct store_read *read;
    const struct change_history_filter *filter;
    struct change_contents *contents;
    uint64_t revision;
    bool only_count;
    json_t *changes;
    json_int_t found;
};

struct page {
    struct store_read *read;
    const struct change_history_filter *filter;
    struct change_contents contents;
    uint64_t count;
    json_t *array;
};

static bool is_wanted(struct str wanted, struct str given)
{
    return wanted.len == 0 || str_eq(wanted, given);
}

static bool fits(const struct one *o, const struct model_ref *ref)
{
    const struct change_history_filter *f = o->filter;
    return is_wanted(f->resource, str_of(model_kind_name(ref->kind))) &&
           is_wanted(f->ns, ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns) &&
           is_wanted(f->name, ref->name) &&
           change_contents_may_see(o->contents, o->read, f->roles, ref);
}

/* Counts a change of ref; before and after may be NULL. */
static void add(struct one *o, const struct model_ref *ref, const struct model_resource *before,
                const struct model_resource *after)
{
    if (o->found++ >= CHANGES_MAX || o->only_count)
        return;
    const char *action = after == NULL ? "delete" : before == NULL ? "create" : "update";
    json_t *change = json_pack(
        "{s:s, s:s, s:o}", "action", action, "resource", model_kind_name(ref->kind), "namespace",
        json_text_string(ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns));
    if (ref->kind == MODEL_DOCUMENT)
        (void)json_object_set_new(change, "collection", json_text_string(ref->collection));
    (void)json_object_set_new(change, "name", json_text_string(ref->name));
    if (before != NULL && after != NULL && change_contents_are_shown(o->contents, o->read, ref))
        (void)json_object_set_new(change, "fields", model_diff(before, after));
    (void)json_array_append_new(o->changes, change);
}

static struct model_resource *value_at(const struct one *o, const struct model_ref *ref,
                                       struct str key, uint64_t revision)
{
    struct str value = {0};
    struct err e = {0};
    return history_get(o->read, key, revision, &value)
               ? model_decode_stored(ref->kind, store_value_json(value), &e)
               : NULL;
}

static bool on_key(void *user, struct str key)
{
    struct one *o = user;
    struct model_ref ref = {0};
    if (!model_key_parse_all(key, &ref) || !fits(o, &ref))
        return true;
    const bool shown = !o->only_count && o->found < CHANGES_MAX;
    struct model_resource *before = shown ? value_at(o, &ref, key, o->revision - 1) : NULL;
    struct model_resource *after = shown ? value_at(o, &ref, key, o->revision) : NULL;
    add(o, &ref, before, after);
    model_destroy(before);
    model_destroy(after);
    return true;
}

static struct model_resource *decode_logged(enum model_kind kind, const json_t *object)
{
    struct model_problems none = {0};
    struct model_resource *r =
        object != NULL ? model_decode(kind, object, MODEL_FROM_STORE, NULL, "", &none) : NULL;
    model_problems_finish(&none);
    return r;
}

/* An item of the log, unless history has it. */
static void add_logged(struct one *o, const json_t *item, bool has_history)
{
    struct model_ref ref = {.ns = json_text_str(json_object_get(item, "namespace")),
                            .collection = json_text_str(json_object_get(item, "collection")),
                            .name = json_text_str(json_object_get(item, "name"))};
    if (!model_kind_parse_all(json_text_str(json_object_get(item, "resource")), &ref.kind) ||
        (has_history && ref.kind != MODEL_DOCUMENT) || !fits(o, &ref))
        return;
    struct model_resource *before = decode_logged(ref.kind, json_object_get(item, "before"));
    struct model_resource *after = decode_logged(ref.kind, json_object_get(item, "after"));
    add(o, &ref, before, after);
    model_destroy(before);
    model_destroy(after);
}

/* Finds what the entry changed; its array is new, or NULL when nothing of it is wanted. */
static json_t *find_changes(struct one *o, const json_t *entry)
{
    const json_t *items = json_object_get(entry, "items");
    const bool has_history = o->revision >= history_first(o->read);
    o->changes = json_array();
    if (has_history)
        history_each(o->read, o->revision, on_key, o);
    if (items == NULL)
        add_logged(o, entry, has_history);
    for (size_t i = 0; i < json_array_size(items); i++)
        add_logged(o, json_array_get(items, i), has_history);
    const struct change_history_filter *f = o->filter;
    const bool all = f->resource.len == 0 && f->ns.len == 0 && f->name.len == 0 &&
                     roles_everywhere(f->roles) == ROLES_ADMIN;
    if (o->found > 0 || all)
        return o->changes;
    json_decref(o->changes);
    return NULL;
}

static json_t *describe(const json_t *entry, const struct one *o)
{
    static const char *const names[] = {"revision", "id", "time", "author", "source", "set"};
    json_t *change = json_object();
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        json_t *value = json_object_get(entry, names[i]);
        if (value != NULL)
            (void)json_object_set(change, names[i], value);
    }
    (void)json_object_set(change, "changes", o->changes);
    if (o->found > CHANGES_MAX)
        (void)json_object_set_new(change, "more", json_integer(o->found - CHANGES_MAX));
    return change;
}

static bool on_entry(void *user, struct str key, struct str value)
{
    struct page *p = user;
    json_t *entry = json_text_parse(value, NULL);
    const uint64_t index = p->count;
    const bool shown = index >= p->filter->offset && index - p->filter->offset < p->filter->limit;
    struct one o = {.read = p->read,
                    .filter = p->filter,
                    .contents = &p->contents,
                    .revision = store_u64_of(key),
                    .only_count = !shown};
    if (entry != NULL &&
        is_wanted(p->filter->author, json_text_str(json_object_get(entry, "author"))) &&
        find_changes(&o, entry) != NULL) {
        if (shown)
            (void)json_array_append_new(p->array, describe(entry, &o));
        json_decref(o.changes);
        p->count++;
    }
    json_decref(entry);
    return true;
}

json_t *change_history_page(struct store_read *read, const struct change_history_filter *filter,
                            uint64_t *count)
{
    struct page p = {.read = read, .filter = filter, .array = json_array()};
    store_each_back(read, STORE_LOG, on_entry, &p);
    *count = p.count;
    return p.array;
}
