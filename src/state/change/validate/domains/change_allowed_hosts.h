/* allowedHosts: confines the domains of a namespace to some hosts. Internal to change/. */
#ifndef STATE_CHANGE_VALIDATE_DOMAINS_CHANGE_ALLOWED_HOSTS_H
#define STATE_CHANGE_VALIDATE_DOMAINS_CHANGE_ALLOWED_HOSTS_H

#include "state/change/validate/domains/change_hosts.h"

/* Sets the error FORBIDDEN if a caller other than a global admin changes allowedHosts, or adds a
 * pattern outside it. Adds problems for invalid entries, and warnings for domains outside it. */
void change_allowed_hosts_check(const struct change_hosts_request *r);

/* Returns true if the namespace has allowedHosts, so that the check above has limited its domains. */
bool change_allowed_hosts_is_set(struct change_view *view, struct str ns);

#endif
