/* "dgate doctor": lists what fails, and likely mistakes. */
#include <stdio.h>

#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/print.h"
#include "programs/cli/ops/report_text.h"

enum { STRICT, NO_CONNECT, NODES };

enum { INDENT = 9 };

static const struct usage_option OPTIONS[] = {
    [STRICT] = {"--strict", NULL, NULL, "exit with status 1 for warnings too"},
    [NO_CONNECT] = {"--no-connect", NULL, NULL, "do not let the server connect to each endpoint"},
    [NODES] = {"--nodes", NULL, "WHICH", "in a cluster: all (default), or local for one node"},
};

static const struct usage USAGE = {
    .program = "dgate doctor",
    .synopsis = "[OPTION]...",
    .summary = "list what fails now, and likely configuration mistakes",
    .text = "Finds failing routes and background jobs, shadowed routes and domains, open routes "
            "beside guarded ones, "
            "unused or unreachable services, and certificates that do not fit or expire. The "
            "default is all namespaces that you may read.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 no errors, 1 errors found, 4 server unavailable",
};

static size_t count_of(const json_t *findings, const char *severity)
{
    size_t n = 0;
    json_each (finding, findings)
        n += strcmp(json_get_text(finding, "severity"), severity) == 0;
    return n;
}

static void print_attempts(const json_t *f)
{
    const char *failed = json_get_text(f, "failedAt");
    const char *next = json_get_text(f, "nextAttemptAt");
    report_text_print(TERMINAL_PLAIN, INDENT, "%*s%s failed%s%s; %s%s", INDENT, "",
                      json_get_text(f, "job"), failed[0] != '\0' ? " at " : "", failed,
                      next[0] != '\0' ? "next attempt at " : "no attempt is planned", next);
}

static void print_finding(const json_t *f)
{
    char name[REPORT_TEXT_PART_SIZE];
    const char *severity = json_get_text(f, "severity");
    const char *kind = json_get_text(f, "kind");
    const char *node = json_get_text(f, "node");
    const bool is_file = strcmp(kind, "module") == 0 && json_object_get(f, "moduleFile") != NULL;
    const char *subject = strcmp(kind, "namespace") == 0
                              ? json_get_text(f, "name")
                              : report_text_name(f, is_file ? "moduleFile" : "name", name);
    report_text_print(strcmp(severity, "error") == 0 ? TERMINAL_RED : TERMINAL_BOLD, INDENT,
                      "%-*s%s%s%s (%s%s%s)", INDENT, severity, kind, subject[0] != '\0' ? " " : "",
                      subject, json_get_text(f, "check"), node[0] != '\0' ? ", on node " : "",
                      node);
    report_text_print(TERMINAL_PLAIN, INDENT, "%*s%s", INDENT, "", json_get_text(f, "message"));
    if (json_object_get(f, "job") != NULL)
        print_attempts(f);
    report_text_print_source(f, INDENT);
    report_text_print(TERMINAL_DIM, INDENT, "%*s%s", INDENT, "", json_get_text(f, "hint"));
}

static void print_findings(const json_t *findings, json_int_t total)
{
    const size_t errors = count_of(findings, "error");
    const size_t warnings = count_of(findings, "warning");
    const json_int_t omitted = total - (json_int_t)json_array_size(findings);
    for (size_t i = 0; i < json_array_size(findings); i++)
        print_finding(json_array_get(findings, i));
    if (total == 0) {
        (void)puts("no problems found");
        return;
    }
    (void)printf("\n%zu error%s, %zu warning%s", errors, errors == 1 ? "" : "s", warnings,
                 warnings == 1 ? "" : "s");
    if (omitted > 0)
        (void)printf("; %lld more findings are not shown", (long long)omitted);
    (void)putchar('\n');
}

static enum exit_status examine(struct command_call *call)
{
    struct client_response response = {0};
    const struct api_query_parameter query[] = {
        {"namespace", call->target.ns},
        {"connect", command_has(call, NO_CONNECT) ? NULL : "true"},
        {"nodes", call->values[NODES]},
        {NULL, NULL}};
    const enum exit_status status = api_query_get(call->client, "/api/v1/doctor", query, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *findings = json_object_get(response.json, "data");
    if (report_text_is_wanted(call->globals->format))
        print_findings(findings, json_get_int(response.json, "count"));
    else
        print_value(call->globals->format, findings);
    const bool fails = count_of(findings, "error") > 0 ||
                       (command_has(call, STRICT) && count_of(findings, "warning") > 0);
    client_response_finish(&response);
    return fails ? EXIT_STATUS_FAILED : EXIT_STATUS_OK;
}

const struct command doctor_command = {.usage = &USAGE, .needs_client = true, .run = examine};
