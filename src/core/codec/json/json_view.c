/* json_view_open() validates and indexes ordinary text in one pass. That pass only ever accepts:
 * json_text_parse() decides on whatever is invalid, large or unusual. */
#include "core/codec/json/json_view.h"

#include <string.h>

#include "core/base/utf8.h"
#include "core/codec/char_class.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_scan.h"
#include "core/codec/text_encoding.h"

enum {
    DEPTH_MAX = 16,
    NAMES_MAX = 96,  /* of all open objects */
    DIGITS_MAX = 15, /* such an integer is exact in a double */
    UNICODE_ESCAPE = 6,
    UTF8_MAX = 4,
};

/* --- strings --- */

/* Returns the code unit of the \uXXXX at the start of s, or 0. */
static uint32_t read_unit(struct str s)
{
    uint32_t unit = 0;
    if (s.len < UNICODE_ESCAPE || s.p[0] != '\\' || s.p[1] != 'u')
        return 0;
    for (size_t i = 2; i < UNICODE_ESCAPE; i++) {
        const char c = str_lower(s.p[i]);
        if ((c < '0' || c > '9') && (c < 'a' || c > 'f'))
            return 0;
        unit = unit << 4 | (uint32_t)(c <= '9' ? c - '0' : c - 'a' + 10);
    }
    return unit;
}

/* Returns the code point of the escape at the start of s, and its length in *ret_len. Returns 0 if
 * it is invalid. */
static uint32_t read_escape(struct str s, size_t *ret_len)
{
    static const char letters[] = "\"\\/bfnrt";
    static const char meanings[] = "\"\\/\b\f\n\r\t";
    const char *letter = s.len > 1 ? memchr(letters, s.p[1], sizeof(letters) - 1) : NULL;
    const uint32_t unit = letter != NULL ? (uint32_t)meanings[letter - letters] : read_unit(s);
    *ret_len = letter != NULL ? 2 : UNICODE_ESCAPE;
    if (unit < 0xd800 || unit > 0xdfff)
        return unit;
    const uint32_t low = read_unit(str_skip(s, UNICODE_ESCAPE));
    *ret_len += UNICODE_ESCAPE;
    if (unit > 0xdbff || low < 0xdc00 || low > 0xdfff)
        return 0;
    return 0x10000 + ((unit - 0xd800) << 10) + (low - 0xdc00);
}

/* Consumes one byte or escape of a string's content, and writes at most as many bytes. */
static size_t unescape_next(struct str *rest, char *out)
{
    static const uint32_t leads[UTF8_MAX] = {0, 0xc0, 0xe0, 0xf0};
    size_t len = 0;
    uint32_t c = rest->p[0] == '\\' ? read_escape(*rest, &len) : 0;
    if (c == 0) {
        out[0] = rest->p[0];
        *rest = str_skip(*rest, 1);
        return 1;
    }
    *rest = str_skip(*rest, len);
    const size_t more = (size_t)(c >= 0x80) + (size_t)(c >= 0x800) + (size_t)(c >= 0x10000);
    for (size_t i = more; i > 0; i--, c >>= 6)
        out[i] = (char)(0x80 | (c & 0x3f));
    out[0] = (char)(leads[more] | c);
    return more + 1;
}

static bool has_escape(struct str s)
{
    return str_index(s, '\\', 0) < s.len;
}

bool json_view_name_is(struct str key, struct str text)
{
    if (key.len < text.len || !has_escape(key))
        return str_eq(key, text);
    while (key.len > 0) {
        char bytes[UTF8_MAX];
        const size_t len = unescape_next(&key, bytes);
        if (!str_starts(text, (struct str){bytes, len}))
            return false;
        text = str_skip(text, len);
    }
    return text.len == 0;
}

bool json_view_equals(struct str value, struct str text)
{
    return json_view_is_string(value) &&
           json_view_name_is(str_slice(value, 1, value.len - 1), text);
}

struct str json_view_string(struct str value, char *space)
{
    struct str rest = json_view_is_string(value) ? str_slice(value, 1, value.len - 1) : STR("");
    size_t len = 0;
    if (!has_escape(rest))
        return rest;
    while (rest.len > 0)
        len += unescape_next(&rest, space + len);
    return (struct str){space, len};
}

