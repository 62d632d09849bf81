#include "config/model/modules/module_bindings.h"

#include <stdio.h>
#include <string.h>

#include "config/model/routes/rate_limits.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

enum { PATH_SIZE = 1024, KV_ID_MAX = 64, TEXT_MAX = 2 * 1024 * 1024 };

static bool is_any(const json_t *v)
{
    return v != NULL;
}

static bool is_text(const json_t *v)
{
    return json_is_string(v);
}

static bool is_name(const json_t *v)
{
    return model_name_valid(json_text_str(v), MODEL_NAME_MAX);
}

static bool is_kv_id(const json_t *v)
{
    const struct str id = json_text_str(v);
    return id.len > 0 && id.len <= KV_ID_MAX && !str_has_control(id) && !str_contains(id, STR(":"));
}

static bool is_window(const json_t *v)
{
    return rate_limits_check_window(json_text_str(v), NULL) == ERR_OK;
}

static bool is_paths(const json_t *v)
{
    json_each (item, v) {
        const struct str path = json_text_str(item);
        if (!str_starts(path, STR("/")) && !str_starts(path, STR("!/")))
            return false;
    }
    return json_is_array(v);
}

static bool is_bool_or_paths(const json_t *v)
{
    return json_is_boolean(v) || is_paths(v);
}

static const struct member {
    const char *kind;
    const char *name;
    bool (*is_valid)(const json_t *v); /* NULL: expected lists the values */
    const char *expected;
} MEMBERS[] = {
    {"value", "value", is_any, "a JSON value"},
    {"kv", "kv", is_kv_id, "an ID of 1 to 64 bytes, without a colon"},
    {"hyperdrive", "hyperdrive", is_name, "the name of a secret"},
    {"rateLimit", "rateLimit", is_window, "a rate such as 100/1m"},
    {"rateLimit", "id", is_kv_id, "an ID of 1 to 64 bytes, without a colon"},
    {"service", "service", is_name, "the name of a module"},
    {"service", "entrypoint", is_name, "the name of an export"},
    {"service", "props", is_any, "a JSON value"},
    {"assets", "assets", is_paths, "a list of paths that start with /"},
    {"assets", "runWorkerFirst", is_bool_or_paths,
     "true, false or patterns that start with / or !/"},
    {"assets", "htmlHandling", NULL,
     "auto-trailing-slash, force-trailing-slash, drop-trailing-slash, none"},
    {"assets", "notFoundHandling", NULL, "none, 404-page, single-page-application"},
    {"assets", "navigation", NULL, "assets, worker"},
    {"assets", "headers", is_text, "the text of a _headers file"},
    {"assets", "redirects", is_text, "the text of a _redirects file"},
};

static bool is_listed(struct str list, const json_t *v)
{
    struct str item;
    while (str_next_item(&list, &item))
        if (str_eq(item, json_text_str(v)))
            return true;
    return false;
}

static const struct member *find_member(const char *kind, const char *name)
{
    for (size_t i = 0; i < ARRAY_LEN(MEMBERS); i++)
        if (strcmp(MEMBERS[i].kind, kind) == 0 && strcmp(MEMBERS[i].name, name) == 0)
            return &MEMBERS[i];
    return NULL;
}

static const char *kind_of(const json_t *binding)
{
    for (size_t i = 0; i < ARRAY_LEN(MEMBERS); i++)
        if (json_object_get(binding, MEMBERS[i].kind) != NULL)
            return MEMBERS[i].kind;
    return NULL;
}

static bool check_binding(json_t *binding, const char *path, struct model_problems *problems)
{
    const char *kind = kind_of(binding);
    if (kind == NULL) {
        model_problems_add(
            problems, path,
            "expected a map with value, kv, service, hyperdrive, rateLimit or assets");
        return false;
    }
    json_each_member (name, value, binding) {
        const struct member *m = find_member(kind, name);
        if (m == NULL)
            model_problems_add(problems, path, "%s is not allowed beside %s", name, kind);
        else if (m->is_valid == NULL && !is_listed(str_of(m->expected), value))
            model_problems_add(problems, path, "%s must be one of %s", name, m->expected);
        else if (m->is_valid != NULL && !m->is_valid(value))
            model_problems_add(problems, path, "%s must be %s", name, m->expected);
        else
            continue;
        return false;
    }
    return true;
}

static json_t *read_bindings(json_t *value, const char *path, bool is_loose,
                             struct model_problems *problems)
{
    (void)is_loose;
    size_t folders = 0;
    bool ok = json_is_object(value) && json_dumpb(value, NULL, 0, JSON_COMPACT) <= TEXT_MAX;
    if (!ok)
        model_problems_add(problems, path, "expected a map of at most %d bytes", TEXT_MAX);
    json_each_member (name, binding, value) {
        char at[PATH_SIZE];
        (void)snprintf(at, sizeof(at), "%s.%s", path, name);
        ok = check_binding(binding, at, problems) && ok;
        folders += json_object_get(binding, "assets") != NULL;
    }
    if (folders > 1)
        model_problems_add(problems, path, "only one binding may have assets");
    return ok && folders <= 1 ? json_incref(value) : NULL;
}

static json_t *schema(void)
{
    json_t *members = json_object();
    for (size_t i = 0; i < ARRAY_LEN(MEMBERS); i++) {
        json_put(members, MEMBERS[i].name, json_pack("{s:s}", "description", MEMBERS[i].expected));
    }
    return json_pack("{s:s, s:{s:s, s:o, s:b}}", "type", "object", "additionalProperties", "type",
                     "object", "properties", members, "additionalProperties", 0);
}

const struct fields_shape module_bindings_shape = {read_bindings, schema};

void module_bindings_adapt_compiled(const struct model_module *m)
{
    /* The compiler's findings about DGate's own handlers, which a Worker does not have. */
    static const char *const findings[] = {"handlers", "misspelt",      "unusable",
                                           "doubtful", "exportedNames", "importedNames"};
    if (!m->is_worker)
        return;
    for (size_t i = 0; i < ARRAY_LEN(findings); i++)
        (void)json_object_del(m->compiled, findings[i]);
    json_t *imports = json_object_get(m->compiled, "imports");
    json_each_member (name, binding, m->bindings) {
        const struct str target = json_text_member(binding, "service");
        if (target.len == 0 || str_eq(target, str_of(m->name)) ||
            str_eq(target, str_of(m->version_of)) || json_text_has_name(imports, target))
            continue;
        json_push(imports, json_text_string(target));
        json_push(json_object_get(m->compiled, "importPositions"), json_pack("[i, i]", 0, 0));
    }
}
