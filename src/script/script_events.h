/* Event streams of dgate/pubsub, as the proxy sees them. host/host_pubsub_events.c has them. */
#ifndef SCRIPT_SCRIPT_EVENTS_H
#define SCRIPT_SCRIPT_EVENTS_H

#include "script/script.h"

/* Returns true if the run has an open eventStream(). */
bool script_events_are_open(const struct script_run *r);

#endif
