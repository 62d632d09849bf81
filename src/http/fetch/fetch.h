/* Fetch client for modules: follows redirects, decodes bodies and retries where that is safe. It
 * uses the native HTTP client, or libcurl if the environment configures a proxy. All modules of a
 * process share its keep-alive connections, which are separate from the gateway's upstream
 * pools. */
#ifndef HTTP_FETCH_FETCH_H
#define HTTP_FETCH_FETCH_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/codec/http/http1.h"

struct descriptors;
struct exchange;
struct fetch;
struct fetch_pool;
struct fetch_response;
struct http_client;
struct loop;
struct protected_listener;
struct resolver;

struct fetch_options {
    struct resolver *resolver;       /* borrowed; must outlive the pool */
    struct descriptors *descriptors; /* likewise; NULL: no budget */
    struct http1_limits limits;      /* for the response head */
    uint64_t connect_timeout_ms;     /* covers DNS, connecting and queueing */
    uint64_t idle_timeout_ms;        /* until the response head, and between body bytes */
    uint64_t keepalive_ms;           /* idle timeout of a pooled connection */
    uint32_t connections_max;        /* per host and port */
    uint32_t queue_max;              /* fetches that may wait for a connection, per host and port */
    uint32_t streams_max;            /* long responses outside connections_max, per host and port */
    uint64_t long_request_ms;        /* as in struct http_client_options; not through a proxy */
    uint32_t idle_max;               /* idle connections over all hosts */
    bool deny_private;               /* deny addresses that match ip_address_is_private() */
    bool deny_link_local;            /* the same for ip_address_is_link_local() */
    const struct protected_listener *deny_listeners; /* listeners to deny; borrowed; NULL: none */
};

enum fetch_redirect { FETCH_FOLLOW, FETCH_ERROR, FETCH_MANUAL };

/* All strings must live as long as the fetch: in fetch_arena(), or static. */
struct fetch_request {
    struct str url;
    struct str method;
    struct str tenant;          /* the namespace whose connections it uses; in fetch_arena() */
    struct http_headers fields; /* framing and hop-by-hop headers are ignored */
    bool omits_defaults;        /* no User-Agent or Accept is added */
    bool has_body;              /* the body is in fetch_body() */
    bool streams_body;          /* with has_body: it comes from fetch_write() instead */
    int64_t stream_length;      /* of such a body; HTTP_LENGTH_UNKNOWN: it is sent in chunks */
    enum fetch_redirect redirect;
    uint64_t idle_timeout_ms; /* replaces that of the pool if it is longer */
    struct http_client
        *client;       /* replaces the pool's connections and timeouts; borrowed; may be NULL */
    struct str ca_pem; /* replaces the system's CA bundle; may be empty */
    bool forbids_downgrade; /* a redirect from https to http fails */
    struct str raw_target;  /* replaces the URL's path and query, unchanged; may be empty */
    /* Makes it a WebSocket handshake. After a valid 101 this event replaces all others: the fetch
     * is freed when it returns, and the callee owns x. May be NULL. */
    void (*on_websocket)(void *user, const struct fetch_response *r, struct exchange *x);
    /* Gets the bytes of a decoded body as they were received. Must not call the fetch. May be NULL. */
    void (*on_encoded)(void *user, struct str data);
    /* May remove headers from the first request, and from that of each redirect. May be NULL. */
    void (*on_request)(void *user, struct str url, struct http_headers *fields);
};

/* The final response head; valid during the event. */
struct fetch_response {
    uint16_t status;
    struct str reason;
    struct str url; /* after redirects */
    bool redirected;
    bool empty;                      /* no body follows */
    struct http_headers fields;      /* without Content-Encoding if the body is decoded */
    int64_t content_length;          /* HTTP_LENGTH_UNKNOWN if absent, or if the body is decoded */
    const struct http_head *encoded; /* the head as received if the body is decoded; else NULL */
};

enum fetch_failure {
    FETCH_FAILED,
    FETCH_POOL_FULL, /* the queue was full, or no connection became free in time */
    FETCH_NO_DESCRIPTOR,
    FETCH_NOT_RESOLVED,
    FETCH_REFUSED,
    FETCH_TIMED_OUT,
    FETCH_RESET, /* or closed */
};

/* Events come from the loop, never from within a call by the owner, except that fetch_read() inside
 * an event may trigger more. The fetch is already freed in on_end and on_failed. */
struct fetch_events {
    void (*on_head)(void *user, const struct fetch_response *r);
    void (*on_data)(void *user, struct str data); /* decoded; at most what fetch_read() allowed */
    void (*on_end)(void *user);
    void (*on_failed)(void *user, enum fetch_failure why, const char *text);
    void (*on_writable)(void *user); /* only with streams_body: fetch_write() may continue */
};

/* Options are copied. */
struct fetch_pool *fetch_pool_create(struct loop *loop, const struct fetch_options *options);

/* Every fetch must have ended. p may be NULL. */
void fetch_pool_destroy(struct fetch_pool *p);

/* Creates a fetch without starting it. The caller fills its arena and its request body, which holds
 * at most body_max bytes. */
struct fetch *fetch_create(struct fetch_pool *p, size_t body_max, const struct fetch_events *events,
                           void *user);
struct arena *fetch_arena(struct fetch *f);
struct buf *fetch_body(struct fetch *f);

/* Starts the fetch. On failure nothing was sent, and the caller must still call fetch_cancel(). */
enum err_code fetch_start(struct fetch *f, const struct fetch_request *request, struct err *e)
    __attribute__((warn_unused_result));

enum { FETCH_WRITE_MAX = 64 * 1024 };

/* Sends up to FETCH_WRITE_MAX bytes of a streamed request body. Returns false if the caller must
 * wait for on_writable. A body that ends before the loop runs again is sent with its length. Up to
 * 1 MiB of it are kept for a redirect or a retry. */
bool fetch_write(struct fetch *f, struct str data);
void fetch_write_end(struct fetch *f);

/* Allows n more body bytes to be delivered. The initial credit is 0. */
void fetch_read(struct fetch *f, size_t n);

/* Delivers the rest of a decoded body as it is received, from after the bytes of on_encoded. Replaces
 * the credit, and returns the new one. */
size_t fetch_stop_decoding(struct fetch *f);

/* Cancels and frees the fetch. No event follows. */
void fetch_cancel(struct fetch *f);

#endif
