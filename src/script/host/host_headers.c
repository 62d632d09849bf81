/* Hop-by-hop and framing headers are not in the header list (core/codec/http/http_head.h). Reads of
 * Host and Content-Length come from the message; writes to any of these headers are ignored. Values
 * are Latin-1 in JavaScript, so a value that is read and written back is unchanged. */
#include "script/host/host_headers.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "script/host/body_headers.h"
#include "script/host/host_groups.h"
#include "script/host/host_message.h"
#include "script/jsc/jsvalue.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

enum { NAME_MAX_BYTES = 256, VALUE_MAX_BYTES = 64 * 1024 };
enum { USUAL_TEXT_BYTES = 4096 }; /* fieldText() builds that much on the stack */
enum { WORD = sizeof(uint64_t) };

static const uint64_t ONES = UINT64_MAX / 255;

/* Common arguments of a call: the run, the headers of the requested side, and the name. */
struct header_args {
    JSContextRef ctx;
    struct script_run *run;
    struct http_headers *headers;
    enum host_message_side side;
    struct str name; /* points into text */
    char text[NAME_MAX_BYTES];
};

static struct http_headers *headers_of(struct script_exchange *x, int side)
{
    switch (side) {
    case HOST_MESSAGE_REQUEST:
        return &x->request_headers;
    case HOST_MESSAGE_RESPONSE:
        return &x->response_headers;
    case HOST_MESSAGE_UPSTREAM:
        return &x->upstream_headers;
    default:
        return &x->upstream_trailers;
    }
}

/* Reads (handle, side, name). */
static bool read_args(struct header_args *q, JSContextRef ctx, size_t argc, const JSValueRef argv[],
                      JSValueRef *exception)
{
    q->ctx = ctx;
    q->run = host_run(ctx, argc, argv, exception);
    if (q->run == NULL)
        return false;
    const int side = (int)host_number(ctx, argc, argv, 1);
    q->side = (enum host_message_side)side;
    q->headers = headers_of(q->run->x, side);
    if (jsvalue_into(ctx, host_argument(ctx, argc, argv, 2), q->text, sizeof(q->text), &q->name))
        return true;
    (void)jsvalue_throw(ctx, exception, "a header name is too long");
    return false;
}

/* Returns the headers of a side, and records that a module writes the header name. */
static struct http_headers *headers_for_write(struct script_exchange *x, int side, struct str name)
{
    x->headers_written = x->headers_written || side != HOST_MESSAGE_RESPONSE;
    if (side == HOST_MESSAGE_REQUEST || side == HOST_MESSAGE_UPSTREAM)
        body_headers_mark_set(side == HOST_MESSAGE_REQUEST ? &x->request_body : &x->upstream_body,
                              name);
    return headers_of(x, side);
}

/* Records that a module sets or deletes a header. Returns false at the arena's limit. */
static bool claim(const struct script_exchange *x, int side, struct str name)
{
    return side != HOST_MESSAGE_REQUEST || x->stream_ops == NULL ||
           x->stream_ops->claim_header == NULL || x->stream_ops->claim_header(x->stream_user, name);
}

static bool is_reserved(enum http_header_id id)
{
    static const enum http_header_id reserved[] = {
        HTTP_HEADER_CONNECTION, HTTP_HEADER_CONTENT_LENGTH,    HTTP_HEADER_HOST,
        HTTP_HEADER_KEEP_ALIVE, HTTP_HEADER_PROXY_CONNECTION,  HTTP_HEADER_TE,
        HTTP_HEADER_TRAILER,    HTTP_HEADER_TRANSFER_ENCODING, HTTP_HEADER_UPGRADE,
    };
    for (size_t i = 0; i < ARRAY_LEN(reserved); i++)
        if (reserved[i] == id)
            return true;
    return false;
}

/* Returns the length of that side's body, or -1 if it is unknown. */
static int64_t length_of(const struct script_exchange *x, int side)
{
    if (side == HOST_MESSAGE_REQUEST)
        return x->request_body.replaced ? (int64_t)x->request_body.bytes.len : x->content_length;
    if (side == HOST_MESSAGE_UPSTREAM && !x->upstream_body.has_stream)
        return x->upstream_body.replaced ? (int64_t)x->upstream_body.bytes.len : x->upstream_length;
    return -1;
}

