/* "dgate namespace caches": shows the responses that modules have stored with the Cache API. */
#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"

static void print_caches(enum global_options_format format, json_t *caches)
{
    json_each (cache, caches) {
        if (json_is_null(json_object_get(cache, "name")))
            json_put_string(cache, "name", "(default)");
    }
    if (json_array_size(caches) > 0)
        print_rows(format, caches);
    else
        diag_note("No cached responses found");
}

static enum exit_status run(struct action_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET"};
    const struct model_ref ref = action_ref(call);
    const enum exit_status status =
        api_call_named(call->client, &get, "/api/v1/module-caches", &ref, "", &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *data = json_object_get(response.json, "data");
    if (print_shows_all_fields(call->globals->format))
        print_value(call->globals->format, data);
    else
        print_caches(call->globals->format, json_object_get(data, "caches"));
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action caches_action = {
    .name = "caches",
    .summary = "show the caches that a namespace's modules use on this node (Cache API)",
    .flags = ACTION_NAME,
    .kinds = 1U << MODEL_NAMESPACE,
    .run = run,
};
