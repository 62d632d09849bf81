#include "state/change/validate/modules/option_references.h"

#include <stdio.h>

#include "config/model/modules/builtin_modules.h"
#include "config/model/reserved_name.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/services/change_backends.h"

enum { FIELD_SIZE = 320 };

struct reference_check {
    struct change_view *view;
    const struct module_use *use;
    const struct change_part *blamed;
    struct model_problems *problems;
};

static struct model_ref module_of(const struct module_use *use)
{
    return (struct model_ref){
        .kind = MODEL_MODULE, .ns = str_of(use->ns), .name = str_of(use->module)};
}

static const json_t *schema_of(struct change_view *v, struct validation_cache *facts,
                               const struct module_use *use)
{
    const struct model_ref ref = module_of(use);
    const struct change_part *part = NULL;
    struct str value = {0};
    struct buf key;
    if (!change_view_get(v, &ref, &part, &value))
        return builtin_modules_schema(use->module);
    if (part != NULL)
        return options_schema_of(part->resource->module.compiled);
    buf_init(&key, STORE_KEY_MAX);
    const json_t *schema =
        model_key(&key, &ref) ? validation_cache_module(facts, buf_str(&key), value)->options_schema
                              : NULL;
    buf_finish(&key);
    return schema;
}

void option_references_each(struct change_view *v, struct validation_cache *facts,
                            const struct module_use *use, options_schema_reference_fn fn,
                            void *user)
{
    options_schema_each_reference(schema_of(v, facts, use), use->options, fn, user);
}

static void check_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct reference_check *c = user;
    const struct model_ref ref = {.kind = kind, .ns = str_of(c->use->ns), .name = str_of(name)};
    const bool is_reserved = kind == MODEL_SECRET && reserved_name_is(ref.name);
    if (change_backends_is_qualified(kind, name) ||
        (!is_reserved && (change_view_exists(c->view, &ref) || change_view_awaits(c->view, &ref))))
        return;
    const char *why = is_reserved ? "is reserved for policies" : "not found";
    char field[FIELD_SIZE];
    char owner[MODEL_LABEL_SIZE];
    (void)snprintf(field, sizeof(field), "%s.%s", c->use->field, path);
    model_ref_label(&c->use->owner, owner);
    if (c->blamed->ref.kind == MODEL_MODULE) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, c->blamed->path,
                                "payload", "%s, %s: %s %s: %s", owner, field, model_kind_name(kind),
                                why, name);
    } else {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, c->blamed->path,
                                field, "%s %s: %s", model_kind_name(kind), why, name);
    }
}

void option_references_check(struct change_view *v, struct validation_cache *facts,
                             const struct module_use *use, struct model_problems *problems)
{
    const struct model_ref module = module_of(use);
    struct reference_check c = {v, use, change_view_entry(v, &use->owner), problems};
    if (c.blamed == NULL)
        c.blamed = change_view_entry(v, &module);
    if (c.blamed != NULL && c.blamed->command == CHANGE_PUT)
        option_references_each(v, facts, use, check_reference, &c);
}

static bool on_module(void *user, const struct change_view_item *item)
{
    struct model_ref ref = {0};
    const bool may_refer = item->part != NULL
                               ? options_schema_of(item->part->resource->module.compiled) != NULL
                               : str_contains(item->value, STR("\"x-reference\":"));
    if (may_refer && model_key_parse(item->key, &ref))
        route_index_add_users(user, ref.ns, MODEL_MODULE, ref.name);
    return true;
}

void option_references_add_users(struct change_view *v, struct str ns,
                                 struct route_index_terms *terms)
{
    for (const struct builtin_modules_file *f = builtin_modules_files; f->name != NULL; f++)
        route_index_add_users(terms, ns, MODEL_MODULE, str_of(f->name));
    change_view_each(v, &(struct model_ref){.kind = MODEL_MODULE, .ns = ns}, on_module, terms);
}
