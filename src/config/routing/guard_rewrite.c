#include "config/routing/guard_rewrite.h"

#include <string.h>

#include "config/model/routes/route_match.h"
#include "config/routing/guard_source.h"

struct restrictions_lack guard_rewrite_lacking(struct guard_settings own,
                                               const struct model_route *guarded)
{
    static const struct restrictions_lack nothing;
    const struct model_route *route = own.route;
    const bool may_choose = !guard_source_is_translated(route);
    if (model_strings_has(&route->tags, RESTRICTIONS_BYPASS_TAG) ||
        guard_source_decides(route, &guarded->tags) ||
        (may_choose && (model_strings_has(&route->tags, "public") ||
                        route_match_clients(route->match.when) != NULL)))
        return nothing;
    const struct restrictions_lack lack = restrictions_lacking(
        &(struct restrictions_query){.a.route = guarded,
                                     .b = own,
                                     .inherited = may_choose ? NULL : route->policies,
                                     .inherits_false = !may_choose});
    return lack.is_replaced && restrictions_accepts(&route->tags, restrictions_gap(lack.policy))
               ? nothing
               : lack;
}

bool guard_rewrite_shares_host(const struct model_route *route, const struct model_route *guarded)
{
    const char *own = guard_source_site(route);
    const char *other = guard_source_site(guarded);
    if (own != NULL && other != NULL)
        return strcmp(own, other) == 0;
    return guarded->match.hosts.n > 0 || route->match.hosts.n == 0;
}

static bool changes_path(const struct route_target *t)
{
    return t->strips || t->rewrite != NULL;
}

bool guard_rewrite_is_used(struct guard_settings s)
{
    struct route_target t = route_target_of(s, (struct backends_entry){0}, NULL);
    for (size_t i = 0; !changes_path(&t) && i < backends_count(s.route); i++)
        t = route_target_of(s, backends_at(s.route, i), NULL);
    return changes_path(&t);
}

bool guard_rewrite_is_checked(const struct route_target *own, const struct route_target *guarded)
{
    return changes_path(own) && !changes_path(guarded) && str_eq(own->base, guarded->base) &&
           route_target_chosen(own).len == 0;
}
