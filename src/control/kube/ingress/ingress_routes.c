/* All routes are drafted before the first is added, because any of them may close the Ingress. A
 * closed Ingress keeps its paths, so that their requests do not reach a broader route.
 *
 * Each path has a mailbox. Its posts are sorted: the host's owner comes first, then the oldest
 * Ingress. */
#include "control/kube/ingress/ingress_routes.h"

#include "config/model/fields/fields.h"
#include "control/kube/ingress/ingress_backend.h"
#include "control/kube/ingress/ingress_canary.h"
#include "control/kube/ingress/ingress_challenge.h"
#include "control/kube/ingress/ingress_extensions.h"
#include "control/kube/ingress/ingress_forward_auth.h"
#include "control/kube/ingress/ingress_guards.h"
#include "control/kube/ingress/ingress_headers.h"
#include "control/kube/ingress/ingress_host.h"
#include "control/kube/ingress/ingress_response.h"
#include "control/kube/ingress/snippet_reply.h"
#include "control/kube/ingress/snippet_routes.h"
#include "control/kube/kube_health.h"
#include "control/kube/kube_name.h"
#include "control/kube/kube_run.h"
#include "core/base/container.h"
#include "core/codec/json/json_path.h"

enum { VARIANTS_MAX = 5000 };

struct ingress {
    struct annotations *a;
    struct kube_run *t;
    json_t *common; /* the fields that all its routes have */
    struct kube_backend backend;
    const json_t *mtls;
    bool passes_through;
    struct ingress_extensions *extensions;
};

struct draft {
    const struct ingress_path *path;
    struct ingress_host host;
    json_t *fields;
    json_t *service_fields; /* beside those of all backends */
    const char *challenge;  /* the pattern, if the draft serves only ACME tokens; or NULL */
    bool only_redirects;    /* or responds, by an annotation, so it needs no backend */
    bool is_guarded;
    const char *pattern; /* NULL: the path is invalid */
    json_t *variants;    /* [{pattern, fields, responds}] that precede its route; may be NULL */
    bool is_twin;        /* the exact location that ingress-nginx adds for a Prefix */
};

/* --- mailboxes --- */

static void announce(struct annotations *a, const struct ingress_path *p, json_t *canary)
{
    const struct kube_key key = kube_run_key(a->t);
    kube_run_post(a->t, ingress_path_key(a->t, p),
                  json_pack("{s:b, s:s, s:s, s:s, s:b, s:o*, s:O*, s:o*}", "isGuest",
                            canary == NULL && ingress_host_get(a->t, p->host).is_guest, "order",
                            kube_name_order(a->t, a->object, p->index), "ns", key.ns, "name",
                            key.name, "isGuarded", ingress_guards_restrict(a), "attached",
                            ingress_extensions_list(a), "canary", canary, "backend",
                            canary != NULL ? json_share(p->backend) : NULL));
}

static bool is_own(const struct annotations *a, const json_t *post, const struct ingress_path *p)
{
    return json_path_is(post, "order", kube_name_order(a->t, a->object, p->index));
}

static const json_t *main_of(const json_t *posts)
{
    json_each (post, posts) {
        if (json_path_get(post, "canary") == NULL)
            return post;
    }
    return NULL;
}

static bool has_all_attached(const json_t *first, const json_t *canary)
{
    json_each (name, json_path_get(canary, "attached")) {
        if (!json_has_string(json_path_get(first, "attached"), json_string_value(name)))
            return false;
    }
    return true;
}

/* A canary gets the guards of the main Ingress, so one that expects guards needs some there. */
static const json_t *canary_of(const json_t *posts)
{
    const json_t *first = main_of(posts);
    json_each (post, posts) {
        if (first != NULL && json_path_get(post, "canary") != NULL &&
            json_path_is(post, "ns", json_path_text(first, "ns")) &&
            has_all_attached(first, post) &&
            (json_is_true(json_path_get(first, "isGuarded")) ||
             !json_is_true(json_path_get(post, "isGuarded"))))
            return post;
    }
    return NULL;
}

