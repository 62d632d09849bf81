/* The table of gaps, and the checks that read a single resource. An explicit choice is no gap: "false"
 * in place of a policy, or a field such as tlsSkipVerify. */
#include "state/change/gaps/guard_gaps.h"

#include <stdio.h>
#include <string.h>

#include "config/model/model_listener.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/modules/namespace_modules.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "config/model/services/service_upstream.h"
#include "config/routing/guard_rewrite.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url_path.h"
#include "state/change/gaps/closed_routes.h"
#include "state/change/gaps/passed_headers.h"

enum { TEXT_SIZE = GAP_CHECK_TEXT_SIZE + 64 };

static json_t *own(const struct gap_check *c, const char *path)
{
    return policies_value_at(c->policies, path);
}

/* Returns the value that applies to the route, or NULL. */
static json_t *in_effect(const struct gap_check *c, const char *path)
{
    return json_text_unconst(guard_settings_section(c->settings, path));
}

/* Returns true if an anonymous request gets past the route's policies, and nothing says that it
 * should. Its modules may check anything. */
static bool admits_anyone(const struct gap_check *c)
{
    json_t *names = restrictions_names(c->settings);
    const bool has_none = json_array_size(names) == 0;
    json_decref(names);
    return has_none && c->route->modules.n == 0 && !gap_check_is_public(c->route) &&
           !gap_check_needs_certificate(c->scope, c->route) && in_effect(c, "respond") == NULL &&
           in_effect(c, "redirect") == NULL;
}

/* The section "quota" is one quota, or a list. Returns NULL after the last. */
static json_t *quota_at(json_t *section, size_t i)
{
    return json_is_object(section) && i == 0 ? section : json_array_get(section, i);
}

static bool is_limiting(const json_t *quota)
{
    return json_object_get(quota, "limit") != NULL ||
           json_object_size(json_object_get(quota, "groups")) > 0;
}

/* --- a guard does not run, or admits everyone --- */

/* Only for a second host, or a route that was stored before the guard. A write rejects the others. */
static bool path_bypass(struct gap_check *c)
{
    bool is_closed = false;
    for (size_t i = 0; i < c->guards.n; i++) {
        if (closed_routes_check_rewrite(c, c->guards.v[i], &is_closed))
            return true;
    }
    return false;
}

static bool exchanges_tokens(const struct gap_check *c)
{
    const json_t *options = in_effect(c, "upstreamModifier.options");
    return str_eq(json_text_member(options, "type"), STR("token_exchange"));
}

static bool cache_shared(struct gap_check *c)
{
    const json_t *cache = in_effect(c, "cache");
    return json_is_false(json_object_get(cache, "perCaller")) && exchanges_tokens(c) &&
           gap_check_found(c, "policies.cache.perCaller",
                           "callers get the responses to each other's exchanged tokens; remove it");
}

struct service_search {
    const char *ns;
    struct str wanted;
    bool is_found;
};

static void compare_service(void *user, enum model_kind kind, const char *name, const char *path)
{
    struct service_search *s = user;
    (void)path;
    s->is_found |=
        kind == MODEL_SERVICE && str_eq(backends_short_name(s->ns, str_of(name)), s->wanted);
}

static bool credential_unused(struct gap_check *c)
{
    const struct model_route *route = c->route;
    const struct str service = json_text_str(own(c, "upstreamModifier.options.service"));
    if (!str_starts(json_text_str(own(c, "upstreamModifier.name")), STR("dgate:")))
        return false;
    struct service_search s = {.ns = route->ns, .wanted = backends_short_name(route->ns, service)};
    backends_each_service(route, compare_service, &s);
    policies_each_reference(route->policies, compare_service, &s);
    policies_each_reference(c->scope->ns != NULL ? c->scope->ns->policies : NULL, compare_service,
                            &s);
    return service.len > 0 && !s.is_found &&
           gap_check_found(
               c, "policies.upstreamModifier.options.service",
               "the route does not use service %.*s, so its requests are sent unchanged",
               STR_ARG(service));
}

