#include "cli/kong/import_command.h"

#include <dirent.h>
#include <string.h>

#include "base/container.h"
#include "cli/apply/export_folder.h"
#include "cli/apply/export_text.h"
#include "cli/ingress/ingress_report.h"
#include "cli/ingress/manifests.h"
#include "cli/kong/kong_import.h"
#include "cli/term/diag.h"
#include "config/resources.h"

enum { SPLIT, ROUTE_ORDER };

static const char *const ORDERS[] = {
    [KONG_FILE_ORDER_ORIGINAL] = "original",
    [KONG_FILE_ORDER_STRICT] = "strict",
    [KONG_FILE_ORDER_TRADITIONAL] = "traditional",
    [KONG_FILE_ORDER_BEFORE_3_3] = "before-3.3",
};

static const struct usage_option OPTIONS[] = {
    [SPLIT] = {"--split", NULL, "DIR", "write one file per resource into DIR"},
    [ROUTE_ORDER] = {"--route-order", NULL, "ORDER",
                     "Kong's route priority order: original (Kong 3's default), strict, "
                     "traditional or before-3.3"},
};

static const struct usage USAGE = {
    .program = "dgate-cli import",
    .synopsis = "[--split DIR] [--route-order ORDER] FILE",
    .summary = "convert a Kong declarative file to the format that apply reads",
    .text = "Reads formats 1.1 to 3.0, in YAML or JSON; use - for standard input. Anything that "
            "cannot be translated is listed on standard error, the affected routes respond with "
            "503, and the exit status is 1. The import contacts no server: preview the result with "
            "diff, and upload it with apply. For Kubernetes manifests, it only reports what their "
            "Ingresses would lose on DGate.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

static void print_report(const struct kong_report *report)
{
    size_t i = 0;
    const json_t *line = NULL;
    json_array_foreach(report->lines, i, line) diag_note("%s", json_string_value(line));
    json_array_foreach(report->closed, i, line)
        diag_note("route %s is closed: it responds with 503", json_string_value(line));
    if (report->unsupported > 0)
        diag_error("%zu %s could not be translated", report->unsupported,
                   report->unsupported == 1 ? "item" : "items");
}

/* Warns about a non-empty folder: routes and credentials left by an earlier import would be applied
 * with the new ones. */
static void warn_if_not_empty(const char *folder)
{
    DIR *dir = opendir(folder);
    if (dir == NULL)
        return;
    const struct dirent *entry = NULL;
    do {
        entry = readdir(dir); /* NOLINT(concurrency-mt-unsafe): the stream is not shared */
    } while (entry != NULL && entry->d_name[0] == '.');
    if (entry != NULL) {
        diag_note("%s is not empty: routes and credentials of an earlier import stay in it, and "
                  "apply would use them. Import into an empty folder",
                  folder);
    }
    (void)closedir(dir);
}

/* Reports an output that apply would reject for its size. */
static void check_size(json_t *all, bool is_split, struct kong_report *report)
{
    const char *kind = NULL;
    const json_t *list = NULL;
    json_object_foreach(all, kind, list)
    {
        if (!is_split && json_array_size(list) > RESOURCES_LIST_MAX) {
            kong_report_unsupported(report, "output",
                                    "%zu %s, but apply reads %d from one file; use --split",
                                    json_array_size(list), kind, RESOURCES_LIST_MAX);
        }
    }
    if (json_dumpb(all, NULL, 0, JSON_COMPACT) < EXPORT_TEXT_APPLY_MAX)
        return;
    if (is_split) {
        kong_report_differs(report, "output",
                            "over 16 MiB; raise limits.admin_body_max to apply it");
    } else {
        kong_report_unsupported(
            report, "output",
            "over the 16 MiB that apply reads; use --split, and raise limits.admin_body_max");
    }
}

static enum kong_file_order find_order(const char *name)
{
    for (size_t i = KONG_FILE_ORDER_ORIGINAL; i < ARRAY_LEN(ORDERS); i++) {
        if (strcmp(name, ORDERS[i]) == 0)
            return (enum kong_file_order)i;
    }
    return KONG_FILE_ORDER_UNSET;
}

static enum exit_status convert(const struct global_options *g, const char *path,
                                const char *folder, enum kong_file_order order)
{
    struct kong_report report = {0};
    struct kong_file file = {0};
    struct err e = {0};
    enum exit_status status = EXIT_STATUS_OK;
    json_t *all = NULL;
    json_t *value = manifests_read(path, &e);
    if (manifests_detect(value)) {
        status = ingress_report_print(g, value, folder != NULL || order != KONG_FILE_ORDER_UNSET);
        json_decref(value);
        return status;
    }
    const bool is_read = value != NULL && kong_file_read(&file, value, &report, &e);
    file.order = order;
    if (value == NULL) {
        status = diag_usage("%s", e.msg);
    } else if (!is_read || (all = kong_import_convert(&file, &report, &e)) == NULL) {
        status = diag_usage("%s: %s", path, e.msg);
    } else {
        check_size(all, folder != NULL, &report);
        if (folder != NULL)
            warn_if_not_empty(folder);
        status = folder != NULL ? export_folder_write(folder, all)
                                : export_text_print(all, g->format != GLOBAL_OPTIONS_JSON);
        json_decref(all);
        print_report(&report);
        if (status == EXIT_STATUS_OK && report.unsupported > 0)
            status = EXIT_STATUS_FAILED;
    }
    kong_file_finish(&file);
    kong_report_finish(&report);
    json_decref(value);
    return status;
}

static enum exit_status run(struct global_options *g, char **args)
{
    struct arguments a;
    const char *folder = NULL;
    const char *order_name = NULL;
    int option = 0;
    arguments_init(&a, &USAGE, args);
    a.common = &global_options_usage;
    while ((option = global_options_next(g, &a)) >= 0) {
        if (option == SPLIT)
            folder = a.value;
        else
            order_name = a.value;
    }
    const enum kong_file_order order =
        order_name != NULL ? find_order(order_name) : KONG_FILE_ORDER_UNSET;
    const bool help_shown = global_options_print_info(option, &USAGE);
    enum exit_status status =
        option == ARGUMENTS_BAD ? EXIT_STATUS_USAGE : command_check_operands(&a, 1);
    if (status == EXIT_STATUS_OK && order_name != NULL && order == KONG_FILE_ORDER_UNSET)
        status = diag_usage("--route-order: expected original, strict, traditional or before-3.3");
    if (status == EXIT_STATUS_OK && !help_shown)
        status = a.operands.n == 1 ? convert(g, a.operands.v[0], folder, order)
                                   : diag_usage("missing file; usage: dgate-cli import FILE");
    arguments_finish(&a);
    return status;
}

const struct command import_command = {.usage = &USAGE, .run = run};
