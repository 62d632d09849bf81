#include "programs/server/supervisor/config_reload.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "config/file/load/module_bundles.h"
#include "config/file/load/used_variables.h"
#include "config/file/reload/reload_socket.h"
#include "config/file/reload/reloadable.h"
#include "control/cluster/join/node_identity.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "process/launch_store.h"
#include "process/server_keys.h"
#include "programs/server/supervisor/config_file.h"
#include "programs/server/supervisor/dev_mode.h"
#include "programs/server/supervisor/memory_plan.h"
#include "programs/server/supervisor/self_signed.h"

static const struct job_failures_subject SUBJECT = {.job = JOB_FAILURES_RELOAD};

/* previous is the running value; 0: none. */
static void lower(const char *key, int64_t *wanted, int64_t allowed, int64_t previous,
                  uint64_t descriptors)
{
    enum { LOWEST = 16 };
    allowed = allowed > LOWEST ? allowed : LOWEST;
    if (*wanted <= allowed)
        return;
    if (previous != allowed) {
        log_warn("server",
                 "limits.%s lowered from %" PRId64 " to %" PRId64 ": the system allows %" PRIu64
                 " descriptors",
                 key, *wanted, allowed, descriptors);
    }
    *wanted = allowed;
}

/* Health checks share the control process's descriptors with the clients of the admin API. */
void config_reload_fit_fd_limit(struct config *c, uint32_t workers, const struct config *running)
{
    enum { RESERVED_DESCRIPTORS = 64 };
    struct rlimit limit = {0};
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0)
        return;
    limit.rlim_cur = limit.rlim_max;
    (void)setrlimit(RLIMIT_NOFILE, &limit);
    int64_t spare = limit.rlim_cur > INT32_MAX ? INT32_MAX : (int64_t)limit.rlim_cur;
    spare -= RESERVED_DESCRIPTORS + workers;
    lower("client_connections", &c->limits.client_connections, spare / 2,
          running != NULL ? running->limits.client_connections : 0, limit.rlim_cur);
    lower("health_checks", &c->limits.health_checks, spare / 4,
          running != NULL ? running->limits.health_checks : 0, limit.rlim_cur);
}

void config_reload_report(const char *path, const char *why)
{
    job_failures_set(&SUBJECT, JOB_FAILURES_NO_RETRY, "the configuration is not reloaded: %s%s%s",
                     path, path[0] != '\0' ? ": " : "", why);
}

/* Logs the problems; each one starts with file:line. */
static struct config *load(const char *flag)
{
    struct config *c = NULL;
    struct config_warnings warnings = {0};
    struct model_problems problems = {0};
    struct err e = {0};
    bool ok = config_file_load(flag, &c, &warnings, &problems, &e) == ERR_OK;
    for (size_t i = 0; i < warnings.n; i++)
        log_warn("config", "%s", warnings.v[i].text);
    for (size_t i = 0; !ok && i < problems.n; i++)
        log_error("config", "%s%s%s", problems.v[i].path, problems.v[i].path[0] != '\0' ? ": " : "",
                  problems.v[i].text);
    if (!ok && problems.n == 0)
        log_error("config", "%s", e.msg);
    if (ok)
        job_failures_clear(&SUBJECT);
    else if (problems.n > 0)
        config_reload_report(problems.v[0].path, problems.v[0].text);
    else
        config_reload_report("", e.msg);
    config_warnings_finish(&warnings);
    model_problems_finish(&problems);
    return c;
}

static void log_restart_required(const struct reloadable_deferred_list *deferred)
{
    for (size_t i = 0; i < deferred->n; i++)
        log_warn("config", "%s" RELOAD_SOCKET_NEEDS_RESTART "keeping %s, the file has %s",
                 deferred->v[i].path, deferred->v[i].running, deferred->v[i].wanted);
    if (deferred->n > 0) {
        job_failures_set(&SUBJECT, JOB_FAILURES_NO_RETRY,
                         RELOAD_SOCKET_NOT_IN_EFFECT "%s needs a restart", deferred->v[0].path);
    }
}

/* A new redirect would lead to a port that opens only with a restart. Without it, the new site
 * would be served in plain text. "dgate dev" restarts its server itself. */
static enum err_code check_redirects(const struct config *running, const struct config *wanted,
                                     struct err *e)
{
    const struct model_strings *before = &running->proxy.redirect_https;
    const struct model_strings *hosts = &wanted->proxy.redirect_https;
    if (running->proxy.tls.enabled || !wanted->proxy.tls.enabled || dev_mode_owner() != 0)
        return ERR_OK;
    for (size_t i = 0; i < hosts->n; i++) {
        size_t at = 0;
        while (at < before->n && strcmp(before->v[at], hosts->v[i]) != 0)
            at++;
        if (at == before->n) {
            return err_set(e, ERR_INVALID,
                           "%s is redirected to HTTPS, but the TLS port is not open; restart the "
                           "server to apply this file",
                           hosts->v[i]);
        }
    }
    return ERR_OK;
}

/* The number of workers changes only with a restart. Returns the one that "auto" would give. */
static uint32_t fit_memory(struct config *wanted, const struct launch *l)
{
    memory_plan_fit(wanted, l->workers);
    if (!wanted->automatic.workers)
        return l->workers;
    const uint32_t workers = memory_plan_workers(wanted);
    wanted->workers = l->config->workers;
    return workers;
}

