#include "config/routing/path_cover.h"

#include <string.h>

#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/base/buf.h"

#define BELOW "(?:/.*)?"

static bool add_quoted(struct buf *out, struct str text)
{
    bool fits = true;
    for (size_t i = 0; fits && i < text.len; i++) {
        fits = (strchr(".+*?()[]{}|^$\\", text.p[i]) == NULL || buf_add(out, STR("\\"))) &&
               buf_add(out, str_slice(text, i, i + 1));
    }
    return fits;
}

/* Returns the index of the "*" of a last segment such as "*.sql", or 0. */
static size_t find_file_name(const struct path_pattern_part *parts, size_t n)
{
    if (n < 3 || parts[n - 2].kind != PATH_PATTERN_PARAM || parts[n - 2].name.len > 0 ||
        !str_ends(parts[n - 3].text, STR("/")) || str_contains(parts[n - 1].text, STR("/")))
        return 0;
    return n - 2;
}

static bool write_in_subfolders(const struct path_pattern_part *parts, size_t n, size_t name,
                                struct buf *out)
{
    bool fits = buf_add(out, STR("~"));
    for (size_t i = 0; fits && i < n; i++) {
        if (parts[i].kind == PATH_PATTERN_LITERAL)
            fits = add_quoted(out, parts[i].text);
        else if (parts[i].kind == PATH_PATTERN_REGEX)
            fits = buf_addf(out, "(?:%.*s)", STR_ARG(parts[i].text));
        else
            fits = buf_add(out, i == name ? STR(".*") : STR("[^/]+"));
    }
    return fits && buf_add(out, STR(BELOW));
}

/* A group around an expression would hide its literal start from the router. */
static bool write_expression(struct str source, struct buf *out)
{
    if (str_contains(source, STR("|")))
        return buf_addf(out, "~(?:%.*s)" BELOW, STR_ARG(source));
    if (str_ends(source, STR("$")) && !str_ends(source, STR("\\$")))
        source.len--;
    return buf_addf(out, "~%.*s" BELOW, STR_ARG(source));
}

static bool write_cover(const struct path_pattern *p, struct buf *out)
{
    const struct str text = path_pattern_text(p);
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(p, &n);
    if (path_pattern_is_regex(p))
        return !str_ends(text, STR(BELOW)) && write_expression(str_skip(text, 1), out);
    if (find_file_name(parts, n) > 0)
        return write_in_subfolders(parts, n, find_file_name(parts, n), out);
    if (str_eq(text, STR("/")))
        return buf_add(out, STR(PATH_PATTERN_ALL));
    return buf_add(out, text) && buf_add(out, str_ends(text, STR("/")) ? STR("*") : STR("/**"));
}

struct path_pattern *path_cover_create(struct path_pattern *p)
{
    struct path_pattern *cover = NULL;
    struct err ignored;
    struct buf text;
    buf_init(&text, PATH_PATTERN_TEXT_MAX);
    if (path_pattern_is_prefix(p) || !write_cover(p, &text) ||
        path_pattern_create(buf_str(&text), &cover, &ignored) != ERR_OK)
        cover = path_pattern_ref(p);
    buf_finish(&text);
    return cover;
}

bool path_cover_contains(struct path_pattern *outer, struct path_pattern *inner)
{
    const struct str start = path_sets_prefix(outer);
    const struct str other = path_sets_prefix(inner);
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(outer, &n);
    if (n == 2 && path_pattern_is_prefix(outer) &&
        (str_eq(start, STR("/")) ||
         (str_starts(other, start) && (parts[1].kind == PATH_PATTERN_REST ||
                                       str_starts(str_skip(other, start.len), STR("/"))))))
        return true;
    return (str_starts(other, start) || str_starts(start, other)) &&
           path_sets_contains(outer, inner);
}

bool path_cover_is_wider(struct path_pattern *other, struct path_pattern *guarded)
{
    if (str_eq(path_pattern_canonical(other), path_pattern_canonical(guarded)) ||
        !path_cover_contains(other, guarded))
        return false;
    struct path_pattern *cover = path_cover_create(guarded);
    const bool is_wider = !path_cover_contains(cover, other);
    path_pattern_unref(cover);
    return is_wider;
}