static bool split_skips_backend(struct gap_check *c)
{
    if (in_effect(c, "split") == NULL)
        return false;
    for (size_t i = 0; i < backends_count(c->route); i++) {
        const json_t *policies = backends_at(c->route, i).policies;
        const char *name =
            gap_check_first_passed(c, policies_value_at(policies, "headers.request.remove"));
        if (name != NULL) {
            return gap_check_found(
                c, "policies.split",
                "the canary gets the client's %s, which backends[%zu] removes; remove it "
                "in the route's headers policy",
                name, i);
        }
    }
    return false;
}

static bool groups_optional(struct gap_check *c)
{
    return json_is_true(own(c, "auth.optional")) && json_array_size(own(c, "auth.groups")) > 0 &&
           gap_check_found(c, "policies.auth.groups",
                           "with optional, a caller outside these groups is served if it omits its "
                           "credential");
}

/* Anyone can have an account there. */
static bool is_public_issuer(const json_t *issuer)
{
    static const char *const issuers[] = {
        "accounts.google.com",
        "appleid.apple.com",
        "gitlab.com",
        "login.microsoftonline.com/9188040d-6c67-4c5b-b112-36a304b66dad/v2.0", /* personal accounts */
        "token.actions.githubusercontent.com",
        "www.facebook.com",
        "www.linkedin.com/oauth",
    };
    struct str text = json_text_str(issuer);
    if (str_starts(text, STR("https://")))
        text = str_slice(text, strlen("https://"), text.len);
    text = url_path_trim_slash(text);
    for (size_t i = 0; i < ARRAY_LEN(issuers); i++) {
        if (str_eq_nocase(text, str_of(issuers[i])))
            return true;
    }
    return false;
}

static bool public_issuer(struct gap_check *c)
{
    const json_t *issuer = own(c, "auth.jwt.issuer");
    const json_t *issuers = own(c, "auth.jwt.issuers");
    if (own(c, "auth.groups") != NULL || (c->route != NULL && guard_modules_or_others(c->route)))
        return false;
    if (is_public_issuer(own(c, "auth.login.issuer")) &&
        own(c, "auth.login.emailDomains") == NULL) {
        return gap_check_found(c, "policies.auth.oidc",
                               "admits every account of %s; set emailDomains or auth.groups",
                               json_string_value(own(c, "auth.login.issuer")));
    }
    for (size_t i = 0; !is_public_issuer(issuer) && i < json_array_size(issuers); i++)
        issuer = json_array_get(issuers, i);
    return is_public_issuer(issuer) &&
           gap_check_found(
               c, "policies.auth.jwt",
               "admits the tokens of every account of %s; set auth.groups and jwt.groups",
               json_string_value(issuer));
}

/* --- client certificates; listeners have their own, so only the default ports count --- */

static bool certificate_not_required(struct gap_check *c)
{
    return in_effect(c, "access.clientIntermediates") != NULL &&
           model_listener_uses_default_ports(c->route) &&
           (c->route->match.hosts.n == 0 || c->scope->mtls_domain[0] == '\0') && admits_anyone(c) &&
           gap_check_found(
               c, "policies.access.clientIntermediates",
               "admits clients without a certificate; set clientSubject, or require one on "
               "every domain of the namespace");
}

/* --- what an upstream gets --- */

static bool chooses_service(const struct gap_check *c)
{
    struct model_route *all = namespace_modules_merge(c->scope->ns, c->route, true);
    unsigned kinds = 0;
    for (size_t i = 0; i < all->modules.n; i++)
        kinds |= gap_scope_module(c->scope, c->route->ns, all->modules.v[i]);
    namespace_modules_destroy(all);
    return (kinds & GAP_SCOPE_CHOOSES_SERVICE) != 0;
}

static void find_provider(void *user, enum model_kind kind, const char *name, const char *path)
{
    struct service_search *s = user;
    if (kind != MODEL_SERVICE || !str_starts(str_of(path), STR("llm")))
        return;
    s->wanted = s->wanted.len > 0 ? s->wanted : str_of(name);
    s->is_found |= !str_eq(s->wanted, str_of(name));
}

