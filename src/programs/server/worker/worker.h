/* Worker process: the data plane. */
#ifndef PROGRAMS_SERVER_WORKER_WORKER_H
#define PROGRAMS_SERVER_WORKER_WORKER_H

#include "process/launch.h"

/* Tells a worker that its time to drain is over. Versions without a handler die of this signal. */
#define WORKER_SIGNAL_ABORT SIGALRM

/* Like LAUNCH_SIGNAL_RETIRE, but the WebSockets of modules stay open until that signal or SIGTERM
 * follows. Only a worker of this version that serves has a handler. */
#define WORKER_SIGNAL_KEEP_STREAMS SIGRTMIN

/* Tells a draining worker to close its tunnels, TCP connections and event streams. */
#define WORKER_SIGNAL_END_STREAMS (SIGRTMIN + 1)

/* The time from WORKER_SIGNAL_ABORT until SIGKILL. */
enum { WORKER_ABORT_MS = 1000 };

/* Runs until SIGTERM or LAUNCH_SIGNAL_RETIRE, drains, and returns the exit status. */
int worker_run(struct launch *l, const struct launch_child *identity);

#endif
