#include "state/change/validate/routes/change_effects.h"

#include <stdio.h>

#include "config/model/fields/checks.h"
#include "config/model/policies/policies.h"
#include "config/model/routes/backends.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"

/* One policy field of a part. */
struct place {
    const struct change_hosts_request *request;
    const struct change_part *part;
    char base[32]; /* the path of the policies */
    char field[POLICIES_PATH_SIZE];
};

static void warn(const struct place *at, const char *text)
{
    change_check_problem(&at->request->result->warnings, at->part->path, at->field, "%s: %s: %s",
                         at->part->label.p, at->field, text);
}

static void check_new(const struct place *at, const struct policies_field *f, const json_t *value)
{
    const struct change_part *part = at->part;
    struct err e;
    if (f->check_new(json_text_str(value), &e) == ERR_OK)
        return;
    const json_t *before =
        part->before != NULL ? policies_value_at(*policies_of(part->before), f->path) : NULL;
    if (!change_part_is_new(part, CHANGE_FROM_STORE) || json_equal(value, before))
        warn(at, e.msg);
    else
        change_check_problem(&at->request->result->problems, part->path, at->field, "%s", e.msg);
}

static void check_policies(struct place *at, const json_t *policies)
{
    const struct policies_table table = policies_fields();
    for (size_t i = 0; i < table.n && json_object_size(policies) > 0; i++) {
        const struct policies_field *f = &table.v[i];
        const json_t *value = f->check_new != NULL ? policies_value_at(policies, f->path) : NULL;
        if (value == NULL)
            continue;
        (void)snprintf(at->field, sizeof(at->field), "%s.%s", at->base, f->path);
        check_new(at, f, value);
    }
}

struct route_lookup {
    struct place *at;
    struct model_resource *stored; /* the last result, if it was decoded */
    bool is_new;                   /* of the section that is checked */
};

static const struct model_route *find_route(void *user, const char *name)
{
    struct route_lookup *l = user;
    const struct model_ref ref = {
        .kind = MODEL_ROUTE, .ns = l->at->part->ref.ns, .name = str_of(name)};
    const struct change_part *part = NULL;
    struct str value = {0};
    struct err e;
    if (!change_view_get(l->at->request->view, &ref, &part, &value))
        return NULL;
    if (part != NULL)
        return &part->resource->route;
    model_destroy(l->stored);
    l->stored = model_decode_stored(MODEL_ROUTE, store_value_json(value), &e);
    return l->stored != NULL ? &l->stored->route : NULL;
}

/* The other route may have been deleted since the section was stored, so that only warns. */
static void report_route_problem(void *user, const char *path, const char *text)
{
    const struct route_lookup *l = user;
    struct place *at = l->at;
    (void)snprintf(at->field, sizeof(at->field), "policies.%s", path);
    if (l->is_new)
        change_check_problem(&at->request->result->problems, at->part->path, at->field, "%s", text);
    else
        warn(at, text);
}

static void warn_of_route(void *user, const char *path, const char *text)
{
    struct place *at = ((const struct route_lookup *)user)->at;
    (void)snprintf(at->field, sizeof(at->field), "policies.%s", path);
    warn(at, text);
}

static void check_route_rules(struct place *at)
{
    const struct change_part *part = at->part;
    const json_t *before = part->before != NULL ? part->before->route.policies : NULL;
    struct route_lookup l = {.at = at};
    const struct policies_route_check c = {&part->resource->route, find_route, report_route_problem,
                                           warn_of_route, &l};
    for (const struct policy_schema *const *s = policy_schemas; *s != NULL; s++) {
        const json_t *section = json_object_get(c.route->policies, (*s)->fields[0].path);
        if ((*s)->check_route == NULL || !json_is_object(section))
            continue;
        l.is_new = change_part_is_new(part, CHANGE_FROM_STORE) &&
                   !json_equal(section, json_object_get(before, (*s)->fields[0].path));
        (*s)->check_route(&c, section);
    }
    model_destroy(l.stored);
}

static void check_backends(struct place *at, const struct model_route *route)
{
    for (size_t i = 0; i < backends_count(route); i++) {
        (void)snprintf(at->base, sizeof(at->base), "backends[%u].policies", (unsigned)i);
        check_policies(at, backends_at(route, i).policies);
    }
}

static void check_methods(struct place *at, const struct model_strings *methods)
{
    for (size_t i = 0; i < methods->n; i++) {
        struct err e;
        if (checks_method_is_known(str_of(methods->v[i])))
            continue;
        (void)snprintf(at->field, sizeof(at->field), "methods[%zu]", i);
        (void)err_set(&e, ERR_INVALID, "%s is not a registered HTTP method; check the spelling",
                      methods->v[i]);
        warn(at, e.msg);
    }
}

void change_effects_check(const struct change_hosts_request *r)
{
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *part = &r->parts[i];
        if (part->command != CHANGE_PUT || policies_of(part->resource) == NULL)
            continue;
        struct place at = {.request = r, .part = part, .base = "policies"};
        check_policies(&at, *policies_of(part->resource));
        if (part->ref.kind == MODEL_ROUTE) {
            check_route_rules(&at);
            check_backends(&at, &part->resource->route);
            check_methods(&at, &part->resource->route.methods);
        }
    }
}
