/* Workbench lookups: serves the credentials and secrets that the auth policy of a test request
 * reads, and no others. They never lie in the run's directory, from which modules import. The
 * other end is in programs/runtime/server_mode.c.
 *
 * A request is one packet with a model_key(). Its response is one byte with an enum err_code, and
 * after ERR_OK the stored JSON. */
#ifndef CONTROL_ADMIN_OPS_ADMIN_WORKBENCH_LOOKUP_H
#define CONTROL_ADMIN_OPS_ADMIN_WORKBENCH_LOOKUP_H

#include <jansson.h>

#include "core/base/err.h"
#include "core/base/str.h"

struct admin_workbench_lookup;
struct loop;
struct store;

/* Serves what the policies of a run in namespace ns refer to. The caller closes *peer, the run's
 * socket. Returns NULL and fills e on failure. */
struct admin_workbench_lookup *admin_workbench_lookup_create(struct loop *loop, struct store *store,
                                                             struct str ns, const json_t *policies,
                                                             int *peer, struct err *e)
    __attribute__((warn_unused_result));

/* l may be NULL. */
void admin_workbench_lookup_destroy(struct admin_workbench_lookup *l);

#endif
