/* Leak guard: when modules exceed the heap limit, releases the realm that most likely holds the
 * memory, so that the other namespaces keep their state.
 *
 * JavaScriptCore has no accounting per context. The guard therefore credits the growth of the
 * process to the realms whose code caused the page faults. That is a guess, so after a few releases
 * that free too little, the caller recycles the whole JavaScript engine instance. */
#ifndef SCRIPT_LEAK_GUARD_H
#define SCRIPT_LEAK_GUARD_H

#include <stddef.h>

#include "io/loop.h"
#include "io/timeout.h"

struct realm;
struct script_vm;

struct leak_guard {
    uint64_t unsampled_ns; /* JavaScript time since page faults were last read */
    uint64_t faults;       /* of the thread, at that time */
    size_t high_bytes;     /* the growth that has been credited */
    uint32_t misses;       /* releases since the process was last well below the limit */
    struct realm *suspect; /* retired, but its requests may still finish; NULL: none */
    size_t ceiling_bytes;  /* growth that is allowed meanwhile; 0: no suspect */
    bool is_overdue;       /* the suspect's requests get no more time */
    struct timeout drain;
    struct loop_task task; /* frees the suspect */
};

void leak_guard_init(struct script_vm *vm);
void leak_guard_finish(struct script_vm *vm);

/* Accounts for a run of JavaScript in that realm. */
void leak_guard_charge(struct realm *r, uint64_t took_ns);

/* Credits the growth since the last call. Call it with each memory check. */
void leak_guard_update(struct script_vm *vm);

/* Collects garbage and, if that is not enough, releases the likeliest leaker; or stops waiting for
 * the requests of the one that is being released. Returns false if the JavaScript engine instance
 * must be recycled instead. Call it from the loop. */
bool leak_guard_release(struct script_vm *vm);

/* Reports that the suspect has no programs left. */
void leak_guard_drained(struct script_vm *vm);

#endif