enum config_reload_result config_reload_load(const char *flag, const struct launch *l,
                                             struct config **ret)
{
    struct config *wanted = load(flag);
    if (wanted == NULL)
        return CONFIG_RELOAD_INVALID;
    const uint32_t workers = fit_memory(wanted, l);
    if (workers != l->workers)
        log_warn("config", "workers" RELOAD_SOCKET_NEEDS_RESTART "keeping %u, auto gives %u",
                 l->workers, workers);
    struct reloadable_deferred_list deferred = {0};
    struct config *merged = NULL;
    struct err e = {0};
    enum err_code rc = check_redirects(l->config, wanted, &e);
    if (rc == ERR_OK)
        rc = reloadable_merge(l->config, wanted, &merged, &deferred, &e);
    config_destroy(wanted);
    log_restart_required(&deferred);
    reloadable_deferred_finish(&deferred);
    if (rc != ERR_OK) {
        log_error("config", "%s", e.msg);
        config_reload_report("", e.msg);
        return CONFIG_RELOAD_INVALID;
    }
    const bool lost_dir = merged->storage == CONFIG_STORAGE_MEMORY && !launch_store_is_named(l);
    if (lost_dir)
        self_signed_keep(merged, l->config);
    if (server_keys_check(merged, l, &e) != ERR_OK ||
        self_signed_fill(merged, lost_dir ? NULL : l->store_dir, &e) != ERR_OK) {
        log_error("config", "%s", e.msg);
        config_reload_report("", e.msg);
        config_destroy(merged);
        return CONFIG_RELOAD_INVALID;
    }
    config_reload_fit_fd_limit(merged, l->workers, l->config);
    *ret = merged;
    if (reloadable_equal(l->config, merged))
        return CONFIG_RELOAD_UNCHANGED;
    memory_plan_log(merged, l->workers);
    return CONFIG_RELOAD_CHANGED;
}

struct config *config_reload_running(int settings_fd, struct err *e)
{
    struct launch l = {0};
    if (launch_read(settings_fd, &l, e) != ERR_OK)
        return NULL;
    free(l.store_dir);
    return l.config;
}

/* --- preview --- */

static json_t *describe_running(const struct launch *l)
{
    const struct config *c = l->config;
    char path[PATH_MAX];
    json_t *side = json_pack("{s:o}", "config", config_to_json(c));
    if (c->storage == CONFIG_STORAGE_FILE && realpath(c->storage_dir, path) != NULL)
        json_put(side, "storageDir", json_string(path));
    else
        json_put(side, "store", json_string(l->store_dir));
    if (c->cluster.enabled && !c->kubernetes.enabled) {
        const struct node_identity node = node_identity_of_config(c);
        json_put(side, "node", json_string(node.name));
    }
    return side;
}

static json_t *describe_reload(struct config *wanted, const struct launch *l, struct err *e)
{
    struct reloadable_deferred_list deferred = {0};
    struct config *merged = NULL;
    json_t *preview = NULL;
    json_t *restart = json_array();
    if (fit_memory(wanted, l) != l->workers)
        json_push(restart, json_string("workers"));
    if (check_redirects(l->config, wanted, e) == ERR_OK &&
        reloadable_merge(l->config, wanted, &merged, &deferred, e) == ERR_OK &&
        server_keys_check(merged, l, e) == ERR_OK) {
        for (size_t i = 0; i < deferred.n; i++)
            json_push(restart, json_string(deferred.v[i].path));
        self_signed_keep(merged, l->config);
        config_reload_fit_fd_limit(merged, l->workers, l->config);
        preview = json_pack("{s:o, s:o, s:O, s:b}", "before", describe_running(l), "after",
                            config_to_json(merged), "needsRestart", restart, "replacesWorkers",
                            !reloadable_equal_for_workers(l->config, merged));
    }
    json_decref(restart);
    config_destroy(merged);
    reloadable_deferred_finish(&deferred);
    return preview;
}

json_t *config_reload_preview(const char *flag, const struct launch *l, int settings_fd)
{
    struct config *wanted = NULL;
    struct config_warnings warnings = {0};
    struct err e = {0};
    char *path = config_find(flag);
    module_bundles_ignore(true);
    const bool ok = config_load(path, &wanted, &warnings, NULL, &e) == ERR_OK;
    module_bundles_ignore(false);
    struct launch running = *l;
    running.config = ok ? config_reload_running(settings_fd, &e) : NULL;
    json_t *preview = running.config != NULL ? describe_reload(wanted, &running, &e) : NULL;
    config_destroy(running.config);
    if (preview == NULL)
        preview = json_pack("{s:o}", "error", json_text_string(str_of(e.msg)));
    json_t *texts = json_array();
    json_t *variables = json_object();
    for (size_t i = 0; i < warnings.n; i++)
        json_push(texts, json_text_string(str_of(warnings.v[i].text)));
    used_variables_add(variables);
    json_put(preview, "warnings", texts);
    json_put(preview, "variables", variables);
    config_warnings_finish(&warnings);
    config_destroy(wanted);
    free(path);
    return preview;
}
