/* Route bindings: what subrequests, next() and a program's ctx need. */
#include <stdlib.h>

#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/script_module.h"
#include "script/runs/script_run.h"

enum { TARGET_SIZE = 8 * 1024 };

struct given_target {
    struct script_target target;
    char text[TARGET_SIZE];
};

/* Reads the arguments service and url, of which at most one is a string. */
static bool read_target(JSContextRef ctx, size_t argc, const JSValueRef argv[], size_t first,
                        struct given_target *ret)
{
    const JSValueRef service = host_argument(ctx, argc, argv, first);
    const JSValueRef url = host_argument(ctx, argc, argv, first + 1);
    ret->target = (struct script_target){0};
    if (JSValueIsString(ctx, service))
        return jsvalue_into(ctx, service, ret->text, sizeof(ret->text), &ret->target.service);
    return !JSValueIsString(ctx, url) ||
           jsvalue_into(ctx, url, ret->text, sizeof(ret->text), &ret->target.url);
}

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

/* saveContinuation(handle, position, strippedLength, layer, isDetached, service, url): no effect
 * after the response */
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
    struct given_target given __attribute__((uninitialized));
    if (read_target(ctx, argc, argv, 5, &given) && routes != NULL && !routes->is_closed)
        routes->save(routes, r->x->stream_user, &c, &given.target);
    return JSValueMakeUndefined(ctx);
}

/* checkTarget(handle, service, url): why next() cannot go there, or undefined */
static JSValueRef check_target(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    struct given_target given __attribute__((uninitialized));
    struct err e = {0};
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (r->x->stream_ops == NULL || r->x->stream_ops->check_target == NULL)
        return jsvalue_text(ctx, STR("the request has ended"));
    if (!read_target(ctx, argc, argv, 1, &given))
        return jsvalue_text(ctx, STR("it is too long"));
    return r->x->stream_ops->check_target(r->x->stream_user, &given.target, &e)
               ? JSValueMakeUndefined(ctx)
               : jsvalue_text(ctx, str_of(e.msg));
}

/* chooseTarget(handle, service, url): for the first next(), after checkTarget() */
static JSValueRef choose_target(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    struct given_target given __attribute__((uninitialized));
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (!r->calling || r->function != SCRIPT_REQUEST_MODIFIER ||
        !read_target(ctx, argc, argv, 1, &given) ||
        !r->x->stream_ops->choose_target(r->x->stream_user, &given.target))
        return jsvalue_throw(ctx, exception, "next() cannot change the target of this request");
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

/* lacksService(handle, name): true if ctx.fetchService() cannot call it */
static JSValueRef lacks_service(HOST_PARAMETERS)
{
    struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    struct script_routes *routes = r != NULL ? script_run_routes(r) : NULL;
    if (routes == NULL || routes->is_closed)
        return JSValueMakeBoolean(ctx, false); /* the call fails for that reason */
    size_t len = 0;
    char *name = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 1), &len);
    const bool has = name != NULL && !str_has_control((struct str){name, len}) &&
                     routes->has_service(routes, name);
    free(name);
    return JSValueMakeBoolean(ctx, !has);
}

/* caller(handle): JSON, or "" for an anonymous request */
static JSValueRef caller(HOST_PARAMETERS)
{
    const struct script_run *r = host_run_or_detached(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    return jsvalue_text(ctx, r->x != NULL ? r->x->caller : str_of(r->caller));
}

/* setCaller(handle, identity): identity is JSON */
static JSValueRef set_caller(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (!r->calling || r->function != SCRIPT_REQUEST_MODIFIER ||
        r->module->role != SCRIPT_MODULE_GUARD || r->x->stream_ops == NULL) {
        return jsvalue_throw(ctx, exception,
                             "only a guard can set the caller, before it passes the request on");
    }
    size_t len = 0;
    char *identity = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 1), &len);
    const char *problem = r->x->stream_ops->set_caller(
        r->x->stream_user, script_module_name(r->module), (struct str){identity, len});
    free(identity);
    return problem != NULL ? jsvalue_throw(ctx, exception, "ctx.setCaller(): %s", problem)
                           : JSValueMakeUndefined(ctx);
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
                                                     {"lacksService", lacks_service},
                                                     {"saveContinuation", save_continuation},
                                                     {"caller", caller},
                                                     {"setCaller", set_caller},
                                                     {"checkTarget", check_target},
                                                     {"chooseTarget", choose_target},
                                                     {"failure", failure},
                                                     {"passFailure", pass_failure},
                                                     {"untrustedOrigin", untrusted_origin},
                                                     {"hasIdentity", has_identity},
                                                     {"chooseContinuation", choose_continuation},
                                                     {NULL, NULL}};
