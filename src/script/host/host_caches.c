/* Cache API bindings (js/runtime/web/caches.ts). Each function begins with the arguments cache name
 * (undefined: the default cache), URL and request headers. Headers are a line for each name and
 * value. */
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/url.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/runs/script_run.h"
#include "script/script_http_cache.h"
#include "script/vm/vm_entry.h"

enum { TEXT_MAX = 1024 * 1024, ARENA_MAX = 1024 * 1024 * 1024 };
enum { NAME, URL, REQUEST_HEADERS, IS_FROM_CLIENT, STATUS, REASON, HEADERS, BODY };

struct call {
    JSContextRef ctx;
    size_t argc;
    const JSValueRef *argv;
    JSValueRef *exception;
    struct script_http_cache *cache;
    struct arena arena;
    struct str name;
    struct script_http_cache_request request;
};

static JSValueRef argument(const struct call *c, size_t i)
{
    return host_argument(c->ctx, c->argc, c->argv, i);
}

static bool take_text(struct call *c, size_t i, struct str *ret)
{
    return JSValueIsString(c->ctx, argument(c, i)) &&
           jsvalue_take(c->ctx, argument(c, i), &c->arena, TEXT_MAX, ret);
}

static struct str next_line(struct str *text)
{
    const struct str line = str_slice(*text, 0, str_index(*text, '\n', 0));
    *text = str_skip(*text, line.len < text->len ? line.len + 1 : line.len);
    return line;
}

static bool take_headers(struct call *c, size_t i, struct http_headers *ret)
{
    struct str text = {0};
    bool ok = take_text(c, i, &text);
    while (ok && text.len > 0) {
        const struct str name = next_line(&text);
        ok = http_head_add(ret, &c->arena, name, next_line(&text));
    }
    return ok;
}

static bool is_on_host(struct str url, struct str authority)
{
    const size_t start = str_index(url, ':', 0) + strlen("://");
    struct str key_host;
    struct str host;
    uint16_t port = 0;
    return start < url.len &&
           url_split_authority(str_slice(url, start, str_index(url, '/', start)), &key_host,
                               &port) &&
           url_split_authority(authority, &host, &port) && str_eq_nocase(key_host, host);
}

/* r is NULL if the request is no longer known. */
static void take_caller(struct call *c, const struct script_run *r)
{
    struct script_http_cache_request *q = &c->request;
    q->is_personal = JSValueToBoolean(c->ctx, argument(c, IS_FROM_CLIENT));
    if (r == NULL)
        return;
    const struct script_exchange *x = r->x;
    q->caller = x != NULL ? x->caller : str_of(r->caller);
    if (r->hides_caller)
        q->caller = STR("{}"); /* one without a name: copied headers may still identify it */
    q->certificate = x != NULL ? x->certificate : (struct str){r->certificate, r->certificate_len};
    q->is_personal = q->caller.len + q->certificate.len > 0 &&
                     (q->is_personal || is_on_host(q->url, x != NULL ? x->host : str_of(r->host)) ||
                      is_on_host(q->url, x != NULL ? x->client_host : str_of(r->client_host)));
}

static bool take_request(struct call *c, const struct script_vm *vm)
{
    const struct script_clock *clock = &vm->clock;
    const bool is_named = !JSValueIsUndefined(c->ctx, argument(c, NAME));
    c->request = (struct script_http_cache_request){
        .ns = str_of(vm->entry->realm->ns),
        .name = is_named ? &c->name : NULL,
        .now_ns = clock->stopped ? (uint64_t)(clock->mono_ms * NS_PER_MS) : now_mono_ns(),
        .now_s = (clock->stopped ? (int64_t)clock->wall_ms : now_wall_ms()) / MS_PER_S,
        .arena = &c->arena,
    };
    const bool ok = (!is_named || take_text(c, NAME, &c->name)) &&
                    take_text(c, URL, &c->request.url) &&
                    take_headers(c, REQUEST_HEADERS, &c->request.headers);
    take_caller(c, vm->entry->run);
    return ok;
}

static bool take_head(struct call *c, struct script_http_cache_response *ret)
{
    const double status = host_number(c->ctx, c->argc, c->argv, STATUS);
    *ret = (struct script_http_cache_response){
        .status = status >= 200 && status <= 599 ? (uint16_t)status : 0};
    return take_text(c, REASON, &ret->reason) && take_headers(c, HEADERS, &ret->headers);
}

