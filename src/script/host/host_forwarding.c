/* Forwarding bindings: the functions by which a module directs the proxy. They choose the service,
 * retry the request, and watch the events of the response. */
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/script_module.h"

enum {
    SERVICE_NAME_SIZE = 1024,
    ENDPOINT_ID_SIZE = 64,
    SECRET_MAX = 64 * 1024,
    NAMES_MAX = 16 * 1024
};

/* Like host_run(), but also fails once the proxy has let go of the request. */
static struct script_run *proxied_run(JSContextRef ctx, size_t argc, const JSValueRef argv[],
                                      JSValueRef *exception)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL || (r->x->stream_ops != NULL && r->x->stream_ops->retry != NULL))
        return r;
    (void)jsvalue_throw(ctx, exception, "the request has ended");
    return NULL;
}

/* chooseService(handle, name): false if the namespace cannot use such a service */
static JSValueRef choose_service(HOST_PARAMETERS)
{
    const struct script_run *r = proxied_run(ctx, argc, argv, exception);
    char text[SERVICE_NAME_SIZE];
    struct str name;
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (!r->calling || r->function != SCRIPT_REQUEST_MODIFIER)
        return jsvalue_throw(ctx, exception, "only a requestModifier can choose the service");
    return JSValueMakeBoolean(
        ctx, jsvalue_into(ctx, host_argument(ctx, argc, argv, 1), text, sizeof(text), &name) &&
                 r->x->stream_ops->choose_service(r->x->stream_user, name));
}

/* serviceName(handle): as a route would name it; "": none */
static JSValueRef service_name(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    const struct model_service *s = r != NULL ? r->x->service : NULL;
    char text[SERVICE_NAME_SIZE];
    if (s == NULL || strcmp(s->ns, r->x->route->ns) == 0)
        return jsvalue_text(ctx, str_of(s != NULL ? s->name : ""));
    (void)snprintf(text, sizeof(text), "%s/%s", s->ns, s->name);
    return jsvalue_text(ctx, str_of(text));
}

/* pinEndpoint(handle, id) */
static JSValueRef pin_endpoint(HOST_PARAMETERS)
{
    const struct script_run *r = proxied_run(ctx, argc, argv, exception);
    char text[ENDPOINT_ID_SIZE];
    struct str id;
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (!r->calling || r->function != SCRIPT_REQUEST_MODIFIER)
        return jsvalue_throw(ctx, exception, "only a requestModifier can pin an endpoint");
    if (!jsvalue_into(ctx, host_argument(ctx, argc, argv, 1), text, sizeof(text), &id))
        id = STR("");
    if (!r->x->stream_ops->pin_endpoint(r->x->stream_user, id))
        return jsvalue_throw(ctx, exception, "the request is out of memory");
    return JSValueMakeUndefined(ctx);
}

/* endpoint(handle): JSON */
static JSValueRef endpoint(HOST_PARAMETERS)
{
    const struct script_run *r = proxied_run(ctx, argc, argv, exception);
    char text[2 * ENDPOINT_ID_SIZE];
    bool has_replicas = false;
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const struct str id = r->x->stream_ops->endpoint_id(r->x->stream_user, &has_replicas);
    (void)snprintf(text, sizeof(text), "{\"id\":\"%.*s\",\"hasReplicas\":%s}", STR_ARG(id),
                   has_replicas ? "true" : "false");
    return jsvalue_text(ctx, str_of(id.len > 0 ? text : "null"));
}

/* handleBodyError(handle) */
static JSValueRef handle_body_error(HOST_PARAMETERS)
{
    const struct script_run *r = proxied_run(ctx, argc, argv, exception);
    if (r != NULL)
        r->x->handles_body_error = true;
    return JSValueMakeUndefined(ctx);
}

/* defaultTimeout(handle, ms): returns it; ms may be missing */
static JSValueRef default_timeout(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    const double ms = host_number(ctx, argc, argv, 1);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (argc > 1 && ms >= 0 && ms <= UINT32_MAX)
        r->x->default_timeout_ms = (uint32_t)ms;
    return JSValueMakeNumber(ctx, r->x->default_timeout_ms);
}

/* firstEventTimeout(handle, ms): likewise */
static JSValueRef first_event_timeout(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    const double ms = host_number(ctx, argc, argv, 1);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (argc > 1 && ms >= 0 && ms <= UINT32_MAX)
        r->x->first_event_timeout_ms = (uint32_t)ms;
    return JSValueMakeNumber(ctx, r->x->first_event_timeout_ms);
}

