#include "config/file/load/file_canaries.h"

#include <stdio.h>

#include "config/file/origins.h"
#include "config/file/sites/site_address.h"
#include "config/file/sites/site_modules.h"
#include "config/file/sites/site_target.h"
#include "config/model/fields/fields.h"
#include "core/codec/json/json_access.h"

enum { PATH_SIZE = 32 };

/* Returns the key of canaryOf in the module, or NULL. */
static const char *canary_key(json_t *module)
{
    return fields_key_in(MODEL_MODULE, module,
                         fields_find(MODEL_MODULE, STR("versionOf"), MODEL_FROM_CONFIG));
}

/* Returns a new object with lists of the stable modules, by absolute path. */
static json_t *index_files(const json_t *modules, const char *dir)
{
    json_t *index = json_object();
    for (size_t i = 0; i < json_array_size(modules); i++) {
        json_t *module = json_array_get(modules, i);
        const struct str file = json_text_str(fields_member(module, "payloadFile"));
        if (file.len == 0 || canary_key(module) != NULL ||
            !json_is_string(fields_member(module, "name")))
            continue;
        json_t *path = site_target_absolute(dir, file);
        json_push_shared(json_ensure_array(index, json_string_value(path)), module);
        json_decref(path);
    }
    return index;
}

/* Returns a new list of those modules that are in the canary's namespace, if it names one. */
static json_t *covered_by(const json_t *canary, const json_t *modules)
{
    const struct str wanted = json_text_str(fields_member(canary, "namespace"));
    json_t *list = json_array();
    for (size_t i = 0; i < json_array_size(modules); i++) {
        const struct str ns = json_text_str(fields_member(json_array_get(modules, i), "namespace"));
        if (wanted.len == 0 || str_eq(wanted, ns.len > 0 ? ns : STR("default")))
            json_push_shared(list, json_array_get(modules, i));
    }
    return list;
}

static json_t *copy_for(json_t *canary, const json_t *stable, bool is_only)
{
    static const char *const inherited[] = {"namespace", "scope",       "background", "limits",
                                            "moduleApi", "workersMode", "bindings",   NULL};
    char name[SITE_ADDRESS_NAME_SIZE];
    const char *key = NULL;
    const char *given = json_string_value(site_output_member(canary, "name", &key));
    json_t *copy = json_copy(canary);
    json_put_shared(copy, canary_key(canary), fields_member(stable, "name"));
    if (given != NULL && !is_only) {
        site_address_suffixed_name(given, json_string_value(fields_member(stable, "name")), name);
        json_put_str(copy, key, str_of(name));
    }
    for (const char *const *field = inherited; *field != NULL; field++) {
        if (fields_member(copy, *field) == NULL && fields_member(stable, *field) != NULL)
            json_put_shared(copy, *field, fields_member(stable, *field));
    }
    return copy;
}

/* The other entries keep their indexes, by which errors find their lines. */
static void replace(json_t *modules, size_t index, const json_t *stable, json_t *origins)
{
    char path[PATH_SIZE];
    char place[PATH_SIZE];
    json_t *canary = json_array_get(modules, index);
    const size_t n = json_array_size(stable);
    (void)snprintf(place, sizeof(place), "modules[%zu]", index);
    for (size_t i = 1; i < n; i++) {
        (void)snprintf(path, sizeof(path), "modules[%zu]", json_array_size(modules));
        if (origins != NULL)
            origins_add(origins, path, place);
        json_push(modules, copy_for(canary, json_array_get(stable, i), false));
    }
    if (n > 0)
        (void)json_array_set_new(modules, index,
                                 copy_for(canary, json_array_get(stable, 0), n == 1));
}

void file_canaries_expand(json_t *tree, const char *dir, json_t *origins)
{
    json_t *modules = fields_member(tree, "modules");
    json_t *index = NULL;
    for (size_t i = 0, n = json_array_size(modules); i < n; i++) {
        json_t *module = json_array_get(modules, i);
        const struct str file = json_text_member(module, canary_key(module));
        if (!str_starts(file, STR(".")) && !str_starts(file, STR("/")))
            continue;
        index = index != NULL ? index : index_files(modules, dir);
        json_t *path = site_target_absolute(dir, file);
        json_t *stable = covered_by(module, json_object_get(index, json_string_value(path)));
        replace(modules, i, stable, origins);
        json_decref(stable);
        json_decref(path);
    }
    json_decref(index);
}

void file_canaries_tag(json_t *tree, json_t *file_tags)
{
    json_each (module, fields_member(tree, "modules")) {
        const char *key = json_is_object(module) ? canary_key(module) : NULL;
        if (key != NULL)
            site_modules_tag_canary(file_tags, module, json_text_member(module, key));
    }
}
