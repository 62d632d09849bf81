/* A route is compared with a sample of the stored routes above it, host by host, until it wins. A
 * route that the sample lacks can only make it win, so a warning is never false. The reads add no
 * guards: a warning must not make changes conflict. */
#include "state/change/validate/routes/change_shadows.h"

#include <stdlib.h>
#include <string.h>

#include "config/routing/route_shadow.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/gaps/gap_terms.h"
#include "state/change/stored_resource.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/domains/change_hosts.h"
#include "state/change/validate/routes/route_index.h"
#include "state/change/validate/validation_cache.h"

enum { WARNINGS_MAX = 10, READS_MAX = 20000, TERM_ROUTES_MAX = 32, ROUTES_MAX = 100 };

struct check {
    const struct change_hosts_request *request;
    struct validation_cache *facts;
    struct route_index *index;
    struct store_read *read;
    size_t reads;
    size_t samples;

    /* Of the current route: */
    const struct model_route *route;
    struct route_index_keys near;
    const struct model_route *winner;
    bool may_win;
};

static void on_term(void *user, uint32_t term)
{
    struct check *c = user;
    route_index_sample(c->index, c->read, term, c->near.n + TERM_ROUTES_MAX, &c->near);
}

/* Returns NULL for a route of another namespace, and for one that the request changes. */
static const struct model_route *stored_route(struct check *c, struct str key)
{
    struct model_ref ref;
    struct str value = {0};
    if (!model_key_parse(key, &ref) || !str_eq(ref.ns, str_of(c->route->ns)))
        return NULL;
    const struct change_part *part = change_view_entry(c->request->view, &ref);
    if ((part != NULL && (!part->same || str_eq(ref.name, str_of(c->route->name)))) ||
        !store_get(c->read, STORE_RESOURCES, key, &value))
        return NULL;
    c->reads++;
    const struct validation_cache_route *stored = validation_cache_route(c->facts, key, value);
    return stored != NULL ? stored->route : NULL;
}

/* host is that of a domain, or NULL for the route's own. */
static void compare(struct check *c, const char *host)
{
    struct model_route placed = *c->route;
    char *name = host != NULL ? mem_strdup(host) : NULL;
    if (host != NULL)
        placed.match.hosts = (struct model_strings){.v = &name, .n = 1};
    c->near.n = 0;
    gap_terms_each_wider(&placed, on_term, c);
    struct route_samples all;
    route_samples_init(&all, c->near.n + 1);
    route_samples_add(&all, c->route);
    for (size_t i = 0; i < c->near.n; i++) {
        const struct model_route *other = stored_route(c, c->near.v[i]);
        if (other != NULL)
            route_samples_add(&all, other);
    }
    json_t *hosts = host != NULL ? json_pack("[s]", host) : NULL;
    c->winner =
        all.route_count > 1 ? route_shadow_find(&all, all.routes, hosts, &c->samples) : NULL;
    c->may_win = c->winner == NULL || ++c->reads > READS_MAX;
    json_decref(hosts);
    free(name);
    route_samples_finish(&all);
}

/* Only a name and "*.suffix" are samples of themselves. */
static bool is_sample(struct str pattern)
{
    pattern = str_skip(pattern, str_starts(pattern, STR("*.")) ? 1 : 0);
    for (size_t i = 0; i < pattern.len; i++) {
        if (strchr("*?[{~^", pattern.p[i]) != NULL)
            return false;
    }
    return pattern.len > 0;
}

static bool on_domain(void *user, struct str key, struct str value)
{
    struct check *c = user;
    json_t *domain = json_text_parse(store_value_json(value), NULL);
    (void)key;
    json_each (pattern, json_object_get(domain, "patterns")) {
        const bool has_sample = is_sample(json_text_str(pattern));
        if (!c->may_win)
            compare(c, has_sample ? json_string_value(pattern) : NULL);
    }
    json_decref(domain);
    return !c->may_win;
}

static void check_route(struct check *c, const struct model_route *route)
{
    const struct model_ref domains = {.kind = MODEL_DOMAIN, .ns = str_of(route->ns)};
    c->route = route;
    c->winner = NULL;
    c->may_win = false;
    if (route->match.hosts.n == 0 && route->listeners.n == 0)
        stored_resource_each(c->read, &domains, on_domain, c);
    if (c->winner == NULL && !c->may_win)
        compare(c, NULL);
}

/* The store has only the old domains, so a request that changes domains is not checked. */
void change_shadows_check(const struct change_hosts_request *r, struct validation_cache *facts,
                          struct route_index *routes)
{
    struct check c = {r, facts, routes, .read = change_view_read(r->view)};
    size_t warnings = 0;
    size_t checked = 0;
    for (size_t i = 0; i < r->n; i++) {
        if (r->is_restore || (r->parts[i].ref.kind == MODEL_DOMAIN && !r->parts[i].same))
            return;
    }
    for (size_t i = 0; i < r->n && warnings < WARNINGS_MAX && checked < ROUTES_MAX; i++) {
        const struct change_part *part = &r->parts[i];
        if (!change_part_is(part, CHANGE_PUT, MODEL_ROUTE) || !change_hosts_is_written(r, part))
            continue;
        checked++;
        check_route(&c, &part->resource->route);
        if (c.may_win)
            continue;
        warnings++;
        change_check_problem(&r->result->warnings, part->path, "paths",
                             "%s: it gets no requests: route %s wins over it%s", part->label.p,
                             c.winner->name,
                             c.route->match.hosts.n == 0 && c.winner->match.hosts.n > 0
                                 ? "; give it the hosts of its site"
                                 : "");
    }
    vec_finish(&c.near);
}
