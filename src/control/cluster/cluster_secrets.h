/* Cluster secrets: encryption at rest for the CA's key, in ca.key and on its way through etcd. It
 * follows the store's active key, which every member has. */
#ifndef CONTROL_CLUSTER_CLUSTER_SECRETS_H
#define CONTROL_CLUSTER_CLUSTER_SECRETS_H

#include "control/cluster/join/cluster_files.h"

struct cluster;
struct config;

/* Gives the configured keys to files that were just opened, and decrypts their CA key. */
void cluster_secrets_open(struct cluster_files *f, const struct config *config);

/* Rewrites ca.key if the store's active key is another one now. */
void cluster_secrets_set_key(struct cluster *c, const struct keyring_id *active);

/* Encrypt and decrypt text, bound to a context such as the receiver's name. The caller frees the
 * result, which is NULL on failure. */
char *cluster_secrets_encrypt(const struct cluster_files *f, const char *context, const char *text);
char *cluster_secrets_decrypt(const struct cluster_files *f, const char *context, const char *text);

#endif
