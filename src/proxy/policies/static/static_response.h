/* Static file response: sends the head for a file, and its body with backpressure. */
#ifndef PROXY_POLICIES_STATIC_STATIC_RESPONSE_H
#define PROXY_POLICIES_STATIC_STATIC_RESPONSE_H

#include "proxy/policies/static/static_config.h"
#include "proxy/policies/static/static_job.h"
#include "proxy/request/proxy_policy.h"

/* A part of the body: text, and then bytes of the file. */
struct static_response_part {
    struct str text;
    uint64_t offset;
    uint64_t length;
};

static inline void static_response_advance(struct static_response_part *part, size_t n)
{
    part->offset += n;
    part->length -= n;
}

/* The caller sets the first group of members, and keeps them alive. */
struct static_response {
    const struct static_config *config;
    struct static_file *file;
    struct static_job *job; /* may be NULL; a read from the disk then sets it */
    /* With X-Accel-Redirect: the upstream's headers, which replace those of the file, and its
     * Content-Type, which may be empty. Else NULL. */
    const struct http_headers *upstream_headers;
    struct str upstream_type;
    bool is_fallback;
    bool varies_by_accept;

    struct static_response_part whole; /* holds parts if there is only one */
    struct static_response_part *parts;
    size_t part_count;                /* that remain */
    struct static_download *download; /* NULL: the file is in memory */
    struct proxy_file_source source;
    struct proxy_filter *reader; /* gets the body in place of the client; may be NULL */
};

/* Returns the request headers that select a file and its part: those that modules have passed on. */
static inline const struct http_headers *static_response_request(const struct proxy_request *r)
{
    return r->script != NULL ? &r->headers : &r->down->request->headers;
}

/* Returns the filter that gets the body, or NULL for the client. */
static inline struct proxy_filter *static_response_sink(const struct proxy_request *r,
                                                        const struct static_response *s)
{
    return s->reader != NULL ? s->reader : r->filters;
}

/* Returns PROXY_NEXT if it has sent the head. Otherwise modules get the response, or it fails. */
enum proxy_action static_response_begin(struct proxy_request *r, struct static_response *s);

/* Sends what the client has space for. Call it again at each event of the request. */
enum proxy_action static_response_send(struct proxy_request *r, struct static_response *s);

/* Sets the request's timer for one disk access. */
void static_response_await_disk(struct proxy_request *r);

/* Sends a redirect to path, followed by suffix and the request's query. */
enum proxy_action static_response_redirect(struct proxy_request *r, uint16_t status,
                                           struct str path, const char *suffix);

#endif
