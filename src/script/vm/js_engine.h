/* JavaScript engine instance: the realms of a worker, and the shards that contain them. One
 * instance is current; an old one may exist while it drains (js_recycle.h). */
#ifndef SCRIPT_VM_JS_ENGINE_H
#define SCRIPT_VM_JS_ENGINE_H

#include "core/base/hmap.h"
#include "core/base/ilist.h"
#include "script/vm/js_shards.h"

struct script_vm;

struct js_engine {
    struct script_vm *vm;
    struct js_shards shards;
    uint64_t realms_created;
    struct hmap realms;    /* by namespace */
    struct ilist retired;  /* realms that get no new programs (realm_retire()) */
    struct ilist programs; /* programs created in this instance */
    uint32_t queue_waits;  /* retries of its end while it had queued work */
};

/* Returns the instance for new programs, and creates it if necessary. */
struct js_engine *js_engine_current(struct script_vm *vm);

/* Runs a full garbage collection now. Does nothing if e is NULL. */
void js_engine_collect(struct js_engine *e);

/* Handles a process that exceeds the heap limit. Collects garbage first. If that does not help,
 * destroys the old instance or recycles the current one at the end of this loop iteration. */
void js_engine_reclaim_memory(struct script_vm *vm);

/* Sets the size at which allocations fail, from the heap limit and the present size. */
void js_engine_set_hard_limit(const struct script_vm *vm);

#endif
