/* Each part is first checked on its own. The checks that involve routes (duplicate paths, users of
 * services and modules, imports) run once per namespace, on the routes that the route index
 * finds. */
#include "state/change/validate/change_check.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/policies/policies.h"
#include "config/model/routes/backends.h"
#include "config/routing/host_pattern.h"
#include "config/routing/path_pattern.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/domains/change_dns01.h"
#include "state/change/validate/modules/change_chain.h"
#include "state/change/validate/modules/change_namespace_modules.h"
#include "state/change/validate/modules/change_versions.h"
#include "state/change/validate/modules/idle_handlers.h"
#include "state/change/validate/modules/module_facts.h"
#include "state/change/validate/modules/option_references.h"
#include "state/change/validate/policies/change_policies.h"
#include "state/change/validate/routes/change_match.h"
#include "state/change/validate/routes/route_conflicts.h"
#include "state/change/validate/services/change_backends.h"

enum {
    USERS_NAMED = 5,  /* users listed in a message; the rest are counted */
    COUNT_MAX = 1000, /* counting stops here */
    USERS_TEXT_MAX = (USERS_NAMED + 1) * MODEL_LABEL_SIZE,
    TEXT_MAX = ERR_MESSAGE_MAX,
    PATH_MAX_BYTES = 512,
};

/* The resources that still use a deleted resource. */
struct users {
    size_t n;
    bool is_reported; /* already reported as its remaining content */
    struct buf text;
};

struct namespaces {
    VEC_OF(struct str);
};

struct check {
    struct change_view *view;
    struct validation_cache *facts;
    struct change_part *parts;
    size_t n;
    struct model_problems *problems;
    struct model_problems *warnings;
    struct err *error;
    struct users *users; /* one per part */
    struct namespaces namespaces;
    bool deletes; /* some part is a deletion, or may change a collection or module of a policy */
    bool puts_modules; /* some part puts a module */
    bool deletes_modules;
    json_t *canaries; /* by namespace, as canaries_of() returns them */
    /* In the namespace being checked: */
    struct route_conflicts conflicts;
    struct route_index_terms terms; /* of the stored routes that the request affects */
};

void change_check_problem(struct model_problems *problems, const char *path, const char *field,
                          const char *fmt, ...)
{
    char at[PATH_MAX_BYTES];
    char text[TEXT_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    (void)snprintf(at, sizeof(at), "%s%s%s", path, *path != '\0' && *field != '\0' ? "." : "",
                   field);
    model_problems_add(problems, at, "%s", text);
}

/* Rejects a DELETE: as the error if it is the only part, otherwise as a problem. */
static void reject_delete(struct check *c, const struct change_part *e,
                          enum model_problem_code code, const char *text)
{
    const enum err_reason reason =
        code == MODEL_PROBLEM_IN_USE ? ERR_REASON_IN_USE : ERR_REASON_NOT_EMPTY;
    if (c->n != 1)
        CHANGE_CHECK_PROBLEM_AS(c->problems, code, e->path, "", "%s: %s", e->label.p, text);
    else if (code == MODEL_PROBLEM_NOT_FOUND)
        (void)err_set(c->error, ERR_NOT_FOUND, "%s: %s", e->label.p, text);
    else
        (void)err_set_reason(c->error, reason, "%s: %s", e->label.p, text);
}

/* --- single parts --- */

static struct model_ref ref_to(enum model_kind kind, struct str ns, const char *name)
{
    return (struct model_ref){.kind = kind, .ns = ns, .name = str_of(name)};
}

static void check_namespace(struct check *c, const struct change_part *e)
{
    struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = e->ref.ns};
    if (model_kind_has_namespace(e->ref.kind) && !change_view_exists(c->view, &ref))
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, e->path,
                                "namespace", "namespace not found: %.*s", STR_ARG(e->ref.ns));
}

static void check_route_paths(struct check *c, const struct change_part *e)
{
    const struct model_route *r = &e->resource->route;
    for (size_t i = 0; i < r->paths.n; i++) {
        struct path_pattern *p = NULL;
        struct err error = {0};
        char field[32];
        (void)snprintf(field, sizeof(field), "paths[%zu]", i);
        if (path_pattern_create(str_of(r->paths.v[i]), &p, &error) != ERR_OK)
            change_check_problem(c->problems, e->path, field, "%s", error.msg);
        path_pattern_unref(p);
    }
}

