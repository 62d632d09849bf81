/* Cluster join protocol: the JSON request of a joining server and the member's response.
 *
 * Both are authenticated with an HMAC keyed by the cluster token, so the token is never sent and a
 * man in the middle cannot modify them. They contain no secrets. Without a token only servers on
 * the same machine may join. */
#ifndef CONTROL_CLUSTER_JOIN_JOIN_MESSAGES_H
#define CONTROL_CLUSTER_JOIN_JOIN_MESSAGES_H

#include <jansson.h>

#include "control/cluster/join/cluster_files.h"
#include "core/base/err.h"

/* This node's identity and cluster settings. */
struct join_messages {
    const char *cluster; /* cluster name */
    const char *token;   /* "": none */
    const char *node;
    const char *host; /* address at which other nodes reach this one */
    bool is_new;      /* joins as a new member; must not replace one with the same name */
};

/* Builds the join request. csr comes from cluster_files_create_csr(). */
json_t *join_messages_create_request(const struct join_messages *self, struct str csr);

/* Authenticates a request, and checks its names. Returns FORBIDDEN or CONFLICT. */
enum err_code join_messages_check_request(const struct join_messages *self, const json_t *request,
                                          bool is_local, struct err *e)
    __attribute__((warn_unused_result));

/* Builds a member's response. is_local: the request came from this machine. members: all member
 * addresses. On failure returns NULL and sets e: FORBIDDEN, CONFLICT, INVALID or UNAVAILABLE. */
json_t *join_messages_create_response(const struct join_messages *self,
                                      const struct cluster_files *files, struct str members,
                                      const json_t *request, bool is_local, struct err *e)
    __attribute__((warn_unused_result));

/* Add and verify the HMAC of a response. */
void join_messages_sign_response(const struct join_messages *self, const json_t *request,
                                 json_t *response);
bool join_messages_verify_response(const struct join_messages *self, const json_t *request,
                                   const json_t *response) __attribute__((warn_unused_result));

/* Verifies the response to request and saves its contents in files. */
enum err_code join_messages_read_response(const struct join_messages *self,
                                          struct cluster_files *files, const json_t *request,
                                          const json_t *response, struct err *e)
    __attribute__((warn_unused_result));

#endif
