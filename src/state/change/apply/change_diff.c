#include "state/change/apply/change_diff.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/policies/policies.h"
#include "config/model/site_credentials.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_omitted.h"
#include "state/change/change_entry.h"
#include "state/change/change_memory.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_set.h"
#include "state/store/store.h"

enum { TEXT_MAX = 64 * 1024 * 1024, KEPT_MAX = 100 };

static const char *const ACTIONS[CHANGE_DIFF_ACTIONS] = {
    [CHANGE_DIFF_CREATE] = "create",
    [CHANGE_DIFF_UPDATE] = "update",
    [CHANGE_DIFF_DELETE] = "delete",
    [CHANGE_DIFF_JOIN] = "join",
};

/* --- the previous write --- */

static json_t *describe_last(struct change_differences *d, uint64_t revision)
{
    static const char *const names[] = {"time", "author", "source", "set"};
    json_t *last = json_pack("{s:I}", "revision", (json_int_t)revision);
    json_t *entry = change_entry_head_at(d->read, revision);
    for (size_t i = 0; i < ARRAY_LEN(names); i++) {
        json_t *value = json_object_get(entry, names[i]);
        if (value != NULL)
            json_put_shared(last, names[i], value);
    }
    json_decref(entry);
    return last;
}

/* --- one difference --- */

static json_t *describe_as(struct change_differences *d, const char *action,
                           const struct model_ref *ref, uint64_t revision)
{
    json_t *description = json_object();
    json_put_str(description, "action", str_of(action));
    json_put_str(description, "resource", str_of(model_kind_name(ref->kind)));
    json_put_str(description, "namespace", ref->kind == MODEL_NAMESPACE ? ref->name : ref->ns);
    if (ref->kind == MODEL_DOCUMENT)
        json_put_str(description, "collection", ref->collection);
    json_put_str(description, "name", ref->name);
    if (revision != 0)
        json_put(description, "last", describe_last(d, revision));
    return description;
}

/* r supplies the caller of a site's key; it may be NULL. */
static json_t *describe(struct change_differences *d, enum change_diff_action action,
                        const struct model_ref *ref, const struct model_resource *r,
                        uint64_t revision)
{
    char space[SITE_CREDENTIALS_NAME_SIZE];
    struct model_ref shown = *ref;
    shown.name = site_credentials_name(ref, r, space);
    d->counts[action]++;
    return describe_as(d, ACTIONS[action], &shown, revision);
}

bool change_diff_is_too_large(const struct change_differences *d)
{
    return d->memory_max > 0 && d->memory > d->memory_max;
}

/* Takes ownership of description, and keeps only its text, which is a tenth of the size. */
static void add(struct change_differences *d, struct change_item item, struct str key,
                json_t *description)
{
    struct buf text;
    buf_init(&text, SIZE_MAX / 4);
    const bool fits = json_text_write(&text, description);
    assert(fits);
    json_decref(description);
    struct change_diff difference = {.item = item,
                                     .path = mem_strdup(item.path),
                                     .key = mem_dup(key.p, key.len),
                                     .key_len = key.len,
                                     .description = mem_strdup(buf_cstr(&text))};
    buf_finish(&text);
    difference.item.path = difference.path;
    vec_push(d, difference);
}

static struct model_resource *read_stored(struct change_differences *d, enum model_kind kind,
                                          struct str key, uint64_t *revision)
{
    struct str value = {0};
    struct err e = {0};
    *revision = 0;
    if (!store_get(d->read, stored_resource_table(kind), key, &value))
        return NULL;
    *revision = store_value_revision(value);
    d->memory += change_memory_of(value);
    return model_decode_stored(kind, store_value_json(value), &e);
}

/* Compares two resources, ignoring the compiled form of a module. */
static bool is_same(struct model_resource *wanted, const struct model_resource *stored)
{
    if (stored == NULL)
        return false;
    if (wanted->kind != MODEL_MODULE)
        return model_equal(wanted, stored);
    json_t *compiled = wanted->module.compiled;
    wanted->module.compiled = stored->module.compiled;
    const bool same = model_equal(wanted, stored);
    wanted->module.compiled = compiled;
    return same;
}

