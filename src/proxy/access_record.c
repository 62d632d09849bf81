#include "proxy/access_record.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "base/control_char.h"
#include "base/now.h"
#include "base/utf8.h"

/* Maximum lengths of escaped values. Together with all keys, they fit in one line. */
enum {
    ADDED_MAX_BYTES = 32,
    TOKEN_MAX = 64,
    SHORT_MAX = 128,
    MEDIUM_MAX = 256,
    LONG_MAX_BYTES = 384,
    TARGET_MAX = 1024,
    ELLIPSIS_SIZE = 3
};

struct line {
    char *bytes;
    size_t len;
    bool json;
};

static void put(struct line *l, struct str s)
{
    assert(s.len <= ACCESS_RECORD_MAX - l->len);
    if (s.len > 0)
        memcpy(l->bytes + l->len, s.p, s.len);
    l->len += s.len;
}

__attribute__((format(printf, 2, 3))) static void putf(struct line *l, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    const int n = vsnprintf(l->bytes + l->len, ACCESS_RECORD_MAX - l->len, fmt, args);
    va_end(args);
    assert(n >= 0 && (size_t)n < ACCESS_RECORD_MAX - l->len);
    l->len += (size_t)n;
}

/* Returns the log text for the first character of s: the character itself, or its escape in out.
 * Sets *ret_len to the number of bytes consumed. */
static struct str escape_next(const struct line *l, struct str s,
                              char out[CONTROL_CHAR_ESCAPE_SIZE], size_t *ret_len)
{
    const unsigned char c = (unsigned char)s.p[0];
    *ret_len = 1;
    if (c >= 0x20 && c < 0x7f && c != '"' && c != '\\')
        return str_slice(s, 0, 1);
    if (!l->json) {
        (void)snprintf(out, CONTROL_CHAR_ESCAPE_SIZE, "\\x%02X", c);
        return str_of(out);
    }
    const uint32_t code = utf8_decode(s, ret_len);
    return code < 0x80 || control_char_is(code) ? control_char_escape(code, out)
                                                : str_slice(s, 0, *ret_len);
}

static void put_escaped(struct line *l, struct str s, size_t max)
{
    const size_t end = l->len + max - ELLIPSIS_SIZE;
    char escape[CONTROL_CHAR_ESCAPE_SIZE];
    for (size_t len = 0; s.len > 0; s = str_skip(s, len)) {
        const struct str text = escape_next(l, s, escape, &len);
        if (l->len + text.len > end) {
            put(l, STR("..."));
            return;
        }
        put(l, text);
    }
}

static void put_quoted(struct line *l, struct str s, size_t max)
{
    if (s.len == 0) {
        put(l, l->json ? STR("null") : STR("\"-\""));
        return;
    }
    put(l, STR("\""));
    put_escaped(l, s, max);
    put(l, STR("\""));
}

static void put_name(struct line *l, const char *name)
{
    if (l->json)
        putf(l, "%s\"%s\":", l->len > 1 ? "," : "", name);
    else
        putf(l, " %s=", name);
}

static void put_text(struct line *l, const char *name, struct str value, size_t max)
{
    put_name(l, name);
    put_quoted(l, value, max);
}

static void put_number(struct line *l, const char *name, uint64_t value)
{
    put_name(l, name);
    putf(l, "%" PRIu64, value);
}

static void put_ms(struct line *l, const char *name, uint64_t us)
{
    put_name(l, name);
    if (us == ACCESS_RECORD_NONE)
        put(l, l->json ? STR("null") : STR("-"));
    else
        putf(l, "%" PRIu64 ".%03" PRIu64, us / 1000, us % 1000);
}

static struct str protocol(uint8_t version)
{
    if (version == ACCESS_RECORD_TCP)
        return STR("TCP");
    if (version == 10)
        return STR("HTTP/1.0");
    return version == 20 ? STR("HTTP/2.0") : STR("HTTP/1.1");
}

/* Writes the time in Common Log Format: [22/Nov/2026:06:03:43 +0000]. */
static void put_clf_time(struct line *l, int64_t wall_ms)
{
    const time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    char text[40];
    if (gmtime_r(&seconds, &tm) == NULL)
        return;
    const size_t n = strftime(text, sizeof(text), "[%d/%b/%Y:%H:%M:%S +0000]", &tm);
    put(l, (struct str){text, n});
}

