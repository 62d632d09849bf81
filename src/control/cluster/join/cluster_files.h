/* Cluster directory: a node's certificate and key, and the cluster CA. etcd reads the same files
 * and stores its data next to them. */
#ifndef CONTROL_CLUSTER_JOIN_CLUSTER_FILES_H
#define CONTROL_CLUSTER_JOIN_CLUSTER_FILES_H

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/base/str.h"
#include "core/encryption/keyring.h"

enum { CLUSTER_FILES_CA_DAYS = 3650, CLUSTER_FILES_NODE_DAYS = 365 };

#define CLUSTER_FILES_CA_KEY "ca.key"

struct cluster_files {
    char *dir;
    char *ca_cert; /* PEM, like the next three; NULL: none yet; two CAs during a rotation */
    char *ca_key;  /* NULL: not received yet, or the node does not vote */
    char *cert;
    char *key;
    char *members;            /* member addresses; "": this node bootstrapped the cluster */
    bool has_data;            /* etcd has run here before */
    char *first_ca;           /* ca_cert before its first change; NULL: unchanged */
    bool is_joining;          /* admitted as a new node, and not yet in the CA registry */
    bool is_revoked;          /* the cluster has removed this node */
    struct keyring keys;      /* see cluster_secrets.h */
    struct keyring_id key_id; /* encrypts the CA key; "": none */
};

/* Creates the directory if needed and reads the existing files. */
enum err_code cluster_files_open(struct cluster_files *f, const char *storage_dir, struct err *e)
    __attribute__((warn_unused_result));
/* Like cluster_files_open(), for the cluster that this server is about to join. After admission,
 * cluster_files_open() replaces the current directory with this one. */
enum err_code cluster_files_open_next(struct cluster_files *f, const char *storage_dir,
                                      struct err *e) __attribute__((warn_unused_result));
void cluster_files_finish(struct cluster_files *f);

/* Removes the directory recursively, to run standalone. Returns false if there was none. */
bool cluster_files_leave(const char *storage_dir);

/* Renames etcd's data directory to data.old, and removes that once it is not needed any more. */
enum err_code cluster_files_set_data_aside(struct cluster_files *f, struct err *e)
    __attribute__((warn_unused_result));
void cluster_files_drop_old_data(const struct cluster_files *f);

/* Returns true if this node has been admitted to a cluster. */
bool cluster_files_is_admitted(const struct cluster_files *f);

/* Creates the CA of a new cluster and this node's certificate. */
enum err_code cluster_files_bootstrap(struct cluster_files *f, const char *cluster,
                                      const char *node, const char *host, struct err *e)
    __attribute__((warn_unused_result));

/* Signs another node's CSR. The caller frees *cert. */
enum err_code cluster_files_sign(const struct cluster_files *f, struct str csr, const char *node,
                                 const char *host, char **cert, struct err *e)
    __attribute__((warn_unused_result));

/* Creates a CSR for this node. Its key stays in memory until the next function saves it along with
 * the issued certificate. */
enum err_code cluster_files_create_csr(struct cluster_files *f, const char *node, struct buf *csr,
                                       struct err *e) __attribute__((warn_unused_result));
enum err_code cluster_files_save_admission(struct cluster_files *f, struct str ca_cert,
                                           struct str cert, struct str members, struct err *e)
    __attribute__((warn_unused_result));

/* Saves the current member addresses. */
enum err_code cluster_files_save_members(struct cluster_files *f, struct str members, struct err *e)
    __attribute__((warn_unused_result));

/* Saves the CA key, which a new member receives from the others. */
enum err_code cluster_files_save_ca_key(struct cluster_files *f, struct str ca_key, struct err *e)
    __attribute__((warn_unused_result));

/* Deletes the CA key. */
void cluster_files_drop_ca_key(struct cluster_files *f);

/* Replaces the CA bundle, the certificate and its key: after a crash, all of them or none. The
 * arguments may be members of f. */
enum err_code cluster_files_replace(struct cluster_files *f, const char *ca_cert, const char *cert,
                                    const char *key, struct err *e)
    __attribute__((warn_unused_result));

/* Clears is_joining. */
void cluster_files_end_joining(struct cluster_files *f);

/* Sets is_revoked, and deletes the CA key. */
void cluster_files_revoke(struct cluster_files *f);

#endif
