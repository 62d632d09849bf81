/* Route bindings: what ctx.fetchRoute() and a program's ctx need, also after the response. */
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/script_run.h"

/* routeOrigin(handle): prepares ctx.fetchRoute(), and returns the origin of the request */
static JSValueRef route_origin(JSContextRef ctx, JSObjectRef function, JSObjectRef this,
                               size_t argc, const JSValueRef argv[], JSValueRef *exception)
{
    (void)function;
    (void)this;
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const struct script_routes *routes = script_run_routes(r);
    if (routes == NULL)
        return jsvalue_throw(ctx, exception, "ctx.fetchRoute() is not available here");
    return jsvalue_text(ctx, routes->origin);
}

/* caller(handle): JSON, or "" for an anonymous request */
static JSValueRef caller(JSContextRef ctx, JSObjectRef function, JSObjectRef this, size_t argc,
                         const JSValueRef argv[], JSValueRef *exception)
{
    (void)function;
    (void)this;
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    return jsvalue_text(ctx, r->x != NULL ? r->x->caller : str_of(r->caller));
}

const struct host_function host_route_functions[] = {
    {"routeOrigin", route_origin}, {"caller", caller}, {NULL, NULL}};
