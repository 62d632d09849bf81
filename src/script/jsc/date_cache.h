/* Date cache: JavaScriptCore discards its time zone and its cached dates at every VM entry. That
 * clears 2 KiB, and makes the first use of local time in each entry take 13 microseconds. */
#ifndef SCRIPT_JSC_DATE_CACHE_H
#define SCRIPT_JSC_DATE_CACHE_H

#include <stdbool.h>

/* Sets whether the VM entries of this thread keep the cache from now on. Initially they do not. */
void date_cache_keep(bool keeps);

#endif
