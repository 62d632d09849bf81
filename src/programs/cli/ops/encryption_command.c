/* "dgate encryption": shows the state of encryption at rest. */
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"

static const struct usage USAGE = {
    .program = "dgate encryption",
    .synopsis = "[OPTION]...",
    .summary = "show the state of encryption at rest and each node's keys",
    .text = "The state is off, encrypted, or pending while a new key waits for some node.",
};

static enum exit_status show(struct command_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET", .path = "/api/v1/encryption"};
    const enum exit_status status = api_call_send(call->client, &get, &response);
    if (status == EXIT_STATUS_OK)
        print_value(call->globals->format, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return status;
}

const struct command encryption_command = {.usage = &USAGE, .needs_client = true, .run = show};
