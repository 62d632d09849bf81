/* Catalog route: one version of a route, and the target of a router match. The catalog and requests
 * share it by reference, so a request finishes with the version that it started with.
 * It is built from its entry (proxy/catalog/catalog_entry.h) on first use. */
#ifndef PROXY_CATALOG_CATALOG_ROUTE_H
#define PROXY_CATALOG_CATALOG_ROUTE_H

#include "config/routing/guard_cover.h"
#include "core/codec/http/http_head.h"
#include "core/shm/node_series.h"
#include "proxy/catalog/catalog_slot.h"

struct catalog_backends;
struct catalog_limits;
struct catalog_canary;
struct catalog_canaries;
struct catalog_declaration;
struct catalog_entry;
struct catalog_identity;
struct err;
struct guard_clearance;
struct json_t;
struct model_module;
struct model_route;
struct node_segment;
struct path_pattern;
struct policy;
struct policy_table;
struct route_modules;
struct script_vm;

enum { CATALOG_ROUTE_LOOP_TOKEN_SIZE = 32 };

/* Bit flags: the checks that a route needs even if no other route has a guard. */
enum catalog_route_check {
    CATALOG_ROUTE_LEAVES_NAMESPACE = 1, /* it lacks a guard setting of its namespace */
    CATALOG_ROUTE_NEEDS_CERTIFICATE = 2,
    CATALOG_ROUTE_HAS_MISTAKE = 4, /* see config/routing/known_mistakes.h */
    CATALOG_ROUTE_HAS_MISTAKE_UNLESS_CERTIFICATE = 8,
};

/* Read-only outside the catalog. */
struct catalog_route {
    uint32_t refs;
    struct ilist_node node; /* in its namespace, while it is current */
    struct model_resource *resource;
    const struct model_route *model; /* points into resource */
    struct http_headers headers;     /* the X-DGate-* headers for upstreams */
    /* CDN-Loop token; unique among the routes of all servers */
    char loop_token[CATALOG_ROUTE_LOOP_TOKEN_SIZE];
    struct catalog_slot_ref service;   /* slot is NULL: the route has no service */
    struct catalog_backends *backends; /* NULL: none */
    struct catalog_slot_ref *modules;  /* as in catalog_route_listing() */
    size_t module_count;
    struct model_route *merged;       /* model with namespace and guard modules; NULL: none */
    struct catalog_route *early;      /* see catalog_route_early(); NULL until then */
    struct hmap *module_slots;        /* the namespace's */
    struct node_series_handle series; /* per-route statistics */
    struct catalog_limits *limits;    /* NULL: no limits */
    struct catalog_declaration *declaration; /* a reference, or NULL */
    const struct model_namespace *ns;        /* points into declaration; NULL: not declared */
    const struct policy_table *policy_table;
    bool has_retry_rules;  /* backends_has_retry_rules() */
    bool has_policy;       /* also true until policy is compiled */
    struct policy *policy; /* valid if is_policy_compiled; may be NULL */
    bool is_policy_compiled;
    bool has_logged_guard;             /* see proxy/request/proxy_guards.c */
    bool holds_responses;              /* restrictions_hold_responses() */
    uint8_t guard_checks;              /* enum catalog_route_check */
    struct guard_clearance *clearance; /* NULL until it is needed */
    /* the namespace's; NULL after removal from the catalog */
    const struct catalog_canaries *canaries;
    struct catalog_canary *canary; /* valid if is_canary_resolved; may be NULL */
    bool is_canary_resolved;
    struct route_modules *program; /* NULL until linked, and again after a module changes */
    uint64_t fingerprint;          /* of its code; 0: not computed since a module changed */
    struct err *link_error;        /* NULL unless linking failed */
    uint64_t link_failed_ns;       /* the time of link_error */
    uint32_t start_retries;        /* since a module changed */
    uint32_t pattern_count;
    struct path_pattern **patterns; /* requests borrow their text and their parameter names */
    struct {
        struct ilist_node node;
        struct catalog_entry *entry; /* which owns the route, while node is linked */
        uint64_t due_ms;
        bool was_used;
    } eviction; /* see proxy/catalog/catalog_eviction.h */
    struct {
        const struct catalog_identity *of_namespace; /* NULL after removal from the catalog */
        struct json_t *dropped;
        struct json_t *exposed; /* NULL until it is needed */
        uint64_t version;
    } identity; /* see proxy/catalog/catalog_identity.h */
    struct {
        struct catalog_route *route; /* a reference; NULL: nothing is cached */
        struct policy *policy;
    } fallback; /* see catalog_route_fallback_policy() */
};