/* Returns what can get a request in place of the service that the headers are written for, or NULL. */
static const char *other_receiver(const struct gap_check *c)
{
    const struct str canary = json_text_str(in_effect(c, "split.service"));
    struct service_search providers = {0};
    if (canary.len > 0 && !str_eq(canary, str_of(c->route->service)))
        return "the canary of split";
    policies_each_reference(c->policies, find_provider, &providers);
    if (in_effect(c, "llm") != NULL && (providers.is_found || own(c, "headers") == NULL))
        return "every LLM provider";
    if (chooses_service(c))
        return "any service that a module chooses";
    return NULL;
}

static bool secret_shared(struct gap_check *c)
{
    const json_t *secrets = in_effect(c, "headers.request.secrets");
    json_each (entry, secrets) {
        const char *receiver =
            json_object_get(entry, "services") == NULL ? other_receiver(c) : NULL;
        if (receiver != NULL) {
            return gap_check_found(
                c, "policies.headers.request.secrets",
                "%s gets the secret header %.*s; name those that may, as in services: [%s]",
                receiver, STR_ARG(json_text_member(entry, "name")),
                c->route->service[0] != '\0' ? c->route->service : "NAME");
        }
    }
    return false;
}

/* --- quotas and budgets --- */

static bool quota_without_default(struct gap_check *c)
{
    const json_t *admitted = own(c, "auth.groups");
    const json_t *quota = NULL;
    if (c->route != NULL)
        admitted = in_effect(c, "auth.groups");
    for (size_t i = 0; (quota = quota_at(own(c, "quota"), i)) != NULL; i++) {
        const json_t *groups = json_object_get(quota, "groups");
        bool has_others = json_array_size(admitted) == 0;
        json_each (item, admitted)
            has_others |= json_object_get(groups, json_string_value(item)) == NULL;
        if (has_others && json_object_size(groups) > 0 && json_object_get(quota, "limit") == NULL) {
            return gap_check_found(
                c, "policies.quota",
                "quota %.*s does not limit callers outside its groups; set limit",
                STR_ARG(json_text_member(quota, "name")));
        }
    }
    return false;
}

static bool quota_not_booked(struct gap_check *c)
{
    const bool has_llm = in_effect(c, "llm") != NULL;
    const json_t *quota = NULL;
    for (size_t i = 0; (quota = quota_at(own(c, "quota"), i)) != NULL; i++) {
        const struct str unit = json_text_member(quota, "unit");
        const bool is_booked = unit.len == 0 || str_eq(unit, STR("requests")) ||
                               guard_modules_or_others(c->route) ||
                               (has_llm && !str_eq(unit, STR("units")));
        if (!is_booked && is_limiting(quota)) {
            return gap_check_found(
                c, "policies.quota",
                "nothing on this route books %.*s, so its requests never use up quota %.*s",
                STR_ARG(unit), STR_ARG(json_text_member(quota, "name")));
        }
    }
    return false;
}

/* Returns the name of a model with a target that has, or lacks, the member. NULL: none. */
static const char *find_model(const struct gap_check *c, const char *member, bool is_present)
{
    json_each_member (name, model, in_effect(c, "llm.models")) {
        const json_t *targets = json_is_object(model) ? json_object_get(model, "targets") : model;
        json_each (target, targets) {
            if ((json_object_get(target, member) != NULL) == is_present)
                return name;
        }
    }
    return NULL;
}

static bool llm_without_price(struct gap_check *c)
{
    const char *model = find_model(c, "price", false);
    json_t *section = in_effect(c, "quota");
    const json_t *quota = NULL;
    for (size_t i = 0; model != NULL && (quota = quota_at(section, i)) != NULL; i++) {
        if (str_eq(json_text_member(quota, "unit"), STR("cost")) && is_limiting(quota)) {
            return gap_check_found(
                c, "policies.llm.models",
                "a target of model %s has no price, so quota %.*s does not count its "
                "calls; set price, or {} if it is free",
                model, STR_ARG(json_text_member(quota, "name")));
        }
    }
    return false;
}

