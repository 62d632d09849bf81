/* Warns of written routes that get no request, because stored ones always win. Internal to change/. */
#ifndef STATE_CHANGE_VALIDATE_ROUTES_CHANGE_SHADOWS_H
#define STATE_CHANGE_VALIDATE_ROUTES_CHANGE_SHADOWS_H

struct change_hosts_request;
struct route_index;
struct validation_cache;

void change_shadows_check(const struct change_hosts_request *r, struct validation_cache *facts,
                          struct route_index *routes);

#endif
