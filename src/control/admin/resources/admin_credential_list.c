/* Modules and files may write any document to the collection. So the list copies only known fields
 * of the expected type and size. */
#include "control/admin/resources/admin_credential_list.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_page.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/credential.h"
#include "state/change/stored_resource.h"

enum { TEXT_MAX = 256, GROUPS_MAX = 256, PAGE_BYTES_MAX = 32 * 1024 * 1024 };

static const struct {
    const char *prefix;
    const char *type;
} types[] = {{CREDENTIAL_KEY, "key"}, {CREDENTIAL_USER, "password"}, {CREDENTIAL_JWT, "jwt"}};

struct listing {
    struct admin_request_page page;
    size_t prefix_length; /* of the collection's keys */
    size_t bytes;         /* decoded so far; a page of very large documents ends early */
    json_t *array;
};

static const char *type_of(struct str id)
{
    for (size_t i = 0; i < ARRAY_LEN(types); i++) {
        if (str_starts(id, str_of(types[i].prefix)))
            return types[i].type;
    }
    return NULL;
}

static json_t *short_text(json_t *value)
{
    return json_is_string(value) && json_string_length(value) <= TEXT_MAX ? value : NULL;
}

static json_t *describe(const struct model_document *d, const char *type)
{
    json_t *groups = json_array();
    const json_t *stored = json_object_get(d->data, "groups");
    json_t *limit = json_object_get(d->data, "rateLimit");
    for (size_t i = 0; i < json_array_size(stored) && i < GROUPS_MAX; i++) {
        if (short_text(json_array_get(stored, i)) != NULL)
            json_push_shared(groups, json_array_get(stored, i));
    }
    return json_pack("{s:s, s:s, s:O*, s:o, s:O*, s:O*, s:O*, s:s*}", "id", d->id, "type", type,
                     "caller", short_text(json_object_get(d->data, "caller")), "groups", groups,
                     "expires", short_text(json_object_get(d->data, "expires")), "rateLimit",
                     json_is_integer(limit) ? limit : NULL, "limitKey",
                     short_text(json_object_get(d->data, "limitKey")), "createdAt", d->created_at);
}

static bool is_credential(const struct admin_request *rq, struct str key, struct str prefix)
{
    (void)rq;
    return type_of(str_skip(key, prefix.len)) != NULL;
}

static bool on_document(void *user, struct str key, struct str value)
{
    struct listing *l = user;
    const char *type = type_of(str_skip(key, l->prefix_length));
    if (l->bytes > PAGE_BYTES_MAX)
        return false;
    l->bytes += value.len;
    struct model_resource *r = admin_lookup_decode(MODEL_DOCUMENT, value);
    if (r != NULL)
        json_push(l->array, describe(&r->document, type));
    model_destroy(r);
    return true;
}

static void reply(struct admin_request *rq, struct store_read *read,
                  const struct model_ref *documents, struct listing *l)
{
    const struct model_ref collection = {
        .kind = MODEL_COLLECTION, .ns = documents->ns, .name = documents->collection};
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    if (stored_resource_exists(read, &collection) && model_key(&prefix, documents)) {
        l->prefix_length = prefix.len;
        l->array = json_array();
        const struct admin_page_list list = {STORE_DOCUMENTS, buf_str(&prefix), is_credential,
                                             on_document, l};
        admin_response_list(rq, l->array, (size_t)admin_page_read(rq, read, &list, &l->page));
    } else {
        admin_stored_reply_not_found(rq, &collection);
    }
    buf_finish(&prefix);
}

void admin_credential_list_get(struct admin_request *rq)
{
    struct listing l = {0};
    const struct model_ref documents = {.kind = MODEL_DOCUMENT,
                                        .ns = admin_request_ns(rq),
                                        .collection =
                                            admin_request_param(rq, ADMIN_REQUEST_COLLECTION)};
    if (documents.ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
        return;
    }
    if (!admin_authz_check(rq, &documents, ROLES_WRITE))
        return;
    if (documents.collection.len == 0) {
        admin_response_error(rq, ADMIN_CODE_COLLECTION_REQUIRED, "collection is required");
        return;
    }
    struct store_read *read = admin_request_list_snapshot(rq, &l.page);
    if (read == NULL)
        return;
    reply(rq, read, &documents, &l);
    store_read_close(read);
}