/* Returns the value of Host or Content-Length from the message, or NULL. */
static JSValueRef from_message(const struct header_args *q, enum http_header_id id)
{
    const struct script_exchange *x = q->run->x;
    if (id == HTTP_HEADER_HOST && q->side == HOST_MESSAGE_REQUEST)
        return jsvalue_latin1(q->ctx, x->host);
    if (id != HTTP_HEADER_CONTENT_LENGTH)
        return NULL;
    const int64_t length = length_of(x, (int)q->side);
    if (length < 0)
        return NULL;
    char digits[STR_DIGITS_MAX];
    return jsvalue_text(q->ctx, str_from_u64((uint64_t)length, digits));
}

/* fieldGet(handle, side, name): the first value, or undefined */
static JSValueRef get(HOST_PARAMETERS)
{
    struct header_args q;
    if (!read_args(&q, ctx, argc, argv, exception))
        return JSValueMakeUndefined(ctx);
    JSValueRef v = NULL;
    const struct http_header *f = http_head_find_name(q.headers, q.name);
    if (f != NULL)
        v = jsvalue_latin1(ctx, f->value);
    else
        v = from_message(&q, http_head_header_id(q.name));
    return v != NULL ? v : JSValueMakeUndefined(ctx);
}

/* fieldValues(handle, side, name): [value, ...] */
static JSValueRef values(HOST_PARAMETERS)
{
    struct header_args q;
    if (!read_args(&q, ctx, argc, argv, exception))
        return JSValueMakeUndefined(ctx);
    JSObjectRef list = JSObjectMakeArray(ctx, 0, NULL, NULL);
    unsigned n = 0;
    for (uint32_t i = 0; i < q.headers->n; i++) {
        const struct http_header *f = &q.headers->v[i];
        if (str_eq_nocase(f->name, q.name))
            JSObjectSetPropertyAtIndex(ctx, list, n++, jsvalue_latin1(ctx, f->value), NULL);
    }
    const JSValueRef implied = n == 0 ? from_message(&q, http_head_header_id(q.name)) : NULL;
    if (implied != NULL)
        JSObjectSetPropertyAtIndex(ctx, list, 0, implied, NULL);
    return list;
}

static JSValueRef make_list(JSContextRef ctx, const struct http_headers *headers)
{
    JSObjectRef list = JSObjectMakeArray(ctx, 0, NULL, NULL);
    for (uint32_t i = 0; i < headers->n; i++) {
        JSObjectSetPropertyAtIndex(ctx, list, 2 * i, jsvalue_text(ctx, headers->v[i].name), NULL);
        JSObjectSetPropertyAtIndex(ctx, list, 2 * i + 1, jsvalue_latin1(ctx, headers->v[i].value),
                                   NULL);
    }
    return list;
}

/* fieldList(handle, side): [name, value, ...] */
static JSValueRef list_all(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    return make_list(ctx, headers_of(r->x, (int)host_number(ctx, argc, argv, 1)));
}

/* fieldNames(handle, side): the names, one per line. One string costs less than an array. */
static JSValueRef list_names(HOST_PARAMETERS)
{
    struct script_run *r = host_run(ctx, argc, argv, exception);
    if (r == NULL)
        return JSValueMakeUndefined(ctx);
    const struct http_headers *headers = headers_of(r->x, (int)host_number(ctx, argc, argv, 1));
    size_t size = 1;
    for (uint32_t i = 0; i < headers->n; i++)
        size += headers->v[i].name.len + 1;
    char *text = mem_alloc(size);
    char *at = text;
    for (uint32_t i = 0; i < headers->n; i++) {
        if (i > 0)
            *at++ = '\n';
        (void)str_copy_to(&at, headers->v[i].name);
    }
    JSValueRef v = jsvalue_latin1(ctx, (struct str){text, (size_t)(at - text)});
    free(text);
    return v;
}

static size_t size_of_lines(const struct http_headers *headers)
{
    size_t size = 1;
    for (uint32_t i = 0; i < headers->n; i++)
        size += headers->v[i].name.len + headers->v[i].value.len + 2;
    return size;
}

/* Returns the high bit of each byte from first to last. Names are ASCII, so no sum carries. */
static uint64_t mark_range(uint64_t word, uint8_t first, uint8_t last)
{
    return (word + ONES * (0x80U - first)) & ~(word + ONES * (0x7FU - last)) & ONES * 0x80;
}

/* Puts a name into lower case, and overwrites the WORD bytes after it. Returns true if it has only
 * letters, digits and dashes. */
static bool lower_name(char *name, size_t len)
{
    uint64_t usual = ONES * 0x80;
    memset(name + len, '-', WORD);
    for (size_t i = 0; i < len; i += WORD) {
        uint64_t word = 0;
        memcpy(&word, name + i, WORD);
        word |= mark_range(word, 'A', 'Z') >> 2;
        memcpy(name + i, &word, WORD);
        usual &=
            mark_range(word, 'a', 'z') | mark_range(word, '0', '9') | mark_range(word, '-', '-');
    }
    return usual == ONES * 0x80;
}

