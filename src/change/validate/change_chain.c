#include "change/validate/change_chain.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/mem.h"
#include "change/validate/change_import.h"
#include "model/backends.h"

enum { NAMED = 8 }; /* modules listed in a message */

struct chain {
    const struct model_route *route;
    const struct change_module *const *facts;
    bool *reaches; /* [from * modules.n + to]: from imports to, directly or transitively */
    change_chain_fn report;
    void *user;
};

__attribute__((format(printf, 4, 5))) static void report(const struct chain *c, size_t index,
                                                         size_t other, const char *fmt, ...)
{
    char text[CHANGE_CHAIN_TEXT_MAX];
    va_list args;
    va_start(args, fmt);
    (void)vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    c->report(c->user, index, other, CHANGE_CHAIN_ERROR, text);
}

static void report_module(const struct chain *c, size_t index, enum change_chain_level level,
                          const char *what)
{
    char text[CHANGE_CHAIN_TEXT_MAX];
    (void)snprintf(text, sizeof(text), "route %s/%s: module \"%s\" %s", c->route->ns,
                   c->route->name, c->route->modules.v[index], what);
    c->report(c->user, index, index, level, text);
}

/* Lists the modules other than `from`: "\"a\", \"b\" and 3 more", or "no other". */
static void list_others(const struct chain *c, size_t from, struct buf *out)
{
    size_t named = 0;
    const size_t others = c->route->modules.n - 1;
    for (size_t i = 0; i < c->route->modules.n && named < NAMED; i++)
        if (i != from)
            (void)!buf_addf(out, "%s\"%s\"", named++ > 0 ? ", " : "", c->route->modules.v[i]);
    if (others == 0)
        (void)!buf_addf(out, "no other");
    if (others > named)
        (void)!buf_addf(out, " and %zu more", others - named);
}

static void report_missing(const struct chain *c, size_t index, const struct change_import *import)
{
    char at[64] = "";
    struct buf others;
    if (import->line > 0)
        (void)snprintf(at, sizeof(at), " (%lld:%lld)", (long long)import->line,
                       (long long)import->column);
    buf_init(&others, CHANGE_CHAIN_TEXT_MAX);
    list_others(c, index, &others);
    report(
        c, index, index,
        "route %s/%s: module \"%s\"%s imports \"%s\", which is not one of the route's modules; it "
        "has %s",
        c->route->ns, c->route->name, c->route->modules.v[index], at, import->name,
        buf_cstr(&others));
    buf_finish(&others);
}

static void check_imports(const struct chain *c, size_t index)
{
    const struct model_strings *modules = &c->route->modules;
    const struct change_module *m = c->facts[index];
    for (size_t i = 0; m != NULL && i < m->imports.n; i++) {
        size_t found = 0;
        if (!change_import_find(modules->v[index], m->imports.v[i].name, modules, &found))
            report_missing(c, index, &m->imports.v[i]);
        else if (found < modules->n)
            c->reaches[index * modules->n + found] = true;
    }
}

/* Computes the transitive closure of the imports. */
static void close_transitively(const struct chain *c)
{
    const size_t n = c->route->modules.n;
    for (size_t through = 0; through < n; through++) {
        for (size_t from = 0; from < n; from++) {
            for (size_t to = 0; c->reaches[from * n + through] && to < n; to++)
                c->reaches[from * n + to] |= c->reaches[through * n + to];
        }
    }
}

/* Returns true if another listed module imports it, other than in an import cycle. */
static bool is_library(const struct chain *c, size_t index)
{
    const size_t n = c->route->modules.n;
    for (size_t i = 0; i < n; i++)
        if (c->reaches[i * n + index] && !c->reaches[index * n + i])
            return true;
    return false;
}

/* Returns true if an import() of another listed module may give it. */
static bool may_be_library(const struct chain *c, size_t index)
{
    const struct model_strings *modules = &c->route->modules;
    for (size_t i = 0; i < modules->n; i++) {
        const struct change_module *m = i != index ? c->facts[i] : NULL;
        for (size_t j = 0; m != NULL && j < m->dynamic_imports.n; j++) {
            const char *name = m->dynamic_imports.v[j];
            size_t found = 0;
            if (str_eq(str_of(name), STR("*")) ||
                (change_import_find(modules->v[i], name, modules, &found) && found == index))
                return true;
        }
    }
    return false;
}