/* Returns true if the part, which may be NULL, puts a source that the module does not have yet. */
static bool is_new_source(const struct change_part *e)
{
    return e != NULL && change_part_is_new(e, CHANGE_FROM_OBJECTS) &&
           (e->before == NULL ||
            strcmp(e->resource->module.payload, e->before->module.payload) != 0);
}

/* Returns true if the part puts a route that does not list the module yet. */
static bool is_new_listing(const struct change_part *e, const char *module,
                           enum change_origin tolerated)
{
    for (size_t i = 0; e->before != NULL && i < e->before->route.modules.n; i++)
        if (strcmp(e->before->route.modules.v[i], module) == 0)
            return false;
    return change_part_is_new(e, tolerated);
}

static struct model_problems *list_for(const struct check *c, enum change_chain_level level,
                                       bool is_new)
{
    const bool rejects = level == CHANGE_CHAIN_ERROR || (level != CHANGE_CHAIN_WARNING && is_new);
    return rejects ? c->problems : c->warnings;
}

/* Returns the names of a namespace's canaries, by those of their stable modules. */
static const json_t *canaries_of(struct check *c, const char *ns)
{
    json_t *found = json_object_get(c->canaries, ns);
    if (found != NULL)
        return found;
    found = json_object();
    change_versions_find(c->view, str_of(ns), found);
    for (size_t i = 0; i < c->n; i++) {
        if (!change_part_is(&c->parts[i], CHANGE_PUT, MODEL_MODULE))
            continue;
        const struct model_module *m = &c->parts[i].resource->module;
        if (m->version_of[0] != '\0' && strcmp(m->ns, ns) == 0)
            json_put(found, m->version_of, json_string(m->name));
    }
    json_put(c->canaries, ns, found);
    return found;
}

struct canary_report {
    struct check *check;
    const struct change_part *canary; /* the part that puts it; NULL: stored */
    const struct change_part *cause;  /* otherwise the part that gets the warning */
};

/* Earlier releases did not check canaries, so only a new one is rejected. */
static void report_in_canary(void *user, size_t index, size_t other, enum change_chain_level level,
                             const char *text)
{
    const struct canary_report *r = user;
    const struct change_part *e = r->canary != NULL ? r->canary : r->cause;
    const bool is_new =
        r->canary != NULL && (is_new_source(e) || (change_part_is_new(e, CHANGE_FROM_OBJECTS) &&
                                                   strcmp(e->before->module.version_of,
                                                          e->resource->module.version_of) != 0));
    (void)index;
    (void)other;
    if (level == CHANGE_CHAIN_ERROR)
        level = CHANGE_CHAIN_ERROR_IF_NEW;
    change_check_problem(list_for(r->check, level, is_new), e->path,
                         e->ref.kind == MODEL_MODULE ? "payload" : "modules", "%s", text);
}

/* Checks the route with each canary in place of its stable module. cause is the part that puts the
 * route or one of its modules; if it is NULL, only canaries that the request puts are checked. */
static void check_canaries(struct check *c, struct module_facts *l, const struct change_part *cause)
{
    const size_t n = l->route->modules.n;
    for (size_t i = 0; i < n; i++) {
        const char *name = json_get_string(canaries_of(c, l->route->ns), l->route->modules.v[i]);
        if (name == NULL)
            continue;
        validation_cache_finish_module(&l->read[n]);
        l->read[n] = (struct change_module){0};
        l->facts[n] = NULL;
        l->parts[n] = NULL;
        module_facts_load(l, c->view, c->facts, n, name);
        struct canary_report to = {c, l->parts[n], cause};
        const struct change_chain_canary canary = {i, name, l->facts[n]};
        if (to.canary != NULL || cause != NULL)
            change_chain_check_canary(l->route, l->facts, &canary, report_in_canary, &to);
    }
}

struct route_report {
    struct check *check;
    const struct module_facts *chain;
    const struct change_part *route; /* the part that puts it */
};