static const char *label_of(struct kube_run *t, const struct ingress_path *p)
{
    if (p->type == INGRESS_PATH_DEFAULT)
        return kube_run_format(t, "defaultBackend%s%s", p->host[0] != '\0' ? " of " : "", p->host);
    return kube_run_format(t, "%s%s", p->host, p->text);
}

void ingress_routes_offer_canary(struct annotations *a, const struct ingress_paths *paths)
{
    json_t *rule = ingress_canary_read(a);
    for (size_t i = 0; i < paths->n && !a->is_closed; i++) {
        const struct ingress_path *p = &paths->v[i];
        announce(a, p, rule);
        if (is_own(a, canary_of(kube_run_posts(a->t, ingress_path_key(a->t, p))), p))
            continue;
        kube_run_event(
            a->t, "CanaryIgnored",
            kube_run_format(
                a->t,
                "%s: a canary needs a main Ingress in its namespace with the same host, path and "
                "pathType, with guards if it has any, with all its Policies and Modules, and "
                "without an older canary",
                label_of(a->t, p)));
    }
}

/* --- drafts --- */

static void check_host(const struct ingress *in, const struct draft *d)
{
    const struct kube_key key = kube_run_key(in->t);
    const char *subject = kube_run_format(in->t, "host \"%s\"", d->path->host);
    const char *self = kube_run_format(in->t, "%s/%s", key.ns, key.name);
    const bool gets_connections = str_eq(str_of(d->host.passthrough), str_of(self));
    if (d->host.error != NULL) {
        annotations_close(in->a, subject, d->host.error);
    } else if (json_path_get(in->a->snippets, "server") != NULL &&
               !json_equal(json_path_get(in->a->snippets, "server"), d->host.server)) {
        annotations_close(in->a, subject,
                          "this server-snippet needs a host name that belongs to this namespace, "
                          "and no older Ingress with other rules in its server-snippet");
    } else if (d->host.closed_by != NULL && !in->a->closes_hosts) {
        annotations_close(in->a, subject,
                          kube_run_format(in->t, "the server-snippet of Ingress %s may guard it",
                                          d->host.closed_by));
    } else if (d->path->is_bare) {
        return;
    } else if (in->passes_through ? !gets_connections
                                  : in->mtls != NULL && !json_equal(in->mtls, d->host.mtls)) {
        annotations_close(in->a, subject,
                          "auth-tls-* and ssl-passthrough need a host name that belongs to "
                          "this namespace, and no older Ingress with other such settings");
    } else if (d->host.passthrough != NULL && !gets_connections &&
               ingress_challenge_pattern(in->t, d->path) == NULL) {
        kube_run_event(in->t, "PathConflict",
                       kube_run_format(in->t, "%s: Ingress %s gets all HTTPS connections", subject,
                                       d->host.passthrough));
    }
    if (d->host.has_several && ingress_headers_cover_host(in->a)) {
        kube_run_event(in->t, ANNOTATIONS_IGNORED,
                       "server-snippet: its headers apply only to this Ingress, not to the others "
                       "of its host");
    }
    if (d->host.warning != NULL)
        kube_run_event(in->t, "InvalidCertificate",
                       kube_run_format(in->t, "%s: %s", subject, d->host.warning));
}

bool ingress_routes_may_use_host(struct kube_run *t, const char *host)
{
    const struct ingress_host h = ingress_host_get(t, host);
    const char *owner = h.foreign_owner;
    if (h.takeover != NULL) {
        kube_run_event(t, owner != NULL ? KUBE_HEALTH_TAKEOVER_REJECTED : KUBE_HEALTH_TAKEOVER,
                       h.takeover);
    } else if (owner != NULL) {
        kube_run_event(
            t, "HostConflict",
            kube_run_format(t,
                            "%s is not served: it belongs to namespace %s. That can add %s to "
                            "dgate.io/share-hosts-with, or an operator can set "
                            "kubernetes.ingress_shared_hosts",
                            host, owner, kube_run_key(t).ns));
    }
    return owner == NULL;
}

