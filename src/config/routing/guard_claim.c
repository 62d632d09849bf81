#include "config/routing/guard_claim.h"

#include <stdio.h>
#include <string.h>

#include "config/model/model_listener.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/routes/route_match.h"
#include "config/routing/guard_source.h"
#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/route_input.h"
#include "config/routing/route_rule.h"
#include "core/codec/http/trusted_proxies.h"
#include "core/codec/json/json_access.h"

typedef const struct policies_field *const *row_cursor;

static const struct restrictions_lack nothing;

/* --- one route --- */

static bool has_tag(const struct model_route *route, const char *tag)
{
    return model_strings_has(&route->tags, tag);
}

bool guard_claim_is_provided(const struct model_route *route)
{
    return guard_source_provider(&route->tags) != NULL;
}

static bool is_from_labels(const struct model_route *route)
{
    const char *provider = guard_source_provider(&route->tags);
    return provider != NULL && strcmp(provider, "docker") == 0;
}

bool guard_claim_tells_slash_apart(const struct model_route *own, const struct model_route *guarded)
{
    /* As in Traefik, /v2 is not /v2/. Only a guard keeps both. */
    if (is_from_labels(own) && is_from_labels(guarded) && !restrictions_guard_spellings(guarded))
        return true;
    return guard_source_is_translated(own) && guard_source_decides(own, &guarded->tags) &&
           restrictions_accepts(&guarded->tags, "guard_spelling");
}

const json_t *guard_claim_denial_of(const struct model_route *route)
{
    const json_t *section = json_object_get(route->policies, "respond");
    const json_int_t status = json_get_int(section, "status");
    return status == 403 || status == 404 ? section : NULL;
}

/* The response for a host's remaining paths hides nothing. */
static const json_t *denial_at(const struct model_route *route, const struct path_pattern *pattern)
{
    const json_t *section = guard_claim_denial_of(route);
    const struct str text = path_pattern_canonical(pattern);
    return str_eq(text, STR("/")) ||
                   (str_eq(text, STR("/*")) && json_object_get(section, "unless") == NULL)
               ? NULL
               : section;
}

enum guard_claim_reach guard_claim_reach_of(const struct model_route *route)
{
    if (restrictions_has_own(route) || guard_claim_denial_of(route) != NULL)
        return has_tag(route, RESTRICTIONS_BYPASS_TAG) ? GUARD_CLAIM_PAGES : GUARD_CLAIM_BELOW;
    /* Options for a module of the namespace may make it stricter. */
    return guard_settings_any((struct guard_settings){.route = route}) ||
                   json_object_size(route->module_options) > 0
               ? GUARD_CLAIM_SPELLINGS
               : GUARD_CLAIM_NONE;
}

struct path_pattern *guard_claim_cover(struct path_pattern *p, enum guard_claim_reach reach)
{
    if (reach == GUARD_CLAIM_BELOW)
        return path_cover_create(p);
    return reach == GUARD_CLAIM_PAGES ? path_pattern_ref(p) : NULL;
}

bool guard_claim_follows_domains(const struct model_route *route)
{
    return route->match.hosts.n == 0 && model_listener_uses_default_ports(route) &&
           !restrictions_accepts(&route->tags, "mtls_bypass") &&
           guard_source_implied(&route->tags) == NULL &&
           (guard_source_is_translated(route) ||
            (!has_tag(route, "public") && route_match_clients(route->match.when) == NULL));
}

/* --- the requests that a claim covers --- */

static bool lists_method(const struct model_route *route, struct str method)
{
    for (size_t i = 0; i < route->methods.n; i++) {
        const struct str listed = str_of(route->methods.v[i]);
        if (str_eq(listed, method) || str_eq(listed, STR("*")) || str_eq(method, STR("*")) ||
            (str_eq(listed, STR("GET")) && str_eq(method, STR("HEAD"))))
            return true;
    }
    return false;
}

static bool meets_methods(const struct guard_claim *c)
{
    const struct model_route *own = c->own.route;
    if (c->request != NULL)
        return lists_method(c->guarded, c->request->method);
    for (size_t i = 0; i < own->methods.n; i++) {
        if (lists_method(c->guarded, str_of(own->methods.v[i])))
            return true;
    }
    return lists_method(own, STR("HEAD")) && lists_method(c->guarded, STR("HEAD"));
}

