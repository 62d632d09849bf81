/* Policy dispatcher: calls the hooks of proxy/policy_api/policy_type.h, and gives policies their
 * request and worker state. id is a policy's row in the table (POLICY_ID_*).
 */
#ifndef PROXY_REQUEST_PROXY_POLICY_H
#define PROXY_REQUEST_PROXY_POLICY_H

#include "core/io/spool.h"
#include "proxy/request/proxy_request.h"

/* --- for policies --- */

/* Returns the compiled section, or NULL if the route does not have it. Requires r->policy. */
static inline void *proxy_policy_config(const struct proxy_request *r, unsigned id)
{
    return r->policy->configs[id];
}

/* Returns the policy's state in this worker. */
static inline void *proxy_policy_worker(const struct proxy *p, unsigned id)
{
    return p->policy_slots[id];
}

/* Returns the policy's state in this request, or NULL if it has none. */
static inline void *proxy_policy_state(const struct proxy_request *r, unsigned id)
{
    return r->policy_slots != NULL ? r->policy_slots[id] : NULL;
}

/* Creates that state, zeroed, in the request's arena. Returns NULL at the arena's limit. */
void *proxy_policy_state_create(struct proxy_request *r, unsigned id, size_t size);

/* Runs a phase whose hooks do not suspend. Requires r->policy. */
enum proxy_action proxy_policy_run(struct proxy_request *r, enum policy_hook phase);

/* Returns true if a policy with that hook owns the request header. Requires r->policy. */
bool proxy_policy_owns(const struct proxy_request *r, enum policy_hook hook, struct str name);

/* Runs the caller_key hooks. Requires r->caller. Returns false if the key is full. */
bool proxy_policy_caller_key(const struct proxy_request *r, policy_key_fn add, void *key)
    __attribute__((warn_unused_result));

/* A response body filter. It passes its output to proxy_policy_write(r, f->next, ...). */
struct proxy_filter {
    void (*write)(struct proxy_request *r, struct proxy_filter *f, struct str data);
    void (*flush)(struct proxy_request *r, struct proxy_filter *f); /* the body has ended */
    /* Returns the trailers to send instead, or NULL for none. May be NULL. */
    const struct http_headers *(*trailers)(struct proxy_request *r,
                                           const struct http_headers *given);
    /* Ends the response in place of exchange_send_end(). Only for the last filter; may be NULL. */
    void (*end)(struct proxy_request *r, struct proxy_filter *f,
                const struct http_headers *trailers);
    struct proxy_filter *next; /* towards the client */
};

/* Storage for the encoded forms of response.body, offered by the policy that supplied it. */
struct proxy_variants {
    /* Replaces response.body with its variant in coding. If there is none, returns false; the
     * caller then passes the encoded body to add, and calls store at its end. */
    bool (*use)(struct proxy_request *r, struct str coding);
    void (*add)(struct proxy_request *r, struct str data);
    void (*store)(struct proxy_request *r);
};

/* Appends f to the request's filters. f must live as long as the request. */
void proxy_policy_add_filter(struct proxy_request *r, struct proxy_filter *f);

/* Sends body data through f and the filters after it. f is NULL: directly to the client. */
static inline void proxy_policy_write(struct proxy_request *r, struct proxy_filter *f,
                                      struct str data)
{
    if (f == NULL)
        exchange_send_data(r->down, data);
    else
        f->write(r, f, data);
}

/* Returns how many bytes the response may send now. The current step runs when there is more. */
static inline size_t proxy_policy_send_space(const struct proxy_request *r)
{
    return r->response.spool == NULL ? exchange_send_space(r->down)
                                     : spool_space(r->response.spool);
}

/* Sends the start of data, which is a part of file, without a copy. Returns the number of bytes,
 * which may be 0: continue with proxy_policy_write(). file may be NULL. */
size_t proxy_policy_send_file(struct proxy_request *r, const struct memory_file *file,
                              struct str data) __attribute__((warn_unused_result));

/* --- for the proxy --- */

/* Create and destroy the worker slots. */
void proxy_policy_start(struct proxy *p);
void proxy_policy_stop(struct proxy *p);

/* Step BEFORE_ROUTE. */
enum proxy_action proxy_policy_before_route(struct proxy_request *r);

/* Implements the steps that are named after a phase. Resumes at the hook that suspended the
 * step. */
enum proxy_action proxy_policy_step(struct proxy_request *r);

/* The same, and reports each hook to r->observer. */
enum proxy_action proxy_policy_observed_step(struct proxy_request *r);

/* Step ERROR_PAGE. */
enum proxy_action proxy_policy_error_page(struct proxy_request *r);

/* For a request that failed before routing: sets r->policy if a policy needs_error_headers, or if
 * its route has error pages. */
void proxy_policy_find(struct proxy_request *r);

/* Runs the strip_headers hooks. Returns false at the arena's limit. */
bool proxy_policy_strip_headers(const struct proxy_request *r, struct http_headers *headers)
    __attribute__((warn_unused_result));

/* Each runs the hook of its name, and requires r->policy. */
void proxy_policy_request_sent(struct proxy_request *r);
bool proxy_policy_upstream_error(struct proxy_request *r) __attribute__((warn_unused_result));
bool proxy_policy_response_headers(const struct proxy_request *r, struct http_headers *headers)
    __attribute__((warn_unused_result));
struct str proxy_policy_mask_url(const struct proxy_request *r, struct str url);
void proxy_policy_log(const struct proxy_request *r, struct access_record *record);

/* Runs the response_body hooks, then sends the head. At the arena's limit it returns false and
 * sends nothing. */
bool proxy_policy_send_head(struct proxy_request *r, struct http_head *head)
    __attribute__((warn_unused_result));

/* Flushes the filters and ends the response. */
static inline void proxy_policy_send_end(struct proxy_request *r,
                                         const struct http_headers *trailers)
{
    for (struct proxy_filter *f = r->filters; f != NULL; f = f->next) {
        f->flush(r, f);
        if (trailers != NULL && f->trailers != NULL)
            trailers = f->trailers(r, trailers);
        if (f->end != NULL) {
            f->end(r, f, trailers);
            return;
        }
    }
    exchange_send_end(r->down, trailers);
}

/* Releases the request slots and the caller. Requires r->policy. */
void proxy_policy_finish(struct proxy_request *r);

/* Lets the policies that run after the modules start over. Requires r->policy. */
void proxy_policy_restart(struct proxy_request *r);

#endif
