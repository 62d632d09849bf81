#include "script/compiler/piped_script.h"

#include <JavaScriptCore/JavaScript.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "script/jsc/jsvalue.h"

static JSValueRef call(JSContextRef ctx, JSObjectRef function, JSObjectRef self, size_t argc,
                       const JSValueRef argv[], JSValueRef *exception)
{
    (void)function;
    (void)self;
    (void)exception;
    size_t size = 0;
    char *line = argc > 0 ? jsvalue_copy(ctx, argv[0], &size) : NULL;
    if (line == NULL || puts(line) < 0 || fflush(stdout) != 0)
        _exit(EXIT_FAILURE);
    const ssize_t len = getline(&line, &size, stdin);
    if (len < 0)
        _exit(EXIT_SUCCESS);
    const JSValueRef response = jsvalue_decode(ctx, (struct str){line, (size_t)len}, false);
    free(line);
    return response;
}

int piped_script_run(const char *source)
{
    /* The script mostly waits, so memory counts more than speed. */
    (void)setenv("JSC_useDFGJIT", "0", 0);
    (void)setenv("JSC_forceRAMSize", "33554432", 0); /* no limit: it only collects sooner */
    JSGlobalContextRef ctx = JSGlobalContextCreate(NULL);
    JSStringRef name = JSStringCreateWithUTF8CString("dgateCall");
    JSStringRef text = JSStringCreateWithUTF8CString(source);
    JSValueRef exception = NULL;
    JSObjectSetProperty(ctx, JSContextGetGlobalObject(ctx), name,
                        JSObjectMakeFunctionWithCallback(ctx, name, call), 0, NULL);
    (void)JSEvaluateScript(ctx, text, NULL, NULL, 1, &exception);
    if (exception != NULL) {
        size_t len = 0;
        char *reason = jsvalue_copy(ctx, exception, &len);
        (void)fprintf(stderr, "dgate-runtime: %s\n", reason != NULL ? reason : "the script failed");
        free(reason);
    }
    JSStringRelease(text);
    JSStringRelease(name);
    JSGlobalContextRelease(ctx);
    return exception != NULL ? EXIT_FAILURE : EXIT_SUCCESS;
}
