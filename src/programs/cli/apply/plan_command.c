/* "dgate plan": apply --dry-run under the name that Terraform gives it. */
#include <string.h>
#include <sys/stat.h>

#include "config/file/env_file.h"
#include "core/base/container.h"
#include "programs/cli/apply/git_checkout.h"
#include "programs/cli/apply/offline_config.h"
#include "programs/cli/apply/plan_effects.h"
#include "programs/cli/apply/plan_input.h"
#include "programs/cli/apply/plan_run.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/file_operand.h"
#include "programs/cli/term/diag.h"

enum { FROM = PLAN_INPUT_OPTION_COUNT, EFFECTS };

static const struct usage_option OPTIONS[] = {
    PLAN_INPUT_OPTIONS,
    {"--from", NULL, "FILE|REVISION",
     "compare as a reload would, without a server: with this configuration file, or with the file "
     "at a git revision such as origin/main"},
    PLAN_EFFECTS_OPTIONS,
};

static const struct usage USAGE = {
    .program = "dgate plan",
    .synopsis = "[OPTION]... [FILE]...",
    .summary = "show what apply would change, and its effect on requests",
    .text = "Prints the plan of apply --dry-run. Then it runs the old and the new configuration "
            "offline, and shows the requests that they treat differently. Unlike diff, it exits "
            "with 0 if there are differences, unless --fail-on is given. The default file is "
            "dgate.yaml.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static enum exit_status compare_with_server(struct command_call *call, struct plan_effects *effects)
{
    struct plan_input in = {0};
    enum exit_status status = EXIT_STATUS_OK;
    for (size_t i = 0; i < call->given.n && status == EXIT_STATUS_OK; i++)
        status = plan_input_check_option(call, call->given.v[i].option);
    if (status == EXIT_STATUS_OK)
        status = plan_input_read(&in, call);
    if (status == EXIT_STATUS_OK) {
        const struct plan_run r = {.call = call,
                                   .effects = effects,
                                   .plan_path = "/api/v1/plan",
                                   .body = in.body,
                                   .variables = in.variables,
                                   .origins = in.origins,
                                   .shares_listeners = in.is_lone_project,
                                   .dry_run = true};
        (void)json_object_update_new(effects->input,
                                     json_pack("{s:O, s:O, s:O}", "body", in.body, "variables",
                                               in.variables, "origins", in.origins));
        offline_config_warn_of_deletions(in.path);
        status = plan_run(&r);
    }
    plan_input_finish(&in);
    return status;
}

/* A branch may have the name of a folder. */
static bool is_file(const char *path)
{
    struct stat st;
    return strcmp(path, "-") == 0 || (stat(path, &st) == 0 && !S_ISDIR(st.st_mode));
}

static enum exit_status compare_files(struct command_call *call, struct plan_effects *effects)
{
    const char *file = command_operand(call, 0, call->values[PLAN_INPUT_FILE]);
    size_t inputs = call->arguments.operands.n;
    for (size_t i = 0; i < PLAN_INPUT_OPTION_COUNT; i++)
        inputs += i != PLAN_INPUT_WRANGLER ? call->counts[i] : 0; /* that is --env */
    if (inputs != (file != NULL ? 1 : 0))
        return diag_usage("--from compares two files: use one --file, and no option of apply");
    if (file == NULL) {
        file_operand_note_misnamed();
        file = FILE_OPERAND_DEFAULT;
    }
    if (command_has(call, PLAN_INPUT_WRANGLER))
        environment_set(call->values[PLAN_INPUT_WRANGLER]);
    env_file_enable();
    environment_select(file);
    const char *from = call->values[FROM];
    struct git_checkout old = {0};
    const bool is_loaded =
        (is_file(from) || git_checkout_init(&old, from, file)) &&
        offline_config_load_both(old.file != NULL ? old.file : from, file, effects->input);
    const enum exit_status status = environment_check() && is_loaded
                                        ? plan_effects_of_reload(effects, call->globals)
                                        : EXIT_STATUS_USAGE;
    git_checkout_finish(&old);
    return status;
}

static enum exit_status read_option(struct command_call *call, int option)
{
    if (option < EFFECTS)
        return EXIT_STATUS_OK;
    return plan_effects_read_option(call->body, (enum plan_effects_option)(option - EFFECTS),
                                    call->values[option]);
}

static enum exit_status run(struct command_call *call)
{
    struct plan_effects effects;
    plan_effects_init(&effects);
    (void)json_object_update(effects.input, call->body);
    const enum exit_status status = command_has(call, FROM) ? compare_files(call, &effects)
                                                            : compare_with_server(call, &effects);
    plan_effects_finish(&effects);
    return status;
}

const struct command plan_command = {
    .usage = &USAGE,
    .on_option = read_option,
    .max_operands = COMMAND_ANY_OPERANDS,
    .run = run,
};
