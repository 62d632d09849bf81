/* Message bindings: the string and number properties of the request and the upstream response. */
#include "script/host/host_message.h"

#include "core/codec/url.h"
#include "core/codec/x509/certificate_json.h"
#include "script/host/host_groups.h"
#include "script/host/resource_json.h"
#include "script/jsc/jsvalue.h"
#include "script/modules/script_module.h"
#include "script/vm/script_vm.h"

enum { PATH_MAX_BYTES = 1024 * 1024, TARGET_MAX = 64 * 1024, QUOTED_MAX = 100 };

static JSValueRef decoded_path(JSContextRef ctx, struct str path)
{
    if (str_index(path, '%', 0) == path.len)
        return jsvalue_text(ctx, path);
    struct buf b;
    buf_init(&b, PATH_MAX_BYTES);
    const bool fits = url_decode(&b, path, false);
    const JSValueRef v = jsvalue_decode(ctx, fits ? buf_str(&b) : path, false);
    buf_finish(&b);
    return v;
}

static struct str text_of(const struct script_exchange *x, enum host_message_text what)
{
    switch (what) {
    case HOST_MESSAGE_ID:
        return x->id;
    case HOST_MESSAGE_METHOD:
        return x->method;
    case HOST_MESSAGE_PATH:
        return x->path;
    case HOST_MESSAGE_HOST:
        return x->host;
    case HOST_MESSAGE_PROTO:
        return x->proto;
    case HOST_MESSAGE_REMOTE_ADDRESS:
        return x->remote_address;
    case HOST_MESSAGE_COUNTRY:
        return x->country;
    case HOST_MESSAGE_CALLER:
        return x->caller;
    case HOST_MESSAGE_QUERY:
        return x->query;
    case HOST_MESSAGE_UPSTREAM_URL:
        return x->upstream_url;
    case HOST_MESSAGE_UPSTREAM_REASON:
        return x->upstream_reason;
    case HOST_MESSAGE_UPSTREAM_PROTO:
        return x->upstream_proto;
    case HOST_MESSAGE_RAW_PATH:
        return x->path;
    case HOST_MESSAGE_ROUTE_NAME:
        return str_of(x->route->name);
    case HOST_MESSAGE_SERVICE_NAME:
        return str_of(x->route->service[0] == '\0' && x->service != NULL ? x->service->name
                                                                         : x->route->service);
    case HOST_MESSAGE_NAMESPACE_NAME:
        return str_of(x->route->ns);
    case HOST_MESSAGE_UPSTREAM_QUERY:
        return x->upstream_query;
    case HOST_MESSAGE_URL: /* built from several parts, like the next one */
    case HOST_MESSAGE_CERTIFICATE:
    case HOST_MESSAGE_TARGET:
    case HOST_MESSAGE_CONNECTION:
    case HOST_MESSAGE_URL_PATH:
    default:
        return (struct str){NULL, 0};
    }
}

/* Returns the absolute URL that the client requested. */
static JSValueRef url(JSContextRef ctx, const struct script_exchange *x)
{
    const struct str host = x->client_host.len > 0 ? x->client_host : x->host;
    struct buf b;
    buf_init(&b, PATH_MAX_BYTES);
    const bool fits = buf_add(&b, x->secure ? STR("https://") : STR("http://")) &&
                      buf_add(&b, host.len > 0 ? host : STR("localhost")) && buf_add(&b, x->path) &&
                      (x->query.len == 0 || buf_add(&b, STR("?"))) && buf_add(&b, x->query);
    const JSValueRef v = jsvalue_text(ctx, fits ? buf_str(&b) : STR(""));
    buf_finish(&b);
    return v;
}

/* Encodes only the bytes that a request line cannot have. */
static bool add_target_part(struct buf *b, struct str s)
{
    static const struct url_class plain = {.first = '!', .last = '~', .except = {['#'] = true}};
    return url_encode_as(b, s, &plain);
}

/* Returns the path and query as they are forwarded, before stripPath and rewrites. */
static JSValueRef target(JSContextRef ctx, const struct script_exchange *x, JSValueRef *exception)
{
    struct buf b;
    buf_init(&b, PATH_MAX_BYTES);
    const bool fits =
        add_target_part(&b, x->raw_path.len > 0 && !x->path_written ? x->raw_path : x->path) &&
        (x->query.len == 0 || buf_add(&b, STR("?"))) && add_target_part(&b, x->query);
    const JSValueRef v = fits ? jsvalue_text(ctx, buf_str(&b))
                              : jsvalue_throw(ctx, exception, "the target is too long");
    buf_finish(&b);
    return v;
}

