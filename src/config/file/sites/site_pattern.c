/* Patterns that are no expressions are joined segment by segment, into the shape. If expressions
 * remain, the result is one too: the literal start of the shape, by which the router indexes it; an
 * assertion for each expression; and the rest of the shape. */
#include "config/file/sites/site_pattern.h"

#include <ctype.h>

#include "config/routing/path_pattern.h"
#include "config/routing/path_sets.h"
#include "core/base/buf.h"
#include "core/codec/url.h"

static struct path_pattern *compile(struct str text)
{
    struct path_pattern *p = NULL;
    struct err ignored;
    return path_pattern_create(text, &p, &ignored) == ERR_OK ? p : NULL;
}

/* --- the shape --- */

/* Consumes a slash and the segment after it. */
static struct str next_segment(struct str *rest)
{
    size_t end = rest->len > 0 ? 1 : 0;
    for (int depth = 0; end < rest->len && (depth > 0 || rest->p[end] != '/'); end++)
        depth += (rest->p[end] == '{') - (rest->p[end] == '}');
    const struct str segment = str_slice(*rest, 0, end);
    *rest = str_skip(*rest, end);
    return segment;
}

static bool is_wildcard(struct str rest)
{
    return str_eq(rest, STR("/**")) || str_eq(rest, STR("/*"));
}

/* The higher, the fewer segments it matches. */
static int narrowness(struct str segment)
{
    if (strcspn(segment.p, "{*:") >= segment.len)
        return 2;
    const bool is_name = str_starts(segment, STR("/{")) && !str_contains(segment, STR(":")) &&
                         str_index(segment, '}', 0) + 1 == segment.len;
    return is_name || str_starts(segment, STR("/:")) || str_eq(segment, STR("/*")) ? 0 : 1;
}

static struct path_pattern *guess_shape(struct str a, struct str b)
{
    struct buf text;
    bool fits = true;
    buf_init(&text, PATH_PATTERN_TEXT_MAX);
    while (fits && a.len > 0 && b.len > 0 && !is_wildcard(a) && !is_wildcard(b)) {
        const struct str x = next_segment(&a);
        const struct str y = next_segment(&b);
        fits = buf_add(&text, narrowness(y) > narrowness(x) ? y : x);
    }
    const bool takes_b = is_wildcard(a) && !(is_wildcard(b) && a.len < b.len);
    struct path_pattern *p =
        fits && buf_add(&text, takes_b ? b : a) ? compile(buf_str(&text)) : NULL;
    buf_finish(&text);
    return p;
}

/* Returns a new reference to a pattern for exactly the paths of both, or NULL. */
static struct path_pattern *join_shapes(struct path_pattern *a, struct path_pattern *b)
{
    if (path_sets_contains(b, a))
        return path_pattern_ref(a);
    if (path_sets_contains(a, b))
        return path_pattern_ref(b);
    struct path_pattern *p = guess_shape(path_pattern_text(a), path_pattern_text(b));
    if (p != NULL && path_sets_contains(a, p) && path_sets_contains(b, p) &&
        path_sets_is_empty(&(struct path_sets_query){.v = {a, b, p}, .n = 3, .matching = 2}))
        return p;
    path_pattern_unref(p);
    return NULL;
}

/* Adds the terms that it could not join to others. */
static struct path_pattern *shape_of(const struct site_tree_list *terms,
                                     struct site_tree_list *others)
{
    struct path_pattern *shape = NULL;
    for (size_t i = 0; i < terms->n; i++) {
        struct path_pattern *term = terms->v[i]->pattern;
        struct path_pattern *joined = path_pattern_is_regex(term) ? NULL
                                      : shape == NULL             ? path_pattern_ref(term)
                                                                  : join_shapes(shape, term);
        if (joined == NULL) {
            vec_push(others, terms->v[i]);
            continue;
        }
        path_pattern_unref(shape);
        shape = joined;
    }
    return shape != NULL ? shape : compile(STR(PATH_PATTERN_ALL));
}

/* --- the expression --- */

bool site_pattern_quote(struct buf *b, struct str text)
{
    bool fits = true;
    for (size_t i = 0; fits && i < text.len; i++) {
        const unsigned char c = (unsigned char)text.p[i];
        fits = c <= ' ' || c > '~' ? url_encode(b, str_slice(text, i, i + 1))
                                   : buf_addf(b, isalnum(c) || c == '/' ? "%c" : "\\%c", c);
    }
    return fits;
}

/* Modules read a parameter by its name. */
static bool open_group(struct buf *b, struct str name)
{
    bool is_valid =
        name.len > 0 && !isdigit((unsigned char)name.p[0]) && !str_contains(buf_str(b), name);
    for (size_t i = 0; i < name.len; i++)
        is_valid &= isalnum((unsigned char)name.p[i]) || name.p[i] == '_';
    return is_valid ? buf_addf(b, "(?<%.*s>", STR_ARG(name)) : buf_add(b, STR("("));
}

/* before is the literal that precedes the wildcard. */
static bool add_rest(struct buf *b, struct str before)
{
    const size_t slash = str_after_last(before, '/');
    if (slash == 0 || slash == before.len)
        return buf_add(b, STR("()(.*)"));
    return buf_add(b, STR("(?:(?=/|$)|(?<=(")) &&
           site_pattern_quote(b, str_skip(before, slash - 1)) && buf_add(b, STR(")))(.*)"));
}

