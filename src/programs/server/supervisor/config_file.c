#include "programs/server/supervisor/config_file.h"

#include <stdlib.h>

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
static enum err_code check_ignored_lists(const struct config *c, struct model_problems *problems,
                                         struct err *e)
{
    const json_t *locations = json_object_get(c->origins, TOP_LEVEL_LOCATIONS);
    if (locations == NULL || !storage_dir_ignored_lists(c))
        return ERR_OK;
    json_each (location, locations)
        model_problems_add(problems, json_string_value(location), IGNORED_LIST, c->storage_dir);
    return err_set(e, ERR_INVALID, "%s: " IGNORED_LIST,
                   json_string_value(json_array_get(locations, 0)), c->storage_dir);
}

static enum err_code load(const char *flag, struct config **ret, struct config_warnings *warnings,
                          struct model_problems *problems, struct err *e)
{
    struct config *c = NULL;
    if (flag != NULL && *flag == '\0')
        return err_set(e, ERR_INVALID, "-c \"\": the configuration file name is empty");
    char *path = config_find(flag);
    enum err_code rc = config_load(path, &c, warnings, problems, e);
    free(path);
    if (rc == ERR_OK)
        dev_mode_apply(c);
    if (rc == ERR_OK)
        rc = http_setup_check_access_log(c, e);
    if (rc == ERR_OK && dev_mode_owner() == 0)
        rc = storage_owner_check(c, e);
    if (rc == ERR_OK)
        rc = check_ignored_lists(c, problems, e);
    if (rc == ERR_OK)
        *ret = c;
    else
        config_destroy(c);
    return rc;
}

bool config_file_load(const char *flag, struct config **ret, struct config_warnings *warnings,
                      struct model_problems *problems)
{
    struct err e = {0};
    const bool ok = load(flag, ret, warnings, problems, &e) == ERR_OK;
    if (!ok && problems->n == 0)
        model_problems_add(problems, "", "%s", e.msg);
    return ok;
}
