/* "dgate revert": undoes one change. */
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/plan_input.h"
#include "programs/cli/apply/plan_run.h"
#include "programs/cli/client/command.h"
#include "programs/cli/term/diag.h"

enum { SECRETS, DRY_RUN };

static const struct usage_option OPTIONS[] = {PLAN_INPUT_SECRETS, PLAN_INPUT_DRY_RUN};

static const struct usage USAGE = {
    .program = "dgate revert",
    .synopsis = "REVISION",
    .summary = "undo one change",
    .text = "Restores the previous state of the resources that the change modified. Fails if any "
            "of them was modified again since. Run dgate history to list the revisions.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static enum exit_status revert(struct command_call *call)
{
    const char *text = call->arguments.operands.v[0];
    uint64_t revision = 0;
    if (!str_to_u64(str_of(text), INT64_MAX, &revision) || revision == 0)
        return diag_usage("invalid revision %s; run dgate history to list the revisions", text);
    json_put_int(call->body, "undo", (json_int_t)revision);
    json_put_string(call->body, "secrets", call->values[SECRETS]);
    const struct plan_run r = {.call = call,
                               .path = "/api/v1/rollback",
                               .body = call->body,
                               .max_deletes = PLAN_INPUT_DELETES_DEFAULT,
                               .dry_run = command_has(call, DRY_RUN)};
    return plan_run(&r);
}

const struct command revert_command = {
    .usage = &USAGE,
    .checks_after_help = true,
    .max_operands = 1,
    .missing_operand = "missing revision; usage: dgate revert REVISION",
    .run = revert,
};
