/* "dgate domain retry": repeats a failed ACME order now. */
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"

static enum exit_status run(struct action_call *call)
{
    char label[MODEL_LABEL_SIZE];
    struct client_response response = {0};
    const struct client_request post = {.method = "POST"};
    const struct model_ref ref = action_ref(call);
    const enum exit_status status =
        api_call_named(call->client, &post, "/api/v1/domain", &ref, "/retry", &response);
    if (status != EXIT_STATUS_OK)
        return status;
    resource_path_label(&ref, label);
    diag_note("%s: the order starts now; dgate doctor reports it until it succeeds", label);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action retry_action = {
    .name = "retry",
    .summary = "repeat a failed ACME order now",
    .text = "It fails if the CA has asked for a pause (Retry-After) that has not ended.",
    .flags = ACTION_NAME | ACTION_MUTATES,
    .kinds = 1U << MODEL_DOMAIN,
    .run = run,
};
