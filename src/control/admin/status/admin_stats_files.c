#include "control/admin/status/admin_stats_files.h"

#include "config/model/modules/module_file.h"
#include "config/model/modules/module_uses.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/module_labels.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

struct job {
    struct module_labels labels;
    json_t *by_module; /* "NAMESPACE\nNAME" -> file */
    json_t *by_path;   /* "NAMESPACE\nSITE\nPATH" -> file */
};

static json_t *key_of(const struct model_ref *module)
{
    return json_sprintf("%.*s\n%.*s", STR_ARG(module->ns), STR_ARG(module->name));
}

json_t *admin_stats_files_find(const json_t *files, const struct model_ref *module)
{
    json_auto_t *key = json_object_size(files) > 0 ? key_of(module) : NULL;
    return key != NULL ? json_object_get(files, json_string_value(key)) : NULL;
}

static void add_module(struct job *j, struct str site, const struct model_ref *module)
{
    json_t *path = module_labels_find(&j->labels, module->ns, module->name);
    if (path == NULL || admin_stats_files_find(j->by_module, module) != NULL)
        return;
    json_auto_t *name = key_of(module);
    json_auto_t *key =
        json_sprintf("%.*s\n%.*s\n%s", STR_ARG(module->ns), STR_ARG(site), json_string_value(path));
    if (name == NULL || key == NULL)
        return;
    json_t *file = json_object_get(j->by_path, json_string_value(key));
    if (file == NULL) {
        file = json_pack("{s:o, s:O, s:[]}", "site", json_text_string(site), "moduleFile", path,
                         "names");
        json_put(j->by_path, json_string_value(key), file);
    }
    json_push(json_object_get(file, "names"), json_text_string(module->name));
    json_put_shared(j->by_module, json_string_value(name), file);
}

static struct str site_of(const struct model_route *route)
{
    const struct str prefix = STR(MODULE_FILE_SITE_TAG);
    for (size_t i = 0; i < route->tags.n; i++) {
        if (str_starts(str_of(route->tags.v[i]), prefix))
            return str_skip(str_of(route->tags.v[i]), prefix.len);
    }
    return (struct str){0};
}

/* Only the routes that list a module tell its site. */
static bool add_route(void *user, struct str key, struct str value)
{
    (void)key;
    struct model_resource *r = str_contains(value, STR("\"" MODULE_FILE_SITE_TAG))
                                   ? admin_lookup_decode(MODEL_ROUTE, value)
                                   : NULL;
    if (r == NULL)
        return true;
    const struct str site = site_of(&r->route);
    struct module_uses uses = module_uses_of_route(&r->route);
    for (size_t i = 0; site.len > 0 && i < uses.n; i++) {
        const struct model_ref module = {
            .kind = MODEL_MODULE, .ns = str_of(r->route.ns), .name = str_of(uses.v[i].module)};
        add_module(user, site, &module);
    }
    vec_finish(&uses);
    model_destroy(r);
    return true;
}

json_t *admin_stats_files_read(struct store_read *read, struct str ns)
{
    struct job j = {.labels.read = read, .by_module = json_object(), .by_path = json_object()};
    const struct model_ref routes = {.kind = MODEL_ROUTE, .ns = ns};
    if (ns.len > 0)
        stored_resource_each(read, &routes, add_route, &j);
    else
        stored_resource_each_of_kind(read, MODEL_ROUTE, add_route, &j);
    module_labels_finish(&j.labels);
    json_decref(j.by_path);
    return j.by_module;
}
