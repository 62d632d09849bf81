#include "core/codec/html/html_tag.h"

enum {
    SPACE = 1 << 0,
    GREATER = 1 << 1,
    SLASH = 1 << 2,
    EQUALS = 1 << 3,
    ENDS_NAME = SPACE | GREATER | SLASH,
};

static const uint8_t CLASS[256] = {
    ['\t'] = SPACE, ['\n'] = SPACE,  ['\f'] = SPACE, ['\r'] = SPACE,
    [' '] = SPACE,  ['>'] = GREATER, ['/'] = SLASH,  ['='] = EQUALS,
};

static inline bool is(char c, unsigned classes)
{
    return (CLASS[(uint8_t)c] & classes) != 0;
}

bool html_tag_is_space(char c)
{
    return is(c, SPACE);
}

bool html_tag_ends_name(char c)
{
    return is(c, ENDS_NAME);
}

static inline size_t skip(struct str text, size_t at, unsigned classes)
{
    while (at < text.len && is(text.p[at], classes))
        at++;
    return at;
}

static inline size_t until(struct str text, size_t at, unsigned classes)
{
    while (at < text.len && !is(text.p[at], classes))
        at++;
    return at;
}

size_t html_tag_skip_name(struct str text, size_t at)
{
    return until(text, at, ENDS_NAME);
}

static inline struct html_attribute attribute_at(size_t start, size_t name_end, size_t value,
                                                 size_t value_end, size_t end)
{
    return (struct html_attribute){(uint32_t)start, (uint32_t)name_end, (uint32_t)value,
                                   (uint32_t)value_end, (uint32_t)end};
}

/* Returns the position after the attribute that begins at start. An unclosed quote lasts to the
 * end. */
static inline size_t scan_attribute(struct str text, size_t start, struct html_attribute *ret)
{
    const size_t name_end = until(text, start + 1, ENDS_NAME | EQUALS);
    const size_t equals = skip(text, name_end, SPACE);
    *ret = attribute_at(start, name_end, name_end, name_end, name_end);
    if (equals == text.len || text.p[equals] != '=')
        return equals;
    const size_t from = skip(text, equals + 1, SPACE);
    if (from < text.len && (text.p[from] == '"' || text.p[from] == '\'')) {
        const char *quote = memchr(text.p + from + 1, text.p[from], text.len - from - 1);
        if (quote == NULL)
            return text.len;
        const size_t to = (size_t)(quote - text.p);
        *ret = attribute_at(start, name_end, from + 1, to, to + 1);
        return to + 1;
    }
    const size_t to = until(text, from, SPACE | GREATER);
    if (to > from)
        *ret = attribute_at(start, name_end, from, to, to);
    return to;
}

size_t html_tag_skip_rest(struct str text, size_t at, bool *ret_is_self_closing)
{
    for (;;) {
        const size_t next = skip(text, at, SPACE | SLASH);
        if (next == text.len)
            return 0;
        if (text.p[next] == '>') {
            *ret_is_self_closing = next > at && text.p[next - 1] == '/';
            return next + 1;
        }
        struct html_attribute unused;
        at = scan_attribute(text, next, &unused);
    }
}

bool html_tag_next_attribute(struct str source, size_t *at, struct html_attribute *ret)
{
    *at = skip(source, *at, SPACE | SLASH);
    if (*at == source.len || source.p[*at] == '>')
        return false;
    *at = scan_attribute(source, *at, ret);
    return true;
}

void html_tag_init(struct html_tag *tag, struct str source, struct html_name *name,
                   bool is_self_closing)
{
    tag->source = source;
    tag->name = name;
    tag->is_self_closing = is_self_closing;
    tag->namespace = HTML_TAG_HTML;
    tag->cached_end = 1 + name->node.key.len;
    tag->cached_count = 0;
}

static bool take_if_named(const struct html_tag *tag, const struct html_attribute *a,
                          struct str name, struct str *ret_value)
{
    if (a->name_end - a->start != name.len ||
        !str_eq_nocase(str_slice(tag->source, a->start, a->name_end), name))
        return false;
    *ret_value = str_slice(tag->source, a->value, a->value_end);
    return true;
}

bool html_tag_find(struct html_tag *tag, struct str name, struct str *ret_value)
{
    for (size_t i = 0; i < tag->cached_count; i++) {
        if (take_if_named(tag, &tag->cached[i], name, ret_value))
            return true;
    }
    struct html_attribute a;
    for (size_t at = tag->cached_end; html_tag_next_attribute(tag->source, &at, &a);) {
        if (tag->cached_count < HTML_TAG_CACHED_MAX) {
            tag->cached[tag->cached_count++] = a;
            tag->cached_end = at;
        }
        if (take_if_named(tag, &a, name, ret_value))
            return true;
    }
    return false;
}
