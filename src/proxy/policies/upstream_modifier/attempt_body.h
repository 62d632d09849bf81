/* Attempt body: buffers the rest of the request body when an upstreamModifier asks for it. */
#ifndef PROXY_POLICIES_UPSTREAM_MODIFIER_ATTEMPT_BODY_H
#define PROXY_POLICIES_UPSTREAM_MODIFIER_ATTEMPT_BODY_H

#include "proxy/request/proxy_request.h"

/* Initially zeroed. */
struct attempt_body {
    struct body_claim *claim; /* may be NULL */
    size_t seen;              /* bytes in the buffer at the last read */
};

/* Sets *ret to the body as it is sent, if that is in memory. */
bool attempt_body_get(const struct proxy_request *r, struct script_body *ret);

/* Suspends until the body is complete. Fails the request above the program's limit. */
enum proxy_action attempt_body_read(struct attempt_body *b, struct proxy_request *r,
                                    const struct route_modules *program);

/* Frees the body if it was sent and nothing else can need it. */
void attempt_body_release(struct attempt_body *b, struct proxy_request *r);

void attempt_body_finish(struct attempt_body *b);

#endif
