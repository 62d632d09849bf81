#include "control/admin/resources/admin_patch.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_condition.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_change.h"
#include "control/admin/resources/admin_document.h"
#include "control/admin/resources/admin_input.h"
#include "control/admin/resources/admin_stored.h"
#include "core/codec/json/json.h"
#include "state/change/pipeline/change.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

/* When clients patch one resource concurrently, one succeeds per round, so this bounds their
 * number. */
enum { ATTEMPTS_MAX = 200 };

bool admin_patch_is_accepted(struct admin_request *rq)
{
    static const char type[] = "application/json-patch+json";
    const struct http_header *f =
        http_head_find(&rq->x->request->headers, HTTP_HEADER_CONTENT_TYPE);
    if (f == NULL || !str_starts_nocase(f->value, str_of(type)))
        return true;
    admin_response_error(
        rq, ADMIN_CODE_UNSUPPORTED_MEDIA_TYPE,
        "JSON Patch is not supported: send a JSON Merge Patch (application/merge-patch+json)");
    return false;
}

static struct model_ref address(const struct admin_request *rq, struct model_problems *problems)
{
    const bool document = rq->kind == MODEL_DOCUMENT;
    struct model_ref ref = {.kind = rq->kind};
    ref.name = admin_input_string(rq->patch, document ? "id" : "name", (struct str){0}, problems);
    if (model_kind_has_namespace(rq->kind))
        ref.ns = admin_input_string(rq->patch, "namespace", admin_request_ns(rq), problems);
    if (document)
        ref.collection = admin_input_string(rq->patch, "collection", (struct str){0}, problems);
    return ref;
}

/* Returns the stored resource, or NULL after responding. */
static struct model_resource *read_stored(struct admin_request *rq, const struct model_ref *ref,
                                          uint64_t *revision)
{
    struct str value = {0};
    struct model_resource *r = NULL;
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return NULL;
    if (!stored_resource_get(read, ref, &value)) {
        admin_stored_reply_not_found(rq, ref);
    } else if (ref->kind == MODEL_DOCUMENT &&
               !admin_document_are_public(rq->admin, ref->ns, ref->collection)) {
        admin_response_error(rq, ADMIN_CODE_COLLECTION_PRIVATE, "collection is private");
    } else {
        *revision = store_value_revision(value);
        r = admin_lookup_decode_intact(read, ref, value);
        if (r == NULL)
            admin_stored_reply_unreadable(rq, ref);
    }
    store_read_close(read);
    return r;
}

static void attempt(struct admin_request *rq)
{
    struct model_problems problems = {0};
    uint64_t wanted = 0;
    uint64_t revision = 0;
    const struct model_ref ref = address(rq, &problems);
    model_problems_finish(&problems); /* admin_patch_run() found none */
    if (!admin_condition_parse(rq, &wanted))
        return;
    struct model_resource *stored = read_stored(rq, &ref, &revision);
    if (stored == NULL)
        return;
    struct model_resource *put =
        admin_input_decode(rq, model_merge(stored, rq->patch), stored, &problems);
    model_destroy(stored);
    if (put == NULL)
        return;
    if (wanted != CHANGE_ANY && wanted != CHANGE_PRESENT)
        admin_change_put(rq, put);
    else if (++rq->attempts < ATTEMPTS_MAX)
        admin_change_put_at(rq, put, revision, attempt);
    else
        admin_change_put_at(rq, put, revision, NULL);
}

void admin_patch_run(struct admin_request *rq, json_t *patch, struct model_problems *problems)
{
    rq->patch = patch;
    const struct model_ref ref = address(rq, problems);
    if (problems->n > 0)
        admin_response_problems(rq, problems);
    else if (admin_authz_check(rq, &ref, ROLES_WRITE))
        attempt(rq);
    model_problems_finish(problems);
}
