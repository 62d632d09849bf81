#include "programs/cli/ops/cluster_rotation.h"

#include <unistd.h>

#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/term/diag.h"

enum {
    POLL_INTERVAL_US = 200 * 1000,
    BLOCKED_POLLS_MAX = 40,  /* with a node that has a problem */
    STALLED_POLLS_MAX = 300, /* without any change */
};

static json_t *rotation_of(const json_t *status)
{
    json_t *rotation = json_object_get(json_object_get(status, "certificates"), "rotation");
    return json_is_object(rotation) ? rotation : NULL;
}

static bool is_blocked(const json_t *rotation)
{
    const json_t *nodes = json_object_get(rotation, "waiting_for");
    json_each (node, nodes)
        if (json_object_get(node, "problem") != NULL)
            return true;
    return false;
}

void cluster_rotation_print(const json_t *status)
{
    const json_t *rotation = rotation_of(status);
    const json_t *nodes = json_object_get(rotation, "waiting_for");
    if (rotation == NULL)
        return;
    diag_note("the CA rotation is in the phase \"%.*s\"",
              STR_ARG(json_text_member(rotation, "phase")));
    json_each (node, nodes) {
        const struct str id = json_text_member(node, "id");
        const struct str problem = json_text_member(node, "problem");
        if (problem.len > 0)
            diag_note("it waits for %.*s: %.*s", STR_ARG(id), STR_ARG(problem));
    }
}

/* Returns the cluster status, or NULL if this server does not know the rotation's progress. */
static json_t *get_status(struct client *c)
{
    const struct client_request get = {.method = "GET",
                                       .path = "/api/v1/cluster/status?nodes=local"};
    struct client_response response = {0};
    json_t *status = api_call_send(c, &get, &response) == EXIT_STATUS_OK
                         ? json_incref(json_object_get(response.json, "data"))
                         : NULL;
    client_response_finish(&response);
    if (status != NULL && json_object_get(status, "certificates") == NULL)
        diag_note("this server's version does not rotate the CA");
    else if (str_eq(json_text_member(status, "state"), STR("removed")))
        diag_note("follow the CA rotation with \"dgate cluster\" on another node");
    else
        return status;
    json_decref(status);
    return NULL;
}

bool cluster_rotation_wait(struct client *c)
{
    json_t *status = get_status(c);
    int unchanged = 0;
    if (rotation_of(status) != NULL)
        diag_note("rotating the cluster CA");
    while (rotation_of(status) != NULL &&
           unchanged < (is_blocked(rotation_of(status)) ? BLOCKED_POLLS_MAX : STALLED_POLLS_MAX)) {
        (void)usleep(POLL_INTERVAL_US);
        json_t *next = get_status(c);
        unchanged = json_equal(rotation_of(status), rotation_of(next)) ? unchanged + 1 : 0;
        json_decref(status);
        status = next;
    }
    const bool is_complete = status != NULL && rotation_of(status) == NULL;
    cluster_rotation_print(status);
    if (rotation_of(status) != NULL)
        diag_note("the rotation resumes by itself; \"dgate cluster\" shows its progress");
    json_decref(status);
    return is_complete;
}
