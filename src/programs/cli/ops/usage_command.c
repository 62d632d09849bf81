/* "dgate usage": shows what callers have used of their quotas, and resets a count. */
#include "core/base/container.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"

enum { QUOTA, CALLER, FROM, TO, BY, SPLIT, CSV, RESET };
enum { OK = 200, PATH_LEN_MAX = 8192 };

/* The options before CSV are query parameters with the same names. */
static const struct usage_option OPTIONS[] = {
    [QUOTA] = {"--quota", NULL, "NAME", "only this quota"},
    [CALLER] = {"--caller", NULL, "NAME", "only the caller with this name or ID"},
    [FROM] = {"--from", NULL, "DAY", "first day (2027-01-15) or month (2027-01)"},
    [TO] = {"--to", NULL, "DAY", "last day or month; by default today"},
    [BY] = {"--by", NULL, "UNIT", "sum by day (default) or month; period shows counts and limits"},
    [SPLIT] = {"--split", NULL, "label", "a row for each label, such as the model of an llm call"},
    [CSV] = {"--csv", NULL, NULL, "print CSV"},
    [RESET] = {"--reset", NULL, NULL, "set the count of --caller in --quota to 0; the usage stays"},
};

static const struct usage USAGE = {
    .program = "dgate usage",
    .synopsis = "[OPTION]...",
    .summary = "show the usage of quotas by caller and day, or reset a count",
    .text = "Without --from, the report begins with the month of --to. Days are in UTC. Without "
            "--namespace, it covers all namespaces that you may read.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

/* IDs are long, and tell a reader little. */
static void print_report(enum global_options_format format, json_t *rows)
{
    for (size_t i = 0; !print_shows_all_fields(format) && i < json_array_size(rows); i++)
        (void)json_object_del(json_array_get(rows, i), "callerId");
    print_rows(format, rows);
}

static enum exit_status report(struct command_call *call)
{
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_LEN_MAX);
    bool fits =
        buf_addf(&path, "/api/v1/usage?format=%s", call->values[CSV] != NULL ? "csv" : "json") &&
        api_query_add(&path, "namespace", call->target.ns);
    for (size_t i = 0; i < CSV; i++)
        fits = fits && api_query_add(&path, OPTIONS[i].name + 2, call->values[i]);
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    enum exit_status status =
        fits ? client_send(call->client, &get, &response) : diag_usage("the options are too long");
    const bool is_csv =
        status == EXIT_STATUS_OK && call->values[CSV] != NULL && response.status == OK;
    if (is_csv)
        print_lines(buf_str(&response.text));
    else if (status == EXIT_STATUS_OK)
        status = api_call_check(&response);
    if (!is_csv && status == EXIT_STATUS_OK)
        print_report(call->globals->format, json_object_get(response.json, "data"));
    client_response_finish(&response);
    buf_finish(&path);
    return status;
}

static enum exit_status reset(struct command_call *call)
{
    struct client_response response = {0};
    json_t *body = json_pack("{s:s, s:s, s:s*}", "quota", call->values[QUOTA], "caller",
                             call->values[CALLER], "namespace", call->target.ns);
    const struct client_request post = {
        .method = "POST", .path = "/api/v1/usage/reset", .body = body};
    const enum exit_status status =
        body != NULL ? api_call_send(call->client, &post, &response) : diag_usage("invalid UTF-8");
    if (status == EXIT_STATUS_OK)
        print_value(call->globals->format, json_object_get(response.json, "data"));
    client_response_finish(&response);
    json_decref(body);
    return status;
}

static enum exit_status run(struct command_call *call)
{
    const bool is_reset = call->values[RESET] != NULL;
    if (is_reset && (call->values[QUOTA] == NULL || call->values[CALLER] == NULL))
        return diag_usage("--reset needs --quota and --caller");
    for (size_t i = FROM; is_reset && i < RESET; i++) {
        if (call->values[i] != NULL)
            return diag_usage("--reset cannot be combined with %s", OPTIONS[i].name);
    }
    const enum exit_status status = command_connect(call, is_reset);
    if (status != EXIT_STATUS_OK)
        return status;
    return is_reset ? reset(call) : report(call);
}

const struct command usage_command = {.usage = &USAGE, .checks_after_help = true, .run = run};
