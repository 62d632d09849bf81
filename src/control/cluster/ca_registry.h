/* CA registry: the etcd keys through which the nodes share and rotate the cluster CA. The values
 * are JSON objects. Every node can read all of them, so none is secret. Under "/dgate/NAME/ca/":
 *
 *   state         "phase" (ca_rotation.h); "trust": the CA bundle; "ca": the CA that issues;
 *                 "next": its successor, in the phase "trust"; "retired": fingerprints of former
 *                 CAs
 *   request       a rotation is due
 *   node/NAME     a node's record. "applied": the revision of state that it has applied; "problem".
 *                 A voting node adds its "certificate", and "key": the fingerprint of the CA whose
 *                 key it has. "csr" and "host" ask for a certificate
 *   key/NAME      a CA's key for that node: "sealed" "for" the fingerprint of its certificate; "ca"
 *   cert/NAME     a "certificate" "for" the hash of that node's CSR, by "ca"
 *   removed/NAME  the node was removed. With "member", the removal counts once that etcd member is
 *                 gone, and its rotation has not been requested yet */
#ifndef CONTROL_CLUSTER_CA_REGISTRY_H
#define CONTROL_CLUSTER_CA_REGISTRY_H

#include <jansson.h>

#include "core/base/buf.h"
#include "core/base/err.h"

struct ca_registry;
struct etcd_client;
struct loop;

/* The result of a poll. All members are NULL before the first. */
struct ca_registry_view {
    json_t *entries;   /* by key, such as "node/a"; each has an added "revision" */
    json_t *members;   /* started etcd members, by name: {"id", "url", "votes"} */
    json_t *unstarted; /* the others, by id: {"id"} */
    json_t *live;      /* the names of the live nodes, as keys */
    json_t *plain_key; /* the CA key as earlier versions share it: a string, or JSON null */
};

struct ca_registry_options {
    struct loop *loop;
    struct etcd_client *client; /* borrowed */
    const char *cluster;
    /* Called after each poll, unless a write is pending. On an error the view is the previous. */
    void (*on_poll)(void *user, bool has_changed, const struct err *e);
    void *user;
};

struct ca_registry *ca_registry_create(const struct ca_registry_options *options);
void ca_registry_destroy(struct ca_registry *r); /* drops callbacks; r may be NULL */

const struct ca_registry_view *ca_registry_view(const struct ca_registry *r);

/* Makes the next poll start soon. */
void ca_registry_hurry(struct ca_registry *r);

/* Returns the entry folder + name, or NULL. */
const json_t *ca_registry_get(const struct ca_registry_view *v, const char *folder,
                              const char *name);

/* Returns the rest of a key that is in folder, and otherwise NULL. */
const char *ca_registry_name_in(const char *key, const char *folder);

/* Returns true if that node's removal has taken effect. */
bool ca_registry_is_removed(const struct ca_registry_view *v, const char *name);

/* Changes are an object of new values by key, where JSON null deletes. This adds one, and takes
 * value, which may be NULL to delete. The key CA_REGISTRY_PLAIN_KEY can only be deleted. */
void ca_registry_change(json_t *changes, const char *folder, const char *name, json_t *value);
#define CA_REGISTRY_PLAIN_KEY "plain-key"

/* Applies changes atomically, and takes them. With if_unchanged, nothing happens if the state or
 * one of their keys differs from the view. done may be NULL; it is called after the next poll, with
 * the error of the write. */
typedef void (*ca_registry_done_fn)(void *user, const struct err *e);
void ca_registry_write(struct ca_registry *r, json_t *changes, bool if_unchanged,
                       ca_registry_done_fn done, void *user);

#endif
