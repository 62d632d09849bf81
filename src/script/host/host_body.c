/* Buffered bodies are read and replaced as a whole. Each send() appends to the modules'
 * response. */
#include "script/host/host_body.h"

#include <string.h>

#include "core/base/body_budget.h"
#include "core/base/mem.h"
#include "core/codec/content_coding.h"
#include "core/codec/http/http_head.h"
#include "script/host/body_headers.h"
#include "script/host/host_groups.h"
#include "script/host/host_headers.h"
#include "script/host/host_long_numbers.h"
#include "script/host/host_message.h"
#include "script/jsc/jsvalue.h"
#include "script/limits/script_values.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_module.h"
#include "script/vm/script_vm.h"

enum { SNIFF_BYTES = 512 };

struct reading {
    struct script_run *run;
    bool as_text;
    bool is_json; /* the text will be parsed, so json applies */
    struct script_values_request json;
};

/* Returns false for JSON that must wait for its ticket. */
static JSValueRef body_value(JSContextRef ctx, struct reading *how, struct str body,
                             JSValueRef *exception)
{
    how->json.text = body;
    if (how->is_json && how->json.ticket >= 0 && !script_values_reserve(how->run, &how->json)) {
        return how->json.ticket > 0 ? JSValueMakeBoolean(ctx, false)
                                    : jsvalue_throw(ctx, exception, SCRIPT_VALUES_NO_ROOM);
    }
    if (how->is_json)
        return host_long_numbers_decode(ctx, body, false);
    return how->as_text ? jsvalue_decode(ctx, body, false)
                        : jsvalue_array_buffer(ctx, body, exception);
}

static JSValueRef throw_too_large(JSContextRef ctx, struct script_run *r, JSValueRef *exception)
{
    script_run_limit_exceeded(r, SCRIPT_LIMIT_BODY);
    return jsvalue_throw(ctx, exception, "the body is larger than %zu bytes (limit body)",
                         r->module->limits.body_max);
}

/* Returns true if the body streams because no module has named a reader or declared one. */
static bool is_hidden_read(const struct script_run *r, bool is_request)
{
    if (r->function >= SCRIPT_FUNCTION_COUNT)
        return false;
    /* These two have declared that they can do without the body. */
    return is_request ? !r->module->streams_large && !r->module->bounds_work
                      : !r->program->reads_response;
}

/* For dgate:waf, which does without such a body. It is no "code", which logs and handlers show. */
static JSValueRef mark_as_streamed(JSContextRef ctx, JSValueRef error)
{
    JSStringRef name = JSStringCreateWithUTF8CString("bodyStreams");
    JSObjectSetProperty(ctx, JSValueToObject(ctx, error, NULL), name, JSValueMakeBoolean(ctx, true),
                        kJSPropertyAttributeDontEnum, NULL);
    JSStringRelease(name);
    return JSValueMakeUndefined(ctx);
}

JSValueRef host_body_throw_unbuffered(JSContextRef ctx, struct script_run *r, bool is_request,
                                      JSValueRef *exception)
{
    const char *side = is_request ? "request" : "response";
    if (!is_hidden_read(r, is_request)) {
        (void)jsvalue_throw(ctx, exception, "the %s body is not available here", side);
        return mark_as_streamed(ctx, *exception);
    }
    char *text = mem_printf("the %s body is not buffered: call readBody() or readJson() by name, "
                            "or declare \"x-buffers\": \"%s\" if the module has an optionsSchema",
                            side, side);
    const JSValueRef thrown = jsvalue_throw(ctx, exception, "%s", text);
    script_run_end(r, SCRIPT_THREW, text, strlen(text));
    return thrown;
}

static bool is_supported(struct str coding)
{
    struct content_coding *decoder = content_coding_create(coding);
    const bool found = decoder != NULL;
    content_coding_destroy(decoder);
    return found;
}

/* Returns the body without its content coding. It throws if the upstream has sent corrupt data,
 * which a module would pass on as decoded. Other data that fails to decode is returned unchanged.
 * A request body that expands beyond the limit gives null. */
