#include "programs/cli/client/environment.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/file/env_file.h"
#include "config/file/wrangler_file.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/term/diag.h"

static struct {
    const char *name;
    bool is_empty; /* the option has no name */
    bool is_selected;
    bool is_wranglers;
    char *path;        /* NULL: no file is read */
    json_t *variables; /* NULL: it cannot be read */
    struct err why;
} chosen;

void environment_set(const char *name)
{
    chosen.is_empty = name != NULL && *name == '\0';
    chosen.name = chosen.is_empty ? NULL : name;
}

const char *environment_name(void)
{
    return chosen.name;
}

/* Returns a new absolute path, because a server reads the file again at each reload. */
static char *path_beside(const char *path)
{
    struct stat st;
    const bool is_folder = stat(path, &st) == 0 && S_ISDIR(st.st_mode);
    char *dir = is_folder ? mem_strdup(path) : file_directory(path);
    char *cwd = dir[0] != '/' ? getcwd(NULL, 0) : NULL;
    char *file =
        mem_printf("%s%s%s%s.env.%s", cwd != NULL ? cwd : "", cwd != NULL ? "/" : "", dir,
                   dir[0] == '\0' || str_ends(str_of(dir), STR("/")) ? "" : "/", chosen.name);
    free(cwd);
    free(dir);
    return file;
}

void environment_select(const char *path)
{
    if ((chosen.name == NULL && !chosen.is_empty) || chosen.is_selected)
        return;
    chosen.is_selected = true;
    chosen.is_wranglers |= wrangler_file_matches(str_of(path));
    if (chosen.is_empty || wrangler_file_matches(str_of(path)))
        return;
    chosen.path = path_beside(path != NULL ? path : "");
    if (strchr(chosen.name, '/') != NULL)
        (void)err_set(&chosen.why, ERR_INVALID, "a name has no slash");
    else
        chosen.variables = env_file_read(chosen.path, &chosen.why);
    if (chosen.variables != NULL)
        env_file_select(chosen.path);
}

void environment_note_wrangler(void)
{
    chosen.is_wranglers = true;
}

bool environment_check(void)
{
    if (chosen.is_empty && chosen.is_selected &&
        !chosen.is_wranglers) { /* as from --env "$UNSET" */
        diag_error("--env: the name is empty; give one, such as production, or omit the option");
        return false;
    }
    if (chosen.path == NULL || chosen.variables != NULL ||
        (chosen.is_wranglers && access(chosen.path, F_OK) != 0))
        return true;
    diag_error("--env %s: cannot read %s: %s", chosen.name, chosen.path, chosen.why.msg);
    return false;
}

const char *environment_admin_api(void)
{
    const struct str url = json_text_member(chosen.variables, "DGATE_ADMIN_API");
    return url.len > 0 ? url.p : NULL;
}

void environment_prefer(const char *path)
{
    char *own = chosen.variables != NULL ? path_beside(path) : NULL;
    if (own != NULL && access(own, F_OK) == 0)
        env_file_select(own);
    free(own);
}
