#include "control/admin/resources/admin_history.h"

#include <string.h>

#include "control/admin/admin_authz.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_apply.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_apply.h"
#include "state/change/apply/change_history.h"
#include "state/store/store.h"

void admin_history_list(struct admin_request *rq)
{
    struct admin_request_page page;
    uint64_t count = 0;
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(AUTHOR) | ADMIN_REQUEST_BIT(RESOURCE) |
                                            ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(NAME) |
                                            ADMIN_REQUEST_BIT(LIMIT) | ADMIN_REQUEST_BIT(OFFSET) |
                                            ADMIN_REQUEST_BIT(TO)))
        return;
    const struct str ns = admin_request_scope(rq);
    const struct model_ref all = {.kind = MODEL_ROUTE, .ns = ns};
    if (!admin_authz_check(rq, &all, ROLES_READ))
        return;
    struct store_read *read = admin_request_list_snapshot(rq, &page);
    if (read == NULL)
        return;
    const struct str to = admin_request_param(rq, ADMIN_REQUEST_TO);
    struct change_history_filter filter = {
        .author = admin_request_param(rq, ADMIN_REQUEST_AUTHOR),
        .resource = admin_request_param(rq, ADMIN_REQUEST_RESOURCE),
        .ns = ns,
        .name = admin_request_param(rq, ADMIN_REQUEST_NAME),
        .roles = rq->roles,
        .offset = page.offset,
        .limit = page.limit,
        .index = rq->admin->log_index,
    };
    enum model_kind kind = MODEL_NAMESPACE;
    if (filter.resource.len > 0 && !model_kind_parse_all(filter.resource, &kind)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "resource must be a kind, such as route");
    } else if (to.len > 0 && (!str_to_u64(to, INT64_MAX, &filter.to) || filter.to == 0)) {
        admin_response_error(rq, ADMIN_CODE_INVALID_PARAMETER,
                             "to must be the revision of a change");
    } else {
        json_t *changes = change_history_page(read, &filter, &count);
        admin_response_list(rq, changes, (size_t)count);
    }
    store_read_close(read);
}

static void read_revision(const char *name, const json_t *value, json_int_t min, uint64_t *ret,
                          struct model_problems *problems)
{
    if (json_is_integer(value) && json_integer_value(value) >= min)
        *ret = (uint64_t)json_integer_value(value);
    else
        model_problems_add(problems, name, "expected the revision of a change");
}

static bool is_dry_run(const char *name)
{
    return strcmp(name, "dryRun") == 0 || strcmp(name, "dry_run") == 0 ||
           strcmp(name, "onlyPlan") == 0 || strcmp(name, "only_plan") == 0;
}

static void read_secrets(struct change_apply_request *r, const json_t *value,
                         struct model_problems *problems)
{
    const struct str text = json_text_str(value);
    if (str_eq(text, STR("keep")))
        r->secrets = CHANGE_APPLY_SECRETS_KEEP;
    else if (str_eq(text, STR("restore")))
        r->secrets = CHANGE_APPLY_SECRETS_RESTORE;
    else if (str_eq(text, STR("auto")))
        r->secrets = CHANGE_APPLY_SECRETS_AUTO;
    else
        model_problems_add(problems, "secrets", "must be auto, keep or restore");
}

static void read_option(struct change_apply_request *r, const char *name, const json_t *value,
                        struct model_problems *problems)
{
    if (strcmp(name, "to") == 0)
        read_revision(name, value, 0, &r->to, problems);
    else if (strcmp(name, "undo") == 0)
        read_revision(name, value, 1, &r->undo, problems);
    else if (strcmp(name, "secrets") == 0)
        read_secrets(r, value, problems);
    else if (strcmp(name, "plan") == 0 && json_is_string(value))
        r->plan = json_text_str(value);
    else if (!is_dry_run(name)) {
        model_problems_add_as(problems, MODEL_PROBLEM_UNKNOWN_FIELD, name,
                              "unknown key; expected to or undo, plan, secrets and dryRun");
    } else if (!json_is_boolean(value) && !json_is_null(value)) {
        model_problems_add(problems, name, "expected true or false");
    } else {
        r->dry_run = r->dry_run || json_is_true(value);
    }
}

void admin_history_rollback(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE))
                       ? admin_request_object(rq)
                       : NULL;
    if (body == NULL)
        return;
    struct change_apply_request request = {.ns = admin_request_scope(rq),
                                           .source = STR("rollback")};
    if (json_object_get(body, "to") != NULL)
        request.secrets = CHANGE_APPLY_SECRETS_AUTO;
    json_each_member (name, value, body)
        read_option(&request, name, value, &problems);
    admin_apply_check_alias(body, "dryRun", "onlyPlan", &problems);
    const bool to = json_object_get(body, "to") != NULL;
    const bool undo = json_object_get(body, "undo") != NULL;
    if (problems.n == 0 && to == undo) {
        model_problems_add(
            &problems, "to",
            "give either to (the revision to roll back to) or undo (the revision of one change)");
    }
    if (problems.n == 0 && undo && request.ns.len > 0)
        model_problems_add(&problems, "undo", "cannot be limited to a namespace");
    if (problems.n > 0)
        admin_response_problems(rq, &problems);
    else
        admin_apply_submit(rq, &request);
    model_problems_finish(&problems);
    json_decref(body);
}
