/* The serializer replaces json_dump_callback(): it needs no recursion, and prints the shortest
 * decimal form that round-trips (0.1, not 0.10000000000000001). */
#include "core/codec/json/json.h"

#include <assert.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/base/vec.h"
#include "core/codec/json/json_internal.h"
#include "core/codec/text_encoding.h"

static void *allocate(size_t size)
{
    void *p = malloc(size > 0 ? size : 1);
    if (p == NULL)
        abort();
    return p;
}

void json_text_init(void)
{
    json_set_alloc_funcs(allocate, free);
}

static void fault_at(struct str text, size_t at, const char *reason, struct text_fault *f)
{
    size_t line = 1;
    size_t begin = 0;
    for (size_t lf = str_index(text, '\n', 0); lf < at; lf = str_index(text, '\n', begin)) {
        begin = lf + 1;
        line++;
    }
    text_fault_set(f, line, at - begin + 1, "%s", reason);
}

static json_t *load(struct str text, json_error_t *error)
{
    return json_loadb(text.len > 0 ? text.p : "", text.len,
                      JSON_DECODE_ANY | JSON_REJECT_DUPLICATES, error);
}

/* Returns true if the len digits, which are part of a NUL-terminated string, overflow
 * json_int_t. */
static bool is_too_big(const char *digits, size_t len, bool negative)
{
    enum { ALWAYS_FITS = 18 };
    if (len <= ALWAYS_FITS || digits[0] == '0')
        return false;
    errno = 0;
    (void)strtoll(digits - (negative ? 1 : 0), NULL, 10);
    return errno == ERANGE;
}

enum { SIGNIFICANT = 17, DECIMALS = SIGNIFICANT - 1 };

/* Returns true if n, the double nearest to the digits, prints as the same digits. */
static bool keeps_digits(const char *digits, size_t len, double n)
{
    char text[40];
    while (len > 1 && digits[len - 1] == '0')
        len--;
    if (len > SIGNIFICANT)
        return false;
    (void)snprintf(text, sizeof(text), "%.*e", (int)len - 1, n);
    return text[0] == digits[0] && (len == 1 || memcmp(text + 2, digits + 1, len - 1) == 0);
}

bool json_text_integer_round_trips(struct str digits)
{
    enum { DIGITS_MAX = 400 };
    char text[DIGITS_MAX + 1];
    while (digits.len > 1 && digits.p[0] == '0')
        digits = str_skip(digits, 1);
    if (digits.len > DIGITS_MAX)
        return false;
    memcpy(text, digits.p, digits.len);
    text[digits.len] = '\0';
    const double n = strtod(text, NULL);
    return isfinite(n) && keeps_digits(text, digits.len, n);
}

/* Rewrites an integer in place as a real with 17 digits and an exponent. The length stays the same,
 * so error positions stay correct. An integer beyond the range of double is left unchanged. Returns
 * false if the conversion would change the number. */
static bool make_real(char *digits, size_t len)
{
    char text[40];
    const double n = strtod(digits, NULL);
    if (!isfinite(n))
        return true;
    if (!keeps_digits(digits, len, n))
        return false;
    const int written = snprintf(text, sizeof(text), "%.*e", DECIMALS, n);
    assert(written > DECIMALS && (size_t)written < sizeof(text));
    memcpy(digits + 1, text + 2, DECIMALS);
    digits[0] = text[0];
    digits[SIGNIFICANT] = 'e';
    long exponent = strtol(strchr(text, 'e') + 1, NULL, 10) - DECIMALS;
    for (size_t i = len - 1; i > SIGNIFICANT; i--, exponent /= 10)
        digits[i] = (char)('0' + exponent % 10);
    return true;
}

/* Converts the number at p if necessary and returns its end, or NULL if it would lose precision. */
static char *skip_number(char *p)
{
    const bool negative = *p == '-';
    char *digits = p + (negative ? 1 : 0);
    const size_t len = strspn(digits, "0123456789");
    const size_t more = strspn(digits + len, "0123456789.eE+-");
    if (more == 0 && is_too_big(digits, len, negative) && !make_real(digits, len))
        return NULL;
    return digits + len + more;
}

