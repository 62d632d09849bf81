/* Event watcher: relays a response that a module watches with upstream().watchEvents(). It frames
 * Server-Sent Events, and enters JavaScript only for those that the module selects. A JSON body is
 * one event. */
#ifndef PROXY_REQUEST_MODULES_BODY_MODULE_EVENTS_H
#define PROXY_REQUEST_MODULES_BODY_MODULE_EVENTS_H

#include "proxy/request/proxy_request.h"

struct module_events;

/* Starts to watch r->response, whose head it adapts, and sets r->flow.is_watched if there is a
 * body. Returns false at the arena's limit. */
bool module_events_begin(struct proxy_request *r) __attribute__((warn_unused_result));

/* Takes a chunk of the upstream's body. The step must run afterwards. */
void module_events_data(struct proxy_request *r, struct str data);

/* Step RELAY of a watched response. */
enum proxy_action module_events_relay(struct proxy_request *r);

/* Writes the counts for requestFinished as a JSON array, or "null" if w is NULL. */
enum { MODULE_EVENTS_REPORT_SIZE = 96 };
void module_events_report(const struct module_events *w, char out[MODULE_EVENTS_REPORT_SIZE]);

/* Returns the data of a stream's last object that onEvent did not get, or NULL. It is empty if that
 * was too large. w may be NULL. */
const struct buf *module_events_last(const struct module_events *w);

/* Releases the buffers. w may be NULL. */
void module_events_finish(struct module_events *w);

#endif
