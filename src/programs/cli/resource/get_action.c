/* "dgate KIND get": prints a resource. */
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"

static enum exit_status run(struct action_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET"};
    const struct model_ref ref = action_ref(call);
    const enum exit_status status = api_call_resource(call->client, &get, &ref, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    print_resource(call->globals->format, call->kind, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action get_action = {
    .name = "get",
    .summary = "show a resource",
    .flags = ACTION_NAME,
    .run = run,
};
