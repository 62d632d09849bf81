/* Request teardown: releases the resources of a request, and counts and logs it. */
#ifndef PROXY_REQUEST_PIPELINE_PROXY_END_H
#define PROXY_REQUEST_PIPELINE_PROXY_END_H

#include "proxy/request/proxy_request.h"

/* Step CLOSED: waits for the client's exchange to complete. */
enum proxy_action proxy_end_wait(struct proxy_request *r);

/* Step ABORT: resets the client's exchange. */
enum proxy_action proxy_end_abort(struct proxy_request *r);

/* The task proxy.end_streams. */
void proxy_end_on_streams(struct loop_task *t);

/* Handle the reset and the completion of the client's exchange. */
void proxy_end_reset(struct proxy_request *r, enum exchange_reset_code why);
void proxy_end_done(struct proxy_request *r);

#endif
