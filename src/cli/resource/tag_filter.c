#include "cli/resource/tag_filter.h"

#include "codec/json/json.h"

bool tag_filter_add(json_t *conditions, struct str text)
{
    const size_t before = json_array_size(conditions);
    struct str item;
    while (str_next_item(&text, &item)) {
        const size_t mark = str_index(item, '!', 0);
        json_t *condition = mark > 0 && str_starts(str_skip(item, mark), STR("!="))
                                ? json_sprintf("!%.*s%.*s", STR_ARG(str_slice(item, 0, mark)),
                                               STR_ARG(str_skip(item, mark + 1)))
                                : NULL;
        (void)json_array_append_new(conditions,
                                    condition != NULL ? condition : json_text_string(item));
    }
    return json_array_size(conditions) > before;
}

static bool has_tag(const json_t *resource, struct str tag)
{
    const json_t *tags = json_object_get(resource, "tags");
    for (size_t i = 0; i < json_array_size(tags); i++) {
        if (str_eq(json_text_str(json_array_get(tags, i)), tag))
            return true;
    }
    return false;
}

static bool meets(const json_t *conditions, const json_t *resource)
{
    for (size_t i = 0; i < json_array_size(conditions); i++) {
        const struct str condition = json_text_str(json_array_get(conditions, i));
        const bool is_negated = str_starts(condition, STR("!"));
        if (has_tag(resource, str_skip(condition, is_negated ? 1 : 0)) == is_negated)
            return false;
    }
    return true;
}

json_t *tag_filter_select(const json_t *conditions, const json_t *resources)
{
    json_t *selected = json_array();
    for (size_t i = 0; i < json_array_size(resources); i++) {
        if (meets(conditions, json_array_get(resources, i)))
            (void)json_array_append(selected, json_array_get(resources, i));
    }
    return selected;
}
