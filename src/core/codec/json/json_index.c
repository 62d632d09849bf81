/* Each scanner takes the position of a token and the end of the text. It returns the position after
 * the token, or NULL. Vectors are the compiler's, so x86-64 and arm64 run the same code. */
#include "core/codec/json/json_index.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/base/utf8.h"

#define HOT static inline __attribute__((always_inline))

typedef signed char block __attribute__((vector_size(16)));
typedef uint64_t halves __attribute__((vector_size(16)));

enum { BYTES_PER_NODE = 16, CAPACITY_MIN = 16, FIRST_CAPACITY_MAX = 16384 };

static_assert(sizeof(struct json_index_node) == 16, "the header states the cost of a node");
static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__, "plain_end() counts trailing zeros");

/* --- tokens --- */

HOT unsigned char peek(const char *p, const char *end)
{
    return p < end ? (unsigned char)*p : 0;
}

HOT bool is_digit(unsigned char c)
{
    return c >= '0' && c <= '9';
}

HOT const char *space_end(const char *p, const char *end)
{
    while (p < end && (unsigned char)*p <= ' ' &&
           (*p == ' ' || *p == '\n' || *p == '\r' || *p == '\t'))
        p++;
    return p;
}

static int hex_value(unsigned char c)
{
    if (is_digit(c))
        return c - '0';
    return (c | ' ') >= 'a' && (c | ' ') <= 'f' ? (c | ' ') - 'a' + 10 : -1;
}

/* Returns the code unit of "\uXXXX", or -1. */
static int32_t code_unit(const char *p, const char *end)
{
    int32_t unit = 0;
    if (end - p < 6 || p[0] != '\\' || p[1] != 'u')
        return -1;
    for (int i = 2; i < 6; i++) {
        const int digit = hex_value((unsigned char)p[i]);
        if (digit < 0)
            return -1;
        unit = unit * 16 + digit;
    }
    return unit;
}

/* Returns the character of an escape of two bytes, or 0. */
HOT char short_escape(unsigned char c)
{
    static const char values[128] = {['"'] = '"',  ['\\'] = '\\', ['/'] = '/',  ['b'] = '\b',
                                     ['f'] = '\f', ['n'] = '\n',  ['r'] = '\r', ['t'] = '\t'};
    return c < sizeof(values) ? values[c] : '\0';
}

HOT bool is_tail(char c)
{
    return ((unsigned char)c & 0xC0) == 0x80;
}

/* RFC 3629 section 4. Calling utf8_length() for each character would halve the speed of such text. */
HOT const char *multibyte_end(const char *p, const char *end)
{
    const unsigned char first = (unsigned char)p[0];
    const unsigned char second = peek(p + 1, end);
    if (first < 0xC2 || first > 0xF4 || !is_tail((char)second))
        return NULL;
    if (first < 0xE0)
        return p + 2;
    if (end - p < 3 || !is_tail(p[2]) || (first == 0xE0 && second < 0xA0) ||
        (first == 0xED && second > 0x9F))
        return NULL;
    if (first < 0xF0)
        return p + 3;
    if (end - p < 4 || !is_tail(p[3]) || (first == 0xF0 && second < 0x90) ||
        (first == 0xF4 && second > 0x8F))
        return NULL;
    return p + 4;
}

/* Skips printable ASCII, other than quotes and backslashes. */
HOT const char *plain_end(const char *p, const char *end)
{
    for (; end - p >= (ptrdiff_t)sizeof(block); p += sizeof(block)) {
        block bytes;
        memcpy(&bytes, p, sizeof(bytes));
        const halves stops = (halves)((bytes == '"') | (bytes == '\\') | (bytes < ' '));
        if (stops[0] != 0)
            return p + __builtin_ctzll(stops[0]) / 8;
        if (stops[1] != 0)
            return p + 8 + __builtin_ctzll(stops[1]) / 8;
    }
    while (p < end && *p != '"' && *p != '\\' && (signed char)*p >= ' ')
        p++;
    return p;
}

/* Continues a string at its first character that is not plain. */
static const char *coded_string_end(const char *p, const char *end)
{
    while (p != NULL && p < end && *p != '"') {
        if ((unsigned char)*p >= 0x80)
            p = multibyte_end(p, end);
        else if (*p != '\\')
            p = (unsigned char)*p >= ' ' ? plain_end(p, end) : NULL;
        else if (short_escape(peek(p + 1, end)) != 0)
            p += 2;
        else
            p = code_unit(p, end) >= 0 ? p + 6 : NULL;
    }
    return p != NULL && p < end ? p + 1 : NULL;
}

HOT const char *string_end(const char *p, const char *end, bool *ret_is_coded)
{
    p = plain_end(p + 1, end);
    *ret_is_coded = peek(p, end) != '"';
    return *ret_is_coded ? coded_string_end(p, end) : p + 1;
}

