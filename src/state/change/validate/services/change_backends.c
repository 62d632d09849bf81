#include "state/change/validate/services/change_backends.h"

#include <stdio.h>
#include <string.h>

#include "config/model/policies/policies.h"
#include "config/model/routes/backends.h"
#include "config/model/services/service_sharing.h"
#include "state/change/validate/change_check.h"

bool change_backends_is_qualified(enum model_kind kind, const char *name)
{
    struct str ns;
    struct str short_name;
    return kind == MODEL_SERVICE && service_sharing_split(str_of(name), &ns, &short_name);
}

const char *change_backends_own_name(enum model_kind kind, const char *name, struct str ns)
{
    struct str owner = {0};
    struct str short_name = {0};
    const bool is_own = kind == MODEL_SERVICE &&
                        service_sharing_split(str_of(name), &owner, &short_name) &&
                        str_eq(owner, ns);
    return is_own ? short_name.p : NULL;
}

/* --- services of the same namespace --- */

struct local_check {
    struct change_view *view;
    const struct change_part *part;
    struct model_problems *problems;
};

static void check_local(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct local_check *c = user;
    const struct model_ref ref = {.kind = kind, .ns = c->part->ref.ns, .name = str_of(name)};
    if (!change_backends_is_qualified(kind, name) && !change_view_exists(c->view, &ref)) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, c->part->path, path,
                                "service not found: %s", name);
    }
}

void change_backends_check_local(struct change_view *v, const struct change_part *route,
                                 struct model_problems *problems)
{
    struct local_check c = {v, route, problems};
    backends_each_service(&route->resource->route, check_local, &c);
}

/* --- shared services --- */

struct shared_check {
    const struct change_hosts_request *request;
    const struct change_part *part;
    struct str ns;
    const char *prefix; /* of the paths of references */
};

static bool is_shared(struct change_view *v, const struct model_ref *service, struct str ns)
{
    const struct change_part *part = NULL;
    struct str value = {0};
    struct err e;
    if (!change_view_get(v, service, &part, &value))
        return false;
    if (part != NULL)
        return service_sharing_allows(&part->resource->service, ns);
    struct model_resource *r = model_decode_stored(MODEL_SERVICE, store_value_json(value), &e);
    const bool allows = r != NULL && service_sharing_allows(&r->service, ns);
    model_destroy(r);
    return allows;
}

struct search {
    const char *name;
    bool found;
};

static void find_service(void *user, enum model_kind kind, const char *name, const char *path)
{
    struct search *s = user;
    (void)path;
    s->found = s->found || (kind == MODEL_SERVICE && strcmp(name, s->name) == 0);
}

/* The owner may have withdrawn its consent since the reference was written. That must not prevent a
 * restart, a restore, a rollback or a change of other fields. */
static bool may_dangle(const struct shared_check *c, const char *name)
{
    const struct change_part *e = c->part;
    struct search s = {.name = name};
    if (!change_part_is_new(e, CHANGE_FROM_STORE))
        return true;
    if (e->before != NULL)
        policies_each_reference(*policies_of(e->before), find_service, &s);
    if (e->before != NULL && e->ref.kind == MODEL_ROUTE)
        backends_each_service(&e->before->route, find_service, &s);
    return s.found;
}

/* Reports the same for a service that does not exist as for one that is not shared. */
static void check_shared(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct shared_check *c = user;
    const struct model_ref local = {.kind = kind, .ns = c->ns, .name = str_of(name)};
    struct model_ref owned = {.kind = kind};
    struct change_view *v = c->request->view;
    struct change_result *result = c->request->result;
    char field[POLICIES_PATH_SIZE];
    if (kind != MODEL_SERVICE || !service_sharing_split(local.name, &owned.ns, &owned.name) ||
        change_view_exists(v, &local) || is_shared(v, &owned, c->ns))
        return;
    (void)snprintf(field, sizeof(field), "%s%s", c->prefix, path);
    struct model_problems *to = may_dangle(c, name) ? &result->warnings : &result->problems;
    CHANGE_CHECK_PROBLEM_AS(to, MODEL_PROBLEM_REFERENCE_NOT_FOUND, c->part->path, field,
                            "service not found, or its sharedWith does not list %.*s: %s",
                            STR_ARG(c->ns), name);
}

static void check_references(const struct change_hosts_request *r, const struct change_part *e)
{
    const bool is_route = e->ref.kind == MODEL_ROUTE;
    struct shared_check c = {r, e, is_route ? e->ref.ns : e->ref.name, "policies."};
    policies_each_reference(*policies_of(e->resource), check_shared, &c);
    c.prefix = "";
    if (is_route)
        backends_each_service(&e->resource->route, check_shared, &c);
}

/* --- warnings --- */

/* Does not look at the routes of those namespaces, which the caller may not be allowed to see. */
static void warn_of_withdrawal(const struct change_hosts_request *r, const struct change_part *e)
{
    const struct model_strings *before = &e->before->service.shared_with;
    for (size_t i = 0; i < before->n; i++) {
        if (e->command == CHANGE_PUT &&
            service_sharing_allows(&e->resource->service, str_of(before->v[i])))
            continue;
        change_check_problem(&r->result->warnings, e->path, "sharedWith",
                             "%s is no longer shared with %s: routes there cannot use it",
                             e->label.p, before->v[i]);
    }
}

static void warn_of_route(const struct change_hosts_request *r, const struct change_part *e)
{
    const struct model_route *route = &e->resource->route;
    bool has_weight = backends_count(route) == 0;
    bool can_retry = route->forwarding.retry_on.n == 0;
    for (size_t i = 0; !has_weight && i < backends_count(route); i++)
        has_weight = backends_at(route, i).weight > 0;
    for (size_t i = 0; !can_retry && i < route->methods.n; i++) {
        const struct str method = str_of(route->methods.v[i]);
        can_retry = str_eq(method, STR("*")) || backends_retries_method(&route->forwarding, method);
    }
    if (!has_weight) {
        change_check_problem(&r->result->warnings, e->path, "backends",
                             "%s: all backends have weight 0, so every request fails", e->label.p);
    }
    if (!can_retry) {
        change_check_problem(&r->result->warnings, e->path, "retryOn",
                             "%s: retryOn applies only to idempotent methods and retryMethods, and "
                             "the route has none",
                             e->label.p);
    }
}

void change_backends_check(const struct change_hosts_request *r)
{
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *e = &r->parts[i];
        if (e->ref.kind == MODEL_SERVICE && e->before != NULL)
            warn_of_withdrawal(r, e);
        if (e->command != CHANGE_PUT || policies_of(e->resource) == NULL)
            continue;
        check_references(r, e);
        if (e->ref.kind == MODEL_ROUTE)
            warn_of_route(r, e);
    }
}
