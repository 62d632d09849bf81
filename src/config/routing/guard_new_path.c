#include "config/routing/guard_new_path.h"

#include <string.h>

#include "config/model/services/service_url.h"
#include "config/routing/guard_rewrite.h"
#include "config/routing/guard_source.h"
#include "config/routing/path_ambiguity.h"
#include "config/routing/path_readings.h"
#include "core/codec/json/json.h"

enum { URLS_COMPARED = 8 };

/* One target of the request's route. */
struct check {
    struct guard_cover *cover; /* gets the result */
    struct guard_new_path_services services;
    void *route;
    struct guard_settings own;
    struct backends_entry entry;
    struct route_target target;
    struct router_request request; /* with the new path */
    bool is_near;
};

/* --- the same upstream or folder --- */

static const struct model_service *service_of(const struct check *c, struct guard_settings s,
                                              struct backends_entry entry)
{
    return entry.service != NULL && entry.service[0] != '\0'
               ? c->services.find(c->services.user, s.route->ns, entry.service)
               : NULL;
}

static bool share_url(const struct model_service *a, const struct model_service *b)
{
    char keys[2][SERVICE_URL_ENDPOINT_SIZE];
    for (size_t i = 0; i < URLS_COMPARED && route_target_url(a, i) != NULL; i++) {
        const struct str base = service_url_endpoint(str_of(route_target_url(a, i)), keys[0]);
        for (size_t k = 0; k < URLS_COMPARED && route_target_url(b, k) != NULL; k++) {
            if (str_eq(base, service_url_endpoint(str_of(route_target_url(b, k)), keys[1])) &&
                strcmp(keys[0], keys[1]) == 0)
                return true;
        }
    }
    return false;
}

static bool shares_target(const struct check *c, struct guard_settings guarded)
{
    const struct model_service *own = service_of(c, c->own, c->entry);
    const bool shares_folder = json_equal(guard_settings_section(c->own, "static.root"),
                                          guard_settings_section(guarded, "static.root")) != 0;
    for (size_t i = 0; i < route_target_entry_count(guarded.route); i++) {
        const struct backends_entry entry = route_target_entry(guarded, i);
        const struct route_target target = route_target_of(guarded, entry, NULL);
        const struct model_service *other = service_of(c, guarded, entry);
        if (guard_rewrite_is_checked(&c->target, &target) &&
            (shares_folder ||
             (own != NULL && other != NULL && (own == other || share_url(own, other)))))
            return true;
    }
    return false;
}

/* --- the new path --- */

static struct guard_cover cover_of(const struct check *c, const void *target)
{
    return (struct guard_cover){c->cover->router, c->cover->settings_of,
                                .own = c->cover->settings_of(target)};
}

static bool reaches_hidden(const struct check *c, const void *denial)
{
    const struct router *router = c->cover->router;
    const void *hidden = guard_rewrite_find_hidden(router, c->request, denial);
    return hidden != NULL && shares_target(c, c->cover->settings_of(hidden)) &&
           !guard_rewrite_names_hidden(router, c->request, denial, &c->target);
}

static bool is_bypassed(struct check *c, void *target)
{
    const struct guard_settings guarded = c->cover->settings_of(target);
    if (target == c->route || !guard_rewrite_shares_host(c->own.route, guarded.route) ||
        !(guard_rewrite_is_denial(guarded.route) ? reaches_hidden(c, target)
                                                 : shares_target(c, guarded)))
        return false;
    c->cover->guarded = target;
    c->cover->lack = guard_rewrite_lacking(c->own, guarded.route);
    return c->cover->lack.policy != NULL;
}

static bool covers(struct path_ambiguity *a, void *other)
{
    return !is_bypassed(a->user, other);
}

/* The route that would serve the new path may lack a guard of that path itself. */
static enum router_result check_path(struct check *c)
{
    struct router_match m __attribute__((uninitialized));
    const struct router *router = c->cover->router;
    const enum router_result match = router_select(router, &c->request, &m);
    if (match == ROUTER_TOO_COMPLEX || (match == ROUTER_FOUND && is_bypassed(c, m.target)))
        return match;
    if (match != ROUTER_FOUND) {
        m.target = c->route;
        m.pattern = NULL;
        m.param_count = 0;
    }
    struct guard_cover cover = cover_of(c, m.target);
    const enum router_result result = guard_cover_check(&cover, &c->request, m.pattern);
    if (result == ROUTER_TOO_COMPLEX ||
        (result == ROUTER_FOUND && cover.guarded != NULL && is_bypassed(c, cover.guarded)))
        return result;
    cover = cover_of(c, c->route);
    struct path_ambiguity a = {.router = router,
                               .request = &c->request,
                               .target = c->route,
                               .options = PATH_AMBIGUITY_ALL,
                               .covers = covers,
                               .cover = &cover,
                               .user = c};
    const enum router_result spelled = path_ambiguity_check(&a, &m, c->own);
    return spelled == ROUTER_FOUND && !is_bypassed(c, a.bypassed) ? ROUTER_NO_PATH : spelled;
}

static bool on_mark(void *user, const struct guarded_paths_mark *mark)
{
    struct check *c = user;
    const struct guard_settings other =
        c->cover->settings_of(router_resolve(c->cover->router, mark->target));
    c->is_near = mark->cover != NULL && other.route != c->own.route &&
                 !guard_source_decides(c->own.route, &other.route->tags) &&
                 !guard_settings_cover(c->own, other);
    return !c->is_near;
}

static enum router_result find_mark(void *user, const struct guarded_paths *g, struct str suffix)
{
    struct check *c = user;
    (void)suffix;
    (void)guarded_paths_each_above(g, c->request.path, on_mark, c);
    return c->is_near ? ROUTER_FOUND : ROUTER_NO_PATH;
}

static enum router_result check_target(struct check *c, const struct router_request *request,
                                       const struct router_match *m)
{
    struct buf path;
    enum router_result result = ROUTER_TOO_COMPLEX;
    buf_init(&path, 4 * (request->path.len + ROUTE_TARGET_PATH_MAX));
    if (route_target_path(&c->target, request->path, m, STR(""), &path)) {
        c->request = *request;
        c->request.path = path.len > 0 ? buf_str(&path) : STR("/");
        result = path_readings_is_plain(c->request.path)
                     ? router_each_guarded(c->cover->router, request->head, find_mark, c)
                     : ROUTER_FOUND;
    }
    if (result == ROUTER_FOUND)
        result = check_path(c);
    buf_finish(&path);
    return result;
}

enum router_result guard_new_path_check(struct guard_cover *cover,
                                        const struct router_request *request,
                                        const struct router_match *m,
                                        struct guard_new_path_services services)
{
    const struct guard_settings own = cover->own;
    for (size_t i = 0; i < route_target_entry_count(own.route); i++) {
        struct check c = {cover, services, m->target, own, .entry = route_target_entry(own, i)};
        if (i == 1 && c.entry.service == NULL)
            continue; /* no split */
        c.target = route_target_of(own, c.entry, NULL);
        const enum router_result result = c.target.strips || c.target.rewrite != NULL
                                              ? check_target(&c, request, m)
                                              : ROUTER_NO_PATH;
        if (result == ROUTER_FOUND) {
            cover->fix =
                (struct guard_claim_fix){.text = "add the tag " RESTRICTIONS_BYPASS_TAG " to"};
        }
        if (result != ROUTER_NO_PATH)
            return result;
    }
    return ROUTER_NO_PATH;
}