static char *skip_string(char *p)
{
    for (p++; *p != '\0' && *p != '"'; p++)
        if (*p == '\\' && p[1] != '\0')
            p++;
    return *p == '"' ? p + 1 : p;
}

/* Converts all oversized integers. Returns the length of text, or the offset of the first one that
 * would lose precision. */
static size_t make_reals(char *text)
{
    char *p = text;
    while (*p != '\0') {
        char *next = p + 1;
        if (*p == '"')
            next = skip_string(p);
        else if (*p == '-' || (*p >= '0' && *p <= '9'))
            next = skip_number(p);
        if (next == NULL)
            break;
        p = next;
    }
    return (size_t)(p - text);
}

/* JSON allows integers of any size (RFC 8259 section 6), but jansson can only parse either all
 * integers as reals or none. This fallback rewrites just the oversized ones. *bad is the result of
 * make_reals(). */
static json_t *load_with_reals(struct str text, json_error_t *error, size_t *bad)
{
    char *copy = mem_dup(text.p, text.len);
    *bad = make_reals(copy);
    json_t *value = *bad == text.len ? load((struct str){copy, text.len}, error) : NULL;
    free(copy);
    return value;
}

/* Returns jansson's message, unless that refers to jansson's own flags. */
static const char *reason(const json_error_t *error)
{
    const enum json_error_code code = json_error_code(error);
    if (code == json_error_null_character || code == json_error_null_byte_in_key)
        return "a string has a NUL character";
    if (code == json_error_stack_overflow)
        return "nested too deep";
    return error->text;
}

/* Returns a hint for a common mistake, selected by the start of jansson's message and the token
 * that it quotes. */
static const char *hint(const json_error_t *error)
{
    static const struct {
        const char *text;
        const char *near;
        const char *hint;
    } hints[] = {
        {"invalid escape", "", "; a backslash is written \\\\"}, /* usually a Windows path */
        {"string or '}' expected", "}", "; remove the trailing comma"},
        {"unexpected token", "]", "; remove the trailing comma"},
        {"", "/", "; JSON has no comments"},
        {"", "#", "; JSON has no comments"},
        {"", "'", "; strings need double quotes"},
        {"", "\u201c", "; it is a typographic quote: write \""},
        {"", "\u201d", "; it is a typographic quote: write \""},
        {"", "\u201e", "; it is a typographic quote: write \""},
        {"", "`", "; remove the Markdown code fence"},
        {"", "\u00a0", "; it is a no-break space (U+00A0): write a space"},
        {"invalid token", "True", "; JSON writes true"},
        {"invalid token", "False", "; JSON writes false"},
        {"invalid token", "None", "; JSON writes null"},
    };
    const char *quoted = strstr(error->text, "near '");
    const struct str near = str_of(quoted != NULL ? quoted + strlen("near '") : "");
    for (size_t i = 0; i < sizeof(hints) / sizeof(hints[0]); i++) {
        if (str_starts(str_of(error->text), str_of(hints[i].text)) &&
            str_starts(near, str_of(hints[i].near)))
            return hints[i].hint;
    }
    return "";
}

json_t *json_text_parse_located(struct str text, struct text_fault *f)
{
    text = text_encoding_strip_bom(text);
    /* jansson treats a NUL as the end of the input and ignores the rest. */
    if (str_index(text, '\0', 0) < text.len && text_encoding_find_fault(text, f))
        return NULL;
    json_error_t error;
    size_t bad = text.len;
    json_t *value = load(text, &error);
    if (value == NULL && json_error_code(&error) == json_error_numeric_overflow)
        value = load_with_reals(text, &error, &bad);
    if (bad < text.len) {
        fault_at(text, bad, "integer would lose precision: write it as a string", f);
    } else if (value == NULL) {
        text_fault_set(f, error.line > 0 ? (size_t)error.line : 0,
                       error.column > 0 ? (size_t)error.column : 0, "%s%s", reason(&error),
                       hint(&error));
    }
    return value;
}

