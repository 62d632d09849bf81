/* The executable defines the function that resets the cache. If a version of the library renames
 * it, every entry resets the cache. */
#include "script/jsc/date_cache.h"

#include "script/jsc/interpose.h"

#define RESET "_ZN3JSC9DateCache20resetIfNecessarySlowEv"

static _Thread_local bool is_kept;

void date_cache_keep(bool keeps)
{
    is_kept = keeps;
}

void date_cache_reset(void *cache) INTERPOSE(RESET);
void date_cache_reset(void *cache)
{
    static _Atomic(interpose_fn) original;
    if (!is_kept)
        ((void (*)(void *))interpose_next(&original, RESET))(cache);
}
