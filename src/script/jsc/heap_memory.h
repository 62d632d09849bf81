/* Heap memory: the resident memory of JavaScript in this process. It excludes shared memory, mapped
 * files and the gateway's own allocations. Thread-safe. */
#ifndef SCRIPT_JSC_HEAP_MEMORY_H
#define SCRIPT_JSC_HEAP_MEMORY_H

#include <stdbool.h>
#include <stddef.h>

/* Tests whether JavaScript's memory can be told from the rest. If not, all anonymous memory of the
 * process counts. Call it once, after JavaScriptCore has started. */
void heap_memory_start(void);

/* Returns the result of that test. */
bool heap_memory_is_exact(void);

/* Returns the size in bytes. It takes up to a millisecond. */
size_t heap_memory_bytes(void);

/* Like heap_memory_bytes() > limit, but fast while the whole process is smaller. */
bool heap_memory_exceeds(size_t limit);

#endif