static bool redirects_to_https(const struct ingress *in, const struct draft *d)
{
    const bool is_forced = annotations_bool(in->a, "force-ssl-redirect", false);
    return d->challenge == NULL &&
           (is_forced || (annotations_bool(in->a, "ssl-redirect", true) &&
                          (d->host.has_tls || d->host.passthrough != NULL)));
}

/* nginx redirects before it authenticates. A request that is at the target already would go on. */
static void drop_auth_of_redirect(json_t *policies, const char *host)
{
    const char *other = json_path_text(policies, "redirect.host");
    const bool leaves_host = other != NULL && other[0] != '\0' && host[0] != '\0' &&
                             host[0] != '*' && !str_eq_nocase(str_of(other), str_of(host));
    if (leaves_host || json_path_get(policies, "redirect.to") != NULL)
        (void)json_object_del(policies, "auth");
}

/* branch is the "if" of the snippet for the requests that meet it, or else NULL. */
static struct draft draft_of(const struct ingress *in, const struct ingress_path *p,
                             const char *challenge, const json_t *branch)
{
    struct draft d = {.path = p,
                      .host = ingress_host_get(in->t, p->host),
                      .fields = kube_run_hold(in->t, json_deep_copy(in->common)),
                      .challenge = challenge};
    const bool redirects = redirects_to_https(in, &d);
    const struct nginx_template_scope scope = {p->host, redirects || d.host.has_tls, p->backend};
    json_t *policies = json_object_get(d.fields, "policies");
    check_host(in, &d);
    ingress_guards_add_snippets(in->a, d.host.server, policies);
    ingress_forward_auth_add(in->a, &scope, policies);
    d.service_fields = ingress_response_rewrites(in->a, &scope);
    if (ingress_path_add_policies(in->a, p, &scope, policies))
        json_put_bool(d.service_fields, "disableQueryParams", true);
    ingress_headers_add(in->a, &scope, d.host.server, branch, policies);
    ingress_response_add_errors(in->a, &scope, policies);
    if (challenge != NULL)
        ingress_challenge_open(policies, d.host.mtls != NULL);
    else if (d.host.mtls != NULL)
        ingress_guards_add_mtls(d.host.mtls, policies);
    d.only_redirects = json_object_get(policies, "redirect") != NULL;
    drop_auth_of_redirect(policies, p->host);
    if (!ingress_challenge_is_solver(in->t, p))
        ingress_extensions_apply(in->extensions, d.fields);
    policies = json_object_get(d.fields, "policies");
    if (challenge != NULL)
        ingress_challenge_keep_path(policies);
    /* A route with a service redirects only the requests that are not at the target yet. */
    if (redirects && json_path_get(policies, "redirect.to") == NULL &&
        json_path_get(policies, "redirect.scheme") == NULL)
        json_put_string(json_ensure_object(policies, "redirect"), "scheme", "https");
    if (json_path_get(policies, "rewrite.host") == NULL)
        json_put_bool(d.fields, "preserveHost", true);
    if (json_path_get(policies, "rewrite.path") == NULL && challenge == NULL) {
        json_put_bool(d.fields, "rawPath", true);
        json_put_bool(d.fields, "rawPathFallback", true);
    }
    const json_t *reply = json_path_get(in->a->snippets, "location.reply");
    if (reply != NULL && !ingress_challenge_is_solver(in->t, p)) {
        d.fields = snippet_reply_fields(in->t, reply, p->host, policies);
        d.only_redirects = true;
    }
    return d;
}

static bool has_path(const struct ingress *in, struct ingress_path p, enum ingress_path_type type)
{
    p.type = type;
    return main_of(kube_run_posts(in->t, ingress_path_key(in->t, &p))) != NULL;
}

static void add_variant(struct draft *d, const char *pattern, json_t *fields, bool responds)
{
    json_push(d->variants, json_pack("{s:s?, s:O, s:b}", "pattern", pattern, "fields", fields,
                                     "responds", responds));
}

