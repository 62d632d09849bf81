#include "script/host/host_bindings.h"

#include "base/container.h"
#include "script/host/host_body_stream.h"
#include "script/host/host_groups.h"
#include "script/host/host_outbox.h"
#include "script/script_bindings.h"

static const struct host_function *const GROUPS[] = {
    host_call_functions,        host_message_functions,  host_headers_functions,
    host_body_functions,        host_timer_functions,    host_state_functions,
    host_cache_functions,       host_fetch_functions,    host_text_functions,
    host_crypto_functions,      host_encoding_functions, host_subtle_functions,
    host_body_stream_functions, host_stream_functions,   host_decompress_functions,
    host_private_key_functions, host_cipher_functions,   host_derive_functions,
    host_compress_functions,    host_packages_functions,
};

static JSObjectRef create_host_object(JSContextRef ctx)
{
    JSObjectRef object = JSObjectMake(ctx, NULL, NULL);
    for (size_t g = 0; g < ARRAY_LEN(GROUPS); g++) {
        for (const struct host_function *f = GROUPS[g]; f->name != NULL; f++) {
            JSStringRef name = JSStringCreateWithUTF8CString(f->name);
            JSObjectRef function = JSObjectMakeFunctionWithCallback(ctx, name, f->call);
            JSObjectSetProperty(ctx, object, name, function, kJSPropertyAttributeReadOnly, NULL);
            JSStringRelease(name);
        }
    }
    return object;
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
        .body_drop = host_body_stream_drop,
        .body_detach = host_body_stream_detach,
    };
    return &table;
}
