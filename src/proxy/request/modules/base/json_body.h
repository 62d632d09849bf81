/* JSON body rule: which request bodies the validate policy reads. It must cover every case in which
 * js/validator/request_check.ts reads one. */
#ifndef PROXY_REQUEST_MODULES_BASE_JSON_BODY_H
#define PROXY_REQUEST_MODULES_BASE_JSON_BODY_H

#include <jansson.h>

#include "core/codec/http/http_head.h"

/* Returns false if the headers alone decide about the body. other_types is the list of media types
 * that pass unchecked. length is negative if it is unknown. */
bool json_body_is_read(const struct http_headers *headers, int64_t length,
                       const json_t *other_types);

/* Returns true unless the Content-Type is one other than JSON. */
bool json_body_may_be_json(const struct http_headers *headers);

#endif
