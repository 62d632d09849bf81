#include "programs/server/worker/state_reads.h"

#include "config/model/reserved_name.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_limit.h"
#include "programs/server/worker/storage_reads.h"
#include "proxy/setup/pagination.h"
#include "state/change/stored_resource.h"
#include "state/store/store_clock.h"

struct listing {
    json_t *array;
    uint64_t skip;
    uint64_t left;
};

/* Returns the API form of a stored resource, or NULL if it cannot be decoded. */
static json_t *api_form(enum model_kind kind, struct str value)
{
    struct err e;
    struct model_resource *r = model_decode_stored(kind, store_value_json(value), &e);
    json_t *result = r == NULL ? NULL : model_encode(r, MODEL_TO_API);
    model_destroy(r);
    return result;
}

/* Returns the referenced resource, or JSON null if it does not exist. */
static json_t *get_one(struct store_read *read, const struct model_ref *ref)
{
    struct str value = {0};
    json_t *result = NULL;
    if (stored_resource_get(read, ref, &value))
        result = api_form(ref->kind, value);
    return result != NULL ? result : json_null();
}

/* The calling module's namespace, and the namespace being read. */
struct scope {
    struct str module_ns;
    struct str ns;
};

/* Returns the collection in API form. Returns NULL and sets e if it does not exist or is private to
 * another namespace. */
static json_t *require_collection(struct store_read *read, const struct scope *scope,
                                  struct str name, struct err *e)
{
    struct model_ref ref = {.kind = MODEL_COLLECTION, .ns = scope->ns, .name = name};
    if (name.len == 0) {
        (void)err_set(e, ERR_INVALID, "collection is required");
        return NULL;
    }
    json_t *found = reserved_name_is(name) ? json_null() : get_one(read, &ref);
    if (!str_eq(scope->module_ns, scope->ns) &&
        !str_eq(json_text_member(found, "visibility"), STR("public"))) {
        (void)err_set(
            e, ERR_FORBIDDEN,
            "collection %.*s/%.*s is not public or not found: modules read only the public "
            "collections of other namespaces",
            STR_ARG(scope->ns), STR_ARG(name));
    } else if (!json_is_object(found)) {
        (void)err_set(e, ERR_NOT_FOUND, "collection %.*s/%.*s: not found", STR_ARG(scope->ns),
                      STR_ARG(name));
    } else {
        return found;
    }
    json_decref(found);
    return NULL;
}

/* Resolves "other/users" to collection users in namespace other, unless the current namespace has a
 * collection of that full name. */
static void resolve(struct store_read *read, struct scope *scope, struct str *name)
{
    struct model_ref ref = {.kind = MODEL_COLLECTION, .ns = scope->ns, .name = *name};
    const size_t slash = str_index(*name, '/', 0);
    if (slash == name->len)
        return;
    json_t *found = get_one(read, &ref);
    if (!json_is_object(found)) {
        scope->ns = str_slice(*name, 0, slash);
        *name = str_skip(*name, slash + 1);
    }
    json_decref(found);
}

static bool add_document(void *user, struct str key, struct str value)
{
    (void)key;
    struct listing *l = user;
    if (l->skip > 0) {
        l->skip--;
        return true;
    }
    if (l->left == 0)
        return false;
    json_t *document = api_form(MODEL_DOCUMENT, value);
    if (document != NULL && json_array_append_new(l->array, document) == 0)
        l->left--;
    return l->left > 0;
}

static json_t *list_documents(struct store_read *read, struct str ns, struct str collection,
                              const json_t *args, struct err *e)
{
    struct listing l = {0};
    struct model_ref ref = {.kind = MODEL_DOCUMENT, .ns = ns, .collection = collection};
    if (!pagination_limit(args, &l.left, e) || !pagination_offset(args, &l.skip, e))
        return NULL;
    l.array = json_array();
    if (l.left > 0)
        stored_resource_each(read, &ref, add_document, &l);
    return l.array;
}

static json_t *read_documents(struct store_read *read, enum script_state_op op, struct scope *scope,
                              const json_t *args, struct err *e)
{
    struct str collection = json_text_member(args, "collection");
    resolve(read, scope, &collection);
    json_t *found = require_collection(read, scope, collection, e);
    json_decref(found);
    if (found == NULL)
        return NULL;
    if (op == SCRIPT_GET_DOCUMENTS)
        return list_documents(read, scope->ns, collection, args, e);
    struct model_ref ref = {.kind = MODEL_DOCUMENT,
                            .ns = scope->ns,
                            .collection = collection,
                            .name = json_text_member(args, "id")};
    if (ref.name.len > 0)
        return get_one(read, &ref);
    (void)err_set(e, ERR_INVALID, "id is required");
    return NULL;
}

static json_t *run(struct store_read *read, enum script_state_op op, struct str ns,
                   const json_t *args, struct err *e)
{
    struct str given = json_text_member(args, "namespace");
    struct scope scope = {.module_ns = ns, .ns = given.len > 0 ? given : ns};
    if (op == SCRIPT_GET_COLLECTION) {
        struct str name = json_text_member(args, "name");
        resolve(read, &scope, &name);
        return require_collection(read, &scope, name, e);
    }
    return read_documents(read, op, &scope, args, e);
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
