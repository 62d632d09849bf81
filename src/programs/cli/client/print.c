#include "programs/cli/client/print.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/modules/module_file.h"
#include "config/model/operations/aliases.h"
#include "core/base/mem.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/codec/yaml/yaml_write.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/field_text.h"
#include "programs/cli/term/json_pretty.h"
#include "programs/cli/term/table.h"
#include "programs/cli/term/term_escape.h"
#include "programs/cli/term/terminal.h"

#define TEXT_MAX ((size_t)4 << 30)

enum { CELL_MAX = 4096 };

static enum global_options_format resolve_format(enum global_options_format format)
{
    if (format != GLOBAL_OPTIONS_AUTO)
        return format;
    return terminal_is_stdout() ? GLOBAL_OPTIONS_TABLE : GLOBAL_OPTIONS_JSON;
}

static void print_line(struct str line, bool is_terminal)
{
    struct buf shown;
    buf_init(&shown, TEXT_MAX);
    if (is_terminal && term_escape_add(&shown, line))
        line = buf_str(&shown);
    (void)fwrite(line.p, 1, line.len, stdout);
    (void)fputc('\n', stdout);
    buf_finish(&shown);
}

void print_lines(struct str text)
{
    const bool is_terminal = terminal_is_stdout();
    while (text.len > 0) {
        const size_t end = str_index(text, '\n', 0);
        print_line(str_slice(text, 0, end), is_terminal);
        text = str_skip(text, end < text.len ? end + 1 : end);
    }
}

void print_value(enum global_options_format format, const json_t *value)
{
    struct buf text;
    buf_init(&text, TEXT_MAX);
    format = resolve_format(format);
    const bool is_json = format != GLOBAL_OPTIONS_YAML && format != GLOBAL_OPTIONS_TABLE;
    if (is_json ? json_pretty_write(&text, value) : yaml_write(&text, value))
        print_lines(buf_str(&text));
    else
        diag_error("the result is too large to print");
    buf_finish(&text);
}

/* Stores the decoded source instead of its base64 form. */
static void put_source(json_t *shown, const json_t *value)
{
    struct buf source;
    buf_init(&source, MODEL_SOURCE_MAX);
    if (base64_decode(&source, json_text_str(value), NULL))
        json_put_str(shown, "payloadRaw", buf_str(&source));
    buf_finish(&source);
}

/* Returns the value of a field, which may be a member of a nested object. */
static const json_t *value_of(const json_t *resource, const struct fields_field *f)
{
    const char *dot = strchr(f->name, '.');
    if (dot == NULL)
        return json_object_get(resource, f->name);
    const size_t len = (size_t)(dot - f->name);
    return json_object_get(json_object_getn(resource, f->name, len), dot + 1);
}

static void put_shown(json_t *shown, const struct fields_field *f, const json_t *value)
{
    struct buf text;
    json_t *to = shown;
    const char *dot = strchr(f->name, '.');
    const char *name = dot != NULL ? dot + 1 : f->name;
    buf_init(&text, CELL_MAX);
    if (dot != NULL) {
        char *group = mem_dup(f->name, (size_t)(dot - f->name));
        if (json_object_get(shown, group) == NULL)
            json_put(shown, group, json_object());
        to = json_object_get(shown, group);
        free(group);
    }
    if (f->type == FIELDS_DURATION && field_text_value(&text, f, value))
        json_put_str(to, name, buf_str(&text));
    else
        json_put(to, name, json_deep_copy(value));
    buf_finish(&text);
}

json_t *print_humanize(enum model_kind kind, const json_t *resource)
{
    const struct fields_table table = fields_of(kind);
    json_t *shown = json_object();
    for (size_t i = 0; i < table.n; i++) {
        const struct fields_field *f = &table.v[i];
        const json_t *value = value_of(resource, f);
        if (f->type == FIELDS_SOURCE && value != NULL)
            put_source(shown, value);
        else if (field_text_is_settable(f) && !field_text_is_default(f, value))
            put_shown(shown, f, value);
    }
    json_t *renamed = aliases_show(kind, shown);
    json_decref(shown);
    return renamed;
}

bool print_is_table(enum global_options_format format)
{
    return resolve_format(format) == GLOBAL_OPTIONS_TABLE;
}

bool print_shows_all_fields(enum global_options_format format)
{
    format = resolve_format(format);
    return format != GLOBAL_OPTIONS_NAME && format != GLOBAL_OPTIONS_TABLE;
}

void print_resource(enum global_options_format format, enum model_kind kind, const json_t *resource)
{
    format = resolve_format(format);
    if (format == GLOBAL_OPTIONS_NAME) {
        print_line(resource_path_ref(resource, kind).name, terminal_is_stdout());
    } else if (format == GLOBAL_OPTIONS_TABLE) {
        json_t *shown = print_humanize(kind, resource);
        print_value(GLOBAL_OPTIONS_YAML, shown);
        json_decref(shown);
    } else {
        print_value(format, resource);
    }
}

