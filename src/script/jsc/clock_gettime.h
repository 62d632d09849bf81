/* clock_gettime() interposer: a cheap thread CPU clock for executables that link this file. See
 * clock_gettime.c. */
#ifndef SCRIPT_JSC_CLOCK_GETTIME_H
#define SCRIPT_JSC_CLOCK_GETTIME_H

#include <stdint.h>

/* Returns the calling thread's CPU time in nanoseconds, overestimated by less than a millisecond.
 * The result is never 0 and never decreases. */
uint64_t clock_gettime_thread_ns(void);

/* The same, for a caller that has just read the monotonic clock. */
uint64_t clock_gettime_thread_at_ns(uint64_t mono_ns);

#endif
