/* Text bindings: UTF-8 for TextEncoder, TextDecoder and body text; byte search; the clock of
 * performance.now(); the host name and environment of process. */
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/now.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"

enum { TEXT_MAX = 256 * 1024 * 1024 };

/* encode(text) */
static JSValueRef encode(HOST_PARAMETERS)
{
    struct buf b;
    buf_init(&b, TEXT_MAX);
    const bool fits = jsvalue_add_text(ctx, host_argument(ctx, argc, argv, 0), &b, exception);
    const JSValueRef v = fits ? jsvalue_array_buffer(ctx, buf_str(&b), exception)
                              : jsvalue_throw(ctx, exception, "the text is too long");
    buf_finish(&b);
    return v;
}

/* decode(bytes, fatal) */
static JSValueRef decode(HOST_PARAMETERS)
{
    struct str bytes = {NULL, 0};
    if (!jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 0), &bytes))
        return jsvalue_throw(ctx, exception, "bytes are expected");
    const bool fatal = host_flag(ctx, argc, argv, 1);
    const JSValueRef v = jsvalue_decode(ctx, bytes, fatal);
    return v != NULL ? v : JSValueMakeUndefined(ctx);
}

/* findBytes(bytes, wanted, from): the index, or -1 */
static JSValueRef find_bytes(HOST_PARAMETERS)
{
    struct str haystack = {NULL, 0};
    struct str needle = {NULL, 0};
    if (!jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 0), &haystack) ||
        !jsvalue_bytes(ctx, host_argument(ctx, argc, argv, 1), &needle))
        return jsvalue_throw(ctx, exception, "bytes are expected");
    const double from = host_number(ctx, argc, argv, 2);
    if (!(from >= 0 && from <= (double)haystack.len) || haystack.len == 0)
        return JSValueMakeNumber(ctx, -1);
    const struct str rest = str_skip(haystack, (size_t)from);
    const char *found = memmem(rest.p, rest.len, needle.p, needle.len);
    return JSValueMakeNumber(ctx, found != NULL ? (double)(found - haystack.p) : -1);
}

/* now(): monotonic milliseconds */
static JSValueRef now(HOST_PARAMETERS)
{
    return JSValueMakeNumber(ctx, script_clock_mono_ms(&vm_entry_vm()->clock));
}

static void append(JSContextRef ctx, JSObjectRef list, unsigned *n, const char *text)
{
    JSObjectSetPropertyAtIndex(ctx, list, (*n)++, jsvalue_text(ctx, str_of(text)), NULL);
}

/* environment(): [host name, name, value, ...] of the variables that are allowed and set */
static JSValueRef environment(HOST_PARAMETERS)
{
    const struct model_strings *names = vm_entry_vm()->host.environment;
    char host[HOST_NAME_MAX + 1] = "";
    JSObjectRef list = JSObjectMakeArray(ctx, 0, NULL, exception);
    unsigned n = 0;
    if (list == NULL)
        return JSValueMakeUndefined(ctx);
    (void)gethostname(host, sizeof(host) - 1);
    append(ctx, list, &n, host);
    for (size_t i = 0; names != NULL && i < names->n; i++) {
        const char *value = getenv(names->v[i]);
        if (value == NULL)
            continue;
        append(ctx, list, &n, names->v[i]);
        append(ctx, list, &n, value);
    }
    return list;
}

const struct host_function host_text_functions[] = {
    {"encode", encode}, {"decode", decode},           {"findBytes", find_bytes},
    {"now", now},       {"environment", environment}, {NULL, NULL},
};