/* The steps and the branch of configuration-snippet each take some of a path's requests. */
static void draft_variants(const struct ingress *in, struct draft *d)
{
    const json_t *branch = json_path_get(in->a->snippets, "location.branch");
    /* As expressions, those of a default backend would beat a root. */
    if (!d->host.is_ranked || d->pattern == NULL || in->a->is_closed ||
        (d->path->type == INGRESS_PATH_DEFAULT && has_path(in, *d->path, INGRESS_PATH_SEGMENTS)))
        return;
    d->variants = kube_run_hold(in->t, json_array());
    json_each (step, json_path_get(in->a->snippets, "location.steps")) {
        const char *match = kube_run_format(in->t, "~%s", json_path_text(step, "match"));
        json_t *fields = snippet_reply_fields(in->t, json_path_get(step, "reply"), d->path->host,
                                              json_path_get(d->fields, "policies"));
        add_variant(d, snippet_routes_intersect(in->a, match, d->pattern), fields, true);
    }
    if (branch != NULL) {
        const char *match = kube_run_format(in->t, "~%s", json_path_text(branch, "match"));
        add_variant(d, snippet_routes_intersect(in->a, d->pattern, match),
                    draft_of(in, d->path, NULL, branch).fields, d->only_redirects);
    }
}

static void draft_patterns(const struct ingress *in, struct draft *d)
{
    d->is_guarded = in->a->is_closed || ingress_guards_restrict(in->a) ||
                    ingress_extensions_restrict(in->extensions) ||
                    json_path_get(d->host.server, "access") != NULL;
    d->pattern = ingress_path_pattern(in->t, d->path, d->host.has_regex, d->host.is_ranked);
    /* As in nginx. An expression without case would otherwise get /ADMIN, without the guard. */
    if (d->pattern != NULL && d->host.has_regex && d->pattern[0] == '~' &&
        !str_starts(str_of(d->pattern), STR("~(?i)")) && d->is_guarded)
        d->pattern = kube_run_format(in->t, "~(?i)%s", d->pattern + 1);
    draft_variants(in, d);
}

/* --- routes --- */

/* On a ranked host, step sorts the routes of one path. Its own route has "~". */
static const char *order_of(const struct ingress *in, const struct draft *d, const char *step)
{
    if (!d->host.is_ranked)
        return ingress_path_order(in->t, in->a->object, d->path);
    return kube_run_format(in->t, "%s %s", snippet_routes_order(in->a, d->path, d->host.has_regex),
                           step);
}

static json_t *new_route(const struct ingress *in, const struct draft *d, const char *suffix)
{
    const struct kube_key key = kube_run_key(in->t);
    json_t *route = json_pack("{s:s, s:s, s:s}", "name",
                              kube_run_format(in->t, "ingress:%s:%zu%s%s", key.name, d->path->index,
                                              d->is_twin ? ":exact" : "", suffix),
                              "namespace", key.ns, "order", order_of(in, d, "~"));
    if (d->path->host[0] != '\0')
        json_put(route, "hosts", json_pack("[s]", d->path->host));
    return kube_run_hold(in->t, route);
}

static json_t *new_http_route(const struct ingress *in, const struct draft *d, const char *suffix,
                              const char *pattern)
{
    json_t *route = new_route(in, d, suffix);
    json_t *listeners = json_ensure_array(route, "listeners");
    if (!d->host.requires_cert || d->challenge != NULL)
        json_push(listeners, json_string(INGRESS_HOST_HTTP));
    if (d->host.passthrough == NULL || d->host.error != NULL)
        json_push(listeners, json_string(d->host.listener));
    json_put(route, "when", ingress_host_condition(d->path->host));
    (void)json_object_update_new(route,
                                 json_pack("{s:[s], s:[s]}", "paths", pattern, "methods", "*"));
    return route;
}

/* rank is the start of its order on a ranked host. */
static json_t *new_exact_route(const struct ingress *in, const struct draft *d, const char *suffix,
                               const char *path, const char *rank)
{
    json_t *route =
        new_http_route(in, d, suffix, ingress_path_exact_pattern(in->t, path, d->host.is_ranked));
    if (d->host.is_ranked)
        json_put(route, "order", json_sprintf("%s~%s", rank, json_path_text(route, "order")));
    return route;
}

