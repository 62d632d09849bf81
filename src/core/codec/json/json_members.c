#include "core/codec/json/json_members.h"

#include "core/base/utf8.h"
#include "core/codec/json/json_index.h"
#include "core/codec/json/json_scan.h"

struct member {
    struct str name; /* without quotes, still escaped */
    struct str value;
};

/* The members that a call reads or changes. An empty value removes the member. */
struct wanted {
    struct member v[JSON_MEMBERS_NAMES_MAX];
    size_t n;
};

/* The names of the members so far. */
struct seen {
    uint64_t hashes[JSON_MEMBERS_MAX];
    size_t n;
};

struct cursor {
    struct str text;
    struct str checked; /* a valid value within text; empty: none */
    size_t at;
    size_t count;     /* members so far */
    bool is_closed;   /* the object has ended */
    bool is_complete; /* and so has the text */
};

/* --- tokens: each function consumes one, or returns false --- */

static char current(const struct cursor *c)
{
    return c->at < c->text.len ? c->text.p[c->at] : '\0';
}

static char skip_space(struct cursor *c)
{
    char next = current(c);
    for (; next == ' ' || next == '\n' || next == '\r' || next == '\t'; next = current(c))
        c->at++;
    return next;
}

static bool take(struct cursor *c, char expected)
{
    const bool matches = skip_space(c) == expected;
    c->at += matches ? 1 : 0;
    return matches;
}

static bool take_value(struct cursor *c)
{
    (void)skip_space(c);
    const size_t end = json_index_skip(c->text, c->at);
    if (end > 0)
        c->at = end;
    return end > 0;
}

/* Sets *ret to the text between the quotes. */
static bool take_string(struct cursor *c, struct str *ret)
{
    if (skip_space(c) != '"')
        return false;
    const size_t start = c->at + 1;
    if (!take_value(c))
        return false;
    *ret = str_slice(c->text, start, c->at - 1);
    return true;
}

/* Stops before the value. Returns false at the end of the object, and at an error. */
static bool next_name(struct cursor *c, struct str *ret)
{
    if (c->count == 0 && !take(c, '{'))
        return false;
    if (take(c, '}')) {
        (void)skip_space(c);
        c->is_closed = true;
        c->is_complete = c->at == c->text.len;
        return false;
    }
    return (c->count++ == 0 || take(c, ',')) && take_string(c, ret) && take(c, ':');
}

static bool take_value_text(struct cursor *c, struct str *ret)
{
    (void)skip_space(c);
    const size_t start = c->at;
    if (c->checked.len > 0 && c->text.p + start == c->checked.p &&
        c->checked.len <= c->text.len - start)
        c->at += c->checked.len;
    if (c->at == start && !take_value(c))
        return false;
    *ret = str_slice(c->text, start, c->at);
    return true;
}

static bool next_member(struct cursor *c, struct member *ret)
{
    return next_name(c, &ret->name) && take_value_text(c, &ret->value);
}

/* --- names --- */

/* Consumes a character of a name that is not empty. Parsers disagree about lone surrogates and NUL,
 * so those are invalid too. */
static uint32_t take_character(struct str *rest)
{
    const bool is_control = (unsigned char)rest->p[0] < ' ';
    const uint32_t c = json_index_take_character(rest);
    return is_control || c == 0 || (c >= 0xD800 && c <= 0xDFFF) ? UTF8_INVALID : c;
}

/* Two characters outside ASCII fold to letters of it: the long s and the Kelvin sign. */
static uint32_t fold(uint32_t c)
{
    if (c == 0x17F || c == 0x212A)
        return c == 0x17F ? 's' : 'k';
    return c >= 'A' && c <= 'Z' ? c | 0x20 : c;
}

enum likeness { DIFFERENT, OTHER_CASE, SAME };

static bool starts_with_letter(struct str name)
{
    return name.len > 0 && name.p[0] >= 'a' && name.p[0] <= 'z';
}

static enum likeness compare(struct str a, struct str b)
{
    if (starts_with_letter(a) && starts_with_letter(b) && a.p[0] != b.p[0])
        return DIFFERENT;
    enum likeness found = SAME;
    while (a.len > 0 && b.len > 0) {
        const uint32_t x = take_character(&a);
        const uint32_t y = take_character(&b);
        if (x == UTF8_INVALID || fold(x) != fold(y))
            return DIFFERENT;
        if (x != y)
            found = OTHER_CASE;
    }
    return a.len == b.len ? found : DIFFERENT;
}

