#include "control/file_sync/init_audit.h"

#include "control/file_sync/init_drift.h"
#include "control/file_sync/init_resources.h"
#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "state/change/change_log.h"

/* Under steady writes, comparisons take a twentieth of the time at most. */
enum { PAUSE_MIN_MS = 100, PAUSE_FACTOR = 20 };

static void compare(struct init_audit *a)
{
    const uint64_t began_ns = now_mono_ns();
    init_resources_audit(a->store, a->file->config, a->file->node);
    a->pause_ms = PAUSE_MIN_MS + PAUSE_FACTOR * (now_mono_ns() - began_ns) / NS_PER_MS;
}

static void on_timer(struct timeout *t)
{
    struct init_audit *a = container_of(t, struct init_audit, timer);
    a->is_due = false;
    if (init_drift_has_restored())
        compare(a);
}

void init_audit_init(struct init_audit *a, struct loop *loop, struct store *store,
                     const struct init_sources *file)
{
    *a = (struct init_audit){.file = file, .store = store};
    timeout_init(&a->timer, loop, on_timer);
}

void init_audit_applied(struct init_audit *a, const struct engine_applied *applied)
{
    struct store_read *read = NULL;
    if (a->file == NULL || store_read_begin(a->store, &read, NULL) != ERR_OK)
        return;
    const bool is_restore = change_log_is_restore(read, applied->revision);
    store_read_close(read);
    if (is_restore) {
        compare(a);
    } else if (!a->is_due && init_drift_has_restored()) {
        a->is_due = true;
        timeout_set(&a->timer, a->pause_ms);
    }
}

void init_audit_finish(struct init_audit *a)
{
    timeout_finish(&a->timer);
    a->file = NULL;
}
