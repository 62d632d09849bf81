/* Process memory: this process's usage and data limit, as the kernel counts them. */
#ifndef SCRIPT_JSC_PROCESS_MEMORY_H
#define SCRIPT_JSC_PROCESS_MEMORY_H

#include <stddef.h>

/* AddressSanitizer's shadow memory counts as data, and it interposes mmap() itself. */
#if defined(__SANITIZE_ADDRESS__)
#    define PROCESS_MEMORY_LIMITABLE 0
#elif defined(__has_feature)
#    if __has_feature(address_sanitizer)
#        define PROCESS_MEMORY_LIMITABLE 0
#    endif
#endif
#ifndef PROCESS_MEMORY_LIMITABLE
#    define PROCESS_MEMORY_LIMITABLE 1
#endif

/* Returns the resident size in bytes, or 0 if it is unavailable. */
size_t process_memory_resident(void);

/* Returns the part of it that is neither shared memory nor a mapped file. */
size_t process_memory_anonymous(void);

/* Limits further growth of the data segment, including unused address space, to budget bytes.
 * Beyond that, every allocation fails. Has no effect under AddressSanitizer. */
void process_memory_limit_growth(size_t budget);

#endif
