/* "dgate KIND create": creates or replaces a resource. */
#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/resource/module_bundle.h"
#include "programs/cli/term/diag.h"

enum { CREATED = 201 };

static enum exit_status run(struct action_call *call)
{
    char label[MODEL_LABEL_SIZE];
    struct client_response response = {0};
    const struct client_request put = {
        .method = "PUT", .body = call->fields, .dry_run = call->dry_run};
    const struct model_ref kind = {.kind = call->kind};
    enum exit_status status = module_bundle_call(call);
    if (status == EXIT_STATUS_OK)
        status = api_call_resource(call->client, &put, &kind, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *stored = json_object_get(response.json, "data");
    const struct model_ref ref = resource_path_ref(stored, call->kind);
    model_ref_label(&ref, label);
    action_note_done(call, label, response.status == CREATED ? "created" : "replaced");
    const char *token = json_get_string(stored, "token");
    if (token != NULL && !print_shows_all_fields(call->globals->format))
        diag_note("token (shown only once): %s", token);
    print_resource(call->globals->format, call->kind, stored);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action create_action = {
    .name = "create",
    .alias = "mk",
    .summary = "create or replace a resource",
    .text = "Set a field with --FIELD VALUE, FIELD=VALUE, FIELD:=JSON or FIELD@=FILE. Commas "
            "separate list elements, except inside brackets.",
    .flags = ACTION_NAME | ACTION_FIELDS | ACTION_REQUIRED | ACTION_FILE | ACTION_MUTATES |
             ACTION_DRY_RUN,
    .run = run,
};
