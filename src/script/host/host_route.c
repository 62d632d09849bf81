/* Route bindings: what ctx.fetchRoute() and a program's ctx need, also after the response. */
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/runs/script_run.h"

/* routeOrigin(handle): prepares ctx.fetchRoute(), and returns the origin of the request */
static JSValueRef route_origin(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const struct script_routes *routes = script_run_routes(r);
    if (routes == NULL)
        return jsvalue_throw(ctx, exception, "ctx.fetchRoute() is not available here");
    return jsvalue_text(ctx, routes->origin);
}

/* saveContinuation(handle, position, strippedLength, layer, isDetached): no effect after the
 * response */
static JSValueRef save_continuation(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL || r->x == NULL || r->x->stream_ops == NULL)
        return JSValueMakeUndefined(ctx);
    const struct script_continuation c = {.position = (uint32_t)host_number(ctx, argc, argv, 1),
                                          .handle = r->handle,
                                          .stripped = (size_t)host_number(ctx, argc, argv, 2),
                                          .layer = (uint32_t)host_number(ctx, argc, argv, 3),
                                          .is_detached = host_flag(ctx, argc, argv, 4)};
    struct script_routes *routes = script_run_routes(r);
    if (routes != NULL && !routes->is_closed)
        routes->save(routes, r->x->stream_user, &c);
    return JSValueMakeUndefined(ctx);
}

/* chooseContinuation(handle, position): the response is that of a further next() */
static JSValueRef choose_continuation(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r != NULL)
        r->x->chosen_position = (uint32_t)host_number(ctx, argc, argv, 1);
    return JSValueMakeUndefined(ctx);
}

/* markPartial(handle, isUsed): sets script_exchange.used_partial */
static JSValueRef mark_partial(HOST_PARAMETERS)
{
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r != NULL && r->x != NULL)
        r->x->used_partial = host_flag(ctx, argc, argv, 1);
    return JSValueMakeUndefined(ctx);
}

/* failure(handle): its text, or undefined */
static JSValueRef failure(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    return r != NULL && r->x->failure.len > 0 ? jsvalue_text(ctx, r->x->failure)
                                              : JSValueMakeUndefined(ctx);
}

/* passFailure(handle): false if the service has not failed */
static JSValueRef pass_failure(HOST_PARAMETERS)
{
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    const bool can = r != NULL && r->x != NULL && r->calling && !r->ended && r->x->has_failure;
    if (can)
        r->x->passes_failure = true;
    return JSValueMakeBoolean(ctx, can);
}

/* untrustedOrigin(handle) */
static JSValueRef untrusted_origin(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    return r != NULL ? jsvalue_text(ctx, str_of(script_run_untrusted_origin(r)))
                     : JSValueMakeUndefined(ctx);
}

/* describeRoute(handle, name): JSON */
static JSValueRef describe_route(HOST_PARAMETERS)
{
    char text[MODEL_NAME_MAX + 1];
    struct str name = {0};
    struct buf out;
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct script_routes *routes = script_run_routes(r);
    if (routes == NULL || routes->is_closed)
        return jsvalue_throw(ctx, exception, "ctx.describeRoute() is not available here");
    if (!jsvalue_into(ctx, host_argument(ctx, argc, argv, 1), text, sizeof(text), &name))
        return jsvalue_text(ctx, STR("null"));
    buf_init(&out, SCRIPT_STATE_RESULT_MAX);
    JSValueRef result = routes->describe(routes, name, &out)
                            ? jsvalue_text(ctx, buf_str(&out))
                            : jsvalue_throw(ctx, exception, "the description is larger than 8 MiB");
    buf_finish(&out);
    return result;
}

/* caller(handle): JSON, or "" for an anonymous request */
static JSValueRef caller(HOST_PARAMETERS)
{
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    return jsvalue_text(ctx, r->x != NULL ? r->x->caller : str_of(r->caller));
}

/* hasIdentity(handle): true if the client has a caller or a certificate */
static JSValueRef has_identity(HOST_PARAMETERS)
{
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    return JSValueMakeBoolean(ctx, r->x != NULL ? r->x->caller.len + r->x->certificate.len > 0
                                                : r->caller != NULL || r->certificate != NULL);
}

const struct host_function host_route_functions[] = {{"routeOrigin", route_origin},
                                                     {"markPartial", mark_partial},
                                                     {"describeRoute", describe_route},
                                                     {"saveContinuation", save_continuation},
                                                     {"caller", caller},
                                                     {"failure", failure},
                                                     {"passFailure", pass_failure},
                                                     {"untrustedOrigin", untrusted_origin},
                                                     {"hasIdentity", has_identity},
                                                     {"chooseContinuation", choose_continuation},
                                                     {NULL, NULL}};