/* Returns the certificate as JSON, or "" if there is none. */
static JSValueRef certificate(JSContextRef ctx, struct str der)
{
    struct buf b;
    buf_init(&b, PATH_MAX_BYTES);
    const bool ok = der.len > 0 && certificate_json_write(&b, der);
    const JSValueRef v = jsvalue_text(ctx, ok ? buf_str(&b) : STR(""));
    buf_finish(&b);
    return v;
}

static JSValueRef connection(JSContextRef ctx, const struct script_exchange *x)
{
    struct buf b;
    buf_init(&b, TARGET_MAX);
    const bool fits = buf_add(&b, x->proto) && buf_add(&b, STR("\n")) &&
                      buf_add(&b, str_of(x->tls_cipher)) && buf_add(&b, STR("\n")) &&
                      buf_add(&b, x->country);
    const JSValueRef v = jsvalue_text(ctx, fits ? buf_str(&b) : STR(""));
    buf_finish(&b);
    return v;
}

/* text(handle, what) */
static JSValueRef text(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const int what = (int)host_number(ctx, argc, argv, 1);
    if (what == HOST_MESSAGE_PATH)
        return decoded_path(ctx, r->x->path);
    if (what == HOST_MESSAGE_URL)
        return url(ctx, r->x);
    if (what == HOST_MESSAGE_TARGET)
        return target(ctx, r->x, exception);
    if (what == HOST_MESSAGE_CONNECTION)
        return connection(ctx, r->x);
    if (what == HOST_MESSAGE_CERTIFICATE)
        return certificate(ctx, r->x->certificate);
    return jsvalue_text(ctx, text_of(r->x, (enum host_message_text)what));
}

/* Sets the method. Returns NULL, or the reason why it is invalid. */
static const char *write_method(struct script_exchange *x, struct str method)
{
    const struct str head = STR("HEAD");
    if (!http_head_is_token(method))
        return "is not a method";
    if (str_eq(method, STR("CONNECT")))
        return "cannot be forwarded";
    if (str_eq(method, head) != str_eq(x->method, head))
        return "cannot be set: the method cannot change to or from HEAD";
    x->method = method;
    return NULL;
}

static bool has_stripped_prefix(const struct script_exchange *x, struct str path)
{
    return str_starts(path, str_slice(x->path, 0, x->stripped)) &&
           (path.len == x->stripped || path.p[x->stripped] == '/');
}

static const char *write_path(struct script_exchange *x, struct str path, bool may_strip)
{
    struct str normal = {NULL, 0};
    if (str_index(path, '?', 0) < path.len || str_index(path, '#', 0) < path.len)
        return "is not a path: it has a query or a fragment";
    const enum url_path_error error = url_path_normalize(path, x->path_flags, x->arena, &normal);
    if (error == URL_PATH_TOO_LARGE)
        return "is too large (limits.module_request_memory)";
    if (error != URL_PATH_OK)
        return "is not a path: it must start with \"/\" and contain no control characters, \"\\\" "
               "or invalid percent-encoding";
    if (!may_strip || !has_stripped_prefix(x, normal))
        x->stripped = 0;
    x->path = normal;
    x->path_written = true;
    return NULL;
}

static const char *write_query(struct script_exchange *x, struct str query)
{
    for (size_t i = 0; i < query.len; i++) {
        const unsigned char c = (unsigned char)query.p[i];
        if (c <= ' ' || c >= 0x7F || c == '#')
            return "is not a query: it has characters that must be percent-encoded";
    }
    x->query = query;
    x->query_written = true;
    return NULL;
}

/* setText(handle, what, value): sets the request's method, raw path or query */
static JSValueRef set_text(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    struct str value = {NULL, 0};
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const JSValueRef given = host_argument(ctx, argc, argv, 2);
    if (!jsvalue_take(ctx, given, r->x->arena, TARGET_MAX, &value)) {
        return jsvalue_throw(ctx, exception,
                             "the value exceeds %d bytes or limits.module_request_memory",
                             TARGET_MAX);
    }
    const char *problem = NULL;
    switch ((int)host_number(ctx, argc, argv, 1)) {
    case HOST_MESSAGE_METHOD:
        problem = write_method(r->x, value);
        break;
    case HOST_MESSAGE_RAW_PATH:
        problem = write_path(r->x, value, false);
        break;
    case HOST_MESSAGE_URL_PATH:
        problem = write_path(r->x, value, true);
        break;
    default:
        problem = write_query(r->x, value);
        break;
    }
    if (problem != NULL) {
        return jsvalue_throw(ctx, exception, "\"%.*s\" %s",
                             value.len < QUOTED_MAX ? (int)value.len : QUOTED_MAX, value.p,
                             problem);
    }
    return JSValueMakeUndefined(ctx);
}