/* Conditions that the work limit leaves undecided hold. */
static bool meets_conditions(struct guard_claim *c)
{
    struct route_input in = {.request = c->request, .work = ROUTE_INPUT_WORK_MAX};
    const struct route_rule_condition *failed = NULL;
    if (c->request == NULL || c->mark->rule == NULL || c->mark->rule->n == 0)
        return true;
    c->has_read_request = true;
    const enum route_rule_result result = route_rule_test(c->mark->rule, &in, &failed);
    return result == ROUTE_RULE_HOLDS || result == ROUTE_RULE_UNDECIDED;
}

static bool either_accepts(const struct guard_claim *c, const char *gap)
{
    return restrictions_accepts(&c->guarded->tags, gap) ||
           restrictions_accepts(&c->own.route->tags, gap);
}

/* A route that lists only methods for writing leaves the others open on purpose. */
static bool are_guards_due(struct guard_claim *c)
{
    return (meets_methods(c) ||
            (lists_method(c->guarded, STR("GET")) && !either_accepts(c, "method_bypass"))) &&
           (!either_accepts(c, "condition_bypass") || meets_conditions(c));
}

static bool lists_client(struct guard_claim *c, const json_t *ranges)
{
    struct ip_address_list list = {0};
    if (ranges == NULL || c->request == NULL)
        return false;
    c->has_read_request = true;
    json_each (text, ranges)
        (void)!ip_address_list_add(&list, json_text_str(text));
    const bool is_listed =
        trusted_proxies_list_has_all(&list, c->request->client, c->request->claims);
    ip_address_list_finish(&list);
    return is_listed;
}

/* A site with its own host stands beside a wildcard site. */
static bool is_other_site(const struct guard_claim *c)
{
    const struct model_strings *hosts = &c->own.route->match.hosts;
    bool is_more_exact = false;
    if (c->wildcard.len == 0 || guard_source_site(c->own.route) == NULL)
        return false;
    for (size_t i = 0; i < hosts->n; i++) {
        if (str_eq_nocase(str_skip(str_of(hosts->v[i]), 1), c->wildcard) && hosts->v[i][0] == '*')
            return false;
        is_more_exact |= str_ends_nocase(str_of(hosts->v[i]), c->wildcard);
    }
    return is_more_exact;
}

/* --- the exceptions of the route that serves them --- */

static bool is_same_route(const struct model_route *a, const struct model_route *b)
{
    return strcmp(a->name, b->name) == 0 && strcmp(a->ns, b->ns) == 0;
}

static bool has_own_clients(const struct guard_claim *c)
{
    const json_t *clients = route_match_clients(c->own.route->match.when);
    return clients != NULL && !guard_source_is_translated(c->own.route) &&
           json_equal(clients, route_match_clients(c->guarded->match.when)) == 0;
}

static bool has_wider_hosts(const struct guard_claim *c)
{
    return c->own.route->match.hosts.n == 0 && c->guarded->match.hosts.n > 0;
}

/* The settings of a wider route say nothing about the guarded paths. */
static bool is_wider(const struct guard_claim *c)
{
    return has_wider_hosts(c) ? path_cover_contains(c->pattern, c->mark->pattern)
                              : path_cover_is_wider(c->pattern, c->mark->pattern);
}

static bool is_exempt(const struct guard_claim *c)
{
    const struct model_route *own = c->own.route;
    return is_same_route(own, c->guarded) || has_tag(own, RESTRICTIONS_BYPASS_TAG) ||
           (c->guarded->match.hosts.n == 0 && own->match.hosts.n > 0) || is_other_site(c) ||
           guard_source_decides(own, &c->guarded->tags) ||
           (c->pattern != NULL && has_own_clients(c));
}

static bool is_same_site(const struct guard_claim *c)
{
    const char *own = guard_source_site(c->own.route);
    const char *other = guard_source_site(c->guarded);
    return own != NULL && other != NULL && strcmp(own, other) == 0;
}

/* A site's routes also have the guards that they only inherit. A wider route of the site may have
 * replaced those only if the guarded route does not inherit from it: it has conditions, or one of
 * them says "open". The guards of "/" count less than the site's. */
static bool may_have_replaced(const struct guard_claim *c)
{
    const struct model_route *own = c->own.route;
    return is_same_site(c) && (own->match.when != NULL || !model_strings_has(&own->methods, "*") ||
                               has_tag(own, "public") || has_tag(c->guarded, "public") ||
                               route_match_clients(c->guarded->match.when) != NULL ||
                               str_eq(path_pattern_canonical(c->mark->pattern), STR("/")));
}