/* Records the name of a member. A collision of the hashes only rejects the object. */
static enum json_members_result note_name(struct seen *seen, struct str name)
{
    uint64_t hash = UINT64_C(0xcbf29ce484222325);
    if (seen->n == JSON_MEMBERS_MAX)
        return JSON_MEMBERS_TOO_MANY;
    while (name.len > 0) {
        const uint32_t c = take_character(&name);
        if (c == UTF8_INVALID)
            return JSON_MEMBERS_INVALID;
        hash = (hash ^ c) * UINT64_C(0x100000001b3);
    }
    for (size_t i = 0; i < seen->n; i++)
        if (seen->hashes[i] == hash)
            return JSON_MEMBERS_REPEATED;
    seen->hashes[seen->n++] = hash;
    return JSON_MEMBERS_OK;
}

static bool add_wanted(struct wanted *w, struct member m)
{
    if (w->n == JSON_MEMBERS_NAMES_MAX)
        return false;
    w->v[w->n++] = m;
    return true;
}

static bool add_names(struct wanted *w, struct str names)
{
    if (!json_scan_enter(&names, '['))
        return true;
    while (json_scan_element(&names)) {
        const struct str token = json_scan_value(&names);
        if (token.len >= 2 &&
            !add_wanted(w, (struct member){str_slice(token, 1, token.len - 1), {0}}))
            return false;
    }
    return true;
}

/* Sets *ret to the index of the name in w, or to w->n. */
static enum json_members_result find(const struct wanted *w, struct str name, size_t *ret)
{
    enum json_members_result result = JSON_MEMBERS_OK;
    for (*ret = 0; *ret < w->n; (*ret)++) {
        const enum likeness likeness = compare(name, w->v[*ret].name);
        if (likeness == SAME)
            return JSON_MEMBERS_OK;
        if (likeness == OTHER_CASE)
            result = JSON_MEMBERS_CASE;
    }
    return result;
}

/* --- operations --- */

static bool add_member(struct buf *out, bool is_first, const struct member *m)
{
    return buf_add(out, is_first ? STR("\"") : STR(",\"")) && buf_add(out, m->name) &&
           buf_add(out, STR("\":")) && buf_add(out, m->value);
}

/* Consumes a value. Sets *ret if it is an object with one of the members. */
static enum json_members_result take_element(struct cursor *c, const struct wanted *having,
                                             bool *ret)
{
    struct seen seen __attribute__((uninitialized));
    struct member m;
    if (skip_space(c) != '{')
        return take_value(c) ? JSON_MEMBERS_OK : JSON_MEMBERS_INVALID;
    struct cursor inner = {.text = c->text, .at = c->at};
    seen.n = 0;
    while (next_member(&inner, &m)) {
        size_t index = 0;
        enum json_members_result result = note_name(&seen, m.name);
        if (result == JSON_MEMBERS_OK)
            result = find(having, m.name, &index);
        if (result != JSON_MEMBERS_OK)
            return result;
        *ret = *ret || index < having->n;
    }
    c->at = inner.at;
    return inner.is_closed ? JSON_MEMBERS_OK : JSON_MEMBERS_INVALID;
}

/* Consumes a value, and appends the list of its matching elements. Another value than a list is
 * its own only element. */
static enum json_members_result add_matches(struct cursor *c, const struct wanted *having,
                                            struct buf *out)
{
    const bool is_list = take(c, '[');
    size_t count = 0;
    bool fits = buf_add(out, STR("["));
    for (bool has_more = !is_list || skip_space(c) != ']'; has_more;
         has_more = is_list && take(c, ',')) {
        const size_t start = c->at;
        bool matches = false;
        const enum json_members_result result = take_element(c, having, &matches);
        if (result != JSON_MEMBERS_OK)
            return result;
        if (matches) {
            fits = fits && (count++ == 0 || buf_add(out, STR(","))) &&
                   buf_add(out, str_slice(c->text, start, c->at));
        }
    }
    if (is_list && !take(c, ']'))
        return JSON_MEMBERS_INVALID;
    return fits && buf_add(out, STR("]")) ? JSON_MEMBERS_OK : JSON_MEMBERS_FULL;
}

