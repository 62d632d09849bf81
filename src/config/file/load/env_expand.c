#include "config/file/load/env_expand.h"

#include <string.h>

enum { NAME_MAX_BYTES = 256, DEPTH_MAX = 8 };

struct expansion {
    env_expand_lookup_fn lookup;
    void *user;
    struct buf *out;
    struct err *e;
    int depth;
    bool is_unused; /* the text is a word that does not apply, so only its syntax counts */
};

/* A variable reference at the start of a string. */
struct reference {
    char name[NAME_MAX_BYTES];
    char sign;      /* '-', '?', '+'; 0: none */
    bool has_colon; /* an empty variable counts as unset */
    struct str word;
    size_t len; /* of the whole reference, in bytes */
};

static bool is_name_char(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_';
}

/* Returns the index of the brace that closes the first one, or the length of text. */
static size_t find_close(struct str text)
{
    size_t open = 0;
    for (size_t i = 0; i < text.len; i++) {
        open += text.p[i] == '{' ? 1 : 0;
        if (text.p[i] == '}' && --open == 0)
            return i;
    }
    return text.len;
}

/* text starts with "${". */
static bool parse_reference(struct str text, struct reference *ret)
{
    const size_t close = find_close(text);
    if (close == text.len)
        return false;
    const struct str inner = str_slice(text, 2, close);
    size_t n = 0;
    while (n < inner.len && is_name_char(inner.p[n]))
        n++;
    if (n == 0 || n >= sizeof(ret->name))
        return false;
    *ret = (struct reference){.len = close + 1, .has_colon = n < inner.len && inner.p[n] == ':'};
    memcpy(ret->name, inner.p, n);
    if (n == inner.len)
        return true;
    const struct str rest = str_skip(inner, ret->has_colon ? n + 1 : n);
    if (rest.len == 0 || str_index(STR("-?+"), rest.p[0], 0) == 3)
        return false;
    ret->sign = rest.p[0];
    ret->word = str_skip(rest, 1);
    return true;
}

static enum err_code add(const struct expansion *x, struct str text)
{
    return x->is_unused || buf_add(x->out, text) ? ERR_OK
                                                 : err_set(x->e, ERR_TOO_LARGE, "is too long");
}

static enum err_code report_unset(const struct reference *ref, const char *value, struct err *e)
{
    const char *state = value == NULL ? "not set" : "empty";
    if (ref->word.len > 0) {
        return err_set(e, ERR_INVALID, "environment variable %s is %s: %.*s", ref->name, state,
                       STR_ARG(ref->word));
    }
    return err_set(e, ERR_INVALID,
                   "environment variable %s is %s; set it, or give a default: ${%s:-x}", ref->name,
                   state, ref->name);
}

static enum err_code expand(const struct expansion *x, struct str text);

/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX limits it */
static enum err_code resolve(const struct expansion *x, const struct reference *ref)
{
    const bool is_required = ref->sign == 0 || ref->sign == '?';
    const char *value = x->is_unused ? NULL : x->lookup(x->user, ref->name, is_required);
    const bool is_set = value != NULL && (*value != '\0' || !ref->has_colon);
    if (is_required)
        return is_set || x->is_unused ? add(x, str_of(value)) : report_unset(ref, value, x->e);
    if (x->depth == DEPTH_MAX)
        return err_set(x->e, ERR_INVALID, "variables may nest at most %d deep", DEPTH_MAX);
    struct expansion inner = *x;
    inner.depth++;
    inner.is_unused |= is_set == (ref->sign == '-');
    const enum err_code rc = expand(&inner, ref->word);
    return rc == ERR_OK && is_set && ref->sign == '-' ? add(x, str_of(value)) : rc;
}

/* The messages do not quote the text, which may be a password. */
/* NOLINTNEXTLINE(misc-no-recursion): DEPTH_MAX limits it */
static enum err_code expand(const struct expansion *x, struct str text)
{
    enum err_code rc = ERR_OK;
    while (text.len > 0 && rc == ERR_OK) {
        struct reference ref;
        size_t taken = str_index(text, '$', 1);
        if (str_starts(text, STR("$${")) || str_starts(text, STR("$$("))) {
            taken = 3;
            rc = add(x, str_slice(text, 1, taken));
        } else if (!str_starts(text, STR("${"))) {
            rc = add(x, str_slice(text, 0, taken));
        } else if (parse_reference(text, &ref)) {
            taken = ref.len;
            rc = resolve(x, &ref);
        } else {
            return err_set(x->e, ERR_INVALID,
                           "has a ${ that is no variable; write ${NAME}, ${NAME:-default} or "
                           "${NAME:?message}, or $${ for a literal ${");
        }
        text = str_skip(text, taken);
    }
    return rc;
}

enum err_code env_expand_text(struct str text, env_expand_lookup_fn lookup, void *user,
                              struct buf *out, struct err *e)
{
    return expand(&(struct expansion){.lookup = lookup, .user = user, .out = out, .e = e}, text);
}

bool env_expand_has_command(struct str text)
{
    for (size_t i = str_index(text, '$', 0); i < text.len; i = str_index(text, '$', i + 1)) {
        if (str_starts(str_skip(text, i), STR("$(")) && (i == 0 || text.p[i - 1] != '$'))
            return str_index(text, ')', i) < text.len;
    }
    return false;
}

bool env_expand_needs_escape(struct str text)
{
    return str_contains(text, STR("${")) || str_contains(text, STR("$("));
}

bool env_expand_escape(struct str text, struct buf *out)
{
    size_t from = 0;
    for (size_t i = 0; i + 1 < text.len; i++) {
        if (!env_expand_needs_escape(str_slice(text, i, i + 2)))
            continue;
        if (!buf_add(out, str_slice(text, from, i + 1)))
            return false;
        from = i; /* the "$" is written again */
    }
    return buf_add(out, str_skip(text, from));
}
