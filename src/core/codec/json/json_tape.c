#include "core/codec/json/json_tape.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/char_class.h"
#include "core/codec/text_encoding.h"

enum {
    INTEGER_MAX = (1 << (31 - JSON_TAPE_KIND_BITS)) - 1,
    EXACT_DIGITS = 15, /* a double holds so many digits exactly, */
    EXACT_POWER = 22,  /* and powers of ten up to this one */
    FIRST_SLOTS = 64,
    CACHED_SLOTS = 32 * 1024,
    LOOKAHEAD = 128,
    PROBES_PER_BYTE = 16, /* only crafted collisions need more */
    FEW_MEMBERS = 32,
};

struct cells {
    uint32_t *v;
    size_t n;
    size_t cap;
};

/* The cells of each name. The mark is its latest position on the stack. */
enum { NAME_START, NAME_LENGTH, NAME_MARK, NAME_CELLS };

struct slot {
    uint32_t hash;
    uint32_t id; /* plus one; 0: free */
};

struct parser {
    struct str text;
    size_t at;
    struct cells tape;
    uint16_t *chars; /* as many as the text has bytes */
    size_t char_count;
    /* For each open container: the value of open outside it, and its contents so far. */
    struct cells stack;
    uint32_t open; /* twice the start of the innermost contents, plus 1 in an object; 0: none */
    struct cells names;
    struct slot *slots;
    size_t slot_count;
    uint32_t seed;
    int64_t probes_left;
    size_t ahead; /* of prefetch_slots() */
    uint32_t ahead_hash;
};

/* Returns the new cells, which are not initialized. */
static inline uint32_t *extend(struct cells *c, size_t count)
{
    if (c->n + count > c->cap) {
        c->cap = (2 * c->cap) + count;
        c->v = mem_resize(c->v, c->cap, sizeof(c->v[0]));
    }
    c->n += count;
    return c->v + c->n - count;
}

static uint32_t make_node(enum json_tape_kind kind, size_t value)
{
    return (uint32_t)(value << JSON_TAPE_KIND_BITS) | kind;
}

static inline char current(const struct parser *p)
{
    return p->at < p->text.len ? p->text.p[p->at] : '\0';
}

static inline char skip_space(struct parser *p)
{
    char next = current(p);
    for (; next == ' ' || next == '\n' || next == '\r' || next == '\t'; next = current(p))
        p->at++;
    return next;
}

static inline bool take(struct parser *p, char expected)
{
    const bool matches = current(p) == expected;
    p->at += matches ? 1 : 0;
    return matches;
}

/* --- scalars --- */

static bool read_escape(struct parser *p)
{
    static const char escapes[] = "\"\\/bfnrt";
    static const char meanings[] = "\"\\/\b\f\n\r\t";
    p->at++;
    for (size_t i = 0; escapes[i] != '\0'; i++) {
        if (take(p, escapes[i])) {
            p->chars[p->char_count++] = (uint16_t)meanings[i];
            return true;
        }
    }
    if (!take(p, 'u'))
        return false;
    unsigned unit = 0;
    for (int i = 0; i < 4; i++, p->at++) {
        const unsigned digit = char_class_hex[(uint8_t)current(p)];
        if (digit > 15)
            return false;
        unit = (unit << 4) | digit;
    }
    p->chars[p->char_count++] = (uint16_t)unit;
    return true;
}

static bool read_multibyte(struct parser *p)
{
    size_t len = 0;
    uint32_t point = utf8_decode(str_skip(p->text, p->at), &len);
    if (point == UTF8_INVALID)
        return false;
    p->at += len;
    if (point > 0xFFFF) {
        p->chars[p->char_count++] = (uint16_t)(0xD7C0 + (point >> 10));
        point = 0xDC00 | (point & 0x3FF);
    }
    p->chars[p->char_count++] = (uint16_t)point;
    return true;
}

/* Appends the characters up to the closing quote, and consumes that. */
static bool read_chars(struct parser *p)
{
    const uint8_t *text = (const uint8_t *)p->text.p;
    const size_t len = p->text.len;
    for (;;) {
        uint16_t *out = p->chars + p->char_count;
        size_t at = p->at;
        while (at < len && text[at] >= ' ' && text[at] < 0x80 && text[at] != '"' &&
               text[at] != '\\')
            *out++ = text[at++];
        p->char_count += at - p->at;
        p->at = at;
        if (take(p, '"'))
            return true;
        if (at == len || text[at] < ' ' || !(text[at] == '\\' ? read_escape(p) : read_multibyte(p)))
            return false;
    }
}

