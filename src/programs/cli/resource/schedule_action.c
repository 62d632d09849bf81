/* "dgate module schedule": shows a module's last and next run. */
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"

static enum exit_status run(struct action_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET"};
    const struct model_ref ref = action_ref(call);
    const enum exit_status status =
        api_call_named(call->client, &get, "/api/v1/schedules", &ref, "", &response);
    if (status != EXIT_STATUS_OK)
        return status;
    print_value(call->globals->format, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action schedule_action = {
    .name = "schedule",
    .summary = "show a module's cron schedules, with the last and the next run",
    .flags = ACTION_NAME,
    .kinds = 1U << MODEL_MODULE,
    .run = run,
};
