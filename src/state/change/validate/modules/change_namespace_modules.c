#include "state/change/validate/modules/change_namespace_modules.h"

#include <stdio.h>

#include "config/model/modules/guard_modules.h"
#include "config/model/modules/namespace_modules.h"
#include "config/model/routes/tcp_route.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/modules/change_chain.h"
#include "state/change/validate/modules/module_facts.h"

enum { FIELD_SIZE = 32 };

struct check {
    struct change_view *view;
    struct validation_cache *facts;
    struct change_result *result;
    const struct model_namespace *ns;
    struct module_facts all;          /* of the namespace's modules */
    const struct change_part *cause;  /* puts the namespace, or else a module; may be NULL */
    const struct change_part *blamed; /* for the current problem */
};

static void report(const struct check *c, struct model_problems *to, const char *field,
                   const char *text)
{
    const enum model_kind kind = c->blamed->ref.kind;
    change_check_problem(to, c->blamed->path,
                         kind == MODEL_MODULE  ? "payload"
                         : kind == MODEL_ROUTE ? field
                                               : "modules",
                         "%s", text);
}

/* Other warnings depend on the route, and are expected on some routes of a namespace. */
static void report_in_namespace(void *user, size_t index, size_t other,
                                enum change_chain_level level, const char *text)
{
    const struct check *c = user;
    char message[CHANGE_CHAIN_TEXT_MAX];
    const struct change_module *m = c->all.facts[index];
    const bool never_runs = m != NULL && m->knows_functions && m->functions == 0;
    if (level == CHANGE_CHAIN_WARNING && index == other && !never_runs)
        return;
    (void)snprintf(message, sizeof(message), "modules of namespace %s: %s", c->ns->name,
                   change_chain_problem_of(c->all.route, text));
    report(c, level == CHANGE_CHAIN_WARNING ? &c->result->warnings : &c->result->problems, "",
           message);
}

static void check_list(struct check *c)
{
    char text[CHANGE_CHAIN_TEXT_MAX];
    c->blamed = c->cause;
    for (size_t i = 0; i < c->ns->modules.n; i++) {
        const struct change_module *m = c->all.facts[i];
        if (m == NULL && c->cause->ref.kind == MODEL_NAMESPACE)
            module_facts_report_missing(&c->all, i, c->cause, &c->result->problems);
        if (m == NULL || !m->chooses_upstream)
            continue;
        (void)snprintf(text, sizeof(text),
                       "module \"%s\" exports fetchUpstream, so it cannot be in the modules of "
                       "namespace %s: list it on routes",
                       validation_cache_label(m, c->ns->modules.v[i]), c->ns->name);
        report(c, &c->result->problems, "", text);
    }
    change_chain_check(c->all.route, c->all.facts, report_in_namespace, c);
}

static void report_in_skipping_route(void *user, size_t index, size_t other,
                                     enum change_chain_level level, const char *text)
{
    const struct check *c = user;
    (void)index;
    (void)other;
    if (level == CHANGE_CHAIN_ERROR)
        report(c, &c->result->problems, "skipModules", text);
}

/* A route must not skip a module that the remaining ones import. */
static void check_skipped(struct check *c, const struct model_route *r, bool is_put)
{
    char field[FIELD_SIZE];
    for (size_t i = 0; is_put && i < r->skip_modules.n; i++) {
        (void)snprintf(field, sizeof(field), "skipModules[%zu]", i);
        if (!model_strings_has(&c->ns->modules, r->skip_modules.v[i])) {
            change_check_problem(&c->result->warnings, c->blamed->path, field,
                                 "%s is not in the modules of namespace %s", r->skip_modules.v[i],
                                 r->ns);
        }
    }
    struct model_route unguarded = *r;
    unguarded.guards = NULL;
    struct model_route *view = namespace_modules_merge(c->ns, &unguarded, false);
    struct module_facts rest;
    module_facts_init(&rest, c->view, c->facts, view);
    change_chain_check(view, rest.facts, report_in_skipping_route, c);
    module_facts_finish(&rest);
    namespace_modules_destroy(view);
}

/* An import makes a module a library, whose handlers do not run. That must not turn off a guard of
 * the other list. */
