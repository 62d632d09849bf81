/* dgate-runtime: runs and tests modules without a server. */
#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "config/bundle/project_usage.h"
#include "core/base/arguments.h"
#include "core/base/container.h"
#include "core/base/program_name.h"
#include "core/base/version.h"
#include "core/codec/json/json.h"
#include "programs/runtime/commands/bench_command.h"
#include "programs/runtime/commands/check_command.h"
#include "programs/runtime/commands/docker_tool.h"
#include "programs/runtime/commands/init_command.h"
#include "programs/runtime/commands/run_command.h"
#include "programs/runtime/commands/site_import.h"
#include "programs/runtime/commands/test_command.h"
#include "programs/runtime/commands/wrangler_translation.h"
#include "programs/runtime/inspector_tool.h"
#include "programs/runtime/plan_tool.h"
#include "programs/runtime/trial_load.h"
#include "script/jsc/jsc_library.h"

static const struct usage_option OPTIONS[] = {
    {"--version", "-v", NULL, "print the version and exit"},
    {"--help", "-h", NULL, "print this help and exit; see also \"dgate-runtime COMMAND --help\""},
};

static const struct usage *const USAGES[] = {&project_usage_init,  &project_usage_test,
                                             &check_command_usage, &run_command_usage,
                                             &bench_command_usage, NULL};

static const struct usage USAGE = {
    .program = "dgate-runtime",
    .synopsis = "COMMAND [OPTION]... [FILE]...",
    .summary = "run and test DGate modules without a server",
    .text = "Runs and tests modules without a server, with the compiler, the runtime library and "
            "the limits of dgate-server.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .commands = USAGES,
};

struct command {
    const char *name;
    int (*run)(char **args);
    bool needs_modules; /* it does not start unless jsc_library_runs_modules() */
};

static const struct command COMMANDS[] = {
    {"init", init_command_run, false},  {"test", test_command_run, true},
    {"check", check_command_run, true}, {"run", run_command_run, true},
    {"bench", bench_command_run, true},
};

/* The other programs start these. The help omits them. */
static const struct command TOOLS[] = {
    {"--docker", docker_tool_run, false},            /* for dgate docker */
    {"--import", site_import_run, false},            /* for dgate import */
    {"--inspect", inspector_tool_run, true},         /* for dgate dev */
    {"--plan", plan_tool_run, true},                 /* for dgate plan */
    {"--trial-load", trial_load_serve, false},       /* for dgate-server */
    {"--wrangler", wrangler_translation_run, false}, /* for commands that read a Wrangler project */
};

static_assert(ARRAY_LEN(USAGES) == ARRAY_LEN(COMMANDS) + 1, "each command has both");

static int usage_error(const char *text)
{
    (void)fprintf(
        stderr, "dgate-runtime: %s%s (allowed: init, test, check, run, bench, --help, --version)\n",
        text == NULL ? "a command is missing" : "unknown command ", text == NULL ? "" : text);
    return ARGUMENTS_USAGE;
}

static bool is_either(const char *text, const char *a, const char *b)
{
    return strcmp(text, a) == 0 || strcmp(text, b) == 0;
}

static int run(const struct command *c, char **args)
{
    struct err e = {0};
    if (!c->needs_modules || jsc_library_runs_modules(&e))
        return c->run(args);
    (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
    return EXIT_FAILURE;
}

int main(int argc, char **argv)
{
    (void)signal(SIGPIPE, SIG_IGN);
    (void)signal(SIGCHLD, SIG_DFL); /* the caller may have ignored it */
    json_text_init();
    program_name_init(argv[0]);
    if (argc < 2)
        return usage_error(NULL);
    if (is_either(argv[1], "-h", "--help")) {
        usage_print(&USAGE, stdout);
        return ARGUMENTS_OK;
    }
    if (is_either(argv[1], "-v", "--version")) {
        version_print("dgate-runtime");
        return ARGUMENTS_OK;
    }
    if (strcmp(argv[1], "--describe") == 0) { /* for tools/manual.mjs */
        usage_describe(&USAGE, stdout);
        return ARGUMENTS_OK;
    }
    for (size_t i = 0; i < ARRAY_LEN(TOOLS); i++)
        if (strcmp(argv[1], TOOLS[i].name) == 0)
            return run(&TOOLS[i], argv + 2);
    for (size_t i = 0; i < ARRAY_LEN(COMMANDS); i++)
        if (strcmp(argv[1], COMMANDS[i].name) == 0)
            return run(&COMMANDS[i], argv + 2);
    return usage_error(argv[1]);
}