static double number_of(const struct script_exchange *x, int what)
{
    switch (what) {
    case HOST_MESSAGE_CONTENT_LENGTH:
        return x->request_body.replaced ? (double)x->request_body.bytes.len
                                        : (double)x->content_length;
    case HOST_MESSAGE_RESPONSE_STATUS:
        return x->response_status;
    case HOST_MESSAGE_UPSTREAM_STATUS:
        return x->upstream_status;
    case HOST_MESSAGE_UPSTREAM_LENGTH:
        if (x->upstream_body.has_stream)
            return -1;
        return x->upstream_body.replaced ? (double)x->upstream_body.bytes.len
                                         : (double)x->upstream_length;
    case HOST_MESSAGE_STRIPPED_LENGTH:
        return (double)x->stripped;
    case HOST_MESSAGE_REQUEST_WHOLE:
        return x->request_body.buffered || x->request_body.replaced ? 1 : 0;
    case HOST_MESSAGE_LAYER:
        return x->layer;
    case HOST_MESSAGE_IS_HELD:
        return x->has_held_response ? 1 : 0;
    case HOST_MESSAGE_HAS_UPSTREAM:
        return x->has_upstream ? 1 : 0;
    case HOST_MESSAGE_UPSTREAM_WHOLE:
        return x->upstream_body.buffered || x->upstream_body.replaced ? 1 : 0;
    case HOST_MESSAGE_UPSTREAM_BARE:
        return x->upstream_body.bodiless ? 1 : 0;
    default:
        return 0;
    }
}

/* number(handle, what) */
static JSValueRef number(HOST_PARAMETERS)
{
    const int what = (int)host_number(ctx, argc, argv, 1);
    const struct script_run *r = what == HOST_MESSAGE_BODY_MAX
                                     ? host_run_or_detached(ctx, argc, argv, exception)
                                     : host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    if (what == HOST_MESSAGE_BODY_MAX)
        return JSValueMakeNumber(ctx, (double)r->module->limits.body_max);
    return JSValueMakeNumber(ctx, number_of(r->x, what));
}

/* setStatus(handle, side, status) */
static JSValueRef set_status(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const uint16_t status = (uint16_t)host_number(ctx, argc, argv, 2);
    if ((int)host_number(ctx, argc, argv, 1) == HOST_MESSAGE_RESPONSE) {
        r->x->response_status = status;
    } else if (r->x->upstream_status != status) {
        r->x->upstream_status = status;
        r->x->upstream_reason = http_head_reason(status);
    }
    return JSValueMakeUndefined(ctx);
}

/* params(handle): [name, value, ...] */
static JSValueRef params(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    JSObjectRef list = JSObjectMakeArray(ctx, 0, NULL, exception);
    for (size_t i = 0; list != NULL && i < r->x->param_count; i++) {
        const struct script_param *p = &r->x->params[i];
        const unsigned at = (unsigned)(2 * i);
        JSObjectSetPropertyAtIndex(ctx, list, at, jsvalue_text(ctx, p->name), NULL);
        JSObjectSetPropertyAtIndex(ctx, list, at + 1, jsvalue_decode(ctx, p->value, false), NULL);
    }
    return list != NULL ? list : JSValueMakeUndefined(ctx);
}

static const struct model_service *service_of(const struct script_exchange *x)
{
    return x->service == NULL && x->stream_ops != NULL && x->stream_ops->fallback_service != NULL
               ? x->stream_ops->fallback_service(x->stream_user)
               : x->service;
}

/* resource(handle, what): JSON */
static JSValueRef resource(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct buf b;
    buf_init(&b, RESOURCE_JSON_MAX);
    bool fits = false;
    switch ((int)host_number(ctx, argc, argv, 1)) {
    case HOST_MESSAGE_ROUTE:
        fits = resource_json_route(&b, r->x->route);
        break;
    case HOST_MESSAGE_SERVICE:
        fits = resource_json_service(&b, service_of(r->x), r->x->route->ns);
        break;
    case HOST_MESSAGE_ENDPOINTS:
        fits = r->x->stream_ops != NULL && r->x->stream_ops->list_endpoints != NULL
                   ? r->x->stream_ops->list_endpoints(r->x->stream_user, &b)
                   : buf_add(&b, STR("[]"));
        break;
    default:
        fits = resource_json_namespace(&b, r->x->route->ns);
        break;
    }
    const JSValueRef v = fits ? jsvalue_text(ctx, buf_str(&b))
                              : jsvalue_throw(ctx, exception, "the resource is too large");
    buf_finish(&b);
    return v;
}

const struct host_function host_message_functions[] = {
    {"text", text},     {"setText", set_text},  {"number", number}, {"setStatus", set_status},
    {"params", params}, {"resource", resource}, {NULL, NULL},
};
