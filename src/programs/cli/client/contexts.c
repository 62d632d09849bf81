#include "programs/cli/client/contexts.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/private_file.h"
#include "core/codec/json/json_access.h"
#include "core/codec/yaml/yaml_write.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/value_file.h"

enum { PATH_MAX_BYTES = 4096, TEXT_MAX = 1024 * 1024, NAMES_MAX = 4096 };

static char *find_path(void)
{
    struct buf path;
    const char *base = getenv("XDG_CONFIG_HOME");
    const char *home = getenv("HOME");
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok = base != NULL && *base == '/'
                        ? buf_addf(&path, "%s/dgate/config.yaml", base)
                        : home != NULL && *home != '\0' &&
                              buf_addf(&path, "%s/.config/dgate/config.yaml", home);
    char *found = ok ? buf_take(&path, NULL) : NULL;
    buf_finish(&path);
    return found;
}

static enum exit_status check_key(const struct contexts *c, const char *name, const char *key,
                                  const json_t *value)
{
    static const struct {
        const char *key;
        bool is_string;
    } schema[] = {
#define X(key, option, value_name, text) {(key), (value_name) != NULL},
        CONTEXTS_KEYS(X)
#undef X
    };
    size_t i = 0;
    while (i < ARRAY_LEN(schema) && strcmp(key, schema[i].key) != 0)
        i++;
    if (i == ARRAY_LEN(schema))
        return diag_usage("%s: contexts.%s has an unknown key %s", c->path, name, key);
    if (schema[i].is_string ? json_is_string(value) : json_is_boolean(value))
        return EXIT_STATUS_OK;
    return diag_usage("%s: contexts.%s.%s must be %s", c->path, name, key,
                      schema[i].is_string ? "text" : "true or false");
}

static enum exit_status check_context(const struct contexts *c, const char *name, json_t *context)
{
    enum exit_status status = EXIT_STATUS_OK;
    if (!json_is_string(json_object_get(context, "url")))
        return diag_usage("%s: contexts.%s has no url", c->path, name);
    json_each_member (key, value, context) {
        if (status == EXIT_STATUS_OK)
            status = check_key(c, name, key, value);
    }
    return status;
}

static enum exit_status check(const struct contexts *c)
{
    enum exit_status status = EXIT_STATUS_OK;
    if (!json_is_object(c->root) || !json_is_object(c->named))
        return diag_usage("%s: expected a \"contexts\" map", c->path);
    json_each_member (name, context, c->named) {
        if (status == EXIT_STATUS_OK)
            status = check_context(c, name, context);
    }
    return status;
}

enum exit_status contexts_load(struct contexts *c)
{
    struct err e = {0};
    struct stat s = {0};
    *c = (struct contexts){.path = find_path()};
    if (c->path == NULL || stat(c->path, &s) != 0) {
        c->named = json_object();
        c->root = json_pack("{s:o}", "contexts", c->named);
        return EXIT_STATUS_OK;
    }
    if ((s.st_mode & (S_IRWXG | S_IRWXO)) != 0)
        diag_note("%s is readable by other users; run chmod 600 %s", c->path, c->path);
    c->root = value_file_read(c->path, &e);
    c->named = json_object_get(c->root, "contexts");
    const enum exit_status status = c->root != NULL ? check(c) : diag_usage("%s", e.msg);
    if (status != EXIT_STATUS_OK)
        contexts_finish(c);
    return status;
}

void contexts_finish(struct contexts *c)
{
    json_decref(c->root);
    free(c->path);
    *c = (struct contexts){0};
}

const char *contexts_current(const struct contexts *c)
{
    return json_get_string(c->root, "current");
}

enum exit_status contexts_require(const struct contexts *c, const char *name, json_t **ret)
{
    struct buf names;
    *ret = json_object_get(c->named, name);
    if (*ret != NULL)
        return EXIT_STATUS_OK;
    buf_init(&names, NAMES_MAX);
    bool ok = true;
    json_each_member (key, value, c->named)
        ok = ok && buf_addf(&names, "%s%s", names.len > 0 ? ", " : "", key);
    if (names.len > 0) {
        (void)diag_usage("context %s not found; available contexts: %s", name, buf_cstr(&names));
    } else {
        (void)diag_usage("context %s not found", name);
        diag_hint("run dgate login URL to create one");
    }
    buf_finish(&names);
    return EXIT_STATUS_USAGE;
}

void contexts_clear_credentials(json_t *context)
{
    static const char *const keys[] = {"user",          "password",     "token",
                                       "token_command", "token_header", "plain_http"};
    for (size_t i = 0; i < ARRAY_LEN(keys); i++)
        (void)json_object_del(context, keys[i]);
}

/* Creates the parent directories of path. */
static bool make_folders(char *path)
{
    for (char *slash = strchr(path + 1, '/'); slash != NULL; slash = strchr(slash + 1, '/')) {
        *slash = '\0';
        const bool ok = mkdir(path, S_IRWXU) == 0 || errno == EEXIST;
        *slash = '/';
        if (!ok)
            return false;
    }
    return true;
}

enum exit_status contexts_save(const struct contexts *c)
{
    struct buf text;
    if (c->path == NULL)
        return diag_usage("cannot save contexts: $HOME is not set");
    buf_init(&text, TEXT_MAX);
    errno = ENOSPC;
    const bool ok = yaml_write(&text, c->root) && make_folders(c->path) &&
                    private_file_write(c->path, buf_str(&text));
    buf_finish(&text);
    if (ok)
        return EXIT_STATUS_OK;
    char why[128];
    diag_error("cannot write %s: %s", c->path, strerror_r(errno, why, sizeof(why)));
    return EXIT_STATUS_FAILED;
}