/* Writes the keys that both formats share. */
static void put_common(struct line *l, const struct access_record *r)
{
    put_number(l, "request_bytes", r->request_bytes);
    put_ms(l, "duration_ms", r->duration_us);
    put_text(l, "upstream", r->upstream, LONG_MAX_BYTES);
    put_ms(l, "upstream_ms", r->upstream_us);
    put_ms(l, "module_ms", r->module_us);
    put_number(l, "retries", r->retries);
    put_text(l, "namespace", r->ns, SHORT_MAX);
    put_text(l, "route", r->route, SHORT_MAX);
    put_text(l, "service", r->service, SHORT_MAX);
    put_text(l, "request_id", r->id, SHORT_MAX);
    put_text(l, "error", r->error, MEDIUM_MAX);
    if (r->caller.len > 0)
        put_text(l, "caller", r->caller, SHORT_MAX);
    for (size_t i = 0; i < r->added_count; i++)
        put_text(l, r->added[i].name, r->added[i].value, ADDED_MAX_BYTES);
    if (r->has_grpc_status) {
        put_number(l, "grpc_status", r->grpc_status);
    } else if (r->grpc) {
        put_name(l, "grpc_status");
        put(l, l->json ? STR("null") : STR("-"));
    }
}

static void write_text(struct line *l, const struct access_record *r)
{
    if (r->client.len > 0)
        put_escaped(l, r->client, TOKEN_MAX);
    else
        put(l, STR("-"));
    put(l, STR(" - - "));
    put_clf_time(l, r->wall_ms);
    put(l, STR(" \""));
    put_escaped(l, r->method, TOKEN_MAX);
    put(l, STR(" "));
    put_escaped(l, r->target, TARGET_MAX);
    put(l, STR(" "));
    put(l, protocol(r->version));
    put(l, STR("\" "));
    if (r->status > 0)
        putf(l, "%u ", (unsigned)r->status);
    else
        put(l, STR("- "));
    putf(l, "%" PRIu64 " ", r->response_bytes);
    put_quoted(l, r->referer, LONG_MAX_BYTES);
    put(l, STR(" "));
    put_quoted(l, r->user_agent, LONG_MAX_BYTES);
    put_text(l, "host", r->host, MEDIUM_MAX);
    put_common(l, r);
}

static void write_json(struct line *l, const struct access_record *r)
{
    char time[NOW_RFC3339_SIZE];
    now_rfc3339(r->wall_ms, time);
    put(l, STR("{"));
    put_text(l, "time", str_of(time), SHORT_MAX);
    put_text(l, "client", r->client, TOKEN_MAX);
    put_text(l, "method", r->method, TOKEN_MAX);
    put_text(l, "host", r->host, MEDIUM_MAX);
    put_text(l, "target", r->target, TARGET_MAX);
    put_text(l, "protocol", protocol(r->version), SHORT_MAX);
    put_name(l, "status");
    if (r->status > 0)
        putf(l, "%u", (unsigned)r->status);
    else
        put(l, STR("null"));
    put_number(l, "response_bytes", r->response_bytes);
    put_common(l, r);
    put_text(l, "user_agent", r->user_agent, LONG_MAX_BYTES);
    put_text(l, "referer", r->referer, LONG_MAX_BYTES);
    put(l, STR("}"));
}

void access_record_add(struct access_record *r, const char *name, struct str value)
{
    if (value.len > 0 && r->added_count < ACCESS_RECORD_ADDED_MAX)
        r->added[r->added_count++] = (struct access_record_field){name, value};
}

struct str access_record_write(
    const struct access_record *r, enum access_record_format format,
    /* NOLINTNEXTLINE(readability-non-const-parameter): written through l */
    char ret[ACCESS_RECORD_MAX])
{
    struct line l = {.bytes = ret, .json = format == ACCESS_RECORD_JSON};
    if (l.json)
        write_json(&l, r);
    else
        write_text(&l, r);
    put(&l, STR("\n"));
    return (struct str){ret, l.len};
}
