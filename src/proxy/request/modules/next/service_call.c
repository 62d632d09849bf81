#include "proxy/request/modules/next/service_call.h"

#include "core/codec/url.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_identity.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"

static bool decode(struct arena *a, struct str encoded, struct str *ret)
{
    struct buf text;
    buf_init(&text, encoded.len);
    const bool ok = url_decode(&text, encoded, false) && arena_copy(a, buf_str(&text), ret);
    buf_finish(&text);
    return ok;
}

static enum proxy_action bind_service(struct proxy_request *r, struct str encoded)
{
    struct arena *a = &r->down->arena;
    struct catalog_pick pick = {0};
    struct str name;
    struct str detail;
    if (decode(a, encoded, &name) && !str_has_control(name))
        pick = catalog_backends_resolve(r->proxy->catalog, r->route->model->ns, name.p);
    if (pick.service != NULL)
        return proxy_backend_use(r, &pick) ? PROXY_NEXT : proxy_error_out_of_memory(r);
    if (!arena_printf(a, &detail,
                      "ctx.fetchService(): service \"%.*s\" does not exist or is not shared",
                      STR_ARG(encoded)))
        return proxy_error_out_of_memory(r);
    return proxy_error_reject(r, PROXY_CODE_SERVICE_NOT_FOUND,
                              "the service does not exist or is not shared", detail);
}

static bool complete_headers(struct proxy_request *r, const struct service_call *c)
{
    struct arena *a = &r->down->arena;
    struct http_headers *list = &r->headers;
    proxy_identity_drop_for_upstream(r, &c->parent->headers, list);
    proxy_identity_drop_for_upstream(r, &c->client->headers, list);
    proxy_headers_remove_own(list);
    if (r->service_model->hide_dgate_headers)
        policy_caller_remove_headers(list);
    (void)http_head_remove_id(list, HTTP_HEADER_CDN_LOOP);
    bool ok = proxy_headers_sanitize(list) && http_head_set(list, a, STR("X-Request-Id"), r->id);
    for (uint32_t i = 0; ok && i < c->parent->headers.n; i++) {
        const struct http_header *f = &c->parent->headers.v[i];
        ok = f->id != HTTP_HEADER_CDN_LOOP || http_head_add(list, a, f->name, f->value);
    }
    return ok;
}

enum proxy_action service_call_begin(struct proxy_request *r, const struct service_call *c)
{
    r->route = catalog_route_ref(c->route);
    r->caller = c->caller != NULL ? policy_caller_ref(c->caller) : NULL;
    r->upstream_path = r->path;
    enum proxy_action action = bind_service(r, c->service);
    proxy_series_enter(r);
    r->ns = NULL;
    if (action != PROXY_NEXT)
        return action;
    if (!complete_headers(r, c))
        return proxy_error_out_of_memory(r);
    if (proxy_backend_total_timeout_ns(r) > 0)
        proxy_request_deadline_set(r, proxy_backend_total_timeout_ns(r));
    action = proxy_upload_check_length(r);
    return action == PROXY_NEXT ? proxy_request_jump(r, PROXY_HOPS) : action;
}
