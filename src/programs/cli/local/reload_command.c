/* "dgate reload": makes a running server read its file again. */
#include <stdlib.h>
#include <unistd.h>

#include "config/file/env_file.h"
#include "config/file/load/module_bundles.h"
#include "config/file/reload/reload_socket.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/offline_config.h"
#include "programs/cli/apply/plan_credentials.h"
#include "programs/cli/apply/plan_effects.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/environment.h"
#include "programs/cli/client/print.h"
#include "programs/cli/local/server_file.h"
#include "programs/cli/local/server_output.h"
#include "programs/cli/term/diag.h"

enum { DRY_RUN, EFFECTS };

static const struct usage_option OPTIONS[] = {
    SERVER_FILE_OPTIONS,
    {"--dry-run", NULL, NULL, "show the plan and its effect on requests, and change nothing"},
    PLAN_EFFECTS_OPTIONS,
    {"--env", NULL, "NAME", "the environment with which the server was started"},
};

static const struct usage USAGE = {
    .program = "dgate reload",
    .synopsis = "[FILE] [--dry-run [OPTION]...]",
    .summary = "reload the running gateway, and wait for the result",
    .text = "Bundles the modules, and makes the server that runs with this file read it again. If "
            "the server rejects the file or its resources, it keeps its configuration and this "
            "command prints why. Run it as the server's user or as root.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 reloaded or unchanged, 1 rejected or only partly in effect, 2 usage error, 4 no "
              "server or no response",
};

static enum exit_status print_outcome(const char *name, enum reload_result_outcome outcome)
{
    switch (outcome) {
    case RELOAD_RESULT_RELOADED:
        diag_note("%s: reloaded", name);
        return EXIT_STATUS_OK;
    case RELOAD_RESULT_UNCHANGED:
        diag_note("%s: nothing to reload", name);
        return EXIT_STATUS_OK;
    case RELOAD_RESULT_REJECTED:
        diag_error("%s is not reloaded; the previous configuration stays", name);
        return EXIT_STATUS_FAILED;
    case RELOAD_RESULT_LOST:
    default:
        diag_error("the server ended or was upgraded before it responded; see its log");
        return EXIT_STATUS_UNREACHABLE;
    }
}

static enum exit_status print_result(const struct server_file *f, const char *name, json_t *result)
{
    const enum reload_result_outcome outcome = reload_result_outcome_of(result);
    const enum global_options_format format = f->globals->format;
    const bool needs_restart = json_array_size(json_object_get(result, "needsRestart")) > 0;
    if (result != NULL && (format == GLOBAL_OPTIONS_JSON || format == GLOBAL_OPTIONS_YAML))
        print_value(format, result);
    json_each (warning, json_object_get(result, "warnings"))
        diag_note("warning: %s", json_string_value(warning));
    server_output_problems(f, result);
    if (outcome == RELOAD_RESULT_REJECTED ||
        (!needs_restart && json_array_size(json_object_get(result, "notInEffect")) == 0))
        return print_outcome(name, outcome);
    diag_error("%s is only partly in effect%s", name,
               needs_restart ? "; restart the server for the rest" : "");
    return EXIT_STATUS_FAILED;
}

static const char *name_of(const struct server_file *f)
{
    return f->path != NULL ? f->path : "the default configuration";
}

static enum exit_status no_server(const struct server_file *f)
{
    diag_error("no server runs with %s", name_of(f));
    diag_hint("name the server's file with --config");
    return EXIT_STATUS_UNREACHABLE;
}

/* A server keeps the environment of its start, so a reload with another one would not use it. */
static enum exit_status check_environment(const struct server_file *f)
{
    const char *name = environment_name();
    if (name == NULL)
        return EXIT_STATUS_OK;
    json_auto_t *preview = offline_config_preview(f->path);
    if (preview == NULL)
        return no_server(f);
    const struct str running = json_text_member(preview, "environment");
    const bool is_rejected = json_object_get(preview, "variables") == NULL; /* a reload says why */
    if (is_rejected || str_eq(running, str_of(name)) || (running.len == 0 && !env_file_is_named()))
        return EXIT_STATUS_OK;
    diag_error("--env %s: the server was started %s%.*s", name,
               running.len > 0 ? "with --env " : "without --env", STR_ARG(running));
    diag_hint("nothing was changed; restart the server to change its environment");
    return EXIT_STATUS_FAILED;
}

