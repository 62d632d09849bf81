/* Listener ports job: has the supervisor bind the ports of the stored listeners, retries those that
 * fail, and reports their state on this node. */
#ifndef PROGRAMS_SERVER_JOBS_LISTENER_PORTS_H
#define PROGRAMS_SERVER_JOBS_LISTENER_PORTS_H

#include <jansson.h>

struct listener_ports;

/* Returns a new array of {"name", "port", "protocol", "state", "error"}, sorted by name. With
 * proxy.enable_http3, rows also have "http3" and "http3Error". p is NULL until the job runs. */
json_t *listener_ports_status(const struct listener_ports *p);

/* Adds each listener of the file whose port is not open to the result of a running reload. */
void listener_ports_add_to_reload(struct listener_ports *p);

#endif
