/* "dgate cluster": shows and manages cluster membership. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "core/codec/url.h"
#include "programs/cli/apply/backup_command.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/ops/cluster_rotation.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/table.h"
#include "programs/cli/term/terminal.h"

enum { ACME };
enum { PATH_MAX_BYTES = 2048, POLL_INTERVAL_US = 250 * 1000, POLLS_MAX = 240, VERSION_SIZE = 128 };

#define SNAPSHOT_PATH BACKUP_COMMAND_PATH "&consistency=linearizable"

static const struct usage USAGE = {
    .program = "dgate cluster",
    .synopsis = "[ACTION]",
    .summary = "show and manage the cluster",
    .text = "status (the default) shows the nodes, the leader and which nodes are down. compare "
            "checks that all nodes have the same state. join ADDRESS adds this server to the "
            "cluster at ADDRESS. remove NODE removes a node and revokes its access. rotate "
            "replaces the cluster CA and all node certificates. promote "
            "NODE makes a non-voting node a voter. transfer NODE transfers leadership. snapshot "
            "FILE saves every change that any node has acknowledged, and restore FILE restores "
            "that state on all nodes. recover NODE (alias: found-again) continues the cluster with "
            "that node's state, after the loss of the quorum or of etcd's data.",
    .options = &backup_command_acme,
    .option_count = 1,
};

static const struct client_request GET_STATUS = {.method = "GET", .path = "/api/v1/cluster/status"};

/* --- the status table --- */

static struct str role_of(const json_t *member)
{
    if (json_get_bool(member, "is_leader"))
        return STR("leader");
    if (json_get_bool(member, "learner"))
        return STR("learner");
    return json_is_false(json_object_get(member, "votes")) ? STR("non-voter") : STR("voter");
}

static struct str state_of(const json_t *member)
{
    const json_t *alive = json_object_get(member, "alive");
    if (!json_is_true(alive))
        return json_is_false(alive) ? STR("down") : STR("unknown");
    return json_text_member(member, "problem").len > 0 ? json_text_member(member, "problem")
                                                       : STR("up");
}

/* The commit is SemVer build metadata, so that scripts find the columns where they were. */
static void add_version(struct table *t, const json_t *member)
{
    char text[VERSION_SIZE];
    const struct str version = json_text_member(member, "version");
    const struct str commit = json_text_member(member, "commit");
    (void)snprintf(text, sizeof(text), "%.*s%s%.*s", STR_ARG(version), commit.len > 0 ? "+" : "",
                   STR_ARG(commit));
    table_add(t, str_of(text));
}

static void print_status(const json_t *status)
{
    static const char *const headings[] = {"NODE", "ROLE", "ADDRESS", "VERSION", "STATE"};
    static const enum table_role roles[] = {TABLE_NAME, TABLE_MAJOR, TABLE_NORMAL, TABLE_MINOR,
                                            TABLE_TEXT};
    const json_t *members = json_object_get(status, "members");
    if (members == NULL) {
        diag_note("this server is not in a cluster: cluster.enabled is not set");
        return;
    }
    struct table *t = table_create(ARRAY_LEN(headings));
    for (size_t i = 0; i < ARRAY_LEN(headings); i++) {
        table_add(t, str_of(headings[i]));
        table_set_role(t, i, roles[i]);
    }
    json_each (m, members) {
        table_add(t, json_text_member(m, "id"));
        table_add(t, role_of(m));
        table_add(t, json_text_member(m, "addr"));
        add_version(t, m);
        table_add(t, state_of(m));
    }
    table_print(t, terminal_width());
    table_destroy(t);
    cluster_rotation_print(status);
    json_each (m, members) {
        if (json_text_member(m, "warning").len > 0)
            diag_note("%.*s: %.*s", STR_ARG(json_text_member(m, "id")),
                      STR_ARG(json_text_member(m, "warning")));
    }
    const struct str problem = json_text_member(status, "problem");
    const struct str node = json_text_member(status, "node_id");
    if (problem.len > 0)
        diag_note("%.*s: %.*s", STR_ARG(node), STR_ARG(problem));
}

/* --- the actions --- */

