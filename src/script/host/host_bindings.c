#include "script/host/host_bindings.h"

#include "core/base/container.h"
#include "script/host/host_body_stream.h"
#include "script/host/host_collector.h"
#include "script/host/host_groups.h"
#include "script/host/host_outbox.h"
#include "script/host/host_pubsub_events.h"
#include "script/host/host_socket.h"
#include "script/host/host_websocket.h"
#include "script/jsc/jsvalue.h"
#include "script/jsc/native_function.h"
#include "script/runs/script_run.h"
#include "script/vm/script_bindings.h"

static const struct host_function *const GROUPS[] = {
#define HOST_GROUP(name) host_##name##_functions,
#include "script/host/host_groups.def"
#undef HOST_GROUP
};

enum { EAGER_GROUPS = 4, NAME_SIZE = 32 };

/* find(name): the function of that name, or undefined */
static JSValueRef find(HOST_PARAMETERS)
{
    char text[NAME_SIZE];
    struct str name = {0};
    if (!jsvalue_into(ctx, host_argument(ctx, argc, argv, 0), text, sizeof(text), &name))
        return JSValueMakeUndefined(ctx);
    for (size_t g = EAGER_GROUPS; g < ARRAY_LEN(GROUPS); g++) {
        for (const struct host_function *f = GROUPS[g]; f->name != NULL; f++)
            if (str_eq(name, str_of(f->name)))
                return native_function_create(ctx, f->call);
    }
    return JSValueMakeUndefined(ctx);
}

static void add_function(JSContextRef ctx, JSObjectRef object, const struct host_function *f)
{
    JSStringRef name = JSStringCreateWithUTF8CString(f->name);
    JSObjectRef function = native_function_create(ctx, f->call);
    JSObjectSetProperty(ctx, object, name, function, kJSPropertyAttributeReadOnly, NULL);
    JSStringRelease(name);
}

static JSObjectRef create_host_object(JSContextRef ctx)
{
    JSObjectRef object = JSObjectMake(ctx, NULL, NULL);
    add_function(ctx, object, &(struct host_function){"find", find});
    for (size_t g = 0; g < EAGER_GROUPS; g++)
        for (const struct host_function *f = GROUPS[g]; f->name != NULL; f++)
            add_function(ctx, object, f);
    return object;
}

static void detach_body(struct script_run *r, const struct script_exchange *x)
{
    host_body_stream_detach(r, x);
    if (r->is_cancelled && x->streams_body) /* an unread clone blocks the body's cancel() */
        host_pubsub_events_end(r);
}

const struct script_bindings *host_bindings_table(void)
{
    static const struct script_bindings table = {
        .create_host_object = create_host_object,
        .drain_outbox = host_outbox_drain,
        .body_on_idle = host_body_stream_on_idle,
        .body_pull = host_body_stream_pull,
        .body_feed = host_body_stream_feed,
        .body_feed_end = host_body_stream_feed_end,
        .body_fail = host_body_stream_fail,
        .body_awaits_client = host_body_stream_awaits_client,
        .body_drop = host_body_stream_drop,
        .body_detach = detach_body,
        .body_end_waits = host_collector_end_waits,
        .websocket_stop = host_websocket_stop,
        .socket_stop = host_socket_stop,
        .socket_end = host_socket_end,
    };
    return &table;
}
