/* Myers' greedy algorithm ("An O(ND) Difference Algorithm and Its Variations") compares what lies
 * between the common beginning and the common end. If that takes too many edits or steps, the whole
 * middle counts as replaced. */
#include "core/codec/text/line_diff.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/buf.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"

enum { EDITS_MAX = 1000, COMPARED_MAX = 32 << 20, CONTEXT = 3, SHOWN_MAX = 240, LINE_SIZE = 320 };

/* Longer texts are compared only up to here, which bounds the memory. */
enum { LINES_MAX = 200 * 1000 };

struct line {
    struct str text; /* with its line feed */
    char mark;       /* ' ', '-' or '+' */
    bool is_shown;
};

struct lines {
    VEC_OF(struct line);
};

static struct lines split(struct str text)
{
    struct lines all = {0};
    while (text.len > 0) {
        const size_t feed = all.n + 1 < LINES_MAX ? str_index(text, '\n', 0) : text.len;
        const size_t end = feed < text.len ? feed + 1 : feed;
        const struct line line = {.text = str_slice(text, 0, end), .mark = ' '};
        vec_push(&all, line);
        text = str_skip(text, end);
    }
    return all;
}

/* --- comparison --- */

struct search {
    struct line *a;
    struct line *b;
    int n; /* lines of a */
    int m; /* lines of b */
    /* For each number of edits d and each diagonal k = x - y: the furthest x. */
    struct {
        VEC_OF(int);
    } furthest;
    size_t compared; /* bytes */
};

static int furthest_at(const struct search *s, int d, int k)
{
    return s->furthest.v[d * (d + 1) / 2 + (k + d) / 2];
}

static bool ends_with_insertion(const struct search *s, int d, int k)
{
    return k == -d || (k != d && furthest_at(s, d - 1, k - 1) < furthest_at(s, d - 1, k + 1));
}

static int advance(struct search *s, int d, int k)
{
    int x = 0;
    if (d > 0) {
        x = ends_with_insertion(s, d, k) ? furthest_at(s, d - 1, k + 1)
                                         : furthest_at(s, d - 1, k - 1) + 1;
    }
    for (; x < s->n && x - k < s->m && s->compared < COMPARED_MAX; x++) {
        s->compared += s->a[x].text.len == s->b[x - k].text.len ? s->a[x].text.len : 1;
        if (!str_eq(s->a[x].text, s->b[x - k].text))
            break;
    }
    return x;
}

static void mark_path(struct search *s, int d, int k)
{
    for (; d > 0; d--) {
        const bool is_insertion = ends_with_insertion(s, d, k);
        k += is_insertion ? 1 : -1;
        const int x = furthest_at(s, d - 1, k);
        if (is_insertion)
            s->b[x - k].mark = '+';
        else
            s->a[x].mark = '-';
    }
}

/* Returns false if the search gives up. */
static bool mark_shortest(struct search *s)
{
    for (int d = 0; d <= EDITS_MAX && s->compared < COMPARED_MAX; d++) {
        for (int k = -d; k <= d; k += 2) {
            const int x = advance(s, d, k);
            vec_push(&s->furthest, x);
            if (x == s->n && x - k == s->m) {
                mark_path(s, d, k);
                return true;
            }
        }
    }
    return false;
}

static void mark(struct lines *a, struct lines *b)
{
    size_t first = 0;
    size_t n = a->n;
    size_t m = b->n;
    while (first < n && first < m && str_eq(a->v[first].text, b->v[first].text))
        first++;
    while (first < n && first < m && str_eq(a->v[n - 1].text, b->v[m - 1].text)) {
        n--;
        m--;
    }
    if (first < n && first < m) {
        struct search s = {
            .a = a->v + first, .b = b->v + first, .n = (int)(n - first), .m = (int)(m - first)};
        const bool is_marked = mark_shortest(&s);
        vec_finish(&s.furthest);
        if (is_marked)
            return;
    }
    for (size_t i = first; i < n; i++)
        a->v[i].mark = '-';
    for (size_t i = first; i < m; i++)
        b->v[i].mark = '+';
}

