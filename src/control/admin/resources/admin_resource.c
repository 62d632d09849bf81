#include "control/admin/resources/admin_resource.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_input.h"
#include "control/admin/resources/admin_list.h"
#include "control/admin/resources/admin_patch.h"
#include "control/admin/resources/admin_stored.h"
#include "core/codec/json/json.h"
#include "state/store/store.h"

/* Returns the name from KIND, KIND/NAME or, for namespaced kinds, KIND/NAMESPACE/NAME. */
static struct str path_name(const struct admin_request *rq)
{
    return rq->part_count > 0 ? rq->parts[rq->part_count - 1] : (struct str){0};
}

/* Returns the namespace from the path or query; empty if absent. */
static struct str given_ns(const struct admin_request *rq)
{
    if (!model_kind_has_namespace(rq->kind))
        return (struct str){0};
    return rq->part_count > 1 ? rq->parts[0] : admin_request_param(rq, ADMIN_REQUEST_NAMESPACE);
}

/* Builds the key prefix of a list: for one namespace, or for all if ns is "" or "*". */
static bool list_prefix(struct buf *prefix, enum model_kind kind, struct str ns)
{
    bool all = !model_kind_has_namespace(kind) || ns.len == 0 || str_eq(ns, STR("*"));
    struct model_ref ref = {.kind = kind, .ns = ns};
    if (all)
        return buf_addf(prefix, "%s%c", model_kind_name(kind), '\0');
    return model_key(prefix, &ref);
}

/* Any caller may list namespaces; the list shows only the readable ones. */
static bool may_list(struct admin_request *rq)
{
    const struct str ns = admin_request_ns(rq);
    struct model_ref all = {.kind = rq->kind};
    if (model_kind_has_namespace(rq->kind) && !str_eq(ns, STR("*")))
        all.ns = ns;
    return rq->kind == MODEL_NAMESPACE || admin_authz_check(rq, &all, ROLES_READ);
}

void admin_resource_list(struct admin_request *rq)
{
    struct admin_request_page page;
    if (!may_list(rq))
        return;
    struct store_read *read = admin_request_list_snapshot(rq, &page);
    if (read == NULL)
        return;
    struct str given = given_ns(rq);
    struct buf prefix;
    buf_init(&prefix, STORE_KEY_MAX);
    if (given.len > 0 && !str_eq(given, STR("*")) &&
        !admin_stored_has_namespace(&rq->admin->options, read, given))
        admin_response_error(rq, ADMIN_CODE_NOT_FOUND, "namespace %.*s: not found", STR_ARG(given));
    else if (!list_prefix(&prefix, rq->kind, admin_request_ns(rq)))
        admin_response_error(rq, ADMIN_CODE_INVALID_PATH, "the namespace is too long");
    else if (admin_request_is_page(rq))
        admin_stored_reply_list(rq, read, buf_str(&prefix), &page);
    else
        admin_list_reply(rq, buf_str(&prefix));
    buf_finish(&prefix);
    store_read_close(read);
}

void admin_resource_get(struct admin_request *rq)
{
    struct model_ref ref = {.kind = rq->kind, .name = path_name(rq)};
    if (model_kind_has_namespace(rq->kind))
        ref.ns = rq->part_count > 1 ? rq->parts[0] : admin_request_ns(rq);
    if (model_kind_has_namespace(rq->kind) && ref.ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
        return;
    }
    if (!admin_authz_check(rq, &ref, ROLES_READ))
        return;
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return;
    admin_stored_reply(rq, read, &ref);
    store_read_close(read);
}

/* Returns the body, completed from the path and query, or NULL after responding. */
static json_t *parse_body(struct admin_request *rq, struct model_problems *problems)
{
    json_t *body = admin_request_object(rq);
    if (body == NULL)
        return NULL;
    admin_input_set(rq, body, "name", path_name(rq), problems);
    if (model_kind_has_namespace(rq->kind))
        admin_input_set_ns(rq, body, rq->part_count > 1 ? rq->parts[0] : (struct str){0}, problems);
    if (admin_authz_body(rq, body) && admin_input_keeps_numbers(rq))
        return body;
    json_decref(body);
    model_problems_finish(problems);
    return NULL;
}

void admin_resource_put(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = parse_body(rq, &problems);
    if (body != NULL)
        admin_input_put(rq, body, &problems);
}

void admin_resource_patch(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *patch = admin_patch_is_accepted(rq) ? parse_body(rq, &problems) : NULL;
    if (patch != NULL)
        admin_patch_run(rq, patch, &problems);
}

void admin_resource_delete(struct admin_request *rq)
{
    struct model_problems problems = {0};
    json_t *body = parse_body(rq, &problems);
    if (body == NULL)
        return;
    struct model_ref ref = {.kind = rq->kind};
    ref.name = admin_input_string(body, "name", (struct str){0}, &problems);
    if (model_kind_has_namespace(rq->kind))
        ref.ns = admin_input_string(body, "namespace", admin_request_ns(rq), &problems);
    admin_input_delete(rq, &ref, &problems);
    json_decref(body);
}
