/* "dgate status": shows the server's status and the current user. */
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"

static const struct usage USAGE = {
    .program = "dgate status",
    .synopsis = "[OPTION]...",
    .summary = "show the server status, your user and roles, and disabled modules",
};

/* Returns a new reference to the response body, or NULL. */
static json_t *get(struct client *c, const char *path, enum exit_status *status)
{
    struct client_response whoami = {0};
    const struct client_request request = {.method = "GET", .path = path};
    if (*status == EXIT_STATUS_OK)
        *status = client_send(c, &request, &whoami);
    json_t *json = json_incref(whoami.json);
    client_response_finish(&whoami);
    return json;
}

static enum exit_status show_status(struct command_call *call)
{
    struct client_response disabled = {0};
    const struct client_request request = {.method = "GET",
                                           .path = "/api/v1/switched-off?namespace=*"};
    enum exit_status status = api_call_send(call->client, &request, &disabled);
    json_t *whoami = get(call->client, "/api/v1/whoami", &status);
    const json_t *me = json_object_get(whoami, "data");
    json_t *author = json_object_get(me, "author");
    json_t *ready = get(call->client, "/readyz", &status);
    json_t *changes = get(call->client, "/changelog", &status);
    if (status == EXIT_STATUS_OK) {
        json_t *shown = json_pack(
            "{s:s*, s:s, s:O*, s:O*, s:O*, s:b, s:O*, s:O*, s:O*}", "context", call->target.context,
            "url", call->target.url, "user", json_string_length(author) > 0 ? author : NULL,
            "roles", json_object_get(me, "roles"), "version", json_object_get(ready, "version"),
            "ready", json_get_bool(ready, "ready"), "changes", json_object_get(changes, "count"),
            "hash", json_object_get(changes, "hash"), "switchedOff",
            json_object_get(disabled.json, "data"));
        print_value(call->globals->format, shown);
        json_decref(shown);
    }
    json_decref(whoami);
    json_decref(ready);
    json_decref(changes);
    client_response_finish(&disabled);
    return status;
}

const struct command status_command = {
    .usage = &USAGE,
    .needs_client = true,
    .run = show_status,
};
