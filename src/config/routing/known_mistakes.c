#include "config/routing/known_mistakes.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "config/model/modules/guard_modules.h"
#include "config/model/modules/namespace_modules.h"
#include "config/model/policies/identity_headers.h"
#include "config/model/policies/policies.h"
#include "config/model/policies/restrictions.h"
#include "config/model/routes/backends.h"
#include "config/model/routes/route_match.h"
#include "config/model/services/service_upstream.h"
#include "config/routing/guard_claim.h"
#include "config/routing/unknown_variables.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url_path.h"

struct check {
    const struct model_route *route; /* NULL: the subject is another kind */
    struct guard_settings settings;
    const json_t *policies; /* of the route or the namespace itself */
    const struct model_service *service;
    struct known_mistake *found;
};

static bool __attribute__((format(printf, 3, 4)))
found(struct check *c, const char *field, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    (void)snprintf(c->found->field, sizeof(c->found->field), "%s", field);
    (void)vsnprintf(c->found->text, sizeof(c->found->text), fmt, args);
    va_end(args);
    return true;
}

static json_t *own(const struct check *c, const char *path)
{
    return policies_value_at(c->policies, path);
}

/* Returns the value that applies to the route, or NULL. */
static json_t *in_effect(const struct check *c, const char *path)
{
    return json_text_unconst(guard_settings_section(c->settings, path));
}

