/* The "expand" command: prints what the sites of a file stand for. */
#include "config/file/env_file.h"
#include "config/file/load/resource_file.h"
#include "config/model/operations/aliases.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/environment.h"
#include "programs/cli/client/file_operand.h"
#include "programs/cli/client/print.h"
#include "programs/cli/term/diag.h"

enum { FILE_OPTION };

static const struct usage_option OPTIONS[] = {
    {"--file", "-f", "FILE", "file with sites, or - for standard input (default: dgate.yaml)"},
};

static const struct usage USAGE = {
    .program = "dgate expand",
    .synopsis = "[FILE]",
    .summary = "print the resources and settings that the sites of a file expand into",
    .text =
        "Needs no server. The output can take the place of the key sites in the file. Variables "
        "appear with their values.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

/* Gives the resources the manual's names, also where the file has the older ones. */
static void show_aliases(json_t *expansion)
{
    json_each_member (name, list, expansion) {
        enum model_kind kind = MODEL_NAMESPACE;
        if (!model_kind_parse((struct str){name, strlen(name) - 1}, &kind))
            continue;
        for (size_t i = 0; i < json_array_size(list); i++)
            (void)json_array_set_new(list, i, aliases_show(kind, json_array_get(list, i)));
    }
}

static enum exit_status print_expansion(const struct global_options *g, const char *path)
{
    struct resource_file f = {0};
    struct config_warnings warnings = {0};
    struct model_problems problems = {0};
    struct err e = {0};
    const bool is_loaded = resource_file_load(path, &f, &warnings, &problems, &e) == ERR_OK;
    const bool ok = environment_check() && is_loaded;
    for (size_t i = 0; i < warnings.n; i++)
        diag_note("warning: %s", warnings.v[i].text);
    for (size_t i = 0; i < problems.n; i++) {
        diag_error("%s%s%s", problems.v[i].path, *problems.v[i].path != '\0' ? ": " : "",
                   problems.v[i].text);
    }
    if (ok && f.expansion == NULL)
        diag_error("%s has no sites", path);
    show_aliases(f.expansion);
    json_t *text = ok && f.expansion != NULL ? resource_file_escape(f.expansion) : NULL;
    if (text != NULL)
        print_value(g->format == GLOBAL_OPTIONS_JSON ? g->format : GLOBAL_OPTIONS_YAML, text);
    const enum exit_status status = text != NULL ? EXIT_STATUS_OK : EXIT_STATUS_USAGE;
    json_decref(text);
    config_warnings_finish(&warnings);
    model_problems_finish(&problems);
    resource_file_finish(&f);
    return status;
}

static enum exit_status check_option(struct command_call *call, int option)
{
    return call->counts[option] > 1 ? diag_usage("--file is given twice") : EXIT_STATUS_OK;
}

static enum exit_status run(struct command_call *call)
{
    const char *path = call->values[FILE_OPTION];
    const enum exit_status status = file_operand_take(&call->arguments, &path);
    if (status != EXIT_STATUS_OK)
        return status;
    path = path != NULL ? path : FILE_OPERAND_DEFAULT;
    env_file_enable();
    environment_select(path);
    return print_expansion(call->globals, path);
}

const struct command expand_command = {
    .usage = &USAGE,
    .on_option = check_option,
    .max_operands = COMMAND_ANY_OPERANDS,
    .run = run,
};
