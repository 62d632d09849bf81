#include "proxy/policies/headers/headers_config.h"

#include "core/base/mem.h"
#include "core/codec/http/cache_control.h"
#include "core/codec/json/json_access.h"
#include "proxy/policy_api/header_names.h"

struct header {
    struct str name;
    struct policy_template value;
    bool replaces;
};

struct headers_config {
    struct {
        VEC_OF(struct str);
    } removed;           /* names in remove, then those in set */
    size_t remove_count; /* of the former */
    VEC_OF(struct header);
};

/* map is not const because jansson's iterators require that; it is not changed. */
static void read_map(struct headers_config *h, json_t *map, bool replaces)
{
    json_each_member (key, value, map) {
        struct header f = {.name = str_of(key), .replaces = replaces};
        policy_template_init(&f.value, json_text_str(value));
        vec_push(h, f);
        if (replaces)
            vec_push(&h->removed, f.name);
    }
}

struct headers_config *headers_config_create(const json_t *section)
{
    if (json_object_size(section) == 0)
        return NULL;
    struct headers_config *h = mem_alloc(sizeof(*h));
    const json_t *removed = json_object_get(section, "remove");
    json_each (item, removed)
        vec_push(&h->removed, json_text_str(item));
    h->remove_count = h->removed.n;
    read_map(h, json_object_get(section, "set"), true);
    read_map(h, json_object_get(section, "add"), false);
    return h;
}

void headers_config_destroy(struct headers_config *h)
{
    if (h == NULL)
        return;
    for (size_t i = 0; i < h->n; i++)
        policy_template_finish(&h->v[i].value);
    vec_finish(&h->removed);
    vec_finish(h);
    free(h);
}

bool headers_config_owns(const struct headers_config *h, struct str name)
{
    bool found = false;
    for (size_t i = 0; !found && i < h->removed.n; i++)
        found = header_names_equivalent(h->removed.v[i], name);
    return found;
}

void headers_config_remove(const struct headers_config *h, struct http_headers *fields)
{
    for (size_t i = 0; i < h->removed.n; i++)
        header_names_remove(fields, h->removed.v[i]);
}

static inline bool add(struct http_headers *fields, struct arena *a, struct str name,
                       struct str value)
{
    return value.len == 0 || !http_head_is_value(value) || http_head_add(fields, a, name, value);
}

bool headers_config_apply(const struct headers_config *h, policy_template_fn find, const void *user,
                          struct arena *a, struct http_headers *fields)
{
    headers_config_remove(h, fields);
    for (size_t i = 0; i < h->n; i++) {
        struct str value;
        if (!policy_template_expand(&h->v[i].value, find, user, a, &value) ||
            !add(fields, a, h->v[i].name, value))
            return false;
    }
    return true;
}

bool headers_config_apply_to_error(const struct headers_config *h, policy_template_fn find,
                                   const void *user, struct arena *a, struct http_headers *fields)
{
    for (size_t i = 0; i < h->remove_count; i++)
        header_names_remove(fields, h->removed.v[i]);
    for (size_t i = 0; i < h->n; i++) {
        const struct header *f = &h->v[i];
        struct str value;
        if (!policy_template_expand(&f->value, find, user, a, &value))
            return false;
        if (cache_control_permits_reuse(f->name, value))
            continue;
        if (f->replaces)
            header_names_remove(fields, f->name);
        if (!add(fields, a, f->name, value))
            return false;
    }
    return true;
}
