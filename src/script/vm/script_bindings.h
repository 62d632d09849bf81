/* Bindings table: the calls from the VM core into script/host, which implements them
 * (host_bindings.h). */
#ifndef SCRIPT_VM_SCRIPT_BINDINGS_H
#define SCRIPT_VM_SCRIPT_BINDINGS_H

#include <JavaScriptCore/JavaScript.h>

#include "core/io/timeout.h"
#include "script/script.h"

struct script_bindings {
    /* Creates the object that holds the host functions of a realm. */
    JSObjectRef (*create_host_object)(JSContextRef ctx);
    /* Executes the commands in the outbox and empties it. */
    void (*drain_outbox)(struct script_vm *vm);

    /* Streamed bodies: see the functions in host_body_stream.h. */
    void (*body_on_idle)(struct timeout *t);
    void (*body_pull)(struct script_run *r, size_t window);
    void (*body_feed)(struct script_run *r, enum script_side side, struct str data);
    void (*body_feed_end)(struct script_run *r, enum script_side side, const char *error);
    void (*body_fail)(struct script_run *r, const char *error);
    void (*body_drop)(struct script_run *r);
    bool (*body_awaits_client)(const struct script_run *r);
    void (*body_detach)(struct script_run *r, const struct script_exchange *x);
    void (*body_end_waits)(struct script_run *r); /* host_collector_end_waits() */

    /* host_websocket_stop() */
    void (*websocket_stop)(struct script_run *r, enum script_status status, const char *error);

    /* Sockets: see host_socket.h. */
    void (*socket_stop)(const struct script_run *r);
    void (*socket_end)(const struct script_run *r);
};

#endif
