#include "state/change/validate/modules/change_chain.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/guard_modules.h"
#include "config/model/modules/module_file.h"
#include "config/model/modules/module_import.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/fallback_route.h"
#include "config/routing/guard_claim.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum { NAMED = 8 }; /* modules listed in a message */

struct chain {
    const struct model_route *route;
    const struct change_module *const *facts;
    const struct change_chain_canary *canary; /* may be NULL */
    bool *reaches; /* [from * modules.n + to]: from imports to, directly or transitively */
    change_chain_fn report;
    void *user;
};

static const char *name_of(const struct chain *c, size_t index)
{
    return c->canary != NULL && c->canary->index == index ? c->canary->name
                                                          : c->route->modules.v[index];
}

static const struct change_module *facts_of(const struct chain *c, size_t index)
{
    return c->canary != NULL && c->canary->index == index ? c->canary->facts : c->facts[index];
}

static const char *label_of(const struct chain *c, size_t index)
{
    return validation_cache_label(facts_of(c, index), name_of(c, index));
}

/* Returns true if an import of module `from` gives the listed module `to`. */
static bool resolves_to(const struct chain *c, size_t from, const char *import, size_t to)
{
    size_t found = 0;
    return module_import_find(name_of(c, from), import, &c->route->modules, &found) && found == to;
}

__attribute__((format(printf, 5, 6))) static void report(const struct chain *c, size_t index,
                                                         size_t other,
                                                         enum change_chain_level level,
                                                         const char *fmt, ...)
{
    char text[CHANGE_CHAIN_TEXT_MAX];
    va_list args;
    if (level == CHANGE_CHAIN_WARNING &&
        model_strings_has(&c->route->tags, "accept:handler_skipped"))
        return;
    (void)snprintf(text, sizeof(text), "route %s/%s: ", c->route->ns, c->route->name);
    const size_t used = strlen(text);
    va_start(args, fmt);
    (void)vsnprintf(text + used, sizeof(text) - used, fmt, args);
    va_end(args);
    c->report(c->user, index, other, level, text);
}

const char *change_chain_problem_of(const struct model_route *route, const char *text)
{
    return text + strnlen(text, strlen("route /: ") + strlen(route->ns) + strlen(route->name));
}

static void report_module(const struct chain *c, size_t index, enum change_chain_level level,
                          const char *what)
{
    report(c, index, index, level, "module \"%s\" %s", label_of(c, index), what);
}

/* Lists the modules other than `from`: "\"a\", \"b\" and 3 more", or "no other". */
static void list_others(const struct chain *c, size_t from, struct buf *out)
{
    size_t named = 0;
    const size_t others = c->route->modules.n - 1;
    for (size_t i = 0; i < c->route->modules.n && named < NAMED; i++) {
        if (i != from) {
            (void)!buf_addf(out, "%s\"%s\"", named++ > 0 ? ", " : "",
                            validation_cache_label(c->facts[i], c->route->modules.v[i]));
        }
    }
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
    report(c, index, index, CHANGE_CHAIN_ERROR,
           "module \"%s\"%s imports \"%s\", which is not one of the route's modules; it has %s",
           label_of(c, index), at, import->name, buf_cstr(&others));
    buf_finish(&others);
}

/* A missing name is undefined, so a re-exported guard would not run. */
static void check_names(const struct chain *c, size_t index, const struct change_import *import,
                        size_t library)
{
    const struct change_module *m = facts_of(c, library);
    for (size_t i = 0; m != NULL && m->knows_exports && i < import->names.n; i++) {
        if (model_strings_has(&m->exports, import->names.v[i]))
            continue;
        report(c, index, library, CHANGE_CHAIN_WARNING,
               "module \"%s\" imports %s, which module \"%s\" does not export: it is undefined",
               label_of(c, index), import->names.v[i], label_of(c, library));
        return;
    }
}

