/* Exchange: one request and its response, seen from one side, over any HTTP version or in memory.
 *
 * An exchange has two directions, which close independently. Each carries a head, body bytes and an
 * end with optional trailers. The server side (http_server.c, exchange_mem.c) receives the request
 * and sends the response; the client side (http_client_open()) does the reverse. Code above http/
 * never sees a socket, a connection or keep-alive: the implementation handles framing, hop-by-hop
 * headers and connection lifetime.
 *
 * Flow control: the owner grants credit and receives at most that many body bytes. It should send
 * at most exchange_send_space() bytes. More is accepted and buffered in full, for bodies that are
 * already in memory, but a streaming owner waits for on_writable.
 *
 * Tunnels (101 after Upgrade, 2xx after CONNECT) need no special calls. After a head with that
 * status, both directions carry raw bytes and an end is a half-close. The request direction, which
 * had ended with its head, is then open again (end_received or end_sent is false). An HTTP/2
 * extended CONNECT (RFC 8441) appears as a GET with Upgrade and a 101 response; http/ translates
 * it, including the version-specific headers (websocket_key.h).
 *
 * Lifetime: the owner sets events and user. It gets on_done exactly once, as the last event, and
 * must not use the pointer afterwards. on_done follows a reset by either side, or the end of the
 * response: the rest of the request is then discarded. A tunnel needs both ends. Events never fire
 * from within a call by the owner: they come from the event loop (in memory: from the test). */
#ifndef HTTP_EXCHANGE_H
#define HTTP_EXCHANGE_H

#include "core/base/arena.h"
#include "core/codec/http/http2_frame.h"
#include "core/codec/http/http_head.h"

struct bulk_transfer_source;
struct client_pins;
struct exchange;
struct tls_client_ca;
struct tls_identity;

/* Reset reasons: X(code, log text, nominal gateway status, HTTP/2 error). The proxy takes the
 * status that it sends from proxy/request/proxy_code.def. An HTTP/2 peer gets the error when its
 * exchange is reset with that code (RFC 9113 section 7). A failure of another peer maps to
 * INTERNAL_ERROR, so that this peer is not blamed for it. */
#define EXCHANGE_RESETS(X)                                                                         \
    X(CANCELED, "canceled by us", 502, HTTP2_CANCEL)                                               \
    X(PEER_CLOSED, "the peer closed the connection", 502, HTTP2_INTERNAL_ERROR)                    \
    X(PEER_RESET, "the peer reset the connection", 502, HTTP2_INTERNAL_ERROR)                      \
    X(PROTOCOL, "the peer violated the protocol", 502, HTTP2_INTERNAL_ERROR)                       \
    X(TIMEOUT, "timed out between bytes", 504, HTTP2_CANCEL)                                       \
    X(RESOLVE, "the host name could not be resolved", 502, HTTP2_INTERNAL_ERROR)                   \
    X(CONNECT, "the connection was refused or failed", 502, HTTP2_INTERNAL_ERROR)                  \
    X(TLS, "TLS with the peer failed", 502, HTTP2_INTERNAL_ERROR)                                  \
    X(CONNECT_TIMEOUT, "connecting timed out", 504, HTTP2_INTERNAL_ERROR)                          \
    X(OVERLOADED, "too many connections and waiting requests", 503, HTTP2_INTERNAL_ERROR)          \
    X(REFUSED, "the peer refused the request without processing it", 503, HTTP2_INTERNAL_ERROR)    \
    X(DESCRIPTORS, "no file descriptor is available", 503, HTTP2_INTERNAL_ERROR)                   \
    X(TOO_LARGE, "a size limit was exceeded", 502, HTTP2_INTERNAL_ERROR)                           \
    X(SHUTDOWN, "shutting down", 503, HTTP2_CANCEL)

enum exchange_reset_code {
#define X(name, text, status, http2) EXCHANGE_##name,
    EXCHANGE_RESETS(X)
#undef X
};

/* Owners retry a request that was left_out at most this often. */
enum { EXCHANGE_LEFT_OUT_MAX = 1000 };

