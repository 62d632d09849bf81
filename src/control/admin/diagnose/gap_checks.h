/* Gap checks: reports the guard gaps (state/change/gaps/guard_gaps.h) of the stored
 * configuration. */
#ifndef CONTROL_ADMIN_DIAGNOSE_GAP_CHECKS_H
#define CONTROL_ADMIN_DIAGNOSE_GAP_CHECKS_H

#include "control/admin/diagnose/findings.h"
#include "state/change/gaps/gap_scope.h"

/* The scope has all routes of ns. Returns the names of those with a gap, as a new set. */
json_t *gap_checks_namespace(struct gap_scope *scope, const struct model_resource *ns,
                             struct findings *f) __attribute__((warn_unused_result));

#endif
