/* "dgate trace": records and prints the next requests.
 * Starts a trace session, and polls it until it ends. Ctrl-C stops the session. */
#include <poll.h>
#include <stdio.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/log_print.h"
#include "programs/cli/ops/report_text.h"
#include "programs/cli/ops/trace_text.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/interrupt.h"

/* The first FILTERS options are sent as members of the same name. */
enum {
    STATUS,
    METHOD,
    PATH,
    CALLER,
    FILTERS,
    COUNT = FILTERS,
    SECONDS,
    UNMATCHED,
    HEADERS,
    HEADER,
    QUERY
};

enum { COUNT_MAX = 20, SECONDS_MAX = 600, POLL_MS = 200, CLUSTER_POLL_MS = 1000 };

static const struct usage_option OPTIONS[] = {
    [STATUS] = {"--status", NULL, "LIST", "only these statuses or classes, such as 5xx or 401,429"},
    [METHOD] = {"--method", NULL, "METHOD", "only requests with this method"},
    [PATH] = {"--path", NULL, "PREFIX", "only paths that start with this text"},
    [CALLER] = {"--caller", NULL, "NAME", "only requests of this authenticated caller"},
    [COUNT] = {"--count", NULL, "NUMBER", "end after this many requests (default: 5, at most 20)"},
    [SECONDS] = {"--seconds", NULL, "NUMBER", "end after this time (default: 60, at most 600)"},
    [UNMATCHED] = {"--unmatched", NULL, NULL, "only requests that match no route"},
    [HEADERS] = {"--headers", NULL, NULL, "also list all request and response headers"},
    [HEADER] = {"--show-header", NULL, "NAME", "add a header to the safe list; repeatable"},
    [QUERY] = {"--show-query", NULL, "NAME", "add a query parameter to the safe list; repeatable"},
};

static const struct usage USAGE = {
    .program = "dgate trace",
    .synopsis = "[ROUTE] [OPTION]...",
    .summary = "record the next requests on all nodes, step by step",
    .text = "Shows the route, each policy's and module's decision, changed headers and each "
            "upstream attempt, with times. Without ROUTE, it records any request of the namespace. "
            "Header and query values are hidden unless they are on the safe list. It needs the "
            "editor role. --output json prints one JSON object per line.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 requests were recorded, 1 none matched or an error, 4 server unavailable",
};

struct watch {
    struct client *client;
    enum global_options_format format;
    bool with_headers;
    char path[REPORT_TEXT_PART_SIZE];
    size_t count;
    json_t *printed; /* an array */
    bool is_recording;
};

static bool was_printed(const struct watch *w, const json_t *trace)
{
    json_each (item, w->printed) {
        if (json_equal(item, trace))
            return true;
    }
    return false;
}

/* Missing nodes were reported at the start, so warnings are not repeated. */
static enum exit_status print_new(struct watch *w, const char *method)
{
    struct client_response response = {0};
    const struct client_request request = {.method = method, .path = w->path};
    enum exit_status status = client_send(w->client, &request, &response);
    if (status == EXIT_STATUS_OK)
        status = api_call_check(&response);
    const json_t *session = json_object_get(response.json, "data");
    const json_t *traces = json_object_get(session, "requests");
    for (size_t i = 0; i < json_array_size(traces) && json_array_size(w->printed) < w->count; i++) {
        json_t *trace = json_array_get(traces, i);
        if (was_printed(w, trace))
            continue;
        json_push_shared(w->printed, trace);
        if (w->format == GLOBAL_OPTIONS_JSON)
            log_print_line(w->format, trace);
        else
            trace_text_print(trace, w->with_headers);
    }
    (void)fflush(stdout);
    w->is_recording = strcmp(json_get_text(session, "state"), "recording") == 0;
    client_response_finish(&response);
    return status;
}

static enum exit_status follow(struct watch *w, int signals, int interval_ms)
{
    struct pollfd fds[] = {{.fd = signals, .events = POLLIN}, {.fd = STDOUT_FILENO}};
    enum exit_status status = EXIT_STATUS_OK;
    w->is_recording = true;
    while (status == EXIT_STATUS_OK && w->is_recording) {
        if (poll(fds, ARRAY_LEN(fds), interval_ms) > 0)
            return print_new(w, "DELETE");
        status = print_new(w, "GET");
    }
    return status;
}

static enum exit_status record(struct watch *w, const json_t *body)
{
    struct client_response response = {0};
    const struct client_request post = {.method = "POST", .path = "/api/v1/traces", .body = body};
    enum exit_status status = api_call_send(w->client, &post, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const int signals = interrupt_catch();
    const json_t *session = json_object_get(response.json, "data");
    const bool is_cluster = json_object_get(response.json, "missingNodes") != NULL;
    w->count = (size_t)json_get_int(session, "count");
    (void)snprintf(w->path, sizeof(w->path), "/api/v1/traces/%s", json_get_text(session, "id"));
    diag_note("waiting up to %lld s for %zu request%s; Ctrl-C stops",
              (long long)json_get_int(session, "seconds"), w->count, w->count == 1 ? "" : "s");
    client_response_finish(&response);
    w->printed = json_array();
    status = follow(w, signals, is_cluster ? CLUSTER_POLL_MS : POLL_MS);
    if (status == EXIT_STATUS_OK && json_array_size(w->printed) == 0) {
        diag_error("no request matched");
        diag_hint("run dgate failures for earlier ones, and for requests without a route");
        status = EXIT_STATUS_FAILED;
    }
    json_decref(w->printed);
    if (signals >= 0)
        (void)close(signals);
    return status;
}

static void append(json_t *body, const char *name, const char *value)
{
    json_push(json_ensure_array(body, name), json_text_string(str_of(value)));
}

static enum exit_status read_option(struct command_call *call, int option)
{
    const char *name = OPTIONS[option].name + 2;
    json_t *body = call->body;
    if (option < FILTERS)
        json_put_str(body, name, str_of(call->values[option]));
    else if (option == UNMATCHED)
        json_put_bool(body, name, true);
    else if (option == HEADER || option == QUERY)
        append(body, option == HEADER ? "showHeaders" : "showQuery", call->values[option]);
    else if (option == COUNT || option == SECONDS)
        json_put_int(body, name, (json_int_t)call->numbers[option]);
    return EXIT_STATUS_OK;
}

static enum exit_status check(struct command_call *call)
{
    const enum global_options_format format = call->globals->format;
    if (format == GLOBAL_OPTIONS_YAML || format == GLOBAL_OPTIONS_NAME)
        return diag_usage("trace supports only text output and --output json");
    return EXIT_STATUS_OK;
}

static enum exit_status run(struct command_call *call)
{
    const char *route = command_operand(call, 0, NULL);
    struct watch w = {.client = call->client,
                      .format = call->globals->format,
                      .with_headers = command_has(call, HEADERS) || command_has(call, HEADER)};
    if (call->target.ns != NULL)
        json_put_str(call->body, "namespace", str_of(call->target.ns));
    if (route != NULL)
        json_put_str(call->body, "route", str_of(route));
    return record(&w, call->body);
}

const struct command trace_command = {
    .usage = &USAGE,
    .numbers = {[COUNT] = {.min = 1, .max = COUNT_MAX}, [SECONDS] = {.min = 1, .max = SECONDS_MAX}},
    .on_option = read_option,
    .max_operands = 1,
    .check = check,
    .needs_client = true,
    .run = run,
};
