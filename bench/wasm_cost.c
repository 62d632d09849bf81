/* Runs a script in a bare JavaScriptCore with a worker's options, and prints its result. A module
 * cannot run WebAssembly that is not instrumented, so the comparison needs this program.
 *
 *     wasm_cost SCRIPT FILE.wasm metered|original
 *
 * The script gets the file as the global "binary", and the thread's CPU time from cpuMs(). */
#include <JavaScriptCore/JavaScript.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "core/codec/wasm/wasm_meter.h"
#include "script/jsc/jsvalue.h"
#include "script/script.h"

enum { FILE_MAX = 32 * 1024 * 1024 };

static void fail(const char *what, const char *why)
{
    (void)fprintf(stderr, "wasm_cost: %s: %s\n", what, why);
    exit(EXIT_FAILURE);
}

static void read_file(const char *path, struct buf *out)
{
    buf_init(out, FILE_MAX);
    FILE *f = fopen(path, "re");
    char *space = buf_reserve(out, FILE_MAX);
    if (f == NULL || space == NULL)
        fail(path, "cannot read it");
    buf_added(out, fread(space, 1, FILE_MAX, f));
    (void)fclose(f);
}

static JSValueRef cpu_ms(JSContextRef ctx, JSObjectRef function, JSObjectRef this, size_t argc,
                         const JSValueRef argv[], JSValueRef *exception)
{
    struct timespec t = {0};
    (void)function;
    (void)this;
    (void)argc;
    (void)argv;
    (void)exception;
    (void)clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
    return JSValueMakeNumber(ctx, ((double)t.tv_sec * 1e3) + ((double)t.tv_nsec / 1e6));
}

static void define(JSContextRef ctx, const char *name, JSValueRef value)
{
    JSStringRef key = JSStringCreateWithUTF8CString(name);
    JSObjectSetProperty(ctx, JSContextGetGlobalObject(ctx), key, value, 0, NULL);
    JSStringRelease(key);
}

int main(int argc, char **argv)
{
    struct buf script;
    struct buf original;
    struct buf metered;
    struct wasm_meter_sizes sizes;
    struct err e = {0};
    if (argc != 4)
        fail("usage", "wasm_cost SCRIPT FILE.wasm metered|original");
    read_file(argv[1], &script);
    read_file(argv[2], &original);
    if (wasm_meter(buf_str(&original), &metered, &sizes, &e) != ERR_OK)
        fail(argv[2], e.msg);
    vm_state_prepare_process();
    JSGlobalContextRef ctx = JSGlobalContextCreate(NULL);
    JSValueRef exception = NULL;
    const struct buf *binary = strcmp(argv[3], "metered") == 0 ? &metered : &original;
    define(ctx, "binary", jsvalue_array_buffer(ctx, buf_str(binary), &exception));
    define(ctx, "cpuMs", JSObjectMakeFunctionWithCallback(ctx, NULL, cpu_ms));
    const JSValueRef result =
        JSEvaluateScript(ctx, jsvalue_string(buf_str(&script)), NULL, NULL, 1, &exception);
    size_t len = 0;
    if (result == NULL)
        fail(argv[1], jsvalue_copy(ctx, exception, &len));
    (void)printf("%f\n", JSValueToNumber(ctx, result, NULL));
    return EXIT_SUCCESS;
}
