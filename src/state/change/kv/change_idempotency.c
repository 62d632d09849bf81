#include "state/change/kv/change_idempotency.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/kv/kv_value.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/staged.h"
#include "state/store/store_clock.h"

enum { VALUE_MAX = STAGED_PART_MAX - 2 * STORE_KEY_MAX };

bool change_idempotency_find(struct store_read *read, struct str name,
                             struct change_idempotency_response *ret)
{
    uint64_t revision = 0;
    json_t *record = system_entries_get(read, SYSTEM_ENTRIES_IDEMPOTENCY, name, &revision);
    if (record == NULL)
        return false;
    const struct str request = json_text_member(record, "request");
    const json_t *stored_revision = json_object_get(record, "revision");
    const json_t *warnings = json_object_get(record, "warnings");
    *ret = (struct change_idempotency_response){
        .request = mem_dup(request.p, request.len),
        .is_secret = json_get_bool(record, "secret"),
        .created = json_get_bool(record, "created"),
        .stored = json_incref(json_object_get(record, "stored")),
        .revision =
            stored_revision != NULL ? (uint64_t)json_integer_value(stored_revision) : revision,
    };
    json_each (warning, warnings)
        model_problems_add(&ret->warnings, "", "%s", json_string_value(warning));
    json_decref(record);
    return true;
}

void change_idempotency_finish(struct change_idempotency_response *a)
{
    free(a->request);
    json_decref(a->stored);
    model_problems_finish(&a->warnings);
}

/* Returns the resource of the response, without a module source that would fill the record. */
static json_t *stored_for_replay(json_t *stored)
{
    if (json_string_length(json_object_get(stored, "payload")) <= VALUE_MAX / 2)
        return json_incref(stored);
    json_t *shorter = json_copy(stored);
    (void)json_object_del(shorter, "payload");
    return shorter;
}

static json_t *describe(const struct change_idempotency *idempotency,
                        const struct change_result *result, uint64_t revision)
{
    json_t *record = json_object();
    json_t *warnings = json_array();
    json_put_str(record, "request", str_of(idempotency->request));
    json_put_bool(record, "secret", idempotency->is_secret);
    json_put_bool(record, "created", result->created);
    if (result->stored != NULL)
        json_put(record, "stored", stored_for_replay(result->stored));
    if (revision != 0)
        json_put_int(record, "revision", (json_int_t)revision);
    for (size_t i = 0; i < result->warnings.n; i++)
        json_push(warnings, json_text_string(str_of(result->warnings.v[i].text)));
    json_put(record, "warnings", warnings);
    return record;
}

enum err_code change_idempotency_record(struct change_idempotency_record *n, struct store *store,
                                        const struct change_idempotency *idempotency,
                                        const struct change_result *result, uint64_t revision,
                                        struct err *e)
{
    struct store_read *read = NULL;
    struct buf text;
    if (store_read_begin(store, &read, e) != ERR_OK)
        return e->code;
    const struct store_clock clock = store_clock_of(read);
    json_t *existing = system_entries_get(read, SYSTEM_ENTRIES_IDEMPOTENCY,
                                          str_of(idempotency->name), &n->revision);
    json_decref(existing);
    if (store_read_end(read, e) != ERR_OK)
        return e->code;
    if (existing != NULL)
        return err_set(e, ERR_CHANGED, "this change was already applied");
    json_t *record = describe(idempotency, result, revision);
    buf_init(&n->key, STORE_KEY_MAX);
    buf_init(&n->value, VALUE_MAX);
    buf_init(&text, VALUE_MAX);
    const bool fits =
        system_entries_key(&n->key, SYSTEM_ENTRIES_IDEMPOTENCY, str_of(idempotency->name)) &&
        json_text_write(&text, record) &&
        kv_value_write(&n->value, store_clock_ms(&clock) + CHANGE_IDEMPOTENCY_TTL_MS,
                       buf_str(&text));
    buf_finish(&text);
    json_decref(record);
    return fits ? ERR_OK
                : err_set(e, ERR_TOO_LARGE,
                          "the response is too large to store for an idempotent replay");
}

void change_idempotency_record_finish(struct change_idempotency_record *n)
{
    buf_finish(&n->key);
    buf_finish(&n->value);
    *n = (struct change_idempotency_record){.revision = 0};
}
