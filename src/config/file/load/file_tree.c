#include "config/file/load/file_tree.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/env_file.h"
#include "config/file/load/env_expand.h"
#include "config/file/load/used_variables.h"
#include "config/file/load/wrangler_projects.h"
#include "config/file/sites/site_shapes.h"
#include "config/file/wrangler_file.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_document.h"
#include "core/codec/json/json_exact.h"
#include "core/codec/text_encoding.h"
#include "core/codec/yaml/yaml.h"

enum { GROWTH_MAX = 1024 * 1024 }; /* bytes that variables may add to one value */

static const char toml_hint[] = "TOML is not supported; convert the file: python3 -c 'import json, "
                                "sys, tomllib; print(json.dumps(tomllib.load(sys.stdin.buffer), "
                                "indent=2))' <config.dgate.toml >config.dgate.json";

static const char type_hint[] = "unknown file format: use the extension .yaml, .yml or .json, or "
                                "set DG_CONFIG_TYPE to yaml or json";

enum format { FORMAT_YAML, FORMAT_JSON };

static const char *environment(const char *name)
{
    const char *value = getenv(name);
    return value != NULL ? value : "";
}

static bool is_truthy(const char *text)
{
    struct str s = str_of(text);
    return str_eq_nocase(s, STR("true")) || str_eq_nocase(s, STR("yes")) ||
           str_eq_nocase(s, STR("y")) || str_eq(s, STR("1"));
}

static const char *lookup(void *user, const char *name, bool is_required)
{
    struct report *r = user;
    const char *value = used_variables_read(name);
    if (value == NULL && (is_required || env_file_is_named()))
        value = env_file_lookup(r, name);
    if (value != NULL && r->variables != NULL)
        json_put_str(r->variables, name, str_of(value));
    return value;
}

/* Returns true if the last segment of path starts with "payload", in any letter case for a module:
 * source code is never expanded. */
static bool is_source(const char *path)
{
    struct str parent = {0};
    struct str name = str_of(path);
    for (size_t dot = str_index(name, '.', 0); dot < name.len; dot = str_index(name, '.', 0)) {
        parent = str_slice(name, 0, dot);
        name = str_skip(name, dot + 1);
    }
    return str_starts_nocase(parent, STR("modules[")) ? str_starts_nocase(name, STR("payload"))
                                                      : str_starts(name, STR("payload"));
}

struct expansion {
    struct report *report;
    file_tree_wants_fn wants;
};

static bool is_wanted(const struct expansion *expansion, const char *path)
{
    return !is_source(path) && (expansion->wants == NULL || expansion->wants(path));
}

/* Such a value is in no resource. Hiding a string that happens to contain it would give it away. */
static bool is_server_secret(const char *path)
{
    return str_has_item(STR("admin,cluster,storage"), (struct str){path, strcspn(path, ".")});
}

static bool expands_variables(void)
{
    return !is_truthy(environment("DG_DISABLE_ENV_PARSER"));
}

enum err_code file_tree_substitute(struct report *r, struct str text, struct buf *out,
                                   struct err *e)
{
    if (expands_variables())
        return env_expand_text(text, lookup, r, out, e);
    return buf_add(out, text) ? ERR_OK : err_set(e, ERR_TOO_LARGE, "is too long");
}

static bool on_scalar(void *user, const char *path, int line, struct str text, char **ret,
                      struct err *e)
{
    (void)e;
    const struct expansion *expansion = user;
    struct report *r = expansion->report;
    if (!is_wanted(expansion, path))
        return true;
    json_t *variables = r->variables;
    if (is_server_secret(path))
        r->variables = r->server_variables;
    r->line = line;
    if (env_expand_has_command(text) && expands_variables() &&
        !is_truthy(environment("DG_DISABLE_SHELL_PARSER"))) {
        report_problem(
            r, path,
            "$(command) is not run; put its output into a variable and write ${NAME}, or "
            "write $$( for a literal $(");
    }
    struct buf out;
    struct err why = {0};
    buf_init(&out, text.len + GROWTH_MAX);
    if (!expands_variables() || str_index(text, '$', 0) == text.len) {
        buf_finish(&out);
    } else if (env_expand_text(text, lookup, r, &out, &why) != ERR_OK) {
        report_problem(r, path, "%s", why.msg);
    } else if (!str_eq(buf_str(&out), text)) {
        *ret = buf_take(&out, NULL);
    }
    buf_finish(&out);
    r->variables = variables;
    r->line = 0;
    return true;
}

