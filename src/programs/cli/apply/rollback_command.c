/* "dgate rollback": rolls all resources back to a revision. */
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/plan_input.h"
#include "programs/cli/apply/plan_run.h"
#include "programs/cli/client/command.h"
#include "programs/cli/term/diag.h"

enum { TO, SECRETS, DELETES, DRY_RUN };

static const struct usage_option OPTIONS[] = {
    [TO] = {"--to", NULL, "REVISION", "last revision to keep (see dgate history)"},
    [SECRETS] = PLAN_INPUT_SECRETS,
    [DELETES] = PLAN_INPUT_MAX_DELETES,
    [DRY_RUN] = PLAN_INPUT_DRY_RUN,
};

static const struct usage USAGE = {
    .program = "dgate rollback",
    .synopsis = "--to REVISION",
    .summary = "roll all resources back to an earlier revision",
    .text = "The rollback is one atomic change, which can itself be rolled back. Use --namespace "
            "to roll back one namespace. Users and keys that sites added are removed, and revoked "
            "ones are not restored. Other documents are not affected. Secrets keep their current "
            "values.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static enum exit_status roll_back(struct command_call *call)
{
    if (!command_has(call, TO))
        return diag_usage("missing --to REVISION; run dgate history to list the revisions");
    json_put_int(call->body, "to", (json_int_t)call->numbers[TO]);
    json_put_string(call->body, "secrets", call->values[SECRETS]);
    const struct plan_run r = {.call = call,
                               .path = "/api/v1/rollback",
                               .body = call->body,
                               .max_deletes = call->numbers[DELETES],
                               .dry_run = command_has(call, DRY_RUN)};
    return plan_run(&r);
}

const struct command rollback_command = {
    .usage = &USAGE,
    .numbers = {[TO] = {.max = INT64_MAX},
                [DELETES] = {.max = INT64_MAX, .fallback = PLAN_INPUT_DELETES_DEFAULT}},
    .checks_after_help = true,
    .run = roll_back,
};
