#include "state/change/stored_documents.h"

#include "config/model/reserved_name.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

struct listing {
    json_t *array;
    struct stored_documents_page left;
    bool is_too_large;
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

json_t *stored_documents_collection(struct store_read *read, struct str module_ns, struct str ns,
                                    struct str name, struct err *e)
{
    struct scope scope = {.module_ns = module_ns, .ns = ns.len > 0 ? ns : module_ns};
    resolve(read, &scope, &name);
    return require_collection(read, &scope, name, e);
}

static struct model_ref ref_in(const json_t *collection, struct str id)
{
    return (struct model_ref){.kind = MODEL_DOCUMENT,
                              .ns = json_text_member(collection, "namespace"),
                              .collection = json_text_member(collection, "name"),
                              .name = id};
}

json_t *stored_documents_get(struct store_read *read, const json_t *collection, struct str id)
{
    const struct model_ref ref = ref_in(collection, id);
    return get_one(read, &ref);
}

static bool add_document(void *user, struct str key, struct str value)
{
    (void)key;
    struct listing *l = user;
    if (l->left.offset > 0) {
        l->left.offset--;
        return true;
    }
    l->is_too_large = value.len > l->left.bytes_max;
    if (l->is_too_large)
        return false;
    l->left.bytes_max -= value.len;
    json_t *document = api_form(MODEL_DOCUMENT, value);
    if (document != NULL && json_array_append_new(l->array, document) == 0)
        l->left.limit--;
    return l->left.limit > 0;
}

json_t *stored_documents_list(struct store_read *read, const json_t *collection,
                              struct stored_documents_page page)
{
    struct listing l = {.array = json_array(), .left = page};
    const struct model_ref ref = ref_in(collection, (struct str){0});
    if (page.limit > 0)
        stored_resource_each(read, &ref, add_document, &l);
    if (!l.is_too_large)
        return l.array;
    json_decref(l.array);
    return NULL;
}