static bool may_choose(const struct guard_claim *c)
{
    return c->pattern != NULL && !guard_source_is_translated(c->own.route) &&
           (may_have_replaced(c) || !is_wider(c));
}

/* The requests that miss the guarded route get a redirect or another fixed response. */
static bool turns_away(const struct guard_claim *c)
{
    return c->pattern != NULL &&
           restrictions_turns_away(c->own, (struct guard_settings){.route = c->guarded}) &&
           guard_settings_section(c->own, "respond.unless") == NULL &&
           path_cover_contains(c->pattern, c->mark->pattern);
}

/* A preflight has no credential. */
static bool is_preflight(const struct guard_claim *c)
{
    const struct model_strings *methods = &c->own.route->methods;
    return (c->request != NULL && c->request->assumes != ROUTER_ASSUMES_NOTHING) ||
           (c->pattern != NULL && methods->n == 1 && strcmp(methods->v[0], "OPTIONS") == 0);
}

/* --- comparisons --- */

struct comparison {
    struct guard_settings wanted;
    struct guard_settings own;
    bool is_chosen;          /* own may end or replace a guard */
    bool may_be_alternative; /* as in struct restrictions_query */
    bool is_preflight;
};

/* A name means another resource in another namespace. */
static bool shares_names(const struct comparison *x)
{
    return strcmp(x->wanted.route->ns, x->own.route->ns) == 0;
}

static struct restrictions_lack lacking_policy(const struct comparison *x,
                                               const struct policies_field *policy)
{
    static const struct model_route open;
    const json_t *own = x->own.route->policies;
    struct restrictions_query q = {.a = x->wanted,
                                   .b = x->own,
                                   .policy = policy->path,
                                   .inherited = x->is_chosen ? NULL : own,
                                   .inherits_false = !x->is_chosen,
                                   .may_be_alternative = x->may_be_alternative};
    if (policy->guard == POLICIES_AUTHENTICATES && x->is_preflight)
        return nothing;
    if (policy->guard == POLICIES_AUTHENTICATES && !shares_names(x) &&
        (!x->is_chosen || json_object_get(own, policy->path) == NULL))
        q.b = (struct guard_settings){.route = &open};
    const struct restrictions_lack lack = restrictions_lacking(&q);
    return lack.is_replaced &&
                   restrictions_accepts(&x->own.route->tags, restrictions_gap(lack.policy))
               ? nothing
               : lack;
}

static struct restrictions_lack lacking_module(const struct comparison *x)
{
    const struct model_route *wanted = x->wanted.route;
    const struct model_route *own = x->own.route;
    if (x->is_preflight || (x->is_chosen && has_tag(own, RESTRICTIONS_NO_GUARD_TAG)))
        return nothing;
    for (size_t i = 0; i < guard_modules_count(wanted); i++) {
        const char *name = guard_modules_name(wanted, i);
        const json_t *given = json_array_get(own->guards, guard_modules_find(own, name));
        if (given == NULL || !shares_names(x) ||
            (!x->is_chosen && json_equal(given, json_array_get(wanted->guards, i)) == 0))
            return (struct restrictions_lack){.policy = restrictions_guards,
                                              .element = str_of(name)};
    }
    return nothing;
}

static struct restrictions_lack lacking_guard(const struct comparison *x)
{
    struct restrictions_lack lack = nothing;
    for (row_cursor f = guard_settings_rows(); lack.policy == NULL && *f != NULL; f++) {
        if ((*f)->guard < POLICIES_SHIELDS)
            lack = lacking_policy(x, *f);
    }
    return lack.policy != NULL ? lack : lacking_module(x);
}

static bool rejects_all(struct guard_settings s)
{
    return restrictions_responder(s, POLICIES_REJECTS) != NULL;
}

