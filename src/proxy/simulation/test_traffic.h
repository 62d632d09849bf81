/* Test traffic: the in-memory exchanges whose clients and upstreams a test plays, through the commands
 * and events of programs/runtime/test_session.h. It serves route() in dgate-runtime, and an offline
 * gateway. */
#ifndef PROXY_SIMULATION_TEST_TRAFFIC_H
#define PROXY_SIMULATION_TEST_TRAFFIC_H

#include <jansson.h>

#include "core/base/err.h"
#include "core/base/ilist.h"
#include "core/base/vec.h"
#include "http/exchange.h"

enum {
    TEST_TRAFFIC_HEAD_MAX = 256 * 1024,
    TEST_TRAFFIC_BODY_MAX = 256 * 1024 * 1024,
    /* An offline gateway's IDs have its process ID above these bits. Those of requests are odd. */
    TEST_TRAFFIC_ID_BITS = 28,
};

struct test_traffic_exchange {
    json_int_t id;
    void *owner;
    struct exchange *x;
    bool is_tunnel;   /* its 101 was reported */
    bool is_streamed; /* the test gets the response while it arrives */
    bool has_head;    /* it has got the head */
    size_t reported;  /* and so many bytes of the body */
};

/* Ends and frees a request. It may add to event, its last one, which may be NULL. */
typedef void (*test_traffic_release_fn)(void *owner, struct exchange *x, json_t *event);

struct test_traffic {
    struct {
        VEC_OF(struct test_traffic_exchange);
    } requests, upstreams;   /* the user appends to requests */
    struct ilist websockets; /* test_websockets.h */
    json_t *events;          /* not yet delivered */
    test_traffic_release_fn release;
};

void test_traffic_init(struct test_traffic *t, test_traffic_release_fn release);
void test_traffic_finish(struct test_traffic *t);

/* Reads the head of the command "request". It borrows from args and a. */
bool test_traffic_read_head(const json_t *args, struct arena *a, struct http_head *head,
                            struct err *e) __attribute__((warn_unused_result));

/* Reports a complete upstream request, and returns its event, borrowed. */
json_t *test_traffic_add_upstream(struct test_traffic *t, json_int_t id, const char *scheme,
                                  struct exchange *up);

/* Ignores a later response to up, so that it can be freed. */
void test_traffic_remove_upstream(struct test_traffic *t, const struct exchange *up);

/* Executes "answer", "disconnect" or "websocket". */
bool test_traffic_execute(struct test_traffic *t, const json_t *args, struct err *e)
    __attribute__((warn_unused_result));

/* Appends events for what the gateway has sent. Returns true if a WebSocket had any. */
bool test_traffic_collect(struct test_traffic *t);

/* Disconnects all clients. */
void test_traffic_cancel(struct test_traffic *t);

#endif
