/* "dgate top": shows a live table of the busiest resources. */
#include <inttypes.h>
#include <string.h>

#include "core/base/container.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/ops/stats_table.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

enum { SORT, SECONDS, CLUSTER };
enum { PATH_MAX_BYTES = 8192, SECONDS_DEFAULT = 2, SECONDS_MAX = 60, OTHER_LINES = 4 };

static const struct usage_option OPTIONS[] = {
    [SORT] = {"--sort", NULL, "WHAT", "sort column, as in stats (default: requests)"},
    [SECONDS] = {"--seconds", NULL, "NUMBER", "refresh interval in seconds (default: 2)"},
    [CLUSTER] = {"--cluster", NULL, NULL, "aggregate over all nodes"},
};

static const struct usage USAGE = {
    .program = "dgate top",
    .synopsis = "[KIND] [OPTION]...",
    .summary = "show a live view of the busiest routes, services, namespaces or modules",
    .text =
        "On a terminal, the table refreshes until you press Ctrl-C. Otherwise it is printed once.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

struct view {
    const char *kind;
    const char *sort;
    uint64_t seconds;
    bool all_nodes;
};

static const char CLEAR[] = "\033[H\033[J";

static size_t rows(void)
{
    const size_t lines = terminal_height();
    return lines > OTHER_LINES ? lines - OTHER_LINES : 1;
}

static void print_table(const struct view *v, const json_t *data)
{
    char list[16];
    struct table *t = stats_table_create(v->seconds);
    (void)snprintf(list, sizeof(list), "%ss", v->kind);
    stats_table_add(t, "server", json_object_get(data, "server"), v->seconds);
    stats_table_add_all(t, v->kind, json_object_get(data, list), v->seconds);
    table_set_screen(t, rows() + 2); /* with the headings and the server */
    table_print(t, terminal_width());
    table_destroy(t);
}

static enum exit_status show_once(struct command_call *call, const struct view *v)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok =
        buf_addf(&path, "/api/v1/stats?seconds=%" PRIu64 "&limit=%zu", v->seconds, rows()) &&
        api_query_add(&path, "sort", v->sort) &&
        api_query_add(&path, "nodes", v->all_nodes ? "all" : NULL) &&
        api_query_add(&path, "namespace", call->target.ns);
    const struct client_request get = {
        .method = "GET", .path = buf_cstr(&path), .expected_s = (unsigned)v->seconds};
    const enum exit_status status = ok ? api_call_send(call->client, &get, &response)
                                       : diag_usage("the request URL is too long");
    buf_finish(&path);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *data = json_object_get(response.json, "data");
    if (call->globals->format != GLOBAL_OPTIONS_AUTO &&
        call->globals->format != GLOBAL_OPTIONS_TABLE) {
        print_value(call->globals->format, data);
    } else {
        if (terminal_is_stdout())
            (void)fputs(CLEAR, stdout);
        print_table(v, data);
        (void)fflush(stdout);
    }
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

static enum exit_status show(struct command_call *call)
{
    const struct view v = {.kind = stats_table_kind(command_operand(call, 0, "route")),
                           .sort = command_has(call, SORT) ? call->values[SORT] : "requests",
                           .seconds = call->numbers[SECONDS],
                           .all_nodes = command_has(call, CLUSTER)};
    enum exit_status status = EXIT_STATUS_OK;
    do {
        status = show_once(call, &v);
    } while (status == EXIT_STATUS_OK && terminal_is_stdout());
    return status;
}

static enum exit_status check(struct command_call *call)
{
    const char *word = command_operand(call, 0, "route");
    const char *kind = stats_table_kind(word);
    if (kind == NULL || strcmp(kind, "server") == 0)
        return diag_usage("expected namespace, service, route or module, not %s", word);
    return command_check_operands(&call->arguments, 1);
}

const struct command top_command = {
    .usage = &USAGE,
    .numbers = {[SECONDS] = {.min = 1, .max = SECONDS_MAX, .fallback = SECONDS_DEFAULT}},
    .checks_after_help = true,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .needs_client = true,
    .run = show,
};
