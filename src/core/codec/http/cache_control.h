/* Cache-Control header parser (RFC 9111 section 5.2, RFC 5861). */
#ifndef CORE_CODEC_HTTP_CACHE_CONTROL_H
#define CORE_CODEC_HTTP_CACHE_CONTROL_H

#include "core/codec/http/http_head.h"

/* Ages are in seconds; CACHE_CONTROL_NONE means that the directive is absent. Header names after
 * "private" and "no-cache" are ignored: both directives apply to the whole response. */
enum { CACHE_CONTROL_NONE = -1 };
#define CACHE_CONTROL_AGE_MAX INT64_C(2147483648)

struct cache_control {
    bool no_store;
    bool no_cache;
    bool is_private;
    bool is_public;
    bool must_revalidate; /* or proxy-revalidate */
    bool must_understand;
    bool only_if_cached;
    int64_t max_age;
    int64_t s_maxage;
    int64_t stale_while_revalidate;
    int64_t stale_if_error;
};

/* Parses delta-seconds. Returns 0 for invalid input and caps at CACHE_CONTROL_AGE_MAX. */
int64_t cache_control_parse_age(struct str text);

/* Merges one header value into c, which starts as cache_control_none. Conflicting values for an age
 * yield 0. */
void cache_control_add(struct cache_control *c, struct str value);

/* Parses and merges all Cache-Control headers. */
struct cache_control cache_control_parse(const struct http_headers *headers);

/* Returns true for a response that a rule for all responses must not make cacheable: an error, or a
 * temporary redirect that forbids caching, as one to a login does. headers may be NULL. */
bool cache_control_is_transient(unsigned status, const struct http_headers *headers);

/* Returns true for a response header, such as Cache-Control or Expires, whose value could let a
 * cache reuse the response. */
bool cache_control_permits_reuse(struct str name, struct str value);

extern const struct cache_control cache_control_none;

#endif
