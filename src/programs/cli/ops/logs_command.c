/* "dgate logs": shows module logs. */
#include <inttypes.h>
#include <string.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/event_stream.h"
#include "programs/cli/client/log_print.h"
#include "programs/cli/ops/log_failures.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

/* The first FILTERS options are sent as query parameters of the same name. */
enum { LEVEL, ROUTE, REQUEST, SINCE, GREP, NODES, FILTERS, LIMIT = FILTERS, FOLLOW };

enum { PATH_MAX_BYTES = 65536, LIMIT_DEFAULT = 100, LIMIT_MAX = 1000 };

static const struct usage_option OPTIONS[] = {
    [LEVEL] = {"--level", NULL, "LEVEL", "minimum level: debug, info, warn or error"},
    [ROUTE] = {"--route", NULL, "NAME", "show only lines for this route, and its last failures"},
    [REQUEST] = {"--request", NULL, "ID",
                 "show only lines for this request (the response's X-Request-Id)"},
    [SINCE] = {"--since", NULL, "TIME",
               "show only lines newer than a duration (10m) or time (2026-12-23T01:00:00Z)"},
    [GREP] = {"--grep", NULL, "PATTERN",
              "show only lines that match this case-insensitive regular expression"},
    [NODES] = {"--nodes", NULL, "WHICH", "in a cluster: all (default), or local for one node"},
    [LIMIT] = {"--limit", NULL, "NUMBER", "number of recent lines to show (default: 100)"},
    [FOLLOW] = {"--follow", "-f", NULL, "stream new lines as they are logged"},
};

