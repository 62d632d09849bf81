#include "programs/cli/apply/plan_text.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/model/operations/aliases.h"
#include "config/model/operations/field_lines.h"
#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/term/field_text.h"
#include "programs/cli/term/term_escape.h"

enum { LINE_MAX_BYTES = 64 * 1024, SHOWN_MAX = 200, DETAIL = 4 };

/* Lines of one field's diff. The history shows many changes at once. */
enum { PLAN_LINES_MAX = 2000, HISTORY_LINES_MAX = 20 };

/* The actions of a plan. It has no count for "keep". */
static const struct {
    const char *action;
    char mark;
    enum terminal_style style;
} ACTIONS[] = {
    {"create", '+', TERMINAL_GREEN}, {"update", '~', TERMINAL_BOLD}, {"join", '=', TERMINAL_DIM},
    {"keep", '!', TERMINAL_BOLD},    {"delete", '-', TERMINAL_RED},
};

void plan_text_print_line(enum terminal_style style, int indent, const struct buf *line)
{
    struct buf shown;
    const bool styled = style != TERMINAL_PLAIN;
    buf_init(&shown, (size_t)10 * LINE_MAX_BYTES);
    if (term_escape_add(&shown, buf_str(line)))
        (void)printf("%*s%s%s%s\n", indent, "", styled ? terminal_style(STDOUT_FILENO, style) : "",
                     buf_cstr(&shown), styled ? terminal_style(STDOUT_FILENO, TERMINAL_PLAIN) : "");
    buf_finish(&shown);
}

/* Appends an age, such as " 5 min ago". */
static bool add_age(struct buf *line, const char *time)
{
    static const struct {
        int64_t s;
        const char *name;
    } units[] = {{86400, "days"}, {3600, "h"}, {60, "min"}, {1, "s"}};
    int64_t ms = 0;
    if (!now_parse_rfc3339(str_of(time), 0, &ms))
        return true;
    const int64_t age = (now_wall_ms() - ms) / MS_PER_S;
    size_t i = 0;
    while (i + 1 < ARRAY_LEN(units) && age < 2 * units[i].s)
        i++;
    return buf_addf(line, " %lld %s ago", (long long)(age > 0 ? age / units[i].s : 0),
                    units[i].name);
}

static bool add_value(struct buf *line, const struct fields_field *f, const json_t *value)
{
    struct buf text;
    bool ok = true;
    buf_init(&text, (size_t)1 << 30);
    if (value == NULL)
        ok = buf_add(line, STR("(default)"));
    else if (f != NULL ? field_text_value(&text, f, value) : json_text_write(&text, value))
        ok = buf_addf(line, "%.*s%s", (int)term_escape_cut(buf_str(&text), SHOWN_MAX).len,
                      buf_cstr(&text), text.len > SHOWN_MAX ? "…" : "");
    buf_finish(&text);
    return ok;
}

static void print_text(enum terminal_style style, int indent, struct str text, const char *end)
{
    struct buf line;
    buf_init(&line, LINE_MAX_BYTES);
    if (buf_add(&line, text) && buf_add(&line, str_of(end)))
        plan_text_print_line(style, indent, &line);
    buf_finish(&line);
}

/* Expands tabs, which would be shown as escapes. */
static void print_diff_line(struct str text, int indent)
{
    struct buf line;
    bool ok = true;
    enum terminal_style style = TERMINAL_DIM;
    if (str_starts(text, STR("-")) || str_starts(text, STR("+")))
        style = text.p[0] == '-' ? TERMINAL_RED : TERMINAL_GREEN;
    buf_init(&line, LINE_MAX_BYTES);
    for (size_t i = 0; ok && i < text.len; i++)
        ok = buf_add(&line, text.p[i] == '\t' ? STR("    ") : str_slice(text, i, i + 1));
    plan_text_print_line(style, indent, &line);
    buf_finish(&line);
}

/* f is NULL for a field that only the server knows. */
static const char *name_of(const struct fields_field *f, const json_t *field)
{
    return f != NULL ? aliases_show_field(f) : json_get_text(field, "path");
}

/* Prints a source, a multi-line text or a nested value as a line diff. Returns false for other
 * fields. The server sends the lines of values that are too large to send. */
static bool print_field_lines(const struct fields_field *f, const json_t *field, int indent,
                              size_t max)
{
    json_t *lines = json_incref(json_object_get(field, "lines"));
    if (lines == NULL && f != NULL)
        lines = field_lines_diff(f, json_object_get(field, "before"),
                                 json_object_get(field, "after"), max);
    const size_t n = json_array_size(lines);
    if (n > 0)
        print_text(TERMINAL_PLAIN, indent, str_of(name_of(f, field)), ":");
    for (size_t i = 0; i < n; i++) {
        const bool is_cut = i > max && i + 1 < n;
        print_diff_line(is_cut ? STR("…") : json_text_str(json_array_get(lines, i)), indent + 2);
        if (is_cut)
            break;
    }
    json_decref(lines);
    return n > 0;
}

