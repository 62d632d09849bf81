#include "proxy/policies/headers/secret_headers.h"

#include "config/model/services/service_sharing.h"
#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/headers/headers_schema.h"
#include "proxy/policy_api/header_names.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_request.h"

enum { STORED_MAX = 1024 * 1024 };

bool secret_headers_owns(const json_t *list, struct str name)
{
    json_each (item, list) {
        if (header_names_equivalent(json_text_member(item, "name"), name))
            return true;
    }
    return false;
}

/* An upstream echoes a TRACE request (RFC 9110 section 9.3.8). fetchUpstream may choose any URL. */
static bool may_send(const struct proxy_request *r)
{
    return !str_eq(r->method, STR("TRACE")) && proxy_attempt_is_for_service(r);
}

static bool is_service(const struct proxy_request *r, struct str reference)
{
    const struct model_service *s = r->service_model;
    struct str ns = {0};
    struct str name = {0};
    return (strcmp(s->ns, r->route->model->ns) == 0 && str_eq(reference, str_of(s->name))) ||
           (service_sharing_split(reference, &ns, &name) && str_eq(ns, str_of(s->ns)) &&
            str_eq(name, str_of(s->name)));
}

static bool is_for_service(const struct proxy_request *r, const json_t *entry)
{
    const json_t *services = json_object_get(entry, "services");
    json_each (service, services) {
        if (is_service(r, json_text_str(service)))
            return true;
    }
    return services == NULL;
}

static enum proxy_action reject(struct proxy_request *r, struct str secret, const char *why)
{
    struct str detail = {0};
    if (!arena_printf(&r->down->arena, &detail, "secret %.*s %s", STR_ARG(secret), why))
        return proxy_error_out_of_memory(r);
    return proxy_error_reject(r, PROXY_CODE_SECRET_UNAVAILABLE,
                              "a credential for the upstream is unavailable", detail);
}

static enum proxy_action add_header(struct proxy_request *r, const json_t *entry,
                                    struct http_headers *to)
{
    const struct proxy_options *o = &r->proxy->options;
    const struct model_ref ref = {.kind = MODEL_SECRET,
                                  .ns = str_of(r->route->model->ns),
                                  .name = json_text_member(entry, "secret")};
    struct arena *a = &r->down->arena;
    enum proxy_action action = PROXY_NEXT;
    struct str value = {0};
    struct buf stored;
    json_t *json = NULL;
    buf_init(&stored, STORED_MAX);
    const enum err_code code =
        o->read_resource != NULL ? o->read_resource(o->store_user, &ref, &stored) : ERR_NOT_FOUND;
    if (code != ERR_OK) {
        action = reject(r, ref.name, code == ERR_NOT_FOUND ? "does not exist" : "cannot be read");
    } else if (!headers_schema_secret_value(policy_caller_read_secret(buf_str(&stored), &json),
                                            &value)) {
        action = reject(r, ref.name, HEADERS_SCHEMA_BAD_SECRET);
    } else if (!arena_printf(a, &value, "%.*s%.*s", STR_ARG(json_text_member(entry, "prefix")),
                             (int)value.len, value.p) || /* STR_ARG() would truncate it */
               !http_head_add(to, a, json_text_member(entry, "name"), value)) {
        action = proxy_error_out_of_memory(r);
    }
    json_decref(json);
    buf_finish(&stored);
    return action;
}

enum proxy_action secret_headers_apply(struct proxy_request *r, const json_t *list)
{
    json_each (item, list)
        header_names_remove(&r->headers, json_text_member(item, "name"));
    if (list == NULL || r->hides_caller || !may_send(r))
        return PROXY_NEXT;
    struct http_headers *secrets = arena_alloc(&r->down->arena, sizeof(*secrets));
    if (secrets == NULL)
        return proxy_error_out_of_memory(r);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (!is_for_service(r, json_array_get(list, i)))
            continue;
        const enum proxy_action action = add_header(r, json_array_get(list, i), secrets);
        if (action != PROXY_NEXT)
            return action;
    }
    r->attempt.secrets = secrets;
    return PROXY_NEXT;
}
