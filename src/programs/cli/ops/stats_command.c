/* "dgate stats": shows request statistics since the server started. */
#include "core/base/container.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/ops/stats_table.h"
#include "programs/cli/ops/verdict_table.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

enum { SORT, LIMIT, SECONDS, CLUSTER };
enum { PATH_MAX_BYTES = 8192, LIMIT_DEFAULT = 20, LIMIT_MAX = 1000, SECONDS_MAX = 60 };

static const struct usage_option OPTIONS[] = {
    [SORT] = {"--sort", NULL, "WHAT",
              "sort in descending order by requests (default), errors, active, mean, p50, p90, "
              "p99, p999, upstream, modules, processor, received or sent; or by name"},
    [LIMIT] = {"--limit", NULL, "NUMBER", "maximum number of rows per kind (default: 20)"},
    [SECONDS] = {"--seconds", NULL, "NUMBER", "measure for this many seconds and show rates"},
    [CLUSTER] = {"--cluster", NULL, NULL, "aggregate over all nodes"},
};

static const struct usage USAGE = {
    .program = "dgate stats",
    .synopsis = "[KIND [NAME]] [OPTION]...",
    .summary = "show requests, errors and latency by server, namespace, service, route and module",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

struct query {
    const char *kind; /* NULL: all */
    const char *name; /* NULL: all */
    const char *sort;
    uint64_t limit;
    bool all_nodes;
    bool by_file;     /* only the modules of the overview, which has one row for each file */
    uint64_t seconds; /* 0: since the server started */
};

static bool write_path(struct buf *path, const struct query *q, const char *ns)
{
    const char *kind = q->by_file ? NULL : q->kind;
    return buf_addf(path, "/api/v1/stats%s%s?limit=%llu", kind != NULL ? "/" : "",
                    kind != NULL ? kind : "", (unsigned long long)q->limit) &&
           (q->seconds == 0 || buf_addf(path, "&seconds=%llu", (unsigned long long)q->seconds)) &&
           api_query_add(path, "name", q->name) && api_query_add(path, "sort", q->sort) &&
           api_query_add(path, "namespace", ns) &&
           api_query_add(path, "nodes", q->all_nodes ? "all" : NULL);
}

static void print_table(const struct query *q, const json_t *data)
{
    static const char *const kinds[][2] = {{"namespace", "namespaces"},
                                           {"service", "services"},
                                           {"route", "routes"},
                                           {"module", "modules"}};
    struct table *t = stats_table_create(q->seconds);
    if (json_is_array(data)) {
        stats_table_add_all(t, q->kind, data, q->seconds);
    } else if (q->kind != NULL) {
        stats_table_add(t, q->kind, data, q->seconds);
    } else {
        if (json_object_get(data, "server") != NULL)
            stats_table_add(t, "server", json_object_get(data, "server"), q->seconds);
        for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
            stats_table_add_all(t, kinds[i][0], json_object_get(data, kinds[i][1]), q->seconds);
    }
    table_print(t, terminal_width());
    table_destroy(t);
    verdict_table_print(q->kind != NULL ? data : json_object_get(data, "modules"));
}

static enum exit_status show(struct command_call *call)
{
    const char *kind = command_operand(call, 0, NULL);
    struct query q = {.kind = kind != NULL ? stats_table_kind(kind) : NULL,
                      .name = command_operand(call, 1, NULL),
                      .limit = call->numbers[LIMIT],
                      .sort = command_has(call, SORT) ? call->values[SORT] : "requests",
                      .seconds = call->numbers[SECONDS],
                      .all_nodes = command_has(call, CLUSTER)};
    q.by_file = print_is_table(call->globals->format) && q.name == NULL &&
                str_eq(str_of(q.kind), STR("module"));
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    const bool ok = write_path(&path, &q, call->target.ns);
    const struct client_request get = {
        .method = "GET", .path = buf_cstr(&path), .expected_s = (unsigned)q.seconds};
    const enum exit_status status = ok ? api_call_send(call->client, &get, &response)
                                       : diag_usage("the request URL is too long");
    buf_finish(&path);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *data = json_object_get(response.json, "data");
    if (print_is_table(call->globals->format))
        print_table(&q, q.by_file ? json_object_get(data, "modules") : data);
    else
        print_value(call->globals->format, data);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

static enum exit_status check(struct command_call *call)
{
    const char *kind = command_operand(call, 0, NULL);
    if (kind != NULL && stats_table_kind(kind) == NULL)
        return diag_usage("expected server, namespace, service, route or module, not %s", kind);
    return command_check_operands(&call->arguments, 2);
}

const struct command stats_command = {
    .usage = &USAGE,
    .numbers = {[LIMIT] = {.min = 1, .max = LIMIT_MAX, .fallback = LIMIT_DEFAULT},
                [SECONDS] = {.min = 1, .max = SECONDS_MAX}},
    .checks_after_help = true,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .needs_client = true,
    .run = show,
};
