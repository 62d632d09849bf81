#include "state/change/apply/change_reapply.h"

#include <string.h>

#include "config/model/fields/fields.h"
#include "config/model/modules/module_file.h"
#include "config/model/operations/aliases.h"
#include "config/model/policies/policies.h"
#include "config/model/roles.h"
#include "core/codec/json/json_access.h"
#include "state/change/apply/change_omitted.h"
#include "state/change/gaps/removed_guards.h"

#define POLICY  STR("policies.")
#define OPTIONS STR("moduleOptions.")

enum { NAMES_MAX = 1024 };

/* The values of a resource, each as from change_merge_fields(). */
struct values {
    json_t *wanted;
    json_t *last;
    json_t *stored;
};

/* A resource is in one set at a time, so all sets share a slot. */
struct change_writer change_reapply_writer(const struct change_apply_request *request)
{
    return request->set.len > 0 ? (struct change_writer){.slot = STR("set"), .id = request->set}
                                : (struct change_writer){.slot = STR("apply"), .id = STR("*")};
}

bool change_reapply_has_written(const struct change_reapply *a, const struct model_ref *ref,
                                struct str key)
{
    json_auto_t *last = change_writer_fields(a->writer, key);
    return json_object_size(last) > 0 && roles_allow(a->request->roles, ref, ROLES_WRITE);
}

/* Values that follow from others count too, so that they go with them. */
static json_t *record(const struct change_reapply *a, const struct change_target_item *item,
                      const json_t *last)
{
    const struct model_ref ref = model_ref_of(item->resource);
    json_t *fields = change_merge_fields(item->resource, CHANGE_MERGE_ALL);
    if (!json_equal(fields, last) && roles_allow(a->request->roles, &ref, ROLES_WRITE))
        change_writer_set_fields(a->writer, change_target_key(item), fields);
    return fields;
}

void change_reapply_record(const struct change_reapply *a, const struct change_target_item *item)
{
    if (item->resource->kind == MODEL_DOCUMENT)
        return;
    json_auto_t *last = change_writer_fields(a->writer, change_target_key(item));
    json_decref(record(a, item, last));
}

/* Returns true if the entry leaves the options of a module open: it lists the module without any. */
static bool omits_options(const struct model_resource *r, const char *module)
{
    const bool is_route = r->kind == MODEL_ROUTE;
    const json_t *given = is_route ? r->route.given_options : r->namespace.given_options;
    return given != NULL && json_object_get(given, module) == NULL &&
           model_strings_has(is_route ? &r->route.modules : &r->namespace.modules, module);
}

/* Returns true if a PUT of the entry would keep the stored value of that name. */
static bool is_omitted(struct model_resource *r, const char *name)
{
    if (str_starts(str_of(name), POLICY)) {
        json_t **policies = policies_of(r);
        return policies != NULL && *policies == NULL;
    }
    if (str_starts(str_of(name), OPTIONS))
        return omits_options(r, name + OPTIONS.len);
    const struct fields_field *f = fields_find(r->kind, str_of(name), MODEL_FROM_STORE);
    return f != NULL && (f->flags & FIELDS_KEEP_IF_OMITTED) != 0 &&
           model_field_was_omitted(r, name);
}

/* Without a set, the last apply may have been that of another file. */
static void check_guards(const struct change_reapply *a, const struct change_target_item *item,
                         const struct model_resource *stored, const struct values *v)
{
    char label[MODEL_LABEL_SIZE];
    struct buf names;
    buf_init(&names, NAMES_MAX);
    json_each_member (name, hash, v->last) {
        if (json_equal(hash, json_object_get(v->stored, name)) &&
            !json_equal(hash, json_object_get(v->wanted, name)) &&
            is_omitted(item->resource, name) && removed_guards_is_guard(stored, str_of(name)))
            (void)!buf_addf(&names, "%s%s", names.len > 0 ? ", " : "", name);
    }
    if (names.len > 0) {
        const struct model_ref ref = model_ref_of(stored);
        model_ref_label(&ref, label);
        aliases_show_list(ref.kind, &names);
        model_problems_add(a->problems, item->path,
                           "omits %s, which an earlier apply gave %s; without a set, an omission "
                           "removes no guard: add it to the file, or remove it with exact "
                           "(apply --exact)",
                           buf_cstr(&names), label);
    }
    buf_finish(&names);
}

/* Returns true if the entry removes a value also where others added it: "policies: {}" removes all
 * policies, and any other "policies" the exceptions that it lacks. */
static bool overrides(struct model_resource *r, struct model_resource *stored, const char *name)
{
    if (str_starts(str_of(name), OPTIONS))
        return !omits_options(r, name + OPTIONS.len);
    json_t **own = policies_of(r);
    json_t **other = policies_of(stored);
    if (!str_starts(str_of(name), POLICY) || own == NULL || *own == NULL || other == NULL)
        return false;
    return json_object_size(*own) == 0 || json_is_false(json_object_get(*other, name + POLICY.len));
}

/* Adds the overridden values to v->last. Returns true if others have added one that remains. */
static bool find_foreign(struct model_resource *r, struct model_resource *stored,
                         const struct values *v)
{
    bool found = false;
    json_each_member (name, hash, v->stored) {
        if (overrides(r, stored, name))
            json_put_shared(v->last, name, hash);
        found = found || (!json_equal(hash, json_object_get(v->last, name)) &&
                          !json_equal(hash, json_object_get(v->wanted, name)));
    }
    return found;
}

static bool is_site_route(const struct model_resource *r)
{
    for (size_t i = 0; r->kind == MODEL_ROUTE && i < r->route.tags.n; i++) {
        if (str_starts(str_of(r->route.tags.v[i]), STR(MODULE_FILE_SITE_TAG)))
            return true;
    }
    return false;
}

static struct model_resource *copy_alone(struct model_resource *r)
{
    struct model_problems ignored = {0};
    model_inherit_omitted(r, NULL);
    json_auto_t *json = model_encode(r, MODEL_TO_STORE);
    struct model_resource *copy = model_decode(r->kind, json, MODEL_FROM_STORE, NULL, "", &ignored);
    model_problems_finish(&ignored);
    if (copy != NULL)
        change_omitted_reset(copy);
    return copy;
}

struct model_resource *change_reapply_merge(const struct change_reapply *a,
                                            struct change_target_item *item,
                                            struct model_resource *stored)
{
    if (item->resource->kind == MODEL_DOCUMENT)
        return NULL;
    json_auto_t *last = change_writer_fields(a->writer, change_target_key(item));
    json_auto_t *wanted = record(a, item, last);
    if (last == NULL)
        return NULL;
    json_auto_t *present = change_merge_fields(stored, CHANGE_MERGE_ALL);
    const struct values v = {wanted, last, present};
    if (a->request->set.len == 0)
        check_guards(a, item, stored, &v);
    if (!find_foreign(item->resource, stored, &v)) {
        change_omitted_reset(item->resource);
        return NULL;
    }
    struct buf removed; /* the plan shows them */
    struct model_resource *alone = copy_alone(item->resource);
    const struct change_merge m = {.stated = item->stated,
                                   .last = last,
                                   .stored = stored,
                                   /* A site is replaced as a whole. */
                                   .keeps_all = !is_site_route(item->resource)};
    buf_init(&removed, NAMES_MAX);
    change_merge_run(&m, &item->resource, &removed, item->path, a->problems);
    buf_finish(&removed);
    return alone;
}
