/* WebSocket statistics: the counters that the connections of websocket.h share. */
#ifndef HTTP_WEBSOCKET_STATS_H
#define HTTP_WEBSOCKET_STATS_H

#include <stdint.h>

struct websocket_stats {
    uint64_t received; /* messages */
    uint64_t sent;
    /* Connections that were closed, by cause. */
    uint64_t invalid;   /* the peer violated the protocol */
    uint64_t too_large; /* it sent a message above the limit */
    uint64_t slow;      /* it did not read fast enough */
    uint64_t no_memory; /* the body budget had no room */
};

#endif