static bool is_new_use(const struct route_report *r, size_t index)
{
    return is_new_source(r->chain->parts[index]) ||
           is_new_listing(r->route, r->chain->route->modules.v[index], CHANGE_FROM_OBJECTS);
}

static void report_in_route(void *user, size_t index, size_t other, enum change_chain_level level,
                            const char *text)
{
    const struct route_report *r = user;
    char field[MODULE_FACTS_FIELD_SIZE];
    module_facts_field(r->chain, index, field);
    const bool is_new = is_new_use(r, index) || is_new_use(r, other);
    change_check_problem(list_for(r->check, level, is_new), r->route->path, field, "%s", text);
}

/* Takes ownership of uses. */
static void check_option_references(struct check *c, struct module_uses uses)
{
    for (size_t i = 0; i < uses.n; i++)
        option_references_check(c->view, c->facts, &uses.v[i], c->problems);
    vec_finish(&uses);
}

static void check_handler(struct check *c, const struct module_facts *l, size_t i,
                          const struct change_part *e)
{
    const char *name = l->route->modules.v[i];
    char field[MODULE_FACTS_FIELD_SIZE];
    if (e->origin == CHANGE_FROM_OBJECTS || !is_new_listing(e, name, CHANGE_FROM_STORE) ||
        !idle_handlers_is_idle(l, i, c->parts, c->n))
        return;
    module_facts_field(l, i, field);
    change_check_problem(
        c->problems, e->path, field,
        "module \"%s\" has only a requestHandler, which never runs beside an upstream: "
        "list it under guard, export a requestModifier, or give it a path of its own",
        validation_cache_label(l->facts[i], name));
}

static void check_route_modules(struct check *c, const struct change_part *e)
{
    struct module_facts l;
    struct route_report to = {c, &l, e};
    module_facts_init(&l, c->view, c->facts, &e->resource->route);
    for (size_t i = 0; i < l.route->modules.n; i++) {
        if (l.facts[i] == NULL)
            module_facts_report_missing(&l, i, e, c->problems);
        else
            check_handler(c, &l, i, e);
    }
    change_chain_check(l.route, l.facts, report_in_route, &to);
    check_canaries(c, &l, e);
    module_facts_finish(&l);
}

static void check_guard_options(struct check *c, const struct change_part *e)
{
    const struct model_route *r = &e->resource->route;
    for (size_t i = 0; i < guard_modules_count(r); i++) {
        const json_t *options = json_object_get(r->module_options, guard_modules_name(r, i));
        if (options != NULL && json_equal(options, guard_modules_options(r, i)) == 0) {
            change_check_problem(
                c->problems, e->path, "modules",
                "module %s runs once, with the options that it has as a guard: remove it here",
                guard_modules_name(r, i));
        }
    }
}

static void check_route(struct check *c, const struct change_part *e)
{
    check_route_paths(c, e);
    change_match_check(e, c->problems);
    change_backends_check_local(c->view, e, c->problems);
    check_route_modules(c, e);
    check_guard_options(c, e);
}

static void check_domain(struct check *c, const struct change_part *e)
{
    const struct model_domain *d = &e->resource->domain;
    change_dns01_check(c->view, e->resource, c->problems);
    for (size_t i = 0; i < d->patterns.n; i++) {
        struct host_pattern *p = NULL;
        struct err error = {0};
        char field[32];
        (void)snprintf(field, sizeof(field), "patterns[%zu]", i);
        if (host_pattern_create(str_of(d->patterns.v[i]), &p, &error) != ERR_OK)
            change_check_problem(c->problems, e->path, field, "%s", error.msg);
        host_pattern_destroy(p);
    }
}

/* An unknown namespace is only a warning, because it may be created later. */
static void check_roles(struct check *c, const struct change_part *e, const json_t *given)
{
    json_t *roles = json_deep_copy(given); /* jansson's iterators take no const */
    json_each_member (ns, role, roles) {
        const struct model_ref ref = ref_to(MODEL_NAMESPACE, (struct str){0}, ns);
        if (strcmp(ns, "*") != 0 && !change_view_exists(c->view, &ref))
            change_check_problem(c->warnings, e->path, "roles", "namespace not found: %s", ns);
    }
    json_decref(roles);
}