static enum exit_status show(struct command_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET", .path = "/api/v1/cluster/status?nodes=all"};
    const enum exit_status status = api_call_send(call->client, &get, &response);
    if (status == EXIT_STATUS_OK && print_is_table(call->globals->format))
        print_status(json_object_get(response.json, "data"));
    else if (status == EXIT_STATUS_OK)
        print_value(call->globals->format, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return status;
}

/* Returns true if node is a voter. NULL means the responding node, which must also be writable and
 * not the only member. */
static bool is_voter(const json_t *status, const char *node)
{
    const json_t *members = json_object_get(status, "members");
    const struct str id = node != NULL ? str_of(node) : json_text_member(status, "node_id");
    if (node == NULL && (json_array_size(members) < 2 || !json_get_bool(status, "can_write")))
        return false;
    json_each (m, members) {
        if (str_eq(json_text_member(m, "id"), id))
            return json_get_bool(m, "votes");
    }
    return false;
}

static enum exit_status wait_for_voter(struct client *c, const char *node)
{
    const char *who = node != NULL ? node : "the server";
    for (int i = 0; i < POLLS_MAX; i++) {
        struct client_response response = {0};
        (void)usleep(POLL_INTERVAL_US);
        const enum exit_status status = api_call_send(c, &GET_STATUS, &response);
        const bool has_vote = is_voter(json_object_get(response.json, "data"), node);
        client_response_finish(&response);
        if (has_vote)
            diag_note("%s is a voting member", who);
        if (has_vote || status != EXIT_STATUS_OK)
            return status;
    }
    diag_error("%s is still not a voter after one minute; check its log", who);
    return EXIT_STATUS_FAILED;
}

static enum exit_status send_member_request(struct client *c, const char *method, const char *node)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const bool fits =
        buf_addf(&path, "/api/v1/cluster/members/") && url_encode(&path, str_of(node));
    const struct client_request request = {.method = method, .path = buf_cstr(&path)};
    const enum exit_status status =
        fits ? api_call_send(c, &request, &response) : diag_usage("the node name is too long");
    client_response_finish(&response);
    buf_finish(&path);
    return status;
}

static enum exit_status remove_node(struct command_call *call)
{
    const char *node = call->arguments.operands.v[1];
    const enum exit_status status = send_member_request(call->client, "DELETE", node);
    if (status != EXIT_STATUS_OK)
        return status;
    diag_note("%s was removed from the cluster", node);
    if (cluster_rotation_wait(call->client))
        diag_note("the CA was rotated: the certificate of %s is no longer accepted", node);
    else
        diag_note("the certificate of %s is accepted until a CA rotation is complete", node);
    diag_note("%s still knows cluster.token, the admin credentials and all secrets: change them",
              node);
    diag_note("if the store is encrypted, rotate its key too");
    return status;
}

static enum exit_status rotate(struct command_call *call)
{
    struct client_response response = {0};
    const struct client_request post = {.method = "POST", .path = "/api/v1/cluster/rotate"};
    const enum exit_status status = api_call_send(call->client, &post, &response);
    client_response_finish(&response);
    if (status != EXIT_STATUS_OK)
        return status;
    if (!cluster_rotation_wait(call->client)) {
        diag_error("the rotation is not complete");
        return EXIT_STATUS_FAILED;
    }
    diag_note("the CA and all node certificates were replaced");
    return EXIT_STATUS_OK;
}

static enum exit_status promote(struct command_call *call)
{
    const char *node = call->arguments.operands.v[1];
    const enum exit_status status = send_member_request(call->client, "PUT", node);
    return status == EXIT_STATUS_OK ? wait_for_voter(call->client, node) : status;
}

static enum exit_status post_operation(struct client *c, const char *path, const char *field,
                                       const char *value)
{
    struct client_response response = {0};
    json_t *body = json_pack("{s:s}", field, value);
    const struct client_request request = {.method = "POST", .path = path, .body = body};
    const enum exit_status status = api_call_send(c, &request, &response);
    client_response_finish(&response);
    json_decref(body);
    return status;
}

static enum exit_status join(struct command_call *call)
{
    const char *address = call->arguments.operands.v[1];
    if (!call->globals->yes && !terminal_can_prompt())
        return diag_usage(
            "joining replaces the server's state with the cluster's; add --yes to confirm");
    if (!call->globals->yes &&
        !terminal_confirm("Joining replaces the server's state with the cluster's. Join? [y/N] "))
        return EXIT_STATUS_FAILED;
    const enum exit_status status =
        post_operation(call->client, "/api/v1/cluster/enter", "address", address);
    return status == EXIT_STATUS_OK ? wait_for_voter(call->client, NULL) : status;
}

static enum exit_status snapshot(struct command_call *call)
{
    return backup_command_save(call->client, SNAPSHOT_PATH, call->arguments.operands.v[1]);
}

/* Prints the nodes that responded, and reports errors and differences. */
static enum exit_status print_comparison(const struct global_options *g, const json_t *data)
{
    const json_t *nodes = json_object_get(data, "nodes");
    json_t *rows = json_array();
    bool differ = false;
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        json_t *node = json_array_get(nodes, i);
        const char *why = json_get_string(node, "error");
        if (why != NULL) {
            diag_error("cannot compare %s: %s", json_get_string(node, "id"), why);
            continue;
        }
        json_push_shared(rows, node);
        differ = differ || !json_equal(json_object_get(node, "hash"),
                                       json_object_get(json_array_get(rows, 0), "hash"));
    }
    print_rows(g->format, rows);
    json_decref(rows);
    if (differ) {
        diag_error("the nodes differ");
        diag_hint("stop the diverged node, delete its storage directory and let it rejoin");
    }
    return json_get_bool(data, "equal") ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}