json_t *json_text_parse(struct str text, struct err *e)
{
    struct text_fault f;
    json_t *value = json_text_parse_located(text, &f);
    if (value == NULL)
        (void)err_set(e, ERR_INVALID, "line %zu column %zu: %s", f.line, f.column, f.why.msg);
    return value;
}

/* An array or object that is being written. */
struct level {
    json_t *value;
    size_t index; /* arrays: the next element */
    void *next;   /* objects: iterator of the next member */
    bool started; /* an element was already written */
};

struct levels {
    VEC_OF(struct level);
};

static bool write_integer(struct buf *b, json_int_t n)
{
    return buf_addf(b, "%" JSON_INTEGER_FORMAT, n);
}

static bool write_real(struct buf *b, double n)
{
    enum { SHORTEST = 15, EXACT = 17 };
    char text[40];
    int len = 0;
    /* A subnormal number has fewer significant digits. */
    for (int digits = fpclassify(n) == FP_SUBNORMAL ? 1 : SHORTEST; digits <= EXACT; digits++) {
        len = snprintf(text, sizeof(text), "%.*g", digits, n);
        assert(len > 0 && (size_t)len < sizeof(text) - 2);
        char *end;
        double back = strtod(text, &end);
        if (back <= n && back >= n)
            break;
    }
    bool integral = true;
    for (int i = 0; i < len; i++) {
        bool digit = text[i] >= '0' && text[i] <= '9';
        if (digit || text[i] == '-' || text[i] == '+')
            continue;
        integral = false;
        if (text[i] != 'e')
            text[i] = '.'; /* replaces the locale's decimal separator */
    }
    /* Append ".0" so that the value parses as a real again. */
    return buf_add(b, (struct str){text, (size_t)len}) && (!integral || buf_add(b, STR(".0")));
}

static bool write_escape(struct buf *b, char c)
{
    switch (c) {
    case '"':
        return buf_add(b, STR("\\\""));
    case '\\':
        return buf_add(b, STR("\\\\"));
    case '\b':
        return buf_add(b, STR("\\b"));
    case '\f':
        return buf_add(b, STR("\\f"));
    case '\n':
        return buf_add(b, STR("\\n"));
    case '\r':
        return buf_add(b, STR("\\r"));
    case '\t':
        return buf_add(b, STR("\\t"));
    default:
        return buf_addf(b, "\\u%04x", (unsigned)(unsigned char)c);
    }
}

/* jansson's strings are always valid UTF-8, which needs no escaping. */
static bool write_string(struct buf *b, struct str s)
{
    if (!buf_add(b, STR("\"")))
        return false;
    size_t plain = 0;
    for (size_t i = 0; i < s.len; i++) {
        unsigned char c = (unsigned char)s.p[i];
        if (c >= ' ' && c != '"' && c != '\\')
            continue;
        if (!buf_add(b, str_slice(s, plain, i)) || !write_escape(b, s.p[i]))
            return false;
        plain = i + 1;
    }
    return buf_add(b, str_slice(s, plain, s.len)) && buf_add(b, STR("\""));
}

/* Writes a scalar, or opens an array or object and pushes a level for it. */
static bool write_value(struct buf *b, json_t *value, struct levels *levels)
{
    switch (json_typeof(value)) {
    case JSON_OBJECT:
    case JSON_ARRAY: {
        struct level level = {.value = value};
        if (json_is_object(value))
            level.next = json_object_iter(value);
        vec_push(levels, level);
        return buf_add(b, json_is_object(value) ? STR("{") : STR("["));
    }
    case JSON_STRING:
        return write_string(b, json_text_str(value));
    case JSON_INTEGER:
        return write_integer(b, json_integer_value(value));
    case JSON_REAL:
        return write_real(b, json_real_value(value));
    case JSON_TRUE:
        return buf_add(b, STR("true"));
    case JSON_FALSE:
        return buf_add(b, STR("false"));
    case JSON_NULL:
    default:
        return buf_add(b, STR("null"));
    }
}