/* Earlier releases allowed the prefix. */
static void check_module_name(struct check *c, const struct change_part *e)
{
    const bool is_new = e->before == NULL && change_part_is_new(e, CHANGE_FROM_OBJECTS);
    if (builtin_modules_has_prefix(e->ref.name)) {
        change_check_problem(list_for(c, CHANGE_CHAIN_ERROR_IF_NEW, is_new), e->path, "name",
                             "the prefix " BUILTIN_MODULES_PREFIX
                             " is for built-in modules: choose another name");
    }
}

static void check_put(struct check *c, const struct change_part *e)
{
    check_namespace(c, e);
    if (policies_of(e->resource) != NULL)
        change_policies_check(c->view, e, c->problems);
    check_option_references(c, module_uses_of(e->resource));
    if (e->ref.kind == MODEL_USER)
        check_roles(c, e, e->resource->user.roles);
    if (e->ref.kind == MODEL_TOKEN)
        check_roles(c, e, e->resource->token.roles);
    if (e->ref.kind == MODEL_ROUTE)
        check_route(c, e);
    if (e->ref.kind == MODEL_DOMAIN)
        check_domain(c, e);
    if (e->ref.kind == MODEL_MODULE) {
        check_module_name(c, e);
        change_versions_check(c->view, e, c->problems);
    }
    struct model_ref collection = {
        .kind = MODEL_COLLECTION, .ns = e->ref.ns, .name = e->ref.collection};
    if (e->ref.kind == MODEL_DOCUMENT && !change_view_exists(c->view, &collection)) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, e->path,
                                "collection", "collection not found: %.*s",
                                STR_ARG(e->ref.collection));
    }
}

/* --- remaining content of a namespace or collection --- */

static void users_add(struct users *u, const struct model_ref *ref)
{
    char label[MODEL_LABEL_SIZE];
    model_ref_label(ref, label);
    if (u->n < USERS_NAMED)
        (void)!buf_addf(&u->text, "%s%s", u->n > 0 ? ", " : "", label);
    u->n++;
}

/* Returns "a, b and 3 more". */
static const char *users_text(struct users *u)
{
    if (u->n > USERS_NAMED)
        (void)!buf_addf(&u->text, " and %zu more", u->n - USERS_NAMED);
    return buf_cstr(&u->text);
}

static bool count_remaining(void *user, const struct change_view_item *item)
{
    struct users *u = user;
    struct model_ref ref = {0};
    if (model_key_parse(item->key, &ref))
        users_add(u, &ref);
    return u->n < COUNT_MAX;
}

static void check_remaining(struct check *c, const struct change_part *e, struct users *u)
{
    char text[TEXT_MAX];
    if (u->n == 0)
        return;
    u->is_reported = true;
    (void)snprintf(text, sizeof(text), "still has %s", users_text(u));
    reject_delete(c, e, MODEL_PROBLEM_NOT_EMPTY, text);
}

/* Checks the deletion of all documents of a collection, which the request may delete too. */
static void check_range(struct check *c, const struct change_part *e)
{
    struct model_ref ref = {.kind = MODEL_COLLECTION, .ns = e->ref.ns, .name = e->ref.collection};
    const struct change_part *collection = change_view_entry(c->view, &ref);
    bool deleted = collection != NULL && collection->revision != 0;
    if (!deleted && !change_view_exists(c->view, &ref))
        reject_delete(c, e, MODEL_PROBLEM_NOT_FOUND, "not found");
}

static void check_delete(struct check *c, const struct change_part *e, struct users *u)
{
    struct model_ref scope = {.ns = e->ref.kind == MODEL_NAMESPACE ? e->ref.name : e->ref.ns};
    if (e->range) {
        check_range(c, e);
        return;
    }
    if (e->revision == 0) {
        reject_delete(c, e, MODEL_PROBLEM_NOT_FOUND, "not found");
        return;
    }
    if (e->ref.kind == MODEL_COLLECTION) {
        scope.kind = MODEL_DOCUMENT;
        scope.collection = e->ref.name;
        change_view_each(c->view, &scope, count_remaining, u);
        check_remaining(c, e, u);
    }
    if (e->ref.kind == MODEL_NAMESPACE) {
        for (int kind = 0; kind < MODEL_KIND_COUNT; kind++) {
            scope.kind = (enum model_kind)kind;
            if (model_kind_has_namespace(scope.kind))
                change_view_each(c->view, &scope, count_remaining, u);
        }
        check_remaining(c, e, u);
    }
}

