#include "control/admin/admin_authz.h"

#include "control/admin/admin_response.h"
#include "core/codec/json/json_access.h"

bool admin_authz_check(struct admin_request *rq, const struct model_ref *ref, enum roles_access use)
{
    struct err e = {0};
    if (roles_check(rq->roles, ref, use, &e) == ERR_OK)
        return true;
    admin_response_err(rq, &e);
    return false;
}

bool admin_authz_target(struct admin_request *rq, enum model_kind kind, struct model_ref *ret)
{
    *ret = (struct model_ref){.kind = kind,
                              .ns = rq->part_count > 1 ? rq->parts[0] : admin_request_ns(rq),
                              .name = rq->parts[rq->part_count - 1]};
    if (ret->ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
        return false;
    }
    return admin_authz_check(rq, ret, ROLES_WRITE);
}

bool admin_authz_check_everywhere(struct admin_request *rq, enum roles_role needed,
                                  const char *what)
{
    struct err e = {0};
    if (roles_check_everywhere(rq->roles, needed, what, &e) == ERR_OK)
        return true;
    admin_response_err(rq, &e);
    return false;
}

bool admin_authz_body(struct admin_request *rq, const json_t *body)
{
    const json_t *name = json_object_get(body, rq->kind == MODEL_DOCUMENT ? "id" : "name");
    const json_t *ns = json_object_get(body, "namespace");
    struct model_ref ref = {.kind = rq->kind,
                            .collection = json_text_member(body, "collection"),
                            .name = json_text_str(name)};
    if (!model_kind_has_namespace(rq->kind))
        return ref.name.len == 0 || admin_authz_check(rq, &ref, ROLES_WRITE);
    if (ns == NULL || json_is_string(ns))
        ref.ns = json_string_length(ns) > 0 ? json_text_str(ns) : admin_request_ns(rq);
    return ref.ns.len == 0 || admin_authz_check(rq, &ref, ROLES_WRITE);
}

static bool check_anywhere(struct admin_request *rq, enum roles_role needed, const char *what)
{
    struct err e = {0};
    if (roles_check_anywhere(rq->roles, needed, what, &e) == ERR_OK)
        return true;
    admin_response_err(rq, &e);
    return false;
}

bool admin_authz_any_caller(struct admin_request *rq)
{
    (void)rq;
    return true;
}

bool admin_authz_any_editor(struct admin_request *rq)
{
    return check_anywhere(rq, ROLES_EDITOR, "change resources");
}

bool admin_authz_resource(struct admin_request *rq)
{
    const size_t n = rq->part_count;
    struct model_ref ref = {.kind = rq->kind, .name = n > 0 ? rq->parts[n - 1] : STR("")};
    if (rq->kind == MODEL_NAMESPACE && n == 0)
        return check_anywhere(rq, ROLES_ADMIN, "change a namespace");
    if (!model_kind_has_namespace(rq->kind))
        return admin_authz_check(rq, &ref, ROLES_WRITE);
    ref.ns = n > 1 ? rq->parts[0] : admin_request_param(rq, ADMIN_REQUEST_NAMESPACE);
    if (rq->kind == MODEL_DOCUMENT)
        ref.collection = n > 2 ? rq->parts[1] : admin_request_param(rq, ADMIN_REQUEST_COLLECTION);
    return ref.ns.len > 0 ? admin_authz_check(rq, &ref, ROLES_WRITE) : admin_authz_any_editor(rq);
}

bool admin_authz_action(struct admin_request *rq)
{
    struct model_ref ref;
    return admin_authz_target(rq, rq->kind, &ref);
}

bool admin_authz_modules(struct admin_request *rq)
{
    const struct model_ref ref = {.kind = MODEL_MODULE, .ns = admin_request_ns(rq)};
    return admin_authz_check(rq, &ref, ROLES_WRITE);
}

bool admin_authz_can_list(const struct admin_request *rq, struct str key)
{
    struct model_ref ref = {0};
    return rq->roles == NULL || !model_key_parse_all(key, &ref) ||
           roles_allow(rq->roles, &ref, ROLES_READ);
}

bool admin_authz_is_authenticated(const struct admin_request *rq)
{
    return rq->admin->has_auth || rq->author.len > 0;
}

void admin_authz_whoami(struct admin_request *rq)
{
    if (!admin_request_allow_params(rq, 0))
        return;
    json_t *roles = rq->roles != NULL ? json_incref(rq->roles) : json_pack("{s:s}", "*", "admin");
    json_t *me = json_pack("{s:o, s:b, s:o}", "author", json_text_string(rq->author),
                           "authenticated", (int)admin_authz_is_authenticated(rq), "roles", roles);
    if (rq->admin->options.read_only)
        json_put_bool(me, "readOnly", true);
    if (rq->admin->options.changes_state)
        json_put_bool(me, "sharesState", true);
    admin_response_data(rq, 200, me);
}
