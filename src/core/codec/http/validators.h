/* Validators: compares a request's conditions with a response's headers (RFC 9110 section 13). */
#ifndef CORE_CODEC_HTTP_VALIDATORS_H
#define CORE_CODEC_HTTP_VALIDATORS_H

#include "core/codec/http/http_head.h"

/* Returns true if the list has tag (RFC 9110 section 8.8.3.2). */
bool validators_has_tag(struct str list, struct str tag, bool is_strong);

/* Returns true if Last-Modified, or without it Date, is not after since. */
bool validators_is_unchanged_since(struct str since, const struct http_headers *fields);

/* Returns true if these conditions, which may be empty, ask for a 304. */
bool validators_is_not_modified(struct str if_none_match, struct str if_modified_since,
                                const struct http_headers *fields);

/* Turns the response into a 304. */
void validators_make_304(struct http_head *head);

#endif