enum json_members_result json_members_pick_filtered(struct str object, struct str names,
                                                    struct json_members_filter filter,
                                                    struct buf *out)
{
    struct seen seen __attribute__((uninitialized));
    struct wanted w __attribute__((uninitialized));
    struct wanted having __attribute__((uninitialized));
    struct cursor c = {.text = object};
    struct str name;
    size_t picked = 0;
    seen.n = 0;
    w.n = 0;
    having.n = 0;
    if (!add_names(&w, filter.lists) || !add_names(&having, filter.having))
        return JSON_MEMBERS_TOO_MANY;
    const size_t list_count = w.n;
    if (!add_names(&w, names))
        return JSON_MEMBERS_TOO_MANY;
    bool fits = buf_add(out, STR("{"));
    while (next_name(&c, &name)) {
        struct member m = {.name = name, .value = STR("")};
        size_t index = 0;
        enum json_members_result result = note_name(&seen, name);
        if (result == JSON_MEMBERS_OK)
            result = find(&w, name, &index);
        if (result != JSON_MEMBERS_OK)
            return result;
        (void)skip_space(&c);
        const size_t start = c.at;
        if (index >= list_count && !take_value_text(&c, &m.value))
            return JSON_MEMBERS_INVALID;
        if (index < w.n)
            fits = fits && add_member(out, picked++ == 0, &m);
        result = index < list_count ? add_matches(&c, &having, out) : JSON_MEMBERS_OK;
        if (result != JSON_MEMBERS_OK)
            return result;
        if (filter.ret_largest != NULL && c.at - start > filter.ret_largest->len)
            *filter.ret_largest = str_slice(object, start, c.at);
    }
    if (!c.is_complete)
        return JSON_MEMBERS_INVALID;
    return fits && buf_add(out, STR("}")) ? JSON_MEMBERS_OK : JSON_MEMBERS_FULL;
}

enum json_members_result json_members_pick(struct str object, struct str names, struct buf *out)
{
    return json_members_pick_filtered(object, names, (struct json_members_filter){0}, out);
}

static enum json_members_result patch(struct str object, struct str checked, struct wanted *w,
                                      struct buf *out)
{
    struct seen seen __attribute__((uninitialized));
    struct cursor c = {.text = object, .checked = checked};
    struct member m;
    size_t written = 0;
    seen.n = 0;
    size_t copied = str_index(object, '{', 0) + 1; /* the end of the previous member */
    if (copied > object.len)
        return JSON_MEMBERS_INVALID;
    bool fits = buf_add(out, str_slice(object, 0, copied));
    for (; next_member(&c, &m); copied = c.at) {
        size_t index = 0;
        enum json_members_result result = note_name(&seen, m.name);
        if (result == JSON_MEMBERS_OK)
            result = find(w, m.name, &index);
        if (result != JSON_MEMBERS_OK)
            return result;
        const struct str value = index < w->n ? w->v[index].value : m.value;
        if (index < w->n)
            w->v[index].value.len = 0; /* it is not appended too */
        if (value.len == 0)
            continue;
        if (written++ == 0 && c.count > 1)
            copied = str_index(object, ',', copied) + 1;
        fits = fits && buf_add(out, str_slice(object, copied, c.at - m.value.len)) &&
               buf_add(out, value);
    }
    if (!c.is_complete)
        return JSON_MEMBERS_INVALID;
    for (size_t i = 0; i < w->n; i++)
        if (w->v[i].value.len > 0)
            fits = fits && add_member(out, written++ == 0, &w->v[i]);
    return fits && buf_add(out, str_skip(object, copied)) ? JSON_MEMBERS_OK : JSON_MEMBERS_FULL;
}

enum json_members_result json_members_patch(struct str object, struct str checked,
                                            struct str changes, struct str removed, struct buf *out)
{
    struct wanted w __attribute__((uninitialized));
    struct cursor c = {.text = changes};
    struct member m;
    w.n = 0;
    while (next_member(&c, &m))
        if (!add_wanted(&w, m))
            return JSON_MEMBERS_TOO_MANY;
    if (!c.is_complete)
        return JSON_MEMBERS_INVALID;
    return add_names(&w, removed) ? patch(object, checked, &w, out) : JSON_MEMBERS_TOO_MANY;
}

/* Returns false if no member at any depth has one of the names and an object. It visits only the
 * opening braces, of which an event has few, and returns true if in doubt. */
static bool may_have_object(struct str text, const struct wanted *w)
{
    for (size_t at = str_index(text, '{', 1); at < text.len; at = str_index(text, '{', at + 1)) {
        if (text.p[at - 1] == '[' || text.p[at - 1] == ',')
            continue;
        if (!str_ends(str_slice(text, 0, at), STR("\":")))
            return true;
        const size_t start = str_after_last(str_slice(text, 0, at - 2), '"');
        size_t index = 0;
        (void)find(w, str_slice(text, start, at - 2), &index);
        if (index < w->n || start < 2 || text.p[start - 2] == '\\')
            return true;
    }
    return false;
}

bool json_members_has_object(struct str object, struct str names)
{
    struct wanted w __attribute__((uninitialized));
    struct cursor c = {.text = object};
    struct member m;
    bool found = false;
    w.n = 0;
    if (!add_names(&w, names) || !may_have_object(object, &w))
        return false;
    while (next_member(&c, &m)) {
        size_t index = 0;
        if (!found && m.value.p[0] == '{')
            found = find(&w, m.name, &index) == JSON_MEMBERS_OK && index < w.n;
    }
    return found && c.is_complete;
}
