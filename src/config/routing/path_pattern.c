/* The parser makes one pass. It collects literal bytes in normalized form, and turns them into a
 * part at the next capture or at the end. */
#include "config/routing/path_pattern.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/routing/regexp.h"
#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/char_class.h"
#include "core/codec/url.h"

enum {
    ESCAPE_SIZE = 3, /* length of a percent-encoded octet */
    CANONICAL_MAX = (ESCAPE_SIZE + 1) * PATH_PATTERN_TEXT_MAX,
};

/* One allocation, because each worker holds the patterns of all routes. The parts are followed by
 * the text with a NUL, the canonical form with a NUL, and the literals unless the text starts
 * with them. */
struct path_pattern {
    unsigned refs;
    uint16_t text_len;
    uint16_t canonical_len;
    size_t n;
    struct path_pattern_part v[];
};

static_assert(CANONICAL_MAX <= UINT16_MAX, "a length has 16 bits");

/* A pattern while it is parsed. */
struct draft {
    struct str text;
    char *literals; /* sized for the text with every byte percent-encoded */
    size_t literals_len;
    struct buf canonical;
    size_t captures;
    VEC_OF(struct path_pattern_part); /* literal parts point into literals, all others into text */
};

struct parser {
    struct draft *p;
    struct str in; /* p->text */
    size_t at;
    size_t literal; /* start of the pending literal in p->literals */
    struct err *e;
};

static bool is_alnum(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
}

