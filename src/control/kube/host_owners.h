/* Host owners: an Ingress host belongs to the namespace that had it first, for as long as that has
 * an Ingress for it. With kubernetes.reject_host_takeovers: true, so does the host of a ListenerSet.
 *
 * An Ingress does not show when a rule was added. So the leader records the owners in ConfigMaps in
 * its own namespace, which all pods read. */
#ifndef CONTROL_KUBE_HOST_OWNERS_H
#define CONTROL_KUBE_HOST_OWNERS_H

#include "control/kube/kube_run.h"

/* Keeps all records loaded, so that a new host does not wait for a fetch. */
void host_owners_load(struct kube_run *t);

/* Returns and records the owner. claims is not empty, is sorted by age, and each has "ns". The
 * recorded namespace wins, then the one that this pod had, then that of the oldest claim. Claims
 * with "alias" come last. */
const char *host_owners_choose(struct kube_run *t, const char *host, const json_t *claims);

/* Adds the namespaces with which owner shares host, by its claims or by the operator's setting, as
 * keys of "sharedWith". claims may be NULL. */
void host_owners_add_guests(struct kube_run *t, const char *host, const json_t *claims,
                            const char *owner, json_t *result);
bool host_owners_has_guest(const json_t *result, const char *ns);

struct host_owners_claim {
    const char *host; /* as passed to host_owners_choose() */
    const char *ns;
    const char *age; /* kube_name_age(), with any "~" before it */
};

/* Returns and records whether own came after the wider claim of another namespace. If only one of
 * them is a recorded owner, that was first; with protects_wildcards, own was if both are. Otherwise the order that this pod saw decides, and then
 * the age of their objects. While a needed record is unread, it returns true and records nothing.
 * result is the node's own, and keeps the verdict until its record is written. */
bool host_owners_is_later(struct kube_run *t, struct host_owners_claim own,
                          struct host_owners_claim wide, json_t *result);

#endif
