/* Guard claim: what the guards of one route demand of another that serves a request which they cover.
 * docs/guides/security/guards.md has the rules. */
#ifndef CONFIG_ROUTING_GUARD_CLAIM_H
#define CONFIG_ROUTING_GUARD_CLAIM_H

#include "config/model/policies/restrictions.h"
#include "config/routing/guarded_paths.h"

/* The part of a route in a router's guarded paths. */
enum guard_claim_reach {
    GUARD_CLAIM_NONE,
    GUARD_CLAIM_SPELLINGS, /* it has other guard settings, which only spellings can bypass */
    GUARD_CLAIM_PAGES,     /* its guards cover its own paths */
    GUARD_CLAIM_BELOW,     /* and all below them */
};

enum guard_claim_reach guard_claim_reach_of(const struct model_route *route);

/* Returns the route's own respond section if that has the status 403 or 404, or NULL. */
const json_t *guard_claim_denial_of(const struct model_route *route);

/* Returns a new reference to the cover of a pattern with that reach, or NULL. */
struct path_pattern *guard_claim_cover(struct path_pattern *p, enum guard_claim_reach reach)
    __attribute__((warn_unused_result));

/* All members are borrowed. */
struct guard_claim {
    const struct model_route *guarded;
    const struct guarded_paths_mark *mark; /* of guarded */
    struct str wildcard;       /* the suffix of its host pattern, if that is a wildcard */
    struct guard_settings own; /* of the route that serves the request */
    /* Its pattern that matches the request. NULL: none does, so its exceptions do not count. */
    struct path_pattern *pattern;
    const struct router_request *request; /* NULL: any */

    bool has_read_request; /* result: more of the request than its method counted */
};

/* Returns the first guard that the route lacks. */
struct restrictions_lack guard_claim_lacking(struct guard_claim *c);

/* Returns the first rule of its namespace that a policy of the route drops. */
struct restrictions_lack guard_claim_lacking_of_namespace(struct guard_settings own);

/* Returns the first guard of other, or of its namespace, that own does not have. For a request that
 * has moved from own to that pattern of other. */
struct restrictions_lack guard_claim_lacking_after_move(struct guard_settings own,
                                                        struct guard_settings other,
                                                        const struct path_pattern *pattern);

/* Returns true if the route needs a client certificate as soon as a domain of its namespace does. */
bool guard_claim_follows_domains(const struct model_route *route);

#define GUARD_CLAIM_CERTIFICATE                                                                    \
    "a client certificate, because a domain of the namespace requires one and the route has no "   \
    "hosts; set them, or add the tag accept:mtls_bypass"

/* Returns true if the Docker provider or the Kubernetes controller writes the route. */
bool guard_claim_is_provided(const struct model_route *route);

/* Returns true if the translator of both routes tells a path from that with a trailing slash. */
bool guard_claim_tells_slash_apart(const struct model_route *own,
                                   const struct model_route *guarded);

/* A line that accepts a lack. */
struct guard_claim_fix {
    bool is_for_guarded; /* otherwise for the route that lacks the guard */
    char text[96];       /* "add the tag public to", followed by the route */
};

/* c has a request. Its guarded is NULL for a lack of the other two kinds. */
struct guard_claim_fix guard_claim_fix_of(struct guard_claim *c, struct restrictions_lack lack);

#endif
