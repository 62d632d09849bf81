/* JSON bindings: request().members(), patchJson(), and the validator's input. The first two return
 * the reason as a string if the body is not acceptable. A reason never quotes the body. */
#include <stdlib.h>

#include "config/model/reserved_name.h"
#include "core/base/hash.h"
#include "core/codec/content_coding.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_base64.h"
#include "core/codec/json/json_members.h"
#include "core/codec/json/json_tape.h"
#include "script/host/body_headers.h"
#include "script/host/host_body.h"
#include "script/host/host_groups.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/jsvalue.h"
#include "script/limits/script_values.h"
#include "script/modules/script_module.h"
#include "script/vm/vm_entry.h"

/* A body that was accepted at the limit can still get a small patch. */
enum { PATCH_ALLOWANCE = 64 * 1024 };

struct json_call {
    struct script_run *run;
    struct buf decoded;
    struct buf arguments[3];
    struct buf out;
    struct str body;
};

/* The upstream would read other members from the same bytes. */
static bool has_other_charset(const struct http_headers *headers)
{
    for (uint32_t i = 0; i < headers->n; i++) {
        struct str rest = headers->v[i].value;
        while (headers->v[i].id == HTTP_HEADER_CONTENT_TYPE && str_contains(rest, STR(";"))) {
            rest = str_trim(str_skip(rest, str_index(rest, ';', 0) + 1));
            const struct str parameter = str_trim(str_slice(rest, 0, str_index(rest, ';', 0)));
            if (str_starts_nocase(parameter, STR("charset")) &&
                !str_eq_nocase(parameter, STR("charset=utf-8")) &&
                !str_eq_nocase(parameter, STR("charset=utf8")) &&
                !str_eq_nocase(parameter, STR("charset=\"utf-8\"")))
                return true;
        }
    }
    return false;
}

/* Sets c->body. Returns NULL, or the reason why it cannot be read. */
static const char *decode_body(struct json_call *c)
{
    const struct script_body *b = &c->run->x->request_body;
    c->body = b->bytes;
    if (has_other_charset(&c->run->x->request_headers))
        return "the body must be UTF-8";
    if (b->coding.len == 0 || str_eq_nocase(b->coding, STR("identity")))
        return NULL;
    const enum content_coding_result result =
        content_coding_decode(b->coding, b->bytes, &c->decoded);
    c->body = buf_str(&c->decoded);
    if (result == CONTENT_CODING_FULL)
        return "the decoded body is too large (limit body)";
    return result == CONTENT_CODING_DONE ? NULL : "the body does not match its Content-Encoding";
}

/* Only the received body stays the same between two calls. */
static bool is_received(const struct json_call *c)
{
    const struct script_body *b = &c->run->x->request_body;
    return !b->replaced && c->body.p == b->bytes.p;
}

static const char *reason_of(enum json_members_result result)
{
    static const char *const reasons[] = {
        [JSON_MEMBERS_INVALID] = "the body is not a JSON object",
        [JSON_MEMBERS_REPEATED] = "the body has a repeated member",
        [JSON_MEMBERS_CASE] = "the body has a member whose name is in the wrong case",
        [JSON_MEMBERS_TOO_MANY] = "the body has more than 512 members",
        [JSON_MEMBERS_FULL] = "the body is too large (limit body)",
    };
    return reasons[result];
}

/* Reads (handle, text...). Returns false and sets *exception on failure. c must be finished. */
static bool begin(struct json_call *c, JSContextRef ctx, size_t argc, const JSValueRef argv[],
                  JSValueRef *exception)
{
    *c = (struct json_call){.run = host_run(ctx, argc, argv, exception)};
    if (c->run == NULL)
        return false;
    struct script_body *b = &c->run->x->request_body;
    const size_t max = c->run->module->limits.body_max;
    if (!b->buffered && !b->replaced) {
        (void)host_body_throw_unbuffered(ctx, c->run, true, exception);
        return false;
    }
    b->was_read = true;
    buf_init(&c->decoded, max);
    buf_init(&c->out, max + PATCH_ALLOWANCE);
    for (size_t i = 0; i < ARRAY_LEN(c->arguments) && i + 1 < argc; i++) {
        buf_init(&c->arguments[i], max + PATCH_ALLOWANCE);
        if (!jsvalue_add_text(ctx, argv[i + 1], &c->arguments[i], exception)) {
            (void)jsvalue_throw(ctx, exception, "the argument is too large (limit body)");
            return false;
        }
    }
    return true;
}

static void finish(struct json_call *c)
{
    buf_finish(&c->decoded);
    buf_finish(&c->out);
    for (size_t i = 0; i < ARRAY_LEN(c->arguments); i++)
        buf_finish(&c->arguments[i]);
}

/* A policy's module would report an exception as an invalid body. */
static bool has_room(const struct json_call *c)
{
    const struct script_values_request q = {.text = buf_str(&c->out), .is_request = true};
    return str_starts(script_module_name(c->run->module), STR(RESERVED_NAME_MODULE_PREFIX)) ||
           script_values_reserve(c->run, &q);
}

/* jsonMembers(handle, names, lists, having): the text of an object, or the reason */
static JSValueRef members(HOST_PARAMETERS)
{
    struct json_call c;
    JSValueRef v = NULL;
    if (begin(&c, ctx, argc, argv, exception)) {
        const char *reason = decode_body(&c);
        const struct str names = buf_str(&c.arguments[0]);
        const struct json_members_filter filter = {buf_str(&c.arguments[1]),
                                                   buf_str(&c.arguments[2]),
                                                   is_received(&c) ? &c.run->checked_json : NULL};
        if (reason == NULL)
            reason = reason_of(json_members_pick_filtered(c.body, names, filter, &c.out));
        v = reason == NULL && !has_room(&c)
                ? jsvalue_throw(ctx, exception, SCRIPT_VALUES_NO_ROOM)
                : jsvalue_decode(ctx, reason != NULL ? str_of(reason) : buf_str(&c.out), false);
    }
    finish(&c);
    return v != NULL ? v : JSValueMakeUndefined(ctx);
}

