#include "config/routing/guard_rewrite.h"

#include <string.h>

#include "config/model/policies/policies_variables.h"
#include "config/model/routes/route_match.h"
#include "config/routing/guard_claim.h"
#include "config/routing/guard_source.h"
#include "core/codec/json/json.h"
#include "core/codec/url_path.h"

#define ANY_NAME "zq7" /* one that no pattern has */

enum { DEPTH_MAX = 16 };

bool guard_rewrite_is_denial(const struct model_route *route)
{
    const json_t *section = guard_claim_denial_of(route);
    return section != NULL && json_object_get(section, "unless") == NULL;
}

/* A site's file is checked against its own denials (config/file/sites/site_rewrites.h). */
static bool lacks_denial(struct guard_settings own, const struct model_route *guarded,
                         bool may_choose)
{
    const char *site = guard_source_site(guarded);
    return (site == NULL || !str_eq(str_of(site), str_of(guard_source_site(own.route)))) &&
           !(may_choose && json_is_false(json_object_get(own.route->policies, "respond"))) &&
           restrictions_responder(own, POLICIES_REJECTS) == NULL;
}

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
    if (guard_rewrite_is_denial(guarded)) {
        return lacks_denial(own, guarded, may_choose)
                   ? (struct restrictions_lack){.policy = "respond"}
                   : nothing;
    }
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

/* --- what a denial hides --- */

static void *target_of(const struct router *router, struct router_request request, struct str path)
{
    struct router_match m __attribute__((uninitialized));
    request.path = path;
    return router_select(router, &request, &m) == ROUTER_FOUND ? m.target : NULL;
}

/* Returns the length of the path's first segments that select the denial, or 0. */
static size_t denied_length(const struct router *router, struct router_request request,
                            struct str path, const void *denial)
{
    size_t end = 0;
    for (unsigned i = 0; i < DEPTH_MAX && end < path.len; i++) {
        end = str_index(path, '/', end + 1);
        if (target_of(router, request, str_slice(path, 0, end)) == denial)
            return end;
    }
    return target_of(router, request, path) == denial ? path.len : 0;
}

void *guard_rewrite_find_hidden(const struct router *router, struct router_request request,
                                const void *denial)
{
    const size_t denied = denied_length(router, request, request.path, denial);
    struct str folder = str_slice(request.path, 0, denied > 0 ? denied : request.path.len);
    void *found = NULL;
    struct buf path;
    buf_init(&path, request.path.len + sizeof("/" ANY_NAME));
    for (unsigned i = 0; i < DEPTH_MAX && folder.len > 0 && found == NULL; i++) {
        folder.len = str_after_last(folder, '/') - 1;
        buf_clear(&path);
        if (buf_add(&path, folder) && buf_add(&path, STR("/" ANY_NAME)))
            found = target_of(router, request, buf_str(&path));
        found = found != denial ? found : NULL;
    }
    buf_finish(&path);
    return found;
}

bool guard_rewrite_names_hidden(const struct router *router, struct router_request request,
                                const void *denial, const struct route_target *t)
{
    struct str template = json_text_member(t->rewrite, "path");
    const struct str prefix = url_path_trim_slash(json_text_member(t->rewrite, "prefix"));
    struct str literal;
    struct str name;
    struct buf path;
    buf_init(&path, ROUTE_TARGET_PATH_MAX);
    bool fits = template.len > 0 || (buf_add(&path, prefix) && buf_add(&path, STR("/" ANY_NAME)));
    while (fits && policies_variables_next(&template, &literal, &name))
        fits = buf_add(&path, path.len + literal.len > 0 ? literal : STR("/")) &&
               buf_add(&path, STR(ANY_NAME));
    const bool is_named = fits && buf_add(&path, template) &&
                          denied_length(router, request, buf_str(&path), denial) > 0;
    buf_finish(&path);
    return is_named;
}
