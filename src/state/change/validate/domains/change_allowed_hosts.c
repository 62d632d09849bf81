#include "state/change/validate/domains/change_allowed_hosts.h"

#include <stdio.h>
#include <string.h>

#include "config/model/roles.h"
#include "config/routing/host_index.h"
#include "config/routing/host_pattern.h"
#include "state/change/validate/change_check.h"

enum { WARNINGS_MAX = 10, FIELD_SIZE = 40 };

/* The compiled allowedHosts of one namespace. */
struct allowed {
    VEC_OF(struct host_pattern *);
    struct str ns; /* borrowed; empty: none is loaded */
    bool is_confined;
};

struct check {
    const struct change_hosts_request *request;
    const struct change_part *part; /* the one being checked */
    struct allowed allowed;
    bool is_admin;
    size_t warnings;
};

static void allowed_finish(struct allowed *a)
{
    for (size_t i = 0; i < a->n; i++)
        host_pattern_destroy(a->v[i]);
    free(a->v);
    *a = (struct allowed){0};
}

/* An entry or a namespace that cannot be read allows nothing. */
static void allowed_load(struct allowed *a, struct change_view *view, struct str ns)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = ns};
    const struct change_part *part = NULL;
    struct str value = {0};
    struct err e = {0};
    if (str_eq(a->ns, ns))
        return;
    allowed_finish(a);
    a->ns = ns;
    if (!change_view_get(view, &ref, &part, &value))
        return;
    struct model_resource *stored =
        part == NULL ? model_decode_stored(MODEL_NAMESPACE, store_value_json(value), &e) : NULL;
    const struct model_resource *r = part != NULL ? part->resource : stored;
    a->is_confined = r == NULL || r->namespace.allowed_hosts.n > 0;
    for (size_t i = 0; r != NULL && i < r->namespace.allowed_hosts.n; i++) {
        struct host_pattern *p = NULL;
        if (host_pattern_create(str_of(r->namespace.allowed_hosts.v[i]), &p, NULL) == ERR_OK)
            vec_push(a, p); /* NOLINT(bugprone-sizeof-expression): the elements are pointers */
    }
    model_destroy(stored);
}

static bool allows(const struct allowed *a, const struct host_pattern *p)
{
    uint64_t steps = 0;
    for (size_t i = 0; i < a->n; i++) {
        if (host_pattern_covers(a->v[i], p, &steps))
            return true;
    }
    return !a->is_confined;
}

bool change_allowed_hosts_is_set(struct change_view *view, struct str ns)
{
    struct allowed a = {0};
    allowed_load(&a, view, ns);
    const bool is_set = a.is_confined;
    allowed_finish(&a);
    return is_set;
}

static void report_outside(struct check *c, size_t i, bool is_regex)
{
    struct change_result *result = c->request->result;
    const char *text = c->part->resource->domain.patterns.v[i];
    char field[FIELD_SIZE];
    (void)snprintf(field, sizeof(field), "patterns[%zu]", i);
    if (!c->is_admin) {
        (void)err_set_reason(&result->error, ERR_REASON_OUTSIDE_ALLOWED_HOSTS,
                             "%s: %s: %.80s is not within allowedHosts of its namespace: %s",
                             c->part->label.p, field, text,
                             is_regex ? "use exact hosts or wildcards, not a regular expression"
                                      : "ask a global admin to allow it");
    } else if (c->warnings++ < WARNINGS_MAX) {
        change_check_problem(&result->warnings, c->part->path, field,
                             "%s: %.80s is not within allowedHosts of its namespace",
                             c->part->label.p, text);
    }
}

