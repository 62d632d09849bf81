#include "server/child_sandbox.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "base/log.h"
#include "io/send_batch.h"
#include "sandbox/sandbox.h"

enum { STORE_POLL_MS = 5, STORE_WAIT_MS = 30 * 1000 };

static bool is_missing(const char *dir, const char *name)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof(path), "%s/%s", dir, name);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

/* A rule needs its file, and the control process creates those of a new store. */
static bool await_store(const char *dir)
{
    for (int waited = 0; waited < STORE_WAIT_MS; waited += STORE_POLL_MS) {
        if (!is_missing(dir, "data.mdb") && !is_missing(dir, "lock.mdb"))
            return true;
        (void)poll(NULL, 0, STORE_POLL_MS);
    }
    log_error("state", "there is no store in %s", dir);
    return false;
}

bool child_sandbox_enter(const struct launch *l, enum launch_role role)
{
    const struct config *c = l->config;
    struct sandbox_profile profile = {0};
    struct err e = {0};
    if ((role != LAUNCH_WORKER && role != LAUNCH_COMPILER) || !sandbox_is_enabled(c))
        return true;
    if (role == LAUNCH_WORKER) {
        if (!await_store(l->store_dir))
            return false;
        profile.network = true;
        profile.static_dirs = true;
        profile.store_dir = l->store_dir;
        if (c->proxy.access_log != CONFIG_ACCESS_LOG_OFF)
            profile.log_file = c->proxy.access_log_file;
        if (c->proxy.io_uring)
            send_batch_reserve();
    }
    if (sandbox_enter(c, &profile, &e) == ERR_OK)
        return true;
    log_error("sandbox", "%s", e.msg);
    return false;
}
