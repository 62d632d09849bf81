#include "control/admin/module_labels.h"

#include "config/model/modules/module_file.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/codec/json/json_view.h"
#include "state/change/stored_resource.h"

/* Returns the file's tag as a new string, or NULL. The source is large, so it is not decoded. */
static json_t *read_tag(struct str stored)
{
    const struct str text = json_view_find(store_value_json(stored), STR("tags"));
    json_auto_t *tags = text.len > 0 ? json_text_parse(text, NULL) : NULL;
    json_each (tag, tags) {
        if (module_file_parse(json_text_str(tag)).use != MODULE_FILE_NONE)
            return json_incref(tag);
    }
    return NULL;
}

bool module_labels_is_file(struct str stored, struct str path)
{
    json_auto_t *tag = read_tag(stored);
    return tag != NULL && str_eq(module_file_parse(json_text_str(tag)).path, path);
}

void module_labels_finish(struct module_labels *l)
{
    json_decref(l->known);
    l->known = NULL;
}

json_t *module_labels_find(struct module_labels *l, struct str ns, struct str name)
{
    const struct model_ref ref = {.kind = MODEL_MODULE, .ns = ns, .name = name};
    json_auto_t *key = json_sprintf("%.*s\n%.*s", STR_ARG(ns), STR_ARG(name));
    struct str stored = {0};
    if (key == NULL || ns.len == 0 || name.len == 0)
        return NULL;
    if (l->known == NULL)
        l->known = json_object();
    if (json_object_get(l->known, json_string_value(key)) == NULL) {
        json_auto_t *tag = stored_resource_get(l->read, &ref, &stored) ? read_tag(stored) : NULL;
        const struct module_file f = module_file_parse(json_text_str(tag));
        json_put(l->known, json_string_value(key),
                 module_file_is_label(f) ? json_text_string(f.path) : json_null());
    }
    json_t *path = json_object_get(l->known, json_string_value(key));
    return json_is_string(path) ? path : NULL;
}

static struct str module_of(const json_t *item)
{
    static const char *const sorts[] = {"kind", "type", "source"};
    for (size_t i = 0; i < ARRAY_LEN(sorts); i++) {
        if (str_eq(json_text_member(item, sorts[i]), STR("module")))
            return json_text_member(item, "name");
    }
    return json_text_member(item, "module");
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as the API's own objects */
void module_labels_add(struct module_labels *l, json_t *object, struct str ns)
{
    static const char *const parts[] = {"steps", "failure"};
    json_each (item, object)
        module_labels_add(l, item, ns);
    if (!json_is_object(object))
        return;
    if (json_text_member(object, "namespace").len > 0)
        ns = json_text_member(object, "namespace");
    json_t *file = module_labels_find(l, ns, module_of(object));
    if (file != NULL)
        json_put_shared(object, "moduleFile", file);
    for (size_t i = 0; i < ARRAY_LEN(parts); i++)
        module_labels_add(l, json_object_get(object, parts[i]), ns);
}

void module_labels_add_all(struct store *store, json_t *value)
{
    struct module_labels l = {0};
    struct err e = {0};
    if (store_read_begin(store, &l.read, &e) != ERR_OK)
        return;
    module_labels_add(&l, value, STR(""));
    store_read_close(l.read);
    module_labels_finish(&l);
}