static const char *add_route(struct kube_run *t, const json_t *route)
{
    json_t *copy = json_deep_copy(route);
    json_put_string(copy, "name", kube_name_fit(t, json_path_text(route, "name"), MODEL_NAME_MAX));
    return kube_run_add(t, MODEL_ROUTE, copy);
}

static void report_rejection(const struct ingress *in, const struct draft *d, const char *error)
{
    if (error != NULL) {
        kube_run_event(
            in->t, ANNOTATIONS_CLOSED,
            kube_run_format(in->t, "%s is not served: %s", label_of(in->t, d->path), error));
    }
}

/* Returns a route that responds with status wherever route matches. */
static json_t *new_closed(const struct ingress *in, const json_t *route, int status)
{
    json_t *closed =
        kube_run_hold(in->t, json_pack("{s:[{s:i}], s:O*, s:O*}", "backends", "status", status,
                                       "name", json_object_get(route, "name"), "namespace",
                                       json_object_get(route, "namespace")));
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_MATCHES, &f);)
        json_put_shared(closed, f->name, json_object_get(route, f->name));
    return closed;
}

static void add_closed(const struct ingress *in, const struct draft *d, const json_t *route,
                       int status)
{
    report_rejection(in, d, add_route(in->t, new_closed(in, route, status)));
}

/* A path without its Service keeps the error pages. */
static void add_unavailable(const struct ingress *in, const struct draft *d, const json_t *route,
                            int status)
{
    const json_t *pages = json_path_get(route, "policies.errorPages");
    if (pages != NULL) {
        json_t *closed = new_closed(in, route, status);
        json_put_shared(json_ensure_object(closed, "policies"), "errorPages", pages);
        if (add_route(in->t, closed) == NULL)
            return;
    }
    add_closed(in, d, route, status);
}

static void add_or_close(const struct ingress *in, const struct draft *d, const json_t *route)
{
    const char *error = add_route(in->t, route);
    report_rejection(in, d, error);
    if (error != NULL)
        add_closed(in, d, route, 503);
}

static struct kube_backend_result resolve(const struct ingress *in, const struct draft *d,
                                          struct kube_backend common, const json_t *backend)
{
    if (json_object_size(d->service_fields) > 0) {
        json_t *fields = kube_run_hold(in->t, json_deep_copy(common.fields));
        (void)json_object_update(fields, d->service_fields);
        common.fields = fields;
    }
    const struct kube_backend_result r = ingress_backend_resolve(in->t, common, backend);
    if (r.service == NULL) {
        kube_run_event(
            in->t, r.problem.reason,
            kube_run_format(in->t, "%s: %s", label_of(in->t, d->path), r.problem.message));
    }
    return r;
}

static void add_forwarding(const struct ingress *in, const struct draft *d, json_t *route,
                           const json_t *canary)
{
    const struct kube_backend_result r = resolve(in, d, in->backend, d->path->backend);
    if (r.service == NULL) {
        add_unavailable(in, d, route,
                        strcmp(r.problem.reason, "InvalidExtension") == 0 ? 500 : 503);
        return;
    }
    json_put_string(route, "service", r.service);
    const char *other = canary != NULL
                            ? resolve(in, d, in->backend, json_path_get(canary, "backend")).service
                            : NULL;
    if (other == NULL) {
        add_or_close(in, d, route);
        return;
    }
    json_each (variant, kube_run_hold(in->t, ingress_canary_split(json_path_get(canary, "canary"),
                                                                  route, other)))
        add_or_close(in, d, variant);
}

/* Keeps //admin and /admin%2Fx from a broader path of another Ingress, which lacks the guards. */
static void reject_spellings(const struct ingress *in, const struct draft *d, const char *pattern)
{
    const char *spellings = ingress_path_spellings(in->t, d->path, pattern);
    if (spellings == NULL) {
        kube_run_event(in->t, "InvalidPath",
                       kube_run_format(in->t,
                                       "%s is too complex to guard its spellings with // and %%2F",
                                       label_of(in->t, d->path)));
        return;
    }
    json_t *route = new_http_route(in, d, ":spellings", spellings);
    json_put(route, "order", json_sprintf("%s+", json_path_text(route, "order")));
    add_closed(in, d, route, 400);
}