/* Returns a node for the characters from start on. */
static uint32_t add_range(struct parser *p, enum json_tape_kind kind, size_t start)
{
    if (start == p->char_count)
        return kind;
    uint32_t *range = extend(&p->tape, 2);
    range[0] = (uint32_t)start;
    range[1] = (uint32_t)(p->char_count - start);
    return make_node(kind, p->tape.n - 2);
}

/* Appends digits to *value, which may wrap around. Returns their number. */
static inline size_t read_digits(struct parser *p, uint64_t *value)
{
    const size_t start = p->at;
    for (char next = current(p); next >= '0' && next <= '9'; next = current(p)) {
        *value = (*value * 10) + (uint64_t)(next - '0');
        p->at++;
    }
    return p->at - start;
}

/* Both operands are exact, so the result is rounded correctly. */
static uint32_t add_double(struct parser *p, double digits, int64_t power)
{
    double scale = 1;
    for (int64_t i = llabs(power); i > 0; i--)
        scale *= 10;
    const double value = power < 0 ? digits / scale : digits * scale;
    memcpy(extend(&p->tape, 2), &value, sizeof(value));
    return make_node(JSON_TAPE_DOUBLE, p->tape.n - 2);
}

/* Adds an exponent, if there is one, to *power. A long one only has to give an inexact power. */
static bool read_exponent(struct parser *p, int64_t *power)
{
    if (!take(p, 'e') && !take(p, 'E'))
        return true;
    const bool is_negative = !take(p, '+') && take(p, '-');
    uint64_t exponent = 0;
    const size_t count = read_digits(p, &exponent);
    const int64_t size = count > EXACT_DIGITS ? INT32_MAX : (int64_t)exponent;
    *power += is_negative ? -size : size;
    return count > 0;
}

static bool read_number(struct parser *p, uint32_t *node)
{
    const size_t start = p->at;
    const bool is_negative = take(p, '-');
    uint64_t digits = 0;
    const size_t whole = take(p, '0') ? 1 : read_digits(p, &digits);
    const bool has_point = whole > 0 && take(p, '.');
    const size_t decimals = has_point ? read_digits(p, &digits) : 0;
    int64_t power = -(int64_t)decimals;
    if (whole == 0 || (has_point && decimals == 0) || !read_exponent(p, &power))
        return false;
    if (whole + decimals > EXACT_DIGITS || llabs(power) > EXACT_POWER) {
        const size_t first = p->char_count;
        for (size_t i = start; i < p->at; i++)
            p->chars[p->char_count++] = (uint8_t)p->text.p[i];
        *node = add_range(p, JSON_TAPE_NUMERAL, first);
    } else if (power == 0 && digits <= INTEGER_MAX && (digits > 0 || !is_negative)) {
        *node = make_node(JSON_TAPE_INTEGER, is_negative ? 0 - digits : digits);
    } else {
        *node = add_double(p, is_negative ? -(double)digits : (double)digits, power);
    }
    return true;
}

static bool read_scalar(struct parser *p, uint32_t *node)
{
    static const char *const literals[] = {"false", "true", "null"};
    if (take(p, '"')) {
        const size_t start = p->char_count;
        const bool is_valid = read_chars(p);
        *node = add_range(p, JSON_TAPE_STRING, start);
        return is_valid;
    }
    for (size_t i = 0; current(p) > '9' && i < ARRAY_LEN(literals); i++) {
        const char *rest = literals[i];
        while (*rest != '\0' && take(p, *rest))
            rest++;
        *node = make_node(JSON_TAPE_LITERAL, i);
        if (rest != literals[i])
            return *rest == '\0';
    }
    return read_number(p, node);
}

/* --- names --- */

/* Must match hashOf() in js/validator/worker/tape.ts. */
static uint32_t hash_char(uint32_t hash, uint16_t unit)
{
    const uint32_t product = (hash ^ unit) * 0x9E3779B1U;
    return product ^ (product >> 15);
}

/* In a large table, each new name misses the CPU's cache. This guesses the slots of the next names,
 * so that their misses overlap. A wrong guess only costs time. */
static void prefetch_slots(struct parser *p)
{
    const size_t end = p->at + LOOKAHEAD < p->text.len ? p->at + LOOKAHEAD : p->text.len;
    size_t at = p->ahead > p->at ? p->ahead : p->at;
    uint32_t hash = p->ahead_hash;
    for (; at < end; at++) {
        const uint8_t byte = (uint8_t)p->text.p[at];
        if (byte == '"' && at + 1 < p->text.len && p->text.p[at + 1] == ':')
            __builtin_prefetch(&p->slots[hash & (p->slot_count - 1)]);
        hash = byte == '"' ? p->seed : hash_char(hash, byte);
    }
    p->ahead = at;
    p->ahead_hash = hash;
}

