/* Streamed body bindings: the bodies that JavaScript reads in chunks, and the one that it produces
 * in chunks. The proxy's side is struct script_stream_ops. */
#ifndef SCRIPT_HOST_HOST_BODY_STREAM_H
#define SCRIPT_HOST_HOST_BODY_STREAM_H

#include "core/io/timeout.h"
#include "script/script.h"

/* A producer writes the response body in place of JavaScript, and has no idle timeout. */
struct host_body_stream_producer {
    void (*pull)(struct host_body_stream_producer *p); /* there is new space */
};

/* For the producer: how much it may write now, the write, and an abort that is no module failure.
 * None of them enters JavaScript. */
size_t host_body_stream_space(const struct script_run *r);
void host_body_stream_write(struct script_run *r, struct str data);
void host_body_stream_disconnect(struct script_run *r);

/* Returns true while a read waits for the client's body. The client's timeouts then apply in place
 * of the wall limit. */
bool host_body_stream_awaits_client(const struct script_run *r);

/* Handles the idle timeout of a run's struct script_body_stream. */
void host_body_stream_on_idle(struct timeout *t);

/* Implement script_run_pull(), script_run_feed() and script_run_feed_end(). */
void host_body_stream_pull(struct script_run *r, size_t window);
void host_body_stream_feed(struct script_run *r, enum script_side side, struct str data);
void host_body_stream_feed_end(struct script_run *r, enum script_side side, const char *error);

/* Aborts the body that JavaScript produces, if any, after an exceeded limit. JavaScript is not
 * called again for it. */
void host_body_stream_fail(struct script_run *r, const char *error);

/* Cancels the body that JavaScript produces, if any, and notifies JavaScript. */
void host_body_stream_drop(struct script_run *r);

/* Fails reads of the bodies of x when the run detaches from its request. Does not enter
 * JavaScript. */
void host_body_stream_detach(struct script_run *r, const struct script_exchange *x);

#endif