static void check_shared(struct check *c, const struct model_route *r)
{
    struct module_facts own = {0};
    char text[CHANGE_CHAIN_TEXT_MAX];
    for (size_t i = 0; i < c->ns->modules.n; i++) {
        const char *name = c->ns->modules.v[i];
        if (!model_strings_has(&r->modules, name) || model_strings_has(&r->skip_modules, name) ||
            guard_modules_has(r, name))
            continue;
        if (own.route == NULL)
            module_facts_init(&own, c->view, c->facts, r);
        if (change_chain_is_library(own.route, own.facts, name) ==
            change_chain_is_library(c->all.route, c->all.facts, name))
            continue;
        (void)snprintf(text, sizeof(text),
                       "route %s/%s and its namespace both list module \"%s\", but only one of "
                       "them imports it, "
                       "so its handlers would not run: move the shared code to another module",
                       r->ns, r->name, validation_cache_label(c->all.facts[i], name));
        report(c, &c->result->problems, "modules", text);
    }
    if (own.route != NULL)
        module_facts_finish(&own);
}

static bool on_route(void *user, const struct change_view_item *item)
{
    struct check *c = user;
    const struct validation_cache_route *stored =
        item->part == NULL ? validation_cache_route(c->facts, item->key, item->value) : NULL;
    if (item->part == NULL && stored == NULL)
        return true;
    const struct model_route *r = stored != NULL ? stored->route : &item->part->resource->route;
    c->blamed = item->part != NULL ? item->part : c->cause;
    if (c->blamed == NULL)
        return true;
    if (r->skip_modules.n > 0)
        check_skipped(c, r, item->part != NULL);
    check_shared(c, r);
    const char *first = tcp_route_is(r) ? namespace_modules_first(c->ns, r) : NULL;
    if (first != NULL) {
        change_check_problem(&c->result->warnings, c->blamed->path, "",
                             "route %s/%s rejects all connections: the namespace's module %s needs "
                             "HTTP; list it in the route's skipModules to do without it",
                             r->ns, r->name, first);
    }
    return true;
}

static const struct change_part *find_cause(const struct change_part *parts, size_t n,
                                            struct str ns)
{
    const struct change_part *module = NULL;
    for (size_t i = 0; i < n; i++) {
        if (change_part_is(&parts[i], CHANGE_PUT, MODEL_NAMESPACE) && str_eq(parts[i].ref.name, ns))
            return &parts[i];
        if (module == NULL && change_part_is(&parts[i], CHANGE_PUT, MODEL_MODULE) &&
            str_eq(parts[i].ref.ns, ns))
            module = &parts[i];
    }
    return module;
}

static bool puts_skipping_route(const struct change_part *parts, size_t n, struct str ns)
{
    for (size_t i = 0; i < n; i++) {
        if (change_part_is(&parts[i], CHANGE_PUT, MODEL_ROUTE) && str_eq(parts[i].ref.ns, ns) &&
            parts[i].resource->route.skip_modules.n > 0)
            return true;
    }
    return false;
}

static void check_namespace(struct check *c)
{
    static char any[] = "*";
    static char none[] = "";
    const struct str ns = str_of(c->ns->name);
    const struct model_route route = {
        .ns = c->ns->name, .name = any, .service = none, .modules = c->ns->modules};
    struct route_index_terms terms = {0};
    module_facts_init(&c->all, c->view, c->facts, &route);
    if (c->cause != NULL && route.modules.n > 0) {
        check_list(c);
        for (size_t i = 0; i < route.modules.n; i++)
            route_index_add_users(&terms, ns, MODEL_MODULE, str_of(route.modules.v[i]));
        if (c->cause->ref.kind == MODEL_NAMESPACE)
            route_index_add_pathless(&terms, ns);
    }
    if (c->result->problems.n == 0)
        change_view_each_route(c->view, ns, &terms, on_route, c);
    vec_finish(&terms);
    module_facts_finish(&c->all);
    c->all.route = NULL;
}

void change_namespace_modules_check(struct change_view *v, struct validation_cache *facts,
                                    const struct change_part *parts, size_t n, struct str ns,
                                    struct change_result *result)
{
    const struct model_ref ref = {.kind = MODEL_NAMESPACE, .name = ns};
    const struct change_part *part = NULL;
    struct str value = {0};
    if (!change_view_get(v, &ref, &part, &value))
        return;
    /* The text search saves decoding the namespace for each write. */
    const bool may_have_modules = part != NULL ? part->resource->namespace.modules.n > 0
                                               : str_contains(value, STR("\"modules\":"));
    if (!may_have_modules && !puts_skipping_route(parts, n, ns))
        return;
    struct model_resource *stored = NULL;
    const struct model_resource *r = change_view_find(v, &ref, &stored);
    if (r != NULL) {
        check_namespace(&(struct check){.view = v,
                                        .facts = facts,
                                        .result = result,
                                        .ns = &r->namespace,
                                        .cause = find_cause(parts, n, ns)});
    }
    model_destroy(stored);
}
