/* Heap collector: decides when to collect garbage, in addition to JavaScriptCore's own schedule.
 * That schedule lets the heap double, knows nothing of the heap limit, and rests while idle.
 *
 * A large heap is collected concurrently, and swept in slices afterwards. The end of a full
 * collection still pauses the worker, so young ones are preferred. */
#ifndef SCRIPT_LIMITS_HEAP_COLLECTOR_H
#define SCRIPT_LIMITS_HEAP_COLLECTOR_H

#include <stddef.h>

#include "core/io/timeout.h"

struct script_vm;

struct heap_collector {
    /* About the last collection. */
    bool was_full;
    uint32_t polls;     /* since it ended */
    size_t floor_bytes; /* lowest growth since it started */
    size_t used_bytes;  /* growth without free space, when it had ended */
    /* About the last full collection. */
    size_t live_bytes; /* its used_bytes */
    uint64_t started_ms;
    uint64_t cost_us;    /* an estimate if it was concurrent */
    uint32_t busy_ticks; /* housekeeping ticks with JavaScript since it started */
    bool has_dropped;    /* a program or realm was dropped since then */

    uint32_t aging_ticks; /* until the start-up code of the newest realm can be freed */
    struct timeout poll;
};

void heap_collector_init(struct script_vm *vm);
void heap_collector_finish(struct script_vm *vm);

/* Reports that the current JavaScript engine instance was replaced. */
void heap_collector_reset(struct script_vm *vm);

/* Schedules a collection for the start-up code of a new realm, which is a fifth of its memory. A
 * single realm is not worth one. */
void heap_collector_add_realm(struct script_vm *vm);

/* Call it with each housekeeping tick. is_busy: JavaScript has run since the last one. */
void heap_collector_housekeep(struct script_vm *vm, bool is_busy);

/* Starts a collection if the heap approaches its limit. Call it with each memory check. */
void heap_collector_check(struct script_vm *vm);

/* Returns the live memory by a full collection that started after since_ms. Without one it returns
 * SIZE_MAX, and starts one when it may. */
size_t heap_collector_live_since(struct script_vm *vm, uint64_t since_ms);

/* Returns true if that many more bytes would take the heap past its limit, garbage included. */
bool heap_collector_lacks_room(const struct script_vm *vm, size_t bytes);

/* Collects all garbage now if the heap lacks that room. No JavaScript may be running. */
void heap_collector_make_room(struct script_vm *vm, size_t bytes);

/* Returns true if a full collection has just ended, and has not brought the heap below its limit. */
bool heap_collector_has_failed(const struct script_vm *vm);

/* Reports a synchronous full collection that began at began_ns, by now_mono_ns(). Returns the free
 * memory to the kernel. */
void heap_collector_collected(struct script_vm *vm, uint64_t began_ns);

#endif
