/* Catalog entry: the compact form of one version of a route. It has what routing needs, and the
 * stored JSON, from which the struct catalog_route is built on first use. Every worker holds all
 * routes, and most of them get no requests there. */
#ifndef PROXY_CATALOG_CATALOG_ENTRY_H
#define PROXY_CATALOG_CATALOG_ENTRY_H

#include "config/model/model.h"

struct catalog_entry;
struct catalog_route;
struct path_pattern;
struct policy_table;
struct route_rule;
struct router;

/* Embedded in the catalog. */
struct catalog_entry_owner {
    /* Takes ownership of r, and returns a reference to a route of the catalog. */
    struct catalog_route *(*build)(struct catalog_entry_owner *owner, struct model_resource *r);
};

/* The optional parts of a route. */
struct catalog_entry_details {
    struct model_route_match match;
    struct model_strings listeners;
    struct route_rule *rule;         /* NULL: no hosts, conditions or order */
    json_t *reserving;               /* its policies, if they reserve paths; else NULL */
    json_t *claims;                  /* catalog_identity_claims() */
    struct model_resource *resource; /* in place of the JSON, until the route is built */
};

/* Read-only, except for replaced_by and has_lost. */
struct catalog_entry {
    struct catalog_route *route; /* NULL until first use, and after its eviction */
    struct catalog_entry_owner *owner;
    struct catalog_entry_details *details; /* never NULL */
    uint32_t refs;
    uint32_t replaced_by; /* the serial number of the last stage that replaced it */
    uint32_t json_len;
    uint16_t pattern_count;
    bool has_paths : 1;
    bool has_policies : 1;
    uint8_t guard_reach : 2; /* enum guard_claim_reach */
    bool uses_default_ports : 1;
    bool has_lost : 1; /* a conflict, when it last entered an index */
    /* Followed by the packed JSON, then by the namespace, the name, each method and "", with NULs. */
    struct path_pattern *patterns[];
};

/* Takes ownership of r, a route. json is what r was decoded from; if it is empty, r itself is kept.
 * Invalid path patterns are logged and skipped. policies may be NULL. */
struct catalog_entry *catalog_entry_create(struct catalog_entry_owner *owner,
                                           const struct policy_table *policies,
                                           struct model_resource *r, struct str json);

struct catalog_entry *catalog_entry_ref(struct catalog_entry *e);
void catalog_entry_unref(struct catalog_entry *e); /* e may be NULL */

const char *catalog_entry_ns(const struct catalog_entry *e);
const char *catalog_entry_name(const struct catalog_entry *e);

/* Returns the route, which e owns. e must be in the catalog. */
struct catalog_route *catalog_entry_route(struct catalog_entry *e);

/* Returns true if e has the JSON from which its route can be built again. */
static inline bool catalog_entry_can_rebuild(const struct catalog_entry *e)
{
    return e->json_len > 0;
}

/* Releases the route, which has left the catalog's lists. The next use builds it again. */
void catalog_entry_drop_route(struct catalog_entry *e);

/* Creates a router whose targets are entries, and whose matches have their routes. */
struct router *catalog_entry_create_router(void);

/* Adds the entry to such a router. Returns false, and changes nothing, if another one has one of
 * its combinations of path and method. */
bool catalog_entry_register(struct catalog_entry *e, struct router *router)
    __attribute__((warn_unused_result));
void catalog_entry_unregister(struct catalog_entry *e, struct router *router);

#endif
