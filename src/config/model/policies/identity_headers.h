/* Identity headers: the request headers in which a route tells its upstream who the caller is. */
#ifndef CONFIG_MODEL_POLICIES_IDENTITY_HEADERS_H
#define CONFIG_MODEL_POLICIES_IDENTITY_HEADERS_H

#include "config/model/policies/guard_settings.h"

/* A route with this tag and a name drops the client's header of that name. */
#define IDENTITY_HEADERS_DROP "drop-header:"
/* With this one, the namespace's routes to the same upstream drop it, unless they accept it. */
#define IDENTITY_HEADERS_CLAIM  "identity-header:"
#define IDENTITY_HEADERS_ACCEPT "accept:identity_header_passed"

/* Returns the header that a tag names, or an empty string. kind is one of the two prefixes. */
struct str identity_headers_of_tag(const char *tag, const char *kind);

bool identity_headers_has_tag(const struct model_route *route, const char *kind, struct str name);

bool identity_headers_has_claim(const struct model_route *route);

/* Returns a new array of the route's identity headers. with_set includes those that its headers
 * policy sets or adds from the caller. */
json_t *identity_headers_of(struct guard_settings s, bool with_set)
    __attribute__((warn_unused_result));

/* Returns a new array of those that the route claims without a tag, with those of its backends. The
 * upstream's own login may need Authorization and Cookie, so they are not among them. */
json_t *identity_headers_implied(struct guard_settings s) __attribute__((warn_unused_result));

/* Appends the headers that a restricted route sets, and whose names suggest an identity, as in
 * "X-Role: admin". That is a guess, so use it only to warn. */
void identity_headers_add_constant(struct guard_settings s, json_t *names);

/* Returns true if a header's template has a variable of the caller or its certificate. */
bool identity_headers_has_caller(struct str template);

/* Returns true if the route replaces or removes the client's header of that name. */
bool identity_headers_is_dropped(struct guard_settings s, struct str name);

#endif
