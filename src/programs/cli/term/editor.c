#include "programs/cli/term/editor.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config/file/file_text.h"
#include "core/base/child_run.h"
#include "core/base/mem.h"
#include "programs/cli/term/diag.h"

#define SUFFIX ".yaml"

enum { NOT_FOUND = 127 };

static const char *environment(const char *name, const char *fallback)
{
    const char *value = getenv(name);
    return value != NULL && *value != '\0' ? value : fallback;
}

static enum exit_status fail(const char *what)
{
    char why[128];
    diag_error("%s: %s", what, strerror_r(errno, why, sizeof(why)));
    return EXIT_STATUS_FAILED;
}

enum exit_status editor_open(struct editor *e, const char *name)
{
    *e = (struct editor){0};
    char *file = mem_printf("%s/dgate-%s-XXXXXX" SUFFIX, environment("TMPDIR", "/tmp"), name);
    const int fd = mkostemps(file, sizeof(SUFFIX) - 1, O_CLOEXEC); /* with mode 0600 */
    if (fd < 0) {
        const enum exit_status status = fail(file);
        free(file);
        return status;
    }
    (void)close(fd);
    e->path = file;
    return EXIT_STATUS_OK;
}

static bool write_file(const char *path, struct str text)
{
    FILE *f = fopen(path, "we");
    if (f == NULL)
        return false;
    const bool ok = fwrite(text.p, 1, text.len, f) == text.len;
    return fclose(f) == 0 && ok;
}

/* Runs the command through a shell, because $EDITOR may contain options. The path is passed as an
 * argument, so the shell does not parse it. */
static int edit(const char *command, const char *path)
{
    char *script = mem_printf("%s \"$1\"", command);
    struct child_run run = {.program = "/bin/sh",
                            .args = (const char *[]){"sh", "-c", script, "sh", path, NULL}};
    const int error = child_run(&run);
    free(script);
    return error == 0 && WIFEXITED(run.status) ? WEXITSTATUS(run.status) : -1;
}

enum exit_status editor_run(const struct editor *e, struct buf *text)
{
    struct err why = {0};
    const char *command = environment("VISUAL", environment("EDITOR", "vi"));
    if (!write_file(e->path, buf_str(text)))
        return fail(e->path);
    const int code = edit(command, e->path);
    if (code == NOT_FOUND) {
        diag_error("editor not found: %s", command);
        diag_hint("set $EDITOR to choose another one");
        return EXIT_STATUS_FAILED;
    }
    if (code != 0) {
        diag_error("%s exited with status %d; nothing was changed", command, code);
        return EXIT_STATUS_FAILED;
    }
    buf_clear(text);
    if (file_text_read_utf8(e->path, text, &why) == ERR_OK)
        return EXIT_STATUS_OK;
    diag_error("%s: %s", e->path, why.msg);
    return EXIT_STATUS_FAILED;
}

void editor_remove_file(const struct editor *e)
{
    (void)unlink(e->path);
}

void editor_finish(struct editor *e)
{
    free(e->path);
    e->path = NULL;
}
