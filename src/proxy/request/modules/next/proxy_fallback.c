#include "proxy/request/modules/next/proxy_fallback.h"

#include "config/model/policies/policies.h"
#include "config/model/routes/backends.h"
#include "proxy/catalog/catalog.h"
#include "proxy/request/forward/proxy_grpc.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/next/module_service.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

static struct catalog_route *find_route(const struct proxy_request *r)
{
    struct catalog_route *found = catalog_find_fallback(r->proxy->catalog, r->route->model);
    return found != NULL && (backends_has_service(found->model) ||
                             policies_value_at(found->model->policies, "static.root") != NULL)
               ? found
               : NULL;
}

static void swap_policies(struct proxy_request *r)
{
    struct policy *before = r->policy;
    r->policy = r->fallback->other;
    r->fallback->other = before;
}

/* The request had no service in its step. The other hooks of that step must not count it twice. */
static enum proxy_action run_split(struct proxy_request *r)
{
    policy_mask left = r->policy != NULL ? r->policy->hooks[POLICY_SELECT_SERVICE] : 0;
    while (left != 0) {
        const unsigned id = policy_type_next(&left);
        const struct policy_type *t = r->policy->table->types[id];
        if (strcmp(t->section, "split") == 0)
            return t->phases[POLICY_SELECT_SERVICE](r, r->policy->configs[id]);
    }
    return PROXY_NEXT;
}

static enum proxy_action bind_service(struct proxy_request *r)
{
    enum proxy_action action = proxy_backend_bind(r);
    if (action == PROXY_NEXT)
        action = run_split(r);
    if (action != PROXY_NEXT)
        return action;
    /* A buffered body in base64 has been decoded. */
    if (r->grpc.kind == GRPC_WEB || (r->grpc.kind > GRPC_WEB && !r->upload.buffered))
        (void)proxy_grpc_select_web_mode(r);
    return module_service_adopt(r);
}

static enum proxy_action use_target(struct proxy_request *r, struct catalog_route *route)
{
    if (r->fallback == NULL) {
        r->fallback = arena_alloc(&r->down->arena, sizeof(*r->fallback));
        if (r->fallback == NULL)
            return proxy_error_out_of_memory(r);
        *r->fallback = (struct proxy_fallback){catalog_route_ref(route),
                                               catalog_route_fallback_policy(r->route, route)};
    }
    if (policy_has(r->policy, POLICY_CONTENT))
        proxy_policy_restart(r);
    swap_policies(r);
    r->target = route;
    const enum proxy_action action =
        backends_has_service(route->model) ? bind_service(r) : PROXY_NEXT;
    return action == PROXY_NEXT && policy_has(r->policy, POLICY_CONTENT)
               ? proxy_request_jump(r, PROXY_CONTENT)
               : action;
}

bool proxy_fallback_enter(struct proxy_request *r, enum proxy_action *action)
{
    if (r->modules == NULL || r->target != NULL)
        return false;
    struct catalog_route *route = r->fallback != NULL ? r->fallback->route : find_route(r);
    if (route != NULL)
        *action = use_target(r, route);
    return route != NULL;
}

struct catalog_service *proxy_fallback_service(const struct proxy_request *r)
{
    const struct catalog_route *route = r->fallback != NULL ? r->fallback->route : find_route(r);
    if (route == NULL || route->model->service[0] == '\0' || r->program == NULL ||
        (route_modules_functions(r->program) & (1U << SCRIPT_REQUEST_HANDLER)) != 0)
        return NULL;
    return catalog_backends_resolve(r->proxy->catalog, route->model->ns, route->model->service)
        .service;
}

void proxy_fallback_leave(struct proxy_request *r)
{
    if (r->target == NULL)
        return;
    if (r->policy != NULL)
        proxy_policy_restart(r);
    swap_policies(r);
    r->target = NULL;
    r->backend = 0;
}

bool proxy_fallback_share(const struct proxy_request *from, struct proxy_request *to)
{
    if (from->fallback == NULL)
        return true;
    to->fallback = arena_alloc(&to->down->arena, sizeof(*to->fallback));
    if (to->fallback == NULL)
        return false;
    *to->fallback = (struct proxy_fallback){catalog_route_ref(from->fallback->route),
                                            policy_ref(from->fallback->other)};
    to->target = from->target;
    return true;
}

void proxy_fallback_finish(struct proxy_request *r)
{
    policy_unref(r->fallback->other);
    catalog_route_unref(r->fallback->route);
    r->fallback = NULL;
    r->target = NULL;
}
