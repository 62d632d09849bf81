/* An answer that goes on: Server-Sent Events (https://html.spec.whatwg.org/multipage/server-sent-events.html). What a slow
 * reader does not take waits, up to ADMIN_STREAM_WAITING bytes; what comes then is dropped, and an event "dropped" says
 * how much it was.
 */
#ifndef ADMIN_ADMIN_STREAM_H
#define ADMIN_ADMIN_STREAM_H

#include <jansson.h>

#include "base/str.h"

struct admin_request;
struct admin_stream;

enum { ADMIN_STREAM_WAITING = 256 * 1024 };

/* Answers rq with a stream, which lives as long as the exchange; never NULL. */
struct admin_stream *admin_stream_open(struct admin_request *rq);

/* An event with that data; id is what a client comes back with. It is sent with the next admin_stream_flush(). */
void admin_stream_event(struct admin_stream *s, const char *id, const char *name,
                        const json_t *data);

/* The same for what was before the stream began: it has no limit, and is sent at once. */
void admin_stream_begin(struct admin_stream *s, const char *id, const char *name,
                        const json_t *data);

/* Whether an event of up to half of ADMIN_STREAM_WAITING would be kept now. */
bool admin_stream_has_room(const struct admin_stream *s);

/* So many events were lost elsewhere. */
void admin_stream_lose(struct admin_stream *s, uint64_t events);

/* Sends what the reader has room for; the rest follows by itself. */
void admin_stream_flush(struct admin_stream *s);

/* The last event is "end" with why. A reader that does not take the rest soon is cut off. */
void admin_stream_end(struct admin_stream *s, const char *why);

/* For the request: s may be NULL. */
void admin_stream_destroy(struct admin_stream *s);

#endif
