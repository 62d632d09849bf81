/* A repair walks the printed text beside the old one, and pairs members by name and elements by
 * position. A wrong pair can change only the spelling of a number or the order of members. */
#include "core/codec/json/json_draft.h"

#include <float.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"

enum {
    SHORT_MAX = 15,   /* characters of a fraction that a double certainly keeps */
    NUMBER_MAX = 64,  /* characters of a number that is compared */
    LOOKAHEAD = 32,   /* adjacent members that may have been removed */
    POWER_MAX = 1000, /* beyond any double */
    TABLE_MIN = 16,
};

#define AMBIGUOUS UINT32_MAX

static bool is_digit(char c)
{
    return c >= '0' && c <= '9';
}

static char first_of(const struct json_index *x, const struct json_index_node *n)
{
    return x->text.p[n->value];
}

static bool is_number(char first)
{
    return first == '-' || is_digit(first);
}

/* Returns false if JavaScript certainly prints the number as it is. */
static bool is_irregular(struct str number)
{
    bool has_point = false;
    for (size_t i = 1; i < number.len; i++) {
        if (number.p[i] > '9')
            return true;
        has_point = has_point || number.p[i] == '.';
    }
    if (!has_point)
        return str_eq(number, STR("-0"));
    return number.len > SHORT_MAX || number.p[number.len - 1] == '0' ||
           str_starts(str_skip(number, number.p[0] == '-'), STR("0.000000"));
}

static bool is_integer_name(const struct json_index *x, const struct json_index_node *member)
{
    const char first = x->text.p[member->start + 1];
    if (!is_digit(first) && first != '\\')
        return false;
    for (struct str name = json_index_name(x, member); name.len > 0;) {
        const uint32_t c = json_index_take_character(&name);
        if (c < '0' || c > '9')
            return false;
    }
    return true;
}

static bool has_integer_name(const struct json_index *x, const struct json_index_node *object)
{
    const struct json_index_node *end = json_index_after(object);
    for (const struct json_index_node *m = object + 1; m < end; m = json_index_after(m))
        if (is_integer_name(x, m))
            return true;
    return false;
}

/* --- opening --- */

static bool is_large(const struct json_index_node *n)
{
    return n->end - n->value >= JSON_DRAFT_HOLE_MIN;
}

static bool gets_holes(const struct json_index *x, const struct json_index_node *n)
{
    size_t count = 0;
    if (first_of(x, n) != '{' || !is_large(n))
        return false;
    for (const struct json_index_node *m = n + 1; m < json_index_after(n); m = json_index_after(m))
        count += is_large(m) && !is_number(first_of(x, m));
    return count > 0 && count <= JSON_DRAFT_HOLES_MAX;
}

bool json_draft_open(struct json_draft *d, uint32_t node, struct buf *scratch,
                     struct json_draft_part *ret)
{
    const struct json_index *x = d->index;
    struct json_index_node *root = &x->nodes[node];
    *ret = (struct json_draft_part){json_index_value(x, root), gets_holes(x, root), false};
    const struct json_index_node *member = root + 1; /* the next one of the root */
    size_t copied = root->value;
    bool fits = true;
    for (struct json_index_node *n = root; n < json_index_after(root) && fits; n++) {
        const char first = first_of(x, n);
        const bool is_member = ret->has_holes && n == member;
        if (is_member)
            member = json_index_after(n);
        if (is_number(first)) {
            n->is_marked = true;
            d->needs_repair = d->needs_repair || is_irregular(json_index_value(x, n));
        } else if (is_member && is_large(n)) {
            fits = buf_add(scratch, str_slice(x->text, copied, n->value)) &&
                   buf_addf(scratch, "\"%.*s%u,%u,%td\"", STR_ARG(d->mark), n->value, n->end,
                            n - x->nodes);
            copied = n->end;
            n += n->size - 1;
        } else if (first == '{' && has_integer_name(x, n)) {
            fits = buf_add(scratch, str_slice(x->text, copied, n->value + 1)) &&
                   buf_addf(scratch, "\"%.*s\":%td,", STR_ARG(d->mark), n - x->nodes);
            copied = n->value + 1;
            ret->has_tags = d->needs_repair = true;
        }
    }
    d->has_holes = d->has_holes || ret->has_holes;
    if (copied == root->value)
        return fits;
    fits = fits && buf_add(scratch, str_slice(x->text, copied, root->end));
    ret->text = buf_str(scratch);
    return fits;
}

/* --- numbers --- */

/* The exact value of a number: 0.DIGITS times a power of ten. Zero has no digits and no sign. */
struct decimal {
    int32_t power;
    uint8_t count;
    bool is_negative;
    char digits[NUMBER_MAX + 2];
};

