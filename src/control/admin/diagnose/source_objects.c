#include "control/admin/diagnose/source_objects.h"

#include "control/admin/admin_lookup.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

#define KUBERNETES_TAG STR("kubernetes:")
#define DOCKER_TAG     STR("docker:Container/")

static bool read_ref(const json_t *item, struct model_ref *ref)
{
    *ref = (struct model_ref){.kind = MODEL_ROUTE,
                              .ns = json_text_member(item, "namespace"),
                              .name = json_text_member(item, "route")};
    if (ref->name.len > 0)
        return true;
    ref->name = json_text_member(item, "name");
    return ref->name.len > 0 && model_kind_parse_all(json_text_member(item, "kind"), &ref->kind);
}

static void add(struct store_read *read, json_t *item)
{
    struct model_ref ref;
    struct str value = {0};
    if (!read_ref(item, &ref) || !stored_resource_get(read, &ref, &value) ||
        !(str_contains(value, KUBERNETES_TAG) || str_contains(value, DOCKER_TAG)))
        return;
    struct model_resource *r = admin_lookup_decode(ref.kind, value);
    json_t *fields = r != NULL ? model_encode(r, MODEL_TO_STORE) : NULL;
    const json_t *tags = json_object_get(fields, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        const struct str tag = json_text_str(json_array_get(tags, i));
        if (str_starts(tag, KUBERNETES_TAG) || str_starts(tag, DOCKER_TAG)) {
            json_put_str(item, "sourceObject", str_skip(tag, strcspn(tag.p, ":") + 1));
        }
    }
    json_decref(fields);
    model_destroy(r);
}

void source_objects_add(struct store *store, json_t *items)
{
    struct store_read *read = NULL;
    struct err e = {0};
    if (json_array_size(items) == 0 || store_read_begin(store, &read, &e) != ERR_OK)
        return;
    json_each (item, items)
        add(read, item);
    store_read_close(read);
}
