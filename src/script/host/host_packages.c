/* Package binding: evaluates the npm packages behind node:stream, URLPattern and the like. They are
 * a script of their own, so that a context that needs none does not parse them. */
#include "script/host/host_groups.h"

extern const char js_packages[]; /* NUL-terminated: embedded by cmake/javascript.cmake */

/* packages(): the function of js/packages/main.ts */
static JSValueRef packages(JSContextRef ctx, JSObjectRef function, JSObjectRef this, size_t argc,
                           const JSValueRef argv[], JSValueRef *exception)
{
    (void)function;
    (void)this;
    (void)argc;
    (void)argv;
    static JSStringRef source; /* shared by all contexts */
    if (source == NULL)
        source = JSStringCreateWithUTF8CString(js_packages);
    return JSEvaluateScript(ctx, source, NULL, NULL, 1, exception);
}

const struct host_function host_packages_functions[] = {{"packages", packages}, {NULL, NULL}};
