#include "control/admin/ops/admin_workbench_route.h"

#include "config/model/fields/fields.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/policies/policies_module.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"

/* The user has chosen the route, so hosts, conditions and listeners do not apply. */
static const char *const COPIED_FIELDS[] = {
    "name",         "paths",   "methods",         "stripPath",
    "preserveHost", "rawPath", "rawPathFallback", "maxRequestBody",
};

struct description {
    admin_workbench_route_module_fn provide;
    void *user;
    json_t *policies;
    json_t *skipped;
};

static void on_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    bool *needs_server = user;
    (void)name;
    *needs_server =
        *needs_server || (kind != MODEL_MODULE && !str_starts(str_of(path), STR("auth.")));
}

/* A run has no files and no sessions. Of the stored resources, it reads only those that
 * authenticate a caller, because other policies would send a secret to the test's upstream. */
static bool needs_server(const char *name, json_t *section)
{
    json_auto_t *alone = json_pack("{s:O}", name, section);
    const struct policies_table table = policies_fields();
    bool needs = policies_value_at(alone, "auth.login") != NULL;
    policies_each_reference(alone, on_reference, &needs);
    for (size_t i = 0; !needs && i < table.n; i++) {
        const struct policies_field *f = &table.v[i];
        needs = f->is_directory && policies_value_at(alone, f->path) != NULL;
    }
    return needs;
}

/* Removes the header of an operation such as "set", or the whole list, that has a hidden value. */
static void omit_hidden_headers(const struct description *d, const char *side, json_t *operations,
                                const json_t *shown)
{
    json_auto_t *all = json_deep_copy(operations);
    json_each_member (operation, headers, all) {
        const json_t *visible = json_object_get(shown, operation);
        if (strcmp(operation, "secrets") == 0 ||
            (!json_is_object(headers) && !json_equal(headers, visible))) {
            json_push(d->skipped, json_sprintf("headers.%s.%s", side, operation));
            (void)json_object_del(operations, operation);
        }
        json_each_member (name, value, headers) {
            if (json_equal(value, json_object_get(visible, name)))
                continue;
            json_push(d->skipped, json_sprintf("headers.%s.%s.%s", side, operation, name));
            (void)json_object_del(json_object_get(operations, operation), name);
        }
        if (json_is_object(headers) &&
            json_object_size(json_object_get(operations, operation)) == 0)
            (void)json_object_del(operations, operation);
    }
}

static void add_headers(const struct description *d, json_t *stored, const json_t *shown)
{
    json_each_member (side, operations, stored) {
        json_auto_t *kept = json_deep_copy(operations);
        omit_hidden_headers(d, side, kept, json_object_get(shown, side));
        if (json_object_size(kept) > 0)
            json_put_shared(json_ensure_object(d->policies, "headers"), side, kept);
    }
}

/* Adds the stored sections that own (may be NULL) does not replace. shown has placeholders. */
static void add_policies(const struct description *d, json_t *stored, const json_t *shown,
                         const json_t *own)
{
    json_each_member (name, section, stored) {
        if (json_is_false(section) || json_object_get(own, name) != NULL)
            continue;
        if (strcmp(name, "headers") == 0)
            add_headers(d, section, json_object_get(shown, name));
        else if (needs_server(name, section) || !json_equal(section, json_object_get(shown, name)))
            json_push(d->skipped, json_string(name));
        else
            json_put(d->policies, name, json_deep_copy(section));
    }
}

static void provide_selected(void *user, const char *section, const char *name, json_t *options)
{
    const struct description *d = user;
    (void)options;
    json_put_string(policies_value_at(d->policies, section), "name", d->provide(d->user, name));
}

/* Adds "modules" and "moduleOptions" to fields. omitted may be NULL. */
static void add_modules(const struct description *d, const struct model_strings *names,
                        const struct model_strings *omitted, const json_t *shown, json_t *fields)
{
    for (size_t i = 0; i < names->n; i++) {
        if (omitted != NULL && model_strings_has(omitted, names->v[i]))
            continue;
        const char *name = d->provide(d->user, names->v[i]);
        const json_t *options =
            json_object_get(json_object_get(shown, "moduleOptions"), names->v[i]);
        json_push(json_ensure_array(fields, "modules"), json_string(name));
        if (options != NULL)
            json_put_shared(json_ensure_object(fields, "moduleOptions"), name, options);
    }
}

static void add_guards(const struct description *d, const struct model_route *route,
                       const json_t *shown, json_t *fields)
{
    for (size_t i = 0; i < guard_modules_count(route); i++) {
        const json_t *entry = json_array_get(json_object_get(shown, "guards"), i);
        json_push(json_ensure_array(fields, "guards"),
                  json_pack("{s:s, s:O*}", "name",
                            d->provide(d->user, guard_modules_name(route, i)), "options",
                            json_object_get(entry, "options")));
    }
}

static void copy_field(json_t *fields, const json_t *shown, const char *name)
{
    const json_t *value = json_object_get(shown, name);
    if (value != NULL)
        json_put_shared(fields, name, value);
}

json_t *admin_workbench_route_describe(const struct model_resource *route,
                                       const struct model_resource *ns,
                                       admin_workbench_route_module_fn provide, void *user,
                                       json_t *skipped)
{
    struct description d = {provide, user, json_object(), skipped};
    json_auto_t *shown = model_encode(route, MODEL_TO_LOG);
    json_t *fields = json_pack("{s:o}", "policies", d.policies);
    json_t *inherited = json_object();
    for (size_t i = 0; i < ARRAY_LEN(COPIED_FIELDS); i++)
        copy_field(fields, shown, COPIED_FIELDS[i]);
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_LIMITS, &f);)
        copy_field(fields, shown, f->name);
    add_policies(&d, route->route.policies, json_object_get(shown, "policies"), NULL);
    add_modules(&d, &route->route.modules, NULL, shown, fields);
    add_guards(&d, &route->route, shown, fields);
    if (ns != NULL) {
        json_auto_t *shown_ns = model_encode(ns, MODEL_TO_LOG);
        copy_field(inherited, shown_ns, "rateLimits");
        add_policies(&d, ns->namespace.policies, json_object_get(shown_ns, "policies"),
                     route->route.policies);
        add_modules(&d, &ns->namespace.modules, &route->route.skip_modules, shown_ns, inherited);
    }
    policies_module_each(d.policies, provide_selected, &d);
    return json_pack("{s:o, s:o}", "route", fields, "namespace", inherited);
}
