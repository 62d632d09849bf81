#include "programs/server/supervisor/reconfigure.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <malloc.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "config/file/keys/static_dirs.h"
#include "config/file/reload/reloadable.h"
#include "core/base/container.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/version.h"
#include "core/io/child.h"
#include "core/io/loop.h"
#include "process/sandbox/sandbox.h"
#include "process/server_keys.h"
#include "programs/server/library_check.h"
#include "programs/server/start_check.h"
#include "programs/server/supervisor/config_reload.h"
#include "programs/server/supervisor/dev_mode.h"
#include "programs/server/supervisor/handover.h"
#include "programs/server/supervisor/systemd_notify.h"
#include "programs/server/supervisor/upgrade_check.h"
#include "state/store/store.h"

enum { DIRS_CHECK_MS = 1000 };

#define NOTHING_TO_RELOAD "nothing to reload: the configuration has not changed"

static const struct job_failures_subject UPGRADE = {.job = JOB_FAILURES_UPGRADE};

static const char *signal_of(enum reconfigure_kind kind)
{
    return kind == RECONFIGURE_UPGRADE ? "SIGUSR2" : "SIGHUP";
}

static void fail_upgrade(const char *why)
{
    log_error("server", "upgrade failed, version %s keeps running: %s", version_text(), why);
    job_failures_set(&UPGRADE, JOB_FAILURES_NO_RETRY, "version %s keeps running: %s",
                     version_text(), why);
}

void reconfigure_apply(struct process_slot_shared *shared, const struct config *c)
{
    shared->hang_cpu_ms = (uint64_t)c->limits.hang_cpu_ms;
    shared->kills_max = (uint32_t)c->limits.module_kills_max;
    shared->backoff_ms = (uint64_t)c->limits.module_backoff_ms;
    shared->kills_window_ms = (uint64_t)c->limits.module_kills_window_ms;
    shared->drain_ms = (uint64_t)c->limits.replace_grace_ms;
    shared->ends_streams = !reloadable_is_given(c, "limits.replace_grace_ms");
    shared->keeps_streams = false;
    shared->keys = server_keys_fingerprint(c);
    log_configure(
        &(struct log_setup){.level = c->log_level, .json = c->log_json, .process = "supervisor"});
}

static void set_running(struct reconfigure *r, enum reconfigure_kind kind)
{
    r->running = kind;
    atomic_store(&r->shared->scoreboard->is_reloading, kind == RECONFIGURE_RELOAD);
}

static void discard_previous(struct reconfigure *r)
{
    if (r->previous.config == NULL)
        return;
    config_destroy(r->previous.config);
    (void)close(r->previous.settings_fd);
    r->previous = (struct reconfigure_previous){0};
}

/* The launch settings keep the resources as text, in a fraction of the memory. */
static void drop_resources(struct config *c)
{
    reloadable_drop_resources(c);
    (void)malloc_trim(0);
}

/* A new key becomes active only after the workers without it have exited. */
static void end_streams_for_keys(const struct reconfigure *r)
{
    if (server_keys_fingerprint(r->previous.config) == server_keys_fingerprint(r->launch->config))
        return;
    for (size_t i = 0; i < r->rolling.count; i++)
        process_slot_end_kept_streams(&r->rolling.process_slots[i]);
}

/* Call it before workers are replaced only for their folders. After a rolling restart that is stuck,
 * they may differ in more. */
static void keep_streams(const struct reconfigure *r)
{
    r->shared->keeps_streams =
        !r->rolling.active && dev_mode_owner() == 0 && r->shared->ends_streams;
}

/* Makes c the current launch configuration and saves the previous one. Takes ownership of c on
 * success. */
static bool set_launch_config(struct reconfigure *r, struct config *c, struct err *e)
{
    struct launch changed = *r->launch;
    int fd = -1;
    changed.config = c;
    if (launch_write(&changed, &fd, e) != ERR_OK)
        return false;
    int *text = &r->shared->sockets->fds[LAUNCH_FD_SETTINGS];
    r->previous = (struct reconfigure_previous){r->launch->config, *text, r->shared->generation};
    r->launch->config = c;
    *text = fd;
    r->shared->generation = ++r->last_generation;
    reconfigure_apply(r->shared, c);
    end_streams_for_keys(r);
    drop_resources(c);
    return true;
}

static void roll_back(struct reconfigure *r)
{
    int *text = &r->shared->sockets->fds[LAUNCH_FD_SETTINGS];
    (void)close(*text);
    config_destroy(r->launch->config);
    r->launch->config = r->previous.config;
    *text = r->previous.settings_fd;
    r->shared->generation = r->previous.generation;
    r->previous = (struct reconfigure_previous){0};
    if (r->upgraded_from != NULL)
        r->shared->generation = ++r->last_generation;
    reconfigure_apply(r->shared, r->launch->config);
    rolling_restart_begin(&r->rolling);
}