/* An empty object takes a fifth of a route's memory. */
static void share_empty_policies(struct change_differences *d, struct model_resource *r)
{
    json_t **slot = policies_of(r);
    if (slot == NULL || *slot == NULL || json_object_size(*slot) > 0)
        return;
    if (d->no_policies == NULL)
        d->no_policies = json_object();
    json_decref(*slot);
    *slot = json_incref(d->no_policies);
}

/* Fills in the fields that wanted omits, and lists those that come from the store. alone is as from
 * change_reapply_merge(). */
static void complete(struct change_differences *d, struct model_resource *wanted,
                     struct model_resource *alone, struct model_resource *stored, uint64_t revision)
{
    json_auto_t *fields = NULL;
    if (d->is_exact)
        change_omitted_reset(wanted);
    else if (d->kept != NULL && alone == NULL)
        fields = change_omitted_inherit_listed(wanted, stored);
    else
        change_omitted_inherit(wanted, stored);
    hidden_fields_inherit(wanted, stored);
    if (alone != NULL) {
        hidden_fields_inherit(alone, stored);
        fields = model_diff(wanted, alone);
    }
    if (json_array_size(fields) > 0 && json_array_size(d->kept) < KEPT_MAX) {
        const struct model_ref ref = model_ref_of(wanted);
        json_t *description = describe_as(d, "keep", &ref, revision);
        json_put_shared(description, "fields", fields);
        json_push(d->kept, description);
    } else if (json_array_size(fields) > 0) {
        d->more_kept++;
    }
}

static void complete_item(struct change_differences *d, struct change_target_item *item,
                          struct model_resource *stored, uint64_t revision)
{
    struct model_resource *alone = NULL;
    if (d->reapply != NULL && stored != NULL && !d->is_exact)
        alone = change_reapply_merge(d->reapply, item, stored);
    else if (d->reapply != NULL)
        change_reapply_record(d->reapply, item);
    complete(d, item->resource, alone, stored, revision);
    model_destroy(alone);
}

/* Returns true if the resource differs, and then takes ownership of it. With wanted_set NULL, it
 * stays in its set. item is NULL, or the item that holds wanted. */
static bool compare(struct change_differences *d, struct str key, struct model_resource *wanted,
                    const char *path, const struct str *wanted_set, struct change_target_item *item)
{
    uint64_t revision = 0;
    uint64_t joined = 0;
    const size_t memory = d->memory;
    if (change_diff_is_too_large(d))
        return false;
    struct model_resource *stored = read_stored(d, wanted->kind, key, &revision);
    char *set = change_set_of(d->read, key, &joined);
    if (item != NULL) {
        complete_item(d, item, stored, revision);
        wanted = item->resource;
    } else {
        complete(d, wanted, NULL, stored, revision);
    }
    share_empty_policies(d, wanted);
    const bool same = is_same(wanted, stored);
    const bool is_only_named = same && item != NULL && item->is_declared;
    const bool joins = wanted_set != NULL && !is_only_named && !str_eq(str_of(set), *wanted_set);
    d->has_new_members = d->has_new_members || joins;
    if (!same || joins) {
        const struct model_ref ref = model_ref_of(wanted);
        const enum change_diff_action action = revision == 0 ? CHANGE_DIFF_CREATE
                                               : same        ? CHANGE_DIFF_JOIN
                                                             : CHANGE_DIFF_UPDATE;
        json_t *description = describe(d, action, &ref, wanted, revision);
        if (joins && set != NULL)
            json_put_str(description, "from", str_of(set));
        if (!same && stored != NULL &&
            change_visibility_is_shown(&d->visibility_cache, d->read, &ref))
            json_put(description, "fields", model_diff(stored, wanted));
        add(d,
            (struct change_item){.command = CHANGE_PUT,
                                 .resource = wanted,
                                 .path = path,
                                 .revision = revision != 0 ? revision : CHANGE_ABSENT},
            key, description);
    }
    if (same && !joins)
        d->memory = memory; /* an unchanged resource is not retained */
    free(set);
    model_destroy(stored);
    return !same || joins;
}

