#include "state/change/apply/change_target.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/model/declared_secrets.h"
#include "config/model/fields/fields.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/hidden_input.h"
#include "config/model/operations/pem_fields.h"
#include "config/model/operations/relations.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_merge.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_check.h"
#include "state/store/store.h"

enum { LIST_NAME_SIZE = 32, PATH_SIZE = 64 };

/* Placeholder for a required value until the stored one replaces it. */
#define PLACEHOLDER "kept"

struct reader {
    struct change_target *target;
    struct store_read *read;
    const char *default_ns;
    struct model_problems *problems;
    change_target_allow_fn allow; /* used by read_entry() */
    void *user;
    bool is_rejected;
    const struct change_target_lists *lists;
};

struct str change_target_key(const struct change_target_item *item)
{
    return (struct str){item->key, item->key_len};
}

/* Returns true if entry omits or redacts the field. Then removes it, or sets the placeholder if it
 * is required. */
static bool strip_if_omitted(enum model_kind kind, json_t *entry, const struct fields_field *f)
{
    const char *key = fields_key_in(kind, entry, f);
    const json_t *value = json_object_get(entry, key != NULL ? key : f->name);
    if (value != NULL && !json_is_null(value) && !str_eq(json_text_str(value), STR(MODEL_REDACTED)))
        return false;
    if (key != NULL)
        (void)json_object_del(entry, key);
    if ((f->flags & FIELDS_REQUIRED) != 0)
        json_put(entry, f->name, json_string(PLACEHOLDER));
    return true;
}

static void copy_field(const struct fields_field *f, struct model_resource *to,
                       struct model_resource *from)
{
    void *slot = (char *)to + f->offset;
    void *stored = (char *)from + f->offset;
    if (f->type == FIELDS_JSON) {
        json_decref(*(json_t **)slot);
        *(json_t **)slot = json_incref(*(json_t **)stored);
    } else {
        free(*(char **)slot);
        *(char **)slot = mem_strdup(*(char **)stored);
    }
}

/* Copies the field's stored value into the item. */
static void inherit_stored(struct reader *d, const struct change_target_item *item,
                           const struct fields_field *f)
{
    struct model_resource *r = item->resource;
    struct str value = {0};
    struct err e = {0};
    struct model_resource *stored =
        store_get(d->read, stored_resource_table(r->kind), change_target_key(item), &value)
            ? model_decode_stored(r->kind, store_value_json(value), &e)
            : NULL;
    if (stored != NULL) {
        copy_field(f, r, stored);
        model_destroy(stored);
    } else if (r->kind == MODEL_SECRET) {
        const struct model_ref ref = model_ref_of(r);
        char *advice = declared_secrets_advice(&ref);
        CHANGE_CHECK_PROBLEM_AS(d->problems, MODEL_PROBLEM_REQUIRED, item->path, f->name,
                                "is required: %s", advice);
        free(advice);
    } else if ((f->flags & FIELDS_REQUIRED) != 0) {
        CHANGE_CHECK_PROBLEM_AS(d->problems, MODEL_PROBLEM_REQUIRED, item->path, f->name,
                                "is required: %s", f->doc);
    }
}

static void add(struct reader *d, struct model_resource *r, const char *path,
                const struct fields_field *inherited)
{
    struct model_ref ref = model_ref_of(r);
    struct change_target_item *item = mem_alloc(sizeof(*item));
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    const bool fits = model_key(&key, &ref);
    *item = (struct change_target_item){.resource = r, .path = mem_strdup(path)};
    item->is_declared = r->kind == MODEL_SECRET && inherited != NULL;
    item->key = mem_dup(buf_str(&key).p, key.len);
    item->key_len = key.len;
    buf_finish(&key);
    vec_push(d->target, item);
    struct hmap_node *duplicate = hmap_get(&d->target->keys, change_target_key(item));
    if (!fits) {
        change_check_problem(d->problems, path, "", "its names are too long");
    } else if (duplicate != NULL) {
        CHANGE_CHECK_PROBLEM_AS(d->problems, MODEL_PROBLEM_DUPLICATE, path, "", "duplicates %s",
                                container_of(duplicate, struct change_target_item, node)->path);
    } else {
        hmap_add(&d->target->keys, &item->node, change_target_key(item));
    }
    if (fits && inherited != NULL)
        inherit_stored(d, item, inherited);
}

