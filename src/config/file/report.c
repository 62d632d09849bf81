#include "config/file/report.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/origins.h"
#include "config/model/operations/hidden_values.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum { TEXT_MAX = 16384, WARNINGS_MAX = 200 };

/* Returns the line of path, or of its nearest ancestor. */
static int line_of(const struct report *r, const char *path)
{
    if (r->lines == NULL)
        return r->line;
    char *ancestor = mem_strdup(path);
    size_t len = strlen(ancestor);
    int line = value_lines_get(r->lines, ancestor);
    while (line == 0 && len > 0) {
        do {
            len--;
        } while (len > 0 && ancestor[len] != '.' && ancestor[len] != '[');
        ancestor[len] = '\0';
        line = value_lines_get(r->lines, ancestor);
    }
    free(ancestor);
    return line;
}

int report_line(const struct report *r, const char *path)
{
    char *origin = origins_translate(r->origins, str_of(path));
    const int line = line_of(r, origin != NULL ? origin : path);
    free(origin);
    return line;
}

char *report_join(const char *file, int line, const char *key)
{
    const char *gap = *key != '\0' ? ": " : "";
    return line > 0 ? mem_printf("%s:%d%s%s", file, line, gap, key)
                    : mem_printf("%s%s%s", file, gap, key);
}

json_t *report_json(enum model_problem_code code, const char *file, int line, const char *key,
                    const char *text)
{
    json_t *problem = json_pack("{s:s}", "code", model_problems_code_name(code));
    char *location = file != NULL ? report_join(file, line, key) : NULL;
    char *message = file != NULL ? mem_printf("%s: %s", location, text) : mem_strdup(text);
    json_put_str(problem, "message", str_of(message));
    if (file != NULL)
        json_put_str(problem, "file", str_of(file));
    if (line > 0)
        json_put_int(problem, "line", line);
    if (*key != '\0')
        json_put_str(problem, "key", str_of(key));
    free(message);
    free(location);
    return problem;
}

void report_list(const struct report *r, json_t *problems)
{
    for (size_t i = 0; i < r->problems.n; i++) {
        const struct model_problem *p = &r->problems.v[i];
        const struct report_parts *at = &r->parts[i];
        json_push(problems, report_json(p->code, at->is_located ? r->file : NULL, at->line,
                                        at->key_at > 0 ? p->path + at->key_at : "", p->text));
    }
}

static char *locate(const struct report *r, const char *path, struct report_parts *parts)
{
    char *origin = origins_translate(r->origins, str_of(path));
    const char *key = origin != NULL ? origin : path;
    parts->is_located = true;
    parts->line = line_of(r, key);
    if (strlen(key) > TEXT_MAX)
        key = "";
    char *location = report_join(r->file, parts->line, key);
    parts->key_at = *key != '\0' ? strlen(location) - strlen(key) : 0;
    free(origin);
    return location;
}

char *report_location(const struct report *r, const char *path)
{
    struct report_parts parts = {0};
    return locate(r, path, &parts);
}

/* One key of a site can be in many of its routes. */
static bool is_repeated(const struct report *r, const char *location, const char *text)
{
    for (size_t i = 0; i < r->problems.n; i++) {
        if (strcmp(r->problems.v[i].path, location) == 0 &&
            strcmp(r->problems.v[i].text, text) == 0)
            return true;
    }
    return false;
}

static void __attribute__((format(printf, 5, 0)))
add_va(struct report *r, enum model_problem_code code, enum model_cause cause, const char *path,
       const char *fmt, va_list args)
{
    struct buf text;
    buf_init(&text, TEXT_MAX);
    bool ok = buf_vaddf(&text, fmt, args);
    struct report_parts parts = {.own_len = text.len};
    char *location = locate(r, path, &parts);
    if (!is_repeated(r, location, buf_cstr(&text))) {
        if (r->problems.n < MODEL_PROBLEMS_MAX)
            r->parts[r->problems.n] = parts;
        model_problems_add_as(&r->problems, code, location, "%s",
                              ok ? buf_cstr(&text) : "is not valid");
        model_problems_set_cause(&r->problems, cause);
    }
    free(location);
    buf_finish(&text);
}

static void __attribute__((format(printf, 5, 6)))
add(struct report *r, enum model_problem_code code, enum model_cause cause, const char *path,
    const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_va(r, code, cause, path, fmt, args);
    va_end(args);
}

void report_problem(struct report *r, const char *path, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_va(r, MODEL_PROBLEM_INVALID_VALUE, MODEL_CAUSE_OTHER, path, fmt, args);
    va_end(args);
}

