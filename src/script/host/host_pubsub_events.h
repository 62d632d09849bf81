/* Event streams of dgate/pubsub, as the proxy sees them. */
#ifndef SCRIPT_HOST_HOST_PUBSUB_EVENTS_H
#define SCRIPT_HOST_HOST_PUBSUB_EVENTS_H

#include "script/script.h"

/* Returns true if the run has an open eventStream(). */
bool host_pubsub_events_are_open(const struct script_run *r);

/* Ends the event streams of r. Their readers get an error. */
void host_pubsub_events_end(struct script_run *r);

#endif