/* operation returns NULL if it cannot take its arguments. */
static JSValueRef run(struct call c, JSValueRef (*operation)(struct call *c))
{
    const struct script_vm *vm = vm_entry_vm();
    c.cache = vm->host.http_cache;
    if (c.cache == NULL)
        return jsvalue_throw(c.ctx, c.exception, "the Cache API is not available here");
    arena_init(&c.arena, ARENA_MAX);
    const JSValueRef result = take_request(&c, vm) ? operation(&c) : NULL;
    arena_finish(&c.arena);
    return result != NULL ? result
                          : jsvalue_throw(c.ctx, c.exception,
                                          "the URL or the headers are too large for the cache");
}

static JSValueRef response_value(const struct call *c, const struct script_http_cache_response *r)
{
    struct buf head;
    buf_init(&head, TEXT_MAX);
    bool ok = buf_addf(&head, "%u\n", (unsigned)r->status) && buf_add(&head, r->reason);
    for (uint32_t i = 0; ok && i < r->headers.n; i++) {
        ok = buf_add(&head, STR("\n")) && buf_add(&head, r->headers.v[i].name) &&
             buf_add(&head, STR("\n")) && buf_add(&head, r->headers.v[i].value);
    }
    const JSValueRef parts[] = {jsvalue_text(c->ctx, buf_str(&head)),
                                jsvalue_array_buffer(c->ctx, r->body, c->exception)};
    buf_finish(&head);
    return ok && parts[1] != NULL ? JSObjectMakeArray(c->ctx, 2, parts, c->exception) : NULL;
}

/* cachesMatch(): [lines of status, reason and headers; body], or undefined */
static JSValueRef match(struct call *c)
{
    struct script_http_cache_response response;
    const bool found = c->cache->match(c->cache, &c->request, &response);
    host_trace_step("cache", "match", c->request.url, found ? "hit" : "miss");
    return found ? response_value(c, &response) : JSValueMakeUndefined(c->ctx);
}

/* cachesBodyMax(..., isFromClient, status, reason, headers) */
static JSValueRef body_max(struct call *c)
{
    struct script_http_cache_response head;
    if (!take_head(c, &head))
        return NULL;
    return JSValueMakeNumber(c->ctx, (double)c->cache->body_max(c->cache, &c->request, &head));
}

/* cachesPut(..., isFromClient, status, reason, headers, body): without a body if that is too large */
static JSValueRef put(struct call *c)
{
    static const char *const outcomes[] = {[SCRIPT_HTTP_CACHE_STORED] = "stored",
                                           [SCRIPT_HTTP_CACHE_UNCACHEABLE] = "uncacheable",
                                           [SCRIPT_HTTP_CACHE_TOO_LARGE] = "oversized"};
    struct script_http_cache_response r;
    if (!take_head(c, &r))
        return NULL;
    r.body_len = jsvalue_bytes(c->ctx, argument(c, BODY), &r.body) ? r.body.len : SIZE_MAX;
    const enum script_http_cache_result result = c->cache->put(c->cache, &c->request, &r);
    host_trace_step("cache", "put", c->request.url, outcomes[result]);
    return JSValueMakeUndefined(c->ctx);
}

/* cachesDelete(): true if the URL was stored */
static JSValueRef remove_url(struct call *c)
{
    const bool found = c->cache->remove(c->cache, &c->request);
    host_trace_step("cache", "delete", c->request.url, found ? "hit" : "miss");
    return JSValueMakeBoolean(c->ctx, found);
}

#define BINDING(operation)                                                                         \
    static JSValueRef call_##operation(HOST_PARAMETERS)                                            \
    {                                                                                              \
        return run((struct call){.ctx = ctx, .argc = argc, .argv = argv, .exception = exception},  \
                   operation);                                                                     \
    }
BINDING(match)
BINDING(body_max)
BINDING(put)
BINDING(remove_url)

const struct host_function host_caches_functions[] = {
    {"cachesMatch", call_match},
    {"cachesBodyMax", call_body_max},
    {"cachesPut", call_put},
    {"cachesDelete", call_remove_url},
    {NULL, NULL},
};
