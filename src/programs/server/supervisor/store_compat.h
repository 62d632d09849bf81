/* Store compatibility: what the two versions of an upgrade can read. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_STORE_COMPAT_H
#define PROGRAMS_SERVER_SUPERVISOR_STORE_COMPAT_H

#include <stdint.h>

#include "process/launch.h"

/* readable is the newest store format that the new version reads. If the store of l needs a
 * newer one, returns CONFLICT and names the affected resources. */
enum err_code store_compat_check(const struct launch *l, uint64_t readable, struct err *e)
    __attribute__((warn_unused_result));

#endif