/* --- routes of a namespace --- */

/* Returns the request's part for ref if it has that command, otherwise NULL. */
static const struct change_part *find(const struct check *c, enum change_command command,
                                      const struct model_ref *ref)
{
    const struct change_part *e = change_view_entry(c->view, ref);
    return e != NULL && e->command == command ? e : NULL;
}

/* A route, module or namespace that references resources of a namespace. */
struct use {
    struct check *check;
    struct str ns;
    struct model_ref user;
};

/* Checks a module that the request puts, and that a policy selects with the field at path. */
static void check_selected_module(const struct use *u, const struct change_part *put,
                                  const char *path)
{
    struct err why;
    char label[MODEL_LABEL_SIZE];
    if (find(u->check, CHANGE_PUT, &u->user) != NULL ||
        policies_field_at(path)->check_target(put->resource, &why) == ERR_OK)
        return;
    model_ref_label(&u->user, label);
    change_check_problem(u->check->problems, put->path, "payload", "policies.%s of %s: %s", path,
                         label, why.msg);
}

static void record_use(void *user, enum model_kind kind, const char *name, const char *path)
{
    const struct use *u = user;
    struct check *c = u->check;
    const char *own_name = change_backends_own_name(kind, name, u->ns);
    struct model_ref used = ref_to(kind, u->ns, name);
    if (own_name != NULL && find(c, CHANGE_DELETE, &used) == NULL)
        used.name = str_of(own_name);
    const struct change_part *deleted = find(c, CHANGE_DELETE, &used);
    const struct change_part *put = find(c, CHANGE_PUT, &used);
    if (put != NULL && kind == MODEL_MODULE && path[0] != '\0')
        check_selected_module(u, put, path);
    if (deleted != NULL && !c->users[deleted - c->parts].is_reported)
        users_add(&c->users[deleted - c->parts], &u->user);
    if (put != NULL && kind == MODEL_COLLECTION &&
        put->resource->collection.visibility != MODEL_VISIBILITY_PRIVATE) {
        char label[MODEL_LABEL_SIZE];
        model_ref_label(&u->user, label);
        change_check_problem(c->problems, put->path, "visibility",
                             "must be private: policies of %s have credentials there", label);
    }
}

/* Takes ownership of uses. */
static void record_option_uses(struct use *u, struct module_uses uses)
{
    for (size_t i = 0; i < uses.n; i++)
        option_references_each(u->check->view, u->check->facts, &uses.v[i], record_use, u);
    vec_finish(&uses);
}

/* Records the route's references to resources that the request deletes. */
static void record_uses(struct check *c, const struct model_route *r)
{
    const struct str ns = str_of(r->ns);
    struct use u = {c, ns, ref_to(MODEL_ROUTE, ns, r->name)};
    backends_each_service(r, record_use, &u);
    for (size_t i = 0; i < r->modules.n; i++)
        record_use(&u, MODEL_MODULE, r->modules.v[i], "");
    for (size_t i = 0; i < guard_modules_count(r); i++)
        record_use(&u, MODEL_MODULE, guard_modules_name(r, i), "");
    record_option_uses(&u, module_uses_of_route(r));
    policies_each_reference(r->policies, record_use, &u);
}

static void check_namespace_uses(struct check *c, struct str ns)
{
    struct use u = {c, ns, {.kind = MODEL_NAMESPACE, .name = ns}};
    struct model_resource *stored = NULL;
    const struct model_resource *r = change_view_find(c->view, &u.user, &stored);
    if (r != NULL) {
        policies_each_reference(r->namespace.policies, record_use, &u);
        for (size_t i = 0; i < r->namespace.modules.n; i++)
            record_use(&u, MODEL_MODULE, r->namespace.modules.v[i], "");
        record_option_uses(&u, module_uses_of(r));
    }
    if (stored != NULL && c->puts_modules)
        check_option_references(c, module_uses_of(stored));
    model_destroy(stored);
}

