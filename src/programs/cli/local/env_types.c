#include "programs/cli/local/env_types.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/bundle/project_usage.h"
#include "config/file/wrangler_file.h"
#include "config/model/fields/fields.h"
#include "core/base/file.h"
#include "core/base/private_file.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/term/diag.h"

enum { TEXT_MAX = 16 * 1024 * 1024 };

json_t *env_types_names(const json_t *secrets, json_t *module_env)
{
    json_auto_t *names = json_object();
    bool declares = false;
    json_each (secret, secrets) {
        declares |= fields_member(secret, "data") == NULL;
        if (json_is_string(fields_member(secret, "name")))
            json_put_bool(names, json_string_value(fields_member(secret, "name")), true);
    }
    json_each (name, module_env) {
        if (json_is_string(name))
            json_put_bool(names, json_string_value(name), true);
    }
    struct str item = {0};
    for (struct str rest = json_text_str(module_env); str_next_item(&rest, &item);)
        (void)json_object_setn_new(names, item.p, item.len, json_true());
    return declares ? json_incref(names) : NULL;
}

static bool format(struct buf *text, json_t *names)
{
    bool ok =
        buf_add(text, STR("// Written by dgate dev and dgate check, from the secrets that the "
                          "configuration declares.\ninterface DGateDeclaredEnv {\n"));
    for (void *it = json_object_iter(names); it != NULL; it = json_object_iter_next(names, it)) {
        json_auto_t *name = json_string(json_object_iter_key(it));
        ok = ok && buf_add(text, STR("    ")) && json_text_write(text, name) &&
             buf_add(text, STR(": string;\n"));
    }
    return ok && buf_add(text, STR("}\n"));
}

/* An unchanged file is not written, so that a read-only checkout works. */
static bool save(const char *path, struct str text)
{
    struct buf old;
    struct err e = {0};
    buf_init(&old, TEXT_MAX);
    const bool is_same = file_read(path, &old, &e) == ERR_OK && str_eq(buf_str(&old), text);
    buf_finish(&old);
    char *folder = file_directory(path);
    const bool ok = is_same || ((mkdir(folder, 0777) == 0 || errno == EEXIST) &&
                                private_file_write(path, text) && chmod(path, 0644) == 0);
    free(folder);
    return ok;
}

void env_types_write(const char *config, json_t *names)
{
    char marker[PATH_MAX];
    char path[PATH_MAX];
    char why[128];
    if (config == NULL || wrangler_file_matches(str_of(config)))
        return;
    char *dir = file_directory(config);
    const char *folder = *dir != '\0' ? dir : ".";
    const bool is_typed = file_join(marker, folder, "tsconfig.json") &&
                          file_join(path, folder, PROJECT_USAGE_ENV_TYPES) &&
                          access(marker, F_OK) == 0;
    free(dir);
    if (!is_typed)
        return;
    struct buf text;
    buf_init(&text, TEXT_MAX);
    const bool ok = names != NULL ? format(&text, names) && save(path, buf_str(&text))
                                  : access(path, F_OK) != 0 || unlink(path) == 0;
    if (!ok)
        diag_note("warning: cannot update %s: %s", path, strerror_r(errno, why, sizeof(why)));
    buf_finish(&text);
}
