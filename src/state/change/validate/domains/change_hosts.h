/* Host ownership: prevents a domain write from taking hosts of a namespace in which the caller is
 * not an editor. docs/guides/traffic/routing.md has the rules. Internal to change/. */
#ifndef STATE_CHANGE_VALIDATE_DOMAINS_CHANGE_HOSTS_H
#define STATE_CHANGE_VALIDATE_DOMAINS_CHANGE_HOSTS_H

#include "state/change/validate/domains/change_claims.h"

/* Scanned patterns (config/routing/host_pattern.h) per namespace, unless the caller edits all
 * namespaces. */
enum { CHANGE_HOSTS_SCANNED_MAX = 100 };

/* A request that passed change_check_run(). All members are borrowed. */
struct change_hosts_request {
    struct change_view *view;
    struct change_claims *claims;
    struct change_part *parts;
    size_t n;
    const json_t *roles; /* of the caller; NULL: a global admin */
    bool is_restore;
    bool is_config;         /* proxy.init_resources */
    bool default_namespace; /* "default" serves hosts without a domain */
    struct change_result *result;
};

/* Sets patternTiers of the domains that the request puts. Adds warnings and problems, or sets the
 * error FORBIDDEN. */
void change_hosts_check(const struct change_hosts_request *r);

/* Returns true if the part changes something and the caller may write it. Viewers can request plans
 * too, and must not learn which hosts are taken. */
bool change_hosts_is_written(const struct change_hosts_request *r, const struct change_part *part);

/* Returns the index of pattern in d; d->patterns.n if it is absent. */
size_t change_hosts_position(const struct model_domain *d, const char *pattern);

#endif