static bool llm_open(struct gap_check *c)
{
    const char *model = find_model(c, "secret", true);
    model = model != NULL ? model : find_model(c, "oauth", true);
    model = model != NULL ? model : find_model(c, "sigv4", true);
    return model != NULL && model_listener_uses_default_ports(c->route) &&
           (c->scope->mtls_domain[0] == '\0' || c->route->match.hosts.n > 0) && admits_anyone(c) &&
           gap_check_found(c, "policies.llm",
                           "anyone can call model %s with the provider's key; add auth", model);
}

/* --- services and teams --- */

static bool has_tls_scheme(const struct model_strings *urls)
{
    for (size_t i = 0; i < urls->n; i++) {
        if (str_starts_nocase(str_of(urls->v[i]), STR("https:")) ||
            str_starts_nocase(str_of(urls->v[i]), STR("tls:")))
            return true;
    }
    return false;
}

static bool tls_unused(struct gap_check *c)
{
    const struct model_service *s = c->service;
    const char *scheme = s->urls.n == 0 ? service_upstream_schemes[s->upstream.scheme].text : "";
    const char *field = s->tls_ca[0] != '\0'            ? "tlsCa"
                        : s->tls_cert[0] != '\0'        ? "tlsCert"
                        : s->tls_server_name[0] != '\0' ? "tlsServerName"
                        : s->tls_subject_names.n > 0    ? "tlsSubjectNames"
                                                        : NULL;
    return field != NULL && !has_tls_scheme(&s->urls) &&
           !has_tls_scheme(&s->upstream.backup_urls) && strcmp(scheme, "https") != 0 &&
           strcmp(scheme, "tls") != 0 &&
           gap_check_found(
               c, field,
               "has no effect, and the upstream gets plain text; use the scheme https or tls");
}

/* --- the table --- */

enum subject { OF_ROUTE = 1, OF_NAMESPACE = 2, OF_SERVICE = 4 };

/* A check's inputs besides its resource. One that reads NEIGHBORS looks at their inputs itself. */
enum {
    NAMESPACE = GAP_SCOPE_NAMESPACE,
    DOMAINS = NAMESPACE | GAP_SCOPE_DOMAINS,
    NEIGHBORS = GAP_SCOPE_ALL + 1
};

/* Names are public and never change. */
static const struct gap {
    const char *name;
    bool (*find)(struct gap_check *c);
    unsigned subjects;
    unsigned inputs;
} gaps[] = {
    {"path_guarded", closed_routes_check, OF_ROUTE, NEIGHBORS},
    {"path_bypass", path_bypass, OF_ROUTE, NEIGHBORS},
    {"identity_header_passed", passed_headers_identity, OF_ROUTE, NEIGHBORS},
    {"secret_shared", secret_shared, OF_ROUTE, NAMESPACE},
    {"cache_shared", cache_shared, OF_ROUTE, NAMESPACE},
    {"credential_unused", credential_unused, OF_ROUTE, NAMESPACE},
    {"split_skips_backend", split_skips_backend, OF_ROUTE, NAMESPACE},
    {"quota_not_booked", quota_not_booked, OF_ROUTE, NAMESPACE},
    {"llm_without_price", llm_without_price, OF_ROUTE, NAMESPACE},
    {"certificate_not_required", certificate_not_required, OF_ROUTE, DOMAINS},
    {"llm_open", llm_open, OF_ROUTE, DOMAINS},
    {"groups_optional", groups_optional, OF_ROUTE | OF_NAMESPACE, 0},
    {"public_issuer", public_issuer, OF_ROUTE | OF_NAMESPACE, 0},
    {"quota_without_default", quota_without_default, OF_ROUTE | OF_NAMESPACE, NAMESPACE},
    {"tls_unused", tls_unused, OF_SERVICE, 0},
};

struct run {
    enum subject subject;
    unsigned inputs;
    const struct model_strings *tags;
    struct guard_gaps_finding finding;
};

