/* Event streams of dgate/pubsub: a response that carries one is aborted when the route no longer
 * runs the request's program. A drain treats it like any other event stream. */
#ifndef PROXY_REQUEST_MODULES_BODY_MODULE_EVENT_STREAM_H
#define PROXY_REQUEST_MODULES_BODY_MODULE_EVENT_STREAM_H

#include "proxy/request/proxy_request.h"

/* Tracks the response if the request has an open event stream. Requires that
 * r->modules->event_stream is NULL. */
void module_event_stream_track(struct proxy_request *r);

/* Requires r->modules->event_stream. */
void module_event_stream_finish(struct proxy_request *r);

#endif