/* As in nginx, "/a" redirects to an ImplementationSpecific "/a/", unless a path "/a" exists. */
static void add_slash_redirect(const struct ingress *in, const struct draft *d)
{
    struct ingress_path bare = *d->path;
    const struct str text = str_of(bare.text);
    if (bare.type != INGRESS_PATH_BYTES || d->host.has_regex || !str_ends(text, STR("/")) ||
        str_contains(text, STR("//")))
        return;
    bare.text = kube_run_format(in->t, "%.*s", (int)text.len - 1, text.p);
    for (bare.type = INGRESS_PATH_EXACT; bare.type < INGRESS_PATH_DEFAULT; bare.type++) {
        if (main_of(kube_run_posts(in->t, ingress_path_key(in->t, &bare))) != NULL)
            return;
    }
    json_t *route = new_exact_route(in, d, ":slash", bare.text, SNIPPET_ROUTES_EXACT_PATH);
    json_put(route, "policies",
             json_pack("{s:{s:s, s:i}}", "redirect", "to", kube_name_literal(in->t, d->path->text),
                       "status", 301));
    (void)!add_route(in->t, route); /* the path itself is served without it */
}

/* Adds route, which has only its match so far. */
static void serve(const struct ingress *in, const struct draft *d, json_t *route,
                  const json_t *canary)
{
    if (in->a->is_closed) {
        add_closed(in, d, route, 503);
        return;
    }
    if (d->path->is_bare && !d->only_redirects) {
        add_closed(in, d, route, 404);
        return;
    }
    (void)json_object_update(route, d->fields);
    if (!d->only_redirects) {
        add_forwarding(in, d, route, canary);
        return;
    }
    (void)json_object_del(route, "preserveHost");
    (void)json_object_del(route, "idleTimeout");
    (void)json_object_del(route, "retryOn");
    (void)json_object_del(route, "retryMethods");
    add_or_close(in, d, route);
}

/* Adds a route for each auth service that the path covers. The router prefers an exact path, so
 * every path of the host does the same, and their order decides. An expression cannot take part.
 * Returns true if such a route replaces the path's own. */
static bool add_auth_paths(const struct ingress *in, const struct draft *d, const json_t *canary)
{
    const bool is_exact = d->path->type == INGRESS_PATH_EXACT;
    bool is_added = false;
    size_t count = 0;
    if (d->host.has_regex || d->path->host[0] == '\0')
        return false;
    json_each (item, ingress_forward_auth_paths(in->t, d->path->host)) {
        const char *path = json_string_value(item);
        if (!ingress_path_covers(d->path, path))
            continue;
        struct draft copy = *d;
        copy.fields = kube_run_hold(in->t, json_deep_copy(d->fields));
        ingress_forward_auth_pass_headers(json_object_get(copy.fields, "policies"));
        const char *suffix = is_exact ? "" : kube_run_format(in->t, ":auth%zu", ++count);
        json_t *route = new_http_route(
            in, d, suffix,
            d->host.is_ranked ? ingress_path_exact_pattern(in->t, path, true) : path);
        if (d->host.is_ranked)
            json_put_string(route, "order", order_of(in, d, "auth"));
        else if (!is_exact)
            json_put(route, "order", json_sprintf("~%s", json_path_text(route, "order")));
        /* A canary's conditions would outrank the order. */
        serve(in, &copy, route, is_exact ? canary : NULL);
        is_added = true;
    }
    return is_exact && is_added;
}

static void add_challenge(const struct ingress *in, const struct draft *d, const char *suffix)
{
    json_t *route = new_http_route(in, d, suffix, d->challenge);
    json_put(route, "methods", json_pack("[s, s]", "GET", "HEAD"));
    json_put(route, "order", json_sprintf("+%s", json_path_text(route, "order")));
    serve(in, d, route, NULL);
}