static bool parse_decimal(struct str number, struct decimal *ret)
{
    size_t at = number.p[0] == '-';
    bool is_fraction = false;
    int32_t exponent = 0;
    memset(ret, 0, sizeof(*ret));
    if (number.len > NUMBER_MAX)
        return false;
    for (; at < number.len && number.p[at] <= '9'; at++) {
        if (number.p[at] == '.') {
            is_fraction = true;
        } else if (ret->count > 0 || number.p[at] != '0') {
            ret->digits[ret->count++] = number.p[at];
            ret->power += !is_fraction;
        } else {
            ret->power -= is_fraction;
        }
    }
    for (size_t i = at; i < number.len && exponent < POWER_MAX; i++)
        exponent = is_digit(number.p[i]) ? exponent * 10 + (number.p[i] - '0') : 0;
    ret->power += at + 1 < number.len && number.p[at + 1] == '-' ? -exponent : exponent;
    while (ret->count > 0 && ret->digits[ret->count - 1] == '0')
        ret->digits[--ret->count] = '\0';
    ret->is_negative = ret->count > 0 && number.p[0] == '-';
    ret->power = ret->count > 0 ? ret->power : 0;
    return exponent < POWER_MAX;
}

static struct str bytes_of(const struct decimal *n)
{
    return (struct str){(const char *)n, offsetof(struct decimal, digits) + n->count};
}

static double to_double(struct str number)
{
    char text[NUMBER_MAX + 1] = {0};
    memcpy(text, number.p, number.len);
    return strtod(text, NULL);
}

/* An integer must be exact: the code has checked that 4.9999999999999999 is 5, or has assigned a
 * BigInt. So must a long number, whose digits are restored already. */
static bool is_same_number(struct str old, struct str printed, const struct decimal *value)
{
    struct decimal old_value;
    if (!parse_decimal(old, &old_value))
        return false;
    if (str_eq(bytes_of(&old_value), bytes_of(value)))
        return true;
    const bool is_integer = value->power >= value->count && !str_contains(printed, STR("e"));
    if (is_integer || value->count > DBL_DECIMAL_DIG)
        return false;
    const double a = to_double(old);
    const double b = to_double(printed);
    return a <= b && a >= b;
}

/* --- tables --- */

/* Maps a keyed hash to a node. Hashes have 64 bits, and a collision only costs a repair. */
struct table {
    struct entry {
        uint64_t hash; /* 0: free */
        uint32_t node;
    } * entries;
    size_t mask;
};

static struct table make_table(size_t count)
{
    size_t size = TABLE_MIN;
    while (size < count + count / 2)
        size *= 2;
    return (struct table){mem_calloc(size, sizeof(struct entry)), size - 1};
}

static struct entry *entry_of(const struct table *t, uint64_t hash)
{
    size_t at = hash & t->mask;
    while (t->entries[at].hash != 0 && t->entries[at].hash != hash)
        at = (at + 1) & t->mask;
    return &t->entries[at];
}

/* --- writing --- */

struct writer {
    const struct json_draft *draft;
    const struct json_index *old;
    struct json_index printed;
    struct table numbers; /* the opened ones, by name and value; built on first use */
    struct buf name;      /* for hash_name() */
    size_t copied;        /* of the printed text */
    struct buf *out;
    bool fits;
};

/* Consumes digits and the character after them. */
static size_t take_position(struct str *rest)
{
    size_t position = 0;
    size_t len = 0;
    for (; len < rest->len && is_digit(rest->p[len]) && position < JSON_INDEX_TEXT_MAX; len++)
        position = position * 10 + (size_t)(rest->p[len] - '0');
    *rest = str_skip(*rest, len < rest->len ? len + 1 : len);
    return position;
}

/* Appends whole tokens of the printed text, and fills their holes. */
static void add_filled(struct writer *w, struct str text)
{
    const struct str mark = w->draft->mark;
    const char *found = NULL;
    while (w->draft->has_holes && text.len > 1 &&
           (found = memmem(text.p + 1, text.len - 1, mark.p, mark.len)) != NULL) {
        const struct str before = str_slice(text, 0, (size_t)(found - 1 - text.p));
        text = str_skip(text, before.len + 1 + mark.len);
        const size_t from = take_position(&text);
        const size_t to = take_position(&text);
        (void)take_position(&text);
        w->fits = w->fits && from <= to && to <= w->old->text.len && buf_add(w->out, before) &&
                  buf_add(w->out, str_slice(w->old->text, from, to));
    }
    w->fits = w->fits && buf_add(w->out, text);
}

