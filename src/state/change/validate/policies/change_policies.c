#include "state/change/validate/policies/change_policies.h"

#include <stdio.h>

#include "config/model/policies/policies.h"
#include "config/routing/regexp.h"
#include "core/codec/json/json.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/services/change_backends.h"

enum { PATH_SIZE = 128 };

/* A name of this length may be the value itself, which no error shows. */
enum { PASTED_SECRET_MIN = 20 };

struct reference_check {
    struct change_view *view;
    const struct change_part *part;
    struct model_problems *problems;
};

static void check_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    if (change_backends_is_qualified(kind, name))
        return;
    const struct reference_check *l = user;
    const struct change_part *e = l->part;
    const struct model_ref ref = {.kind = kind,
                                  .ns = e->ref.kind == MODEL_NAMESPACE ? e->ref.name : e->ref.ns,
                                  .name = str_of(name)};
    if (change_view_awaits(l->view, &ref))
        return;
    struct model_resource *stored = NULL;
    const struct policies_field *row = policies_field_at(path);
    struct err why;
    char field[PATH_SIZE];
    const struct model_resource *r = change_view_find(l->view, &ref, &stored);
    (void)snprintf(field, sizeof(field), "policies.%s", path);
    if (r == NULL && kind == MODEL_SECRET && str_starts(str_of(path), STR("auth.")) &&
        strlen(name) >= PASTED_SECRET_MIN) {
        CHANGE_CHECK_PROBLEM_AS(l->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, e->path, field,
                                "secret not found: %.4s...; write the NAME of one, and at the top "
                                "level secrets: [{name: NAME, data: VALUE}]",
                                name);
    } else if (r == NULL) {
        CHANGE_CHECK_PROBLEM_AS(l->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, e->path, field,
                                "%s not found: %s", model_kind_name(kind), name);
    } else if (row->check_target != NULL && !row->is_target_check_new &&
               row->check_target(r, &why) != ERR_OK) {
        change_check_problem(l->problems, e->path, field, "%s", why.msg);
    }
    model_destroy(stored);
}

/* The policy's schema cannot compile a regular expression. */
static void check_client_subject(const struct change_part *e, struct model_problems *problems)
{
    const json_t *source = policies_value_at(*policies_of(e->resource), "access.clientSubject");
    struct regexp *compiled = NULL;
    struct err why;
    if (source != NULL &&
        regexp_create(json_text_str(source), REGEXP_WHOLE, &compiled, &why) != ERR_OK)
        change_check_problem(problems, e->path, "policies.access.clientSubject", "%s", why.msg);
    regexp_unref(compiled);
}

void change_policies_check(struct change_view *v, const struct change_part *e,
                           struct model_problems *problems)
{
    struct reference_check l = {v, e, problems};
    policies_each_reference(*policies_of(e->resource), check_reference, &l);
    check_client_subject(e, problems);
}

struct target_check {
    const struct change_hosts_request *request;
    const struct change_part *part;
};

/* Returns false for a restore or rollback, and for a reference that is already stored. */
static bool is_new_reference(const struct target_check *c, const char *path)
{
    const struct change_part *e = c->part;
    return change_part_is_new(e, CHANGE_FROM_STORE) &&
           (e->before == NULL || !json_equal(policies_value_at(*policies_of(e->before), path),
                                             policies_value_at(*policies_of(e->resource), path)));
}

static void check_new_target(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct target_check *c = user;
    const struct change_part *e = c->part;
    const struct policies_field *row = policies_field_at(path);
    if (!row->is_target_check_new)
        return;
    const struct model_ref ref = {.kind = kind,
                                  .ns = e->ref.kind == MODEL_NAMESPACE ? e->ref.name : e->ref.ns,
                                  .name = str_of(name)};
    struct change_result *result = c->request->result;
    struct model_resource *stored = NULL;
    struct err why;
    char field[PATH_SIZE];
    const struct model_resource *r = change_view_find(c->request->view, &ref, &stored);
    (void)snprintf(field, sizeof(field), "policies.%s", path);
    if (r != NULL && row->check_target(r, &why) != ERR_OK) {
        change_check_problem(is_new_reference(c, path) ? &result->problems : &result->warnings,
                             e->path, field, "%s", why.msg);
    }
    model_destroy(stored);
}

void change_policies_check_new_targets(const struct change_hosts_request *r)
{
    for (size_t i = 0; i < r->n; i++) {
        struct target_check c = {r, &r->parts[i]};
        if (c.part->command == CHANGE_PUT && policies_of(c.part->resource) != NULL)
            policies_each_reference(*policies_of(c.part->resource), check_new_target, &c);
    }
}

json_t *change_policies_of(struct change_view *v, struct str ns)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = ns};
    struct model_resource *stored = NULL;
    const struct model_resource *r = change_view_find(v, &ref, &stored);
    json_t *policies = r != NULL ? json_incref(r->namespace.policies) : NULL;
    model_destroy(stored);
    return policies;
}
