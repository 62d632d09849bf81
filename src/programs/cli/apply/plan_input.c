#include "programs/cli/apply/plan_input.h"

#include <dirent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "config/file/load/resource_file.h"
#include "config/file/origins.h"
#include "config/file/wrangler_file.h"
#include "config/model/operations/hidden_fields.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/apply_watch.h"
#include "programs/cli/apply/plan_credentials.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/file_operand.h"
#include "programs/cli/resource/module_bundle.h"
#include "programs/cli/term/diag.h"

void plan_input_finish(struct plan_input *in)
{
    json_decref(in->body);
    json_decref(in->sources);
    json_decref(in->folders);
    json_decref(in->origins);
    json_decref(in->variables);
    in->body = in->sources = in->folders = in->variables = in->origins = NULL;
}

/* Merges the lists of a file into the request body. */
static void add_lists(struct plan_input *in, json_t *lists)
{
    json_each_member (name, list, lists) {
        json_t *existing = json_object_get(in->body, name);
        if (existing != NULL)
            (void)json_array_extend(existing, list);
        else
            json_put_shared(in->body, name, list);
    }
    in->files++;
}

/* Uses the set that a file names, unless --set was given. */
static void use_file_set(struct plan_input *in, const json_t *set)
{
    const json_t *existing = json_object_get(in->body, "set");
    if (set == NULL || in->has_set)
        return;
    if (existing == NULL)
        json_put(in->body, "set", json_deep_copy(set));
    else if (!json_equal(existing, set))
        in->sets_differ = true;
}

static void print_problems(const struct model_problems *problems)
{
    for (size_t i = 0; i < problems->n; i++)
        diag_error("%s%s%s", problems->v[i].path, *problems->v[i].path != '\0' ? ": " : "",
                   problems->v[i].text);
}

/* Without proxy.tls, a site redirects to a closed port. Other missing settings show by themselves. */
static void note_settings(const char *path, const json_t *proxy)
{
    if (json_object_get(proxy, "tls") != NULL) {
        diag_note("%s: only resources are applied; its HTTPS sites need proxy.tls in the "
                  "server's file",
                  path);
    }
}

/* may_be_data: it is in the folder of an npm project. */
static enum exit_status read_file(struct plan_input *in, const char *path, bool may_be_data)
{
    struct resource_file f = {0};
    struct config_warnings warnings = {0};
    struct model_problems problems = {0};
    struct err e = {0};
    const bool ok =
        (may_be_data ? resource_file_load_unless_data(path, &f, &warnings, &problems, &e)
                     : resource_file_load(path, &f, &warnings, &problems, &e)) == ERR_OK;
    for (size_t i = 0; i < warnings.n; i++) {
        plan_credentials_mask(warnings.v[i].text, f.variables);
        diag_note("warning: %s", warnings.v[i].text);
    }
    for (size_t i = 0; i < problems.n; i++)
        plan_credentials_mask(problems.v[i].text, f.variables);
    print_problems(&problems);
    if (f.is_data) {
        diag_note("%s is skipped: it lists no resources", path);
    } else if (ok) {
        origins_append(in->origins, f.origins, in->body);
        note_settings(path, json_object_get(f.expansion, "proxy"));
        add_lists(in, f.lists);
        use_file_set(in, f.set);
        in->exact_files += f.exact ? 1 : 0;
        (void)json_array_extend(in->sources, f.sources);
        (void)json_array_extend(in->folders, f.folders);
        (void)json_object_update(in->variables, f.variables);
    }
    config_warnings_finish(&warnings);
    model_problems_finish(&problems);
    resource_file_finish(&f);
    return ok ? EXIT_STATUS_OK : EXIT_STATUS_USAGE;
}

/* Skips hidden files, and those of an npm project. */
static int is_visible(const struct dirent *entry)
{
    static const char *const npm[] = {"node_modules",   "package.json",        "package-lock.json",
                                      "pnpm-lock.yaml", "pnpm-workspace.yaml", "tsconfig.json",
                                      "jsconfig.json"};
    for (size_t i = 0; i < ARRAY_LEN(npm); i++)
        if (strcmp(entry->d_name, npm[i]) == 0)
            return false;
    return entry->d_name[0] != '.' && !wrangler_file_matches(str_of(entry->d_name));
}

static bool is_resource_file(const char *name)
{
    const struct str text = str_of(name);
    return str_ends(text, STR(".yaml")) || str_ends(text, STR(".yml")) ||
           str_ends(text, STR(".json"));
}

/* NOLINTNEXTLINE(misc-no-recursion): the path length limits the depth */
static enum exit_status read_folder(struct plan_input *in, const char *folder, bool is_npm)
{
    struct dirent **entries = NULL;
    char path[PATH_MAX];
    struct stat s = {0};
    enum exit_status status = EXIT_STATUS_OK;
    is_npm = is_npm || (file_join(path, folder, "package.json") && access(path, F_OK) == 0);
    const int n = scandir(folder, &entries, is_visible, alphasort);
    for (int i = 0; i < n; i++) {
        const bool exists = file_join(path, folder, entries[i]->d_name) && stat(path, &s) == 0;
        if (status == EXIT_STATUS_OK && exists && S_ISDIR(s.st_mode))
            status = read_folder(in, path, is_npm);
        else if (status == EXIT_STATUS_OK && exists && is_resource_file(path))
            status = read_file(in, path, is_npm);
        free(entries[i]);
    }
    free(entries);
    return status;
}

