#include "core/base/log.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/control_char.h"
#include "core/base/crash.h"
#include "core/base/line_queue.h"
#include "core/base/log_tap.h"
#include "core/base/time_units.h"
#include "core/base/utf8.h"

/* At most PIPE_BUF bytes, so that writes to a pipe are atomic. */
enum { LINE_MAX_BYTES = 4096, SUFFIX_RESERVE = 16, MESSAGE_END = LINE_MAX_BYTES / 2 };

enum { QUEUE_BYTES = 256 * 1024, FLUSH_TIMEOUT_MS = 200 };

/* A line being built. The last SUFFIX_RESERVE bytes are reserved for its ending. */
struct line {
    char bytes[LINE_MAX_BYTES];
    size_t len;
    size_t end;             /* current limit for len */
    bool quoted;            /* within a quoted value */
    bool truncated;         /* truncated; nothing more is appended */
    bool message_truncated; /* the message was truncated to make space for the fields */
};

static struct log_setup current = {.level = LOG_INFO, .process = ""};
static struct line_queue *queue; /* for standard output; NULL: synchronous writes */

static const char *const LEVEL_NAMES[] = {"debug", "info", "warn", "error", "off"};

void log_configure(const struct log_setup *setup)
{
    current = *setup;
    if (current.process == NULL)
        current.process = "";
}

void log_flush(void)
{
    if (queue != NULL)
        line_queue_flush(queue, FLUSH_TIMEOUT_MS);
}

void log_dropped(const char *name, uint64_t lines, const char *why)
{
    log_warn("log", "%" PRIu64 " lines of the %s were dropped: %s", lines, name, why);
}

static void write_crash(struct str message, const struct log_field *fields, size_t count);

static void set_append_mode(int fd)
{
    struct stat s;
    if (fstat(fd, &s) == 0 && S_ISREG(s.st_mode))
        (void)fcntl(fd, F_SETFL, fcntl(fd, F_GETFL) | O_APPEND);
}

void log_use_append_mode(void)
{
    set_append_mode(STDOUT_FILENO);
    set_append_mode(STDERR_FILENO);
}

void log_start_async(void)
{
    const struct line_queue_options options = {.name = "server log",
                                               .fd = STDOUT_FILENO,
                                               .buffer_max = QUEUE_BYTES,
                                               .on_dropped = log_dropped,
                                               .reports_to_self = true};
    if (queue != NULL)
        return;
    queue = line_queue_create(&options);
    (void)atexit(log_flush);
    tzset(); /* the first gmtime_r() would allocate for this */
    crash_install(write_crash);
}

bool log_enabled(enum log_level level)
{
    return level >= current.level;
}

const char *log_level_name(enum log_level level)
{
    return LEVEL_NAMES[level];
}

bool log_level_parse(struct str text, enum log_level *ret)
{
    static const struct {
        const char *name;
        enum log_level level;
    } levels[] = {{"trace", LOG_DEBUG}, {"debug", LOG_DEBUG},  {"info", LOG_INFO},
                  {"warn", LOG_WARN},   {"warning", LOG_WARN}, {"error", LOG_ERROR},
                  {"fatal", LOG_ERROR}, {"dpanic", LOG_ERROR}, {"panic", LOG_ERROR}};
    for (size_t i = 0; i < ARRAY_LEN(levels); i++) {
        if (str_eq_nocase(text, str_of(levels[i].name))) {
            *ret = levels[i].level;
            return true;
        }
    }
    return false;
}

static size_t space_left(const struct line *l)
{
    return l->truncated ? 0 : l->end - l->len;
}

static void put(struct line *l, struct str s)
{
    struct str fitting = utf8_cut(s, space_left(l));
    if (fitting.len > 0)
        memcpy(l->bytes + l->len, fitting.p, fitting.len);
    l->len += fitting.len;
    l->truncated = l->truncated || fitting.len < s.len;
}

/* Appends all of s or nothing: for escapes, quotes and keys. */
static void put_whole(struct line *l, struct str s)
{
    if (s.len > space_left(l))
        l->truncated = true;
    else
        put(l, s);
}

