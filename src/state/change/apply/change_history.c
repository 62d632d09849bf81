/* Old values come from the commit engine's history (state/commit/history.h). For documents, and for
 * changes by versions without history, they come from the change log. */
#include "state/change/apply/change_history.h"

#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/model_diff.h"
#include "config/model/roles.h"
#include "core/base/container.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_scan.h"
#include "state/change/apply/change_index.h"
#include "state/change/apply/change_visibility.h"
#include "state/change/stored_resource.h"
#include "state/commit/history.h"
#include "state/store/store.h"

enum {
    CHANGES_MAX = 1000,
    LISTED_CHANGE_BYTES = 1024, /* of one change in the page, without its fields */
    /* Limits on what one listing reads, parses and returns. */
    PAGE_MEMORY_MAX = 64 * 1024 * 1024,
    FIELDS_MEMORY_MAX = 2 * PAGE_MEMORY_MAX,
};

struct page {
    struct store_read *read;
    const struct change_history_filter *filter;
    struct change_visibility visibility_cache;
    size_t memory; /* spent so far */
    uint64_t count;
    json_t *array;
    const char *marks_since; /* RFC 3339; NULL unless marks are listed */
};

/* One log entry that is being added to the page. */
struct listed_entry {
    struct page *page;
    uint64_t revision;
    json_t *changes; /* NULL: only count them */
    json_int_t found;
};

static bool matches(struct str filter_value, struct str given)
{
    return filter_value.len == 0 || str_eq(filter_value, given);
}

static bool is_in_scope(void *user, const struct model_ref *ref)
{
    struct page *p = user;
    const struct change_history_filter *f = p->filter;
    if (p->marks_since != NULL &&
        (ref->kind == MODEL_DOCUMENT || ref->kind == MODEL_USER || ref->kind == MODEL_TOKEN))
        return false;
    return matches(f->resource, str_of(model_kind_name(ref->kind))) &&
           matches(f->ns, ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns) &&
           change_visibility_may_see(&p->visibility_cache, p->read, f->roles, ref);
}

/* before and after are JSON text. */
static void add_fields(struct page *p, json_t *change, enum model_kind kind, struct str before,
                       struct str after)
{
    struct err e = {0};
    p->memory += json_scan_measure(before).memory + json_scan_measure(after).memory;
    struct model_resource *old = model_decode_stored(kind, before, &e);
    struct model_resource *new = model_decode_stored(kind, after, &e);
    if (old != NULL && new != NULL)
        json_put(change, "fields", model_diff(old, new));
    model_destroy(old);
    model_destroy(new);
}

/* Adds the fields of a deleted resource, or of a created one that is unchanged. A replaced version
 * may have values that are hidden since. text is JSON. */
static void add_values(struct page *p, json_t *change, const struct model_ref *ref, struct str text,
                       bool is_created)
{
    struct err e = {0};
    struct str now = {0};
    if (p->memory > FIELDS_MEMORY_MAX / 4 ||
        !change_visibility_is_shown(&p->visibility_cache, p->read, ref))
        return;
    if (is_created &&
        !(stored_resource_get(p->read, ref, &now) && str_eq(store_value_json(now), text)))
        return;
    p->memory += json_scan_measure(text).memory;
    struct model_resource *r = model_decode_stored(ref->kind, text, &e);
    if (r != NULL)
        json_put(change, "values", model_diff_whole(r, is_created));
    model_destroy(r);
}

/* Adds where a deleted route was served, unless that was everywhere. before is JSON text. */
static void add_address(struct page *p, json_t *change, struct str before)
{
    static const char *const names[] = {"hosts", "listeners", "defaultPorts", "paths"};
    p->memory += json_scan_measure(before).memory;
    json_t *stored = json_text_parse(before, NULL);
    json_t *route = hidden_fields_hide(MODEL_ROUTE, json_incref(stored),
                                       json_object_get(stored, HIDDEN_FIELDS_NAME));
    json_t *address = json_object();
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        json_t *value = json_object_get(route, names[i]);
        if (value != NULL)
            json_put_shared(address, names[i], value);
    }
    if (json_object_size(address) > 1)
        json_put_shared(change, "address", address);
    json_decref(address);
    json_decref(route);
    json_decref(stored);
}

/* before and after are JSON text; empty: the resource did not exist. */
static void add(struct listed_entry *o, const struct model_ref *ref, struct str before,
                struct str after)
{
    struct page *p = o->page;
    const char *action = after.len == 0 ? "delete" : before.len == 0 ? "create" : "update";
    json_t *change = json_pack(
        "{s:s, s:s, s:o}", "action", action, "resource", model_kind_name(ref->kind), "namespace",
        json_text_string(ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns));
    if (ref->kind == MODEL_DOCUMENT)
        json_put_str(change, "collection", ref->collection);
    json_put_str(change, "name", ref->name);
    if (before.len > 0 && after.len > 0 && p->memory <= FIELDS_MEMORY_MAX &&
        change_visibility_is_shown(&p->visibility_cache, p->read, ref))
        add_fields(p, change, ref->kind, before, after);
    if ((before.len == 0) != (after.len == 0))
        add_values(p, change, ref, after.len > 0 ? after : before, after.len > 0);
    if (ref->kind == MODEL_ROUTE && after.len == 0 && p->memory <= FIELDS_MEMORY_MAX)
        add_address(p, change, before);
    json_push(o->changes, change);
}

