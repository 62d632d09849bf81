/* HTMLRewriter bindings (js/runtime/html/). Bytes cross as binary strings, which have one character
 * for each byte. A scan is the private data of a JavaScript object, because a document may outlive
 * its request, or have none. */
#include "core/base/mem.h"
#include "core/base/utf16.h"
#include "core/codec/html/html_scan.h"
#include "core/codec/html/html_splice.h"
#include "script/host/host_body.h"
#include "script/host/host_claim.h"
#include "script/host/host_groups.h"
#include "script/jsc/heap_ledger.h"
#include "script/jsc/jsvalue.h"

enum {
    SELECTORS_SIZE = 512,
    SLICE_WORK = 1024 * 1024, /* a few milliseconds, after which the CPU limit applies again */
};

/* --- binary strings --- */

/* The caller frees the result. Its p is NULL if the conversion has thrown. */
static struct str copy_binary(JSContextRef ctx, JSValueRef v, JSValueRef *exception)
{
    JSStringRef string = JSValueToStringCopy(ctx, v, exception);
    if (string == NULL)
        return (struct str){0};
    const size_t len = JSStringGetLength(string);
    char *bytes = mem_resize(NULL, len + 1, 1);
    utf16_to_latin1(JSStringGetCharactersPtr(string), len, bytes);
    JSStringRelease(string);
    return (struct str){bytes, len};
}

/* htmlString(bytes): a binary string */
static JSValueRef to_string(HOST_PARAMETERS)
{
    struct str bytes = {0};
    if (!jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 0), &bytes))
        return jsvalue_throw(ctx, exception, "bytes are expected");
    return jsvalue_latin1(ctx, bytes);
}

/* htmlBytes(binary string): an ArrayBuffer */
static JSValueRef to_bytes(HOST_PARAMETERS)
{
    const struct str bytes = copy_binary(ctx, host_argument(ctx, argc, argv, 0), exception);
    const JSValueRef v =
        bytes.p != NULL ? jsvalue_array_buffer(ctx, bytes, exception) : JSValueMakeUndefined(ctx);
    str_free(bytes);
    return v;
}

/* --- documents --- */

struct document {
    struct html_scan *scan;
    struct host_claim claim;
};

/* It may run on any thread, so it leaves the claim to its run. */
static void finalize(JSObjectRef object)
{
    struct document *d = JSObjectGetPrivate(object);
    if (d == NULL)
        return;
    heap_ledger_remove(d);
    html_scan_destroy(d->scan);
    free(d);
}

static JSClassRef document_class(void)
{
    static JSClassRef class;
    if (class == NULL) {
        JSClassDefinition definition = kJSClassDefinitionEmpty;
        definition.className = "HtmlScan";
        definition.finalize = finalize;
        class = JSClassCreate(&definition);
    }
    return class;
}

static JSObjectRef object_of(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    const JSValueRef v = host_argument(ctx, argc, argv, 0);
    return JSValueIsObjectOfClass(ctx, v, document_class()) ? JSValueToObject(ctx, v, NULL) : NULL;
}

/* Returns the document of the first argument; NULL: it is closed. */
static struct document *document_of(JSContextRef ctx, size_t argc, const JSValueRef argv[])
{
    JSObjectRef object = object_of(ctx, argc, argv);
    return object != NULL ? JSObjectGetPrivate(object) : NULL;
}

static JSValueRef throw_stopped(JSContextRef ctx, JSValueRef *exception)
{
    return jsvalue_throw(ctx, exception, "HTMLRewriter: the rewriting has stopped");
}

/* htmlOpen(tests, steps, strings, wants): a scan. See html_scan_create(). */
static JSValueRef open_document(HOST_PARAMETERS)
{
    const unsigned wants = (unsigned)host_number(ctx, argc, argv, 3);
    struct html_selectors_code code = {
        .strings = copy_binary(ctx, host_argument(ctx, argc, argv, 2), NULL)};
    struct html_scan *scan =
        jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 0), &code.tests) &&
                jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 1), &code.steps)
            ? html_scan_create(&code, wants)
            : NULL;
    str_free(code.strings);
    if (scan == NULL)
        return jsvalue_throw(ctx, exception, "HTMLRewriter: the compiled selectors are malformed");
    struct document *d = mem_alloc(sizeof(*d));
    d->scan = scan;
    return JSObjectMake(ctx, document_class(), heap_ledger_add(d, html_scan_size(scan)));
}