struct exchange_reset {
    enum exchange_reset_code code;
    uint32_t peer_code; /* error code from an HTTP/2 peer, unvalidated; 0: none */
    /* Client side: the peer did not process the request. The connection failed, the pooled
     * connection was already closed, or the peer reported it (REFUSED_STREAM, or a GOAWAY that
     * excludes the stream). A retry is safe for any method, but body bytes that the owner already
     * sent are lost. */
    bool unsent;
    /* Client side: a pooled connection failed before any response byte arrived. The peer probably
     * closed it as idle, so an idempotent request may be retried without counting a failure. */
    bool stale;
    /* Client side: a graceful GOAWAY left the request out, but accepted earlier ones. The peer
     * makes progress, so a retry on the next connection is no failure. Implies unsent. */
    bool left_out;
    /* Client side: the request or the gateway may be the cause. Do not count it against the peer's
     * health. */
    bool blameless;
    const char *detail; /* extra log text, or NULL; static or valid during the event */
};

/* Any callback may be NULL. */
struct exchange_events {
    /* Client side: a 1xx response other than 101; may repeat. head is valid during the event. */
    void (*on_info)(struct exchange *x, const struct http_head *head);
    /* Client side: the response head; valid until on_done. */
    void (*on_head)(struct exchange *x, const struct http_head *head);
    /* Body or tunnel bytes, never more than the granted credit; valid during the event. */
    void (*on_data)(struct exchange *x, struct str data);
    /* Client side: up to max body bytes can skip on_data. Returns the result of exchange_transfer()
     * on another exchange, or 0, and does nothing to x. Needs credit, but uses none. */
    size_t (*on_bulk)(struct exchange *x, const struct bulk_transfer_source *from, uint64_t max);
    /* The peer's direction ended. Needs no credit. trailers may be NULL, and is valid until
     * on_done. Not called for a request with no_body: end_received is true from the start. */
    void (*on_end)(struct exchange *x, const struct http_headers *trailers);
    /* exchange_send_space() has recovered after a send left less than half of the buffer free. */
    void (*on_writable)(struct exchange *x);
    /* The peer, the transport or a limit aborted the exchange. Not called after
     * exchange_reset(). */
    void (*on_reset)(struct exchange *x, const struct exchange_reset *why);
    /* The last event; see above. */
    void (*on_done)(struct exchange *x);
};

/* Implementation vtable. The functions below check the state, then call it. */
struct exchange_impl {
    void (*grant)(struct exchange *x, size_t n);
    void (*send_info)(struct exchange *x, const struct http_head *head);
    void (*send_head)(struct exchange *x, const struct http_head *head);
    void (*send_data)(struct exchange *x, struct str data);
    /* May be NULL. Only for plaintext. */
    size_t (*send_file)(struct exchange *x, int fd, uint64_t offset, size_t n);
    /* May be NULL. */
    size_t (*transfer)(struct exchange *x, const struct bulk_transfer_source *from, uint64_t max);
    void (*send_end)(struct exchange *x, const struct http_headers *trailers);
    size_t (*send_space)(const struct exchange *x);
    void (*reset)(struct exchange *x, enum exchange_reset_code code);
    bool (*may_be_stale)(const struct exchange *x); /* may be NULL */
};

/* Who is at the other end of a connection; see http_server_options.checks_user. */
enum exchange_user {
    EXCHANGE_USER_UNCHECKED, /* also a peer on another machine */
    EXCHANGE_USER_OWN,       /* root, or the user of this process */
    EXCHANGE_USER_OTHER,
    EXCHANGE_USER_UNKNOWN, /* on this machine, but the kernel does not name the user */
};

/* The peer's numeric address and port. The address is "" for an in-memory exchange. */
struct exchange_peer {
    char address[48];
    uint16_t port;
    uint8_t user; /* enum exchange_user */
};

/* The public part, embedded by implementations. Owners may read every member, but set only events,
 * user and patience_ms. */