static bool add_part(struct buf *b, const struct path_pattern_part *part, bool captures)
{
    if (part->kind == PATH_PATTERN_LITERAL)
        return site_pattern_quote(b, part->text);
    if (part->kind == PATH_PATTERN_SUBTREE)
        return buf_add(b, captures ? STR("((?:/(.*))?)") : STR("(?:/.*)?"));
    if (part->kind == PATH_PATTERN_REST)
        return captures ? add_rest(b, part[-1].text) : buf_add(b, STR(".*"));
    if (!(captures ? open_group(b, part->name) : buf_add(b, STR("(?:"))))
        return false;
    /* An expression matches within one segment, and its own groups must not count. */
    return part->kind == PATH_PATTERN_PARAM
               ? buf_add(b, STR("[^/]+?)"))
               : buf_addf(b, "(?=[^/])(?n:%.*s))", STR_ARG(part->text));
}

static bool add_parts(struct buf *b, const struct path_pattern *p, size_t first, bool has_groups,
                      bool captures)
{
    size_t n = 0;
    const struct path_pattern_part *parts = path_pattern_parts(p, &n);
    bool fits = true;
    for (size_t i = first; fits && i < n; i++)
        fits = add_part(b, &parts[i], parts[i].kind <= PATH_PATTERN_PARAM ? has_groups : captures);
    return fits;
}

static size_t count_groups(const struct path_pattern *p)
{
    size_t n = 0;
    size_t count = 0;
    const struct path_pattern_part *parts = path_pattern_parts(p, &n);
    for (size_t i = 0; i < n; i++)
        count =
            parts[i].kind == PATH_PATTERN_GROUP && parts[i].group > count ? parts[i].group : count;
    return count;
}

size_t site_pattern_groups_before(const struct site_tree_list *terms,
                                  const struct path_pattern *term)
{
    size_t count = 0;
    for (size_t i = 0; i < terms->n; i++) {
        const struct path_pattern *p = terms->v[i]->pattern;
        if (term != NULL && str_eq(path_pattern_canonical(p), path_pattern_canonical(term)))
            break;
        count += count_groups(p);
    }
    return count;
}

static bool has_back_reference(const char *text)
{
    for (const char *at = strchr(text, '\\'); at != NULL && at[1] != '\0';
         at = strchr(at + 2, '\\')) {
        if (at[1] == 'g' || (at[1] >= '1' && at[1] <= '9'))
            return true;
    }
    return false;
}

static bool add_assertions(struct buf *b, const struct site_tree_list *others)
{
    bool fits = true;
    for (size_t i = 0; fits && i < others->n; i++) {
        const struct site_tree_path *term = others->v[i];
        const bool is_renumbered = site_pattern_groups_before(others, term->pattern) > 0;
        fits =
            !(is_renumbered && has_back_reference(term->text)) && buf_add(b, STR("(?=(?:")) &&
            (path_pattern_is_regex(term->pattern) ? buf_add(b, str_of(term->text + 1))
                                                  : add_parts(b, term->pattern, 0, false, false)) &&
            buf_add(b, STR(")$)"));
    }
    return fits;
}

static struct path_pattern *expression_of(const struct site_pattern_query *q,
                                          const struct path_pattern *shape,
                                          const struct site_tree_list *others)
{
    const struct str start = path_sets_prefix(shape);
    struct buf b;
    buf_init(&b, PATH_PATTERN_TEXT_MAX);
    bool fits = buf_add(&b, STR("~")) && site_pattern_quote(&b, start);
    if (others->n > 0) {
        fits = fits && buf_add(&b, STR("(?<=")) && add_assertions(&b, others) &&
               buf_addf(&b, ".{%zu})", start.len);
    }
    fits = fits && add_parts(&b, shape, start.len > 0 ? 1 : 0, true, q->captures);
    while (fits && b.len <= q->longer_than)
        fits = buf_add(&b, STR("(?:)"));
    struct path_pattern *p = fits ? compile(buf_str(&b)) : NULL;
    buf_finish(&b);
    return p;
}

bool site_pattern_join(const struct site_pattern_query *q, struct site_pattern *ret)
{
    struct site_tree_list others = {0};
    struct site_pattern p = {.shape = shape_of(q->terms, &others),
                             .first_group = site_pattern_groups_before(q->terms, NULL) + 1};
    if (others.n == 0 && !q->needs_regex)
        p.pattern = path_pattern_ref(p.shape);
    else if (q->terms->n == 1 && others.n == 1 && !q->captures &&
             strlen(others.v[0]->text) >= q->longer_than)
        p.pattern = path_pattern_ref(others.v[0]->pattern);
    else
        p.pattern = expression_of(q, p.shape, &others);
    vec_finish(&others);
    if (p.pattern == NULL) {
        site_pattern_finish(&p);
        return false;
    }
    *ret = p;
    return true;
}

void site_pattern_finish(struct site_pattern *p)
{
    path_pattern_unref(p->pattern);
    path_pattern_unref(p->shape);
}