static void on_failed(void *user, const struct process_slot *k)
{
    struct reconfigure *r = user;
    if (r->previous.config != NULL) {
        log_error("server",
                  "reload failed: %s does not start with the new configuration; rolling back",
                  k->name);
        config_reload_report(k->name, "it does not start with the new configuration; see the log");
        roll_back(r);
        set_running(r, RECONFIGURE_NONE);
        return;
    }
    r->stuck = true;
    log_error("server", "cannot replace %s: retrying", k->name);
}

static void on_rejected(void *user)
{
    (void)reconfigure_control_failed(user);
}

static void on_done(void *user)
{
    struct reconfigure *r = user;
    const uint32_t workers = r->shared->workers;
    const bool is_rollback = r->previous.config == NULL;
    discard_previous(r);
    r->stuck = false;
    for (size_t i = 0; i < r->rolling.count; i++)
        process_slot_update_drains(&r->rolling.process_slots[i]);
    if (r->upgraded_from != NULL) {
        log_info("server", "upgraded from %s to %s: control and %u worker%s replaced",
                 r->upgraded_from, version_text(), workers, workers == 1 ? "" : "s");
    } else if (r->running == RECONFIGURE_RELOAD && r->is_unchanged) {
        r->outcome = RELOAD_RESULT_UNCHANGED;
        log_info("server", NOTHING_TO_RELOAD);
    } else if (r->running == RECONFIGURE_RELOAD && r->rolling.keeps_control) {
        const uint32_t n = r->rolling.replaced;
        r->outcome = RELOAD_RESULT_RELOADED;
        if (n == 0)
            log_info("server", "reloaded: control and the workers stay");
        else
            log_info("server", "reloaded: control stays; %u worker%s replaced", n,
                     n == 1 ? "" : "s");
    } else if (r->running == RECONFIGURE_RELOAD && r->rolling.kept_generation != 0 &&
               r->rolling.replaced == 0) {
        r->outcome = RELOAD_RESULT_RELOADED;
        log_info("server",
                 "reloaded: control replaced; only resources changed, so the workers stay");
    } else if (r->running == RECONFIGURE_RELOAD) {
        r->outcome = RELOAD_RESULT_RELOADED;
        log_info("server", "reloaded: control and %u worker%s replaced", workers,
                 workers == 1 ? "" : "s");
    } else if (is_rollback) {
        log_info("server", "the previous configuration is in effect again");
    } else {
        log_info("server", "the workers serve the new static directories");
    }
    free(r->upgraded_from);
    r->upgraded_from = NULL;
    set_running(r, RECONFIGURE_NONE);
}

void reconfigure_init(struct reconfigure *r, struct process_slot *process_slots, size_t count)
{
    library_check_accept_installed();
    (void)mallopt(M_MXFAST, 0); /* a file leaves many small chunks, which are slow to merge later */
    drop_resources(r->launch->config);
    r->last_generation = r->shared->generation;
    r->rolling = (struct rolling_restart){.process_slots = process_slots,
                                          .count = count,
                                          .shared = r->shared,
                                          .on_done = on_done,
                                          .on_failed = on_failed,
                                          .on_rejected = on_rejected,
                                          .user = r};
}

/* Returns the control process if it has the settings that set_launch_config() has just replaced. */
static struct process_slot_process *previous_control(const struct reconfigure *r)
{
    struct process_slot_process *p = r->rolling.process_slots[0].now;
    return p != NULL && p->generation == r->previous.generation ? p : NULL;
}

/* Takes ownership of c, which may be NULL. */
static bool replace_workers(struct reconfigure *r, struct config *c, struct err *e)
{
    if (c == NULL || start_check_processes(c, e) != ERR_OK || !set_launch_config(r, c, e)) {
        config_destroy(c);
        return false;
    }
    struct process_slot_process *control = previous_control(r);
    if (control != NULL)
        control->generation = r->shared->generation;
    keep_streams(r);
    rolling_restart_begin(&r->rolling);
    return true;
}

