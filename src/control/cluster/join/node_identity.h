/* Node identity: the name and the addresses under which the etcd data in the cluster directory was
 * last a member. A difference to the configuration shows that the node was moved or cloned. */
#ifndef CONTROL_CLUSTER_JOIN_NODE_IDENTITY_H
#define CONTROL_CLUSTER_JOIN_NODE_IDENTITY_H

#include "core/base/err.h"
#include "core/base/str.h"

struct config;

enum { NODE_IDENTITY_NAME_SIZE = 65, NODE_IDENTITY_URL_SIZE = 320, NODE_IDENTITY_ID_SIZE = 17 };

struct node_identity {
    char name[NODE_IDENTITY_NAME_SIZE];
    char client_url[NODE_IDENTITY_URL_SIZE];
    char peer_url[NODE_IDENTITY_URL_SIZE];
    char former_url[NODE_IDENTITY_URL_SIZE]; /* client_url before the last move; "": none */
    char member_id[NODE_IDENTITY_ID_SIZE];   /* etcd's, in hexadecimal; "": unknown */
    bool is_learner;                         /* it has not voted yet */
    char *voters; /* the voting members' client URLs, comma-separated; NULL: unknown */
};

/* Returns the identity that the configuration gives this node, without voters. */
struct node_identity node_identity_of_config(const struct config *config);

/* Reads the identity in storage.dir. A directory of an earlier version has only a certificate,
 * which gives the name and the host; one without either yields the configured identity. */
struct node_identity node_identity_read(const struct config *config);

enum err_code node_identity_write(const struct node_identity *n, const struct config *config,
                                  struct err *e) __attribute__((warn_unused_result));
void node_identity_finish(struct node_identity *n);

/* Returns true if urls, a comma-separated list, has a URL other than n's client URL. */
bool node_identity_has_others(const struct node_identity *n, const char *urls);

#endif