static struct lines merge(const struct lines *a, const struct lines *b)
{
    struct lines all = {0};
    size_t i = 0;
    size_t k = 0;
    while (i < a->n || k < b->n) {
        const bool is_removed = i < a->n && (k == b->n || a->v[i].mark == '-');
        const struct line line = is_removed ? a->v[i] : b->v[k];
        i += line.mark != '+';
        k += !is_removed;
        vec_push(&all, line);
    }
    return all;
}

/* --- context --- */

static void show_neighbours(struct lines *all)
{
    for (size_t i = 0; i < all->n; i++) {
        for (size_t k = i > CONTEXT ? i - CONTEXT : 0;
             all->v[i].mark != ' ' && k < all->n && k <= i + CONTEXT; k++)
            all->v[k].is_shown = true;
    }
}

/* An element of a list is half a level below its key, which YAML indents equally. */
static size_t level_of(struct str text)
{
    size_t spaces = 0;
    while (spaces < text.len && text.p[spaces] == ' ')
        spaces++;
    return 2 * spaces + (str_starts(str_skip(text, spaces), STR("- ")) ? 1 : 0);
}

static void show_enclosing(struct lines *all)
{
    size_t below = 0; /* the next line with a lower level encloses a change */
    for (size_t i = all->n; i-- > 0;) {
        struct line *line = &all->v[i];
        const size_t level = level_of(line->text);
        line->is_shown = line->mark != ' ' || level < below;
        if (line->is_shown)
            below = level;
    }
}

/* --- output --- */

static void add_line(json_t *out, const struct line *line, bool shows_ending)
{
    struct buf text;
    const bool has_feed = str_ends(line->text, STR("\n"));
    const struct str bare = str_slice(line->text, 0, line->text.len - (has_feed ? 1 : 0));
    const struct str shown = utf8_cut(bare, SHOWN_MAX);
    buf_init(&text, LINE_SIZE);
    const bool fits = buf_add(&text, (struct str){&line->mark, 1}) && buf_add(&text, shown) &&
                      buf_add(&text, shown.len < bare.len ? STR("…") : STR("")) &&
                      buf_add(&text, shows_ending && !has_feed ? STR(" (no line feed)") : STR(""));
    assert(fits);
    json_push(out, json_text_string(buf_str(&text)));
    buf_finish(&text);
}

/* before and after count the lines that precede the hunk. */
static void add_hunk_header(json_t *out, const struct lines *all, size_t from, size_t before,
                            size_t after)
{
    size_t n = 0;
    size_t m = 0;
    for (size_t i = from; i < all->n && all->v[i].is_shown; i++) {
        n += all->v[i].mark != '+';
        m += all->v[i].mark != '-';
    }
    json_push(out,
              json_sprintf("@@ -%zu,%zu +%zu,%zu @@", before + (n > 0), n, after + (m > 0), m));
}

static json_t *write_lines(const struct lines *all, bool has_headers, bool shows_ending, size_t max)
{
    json_t *out = json_array();
    size_t before = 0;
    size_t after = 0;
    size_t more = 0;
    for (size_t i = 0; i < all->n; i++) {
        const struct line *line = &all->v[i];
        if (json_array_size(out) >= max) {
            more += line->mark != ' ';
        } else if (line->is_shown) {
            if (has_headers && (i == 0 || !all->v[i - 1].is_shown))
                add_hunk_header(out, all, i, before, after);
            add_line(out, line, shows_ending);
        }
        before += line->mark != '+';
        after += line->mark != '-';
    }
    if (more > 0)
        json_push(out, json_sprintf("… %zu more changed lines", more));
    return out;
}

json_t *line_diff_create(struct str before, struct str after, enum line_diff_style style,
                         size_t max_lines)
{
    struct lines a = split(before);
    struct lines b = split(after);
    mark(&a, &b);
    struct lines all = merge(&a, &b);
    if (style == LINE_DIFF_UNIFIED)
        show_neighbours(&all);
    else
        show_enclosing(&all);
    const bool endings_differ = before.len > 0 && after.len > 0 &&
                                str_ends(before, STR("\n")) != str_ends(after, STR("\n"));
    json_t *out = write_lines(&all, style == LINE_DIFF_UNIFIED, endings_differ, max_lines);
    vec_finish(&all);
    vec_finish(&a);
    vec_finish(&b);
    return out;
}
