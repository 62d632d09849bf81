/* Symbol interposition: the executable defines a function of a shared library, which the library
 * then calls instead of its own. */
#ifndef SCRIPT_JSC_INTERPOSE_H
#define SCRIPT_JSC_INTERPOSE_H

#include <assert.h>
#include <dlfcn.h>
#include <string.h>

/* Ends the declaration of such a function. */
#define INTERPOSE(symbol) __asm__(symbol) __attribute__((visibility("default"), used))

typedef void (*interpose_fn)(void);

/* Returns the library's own definition of symbol. */
static inline interpose_fn interpose_next(_Atomic(interpose_fn) *cache, const char *symbol)
{
    interpose_fn f = *cache;
    if (f != NULL)
        return f;
    void *address = dlsym(RTLD_NEXT, symbol);
    assert(address != NULL);
    memcpy((void *)&f, (const void *)&address, sizeof(f));
    *cache = f;
    return f;
}

#endif
