#include "control/admin/resources/admin_stored.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_account.h"
#include "control/admin/resources/admin_list.h"
#include "control/admin/resources/admin_page.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_scan.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

enum { PAGE_BYTES_MAX = 32 * 1024 * 1024, PAGE_MEMORY_MAX = 256 * 1024 * 1024 };

bool admin_stored_has_namespace(const struct admin_options *o, struct store_read *read,
                                struct str ns)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = ns};
    const bool implied = o->default_namespace && str_eq(ns, STR("default"));
    return implied || stored_resource_exists(read, &ref);
}

void admin_stored_reply_not_found(struct admin_request *rq, const struct model_ref *ref)
{
    char label[MODEL_LABEL_SIZE];
    model_ref_label(ref, label);
    admin_response_error(rq, ADMIN_CODE_NOT_FOUND, "%s: not found", label);
}

void admin_stored_reply_unreadable(struct admin_request *rq, const struct model_ref *ref)
{
    char label[MODEL_LABEL_SIZE];
    model_ref_label(ref, label);
    admin_response_error(rq, ADMIN_CODE_INTERNAL_ERROR, "%s: cannot be decoded: see the server log",
                         label);
}

bool admin_stored_require(struct admin_request *rq, const struct model_ref *ref)
{
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return false;
    const bool exists = stored_resource_exists(read, ref);
    store_read_close(read);
    if (!exists)
        admin_stored_reply_not_found(rq, ref);
    return exists;
}

void admin_stored_reply(struct admin_request *rq, struct store_read *read,
                        const struct model_ref *ref)
{
    struct str value = {0};
    if (!stored_resource_get(read, ref, &value)) {
        admin_stored_reply_not_found(rq, ref);
        return;
    }
    struct model_resource *r = admin_lookup_decode_intact(read, ref, value);
    if (r != NULL) {
        const struct admin_options *o = &rq->admin->options;
        admin_response_resource(rq, admin_account_encode(rq, r), store_value_revision(value),
                                o->source_of != NULL ? o->source_of(o->user, read, ref) : NULL);
    } else {
        admin_stored_reply_unreadable(rq, ref);
    }
    model_destroy(r);
}

struct listing {
    struct admin_request *rq;
    struct store_read *read;
    size_t bytes;
    size_t memory; /* of the parsed page */
    json_t *array;
};

static bool can_list(const struct admin_request *rq, struct str key, struct str prefix)
{
    (void)prefix;
    return admin_authz_can_list(rq, key);
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct listing *l = user;
    if (l->memory > PAGE_MEMORY_MAX || (l->bytes > 0 && l->bytes + value.len > PAGE_BYTES_MAX))
        return false;
    l->bytes += value.len;
    l->memory += json_scan_measure(store_value_json(value)).memory;
    struct model_resource *r = admin_list_decode(l->rq, l->read, key, value);
    if (r != NULL)
        json_push(l->array, admin_account_encode(l->rq, r));
    model_destroy(r);
    return true;
}

void admin_stored_reply_list(struct admin_request *rq, struct store_read *read, struct str prefix,
                             const struct admin_request_page *page)
{
    struct listing l = {.rq = rq, .read = read, .array = json_array()};
    const struct admin_page_list list = {stored_resource_table(rq->kind), prefix, can_list,
                                         on_stored, &l};
    admin_response_list(rq, l.array, (size_t)admin_page_read(rq, read, &list, page));
}
