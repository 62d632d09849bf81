#include "config/file/env_file.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "config/file/file_text.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "core/codec/text/dotenv.h"

#define SWITCH         "DGATE_READS_ENV_FILE"
#define SECRETS_SWITCH "DGATE_READS_ENV_SECRETS"
#define NAMED_PATH     "DGATE_NAMED_ENV_FILE"

enum { TEXT_MAX = 1024 * 1024 };

static json_t *variables; /* NULL: not read yet */
static json_t *used;

void env_file_enable(void)
{
    (void)setenv(SWITCH, "1", 1);
}

void env_file_enable_secrets(void)
{
    env_file_enable();
    (void)setenv(SECRETS_SWITCH, "1", 1);
}

void env_file_select(const char *path)
{
    env_file_enable();
    (void)setenv(NAMED_PATH, path, 1);
}

bool env_file_is_named(void)
{
    return getenv(NAMED_PATH) != NULL;
}

struct str env_file_name(void)
{
    const struct str path = str_of(getenv(NAMED_PATH));
    return path.len > 0 ? str_skip(path, str_after_last(path, '/') + strlen(".env.")) : path;
}

bool env_file_path(const char *config, char out[PATH_MAX])
{
    const char *named = getenv(NAMED_PATH);
    if (named != NULL)
        return snprintf(out, PATH_MAX, "%s", named) < PATH_MAX;
    char *dir = file_directory(config);
    const bool fits = file_join(out, dir, ".env");
    free(dir);
    return fits;
}

void env_file_reset(void)
{
    json_decref(variables);
    json_decref(used);
    variables = used = NULL;
}

json_t *env_file_read(const char *path, struct err *e)
{
    struct buf text;
    buf_init(&text, TEXT_MAX);
    json_t *all =
        file_text_read_utf8(path, &text, e) == ERR_OK ? dotenv_parse(buf_str(&text)) : NULL;
    buf_finish(&text);
    return all;
}

/* A folder named .env is a virtual environment of Python. */
static void load(struct report *r)
{
    char path[PATH_MAX];
    struct stat st;
    struct err e = {0};
    if (env_file_path(r->file, path) &&
        (env_file_is_named() || (stat(path, &st) == 0 && S_ISREG(st.st_mode)))) {
        variables = env_file_read(path, &e);
        if (variables == NULL)
            report_problem(r, "", "cannot read %s: %s", path, e.msg);
    }
    if (variables == NULL)
        variables = json_object();
    used = json_object();
}

const char *env_file_lookup(struct report *r, const char *name)
{
    if (variables == NULL && getenv(SWITCH) != NULL)
        load(r);
    json_t *value = json_object_get(variables, name);
    if (value != NULL)
        json_put_shared(used, name, value);
    return json_string_value(value);
}

const char *env_file_secret(struct report *r, const char *name)
{
    const char *value = getenv(SECRETS_SWITCH) != NULL ? env_file_lookup(r, name) : NULL;
    return value != NULL && *value != '\0' ? value : NULL;
}

json_t *env_file_used(void)
{
    return used;
}