static void add_routes_of(const struct ingress *in, const struct draft *d, const json_t *canary)
{
    for (size_t i = 0; !in->a->is_closed && i < json_array_size(d->variants); i++) {
        const json_t *variant = json_array_get(d->variants, i);
        struct draft copy = *d;
        copy.fields = json_object_get(variant, "fields");
        copy.only_redirects = json_is_true(json_path_get(variant, "responds"));
        json_t *route = new_http_route(in, d, kube_run_format(in->t, ":snippet%zu", i),
                                       json_path_text(variant, "pattern"));
        json_put_string(route, "order", order_of(in, d, kube_run_format(in->t, "%03zu", i)));
        serve(in, &copy, route, canary);
    }
    if (!add_auth_paths(in, d, canary))
        serve(in, d, new_http_route(in, d, "", d->pattern), canary);
}

/* ingress-nginx gives a Prefix an exact location too, which precedes those of a server-snippet. Its
 * patterns are shorter than those of the Prefix, so they cannot close the Ingress. */
static void add_twin(const struct ingress *in, struct draft d, const json_t *canary)
{
    struct ingress_path exact = *d.path;
    if (exact.type != INGRESS_PATH_SEGMENTS || ingress_path_is_root(&exact) ||
        has_path(in, exact, INGRESS_PATH_EXACT))
        return;
    exact.type = INGRESS_PATH_EXACT;
    d.path = &exact;
    d.is_twin = true;
    draft_patterns(in, &d);
    if (d.pattern != NULL)
        add_routes_of(in, &d, canary);
}

static void add_path(const struct ingress *in, const struct draft *d)
{
    const json_t *posts = kube_run_posts(in->t, ingress_path_key(in->t, d->path));
    const json_t *first = main_of(posts);
    if (first != NULL && !is_own(in->a, first, d->path)) {
        kube_run_event(in->t, "PathConflict",
                       kube_run_format(in->t, "%s is served by an earlier path, of Ingress %s/%s",
                                       label_of(in->t, d->path), json_path_text(first, "ns"),
                                       json_path_text(first, "name")));
        return;
    }
    if (d->challenge != NULL) {
        add_challenge(in, d, "");
        return;
    }
    if (d->pattern == NULL) {
        if (d->path->is_regex && d->is_guarded)
            add_closed(in, d, new_http_route(in, d, "", ingress_path_cover(in->t, d->path)), 503);
        return;
    }
    if (d->is_guarded && d->host.has_several && !ingress_path_is_root(d->path))
        reject_spellings(in, d, d->pattern);
    add_routes_of(in, d, canary_of(posts));
    if (json_path_get(d->host.server, "locations") != NULL && !d->host.has_regex) {
        snippet_routes_announce(in->t, d->host.server, d->path);
        add_twin(in, *d, canary_of(posts));
    }
    const char *challenge = ingress_challenge_pattern(in->t, d->path);
    if (challenge != NULL) {
        const struct draft open = draft_of(in, d->path, challenge, NULL);
        add_challenge(in, &open, ":challenge");
    }
    if (!in->a->is_closed && !d->only_redirects)
        add_slash_redirect(in, d);
}

static void add_app_root(const struct ingress *in, const struct draft *d)
{
    const char *root = annotations_text(in->a, "app-root");
    if (root == NULL || strcmp(root, "/") == 0)
        return;
    json_t *route = new_exact_route(in, d, ":app-root", "/", SNIPPET_ROUTES_APP_ROOT);
    json_t *redirect = json_pack("{s:s, s:i, s:b}", "to", kube_name_literal(in->t, root), "status",
                                 302, "dropQuery", 1);
    if (annotations_set_policy(in->a, "app-root", json_ensure_object(route, "policies"), "redirect",
                               redirect))
        add_or_close(in, d, route);
}