/* htmlClose(scan): frees its memory before the garbage collector would */
static JSValueRef close_document(HOST_PARAMETERS)
{
    JSObjectRef object = object_of(ctx, argc, argv);
    struct document *d = object != NULL ? JSObjectGetPrivate(object) : NULL;
    if (d != NULL) {
        host_claim_release(&d->claim);
        finalize(object);
        (void)JSObjectSetPrivate(object, NULL);
    }
    return JSValueMakeUndefined(ctx);
}

/* htmlScan(scan, chunk, isLast): [cells, text] of the next events. Without a chunk, it goes on after a
 * pause, or ends the input. */
static JSValueRef scan_chunk(HOST_PARAMETERS)
{
    struct document *d = document_of(ctx, argc, argv);
    const bool is_last = host_flag(ctx, argc, argv, 2);
    struct str chunk = {0};
    const bool writes = is_last || jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 1), &chunk);
    if (d == NULL || (writes && !html_scan_write(d->scan, chunk, is_last)))
        return throw_stopped(ctx, exception);
    struct html_events events;
    html_events_init(&events);
    (void)html_scan_advance(d->scan, SLICE_WORK, &events);
    (void)heap_ledger_add(d, html_scan_size(d->scan));
    const size_t size = events.cells.n * sizeof(events.cells.v[0]);
    const JSValueRef pair[] = {heap_ledger_array_buffer(ctx, events.cells.v, size, exception),
                               jsvalue_latin1(ctx, buf_str(&events.text))};
    buf_finish(&events.text);
    return JSObjectMakeArray(ctx, ARRAY_LEN(pair), pair, exception);
}

/* Every wait follows an output, so this counts what a document holds while it waits. */
static bool hold(struct document *d)
{
    const size_t size = html_scan_size(d->scan);
    (void)heap_ledger_add(d, size);
    return host_claim_set(&d->claim, size);
}

/* htmlOutput(scan, copies, inserted, endsChunk): the result of html_splice(); undefined if it is
 * empty */
static JSValueRef output(HOST_PARAMETERS)
{
    const struct str inserted = copy_binary(ctx, host_argument(ctx, argc, argv, 2), NULL);
    struct document *d = document_of(ctx, argc, argv);
    struct str copies = {0};
    size_t len = 0;
    char *bytes = d != NULL && jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 1), &copies)
                      ? html_splice(html_scan_input(d->scan), copies, inserted, &len)
                      : NULL;
    str_free(inserted);
    if (bytes == NULL)
        return throw_stopped(ctx, exception);
    if (host_flag(ctx, argc, argv, 3))
        html_scan_release(d->scan);
    const bool is_held = hold(d);
    if (is_held && len > 0)
        return heap_ledger_array_buffer(ctx, bytes, len, exception);
    free(bytes);
    return is_held ? JSValueMakeUndefined(ctx) : jsvalue_throw(ctx, exception, HOST_BODY_NO_MEMORY);
}

/* htmlTrace(selectors) */
static JSValueRef trace(HOST_PARAMETERS)
{
    char text[SELECTORS_SIZE];
    struct str selectors = {0};
    if (jsvalue_into(ctx, host_argument(ctx, argc, argv, 0), text, sizeof(text), &selectors))
        host_trace_step("rewriter", "transform", selectors, "passed");
    return JSValueMakeUndefined(ctx);
}

const struct host_function host_html_functions[] = {
    {"htmlString", to_string},   {"htmlBytes", to_bytes},
    {"htmlOpen", open_document}, {"htmlClose", close_document},
    {"htmlScan", scan_chunk},    {"htmlOutput", output},
    {"htmlTrace", trace},        {NULL, NULL},
};