HOT const char *digits_end(const char *p, const char *end)
{
    const char *start = p;
    while (is_digit(peek(p, end)))
        p++;
    return p > start ? p : NULL;
}

HOT const char *number_end(const char *p, const char *end)
{
    p += peek(p, end) == '-';
    p = peek(p, end) == '0' ? p + 1 : digits_end(p, end);
    if (p != NULL && peek(p, end) == '.')
        p = digits_end(p + 1, end);
    if (p == NULL || (peek(p, end) | ' ') != 'e')
        return p;
    p++;
    return digits_end(p + (peek(p, end) == '+' || peek(p, end) == '-'), end);
}

/* A number, true, false or null. */
HOT const char *literal_end(const char *p, const char *end)
{
    if (peek(p, end) <= '9')
        return number_end(p, end);
    if (end - p >= 4 && (memcmp(p, "true", 4) == 0 || memcmp(p, "null", 4) == 0))
        return p + 4;
    return end - p >= 5 && memcmp(p, "false", 5) == 0 ? p + 5 : NULL;
}

/* Also skips the space on both sides. */
HOT const char *colon_end(const char *p, const char *end)
{
    if (p == NULL)
        return NULL;
    p = space_end(p, end);
    return peek(p, end) == ':' ? space_end(p + 1, end) : NULL;
}

HOT bool is_opener(unsigned char c)
{
    return c == '{' || c == '[';
}

HOT unsigned char closer_of(char opener)
{
    return opener == '{' ? '}' : ']';
}

uint32_t json_index_take_character(struct str *rest)
{
    const char *end = rest->p + rest->len;
    size_t len = 2;
    uint32_t c = (unsigned char)short_escape(peek(rest->p + 1, end));
    if (rest->p[0] != '\\') {
        c = utf8_decode(*rest, &len);
    } else if (c == 0) {
        c = (uint32_t)code_unit(rest->p, end);
        len = c != UTF8_INVALID ? 6 : 1;
        const int32_t low = c >= 0xD800 && c < 0xDC00 ? code_unit(rest->p + 6, end) : -1;
        if (low >= 0xDC00 && low <= 0xDFFF) {
            c = 0x10000 + ((c - 0xD800) << 10) + ((uint32_t)low - 0xDC00);
            len = 12;
        }
    }
    *rest = str_skip(*rest, len);
    return c;
}

/* --- the index --- */

/* The state of json_index_advance(), which the compiler keeps in registers. */
struct scan {
    const char *text;
    const char *end;
    const char *p; /* NULL: the text is invalid */
    struct json_index_node *nodes;
    uint32_t count;
    uint32_t depth;
    uint32_t parent;      /* an open container has its own parent in its field "end" */
    unsigned char closer; /* of the parent */
};

void json_index_begin(struct json_index *x, struct str text)
{
    const struct str mark = STR("\xEF\xBB\xBF");
    *x = (struct json_index){.text = text.len > 0 ? text : STR(""),
                             .nodes = x->nodes,
                             .capacity = x->capacity,
                             .at = str_starts(text, mark) ? (uint32_t)mark.len : 0};
}

void json_index_finish(struct json_index *x)
{
    free(x->nodes);
    *x = (struct json_index){0};
}

/* The density so far predicts the total, which saves copies and unused memory. */
static void grow(struct json_index *x, size_t at)
{
    const uint64_t count = x->capacity;
    uint64_t wanted = x->text.len / BYTES_PER_NODE;
    if (count == 0) {
        wanted = wanted < FIRST_CAPACITY_MAX ? wanted : FIRST_CAPACITY_MAX;
    } else {
        const uint64_t most = count + (x->text.len - at) / 2 + JSON_INDEX_DEPTH_MAX;
        wanted = count * x->text.len / (at + 1) + count / 4;
        wanted = wanted < most ? wanted : most;
    }
    x->capacity = (uint32_t)(wanted > count ? wanted : count) + CAPACITY_MIN;
    x->nodes = mem_resize(x->nodes, x->capacity, sizeof(x->nodes[0]));
}

/* Notes a member, an element or the root. Returns true if it has opened a container. */
HOT bool take_node(struct scan *s)
{
    const uint32_t start = (uint32_t)(s->p - s->text);
    bool has_coded_name = false;
    bool is_coded = false;
    if (s->closer == '}') {
        s->p = peek(s->p, s->end) == '"' ? string_end(s->p, s->end, &has_coded_name) : NULL;
        s->p = colon_end(s->p, s->end);
        if (s->p == NULL)
            return false;
    }
    const uint32_t value = (uint32_t)(s->p - s->text);
    const unsigned char first = peek(s->p, s->end);
    if (first == '"')
        s->p = string_end(s->p, s->end, &is_coded);
    else
        s->p = is_opener(first) ? s->p + 1 : literal_end(s->p, s->end);
    if (s->p == NULL)
        return false;
    const uint32_t end = is_opener(first) ? s->parent : (uint32_t)(s->p - s->text);
    s->nodes[s->count++] = (struct json_index_node){start, value, end, 1, has_coded_name, false};
    if (!is_opener(first))
        return false;
    s->parent = s->count - 1;
    s->closer = closer_of((char)first);
    s->depth++;
    return true;
}