static void check_domain_uses(void *user, const struct change_part *part,
                              const struct model_resource *r)
{
    struct check *c = user;
    struct use u = {c, str_of(r->domain.ns), model_ref_of(r)};
    record_use(&u, MODEL_MODULE, r->domain.dns01.module, "");
    record_option_uses(&u, module_uses_of(r));
    if (part == NULL && c->puts_modules) {
        change_dns01_check(c->view, r, c->problems);
        check_option_references(c, module_uses_of(r));
    }
}

/* A canary version references the module that it is a version of. */
static void record_version_use(void *user, const struct model_module *m)
{
    struct check *c = user;
    struct use u = {c, str_of(m->ns), ref_to(MODEL_MODULE, str_of(m->ns), m->name)};
    record_use(&u, MODEL_MODULE, m->version_of, "");
}

struct module_report {
    struct check *check;
    const struct module_facts *chain;
};

/* Attributes the problem to a module that the request puts. A problem of other modules is not new,
 * except for a conflict caused by a new module that no longer imports one of them. */
static void report_in_module(void *user, size_t index, size_t other, enum change_chain_level level,
                             const char *text)
{
    const struct module_report *r = user;
    const struct change_part *const *parts = r->chain->parts;
    const struct change_part *e = parts[index] != NULL ? parts[index] : parts[other];
    for (size_t i = 0; e == NULL && index != other && i < r->chain->route->modules.n; i++)
        e = parts[i];
    if (e != NULL)
        change_check_problem(list_for(r->check, level, is_new_source(e)), e->path, "payload", "%s",
                             text);
}

/* Checks a stored route if the request puts one of its modules, or a canary of one. */
static void check_new_modules(struct check *c, const struct model_route *r)
{
    const struct change_part *cause = NULL;
    bool has_canary = false;
    for (size_t i = 0; i < r->modules.n + guard_modules_count(r) && cause == NULL; i++) {
        const char *name =
            i < r->modules.n ? r->modules.v[i] : guard_modules_name(r, i - r->modules.n);
        struct model_ref ref = ref_to(MODEL_MODULE, str_of(r->ns), name);
        cause = find(c, CHANGE_PUT, &ref);
        has_canary |= json_object_get(canaries_of(c, r->ns), name) != NULL;
    }
    if (cause == NULL && !has_canary)
        return;
    struct module_facts l;
    module_facts_init(&l, c->view, c->facts, r);
    struct module_report to = {c, &l};
    if (cause != NULL)
        change_chain_check(l.route, l.facts, report_in_module, &to);
    check_canaries(c, &l, cause);
    module_facts_finish(&l);
}

static bool on_route(void *user, const struct change_view_item *item)
{
    struct check *c = user;
    if (item->part != NULL) {
        if (c->deletes)
            record_uses(c, &item->part->resource->route);
        return true;
    }
    const struct validation_cache_route *r =
        validation_cache_route(c->facts, item->key, item->value);
    if (r == NULL)
        return true;
    if (c->deletes)
        record_uses(c, r->route);
    if (c->puts_modules) {
        check_new_modules(c, r->route);
        check_option_references(c, module_uses_of_route(r->route));
    }
    if (c->conflicts.paths.count > 0)
        route_conflicts_compare(&c->conflicts, r);
    return true;
}

/* Returns true if checking e needs the routes that reference it. */
static bool concerns_users(const struct change_part *e)
{
    return e->ref.kind == MODEL_MODULE || e->ref.kind == MODEL_COLLECTION ||
           change_part_is(e, CHANGE_DELETE, MODEL_SERVICE) ||
           change_part_is(e, CHANGE_DELETE, MODEL_SECRET);
}

