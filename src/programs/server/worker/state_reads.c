#include "programs/server/worker/state_reads.h"

#include "config/model/reserved_name.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_limit.h"
#include "programs/server/worker/storage_reads.h"
#include "proxy/setup/pagination.h"
#include "state/change/stored_documents.h"
#include "state/change/stored_resource.h"
#include "state/store/store_clock.h"

static json_t *read_documents(struct store_read *read, enum script_state_op op,
                              const json_t *collection, const json_t *args, struct err *e)
{
    struct stored_documents_page page = {.bytes_max = UINT64_MAX};
    const struct str id = json_text_member(args, "id");
    if (op == SCRIPT_GET_DOCUMENTS) {
        return pagination_limit(args, &page.limit, e) && pagination_offset(args, &page.offset, e)
                   ? stored_documents_list(read, collection, page)
                   : NULL;
    }
    if (id.len > 0)
        return stored_documents_get(read, collection, id);
    (void)err_set(e, ERR_INVALID, "id is required");
    return NULL;
}

static json_t *run(struct store_read *read, enum script_state_op op, struct str ns,
                   const json_t *args, struct err *e)
{
    const struct str name =
        json_text_member(args, op == SCRIPT_GET_COLLECTION ? "name" : "collection");
    json_auto_t *collection =
        stored_documents_collection(read, ns, json_text_member(args, "namespace"), name, e);
    if (collection == NULL || op == SCRIPT_GET_COLLECTION)
        return json_incref(collection);
    return read_documents(read, op, collection, args, e);
}

/* Returns the data of a secret in the module's namespace, or JSON null if it does not exist. */
static json_t *get_secret(struct store_read *read, struct str ns, struct str name)
{
    const struct model_ref ref = {.kind = MODEL_SECRET, .ns = ns, .name = name};
    struct str value = {0};
    struct err e;
    struct model_resource *r = NULL;
    if (stored_resource_get(read, &ref, &value))
        r = model_decode_stored(MODEL_SECRET, store_value_json(value), &e);
    json_t *result = r != NULL ? json_text_string(str_of(r->secret.data)) : json_null();
    model_destroy(r);
    return result;
}

static bool add_secret(void *user, struct str key, struct str value)
{
    (void)key;
    struct err e;
    struct model_resource *r = model_decode_stored(MODEL_SECRET, store_value_json(value), &e);
    if (r != NULL && !reserved_name_is(str_of(r->secret.name)))
        json_put_str(user, r->secret.name, str_of(r->secret.data));
    model_destroy(r);
    return true;
}

/* Returns all secrets of the module's namespace, by name. */
static json_t *get_secrets(struct store_read *read, struct str ns)
{
    const struct model_ref ref = {.kind = MODEL_SECRET, .ns = ns};
    json_t *all = json_object();
    stored_resource_each(read, &ref, add_secret, all);
    return all;
}

static bool write_result(json_t *result, struct buf *out, struct err *e)
{
    const bool ok = result != NULL && json_text_write(out, result);
    if (result != NULL && !ok)
        (void)err_set(e, ERR_TOO_LARGE, SCRIPT_STATE_RESULT_TOO_LARGE);
    json_decref(result);
    return ok;
}

static uint64_t clock_ms(struct store_read *read)
{
    const struct store_clock c = store_clock_of(read);
    return store_clock_ms(&c);
}

bool state_reads_run(struct store_read *read, enum script_state_op op, struct str ns,
                     struct str module, struct str args, struct buf *out, struct err *e)
{
    bool ok = false;
    json_t *object = json_limit_parse(args, JSON_LIMIT_RESOURCE, e);
    if (object == NULL)
        return false;
    const struct str name = json_text_member(object, "name");
    if (op == SCRIPT_STORAGE_GET)
        ok = storage_reads_get(read, ns, object, clock_ms(read), out, e);
    else if (op == SCRIPT_STORAGE_LIST)
        ok = storage_reads_list(read, ns, object, clock_ms(read), out, e);
    else if (op == SCRIPT_GET_SECRET && reserved_name_is(name) &&
             !str_starts(module, STR(RESERVED_NAME_MODULE_PREFIX)))
        ok = write_result(json_null(), out, e);
    else if (op == SCRIPT_GET_SECRET)
        ok = write_result(get_secret(read, ns, name), out, e);
    else if (op == SCRIPT_GET_SECRETS)
        ok = write_result(get_secrets(read, ns), out, e);
    else
        ok = write_result(run(read, op, ns, object, e), out, e);
    json_decref(object);
    return ok;
}
