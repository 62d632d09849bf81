#include "config/file/import_trial.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/child_run.h"
#include "core/base/file.h"
#include "core/base/vec.h"

#define SERVER "dgate-server"
#define NAME   "output.json"

/* Returns NULL if the server is not beside this program. */
static const char *find_server(char path[PATH_MAX])
{
    char *self = realpath("/proc/self/exe", NULL);
    char *dir = self != NULL ? file_directory(self) : NULL;
    const bool is_found = dir != NULL && file_join(path, dir, SERVER) && access(path, X_OK) == 0;
    free(dir);
    free(self);
    return is_found ? path : NULL;
}

static enum err_code run_check(const char *dir, struct buf *log, struct err *e)
{
    char path[PATH_MAX];
    struct {
        VEC_OF(char *);
    } env = {0};
    for (char **entry = environ; *entry != NULL; entry++) { /* these would change the settings */
        if (!str_starts(str_of(*entry), STR("DG_")) && !str_starts(str_of(*entry), STR("PORT")))
            vec_push(&env, *entry);
    }
    vec_push(&env, NULL);
    struct child_run run = {.program = find_server(path),
                            .args = (const char *[]){SERVER, "--check", "-c", NAME, NULL},
                            .env = env.v,
                            .dir = dir,
                            .output = log,
                            .errors = log,
                            .has_no_input = true};
    const int failure = child_run(&run);
    vec_finish(&env);
    if (failure != 0)
        return err_set(e, ERR_INTERNAL, "cannot run " SERVER ": %s", strerror(failure));
    if (!WIFEXITED(run.status))
        return err_set(e, ERR_INTERNAL, SERVER " ended with signal %d", WTERMSIG(run.status));
    return WEXITSTATUS(run.status) == 0 ? ERR_OK
                                        : err_set(e, ERR_INVALID, "the server rejects the output");
}

static bool write_file(const char *path, struct str text)
{
    FILE *f = fopen(path, "we");
    if (f == NULL)
        return false;
    const bool is_written = fwrite(text.p, 1, text.len, f) == text.len;
    return fclose(f) == 0 && is_written;
}

enum err_code import_trial_run(struct str file, struct buf *log, struct err *e)
{
    char dir[PATH_MAX];
    char path[PATH_MAX];
    /* NOLINTNEXTLINE(concurrency-mt-unsafe): this process has one thread */
    const char *given = getenv("TMPDIR");
    const char *parent = given != NULL && given[0] != '\0' ? given : "/tmp";
    if (!file_join(dir, parent, "dgate-import-XXXXXX") || mkdtemp(dir) == NULL)
        return err_set(e, ERR_INTERNAL, "cannot write to %s: %s", parent, strerror(errno));
    const bool has_path = file_join(path, dir, NAME);
    const enum err_code rc =
        has_path && write_file(path, file)
            ? run_check(dir, log, e)
            : err_set(e, ERR_INTERNAL, "cannot write to %s: %s", parent, strerror(errno));
    if (has_path)
        (void)unlink(path);
    (void)rmdir(dir);
    return rc;
}
