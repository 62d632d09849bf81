/* Shared state on the request path. A pod serves before it has loaded the state that pods share, so
 * the features that need it check first: a missing session or count must not be taken as none. */
#ifndef PROXY_REQUEST_PROXY_STATE_H
#define PROXY_REQUEST_PROXY_STATE_H

#include "proxy/request/proxy_error.h"

/* Returns true if the namespace's state is not available. */
static inline bool proxy_state_is_missing(const struct proxy_request *r, const char *ns)
{
    const struct proxy_options *o = &r->proxy->options;
    return o->has_state != NULL && !o->has_state(o->store_user, str_of(ns));
}

/* Responds with 503. */
enum proxy_action proxy_state_reject(struct proxy_request *r);
/* The same, after a read of the store has failed. */
enum proxy_action proxy_state_reject_unreadable(struct proxy_request *r);

/* Makes a module's failure that response if its cause is ERR_UNAVAILABLE: see
 * script/modules/script_state_fault.h. */
void proxy_state_adjust_failure(const struct proxy_request *r, enum err_code cause,
                                struct proxy_failure *f);

/* Returns the cause of an exception in a call of p. */
enum err_code proxy_state_cause(const struct proxy_request *r, const struct route_modules *p);

#endif
