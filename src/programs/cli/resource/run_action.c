/* "dgate module run": calls a module's scheduled() now. */
#include <time.h>

#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/client/resource_path.h"
#include "programs/cli/term/diag.h"

enum { POLL_NS = 100 * 1000 * 1000 };

static bool has(const json_t *run, const char *member, struct str value)
{
    return str_eq(json_text_member(run, member), value);
}

static enum exit_status report(const struct action_call *call, const char *label, const json_t *run)
{
    const char *error = json_get_string(run, "error");
    print_value(call->globals->format, run);
    if (has(run, "status", STR("succeeded"))) {
        diag_note("%s: the run succeeded", label);
        return EXIT_STATUS_OK;
    }
    diag_error("%s: the run failed: %s", label, error != NULL ? error : "its worker was lost");
    return EXIT_STATUS_FAILED;
}

/* Polls until the run has ended. The server bounds that time. */
static enum exit_status wait_for(const struct action_call *call, const struct model_ref *ref,
                                 struct str id)
{
    const struct client_request get = {.method = "GET"};
    char label[MODEL_LABEL_SIZE];
    enum exit_status status = EXIT_STATUS_OK;
    resource_path_label(ref, label);
    for (bool is_running = true; is_running;) {
        struct client_response response = {0};
        (void)nanosleep(&(struct timespec){.tv_nsec = POLL_NS}, NULL);
        status = api_call_named(call->client, &get, "/api/v1/schedules", ref, "", &response);
        if (status != EXIT_STATUS_OK)
            return status;
        const json_t *run = json_object_get(json_object_get(response.json, "data"), "lastRun");
        is_running = has(run, "id", id) && has(run, "status", STR("running"));
        if (!has(run, "id", id)) {
            diag_error("%s: the result of run %.*s is unknown: the next run has started", label,
                       STR_ARG(id));
            status = EXIT_STATUS_CONFLICT;
        } else if (!is_running) {
            status = report(call, label, run);
        }
        client_response_finish(&response);
    }
    return status;
}

static enum exit_status run(struct action_call *call)
{
    struct client_response response = {0};
    const struct client_request post = {.method = "POST"};
    const struct model_ref ref = action_ref(call);
    enum exit_status status =
        api_call_named(call->client, &post, "/api/v1/module", &ref, "/run", &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *started = json_object_get(response.json, "data");
    status = wait_for(call, &ref, json_text_member(started, "id"));
    client_response_finish(&response);
    return status;
}

const struct action run_action = {
    .name = "run",
    .summary = "call a module's scheduled() now, and wait for the result",
    .text = "The exit status is 1 if the run fails, or if the previous run has not ended.",
    .flags = ACTION_NAME | ACTION_MUTATES,
    .kinds = 1U << MODEL_MODULE,
    .run = run,
};
