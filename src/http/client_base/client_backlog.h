/* Backlog: the rules for calls that wait at a full pool, HTTP/1 or HTTP/2. They keep a burst of long
 * requests from blocking short ones. See docs/internals/decisions/0090-upstream-overload.md.
 *
 * "beyond" is the number of connections that the pool has past its limit. */
#ifndef HTTP_CLIENT_BASE_CLIENT_BACKLOG_H
#define HTTP_CLIENT_BASE_CLIENT_BACKLOG_H

#include "http/client_base/http_client_types.h"

/* The pool zeroes it when a call enters an empty queue. */
struct client_backlog {
    uint32_t passes;    /* connections that waiting calls may still take past the limit */
    bool is_overloaded; /* the queue was full when the last short request ended */
};

/* Returns true if one more call may wait. A queue that does not move may be behind long requests,
 * so it grows by as many calls as could become long. */
bool client_backlog_admits(const struct client_backlog *b, const struct http_client_options *o,
                           uint32_t queued, uint32_t beyond);

/* A request has become long while calls wait. They are probably long too, so some get a pass. */
void client_backlog_note_long(struct client_backlog *b, const struct http_client_options *o,
                              uint32_t beyond);

/* A request that counted toward the limit has ended. */
static inline void client_backlog_note_short(struct client_backlog *b,
                                             const struct http_client_options *o, uint32_t queued)
{
    b->is_overloaded = queued >= o->queue_max;
}

#endif
