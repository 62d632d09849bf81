#include "cli/kong_escape.h"

#include "base/vec.h"
#include "codec/json.h"

struct member {
    json_t *value;
    bool is_source; /* apply expands nothing under a key that starts with "payload" */
};

static void escape(json_t *string)
{
    const struct str text = json_text_str(string);
    struct buf b;
    bool fits = true;
    buf_init(&b, 2 * text.len);
    for (size_t i = 0; fits && i < text.len; i++) {
        fits = (!str_starts(str_skip(text, i), STR("${")) || buf_add(&b, STR("$"))) &&
               buf_add(&b, str_slice(text, i, i + 1));
    }
    assert(fits);
    (void)json_string_set(string, buf_cstr(&b));
    buf_finish(&b);
}

void kong_escape_variables(json_t *lists)
{
    struct {
        VEC_OF(struct member);
    } todo = {0};
    vec_push(&todo, (struct member){.value = lists});
    while (todo.n > 0) {
        const struct member now = todo.v[--todo.n];
        const char *key = NULL;
        json_t *value = NULL;
        if (!now.is_source && str_contains(json_text_str(now.value), STR("${")))
            escape(now.value);
        for (size_t i = 0; i < json_array_size(now.value); i++)
            vec_push(&todo, ((struct member){json_array_get(now.value, i), now.is_source}));
        json_object_foreach(now.value, key, value)
        {
            const char *dot = strrchr(key, '.');
            const bool is_source = str_starts(str_of(dot != NULL ? dot + 1 : key), STR("payload"));
            vec_push(&todo, ((struct member){value, is_source}));
        }
    }
    vec_finish(&todo);
}
