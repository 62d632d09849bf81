/* Gap checks: reports the guard gaps (change/guard_gaps.h) of the stored configuration. */
#ifndef ADMIN_DIAGNOSE_GAP_CHECKS_H
#define ADMIN_DIAGNOSE_GAP_CHECKS_H

#include "admin/diagnose/findings.h"

struct store_read;

/* Checks a namespace, its services and its n routes. */
void gap_checks_namespace(struct store_read *read, const struct model_resource *ns,
                          struct model_resource *const *routes, size_t n, struct findings *f);

/* Checks the namespaces that args cover (node_gather.h) and in which accounts have roles. If the
 * admin API needs no credential, it also reports that the accounts have no effect. */
void gap_checks_accounts(struct store_read *read, const json_t *args, bool is_admin_api_open,
                         struct findings *f);

#endif