/* The sandbox of a worker allows a directory, not its path. The file is not read for this. */
static void follow_static_dirs(struct reconfigure *r)
{
    struct err e = {0};
    const uint64_t now = loop_now_ms(r->shared->loop);
    if (now < r->dirs_check_ms || !reconfigure_can_begin(r) || r->rolling.active)
        return;
    r->dirs_check_ms = now + DIRS_CHECK_MS;
    json_t *scopes = static_dirs_refresh(r->launch->config);
    if (scopes == NULL)
        return;
    struct config *c = config_reload_running(r->shared->sockets->fds[LAUNCH_FD_SETTINGS], &e);
    if (c != NULL) {
        json_decref(c->static_scopes);
        c->static_scopes = json_incref(scopes);
    }
    /* Even a rollback has the new scopes, so that a failure does not repeat every second. */
    json_decref(r->launch->config->static_scopes);
    r->launch->config->static_scopes = scopes;
    log_info("server", "a static directory is new or was replaced: replacing the workers");
    if (!replace_workers(r, c, &e))
        log_error("server", "cannot serve the new static directory: %s", e.msg);
}

void reconfigure_reload(struct reconfigure *r, const char *cause)
{
    log_info("server", "reloading the configuration (%s)", cause);
    r->outcome = RELOAD_RESULT_REJECTED;
    r->is_unchanged = false;
    struct config *c = NULL;
    struct err e = {0};
    switch (config_reload_load(r->flag, r->launch, &c)) {
    case CONFIG_RELOAD_INVALID:
        reload_result_log_summary("server",
                                  "the configuration is not reloaded: keeping the current one");
        (void)malloc_trim(0);
        return;
    case CONFIG_RELOAD_UNCHANGED:
        r->is_unchanged = true;
        if (c->top_level.first != NULL)
            break; /* control compares the top-level entries with the store */
        config_destroy(c);
        r->outcome = RELOAD_RESULT_UNCHANGED;
        log_info("server", NOTHING_TO_RELOAD);
        return;
    case CONFIG_RELOAD_CHANGED:
    default:
        break;
    }
    if (!set_launch_config(r, c, &e)) {
        log_error("server", "the configuration is not reloaded: %s", e.msg);
        config_reload_report("", e.msg);
        config_destroy(c);
        return;
    }
    set_running(r, RECONFIGURE_RELOAD);
    const bool keeps_workers = reloadable_equal_for_workers(r->previous.config, c);
    const bool only_sites = keeps_workers || reloadable_equal_for_control(r->previous.config, c);
    if (only_sites && !keeps_workers)
        keep_streams(r);
    rolling_restart_begin_keeping(&r->rolling, keeps_workers ? r->previous.generation : 0);
    r->rolling.keeps_control = only_sites && previous_control(r) != NULL;
}

/* Adds the processes from the oldest to the current one, which is the order to adopt them in. */
static void add_processes(struct handover *h, const struct process_slot *k)
{
    for (size_t left = process_slot_running(k); left > 0; left--) {
        const struct process_slot_process *p = NULL;
        for (size_t i = 0; i < left; i++)
            p = process_slot_each(k, p);
        struct handover_process process = {.identity = {k->role, k->index, p->slot},
                                           .pid = child_pid(p->child),
                                           .drains = p != k->now};
        if (p != k->next)
            vec_push(h, process);
    }
}

static void build_handover(const struct reconfigure *r, struct handover *h)
{
    *h = (struct handover){
        .from = mem_strdup(version_text()), .sockets = *r->shared->sockets, .storage = *r->storage};
    h->storage.path = mem_strdup(r->storage->path);
    const uint32_t older = atomic_load(&r->shared->scoreboard->worker_format);
    h->store_format = older != 0 ? older : STORE_FORMAT;
    for (size_t i = 0; i < r->rolling.count; i++)
        add_processes(h, &r->rolling.process_slots[i]);
}

/* Executes the new program with signals blocked until it has its handlers. Returns only on
 * failure. */
static void execute(const struct reconfigure *r, int fd)
{
    char number[16];
    (void)snprintf(number, sizeof(number), "%d", fd);
    const char *args[6] = {r->program};
    size_t n = 1;
    if (r->flag != NULL) {
        args[n++] = "-c";
        args[n++] = r->flag;
    }
    args[n++] = "--takeover";
    args[n] = number;
    char **writable = NULL;
    const char **list = args;
    memcpy(&writable, &list, sizeof(list)); /* execv() does not modify the arguments */
    sigset_t blocked;
    sigset_t saved;
    log_flush();
    systemd_notify_hand_over();
    (void)sigfillset(&blocked);
    (void)sigprocmask(SIG_BLOCK, &blocked, &saved);
    (void)execv(r->program, writable);
    int error = errno;
    systemd_notify_begin();
    (void)sigprocmask(SIG_SETMASK, &saved, NULL);
    errno = error;
}

