/* "dgate apply": applies resource files in one atomic change. */
#include "core/base/container.h"
#include "programs/cli/apply/apply_watch.h"
#include "programs/cli/apply/plan_input.h"
#include "programs/cli/apply/plan_run.h"
#include "programs/cli/client/command.h"

enum { DELETES = PLAN_INPUT_OPTION_COUNT, DRY_RUN, WATCH, REVERT };
enum { DELETES_MAX = 1000000000 };

static const struct usage_option OPTIONS[] = {
    PLAN_INPUT_OPTIONS,
    [DELETES] = PLAN_INPUT_MAX_DELETES,
    [DRY_RUN] = PLAN_INPUT_DRY_RUN,
    [WATCH] = {"--watch", NULL, "DURATION",
               "watch the traffic this long, such as 2m, and revert the change if it is bad"},
    [REVERT] = {"--revert", NULL, "WHEN",
                "with --watch: safe (default) keeps a bad change that may be a guard; always "
                "reverts it too"},
};

static const struct usage USAGE = {
    .program = "dgate apply",
    .synopsis = "-f FILE [OPTION]...",
    .summary = "apply resource files in one atomic change",
    .text = "Shows the plan and, on a terminal, asks for confirmation. Resources that are not in "
            "the files are kept, except that --prune deletes those in the set. If a planned "
            "resource is modified concurrently, nothing is applied.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = APPLY_WATCH_STATUSES,
};

static enum exit_status read_watch(const struct command_call *call, struct apply_watch_options *ret)
{
    enum exit_status status = EXIT_STATUS_OK;
    if (command_has(call, WATCH))
        status = apply_watch_parse(call->values[WATCH], &ret->duration_ns);
    if (status == EXIT_STATUS_OK && command_has(call, REVERT))
        status = apply_watch_parse_revert(call->values[REVERT], &ret->revert);
    return status;
}

static enum exit_status check_option(struct command_call *call, int option)
{
    struct apply_watch_options watch = {0};
    return option == WATCH || option == REVERT ? read_watch(call, &watch)
                                               : plan_input_check_option(call, option);
}

static enum exit_status run(struct command_call *call)
{
    struct plan_input in = {.needs_file = true, .dry_run = command_has(call, DRY_RUN)};
    enum exit_status status = read_watch(call, &in.watch);
    if (status == EXIT_STATUS_OK)
        status = plan_input_read(&in, call);
    if (status == EXIT_STATUS_OK) {
        const struct plan_run r = {.call = call,
                                   .plan_path = "/api/v1/plan",
                                   .path = "/api/v1/apply",
                                   .body = in.body,
                                   .variables = in.variables,
                                   .origins = in.origins,
                                   .max_deletes = call->numbers[DELETES],
                                   .watch = in.watch,
                                   .keeps_fallback = in.is_project,
                                   .shares_listeners = in.is_lone_project,
                                   .dry_run = in.dry_run};
        status = plan_run(&r);
    }
    plan_input_finish(&in);
    return status;
}

const struct command apply_command = {
    .usage = &USAGE,
    .numbers = {[DELETES] = {.max = DELETES_MAX, .fallback = PLAN_INPUT_DELETES_DEFAULT}},
    .on_option = check_option,
    .run = run,
};