/* Sets *is_rejected to false if the server may use the new bundles. */
static enum exit_status request(struct server_file *f, bool *is_rejected)
{
    const char *name = name_of(f);
    if (!server_file_bundle(f, NULL))
        return print_outcome(name, RELOAD_RESULT_REJECTED);
    const int fd = reload_socket_connect(f->path, 0);
    if (fd < 0)
        return no_server(f);
    json_auto_t *result = reload_socket_read(fd);
    (void)close(fd);
    *is_rejected = reload_result_outcome_of(result) == RELOAD_RESULT_REJECTED;
    return print_result(f, name, result);
}

static void print_masked(void (*print)(const char *format, ...), const char *prefix,
                         const json_t *text, json_t *variables)
{
    char *message = mem_dup(json_text_str(text).p, json_string_length(text));
    plan_credentials_mask(message, variables);
    print("%s%s", prefix, message);
    free(message);
}

static enum exit_status preview(const struct server_file *f, struct plan_effects *p)
{
    if (json_object_update_new(p->input, offline_config_preview(f->path)) != 0)
        return no_server(f);
    json_t *variables = json_object_get(p->input, "variables");
    const json_t *warnings = json_object_get(p->input, "warnings");
    const json_t *problems = json_object_get(p->input, "problems");
    const json_t *error = json_object_get(p->input, "error"); /* UNTIL 0.4 */
    for (size_t i = 0; i < json_array_size(warnings); i++)
        print_masked(diag_note, "warning: ", json_array_get(warnings, i), variables);
    if (error != NULL)
        print_masked(diag_error, "", error, variables);
    json_each (problem, problems)
        print_masked(diag_error, "", json_object_get(problem, "message"), variables);
    if (error != NULL || problems != NULL ||
        !offline_config_bundle(f->path, json_object_get(p->input, "after")))
        return EXIT_STATUS_FAILED;
    const enum exit_status status = plan_effects_of_reload(p, f->globals);
    const bool needs_restart = json_array_size(json_object_get(p->input, "needsRestart")) > 0;
    if (needs_restart)
        diag_error("%s would be only partly in effect; the rest needs a restart", name_of(f));
    diag_note("dry run: nothing was changed");
    return needs_restart && status == EXIT_STATUS_OK ? EXIT_STATUS_FAILED : status;
}

static enum exit_status dry_run(const struct server_file *f)
{
    struct plan_effects p;
    enum exit_status status = EXIT_STATUS_OK;
    plan_effects_init(&p);
    for (enum plan_effects_option o = 0; o <= PLAN_EFFECTS_FAIL_ON && status == EXIT_STATUS_OK;
         o++) {
        if (f->own[EFFECTS + o] != NULL)
            status = plan_effects_read_option(p.input, o, f->own[EFFECTS + o]);
    }
    if (status == EXIT_STATUS_OK)
        status = preview(f, &p);
    plan_effects_finish(&p);
    return status;
}

/* The server reads the bundles from their file, so they are saved before it can reject them. */
static enum exit_status reload(struct server_file *f, const struct arguments *a)
{
    struct err e = {0};
    bool is_rejected = true;
    (void)a;
    const enum exit_status checked = check_environment(f);
    if (checked != EXIT_STATUS_OK)
        return checked;
    wrangler_tool_restore(f->path);
    if (f->own[DRY_RUN] != NULL)
        return dry_run(f);
    if (f->own[EFFECTS + PLAN_EFFECTS_REQUESTS] != NULL ||
        f->own[EFFECTS + PLAN_EFFECTS_FAIL_ON] != NULL)
        return diag_usage("--requests and --fail-on need --dry-run");
    struct module_bundles_snapshot *before = module_bundles_snapshot_create(f->path);
    const enum exit_status status = request(f, &is_rejected);
    if (is_rejected && module_bundles_snapshot_restore(before, &e) != ERR_OK)
        diag_error("%s", e.msg);
    module_bundles_snapshot_destroy(before);
    return status;
}

static enum exit_status run(struct global_options *g, char **args)
{
    return server_file_run(g, &USAGE, args, reload);
}

const struct command reload_command = {.usage = &USAGE, .run_unparsed = run};
