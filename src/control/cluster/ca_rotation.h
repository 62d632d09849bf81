/* CA rotation: the decisions that any voting node makes for the whole cluster, from a view of the
 * CA registry. No I/O.
 *
 * A rotation has three phases. Each ends when all etcd members and all live nodes have applied it:
 *
 *   trust   the nodes trust the old and the new CA
 *   issue   the nodes get certificates from the new CA
 *   retire  the nodes trust only the new CA */
#ifndef CONTROL_CLUSTER_CA_ROTATION_H
#define CONTROL_CLUSTER_CA_ROTATION_H

#include "control/cluster/ca_registry.h"

struct cluster_files;

/* The deciding node. */
struct ca_rotation_node {
    const char *cluster;
    const char *name;
    const struct cluster_files *files;
    const char *key; /* of ca_rotation_newest_ca(); NULL: this node lacks it */
    int64_t now_ms;  /* Unix time */
};

/* Returns the state of a cluster that has none in the registry yet. */
json_t *ca_rotation_first_state(const char *ca);

/* Returns the next changes to write, which may be none. The view must have a state. */
json_t *ca_rotation_step(const struct ca_registry_view *v, const struct ca_rotation_node *self);

/* Returns the phase; "requested" before the first; or "" if no rotation is due. */
const char *ca_rotation_phase(const struct ca_registry_view *v);

/* Returns the CA whose key the voting nodes need. */
const char *ca_rotation_newest_ca(const struct ca_registry_view *v);

/* Returns the nodes that the rotation waits for, as a new array of {"id", "problem"}. A node that
 * needs no help has no "problem". */
json_t *ca_rotation_waiting_for(const struct ca_registry_view *v);

/* Returns true if that node has applied the current state. */
bool ca_rotation_has_applied(const struct ca_registry_view *v, const char *name);

/* The "for" of a certificate that answers csr. */
json_int_t ca_rotation_csr_hash(const char *csr);

#endif