/* Prints "methods: GET -> GET, POST". Secrets show only "changed". */
static void print_field(const struct fields_field *f, const json_t *field, int indent,
                        size_t max_lines)
{
    struct buf line;
    if (print_field_lines(f, field, indent, max_lines))
        return;
    const bool is_hidden =
        json_get_bool(field, "omitted") ||
        (f != NULL && (f->type == FIELDS_SOURCE || f->output == FIELDS_REDACTED));
    buf_init(&line, LINE_MAX_BYTES);
    bool ok = buf_addf(&line, "%s: ", name_of(f, field));
    if (is_hidden)
        ok = ok && buf_add(&line, STR("changed"));
    else
        ok = ok && add_value(&line, f, json_object_get(field, "before")) &&
             buf_add(&line, STR(" -> ")) && add_value(&line, f, json_object_get(field, "after"));
    if (ok)
        plan_text_print_line(TERMINAL_PLAIN, indent, &line);
    buf_finish(&line);
}

/* Warns if the resource belongs to another set, or was last changed outside this one. */
static void print_ownership_warning(const json_t *change, const char *set, int indent)
{
    struct buf line;
    const json_t *last = json_object_get(change, "last");
    const char *author = json_get_text(last, "author");
    const char *from = json_get_text(change, "from");
    buf_init(&line, LINE_MAX_BYTES);
    bool ok = true;
    if (*from != '\0')
        ok = buf_addf(&line, "! adopted from set %s", from);
    else if (last != NULL && *set != '\0' && strcmp(json_get_text(last, "set"), set) != 0) {
        ok = buf_addf(&line, "! changed%s%s", *author != '\0' ? " by " : "", author) &&
             add_age(&line, json_get_text(last, "time")) &&
             buf_add(&line, STR(", outside this set"));
    }
    if (ok && line.len > 0)
        plan_text_print_line(TERMINAL_RED, indent, &line);
    buf_finish(&line);
}

static void print_change(const json_t *change, const char *set, int indent, size_t max_lines)
{
    struct buf line;
    size_t i = 0;
    enum model_kind kind = MODEL_ALL_COUNT;
    const char *ns = json_get_text(change, "namespace");
    const char *collection = json_get_text(change, "collection");
    const bool is_known = model_kind_parse_all(str_of(json_get_text(change, "resource")), &kind);
    while (i + 1 < ARRAY_LEN(ACTIONS) &&
           strcmp(json_get_text(change, "action"), ACTIONS[i].action) != 0)
        i++;
    buf_init(&line, LINE_MAX_BYTES);
    const bool shows_ns = *ns != '\0' && kind != MODEL_NAMESPACE;
    if (buf_addf(&line, "%c %s %s%s%s%s%s", ACTIONS[i].mark, json_get_text(change, "resource"),
                 shows_ns ? ns : "", shows_ns ? "/" : "", collection,
                 *collection != '\0' ? "/" : "", json_get_text(change, "name")))
        plan_text_print_line(ACTIONS[i].style, indent, &line);
    buf_finish(&line);
    json_each (field, json_object_get(change, "fields"))
        print_field(is_known
                        ? fields_find(kind, str_of(json_get_text(field, "path")), MODEL_FROM_STORE)
                        : NULL,
                    field, indent + DETAIL, max_lines);
    print_ownership_warning(change, set, indent + DETAIL);
}

void plan_text_print_change(const json_t *change, int indent)
{
    print_change(change, "", indent, HISTORY_LINES_MAX);
}

int64_t plan_text_count(const json_t *plan)
{
    int64_t n = 0;
    for (size_t i = 0; i < ARRAY_LEN(ACTIONS); i++)
        n += json_get_int(plan, ACTIONS[i].action);
    return n;
}

void plan_text_print(const json_t *plan)
{
    json_each (change, json_object_get(plan, "changes"))
        print_change(change, json_get_text(plan, "set"), 0, PLAN_LINES_MAX);
    if (json_object_get(plan, "kept") != NULL)
        (void)puts("Only on the server, and kept. With --exact:");
    json_each (change, json_object_get(plan, "kept"))
        print_change(change, json_get_text(plan, "set"), 0, PLAN_LINES_MAX);
    if (json_get_int(plan, "moreKept") > 0)
        (void)printf("! %lld more\n", (long long)json_get_int(plan, "moreKept"));
    (void)printf("%lld to create, %lld to change, %lld to delete, %lld unchanged",
                 (long long)json_get_int(plan, "create"), (long long)json_get_int(plan, "update"),
                 (long long)json_get_int(plan, "delete"),
                 (long long)json_get_int(plan, "unchanged"));
    if (json_get_int(plan, "join") > 0)
        (void)printf(", %lld to join the set", (long long)json_get_int(plan, "join"));
    (void)putchar('\n');
}