void change_diff_compare(struct change_differences *d, struct change_target *t)
{
    for (size_t i = 0; i < t->n; i++) {
        struct change_target_item *item = t->v[i];
        const struct str set = d->is_whole ? str_of(item->set) : d->set;
        if (compare(d, change_target_key(item), item->resource, item->path,
                    d->is_whole || set.len > 0 ? &set : NULL, item))
            item->resource = NULL;
        else
            d->unchanged++;
    }
}

/* Adds the deletion of key, if it exists. */
static void add_delete(struct change_differences *d, struct str key, const char *path)
{
    struct model_ref ref = {0};
    struct str value = {0};
    if (!model_key_parse_all(key, &ref) ||
        !store_get(d->read, stored_resource_table(ref.kind), key, &value))
        return;
    uint64_t revision = store_value_revision(value);
    struct model_resource *credential =
        site_credentials_is_document(&ref) ? read_stored(d, ref.kind, key, &revision) : NULL;
    d->memory += change_memory_of(value);
    add(d, (struct change_item){.command = CHANGE_DELETE, .path = path, .revision = revision}, key,
        describe(d, CHANGE_DIFF_DELETE, &ref, credential, revision));
    model_destroy(credential);
}

void change_diff_add(struct change_differences *d, struct str key, struct model_resource *wanted,
                     const char *path)
{
    if (wanted == NULL)
        add_delete(d, key, path);
    else if (!compare(d, key, wanted, path, d->set.len > 0 ? &d->set : NULL, NULL))
        model_destroy(wanted);
}

void change_diff_add_member(struct change_differences *d, struct str key,
                            struct model_resource *wanted, const char *path, struct str set)
{
    if (!compare(d, key, wanted, path, &set, NULL))
        model_destroy(wanted);
}

/* --- pruning --- */

struct prune {
    struct change_differences *differences;
    const struct change_target *target;
};

static bool on_member(void *user, struct str key)
{
    const struct prune *p = user;
    if (hmap_get(&p->target->keys, key) == NULL)
        add_delete(p->differences, key, "");
    return true;
}

static bool has_resource_in(const struct change_target *t, struct str ns)
{
    for (size_t i = 0; i < t->n; i++) {
        struct model_ref ref = {0};
        if (model_key_parse(change_target_key(t->v[i]), &ref) && str_eq(ref.ns, ns))
            return true;
    }
    return false;
}

/* Compares the namespace "default" as an entry without fields. Even an exact apply has no say in
 * what others added to a resource that it does not list. */
static void reset_default_namespace(struct change_differences *d, struct str key)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = STR("default")};
    if (d->reapply == NULL || !change_reapply_has_written(d->reapply, &ref, key))
        return;
    struct model_problems none = {0};
    json_auto_t *entry = json_pack("{s:s}", "name", "default");
    struct change_target_item item = {
        .resource = model_decode(MODEL_NAMESPACE, entry, MODEL_FROM_CONFIG, NULL, "", &none),
        .path = (char[]){""},
        .key = mem_dup(key.p, key.len),
        .key_len = key.len};
    const bool is_exact = d->is_exact;
    d->is_exact = false;
    if (item.resource != NULL && !compare(d, key, item.resource, item.path, &d->set, &item))
        model_destroy(item.resource);
    d->is_exact = is_exact;
    free(item.key);
    model_problems_finish(&none);
}

/* Files may use the namespace "default" without declaring it. */
static bool on_set_member(void *user, struct str key)
{
    const struct prune *p = user;
    if (!str_eq(key, STR("namespace\0\0default")) || !has_resource_in(p->target, STR("default")))
        return on_member(user, key);
    if (hmap_get(&p->target->keys, key) == NULL)
        reset_default_namespace(p->differences, key);
    return true;
}