void report_value(struct report *r, const char *path, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    add_va(r, MODEL_PROBLEM_INVALID_VALUE, MODEL_CAUSE_VALUE, path, fmt, args);
    va_end(args);
}

void report_unknown_key(struct report *r, const char *path, const char *similar, const char *rest)
{
    if (similar != NULL) {
        add(r, REPORT_UNKNOWN_KEY, MODEL_CAUSE_TYPO, path, "unknown key; did you mean %s?%s",
            similar, rest);
    } else {
        add(r, REPORT_UNKNOWN_KEY, MODEL_CAUSE_OTHER, path, "unknown key%s", rest);
    }
}

void report_warning(struct report *r, const char *path, const char *fmt, ...)
{
    if (r->warnings.n >= WARNINGS_MAX)
        return;
    struct buf text;
    buf_init(&text, TEXT_MAX);
    char *location = report_location(r, path);
    va_list args;
    va_start(args, fmt);
    bool ok = buf_addf(&text, "%s: ", location) && buf_vaddf(&text, fmt, args);
    va_end(args);
    free(location);
    if (ok)
        vec_push(&r->warnings, ((struct config_warning){.text = buf_take(&text, NULL)}));
    buf_finish(&text);
}

/* If another route has reported p, returns what origins_heir() has appended to its text. */
static char *find_reported(const struct report *r, const struct model_problem *p)
{
    char *location = report_location(r, p->path);
    char *found = NULL;
    for (size_t i = 0; i < r->problems.n && found == NULL; i++) {
        const struct model_problem *known = &r->problems.v[i];
        const size_t len = r->parts[i].own_len;
        if (strcmp(known->path, location) == 0 && len == strlen(p->text) &&
            strncmp(known->text, p->text, len) == 0)
            found = known->text + len;
    }
    free(location);
    return found;
}

void report_resource(struct report *r, const struct model_problems *problems)
{
    for (size_t i = 0; i < problems->n; i++) {
        char heir[ORIGINS_HEIR_SIZE];
        const struct model_problem *p = &problems->v[i];
        char *suffix = find_reported(r, p);
        (void)origins_heir(r->origins, p->path, heir);
        const size_t next = r->problems.n;
        if (suffix == NULL)
            add(r, p->code, p->cause, p->path, "%s%s", p->text, heir);
        else if (heir[0] == '\0') /* the setting is wrong by itself */
            *suffix = '\0';
        if (r->problems.n > next)
            r->parts[next].own_len = strlen(p->text);
    }
}

/* The file's name did not come from a variable, though it may contain the value of one. */
static void mask(const struct report *r, const struct hidden_values *values, char *text)
{
    hidden_values_mask(values,
                       str_starts(str_of(text), str_of(r->file)) ? text + strlen(r->file) : text);
}

void report_hide_variables(struct report *r)
{
    struct hidden_values values;
    if (r->problems.n + r->warnings.n == 0)
        return;
    json_t *secrets = hidden_values_of(r->variables);
    hidden_values_init(&values, secrets);
    for (size_t i = 0; i < r->problems.n; i++) {
        mask(r, &values, r->problems.v[i].path);
        mask(r, &values, r->problems.v[i].text);
    }
    for (size_t i = 0; i < r->warnings.n; i++)
        mask(r, &values, r->warnings.v[i].text);
    hidden_values_finish(&values);
    json_decref(secrets);

    /* Asterisks in a key or a routine warning would give away a password such as "admin". */
    secrets = hidden_values_of(r->server_variables);
    hidden_values_init(&values, secrets);
    for (size_t i = 0; i < r->problems.n; i++)
        mask(r, &values, r->problems.v[i].text);
    hidden_values_finish(&values);
    json_decref(secrets);
}

enum err_code report_summary(const struct report *r, struct err *e)
{
    if (r->problems.n == 0)
        return ERR_OK;
    const struct model_problem *first = &r->problems.v[0];
    if (r->problems.n == 1)
        return err_set(e, ERR_INVALID, "%s: %s", first->path, first->text);
    return err_set(e, ERR_INVALID, "%s: %s (and %zu more)", first->path, first->text,
                   r->problems.n - 1);
}

void report_finish(struct report *r)
{
    model_problems_finish(&r->problems);
    config_warnings_finish(&r->warnings);
    json_decref(r->users_files);
    json_decref(r->translation);
    r->users_files = r->translation = NULL;
}
