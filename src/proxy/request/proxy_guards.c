#include "proxy/request/proxy_guards.h"

#include "config/routing/guard_clearance.h"
#include "config/routing/guard_new_path.h"
#include "config/routing/known_mistakes.h"
#include "config/routing/path_ambiguity.h"
#include "core/base/log.h"
#include "core/codec/url.h"
#include "core/credentials/credential.h"
#include "proxy/catalog/catalog_backends.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/proxy_ambiguity.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_listener.h"

/* Any client can repeat the request, so only the first of each route is a warning. */
static struct str note(const struct proxy_request *r, struct str text)
{
    text = credential_mask(text, &r->down->arena);
    if (!r->route->has_logged_guard)
        log_warn("proxy", "route %s/%s: 403 path_guarded: %.*s", r->route->model->ns,
                 r->route->model->name, STR_ARG(text));
    r->route->has_logged_guard = true;
    return text;
}

static enum proxy_action reject(struct proxy_request *r, const char *why)
{
    struct str text = {0};
    if (!arena_printf(&r->down->arena, &text, "%.*s %.*s needs %s",
                      STR_ARG(r->down->request->method), STR_ARG(r->path), why))
        return proxy_error_out_of_memory(r);
    return proxy_error_reject(r, PROXY_CODE_PATH_GUARDED,
                              "the path has a guard that its route lacks", note(r, text));
}

static enum proxy_action reject_complex(struct proxy_request *r)
{
    return proxy_error_reject(r, PROXY_CODE_PATH_MATCH_LIMIT,
                              "path matching exceeded its work limit", (struct str){0});
}

static const struct model_service *find_service(void *catalog, const char *ns, const char *name)
{
    const struct catalog_service *s = catalog_backends_resolve(catalog, ns, name).service;
    return s != NULL ? s->model : NULL;
}

static __attribute__((noinline)) enum proxy_action check_rewritten(
    struct proxy_request *r, const struct router_request *request, const struct router_match *m)
{
    char text[GUARD_COVER_TEXT_SIZE] __attribute__((uninitialized));
    struct guard_cover cover = catalog_route_cover(r->route, r->ns->router);
    const enum router_result result = guard_new_path_check(
        &cover, request, m, (struct guard_new_path_services){find_service, r->proxy->catalog});
    if (result == ROUTER_TOO_COMPLEX)
        return reject_complex(r);
    return result == ROUTER_FOUND ? reject(r, guard_cover_describe(&cover, text)) : PROXY_NEXT;
}

static __attribute__((noinline)) enum proxy_action reject_mistake(struct proxy_request *r)
{
    const struct model_route *route = r->route->model;
    struct known_mistake m;
    struct str text = {0};
    if (known_mistakes_in_effect(catalog_route_settings(r->route), &m) &&
        !arena_printf(&r->down->arena, &text, "%s: %s", m.field, m.text))
        return proxy_error_out_of_memory(r);
    if (!r->route->has_logged_guard) {
        log_warn("proxy", "route %s/%s: 503 known_mistake: %.*s", route->ns, route->name,
                 STR_ARG(text));
    }
    r->route->has_logged_guard = true;
    return proxy_error_reject(r, PROXY_CODE_KNOWN_MISTAKE,
                              "the route's configuration has a mistake; see dgate doctor", text);
}

/* The requests of the slow path. Not inlined, so that the others do not pay for its frame. */
static __attribute__((noinline)) enum proxy_action check_all(struct proxy_request *r,
                                                             const struct router_request *request,
                                                             const struct router_match *m)
{
    char text[GUARD_COVER_TEXT_SIZE] __attribute__((uninitialized));
    struct guard_cover cover = catalog_route_cover(r->route, r->ns->router);
    cover.memo = &catalog_route_clearance(r->route)->memo;
    const enum router_result result = guard_cover_check(&cover, request, m->pattern);
    if (result == ROUTER_TOO_COMPLEX)
        return reject_complex(r);
    if (result == ROUTER_FOUND)
        return reject(r, guard_cover_describe(&cover, text));
    const enum proxy_action action = proxy_ambiguity_check(r, request, m);
    return action == PROXY_NEXT && router_marks_version(r->ns->router) != 0
               ? check_rewritten(r, request, m)
               : action;
}

