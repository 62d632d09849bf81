/* Workbench lookups: serves the credentials and secrets that the auth policy of a test request
 * reads, and the documents that its modules read. They never lie in the run's directory, from which
 * modules import. The other end is in programs/runtime/server_mode.c.
 *
 * A request is one packet, whose first byte is
 * - 'r', before the model_key() of a resource: the result is its stored JSON;
 * - 'd', before {"namespace", "collection"}: the result is that collection, with "id" one of its
 *   documents, and with "offset" and "limit" a list of them;
 * - 'm': more of the last result, which follows a part of 64 KiB.
 * A response is one byte with an enum err_code, and a part of the result or the error's text. */
#ifndef CONTROL_ADMIN_OPS_ADMIN_WORKBENCH_LOOKUP_H
#define CONTROL_ADMIN_OPS_ADMIN_WORKBENCH_LOOKUP_H

#include <jansson.h>

#include "core/base/err.h"
#include "core/base/str.h"

struct admin_workbench_lookup;
struct loop;
struct store;

/* Serves a run in namespace ns. policies are those of its route, or NULL. roles are the user's
 * (NULL: unrestricted), and are borrowed. The caller closes *peer, the run's socket. Returns NULL and fills e on failure. */
struct admin_workbench_lookup *admin_workbench_lookup_create(struct loop *loop, struct store *store,
                                                             struct str ns, const json_t *policies,
                                                             const json_t *roles, int *peer,
                                                             struct err *e)
    __attribute__((warn_unused_result));

/* l may be NULL. */
void admin_workbench_lookup_destroy(struct admin_workbench_lookup *l);

#endif
