/* WebSockets of module tests: the test is the peer of an in-memory tunnel, as its client or its
 * upstream. The other side is js/tool/test/websocket.ts. */
#ifndef PROXY_SIMULATION_TEST_WEBSOCKETS_H
#define PROXY_SIMULATION_TEST_WEBSOCKETS_H

#include <jansson.h>

#include "core/base/err.h"
#include "core/base/ilist.h"

struct exchange;

/* Adds x, an exchange of http/mock/exchange_mem.h, to a list of sockets. x is borrowed until it is
 * done, or until test_websockets_clear(). */
void test_websockets_add(struct ilist *sockets, json_int_t id, struct exchange *x);

/* Executes the command "websocket": sends a message or a close frame. */
bool test_websockets_send(struct ilist *sockets, const json_t *args, struct err *e)
    __attribute__((warn_unused_result));

/* Appends the events "message" and "close" for what the gateway has sent. Returns true if there
 * were any. */
bool test_websockets_collect(struct ilist *sockets, json_t *events);

/* Disconnects all sockets. */
void test_websockets_clear(struct ilist *sockets);

#endif