/* Writes a line break and the lines, and returns their end. It needs WORD more bytes of room. */
static char *write_lines(char *at, const struct http_headers *headers, bool *are_usual)
{
    *at++ = '\n';
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct http_header f = headers->v[i];
        char *name = at;
        (void)str_copy_to(&at, f.name);
        *are_usual = lower_name(name, f.name.len) && *are_usual;
        *at++ = ':';
        (void)str_copy_to(&at, f.value);
        *at++ = '\n';
    }
    return at;
}

static JSValueRef make_text(JSContextRef ctx, struct script_exchange *x, int side)
{
    const struct http_headers *headers = headers_of(x, side);
    const int64_t length = length_of(x, side);
    char digits[STR_DIGITS_MAX];
    struct http_header outside[2];
    struct http_headers implied = {.v = outside, .cap = ARRAY_LEN(outside)};
    if (side == HOST_MESSAGE_REQUEST && http_head_find(headers, HTTP_HEADER_HOST) == NULL)
        outside[implied.n++] = (struct http_header){.name = STR("host"), .value = x->host};
    if (length >= 0 && http_head_find(headers, HTTP_HEADER_CONTENT_LENGTH) == NULL) {
        outside[implied.n++] = (struct http_header){
            .name = STR("content-length"), .value = str_from_u64((uint64_t)length, digits)};
    }
    char usual[USUAL_TEXT_BYTES] __attribute__((uninitialized));
    const size_t size = size_of_lines(headers) + size_of_lines(&implied) + WORD;
    char *large = size > sizeof(usual) ? mem_alloc(size) : NULL;
    char *text = large != NULL ? large : usual;
    bool are_usual = true;
    const char *end = write_lines(write_lines(text, headers, &are_usual), &implied, &are_usual);
    if (!are_usual)
        text[0] = '_';
    const JSValueRef v = jsvalue_latin1(ctx, (struct str){text, (size_t)(end - text)});
    free(large);
    return v;
}

/* fieldText(handle, side): a line break, a line "name:value" for each header, an empty line, and
 * the lines of implied headers. Names are in lower case. If one has more than letters, digits and
 * dashes, "_" replaces the first line break. One string is much faster than a list. */
static JSValueRef as_text(HOST_PARAMETERS)
{
    const int side = (int)host_number(ctx, argc, argv, 1);
    const struct script_run *r = host_run(ctx, argc, argv, exception);
    return r != NULL ? make_text(ctx, r->x, side) : JSValueMakeUndefined(ctx);
}

bool host_headers_set(struct script_exchange *x, int side, struct str name, struct str value)
{
    struct str name_copy = {NULL, 0};
    struct str value_copy = {NULL, 0};
    value = str_trim(value);
    if (!http_head_is_token(name) || !http_head_is_value(value) ||
        is_reserved(http_head_header_id(name)))
        return true;
    return arena_copy(x->arena, name, &name_copy) && arena_copy(x->arena, value, &value_copy) &&
           claim(x, side, name) &&
           http_head_set(headers_for_write(x, side, name), x->arena, name_copy, value_copy);
}

/* Validates the value argument and copies it to the exchange's arena. */
static bool take_value(const struct header_args *q, JSValueRef v, struct str *ret,
                       JSValueRef *exception)
{
    struct str value = {NULL, 0};
    if (!jsvalue_take_header(q->ctx, v, q->run->x->arena, VALUE_MAX_BYTES, &value)) {
        (void)jsvalue_throw(q->ctx, exception,
                            "a header value is longer than %d bytes, or " HOST_HEADERS_TOO_LARGE,
                            VALUE_MAX_BYTES);
        return false;
    }
    *ret = str_trim(value);
    if (http_head_is_value(*ret))
        return true;
    (void)jsvalue_throw(q->ctx, exception, "a header value has control characters");
    return false;
}

