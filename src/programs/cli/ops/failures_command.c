/* "dgate failures": shows the last failures of routes, and of requests without a route. */
#include <stdio.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/ops/report_text.h"
#include "programs/cli/term/diag.h"

enum { STATUS, REQUEST, CALLER, SINCE, LIMIT, NODES, UNMATCHED };

enum { INDENT = 4 };

static const struct usage_option OPTIONS[] = {
    [STATUS] = {"--status", NULL, "LIST", "only these statuses or classes, such as 5xx or 401,429"},
    [REQUEST] = {"--request", NULL, "ID", "only this request (the response's X-Request-Id)"},
    [CALLER] = {"--caller", NULL, "NAME", "only requests of this authenticated caller"},
    [SINCE] = {"--since", NULL, "TIME", "only failures newer than a duration (10m) or time"},
    [LIMIT] = {"--limit", NULL, "NUMBER", "number of recent failures to show (default: 20)"},
    [NODES] = {"--nodes", NULL, "WHICH", "in a cluster: all (default), or local for one node"},
    [UNMATCHED] = {"--unmatched", NULL, NULL,
                   "only requests that matched no route, and failed TLS handshakes"},
};

static const struct usage USAGE = {
    .program = "dgate failures",
    .synopsis = "[ROUTE] [OPTION]...",
    .summary = "show why recent requests failed",
    .text = "Each route keeps its last failures. Without ROUTE, this shows those of all routes and "
            "of requests that matched no route, the newest last.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static void print_failure(const json_t *f)
{
    char origin[REPORT_TEXT_PART_SIZE];
    char route[REPORT_TEXT_PART_SIZE];
    char status[REPORT_TEXT_PART_SIZE] = "";
    char repeats[REPORT_TEXT_PART_SIZE] = "";
    const long long number = json_get_int(f, "status");
    const long long count = json_get_int(f, "count");
    const char *method = json_get_text(f, "method");
    const char *caller = json_get_text(f, "caller");
    const bool has_route = json_object_get(f, "route") != NULL;
    if (number != 0)
        (void)snprintf(status, sizeof(status), "%lld ", number);
    if (count > 1)
        (void)snprintf(repeats, sizeof(repeats), "  (%lld times)", count);
    report_text_print(TERMINAL_BOLD, INDENT, "%s  %s  %s%s  %s%s%s%s%s%s%s",
                      report_text_origin(f, origin),
                      has_route ? report_text_name(f, "route", route) : "(no route)", status,
                      json_get_text(f, "code"), method, method[0] != '\0' ? " " : "",
                      has_route ? "" : json_get_text(f, "host"), json_get_text(f, "path"),
                      caller[0] != '\0' ? "  by " : "", caller, repeats);
    report_text_print(TERMINAL_PLAIN, INDENT, "%*s%s", INDENT, "", json_get_text(f, "reason"));
    report_text_print_source(f, INDENT);
}

/* Tells a misspelled route from one without failures. */
static enum exit_status report_none(struct client *c, const char *ns, const char *route)
{
    struct client_response response = {0};
    const struct model_ref ref = {.kind = MODEL_ROUTE, .ns = str_of(ns), .name = str_of(route)};
    enum exit_status status = EXIT_STATUS_OK;
    if (route != NULL && strcmp(ns, "*") != 0)
        status = api_call_resource(c, &(struct client_request){.method = "GET"}, &ref, &response);
    client_response_finish(&response);
    if (status == EXIT_STATUS_OK)
        diag_note("no recent failures match");
    if (status == EXIT_STATUS_OK && route != NULL)
        diag_hint("run dgate failures --unmatched for requests that did not reach a route");
    return status;
}

static enum exit_status show(struct command_call *call)
{
    const char *const *values = call->values;
    const char *route = command_operand(call, 0, NULL);
    const char *ns = call->target.ns == NULL && route != NULL ? "default" : call->target.ns;
    struct client_response response = {0};
    const struct api_query_parameter query[] = {
        {"namespace", ns},
        {"route", route},
        {"status", values[STATUS]},
        {"request", values[REQUEST]},
        {"caller", values[CALLER]},
        {"since", values[SINCE]},
        {"limit", values[LIMIT] != NULL ? values[LIMIT] : "20"},
        {"nodes", values[NODES]},
        {"unmatched", values[UNMATCHED]},
        {NULL, NULL}};
    enum exit_status status = api_query_get(call->client, "/api/v1/failures", query, &response);
    const json_t *list = json_object_get(response.json, "data");
    if (status == EXIT_STATUS_OK && json_array_size(list) == 0)
        status = report_none(call->client, ns, route);
    if (status == EXIT_STATUS_OK && !report_text_is_wanted(call->globals->format))
        print_value(call->globals->format, list);
    for (size_t i = json_array_size(list); report_text_is_wanted(call->globals->format) && i-- > 0;)
        print_failure(json_array_get(list, i));
    client_response_finish(&response);
    return status;
}

static enum exit_status check(struct command_call *call)
{
    return command_check_operands(&call->arguments, command_has(call, UNMATCHED) ? 0 : 1);
}

const struct command failures_command = {
    .usage = &USAGE,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .needs_client = true,
    .run = show,
};