static char **string_field_at(struct model_resource *r, const struct fields_field *f)
{
    return (char **)(void *)((char *)r + f->offset);
}

/* A certificate without its key, as in an export, uses the stored key. Without a certificate, the
 * key is cleared. */
static void restore_certificate(struct reader *d, const struct change_target_item *item,
                                const struct fields_field *key, const json_t *cert)
{
    struct model_resource *r = item->resource;
    const char *text = json_string_value(cert);
    char **slot =
        string_field_at(r, fields_find(r->kind, str_of(key->certificate), MODEL_FROM_STORE));
    free(*slot);
    *slot = mem_strdup(text != NULL ? text : "");
    if (**slot == '\0')
        **string_field_at(r, key) = '\0';
    (void)!relations_check_certificates(r, item->path, d->problems);
    pem_fields_remove_keys(r);
}

/* Removes and returns the certificate that belongs to a private key field, or NULL. */
static json_t *take_certificate(enum model_kind kind, json_t *entry, const struct fields_field *key)
{
    const struct fields_field *f = fields_find(kind, str_of(key->certificate), MODEL_FROM_STORE);
    const char *name = fields_key_in(kind, entry, f);
    json_t *cert = name != NULL ? json_incref(json_object_get(entry, name)) : NULL;
    if (name != NULL)
        (void)json_object_del(entry, name);
    return cert;
}

/* Returns the kind's field that exports may omit (a secret, or a document's data), or NULL. */
static const struct fields_field *hidden_field_of(enum model_kind kind)
{
    const struct fields_table table = fields_of(kind);
    for (size_t i = 0; i < table.n; i++) {
        if (table.v[i].output == FIELDS_REDACTED ||
            (kind == MODEL_DOCUMENT && table.v[i].type == FIELDS_JSON))
            return &table.v[i];
    }
    return NULL;
}

static bool is_allowed(struct reader *d, const struct model_resource *r)
{
    const struct model_ref ref = model_ref_of(r);
    d->is_rejected = !d->allow(d->user, &ref);
    return !d->is_rejected;
}

/* Decodes an entry with placeholders. The store is read only for a caller who may list it. */
static struct model_resource *decode_hidden(struct reader *d, enum model_kind kind, json_t *entry,
                                            const char *path)
{
    struct str value = {0};
    struct err e = {0};
    struct model_ref ref = {.kind = kind, .name = json_text_str(fields_member(entry, "name"))};
    if (model_kind_has_namespace(kind))
        ref.ns = json_text_str(fields_member(entry, "namespace"));
    if (model_kind_has_namespace(kind) && ref.ns.len == 0)
        ref.ns = str_of(d->default_ns);
    d->is_rejected = !d->allow(d->user, &ref);
    if (d->is_rejected)
        return NULL;
    struct model_resource *stored = stored_resource_get(d->read, &ref, &value)
                                        ? model_decode_stored(kind, store_value_json(value), &e)
                                        : NULL;
    const struct hidden_input in = {stored, MODEL_FROM_CONFIG, d->default_ns, path};
    struct model_resource *r = hidden_input_decode(kind, entry, &in, d->problems);
    model_destroy(stored);
    return r;
}

static void read_entry(struct reader *d, enum model_kind kind, json_t *given, const char *path)
{
    const struct fields_field *hidden = hidden_field_of(kind);
    json_t *entry = json_is_object(given) ? json_copy(given) : json_incref(given);
    const bool inherited =
        hidden != NULL && json_is_object(entry) && strip_if_omitted(kind, entry, hidden);
    const bool is_key = inherited && hidden->certificate != NULL;
    json_t *cert = is_key ? take_certificate(kind, entry, hidden) : NULL;
    struct model_resource *r =
        hidden_input_has_placeholder(kind, entry)
            ? decode_hidden(d, kind, entry, path)
            : model_decode(kind, entry, MODEL_FROM_CONFIG, d->default_ns, path, d->problems);
    json_decref(entry);
    if (r != NULL)
        (void)hidden_fields_mark(r, &d->lists->hidden);
    if (r != NULL && !is_allowed(d, r)) {
        model_destroy(r);
        r = NULL;
    }
    if (r != NULL)
        add(d, r, path, inherited ? hidden : NULL);
    if (r != NULL)
        d->target->v[d->target->n - 1]->stated = change_merge_stated(kind, given);
    if (r != NULL && is_key)
        restore_certificate(d, d->target->v[d->target->n - 1], hidden, cert);
    json_decref(cert);
}

