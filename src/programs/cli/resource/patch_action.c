/* "dgate KIND patch": updates fields of a resource. */
#include "config/model/fields/fields.h"
#include "core/codec/json/json.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/resource/module_bundle.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/field_text.h"

/* Returns the given fields without the identifying ones. For a document it returns only the data,
 * which is what its endpoint takes. */
static json_t *make_patch(const struct action_call *call)
{
    const struct fields_table table = fields_of(call->kind);
    json_t *patch = json_copy(call->fields);
    for (size_t i = 0; i < table.n; i++)
        if (field_text_is_identity(&table.v[i]))
            (void)json_object_del(patch, table.v[i].name);
    if (call->kind != MODEL_DOCUMENT)
        return patch;
    json_t *data = json_incref(json_object_get(patch, "data"));
    json_decref(patch);
    return data;
}

static enum exit_status send(struct action_call *call, const json_t *patch)
{
    char label[MODEL_LABEL_SIZE];
    struct client_response response = {0};
    const struct client_request request = {
        .method = "PATCH", .body = patch, .dry_run = call->dry_run};
    struct model_ref ref = action_ref(call);
    const enum exit_status status = api_call_resource(call->client, &request, &ref, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *stored = json_object_get(response.json, "data");
    ref.ns = json_text_member(stored, "namespace");
    model_ref_label(&ref, label);
    action_note_done(call, label, "patched");
    print_resource(call->globals->format, call->kind, stored);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

static enum exit_status run(struct action_call *call)
{
    const enum exit_status bundled = module_bundle_call(call);
    if (bundled != EXIT_STATUS_OK)
        return bundled;
    json_t *patch = make_patch(call);
    const enum exit_status status = patch == NULL || json_object_size(patch) == 0
                                        ? diag_usage("no fields to update; use FIELD=VALUE")
                                        : send(call, patch);
    json_decref(patch);
    return status;
}

const struct action patch_action = {
    .name = "patch",
    .summary = "update fields of a resource",
    .text = "Other fields are unchanged. FIELD:=null resets a field to its default.",
    .flags = ACTION_NAME | ACTION_FIELDS | ACTION_FILE | ACTION_MUTATES | ACTION_DRY_RUN,
    .run = run,
};