/* With "unless", the denial is an allow list. Any other yields to a narrower path. */
static bool lacks_denial(struct guard_claim *c)
{
    const json_t *denial = denial_at(c->guarded, c->mark->pattern);
    const json_t *unless = json_object_get(denial, "unless");
    if (denial == NULL || !meets_methods(c) || !meets_conditions(c) || lists_client(c, unless) ||
        json_equal(denial, guard_settings_section(c->own, "respond")) != 0)
        return false;
    if (!may_choose(c))
        return true;
    if (json_is_false(json_object_get(c->own.route->policies, "respond")))
        return false;
    if (is_same_site(c) && !is_wider(c) &&
        (unless == NULL || json_object_get(c->own.route->policies, "respond") != NULL))
        return false;
    if (unless != NULL)
        return restrictions_responder(c->own, POLICIES_REJECTS_OTHERS) == NULL;
    return has_wider_hosts(c) || !path_cover_contains(c->mark->cover, c->pattern);
}

/* The strict comparison comes first, because it does not have to compare the patterns. */
static struct restrictions_lack lacking_of_claim(struct guard_claim *c)
{
    struct comparison x = {.wanted.route = c->guarded,
                           .own = c->own,
                           .may_be_alternative = c->guarded->match.when != NULL &&
                                                 c->pattern != NULL &&
                                                 !guard_source_is_translated(c->own.route),
                           .is_preflight = is_preflight(c)};
    struct restrictions_lack lack = are_guards_due(c) ? lacking_guard(&x) : nothing;
    x.is_chosen = lack.policy != NULL && may_choose(c);
    if (x.is_chosen)
        lack = lacking_guard(&x);
    if (lack.policy == NULL && lacks_denial(c))
        lack.policy = "respond";
    return lack;
}

struct restrictions_lack guard_claim_lacking(struct guard_claim *c)
{
    if (is_exempt(c))
        return nothing;
    const struct restrictions_lack lack = lacking_of_claim(c);
    /* If both have the tag, it is their site's. */
    if (lack.policy == NULL || rejects_all(c->own) || turns_away(c) ||
        (has_tag(c->own.route, "public") && !has_tag(c->guarded, "public") && may_choose(c)))
        return nothing;
    return lack;
}

struct restrictions_lack guard_claim_lacking_of_namespace(struct guard_settings own)
{
    if (own.ns == NULL || json_object_size(own.ns->policies) == 0 ||
        json_object_size(own.route->policies) == 0 ||
        guard_source_decides(own.route, &own.ns->tags))
        return nothing;
    const struct model_route plain = {.ns = own.route->ns};
    /* The rules of access add up (config/model/policies/policies_sum.h). */
    return lacking_policy(&(struct comparison){{&plain, own.ns}, own, .is_chosen = true},
                          policies_field_at("auth"));
}

struct restrictions_lack guard_claim_lacking_after_move(struct guard_settings own,
                                                        struct guard_settings other,
                                                        const struct path_pattern *pattern)
{
    if (is_same_route(own.route, other.route) || has_tag(own.route, RESTRICTIONS_BYPASS_TAG))
        return nothing;
    const json_t *denial = denial_at(other.route, pattern);
    if (denial != NULL && json_equal(denial, guard_settings_section(own, "respond")) == 0)
        return (struct restrictions_lack){.policy = "respond"};
    return lacking_guard(&(struct comparison){.wanted = other, .own = own});
}

/* --- the fix --- */

/* A tag on a wider route would lift every guard below it. */
static const char *gap_of_guarded(struct guard_claim *c)
{
    if (c->guarded == NULL || c->pattern == NULL || !is_wider(c))
        return NULL;
    if (!meets_methods(c))
        return "method_bypass";
    if (!meets_conditions(c))
        return "condition_bypass";
    return router_matches(c->mark->pattern, c->request->path) ? NULL : "path_bypass";
}

struct guard_claim_fix guard_claim_fix_of(struct guard_claim *c, struct restrictions_lack lack)
{
    const char *gap = lack.is_replaced ? restrictions_gap(lack.policy) : gap_of_guarded(c);
    struct guard_claim_fix fix = {.is_for_guarded = gap != NULL && !lack.is_replaced};
    const bool has_choice = gap == NULL && c->guarded != NULL && may_choose(c);
    if (has_choice && lack.policy == restrictions_guards)
        (void)snprintf(fix.text, sizeof(fix.text), "add the tag %s to", RESTRICTIONS_NO_GUARD_TAG);
    else if (has_choice && guard_settings_section(c->own, lack.policy) == NULL)
        (void)snprintf(fix.text, sizeof(fix.text), "set policies.%s to false on", lack.policy);
    else
        (void)snprintf(fix.text, sizeof(fix.text), "add the tag accept:%s to",
                       gap != NULL ? gap : "path_bypass");
    return fix;
}