/* Decodes a complete resource from a backup. */
static void read_stored(struct reader *d, enum model_kind kind, json_t *given, const char *path)
{
    struct model_resource *r = model_decode(kind, given, MODEL_FROM_STORE, NULL, path, d->problems);
    if (r == NULL)
        return;
    (void)!relations_check_certificates(r, path, d->problems);
    add(d, r, path, NULL);
}

void change_target_lists_init(struct change_target_lists *l, json_t *json)
{
    *l = (struct change_target_lists){.json = json};
    buf_init(&l->text, SIZE_MAX / 4); /* the parsed lists are larger */
}

void change_target_lists_finish(struct change_target_lists *l)
{
    buf_finish(&l->text);
    hidden_values_finish(&l->hidden);
}

static json_t *list_of(const struct change_target_lists *l, enum model_kind kind,
                       char name[LIST_NAME_SIZE])
{
    (void)snprintf(name, LIST_NAME_SIZE, "%ss", model_kind_name(kind));
    return json_object_get(l->json, name);
}

/* Frees all entries before any is decoded. Otherwise the resources would fragment the heap. */
static void pack(struct change_target_lists *l, enum model_kind end)
{
    for (enum model_kind kind = 0; kind < end; kind++) {
        char name[LIST_NAME_SIZE];
        json_t *list = list_of(l, kind, name);
        for (size_t i = 0; i < json_array_size(list); i++) {
            const bool fits =
                json_text_write(&l->text, json_array_get(list, i)) && buf_add(&l->text, STR("\n"));
            assert(fits);
            (void)json_array_set_new(list, i, json_null());
        }
    }
    l->is_packed = true;
}

/* Consumes the next entry of packed lists, and returns it as a new value. */
static json_t *next_entry(struct str *rest)
{
    const size_t end = str_index(*rest, '\n', 0);
    json_t *entry = json_text_parse(str_slice(*rest, 0, end), NULL);
    *rest = str_skip(*rest, end + 1);
    return entry;
}

static void read_lists(struct reader *d, struct change_target_lists *lists, enum model_kind end,
                       void (*read_one)(struct reader *d, enum model_kind kind, json_t *given,
                                        const char *path))
{
    if (!lists->is_packed)
        pack(lists, end);
    struct str rest = buf_str(&lists->text);
    *d->target = (struct change_target){0};
    hmap_init(&d->target->keys);
    for (enum model_kind kind = 0; kind < end; kind++) {
        char name[LIST_NAME_SIZE];
        const json_t *list = list_of(lists, kind, name);
        if (list != NULL && !json_is_array(list) && !json_is_null(list))
            change_check_problem(d->problems, name, "", "expected a list");
        for (size_t i = 0; i < json_array_size(list) && !d->is_rejected; i++) {
            char path[PATH_SIZE];
            (void)snprintf(path, sizeof(path), "%s[%zu]", name, i);
            json_t *entry = next_entry(&rest);
            read_one(d, kind, entry, path);
            json_decref(entry);
        }
    }
}

void change_target_init(struct change_target *t, struct store_read *read,
                        struct change_target_lists *lists, const char *default_ns,
                        change_target_allow_fn allow, void *user, struct model_problems *problems)
{
    struct reader d = {t, read, default_ns, problems, allow, user, false, lists};
    read_lists(&d, lists, MODEL_KIND_COUNT, read_entry);
}

void change_target_init_whole(struct change_target *t, struct store_read *read,
                              struct change_target_lists *lists, struct model_problems *problems)
{
    struct reader d = {.target = t, .read = read, .problems = problems};
    read_lists(&d, lists, MODEL_ALL_COUNT, read_stored);
}

void change_target_finish(struct change_target *t)
{
    for (size_t i = 0; i < t->n; i++) {
        struct change_target_item *item = t->v[i];
        if (hmap_get(&t->keys, change_target_key(item)) == &item->node)
            hmap_remove(&t->keys, &item->node);
        model_destroy(item->resource);
        free(item->path);
        free(item->key);
        free(item->set);
        free(item);
    }
    hmap_finish(&t->keys);
    vec_finish(t);
}
