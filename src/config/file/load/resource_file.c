#include "config/file/load/resource_file.h"

#include <stdlib.h>
#include <string.h>

#include "config/file/file_text.h"
#include "config/file/keys/key_names.h"
#include "config/file/load/file_tree.h"
#include "config/file/load/sites_file.h"
#include "config/file/load/top_level.h"
#include "config/file/origins.h"
#include "config/file/reach/reach_warnings.h"
#include "config/file/resources.h"
#include "config/file/sites/site_modules.h"
#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "config/model/suggestion.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"

#define ROOT "proxy.init_resources"

enum { ENTRY_SIZE = 64 };

enum purpose { FOR_APPLY, FOR_APPLY_UNLESS_DATA, FOR_BUNDLING, FOR_WATCHING };

/* Returns true if path is inside a resource: under proxy.init_resources, or in a top-level list as
 * in a file of lists. */
static bool is_resource(const char *path)
{
    const struct str text = str_of(path);
    const size_t first = strcspn(path, ".[");
    const struct str name = str_slice(text, 0, first);
    if (path[first] != '.')
        return path[first] == '[';
    const struct str second = str_slice(text, first + 1, str_index(text, '.', first + 1));
    return fields_is_spelling("sites", name) ||
           (fields_is_spelling("proxy", name) && fields_is_spelling("init_resources", second));
}

static void report_unknown(const char *key, struct report *r)
{
    struct suggestion s;
    suggestion_init(&s, str_of(key));
    suggestion_offer(&s, "set");
    suggestion_offer(&s, "exact");
    if (s.best != NULL)
        report_unknown_key(r, key, s.best, "");
    else
        key_names_report_stray(key, r);
}

/* Rejects the keys of tree that are no settings of the server. */
static void check_other_keys(json_t *tree, struct report *r)
{
    if (!json_is_object(tree) && !json_is_null(tree))
        report_problem(r, "", "expected a map of lists, got %s", scalar_type_name(tree));
    json_each_member (key, value, tree) {
        if (!key_names_is_setting(key) && !key_names_is_extension(str_of(key)))
            report_unknown(key, r);
    }
}

/* A misspelled list is ours: if the file were skipped, its resources would be pruned. */
static bool is_data(const char *path, json_t *tree)
{
    json_each_member (key, value, tree) {
        if (key_names_is_setting(key) || top_level_claims(key))
            return false;
    }
    return json_object_size(tree) > 0 && str_ends(str_of(path), STR(".json"));
}

/* Returns the source file path of each module. */
static json_t *find_sources(const json_t *modules, const char *dir)
{
    json_t *sources = json_array();
    json_each (module, modules) {
        char path[PATH_MAX];
        const char *name = json_string_value(fields_member(module, "payloadFile"));
        json_push(sources,
                  name != NULL && file_resolve(path, dir, name) ? json_string(path) : json_null());
    }
    return sources;
}

/* Returns the value of a field under any of its spellings. With take, also removes it from
 * entry. */
static json_t *value_of(enum model_kind kind, json_t *entry, const char *field, bool take)
{
    const struct fields_field *f = fields_find(kind, str_of(field), MODEL_FROM_CONFIG);
    const char *name = fields_key_in(kind, entry, f);
    json_t *value = name != NULL ? json_incref(json_object_get(entry, name)) : json_null();
    if (name != NULL && take)
        (void)json_object_del(entry, name);
    return value;
}

/* Secrets and documents with missing or redacted data keep the server's value. Gives them
 * placeholder data for validation, and returns their indexes. */
static json_t *add_placeholders(enum model_kind kind, json_t *list)
{
    json_t *indexes = json_array();
    size_t i = 0;
    json_t *entry = NULL;
    json_array_foreach(list, i, entry)
    {
        const json_t *data = fields_member(entry, "data");
        const char *text = json_string_value(data);
        const bool is_omitted = data == NULL || (text != NULL && strcmp(text, MODEL_REDACTED) == 0);
        const bool has_file = fields_member(entry, "dataFile") != NULL;
        if (!json_is_object(entry) || !is_omitted || has_file)
            continue;
        json_decref(value_of(kind, entry, "data", true));
        json_put_string(entry, "data", " ");
        json_push(indexes, json_integer((json_int_t)i));
    }
    return indexes;
}

/* Returns true if an entry has no private key, neither inline nor as a file. */
static bool lacks_key(enum model_kind kind, json_t *entry, const char *field)
{
    char file_field[32];
    (void)snprintf(file_field, sizeof(file_field), "%sFile", field);
    json_t *key = value_of(kind, entry, field, false);
    json_t *file = value_of(kind, entry, file_field, false);
    const char *text = json_string_value(key);
    const bool lacks = json_is_null(file) &&
                       (json_is_null(key) || (text != NULL && strcmp(text, MODEL_REDACTED) == 0));
    json_decref(key);
    json_decref(file);
    return lacks;
}

/* Removes and returns the certificates without a key. They keep the server's key, and the server
 * validates them. */
