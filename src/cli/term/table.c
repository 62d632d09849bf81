#include "cli/term/table.h"

#include <assert.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/mem.h"
#include "base/utf8.h"
#include "base/vec.h"
#include "cli/term/diag.h"
#include "cli/term/term_escape.h"
#include "cli/term/terminal.h"

/* A cell shows at most SHOWN_MAX bytes, each of which may become an escape sequence. */
enum { GAP = 2, SHOWN_MAX = 4096, CELL_MAX = 10 * SHOWN_MAX };

/* A column shrinks to READABLE before any is dropped. Only next to long names does text shrink
 * further, to NARROWEST. */
enum { READABLE = 24, NARROWEST = 8 };

static bool is_wide;

struct cell {
    char *text;
    size_t len;
    size_t width;
};

struct table {
    size_t columns;
    enum table_role *roles; /* by column */
    bool is_quiet;
    struct {
        VEC_OF(struct cell);
    } cells;
};

struct table *table_create(size_t columns)
{
    struct table *t = mem_alloc(sizeof(*t));
    t->columns = columns;
    t->roles = mem_calloc(columns + 1, sizeof(*t->roles));
    for (size_t i = 0; i < columns; i++)
        t->roles[i] = i == 0 ? TABLE_NAME : TABLE_NORMAL;
    return t;
}

void table_destroy(struct table *t)
{
    if (t == NULL)
        return;
    for (size_t i = 0; i < t->cells.n; i++)
        free(t->cells.v[i].text);
    vec_finish(&t->cells);
    free(t->roles);
    free(t);
}

void table_set_role(struct table *t, size_t column, enum table_role role)
{
    assert(column < t->columns);
    t->roles[column] = role;
}

void table_set_quiet(struct table *t)
{
    t->is_quiet = true;
}

void table_set_wide(void)
{
    is_wide = true;
}

void table_add(struct table *t, struct str text)
{
    struct buf shown;
    struct cell c = {0};
    const struct str line = str_slice(text, 0, str_index(text, '\n', 0));
    buf_init(&shown, CELL_MAX);
    const bool ok = term_escape_add(&shown, utf8_cut(line, SHOWN_MAX)) &&
                    (line.len + 1 >= text.len || buf_add(&shown, STR("…")));
    assert(ok);
    c.text = buf_take(&shown, &c.len);
    c.width = term_escape_width((struct str){c.text, c.len});
    vec_push(&t->cells, c);
}

/* --- layout --- */

struct column {
    enum table_role role;
    size_t width;
    bool is_dropped;
    struct str rest; /* of the current row's cell, still to be printed */
};

struct layout {
    struct column *v;
    size_t n;
};

/* Returns the width of a row in which no column but a name is wider than cap. */
static size_t row_width(const struct layout *l, size_t cap)
{
    size_t sum = 0;
    for (size_t i = 0; i < l->n; i++) {
        const struct column *c = &l->v[i];
        if (!c->is_dropped)
            sum += GAP + (c->role == TABLE_NAME || c->width < cap ? c->width : cap);
    }
    return sum > 0 ? sum - GAP : 0;
}

/* Returns the number of dropped columns. */
static size_t drop_columns(struct layout *l, size_t width)
{
    size_t dropped = 0;
    for (enum table_role role = TABLE_MINOR; role <= TABLE_MAJOR; role++) {
        for (size_t i = l->n; i-- > 0 && row_width(l, READABLE) > width;) {
            if (l->v[i].role == role) {
                l->v[i].is_dropped = true;
                dropped++;
            }
        }
    }
    return dropped;
}

/* Shrinks the widest columns until the row fits. */
static void shrink_columns(struct layout *l, size_t width)
{
    while (row_width(l, SIZE_MAX) > width) {
        struct column *widest = NULL;
        for (size_t i = 0; i < l->n; i++) {
            struct column *c = &l->v[i];
            if (!c->is_dropped && c->role != TABLE_NAME &&
                c->width > (widest != NULL ? widest->width : NARROWEST))
                widest = c;
        }
        if (widest == NULL)
            return;
        widest->width--;
    }
}

/* --- output --- */

/* Returns what fits of a text that is too long. It ends at a separator if there is one. */
static struct str first_line(struct str text, size_t width)
{
    const struct str fitting = term_escape_cut(text, width);
    for (size_t end = fitting.len; end > fitting.len / 3; end--) {
        if (text.p[end] == ' ' || text.p[end] == '/' || text.p[end - 1] == ',')
            return str_slice(text, 0, end);
    }
    return fitting;
}

/* Prints one line of a cell, and returns its width. */
static size_t print_part(struct column *c)
{
    struct str shown = c->rest;
    const bool is_long = term_escape_width(shown) > c->width;
    const bool is_cut = is_long && c->role != TABLE_TEXT;
    if (is_long)
        shown = is_cut ? term_escape_cut(shown, c->width - 1) : first_line(shown, c->width);
    c->rest = is_cut ? STR("") : str_trim(str_skip(c->rest, shown.len));
    (void)fwrite(shown.p, 1, shown.len, stdout);
    (void)fputs(is_cut ? "…" : "", stdout);
    return term_escape_width(shown) + (is_cut ? 1 : 0);
}

/* Prints one line of the current row. Returns true if the row continues. */
static bool print_line(struct layout *l)
{
    size_t padding = 0;
    bool continues = false;
    for (size_t i = 0; i < l->n; i++) {
        struct column *c = &l->v[i];
        if (c->is_dropped)
            continue;
        if (c->rest.len == 0) {
            padding += c->width + GAP;
            continue;
        }
        (void)printf("%*s", (int)padding, "");
        padding = c->width - print_part(c) + GAP;
        continues = continues || c->rest.len > 0;
    }
    return continues;
}

static void print_row(struct layout *l, const struct cell *cells, bool is_heading)
{
    for (size_t i = 0; i < l->n; i++)
        l->v[i].rest = (struct str){cells[i].text, cells[i].len};
    for (bool continues = true; continues;) {
        (void)fputs(is_heading ? terminal_style(STDOUT_FILENO, TERMINAL_BOLD) : "", stdout);
        continues = print_line(l);
        (void)fputs(is_heading ? terminal_style(STDOUT_FILENO, TERMINAL_PLAIN) : "", stdout);
        (void)fputc('\n', stdout);
    }
}

void table_print(const struct table *t, size_t width)
{
    if (t->columns == 0)
        return;
    struct layout l = {.v = mem_calloc(t->columns, sizeof(*l.v)), .n = t->columns};
    for (size_t i = 0; i < l.n; i++)
        l.v[i].role = t->roles[i];
    for (size_t i = 0; i < t->cells.n; i++) {
        size_t *w = &l.v[i % l.n].width;
        *w = t->cells.v[i].width > *w ? t->cells.v[i].width : *w;
    }
    width = is_wide ? SIZE_MAX : width;
    const size_t dropped = drop_columns(&l, width);
    shrink_columns(&l, width);
    for (size_t i = 0; i + l.n <= t->cells.n; i += l.n)
        print_row(&l, &t->cells.v[i], i == 0);
    free(l.v);
    if (dropped > 0 && !t->is_quiet) {
        (void)fflush(stdout);
        diag_note("%zu more column%s: use -o wide", dropped, dropped > 1 ? "s" : "");
    }
}