/* jsonBase64(handle): the text of [[name, bytes, start], ...], or the reason */
static JSValueRef base64(HOST_PARAMETERS)
{
    enum { START_MAX = 32 };
    struct json_call c;
    struct json_base64_member m;
    JSValueRef v = NULL;
    if (begin(&c, ctx, argc, argv, exception)) {
        const char *reason = decode_body(&c);
        bool fits = buf_add(&c.out, STR("["));
        for (size_t at = 0; reason == NULL && json_base64_next(c.body, &at, &m);) {
            json_t *row = json_pack("[o, I, o]", json_text_string(m.name), (json_int_t)m.value.len,
                                    json_text_string(str_slice(m.value, 0, START_MAX)));
            fits = fits && (c.out.len == 1 || buf_add(&c.out, STR(","))) &&
                   json_text_write(&c.out, row);
            json_decref(row);
        }
        if (reason == NULL && !(fits && buf_add(&c.out, STR("]"))))
            reason = reason_of(JSON_MEMBERS_FULL);
        v = jsvalue_decode(ctx, reason != NULL ? str_of(reason) : buf_str(&c.out), false);
    }
    finish(&c);
    return v != NULL ? v : JSValueMakeUndefined(ctx);
}

/* jsonPatch(handle, changes, removed): undefined, or the reason */
static JSValueRef patch(HOST_PARAMETERS)
{
    struct json_call c;
    const char *reason = NULL;
    if (begin(&c, ctx, argc, argv, exception)) {
        reason = decode_body(&c);
        if (reason == NULL) {
            const struct str checked = is_received(&c) ? c.run->checked_json : STR("");
            reason = reason_of(json_members_patch(c.body, checked, buf_str(&c.arguments[0]),
                                                  buf_str(&c.arguments[1]), &c.out));
        }
        if (reason == NULL)
            host_body_replace(&c.run->x->request_body, &c.run->x->request_headers, &c.out);
    }
    finish(&c);
    return reason != NULL ? jsvalue_text(ctx, str_of(reason)) : JSValueMakeUndefined(ctx);
}

/* jsonDecoded(): the request body without its content coding. Otherwise what is wrong with it:
 * "size" or "coding". */
static JSValueRef decoded(HOST_PARAMETERS)
{
    const struct script_run *run = vm_entry_vm()->entry->run;
    const struct script_body *b = run != NULL && run->x != NULL ? &run->x->request_body : NULL;
    if (b == NULL || (!b->buffered && !b->replaced))
        return jsvalue_throw(ctx, exception, "the request body is not available here");
    struct buf plain;
    buf_init(&plain, run->module->limits.body_max);
    const enum content_coding_result result = content_coding_decode(b->coding, b->bytes, &plain);
    const JSValueRef v =
        result == CONTENT_CODING_DONE
            ? jsvalue_array_buffer(ctx, buf_str(&plain), exception)
            : jsvalue_text(ctx, result == CONTENT_CODING_FULL ? STR("size") : STR("coding"));
    buf_finish(&plain);
    return v;
}

/* jsonTape(bytes): [cells, characters] */
static JSValueRef tape(HOST_PARAMETERS)
{
    const struct script_run *run = vm_entry_vm()->entry->run;
    struct str text = {NULL, 0};
    struct json_tape t;
    size_t offset = 0;
    if (run == NULL || !jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 0), &text) ||
        text.len > run->module->limits.body_max)
        return jsvalue_throw(ctx, exception, "a request body is expected");
    vm_entry_allow_for_body(vm_entry_vm()->entry, text.len);
    if (!json_tape_parse(text, (uint32_t)hash_make_seed(), &t, &offset)) {
        return jsvalue_throw(ctx, exception, "unexpected %s at byte %zu",
                             offset < text.len ? "character" : "end", offset);
    }
    JSStringRef chars = JSStringCreateWithCharacters(t.chars, t.char_count);
    free(t.chars);
    const JSValueRef parts[] = {
        heap_ledger_array_buffer(ctx, t.cells, t.cell_count * sizeof(t.cells[0]), exception),
        JSValueMakeString(ctx, chars),
    };
    JSStringRelease(chars);
    JSObjectRef result = JSObjectMakeArray(ctx, ARRAY_LEN(parts), parts, exception);
    return result != NULL ? result : JSValueMakeUndefined(ctx);
}

/* bodyHeaders(): the names of the headers that an edit makes invalid */
static JSValueRef list_body_headers(HOST_PARAMETERS)
{
    JSObjectRef names = JSObjectMakeArray(ctx, 0, NULL, exception);
    for (unsigned i = 0; names != NULL && body_headers_name(i).len > 0; i++)
        JSObjectSetPropertyAtIndex(ctx, names, i, jsvalue_text(ctx, body_headers_name(i)), NULL);
    return names;
}

const struct host_function host_json_functions[] = {{"bodyHeaders", list_body_headers},
                                                    {"jsonMembers", members},
                                                    {"jsonPatch", patch},
                                                    {"jsonBase64", base64},
                                                    {"jsonDecoded", decoded},
                                                    {"jsonTape", tape},
                                                    {NULL, NULL}};
