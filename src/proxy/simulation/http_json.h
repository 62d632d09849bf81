/* HTTP messages as JSON, exchanged with dgate/test. Headers are [["name","value"],...] with Latin-1
 * values. A body is {"text":"..."}, or {"base64":"..."} if it is binary. */
#ifndef PROXY_SIMULATION_HTTP_JSON_H
#define PROXY_SIMULATION_HTTP_JSON_H

#include <jansson.h>

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/codec/http/http_head.h"

/* Both return new references. */
json_t *http_json_headers(const struct http_headers *fields);
json_t *http_json_body(struct str bytes);

/* Parses headers into fs, with strings allocated in a. Returns false and fills e if a header is
 * invalid or a is full. Skips Connection, Content-Length, Host and Transfer-Encoding, which follow
 * from the message. */
bool http_json_parse_headers(const json_t *list, struct arena *a, struct http_headers *fs,
                             struct err *e) __attribute__((warn_unused_result));

/* Parses a body into b. An absent or null body is empty. */
bool http_json_parse_body(const json_t *body, struct buf *b, struct err *e)
    __attribute__((warn_unused_result));

#endif