static void grow_slots(struct parser *p)
{
    const size_t count = 2 * p->slot_count;
    struct slot *slots = mem_calloc(count, sizeof(slots[0]));
    for (size_t i = 0; i < p->slot_count; i++) {
        if (p->slots[i].id == 0)
            continue;
        size_t k = p->slots[i].hash & (count - 1);
        while (slots[k].id != 0)
            k = (k + 1) & (count - 1);
        slots[k] = p->slots[i];
    }
    free(p->slots);
    p->slots = slots;
    p->slot_count = count;
}

/* Returns the id of the characters from start on. Removes them if the name is known. */
static uint32_t intern(struct parser *p, size_t start)
{
    uint32_t hash = p->seed;
    for (size_t i = start; i < p->char_count; i++)
        hash = hash_char(hash, p->chars[i]);
    if (p->slot_count > CACHED_SLOTS)
        prefetch_slots(p);
    const size_t len = p->char_count - start;
    size_t k = hash & (p->slot_count - 1);
    for (; p->slots[k].id != 0; k = (k + 1) & (p->slot_count - 1), p->probes_left--) {
        if (p->slots[k].hash != hash)
            continue;
        const uint32_t id = p->slots[k].id - 1;
        const uint32_t *name = p->names.v + ((size_t)id * NAME_CELLS);
        p->probes_left -= (int64_t)len;
        if (name[NAME_LENGTH] == len &&
            memcmp(p->chars + name[NAME_START], p->chars + start, len * sizeof(p->chars[0])) == 0) {
            p->char_count = start;
            return id;
        }
    }
    const uint32_t id = (uint32_t)(p->names.n / NAME_CELLS);
    const uint32_t name[NAME_CELLS] = {(uint32_t)start, (uint32_t)len};
    memcpy(extend(&p->names, NAME_CELLS), name, sizeof(name));
    p->slots[k] = (struct slot){hash, id + 1};
    if (id >= p->slot_count / 2)
        grow_slots(p);
    return id;
}

/* Pushes the name's id, and consumes the colon. */
static bool read_name(struct parser *p)
{
    const size_t start = p->char_count;
    (void)skip_space(p);
    if (!take(p, '"') || !read_chars(p) || p->probes_left < 0)
        return false;
    const uint32_t id = intern(p, start);
    *extend(&p->stack, 1) = id;
    (void)skip_space(p);
    return take(p, ':');
}

static void add_names(struct parser *p)
{
    p->tape.v[JSON_TAPE_NAMES] = (uint32_t)p->tape.n;
    for (size_t i = 0; i < p->names.n; i += NAME_CELLS)
        memcpy(extend(&p->tape, 2), p->names.v + i, 2 * sizeof(p->names.v[0]));
    p->tape.v[JSON_TAPE_SLOTS] = (uint32_t)p->tape.n;
    p->tape.v[JSON_TAPE_SLOT_COUNT] = (uint32_t)p->slot_count;
    p->tape.v[JSON_TAPE_SEED] = p->seed;
    uint32_t *ids = extend(&p->tape, p->slot_count);
    for (size_t i = 0; i < p->slot_count; i++)
        ids[i] = p->slots[i].id;
}

/* --- containers --- */

static bool is_same_scalar(const struct parser *p, uint32_t a, uint32_t b)
{
    const uint32_t mask = (1 << JSON_TAPE_KIND_BITS) - 1;
    const uint32_t kind = a & mask;
    if (a == b || kind != (b & mask) || kind < JSON_TAPE_DOUBLE || kind > JSON_TAPE_STRING)
        return a == b;
    const uint32_t *x = p->tape.v + (a >> JSON_TAPE_KIND_BITS);
    const uint32_t *y = p->tape.v + (b >> JSON_TAPE_KIND_BITS);
    if (kind == JSON_TAPE_DOUBLE)
        return x[0] == y[0] && x[1] == y[1];
    return x[1] == y[1] && memcmp(p->chars + x[0], p->chars + y[0], x[1] * sizeof(*p->chars)) == 0;
}

/* Merges the members with the same name, from that position of the stack on. */
static void merge_members(struct parser *p, size_t from)
{
    uint32_t *v = p->stack.v;
    size_t end = from;
    for (size_t i = from; i < p->stack.n; i += 2) {
        const uint32_t id = v[i];
        assert(p->names.v != NULL);
        uint32_t *mark = &p->names.v[((size_t)id * NAME_CELLS) + NAME_MARK];
        if (*mark < from || *mark >= end || (*mark - from) % 2 != 0 || v[*mark] != id) {
            *mark = (uint32_t)end;
            v[end] = id;
            end += 2;
        } else if (!is_same_scalar(p, v[*mark + 1], v[i + 1])) {
            p->tape.v[JSON_TAPE_CONFLICT] = id + 1;
        }
        v[*mark + 1] = v[i + 1];
    }
    p->stack.n = end;
}

