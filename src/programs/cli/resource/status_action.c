/* Status action: dgate listener status. */
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"

static enum exit_status run(struct action_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET", .path = "/api/v1/listener-status"};
    const enum exit_status status = api_call_send(call->client, &get, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    print_rows(call->globals->format, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action status_action = {
    .name = "status",
    .summary = "show whether the port of each listener is bound on the node, and why not",
    .kinds = 1U << MODEL_LISTENER,
    .run = run,
};
