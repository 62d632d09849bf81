/* gRPC client call on top of http/: sends messages, receives messages, and ends with a status. See
 * https://github.com/grpc/grpc/blob/master/doc/PROTOCOL-HTTP2.md. */
#ifndef STATE_ETCD_GRPC_CALL_H
#define STATE_ETCD_GRPC_CALL_H

#include "core/base/err.h"
#include "core/base/str.h"

struct grpc_call;
struct http_client;
struct loop;
struct tls_client_config;

struct grpc_call_peer {
    struct str host; /* name or address, without brackets */
    uint16_t port;
    bool secure;
    struct tls_client_config *terms; /* borrowed; NULL: none */
};

struct grpc_call_end {
    struct err error;   /* ERR_OK, or the reason for the failure */
    bool unsent;        /* the peer did not process the call, so a retry is safe */
    bool peer_failed;   /* the peer did not respond or is unavailable; another one may work */
    bool is_locked_out; /* TLS failed because one side rejects the other's certificate */
};

struct grpc_call_spec {
    struct loop *loop;
    struct http_client *client;
    const struct grpc_call_peer *peer;
    const char *method;  /* "/package.Service/Method" */
    struct str message;  /* the first one; copied */
    struct str token;    /* the metadata "token"; empty: none */
    uint64_t timeout_ms; /* 0: none, for a stream */
    bool keep_open;      /* more messages may follow with grpc_call_send() */
    void (*on_message)(void *user, struct str message); /* valid during the call */
    /* Called exactly once, unless the call is canceled. The call is already freed. */
    void (*on_end)(void *user, const struct grpc_call_end *end);
    void *user;
};

/* Never NULL; callbacks run from the loop. */
struct grpc_call *grpc_call_start(const struct grpc_call_spec *spec);

void grpc_call_send(struct grpc_call *c, struct str message);

/* Pauses or resumes receiving. Some messages may still arrive. */
void grpc_call_pause(struct grpc_call *c, bool paused);

/* Cancels the call; no callback follows. May be called from on_message. c may be NULL. */
void grpc_call_cancel(struct grpc_call *c);

#endif
