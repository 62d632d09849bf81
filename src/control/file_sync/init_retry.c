#include "control/file_sync/init_retry.h"

#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/io/timeout.h"
#include "state/commit/engine.h"

enum { POLL_MS = 500, RETRY_MS = 5000 };

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_INIT_RESOURCES};

struct init_retry {
    struct init_node node;
    struct timeout timer;
    bool has_ended;
    uint64_t rejected_format; /* the resources need a newer store format than this one */
};

bool init_retry_is_transient(const struct err *e)
{
    return e->code == ERR_UNAVAILABLE || e->code == ERR_UNKNOWN_OUTCOME || e->code == ERR_NO_SPACE;
}

static void wait_for_upgrade(struct init_retry *r, const struct err *e)
{
    r->rejected_format = change_readable_format(r->node.sink);
    job_failures_set(&SUBJECT, POLL_MS,
                     "the resources of the configuration file wait for the upgrade to finish: %s",
                     e->msg);
    timeout_set(&r->timer, POLL_MS);
}

/* The node is serving by now, so a rejection does not stop it. */
static void on_applied(void *user, const struct err *e)
{
    struct init_retry *r = user;
    if (*r->node.is_stopping)
        return;
    if (e != NULL && e->reason == ERR_REASON_UPGRADE_REQUIRED) {
        wait_for_upgrade(r, e);
        return;
    }
    r->has_ended = e == NULL || !init_retry_is_transient(e);
    if (e == NULL) {
        job_failures_clear(&SUBJECT);
    } else {
        job_failures_set(&SUBJECT, init_retry_is_transient(e) ? RETRY_MS : JOB_FAILURES_NO_RETRY,
                         "the resources of the configuration file are not applied: %s", e->msg);
    }
    if (e == NULL)
        log_info("state", "the deferred resources of the configuration file are in effect");
    else if (init_retry_is_transient(e))
        timeout_set(&r->timer, RETRY_MS);
    else
        log_error("state", "%s was rejected: %s; fix it and reload",
                  init_resources_name(r->node.config), e->msg);
}

static void on_current(void *user, const struct engine_result *result)
{
    struct init_retry *r = user;
    if (*r->node.is_stopping)
        return;
    if (result->outcome == ENGINE_COMMITTED)
        init_node_apply(&r->node, on_applied, r);
    else
        timeout_set(&r->timer, POLL_MS);
}

static void on_timer(struct timeout *t)
{
    struct init_retry *r = container_of(t, struct init_retry, timer);
    struct engine_status status = {0};
    if (*r->node.is_stopping)
        return;
    engine_status_get(r->node.engine, &status);
    const uint64_t format = change_readable_format(r->node.sink);
    const bool can_write =
        status.writable && (format > r->rejected_format || format == STORE_FORMAT);
    if (can_write && r->node.node_id == NULL)
        init_node_apply(&r->node, on_applied, r);
    else if (!can_write || !engine_barrier(r->node.engine, on_current, r))
        timeout_set(t, POLL_MS);
}

struct init_retry *init_retry_start(struct loop *loop, const struct init_node *node,
                                    const struct err *cause)
{
    struct init_retry *r = mem_alloc(sizeof(*r));
    *r = (struct init_retry){.node = *node};
    timeout_init(&r->timer, loop, on_timer);
    if (cause != NULL && cause->reason == ERR_REASON_UPGRADE_REQUIRED) {
        wait_for_upgrade(r, cause);
        return r;
    }
    job_failures_set(
        &SUBJECT, POLL_MS,
        "the resources of the configuration file wait until the cluster accepts changes");
    timeout_set(&r->timer, POLL_MS);
    return r;
}

bool init_retry_is_pending(const struct init_retry *r)
{
    return r != NULL && !r->has_ended;
}

void init_retry_destroy(struct init_retry *r)
{
    if (r == NULL)
        return;
    timeout_finish(&r->timer);
    free(r);
}
