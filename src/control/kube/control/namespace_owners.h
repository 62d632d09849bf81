/* Namespace owners: ties the shared state of a namespace to the UID of its Namespace. The state goes
 * when the Namespace does, and a new Namespace of the same name inherits nothing.
 *
 * SYSTEM_ENTRIES_NAMESPACE_OWNER has {"uid": UID} for each Namespace, and for a week {"uid": ""}
 * for a deleted one. A pod withholds the state of a namespace while it sees another UID. The
 * cluster's coordinator writes the entries. It deletes state only if its watch and a fresh GET agree
 * that the owner is gone, and never from another Kubernetes cluster. */
#ifndef CONTROL_KUBE_CONTROL_NAMESPACE_OWNERS_H
#define CONTROL_KUBE_CONTROL_NAMESPACE_OWNERS_H

#include "config/model/model.h"
#include "state/commit/engine.h"

struct api_client;
struct job_state;
struct namespace_owners;

struct namespace_owners *namespace_owners_create(struct api_client *client,
                                                 const struct job_state *state);
/* Call it after the commit engine is closed. o may be NULL. */
void namespace_owners_destroy(struct namespace_owners *o);

/* Returns the withheld namespaces. The list lives as long as o, and on_change follows each change. */
const struct model_strings *namespace_owners_withheld(struct namespace_owners *o,
                                                      void (*on_change)(void *user), void *user);

/* The events of the Namespace watch. */
void namespace_owners_begin_list(struct namespace_owners *o);
void namespace_owners_end_list(struct namespace_owners *o);
void namespace_owners_put(struct namespace_owners *o, const json_t *object);
void namespace_owners_remove(struct namespace_owners *o, const json_t *object);

void namespace_owners_applied(struct namespace_owners *o, const struct engine_applied *applied);

#endif
