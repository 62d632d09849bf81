#include "config/bundle/esbuild.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "config/bundle/project.h"
#include "core/base/child_run.h"
#include "core/base/mem.h"

static char *find_package(const char *folder, const char *name)
{
    char *link = project_find(folder, name);
    char *package = link != NULL ? realpath(link, NULL) : NULL;
    free(link);
    return package;
}

/* Returns the executable of the project's esbuild package, or NULL. The native one of the platform
 * package comes first: without install scripts, bin/esbuild is a script that starts Node.js. */
static char *find_own(const char *folder)
{
    struct utsname host = {0};
    char *package = find_package(folder, "node_modules/esbuild");
    char *wrangler = package == NULL ? find_package(folder, "node_modules/wrangler") : NULL;
    if (wrangler != NULL) /* pnpm does not hoist its dependencies */
        package = find_package(wrangler, "node_modules/esbuild");
    free(wrangler);
    if (package == NULL)
        return NULL;
    const bool is_arm = uname(&host) == 0 && strcmp(host.machine, "aarch64") == 0;
    char *path = project_find(package, is_arm ? "node_modules/@esbuild/linux-arm64/bin/esbuild"
                                              : "node_modules/@esbuild/linux-x64/bin/esbuild");
    if (path == NULL)
        path = project_join(package, "bin/esbuild");
    free(package);
    return path;
}

enum err_code esbuild_run(const char *folder, const json_t *args, struct buf *log, struct err *e)
{
    const size_t count = json_array_size(args);
    const char **argv = mem_calloc(count + 2, sizeof(*argv));
    char *own = find_own(folder);
    argv[0] = own != NULL ? own : "esbuild";
    for (size_t i = 0; i < count; i++)
        argv[i + 1] = json_string_value(json_array_get(args, i));
    struct child_run run = {.args = argv,
                            .dir = folder,
                            .output = log,
                            .errors = log,
                            .has_no_input = true,
                            .unblocks_signals = true}; /* "dgate-cli dev" blocks some */
    enum err_code rc = ERR_OK;
    buf_clear(log);
    const int error = child_run(&run);
    /* A folder of PATH that the user may not search turns ENOENT into EACCES. */
    if (error == ENOENT || (error == EACCES && own == NULL))
        rc = err_set(e, ERR_NOT_FOUND, "esbuild is not installed");
    else if (error != 0)
        rc = err_set(e, ERR_IO, "cannot run %s: %s", argv[0], strerror(error));
    else if (run.status != 0)
        rc = err_set(e, ERR_INVALID, "%s failed", argv[0]);
    free(own);
    free(argv);
    return rc;
}

static struct str next_line(struct str *log)
{
    const struct str line = str_slice(*log, 0, str_index(*log, '\n', 0));
    *log = str_skip(*log, line.len < log->len ? line.len + 1 : line.len);
    return line;
}

/* Parses and removes a trailing ":NUMBER". */
static bool take_number(struct str *text, uint64_t *ret)
{
    size_t at = text->len;
    while (at > 0 && text->p[at - 1] != ':')
        at--;
    if (at == 0 || !str_to_u64(str_skip(*text, at), UINT32_MAX, ret))
        return false;
    text->len = at - 1;
    return true;
}

/* Parses "    src/app.ts:3:7:", which follows the message after an empty line. */
static void read_location(struct str log, struct esbuild_error *error)
{
    (void)next_line(&log);
    struct str location = str_trim(next_line(&log));
    if (!str_ends(location, STR(":")))
        return;
    location.len--;
    if (take_number(&location, &error->column) && take_number(&location, &error->line)) {
        error->file = location;
        error->column++;
    }
}

bool esbuild_next_error(struct str *log, struct esbuild_error *ret)
{
    const struct str mark = STR("[ERROR] ");
    const struct str unresolved = STR("Could not resolve \"");
    while (log->len > 0) {
        const struct str line = next_line(log);
        const struct str rest = str_skip(line, str_index(line, '[', 0));
        if (str_starts(line, STR(" ")) || !str_starts(rest, mark))
            continue;
        *ret = (struct esbuild_error){.text = str_skip(rest, mark.len)};
        if (str_starts(ret->text, unresolved))
            ret->unresolved =
                str_slice(ret->text, unresolved.len, str_index(ret->text, '"', unresolved.len));
        read_location(*log, ret);
        return true;
    }
    return false;
}
