/* Guard source: who has written a route, as its tags say. A translator decides about the guards that
 * it writes, and about no others. */
#ifndef CONFIG_ROUTING_GUARD_SOURCE_H
#define CONFIG_ROUTING_GUARD_SOURCE_H

#include "config/model/model.h"

/* Returns the provider that a tag names as the author, or NULL. */
const char *guard_source_provider(const struct model_strings *tags);

/* UNTIL 0.4: the providers of 0.3.0 write no source tag. Returns NULL for any other route. */
const char *guard_source_implied(const struct model_strings *tags);

/* Returns true if the route's translator has decided about the guards of a resource with these tags. */
bool guard_source_decides(const struct model_route *route, const struct model_strings *tags);

/* Returns the name of the route's site, or NULL. */
const char *guard_source_site(const struct model_route *route);

bool guard_source_is_translated(const struct model_route *route);

#endif
