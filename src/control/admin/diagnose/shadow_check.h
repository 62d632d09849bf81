/* Shadow check: reports routes that get no request, because others always win. */
#ifndef CONTROL_ADMIN_DIAGNOSE_SHADOW_CHECK_H
#define CONTROL_ADMIN_DIAGNOSE_SHADOW_CHECK_H

#include "config/routing/route_samples.h"
#include "control/admin/diagnose/findings.h"

/* hosts lists all hosts that reach the namespace; NULL: they are many. */
void shadow_check_run(struct route_samples *all, const json_t *hosts, struct findings *f);

#endif
