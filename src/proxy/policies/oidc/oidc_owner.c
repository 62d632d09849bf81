/* A login belongs to the route of the page that it returns to. The attempt's cookie has that page.
 * A client can name another page, as it can open one: each route checks a session for itself. */
#include "proxy/policies/oidc/oidc_owner.h"

#include "config/model/model_listener.h"
#include "config/routing/router.h"
#include "core/codec/http/cookie.h"
#include "core/codec/url.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_listeners.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/oidc/oidc_attempt.h"
#include "proxy/policies/oidc/oidc_flow.h"
#include "proxy/policies/oidc/oidc_target.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_listener.h"

/* Reasons to choose a policy. Each outweighs all before it. */
enum merit {
    SERVES_ROOT = 1 << 0,
    HAS_NO_ACCESS_LIST = 1 << 1, /* one path's list must not stop the logouts of the others */
    SERVES_HOST = 1 << 2,
    SERVES_PAGE = 1 << 3,
    OWNS_COOKIE = 1 << 4,
};

struct search {
    struct proxy_request *request;
    struct str state;
    struct oidc_attempt cookie; /* zeroed if there is none */
    const struct policy *page;  /* may be NULL, like the next two */
    const struct policy *root;
    struct policy *best;
    const char *best_route; /* "": the namespace */
    unsigned best_merits;
};

/* Returns the policies that serve this client's GET of target, as catalog_find_policy() has them. */
static const struct policy *policy_of(const struct proxy_request *r, struct str target)
{
    struct http_head head = *r->down->request;
    struct router_request request = {
        .head = &head, .method = STR("GET"), .client = client_ip_address(r), .claims = r->claims};
    struct router_match m;
    struct str raw;
    struct str query;
    bool has_query = false;
    head.target = str_slice(target, 0, str_index(target, '#', 0));
    url_split_target(head.target, &raw, &query, &has_query);
    const unsigned flags = r->proxy->options.path_flags;
    if (url_path_normalize(raw, flags, &r->down->arena, &request.path) != URL_PATH_OK ||
        router_select(r->ns->router, &request, &m) != ROUTER_FOUND)
        return NULL;
    struct catalog_route *route = m.target;
    return route->model->policies != NULL ? catalog_route_policy(route) : r->ns->policy;
}

/* Returns true if the login has the provider and client of the request's session or attempt. */
static bool owns_cookie(const struct search *s, const struct oidc_config *l)
{
    const struct proxy_request *r = s->request;
    char name[OIDC_CONFIG_NAME_SIZE];
    struct oidc_config_attempt attempt;
    struct str value;
    if (str_eq(r->path, l->logout))
        return cookie_find(&r->down->request->headers,
                           oidc_config_session_name(l, client_ip_secure(r), name), &value);
    if (s->cookie.secret.len == 0)
        return false;
    oidc_config_derive(l, s->cookie.secret, &attempt);
    return str_eq(s->state, str_of(attempt.state));
}

static bool serves_host(const struct proxy_request *r, const struct model_route *route)
{
    const struct catalog_listener *l = proxy_listener_of(r);
    return model_listener_hosts_match(&route->match.hosts, r->down->request->host) &&
           (l != NULL ? model_listener_has_route(catalog_listeners_model(l)->name, route)
                      : model_listener_uses_default_ports(route));
}

/* Never ends the search. */
static bool consider(void *user, const struct policy *p, struct catalog_route *route)
{
    struct search *s = user;
    const struct proxy_request *r = s->request;
    const struct oidc_config *l = p->configs[POLICY_ID_OIDC];
    if (l == NULL || (!str_eq(r->path, l->callback) && !str_eq(r->path, l->logout)))
        return false;
    const char *name = route != NULL ? route->model->name : "";
    unsigned merits = p == s->root ? SERVES_ROOT : 0;
    if (!policy_has(p, POLICY_ACCESS))
        merits |= HAS_NO_ACCESS_LIST;
    if (route == NULL || serves_host(r, route->model))
        merits |= SERVES_HOST;
    if (p == s->page && str_eq(r->path, l->callback))
        merits |= SERVES_PAGE;
    if (owns_cookie(s, l))
        merits |= OWNS_COOKIE;
    if (s->best == NULL || merits > s->best_merits ||
        (merits == s->best_merits && strcmp(name, s->best_route) < 0)) {
        s->best = route != NULL ? catalog_route_policy(route) : r->ns->policy;
        s->best_route = name;
        s->best_merits = merits;
    }
    return false;
}

struct policy *oidc_owner_find(struct proxy_request *r)
{
    struct arena *a = &r->down->arena;
    struct search s = {.request = r, .state = oidc_flow_parameter(r, STR("state"))};
    const struct str page =
        oidc_attempt_read(r, s.state, &s.cookie)
            ? oidc_target_unpack(s.cookie.packed_target, &r->down->request->headers, a)
            : oidc_target_of_parameter(oidc_flow_parameter(r, STR("to")), a);
    s.page = policy_of(r, page);
    s.root = policy_of(r, STR("/"));
    (void)catalog_find_policy(r->ns, consider, &s);
    return s.best;
}
