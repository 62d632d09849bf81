#include "core/codec/html/html_tokenizer.h"

#include "core/codec/html/html_tag.h"

enum { RAW_TEXT_TAG_MAX = 8 };

static bool is_letter(char c)
{
    return (c | 0x20) >= 'a' && (c | 0x20) <= 'z';
}

static bool has_at(const struct html_tokenizer *t, size_t at, struct str text)
{
    return at + text.len <= t->input.len && memcmp(t->input.p + at, text.p, text.len) == 0;
}

/* Returns true if that tag name is at that position, and a character that ends it follows. */
static bool has_name_at(const struct html_tokenizer *t, size_t at, struct str name)
{
    return at + name.len < t->input.len && html_tag_ends_name(t->input.p[at + name.len]) &&
           str_starts_nocase(str_skip(t->input, at), name);
}

/* Returns the position of the next c, or the end of the input. */
static inline size_t find(const struct html_tokenizer *t, char c, size_t from)
{
    if (from >= t->input.len)
        return t->input.len;
    const char *p = t->input.p + from;
    if (*p != c)
        p = memchr(p, c, t->input.len - from);
    return p != NULL ? (size_t)(p - t->input.p) : t->input.len;
}

static enum html_token until(struct html_tokenizer *t, size_t end, enum html_token token)
{
    t->end = end;
    return end > t->start ? token : HTML_TOKEN_NONE;
}

/* --- the end of a chunk --- */

/* Returns true if s may be the start of "<script", "<!--", "-->", "]]>" or an end tag. */
static bool is_partial_mark(struct str s)
{
    if (s.p[0] == '-' || s.p[0] == ']')
        return s.len == 1 || (s.len == 2 && s.p[1] == s.p[0]);
    if (s.p[0] != '<')
        return false;
    const size_t name = s.len > 1 && (s.p[1] == '!' || s.p[1] == '/') ? 2 : 1;
    for (size_t i = name; i < s.len; i++) {
        if (!is_letter(s.p[i]) && s.p[i] != '-')
            return false;
    }
    return s.len - name <= RAW_TEXT_TAG_MAX;
}

/* Returns true if s is the start of a longer UTF-8 sequence. */
static bool is_partial_character(struct str s)
{
    const uint8_t first = (uint8_t)s.p[0];
    const size_t len = first < 0xC2 || first > 0xF4 ? 1 : first < 0xE0 ? 2 : first < 0xF0 ? 3 : 4;
    for (size_t i = 1; i < s.len; i++) {
        if (((uint8_t)s.p[i] & 0xC0) != 0x80)
            return false;
    }
    return s.len < len;
}

/* The remaining input is text, apart from a suffix after from that the next chunk decides. */
static enum html_token rest(struct html_tokenizer *t, size_t from, bool has_marks)
{
    const size_t len = t->input.len;
    size_t at = len - from > HTML_TOKENIZER_PARTIAL_MAX ? len - HTML_TOKENIZER_PARTIAL_MAX : from;
    for (; at < len && !t->is_final; at++) {
        const struct str suffix = str_skip(t->input, at);
        if ((has_marks && is_partial_mark(suffix)) || is_partial_character(suffix))
            return until(t, at, HTML_TOKEN_TEXT);
    }
    return until(t, len, HTML_TOKEN_TEXT);
}

/* --- markup --- */

static enum html_token tag(struct html_tokenizer *t, size_t name, enum html_token token)
{
    t->inner_start = name;
    t->inner_end = html_tag_skip_name(t->input, name);
    const size_t end = html_tag_skip_rest(t->input, t->inner_end, &t->is_self_closing);
    if (end == 0)
        return t->is_final ? until(t, t->input.len, HTML_TOKEN_OTHER) : HTML_TOKEN_NONE;
    t->mode = HTML_MODE_DATA;
    return until(t, end, token);
}

static enum html_token enclosed(struct html_tokenizer *t, size_t inner_start, size_t inner_end,
                                size_t end, enum html_token token)
{
    t->inner_start = inner_start;
    t->inner_end = inner_end;
    return until(t, end, token);
}

/* A doctype or a bogus comment, which the first ">" ends. */
static enum html_token declaration(struct html_tokenizer *t, size_t from, enum html_token token)
{
    const size_t at = find(t, '>', from);
    if (at < t->input.len)
        return enclosed(t, from, at, at + 1, token);
    return t->is_final ? enclosed(t, from, at, at, token) : HTML_TOKEN_NONE;
}

/* Returns the length of the start of "--!>" with which text ends. */
static size_t closing_length(struct str text)
{
    if (str_ends(text, STR("--!")))
        return 3;
    return str_ends(text, STR("--")) ? 2 : str_ends(text, STR("-")) ? 1 : 0;
}

static enum html_token comment(struct html_tokenizer *t, size_t from)
{
    const size_t len = t->input.len;
    for (size_t at = find(t, '>', from); at < len; at = find(t, '>', at + 1)) {
        const size_t closing = closing_length(str_slice(t->input, from, at));
        if (closing >= 2 || closing == at - from) /* or "<!-->", or "<!--->" */
            return enclosed(t, from, at - closing, at + 1, HTML_TOKEN_COMMENT);
    }
    if (!t->is_final)
        return HTML_TOKEN_NONE;
    const size_t closing = closing_length(str_skip(t->input, from));
    return enclosed(t, from, len - closing, len, HTML_TOKEN_COMMENT);
}

