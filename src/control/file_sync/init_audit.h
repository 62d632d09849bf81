/* Restore audit: after a restore through any node, compares the store with this node's file. The
 * differences are a job failure until they are gone, or until this node applies its file. */
#ifndef CONTROL_FILE_SYNC_INIT_AUDIT_H
#define CONTROL_FILE_SYNC_INIT_AUDIT_H

#include "control/file_sync/init_sources.h"
#include "core/io/timeout.h"
#include "state/commit/engine.h"

struct init_audit {
    const struct init_sources *file;
    struct store *store;
    struct timeout timer;
    uint64_t pause_ms; /* before the next comparison */
    bool is_due;
};

/* All arguments are borrowed. */
void init_audit_init(struct init_audit *a, struct loop *loop, struct store *store,
                     const struct init_sources *file);

/* For both, a may be zeroed. */
void init_audit_applied(struct init_audit *a, const struct engine_applied *applied);
void init_audit_finish(struct init_audit *a);

#endif
