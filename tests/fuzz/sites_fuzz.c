/* The short form: any YAML expands without a crash, leaves its input alone, and gives valid names. */
#include <assert.h>

#include "config/file/sites/site_hints.h"
#include "config/file/sites/sites.h"
#include "core/codec/json/json.h"
#include "core/codec/yaml/yaml.h"

static void check_names(json_t *document)
{
    const char *name = NULL;
    json_t *list = NULL;
    json_object_foreach(document, name, list)
    {
        for (size_t i = 0; i < json_array_size(list); i++)
            assert(model_name_valid(json_text_member(json_array_get(list, i), "name"),
                                    MODEL_NAME_MAX));
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct err e = {0};
    struct report r = {.file = "dgate.yaml"};
    json_t *file = yaml_parse((struct str){(const char *)data, size}, NULL, NULL, NULL, &e);
    if (file == NULL)
        return 0;
    json_t *before = json_deep_copy(file);
    struct sites s = sites_expand(file, "/srv/app", NULL, &r);
    assert(json_equal(file, before));
    check_names(s.document);
    site_hints_add(file, &r);
    sites_merge(file, &s);
    sites_finish(&s);
    report_finish(&r);
    json_decref(before);
    json_decref(file);
    return 0;
}