struct exchange {
    const struct exchange_impl *impl;
    const struct exchange_events *events;
    void *user;
    struct arena arena; /* lives as long as the exchange; owners may allocate from it */
    const struct http_head
        *request; /* server side: the received head, valid until on_done; client: NULL */
    struct exchange_peer peer;
    uint64_t body_sent; /* body or tunnel bytes that the owner has sent */
    /* Server side, mTLS: the CA that the client was verified against, and its certificate (DER;
     * empty if it sent none). Valid until on_done. */
    const struct tls_client_ca *client_ca; /* NULL: no client certificate was requested */
    struct str certificate;
    const struct tls_identity *tls_identity; /* its names; NULL without one */
    /* Server side: upstream connections pinned to the client connection; NULL without one. */
    struct client_pins *pins;
    const char *server_name; /* server side: the client's SNI, valid until on_done; NULL: none */
    const char *tls_cipher;  /* server side: see tls_cipher_name(); NULL without TLS */
    uint16_t listener_port;  /* server side: see http_server_accept_on(); 0: none */
    bool secure;             /* over TLS */
    bool lacks_sni;          /* server side, over TLS: the client sent no server name */
    /* Client side: other requests delayed this one, so a timeout is not the peer's fault. */
    bool delayed;
    /* Server side, HTTP/2 and HTTP/3: idle timeout for the request body, which replaces the server's timeout
     * and minimum data rate. 0: use the server's. */
    uint64_t body_timeout_ms;
    bool head_sent; /* final head */
    bool end_sent;
    bool end_received;
    bool reset_done; /* by either side; only on_done may follow */
    bool done;
};

/* Client side: returns true while the peer of a pooled connection may have closed it before the
 * request arrived. Costs a system call. */
static inline bool exchange_may_be_stale(const struct exchange *x)
{
    return x->impl->may_be_stale != NULL && x->impl->may_be_stale(x);
}

/* Detaches the owner: no further event is delivered. */
void exchange_detach(struct exchange *x);

/* Allows n more body bytes to be delivered. On the server side, the first grant for a request with
 * expect_continue sends 100 (Continue), unless the final head was already sent. */
void exchange_grant(struct exchange *x, size_t n);

/* Server side: sends a 1xx response (not 101), before the final head. */
void exchange_send_info(struct exchange *x, const struct http_head *head);

/* Server side: sends the final head (or 101), once. Copies everything. exchange_send_end() is
 * required even with head->ends or no_body. The request method and the status decide whether a body
 * is allowed; an allowed but absent body is declared as empty. A body that is shorter or longer
 * than a known content_length resets the exchange. */
void exchange_send_head(struct exchange *x, const struct http_head *head);

/* Sends body bytes, after the head (the client side sent its head when it was opened). Copies what
 * cannot be written at once. Drops data for a message without a body (HEAD, 204, 304). */
void exchange_send_data(struct exchange *x, struct str data);

/* Returns true if exchange_send_file() can send anything on this connection. */
static inline bool exchange_takes_files(const struct exchange *x)
{
    return x->impl->send_file != NULL && !x->secure;
}

/* Sends up to n body bytes from a file without copying them, and returns their number. It may be 0,
 * and no event follows: continue with exchange_send_data(). The call waits for pages that are not
 * in memory. The kernel reads the pages later, so the file must not change. */
size_t exchange_send_file(struct exchange *x, int fd, uint64_t offset, size_t n)
    __attribute__((warn_unused_result));

/* Sends up to max body bytes straight from a connection or file (bulk_transfer.h), and returns their
 * number. It may be 0, and no event follows: continue with exchange_send_data(). */
size_t exchange_transfer(struct exchange *x, const struct bulk_transfer_source *from, uint64_t max)
    __attribute__((warn_unused_result));

/* Ends the sending direction. trailers may be NULL, and is dropped if the peer's HTTP version has
 * none. */
void exchange_send_end(struct exchange *x, const struct http_headers *trailers);

/* Returns how many bytes may be sent before the send buffer reaches its soft limit. */
size_t exchange_send_space(const struct exchange *x);

/* Aborts both directions at once, so that the peer sees an incomplete message (TCP reset or
 * RST_STREAM). A tunnel that idled out (TIMEOUT) is closed gracefully. Only on_done follows. No
 * effect after a reset. */
void exchange_reset(struct exchange *x, enum exchange_reset_code code);

/* Returns the log text of a code. */
const char *exchange_reset_text(enum exchange_reset_code code);

/* Returns the error code to send to an HTTP/2 peer. */
enum http2_error exchange_reset_http2(enum exchange_reset_code code);

/* Returns the Date header value (RFC 9110 section 5.6.7). A call in a later second overwrites
 * it. */
struct str exchange_date(void);

/* Server side: sends a complete response, unless a head was already sent. Meant for errors and
 * small responses. extra may be NULL. */
void exchange_respond(struct exchange *x, uint16_t status, const struct http_headers *extra,
                      struct str content_type, struct str body);

#endif
