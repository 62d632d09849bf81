#include "config/file/load/wrangler_projects.h"

#include "config/file/load/module_bundles.h"
#include "config/file/sites/site_output.h"
#include "config/file/wrangler_file.h"
#include "config/model/fields/fields.h"
#include "core/codec/json/json_access.h"

static wrangler_projects_translate_fn translator;

void wrangler_projects_set_translator(wrangler_projects_translate_fn translate)
{
    translator = translate;
}

/* Returns false after a problem. */
static bool load_translation(json_t *subject, struct report *r)
{
    json_decref(r->translation);
    r->translation =
        translator != NULL ? translator(r->file, subject) : module_bundles_translation(r->file);
    if (!json_equal(subject, json_object_get(r->translation, "subject"))) {
        report_problem(
            r, "", "the server cannot translate a wrangler file: use dgate run or dgate reload");
        return false;
    }
    const json_t *warnings = json_object_get(r->translation, "warnings");
    const struct str error = json_text_member(r->translation, "error");
    json_each (warning, warnings)
        report_warning(r, "", "%.*s", STR_ARG(json_text_str(warning)));
    if (error.len > 0)
        report_problem(r, "", "%.*s", STR_ARG(error));
    return error.len == 0;
}

json_t *wrangler_projects_document(struct report *r)
{
    const struct str path = str_of(r->file);
    json_t *name = json_text_string(str_skip(path, str_after_last(path, '/')));
    const bool ok = load_translation(name, r);
    json_decref(name);
    return ok ? json_deep_copy(json_object_get(r->translation, "document")) : json_object();
}

/* Returns a member that may be changed: a copy, because YAML aliases share values, or a new one. */
static json_t *own_member(json_t *object, const char *name, json_t *(*create)(void))
{
    json_t *given = site_output_member(object, name, &name);
    json_put(object, name, given == NULL || json_is_null(given) ? create() : json_copy(given));
    return json_object_get(object, name);
}

static void add_missing(json_t *object, json_t *defaults)
{
    json_each_member (name, value, defaults) {
        if (fields_member(object, name) == NULL)
            json_put(object, name, json_deep_copy(value));
    }
}

static const char *namespace_of(const json_t *entry)
{
    const struct str ns = json_text_str(fields_member(entry, "namespace"));
    return ns.len > 0 ? ns.p : "default";
}

static bool lists(const json_t *route, const json_t *name)
{
    const json_t *modules = fields_member(route, "modules");
    json_each (entry, modules) {
        if (json_equal(json_is_object(entry) ? fields_member(entry, "name") : entry, name))
            return true;
    }
    return false;
}

static void complete_route(json_t *route, size_t index, const json_t *project, struct report *r)
{
    const json_t *libraries = json_object_get(project, "libraries");
    json_t *wanted = json_object_get(project, "static");
    for (size_t i = 0; i < json_array_size(libraries); i++) {
        json_t *name = json_array_get(libraries, i);
        if (!lists(route, name))
            (void)json_array_insert(own_member(route, "modules", json_array), 0, name);
    }
    if (wanted == NULL)
        return;
    json_t *policy = own_member(own_member(route, "policies", json_object), "static", json_object);
    add_missing(policy, wanted);
    if (!json_equal(fields_member(policy, "root"), json_object_get(wanted, "root"))) {
        char path[32];
        (void)snprintf(path, sizeof(path), "routes[%zu]", index);
        report_problem(r, path,
                       "has another folder than the assets of its Worker: give the Worker "
                       "a path of its own, such as /**");
    }
}

static void replace_module(json_t *module, const json_t *project)
{
    const char *key = NULL;
    json_t *fields = json_object_get(project, "fields");
    (void)site_output_member(module, "payloadFile", &key);
    (void)json_object_del(module, key);
    (void)json_object_update_missing(own_member(module, "bindings", json_object),
                                     json_object_get(fields, "bindings"));
    add_missing(module, fields);
}

