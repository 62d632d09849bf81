/* "dgate diff": shows what apply would change. */
#include "core/base/container.h"
#include "programs/cli/apply/offline_config.h"
#include "programs/cli/apply/plan_credentials.h"
#include "programs/cli/apply/plan_fallback.h"
#include "programs/cli/apply/plan_input.h"
#include "programs/cli/apply/plan_listeners.h"
#include "programs/cli/apply/plan_omitted.h"
#include "programs/cli/apply/plan_sites.h"
#include "programs/cli/apply/plan_takeover.h"
#include "programs/cli/apply/plan_text.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"

/* As in diff(1), 1 means that there are differences, and errors are greater than 1. */
enum { DIFFERENT = 1, DIFF_FAILED = 6 };

static const struct usage_option OPTIONS[] = {PLAN_INPUT_OPTIONS};

static const struct usage USAGE = {
    .program = "dgate diff",
    .synopsis = "[OPTION]... [FILE]...",
    .summary = "show what apply would change",
    .text = "The default file is dgate.yaml.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 no differences, 1 differences, 2 usage error, 4 server unavailable, 6 failure",
};

static enum exit_status show_diff(struct command_call *call, const struct plan_input *in)
{
    struct client_response response = {0};
    enum exit_status status = command_connect(call, false);
    if (status != EXIT_STATUS_OK)
        return status;
    struct plan_sites sites = {.body = in->body, .origins = in->origins, .ns = call->target.ns};
    status = plan_sites_close(call->client, &sites);
    if (status == EXIT_STATUS_OK && in->is_lone_project)
        plan_listeners_share(call->client, in->body);
    if (status == EXIT_STATUS_OK)
        status = api_call_plan(call->client, "/api/v1/plan", call->target.ns, in->body, in->origins,
                               &response);
    json_t *plan = json_object_get(response.json, "data");
    if (status == EXIT_STATUS_OK && in->is_project)
        status = plan_fallback_check(call->client, in->body);
    if (status == EXIT_STATUS_OK && !plan_sites_check(&sites, plan))
        status = EXIT_STATUS_FAILED;
    if (status == EXIT_STATUS_OK &&
        !plan_omitted_warn(call->client, call->target.ns, in->body, plan))
        plan_sites_warn(&sites);
    plan_sites_finish(&sites);
    if (status == EXIT_STATUS_OK && !plan_takeover_check(in->body, plan))
        status = EXIT_STATUS_FAILED;
    if (status != EXIT_STATUS_OK) {
        client_response_finish(&response);
        return status == EXIT_STATUS_FAILED ? (enum exit_status)DIFF_FAILED : status;
    }
    plan_credentials_hide(plan, in->variables);
    offline_config_warn_of_deletions(in->path);
    const bool is_same = plan_text_count(plan) == 0;
    if (call->globals->format == GLOBAL_OPTIONS_JSON ||
        call->globals->format == GLOBAL_OPTIONS_YAML)
        print_value(call->globals->format, plan);
    else
        plan_text_print(plan);
    client_response_finish(&response);
    return is_same ? EXIT_STATUS_OK : (enum exit_status)DIFFERENT;
}

static enum exit_status run(struct command_call *call)
{
    struct plan_input in = {0};
    enum exit_status status = plan_input_read(&in, call);
    if (status == EXIT_STATUS_OK)
        status = show_diff(call, &in);
    plan_input_finish(&in);
    return status;
}

const struct command diff_command = {
    .usage = &USAGE,
    .on_option = plan_input_check_option,
    .max_operands = COMMAND_ANY_OPERANDS,
    .run = run,
};
