#include "programs/server/supervisor/config_reload.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>

#include "config/file/env_file.h"
#include "config/file/load/module_bundles.h"
#include "config/file/load/used_variables.h"
#include "config/file/reload/reload_result.h"
#include "config/file/reload/reloadable.h"
#include "control/cluster/join/node_identity.h"
#include "core/base/job_failures.h"
#include "core/base/log.h"
#include "core/codec/json/json_access.h"
#include "process/launch_store.h"
#include "process/server_keys.h"
#include "programs/server/start_check.h"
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

/* What a reload would do. */
struct prepared {
    struct config
        *config; /* with the running values of the keys that need a restart; NULL: rejected */
    struct config_warnings warnings;
    json_t *problems; /* these two as in config/file/reload/reload_result.h */
    json_t *restart;
};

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

static void add_restart(struct prepared *p, const char *key, json_t *running, json_t *wanted)
{
    json_push(p->restart,
              json_pack("{s:s, s:o, s:o}", "key", key, "running", running, "wanted", wanted));
}

/* A file that needs a restart must also be able to start, as for "dgate check". */
static enum err_code merge(struct prepared *p, struct config *wanted, const struct launch *l,
                           struct err *e)
{
    struct reloadable_deferred_list deferred = {0};
    const uint32_t workers = fit_memory(wanted, l);
    if (workers != l->workers)
        add_restart(p, "workers", json_sprintf("%u", l->workers),
                    json_sprintf("auto, which gives %u", workers));
    enum err_code rc = check_redirects(l->config, wanted, e);
    if (rc == ERR_OK)
        rc = reloadable_merge(l->config, wanted, &p->config, &deferred, e);
    for (size_t i = 0; i < deferred.n; i++) {
        add_restart(p, deferred.v[i].path, json_text_string(str_of(deferred.v[i].running)),
                    json_text_string(str_of(deferred.v[i].wanted)));
    }
    if (rc == ERR_OK && deferred.n > 0 && dev_mode_owner() == 0)
        rc = start_check_run(wanted, e);
    if (rc == ERR_OK)
        rc = server_keys_check(p->config, l, e);
    reloadable_deferred_finish(&deferred);
    return rc == ERR_OK ? start_check_processes(p->config, e) : rc;
}

/* All of a reload before its first effect. The dry run stops after it. */
static struct prepared prepare(const char *flag, const struct launch *l)
{
    struct prepared p = {.problems = json_array(), .restart = json_array()};
    struct config *wanted = NULL;
    struct err e = {0};
    if (config_file_load(flag, &wanted, &p.warnings, p.problems) &&
        merge(&p, wanted, l, &e) != ERR_OK) {
        json_push(p.problems, config_file_problem(&e));
        config_destroy(p.config);
        p.config = NULL;
        (void)json_array_clear(p.restart);
    }
    if (p.config != NULL)
        config_reload_fit_fd_limit(p.config, l->workers, l->config);
    config_destroy(wanted);
    return p;
}

static void prepared_finish(struct prepared *p)
{
    config_destroy(p->config);
    config_warnings_finish(&p->warnings);
    json_decref(p->problems);
    json_decref(p->restart);
}

/* "dgate dev" restarts its server itself. */
static void log_prepared(const struct prepared *p)
{
    for (size_t i = 0; i < p->warnings.n; i++)
        log_warn("config", "%s", p->warnings.v[i].text);
    json_each (problem, p->problems)
        reload_result_log_problem("config", json_incref(problem));
    json_each (item, p->restart) {
        log_write(dev_mode_owner() == 0 ? LOG_WARN : LOG_INFO, "config",
                  "%s needs a restart: keeping %s, the file has %s", json_get_text(item, "key"),
                  json_get_text(item, "running"), json_get_text(item, "wanted"));
        reload_result_add("needsRestart", json_incref(item));
    }
    if (p->config == NULL) {
        config_reload_report("", json_get_text(json_array_get(p->problems, 0), "message"));
    } else if (json_array_size(p->restart) > 0) {
        job_failures_set(&SUBJECT, JOB_FAILURES_NO_RETRY,
                         "the file is not in effect: %s needs a restart",
                         json_get_text(json_array_get(p->restart, 0), "key"));
    } else {
        job_failures_clear(&SUBJECT);
    }
}

enum config_reload_result config_reload_load(const char *flag, const struct launch *l,
                                             struct config **ret)
{
    struct err e = {0};
    struct prepared p = prepare(flag, l);
    log_prepared(&p);
    struct config *merged = p.config;
    p.config = NULL;
    prepared_finish(&p);
    if (merged == NULL)
        return CONFIG_RELOAD_INVALID;
    const bool lost_dir = merged->storage == CONFIG_STORAGE_MEMORY && !launch_store_is_named(l);
    if (lost_dir)
        self_signed_keep(merged, l->config);
    if (self_signed_fill(merged, lost_dir ? NULL : l->store_dir, &e) != ERR_OK) {
        log_error("config", "%s", e.msg);
        config_reload_report("", e.msg);
        config_destroy(merged);
        return CONFIG_RELOAD_INVALID;
    }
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

static json_t *describe_reload(const struct prepared *p, const struct launch *l)
{
    json_t *restart = json_array();
    json_each (item, p->restart)
        json_push_shared(restart, json_object_get(item, "key"));
    self_signed_keep(p->config, l->config);
    return json_pack("{s:o, s:o, s:o, s:b}", "before", describe_running(l), "after",
                     config_to_json(p->config), "needsRestart", restart, "replacesWorkers",
                     !reloadable_equal_for_workers(l->config, p->config));
}

json_t *config_reload_preview(const char *flag, const struct launch *l, int settings_fd)
{
    struct err e = {0};
    struct launch running = *l;
    running.config = config_reload_running(settings_fd, &e);
    if (running.config == NULL)
        return reload_result_rejection(e.msg);
    module_bundles_ignore(true);
    struct prepared p = prepare(flag, &running);
    module_bundles_ignore(false);
    json_t *preview = p.config != NULL ? describe_reload(&p, &running)
                                       : json_pack("{s:O}", "problems", p.problems);
    json_t *texts = json_array();
    json_t *variables = json_object();
    for (size_t i = 0; i < p.warnings.n; i++)
        json_push(texts, json_text_string(str_of(p.warnings.v[i].text)));
    used_variables_add(variables);
    json_put(preview, "warnings", texts);
    json_put(preview, "variables", variables);
    if (env_file_is_named())
        json_put_str(preview, "environment", env_file_name());
    prepared_finish(&p);
    config_destroy(running.config);
    return preview;
}