static void copy_until(struct writer *w, size_t position)
{
    add_filled(w, str_slice(w->printed.text, w->copied, position));
    w->copied = position;
}

/* Escapes make no difference. The result is never 0. */
static uint64_t hash_name(struct writer *w, const struct json_index *x,
                          const struct json_index_node *n)
{
    struct str name = json_index_name(x, n);
    if (!n->has_coded_name)
        return hash_keyed(&w->draft->key, name) | UINT64_C(1) << 63;
    buf_clear(&w->name);
    while (name.len > 0) {
        const uint32_t c = json_index_take_character(&name);
        (void)!buf_add(&w->name, (struct str){(const char *)&c, c < 0x80 ? 1 : sizeof(c)});
    }
    return hash_keyed(&w->draft->key, buf_str(&w->name)) | UINT64_C(1) << 63;
}

static uint64_t hash_number(struct writer *w, const struct json_index *x,
                            const struct json_index_node *n, const struct decimal *value)
{
    const struct hash_key key = {w->draft->key.k0, hash_name(w, x, n)};
    return hash_keyed(&key, bytes_of(value)) | UINT64_C(1) << 63;
}

static void list_numbers(struct writer *w)
{
    const struct json_index *x = w->old;
    size_t count = 0;
    for (uint32_t i = 0; i < x->count; i++)
        count += x->nodes[i].is_marked && is_irregular(json_index_value(x, &x->nodes[i]));
    w->numbers = make_table(count);
    /* Only irregular numbers get an entry. Any other spelling then makes it ambiguous. */
    for (int pass = 0; pass < 2 && count > 0; pass++) {
        for (uint32_t i = 0; i < x->count; i++) {
            const struct str text = json_index_value(x, &x->nodes[i]);
            struct decimal value;
            if (!x->nodes[i].is_marked || is_irregular(text) != (pass == 0) ||
                !parse_decimal(text, &value))
                continue;
            const uint64_t hash = hash_number(w, x, &x->nodes[i], &value);
            struct entry *e = entry_of(&w->numbers, hash);
            if (e->hash == 0 && pass == 0)
                *e = (struct entry){hash, i};
            else if (e->hash != 0 && e->node != AMBIGUOUS &&
                     !str_eq(text, json_index_value(x, &x->nodes[e->node])))
                e->node = AMBIGUOUS;
        }
    }
}

static void write_number(struct writer *w, const struct json_index_node *n,
                         const struct json_index_node *old)
{
    const struct str text = json_index_value(&w->printed, n);
    struct decimal value;
    const bool has_pair = old != NULL && old->is_marked;
    if ((has_pair && str_eq(text, json_index_value(w->old, old))) || !parse_decimal(text, &value))
        return;
    if (!has_pair || !is_same_number(json_index_value(w->old, old), text, &value)) {
        if (w->numbers.entries == NULL)
            list_numbers(w);
        const struct entry *e = entry_of(&w->numbers, hash_number(w, &w->printed, n, &value));
        if (e->hash == 0 || e->node == AMBIGUOUS)
            return;
        old = &w->old->nodes[e->node];
        if (!is_same_number(json_index_value(w->old, old), text, &value))
            return;
    }
    copy_until(w, n->value);
    w->fits = w->fits && buf_add(w->out, json_index_value(w->old, old));
    w->copied = n->end;
}

static void write_value(struct writer *w, const struct json_index_node *n,
                        const struct json_index_node *old);

/* JavaScript has kept the order, so a pair is among the next old children. */
/* NOLINTNEXTLINE(misc-no-recursion): the index limits the depth */
static void write_children(struct writer *w, const struct json_index_node *n,
                           const struct json_index_node *old)
{
    const struct json_index_node *next = old != NULL ? old + 1 : NULL;
    const struct json_index_node *end = old != NULL ? json_index_after(old) : NULL;
    for (const struct json_index_node *m = n + 1; m < json_index_after(n);
         m = json_index_after(m)) {
        const struct str name = json_index_name(&w->printed, m);
        const struct json_index_node *pair = NULL;
        const struct json_index_node *o = next;
        for (int i = 0; i < LOOKAHEAD && pair == NULL && o != end; i++, o = json_index_after(o)) {
            if (str_eq(name, json_index_name(w->old, o)) ||
                (o->has_coded_name && o->value - o->start < JSON_DRAFT_HOLE_MIN &&
                 name.len < JSON_DRAFT_HOLE_MIN &&
                 hash_name(w, w->old, o) == hash_name(w, &w->printed, m)))
                pair = o;
        }
        if (pair != NULL)
            next = o;
        write_value(w, m, pair);
    }
}