static enum err_code parse_failed(struct report *r, const struct text_fault *f, struct err *e)
{
    r->line = (int)f->line;
    report_problem(r, "", "%s", f->why.msg);
    char *location = report_location(r, "");
    r->line = 0;
    (void)err_set(e, f->why.code, "%s: %s", location, f->why.msg);
    free(location);
    return f->why.code;
}

static enum err_code find_format(const char *file, enum format *ret, struct err *e)
{
    const char *type = environment("DG_CONFIG_TYPE");
    const char *dot = strrchr(file, '.');
    if (*type == '\0' && dot != NULL && strchr(dot, '/') == NULL)
        type = dot + 1;
    /* a variable or standard input */
    if (*type == '\0' && (*file == '$' || strcmp(file, "-") == 0))
        type = "yaml";
    struct str s = str_of(type);
    bool yaml = str_eq_nocase(s, STR("yaml")) || str_eq_nocase(s, STR("yml"));
    if (yaml || str_eq_nocase(s, STR("json"))) {
        *ret = yaml ? FORMAT_YAML : FORMAT_JSON;
        return ERR_OK;
    }
    const char *hint = str_eq_nocase(s, STR("toml")) ? toml_hint : type_hint;
    return err_set(e, ERR_INVALID, "%s: %s", file, hint);
}

static bool is_blank(struct str text)
{
    for (size_t i = 0; i < text.len; i++)
        if (strchr(" \t\r\n", text.p[i]) == NULL)
            return false;
    return true;
}

enum err_code file_tree_parse(struct str text, file_tree_wants_fn wants, struct report *r,
                              json_t **tree, struct value_lines **lines, struct err *e)
{
    struct text_fault fault = {0};
    struct expansion expansion = {r, wants};
    enum format format = FORMAT_YAML;
    json_t *value = NULL;
    env_file_reset();
    if (wrangler_file_matches(str_of(r->file))) {
        *tree = wrangler_projects_document(r);
        return ERR_OK;
    }
    const enum err_code rc = find_format(r->file, &format, e);
    if (rc != ERR_OK)
        return rc;
    text = text_encoding_strip_bom(text);
    if (text_encoding_find_fault(text, &fault))
        return parse_failed(r, &fault, e);
    if (is_blank(text)) {
        value = json_null();
    } else if (format == FORMAT_JSON || yaml_is_json(text)) {
        value = json_document_parse(text, on_scalar, &expansion, lines, &fault.why);
        if (value == NULL)
            (void)json_exact_find_fault(text, &fault);
    } else {
        value = yaml_parse_located(text, on_scalar, &expansion, lines, &fault);
    }
    if (value == NULL) {
        site_shapes_explain_yaml(text, &fault);
        return parse_failed(r, &fault, e);
    }
    *tree = value;
    return ERR_OK;
}

static bool escape_scalar(void *user, const char *path, int line, struct str text, char **ret,
                          struct err *e)
{
    (void)line;
    (void)e;
    struct buf out;
    buf_init(&out, 2 * text.len + 1);
    if (is_wanted(user, path) && env_expand_needs_escape(text) && env_expand_escape(text, &out))
        *ret = buf_take(&out, NULL);
    buf_finish(&out);
    return true;
}

/* NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth */
static bool has_variable(json_t *value)
{
    bool found = env_expand_needs_escape(json_text_str(value));
    for (size_t i = 0; !found && i < json_array_size(value); i++)
        found = has_variable(json_array_get(value, i));
    for (void *at = json_object_iter(value); !found && at != NULL;
         at = json_object_iter_next(value, at))
        found = has_variable(json_object_iter_value(at));
    return found;
}

/* The tree goes through the parser, so that both directions see the same paths. */
json_t *file_tree_escape(json_t *tree, file_tree_wants_fn wants)
{
    struct expansion expansion = {.wants = wants};
    struct err e = {0};
    struct buf text;
    if (!expands_variables() || !has_variable(tree))
        return json_incref(tree);
    buf_init(&text, SIZE_MAX / 4);
    const bool fits = json_text_write(&text, tree);
    assert(fits);
    json_t *escaped = json_document_parse(buf_str(&text), escape_scalar, &expansion, NULL, &e);
    buf_finish(&text);
    return escaped;
}
