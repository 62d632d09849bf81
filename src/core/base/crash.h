/* Crash handler: reports a fatal signal, then lets it end the process. The report has code offsets
 * only, and no memory or registers, because those may hold request data. */
#ifndef CORE_BASE_CRASH_H
#define CORE_BASE_CRASH_H

#include "core/base/log.h"

/* Runs in a signal handler, so it must not allocate. It is cut short after a few seconds. */
typedef void (*crash_write_fn)(struct str message, const struct log_field *fields, size_t count);

/* Call it once, on the main thread. It leaves existing handlers in place, such as a sanitizer's.
 * JavaScriptCore installs its own later, and passes on the signals that are not its own. */
void crash_install(crash_write_fn write_line);

/* Returns the result of fn, or on_fault if fn calls crash_guard_escape() or, after
 * crash_install(), accesses bad memory. For code that reads a mapped file, and holds no lock. What
 * fn has allocated by then is lost. */
typedef int (*crash_guard_fn)(void *user);
int crash_guard(crash_guard_fn fn, void *user, int on_fault);

/* Ends this thread's innermost crash_guard(). Returns if there is none. */
void crash_guard_escape(void);

#endif
