/* Replaces libc's mmap(), from which JavaScriptCore gets its heap, so that allocations can be
 * measured and denied. A kernel limit would count address space, which JavaScriptCore retains after freeing
 * memory, and would limit the gateway too. See
 * docs/internals/design/module-isolation.md. */
#include "script/jsc/mmap.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "script/jsc/heap_ledger.h"
#include "script/jsc/heap_mappings.h"
#include "script/jsc/heap_memory.h"
#include "script/jsc/process_memory.h"

static _Atomic(size_t) resident_max; /* resident bytes; 0: no limit */
static _Atomic(size_t) allowance;
static _Atomic(size_t) table_bytes; /* taken from TABLE_RESERVE */
static _Atomic(uint64_t) denials;
static atomic_bool was_denied;
static void *ballast; /* NULL: not held */

/* Space for the stacks of several threads, but not for a new arena of malloc(). */
static const size_t BALLAST = (size_t)48 << 20;

/* The last part of the budget. JavaScriptCore aborts if one of its own tables cannot grow, such as
 * the list of all array buffers. */
static const size_t TABLE_RESERVE = (size_t)128 << 20;

void mmap_limit(size_t base, size_t budget)
{
    heap_ledger_limit(2 * budget);
    table_bytes = 0;
    if (PROCESS_MEMORY_LIMITABLE)
        resident_max = base + budget;
}

void mmap_set_allowance(size_t bytes)
{
    allowance = bytes;
}

/* Returns true if size more bytes fit into the budget without its reserve, plus extra. */
static bool fits(size_t size, size_t extra)
{
    const size_t all = resident_max;
    const size_t max = (all < TABLE_RESERVE ? all : all - TABLE_RESERVE) + allowance + extra;
    return all == 0 || (size <= max && !heap_memory_exceeds(max - size));
}

bool mmap_is_in_reserve(void)
{
    return !fits(0, 0);
}

uint64_t mmap_denials(void)
{
    return denials + heap_ledger_denials();
}

static void *map(void *at, size_t size, int protection, int flags, int fd, off_t offset)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the system call returns an address */
    return (void *)syscall(SYS_mmap, at, size, protection, flags, fd, offset);
}

/* The ballast is writable, so that RLIMIT_DATA counts it. Its pages are never touched. */
void mmap_hold_ballast(void)
{
    if (!PROCESS_MEMORY_LIMITABLE || ballast != NULL)
        return;
    char *p = map(NULL, 2 * BALLAST, PROT_READ | PROT_WRITE,
                  MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (p == MAP_FAILED)
        return;
    (void)munmap(p + BALLAST, BALLAST);
    ballast = p;
}

bool mmap_drop_ballast_if_denied(void)
{
    if (!was_denied)
        return false;
    was_denied = false;
    if (ballast != NULL)
        (void)munmap(ballast, BALLAST);
    ballast = NULL;
    return true;
}

#if PROCESS_MEMORY_LIMITABLE
/* Size of JavaScriptCore's mappings for small objects. Larger objects are mapped at their own
 * size. */
static const size_t CHUNK = (size_t)32 << 20;
static const size_t CHECKED_SIZE_MIN = (size_t)1 << 20;
/* More than one run adds in small objects before the watchdog terminates it. */
static const size_t SMALL_RESERVE = (size_t)512 << 20;

/* No other code that calls this mmap() uses these flags. */
static bool is_jsc(int flags)
{
    return (flags & MAP_NORESERVE) != 0 && (flags & MAP_ANONYMOUS) != 0;
}

static bool is_jsc_heap(int protection, int flags)
{
    return is_jsc(flags) && protection == (PROT_READ | PROT_WRITE);
}

/* A table looks like any other large object, so only its size tells. Small objects do not use up
 * the reserve of tables, because they are what makes tables grow. */
static bool is_within_limit(size_t size)
{
    if (size == CHUNK)
        return fits(size, SMALL_RESERVE);
    if (fits(size, 0)) {
        table_bytes = 0;
        return true;
    }
    if (size > TABLE_RESERVE / 2 || table_bytes + size > TABLE_RESERVE)
        return false;
    table_bytes += size;
    return true;
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's are reserved */
__attribute__((visibility("default"))) void *mmap(void *at, size_t size, int protection, int flags,
                                                  int fd, off_t offset)
{
    if (size >= CHECKED_SIZE_MIN && is_jsc_heap(protection, flags) && !is_within_limit(size)) {
        denials++;
        errno = ENOMEM;
        return MAP_FAILED;
    }
    void *p = map(at, size, protection, flags, fd, offset);
    if (p == MAP_FAILED && is_jsc_heap(protection, flags))
        was_denied = true;
    if (p != MAP_FAILED && is_jsc(flags))
        heap_mappings_add(p, size);
    return p;
}

/* NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): libc's are reserved */
__attribute__((visibility("default"))) int munmap(void *at, size_t size)
{
    heap_mappings_remove(at, size);
    return (int)syscall(SYS_munmap, at, size);
}
#endif