/* Returns true if some row has a non-default value. Sources and redacted fields get no column. */
static bool is_column(const struct fields_field *f, const json_t *list)
{
    const bool is_status = (f->flags & FIELDS_LISTED) != 0;
    if (field_text_is_identity(f) || (!field_text_is_settable(f) && !is_status) ||
        f->type == FIELDS_SOURCE || f->type == FIELDS_RAW_SOURCE || f->output == FIELDS_REDACTED)
        return false;
    json_each (resource, list) {
        if (!field_text_is_default(f, value_of(resource, f)))
            return true;
    }
    return false;
}

static void add_cell(struct table *t, const struct fields_field *f, const json_t *resource)
{
    struct buf text;
    const json_t *value = value_of(resource, f);
    buf_init(&text, TEXT_MAX);
    const bool fits = value == NULL || field_text_value(&text, f, value);
    table_add(t, fits ? buf_str(&text) : STR("…"));
    buf_finish(&text);
}

static bool is_listed(const char *name, const char *const *names)
{
    while (*names != NULL && strcmp(name, *names) != 0)
        names++;
    return *names != NULL;
}

/* Ranks a column by its heading. */
static enum table_role role_of(const char *name)
{
    static const char *const names[] = {"name",   "id",    "namespace", "collection", "node",
                                        "caller", "quota", "file",      NULL};
    static const char *const texts[] = {"paths",   "patterns", "urls",   "url",  "reason",
                                        "problem", "error",    "detail", "used", NULL};
    static const char *const major[] = {"methods", "service", "port",   "protocol", "roles",
                                        "state",   "tags",    "status", NULL};
    static const char *const minor[] = {
        "policies", "summary", "description",   "parameters", "moduleOptions", "cert", "clientCa",
        "tlsCa",    "tlsCert", "optionsSchema", NULL};
    if (is_listed(name, names))
        return TABLE_NAME;
    if (is_listed(name, texts))
        return TABLE_TEXT;
    if (is_listed(name, major))
        return TABLE_MAJOR;
    return is_listed(name, minor) ? TABLE_MINOR : TABLE_NORMAL;
}

/* The first column always identifies the row. */
static void add_heading(struct table *t, size_t column, const char *name)
{
    table_add(t, str_of(name));
    if (column > 0)
        table_set_role(t, column, role_of(name));
}

/* Returns the path of a module that a site lists, or an empty string. */
static struct str file_of(const json_t *module)
{
    json_each (tag, json_object_get(module, "tags")) {
        const struct module_file f = module_file_parse(json_text_str(tag));
        if (f.use != MODULE_FILE_NONE)
            return f.path;
    }
    return STR("");
}

static bool has_file(const json_t *modules)
{
    json_each (module, modules) {
        if (file_of(module).len > 0)
            return true;
    }
    return false;
}

static void print_table(enum model_kind kind, const json_t *list)
{
    const struct fields_table fields = fields_of(kind);
    const struct fields_field *columns[FIELDS_COUNT_MAX + 1];
    size_t n = 0;
    if (json_array_size(list) == 0) {
        diag_note("No resources found");
        return;
    }
    for (size_t k = 0; k < fields.n; k++)
        if (field_text_is_identity(&fields.v[k]))
            columns[n++] = &fields.v[k];
    if (kind == MODEL_MODULE && has_file(list))
        columns[n++] = NULL; /* the file */
    for (size_t k = 0; k < fields.n; k++)
        if (is_column(&fields.v[k], list))
            columns[n++] = &fields.v[k];
    struct table *t = table_create(n);
    for (size_t k = 0; k < n; k++)
        add_heading(t, k, columns[k] != NULL ? aliases_show_field(columns[k]) : "file");
    json_each (resource, list) {
        for (size_t k = 0; k < n; k++) {
            if (columns[k] != NULL)
                add_cell(t, columns[k], resource);
            else
                table_add(t, file_of(resource));
        }
    }
    table_print(t, terminal_width());
    table_destroy(t);
}

void print_resources(enum global_options_format format, enum model_kind kind, const json_t *list)
{
    format = resolve_format(format);
    if (format == GLOBAL_OPTIONS_TABLE) {
        print_table(kind, list);
    } else if (format == GLOBAL_OPTIONS_NAME) {
        json_each (resource, list)
            print_line(resource_path_ref(resource, kind).name, terminal_is_stdout());
    } else {
        print_value(format, list);
    }
}

static void add_value(struct table *t, const json_t *value)
{
    struct buf text;
    buf_init(&text, TEXT_MAX);
    const bool ok = json_is_string(value) || json_is_null(value) || json_text_write(&text, value);
    table_add(t, ok && text.len > 0 ? buf_str(&text) : json_text_str(value));
    buf_finish(&text);
}

void print_rows(enum global_options_format format, const json_t *list)
{
    size_t i = 0;
    json_t *row = NULL;
    if (resolve_format(format) != GLOBAL_OPTIONS_TABLE || json_array_size(list) == 0) {
        print_value(format, list);
        return;
    }
    struct table *t = table_create(json_object_size(json_array_get(list, 0)));
    json_each_member (key, value, json_array_get(list, 0))
        add_heading(t, i++, key);
    json_array_foreach(list, i, row)
    {
        json_each_member (key, value, row)
            add_value(t, value);
    }
    table_print(t, terminal_width());
    table_destroy(t);
}
