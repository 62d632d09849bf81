/* Engine state: the lock of the JavaScript engine, and the flags and timers that wake
 * js_recycle.h. It runs no JavaScript of its own. */
#ifndef SCRIPT_VM_ENGINE_STATE_H
#define SCRIPT_VM_ENGINE_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct js_engine;
struct js_shard;
struct script_vm;

/* Headroom above the heap limit, which is only checked periodically. It covers growth of the
 * JavaScript engine between checks, and the memory of connections. */
enum { ENGINE_STATE_RESERVE = 512 << 20 };

/* Takes the shard's lock until the end of this loop iteration, so that each API call does not have
 * to acquire it again. */
void engine_state_lock(const struct js_shard *shard);
void engine_state_unlock(void);

/* Runs pending microtasks, as releasing the lock would. Call it after calling JavaScript. */
void engine_state_drain_microtasks(const struct js_shard *shard);

/* Returns true while another thread frees the memory of an old instance. */
bool engine_state_is_releasing(const struct script_vm *vm);

/* Schedules the destruction of the old instance, even if it has programs. */
void engine_state_schedule_end_old(struct script_vm *vm);

/* Schedules the release of one realm, or else a recycle, for the end of this loop iteration. */
void engine_state_schedule_recycle(struct script_vm *vm);

/* Returns how far the heap may exceed its limit while a concurrent collection runs. */
size_t engine_state_margin(const struct script_vm *vm);
bool engine_state_is_far_above(const struct script_vm *vm);

/* Schedules a memory check. Call it when JavaScript runs. */
void engine_state_schedule_memory_check(struct script_vm *vm);

/* Accounts for a run of JavaScript. The next memory check is due at once if the process has grown
 * by a sixteenth of the limit since the last one. */
void engine_state_charge(struct script_vm *vm, uint64_t took_ns);

/* Reports that a program left e. An old instance without programs is destroyed. */
void engine_state_program_removed(struct js_engine *e);

#endif