static json_t *take_certificates(enum model_kind kind, json_t *list)
{
    const struct fields_field *key = fields_private_key(kind);
    json_t *taken = json_array();
    json_each (entry, list) {
        json_t *cert = json_null();
        if (json_is_object(entry) && lacks_key(kind, entry, key->name)) {
            cert = value_of(kind, entry, key->certificate, true);
            json_decref(value_of(kind, entry, key->name, true));
        }
        json_push(taken, cert);
    }
    return taken;
}

static void restore_certificates(enum model_kind kind, json_t *list, json_t *taken)
{
    size_t i = 0;
    json_t *cert = NULL;
    json_array_foreach(taken, i, cert)
    {
        if (!json_is_null(cert))
            json_put_shared(json_array_get(list, i), fields_private_key(kind)->certificate, cert);
    }
    json_decref(taken);
}

static void remove_placeholders(json_t *list, json_t *indexes)
{
    json_each (index, indexes)
        (void)json_object_del(json_array_get(list, (size_t)json_integer_value(index)), "data");
    json_decref(indexes);
}

static void load_lists(const struct resources_input *in, struct report *r,
                       struct resource_file *ret)
{
    json_t *lists = resources_join(in);
    ret->sources = find_sources(json_object_get(lists, "modules"), in->dir);
    ret->folders = json_array();
    for (size_t i = 0; i < json_array_size(ret->sources); i++) {
        const json_t *module = json_array_get(json_object_get(lists, "modules"), i);
        json_t *esbuild = json_object_get(json_object_get(r->translation, "bundling"),
                                          json_get_string(module, "payloadFile"));
        json_push(ret->folders, json_pack("{s:o, s:O*}", "folder",
                                          json_text_string(str_of(in->dir)), "esbuild", esbuild));
    }
    json_t *secrets = add_placeholders(MODEL_SECRET, json_object_get(lists, "secrets"));
    json_t *documents = add_placeholders(MODEL_DOCUMENT, json_object_get(lists, "documents"));
    json_t *of_domains = take_certificates(MODEL_DOMAIN, json_object_get(lists, "domains"));
    json_t *of_services = take_certificates(MODEL_SERVICE, json_object_get(lists, "services"));
    json_t *of_listeners = take_certificates(MODEL_LISTENER, json_object_get(lists, "listeners"));
    ret->lists = resources_load(in, r);
    restore_certificates(MODEL_DOMAIN, json_object_get(ret->lists, "domains"), of_domains);
    restore_certificates(MODEL_SERVICE, json_object_get(ret->lists, "services"), of_services);
    restore_certificates(MODEL_LISTENER, json_object_get(ret->lists, "listeners"), of_listeners);
    remove_placeholders(json_object_get(ret->lists, "secrets"), secrets);
    remove_placeholders(json_object_get(ret->lists, "documents"), documents);
    json_decref(lists);
}

/* The server names an entry by its index among those of all files. */
static void locate_entries(json_t *lists, const json_t *initial, const struct report *r,
                           json_t *origins)
{
    json_each_member (name, list, lists) {
        const size_t first = json_array_size(json_object_get(initial, name));
        for (size_t i = 0; strcmp(name, "documents") != 0 && i < json_array_size(list); i++) {
            char key[ENTRY_SIZE];
            char path[ENTRY_SIZE];
            (void)snprintf(key, sizeof(key), "%s[%zu]", name, i);
            if (json_object_get(origins, key) != NULL)
                continue;
            (void)snprintf(path, sizeof(path), "%s%s[%zu]", i < first ? ROOT "." : "", name,
                           i < first ? i : i - first);
            char *location = report_location(r, path);
            json_put_str(origins, key, str_of(location));
            free(location);
        }
    }
}

static void read_tree(json_t *tree, const char *dir, struct report *r, struct resource_file *ret)
{
    struct top_level top;
    top_level_take(&top, tree);
    top_level_read(&top, tree, r);
    check_other_keys(tree, r);
    json_t *initial = json_object_get(json_object_get(tree, "proxy"), "init_resources");
    json_t *inner_set = json_object_get(initial, "set");
    ret->exact = top.exact;
    ret->set = json_incref(json_is_string(inner_set) ? inner_set : top.set);
    if (json_is_string(inner_set))
        (void)json_object_del(initial, "set");
    const struct resources_input in = {
        .initial = initial, .top_level = top.lists, .dir = dir, .default_ns = "default"};
    load_lists(&in, r, ret);
    top_level_finish(&top);
}