static const struct usage USAGE = {
    .program = "dgate logs",
    .synopsis = "[MODULE]... [OPTION]...",
    .summary = "show module output and errors",
    .text = "MODULE is a name, or the path of a file that a site lists. The default is all "
            "modules. Use --namespace to filter by namespace. --output json "
            "prints one JSON object per line.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

struct query {
    const char *filters[FILTERS];
    uint64_t limit;
    bool follows;
};

/* The source of the failures among the lines. */
struct failures {
    const struct global_options *globals;
    struct client *client; /* NULL: the query has no failures */
    struct log_failures_filter filter;
    json_t *known; /* while following: the lines of the last request for them */
};

static bool write_path(struct buf *path, const struct query *q, const char *ns,
                       const struct arguments *a)
{
    bool ok = buf_addf(path, "/api/v1/%s&limit=%" PRIu64,
                       q->follows ? "events?topics=logs" : "logs?", q->limit);
    if (ns != NULL && strcmp(ns, "*") != 0)
        ok = ok && api_query_add(path, "namespace", ns);
    for (size_t i = 0; i < FILTERS; i++)
        ok = ok && api_query_add(path, OPTIONS[i].name + 2, q->filters[i]);
    for (size_t i = 0; i < a->operands.n; i++)
        ok = ok && api_query_add(path, "module", a->operands.v[i]);
    return ok;
}

static void on_event(void *user, const char *name, json_t *data)
{
    const struct failures *f = user;
    if (strcmp(name, "log") == 0)
        log_print_line(f->globals->format, data);
    else if (strcmp(name, "dropped") == 0)
        log_print_dropped(data);
    else if (strcmp(name, "nodes") == 0)
        log_print_missing_nodes(data);
}

static bool is_known(const struct failures *f, const json_t *line)
{
    json_each (item, f->known) {
        if (json_equal(item, line))
            return true;
    }
    return false;
}

/* Prints the failures that are new or were repeated. A module's exception is in its own log. */
static void on_tick(void *user)
{
    struct failures *f = user;
    json_t *lines = log_failures_fetch(f->client, &f->filter);
    if (lines == NULL)
        return;
    json_each (line, lines) {
        const json_t *code = json_object_get(json_object_get(line, "failure"), "code");
        if (!is_known(f, line) && !str_eq(str_of(json_string_value(code)), STR("module_failed")))
            log_print_line(f->globals->format, line);
    }
    json_decref(f->known);
    f->known = lines;
}

/* Reports modules that do not exist and have no recent logs. */
static enum exit_status report_unknown_modules(const json_t *response)
{
    const json_t *unknown = json_object_get(response, "unknown");
    size_t i = 0;
    const json_t *name = NULL;
    json_array_foreach(unknown, i, name)
        diag_error("module %s not found, and it has no recent logs", json_string_value(name));
    if (i > 0)
        diag_hint("run dgate module list --namespace '*' to list the modules");
    return i > 0 ? EXIT_STATUS_FAILED : EXIT_STATUS_OK;
}

/* Rejects unknown modules before following them, because no line would ever arrive. */
static enum exit_status check_modules(struct client *c, const char *ns, const struct arguments *a)
{
    const struct query q = {.limit = 1};
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok = write_path(&path, &q, ns, a);
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    enum exit_status status =
        ok ? api_call_send(c, &get, &response) : diag_usage("the request URL is too long");
    if (status == EXIT_STATUS_OK)
        status = report_unknown_modules(response.json);
    client_response_finish(&response);
    buf_finish(&path);
    return status;
}

static void add_failures(const struct failures *f, json_t *lines, uint64_t limit)
{
    json_t *failures = log_failures_fetch(f->client, &f->filter);
    log_failures_merge(lines, failures);
    json_decref(failures);
    while (json_array_size(lines) > limit)
        (void)json_array_remove(lines, 0);
}

static enum exit_status show(const struct failures *f, struct client *c, const char *path,
                             uint64_t limit)
{
    struct client_response response = {0};
    size_t i = 0;
    const json_t *line = NULL;
    const struct client_request get = {.method = "GET", .path = path};
    enum exit_status status = api_call_send(c, &get, &response);
    if (status == EXIT_STATUS_OK && f->client != NULL)
        add_failures(f, json_object_get(response.json, "data"), limit);
    json_array_foreach(json_object_get(response.json, "data"), i, line)
        log_print_line(f->globals->format, line);
    if (status == EXIT_STATUS_OK)
        status = report_unknown_modules(response.json);
    if (status == EXIT_STATUS_OK && i == 0 && terminal_is_stdout())
        diag_note("no recent log lines match");
    const json_t *dropped = json_object_get(response.json, "dropped");
    if (json_integer_value(dropped) > 0)
        diag_note("%lld lines (across all modules) were overwritten before they could be read",
                  (long long)json_integer_value(dropped));
    client_response_finish(&response);
    return status;
}

static enum exit_status query_logs(struct command_call *call)
{
    const struct arguments *a = &call->arguments;
    const char *const *values = call->values;
    const char *ns = call->target.ns;
    struct query q = {.limit = call->numbers[LIMIT], .follows = command_has(call, FOLLOW)};
    struct failures f = {.globals = call->globals,
                         .filter = {ns, values[ROUTE], values[REQUEST], values[SINCE],
                                    values[NODES], values[LEVEL], values[GREP]}};
    struct buf path;
    for (size_t i = 0; i < FILTERS; i++)
        q.filters[i] = values[i];
    if (a->operands.n == 0 && (f.filter.route != NULL || f.filter.request != NULL))
        f.client = client_create(&call->target, call->globals->verbose);
    buf_init(&path, PATH_MAX_BYTES);
    enum exit_status status =
        write_path(&path, &q, ns, a) ? EXIT_STATUS_OK : diag_usage("the request URL is too long");
    if (status == EXIT_STATUS_OK && q.follows && a->operands.n > 0)
        status = check_modules(call->client, ns, a);
    if (status == EXIT_STATUS_OK && q.follows) {
        status = event_stream_follow_ticking(call->client, buf_cstr(&path), on_event,
                                             f.client != NULL ? on_tick : NULL, &f);
    } else if (status == EXIT_STATUS_OK) {
        status = show(&f, call->client, buf_cstr(&path), q.limit);
    }
    json_decref(f.known);
    client_destroy(f.client);
    buf_finish(&path);
    return status;
}

static enum exit_status check(struct command_call *call)
{
    return log_print_check(call->globals->format);
}

const struct command logs_command = {
    .usage = &USAGE,
    .numbers = {[LIMIT] = {.min = 1, .max = LIMIT_MAX, .fallback = LIMIT_DEFAULT}},
    .checks_after_help = true,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .needs_client = true,
    .run = query_logs,
};
