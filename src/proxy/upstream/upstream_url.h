/* Upstream URL: a parsed URL of a service or from fetchUpstream, ready to be joined with a
 * request's path and query. */
#ifndef PROXY_UPSTREAM_UPSTREAM_URL_H
#define PROXY_UPSTREAM_UPSTREAM_URL_H

#include "core/base/arena.h"
#include "core/base/err.h"

/* Read-only. The strings point into the arena and the text passed to upstream_url_parse(). */
struct upstream_url {
    struct str text; /* includes the scheme */
    bool secure;     /* https, wss */
    bool http2;      /* h2c */
    bool is_socket;  /* unix: text names the socket, and host is "localhost" */
    struct str host; /* without brackets */
    uint16_t port;
    const char *address;  /* the address of host to connect to; NULL: any */
    struct str authority; /* host[:port] as written */
    struct str path;      /* normalized; empty or begins with "/" */
    struct str query;
    bool has_query;
    struct str shown; /* replaces a text that is hidden; otherwise empty */
};

/* Returns the URL for logs and diagnostics. */
static inline struct str upstream_url_shown(const struct upstream_url *url)
{
    return url->shown.len > 0 ? url->shown : url->text;
}

/* Parses text, which is borrowed. The scheme defaults to http. */
enum err_code upstream_url_parse(struct arena *a, struct str text, struct upstream_url *ret,
                                 struct err *e) __attribute__((warn_unused_result));

/* Like upstream_url_parse(), for a URL of a service: it may also have a scheme of
 * config/model/services/service_url.h. */
enum err_code upstream_url_parse_endpoint(struct arena *a, struct str text,
                                          struct upstream_url *ret, struct err *e)
    __attribute__((warn_unused_result));

/* The query of a request. */
struct upstream_query {
    struct str text;
    bool present; /* true also for a bare "?" */
};

/* Builds the request target for url. path is normalized, or empty if stripPath removed all of it.
 * The paths are joined with one slash, and a trailing slash is kept. The URL's query precedes the
 * request's. Returns false at the arena's limit. */
bool upstream_url_target(struct arena *a, const struct upstream_url *url, struct str path,
                         struct upstream_query query, struct str *ret)
    __attribute__((warn_unused_result));

#endif
