/* Upstream attempts: open an exchange, wait for the response head, and retry on failure. */
#ifndef PROXY_REQUEST_FORWARD_PROXY_ATTEMPT_H
#define PROXY_REQUEST_FORWARD_PROXY_ATTEMPT_H

#include "proxy/request/proxy_request.h"

/* Step ATTEMPT: sends the request to attempt.url. */
enum proxy_action proxy_attempt_open(struct proxy_request *r);

/* Step AWAIT: waits for the response head, a failure or the timeout. May start a retry. */
enum proxy_action proxy_attempt_await(struct proxy_request *r);

/* Discards the response, whose head has just come, and asks the same endpoint again. */
enum proxy_action proxy_attempt_repeat(struct proxy_request *r);

/* Step BACKOFF: waits for retryTimeout before the next attempt. */
enum proxy_action proxy_attempt_backoff(struct proxy_request *r);

/* Handle the reset and the completion of the upstream exchange. */
void proxy_attempt_on_reset(struct proxy_request *r, const struct exchange_reset *why);
void proxy_attempt_on_done(struct proxy_request *r);

/* Counts n bytes of the response body. Returns false, and fails the attempt, if the body exceeds
 * maxResponseBody. */
bool proxy_attempt_receive(struct proxy_request *r, size_t n) __attribute__((warn_unused_result));

/* Returns true if credit brings more of the body, from the upstream or from a file in its place. */
static inline bool proxy_attempt_has_more(const struct proxy_request *r)
{
    return (r->attempt.up != NULL || r->response.file_source != NULL) && !r->attempt.ended;
}

/* Grant the upstream flow-control credit: _grant up to a total of window, _pull up to the client's
 * send window. */
void proxy_attempt_grant(struct proxy_request *r, size_t window);
void proxy_attempt_pull(struct proxy_request *r);

/* Restarts the timeout for the response head after upload progress. */
void proxy_attempt_progress(struct proxy_request *r);

/* Fails the request with the error of the current attempt, unless a policy responds instead. */
enum proxy_action proxy_attempt_raise(struct proxy_request *r);

/* Fails the request because proxy_concurrency_acquire() has rejected its attempt. */
enum proxy_action proxy_attempt_shed(struct proxy_request *r);

/* Aborts the client's response because the attempt failed after the head was sent. */
enum proxy_action proxy_attempt_abort_response(struct proxy_request *r);

/* Ends the attempt when the request's deadline passes. It counts as failed only if the proxy was
 * waiting for the upstream, not for the client. */
void proxy_attempt_expire(struct proxy_request *r);

/* End the current attempt, if any; it produces no further events. _cancel uses
 * EXCHANGE_CANCELED. */
void proxy_attempt_end(struct proxy_request *r, enum exchange_reset_code code);
void proxy_attempt_cancel(struct proxy_request *r);

/* Completes r->headers, and sets all but the headers of the next attempt's head. Returns false at
 * the arena's limit. */
bool proxy_attempt_describe(struct proxy_request *r, struct http_head *head)
    __attribute__((warn_unused_result));

/* Adds the headers of setPrivateHeader() to a copy of r->headers, unless a later module or a policy
 * has set that name. Returns false at the arena's limit. */
bool proxy_attempt_add_private(struct proxy_request *r, struct http_headers *to)
    __attribute__((warn_unused_result));

/* Returns true for a header that tracing sets when the attempt starts. */
bool proxy_attempt_is_trace_header(const struct proxy_request *r, struct str name);

/* Returns false if fetchUpstream has chosen a server that is not one of the service's. */
bool proxy_attempt_is_for_service(const struct proxy_request *r);

#endif
