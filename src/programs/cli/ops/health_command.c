/* "dgate health": checks the server's readiness. */
#include "core/codec/json/json.h"
#include "programs/cli/client/client.h"
#include "programs/cli/client/command.h"
#include "programs/cli/term/diag.h"

enum { OK = 200 };

static const struct usage USAGE = {
    .program = "dgate health",
    .synopsis = "[OPTION]...",
    .summary = "check whether the server is ready to serve traffic",
    .status = "0 ready, 1 not ready, 4 server unavailable",
};

/* Prints one word and sets the exit status, for container health checks. */
static enum exit_status check_ready(struct command_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET", .path = "/readyz"};
    const enum exit_status status = client_send(call->client, &get, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const bool is_ready = response.status == OK;
    const struct str why = json_text_member(response.json, "status");
    if (is_ready)
        (void)puts("ready");
    else
        diag_error("not ready: %ld %.*s", response.status, STR_ARG(why));
    client_response_finish(&response);
    return is_ready ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}

const struct command health_command = {
    .usage = &USAGE,
    .needs_client = true,
    .run = check_ready,
};
