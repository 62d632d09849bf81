/* etcd client: sends requests to one member of the cluster, and fails over to the next if it does
 * not respond.
 *
 * A request always ends within its timeout. */
#ifndef STATE_ETCD_ETCD_CLIENT_H
#define STATE_ETCD_ETCD_CLIENT_H

#include "state/etcd/etcd_message.h"
#include "state/etcd/grpc_call.h"

struct etcd_auth_login;
struct etcd_client;
struct etcd_request;
struct resolver;

/* The RPCs: name, gRPC method, and whether a retry is safe when the outcome is unknown. */
#define ETCD_METHODS(X)                                                                            \
    X(RANGE, "/etcdserverpb.KV/Range", true)                                                       \
    X(TXN, "/etcdserverpb.KV/Txn", true)                                                           \
    X(COMPACT, "/etcdserverpb.KV/Compact", false)                                                  \
    X(WATCH, "/etcdserverpb.Watch/Watch", true)                                                    \
    X(GRANT, "/etcdserverpb.Lease/LeaseGrant", true)                                               \
    X(REVOKE, "/etcdserverpb.Lease/LeaseRevoke", false)                                            \
    X(KEEP, "/etcdserverpb.Lease/LeaseKeepAlive", true)                                            \
    X(MEMBERS, "/etcdserverpb.Cluster/MemberList", true)                                           \
    X(ADD_MEMBER, "/etcdserverpb.Cluster/MemberAdd", false)                                        \
    X(REMOVE_MEMBER, "/etcdserverpb.Cluster/MemberRemove", false)                                  \
    X(UPDATE_MEMBER, "/etcdserverpb.Cluster/MemberUpdate", true)                                   \
    X(PROMOTE_MEMBER, "/etcdserverpb.Cluster/MemberPromote", false)                                \
    X(AUTHENTICATE, "/etcdserverpb.Auth/Authenticate", true)                                       \
    X(STATUS, "/etcdserverpb.Maintenance/Status", true)                                            \
    X(ALARM, "/etcdserverpb.Maintenance/Alarm", true)                                              \
    X(DEFRAGMENT, "/etcdserverpb.Maintenance/Defragment", false)                                   \
    X(SNAPSHOT, "/etcdserverpb.Maintenance/Snapshot", false)                                       \
    X(MOVE_LEADER, "/etcdserverpb.Maintenance/MoveLeader", false)

enum etcd_method {
#define X(name, path, idempotent) ETCD_##name,
    ETCD_METHODS(X)
#undef X
};

struct etcd_client_options {
    struct resolver *resolver; /* borrowed; must outlive the client */
    struct tls_client_config
        *terms; /* takes a reference; NULL: the system's CAs, and no client certificate */
};

/* Creates a client without members. Never NULL. */
struct etcd_client *etcd_client_create(struct loop *loop,
                                       const struct etcd_client_options *options);

/* Drops pending requests without callbacks. Cancel streams first. c may be NULL. */
void etcd_client_destroy(struct etcd_client *c);

/* Makes the client log in before its requests. Call once. */
void etcd_client_set_login(struct etcd_client *c, const struct etcd_auth_login *login);

/* Replaces the CA bundle and the client certificate, for all later requests and streams. Takes a
 * reference. */
void etcd_client_set_tls(struct etcd_client *c, struct tls_client_config *terms);

/* Returns why etcd denies this client access, or NULL. */
const char *etcd_client_access_problem(const struct etcd_client *c);

/* Sets the member URLs, a comma-separated list of "https://host:port" or "http://host:port". The
 * client stays with its current member if it is listed, and otherwise starts with the first. On an
 * invalid URL the error names it and nothing changes. */
enum err_code etcd_client_set_members(struct etcd_client *c, struct str urls, struct err *e)
    __attribute__((warn_unused_result));

struct etcd_response {
    struct err error;    /* ERR_OK: message is the response */
    bool maybe_executed; /* the request may have been executed despite the error */
    struct str message;  /* valid during the call */
};

/* Called exactly once, from the loop, unless the request is canceled. The request is invalid
 * afterwards. */
typedef void (*etcd_response_fn)(void *user, const struct etcd_response *a);

struct etcd_request_spec {
    enum etcd_method method;
    struct str message; /* copied */
    uint64_t timeout_ms;
    struct str member; /* URL of the only member to use; empty: any */
    bool is_slow; /* a healthy member may need seconds for it, so failing over would not help */
    bool may_be_denied; /* FORBIDDEN is an expected response, and no access problem */
};

/* Never NULL. */
struct etcd_request *etcd_client_send(struct etcd_client *c, const struct etcd_request_spec *q,
                                      etcd_response_fn done, void *user);

/* Sends a linearizable read, which succeeds only on a member that is up to date and has a quorum.
 * member is as above. */
struct etcd_request *etcd_client_probe(struct etcd_client *c, struct str member,
                                       uint64_t timeout_ms, etcd_response_fn done, void *user);

void etcd_client_cancel(struct etcd_request *r); /* r may be NULL */

/* A stream to the current member. The caller cancels it. */
struct etcd_stream {
    enum etcd_method method;
    struct str message;
    bool keep_open;
    void (*on_message)(void *user, struct str message);
    void (*on_end)(void *user, const struct grpc_call_end *end);
    void *user;
};
struct grpc_call *etcd_client_stream(struct etcd_client *c, const struct etcd_stream *s);

/* Returns the current member and the HTTP client, for a request that is not gRPC. The client must
 * have a member. *ret is valid until the member list changes. */
struct http_client *etcd_client_http(struct etcd_client *c, struct grpc_call_peer *ret);

/* Returns a counter that changes with the current member. Streams to the previous member should
 * then be restarted. */
uint64_t etcd_client_generation(const struct etcd_client *c);

/* Switches to that member, if it is in the list. */
void etcd_client_prefer(struct etcd_client *c, const char *url);

/* Switches to the next member, because the current one is unusable even if it responds. */
void etcd_client_fail_over(struct etcd_client *c);

/* Returns true if the last call failed because of a rejected certificate. */
bool etcd_client_is_locked_out(const struct etcd_client *c);

#endif
