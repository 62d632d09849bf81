#include "script/jsc/heap_memory.h"

#include <stdatomic.h>

#include "script/jsc/heap_ledger.h"
#include "script/jsc/heap_mappings.h"
#include "script/jsc/jsc_private.h"
#include "script/jsc/process_memory.h"

static atomic_bool is_exact;

/* Fails under AddressSanitizer, and if the library was built to use malloc(). */
static bool uses_own_mappings(void)
{
    if (jsc_malloc == NULL || jsc_free == NULL)
        return false;
    void *p = jsc_malloc(1);
    const bool is_own = heap_mappings_contain(p);
    jsc_free(p);
    return is_own;
}

void heap_memory_start(void)
{
    const bool has_icu = heap_ledger_record_icu();
    is_exact = has_icu && uses_own_mappings();
}

bool heap_memory_is_exact(void)
{
    return is_exact;
}

/* The process is an upper bound, also where mincore() reports all pages as resident (gVisor). */
static size_t measure(size_t process)
{
    const size_t mapped = is_exact ? heap_mappings_resident() : process;
    if (mapped >= process)
        return process;
    const size_t sum = mapped + heap_ledger_malloc_bytes();
    return sum < process ? sum : process;
}

size_t heap_memory_bytes(void)
{
    return measure(process_memory_anonymous());
}

bool heap_memory_exceeds(size_t limit)
{
    const size_t process = process_memory_anonymous();
    return process > limit && measure(process) > limit;
}
