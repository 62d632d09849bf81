#include "programs/server/control/control_reload.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/reload/reloadable.h"
#include "control/admin/router/admin.h"
#include "control/file_sync/init_retry.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log_tap.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "core/io/cgroup.h"
#include "core/io/loop.h"
#include "core/io/poller.h"
#include "http/client/http_client.h"
#include "http/tls/tls_system_ca.h"
#include "process/port_channel.h"
#include "process/reload_channel.h"
#include "process/worker_links.h"
#include "programs/server/control/control_internal.h"
#include "programs/server/control/job_runner.h"
#include "programs/server/control/jobs.h"
#include "programs/server/jobs/file_watch.h"
#include "programs/server/jobs/listener_ports.h"
#include "proxy/setup/change_setup.h"
#include "script/jsc/jsc_library.h"
#include "state/etcd/etcd_binary.h"

enum { POLL_MS = 100, PATIENCE_MS = 5000 }; /* outlasts an election */

struct control_reload {
    struct control *control;
    void (*apply)(struct control *c);
    int channel;
    struct poller *poller; /* NULL: there is no channel */
    uint64_t files;        /* start_files() at the start */
    /* The rest is for the running reload. */
    int settings_fd;     /* -1: none runs */
    struct launch other; /* while the new sites are applied, it has the previous ones */
    struct timeout timer;
    uint64_t since_ms;
    bool are_workers_prepared;
};

/* Identifies the files that this process reads only once. */
static uint64_t start_files(const struct config *c)
{
    json_t *paths = json_pack("{s:o}", "ca", json_text_string(str_of(tls_system_ca_file())));
    if (c->cluster.enabled && c->cluster.endpoints[0] == '\0') {
        char *etcd = etcd_binary_locate(c->cluster.etcd);
        json_put_str(paths, "etcd", str_of(etcd));
        free(etcd);
    }
    const uint64_t status =
        file_watch_status(paths) ^ jsc_library_file_id() ^ (uint64_t)cgroup_usable_memory("");
    json_decref(paths);
    return status;
}

void control_reload_send_settings(const struct control_reload *r)
{
    const struct config *c = r->control->launch->config;
    worker_links_set_settings(r->control->links, &c->proxy.redirect_https,
                              change_setup_server(c).ambiguity_options, &c->proxy.unix_sockets);
}

/* Workers serve the routes of either file for a moment, so they get what both need. */
void control_reload_prepare_workers(struct control_reload *r)
{
    const struct config *const both[] = {r->other.config, r->control->launch->config};
    struct model_strings sockets = {0}; /* borrows the strings */
    unsigned options = 0;
    if (r->other.config == NULL || r->are_workers_prepared)
        return;
    r->are_workers_prepared = true;
    for (size_t i = 0; i < ARRAY_LEN(both); i++) {
        options |= change_setup_server(both[i]).ambiguity_options;
        for (size_t k = 0; k < both[i]->proxy.unix_sockets.n; k++)
            vec_push(&sockets, both[i]->proxy.unix_sockets.v[k]);
    }
    worker_links_set_settings(r->control->links, &r->other.config->proxy.redirect_https, options,
                              &sockets);
    vec_finish(&sockets);
}

/* Also updates each subsystem that has a copy of a swapped setting. */
static void swap_sites(const struct control_reload *r)
{
    struct control *c = r->control;
    struct config *config = c->launch->config;
    reloadable_swap_sites(config, r->other.config);
    const struct change_options options = change_setup_options(config);
    change_update_options(c->changes, &options);
    admin_set_server(c->admin, &options.server);
    http_client_set_unix_sockets(c->client, options.unix_sockets);
    init_sources_finish(&c->sources);
}

static void release(struct control_reload *r)
{
    if (r->settings_fd >= 0)
        (void)close(r->settings_fd);
    r->settings_fd = -1;
    r->are_workers_prepared = false;
    launch_finish(&r->other);
}

static void reply(struct control_reload *r, enum reload_channel_reply result)
{
    const uint8_t byte = (uint8_t)result;
    log_flush(); /* before the supervisor logs the end of the reload */
    (void)port_channel_send(r->channel, &byte, 1, &(struct port_channel_fds){0});
    release(r);
}

static void decline(struct control_reload *r, const char *why)
{
    log_info("server", "the reload needs a new control process: %s", why);
    reply(r, RELOAD_CHANNEL_DECLINED);
}

