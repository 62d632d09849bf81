#include "programs/server/supervisor/config_file.h"

#include <stdlib.h>

#include "config/file/load/config_load.h"
#include "config/file/load/top_level.h"
#include "core/codec/json/json_access.h"
#include "process/storage_dir.h"
#include "process/storage_owner.h"
#include "programs/server/supervisor/dev_mode.h"
#include "proxy/setup/http_setup.h"
#include "state/store/store_marker.h"

#define IGNORED_LIST                                                                               \
    "the store's last server ignored this list, and this release would apply it. Delete the "      \
    "list, or confirm all top-level lists with: echo applied > %s/" STORE_MARKER_LISTS

/* An upgrade must not open routes that were never served. */
static enum err_code check_ignored_lists(const struct config *c, struct report *r, struct err *e)
{
    json_t *lines = json_object_get(c->origins, TOP_LEVEL_LOCATIONS);
    if (lines == NULL || !storage_dir_ignored_lists(c))
        return ERR_OK;
    json_each_member (key, line, lines) {
        r->line = (int)json_integer_value(line);
        report_problem(r, key, IGNORED_LIST, c->storage_dir);
    }
    return report_summary(r, e);
}

static enum err_code load(const char *path, struct config **ret, struct report *r, struct err *e)
{
    struct config *c = NULL;
    enum err_code rc = config_load_report(path, &c, r, e);
    if (rc == ERR_OK)
        dev_mode_apply(c);
    if (rc == ERR_OK)
        rc = http_setup_check_access_log(c, e);
    if (rc == ERR_OK && dev_mode_owner() == 0)
        rc = storage_owner_check(c, e);
    if (rc == ERR_OK)
        rc = check_ignored_lists(c, r, e);
    if (rc == ERR_OK)
        *ret = c;
    else
        config_destroy(c);
    return rc;
}

json_t *config_file_problem(const struct err *e)
{
    return report_json(MODEL_PROBLEM_INVALID_VALUE, NULL, 0, "", e->msg);
}

bool config_file_load(const char *flag, struct config **ret, struct config_warnings *warnings,
                      json_t *problems)
{
    struct err e = {0};
    struct report r = {0};
    char *path = config_find(flag);
    const enum err_code rc =
        flag != NULL && *flag == '\0'
            ? err_set(&e, ERR_INVALID, "-c \"\": the configuration file name is empty")
            : load(path, ret, &r, &e);
    report_list(&r, problems);
    if (rc != ERR_OK && r.problems.n == 0)
        json_push(problems, config_file_problem(&e));
    if (warnings != NULL) {
        *warnings = r.warnings;
        r.warnings = (struct config_warnings){0};
    }
    report_finish(&r);
    free(path);
    return rc == ERR_OK;
}
