/* Structured logging, to standard output by default: time, level, process, module, message and
 * key=value pairs, or one JSON object per line. The level is checked before any formatting. Each
 * line takes one write(), so lines of several processes never interleave. Overlong lines are
 * truncated and marked.
 *
 * Interactive programs block on the reader. Programs with an event loop call log_start_async():
 * logging then never blocks, and lines that the reader does not accept are dropped and counted. */
#ifndef CORE_BASE_LOG_H
#define CORE_BASE_LOG_H

#include <stdint.h>

#include "core/base/str.h"

enum log_level { LOG_DEBUG, LOG_INFO, LOG_WARN, LOG_ERROR, LOG_OFF };

/* Log settings of a process. */
struct log_setup {
    enum log_level level;
    bool json;
    bool to_stderr;      /* instead of standard output */
    const char *process; /* "supervisor", "control", "worker-0"; must stay valid */
};

/* Applies the settings to the whole process. The defaults are info, text, and no process name. */
void log_configure(const struct log_setup *setup);

/* Sets O_APPEND on standard output and error if they are regular files, because the access log may
 * be the same file. Every process that shares the open file gets the flag, so only the supervisor
 * calls this. The output of an upgrade's check has a fixed size, and cannot be appended to. */
void log_use_append_mode(void);

/* Routes lines for standard output through a queue (core/base/line_queue.h), which is flushed
 * briefly on exit or crash. Logging stays synchronous if the thread cannot be created. */
void log_start_async(void);

/* Flushes the queue briefly. Call it before exec. */
void log_flush(void);

/* Logs a warning about dropped lines. Serves as line_queue_options.on_dropped. */
void log_dropped(const char *name, uint64_t lines, const char *why);

/* Returns the number of warnings that the calling thread has written. */
size_t log_warning_count(void);

/* Returns true if lines of that level are written. */
bool log_enabled(enum log_level level);

/* Parses "debug", "info", "warn", "warning" or "error", ignoring case. Also accepts "trace" for
 * debug, and "fatal", "panic" and "dpanic" for error. Returns false for anything else. */
bool log_level_parse(struct str text, enum log_level *ret) __attribute__((warn_unused_result));
const char *log_level_name(enum log_level level);

/* Logs one line. module names the subsystem ("http", "store"). The message is in lower case,
 * without a full stop. Control characters are escaped. */
void log_write(enum log_level level, const char *module, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* Like log_write(), with count key=value pairs appended. A line has at most 4096 bytes; the message
 * is truncated before the fields are. */
struct log_field {
    const char *key;
    struct str value;
};
void log_write_fields(enum log_level level, const char *module, struct str message,
                      const struct log_field *fields, size_t count);

#define log_debug(module, ...)                                                                     \
    do {                                                                                           \
        if (log_enabled(LOG_DEBUG))                                                                \
            log_write(LOG_DEBUG, (module), __VA_ARGS__);                                           \
    } while (0)
#define log_info(module, ...)  log_write(LOG_INFO, (module), __VA_ARGS__)
#define log_warn(module, ...)  log_write(LOG_WARN, (module), __VA_ARGS__)
#define log_error(module, ...) log_write(LOG_ERROR, (module), __VA_ARGS__)

#endif
