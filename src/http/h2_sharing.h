/* Which requests may share an HTTP/2 connection to an upstream.
 *
 * Servers answer some requests with a connection error, which fails every stream: nginx does for a
 * large header and for trailers, Go for a header list above its limit. Such a request gets an
 * exclusive connection, which carries one request at a time.
 */
#ifndef HTTP_H2_SHARING_H
#define HTTP_H2_SHARING_H

#include "codec/http_head.h"

/* What decides about a request. */
struct h2_sharing {
    size_t list_size;  /* as SETTINGS_MAX_HEADER_LIST_SIZE counts it (RFC 9113 section 6.5.2) */
    size_t field_size; /* of the largest header, name and value */
    bool has_trailers;
    bool is_private; /* it authenticates the connection, which must close afterwards */
};

struct h2_sharing h2_sharing_of(const struct http_head *request);

/* Whether it is safe on a shared connection. list_max: the upstream's limit; 0: it names none. */
bool h2_sharing_allows(const struct h2_sharing *s, uint32_t list_max);

#endif
