/* Leak guard: when modules exceed the heap limit, releases the realms that retain the most memory,
 * so that the other namespaces keep their state and their requests.
 *
 * A heap census tells how much each realm retains. If it repeatedly cannot explain the heap's size,
 * the caller recycles the whole JavaScript engine instance. */
#ifndef SCRIPT_LIMITS_LEAK_GUARD_H
#define SCRIPT_LIMITS_LEAK_GUARD_H

#include <stddef.h>

#include "core/io/loop.h"
#include "core/io/timeout.h"

struct realm;
struct script_vm;

struct leak_guard {
    uint64_t unsampled_ns; /* JavaScript time since page faults were last read */
    uint64_t faults;       /* of the thread, at that time */
    uint32_t misses;       /* consecutive censuses that could not explain the heap's size */
    uint32_t draining;     /* released realms whose requests may still finish */
    size_t ceiling_bytes;  /* growth that is allowed meanwhile; 0: none is draining */
    bool is_overdue;       /* their requests get no more time */
    uint32_t repeats;      /* consecutive censuses that were ambiguous */
    bool has_stopped_run;  /* since the last leak_guard_release() */
    struct timeout drain;
    struct timeout reap; /* destroys them */
};

/* What the guard knows about one VM entry. Zeroed at its start. */
struct leak_guard_watch {
    bool is_on;
    size_t live_bytes; /* when the entry first saw the heap above its limit */
    size_t growth;
};

void leak_guard_init(struct script_vm *vm);
void leak_guard_finish(struct script_vm *vm);

/* Collects garbage and, if that is not enough, releases the largest realms; or stops waiting for
 * the requests of those that are being released. Returns false if the JavaScript engine instance
 * must be recycled instead. Call it from the loop. */
bool leak_guard_release(struct script_vm *vm);

/* Returns the realm of the current instance that holds more than half of the limit, or NULL. */
struct realm *leak_guard_find_cause(struct script_vm *vm);

#endif