/* failFast(handle, isOn): returns it; isOn may be missing */
static JSValueRef fail_fast(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (argc > 1)
        r->x->fails_fast = JSValueToBoolean(ctx, argv[1]);
    return JSValueMakeBoolean(ctx, r->x->fails_fast);
}

/* removeCredentials(handle) */
static JSValueRef remove_credentials(HOST_PARAMETERS)
{
    const struct script_run *r = proxied_run(ctx, argc, argv, exception);
    if (r != NULL && !r->x->stream_ops->remove_credentials(r->x->stream_user))
        return jsvalue_throw(ctx, exception, "the query exceeds limits.module_request_memory");
    return JSValueMakeUndefined(ctx);
}

/* hideClient(handle) */
static JSValueRef hide_client(HOST_PARAMETERS)
{
    const struct script_run *r = proxied_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (!r->calling || r->function != SCRIPT_REQUEST_MODIFIER)
        return jsvalue_throw(ctx, exception, "only a requestModifier can hide the client");
    r->x->stream_ops->hide_client(r->x->stream_user);
    return JSValueMakeUndefined(ctx);
}

/* removeTrailers(handle) */
static JSValueRef remove_trailers(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (r->function != SCRIPT_UPSTREAM_MODIFIER &&
        (!r->calling || r->function != SCRIPT_REQUEST_MODIFIER))
        return jsvalue_throw(ctx, exception,
                             "only a requestModifier or upstreamModifier can remove trailers");
    r->x->removes_trailers = true;
    return JSValueMakeUndefined(ctx);
}

/* retry(handle): false if the request cannot start over */
static JSValueRef retry(HOST_PARAMETERS)
{
    const struct script_run *r = proxied_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const bool is_opening = r->function == SCRIPT_EVENT && r->x->watch.sees_opening;
    if (!r->calling || (r->function != SCRIPT_RESPONSE_MODIFIER &&
                        r->function != SCRIPT_ERROR_HANDLER && !is_opening))
        return jsvalue_throw(ctx, exception, "only a responseModifier or errorHandler can retry");
    return JSValueMakeBoolean(ctx, r->x->stream_ops->retry(r->x->stream_user));
}

/* errorCode(handle): of the failure that errorHandler was called for */
static JSValueRef error_code(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    return jsvalue_text(ctx, str_of(r != NULL && r->x->error_code != NULL ? r->x->error_code : ""));
}

/* watchEvents(handle, members, only, secret, seesOpening): the lists are JSON arrays; only is "" for whole events */
static JSValueRef watch_events(HOST_PARAMETERS)
{
    struct script_run *r = proxied_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (!r->calling || r->function != SCRIPT_RESPONSE_MODIFIER)
        return jsvalue_throw(ctx, exception, "only a responseModifier can watch events");
    struct script_watch *w = &r->x->watch;
    struct script_watch given = {.event_max = r->module->limits.body_max};
    if (w->members.len > 0)
        return jsvalue_throw(ctx, exception, "the events of this response are already watched");
    if (argc < 5 || !jsvalue_take(ctx, argv[1], r->x->arena, NAMES_MAX, &given.members) ||
        !jsvalue_take(ctx, argv[2], r->x->arena, NAMES_MAX, &given.only))
        return jsvalue_throw(ctx, exception, "the names exceed %d bytes", NAMES_MAX);
    if (!jsvalue_take(ctx, argv[3], r->x->arena, SECRET_MAX, &given.secret))
        return jsvalue_throw(ctx, exception, "redact exceeds %d bytes", SECRET_MAX);
    given.sees_opening = JSValueToBoolean(ctx, argv[4]);
    *w = given;
    r->watcher = r->module;
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_forwarding_functions[] = {
    {"chooseService", choose_service},
    {"serviceName", service_name},
    {"pinEndpoint", pin_endpoint},
    {"endpoint", endpoint},
    {"handleBodyError", handle_body_error},
    {"defaultTimeout", default_timeout},
    {"firstEventTimeout", first_event_timeout},
    {"failFast", fail_fast},
    {"removeCredentials", remove_credentials},
    {"hideClient", hide_client},
    {"removeTrailers", remove_trailers},
    {"retry", retry},
    {"errorCode", error_code},
    {"watchEvents", watch_events},
    {NULL, NULL},
};