static enum exit_status compare(struct command_call *call)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET", .path = "/api/v1/cluster/compare"};
    enum exit_status status = api_call_send(call->client, &get, &response);
    if (status == EXIT_STATUS_OK)
        status = print_comparison(call->globals, json_object_get(response.json, "data"));
    client_response_finish(&response);
    return status;
}

static enum exit_status transfer(struct command_call *call)
{
    const char *node = call->arguments.operands.v[1];
    const enum exit_status status =
        post_operation(call->client, "/api/v1/cluster/transfer", "node_id", node);
    if (status == EXIT_STATUS_OK)
        diag_note("%s is the leader", node);
    return status;
}

static bool has_diverged_node(const json_t *status)
{
    const json_t *members = json_object_get(status, "members");
    bool found = json_get_bool(status, "diverged");
    json_each (member, members)
        found = found || json_get_bool(member, "diverged");
    return found;
}

static enum exit_status recover(struct command_call *call)
{
    const char *node = call->arguments.operands.v[1];
    struct client_response before = {0};
    enum exit_status status = api_call_send(call->client, &GET_STATUS, &before);
    const bool is_log_lost = has_diverged_node(json_object_get(before.json, "data"));
    client_response_finish(&before);
    if (status == EXIT_STATUS_OK)
        status = post_operation(call->client, "/api/v1/cluster/found-again", "node_id", node);
    if (status == EXIT_STATUS_OK && is_log_lost) {
        diag_note("the cluster continues with the state of %s. Nodes with other changes save a "
                  "backup, then adopt it",
                  node);
    } else if (status == EXIT_STATUS_OK) {
        diag_note("%s is now the only member. Changes that only the lost nodes had are gone. "
                  "Before you start a lost node again, delete cluster/ in its storage directory",
                  node);
        if (!cluster_rotation_wait(call->client))
            diag_note("the lost nodes' certificates are accepted until a CA rotation is complete");
        diag_note("the lost nodes know cluster.token, the admin credentials and all secrets: "
                  "change them unless their disks are destroyed or still yours");
    }
    return status;
}

static const struct {
    const char *name;
    enum exit_status (*run)(struct command_call *call);
    const char *operand; /* NULL: takes no operand */
    bool is_read_only;   /* a protected context does not prompt */
} actions[] = {
    {"status", show, NULL, true},           {"join", join, "ADDRESS", false},
    {"remove", remove_node, "NODE", false}, {"rotate", rotate, NULL, false},
    {"promote", promote, "NODE", false},    {"transfer", transfer, "NODE", false},
    {"compare", compare, NULL, true},       {"snapshot", snapshot, "FILE", true},
    {"recover", recover, "NODE", false},    {"found-again", recover, "NODE", false},
};

static enum exit_status run_subcommand(struct command_call *call)
{
    const char *word = command_operand(call, 0, "status");
    size_t i = 0;
    while (i < ARRAY_LEN(actions) && strcmp(actions[i].name, word) != 0)
        i++;
    if (strcmp(word, "restore") == 0)
        return diag_usage("cluster restore: options must follow restore");
    if (i == ARRAY_LEN(actions))
        return diag_usage("unknown action %s; run %s --help to list the actions", word,
                          USAGE.program);
    if (command_has(call, ACME) && actions[i].run != snapshot)
        return diag_usage("cluster %s: --acme applies only to snapshot", word);
    const size_t wanted = actions[i].operand != NULL ? 2 : call->arguments.operands.n > 0 ? 1 : 0;
    enum exit_status status = command_check_operands(&call->arguments, wanted);
    if (status == EXIT_STATUS_OK && call->arguments.operands.n < wanted)
        status = diag_usage("cluster %s: missing %s", word, actions[i].operand);
    if (status == EXIT_STATUS_OK && !actions[i].is_read_only)
        status = target_confirm_change(&call->target, call->globals);
    return status == EXIT_STATUS_OK ? actions[i].run(call) : status;
}

static enum exit_status run(struct global_options *g, char **args)
{
    static const struct command others = {
        .usage = &USAGE,
        .max_operands = COMMAND_ANY_OPERANDS,
        .needs_client = true,
        .run = run_subcommand,
    };
    if (args[0] != NULL && strcmp(args[0], "restore") == 0)
        return command_run(&restore_command, g, args + 1);
    return command_run(&others, g, args);
}

const struct command cluster_command = {.usage = &USAGE, .run_unparsed = run};
