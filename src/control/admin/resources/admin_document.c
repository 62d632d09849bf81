#include "control/admin/resources/admin_document.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_input.h"
#include "control/admin/resources/admin_patch.h"
#include "control/admin/resources/admin_stored.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_visibility.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

/* A document's address from the path and query; missing parts are empty. */
struct address {
    struct str ns;
    struct str collection;
    struct str id;
};

/* Handles document, document/ID and document/NAMESPACE/COLLECTION/ID. */
static struct address given_address(const struct admin_request *rq)
{
    if (rq->part_count == 3)
        return (struct address){rq->parts[0], rq->parts[1], rq->parts[2]};
    return (struct address){
        .ns = admin_request_param(rq, ADMIN_REQUEST_NAMESPACE),
        .collection = admin_request_param(rq, ADMIN_REQUEST_COLLECTION),
        .id = rq->part_count == 1 ? rq->parts[0] : (struct str){0},
    };
}

/* Resolves the address and authorizes a read. Returns false after responding. */
static bool resolve_address(struct admin_request *rq, struct model_ref *ret)
{
    struct address given = given_address(rq);
    struct str ns = given.ns.len > 0 ? given.ns : admin_request_ns(rq);
    if (ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
        return false;
    }
    if (given.collection.len == 0) {
        admin_response_error(rq, ADMIN_CODE_COLLECTION_REQUIRED, "collection is required");
        return false;
    }
    *ret = (struct model_ref){MODEL_DOCUMENT, ns, given.collection, given.id};
    return admin_authz_check(rq, ret, ROLES_READ);
}

/* Returns false after responding if the collection is missing, unreadable or private. */
static bool is_readable(struct admin_request *rq, struct store_read *read,
                        const struct model_ref *document)
{
    struct model_ref ref = {
        .kind = MODEL_COLLECTION, .ns = document->ns, .name = document->collection};
    struct str value = {0};
    if (!stored_resource_get(read, &ref, &value)) {
        admin_stored_reply_not_found(rq, &ref);
        return false;
    }
    struct model_resource *r = admin_lookup_decode(MODEL_COLLECTION, value);
    bool readable = r != NULL && r->collection.visibility != MODEL_VISIBILITY_PRIVATE;
    if (r == NULL)
        admin_stored_reply_unreadable(rq, &ref);
    else if (!readable)
        admin_response_error(rq, ADMIN_CODE_COLLECTION_PRIVATE, "collection is private");
    model_destroy(r);
    return readable;
}

bool admin_document_are_public(const struct admin *a, struct str ns, struct str collection)
{
    const struct model_ref document = {.kind = MODEL_DOCUMENT, .ns = ns, .collection = collection};
    struct change_visibility contents = {0};
    struct store_read *read = NULL;
    struct err e = {0};
    if (store_read_begin(a->options.store, &read, &e) != ERR_OK)
        return false;
    const bool shown = change_visibility_is_shown(&contents, read, &document);
    return store_read_end(read, NULL) == ERR_OK && shown;
}

void admin_document_list(struct admin_request *rq)
{
    struct admin_request_page page;
    struct model_ref ref;
    if (!resolve_address(rq, &ref))
        return;
    struct store_read *read = admin_request_list_snapshot(rq, &page);
    if (read == NULL)
        return;
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    if (!model_key(&prefix, &ref))
        admin_response_error(rq, ADMIN_CODE_INVALID_PATH, "namespace and collection are too long");
    else if (is_readable(rq, read, &ref))
        admin_stored_reply_list(rq, read, buf_str(&prefix), &page);
    buf_finish(&prefix);
    store_read_close(read);
}

void admin_document_get(struct admin_request *rq)
{
    struct model_ref ref;
    if (!resolve_address(rq, &ref))
        return;
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    if (is_readable(rq, read, &ref))
        admin_stored_reply(rq, read, &ref);
    store_read_close(read);
}

/* Adds the address to body and authorizes the write. Takes ownership of body, which may be NULL.
 * Returns NULL after responding. */
static json_t *with_address(struct admin_request *rq, json_t *body, struct model_problems *problems)
{
    struct address given = given_address(rq);
    if (body == NULL)
        return NULL;
    admin_input_set(rq, body, "id", given.id, problems);
    admin_input_set_ns(rq, body, rq->part_count == 3 ? given.ns : (struct str){0}, problems);
    admin_input_set(rq, body, "collection", given.collection, problems);
    if (admin_authz_body(rq, body) && admin_input_keeps_numbers(rq))
        return body;
    json_decref(body);
    model_problems_finish(problems);
    return NULL;
}

/* Returns a document with the body as its data, or NULL after responding. */
static json_t *parse_data(struct admin_request *rq, struct model_problems *problems)
{
    json_t *data = admin_request_json(rq);
    return with_address(rq, data != NULL ? json_pack("{s:o}", "data", data) : NULL, problems);
}

/* Returns the body as a document, completed from the path and query. */
static json_t *parse_document(struct admin_request *rq, struct model_problems *problems)
{
    return with_address(rq, admin_request_object(rq), problems);
}

void admin_document_put_data(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = parse_data(rq, &problems);
    if (body != NULL)
        admin_input_put(rq, body, &problems);
}

void admin_document_put(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = parse_document(rq, &problems);
    if (body != NULL)
        admin_input_put(rq, body, &problems);
}

void admin_document_patch_data(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *patch = admin_patch_is_accepted(rq) ? parse_data(rq, &problems) : NULL;
    if (patch != NULL)
        admin_patch_run(rq, patch, &problems);
}

void admin_document_patch(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *patch = admin_patch_is_accepted(rq) ? parse_document(rq, &problems) : NULL;
    if (patch != NULL)
        admin_patch_run(rq, patch, &problems);
}

/* Rejects fields outside the address: a misspelled "id" would delete the whole collection. */
static void check_fields(json_t *body, struct model_problems *problems)
{
    json_each_member (name, value, body) {
        struct str s = str_of(name);
        if (!str_eq(s, STR("id")) && !str_eq(s, STR("namespace")) && !str_eq(s, STR("collection")))
            model_problems_add_as(problems, MODEL_PROBLEM_UNKNOWN_FIELD, name, "unknown field");
    }
}

void admin_document_delete(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = parse_document(rq, &problems);
    if (body == NULL)
        return;
    check_fields(body, &problems);
    bool has_id = json_object_get(body, "id") != NULL;
    for (size_t i = 0; i < rq->unknown.n && !has_id;
         i++) /* a misspelled "id", as in check_fields() */
        model_problems_add_as(&problems, MODEL_PROBLEM_UNKNOWN_PARAMETER, rq->unknown.v[i],
                              "unknown query parameter");
    struct model_ref ref = {.kind = MODEL_DOCUMENT};
    ref.ns = admin_input_string(body, "namespace", admin_request_ns(rq), &problems);
    ref.collection = admin_input_string(body, "collection", (struct str){0}, &problems);
    if (has_id)
        ref.name = admin_input_string(body, "id", (struct str){0}, &problems);
    admin_input_delete(rq, &ref, &problems);
    json_decref(body);
}
