#include "programs/server/control/control_offline.h"

#include "control/admin/router/admin.h"
#include "core/base/container.h"
#include "process/launch.h"
#include "programs/server/control/control_internal.h"
#include "programs/server/control/job_runner.h"
#include "programs/server/control/jobs.h"
#include "programs/server/offline/offline_link.h"
#include "programs/server/offline/offline_mode.h"

/* Without the quota job, counts stay in memory, where a probe can reset them. */
static const struct job_type *const JOBS[] = {
    &listener_ports_job,     &recompile_job,    &cert_expiry_job,  &oidc_session_quota_job,
    &oidc_session_store_job, &oidc_refresh_job, &jwks_fetcher_job,
};

static const char *on_request(void *user, struct exchange *x, const json_t *request)
{
    const struct control *c = user;
    (void)request;
    admin_handle(c->admin, x);
    return NULL;
}

struct job_runner *control_offline_open(struct control *c)
{
    offline_link_open(c->loop, on_request, c);
    return job_runner_create(JOBS, ARRAY_LEN(JOBS));
}

void control_offline_apply_file(struct control *c, init_resources_done done)
{
    const struct init_resources_request request = {
        .sink = c->changes,
        .store = c->store,
        .config = c->launch->config,
        .is_pristine = json_is_true(offline_mode_setting("pristine")),
        /* Only the preview of a reload has the store of a server. */
        .lack = json_is_false(offline_mode_setting("pristine")) ? INIT_RESOURCES_REJECT
                                                                : INIT_RESOURCES_INVENT,
        .node = json_string_value(offline_mode_setting("node"))};
    if (json_is_false(offline_mode_setting("applies")))
        done(c, NULL);
    else
        init_resources_run(&request, done, c);
}