/* Consumes the brackets that follow, and the space after them. */
HOT void close_containers(struct scan *s)
{
    while (s->depth > 0 && peek(s->p, s->end) == s->closer) {
        struct json_index_node *n = &s->nodes[s->parent];
        n->size = (s->count - s->parent) & (JSON_INDEX_TEXT_MAX - 1);
        s->parent = n->end;
        n->end = (uint32_t)(++s->p - s->text);
        s->closer = closer_of(s->text[s->nodes[s->parent].value]);
        s->depth--;
        s->p = space_end(s->p, s->end);
    }
}

enum json_index_status json_index_advance(struct json_index *x, size_t bytes)
{
    if (x->text.len >= JSON_INDEX_TEXT_MAX)
        return JSON_INDEX_TOO_LARGE;
    const char *text = x->text.p;
    const size_t stop = bytes < x->text.len - x->at ? x->at + bytes : SIZE_MAX;
    struct scan s = {text,     text + x->text.len, text + x->at, x->nodes,
                     x->count, x->depth,           x->parent,    0};
    if (s.depth > 0)
        s.closer = closer_of(text[s.nodes[s.parent].value]);
    do {
        if (s.count == x->capacity) {
            grow(x, (size_t)(s.p - text));
            s.nodes = x->nodes;
        }
        s.p = space_end(s.p, s.end);
        const bool has_opened = take_node(&s);
        if (s.p == NULL)
            return JSON_INDEX_INVALID;
        if (s.depth > JSON_INDEX_DEPTH_MAX)
            return JSON_INDEX_TOO_COMPLEX;
        s.p = space_end(s.p, s.end);
        if (has_opened && peek(s.p, s.end) != s.closer)
            continue;
        close_containers(&s);
        if (s.depth == 0) {
            x->count = s.count;
            return s.p == s.end ? JSON_INDEX_DONE : JSON_INDEX_INVALID;
        }
        if (peek(s.p, s.end) != ',')
            return JSON_INDEX_INVALID;
        s.p++;
    } while ((size_t)(s.p - text) < stop);
    x->at = (uint32_t)(s.p - text);
    x->count = s.count;
    x->depth = s.depth;
    x->parent = s.parent;
    return JSON_INDEX_PAUSED;
}

/* --- skipping --- */

/* Skips blocks in which every quote follows exactly one backslash. Prompts have many of those. The
 * two bytes before p must exist. */
static const char *escaped_quotes_end(const char *p, const char *end)
{
    for (; end - p >= (ptrdiff_t)sizeof(block); p += sizeof(block)) {
        block bytes;
        block previous;
        block earlier;
        memcpy(&bytes, p, sizeof(block));
        memcpy(&previous, p - 1, sizeof(block));
        memcpy(&earlier, p - 2, sizeof(block));
        const halves may_end = (halves)((bytes == '"') & ((previous != '\\') | (earlier == '\\')));
        if ((may_end[0] | may_end[1]) != 0)
            break;
    }
    return p;
}

static const char *unchecked_string_end(const char *p, const char *end)
{
    for (p++; (p = memchr(p, '"', (size_t)(end - p))) != NULL; p = escaped_quotes_end(p + 1, end)) {
        ptrdiff_t backslashes = 0;
        while (p[-1 - backslashes] == '\\')
            backslashes++;
        if (backslashes % 2 == 0)
            return p + 1;
    }
    return NULL;
}

size_t json_index_skip(struct str text, size_t at)
{
    unsigned char closers[JSON_INDEX_SKIP_DEPTH_MAX] __attribute__((uninitialized));
    size_t depth = 0;
    if (at >= text.len)
        return 0;
    const char *end = text.p + text.len;
    for (const char *p = text.p + at; p != NULL;) {
        const unsigned char first = peek(p, end);
        if (is_opener(first) && depth == JSON_INDEX_SKIP_DEPTH_MAX)
            return 0;
        if (is_opener(first))
            closers[depth++] = closer_of(*p++);
        else if ((p = first == '"' ? unchecked_string_end(p, end) : literal_end(p, end)) == NULL)
            return 0;
        bool needs_comma = !is_opener(first);
        for (; depth > 0 && peek(p = space_end(p, end), end) == closers[depth - 1]; depth--, p++)
            needs_comma = true;
        if (depth == 0)
            return (size_t)(p - text.p);
        if (needs_comma && peek(p, end) != ',')
            return 0;
        p = space_end(p + needs_comma, end);
        if (closers[depth - 1] == '}')
            p = peek(p, end) == '"' ? colon_end(unchecked_string_end(p, end), end) : NULL;
    }
    return 0;
}