static struct str value_at(struct store_read *read, struct str key, uint64_t revision)
{
    struct str value = {0};
    const struct str text =
        history_get(read, key, revision, &value) ? store_value_json(value) : STR("");
    if (str_index(text, '\0', 0) < text.len) /* the store cannot tell text in META from binary */
        store_read_reject(read, key);
    return text;
}

static void on_change(void *user, const struct change_index_change *c)
{
    struct listed_entry *o = user;
    const struct change_history_filter *f = o->page->filter;
    struct str before = {0};
    struct str after = {0};
    if (!matches(f->name, c->ref.name) || !is_in_scope(o->page, &c->ref))
        return;
    if (o->found++ >= CHANGES_MAX || o->changes == NULL)
        return;
    if (c->item != NULL) {
        change_entry_values(c->item, &before, &after);
    } else {
        before = value_at(o->page->read, c->key, o->revision - 1);
        after = value_at(o->page->read, c->key, o->revision);
    }
    add(o, &c->ref, before, after);
}

/* Returns true if the entry matches the filter. */
static bool is_listed(struct page *p, const struct change_index_source *source)
{
    const struct change_history_filter *f = p->filter;
    struct listed_entry o = {.page = p, .revision = source->revision};
    if (!matches(f->author, source->entry->author) || (f->to != 0 && source->revision > f->to))
        return false;
    if (f->resource.len == 0 && f->ns.len == 0 && f->name.len == 0 && p->marks_since == NULL &&
        roles_everywhere(f->roles) == ROLES_ADMIN)
        return true;
    if (f->index != NULL && source->entry->has_items)
        return change_index_matches(f->index, source, f->name, is_in_scope, p);
    change_index_walk(source, on_change, &o);
    return o.found > 0;
}

static json_t *describe_head(const struct page *p, const struct change_index_source *source)
{
    static const char *const names[] = {"id", "time", "author", "source", "set"};
    json_t *head = change_entry_head_at(p->read, source->revision);
    json_t *change = json_pack("{s:I}", "revision", (json_int_t)source->revision);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        json_t *value = json_object_get(head, names[i]);
        if (value != NULL)
            json_put_shared(change, names[i], value);
    }
    json_decref(head);
    return change;
}

static json_t *describe(struct page *p, const struct change_index_source *source)
{
    struct listed_entry o = {.page = p, .revision = source->revision, .changes = json_array()};
    json_t *change = describe_head(p, source);
    change_index_walk(source, on_change, &o);
    json_put(change, "changes", o.changes);
    if (o.found > CHANGES_MAX)
        json_put_int(change, "more", o.found - CHANGES_MAX);
    p->memory += source->entry->text.len + json_array_size(o.changes) * LISTED_CHANGE_BYTES;
    return change;
}

static bool on_entry(void *user, struct str key, struct str value)
{
    struct page *p = user;
    struct change_entry entry;
    if (!change_entry_read(&entry, value))
        return true;
    const struct change_index_source source = {p->read, store_u64_of(key), &entry};
    if (is_listed(p, &source)) {
        const uint64_t index = p->count++;
        if (index >= p->filter->offset && index - p->filter->offset < p->filter->limit &&
            p->memory <= PAGE_MEMORY_MAX)
            json_push(p->array, describe(p, &source));
    }
    change_entry_finish(&entry);
    return true;
}

json_t *change_history_page(struct store_read *read, const struct change_history_filter *filter,
                            uint64_t *count)
{
    struct page p = {.read = read, .filter = filter, .array = json_array()};
    store_each_reverse(read, STORE_LOG, on_entry, &p);
    *count = p.count;
    return p.array;
}

static bool on_mark(void *user, struct str key, struct str value)
{
    struct page *p = user;
    struct change_entry entry;
    bool is_recent = true;
    if (!change_entry_read(&entry, value))
        return true;
    const struct change_index_source source = {p->read, store_u64_of(key), &entry};
    if (is_listed(p, &source)) {
        json_t *mark = describe_head(p, &source);
        is_recent = str_cmp(json_text_member(mark, "time"), str_of(p->marks_since)) >= 0;
        if (is_recent)
            json_push_shared(p->array, mark);
        json_decref(mark);
    }
    change_entry_finish(&entry);
    return is_recent && json_array_size(p->array) < p->filter->limit;
}

json_t *change_history_marks(struct store_read *read, const struct change_history_filter *filter,
                             int64_t since_ms)
{
    char since[NOW_RFC3339_SIZE];
    now_rfc3339(since_ms, since);
    struct page p = {.read = read, .filter = filter, .array = json_array(), .marks_since = since};
    store_each_reverse(read, STORE_LOG, on_mark, &p);
    return p.array;
}
