/* "dgate KIND delete": deletes a resource. */
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/resource_path.h"

static enum exit_status run(struct action_call *call)
{
    char label[MODEL_LABEL_SIZE];
    struct client_response response = {0};
    const struct client_request delete = {.method = "DELETE", .dry_run = call->dry_run};
    const struct model_ref ref = action_ref(call);
    const enum exit_status status = api_call_resource(call->client, &delete, &ref, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    resource_path_label(&ref, label);
    action_note_done(call, label, "deleted");
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action delete_action = {
    .name = "delete",
    .alias = "rm",
    .summary = "delete a resource",
    .flags = ACTION_NAME | ACTION_ALL | ACTION_MUTATES | ACTION_DRY_RUN,
    .run = run,
};