/* Returns the number of bytes from i that need no escaping. */
static size_t plain_run(struct str s, size_t i, bool quoted)
{
    const size_t from = i;
    for (size_t len = 0; i < s.len; i += len) {
        const uint32_t code = utf8_decode(str_skip(s, i), &len);
        if (control_char_is(code) || (quoted && (code == '"' || code == '\\')))
            break;
    }
    return i - from;
}

/* Applies JSON escapes; invalid UTF-8 becomes the replacement character. Quotes and backslashes are
 * escaped only in quoted text. */
static void put_escaped(struct line *l, struct str s, bool quoted)
{
    for (size_t i = 0, len = 0; i < s.len && !l->truncated; i += len) {
        size_t run = plain_run(s, i, quoted);
        put(l, str_slice(s, i, i + run));
        i += run;
        if (i == s.len)
            return;
        char escape[CONTROL_CHAR_ESCAPE_SIZE];
        const uint32_t code = utf8_decode(str_skip(s, i), &len);
        if (code == '"' || code == '\\')
            put_whole(l, code == '"' ? STR("\\\"") : STR("\\\\"));
        else
            put_whole(l, control_char_escape(code, escape));
    }
}

static bool is_plain(struct str s)
{
    for (size_t i = 0; i < s.len; i++) {
        unsigned char c = (unsigned char)s.p[i];
        if (c <= ' ' || c == '"' || c == '=' || c == '\\' || c == 0x7f)
            return false;
    }
    return s.len > 0;
}

static void put_quoted(struct line *l, struct str s)
{
    put_whole(l, STR("\""));
    if (l->truncated)
        return;
    l->quoted = true;
    put_escaped(l, s, true);
    put_whole(l, STR("\""));
    l->quoted = l->truncated;
}

static void put_time(struct line *l)
{
    struct timespec ts;
    (void)clock_gettime(CLOCK_REALTIME, &ts);
    struct tm tm;
    (void)gmtime_r(&ts.tv_sec, &tm);
    char text[40];
    size_t n = strftime(text, sizeof(text), "%Y-%m-%dT%H:%M:%S", &tm);
    put(l, (struct str){text, n});
    int m = snprintf(text, sizeof(text), ".%03ldZ", ts.tv_nsec / NS_PER_MS);
    put(l, (struct str){text, (size_t)m});
}

/* Omits the pair if not even the start of the value fits. */
static void put_json_pair(struct line *l, const char *key, struct str value)
{
    size_t before = l->len;
    put_whole(l, STR(",\""));
    put_escaped(l, str_of(key), true);
    put_whole(l, STR("\":"));
    put_quoted(l, value);
    if (l->truncated && !l->quoted)
        l->len = before;
}

static void put_text_pair(struct line *l, const char *key, struct str value)
{
    size_t before = l->len;
    put_whole(l, STR(" "));
    put_whole(l, str_of(key));
    put_whole(l, STR("="));
    if (l->truncated)
        l->len = before;
    else if (is_plain(value))
        put_escaped(l, value, false);
    else
        put_quoted(l, value);
}

/* Returns the JSON key of the component. It gives way to a field that names a JavaScript module. */
static const char *component_key(const struct log_field *fields, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strcmp(fields[i].key, "module") == 0)
            return "component";
    return "module";
}

static void start_line(struct line *l, enum log_level level, const char *module,
                       const struct log_field *fields, size_t count)
{
    l->len = 0;
    l->end = sizeof(l->bytes) - SUFFIX_RESERVE;
    l->quoted = false;
    l->truncated = false;
    l->message_truncated = false;
    if (current.json) {
        put(l, STR("{\"time\":\""));
        put_time(l);
        put(l, STR("\""));
        put_json_pair(l, "level", str_of(LEVEL_NAMES[level]));
        if (current.process[0] != '\0')
            put_json_pair(l, "process", str_of(current.process));
        put_json_pair(l, component_key(fields, count), str_of(module));
        return;
    }
    put_time(l);
    char head[128];
    int n = snprintf(head, sizeof(head), " %-5s %s%s%s: ", LEVEL_NAMES[level], current.process,
                     current.process[0] == '\0' ? "" : " ", module);
    put(l, (struct str){head, n < (int)sizeof(head) ? (size_t)n : sizeof(head) - 1});
}