void change_diff_prune(struct change_differences *d, struct change_target *t)
{
    struct prune p = {d, t};
    change_set_each(d->read, d->set, on_set_member, &p);
}

static bool on_stored(void *user, struct str key, struct str value)
{
    (void)value;
    return on_member(user, key);
}

void change_diff_prune_whole(struct change_differences *d, struct change_target *t)
{
    struct prune p = {d, t};
    store_each(d->read, STORE_RESOURCES, STR(""), STR(""), on_stored, &p);
    store_each(d->read, STORE_DOCUMENTS, STR(""), STR(""), on_stored, &p);
}

/* --- the plan --- */

static int compare_keys(const void *a, const void *b)
{
    const struct change_diff *left = a;
    const struct change_diff *right = b;
    return str_cmp((struct str){left->key, left->key_len},
                   (struct str){right->key, right->key_len});
}

/* Adds one difference to the plan hash. Secrets are redacted, because the hash is shown to
 * clients. */
static uint64_t add_hash(uint64_t hash, const struct change_diff *one)
{
    struct buf text;
    const struct model_resource *r = one->item.resource;
    json_t *after = r != NULL ? model_encode(r, MODEL_TO_LOG) : json_null();
    buf_init(&text, TEXT_MAX);
    (void)!buf_addf(&text, "%" PRIx64 " ", hash);
    (void)!buf_add(&text, str_of(one->description));
    (void)!json_text_write(&text, after);
    hash = str_hash(buf_str(&text));
    buf_finish(&text);
    json_decref(after);
    return hash;
}

json_t *change_diff_describe(struct change_differences *d, uint64_t revision, struct buf *changes)
{
    uint64_t hash = str_hash(d->set);
    char plan[CHANGE_APPLY_PLAN_SIZE];
    if (d->n > 0)
        qsort(d->v, d->n, sizeof(d->v[0]), compare_keys);
    buf_init(changes, SIZE_MAX / 4);
    for (size_t i = 0; i < d->n; i++) {
        struct change_diff *one = &d->v[i];
        hash = add_hash(hash, one);
        const bool fits = buf_add(changes, str_of(one->description)) && buf_add(changes, STR("\n"));
        assert(fits);
        free(one->description);
        one->description = NULL;
    }
    (void)snprintf(plan, sizeof(plan), "%016" PRIx64, hash);
    json_t *all = json_pack("{s:s}", "plan", plan);
    if (d->set.len > 0)
        json_put_str(all, "set", d->set);
    json_put_int(all, "revision", (json_int_t)revision);
    for (size_t k = 0; k < CHANGE_DIFF_ACTIONS; k++)
        json_put_int(all, ACTIONS[k], (json_int_t)d->counts[k]);
    json_put_int(all, "unchanged", (json_int_t)d->unchanged);
    if (json_array_size(d->kept) > 0)
        json_put_shared(all, "kept", d->kept);
    if (d->more_kept > 0)
        json_put_int(all, "moreKept", (json_int_t)d->more_kept);
    return all;
}

json_t *change_diff_parse_changes(struct str changes)
{
    json_t *all = json_array();
    while (changes.len > 0) {
        const size_t end = str_index(changes, '\n', 0);
        /* A changed module source may contain a NUL, which json_text_parse() rejects. */
        json_t *one = json_loadb(changes.p, end, JSON_ALLOW_NUL, NULL);
        json_push(all, one != NULL ? one : json_null());
        changes = str_skip(changes, end + 1);
    }
    return all;
}

void change_diff_finish(struct change_differences *d)
{
    for (size_t i = 0; i < d->n; i++) {
        model_destroy(d->v[i].item.resource);
        free(d->v[i].description);
        free(d->v[i].key);
        free(d->v[i].path);
    }
    json_decref(d->no_policies);
    d->no_policies = NULL;
    json_decref(d->kept);
    d->kept = NULL;
    vec_finish(d);
}