/* Writes the next element or member of the innermost level, or its end. */
static bool write_next(struct buf *b, struct levels *levels)
{
    struct level *level = &levels->v[levels->n - 1];
    bool is_object = json_is_object(level->value);
    bool done = is_object ? level->next == NULL : level->index == json_array_size(level->value);
    if (done) {
        levels->n--;
        return buf_add(b, is_object ? STR("}") : STR("]"));
    }
    if (level->started && !buf_add(b, STR(",")))
        return false;
    level->started = true;
    json_t *value;
    if (is_object) {
        struct str key = {json_object_iter_key(level->next), json_object_iter_key_len(level->next)};
        if (!write_string(b, key) || !buf_add(b, STR(":")))
            return false;
        value = json_object_iter_value(level->next);
        level->next = json_object_iter_next(level->value, level->next);
    } else {
        value = json_array_get(level->value, level->index++);
    }
    return write_value(b, value, levels);
}

bool json_text_write(struct buf *b, const json_t *value)
{
    struct levels levels = {0};
    size_t before = b->len;
    bool ok = write_value(b, json_text_unconst(value), &levels);
    while (ok && levels.n > 0)
        ok = write_next(b, &levels);
    vec_finish(&levels);
    if (!ok)
        b->len = before;
    return ok;
}

/* NOLINTNEXTLINE(misc-no-recursion): left bounds the depth */
static bool is_deeper(json_t *value, int left)
{
    const char *key = NULL;
    json_t *inner = NULL;
    size_t i = 0;
    if (!json_is_array(value) && !json_is_object(value))
        return false;
    if (left == 0)
        return true;
    json_array_foreach(value, i, inner) if (is_deeper(inner, left - 1)) return true;
    json_object_foreach(value, key, inner) if (is_deeper(inner, left - 1)) return true;
    return false;
}

bool json_text_nests_too_deep(const json_t *value)
{
    return is_deeper(json_text_unconst(value), JSON_TEXT_NESTING_MAX);
}

struct str json_text_str(const json_t *value)
{
    if (!json_is_string(value))
        return STR("");
    return (struct str){json_string_value(value), json_string_length(value)};
}

struct str json_text_member(const json_t *object, const char *name)
{
    return json_text_str(json_object_get(object, name));
}

/* Appends s with each invalid UTF-8 byte replaced by U+FFFD. */
static void replace_invalid_utf8(struct buf *b, struct str s)
{
    while (s.len > 0) {
        size_t n = utf8_length(s);
        bool added = buf_add(b, n > 0 ? str_slice(s, 0, n) : STR("\xef\xbf\xbd"));
        assert(added);
        s = str_skip(s, n > 0 ? n : 1);
    }
}

bool json_text_write_string(struct buf *b, struct str s)
{
    unsigned char all = 0;
    for (size_t i = 0; i < s.len; i++)
        all |= (unsigned char)s.p[i];
    if (all < 0x80)
        return write_string(b, s);
    struct buf valid;
    buf_init(&valid, s.len * 3);
    replace_invalid_utf8(&valid, s);
    const bool ok = write_string(b, buf_str(&valid));
    buf_finish(&valid);
    return ok;
}

bool json_text_has_name(json_t *names, struct str name)
{
    for (size_t i = 0; i < json_array_size(names); i++) {
        if (str_eq_nocase(json_text_str(json_array_get(names, i)), name))
            return true;
    }
    for (void *it = json_object_iter(names); it != NULL; it = json_object_iter_next(names, it)) {
        if (str_eq_nocase(str_of(json_object_iter_key(it)), name))
            return true;
    }
    return false;
}

json_t *json_text_string(struct str s)
{
    assert(s.len <= SIZE_MAX / 16);
    json_t *value = json_stringn(s.len > 0 ? s.p : "", s.len);
    if (value != NULL)
        return value;
    struct buf b;
    buf_init(&b, s.len * 3);
    replace_invalid_utf8(&b, s);
    struct str valid = buf_str(&b);
    value = json_stringn(valid.p, valid.len);
    buf_finish(&b);
    if (value == NULL)
        abort(); /* out of memory */
    return value;
}

json_t *json_text_unconst(const json_t *value)
{
    union {
        const json_t *given;
        json_t *same;
    } u = {.given = value};
    return u.same;
}