static JSValueRef decoded_body_value(JSContextRef ctx, struct reading *how,
                                     const struct script_body *b, JSValueRef *exception)
{
    struct script_run *r = how->run;
    struct buf plain;
    buf_init(&plain, r->module->limits.body_max);
    const enum content_coding_result result = content_coding_decode(b->coding, b->bytes, &plain);
    if (result == CONTENT_CODING_BAD && !how->json.is_request && !b->replaced && b->bytes.len > 0 &&
        is_supported(b->coding)) {
        buf_finish(&plain);
        return jsvalue_throw(ctx, exception, "the compressed response body is corrupt");
    }
    if (result == CONTENT_CODING_FULL && how->json.is_request) {
        buf_finish(&plain);
        return JSValueMakeNull(ctx);
    }
    const JSValueRef v =
        result == CONTENT_CODING_FULL
            ? throw_too_large(ctx, r, exception)
            : body_value(ctx, how, result == CONTENT_CODING_DONE ? buf_str(&plain) : b->bytes,
                         exception);
    buf_finish(&plain);
    return v;
}

/* Returns the body for (handle, side), or undefined if the message cannot have one. Request bytes
 * keep their content coding, so that they match the headers when modules forward them. Text that
 * will be parsed as JSON has a third argument: the ticket of a script_values_request, or -1
 * after its wait. */
static JSValueRef read(JSContextRef ctx, size_t argc, const JSValueRef argv[], bool as_text,
                       JSValueRef *exception)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const bool is_request = (int)host_number(ctx, argc, argv, 1) == HOST_MESSAGE_REQUEST;
    struct script_body *b = is_request ? &r->x->request_body : &r->x->upstream_body;
    if (!b->buffered && !b->replaced && !b->bodiless)
        return host_body_throw_unbuffered(ctx, r, is_request, exception);
    b->was_read = true;
    if (b->bodiless)
        return JSValueMakeUndefined(ctx);
    struct reading how = {
        .run = r,
        .as_text = as_text,
        .is_json = argc > 2,
        .json = {.is_request = is_request, .wait_ms = r->vm->host.body_wait_ms},
    };
    if (how.is_json)
        how.json.ticket = host_number(ctx, argc, argv, 2);
    if (b->coding.len > 0 && (as_text || !is_request))
        return decoded_body_value(ctx, &how, b, exception);
    return body_value(ctx, &how, b->bytes, exception);
}

static JSValueRef bytes(HOST_PARAMETERS)
{
    return read(ctx, argc, argv, false, exception);
}

static JSValueRef text(HOST_PARAMETERS)
{
    return read(ctx, argc, argv, true, exception);
}

/* Returns false, and cuts the body back to old_len, if the body budget cannot hold it. */
static bool hold(struct script_exchange *x, struct buf *body, size_t old_len)
{
    const struct script_stream_ops *ops = x->stream_ops;
    if (body->len <= BODY_BUDGET_FREE || ops == NULL || ops->hold_body == NULL ||
        ops->hold_body(x->stream_user, body == &x->response_body ? 0 : body->len))
        return true;
    x->shortage = SCRIPT_SHORTAGE_BODY_MEMORY;
    body->len = old_len;
    if (old_len == 0)
        buf_finish(body);
    return false;
}

/* Appends data to a body of r. Returns false and sets *exception on failure. */
static bool add(JSContextRef ctx, struct script_run *r, struct buf *body, JSValueRef data,
                JSValueRef *exception)
{
    const size_t old_len = body->len;
    if (!jsvalue_add_data(ctx, data, body, exception)) {
        if (*exception == NULL)
            (void)throw_too_large(ctx, r, exception);
        return false;
    }
    if (hold(r->x, body, old_len))
        return true;
    (void)jsvalue_throw(ctx, exception, HOST_BODY_NO_MEMORY);
    return false;
}

static void take_bytes(struct script_body *b, struct buf *next)
{
    buf_finish(&b->written);
    b->written = *next;
    b->bytes = buf_str(next);
    buf_init(next, 0);
    b->replaced = true;
    b->has_stream = false;
}

void host_body_replace(struct script_body *b, struct http_headers *headers, struct buf *next)
{
    const bool has_bytes = (b->buffered || b->replaced) && !b->bodiless && !b->has_stream;
    if (has_bytes && str_eq(buf_str(next), b->bytes)) {
        buf_finish(next);
        return;
    }
    take_bytes(b, next);
    b->bodiless = false;
    b->coding = (struct str){0};
    body_headers_drop(b, b->bytes, headers);
}

/* bodySetStream(handle): a module has replaced the upstream's body with a stream */
static JSValueRef set_stream(HOST_PARAMETERS)
{
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct script_body *b = &r->x->upstream_body;
    b->has_stream = true;
    b->stream_coding = (struct str){0};
    body_headers_drop(b, (struct str){0}, &r->x->upstream_headers);
    return JSValueMakeUndefined(ctx);
}