static bool is_one_of(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

static size_t literal_len(const struct parser *ps)
{
    return ps->p->literals_len - ps->literal;
}

static void add_encoded(struct parser *ps, char c, const struct url_class *class)
{
    char *to = ps->p->literals + ps->p->literals_len;
    ps->p->literals_len += (size_t)(url_encode_to(to, (struct str){&c, 1}, class) - to);
}

static enum err_code read_escape(struct parser *ps)
{
    bool valid = ps->at + 2 < ps->in.len && char_class_is(ps->in.p[ps->at + 1], CHAR_CLASS_HEX) &&
                 char_class_is(ps->in.p[ps->at + 2], CHAR_CLASS_HEX);
    if (!valid)
        return err_set(ps->e, ERR_INVALID, "invalid percent-encoding at offset %zu", ps->at);
    unsigned char octet = (unsigned char)(char_class_hex[(unsigned char)ps->in.p[ps->at + 1]] * 16 +
                                          char_class_hex[(unsigned char)ps->in.p[ps->at + 2]]);
    if (octet == '\0' || octet == '\\')
        return err_set(ps->e, ERR_INVALID, "%%%02X at offset %zu is not allowed in a path", octet,
                       ps->at);
    add_encoded(ps, (char)octet, &url_class_unreserved);
    ps->at += ESCAPE_SIZE;
    return ERR_OK;
}

static enum err_code read_literal(struct parser *ps)
{
    char c = ps->in.p[ps->at];
    if (c == '%')
        return read_escape(ps);
    if (c == '}')
        return err_set(ps->e, ERR_INVALID, "the \"}\" at offset %zu has no \"{\"", ps->at);
    if (is_one_of(c, "?#\\"))
        return err_set(ps->e, ERR_INVALID, "\"%c\" at offset %zu is not allowed in a path", c,
                       ps->at);
    if ((unsigned char)c < 0x20 || c == 0x7f)
        return err_set(ps->e, ERR_INVALID, "there is a control character at offset %zu", ps->at);
    add_encoded(ps, c, &url_class_path);
    ps->at++;
    return ERR_OK;
}

static void flush_literal(struct parser *ps)
{
    struct draft *p = ps->p;
    size_t len = literal_len(ps);
    if (len == 0)
        return;
    struct str text = {p->literals + ps->literal, len};
    ps->literal = p->literals_len;
    vec_push(p, ((struct path_pattern_part){.kind = PATH_PATTERN_LITERAL, .text = text}));
}

static bool name_taken(const struct draft *p, struct str name)
{
    for (size_t i = 0; i < p->n; i++) {
        if (p->v[i].kind != PATH_PATTERN_LITERAL && str_eq(p->v[i].name, name))
            return true;
    }
    return false;
}

/* Adds a capture that begins at offset start. */
static enum err_code add_capture(struct parser *ps, size_t start, struct path_pattern_part part)
{
    struct draft *p = ps->p;
    bool adjacent = literal_len(ps) == 0 && p->n > 0 && part.kind != PATH_PATTERN_SUBTREE;
    if (adjacent) {
        return err_set(
            ps->e, ERR_INVALID,
            "the parameter at offset %zu needs a literal byte between it and the one before",
            start);
    }
    if (part.name.len > 0 && name_taken(p, part.name))
        return err_set(ps->e, ERR_INVALID, "the parameter name \"%.*s\" is used twice",
                       STR_ARG(part.name));
    if (p->captures == PATH_PATTERN_CAPTURES_MAX)
        return err_set(ps->e, ERR_INVALID, "there are more than %d parameters",
                       PATH_PATTERN_CAPTURES_MAX);
    if (part.kind == PATH_PATTERN_REGEX) {
        enum err_code code = regexp_create(part.text, REGEXP_WHOLE, &part.regexp, ps->e);
        if (code != ERR_OK) {
            err_context(ps->e, "the parameter at offset %zu", start);
            return code;
        }
    }
    flush_literal(ps);
    p->captures++;
    vec_push(p, part);
    return ERR_OK;
}

/* Returns the index of the "}" that closes the "{" at start, or in.len. A backslash escapes the
 * next byte. */
static size_t closing_brace(struct str in, size_t start)
{
    size_t depth = 0;
    for (size_t i = start; i < in.len; i++) {
        if (in.p[i] == '\\')
            i++;
        else if (in.p[i] == '{')
            depth++;
        else if (in.p[i] == '}' && --depth == 0)
            return i;
    }
    return in.len;
}

static bool is_name(struct str s)
{
    for (size_t i = 0; i < s.len; i++) {
        if (!is_alnum(s.p[i]) && !is_one_of(s.p[i], "_-."))
            return false;
    }
    return true;
}

static enum err_code read_braces(struct parser *ps)
{
    size_t start = ps->at;
    size_t end = closing_brace(ps->in, start);
    if (end == ps->in.len)
        return err_set(ps->e, ERR_INVALID, "the \"{\" at offset %zu is not closed", start);
    struct str inside = str_slice(ps->in, start + 1, end);
    size_t colon = str_index(inside, ':', 0);
    struct str name = str_slice(inside, 0, colon);
    if (!is_name(name)) {
        return err_set(
            ps->e, ERR_INVALID,
            "the parameter name at offset %zu may have letters, digits, \"_\", \"-\" and "
            "\".\" only",
            start + 1);
    }
    struct path_pattern_part part = {.kind = PATH_PATTERN_PARAM, .name = name};
    if (colon < inside.len) {
        part.kind = PATH_PATTERN_REGEX;
        part.text = str_skip(inside, colon + 1);
    }
    ps->at = end + 1;
    return add_capture(ps, start, part);
}

/* Parses DGate 2's ":name" syntax at the start of a segment. */
static enum err_code read_colon(struct parser *ps)
{
    size_t start = ps->at;
    size_t end = start + 1;
    while (end < ps->in.len && (is_alnum(ps->in.p[end]) || ps->in.p[end] == '_'))
        end++;
    if (end == start + 1)
        return err_set(ps->e, ERR_INVALID, "the \":\" at offset %zu has no parameter name", start);
    ps->at = end;
    struct str name = str_slice(ps->in, start + 1, end);
    return add_capture(ps, start,
                       (struct path_pattern_part){.kind = PATH_PATTERN_PARAM, .name = name});
}

/* Returns true if the input so far ends with "/". */
static bool at_segment_start(const struct parser *ps)
{
    return literal_len(ps) > 0 && ps->p->literals[ps->p->literals_len - 1] == '/';
}

static enum err_code read_star(struct parser *ps)
{
    size_t start = ps->at;
    bool is_double = start + 1 < ps->in.len && ps->in.p[start + 1] == '*';
    ps->at += is_double ? 2 : 1;
    if (ps->at < ps->in.len) {
        if (is_double)
            return err_set(ps->e, ERR_INVALID, "nothing may follow the \"**\" at offset %zu",
                           start);
        return add_capture(ps, start, (struct path_pattern_part){.kind = PATH_PATTERN_PARAM});
    }
    struct path_pattern_part part = {.kind = PATH_PATTERN_REST, .name = STR("*")};
    bool root = literal_len(ps) == 1 && ps->p->n == 0;
    if (is_double && at_segment_start(ps) && !root) {
        part.kind = PATH_PATTERN_SUBTREE;
        ps->p->literals_len--;
    }
    return add_capture(ps, start, part);
}

static enum err_code read_part(struct parser *ps)
{
    switch (ps->in.p[ps->at]) {
    case '{':
        return read_braces(ps);
    case '*':
        return read_star(ps);
    case ':':
        return at_segment_start(ps) ? read_colon(ps) : read_literal(ps);
    default:
        return read_literal(ps);
    }
}

static bool is_dot_segment(struct str s)
{
    return str_eq(s, STR(".")) || str_eq(s, STR(".."));
}

/* Rejects "." and ".." segments, which normalized paths never have. Segments that include a capture
 * are exempt. */
static enum err_code check_segments(const struct draft *p, struct err *e)
{
    for (size_t i = 0; i < p->n; i++) {
        if (p->v[i].kind != PATH_PATTERN_LITERAL)
            continue;
        struct str text = p->v[i].text;
        bool ends_segment = i + 1 == p->n || p->v[i + 1].kind == PATH_PATTERN_SUBTREE;
        size_t slash = str_index(text, '/', 0);
        while (slash < text.len) {
            size_t next = str_index(text, '/', slash + 1);
            struct str segment = str_slice(text, slash + 1, next);
            if (is_dot_segment(segment) && (next < text.len || ends_segment))
                return err_set(e, ERR_INVALID, "a segment \"%.*s\" is not allowed in a path",
                               STR_ARG(segment));
            slash = next;
        }
    }
    return ERR_OK;
}

static void write_canonical(struct draft *p)
{
    const bool is_regex = p->text.p[0] == '~';
    buf_init(&p->canonical, CANONICAL_MAX);
    bool ok = !is_regex || buf_add(&p->canonical, p->text);
    for (size_t i = 0; i < p->n && ok && !is_regex; i++) {
        const struct path_pattern_part *part = &p->v[i];
        switch (part->kind) {
        case PATH_PATTERN_LITERAL:
            ok = buf_add(&p->canonical, part->text);
            break;
        case PATH_PATTERN_REGEX:
            ok = buf_addf(&p->canonical, "{:%.*s}", STR_ARG(part->text));
            break;
        case PATH_PATTERN_PARAM:
            ok = buf_add(&p->canonical, STR("{}"));
            break;
        case PATH_PATTERN_REST:
            ok = buf_add(&p->canonical, STR("*"));
            break;
        case PATH_PATTERN_SUBTREE:
            ok = buf_add(&p->canonical, STR("/**"));
            break;
        case PATH_PATTERN_GROUP:
            break;
        }
    }
    assert(ok);
}

static enum err_code read_parts(struct parser *ps)
{
    enum err_code code = ERR_OK;
    while (code == ERR_OK && ps->at < ps->in.len)
        code = read_part(ps);
    flush_literal(ps);
    return code == ERR_OK ? check_segments(ps->p, ps->e) : code;
}

/* --- "~REGEX" --- */

static struct str number_name(uint32_t group)
{
    static const char digits[] = "1 2 3 4 5 6 7 8 9 1011121314151617181920212223242526272829303132";
    static_assert(sizeof(digits) == 2 * PATH_PATTERN_CAPTURES_MAX + 1, "a name for each group");
    return (struct str){digits + 2 * (size_t)(group - 1), group < 10 ? 1 : 2};
}

static enum err_code add_group(struct parser *ps, uint32_t group, struct str name)
{
    if (ps->p->captures++ == PATH_PATTERN_CAPTURES_MAX) {
        return err_set(ps->e, ERR_INVALID,
                       "there are more than %d groups and group names; use (?:...) to group "
                       "without capturing",
                       PATH_PATTERN_CAPTURES_MAX);
    }
    if (name.len > 0 && name_taken(ps->p, name))
        return err_set(ps->e, ERR_INVALID, "the group name \"%.*s\" is used twice", STR_ARG(name));
    const struct path_pattern_part part = {.kind = PATH_PATTERN_GROUP,
                                           .group = group,
                                           .name = name.len > 0 ? name : number_name(group)};
    vec_push(ps->p, part);
    return ERR_OK;
}

static enum err_code add_groups(struct parser *ps, const struct regexp *regexp)
{
    enum err_code code = ERR_OK;
    uint32_t group = 0;
    for (uint32_t i = 1; code == ERR_OK && i <= regexp_group_count(regexp); i++)
        code = add_group(ps, i, (struct str){0});
    for (uint32_t i = 0; code == ERR_OK; i++) {
        const struct str name = regexp_group_name(regexp, i, &group);
        if (name.len == 0)
            break;
        code = add_group(ps, group, name);
    }
    return code;
}

/* Rejects an expression that no normalized path can match, where that is obvious. */
static enum err_code check_expression(const struct parser *ps, struct str source)
{
    for (size_t i = 0; i < source.len; i++) {
        if ((unsigned char)source.p[i] >= 0x80) {
            return err_set(ps->e, ERR_INVALID,
                           "paths are matched percent-encoded: write %%%02X for the byte at "
                           "offset %zu",
                           (unsigned char)source.p[i], i + 1);
        }
    }
    if (str_starts(source, STR(" ")) || (ps->p->literals_len > 0 && ps->p->literals[0] != '/')) {
        return err_set(ps->e, ERR_INVALID,
                       "the regular expression must match the whole path, which begins with \"/\"");
    }
    return ERR_OK;
}

static enum err_code read_expression(struct parser *ps)
{
    struct draft *p = ps->p;
    struct path_pattern_part part = {.kind = PATH_PATTERN_REGEX, .text = str_skip(ps->in, 1)};
    enum err_code code = regexp_create(part.text, REGEXP_GROUPS, &part.regexp, ps->e);
    if (code != ERR_OK)
        return code;
    p->literals_len = regexp_literal_prefix(part.text, p->literals, part.text.len);
    flush_literal(ps);
    vec_push(p, part);
    code = check_expression(ps, part.text);
    return code == ERR_OK ? add_groups(ps, part.regexp) : code;
}

/* --- the compiled pattern --- */

/* --- the compiled form --- */

static const char *text_of(const struct path_pattern *p)
{
    return (const char *)(p->v + p->n);
}

/* Makes s point into the copy of from, if it points into from. */
static void rebase(struct str *s, struct str from, const char *copy)
{
    const uintptr_t offset = (uintptr_t)s->p - (uintptr_t)from.p;
    if (offset < from.len)
        s->p = copy + offset;
}

/* The result takes over the draft's references to regular expressions. */
static struct path_pattern *pack(const struct draft *d)
{
    const struct str canonical = buf_str(&d->canonical);
    const struct str literals = {d->literals, d->literals_len};
    const bool shares_text = str_starts(d->text, literals);
    struct path_pattern *p = mem_alloc(sizeof(*p) + d->n * sizeof(p->v[0]) + d->text.len + 1 +
                                       canonical.len + 1 + (shares_text ? 0 : literals.len));
    p->refs = 1;
    p->text_len = (uint16_t)d->text.len;
    p->canonical_len = (uint16_t)canonical.len;
    p->n = d->n;
    char *text = (char *)(p->v + p->n);
    char *literals_copy = shares_text ? text : text + d->text.len + 1 + canonical.len + 1;
    memcpy(text, d->text.p, d->text.len);
    memcpy(text + d->text.len + 1, canonical.p, canonical.len);
    memcpy(literals_copy, literals.p, literals.len);
    for (size_t i = 0; i < d->n; i++) {
        p->v[i] = d->v[i];
        rebase(&p->v[i].name, d->text, text);
        if (p->v[i].kind == PATH_PATTERN_LITERAL)
            rebase(&p->v[i].text, literals, literals_copy);
        else
            rebase(&p->v[i].text, d->text, text);
    }
    return p;
}

enum err_code path_pattern_create(struct str text, struct path_pattern **ret, struct err *e)
{
    if (text.len == 0 || (text.p[0] != '/' && text.p[0] != '~'))
        return err_set(e, ERR_INVALID, "a path must begin with \"/\"");
    if (text.len > PATH_PATTERN_TEXT_MAX)
        return err_set(e, ERR_INVALID, "a path may have at most %d bytes", PATH_PATTERN_TEXT_MAX);

    struct draft d = {.text = text, .literals = mem_calloc(text.len, ESCAPE_SIZE)};
    struct parser ps = {.p = &d, .in = text, .e = e};
    const enum err_code code = text.p[0] == '~' ? read_expression(&ps) : read_parts(&ps);
    if (code == ERR_OK) {
        write_canonical(&d);
        *ret = pack(&d);
        buf_finish(&d.canonical);
    }
    for (size_t i = 0; code != ERR_OK && i < d.n; i++)
        regexp_unref(d.v[i].regexp);
    vec_finish(&d);
    free(d.literals);
    return code;
}

struct path_pattern *path_pattern_ref(struct path_pattern *p)
{
    assert(p->refs > 0);
    p->refs++;
    return p;
}

void path_pattern_unref(struct path_pattern *p)
{
    if (p == NULL)
        return;
    assert(p->refs > 0);
    if (--p->refs > 0)
        return;
    for (size_t i = 0; i < p->n; i++)
        regexp_unref(p->v[i].regexp);
    free(p);
}

struct str path_pattern_canonical(const struct path_pattern *p)
{
    return (struct str){text_of(p) + p->text_len + 1, p->canonical_len};
}

struct str path_pattern_text(const struct path_pattern *p)
{
    return (struct str){text_of(p), p->text_len};
}

bool path_pattern_is_regex(const struct path_pattern *p)
{
    return text_of(p)[0] == '~';
}

bool path_pattern_text_is_all(struct str text)
{
    return str_eq(text, STR(PATH_PATTERN_ALL));
}

bool path_pattern_text_is_subtree(struct str text)
{
    return str_ends(text, STR(PATH_PATTERN_ALL));
}

bool path_pattern_is_prefix(const struct path_pattern *p)
{
    const enum path_pattern_kind last = p->v[p->n - 1].kind;
    return last == PATH_PATTERN_REST || last == PATH_PATTERN_SUBTREE;
}

struct str path_pattern_strip(const struct path_pattern *p, struct str path, struct str wildcard)
{
    if (!path_pattern_is_prefix(p) || wildcard.len > path.len)
        return str_skip(path, path.len);
    return path_pattern_strip_to_wildcard(path, wildcard);
}

struct str path_pattern_strip_to_wildcard(struct str path, struct str wildcard)
{
    size_t cut = path.len - wildcard.len;
    /* The result starts at the "/" before the wildcard, or before the segment that contains it. */
    bool inside = wildcard.len > 0 && wildcard.p[0] != '/';
    if (inside || (cut > 0 && path.p[cut - 1] == '/')) {
        while (cut > 0 && path.p[cut - 1] != '/')
            cut--;
        if (cut > 0)
            cut--;
    }
    return str_skip(path, cut);
}

const struct path_pattern_part *path_pattern_parts(const struct path_pattern *p, size_t *count)
{
    *count = p->n;
    return p->v;
}
