/* WebSocket binding: the connections (http/websocket.h) of a run. Each is a pending operation, and
 * ends with its run. Its ID is the ticket that its messages settle. The other side is
 * js/runtime/websocket/connection.ts. */
#ifndef SCRIPT_HOST_HOST_WEBSOCKET_H
#define SCRIPT_HOST_HOST_WEBSOCKET_H

#include "script/script.h"

/* Creates a connection without an exchange. It delivers nothing until JavaScript resumes it. On
 * failure, returns NULL and fills e. The run owns the result. */
struct websocket *host_websocket_create(struct script_run *r, double id, bool is_client,
                                        struct err *e);

/* Returns the connection with that ID, or NULL if it has ended. r may be NULL. */
struct websocket *host_websocket_find(const struct script_run *r, double id);

/* Closes the connections of a run that a limit has terminated. error is for the log. */
void host_websocket_stop(struct script_run *r, enum script_status status, const char *error);

#endif