static int compare_members(const void *a, const void *b)
{
    const uint32_t first = *(const uint32_t *)a;
    const uint32_t second = *(const uint32_t *)b;
    return (first > second) - (first < second);
}

/* Most objects are small, or already sorted. */
static void sort_members(uint32_t *v, size_t count)
{
    for (size_t i = 2; i < 2 * count; i += 2) {
        const uint32_t member[2] = {v[i], v[i + 1]};
        if (count > FEW_MEMBERS && v[i - 2] > member[0]) {
            qsort(v, count, sizeof(member), compare_members);
            return;
        }
        size_t k = i;
        for (; k > 0 && v[k - 2] > member[0]; k -= 2)
            memcpy(v + k, v + k - 2, sizeof(member));
        memcpy(v + k, member, sizeof(member));
    }
}

/* Moves the innermost container from the stack to the tape, and returns its node. */
static uint32_t close_container(struct parser *p)
{
    const bool is_object = p->open % 2 != 0;
    const size_t from = p->open / 2;
    if (is_object) {
        merge_members(p, from);
        sort_members(p->stack.v + from, (p->stack.n - from) / 2);
    }
    const size_t count = p->stack.n - from;
    const size_t position = count > 0 ? p->tape.n : 0;
    if (count > 0) {
        uint32_t *cells = extend(&p->tape, 1 + count);
        cells[0] = (uint32_t)(is_object ? count / 2 : count);
        memcpy(cells + 1, p->stack.v + from, count * sizeof(cells[0]));
    }
    p->stack.n = from - 1;
    p->open = p->stack.v[from - 1];
    return make_node(is_object ? JSON_TAPE_OBJECT : JSON_TAPE_ARRAY, position);
}

static bool take_closer(struct parser *p)
{
    (void)skip_space(p);
    return take(p, p->open % 2 != 0 ? '}' : ']');
}

/* Opens containers until a value is complete: a scalar, or an empty container. */
static bool descend(struct parser *p, uint32_t *node)
{
    for (;;) {
        if (p->open % 2 != 0 && !read_name(p))
            return false;
        const char first = skip_space(p);
        if (first != '{' && first != '[')
            return read_scalar(p, node);
        p->at++;
        *extend(&p->stack, 1) = p->open;
        p->open = (uint32_t)(2 * p->stack.n) + (first == '{' ? 1 : 0);
        if (take_closer(p)) {
            *node = close_container(p);
            return true;
        }
    }
}

static bool read_root(struct parser *p)
{
    uint32_t node = 0;
    bool is_valid = descend(p, &node);
    while (is_valid && p->open != 0) {
        *extend(&p->stack, 1) = node;
        if (take_closer(p))
            node = close_container(p);
        else
            is_valid = take(p, ',') && descend(p, &node);
    }
    if (!is_valid)
        return false;
    p->tape.v[JSON_TAPE_ROOT] = node;
    (void)skip_space(p);
    return p->at == p->text.len;
}

bool json_tape_parse(struct str text, uint32_t seed, struct json_tape *ret, size_t *ret_offset)
{
    *ret_offset = 0;
    if (text.len > JSON_TAPE_TEXT_MAX)
        return false;
    struct parser p = {
        .text = text,
        .at = text.len - text_encoding_strip_bom(text).len,
        .chars = mem_resize(NULL, text.len + 1, sizeof(p.chars[0])),
        .slots = mem_calloc(FIRST_SLOTS, sizeof(p.slots[0])),
        .slot_count = FIRST_SLOTS,
        .seed = seed,
        .probes_left = (int64_t)text.len * PROBES_PER_BYTE,
    };
    memset(extend(&p.tape, JSON_TAPE_HEADER_CELLS), 0, JSON_TAPE_HEADER_CELLS * sizeof(uint32_t));
    const bool is_valid = read_root(&p);
    free(p.stack.v);
    if (is_valid) {
        add_names(&p);
        *ret = (struct json_tape){mem_resize(p.tape.v, p.tape.n, sizeof(p.tape.v[0])), p.tape.n,
                                  p.chars, p.char_count};
    } else {
        *ret_offset = p.at;
        free(p.tape.v);
        free(p.chars);
    }
    free(p.names.v);
    free(p.slots);
    return is_valid;
}
