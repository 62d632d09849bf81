/* Charset bindings: ICU's converters, for TextDecoder's encodings other than UTF-8. A converter is the
 * private data of a JavaScript object, and keeps an unfinished character between two chunks. */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "script/host/host_groups.h"
#include "script/jsc/icu_library.h"
#include "script/jsc/jsvalue.h"

enum {
    INPUT_MAX = 256 * 1024 * 1024,
    PENDING_MAX = 64,     /* code units that the bytes of earlier chunks can add */
    REASON_IRREGULAR = 2, /* the last UConverterCallbackReason that means invalid input */
};

typedef void (*invalid_fn)(const void *context, void *args, const char *bytes, int32_t len,
                           int reason, int *status);

/* From unicode/ucnv.h. A status above 0 is a failure. */
static struct {
    void *(*open)(const char *name, int *status);
    void (*close)(void *converter);
    void (*reset)(void *converter);
    void (*on_invalid)(void *converter, invalid_fn f, const void *context, invalid_fn *old,
                       const void **old_context, int *status);
    void (*write)(void *args, const JSChar *units, int32_t len, int32_t offset, int *status);
    void (*decode)(void *converter, JSChar **to, const JSChar *to_end, const char **from,
                   const char *from_end, int32_t *offsets, int8_t flush, int *status);
    invalid_fn stop;
} icu;

static bool load_icu(void)
{
    return icu.open != NULL || (icu_library_find("ucnv_close", (void *)&icu.close) &&
                                icu_library_find("ucnv_reset", (void *)&icu.reset) &&
                                icu_library_find("ucnv_setToUCallBack", (void *)&icu.on_invalid) &&
                                icu_library_find("ucnv_cbToUWriteUChars", (void *)&icu.write) &&
                                icu_library_find("ucnv_toUnicode", (void *)&icu.decode) &&
                                icu_library_find("UCNV_TO_U_CALLBACK_STOP", (void *)&icu.stop) &&
                                icu_library_find("ucnv_open", (void *)&icu.open));
}

/* ICU's own substitute is U+001A in some encodings. */
static void replace(const void *context, void *args, const char *bytes, int32_t len, int reason,
                    int *status)
{
    static const JSChar replacement = 0xFFFD;
    (void)context;
    (void)bytes;
    (void)len;
    if (reason > REASON_IRREGULAR)
        return;
    *status = 0;
    icu.write(args, &replacement, 1, 0, status);
}

static void finalize(JSObjectRef object)
{
    icu.close(JSObjectGetPrivate(object));
}

static JSClassRef converter_class(void)
{
    static JSClassRef class;
    if (class == NULL) {
        JSClassDefinition definition = kJSClassDefinitionEmpty;
        definition.className = "Converter";
        definition.finalize = finalize;
        class = JSClassCreate(&definition);
    }
    return class;
}

/* charsetOpen(name, fatal): a converter */
static JSValueRef open_converter(HOST_PARAMETERS)
{
    size_t len = 0;
    int status = 0;
    char *name = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 0), &len);
    /* ICU would take any other name for the path of a table. */
    const bool is_name = name != NULL && strpbrk(name, "/.") == NULL;
    void *converter = is_name && load_icu() ? icu.open(name, &status) : NULL;
    free(name);
    if (converter == NULL)
        return jsvalue_throw(ctx, exception, "the server's ICU library lacks this encoding");
    icu.on_invalid(converter, host_flag(ctx, argc, argv, 1) ? icu.stop : replace, NULL, NULL, NULL,
                   &status);
    return JSObjectMake(ctx, converter_class(), converter);
}

/* charsetDecode(converter, bytes, isLast): undefined if it is fatal and the input is invalid */
static JSValueRef decode(HOST_PARAMETERS)
{
    const JSValueRef object = host_argument(ctx, argc, argv, 0);
    const bool is_last = host_flag(ctx, argc, argv, 2);
    struct str bytes = {0};
    if (!JSValueIsObjectOfClass(ctx, object, converter_class()) ||
        !jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 1), &bytes) || bytes.len > INPUT_MAX)
        return jsvalue_throw(ctx, exception, "decode() takes at most 256 MiB in this encoding");
    void *converter = JSObjectGetPrivate(JSValueToObject(ctx, object, NULL));
    JSChar *units = mem_calloc(bytes.len + PENDING_MAX, sizeof(*units));
    JSChar *end = units;
    const char *from = bytes.len > 0 ? bytes.p : "";
    int status = 0;
    icu.decode(converter, &end, units + bytes.len + PENDING_MAX, &from, from + bytes.len, NULL,
               (int8_t)is_last, &status);
    JSValueRef text = JSValueMakeUndefined(ctx);
    if (status > 0) {
        icu.reset(converter);
    } else {
        JSStringRef string = JSStringCreateWithCharacters(units, (size_t)(end - units));
        text = JSValueMakeString(ctx, string);
        JSStringRelease(string);
    }
    free(units);
    return text;
}

const struct host_function host_charset_functions[] = {
    {"charsetOpen", open_converter}, {"charsetDecode", decode}, {NULL, NULL}};