void control_reload_end(struct control_reload *r, bool is_applied)
{
    struct control *c = r->control;
    if (is_applied) {
        (void)dup2(r->settings_fd, LAUNCH_FD_SETTINGS); /* releases the previous ones */
        job_failures_clear_job(JOB_FAILURES_INIT_RESOURCES);
        job_runner_restart(c->jobs, &resource_certs_job, &c->job_env);
    } else {
        swap_sites(r);
    }
    /* Another node may have stored a listener whose port only this file allows. */
    listener_ports_job.applied(job_runner_find(c->jobs, &listener_ports_job),
                               &(struct engine_applied){.reset = true});
    if (is_applied)
        listener_ports_add_to_reload(job_runner_find(c->jobs, &listener_ports_job));
    control_reload_send_settings(r);
    reply(r, is_applied ? RELOAD_CHANNEL_APPLIED : RELOAD_CHANNEL_REJECTED);
}

static void begin(struct control_reload *r)
{
    struct err e = {0};
    if (launch_read(r->settings_fd, &r->other, &e) != ERR_OK) {
        decline(r, e.msg);
        return;
    }
    swap_sites(r);
    r->apply(r->control);
}

/* A new process can defer the file until the cluster is back, and has no quorum to lose. */
static void retry(struct control_reload *r, const char *why)
{
    if (loop_now_ms(r->control->loop) - r->since_ms < PATIENCE_MS)
        timeout_set(&r->timer, POLL_MS);
    else
        decline(r, why);
}

static void on_current(void *user, const struct err *e)
{
    struct control_reload *r = user;
    if (r->control->stopping)
        return;
    if (e != NULL)
        retry(r, e->msg);
    else
        begin(r);
}

static void on_timer(struct timeout *t)
{
    struct control_reload *r = container_of(t, struct control_reload, timer);
    const struct control *c = r->control;
    struct engine_status status = {0};
    if (c->stopping)
        return;
    if (c->ready)
        engine_status_get(c->engine, &status);
    if (start_files(c->launch->config) != r->files)
        decline(r, "the CA bundle, JavaScriptCore, etcd or the memory limit changed");
    else if (!c->ready || atomic_load(&c->scoreboard->control_ready) != SCOREBOARD_READY)
        decline(r, "this node is not ready");
    else if (init_retry_is_pending(c->init_retry))
        decline(r, "the previous file is still deferred");
    else if (!status.writable)
        retry(r, "this node accepts no changes");
    else if (!change_when_current(c->changes, on_current, r))
        begin(r);
}

static void on_request(void *user, int events)
{
    struct control_reload *r = user;
    struct port_channel_fds fds;
    char byte = 0;
    (void)events;
    const ssize_t n = port_channel_receive(r->channel, &byte, 1, &fds);
    if (n == 0) /* an upgrade has replaced the supervisor */
        poller_watch(r->poller, 0);
    if (n < 0 && errno == EMSGSIZE)
        decline(r, "this one has no free descriptors");
    if (fds.n == 0)
        return;
    if (fds.n > 1)
        log_tap_join(fds.v[1]);
    r->settings_fd = fds.v[0];
    r->since_ms = loop_now_ms(r->control->loop);
    timeout_set(&r->timer, 0);
}

struct control_reload *control_reload_create(struct control *c, void (*apply)(struct control *c))
{
    struct control_reload *r = mem_alloc(sizeof(*r));
    uint64_t fd = 0;
    *r = (struct control_reload){
        .control = c, .apply = apply, .files = start_files(c->launch->config), .settings_fd = -1};
    timeout_init(&r->timer, c->loop, on_timer);
    if (str_to_u64(str_of(getenv(RELOAD_CHANNEL_VARIABLE)), INT_MAX, &fd) &&
        fcntl((int)fd, F_SETFD, FD_CLOEXEC) == 0) {
        r->channel = (int)fd;
        r->poller = poller_create(c->loop, r->channel, on_request, r);
        poller_watch(r->poller, POLLER_READ);
    }
    (void)unsetenv(RELOAD_CHANNEL_VARIABLE);
    return r;
}

void control_reload_destroy(struct control_reload *r)
{
    release(r);
    timeout_finish(&r->timer);
    poller_destroy(r->poller);
    free(r);
}
