/* Spelling check: finds guarded routes whose upstream is also reached without their guards, by a path
 * in another letter case or with another trailing slash. */
#ifndef ADMIN_DIAGNOSE_SPELLING_CHECK_H
#define ADMIN_DIAGNOSE_SPELLING_CHECK_H

#include "admin/diagnose/findings.h"
#include "admin/diagnose/route_samples.h"

/* options has the path_ambiguity_option flags that are on. */
void spelling_check_run(struct route_samples *all, const struct model_namespace *ns,
                        unsigned options, struct findings *f);

#endif
