/* Allocation that never fails: running out of system memory aborts
 * (docs/internals/design/performance.md).
 * Release the results with free(). */
#ifndef CORE_BASE_MEM_H
#define CORE_BASE_MEM_H

#include <stdarg.h>
#include <stddef.h>

/* MEM_RECYCLE enables free lists. It is off under AddressSanitizer, so that use after free is
 * detected. */
#if defined(__SANITIZE_ADDRESS__)
#    define MEM_RECYCLE 0
#elif defined(__has_feature)
#    if __has_feature(address_sanitizer)
#        define MEM_RECYCLE 0
#    endif
#endif
#ifndef MEM_RECYCLE
#    define MEM_RECYCLE 1
#endif

/* Returns size zeroed bytes, never NULL. size must not be 0. */
void *mem_alloc(size_t size) __attribute__((malloc, returns_nonnull));

/* Like calloc(), including the overflow check. Never returns NULL. */
void *mem_calloc(size_t count, size_t size) __attribute__((malloc, returns_nonnull));

/* Like reallocarray(): added bytes are not zeroed. Never returns NULL. */
void *mem_resize(void *p, size_t count, size_t size) __attribute__((returns_nonnull));

/* Copies size bytes and appends a NUL. p may be NULL if size is 0. */
char *mem_dup(const void *p, size_t size) __attribute__((malloc, returns_nonnull));

/* Copies the string s, which must not be NULL. */
char *mem_strdup(const char *s) __attribute__((malloc, returns_nonnull, nonnull));

/* Returns the formatted string, of any length. Use a struct buf to limit untrusted input. */
char *mem_printf(const char *fmt, ...)
    __attribute__((malloc, returns_nonnull, format(printf, 1, 2)));
char *mem_vprintf(const char *fmt, va_list args)
    __attribute__((malloc, returns_nonnull, format(printf, 1, 0)));

#endif
