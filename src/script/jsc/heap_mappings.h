/* Heap mappings: the address ranges that JavaScriptCore has mapped, as mmap.c reports them.
 * Thread-safe. It never allocates, because the callers are allocators. */
#ifndef SCRIPT_JSC_HEAP_MAPPINGS_H
#define SCRIPT_JSC_HEAP_MAPPINGS_H

#include <stdbool.h>
#include <stddef.h>

/* at must be the start of a page. size is rounded up to whole pages. */
void heap_mappings_add(const void *at, size_t size);
void heap_mappings_remove(const void *at, size_t size);

bool heap_mappings_contain(const void *p);

/* Returns the resident bytes of all ranges, or SIZE_MAX if they are unknown. */
size_t heap_mappings_resident(void);

#endif
