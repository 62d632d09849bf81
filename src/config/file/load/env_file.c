#include "config/file/load/env_file.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "config/file/file_text.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "core/codec/text/dotenv.h"

#define SWITCH "DGATE_READS_ENV_FILE"

enum { TEXT_MAX = 1024 * 1024 };

static json_t *variables; /* NULL: not read yet */
static json_t *used;

void env_file_enable(void)
{
    (void)setenv(SWITCH, "1", 1);
}

bool env_file_path(const char *config, char out[PATH_MAX])
{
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

/* A folder of that name is a virtual environment of Python. */
static void load(struct report *r)
{
    char path[PATH_MAX];
    struct stat st;
    struct err e = {0};
    struct buf text;
    buf_init(&text, TEXT_MAX);
    if (env_file_path(r->file, path) && stat(path, &st) == 0 && S_ISREG(st.st_mode) &&
        file_text_read_utf8(path, &text, &e) != ERR_OK) {
        report_problem(r, "", "cannot read %s: %s", path, e.msg);
        buf_clear(&text);
    }
    variables = dotenv_parse(buf_str(&text));
    used = json_object();
    buf_finish(&text);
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

json_t *env_file_used(void)
{
    return used;
}
