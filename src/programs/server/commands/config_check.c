/* Copies the store to a temporary directory and applies the resources there, with a local commit
 * engine, a change pipeline and compilers. Then removes everything. */
#include "programs/server/commands/config_check.h"

#include <stdlib.h>
#include <unistd.h>

#include "control/cluster/join/node_identity.h"
#include "control/file_sync/init_gaps.h"
#include "control/file_sync/init_resources.h"
#include "core/base/container.h"
#include "core/io/loop.h"
#include "process/launch.h"
#include "process/server_keys.h"
#include "process/storage_dir.h"
#include "programs/server/commands/silent_guards.h"
#include "programs/server/commands/undefined_handlers.h"
#include "programs/server/control/compile_pool.h"
#include "programs/server/control/compile_setup.h"
#include "programs/server/start_check.h"
#include "proxy/setup/change_setup.h"
#include "state/change/gaps/closed_listeners.h"
#include "state/change/gaps/closed_routes.h"
#include "state/change/gaps/removed_guards.h"
#include "state/change/validate/modules/gained_modules.h"
#include "state/commit/local_engine.h"
#include "state/commit/store_damage.h"
#include "state/store/store_check.h"
#include "state/store/store_marker.h"

struct dry_run {
    struct loop *loop;
    struct config *config;
    struct storage_dir dir;
    int launch_fd;
    struct store *store;
    struct engine *engine;
    struct change_sink *changes;
    struct compile_setup pools;
    struct loop_task served;
    void (*on_served)(void *user);
    void *on_served_user;
    struct init_resources_check found;
    json_t *before; /* removed_guards_snapshot() */
    bool ok;
};

static void publish(void *user, const struct engine_applied *applied)
{
    (void)user;
    (void)applied;
}

static void on_served(struct loop_task *t)
{
    struct dry_run *r = container_of(t, struct dry_run, served);
    r->on_served(r->on_served_user);
}

/* There are no workers to wait for, and only one request is pending. */
static void when_served(void *user, uint64_t revision, void (*done)(void *done_user),
                        void *done_user)
{
    struct dry_run *r = container_of(user, struct dry_run, pools);
    (void)revision;
    r->on_served = done;
    r->on_served_user = done_user;
    loop_schedule(r->loop, &r->served);
}

static void on_applied(void *user, const struct engine_applied *applied)
{
    struct dry_run *r = user;
    change_on_applied(r->changes, applied);
}

static void on_engine_closed(void *user)
{
    struct dry_run *r = user;
    r->engine = NULL;
    loop_stop(r->loop);
}

static void on_initialized(void *user, const struct err *e)
{
    struct dry_run *r = user;
    r->ok = e == NULL;
    if (r->ok) {
        removed_guards_log(r->store, r->before, r->found.removed);
        init_gaps_log(r->store, r->config);
    }
    engine_close(r->engine, on_engine_closed, r);
}

static size_t map_bytes(const struct config *c)
{
    return (size_t)c->limits.store_map_mb * 1024 * 1024;
}

/* Fails only on errors that would stop the server too. A state that only this process cannot read
 * is not an error. */
static enum err_code copy_state(struct dry_run *r, struct err *e)
{
    if (r->config->storage == CONFIG_STORAGE_MEMORY)
        return ERR_OK;
    struct store *s = NULL;
    enum err_code rc = storage_dir_open_store(r->config, &s, e);
    if (rc == ERR_OK)
        rc = store_copy(s, r->dir.path, e);
    store_close(s);
    if (rc == ERR_OK)
        rc = store_check(r->dir.path, e);
    if (rc == ERR_INVALID)
        return rc;
    if (rc != ERR_OK && rc != ERR_NOT_FOUND && json_is_object(r->config->init_resources))
        log_warn("state", "%s: checking the resources against an empty state", e->msg);
    return ERR_OK;
}

static enum err_code create_temp_dir(struct dry_run *r, struct err *e)
{
    struct config temporary = *r->config;
    temporary.storage = CONFIG_STORAGE_MEMORY;
    return storage_dir_acquire(&temporary, &r->dir, e);
}