/* Takes ownership of r, a route, and acquires the slots of its service and modules. node may be
 * NULL; the CDN-Loop token is then unique only within this process. Never returns NULL. */
struct catalog_route *catalog_route_create(struct model_resource *r, struct hmap *services,
                                           struct hmap *modules, const struct node_segment *node);

/* Takes a reference to each pattern, so that they last as long as r. Call it once. */
void catalog_route_keep_patterns(struct catalog_route *r, struct path_pattern *const *patterns,
                                 uint32_t count);

struct catalog_route *catalog_route_ref(struct catalog_route *r);
void catalog_route_unref(struct catalog_route *r);

/* Releases the slots and the program when the route is removed from the catalog. */
void catalog_route_detach(struct catalog_route *r, struct hmap *services, struct hmap *modules);

/* Returns the current version of the route's service, borrowed from the catalog. Returns NULL if
 * the route has no service in its own namespace: see catalog_backends_pick(). */
struct catalog_service *catalog_route_service(const struct catalog_route *r);

/* Returns the route's policies, compiling them on first use. The result is borrowed, or NULL. */
struct policy *catalog_route_policy(struct catalog_route *r);

/* Returns a new reference to the policies with which r uses the target of fallback, a current
 * route; or NULL. They borrow from both routes. */
struct policy *catalog_route_fallback_policy(struct catalog_route *r,
                                             struct catalog_route *fallback);

/* Sets the route's namespace and invalidates its policies. Call it whenever the namespace changes.
 * Takes a reference to d; NULL: not declared. */
void catalog_route_set_namespace(struct catalog_route *r, struct catalog_declaration *d);

/* Returns true if the route is still in the catalog. Requests may hold a replaced version. */
static inline bool catalog_route_is_current(const struct catalog_route *r)
{
    return r->canaries != NULL;
}

/* Returns the model whose modules and options the route runs, with those of the namespace. It is
 * borrowed until the next update. */
static inline const struct model_route *catalog_route_listing(const struct catalog_route *r)
{
    return r->merged != NULL ? r->merged : r->model;
}

/* Returns what people see for one of the route's modules: its file's path, or else name. It is
 * borrowed until a module changes. */
struct str catalog_route_module_label(const struct catalog_route *r, struct str name);

/* Returns a route without the modules of policies, for early responses. Only the functions about
 * programs accept it. It is borrowed until the next update. Requires a current route. */
struct catalog_route *catalog_route_early(struct catalog_route *r);

/* Call it when the first domain of its namespace requires a client certificate, and when the last ends. */
void catalog_route_follow_domains(struct catalog_route *r, bool require_certificate);

/* Returns the settings of a route that is a router's target. */
struct guard_settings catalog_route_settings(const void *route);

/* Returns a query for the guards of the route's requests. */
struct guard_cover catalog_route_cover(const struct catalog_route *r, const struct router *router);

/* Returns what is known about the guards near the route. It is borrowed until the next update. */
struct guard_clearance *catalog_route_clearance(struct catalog_route *r);

/* Returns true if the route runs modules: its own, or one that a policy adds. */
bool catalog_route_has_program(struct catalog_route *r);

/* Returns the route's program, linking it on first use. The result is borrowed. On failure, returns
 * NULL and sets e; the error is logged once and cached until a module changes. Requires a current
 * route that has a program. */
struct route_modules *catalog_route_link(struct catalog_route *r, struct script_vm *vm,
                                         struct err *e);

/* Returns the canary of one of the route's modules, or NULL. It is borrowed until a module changes.
 * Requires a current route that has a program. */
struct catalog_canary *catalog_route_find_canary(struct catalog_route *r);

static inline struct catalog_canary *catalog_route_canary(struct catalog_route *r)
{
    return r->is_canary_resolved ? r->canary : catalog_route_find_canary(r);
}

/* Returns the route's program with the canary, linking it on first use. The result is borrowed.
 * Returns NULL if linking or the start has failed; only the first failure sets e. */
struct route_modules *catalog_route_link_canary(struct catalog_route *r, struct catalog_canary *t,
                                                struct script_vm *vm, struct err *e);

/* Returns the route_modules_fingerprint() of the route's current modules. Requires a current route
 * that has a program. */
uint64_t catalog_route_fingerprint(struct catalog_route *r);

/* Drops the program, the canary and the link error after a module has changed. */
void catalog_route_unlink(struct catalog_route *r);

#endif
