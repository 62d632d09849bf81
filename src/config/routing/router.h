/* Router: the routes of one namespace or listener, by host, path, method and conditions.
 * One thread owns it and modifies
 * it in place between requests. The cost of adding or removing a route depends only on that route's
 * patterns. */
#ifndef CONFIG_ROUTING_ROUTER_H
#define CONFIG_ROUTING_ROUTER_H

#include "core/base/str.h"

struct guarded_paths;
struct guarded_paths_mark;
struct http_head;
struct path_pattern;
struct route_rule;
struct router;

struct router *router_create(void);
void router_destroy(struct router *r);

/* Routes method on the paths of p to target. The method "*" matches all methods without their own
 * target. Takes a reference to p and borrows target. Returns false, with no change, if the
 * canonical pattern already has a target for method. */
bool router_add(struct router *r, struct path_pattern *p, struct str method, void *target)
    __attribute__((warn_unused_result));

/* Removes target. Has no effect if the pattern and method have another target or none. */
void router_remove(struct router *r, struct path_pattern *p, struct str method, const void *target);

/* The same for a route with a rule (config/routing/route_rule.h), which is borrowed and may be
 * NULL. Adding fails if another target has the same pattern, method, conditions and order for one
 * of the hosts.
 * The caller must then remove the target, which the other hosts may have. */
bool router_add_rule(struct router *r, struct path_pattern *p, struct str method,
                     const struct route_rule *rule, void *target)
    __attribute__((warn_unused_result));
void router_remove_rule(struct router *r, struct path_pattern *p, struct str method,
                        const struct route_rule *rule, const void *target);

/* With strict methods, GET does not serve HEAD, and NO_METHOD becomes NO_PATH. */
void router_set_strict_methods(struct router *r, bool is_strict);
bool router_has_strict_methods(const struct router *r);

/* Update the guarded paths (config/routing/guarded_paths.h) of the hosts of the mark's rule. Add a
 * mark after its route, and remove it before. Removing ignores its cover. */
void router_add_mark(struct router *r, const struct guarded_paths_mark *mark);
void router_remove_mark(struct router *r, const struct guarded_paths_mark *mark);

/* Returns 0 if there is no mark. Any other value stands for one state of one router's marks. */
uint64_t router_marks_version(const struct router *r);

/* Makes a match have resolve(target) in place of the target. accepts still gets the target. */
typedef void *(*router_resolve_fn)(void *target);
void router_set_resolver(struct router *r, router_resolve_fn resolve);
void *router_resolve(const struct router *r, void *target);

enum { ROUTER_PARAMS_MAX = 32 };

struct router_param {
    struct str name;  /* borrowed from the pattern; "*" for the wildcard */
    struct str value; /* points into the path, still percent-encoded */
};

enum router_result { ROUTER_FOUND, ROUTER_NO_PATH, ROUTER_NO_METHOD, ROUTER_TOO_COMPLEX };

struct router_match {
    void *target;
    struct path_pattern *pattern; /* borrowed: take a reference to keep it */
    const void *hosts;            /* requests with the same value have the same guarded paths */
    struct router_param params[ROUTER_PARAMS_MAX];
    uint32_t param_count;
};

/* A preflight has neither the headers nor the cookies of the request that it announces. */
enum router_assumption {
    ROUTER_ASSUMES_NOTHING,
    ROUTER_ASSUMES_LISTED, /* the headers that it lists have the required values */
    ROUTER_ASSUMES_ALL,    /* so have all other headers, and the cookies */
};

struct trusted_proxies_claims;

struct router_request {
    const struct http_head *head; /* has the host, headers and query; NULL: none of them */
    struct str method;
    struct str path;   /* normalized */
    struct str client; /* the client address; empty: no condition on it holds */
    const struct trusted_proxies_claims *claims; /* must meet that condition too; may be NULL */
    enum router_assumption assumes;
    /* Required with assumptions: returns whether a target may be selected because of them. */
    bool (*accepts)(const struct router_request *request, void *target);
};

/* Finds the target for a request; docs/guides/traffic/routing.md has the precedence.
 * - NO_METHOD: only other methods have a target for it; router_allow_request() lists them.
 * - TOO_COMPLEX: a regular expression, the conditions or the backtracking reached a limit. */
enum router_result router_select(const struct router *r, const struct router_request *request,
                                 struct router_match *ret);

/* Returns false if neither the headers nor the query of a request can change its target. */
bool router_may_have_conditions(const struct router *r);

/* Writes the Allow value for a request, sorted ("GET, HEAD, POST") and truncated to size. */
void router_allow_request(const struct router *r, const struct router_request *request, char *out,
                          size_t size);

/* The same two for a request without a host, headers or query. */
enum router_result router_find(const struct router *r, struct str method, struct str path,
                               struct router_match *ret);
void router_allow(const struct router *r, struct str path, char *out, size_t size);

/* Returns true if one pattern matches a normalized path. */
bool router_matches(struct path_pattern *p, struct str path);

/* Calls fn with path in the letter case of each pattern or cover that matches it only if case is
 * ignored.
 * Stops at the first result other than NO_PATH and returns it; or TOO_COMPLEX at the work limit.
 * head has the host, and may be NULL. */
typedef enum router_result (*router_spelling_fn)(void *user, struct str path);
enum router_result router_each_spelling(const struct router *r, const struct http_head *head,
                                        struct str path, router_spelling_fn fn, void *user);

/* Calls fn with the guarded paths of each host pattern that matches, the most exact first. suffix is
 * ".example.com" for "*.example.com", and else empty. Returns the first result other than NO_PATH. */
typedef enum router_result (*router_guarded_fn)(void *user, const struct guarded_paths *g,
                                                struct str suffix);
enum router_result router_each_guarded(const struct router *r, const struct http_head *head,
                                       router_guarded_fn fn, void *user);

/* Returns true if the router has no routes. Only tests use it, to find leaked nodes. */
bool router_empty(const struct router *r);

#endif
