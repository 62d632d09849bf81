/* Failures as log lines: "dgate logs" shows those of a route or request among the module
 * logs. */
#ifndef PROGRAMS_CLI_OPS_LOG_FAILURES_H
#define PROGRAMS_CLI_OPS_LOG_FAILURES_H

#include "programs/cli/client/client.h"

/* The filters of "dgate logs"; each may be NULL. */
struct log_failures_filter {
    const char *ns;
    const char *route;
    const char *request;
    const char *since;
    const char *nodes;
    const char *level;
    const char *grep;
};

/* Returns a new array of log lines, oldest first, each with the member "failure". It is empty if
 * the server has no such API, and NULL if the request failed. */
json_t *log_failures_fetch(struct client *c, const struct log_failures_filter *f);

/* Inserts the failures into lines by time, except those whose module logged the error. */
void log_failures_merge(json_t *lines, const json_t *failures);

#endif
