/* "dgate version": prints the client and server versions. */
#include "core/base/version.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"

static const struct usage USAGE = {
    .program = "dgate version",
    .synopsis = "[OPTION]...",
    .summary = "print the client and server versions",
};

static enum exit_status show_versions(struct command_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET", .path = "/healthz"};
    const enum exit_status status = api_call_send(call->client, &get, &response);
    json_t *versions =
        json_pack("{s:s, s:O*}", "client", version_text(), "server",
                  status == EXIT_STATUS_OK ? json_object_get(response.json, "version") : NULL);
    print_value(call->globals->format, versions);
    json_decref(versions);
    client_response_finish(&response);
    return status;
}

const struct command version_command = {
    .usage = &USAGE,
    .needs_client = true,
    .run = show_versions,
};
