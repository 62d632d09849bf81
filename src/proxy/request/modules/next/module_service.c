#include "proxy/request/modules/next/module_service.h"

#include "proxy/catalog/catalog_service.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/forward/proxy_endpoint.h"
#include "proxy/request/forward/proxy_hops.h"
#include "proxy/request/forward/proxy_upload.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/call/module_exchange.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/proxy_backend.h"

bool module_service_keeps_deadline(const struct proxy_request *r)
{
    return r->route->model->forwarding.total_timeout_ns > 0 || r->grpc.has_timeout;
}

static void restart_service_deadline(struct proxy_request *r)
{
    if (module_service_keeps_deadline(r))
        return;
    proxy_request_deadline_clear(r);
    r->grpc.expired = false;
    if (proxy_backend_total_timeout_ns(r) > 0)
        proxy_request_deadline_set(r, proxy_backend_total_timeout_ns(r));
}

static bool use_pick(struct proxy_request *r, const struct catalog_pick *pick)
{
    if (pick->service == NULL || !proxy_backend_use(r, pick))
        return false;
    proxy_series_switch_service(r);
    restart_service_deadline(r);
    return true;
}

bool module_service_use(struct proxy_request *r, struct str name)
{
    const struct catalog_pick pick =
        catalog_backends_resolve(r->proxy->catalog, r->route->model->ns, name.p);
    return use_pick(r, &pick);
}

void module_service_clear(struct proxy_request *r)
{
    if (r->lease != NULL)
        proxy_lease_end(r->lease);
    catalog_service_unref(r->service);
    r->lease = NULL;
    r->service = NULL;
    r->service_model = NULL;
    restart_service_deadline(r);
}

bool module_service_choose(void *request, struct str name)
{
    struct proxy_request *r = request;
    if (name.len == 0 || str_has_control(name) || !arena_copy(&r->down->arena, name, &name) ||
        !module_service_use(r, name))
        return false;
    r->modules->chosen_url = (struct str){0};
    r->modules->has_chosen_service = true;
    module_exchange_show_service(r);
    return true;
}

bool module_service_pin_endpoint(void *request, struct str id)
{
    struct proxy_request *r = request;
    struct catalog_pick pick;
    if (!proxy_endpoint_pin(r, id))
        return false;
    if (!proxy_endpoint_find_backend(r, &pick))
        return true;
    if (!use_pick(r, &pick))
        return false;
    r->modules->has_chosen_service = true;
    module_exchange_show_service(r);
    return true;
}

enum proxy_action module_service_check(struct proxy_request *r)
{
    if (r->service_model->hide_dgate_headers)
        policy_caller_remove_headers(&r->headers);
    const enum proxy_action action = proxy_upload_check_length(r);
    if (action != PROXY_NEXT || !proxy_upload_receive(r, 0))
        return PROXY_JUMP;
    const bool was_checked = r->route->service.slot != NULL || r->route->backends != NULL;
    return was_checked ? PROXY_NEXT : proxy_hops_check(r);
}

enum proxy_action module_service_adopt(struct proxy_request *r)
{
    proxy_series_switch_service(r);
    restart_service_deadline(r);
    module_exchange_show_service(r);
    return module_service_check(r);
}
