/* mmap() interposer: a hard memory limit for JavaScriptCore. */
#ifndef SCRIPT_JSC_MMAP_H
#define SCRIPT_JSC_MMAP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* Limits heap_memory_bytes() to base plus budget bytes. Beyond that, JavaScriptCore's
 * allocations of 1 MiB or more fail, which it turns into a RangeError. The rest of the process is
 * not limited. JavaScriptCore cannot do without its tables and small objects, so they have
 * reserves. Has no effect under AddressSanitizer. Also sets heap_ledger_limit(). */
void mmap_limit(size_t base, size_t budget);

/* Returns true if only those reserves are left. They last for one run. */
bool mmap_is_in_reserve(void);

/* Sets how many bytes are allowed in addition to that budget. */
void mmap_set_allowance(size_t bytes);

/* Returns how many of JavaScriptCore's allocations were denied. */
uint64_t mmap_denials(void);

/* Holds a ballast of unused address space, if the kernel grants twice as much. JavaScriptCore
 * retains the address space of freed objects, and aborts if it cannot start a thread. A module that
 * reaches a limit of the kernel, such as RLIMIT_AS, must therefore not get the last of it. */
void mmap_hold_ballast(void);

/* Returns true if the kernel has denied JavaScriptCore memory since the last call, and then frees
 * the ballast. */
bool mmap_drop_ballast_if_denied(void);

#endif