static void check_imports(const struct chain *c, size_t index)
{
    const struct model_strings *modules = &c->route->modules;
    const struct change_module *m = facts_of(c, index);
    for (size_t i = 0; m != NULL && i < m->imports.n; i++) {
        size_t found = 0;
        if (!module_import_find(name_of(c, index), m->imports.v[i].name, modules, &found)) {
            report_missing(c, index, &m->imports.v[i]);
        } else if (found < modules->n) {
            c->reaches[index * modules->n + found] = true;
            check_names(c, index, &m->imports.v[i], found);
        }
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

static bool is_guard(const struct chain *c, size_t index)
{
    return guard_modules_has(c->route, c->route->modules.v[index]);
}

/* Returns true if another listed module imports it, other than in an import cycle. */
static bool is_library(const struct chain *c, size_t index)
{
    if (is_guard(c, index))
        return false;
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
    for (size_t i = 0; i < modules->n && !is_guard(c, index); i++) {
        const struct change_module *m = i != index ? facts_of(c, i) : NULL;
        for (size_t j = 0; m != NULL && j < m->dynamic_imports.n; j++) {
            const char *name = m->dynamic_imports.v[j];
            if (str_eq(str_of(name), STR("*")) || resolves_to(c, i, name, index))
                return true;
        }
    }
    return false;
}

/* Returns true if the module exports fetchUpstream, itself or through "export * from". */
static bool exports_fetch_upstream(const struct chain *c, size_t index)
{
    const struct model_strings *modules = &c->route->modules;
    const struct change_module *m = facts_of(c, index);
    if (m == NULL || m->chooses_upstream || !m->exports_all)
        return m != NULL && m->chooses_upstream;
    for (size_t i = 0; i < m->imports.n; i++) {
        size_t found = 0;
        if (module_import_find(name_of(c, index), m->imports.v[i].name, modules, &found) &&
            found < modules->n && facts_of(c, found) != NULL &&
            facts_of(c, found)->chooses_upstream)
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
        report(
            c, i, first, CHANGE_CHAIN_ERROR,
            "modules \"%s\" and \"%s\" both export fetchUpstream: only one module of a route may "
            "choose the upstream",
            label_of(c, first), label_of(c, i));
    }
}

/* The default import of a CommonJS module has all its exports. */
static bool takes(const struct change_import *import, const struct change_module *library,
                  const char *name)
{
    return !import->knows_names || model_strings_has(&import->names, name) ||
           (import->takes_named && strcmp(name, "default") != 0) ||
           (!library->knows_exports && model_strings_has(&import->names, "default"));
}

/* Reports a guard of a library that no module takes from it. Nothing calls that guard. */
static void check_library(const struct chain *c, size_t index, const char *guard)
{
    size_t importer = index;
    for (size_t i = 0; i < c->route->modules.n; i++) {
        const struct change_module *m = i != index ? facts_of(c, i) : NULL;
        for (size_t j = 0; m != NULL && j < m->imports.n; j++) {
            if (!resolves_to(c, i, m->imports.v[j].name, index))
                continue;
            if (takes(&m->imports.v[j], facts_of(c, index), guard))
                return;
            importer = i;
        }
    }
    if (model_strings_has(&c->route->tags, "accept:handler_skipped"))
        return;
    report(c, index, importer, CHANGE_CHAIN_SKIPPED_GUARD,
           "module \"%s\" is a library because \"%s\" imports it, so its %s never runs: move what "
           "they share to a third module, or import the handler too (if intended, add the tag "
           "accept:handler_skipped)",
           label_of(c, index), label_of(c, importer),
           strcmp(guard, "default") == 0 ? "default export" : guard);
}

/* Returns why the route calls none of a module's functions for the request, or NULL. */
static const char *why_uncalled(const struct change_module *m, bool has_service)
{
    const unsigned early =
        CHANGE_REQUEST_HANDLER | CHANGE_REQUEST_MODIFIER | CHANGE_FETCH_UPSTREAM | CHANGE_PROGRAM;
    if (!m->knows_functions)
        return NULL;
    if (m->functions == 0 && model_strings_has(&m->exports, "authenticate"))
        return "exports authenticate, which is not called in modules: use policies.auth.module";
    if (m->functions == 0 && model_strings_has(&m->exports, "upstreamModifier")) {
        return "exports upstreamModifier, which is not called in modules: use "
               "policies.upstreamModifier";
    }
    if (m->functions == 0 && model_strings_has(&m->exports, "present") &&
        model_strings_has(&m->exports, "cleanup"))
        return "is a DNS provider, which is not called in modules: use dns01 of a domain";
    if (m->functions == 0) {
        return "has none of the functions that DGate calls, and no other module of the route "
               "imports it";
    }
    if (has_service && (m->functions & early) == CHANGE_REQUEST_HANDLER) {
        return "has a requestHandler, which is not called on a route with a service: use a "
               "requestModifier, which runs before the upstream request";
    }
    if (!has_service && m->functions == CHANGE_FETCH_UPSTREAM)
        return "has only functions that are called on routes with a service";
    return NULL;
}

static bool may_have_service(const struct chain *c)
{
    bool falls_back = fallback_route_name(c->route).len > 0;
    for (size_t i = 0; falls_back && i < c->route->modules.n; i++) {
        const struct change_module *m = facts_of(c, i);
        falls_back = m == NULL || is_guard(c, i) ||
                     (m->functions & (CHANGE_REQUEST_HANDLER | CHANGE_PROGRAM)) == 0;
    }
    return falls_back || backends_has_service(c->route);
}

/* Reports a module that is not a library, and has an export that only looks like a handler or no
 * function that the route calls. */
static void check_functions(const struct chain *c, size_t index)
{
    const struct change_module *m = facts_of(c, index);
    const unsigned deciding = CHANGE_REQUEST_MODIFIER | CHANGE_REQUEST_HANDLER | CHANGE_PROGRAM;
    const char *uncalled = is_guard(c, index) ? NULL : why_uncalled(m, may_have_service(c));
    if (m->misspelt != NULL) {
        report(c, index, index, CHANGE_CHAIN_ERROR,
               "module \"%s\" has none of the functions that DGate calls, but %s: did you mean %s?",
               label_of(c, index), m->misspelt, m->meant);
    } else if (m->unusable != NULL) {
        const bool is_certain = !may_be_library(c, index);
        report_module(c, index, is_certain ? CHANGE_CHAIN_ERROR_IF_NEW : CHANGE_CHAIN_WARNING,
                      m->unusable);
    } else if (is_guard(c, index) && m->knows_functions && (m->functions & deciding) == 0) {
        report_module(c, index, CHANGE_CHAIN_ERROR,
                      "is a guard, but cannot reject a request: export requestModifier, "
                      "requestHandler or default { fetch }");
    } else if (is_guard(c, index) && m->without_result != NULL) {
        report_module(c, index, CHANGE_CHAIN_WARNING, m->without_result);
    } else if ((uncalled != NULL || m->doubtful != NULL) && !may_be_library(c, index)) {
        /* Earlier releases have no exported schemas, so these modules can be rejected. */
        const bool is_misplaced =
            uncalled != NULL && m->functions == 0 && m->options_schema != NULL;
        report_module(c, index, is_misplaced ? CHANGE_CHAIN_ERROR_IF_NEW : CHANGE_CHAIN_WARNING,
                      uncalled != NULL ? uncalled : m->doubtful);
    }
}

/* Checks the imports, and sets c->reaches, which the caller frees. */
static void follow_imports(struct chain *c)
{
    const size_t n = c->route->modules.n;
    c->reaches = mem_calloc(n * n, sizeof(bool));
    for (size_t i = 0; i < n; i++)
        check_imports(c, i);
    close_transitively(c);
}

static void check_library_guards(const struct chain *c, size_t index)
{
    const struct change_module *m = facts_of(c, index);
    for (size_t k = 0; m != NULL && k < m->guards.n; k++)
        check_library(c, index, m->guards.v[k]);
}

static void check(struct chain c)
{
    const size_t n = c.route->modules.n;
    if (n == 0)
        return;
    follow_imports(&c);
    check_conflicts(&c);
    for (size_t i = 0; i < n; i++) {
        if (is_library(&c, i))
            check_library_guards(&c, i);
        else if (facts_of(&c, i) != NULL)
            check_functions(&c, i);
    }
    free(c.reaches);
}

void change_chain_check(const struct model_route *route, const struct change_module *const *facts,
                        change_chain_fn report_fn, void *user)
{
    check((struct chain){.route = route, .facts = facts, .report = report_fn, .user = user});
}

static void ignore(void *user, size_t index, size_t other, enum change_chain_level level,
                   const char *text)
{
    (void)user;
    (void)index;
    (void)other;
    (void)level;
    (void)text;
}

static void keep_skipped_guard(void *user, size_t index, size_t other,
                               enum change_chain_level level, const char *text)
{
    struct err *found = user;
    (void)index;
    (void)other;
    if (level == CHANGE_CHAIN_SKIPPED_GUARD && found->code == ERR_OK)
        (void)err_set(found, ERR_CONFLICT, "%s", text);
}

/* Returns true if a module imports one that may hold a guard. Few routes have such a pair. */
static bool imports_guard(const struct model_route *route,
                          const struct model_module *const *modules)
{
    const struct model_strings *names = &route->modules;
    for (size_t i = 0; i < names->n; i++) {
        const json_t *compiled = modules[i] != NULL ? modules[i]->compiled : NULL;
        json_each (import, json_object_get(compiled, "imports")) {
            size_t at = 0;
            if (json_is_string(import) &&
                module_import_find(names->v[i], json_string_value(import), names, &at) &&
                at < names->n && modules[at] != NULL &&
                json_array_size(json_object_get(modules[at]->compiled, "guardExports")) > 0)
                return true;
        }
    }
    return false;
}

bool change_chain_skips_guard(const struct model_route *route,
                              const struct model_module *const *modules, struct err *e)
{
    const size_t n = route->modules.n;
    struct err found = {0};
    if (n < 2 || !imports_guard(route, modules) || guard_claim_is_provided(route))
        return false;
    struct change_module *owned = mem_calloc(n, sizeof(owned[0]));
    const struct change_module **facts = mem_calloc(n, sizeof(facts[0]));
    for (size_t i = 0; i < n; i++) {
        if (modules[i] != NULL) {
            validation_cache_read_module(modules[i]->compiled, &owned[i]);
            if (module_file_is_label(module_file_of(modules[i])))
                owned[i].file = mem_strdup(module_file_label(modules[i]));
            facts[i] = &owned[i];
        }
    }
    struct chain c = {.route = route, .facts = facts, .report = keep_skipped_guard, .user = &found};
    follow_imports(&c);
    for (size_t i = 0; i < n; i++) {
        if (is_library(&c, i))
            check_library_guards(&c, i);
    }
    free(c.reaches);
    for (size_t i = 0; i < n; i++)
        validation_cache_finish_module(&owned[i]);
    free(owned);
    free(facts);
    if (found.code != ERR_OK)
        (void)err_set(e, found.code, "%s", change_chain_problem_of(route, found.msg));
    return found.code != ERR_OK;
}

bool change_chain_is_library(const struct model_route *route,
                             const struct change_module *const *facts, const char *name)
{
    const size_t n = route->modules.n;
    struct chain c = {.route = route, .facts = facts, .report = ignore};
    bool found = false;
    follow_imports(&c);
    for (size_t i = 0; i < n; i++)
        found = found || (strcmp(route->modules.v[i], name) == 0 && is_library(&c, i));
    free(c.reaches);
    return found;
}

struct comparison {
    struct model_strings stable; /* the problems without the canary */
    change_chain_fn report;      /* NULL while those are collected */
    void *user;
};

static void compare(void *user, size_t index, size_t other, enum change_chain_level level,
                    const char *text)
{
    struct comparison *c = user;
    if (c->report == NULL)
        vec_push(&c->stable, mem_strdup(text));
    else if (!model_strings_has(&c->stable, text))
        c->report(c->user, index, other, level, text);
}

/* A program sees each request too, so it may have taken the modifier's work over. */
static bool drops_modifier(const struct change_module *stable, const struct change_module *canary)
{
    return stable != NULL && canary != NULL && canary->knows_functions &&
           (stable->functions & CHANGE_REQUEST_MODIFIER) != 0 &&
           (canary->functions & (CHANGE_REQUEST_MODIFIER | CHANGE_PROGRAM)) == 0;
}

void change_chain_check_canary(const struct model_route *route,
                               const struct change_module *const *facts,
                               const struct change_chain_canary *canary, change_chain_fn report_fn,
                               void *user)
{
    struct comparison c = {.user = user};
    change_chain_check(route, facts, compare, &c);
    c.report = report_fn;
    const struct chain chain = {
        .route = route, .facts = facts, .canary = canary, .report = compare, .user = &c};
    check(chain);
    if (drops_modifier(facts[canary->index], canary->facts)) {
        report_module(&chain, canary->index, CHANGE_CHAIN_WARNING,
                      "lacks the requestModifier or middleware of its stable module, so its "
                      "callers skip that");
    }
    model_strings_finish(&c.stable);
}