/* bodyCollected(handle, data): all data of that stream. It is the same body, so its headers stay. */
static JSValueRef collected(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct script_body *b = &r->x->upstream_body;
    struct buf next;
    buf_init(&next, r->module->limits.body_max);
    if (add(ctx, r, &next, host_argument(ctx, argc, argv, 1), exception)) {
        take_bytes(b, &next);
        b->bodiless = b->bodiless && b->bytes.len == 0;
        b->coding = b->stream_coding;
    }
    buf_finish(&next);
    return JSValueMakeUndefined(ctx);
}

/* bodyWrite(handle, side, data) */
static JSValueRef write(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    struct buf next;
    buf_init(&next, r->module->limits.body_max);
    if (!add(ctx, r, &next, host_argument(ctx, argc, argv, 2), exception)) {
        buf_finish(&next);
        return JSValueMakeUndefined(ctx);
    }
    const bool is_request = (int)host_number(ctx, argc, argv, 1) == HOST_MESSAGE_REQUEST;
    host_body_replace(is_request ? &r->x->request_body : &r->x->upstream_body,
                      is_request ? &r->x->request_headers : &r->x->upstream_headers, &next);
    return JSValueMakeUndefined(ctx);
}

static bool is_binary(struct str s)
{
    for (size_t i = 0; i < s.len; i++) {
        const unsigned char c = (unsigned char)s.p[i];
        if (c < 0x20 && c != '\t' && c != '\n' && c != '\r' && c != '\f' && c != 0x1B)
            return true;
    }
    return false;
}

static struct str sniff_content_type(struct str body)
{
    struct str s = str_slice(body, 0, body.len < SNIFF_BYTES ? body.len : SNIFF_BYTES);
    if (is_binary(s))
        return STR("application/octet-stream");
    while (s.len > 0 && (*s.p == ' ' || *s.p == '\t' || *s.p == '\n' || *s.p == '\r'))
        s = str_skip(s, 1);
    static const struct str html[] = {{"<!doctype html", 14}, {"<html", 5}};
    for (size_t i = 0; i < ARRAY_LEN(html); i++)
        if (str_starts_nocase(s, html[i]))
            return STR("text/html; charset=utf-8");
    return STR("text/plain; charset=utf-8");
}

/* Marks the response as sent, and sets a missing content type. Call it after adding body data. */
static bool mark_sent(struct script_exchange *x, uint16_t status, bool may_sniff)
{
    if (!x->response_sent)
        x->response_status = status;
    x->response_sent = true;
    const struct str body = buf_str(&x->response_body);
    return !may_sniff || body.len == 0 ||
           http_head_find(&x->response_headers, HTTP_HEADER_CONTENT_TYPE) != NULL ||
           http_head_add(&x->response_headers, x->arena, STR("Content-Type"),
                         sniff_content_type(body));
}

/* Returns the response body, limited to the running module's body_max. */
static struct buf *response_body(struct script_run *r)
{
    struct buf *b = &r->x->response_body;
    const size_t max = r->module->limits.body_max;
    b->max = b->len > max ? b->len : max;
    return b;
}

bool host_body_respond(struct script_run *r, uint16_t status, bool is_json, struct str data)
{
    struct script_exchange *x = r->x;
    if (is_json && !http_head_set(&x->response_headers, x->arena, STR("Content-Type"),
                                  STR("application/json")))
        return false;
    return buf_add(response_body(r), data) && mark_sent(x, status, !is_json);
}

/* send(handle, status, data, isUntyped): the first call sets the status and, unless isUntyped, a
 * missing content type. data may be undefined. */
static JSValueRef send(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const JSValueRef data = host_argument(ctx, argc, argv, 2);
    if (!JSValueIsUndefined(ctx, data) && !add(ctx, r, response_body(r), data, exception))
        return JSValueMakeUndefined(ctx);
    if (!mark_sent(r->x, (uint16_t)host_number(ctx, argc, argv, 1), !host_flag(ctx, argc, argv, 3)))
        return jsvalue_throw(ctx, exception, HOST_HEADERS_TOO_LARGE);
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_body_functions[] = {
    {"bodyBytes", bytes},
    {"bodyText", text},
    {"bodyWrite", write},
    {"bodySetStream", set_stream},
    {"bodyCollected", collected},
    {"send", send},
    {NULL, NULL},
};
