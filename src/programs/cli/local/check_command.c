/* "dgate check": validates a configuration file and the types of a project. */
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

#include "config/file/env_file.h"
#include "config/file/wrangler_file.h"
#include "core/base/file.h"
#include "programs/cli/client/command.h"
#include "programs/cli/local/env_types.h"
#include "programs/cli/local/server_file.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/sibling.h"

static const struct usage USAGE = {
    .program = "dgate check",
    .synopsis = "[-c FILE] [--strict] [FILE|FOLDER]...",
    .summary = "validate the configuration, and check the types of modules",
    .text = "Bundles the modules and validates the configuration file with its resources, as dgate "
            "run would. The gateway's state does not change. "
            "If the file's folder has a tsconfig.json, it also type-checks the sources there. "
            "A YAML, JSON or wrangler FILE is the configuration. With other files or folders, it "
            "only type-checks these.",
    .options = server_file_options,
    .option_count = SERVER_FILE_START_COUNT + 1,
    .status = "0 no problems, 1 problems, 2 usage error",
};

static enum exit_status check_types(const struct server_file *f, const char *const *paths, size_t n)
{
    struct {
        VEC_OF(const char *);
    } args = {0};
    vec_push(&args, NULL);
    vec_push(&args, "check");
    if (f->is_given) {
        vec_push(&args, "-c");
        vec_push(&args, f->path);
    }
    vec_push(&args, "--");
    for (size_t i = 0; i < n; i++)
        vec_push(&args, paths[i]);
    vec_push(&args, NULL);
    const enum exit_status status = sibling_run(SIBLING_RUNTIME, args.v);
    vec_finish(&args);
    return status;
}

static enum exit_status check_project(const struct server_file *f)
{
    env_types_write(f->path, f->env_names);
    char marker[PATH_MAX];
    char *dir = file_directory(f->path != NULL ? f->path : "");
    const char *folder = *dir != '\0' ? dir : ".";
    const enum exit_status status =
        file_join(marker, folder, "tsconfig.json") && access(marker, F_OK) == 0
            ? check_types(f, &folder, 1)
            : EXIT_STATUS_OK;
    free(dir);
    return status;
}

static enum exit_status check(struct server_file *f, const struct arguments *a)
{
    const char *args[SERVER_FILE_ARGS_MAX];
    if (a->operands.n > 0 && f->is_strict)
        return diag_usage("--strict checks a configuration: name it with --config FILE");
    if (a->operands.n > 0)
        return environment_check() ? check_types(f, a->operands.v, a->operands.n)
                                   : EXIT_STATUS_FAILED;
    if (f->path == NULL && getenv("DG_CONFIG_DATA") == NULL)
        return diag_usage(
            "there is no dgate.yaml here; use --config FILE, or name files to type-check");
    if (!server_file_keep_private() || !server_file_bundle(f, NULL))
        return EXIT_STATUS_FAILED;
    server_file_args(f, "--check", args);
    const enum exit_status status = sibling_run(SIBLING_SERVER, args);
    /* The types of a Wrangler project are those of Cloudflare. */
    return status == EXIT_STATUS_OK && !wrangler_file_matches(str_of(f->path)) ? check_project(f)
                                                                               : status;
}

static enum exit_status run(struct global_options *g, char **args)
{
    env_file_enable();
    return server_file_run(g, &USAGE, args, check);
}

const struct command check_command = {.usage = &USAGE, .run_unparsed = run};
