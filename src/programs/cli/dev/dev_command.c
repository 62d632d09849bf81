/* "dgate-cli dev": uploads resources and modules whenever their files are saved. */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/environment.h"
#include "programs/cli/client/file_operand.h"
#include "programs/cli/dev/dev_log.h"
#include "programs/cli/dev/dev_upload.h"
#include "programs/cli/dev/file_watch.h"
#include "programs/cli/resource/module_bundle.h"
#include "programs/cli/resource/wrangler_tool.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/interrupt.h"
#include "programs/cli/term/sibling.h"
#include "programs/cli/term/terminal.h"

enum { FILE_OPTION, TEST };

static const struct usage_option OPTIONS[] = {
    [FILE_OPTION] = {"--file", "-f", "FILE", "file with resources (default: dgate.yaml)"},
    [TEST] = {"--test", NULL, NULL, "run dgate test after each save"},
};

static const struct usage USAGE = {
    .program = "dgate-cli dev",
    .synopsis = "[FILE] [--test]",
    .summary = "watch a resource file and its modules, and upload them on every save",
    .text = "Errors are reported with file and line, and the previous version keeps serving. On "
            "exit, offers to restore the state from before the session.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

struct dev {
    const char *path;
    bool tests;
    struct file_watch *watch;
    struct dev_upload *upload;
    struct dev_log *log;
};

static void print_diagnostics(const struct config_warnings *warnings,
                              const struct model_problems *problems)
{
    for (size_t i = 0; i < warnings->n; i++)
        diag_hint("warning: %s", warnings->v[i].text);
    for (size_t i = 0; i < problems->n; i++)
        diag_hint("%s%s%s", problems->v[i].path, *problems->v[i].path != '\0' ? ": " : "",
                  problems->v[i].text);
}

/* Also watches other files that the file names. */
static void watch_sources(struct dev *d, const json_t *paths)
{
    char why[128];
    json_each (source, paths) {
        const char *path = json_string_value(source);
        if (path != NULL && !file_watch_add(d->watch, path))
            diag_error("cannot watch %s: %s", path, strerror_r(errno, why, sizeof(why)));
    }
}

/* Bundles the modules, and watches what they import. A folder on the path may not exist yet. */
static bool bundle_modules(struct dev *d, struct resource_file *f, struct model_problems *problems)
{
    json_t *inputs = json_array();
    const bool ok = module_bundle_lists(f->lists, f->sources, f->folders, inputs, problems);
    json_each (input, inputs)
        (void)!file_watch_add(d->watch, json_string_value(input));
    json_decref(inputs);
    return ok;
}

/* Uploads the changes and prints a status line, followed by any errors. what is the trigger, such
 * as "greet.ts saved". */
static enum exit_status send(struct dev *d, const char *what)
{
    char clock[TERMINAL_CLOCK_SIZE];
    struct resource_file f = {0};
    struct config_warnings warnings = {0};
    struct model_problems problems = {0};
    struct err e = {0};
    size_t sent = 0;
    enum exit_status status = EXIT_STATUS_OK;
    const uint64_t start_ns = now_mono_ns();
    terminal_clock(clock);
    bool ok = resource_file_load(d->path, &f, &warnings, &problems, &e) == ERR_OK;
    watch_sources(d, f.sources);
    watch_sources(d, f.inputs);
    ok = ok && bundle_modules(d, &f, &problems);
    if (ok)
        status = dev_upload_send(d->upload, d->path, &f, &sent, &problems);
    const unsigned ms = (unsigned)((now_mono_ns() - start_ns) / NS_PER_MS);
    if (status == EXIT_STATUS_OK && problems.n > 0) {
        const bool is_deleted = str_ends(str_of(what), STR("deleted"));
        diag_note("%s %s: not live%s", clock, what,
                  is_deleted ? "; the previous version keeps serving" : "");
    } else if (status == EXIT_STATUS_OK) {
        diag_note("%s %s: %s in %u ms", clock, what, sent > 0 ? "live" : "nothing changed", ms);
    }
    print_diagnostics(&warnings, &problems);
    if (ok && status == EXIT_STATUS_OK)
        dev_log_watch(d->log, &f);
    config_warnings_finish(&warnings);
    model_problems_finish(&problems);
    resource_file_finish(&f);
    return status;
}

static enum exit_status watch_loop(struct dev *d)
{
    char what[PATH_MAX];
    const enum exit_status status = send(d, d->path);
    if (status != EXIT_STATUS_OK)
        return status;
    diag_note("watching for changes; press Ctrl-C to exit");
    while (file_watch_wait(d->watch, dev_log_poll, d->log)) {
        file_watch_describe(d->watch, what, sizeof(what));
        if (send(d, what) == EXIT_STATUS_OK && d->tests)
            (void)sibling_run(SIBLING_RUNTIME, (const char *[]){NULL, "test", NULL});
    }
    interrupt_release();
    if (dev_upload_has_changed(d->upload) && terminal_can_prompt() &&
        terminal_confirm("\nRestore the previous state? [y/N] "))
        return dev_upload_undo(d->upload);
    return EXIT_STATUS_OK;
}

static enum exit_status start(struct command_call *call)
{
    const char *path = call->values[FILE_OPTION];
    struct dev d = {.path = path != NULL ? path : FILE_OPERAND_DEFAULT,
                    .tests = command_has(call, TEST)};
    char why[128];
    if (access(d.path, R_OK) != 0)
        return diag_usage("cannot read %s; use --file FILE to choose another file", d.path);
    wrangler_tool_set("namespace", call->globals->ns);
    enum exit_status status = command_connect(call, true);
    d.watch = status == EXIT_STATUS_OK ? file_watch_create() : NULL;
    if (status == EXIT_STATUS_OK && (d.watch == NULL || !file_watch_add(d.watch, d.path))) {
        diag_error("cannot watch %s: %s", d.path, strerror_r(errno, why, sizeof(why)));
        status = EXIT_STATUS_FAILED;
    }
    if (status == EXIT_STATUS_OK) {
        d.upload = dev_upload_create(call->client, call->target.ns);
        d.log = dev_log_create(&call->target, call->globals->verbose);
        status = watch_loop(&d);
        dev_log_destroy(d.log);
        dev_upload_destroy(d.upload);
    }
    file_watch_destroy(d.watch);
    return status;
}

static enum exit_status take_file(struct command_call *call)
{
    const enum exit_status status = file_operand_take(&call->arguments, &call->values[FILE_OPTION]);
    environment_select(call->values[FILE_OPTION]);
    return status;
}

const struct command dev_command = {
    .usage = &USAGE,
    .checks_after_help = true,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = take_file,
    .run = start,
};