static void allow_folder(json_t *tree, const json_t *module, const json_t *project)
{
    const struct str root = json_text_member(json_object_get(project, "static"), "root");
    if (root.len == 0)
        return;
    json_t *dirs = own_member(own_member(tree, "proxy", json_object), "static_dirs", json_array);
    json_t *entry = json_sprintf("%s:%s", namespace_of(module), root.p);
    if (!json_text_has_name(dirs, json_text_str(entry)))
        json_push_shared(dirs, entry);
    json_decref(entry);
}

static bool is_same_resource(const json_t *a, const json_t *b)
{
    return json_equal(fields_member(a, "name"), fields_member(b, "name")) &&
           strcmp(namespace_of(a), namespace_of(b)) == 0;
}

/* Each replaces the file's secret of the same name, unless it is only declared. */
static void add_secrets(json_t *tree, const json_t *secrets)
{
    for (size_t i = 0; i < json_array_size(secrets); i++) {
        json_t *list = own_member(tree, "secrets", json_array);
        json_t *secret = json_deep_copy(json_array_get(secrets, i));
        size_t at = 0;
        while (at < json_array_size(list) && !is_same_resource(json_array_get(list, at), secret))
            at++;
        if (at < json_array_size(list) && json_object_get(secret, "data") == NULL) {
            json_decref(secret);
            continue;
        }
        (void)json_array_remove(list, at);
        (void)json_array_insert_new(list, at, secret);
    }
}

static void merge(json_t *tree, const json_t *modules, bool allows_folders, struct report *r)
{
    const json_t *projects = json_object_get(r->translation, "modules");
    const json_t *routes = fields_member(tree, "routes");
    for (size_t i = 0; i < json_array_size(modules); i++) {
        replace_module(json_array_get(modules, i), json_array_get(projects, i));
        if (allows_folders)
            allow_folder(tree, json_array_get(modules, i), json_array_get(projects, i));
    }
    for (size_t k = 0; k < json_array_size(routes); k++) {
        json_t *given = json_copy(json_array_get(routes, k)); /* without libraries */
        for (size_t i = 0; i < json_array_size(modules); i++) {
            const json_t *module = json_array_get(modules, i);
            if (strcmp(namespace_of(given), namespace_of(module)) == 0 &&
                lists(given, fields_member(module, "name")))
                complete_route(json_array_get(routes, k), k, json_array_get(projects, i), r);
        }
        json_decref(given);
    }
    add_secrets(tree, json_object_get(r->translation, "secrets"));
    if (json_get_bool(r->translation, "keepsData"))
        (void)own_member(tree, "keep_dev_data", json_true);
}

/* Removes the module's bindings that are false. Returns a new list of their names, or NULL. */
static json_t *take_omitted(json_t *module)
{
    const char *name = NULL;
    json_t *value = NULL;
    void *next = NULL;
    json_t *names = NULL;
    json_t *bindings = own_member(module, "bindings", json_object);
    json_object_foreach_safe(bindings, next, name, value)
    {
        if (!json_is_false(value))
            continue;
        names = names != NULL ? names : json_array();
        json_push(names, json_string(name));
        (void)json_object_del(bindings, name);
    }
    return names;
}

void wrangler_projects_expand(json_t *tree, bool allows_folders, struct report *r)
{
    json_t *modules = json_array();
    json_t *subject = json_array();
    const json_t *all = fields_member(tree, "modules");
    for (size_t i = 0; i < json_array_size(all); i++) {
        json_t *module = json_array_get(all, i);
        json_t *file = fields_member(module, "payloadFile");
        if (!wrangler_file_matches(json_text_str(file)))
            continue;
        json_t *omitted = take_omitted(module);
        json_push_shared(modules, module);
        json_push(subject, json_pack("{s:O, s:O*, s:O*, s:o*}", "file", file, "name",
                                     fields_member(module, "name"), "namespace",
                                     fields_member(module, "namespace"), "omit", omitted));
    }
    if (json_array_size(modules) > 0 && load_translation(subject, r))
        merge(tree, modules, allows_folders, r);
    json_decref(subject);
    json_decref(modules);
}