static enum err_code open_all(struct dry_run *r, struct err *e)
{
    struct launch l = {.config = r->config, .workers = 1, .store_dir = r->dir.path};
    enum err_code rc = launch_write(&l, &r->launch_fd, e);
    if (rc != ERR_OK)
        return rc;
    rc = copy_state(r, e);
    if (rc != ERR_OK)
        return rc;
    rc = store_open(r->dir.path, STORE_READ_WRITE, map_bytes(r->config), &r->store, e);
    if (rc == ERR_OK)
        rc = store_damage_check_store(r->store, e);
    if (rc == ERR_OK)
        rc = server_keys_attach(r->config, r->store, e);
    if (rc != ERR_OK)
        return rc;
    const struct config_limits *limits = &r->config->limits;
    struct local_engine_options options = {.log_keep = (uint64_t)limits->change_log_keep,
                                           .history_bytes = (uint64_t)limits->history_bytes,
                                           .on_applied = on_applied,
                                           .user = r};
    return local_engine_create(r->loop, r->store, &options, &r->engine, e);
}

/* UNTIL 0.4: a failed check also makes 0.3.0 reject a live upgrade. */
static bool check_upgrade(struct dry_run *r)
{
    if (r->config->storage != CONFIG_STORAGE_FILE ||
        !store_marker_is_of_last_release(r->config->storage_dir))
        return true;
    const bool has_none_closed = closed_routes_check_upgrade(r->store);
    const bool gains_no_modules = gained_modules_check_upgrade(r->store);
    const bool modules_load = undefined_handlers_check(r->loop, r->store, r->pools.trials);
    const bool has_open_listeners =
        r->config->proxy.trusted_proxies.n > 0 || closed_listeners_check_upgrade(r->store);
    return silent_guards_check(r->loop, r->store, r->pools.compilers) && has_none_closed &&
           gains_no_modules && modules_load && has_open_listeners;
}

static void apply_resources(struct dry_run *r)
{
    const struct config *c = r->config;
    compile_setup_init(&r->pools, r->loop, c, r->launch_fd);
    struct change_host host = {.publish = publish, .when_served = when_served};
    compile_setup_attach(&r->pools, &host);
    struct change_options options = change_setup_options(c);
    r->changes = change_create(r->loop, r->store, r->engine, &host, &options);
    struct init_resources_request request = {
        .sink = r->changes, .store = r->store, .config = c, .check = &r->found};
    struct node_identity node;
    if (c->cluster.enabled && !c->kubernetes.enabled) {
        node = node_identity_of_config(c);
        request.node = node.name;
    }
    r->before = removed_guards_snapshot(r->store);
    r->found.removed = json_object();
    init_resources_run(&request, on_initialized, r);
    loop_run(r->loop);
    r->ok = r->ok && check_upgrade(r);
    json_decref(r->before);
    json_decref(r->found.removed);
    compile_setup_finish(&r->pools);
    change_destroy(r->changes);
}

bool config_check_run(struct config *c, bool *has_broken_module)
{
    if (c->storage == CONFIG_STORAGE_FILE)
        storage_dir_log_dgate1(c->storage_dir);
    struct err problem = {0};
    if (start_check_run(c, &problem) != ERR_OK) {
        log_error("config", "%s", problem.msg);
        return false;
    }
    if (!json_is_object(c->init_resources) && !storage_dir_has_store(c))
        return true;
    struct dry_run r = {.config = c, .launch_fd = -1, .served.run = on_served};
    struct err e = {0};
    if (create_temp_dir(&r, &e) != ERR_OK) {
        log_error("state", "%s", e.msg);
        return false;
    }
    r.loop = loop_create();
    if (open_all(&r, &e) == ERR_OK)
        apply_resources(&r);
    else
        log_error("state", "%s", e.msg);
    store_close(r.store);
    loop_destroy(r.loop);
    if (r.launch_fd >= 0)
        (void)close(r.launch_fd);
    storage_dir_release(&r.dir);
    *has_broken_module = r.found.has_broken_module;
    return r.ok;
}
