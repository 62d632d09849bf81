/* "dgate module promote": promotes a canary version. */
#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/print.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

/* Asks if the canary was rolled back. Without a prompt, the server's response has the warning. */
static bool is_confirmed(const struct action_call *call, const struct model_ref *ref)
{
    const struct api_query_parameter query[] = {
        {"namespace", ref->ns.len > 0 ? ref->ns.p : "default"}, {NULL, NULL}};
    struct client_response response = {0};
    bool was_rolled_back = false;
    if (call->globals->yes || !terminal_can_prompt() ||
        api_query_try(call->client, "/api/v1/attention", query, &response) != EXIT_STATUS_OK)
        return true;
    const json_t *findings = json_object_get(response.json, "data");
    json_each (f, findings) {
        if (str_eq(json_text_member(f, "check"), STR("canary_rolled_back")) &&
            str_eq(json_text_member(f, "name"), ref->name)) {
            diag_note("warning: %.*s", STR_ARG(json_text_member(f, "message")));
            was_rolled_back = true;
        }
    }
    client_response_finish(&response);
    return !was_rolled_back || terminal_confirm("Promote it anyway? [y/N] ");
}

static enum exit_status run(struct action_call *call)
{
    char label[MODEL_LABEL_SIZE];
    char base_label[MODEL_LABEL_SIZE];
    struct client_response response = {0};
    const struct client_request post = {.method = "POST"};
    const struct model_ref ref = action_ref(call);
    if (!is_confirmed(call, &ref))
        return EXIT_STATUS_FAILED;
    const enum exit_status status =
        api_call_named(call->client, &post, "/api/v1/module", &ref, "/promote", &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *stored = json_object_get(response.json, "data");
    const struct model_ref old = resource_path_ref(stored, MODEL_MODULE);
    resource_path_label(&ref, label);
    resource_path_label(&old, base_label);
    diag_note("%s promoted; it replaces %s", label, base_label);
    print_resource(call->globals->format, MODEL_MODULE, stored);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action promote_action = {
    .name = "promote",
    .summary = "promote a canary version to replace its base module",
    .text = "The new version then serves all callers, and the canary module is deleted. After a "
            "rollback it warns, and asks on a terminal.",
    .flags = ACTION_NAME | ACTION_MUTATES,
    .kinds = 1U << MODEL_MODULE,
    .run = run,
};
