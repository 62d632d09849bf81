#include "config/routing/guard_cover.h"

#include <stdio.h>
#include <string.h>

#include "config/routing/path_cover.h"
#include "config/routing/route_input.h"
#include "config/routing/route_table.h"
#include "core/base/container.h"
#include "core/codec/json/json.h"

/* A walk over the groups that cover a request. */
struct search {
    struct guard_cover *cover;
    const struct router_request *request;
    enum router_result (*visit)(struct search *s, const struct guarded_paths_group *group);
    struct str wildcard; /* of the current group's hosts */
    struct guard_settings own;
    struct path_pattern *pattern;
    const struct guard_cover_reading *reading;
    /* In the search for a precedent: */
    const char *policy;
    const struct guarded_paths_mark *replaced; /* NULL: the namespace's policy */
};

static enum router_result on_group(void *user, void *group)
{
    struct search *s = user;
    return s->visit(s, group);
}

static enum router_result on_hosts(void *user, const struct guarded_paths *g, struct str suffix)
{
    struct search *s = user;
    struct route_input in = {.request = s->request, .work = ROUTE_INPUT_WORK_MAX};
    s->wildcard = suffix;
    return route_table_each_target(guarded_paths_covers(g), &in, on_group, s);
}

static enum router_result run(struct search s)
{
    return router_each_guarded(s.cover->router, s.request->head, on_hosts, &s);
}

static const struct model_route *route_of(const struct guard_cover *c,
                                          const struct guarded_paths_mark *mark)
{
    return c->settings_of(router_resolve(c->router, mark->target)).route;
}

/* --- precedents --- */

static enum router_result find_precedent(struct search *s, const struct guarded_paths_group *group)
{
    const struct model_route *own = s->own.route;
    for (size_t i = 0; i < group->marks.n; i++) {
        const struct guarded_paths_mark *mark = &group->marks.v[i];
        const struct model_route *other = route_of(s->cover, mark);
        if (restrictions_accepts(&other->tags, restrictions_gap(s->policy)) &&
            strcmp(other->ns, own->ns) == 0 &&
            (other->match.hosts.n > 0) == (own->match.hosts.n > 0) &&
            json_equal(json_object_get(other->policies, s->policy),
                       json_object_get(own->policies, s->policy)) != 0 &&
            (s->replaced == NULL || !path_cover_is_wider(mark->pattern, s->replaced->pattern)))
            return ROUTER_FOUND;
    }
    return ROUTER_NO_PATH;
}

/* Returns true if a covering route has accepted the same replacement. A site's paths inherit its
 * policy, but not its tag. */
static bool has_precedent(struct search s, struct restrictions_lack lack,
                          const struct guarded_paths_mark *replaced)
{
    s.visit = find_precedent;
    s.policy = lack.policy;
    s.replaced = replaced;
    return lack.is_replaced && run(s) == ROUTER_FOUND;
}

/* Returns the lack of the route of s. A route that follows a precedent counts as having its tag. */
static struct restrictions_lack lacking(const struct search *s, struct guard_claim *claim)
{
    struct model_route route = *s->own.route;
    char tags[2][32];
    struct restrictions_lack lack;
    route.tags = (struct model_strings){0};
    claim->own = s->own;
    for (size_t n = 0;; n++) {
        lack = claim->guarded != NULL ? guard_claim_lacking(claim)
                                      : guard_claim_lacking_of_namespace(claim->own);
        if (n == ARRAY_LEN(tags) || !has_precedent(*s, lack, claim->mark))
            break;
        claim->has_read_request = true;
        for (size_t i = 0; n == 0 && i < s->own.route->tags.n; i++)
            vec_push(&route.tags, s->own.route->tags.v[i]);
        (void)snprintf(tags[n], sizeof(tags[n]), "accept:%s", restrictions_gap(lack.policy));
        vec_push(&route.tags, tags[n]);
        claim->own.route = &route;
    }
    claim->own = s->own;
    vec_finish(&route.tags);
    return lack;
}

/* --- the request of the route --- */

static struct guard_claim claim_of(const struct search *s, const struct guarded_paths_mark *mark)
{
    return (struct guard_claim){.guarded = route_of(s->cover, mark),
                                .mark = mark,
                                .wildcard = s->wildcard,
                                .own = s->own,
                                .pattern = s->pattern,
                                .request = s->request};
}

static enum router_result report(struct guard_cover *c, struct guard_claim *claim,
                                 struct restrictions_lack lack)
{
    c->guarded = claim->mark != NULL ? router_resolve(c->router, claim->mark->target) : NULL;
    c->lack = lack;
    c->fix = guard_claim_fix_of(claim, lack);
    return ROUTER_FOUND;
}

