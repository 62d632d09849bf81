/* "dgate init" and "dgate test", which dgate-runtime implements. */
#include "config/bundle/project_usage.h"
#include "config/file/env_file.h"
#include "core/base/program_name.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/environment.h"
#include "programs/cli/local/server_file.h"
#include "programs/cli/term/sibling.h"

static enum exit_status forward(const struct global_options *g, const char *command, char **args)
{
    struct {
        VEC_OF(const char *);
    } all = {0};
    enum exit_status status = server_file_reject_remote(g, command);
    vec_push(&all, PROGRAM_NAME_FRONT);
    vec_push(&all, command);
    for (; *args != NULL; args++) {
        if (str_starts(str_of(*args), STR("--env=")))
            environment_set(*args + STR("--env=").len);
        else if (str_eq(str_of(*args), STR("--env")) && args[1] != NULL)
            environment_set(*++args);
        else
            vec_push(&all, *args);
    }
    vec_push(&all, NULL);
    environment_select(NULL);
    if (!environment_check())
        status = EXIT_STATUS_USAGE;
    if (status == EXIT_STATUS_OK)
        status = sibling_exec(SIBLING_RUNTIME, all.v);
    vec_finish(&all);
    return status;
}

static enum exit_status run_init(struct global_options *g, char **args)
{
    return forward(g, "init", args);
}

static enum exit_status run_test(struct global_options *g, char **args)
{
    env_file_enable();
    return forward(g, "test", args);
}

const struct command project_commands_init = {.usage = &project_usage_init,
                                              .run_unparsed = run_init};
const struct command project_commands_test = {.usage = &project_usage_test,
                                              .run_unparsed = run_test};