struct pair {
    uint32_t old; /* AMBIGUOUS: none */
    uint32_t printed;
};

static int compare_pairs(const void *left, const void *right)
{
    const struct pair *a = left;
    const struct pair *b = right;
    if (a->old != b->old)
        return a->old < b->old ? -1 : 1;
    return a->printed < b->printed ? -1 : 1;
}

static size_t count_children(const struct json_index_node *n)
{
    size_t count = 0;
    for (const struct json_index_node *m = n + 1; m < json_index_after(n); m = json_index_after(m))
        count++;
    return count;
}

/* Writes the members before end in their old order, and then the new ones. */
/* NOLINTNEXTLINE(misc-no-recursion): the index limits the depth */
static void write_in_order(struct writer *w, const struct json_index_node *n,
                           const struct json_index_node *end, const struct json_index_node *old)
{
    const struct table names = make_table(count_children(old));
    struct pair *pairs = mem_calloc(count_children(n) + 1, sizeof(*pairs));
    size_t count = 0;
    for (const struct json_index_node *o = old + 1; o < json_index_after(old);
         o = json_index_after(o)) {
        const uint64_t hash = hash_name(w, w->old, o);
        *entry_of(&names, hash) = (struct entry){hash, (uint32_t)(o - w->old->nodes)};
    }
    for (const struct json_index_node *m = n + 1; m < end; m = json_index_after(m)) {
        const struct entry *e = entry_of(&names, hash_name(w, &w->printed, m));
        pairs[count++] =
            (struct pair){e->hash != 0 ? e->node : AMBIGUOUS, (uint32_t)(m - w->printed.nodes)};
    }
    free(names.entries);
    qsort(pairs, count, sizeof(*pairs), compare_pairs);
    copy_until(w, n->value + 1);
    for (size_t i = 0; i < count; i++) {
        const struct json_index_node *m = &w->printed.nodes[pairs[i].printed];
        w->fits = w->fits && (i == 0 || buf_add(w->out, STR(",")));
        w->copied = m->start;
        write_value(w, m, pairs[i].old != AMBIGUOUS ? &w->old->nodes[pairs[i].old] : NULL);
        copy_until(w, m->end);
    }
    w->copied = n->end - 1;
    free(pairs);
}

/* NOLINTNEXTLINE(misc-no-recursion): the index limits the depth */
static void write_object(struct writer *w, const struct json_index_node *n,
                         const struct json_index_node *old)
{
    const struct json_index_node *end = json_index_after(n);
    const struct json_index_node *last = n + 1;
    while (last < end && json_index_after(last) < end)
        last = json_index_after(last);
    if (last < end && str_eq(json_index_name(&w->printed, last), w->draft->mark)) {
        struct str tag = json_index_value(&w->printed, last);
        const size_t node = take_position(&tag);
        write_in_order(w, n, last, &w->old->nodes[node < w->old->count ? node : 0]);
    } else if (old != NULL && last < end && is_integer_name(&w->printed, n + 1)) {
        write_in_order(w, n, end, old); /* a copy */
    } else {
        write_children(w, n, old);
    }
}

/* old may be NULL. */
/* NOLINTNEXTLINE(misc-no-recursion): the index limits the depth */
static void write_value(struct writer *w, const struct json_index_node *n,
                        const struct json_index_node *old)
{
    const char first = first_of(&w->printed, n);
    const struct json_index_node *alike =
        old != NULL && first_of(w->old, old) == first ? old : NULL;
    if (is_number(first))
        write_number(w, n, old);
    else if (first == '{')
        write_object(w, n, alike);
    else if (first == '[')
        write_children(w, n, alike);
}

enum json_index_status json_draft_write(const struct json_draft *d, uint32_t node,
                                        struct str printed, struct buf *out)
{
    struct writer w = {.draft = d, .old = d->index, .out = out, .fits = true};
    enum json_index_status status = JSON_INDEX_DONE;
    buf_init(&w.name, SIZE_MAX / 4);
    json_index_begin(&w.printed, printed);
    if (d->needs_repair)
        status = json_index_advance(&w.printed, SIZE_MAX);
    if (d->needs_repair && status == JSON_INDEX_DONE)
        write_value(&w, w.printed.nodes, &d->index->nodes[node]);
    if (status == JSON_INDEX_DONE)
        copy_until(&w, printed.len);
    json_index_finish(&w.printed);
    free(w.numbers.entries);
    buf_finish(&w.name);
    return w.fits ? status : JSON_INDEX_TOO_LARGE;
}