static enum html_token markup(struct html_tokenizer *t, char second)
{
    const size_t start = t->start;
    if (second == '?')
        return declaration(t, start + 1, HTML_TOKEN_COMMENT);
    if (second == '/') {
        const char third = t->input.p[start + 2];
        if (is_letter(third))
            return tag(t, start + 2, HTML_TOKEN_END_TAG);
        return third == '>' ? until(t, start + 3, HTML_TOKEN_OTHER)
                            : declaration(t, start + 2, HTML_TOKEN_COMMENT);
    }
    if (second != '!')
        return tag(t, start + 1, HTML_TOKEN_START_TAG);
    if (has_at(t, start, STR("<!--")))
        return comment(t, start + STR("<!--").len);
    if (str_starts_nocase(str_skip(t->input, start), STR("<!doctype")))
        return declaration(t, start + STR("<!doctype").len, HTML_TOKEN_DOCTYPE);
    if (!t->allows_cdata || !has_at(t, start, STR("<![CDATA[")))
        return declaration(t, start + 2, HTML_TOKEN_COMMENT);
    t->mode = HTML_MODE_CDATA;
    return until(t, start + STR("<![CDATA[").len, HTML_TOKEN_OTHER);
}

/* --- modes --- */

static enum html_token data(struct html_tokenizer *t)
{
    const size_t len = t->input.len;
    for (size_t at = find(t, '<', t->start); at < len; at = find(t, '<', at + 1)) {
        if (at + 1 == len || (at + 2 == len && t->input.p[at + 1] == '/'))
            return until(t, t->is_final ? len : at, HTML_TOKEN_TEXT);
        const char c = t->input.p[at + 1];
        if (is_letter(c) || c == '/' || c == '!' || c == '?')
            return at > t->start ? until(t, at, HTML_TOKEN_TEXT) : markup(t, c);
    }
    return rest(t, t->start, false);
}

static enum html_token text_or_end_tag(struct html_tokenizer *t, size_t at)
{
    return at > t->start ? until(t, at, HTML_TOKEN_TEXT) : tag(t, at + 2, HTML_TOKEN_END_TAG);
}

static bool has_end_tag_at(const struct html_tokenizer *t, size_t at, struct str name)
{
    return has_at(t, at, STR("</")) && has_name_at(t, at + 2, name);
}

static enum html_token raw_text(struct html_tokenizer *t)
{
    for (size_t at = find(t, '<', t->start); at < t->input.len; at = find(t, '<', at + 1)) {
        if (has_end_tag_at(t, at, t->raw_text_tag))
            return text_or_end_tag(t, at);
    }
    return rest(t, t->start, true);
}

static size_t find_script_mark(const struct html_tokenizer *t, size_t at)
{
    if (t->mode == HTML_MODE_SCRIPT)
        return find(t, '<', at);
    while (at < t->input.len && t->input.p[at] != '<' && t->input.p[at] != '-')
        at++;
    return at;
}

/* Between "<!--" and "-->", a "<script" hides the next "</script". */
static enum html_token script(struct html_tokenizer *t)
{
    size_t from = t->start;
    for (size_t at = find_script_mark(t, from); at < t->input.len;
         at = find_script_mark(t, at + 1)) {
        if (t->input.p[at] == '-') {
            if (has_at(t, at, STR("-->")))
                t->mode = HTML_MODE_SCRIPT;
        } else if (has_at(t, at, STR("<!--"))) {
            if (t->mode == HTML_MODE_SCRIPT)
                t->mode = HTML_MODE_SCRIPT_ESCAPED;
            from = at + 2; /* its dashes may begin "-->" */
        } else if (has_end_tag_at(t, at, STR("script"))) {
            if (t->mode != HTML_MODE_SCRIPT_DOUBLE_ESCAPED)
                return text_or_end_tag(t, at);
            t->mode = HTML_MODE_SCRIPT_ESCAPED;
        } else if (t->mode == HTML_MODE_SCRIPT_ESCAPED && has_name_at(t, at + 1, STR("script"))) {
            t->mode = HTML_MODE_SCRIPT_DOUBLE_ESCAPED;
        }
    }
    return rest(t, from, true);
}

static enum html_token cdata(struct html_tokenizer *t)
{
    for (size_t at = find(t, ']', t->start); at < t->input.len; at = find(t, ']', at + 1)) {
        if (!has_at(t, at, STR("]]>")))
            continue;
        if (at > t->start)
            return until(t, at, HTML_TOKEN_TEXT);
        t->mode = HTML_MODE_DATA;
        return until(t, at + STR("]]>").len, HTML_TOKEN_OTHER);
    }
    return rest(t, t->start, true);
}

enum html_token html_tokenizer_next(struct html_tokenizer *t)
{
    t->start = t->inner_start = t->inner_end = t->end;
    if (t->start == t->input.len)
        return HTML_TOKEN_NONE;
    switch (t->mode) {
    case HTML_MODE_DATA:
        return data(t);
    case HTML_MODE_RAW_TEXT:
        return raw_text(t);
    case HTML_MODE_PLAIN_TEXT:
        return rest(t, t->start, false);
    case HTML_MODE_CDATA:
        return cdata(t);
    case HTML_MODE_SCRIPT:
    case HTML_MODE_SCRIPT_ESCAPED:
    case HTML_MODE_SCRIPT_DOUBLE_ESCAPED:
        break;
    }
    return script(t);
}
