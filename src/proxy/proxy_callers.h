/* Callers that were found out lately, by what they showed. One is forgotten when it is over, and all are with the next change of the
 * state: so a credential that is deleted has no second life here. Namespaces share the cache by
 * base/fair_pool.h.
 */
#ifndef PROXY_PROXY_CALLERS_H
#define PROXY_PROXY_CALLERS_H

#include "proxy/proxy_request.h"

struct policy_caller;
struct proxy_callers;

/* c may be NULL. */
void proxy_callers_destroy(struct proxy_callers *c);

/* A new reference to who showed that to the same policy; NULL: it has to be found out. */
struct policy_caller *proxy_callers_get(const struct proxy_request *r, struct str shown);

/* Remembers it until then, by the wall clock. */
void proxy_callers_put(struct proxy_request *r, struct str shown, struct policy_caller *caller,
                       int64_t until_ms);

#endif
