#include "state/change/apply/change_restored.h"

#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"
#include "state/commit/writer_records.h"

#define SLOT STR("restore")

static void record_key(struct buf *out, struct str key)
{
    buf_init(out, (size_t)2 * STORE_KEY_MAX);
    const bool fits = writer_records_prefix(out, key) && buf_add(out, SLOT);
    assert(fits);
}

static struct engine_op make_op(struct str key, struct str value)
{
    struct buf name;
    struct engine_op op = {
        .type = ENGINE_PUT, .table = STORE_META, .value = {mem_dup(value.p, value.len), value.len}};
    record_key(&name, key);
    op.key.p = buf_take(&name, &op.key.len);
    return op;
}

struct engine_op change_restored_clear(struct str key)
{
    return make_op(key, WRITER_RECORDS_TOMBSTONE);
}

json_t *change_restored_fields(struct store_read *read, struct str key)
{
    struct buf name;
    struct str value = {0};
    record_key(&name, key);
    json_t *record =
        name.len <= STORE_KEY_MAX && store_get(read, STORE_META, buf_str(&name), &value)
            ? json_text_parse(value, NULL)
            : NULL;
    json_t *fields = json_incref(json_object_get(record, "fields"));
    json_decref(record);
    buf_finish(&name);
    return fields;
}

/* --- backup --- */

struct listing {
    struct store_read *read;
    change_members_fn fn;
    void *user;
    struct str key;  /* of the current resource */
    json_t *records; /* the fields that each file has written into it */
};

/* Returns the values of r that one of the records has. */
static json_t *written_fields(const struct model_resource *r, const json_t *records)
{
    json_t *present = change_merge_fields(r, CHANGE_MERGE_ALL);
    json_t *fields = json_object();
    json_each_member (name, hash, present) {
        json_each (record, records) {
            if (json_equal(hash, json_object_get(record, name)))
                json_put_shared(fields, name, hash);
        }
    }
    json_decref(present);
    return fields;
}

static bool end_resource(struct listing *l)
{
    struct model_ref ref = {0};
    struct model_resource *r = NULL;
    struct str value = {0};
    struct err e = {0};
    bool go_on = true;
    if (json_array_size(l->records) > 0 && model_key_parse(l->key, &ref) &&
        store_get(l->read, STORE_RESOURCES, l->key, &value))
        r = model_decode_stored(ref.kind, store_value_json(value), &e);
    if (r != NULL) {
        json_t *item =
            json_pack("{s:s, s:o, s:o, s:o}", "resource", model_kind_name(ref.kind), "namespace",
                      json_text_string(ref.ns), "name", json_text_string(ref.name), "fields",
                      written_fields(r, l->records));
        go_on = l->fn(l->user, item);
        json_decref(item);
    }
    model_destroy(r);
    (void)json_array_clear(l->records);
    return go_on;
}

static bool on_record(void *user, struct str name, struct str value)
{
    struct listing *l = user;
    struct str slot = {0};
    const struct str key = writer_records_split(name, &slot);
    if (!str_eq(key, l->key) && !end_resource(l))
        return false;
    l->key = key;
    json_t *record = json_text_parse(value, NULL);
    if (record == NULL)
        store_read_reject(l->read, name);
    if (json_object_get(record, "id") == NULL &&
        (str_eq(slot, SLOT) || json_get_bool(record, "owned")))
        json_push_shared(l->records, json_object_get(record, "fields"));
    json_decref(record);
    return true;
}

void change_restored_each(struct store_read *read, change_members_fn fn, void *user)
{
    struct listing l = {.read = read, .fn = fn, .user = user, .records = json_array()};
    store_each(read, STORE_META, WRITER_RECORDS_PREFIX, STR(""), on_record, &l);
    (void)end_resource(&l);
    json_decref(l.records);
}

/* --- restore --- */

/* Returns a new object: a resource's key -> its record. */
static json_t *read_list(const json_t *list, struct model_problems *problems)
{
    json_t *records = json_object();
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *item = json_array_get(list, i);
        json_t *fields = json_object_get(item, "fields");
        struct model_ref ref = {.ns = json_text_member(item, "namespace"),
                                .name = json_text_member(item, "name")};
        buf_clear(&key);
        if (!model_kind_parse(json_text_member(item, "resource"), &ref.kind) ||
            !json_is_object(fields) || !model_key(&key, &ref)) {
            change_check_problem(problems, "fileRecords", "", "record %zu is invalid", i);
            break;
        }
        (void)json_object_setn_new_nocheck(records, buf_str(&key).p, key.len,
                                           json_pack("{s:O}", "fields", fields));
    }
    buf_finish(&key);
    return records;
}

void change_restored_add(struct change_members *m, const struct change_differences *d,
                         const json_t *list, struct model_problems *problems)
{
    json_t *records = read_list(list, problems);
    struct buf text;
    buf_init(&text, SIZE_MAX / 4);
    for (size_t i = 0; i < d->n; i++) {
        const struct str key = {d->v[i].key, d->v[i].key_len};
        const json_t *record = json_object_getn(records, key.p, key.len);
        buf_clear(&text);
        if (d->v[i].item.command == CHANGE_PUT && record != NULL && json_text_write(&text, record))
            vec_push(m, make_op(key, buf_str(&text)));
    }
    buf_finish(&text);
    json_decref(records);
}
