/* "dgate export": prints the server's resources as a resource file.
 * Applying an export to the server that it came from changes nothing. */
#include "core/base/container.h"
#include "core/codec/url.h"
#include "programs/cli/apply/export_folder.h"
#include "programs/cli/apply/export_text.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/term/diag.h"

enum { SET, SPLIT };

enum { PATH_MAX_BYTES = 8192 };

static const struct usage_option OPTIONS[] = {
    [SET] = {"--set", NULL, "NAME", "export only the resources in this set"},
    [SPLIT] = {"--split", NULL, "DIR",
               "write one file per resource and per module source into DIR"},
};

static const struct usage USAGE = {
    .program = "dgate export",
    .synopsis = "[--set NAME] [--split DIR]",
    .summary = "export all resources in the format that apply reads",
    .text = "Prints YAML, or JSON with -o json. Secret data is omitted, and apply keeps the "
            "server's values. Use --namespace to export one namespace.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static enum exit_status write_folder(const struct command_call *call, const json_t *all)
{
    json_auto_t *files = json_object();
    const char *ns = call->target.ns;
    const struct export_index index = {.folder = call->values[SPLIT],
                                       .ns = str_eq(str_of(ns), STR("*")) ? NULL : ns,
                                       .set = call->values[SET],
                                       .files = files};
    const enum exit_status status = export_folder_write(index.folder, all, &index);
    return status == EXIT_STATUS_OK ? export_index_save(&index) : status;
}

static enum exit_status run(struct command_call *call)
{
    const char *set = call->values[SET];
    const char *ns = call->target.ns;
    struct client_response response = {0};
    struct buf path;
    buf_init(&path, PATH_MAX_BYTES);
    bool ok = buf_addf(&path, "/api/v1/export%s", set != NULL ? "?set=" : "") &&
              url_encode(&path, str_of(set));
    if (ns != NULL)
        ok = ok && buf_addf(&path, "%snamespace=", set != NULL ? "&" : "?") &&
             url_encode(&path, str_of(ns));
    const struct client_request get = {.method = "GET", .path = buf_cstr(&path)};
    enum exit_status status = ok ? api_call_send(call->client, &get, &response)
                                 : diag_usage("the request URL is too long");
    buf_finish(&path);
    json_t *all = export_folder_humanize(response.json);
    if (status == EXIT_STATUS_OK && call->values[SPLIT] != NULL)
        status = write_folder(call, all);
    else if (status == EXIT_STATUS_OK)
        status = export_text_print(all, call->globals->format != GLOBAL_OPTIONS_JSON);
    json_decref(all);
    client_response_finish(&response);
    return status;
}

const struct command export_command = {
    .usage = &USAGE,
    .checks_after_help = true,
    .needs_client = true,
    .run = run,
};
