/* JavaScript engine instance: the realms of a worker, and the shards that contain them. One
 * instance is current; an old one may exist while it drains.
 *
 * When modules exceed their memory limit and leak_guard.h cannot help, the instance is recycled:
 * programs are recreated in a new instance, code in the old one has RETIRE_MS to finish, and then
 * all of its memory is freed. */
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

/* Schedules the release of one realm, or else a recycle, for the end of this loop iteration. */
void js_engine_schedule_recycle(struct script_vm *vm);

/* Runs a full garbage collection now. Does nothing if e is NULL. */
void js_engine_collect(struct js_engine *e);

/* Returns true while another thread frees the memory of an old instance. */
bool js_engine_is_releasing(const struct script_vm *vm);

/* Returns how far the heap may exceed its limit while a concurrent collection runs. */
size_t js_engine_margin(const struct script_vm *vm);
bool js_engine_is_far_above(const struct script_vm *vm);

/* Handles a process that exceeds the heap limit. Collects garbage first. If that does not help,
 * destroys the old instance or recycles the current one at the end of this loop iteration. */
void js_engine_reclaim_memory(struct script_vm *vm);

/* Schedules a memory check. Call it when JavaScript runs. */
void js_engine_schedule_memory_check(struct script_vm *vm);

/* Accounts for a run of JavaScript. The next memory check is due at once if the process has grown
 * by a sixteenth of the limit since the last one. */
void js_engine_charge(struct script_vm *vm, uint64_t took_ns);

/* Reports that a program left e. An old instance without programs is destroyed. */
void js_engine_program_removed(struct js_engine *e);

/* Takes the shard's lock until the end of this loop iteration, so that each API call does not have
 * to acquire it again. */
void js_engine_lock(const struct js_shard *shard);

/* Runs pending microtasks, as releasing the lock would. Call it after calling JavaScript. */
void js_engine_drain_microtasks(const struct js_shard *shard);

/* Initialize and finish the members of struct script_vm that js_engine.c owns. */
void js_engine_init(struct script_vm *vm);
void js_engine_finish(struct script_vm *vm);

#endif
