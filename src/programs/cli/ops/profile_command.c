/* "dgate profile": records a CPU profile of the modules. */
#include <errno.h>

#include "core/base/container.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/log_print.h"
#include "programs/cli/ops/profile_table.h"
#include "programs/cli/term/diag.h"

#define DEFAULT_FILE "dgate.cpuprofile"

enum { SECONDS, FILE_OPTION };
enum { SECONDS_DEFAULT = 10, SECONDS_MAX = 60, PATH_SIZE = 64 };

static const struct usage_option OPTIONS[] = {
    [SECONDS] = {"--seconds", NULL, "NUMBER", "sample for this time (default: 10, at most 60)"},
    [FILE_OPTION] = {"--file", "-f", "FILE", "write the profile here (default: " DEFAULT_FILE ")"},
};

static const struct usage USAGE = {
    .program = "dgate profile",
    .synopsis = "[--seconds NUMBER] [-f FILE]",
    .summary = "find the module functions that use the most CPU time",
    .text =
        "Samples all workers of one node, prints the hottest functions with their source lines, "
        "and writes a file for Chrome DevTools or VS Code. Without a namespace, it covers all "
        "that you may read. --output json prints the profile, and writes it only with --file.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 samples were recorded, 1 no module ran or an error, 4 server unavailable",
};

static enum exit_status show(const struct global_options *g, const char *file, json_t *profile)
{
    char why[128];
    if (json_array_size(json_object_get(profile, "samples")) == 0) {
        diag_error("the profile is empty: modules used next to no CPU time on this node");
        diag_hint("send requests while it is being recorded");
        return EXIT_STATUS_FAILED;
    }
    if (g->format == GLOBAL_OPTIONS_JSON) {
        log_print_line(g->format, profile);
    } else {
        const json_int_t samples = profile_table_print(profile);
        (void)fflush(stdout);
        diag_note("%lld sample%s", samples, samples == 1 ? "" : "s");
        file = file != NULL ? file : DEFAULT_FILE;
    }
    if (file == NULL)
        return EXIT_STATUS_OK;
    if (json_dump_file(profile, file, JSON_COMPACT) != 0) {
        diag_error("cannot write %s: %s", file, strerror_r(errno, why, sizeof(why)));
        return EXIT_STATUS_FAILED;
    }
    diag_note("wrote %s", file);
    return EXIT_STATUS_OK;
}

static enum exit_status record(struct command_call *call)
{
    char path[PATH_SIZE];
    const unsigned seconds = (unsigned)call->numbers[SECONDS];
    const struct client_request post = {.method = "POST", .path = path, .expected_s = seconds + 1};
    struct client_response response = {0};
    (void)snprintf(path, sizeof(path), "/api/v1/profile?seconds=%u", seconds);
    diag_note("sampling for %u s", seconds);
    enum exit_status status =
        api_call_in_namespace(call->client, &post, call->target.ns, &response);
    if (status == EXIT_STATUS_OK) {
        status =
            show(call->globals, call->values[FILE_OPTION], json_object_get(response.json, "data"));
        client_response_finish(&response);
    }
    return status;
}

static enum exit_status check(struct command_call *call)
{
    const enum global_options_format format = call->globals->format;
    if (format == GLOBAL_OPTIONS_YAML || format == GLOBAL_OPTIONS_NAME)
        return diag_usage("profile supports only text output and --output json");
    return EXIT_STATUS_OK;
}

const struct command profile_command = {
    .usage = &USAGE,
    .numbers = {[SECONDS] = {.min = 1, .max = SECONDS_MAX, .fallback = SECONDS_DEFAULT}},
    .check = check,
    .needs_client = true,
    .run = record,
};