static bool has_modules(const struct check *c)
{
    if (c->route == NULL)
        return c->settings.ns->modules.n > 0;
    return guard_modules_or_others(c->route) ||
           namespace_modules_first(c->settings.ns, c->route) != NULL;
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

static bool unknown_variable(struct check *c)
{
    return unknown_variables_find(c->route, c->policies, c->found);
}

/* --- credentials --- */

static bool exchanges_tokens(const struct check *c)
{
    const json_t *options = in_effect(c, "upstreamModifier.options");
    return str_eq(json_text_member(options, "type"), STR("token_exchange"));
}

static bool cache_shared(struct check *c)
{
    const json_t *cache = in_effect(c, "cache");
    return json_is_false(json_object_get(cache, "perCaller")) && exchanges_tokens(c) &&
           found(c, "policies.cache.perCaller",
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

static bool credential_unused(struct check *c)
{
    const struct model_route *route = c->route;
    const struct str service = json_text_str(own(c, "upstreamModifier.options.service"));
    if (!str_starts(json_text_str(own(c, "upstreamModifier.name")), STR("dgate:")))
        return false;
    struct service_search s = {.ns = route->ns, .wanted = backends_short_name(route->ns, service)};
    backends_each_service(route, compare_service, &s);
    policies_each_reference(route->policies, compare_service, &s);
    policies_each_reference(c->settings.ns != NULL ? c->settings.ns->policies : NULL,
                            compare_service, &s);
    return service.len > 0 && !s.is_found &&
           found(c, "policies.upstreamModifier.options.service",
                 "the route does not use service %.*s, so its requests are sent unchanged; name "
                 "the route's service",
                 STR_ARG(service));
}

static bool split_skips_backend(struct check *c)
{
    if (in_effect(c, "split") == NULL || c->route->modules.n > 0 ||
        restrictions_responder(c->settings, POLICIES_RESPONDS_EARLY) != NULL ||
        restrictions_responder(c->settings, POLICIES_REJECTS) != NULL)
        return false;
    for (size_t i = 0; i < backends_count(c->route); i++) {
        const json_t *policies = backends_at(c->route, i).policies;
        json_each (name, policies_value_at(policies, "headers.request.remove")) {
            if (!identity_headers_is_dropped(c->settings, json_text_str(name))) {
                return found(
                    c, "policies.split",
                    "the canary gets the client's %s, which backends[%zu] removes; remove it "
                    "in the route's headers policy",
                    json_string_value(name), i);
            }
        }
    }
    return false;
}

static bool groups_optional(struct check *c)
{
    return json_is_true(own(c, "auth.optional")) && json_array_size(own(c, "auth.groups")) > 0 &&
           found(c, "policies.auth.groups",
                 "with optional, a caller outside these groups is served if it omits its "
                 "credential; remove one of the two");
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

static bool public_issuer(struct check *c)
{
    const json_t *issuer = own(c, "auth.jwt.issuer");
    const json_t *issuers = own(c, "auth.jwt.issuers");
    if (own(c, "auth.groups") != NULL || has_modules(c))
        return false;
    if (is_public_issuer(own(c, "auth.login.issuer")) &&
        own(c, "auth.login.emailDomains") == NULL) {
        return found(c, "policies.auth.oidc",
                     "admits every account of %s; set emailDomains or auth.groups",
                     json_string_value(own(c, "auth.login.issuer")));
    }
    for (size_t i = 0; !is_public_issuer(issuer) && i < json_array_size(issuers); i++)
        issuer = json_array_get(issuers, i);
    return is_public_issuer(issuer) &&
           found(c, "policies.auth.jwt",
                 "admits the tokens of every account of %s; set auth.groups and jwt.groups",
                 json_string_value(issuer));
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
static const char *other_receiver(const struct check *c)
{
    const struct str canary = json_text_str(in_effect(c, "split.service"));
    struct service_search providers = {0};
    if (canary.len > 0 && !str_eq(canary, str_of(c->route->service)))
        return "the canary of split";
    policies_each_reference(c->policies, find_provider, &providers);
    if (in_effect(c, "llm") != NULL && (providers.is_found || own(c, "headers") == NULL))
        return "every LLM provider";
    return NULL;
}

const char *known_mistakes_unbound_secret(struct guard_settings s)
{
    json_each (entry, guard_settings_section(s, "headers.request.secrets")) {
        if (json_object_get(entry, "services") == NULL)
            return json_get_text(entry, "name");
    }
    return NULL;
}

static bool secret_shared(struct check *c)
{
    const char *name = known_mistakes_unbound_secret(c->settings);
    const char *receiver = name != NULL ? other_receiver(c) : NULL;
    return receiver != NULL &&
           found(c, "policies.headers.request.secrets",
                 "%s gets the secret header %s; name those that may, as in services: [%s]",
                 receiver, name, c->route->service[0] != '\0' ? c->route->service : "NAME");
}

/* --- quotas and budgets --- */

static bool quota_without_default(struct check *c)
{
    const json_t *admitted = c->route != NULL ? in_effect(c, "auth.groups") : own(c, "auth.groups");
    const json_t *quota = NULL;
    for (size_t i = 0; (quota = quota_at(own(c, "quota"), i)) != NULL; i++) {
        const json_t *groups = json_object_get(quota, "groups");
        bool has_others = json_array_size(admitted) == 0;
        json_each (item, admitted)
            has_others |= json_object_get(groups, json_string_value(item)) == NULL;
        if (has_others && json_object_size(groups) > 0 && json_object_get(quota, "limit") == NULL) {
            return found(c, "policies.quota",
                         "quota %.*s does not limit callers outside its groups; set limit",
                         STR_ARG(json_text_member(quota, "name")));
        }
    }
    return false;
}

static bool quota_not_booked(struct check *c)
{
    const bool has_llm = in_effect(c, "llm") != NULL;
    const json_t *quota = NULL;
    for (size_t i = 0; (quota = quota_at(own(c, "quota"), i)) != NULL; i++) {
        const struct str unit = json_text_member(quota, "unit");
        const bool is_booked = unit.len == 0 || str_eq(unit, STR("requests")) || has_modules(c) ||
                               (has_llm && !str_eq(unit, STR("units")));
        if (!is_booked && is_limiting(quota)) {
            return found(
                c, "policies.quota",
                "nothing on this route books %.*s, so its requests never use up quota %.*s; "
                "remove unit, or add llm or a module that books it",
                STR_ARG(unit), STR_ARG(json_text_member(quota, "name")));
        }
    }
    return false;
}

/* Returns the name of a model with a target that has, or lacks, the member. NULL: none. */
static const char *find_model(const struct check *c, const char *member, bool is_present)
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

static bool llm_without_price(struct check *c)
{
    const char *model = find_model(c, "price", false);
    json_t *section = in_effect(c, "quota");
    const json_t *quota = NULL;
    for (size_t i = 0; model != NULL && (quota = quota_at(section, i)) != NULL; i++) {
        if (str_eq(json_text_member(quota, "unit"), STR("cost")) && is_limiting(quota)) {
            return found(c, "policies.llm.models",
                         "a target of model %s has no price, so quota %.*s does not count its "
                         "calls; set price, or {} if it is free",
                         model, STR_ARG(json_text_member(quota, "name")));
        }
    }
    return false;
}

/* --- nothing but a client certificate could keep a client out --- */

/* A module may check anything. */
static bool admits_anyone(const struct check *c)
{
    json_auto_t *names = restrictions_names(c->settings);
    return json_array_size(names) == 0 && !has_modules(c) &&
           !model_strings_has(&c->route->tags, "public") &&
           route_match_clients(c->route->match.when) == NULL && in_effect(c, "respond") == NULL &&
           in_effect(c, "redirect") == NULL;
}

static bool certificate_not_required(struct check *c)
{
    return in_effect(c, "access.clientIntermediates") != NULL && admits_anyone(c) &&
           found(c, "policies.access.clientIntermediates",
                 "admits clients without a certificate; set clientSubject, or require one with "
                 "clientCa");
}

static bool llm_open(struct check *c)
{
    const char *model = find_model(c, "secret", true);
    model = model != NULL ? model : find_model(c, "oauth", true);
    model = model != NULL ? model : find_model(c, "sigv4", true);
    return model != NULL && !json_is_false(own(c, "auth")) && admits_anyone(c) &&
           found(c, "policies.llm",
                 "anyone can call model %s with the provider's key; add auth, or write auth: false",
                 model);
}

/* --- services --- */

static bool has_tls_scheme(const struct model_strings *urls)
{
    for (size_t i = 0; i < urls->n; i++) {
        if (str_starts_nocase(str_of(urls->v[i]), STR("https:")) ||
            str_starts_nocase(str_of(urls->v[i]), STR("tls:")))
            return true;
    }
    return false;
}

static bool tls_unused(struct check *c)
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
           found(c, field,
                 "has no effect, and the upstream gets plain text; start its URL with https:// or "
                 "tls://");
}

/* --- the table --- */

enum subject { OF_ROUTE = 1, OF_NAMESPACE = 2, OF_SERVICE = 4 };

/* Names are public and never change. */
static const struct row {
    const char *name;
    bool (*find)(struct check *c);
    unsigned subjects;
    bool unless_certificate;
} ROWS[] = {
    {"unknown_variable", unknown_variable, OF_ROUTE | OF_NAMESPACE, false},
    {"secret_shared", secret_shared, OF_ROUTE, false},
    {"cache_shared", cache_shared, OF_ROUTE, false},
    {"credential_unused", credential_unused, OF_ROUTE, false},
    {"split_skips_backend", split_skips_backend, OF_ROUTE, false},
    {"quota_not_booked", quota_not_booked, OF_ROUTE, false},
    {"llm_without_price", llm_without_price, OF_ROUTE, false},
    {"groups_optional", groups_optional, OF_ROUTE | OF_NAMESPACE, false},
    {"public_issuer", public_issuer, OF_ROUTE | OF_NAMESPACE, false},
    {"quota_without_default", quota_without_default, OF_ROUTE | OF_NAMESPACE, false},
    {"tls_unused", tls_unused, OF_SERVICE, false},
    {"certificate_not_required", certificate_not_required, OF_ROUTE, true},
    {"llm_open", llm_open, OF_ROUTE, true},
};

static bool run(struct check c, enum subject subject, const struct model_strings *tags)
{
    for (const struct row *row = ROWS; row < ROWS + ARRAY_LEN(ROWS); row++) {
        if ((row->subjects & subject) == 0 || restrictions_accepts(tags, row->name) ||
            !row->find(&c))
            continue;
        const size_t len = strlen(c.found->text);
        (void)snprintf(c.found->text + len, sizeof(c.found->text) - len,
                       " (if intended, add the tag accept:%s)", row->name);
        c.found->name = row->name;
        c.found->unless_certificate = row->unless_certificate;
        return true;
    }
    return false;
}

bool known_mistakes_of_route(struct guard_settings s, struct known_mistake *ret)
{
    const bool has_policies = json_object_size(s.route->policies) > 0 ||
                              backends_count(s.route) > 0 ||
                              (s.ns != NULL && json_object_size(s.ns->policies) > 0);
    return has_policies && run((struct check){s.route, s, s.route->policies, .found = ret},
                               OF_ROUTE, &s.route->tags);
}

static bool of_namespace(const struct model_namespace *ns, const json_t *policies,
                         struct known_mistake *ret)
{
    return json_object_size(policies) > 0 &&
           run((struct check){.settings.ns = ns, .policies = policies, .found = ret}, OF_NAMESPACE,
               &ns->tags);
}

bool known_mistakes_of_resource(const struct model_resource *r, struct known_mistake *ret)
{
    if (r->kind == MODEL_NAMESPACE)
        return of_namespace(&r->namespace, r->namespace.policies, ret);
    return r->kind == MODEL_SERVICE &&
           !guard_claim_is_provided(&(struct model_route){.tags = r->service.tags}) &&
           run((struct check){.service = &r->service, .found = ret}, OF_SERVICE, &r->service.tags);
}

static bool is_inherited(struct guard_settings s, struct known_mistake *ret)
{
    if (s.ns == NULL || !of_namespace(s.ns, s.ns->policies, ret))
        return false;
    json_auto_t *inherited = json_copy(s.ns->policies);
    json_each_member (name, section, s.route->policies)
        (void)json_object_del(inherited, name);
    return of_namespace(s.ns, inherited, ret);
}

bool known_mistakes_in_effect(struct guard_settings s, struct known_mistake *ret)
{
    return (is_inherited(s, ret) || known_mistakes_of_route(s, ret)) &&
           !guard_claim_is_provided(s.route);
}
