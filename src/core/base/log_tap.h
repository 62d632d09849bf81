/* Log tap: collects the warnings and errors of a process, and of children that join, in one memfd,
 * whatever the log level. They add their own records too. The result of a reload is built from it
 * (config/file/reload/reload_result.h). */
#ifndef CORE_BASE_LOG_TAP_H
#define CORE_BASE_LOG_TAP_H

#include "core/base/log.h"

/* Environment variable of a child: the descriptor for log_tap_join(). */
#define LOG_TAP_VARIABLE "DGATE_LOG_TAP"

enum log_tap_kind { LOG_TAP_WARNING, LOG_TAP_ERROR, LOG_TAP_RECORD };

/* Returns the close-on-exec descriptor of an empty tap, or -1. */
int log_tap_create(void);

/* Makes this process write to a tap, and takes ownership of fd. With -1, it has no effect. */
void log_tap_join(int fd);

/* Closes the tap to this process and all others. Returns its descriptor, which the caller closes, or
 * -1 if there is none. */
int log_tap_end(void);

/* Returns the descriptor that a child passes to log_tap_join(), or -1. */
int log_tap_descriptor(void);

/* Adds an entry, if there is a tap. A tap of over a megabyte takes no more warnings. */
void log_tap_add(enum log_tap_kind kind, struct str text);

/* Calls fn for each entry, oldest first. */
typedef void (*log_tap_fn)(void *user, enum log_tap_kind kind, struct str text);
void log_tap_each(int fd, log_tap_fn fn, void *user);

/* While set, the log lines of this thread bypass the tap, because a record stands for them. */
void log_tap_mute(bool mutes);

/* For core/base/log.c. */
bool log_tap_wants(enum log_level level);

#endif
