/* "dgate route purge" and "namespace purge": purge cached responses. */
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"

static enum exit_status run(struct action_call *call)
{
    char label[MODEL_LABEL_SIZE];
    struct client_response response = {0};
    const struct client_request delete = {.method = "DELETE"};
    const struct model_ref ref = action_ref(call);
    const char *path = ref.kind == MODEL_ROUTE ? "/api/v1/cache" : "/api/v1/module-caches";
    const enum exit_status status =
        api_call_named(call->client, &delete, path, &ref, "", &response);
    if (status != EXIT_STATUS_OK)
        return status;
    resource_path_label(&ref, label);
    diag_note("%s: cache purged", label);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action purge_action = {
    .name = "purge",
    .summary = "purge the cached responses of a route, or of a namespace's modules",
    .flags = ACTION_NAME | ACTION_MUTATES,
    .kinds = 1U << MODEL_ROUTE | 1U << MODEL_NAMESPACE,
    .run = run,
};
