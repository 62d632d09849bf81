/* Realm: the JavaScript context of one namespace, with its own globals, built-in objects and copy
 * of the runtime library. */
#ifndef SCRIPT_VM_REALM_H
#define SCRIPT_VM_REALM_H

#include <JavaScriptCore/JavaScript.h>

#include "core/base/err.h"
#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "core/base/str.h"
#include "script/jsc/heap_owner.h"
#include "script/limits/script_queue.h"

struct js_engine;
struct js_shard;
struct script_vm;

/* Entry points that the runtime library installs, in the order of js/runtime/main.ts. */
enum realm_function {
    REALM_RUN,
    REALM_SETTLE,
    REALM_CREATE_PROGRAM,
    REALM_ADD_MODULE,
    REALM_BIND_PROGRAM,
    REALM_ADD_CODE,
    REALM_LINK_PROGRAM,
    REALM_START_PROGRAM,
    REALM_DROP_PROGRAM,
    REALM_DISCARD_PROGRAM,
    REALM_SWEEP,
    REALM_CLIENT_DISCONNECTED,
    REALM_REQUEST_ENDED,
    REALM_DESCRIBE,
    REALM_REJECTED,
    REALM_FUNCTION_COUNT,
};

struct realm {
    struct hmap_node node;          /* in the instance's realms, unless retired */
    struct ilist_node retired_node; /* in its retired realms otherwise */
    struct script_vm *vm;
    struct js_engine *engine; /* the instance that contains it */
    struct js_shard *shard;   /* one of that instance's */
    char *ns;
    JSGlobalContextRef ctx;
    JSObjectRef functions[REALM_FUNCTION_COUNT]; /* held by function_roots */
    struct heap_root function_roots[REALM_FUNCTION_COUNT];
    uint32_t programs; /* number of programs in the realm */
    struct hmap codes; /* of struct script_code */
    bool idle;         /* had no programs at the last housekeeping; the next one destroys it */
    /* Detached runs that hold a slot (script_wait_until.h), in eviction order. */
    struct ilist detached;
    uint32_t detached_count;
    uint32_t websocket_count;
    bool needs_sweep; /* a request has ended since the last housekeeping */
    bool has_sockets; /* its modules have opened a socket */
    struct script_share share;
    uint64_t last_use; /* higher: used more recently */
    bool is_busy;      /* scratch value of realm_eviction.c */
    struct heap_owner memory;
    bool is_released;  /* the leak guard retired it, and destroys it */
    size_t late_bytes; /* what its runs added after a recycle; see leak_meter_charge_late() */
};

/* Returns the realm of a namespace, and creates it if necessary. Returns NULL and fills e on
 * failure. */
struct realm *realm_get(struct js_engine *engine, struct str ns, struct err *e)
    __attribute__((warn_unused_result));

/* Stores the entry points that the runtime library passes to host.install([...]). */
bool realm_install(struct realm *r, JSObjectRef functions) __attribute__((warn_unused_result));

/* Makes the namespace start over in a new realm, and tells the host to release its programs.
 * Requests that use them continue. The realm is destroyed after its last program. */
void realm_retire(struct realm *r);

/* Evaluates a script of the runtime library, below JS_SHARDS_LIBRARY_PARTS. Call it in a VM entry. */
JSValueRef realm_evaluate_library(const struct realm *r, size_t part, JSValueRef *exception);

/* Makes eval() and the engine's function constructors throw, as they do in a new realm. */
void realm_disable_eval(const struct realm *r);

/* Reports that a program left the realm. */
void realm_program_removed(struct realm *r);

/* Destroys a realm, which must have no programs. */
void realm_destroy(struct realm *r);

/* Frees the leftovers of finished requests, and realms that have been unused for a while. */
void realm_housekeep(struct js_engine *engine);

/* Formats a thrown value with its source location. The caller frees the result, which is never NULL
 * and may contain NULs. */
char *realm_format_error(struct realm *r, JSValueRef thrown, size_t *ret_len);

#endif