static enum exit_status read_path(struct plan_input *in, const char *path)
{
    struct stat s = {0};
    in->path = path;
    in->is_project |= wrangler_file_matches(str_of(path));
    if (stat(path, &s) != 0 || !S_ISDIR(s.st_mode))
        return read_file(in, path, false);
    const size_t before = in->files;
    const enum exit_status status = read_folder(in, path, false);
    if (status == EXIT_STATUS_OK && in->files == before)
        return diag_usage("%s contains no .yaml, .yml or .json files", path);
    return status;
}

struct paths {
    VEC_OF(const char *);
};

static void add_operands(struct paths *paths, const struct arguments *a)
{
    for (size_t i = 0; i < a->operands.n; i++)
        vec_push(paths, a->operands.v[i]);
    if (paths->n == 0)
        file_operand_note_misnamed();
    if (paths->n == 0 && access(FILE_OPERAND_DEFAULT, F_OK) == 0)
        vec_push(paths, FILE_OPERAND_DEFAULT);
}

static enum exit_status read_paths(struct plan_input *in, const struct paths *paths)
{
    const char *project = paths->n == 0 ? wrangler_file_find() : NULL;
    environment_select(paths->n > 0 ? paths->v[0] : project);
    enum exit_status status = project != NULL ? read_path(in, project) : EXIT_STATUS_OK;
    for (size_t i = 0; i < paths->n && status == EXIT_STATUS_OK; i++)
        status = read_path(in, paths->v[i]);
    if (!environment_check())
        return EXIT_STATUS_USAGE;
    return status != EXIT_STATUS_OK || wrangler_tool_check_used() ? status : EXIT_STATUS_USAGE;
}

enum exit_status plan_input_check_option(struct command_call *call, int option)
{
    if ((option == PLAN_INPUT_ADOPT && command_has(call, PLAN_INPUT_TAKE_OVER)) ||
        (option == PLAN_INPUT_TAKE_OVER && command_has(call, PLAN_INPUT_ADOPT)))
        return diag_usage("--adopt is given twice, also as --take-over");
    return EXIT_STATUS_OK;
}

static void read_options(struct plan_input *in, const struct command_call *call,
                         struct paths *paths)
{
    static const char *const flags[COMMAND_OPTIONS_MAX] = {
        [PLAN_INPUT_PRUNE] = "prune",        [PLAN_INPUT_ALLOW_EMPTY] = "allowEmpty",
        [PLAN_INPUT_EXACT] = "exact",        [PLAN_INPUT_ADOPT] = "takeOver",
        [PLAN_INPUT_TAKE_OVER] = "takeOver",
    };
    for (size_t i = 0; i < call->given.n; i++) {
        const struct command_option o = call->given.v[i];
        if (o.option == PLAN_INPUT_FILE)
            vec_push(paths, o.value);
        else if (o.option == PLAN_INPUT_SET)
            json_put(in->body, "set", json_string(o.value));
        else if (flags[o.option] != NULL)
            json_put_bool(in->body, flags[o.option], true);
        else
            (void)wrangler_tool_take(&call->arguments.usage->options[o.option], o.value);
    }
    in->has_set = command_has(call, PLAN_INPUT_SET);
    wrangler_tool_set("namespace", call->globals->ns);
}

static enum exit_status check(const struct plan_input *in)
{
    const bool is_exact = json_object_get(in->body, "exact") != NULL;
    if (!is_exact && in->exact_files > 0)
        return diag_usage("only some of the files say exact: true; add it to all, or use --exact");
    if (in->files == 0)
        return diag_usage("missing resource file; use --file FILE");
    if (in->watch.duration_ns == 0 && in->watch.revert != APPLY_WATCH_DEFAULT)
        return diag_usage("--revert needs --watch DURATION");
    if (in->watch.duration_ns > 0 && in->dry_run)
        return diag_usage("--watch cannot be combined with --dry-run");
    if (in->sets_differ && !in->has_set)
        return diag_usage("the files name different sets; choose one with --set NAME");
    if (json_object_get(in->body, "prune") != NULL && json_object_get(in->body, "set") == NULL)
        return diag_usage("--prune requires a set; use --set NAME");
    return EXIT_STATUS_OK;
}

static enum exit_status bundle_modules(struct plan_input *in)
{
    struct model_problems problems = {0};
    const bool ok = module_bundle_lists(in->body, in->sources, in->folders, NULL, &problems);
    print_problems(&problems);
    model_problems_finish(&problems);
    return ok ? EXIT_STATUS_OK : EXIT_STATUS_USAGE;
}

enum exit_status plan_input_read(struct plan_input *in, const struct command_call *call)
{
    struct paths paths = {0};
    in->body = json_object();
    in->sources = json_array();
    in->folders = json_array();
    in->variables = json_object();
    in->origins = json_object();
    read_options(in, call, &paths);
    if (!in->needs_file)
        add_operands(&paths, &call->arguments);
    enum exit_status status = read_paths(in, &paths);
    vec_finish(&paths);
    in->is_lone_project = in->is_project && in->files == 1;
    if (in->exact_files > 0 && in->exact_files == in->files)
        json_put_bool(in->body, "exact", true);
    json_put(in->body, HIDDEN_VALUES_KEY, hidden_fields_values_in(in->body, in->variables));
    if (status == EXIT_STATUS_OK)
        status = check(in);
    if (status == EXIT_STATUS_OK)
        status = bundle_modules(in);
    return status;
}