static void check_domain(struct check *c)
{
    const struct model_domain *d = &c->part->resource->domain;
    const struct model_domain *before = c->part->before != NULL ? &c->part->before->domain : NULL;
    allowed_load(&c->allowed, c->request->view, c->part->ref.ns);
    for (size_t i = 0; c->allowed.is_confined && i < d->patterns.n; i++) {
        struct host_pattern *p = NULL;
        const bool is_old =
            before != NULL && change_hosts_position(before, d->patterns.v[i]) < before->patterns.n;
        if (!is_old && c->request->result->error.code == ERR_OK &&
            host_pattern_create(str_of(d->patterns.v[i]), &p, NULL) == ERR_OK &&
            !allows(&c->allowed, p))
            report_outside(c, i, host_pattern_is_regex(p));
        host_pattern_destroy(p);
    }
}

static void check_entries(const struct check *c)
{
    const struct model_strings *list = &c->part->resource->namespace.allowed_hosts;
    struct model_problems *problems = &c->request->result->problems;
    for (size_t i = 0; i < list->n; i++) {
        struct host_pattern *p = NULL;
        struct err e = {0};
        char field[FIELD_SIZE];
        (void)snprintf(field, sizeof(field), "allowedHosts[%zu]", i);
        if (host_pattern_create(str_of(list->v[i]), &p, &e) != ERR_OK)
            change_check_problem(problems, c->part->path, field, "%s", e.msg);
        host_pattern_destroy(p);
    }
}

static bool warn_if_outside(void *user, const struct host_index_claim *claim)
{
    struct check *c = user;
    const struct model_ref ref = {
        .kind = MODEL_DOMAIN, .ns = claim->rank.ns, .name = claim->rank.name};
    if (allows(&c->allowed, claim->pattern) || change_view_entry(c->request->view, &ref) != NULL)
        return true;
    change_check_problem(&c->request->result->warnings, c->part->path, "allowedHosts",
                         "domain %.*s/%.*s: %.80s is not within allowedHosts; it keeps serving "
                         "until you remove it",
                         STR_ARG(ref.ns), STR_ARG(ref.name), claim->text);
    return ++c->warnings < WARNINGS_MAX;
}

static bool is_changed(const struct change_part *part)
{
    static const struct model_strings none;
    const struct model_strings *a =
        part->before != NULL ? &part->before->namespace.allowed_hosts : &none;
    const struct model_strings *b =
        part->resource != NULL ? &part->resource->namespace.allowed_hosts : &none;
    bool changed = a->n != b->n;
    for (size_t i = 0; !changed && i < a->n; i++)
        changed = strcmp(a->v[i], b->v[i]) != 0;
    return changed;
}

/* Deleting counts as a change: the namespace's admin could create it again without the list. */
static void check_namespace(struct check *c)
{
    const struct change_hosts_request *r = c->request;
    const bool is_put = c->part->command == CHANGE_PUT;
    if (!is_changed(c->part) ||
        roles_check_everywhere(r->roles, ROLES_ADMIN,
                               is_put ? "change allowedHosts of a namespace"
                                      : "delete a namespace with allowedHosts",
                               &r->result->error) != ERR_OK ||
        !is_put)
        return;
    check_entries(c);
    allowed_load(&c->allowed, r->view, c->part->ref.name);
    if (c->allowed.is_confined)
        (void)host_index_each_in_namespace(change_claims_get(r->claims, change_view_read(r->view)),
                                           c->part->ref.name, warn_if_outside, c);
}

void change_allowed_hosts_check(const struct change_hosts_request *r)
{
    struct check c = {.request = r, .is_admin = roles_in(r->roles, STR("*")) == ROLES_ADMIN};
    for (size_t i = 0; i < r->n && r->result->error.code == ERR_OK && !r->is_restore; i++) {
        c.part = &r->parts[i];
        if (c.part->ref.kind == MODEL_NAMESPACE && change_hosts_is_written(r, c.part))
            check_namespace(&c);
        else if (change_part_is(c.part, CHANGE_PUT, MODEL_DOMAIN) &&
                 change_hosts_is_written(r, c.part))
            check_domain(&c);
    }
    allowed_finish(&c.allowed);
}
