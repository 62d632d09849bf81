#include "http/client_base/client_backlog.h"

static uint32_t room_for_long(const struct http_client_options *o, uint32_t beyond)
{
    return o->long_request_ms > 0 && beyond < o->streams_max ? o->streams_max - beyond : 0;
}

bool client_backlog_admits(const struct client_backlog *b, const struct http_client_options *o,
                           uint32_t queued, uint32_t beyond)
{
    if (queued < o->queue_max)
        return true;
    return o->queue_max > 0 && !b->is_overloaded &&
           queued - o->queue_max < room_for_long(o, beyond);
}

/* A pool that has only long requests thus admits up to streams_max more at once. */
void client_backlog_note_long(struct client_backlog *b, const struct http_client_options *o,
                              uint32_t beyond)
{
    const uint32_t room = room_for_long(o, beyond);
    const uint32_t passes = b->passes + (o->streams_max / o->connections_max);
    b->passes = passes < room ? passes : room;
    b->is_overloaded = false;
}
