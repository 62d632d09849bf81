/* First event: withholds a watched response until its first event begins, for
 * request().firstEventTimeout, and for as long as onOpening holds its events. The client has
 * nothing until then, so a module can still retry. */
#ifndef PROXY_REQUEST_MODULES_NEXT_FIRST_EVENT_H
#define PROXY_REQUEST_MODULES_NEXT_FIRST_EVENT_H

#include "proxy/request/proxy_request.h"

struct first_event;

/* Reads the start of the body into r->response.buffer, or ends the attempt. Call it after
 * responseModifier, and again after PROXY_SUSPEND. */
enum proxy_action first_event_await(struct proxy_request *r);

/* Valid only after responseModifier, when nothing else buffers the response. */
static inline bool first_event_is_awaited(const struct proxy_request *r)
{
    return r->response.buffering;
}

/* Releases the buffers. f may be NULL. */
void first_event_finish(struct first_event *f);

#endif