static bool has_passed(const struct guard_cover_memo *memo, const struct guard_cover_pass *pass)
{
    for (const struct guard_cover_pass *p = memo->v; p < memo->v + ARRAY_LEN(memo->v); p++) {
        if (p->serial == pass->serial && p->pattern == pass->pattern &&
            memcmp(p->method, pass->method, sizeof(p->method)) == 0)
            return true;
    }
    return false;
}

static enum router_result check_group(struct search *s, const struct guarded_paths_group *group)
{
    const struct str method = s->request->method;
    struct guard_cover_pass pass = {.serial = group->serial, .pattern = s->pattern};
    struct guard_cover_memo *memo =
        method.len <= sizeof(pass.method) && s->request->assumes == ROUTER_ASSUMES_NOTHING
            ? s->cover->memo
            : NULL;
    if (memo != NULL)
        memcpy(pass.method, method.p, method.len);
    if (memo != NULL && has_passed(memo, &pass))
        return ROUTER_NO_PATH;
    for (size_t i = 0; i < group->marks.n; i++) {
        struct guard_claim claim = claim_of(s, &group->marks.v[i]);
        const struct restrictions_lack lack = lacking(s, &claim);
        if (lack.policy != NULL)
            return report(s->cover, &claim, lack);
        memo = claim.has_read_request ? NULL : memo;
    }
    if (memo != NULL)
        memo->v[memo->next++ % ARRAY_LEN(memo->v)] = pass;
    return ROUTER_NO_PATH;
}

enum router_result guard_cover_check(struct guard_cover *c, const struct router_request *request,
                                     struct path_pattern *pattern)
{
    const struct search s = {c, request, check_group, .own = c->own, .pattern = pattern};
    struct guard_claim of_namespace = {.pattern = pattern, .request = request};
    const struct restrictions_lack lack = lacking(&s, &of_namespace);
    return lack.policy != NULL ? report(c, &of_namespace, lack) : run(s);
}

/* --- another request --- */

/* The route of s serves the other request. A guard that it lacks there is missing, unless the
 * original route has it. */
static enum router_result check_other(struct search *s, const struct guarded_paths_group *group)
{
    const struct guard_cover_reading *r = s->reading;
    for (size_t i = 0; i < group->marks.n; i++) {
        struct guard_claim claim = claim_of(s, &group->marks.v[i]);
        if ((r->only_guards && !restrictions_guard_spellings(claim.guarded)) ||
            lacking(s, &claim).policy == NULL)
            continue;
        claim.own = s->cover->own;
        claim.pattern = NULL;
        const struct restrictions_lack lack = guard_claim_lacking(&claim);
        if (lack.policy != NULL &&
            (r->original.len == 0 || !router_matches(claim.mark->cover, r->original)))
            return report(s->cover, &claim, lack);
    }
    return ROUTER_NO_PATH;
}

enum router_result guard_cover_check_reading(struct guard_cover *c,
                                             const struct guard_cover_reading *r)
{
    const struct router_match *m = r->match;
    return run((struct search){c, r->request, check_other,
                               .own = m != NULL ? c->settings_of(m->target) : c->own,
                               .pattern = m != NULL ? m->pattern : NULL, .reading = r});
}

enum router_result guard_cover_check_moved(struct guard_cover *c,
                                           const struct router_request *request,
                                           const struct router_match *m)
{
    if (m != NULL) {
        c->lack = guard_claim_lacking_after_move(c->own, c->settings_of(m->target), m->pattern);
        if (c->lack.policy != NULL) {
            c->guarded = m->target;
            c->fix = guard_claim_fix_of(&(struct guard_claim){.own = c->own}, c->lack);
            return ROUTER_FOUND;
        }
    }
    return guard_cover_check_reading(c, &(struct guard_cover_reading){request, .match = m});
}

/* --- the result --- */

const char *guard_cover_describe(const struct guard_cover *c, char out[GUARD_COVER_TEXT_SIZE])
{
    char what[RESTRICTIONS_TEXT_SIZE];
    char owner[MODEL_NAME_MAX + sizeof("route ")] = "the namespace";
    const struct model_route *own = c->own.route;
    const struct model_route *other = c->guarded != NULL ? c->settings_of(c->guarded).route : NULL;
    const bool is_foreign = other != NULL && strcmp(other->ns, own->ns) != 0;
    if (other != NULL) {
        (void)snprintf(owner, sizeof(owner), "%s%s",
                       is_foreign ? "a route in another namespace" : "route ",
                       is_foreign ? "" : other->name);
    }
    (void)snprintf(
        out, GUARD_COVER_TEXT_SIZE, "the %s of %s, which route %s %s; repeat it there, or %s %s%s",
        is_foreign ? c->lack.policy : restrictions_describe(c->lack, what), owner, own->name,
        c->lack.is_replaced ? "drops" : "lacks", c->fix.text,
        c->fix.is_for_guarded ? owner : "route ", c->fix.is_for_guarded ? "" : own->name);
    return out;
}
