/* libcurl HTTP client: implements http_client.h for requests through the environment's proxy, which
 * the native client does not support. It uses only HTTP/1.1, so that a paused reader applies
 * backpressure to the sender. */
#ifndef HTTP_FETCH_FETCH_CURL_H
#define HTTP_FETCH_FETCH_CURL_H

#include "http/client/http_client.h"

struct resolver;

struct fetch_curl_options {
    struct http1_limits limits;
    uint64_t idle_timeout_ms; /* between bytes */
    uint64_t keepalive_ms;
    size_t buffer; /* for the response body */
    size_t request_memory;
    uint32_t connections_max; /* per host and port */
    uint32_t queue_max;       /* waiting requests per host and port */
    uint32_t streams_max;     /* long responses outside connections_max, per host and port */
    uint32_t idle_max;
    struct resolver *resolver;       /* borrowed; must outlive the client */
    struct descriptors *descriptors; /* likewise; each transfer takes one; NULL: no budget */
};

/* Like http_client_create(). A request's head.scheme is "https" or "http". The transfer starts only
 * once the whole request body has been supplied. */
struct http_client *fetch_curl_create(struct loop *loop, const struct fetch_curl_options *options);

#endif
