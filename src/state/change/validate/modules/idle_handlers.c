#include "state/change/validate/modules/idle_handlers.h"

#include <string.h>

#include "config/model/model_listener.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "state/change/validate/modules/change_chain.h"

static bool is_wider(const struct model_route *a, const struct model_route *b)
{
    struct path_pattern *outer = NULL;
    struct path_pattern *inner = NULL;
    struct err e;
    const bool contains = a->paths.n == 1 && b->paths.n == 1 &&
                          path_pattern_create(str_of(a->paths.v[0]), &outer, &e) == ERR_OK &&
                          path_pattern_create(str_of(b->paths.v[0]), &inner, &e) == ERR_OK &&
                          path_cover_contains(outer, inner);
    path_pattern_unref(outer);
    path_pattern_unref(inner);
    return contains;
}

/* A site's own route follows those of its paths, so the search begins at the end. */
static bool is_inherited(const struct model_route *route, const char *module,
                         const struct change_part *parts, size_t n)
{
    while (n-- > 0) {
        if (!change_part_is(&parts[n], CHANGE_PUT, MODEL_ROUTE))
            continue;
        const struct model_route *other = &parts[n].resource->route;
        if (!backends_has_service(other) && model_strings_has(&other->modules, module) &&
            strcmp(other->ns, route->ns) == 0 && is_wider(other, route))
            return true;
    }
    return false;
}

bool idle_handlers_is_idle(const struct module_facts *l, size_t i, const struct change_part *parts,
                           size_t n)
{
    const struct model_route *route = l->route;
    const struct change_module *m = l->facts[i];
    const char *name = route->modules.v[i];
    return m != NULL && m->knows_functions && m->functions == CHANGE_REQUEST_HANDLER &&
           backends_has_service(route) && model_listener_is_site_route(route) &&
           !restrictions_accepts(&route->tags, "handler_skipped") &&
           !guard_modules_has(route, name) && !change_chain_is_library(route, l->facts, name) &&
           !is_inherited(route, name, parts, n);
}