static bool run(struct gap_check *c, struct run r, guard_gaps_fn fn, void *user)
{
    char text[TEXT_SIZE];
    bool goes_on = true;
    for (const struct gap *g = gaps; g < gaps + ARRAY_LEN(gaps); g++) {
        if ((g->subjects & r.subject) == 0 ||
            ((g->inputs | GAP_SCOPE_RESOURCE) & (r.inputs | NEIGHBORS)) == 0 ||
            restrictions_accepts(r.tags, g->name) || !g->find(c))
            continue;
        (void)snprintf(text, sizeof(text), "%s (guard gap %s)", c->text, g->name);
        r.finding.field = c->field;
        r.finding.text = text;
        goes_on = fn(user, &r.finding);
    }
    return goes_on;
}

static struct guard_gaps_finding finding_of(const struct gap_scope_route *r)
{
    return (struct guard_gaps_finding){.subject = {.kind = MODEL_ROUTE,
                                                   .ns = str_of(r->model->ns),
                                                   .name = str_of(r->model->name)},
                                       .path = r->path};
}

/* The caller finishes its guards. */
static struct gap_check check_of(struct gap_scope *s, size_t index)
{
    const struct model_route *route = s->v[index].model;
    return (struct gap_check){.scope = s,
                              .index = index,
                              .route = route,
                              .settings = {route, s->ns},
                              .guards = gap_scope_guards_near(s, index),
                              .policies = route->policies};
}

void guard_gaps_check_routes(struct gap_scope *s, guard_gaps_fn fn, void *user)
{
    bool goes_on = true;
    for (size_t i = 0; goes_on && i < s->n; i++) {
        struct gap_check c = check_of(s, i);
        goes_on =
            run(&c, (struct run){OF_ROUTE, s->v[i].inputs, &c.route->tags, finding_of(&s->v[i])},
                fn, user);
        vec_finish(&c.guards);
    }
}

static bool is_written(const struct gap_scope *s, size_t index)
{
    return (s->v[index].inputs & GAP_SCOPE_RESOURCE) != 0;
}

/* Returns the written route that is at fault for a way around a guard, or NULL. A new guard is
 * accepted if it closes that way. */
static const struct gap_scope_route *find_way_around(struct gap_check *c)
{
    const struct gap_scope *s = c->scope;
    for (size_t i = 0; i < c->guards.n; i++) {
        const size_t guarded = c->guards.v[i];
        const size_t written = is_written(s, c->index) ? c->index : guarded;
        bool is_closed = false;
        if (is_written(s, written) && guard_rewrite_shares_host(c->route, s->v[guarded].model) &&
            closed_routes_check_rewrite(c, guarded, &is_closed) &&
            (written == c->index || !is_closed))
            return &s->v[written];
    }
    return NULL;
}

void guard_gaps_check_written(struct gap_scope *s, guard_gaps_fn fn, void *user)
{
    bool goes_on = true;
    for (size_t i = 0; goes_on && i < s->n; i++) {
        struct gap_check c = check_of(s, i);
        const struct gap_scope_route *wrong =
            is_written(s, i) && closed_routes_check(&c) ? &s->v[i] : find_way_around(&c);
        if (wrong != NULL) {
            struct guard_gaps_finding f = finding_of(wrong);
            f.field = c.field;
            f.text = c.text;
            goes_on = fn(user, &f);
        }
        vec_finish(&c.guards);
    }
}

void guard_gaps_check_resource(const struct model_resource *r, guard_gaps_fn fn, void *user)
{
    const struct guard_gaps_finding f = {.subject = model_ref_of(r)};
    if (r->kind == MODEL_NAMESPACE) {
        (void)run(&(struct gap_check){.policies = r->namespace.policies},
                  (struct run){OF_NAMESPACE, GAP_SCOPE_ALL, &r->namespace.tags, f}, fn, user);
    } else if (r->kind == MODEL_SERVICE) {
        (void)run(&(struct gap_check){.service = &r->service},
                  (struct run){OF_SERVICE, GAP_SCOPE_ALL, &r->service.tags, f}, fn, user);
    }
}
