#include "cli/apply/plan_command.h"

#include "base/container.h"
#include "cli/apply/plan_input.h"
#include "cli/apply/plan_run.h"

static const struct usage_option OPTIONS[] = {PLAN_INPUT_OPTIONS};

static const struct usage USAGE = {
    .program = "dgate-cli plan",
    .synopsis = "-f FILE [OPTION]...",
    .summary = "same as apply --dry-run",
    .text = "Unlike diff, it exits with 0 if there are differences.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static enum exit_status run(struct global_options *g, char **args)
{
    struct plan_input in;
    enum exit_status status = plan_input_read(&in, g, &USAGE, args);
    if (status == EXIT_STATUS_OK && !in.help_shown) {
        const struct plan_run r = {
            .globals = g, .plan_path = "/api/v1/plan", .body = in.body, .dry_run = true};
        status = plan_run(&r);
    }
    plan_input_finish(&in);
    return status;
}

const struct command plan_command = {.usage = &USAGE, .run = run};