static void replace_program(struct reconfigure *r)
{
    struct handover *h = mem_alloc(sizeof(*h));
    struct err e = {0};
    int fd = -1;
    build_handover(r, h);
    if (handover_write(h, &fd, &e) == ERR_OK) {
        handover_keep_open(h, true);
        (void)fcntl(fd, F_SETFD, 0);
        execute(r, fd);
        (void)err_set(&e, ERR_INTERNAL, "%s: %s", r->program, strerror(errno));
        handover_keep_open(h, false);
        (void)close(fd);
    }
    handover_finish(h);
    free(h);
    fail_upgrade(e.msg);
}

static void on_checked(void *user, const char *version, const struct err *e)
{
    struct reconfigure *r = user;
    r->check = NULL;
    if (e != NULL) {
        fail_upgrade(e->msg);
        return;
    }
    log_info("server", "upgrading from %s to %s", version_text(), version);
    replace_program(r);
}

static void begin_upgrade(struct reconfigure *r)
{
    if (dev_mode_owner() != 0) {
        log_warn("server", "SIGUSR2 is ignored: start dgate dev again to use a new version");
        return;
    }
    if (r->program == NULL) {
        fail_upgrade("the server binary was not found at startup");
        return;
    }
    log_info("server", "checking %s (SIGUSR2)", r->program);
    r->check = upgrade_check_start(r->shared->loop, r->program, r->flag, on_checked, r);
    upgrade_check_store(r->check, r->launch);
}

static void begin(struct reconfigure *r, enum reconfigure_kind kind)
{
    if (kind == RECONFIGURE_UPGRADE)
        begin_upgrade(r);
    else
        reconfigure_reload(r, "SIGHUP");
}

static bool is_busy(const struct reconfigure *r)
{
    return r->check != NULL || (r->rolling.active && !r->stuck);
}

bool reconfigure_is_idle(const struct reconfigure *r)
{
    return r->check == NULL && r->waiting == RECONFIGURE_NONE && (!r->rolling.active || r->stuck);
}

bool reconfigure_can_begin(const struct reconfigure *r)
{
    return !is_busy(r) && r->waiting == RECONFIGURE_NONE;
}

void reconfigure_request(struct reconfigure *r, enum reconfigure_kind kind)
{
    if (reconfigure_can_begin(r)) {
        begin(r, kind);
    } else if (r->waiting >= kind || (r->check != NULL && kind == RECONFIGURE_UPGRADE)) {
        log_info("server", "%s: ignored, one is already running or queued", signal_of(kind));
    } else {
        r->waiting = kind;
        log_info("server", "%s: queued until the running reload or upgrade ends", signal_of(kind));
    }
}

void reconfigure_step(struct reconfigure *r)
{
    if (r->waiting != RECONFIGURE_NONE && !is_busy(r)) {
        enum reconfigure_kind kind = r->waiting;
        r->waiting = RECONFIGURE_NONE;
        begin(r, kind);
    }
    if (atomic_load(&r->shared->scoreboard->control_ready) != 0)
        follow_static_dirs(r);
    if (r->rolling.active)
        rolling_restart_step(&r->rolling);
}

bool reconfigure_control_failed(struct reconfigure *r)
{
    if (r->previous.config == NULL)
        return false;
    reload_result_log_summary(
        "server", "reload failed: control rejected the new configuration; rolling back");
    config_reload_report("", "the control process rejected it; see the log");
    roll_back(r);
    set_running(r, RECONFIGURE_NONE);
    return true;
}

void reconfigure_continue_upgrade(struct reconfigure *r, const struct handover *h)
{
    struct config *c = NULL;
    struct err e = {0};
    const uint64_t format = h->store_format;
    const bool has_older = r->shared->adopted_workers > 0 && format < STORE_FORMAT;
    atomic_store(&r->shared->scoreboard->worker_format, has_older ? (uint32_t)format : 0);
    r->upgraded_from = mem_strdup(h->from);
    job_failures_clear(&UPGRADE);
    set_running(r, RECONFIGURE_UPGRADE);
    if (config_reload_load(r->flag, r->launch, &c) != CONFIG_RELOAD_CHANGED ||
        !set_launch_config(r, c, &e)) {
        config_destroy(c);
        r->shared->generation = ++r->last_generation;
    }
    if (e.code != ERR_OK || sandbox_check(r->launch->config, &e) != ERR_OK)
        log_error("server", "%s: the configuration stays", e.msg);
    rolling_restart_begin(&r->rolling);
}

void reconfigure_stop(struct reconfigure *r)
{
    upgrade_check_cancel(r->check);
    r->check = NULL;
    r->rolling.active = false;
    r->waiting = RECONFIGURE_NONE;
}

void reconfigure_finish(struct reconfigure *r)
{
    discard_previous(r);
    free(r->upgraded_from);
    free(r->program);
}