bool json_view_number(struct str value, double *ret)
{
    uint64_t n = 0;
    if (value.len == 0 || (value.len <= DIGITS_MAX && str_to_u64(value, UINT64_MAX, &n))) {
        *ret = (double)n;
        return value.len > 0;
    }
    json_t *json = json_text_parse(value, NULL);
    const bool is_number = json_is_number(json);
    *ret = json_number_value(json);
    json_decref(json);
    return is_number;
}

/* --- members --- */

/* rest is inside an object, before a member. */
static struct str find_member(struct str rest, struct str name)
{
    struct str key;
    while (rest.len > 0 && json_scan_key(&rest, &key)) {
        const struct str value = json_scan_value(&rest);
        if (json_view_name_is(key, name))
            return value;
    }
    return STR("");
}

struct str json_view_find(struct str object, struct str name)
{
    return json_scan_enter(&object, '{') ? find_member(object, name) : STR("");
}

struct str json_view_get(const struct json_view *v, struct str name)
{
    for (size_t i = 0; i < v->n; i++) {
        const struct str key = v->v[i].name;
        if (v->has_escaped_name ? json_view_name_is(key, name) : str_eq(key, name))
            return v->v[i].value;
    }
    return find_member(v->rest, name);
}

static void reset(struct json_view *v, struct str text)
{
    v->text = text;
    v->rest = STR("");
    v->has_escaped_name = false;
    v->n = 0;
}

bool json_view_open_value(struct json_view *v, struct str value)
{
    struct str name;
    reset(v, value);
    if (!json_scan_enter(&value, '{'))
        return false;
    while (v->n < JSON_VIEW_INDEXED && json_scan_key(&value, &name)) {
        v->has_escaped_name = v->has_escaped_name || has_escape(name);
        v->v[v->n++] = (struct json_view_member){name, json_scan_value(&value)};
    }
    if (v->n == JSON_VIEW_INDEXED)
        v->rest = value;
    return true;
}

/* --- validation --- */

struct container {
    char closer;
    size_t first_name; /* its position in names */
};

struct pass {
    struct str text;
    size_t at;
    bool is_escaped; /* the last string */
    bool has_escaped_name;
    size_t depth;
    size_t name_count;
    struct container open[DEPTH_MAX];
    struct str names[NAMES_MAX];
};

/* Skips white space and returns the next byte; NUL at the end. */
static inline char peek(struct pass *p)
{
    for (; p->at < p->text.len; p->at++) {
        const char c = p->text.p[p->at];
        if (c > ' ' || (c != ' ' && c != '\n' && c != '\r' && c != '\t'))
            return c;
    }
    return '\0';
}

static inline bool take(struct pass *p, char c)
{
    const bool is_next = peek(p) == c;
    p->at += is_next ? 1 : 0;
    return is_next;
}

/* Continues after the opening quote. */
static bool take_string(struct pass *p)
{
    p->is_escaped = false;
    for (;;) {
        const char *start = p->text.p;
        p->at = (size_t)(char_class_skip_unescaped(start + p->at, start + p->text.len) - start);
        const struct str rest = str_skip(p->text, p->at);
        size_t len = 0;
        if (rest.len == 0 || (unsigned char)rest.p[0] < ' ')
            return false;
        if (rest.p[0] == '"')
            break;
        if (rest.p[0] != '\\')
            len = utf8_length(rest);
        else if (read_escape(rest, &len) == 0)
            return false;
        if (len == 0)
            return false;
        p->is_escaped = p->is_escaped || rest.p[0] == '\\';
        p->at += len;
    }
    p->at++;
    return true;
}

static size_t count_digits(struct str s)
{
    size_t n = 0;
    while (n < s.len && s.p[n] >= '0' && s.p[n] <= '9')
        n++;
    return n;
}