/* fieldSet and fieldAdd (handle, side, name, value) */
static JSValueRef put(JSContextRef ctx, size_t argc, const JSValueRef argv[], JSValueRef *exception,
                      bool replace)
{
    struct header_args q;
    if (!read_args(&q, ctx, argc, argv, exception))
        return JSValueMakeUndefined(ctx);
    struct str name = {NULL, 0};
    struct str value = {NULL, 0};
    struct arena *arena = q.run->x->arena;
    bool fits = true;
    if (!http_head_is_token(q.name)) {
        (void)jsvalue_throw(ctx, exception, "\"%.*s\" is not a header name", STR_ARG(q.name));
    } else if (!is_reserved(http_head_header_id(q.name)) &&
               take_value(&q, host_argument(ctx, argc, argv, 3), &value, exception)) {
        struct http_headers *headers = headers_for_write(q.run->x, (int)q.side, q.name);
        fits = arena_copy(arena, q.name, &name) &&
               (replace ? claim(q.run->x, (int)q.side, name) &&
                              http_head_set(headers, arena, name, value)
                        : http_head_add(headers, arena, name, value));
    }
    if (!fits)
        (void)jsvalue_throw(ctx, exception, HOST_HEADERS_TOO_LARGE);
    return JSValueMakeUndefined(ctx);
}

static JSValueRef set(HOST_PARAMETERS)
{
    return put(ctx, argc, argv, exception, true);
}

static JSValueRef add(HOST_PARAMETERS)
{
    return put(ctx, argc, argv, exception, false);
}

static bool add_private(struct script_exchange *x, struct str name, struct str value)
{
    (void)http_head_remove(&x->request_headers, name);
    return arena_copy(x->arena, name, &name) && claim(x, HOST_MESSAGE_REQUEST, name) &&
           http_head_set(&x->private_headers, x->arena, name, value);
}

/* fieldSetPrivate(handle, side, name, value) */
static JSValueRef set_private(HOST_PARAMETERS)
{
    struct header_args q;
    struct str value = {NULL, 0};
    if (!read_args(&q, ctx, argc, argv, exception))
        return JSValueMakeUndefined(ctx);
    const enum http_header_id id = http_head_header_id(q.name);
    if (!q.run->calling || q.run->function != SCRIPT_REQUEST_MODIFIER)
        return jsvalue_throw(ctx, exception, "only a requestModifier can set a private header");
    if (!http_head_is_token(q.name) || is_reserved(id) || id == HTTP_HEADER_EXPECT)
        return jsvalue_throw(ctx, exception, "\"%.*s\" cannot be a private header",
                             STR_ARG(q.name));
    if (take_value(&q, host_argument(ctx, argc, argv, 3), &value, exception) &&
        !add_private(q.run->x, q.name, value))
        return jsvalue_throw(ctx, exception, HOST_HEADERS_TOO_LARGE);
    return JSValueMakeUndefined(ctx);
}

/* fieldDelete(handle, side, name) */
static JSValueRef delete (JSContextRef ctx, JSObjectRef function, JSObjectRef this, size_t argc,
                          const JSValueRef argv[], JSValueRef *exception)
{
    (void)function;
    (void)this;
    struct header_args q;
    if (!read_args(&q, ctx, argc, argv, exception))
        return JSValueMakeUndefined(ctx);
    (void)http_head_remove(q.headers, q.name);
    if (!claim(q.run->x, (int)q.side, q.name))
        return jsvalue_throw(ctx, exception, HOST_HEADERS_TOO_LARGE);
    return JSValueMakeUndefined(ctx);
}

/* fieldClaim(handle, side, name): a module has set the header to the value that it has */
static JSValueRef claim_unchanged(HOST_PARAMETERS)
{
    struct header_args q;
    if (read_args(&q, ctx, argc, argv, exception) && !claim(q.run->x, (int)q.side, q.name))
        return jsvalue_throw(ctx, exception, HOST_HEADERS_TOO_LARGE);
    return JSValueMakeUndefined(ctx);
}

/* fieldsOfClient(handle): [name, value, ...] as received; undefined once the request has ended */
static JSValueRef list_received(HOST_PARAMETERS)
{
    const struct script_run *r = vm_state_find(vm_entry_vm(), host_number(ctx, argc, argv, 0));
    if (r == NULL || r->x == NULL || r->function == SCRIPT_REQUEST_FINISHED)
        return JSValueMakeUndefined(ctx);
    const struct http_headers *received = r->x->client_headers;
    return make_list(ctx, received != NULL ? received : &(struct http_headers){0});
}

const struct host_function host_headers_functions[] = {
    {"fieldGet", get},
    {"fieldValues", values},
    {"fieldList", list_all},
    {"fieldText", as_text},
    {"fieldSet", set},
    {"fieldAdd", add},
    {"fieldSetPrivate", set_private},
    {"fieldDelete", delete},
    {"fieldNames", list_names},
    {"fieldClaim", claim_unchanged},
    {"fieldsOfClient", list_received},
    {NULL, NULL},
};
