/* Reused headers: the edits of an upstreamModifier that has called reuseUntil(). Later attempts get
 * them from proxy/request/modules/base/handler_cache.h.
 *
 * The edits are a text. Its first line has the statuses of onStatus(), and its second a "T" after
 * removeTrailers(). Each further line is "NAME" for a removed header, or "NAME:VALUE" for an added
 * one. */
#ifndef PROXY_POLICIES_UPSTREAM_MODIFIER_REUSED_HEADERS_H
#define PROXY_POLICIES_UPSTREAM_MODIFIER_REUSED_HEADERS_H

#include "proxy/request/modules/steps/module_handler.h"

/* The inputs of an attempt on which a reusable result may depend. */
enum reused_headers_input {
    REUSED_HEADERS_SERVICE,
    REUSED_HEADERS_CLIENT_AUTHORIZATION,  /* from here on only with perClient */
    REUSED_HEADERS_PRIVATE_AUTHORIZATION, /* "": the header is absent, or the client's */
    REUSED_HEADERS_HAS_AUTHORIZATION,
    REUSED_HEADERS_INPUT_COUNT,
};

/* The state of one attempt. */
struct reused_headers {
    struct str inputs[REUSED_HEADERS_INPUT_COUNT];
    uint64_t identity;
    bool is_per_client;
    struct str edits; /* in the request's arena; empty: the attempt's headers are not reusable */
};

/* The result of a call. */
struct reused_headers_result {
    struct str statuses; /* as ",401,403," */
    int64_t until_ms;    /* 0: not reusable */
    bool is_per_client;
    struct str names; /* given to set() or del(), separated by commas */
};

struct reused_headers_result reused_headers_parse_result(struct str text);

/* Reads the inputs of an attempt. */
void reused_headers_begin(struct reused_headers *u, const struct proxy_request *r);

/* Sets u->edits and returns true if the cache has a result for the attempt. */
bool reused_headers_find(struct reused_headers *u, struct proxy_request *r, uint64_t identity);

/* Applies u->edits to headers, and adds their names to changed if the request may have trailers. Returns false at the arena's
 * limit. */
bool reused_headers_apply(const struct reused_headers *u, struct proxy_request *r,
                          struct http_headers *headers, struct http_headers *changed)
    __attribute__((warn_unused_result));

/* Sets u->edits from the result of h and the headers that it has added, unless they are too long. */
void reused_headers_record(struct reused_headers *u, const struct module_handler *h,
                           const struct reused_headers_result *result,
                           const struct http_headers *added);

/* Returns the status by which an upstream has rejected the same edits, or 0. */
uint16_t reused_headers_rejected_with(const struct reused_headers *u,
                                      const struct proxy_request *r);

void reused_headers_store(const struct reused_headers *u, const struct module_handler *h,
                          int64_t until_ms);

/* Ends the reuse of the attempt's edits if its status is 401, or one of onStatus(). */
void reused_headers_on_status(struct reused_headers *u, const struct proxy_request *r);

/* Returns true if the list of a result has the status. */
bool reused_headers_has_status(struct str statuses, uint16_t status);

#endif