/* Leaves an exponent unread, so the pass fails on it. */
static bool take_number(struct pass *p)
{
    (void)take(p, '-');
    const struct str rest = str_skip(p->text, p->at);
    const size_t whole = count_digits(rest);
    const bool has_point = whole < rest.len && rest.p[whole] == '.';
    const size_t fraction = has_point ? count_digits(str_skip(rest, whole + 1)) : 0;
    p->at += whole + (fraction > 0 ? fraction + 1 : 0);
    return whole > 0 && whole <= DIGITS_MAX && fraction <= DIGITS_MAX &&
           (whole == 1 || rest.p[0] != '0');
}

static bool take_scalar(struct pass *p)
{
    const char c = peek(p);
    if (take(p, '"'))
        return take_string(p);
    if (c != 't' && c != 'f' && c != 'n')
        return take_number(p);
    const struct str word = c == 't' ? STR("true") : c == 'f' ? STR("false") : STR("null");
    const bool is_word = str_starts(str_skip(p->text, p->at), word);
    p->at += word.len;
    return is_word;
}

/* Returns false only if the two names differ. */
static bool may_be_same(struct str a, struct str b)
{
    while (a.len > 0 && b.len > 0) {
        char x[UTF8_MAX];
        char y[UTF8_MAX];
        if (unescape_next(&a, x) > 1 || unescape_next(&b, y) > 1)
            return true;
        if (x[0] != y[0])
            return false;
    }
    return a.len == b.len;
}

/* Reads a name and its colon. */
static bool take_name(struct pass *p)
{
    if (!take(p, '"') || p->name_count == NAMES_MAX)
        return false;
    const size_t from = p->at;
    if (!take_string(p))
        return false;
    const struct str name = str_slice(p->text, from, p->at - 1);
    p->has_escaped_name = p->has_escaped_name || p->is_escaped;
    for (size_t i = p->open[p->depth - 1].first_name; i < p->name_count; i++) {
        if (p->has_escaped_name ? may_be_same(p->names[i], name) : str_eq(p->names[i], name))
            return false;
    }
    p->names[p->name_count++] = name;
    return take(p, ':');
}

/* Closes containers up to the next comma, and takes that. */
static bool end_value(struct pass *p)
{
    while (p->depth > 1 && take(p, p->open[p->depth - 1].closer))
        p->name_count = p->open[--p->depth].first_name;
    return p->depth == 1 || take(p, ',');
}

/* Reads the value of a top-level member. */
static bool take_value(struct pass *p)
{
    do {
        if (p->depth > 1 && p->open[p->depth - 1].closer == '}' && !take_name(p))
            return false;
        const char c = peek(p);
        const char closer = c == '{' ? '}' : ']';
        if (c == '{' || c == '[') {
            p->at++;
            if (p->depth == DEPTH_MAX)
                return false;
            if (!take(p, closer)) {
                p->open[p->depth++] = (struct container){closer, p->name_count};
                continue;
            }
        } else if (!take_scalar(p)) {
            return false;
        }
        if (!end_value(p))
            return false;
    } while (p->depth > 1);
    return true;
}

static bool open_ordinary(struct json_view *v, struct str text)
{
    struct pass p __attribute__((uninitialized));
    p.text = text;
    p.at = 0;
    p.has_escaped_name = false;
    p.depth = 1;
    p.name_count = 0;
    p.open[0] = (struct container){'}', 0};
    reset(v, text);
    if (!take(&p, '{'))
        return false;
    do {
        if (!take_name(&p) || peek(&p) == '\0')
            return false;
        const size_t from = p.at;
        if (!take_value(&p))
            return false;
        if (v->n == JSON_VIEW_INDEXED)
            continue;
        v->v[v->n++] =
            (struct json_view_member){p.names[p.name_count - 1], str_slice(text, from, p.at)};
        if (v->n == JSON_VIEW_INDEXED)
            v->rest = str_skip(text, p.at);
    } while (take(&p, ','));
    v->has_escaped_name = p.has_escaped_name;
    return take(&p, '}') && peek(&p) == '\0' && p.at == text.len;
}

bool json_view_open(struct json_view *v, struct str text)
{
    if (open_ordinary(v, text))
        return true;
    json_t *json = json_text_parse(text, NULL);
    const struct str object = json_is_object(json) ? text_encoding_strip_bom(text) : STR("");
    json_decref(json);
    return json_view_open_value(v, object);
}
