/* Clocks: monotonic, thread CPU, boot and wall-clock time, and the latter as RFC 3339 text. */
#ifndef CORE_BASE_NOW_H
#define CORE_BASE_NOW_H

#include "core/base/str.h"

/* Monotonic nanoseconds (CLOCK_MONOTONIC, the same for all processes of the machine). */
uint64_t now_mono_ns(void);

/* CPU time of the calling thread, in nanoseconds. */
uint64_t now_thread_ns(void);

/* Milliseconds since boot, including suspend. This clock cannot be set. */
int64_t now_boot_ms(void);

/* Wall-clock milliseconds since 1970-01-01T00:00:00Z. */
int64_t now_wall_ms(void);

enum { NOW_RFC3339_SIZE = 32 };

/* Writes "2026-11-22T02:26:45.123Z" and a NUL. */
void now_rfc3339(int64_t wall_ms, char out[NOW_RFC3339_SIZE]);

/* Bit flags. */
enum now_parse_flags {
    NOW_PARSE_DATE = 1,   /* also accepts "2027-01-31", as midnight UTC */
    NOW_PARSE_STORED = 2, /* for stored text: a day past the month's end counts into the next */
};

/* Parses "2027-01-31T12:00:00.5+01:00" into wall-clock milliseconds. The fraction is optional, the
 * zone is not. Returns false, and leaves *ret_ms, for other text and for an impossible date. */
bool now_parse_rfc3339(struct str text, unsigned flags, int64_t *ret_ms)
    __attribute__((warn_unused_result));

#endif