static __attribute__((noinline)) const struct guard_clearance_proof *prove(
    struct proxy_request *r, const struct router_request *request, const struct router_match *m)
{
    const struct guard_cover cover = catalog_route_cover(r->route, r->ns->router);
    return guard_clearance_add(catalog_route_clearance(r->route), &cover, request, m);
}

static enum proxy_action check_by_proof(struct proxy_request *r,
                                        const struct router_request *request,
                                        const struct router_match *m)
{
    const struct guard_clearance *known = r->route->clearance;
    const uint64_t version = router_marks_version(r->ns->router);
    if (version == 0)
        return PROXY_NEXT;
    if (!r->is_plain_path)
        return check_all(r, request, m);
    const struct guard_clearance_proof *proof =
        known != NULL ? guard_clearance_find(known, version, m) : NULL;
    proof = proof != NULL ? proof : prove(r, request, m);
    if (!guard_clearance_holds(proof, r->ns->router, request))
        return check_all(r, request, m);
    return proof->rewrites ? check_rewritten(r, request, m) : PROXY_NEXT;
}

enum proxy_action proxy_guards_check_near(struct proxy_request *r,
                                          const struct router_request *request,
                                          const struct router_match *m)
{
    const unsigned checks = r->route->guard_checks;
    if ((checks & CATALOG_ROUTE_NEEDS_CERTIFICATE) != 0 && r->down->listener_port == 0 &&
        !r->client_cert_verified)
        return reject(r, GUARD_CLAIM_CERTIFICATE);
    if ((checks & CATALOG_ROUTE_HAS_MISTAKE) != 0 ||
        ((checks & CATALOG_ROUTE_HAS_MISTAKE_UNLESS_CERTIFICATE) != 0 && !r->client_cert_verified))
        return reject_mistake(r);
    return (checks & CATALOG_ROUTE_LEAVES_NAMESPACE) == 0 && !r->ns->has_guarded_neighbors
               ? check_by_proof(r, request, m)
               : check_all(r, request, m);
}

/* --- a request that a module has changed --- */

static bool covers(struct path_ambiguity *a, void *other)
{
    struct guard_cover *c = a->cover;
    const struct restrictions_lack lack =
        guard_claim_lacking_after_move(c->own, c->settings_of(other), a->match->pattern);
    return lack.policy == NULL;
}

static enum router_result check_spellings(const struct proxy_request *r, struct guard_cover *cover,
                                          const struct router_request *request,
                                          const struct router_match *m)
{
    struct path_ambiguity a = {.router = cover->router,
                               .request = request,
                               .target = r->route,
                               .options = r->proxy->options.ambiguity_options,
                               .covers = covers,
                               .cover = cover};
    return url_path_has_hidden_dot_segment(request->path) ? ROUTER_FOUND
                                                          : path_ambiguity_check(&a, m, cover->own);
}

bool proxy_guards_are_bypassed(const struct proxy_request *r, const struct http_head *head,
                               struct str path, struct str *detail)
{
    char why[GUARD_COVER_TEXT_SIZE] __attribute__((uninitialized));
    struct router_match m __attribute__((uninitialized));
    const struct catalog_namespace *ns = proxy_listener_namespace(r);
    if (ns == NULL || !proxy_ambiguity_may_meet_guards(r, ns->router))
        return ns == NULL && r->down->listener_port != 0; /* it may have run out of memory */
    const struct router_request request = {.head = head,
                                           .method = head->method,
                                           .path = path,
                                           .client = client_ip_address(r),
                                           .claims = r->claims};
    struct guard_cover cover = catalog_route_cover(r->route, ns->router);
    const enum router_result match = router_select(ns->router, &request, &m);
    if (match != ROUTER_FOUND) {
        m.pattern = NULL;
        m.param_count = 0;
    }
    const enum router_result result =
        match == ROUTER_TOO_COMPLEX
            ? match
            : guard_cover_check_moved(&cover, &request, match == ROUTER_FOUND ? &m : NULL);
    if (result == ROUTER_NO_PATH && check_spellings(r, &cover, &request, &m) == ROUTER_NO_PATH)
        return false;
    if (arena_printf(&r->down->arena, detail, "a module passes %.*s on as %.*s %.*s, which %s %s",
                     STR_ARG(r->path), STR_ARG(head->method), STR_ARG(path),
                     result == ROUTER_FOUND ? "needs" : "an upstream could read as",
                     result == ROUTER_FOUND ? guard_cover_describe(&cover, why) : "a guarded path"))
        *detail = note(r, *detail);
    return true;
}
