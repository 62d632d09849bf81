#include "control/admin/resources/admin_change.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_condition.h"
#include "control/admin/admin_hidden.h"
#include "control/admin/admin_idempotency.h"
#include "control/admin/admin_response.h"
#include "control/admin/auth/admin_account.h"
#include "control/admin/resources/admin_document.h"
#include "core/codec/json/json_access.h"
#include "state/change/pipeline/change.h"

/* Returns the stored resource for a 412 response; JSON null if it is absent or a private
 * document. */
static json_t *current(const struct admin_request *rq, const struct change_result *result)
{
    const struct str ns = json_text_member(result->stored, "namespace");
    const struct str collection = json_text_member(result->stored, "collection");
    const bool hidden =
        rq->kind == MODEL_DOCUMENT && !admin_document_are_public(rq->admin, ns, collection);
    return result->stored == NULL || hidden ? json_null() : json_incref(result->stored);
}

static void reply(struct admin_request *rq, const struct change_result *result)
{
    if (result->error.code == ERR_CHANGED) {
        admin_response_precondition_failed(rq, &result->error, current(rq, result),
                                           result->revision);
    } else if (result->problems.n > 0) {
        admin_response_problems(rq, &result->problems);
    } else if (result->error.code != ERR_OK) {
        admin_response_err(rq, &result->error);
    } else if (rq->is_put && rq->is_dry_run) {
        admin_response_with_warnings(rq, result->created ? 201 : 200, json_incref(result->stored),
                                     &result->warnings);
    } else if (rq->is_put) {
        json_t *stored = json_copy(result->stored);
        if (rq->secret != NULL)
            json_put(stored, rq->secret_name != NULL ? rq->secret_name : "token",
                     json_string(rq->secret));
        admin_response_stored(rq, result->created ? 201 : 200, stored, result->revision,
                              &result->warnings);
    } else {
        admin_response_with_warnings(rq, 200, json_null(), &result->warnings);
    }
}

static void on_changed(void *user, const struct change_result *result)
{
    struct admin_request *rq = user;
    if (!admin_request_end_change(rq))
        return;
    if (result->error.code != ERR_OK && admin_idempotency_replay(rq))
        return;
    if (result->error.code == ERR_CHANGED && rq->on_conflict != NULL)
        rq->on_conflict(rq);
    else
        reply(rq, result);
}

static void run(struct admin_request *rq, struct change_item item)
{
    struct change_request request = {
        .items = &item,
        .item_count = 1,
        .author = rq->author,
        .source = STR("admin"),
        .roles = rq->roles,
        .idempotency = rq->idempotency,
        .dry_run = rq->is_dry_run,
        .hides_fields = admin_hidden_is_console(rq),
    };
    request.idempotency.is_secret = rq->secret != NULL;
    rq->is_put = item.command == CHANGE_PUT;
    admin_request_begin_change(rq);
    change_submit(rq->admin->options.changes, &request, on_changed, rq);
}

static void submit(struct admin_request *rq, struct change_item item)
{
    const struct model_ref ref =
        item.command == CHANGE_PUT ? model_ref_of(item.resource) : item.ref;
    if (admin_authz_check(rq, &ref, ROLES_WRITE))
        admin_account_prepare(rq, item, run);
    else
        model_destroy(item.resource);
}

void admin_change_put(struct admin_request *rq, struct model_resource *put)
{
    struct change_item item = {.command = CHANGE_PUT, .resource = put, .path = ""};
    if (admin_condition_parse(rq, &item.revision))
        submit(rq, item);
    else
        model_destroy(put);
}

void admin_change_put_at(struct admin_request *rq, struct model_resource *put, uint64_t revision,
                         admin_request_fn changed)
{
    rq->on_conflict = changed;
    submit(rq, (struct change_item){
                   .command = CHANGE_PUT, .resource = put, .path = "", .revision = revision});
}

void admin_change_put_own(struct admin_request *rq, struct model_resource *put, uint64_t revision)
{
    const struct change_item item = {
        .command = CHANGE_PUT, .resource = put, .path = "", .revision = revision};
    admin_account_prepare(rq, item, run);
}

void admin_change_delete(struct admin_request *rq, const struct model_ref *ref)
{
    struct change_item item = {.command = CHANGE_DELETE, .ref = *ref, .path = ""};
    if (!admin_condition_parse(rq, &item.revision))
        return;
    if (item.revision != CHANGE_ANY && ref->name.len == 0) {
        admin_response_error(rq, ADMIN_CODE_INVALID_HEADER,
                             "a precondition applies to one document, not to a whole collection");
    } else {
        submit(rq, item);
    }
}
