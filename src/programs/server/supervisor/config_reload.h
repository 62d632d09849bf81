/* Configuration reload: rereads the configuration of a running server. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_CONFIG_RELOAD_H
#define PROGRAMS_SERVER_SUPERVISOR_CONFIG_RELOAD_H

#include "process/launch.h"

enum config_reload_result { CONFIG_RELOAD_INVALID, CONFIG_RELOAD_UNCHANGED, CONFIG_RELOAD_CHANGED };

/* Loads the configuration that flag (-c, may be NULL) selects, for the server running with l. Logs
 * errors, and changes that require a restart. Unless it is INVALID, *ret is the new
 * configuration. Even an UNCHANGED one may have new line numbers. */
enum config_reload_result config_reload_load(const char *flag, const struct launch *l,
                                             struct config **ret);

/* Returns the running configuration with its resources, which the supervisor has only in the launch
 * settings; or NULL. */
struct config *config_reload_running(int settings_fd, struct err *e);

/* Returns what a reload would start from and lead to, and changes nothing: "before" as in
 * programs/server/offline/offline_mode.h, the configuration "after" without bundles, "needsRestart"
 * and "replacesWorkers"; or "problems", as in a reload result. Both have "warnings" and "variables". */
json_t *config_reload_preview(const char *flag, const struct launch *l, int settings_fd)
    __attribute__((warn_unused_result));

/* Raises the open file limit to its maximum and lowers limits.client_connections and limits.health_checks to fit it. Warns
 * unless running (may be NULL) already has that value. */
void config_reload_fit_fd_limit(struct config *c, uint32_t workers, const struct config *running);

/* Records a failed reload (core/base/job_failures.h), until the file is loaded again. path names
 * the key, or is "". */
void config_reload_report(const char *path, const char *why);

#endif