/* Returns true if the module exports fetchUpstream, itself or through "export * from". */
static bool exports_fetch_upstream(const struct chain *c, size_t index)
{
    const struct model_strings *modules = &c->route->modules;
    const struct change_module *m = c->facts[index];
    if (m == NULL || m->chooses_upstream || !m->exports_all)
        return m != NULL && m->chooses_upstream;
    for (size_t i = 0; i < m->imports.n; i++) {
        size_t found = 0;
        if (change_import_find(modules->v[index], m->imports.v[i].name, modules, &found) &&
            found < modules->n && c->facts[found] != NULL && c->facts[found]->chooses_upstream)
            return true;
    }
    return false;
}

static void check_conflicts(const struct chain *c)
{
    const size_t n = c->route->modules.n;
    size_t first = n;
    for (size_t i = 0; i < n; i++) {
        if (is_library(c, i) || !exports_fetch_upstream(c, i))
            continue;
        if (first == n) {
            first = i;
            continue;
        }
        report(c, i, first,
               "route %s/%s: modules \"%s\" and \"%s\" both export fetchUpstream: only one module "
               "of a route may choose the upstream",
               c->route->ns, c->route->name, c->route->modules.v[first], c->route->modules.v[i]);
    }
}

/* Returns why a module that the route calls may still skip a guard, or NULL. */
static const char *doubt_about(const struct change_module *m, bool has_service)
{
    const unsigned early =
        CHANGE_REQUEST_HANDLER | CHANGE_REQUEST_MODIFIER | CHANGE_FETCH_UPSTREAM | CHANGE_PROGRAM;
    if (has_service && m->knows_functions && (m->functions & early) == CHANGE_REQUEST_HANDLER) {
        return "has a requestHandler, which is not called on a route with a service: use a "
               "requestModifier, which runs before the upstream request";
    }
    return m->doubtful;
}

/* Reports a module that is not a library, and has an export that only looks like a handler or no
 * function that the route calls. */
static void check_functions(const struct chain *c, size_t index)
{
    const struct change_module *m = c->facts[index];
    const unsigned with_service = CHANGE_FETCH_UPSTREAM | CHANGE_RESPONSE_MODIFIER;
    const bool has_service = backends_has_service(c->route);
    const unsigned never = has_service ? CHANGE_REQUEST_HANDLER : with_service;
    if (m == NULL || is_library(c, index))
        return;
    if (m->unusable != NULL && m->misspelt == NULL) {
        const bool is_certain = !may_be_library(c, index);
        report_module(c, index, is_certain ? CHANGE_CHAIN_ERROR_IF_NEW : CHANGE_CHAIN_WARNING,
                      m->unusable);
        return;
    }
    if (!m->knows_functions || (m->functions & ~never) != 0) {
        const char *doubt = doubt_about(m, has_service);
        if (doubt != NULL && !may_be_library(c, index))
            report_module(c, index, CHANGE_CHAIN_WARNING, doubt);
        return;
    }
    if (m->misspelt != NULL) {
        report(c, index, index,
               "route %s/%s: module \"%s\" has none of the functions that DGate calls, but %s: did "
               "you mean %s?",
               c->route->ns, c->route->name, c->route->modules.v[index], m->misspelt, m->meant);
        return;
    }
    const char *what = "has only functions that are called on routes with a service";
    if (m->functions == 0) {
        what = "has none of the functions that DGate calls, and no other module of the route "
               "imports it";
    } else if (has_service) {
        what = "has only a requestHandler, which is not called on a route with a service: use a "
               "requestModifier, which runs before the upstream request";
    }
    report_module(c, index, CHANGE_CHAIN_WARNING, what);
}

void change_chain_check(const struct model_route *route, const struct change_module *const *facts,
                        change_chain_fn report_fn, void *user)
{
    if (route->modules.n == 0)
        return;
    struct chain c = {
        .route = route,
        .facts = facts,
        .reaches = mem_calloc(route->modules.n * route->modules.n, sizeof(bool)),
        .report = report_fn,
        .user = user,
    };
    for (size_t i = 0; i < route->modules.n; i++)
        check_imports(&c, i);
    close_transitively(&c);
    check_conflicts(&c);
    for (size_t i = 0; i < route->modules.n; i++)
        check_functions(&c, i);
    free(c.reaches);
}