static void expand(json_t *tree, enum purpose purpose, struct report *r, struct resource_file *ret)
{
    char *dir = file_directory(r->file);
    struct sites sites = sites_file_expand(tree, r->file, r);
    const json_t *initial = json_object_get(json_object_get(tree, "proxy"), "init_resources");
    ret->module_env = json_incref(fields_member(json_object_get(tree, "proxy"), "module_env"));
    ret->sites = json_incref(sites.addresses);
    const bool is_applied = purpose == FOR_APPLY || purpose == FOR_APPLY_UNLESS_DATA;
    if (is_applied) {
        site_modules_add_tags(sites.file_tags, fields_member(tree, "modules"));
        ret->expansion = json_deep_copy(sites.document);
        read_tree(tree, dir, r, ret);
        reach_warnings_report(ret->lists, &sites, r);
    } else {
        if (fields_member(tree, "modules") != NULL || fields_member(initial, "modules") != NULL)
            read_tree(tree, dir, r, ret);
        (void)json_object_clear(sites.origins);
    }
    json_t *origins = sites_file_finish(&sites, r);
    ret->origins = json_object();
    origins_append(ret->origins, origins, initial);
    json_decref(origins);
    if (is_applied && r->lines != NULL)
        locate_entries(ret->lists, initial, r, ret->origins);
    free(dir);
}

static enum err_code load(const char *path, enum purpose purpose, struct report *r,
                          struct resource_file *ret, struct err *e)
{
    struct buf text;
    struct value_lines *lines = NULL;
    json_t *tree = NULL;
    buf_init(&text, RESOURCE_FILE_MAX);
    enum err_code rc = file_text_read_argument(path, &text, e);
    if (rc != ERR_OK)
        err_context(e, "cannot read %s", path);
    if (rc == ERR_OK)
        rc = file_tree_parse(buf_str(&text), is_resource, r, &tree, &lines, e);
    buf_finish(&text);
    if (rc != ERR_OK)
        return rc;
    ret->is_data = purpose == FOR_APPLY_UNLESS_DATA && is_data(path, tree);
    if (ret->is_data) {
        model_problems_finish(&r->problems); /* its strings have no variables */
        value_lines_destroy(lines);
        json_decref(tree);
        return ERR_OK;
    }
    r->lines = lines;
    key_names_normalize_one(tree, "proxy", r);
    key_names_normalize_one(json_object_get(tree, "proxy"), ROOT, r);
    top_level_check_values(tree, r);
    if (purpose != FOR_BUNDLING || site_modules_may_be_in(tree))
        expand(tree, purpose, r, ret);
    r->lines = NULL;
    value_lines_destroy(lines);
    json_decref(tree);
    report_hide_variables(r);
    return report_summary(r, e);
}

static void add_translated_files(struct resource_file *f, const char *path)
{
    const json_t *names = json_object_get(f->translation, "inputs");
    json_each (item, names) {
        const char *name = json_string_value(item);
        const int dir = name[0] == '/' ? 0 : (int)str_after_last(str_of(path), '/');
        json_push(f->inputs, json_sprintf("%.*s%s", dir, path, name));
    }
}

static enum err_code load_file(const char *path, enum purpose purpose, struct resource_file *ret,
                               struct config_warnings *warnings, struct model_problems *problems,
                               struct err *e)
{
    *ret = (struct resource_file){.variables = json_object()};
    struct report r = {.file = path, .is_applied = true, .variables = ret->variables};
    const enum err_code rc = load(path, purpose, &r, ret, e);
    if (rc != ERR_OK && r.problems.n == 0)
        model_problems_add(&r.problems, "", "%s", e->msg);
    ret->inputs = r.users_files != NULL ? r.users_files : json_array();
    ret->translation = r.translation;
    add_translated_files(ret, path);
    *problems = r.problems;
    *warnings = r.warnings;
    return rc;
}

enum err_code resource_file_load(const char *path, struct resource_file *ret,
                                 struct config_warnings *warnings, struct model_problems *problems,
                                 struct err *e)
{
    return load_file(path, FOR_APPLY, ret, warnings, problems, e);
}

enum err_code resource_file_load_unless_data(const char *path, struct resource_file *ret,
                                             struct config_warnings *warnings,
                                             struct model_problems *problems, struct err *e)
{
    return load_file(path, FOR_APPLY_UNLESS_DATA, ret, warnings, problems, e);
}

bool resource_file_load_untagged(const char *path, bool is_watched, struct resource_file *ret)
{
    struct config_warnings warnings = {0};
    struct model_problems problems = {0};
    struct err e = {0};
    const enum err_code rc =
        load_file(path, is_watched ? FOR_WATCHING : FOR_BUNDLING, ret, &warnings, &problems, &e);
    config_warnings_finish(&warnings);
    model_problems_finish(&problems);
    return rc == ERR_OK;
}

void resource_file_finish(struct resource_file *f)
{
    json_decref(f->lists);
    json_decref(f->set);
    json_decref(f->expansion);
    json_decref(f->origins);
    json_decref(f->sites);
    json_decref(f->module_env);
    json_decref(f->sources);
    json_decref(f->folders);
    json_decref(f->inputs);
    json_decref(f->translation);
    json_decref(f->variables);
    *f = (struct resource_file){0};
}

json_t *resource_file_escape(json_t *lists)
{
    return file_tree_escape(lists, is_resource);
}
