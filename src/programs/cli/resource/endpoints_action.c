/* "dgate service endpoints": shows a service's current endpoints and its discovery error. */
#include "core/codec/json/json_access.h"
#include "programs/cli/client/action.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"

static const char *role_of(const json_t *endpoint)
{
    if (json_get_bool(endpoint, "draining"))
        return "draining";
    if (json_get_bool(endpoint, "backup"))
        return "backup";
    return json_object_get(endpoint, "slowStart") != NULL ? "starting" : "active";
}

static json_t *row_of(const json_t *endpoint)
{
    json_t *weight = json_object_get(endpoint, "weight");
    json_t *state = json_get_bool(endpoint, "ejected")
                        ? json_string("ejected")
                        : json_incref(json_object_get(endpoint, "state"));
    return json_pack("{s:O?, s:s, s:o?, s:O?, s:I}", "url", json_object_get(endpoint, "url"),
                     "role", role_of(endpoint), "health", state, "fails",
                     json_object_get(endpoint, "fails"), "weight",
                     weight != NULL ? json_integer_value(weight) : (json_int_t)1);
}

/* A URL with addresses has a row for each. */
static void add_rows(json_t *rows, json_t *endpoint)
{
    const json_t *addresses = json_object_get(endpoint, "addresses");
    if (addresses == NULL)
        json_push(rows, row_of(endpoint));
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        json_t *address = json_array_get(addresses, i);
        json_t *merged = json_copy(endpoint);
        (void)json_object_update(merged, address);
        json_put(merged, "url",
                 json_sprintf("%.*s (%.*s)", STR_ARG(json_text_member(endpoint, "url")),
                              STR_ARG(json_text_member(address, "address"))));
        json_push(rows, row_of(merged));
        json_decref(merged);
    }
}

static void print_endpoints(enum global_options_format format, const json_t *health)
{
    const json_t *discovery = json_object_get(health, "discovery");
    const json_t *error = json_object_get(discovery, "error");
    const json_t *urls = json_object_get(health, "urls");
    json_t *rows = json_array();
    for (size_t i = 0; i < json_array_size(urls); i++)
        add_rows(rows, json_array_get(urls, i));
    if (json_array_size(rows) > 0)
        print_rows(format, rows);
    else
        diag_note("No endpoints found");
    json_decref(rows);
    if (json_get_bool(discovery, "pending"))
        diag_note("Discovery has no answer yet");
    if (json_is_object(error)) {
        diag_note("warning: discovery of %.*s: %.*s (%.*s)",
                  STR_ARG(json_text_member(discovery, "target")),
                  STR_ARG(json_text_member(error, "message")),
                  STR_ARG(json_text_member(error, "code")));
    }
}

static enum exit_status run(struct action_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET"};
    const struct model_ref ref = action_ref(call);
    const enum exit_status status =
        api_call_named(call->client, &get, "/api/v1/service-health", &ref, "", &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *health = json_object_get(response.json, "data");
    if (print_shows_all_fields(call->globals->format))
        print_value(call->globals->format, health);
    else
        print_endpoints(call->globals->format, health);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

const struct action endpoints_action = {
    .name = "endpoints",
    .summary = "show a service's current endpoints, their health and discovery errors",
    .flags = ACTION_NAME,
    .kinds = 1U << MODEL_SERVICE,
    .run = run,
};
