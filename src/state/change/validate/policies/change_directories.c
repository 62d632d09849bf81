#include "state/change/validate/policies/change_directories.h"

#include <stdio.h>

#include "config/model/directories.h"
#include "config/model/policies/policies.h"
#include "core/codec/json/json.h"
#include "state/change/validate/change_check.h"

enum { LIST_MAX = 240 };

/* Lists the namespace's directories, as many as fit. */
static void describe(struct buf *out, const struct model_strings *allowed, struct str ns)
{
    for (size_t i = 0; i < allowed->n; i++) {
        if (directories_applies(allowed->v[i], ns))
            (void)!buf_addf(out, "%s%.*s", out->len > 0 ? ", " : "",
                            STR_ARG(directories_path(allowed->v[i])));
    }
}

/* Returns the field's value, or with a key, that member of its map. */
static json_t *value_of(struct model_resource *resource, const char *path, const char *key)
{
    json_t *value = policies_value_at(*policies_of(resource), path);
    return key != NULL ? json_object_get(value, key) : value;
}

static void check_value(const struct change_hosts_request *r, const struct change_part *part,
                        const char *path, const char *key, const struct model_strings *allowed)
{
    const struct str ns = part->ref.kind == MODEL_NAMESPACE ? part->ref.name : part->ref.ns;
    const json_t *value = value_of(part->resource, path, key);
    if (value == NULL || directories_find(allowed, ns, json_text_str(value)) < allowed->n)
        return;
    const bool is_old =
        !change_part_is_new(part, CHANGE_FROM_STORE) ||
        (part->before != NULL && json_equal(value, value_of(part->before, path, key)));
    char field[POLICIES_PATH_SIZE];
    struct buf list;
    buf_init(&list, LIST_MAX);
    describe(&list, allowed, ns);
    (void)snprintf(field, sizeof(field), "policies.%s%s%s", path, key != NULL ? "." : "",
                   key != NULL ? key : "");
    change_check_problem(is_old ? &r->result->warnings : &r->result->problems, part->path, field,
                         "must be in a directory that proxy.static_dirs allows for namespace %.*s, "
                         "and not hidden there; allowed: %s",
                         STR_ARG(ns), list.len > 0 ? buf_cstr(&list) : "none");
    buf_finish(&list);
}

static void check_field(const struct change_hosts_request *r, const struct change_part *part,
                        const char *path, const struct model_strings *allowed)
{
    json_t *value = value_of(part->resource, path, NULL);
    if (!json_is_object(value))
        check_value(r, part, path, NULL, allowed);
    for (void *it = json_object_iter(value); it != NULL; it = json_object_iter_next(value, it))
        check_value(r, part, path, json_object_iter_key(it), allowed);
}

void change_directories_check(const struct change_hosts_request *r,
                              const struct model_strings *allowed)
{
    static const struct model_strings none;
    const struct policies_table table = policies_fields();
    for (size_t k = 0; k < table.n; k++) {
        for (size_t i = 0; table.v[k].is_directory && i < r->n; i++) {
            const struct change_part *part = &r->parts[i];
            if (part->command == CHANGE_PUT && policies_of(part->resource) != NULL)
                check_field(r, part, table.v[k].path, allowed != NULL ? allowed : &none);
        }
    }
}