/* A connection has no path, so the host's first backend gets it. */
static void add_passthrough(const struct ingress *in, const struct draft *d)
{
    const struct kube_backend common = {.route_ns = in->backend.ns,
                                        .ns = in->backend.ns,
                                        .protocol = KUBE_BACKEND_PASSTHROUGH,
                                        .fields = ingress_extensions_balance(in->extensions, NULL)};
    const struct kube_backend_result r = ingress_backend_resolve(in->t, common, d->path->backend);
    if (r.service == NULL) {
        if (common.fields != NULL)
            report_rejection(in, d, r.problem.message);
        return;
    }
    json_t *route = new_route(in, d, ":passthrough");
    (void)json_object_update_new(
        route,
        json_pack("{s:[s], s:s, s:{s:o*}}", "listeners", d->host.listener, "service", r.service,
                  "policies", "access", json_share(json_path_get(d->fields, "policies.access"))));
    for (const struct fields_field *f = NULL; fields_next(MODEL_ROUTE, FIELDS_LIMITS, &f);) {
        if (f->works_on_tcp)
            json_put_shared(route, f->name, json_object_get(d->fields, f->name));
    }
    report_rejection(in, d, add_route(in->t, route));
}

static void check_passthrough(const struct ingress *in)
{
    if (in->mtls != NULL || annotations_text(in->a, "auth-type") != NULL ||
        annotations_text(in->a, "auth-url") != NULL)
        annotations_lose(in->a, "ssl-passthrough",
                         "the auth-* annotations cannot guard encrypted connections");
    ingress_extensions_check_passthrough(in->extensions);
}

/* Returns, by host, the index of its root path or else of its first one. A solver's path never
 * stands for its host: it lacks the Policies, and cert-manager puts it before the others. */
static json_t *first_paths(struct kube_run *t, const struct ingress_paths *paths)
{
    json_t *firsts = kube_run_hold(t, json_object());
    for (size_t i = 0; i < paths->n; i++) {
        const json_t *known = json_object_get(firsts, paths->v[i].host);
        if (ingress_challenge_is_solver(t, &paths->v[i]))
            continue;
        if (known == NULL || (ingress_path_is_root(&paths->v[i]) &&
                              !ingress_path_is_root(&paths->v[json_integer_value(known)])))
            json_put_int(firsts, paths->v[i].host, (json_int_t)i);
    }
    return firsts;
}

void ingress_routes_add(struct annotations *a, struct ingress_extensions *extensions,
                        const struct ingress_paths *paths, const json_t *mtls, bool passes_through)
{
    struct ingress in = {
        a, a->t, kube_run_hold(a->t, json_object()), {0}, mtls, passes_through, extensions};
    struct {
        VEC_OF(struct draft);
    } drafts = {0};
    ingress_guards_add(a, in.common);
    in.backend = ingress_backend_read(a, in.common);
    in.backend.fields = ingress_extensions_balance(extensions, in.backend.fields);
    if (passes_through)
        check_passthrough(&in);
    for (size_t i = 0; i < paths->n; i++) {
        const struct ingress_path *p = &paths->v[i];
        if (!ingress_routes_may_use_host(a->t, p->host))
            continue;
        announce(a, p, NULL);
        vec_push(&drafts,
                 draft_of(&in, p, ingress_challenge_is_solver(a->t, p) ? p->text : NULL, NULL));
    }
    if (drafts.n * json_array_size(json_path_get(a->snippets, "location.steps")) > VARIANTS_MAX)
        annotations_lose(a, "configuration-snippet", "its rewrites times the paths exceed %d",
                         VARIANTS_MAX);
    for (size_t i = 0; i < drafts.n; i++)
        draft_patterns(&in, &drafts.v[i]);
    const json_t *firsts = first_paths(a->t, paths);
    for (size_t i = 0; i < drafts.n; i++) {
        const struct draft *d = &drafts.v[i];
        add_path(&in, d);
        const json_t *first = json_object_get(firsts, d->path->host);
        if (a->is_closed || first == NULL || (size_t)json_integer_value(first) != d->path->index)
            continue;
        add_app_root(&in, d);
        if (passes_through && !d->path->is_bare)
            add_passthrough(&in, d);
    }
    vec_finish(&drafts);
}