static void check_routes_of(struct check *c, struct str ns)
{
    c->conflicts = (struct route_conflicts){.problems = c->problems, .terms = &c->terms};
    bool deletes_referable = false;
    for (size_t i = 0; i < c->n; i++) {
        const struct change_part *e = &c->parts[i];
        if (e->is_duplicate || !str_eq(e->ref.ns, ns))
            continue;
        deletes_referable |= change_part_is(e, CHANGE_DELETE, MODEL_SECRET) ||
                             change_part_is(e, CHANGE_DELETE, MODEL_SERVICE);
        if (concerns_users(e))
            route_index_add_users(&c->terms, ns, e->ref.kind, e->ref.name);
        if (change_part_is(e, CHANGE_PUT, MODEL_MODULE) &&
            e->resource->module.version_of[0] != '\0') {
            route_index_add_users(&c->terms, ns, MODEL_MODULE,
                                  str_of(e->resource->module.version_of));
        }
        if (change_part_is(e, CHANGE_PUT, MODEL_ROUTE))
            route_conflicts_add(&c->conflicts, e);
    }
    if (deletes_referable)
        option_references_add_users(c->view, ns, &c->terms);
    change_view_each_route(c->view, ns, &c->terms, on_route, c);
    vec_finish(&c->terms);
    if (c->deletes || c->puts_modules)
        check_namespace_uses(c, ns);
    if (deletes_referable || c->deletes_modules || c->puts_modules)
        change_dns01_each(c->view, ns, check_domain_uses, c);
    if (c->deletes_modules)
        change_versions_each(c->view, ns, record_version_use, c);
    route_conflicts_finish(&c->conflicts);
}

/* --- the whole request --- */

/* Returns true if checking e needs the routes of its namespace. */
static bool concerns_routes(const struct change_part *e)
{
    return concerns_users(e) || change_part_is(e, CHANGE_PUT, MODEL_ROUTE);
}

static void add_namespace(struct check *c, struct str ns)
{
    for (size_t i = 0; i < c->namespaces.n; i++)
        if (str_eq(c->namespaces.v[i], ns))
            return;
    vec_push(&c->namespaces, ns);
}

static void check_entry(struct check *c, size_t i)
{
    const struct change_part *e = &c->parts[i];
    if (e->is_duplicate) {
        CHANGE_CHECK_PROBLEM_AS(c->problems, MODEL_PROBLEM_DUPLICATE, e->path, "",
                                "%s is given twice", e->label.p);
        return;
    }
    if (e->command == CHANGE_PUT)
        check_put(c, e);
    else
        check_delete(c, e, &c->users[i]);
    c->deletes = c->deletes || e->command == CHANGE_DELETE || e->ref.kind == MODEL_COLLECTION ||
                 e->ref.kind == MODEL_MODULE;
    c->deletes_modules = c->deletes_modules || change_part_is(e, CHANGE_DELETE, MODEL_MODULE);
    c->puts_modules = c->puts_modules || change_part_is(e, CHANGE_PUT, MODEL_MODULE);
    if (concerns_routes(e))
        add_namespace(c, e->ref.ns);
    if (change_part_is(e, CHANGE_PUT, MODEL_NAMESPACE) && e->resource->namespace.modules.n > 0)
        add_namespace(c, e->ref.name);
}

static void check_uses(struct check *c)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct change_part *e = &c->parts[i];
        struct users *u = &c->users[i];
        char text[TEXT_MAX];
        if (e->command != CHANGE_DELETE || e->range || u->n == 0 || u->is_reported ||
            e->revision == 0)
            continue;
        (void)snprintf(text, sizeof(text), "still used by %s", users_text(u));
        reject_delete(c, e, MODEL_PROBLEM_IN_USE, text);
    }
}

void change_check_run(struct change_view *v, struct validation_cache *facts,
                      struct change_part *parts, size_t n, struct change_result *result)
{
    struct check c = {
        .view = v,
        .facts = facts,
        .parts = parts,
        .n = n,
        .problems = &result->problems,
        .warnings = &result->warnings,
        .error = &result->error,
        .canaries = json_object(),
        .users = mem_calloc(n > 0 ? n : 1, sizeof(struct users)),
    };
    for (size_t i = 0; i < n; i++)
        buf_init(&c.users[i].text, USERS_TEXT_MAX);
    for (size_t i = 0; i < n; i++)
        check_entry(&c, i);
    for (size_t i = 0; i < c.namespaces.n; i++) {
        check_routes_of(&c, c.namespaces.v[i]);
        change_namespace_modules_check(v, facts, parts, n, c.namespaces.v[i], result);
    }
    check_uses(&c);
    for (size_t i = 0; i < n; i++)
        buf_finish(&c.users[i].text);
    free(c.users);
    json_decref(c.canaries);
    vec_finish(&c.namespaces);
}