/* Returns the size of the fields before escaping. */
static size_t fields_size(const struct log_field *fields, size_t count)
{
    size_t size = 0;
    for (size_t i = 0; i < count; i++)
        size += sizeof(",\"\":\"\"") + strlen(fields[i].key) + fields[i].value.len;
    return size;
}

/* Truncates a long message so that the fields, which identify its subject, get up to half of the
 * line. */
static void put_message(struct line *l, struct str message, size_t fields)
{
    const size_t end = l->end;
    l->end = fields < end - MESSAGE_END ? end - fields : MESSAGE_END;
    if (current.json)
        put_json_pair(l, "msg", message);
    else
        put_escaped(l, message, false);
    l->end = end;
    if (!l->truncated || fields == 0)
        return;
    l->truncated = false;
    l->quoted = false;
    l->message_truncated = true;
    put(l, current.json ? STR("\"") : STR("..."));
}

static void end_with(struct line *l, struct str s)
{
    memcpy(l->bytes + l->len, s.p, s.len);
    l->len += s.len;
}

static void write_now(struct str line)
{
    const int fd = current.to_stderr ? STDERR_FILENO : STDOUT_FILENO;
    while (line.len > 0) {
        ssize_t n = write(fd, line.p, line.len);
        if (n < 0 && errno == EINTR)
            continue;
        if (n <= 0)
            break;
        line = str_skip(line, (size_t)n);
    }
}

static struct str finish_line(struct line *l, struct str message, const struct log_field *fields,
                              size_t count)
{
    put_message(l, message, fields_size(fields, count));
    for (size_t i = 0; i < count; i++) {
        if (current.json)
            put_json_pair(l, fields[i].key, fields[i].value);
        else
            put_text_pair(l, fields[i].key, fields[i].value);
    }
    if (l->truncated && !current.json)
        end_with(l, STR("..."));
    if (l->quoted)
        end_with(l, STR("\""));
    if ((l->truncated || l->message_truncated) && current.json)
        end_with(l, STR(",\"cut\":true"));
    end_with(l, current.json ? STR("}\n") : STR("\n"));
    return (struct str){l->bytes, l->len};
}

/* Bypasses the queue, which locks and allocates. */
static void write_crash(struct str message, const struct log_field *fields, size_t count)
{
    struct line l;
    log_flush();
    start_line(&l, LOG_ERROR, "server", fields, count);
    write_now(finish_line(&l, message, fields, count));
}

static void write_line(struct str line)
{
    int saved = errno; /* callers may log before they read errno */
    if (queue == NULL || current.to_stderr) {
        write_now(line);
    } else {
        (void)line_queue_add(queue, line);
        line_queue_wake(queue);
    }
    errno = saved;
}

static _Thread_local size_t warning_count;

size_t log_warning_count(void)
{
    return warning_count;
}

void log_write_fields(enum log_level level, const char *module, struct str message,
                      const struct log_field *fields, size_t count)
{
    if (log_tap_wants(level))
        log_tap_add(level == LOG_WARN ? LOG_TAP_WARNING : LOG_TAP_ERROR, message);
    if (!log_enabled(level))
        return;
    warning_count += level == LOG_WARN ? 1 : 0;
    struct line l;
    start_line(&l, level, module, fields, count);
    write_line(finish_line(&l, message, fields, count));
}

void log_write(enum log_level level, const char *module, const char *fmt, ...)
{
    if (!log_enabled(level) && !log_tap_wants(level))
        return;
    char text[LINE_MAX_BYTES]; /* anything longer would not fit in the line either */
    va_list args;
    va_start(args, fmt);
    int n = vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    if (n < 0)
        return;
    size_t len = (size_t)n < sizeof(text) ? (size_t)n : sizeof(text) - 1;
    log_write_fields(level, module, (struct str){text, len}, NULL, 0);
}
