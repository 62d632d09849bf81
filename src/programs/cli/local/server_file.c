#include "programs/cli/local/server_file.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "config/file/load/module_bundles.h"
#include "config/file/load/resource_file.h"
#include "config/file/wrangler_file.h"
#include "programs/cli/client/file_operand.h"
#include "programs/cli/local/env_types.h"
#include "programs/cli/resource/module_bundle.h"
#include "programs/cli/term/diag.h"

enum { CONFIG, HELP, STRICT = SERVER_FILE_START_COUNT };

const struct usage_option server_file_options[SERVER_FILE_START_COUNT + 1] = {
    SERVER_FILE_OPTIONS,
    WRANGLER_TOOL_OPTIONS,
    [STRICT] = {"--strict", NULL, NULL, "exit with status 1 for warnings too, such as guard gaps"},
};

enum exit_status server_file_reject_remote(const struct global_options *g, const char *command)
{
    if (g->admin == NULL && g->context == NULL && g->auth == NULL && g->ns == NULL)
        return EXIT_STATUS_OK;
    return diag_usage(
        "%s works on this machine, and takes no --admin, --context, --auth or --namespace",
        command);
}

/* Only check, the command with --strict, takes sources. The extension tells them from a
 * configuration. Modules import JSON too, so that is a source if another file is named. */
static bool names_sources(const struct arguments *a, const char *flag)
{
    if (a->usage->options != server_file_options || a->usage->option_count <= STRICT)
        return false;
    for (size_t i = 0; i < a->operands.n; i++) {
        const struct str name = str_of(a->operands.v[i]);
        if (str_ends_nocase(name, STR(".yaml")) || str_ends_nocase(name, STR(".yml")) ||
            wrangler_file_matches(name) ||
            (flag == NULL && a->operands.n == 1 && str_ends_nocase(name, STR(".json"))))
            return false;
    }
    return a->operands.n > 0;
}

enum exit_status server_file_run(const struct global_options *g, const struct usage *u, char **args,
                                 server_file_fn fn)
{
    struct arguments a;
    struct server_file f;
    const char *flag = NULL;
    int option = 0;
    const char *own[SERVER_FILE_OWN_MAX] = {0};
    arguments_init(&a, u, args);
    while ((option = arguments_next(&a)) >= 0 && option != HELP) {
        if (option == CONFIG)
            flag = a.value;
        else if (!wrangler_tool_take(&u->options[option], a.value))
            own[option - SERVER_FILE_OPTION_COUNT] = a.value != NULL ? a.value : "";
    }
    enum exit_status status = option == ARGUMENTS_BAD
                                  ? EXIT_STATUS_USAGE
                                  : server_file_reject_remote(g, strrchr(u->program, ' ') + 1);
    if (status == EXIT_STATUS_OK && flag != NULL && *flag == '\0')
        status = diag_usage("--config: the file name is empty");
    if (status == EXIT_STATUS_OK && option != HELP && !names_sources(&a, flag))
        status = file_operand_take(&a, &flag);
    server_file_init(&f, flag);
    wrangler_tool_set("command", "run");
    f.globals = g;
    f.own = own;
    f.is_strict =
        u->options == server_file_options && own[STRICT - SERVER_FILE_OPTION_COUNT] != NULL;
    if (status == EXIT_STATUS_OK && option == HELP)
        usage_print(u, stdout);
    else if (status == EXIT_STATUS_OK)
        status = fn(&f, &a);
    server_file_finish(&f);
    arguments_finish(&a);
    return status;
}

void server_file_init(struct server_file *f, const char *flag)
{
    *f = (struct server_file){.path = config_find(flag != NULL ? flag : wrangler_file_find()),
                              .is_given = flag != NULL};
    environment_select(f->path);
}

static void forget_contents(struct server_file *f)
{
    json_decref(f->sources);
    json_decref(f->sites);
    json_decref(f->modules);
    json_decref(f->env_names);
    f->env_names = f->sources = f->modules = f->sites = NULL;
}

void server_file_finish(struct server_file *f)
{
    forget_contents(f);
    free(f->path);
    f->path = NULL;
}

bool server_file_keep_private(void)
{
    char why[128];
    const bool ok = module_bundles_make_private();
    if (!ok)
        diag_error("cannot keep bundles in memory: %s", strerror_r(errno, why, sizeof(why)));
    return ok;
}

static bool bundle(const struct server_file *f, const struct resource_file *file, json_t *inputs)
{
    struct model_problems problems = {0};
    struct err e = {0};
    const json_t *modules = json_object_get(file->lists, "modules");
    json_t *before = json_deep_copy(modules);
    bool ok = module_bundle_lists(file->lists, file->sources, file->folders, inputs, &problems);
    for (size_t i = 0; i < problems.n; i++)
        diag_error("%s: %s", problems.v[i].path, problems.v[i].text);
    if (ok && module_bundles_save(f->path, before, modules, file->translation, &e) != ERR_OK) {
        diag_error("%s", e.msg);
        ok = false;
    }
    json_decref(before);
    model_problems_finish(&problems);
    return ok;
}

bool server_file_bundle(struct server_file *f, json_t *inputs)
{
    struct resource_file file = {0};
    struct stat s = {0};
    forget_contents(f);
    if (f->path == NULL || stat(f->path, &s) != 0 || !S_ISREG(s.st_mode))
        return environment_check() && wrangler_tool_check_used(); /* a pipe can be read only once */
    const bool is_valid = resource_file_load_untagged(f->path, inputs != NULL, &file);
    f->sources = json_incref(file.sources);
    f->modules = json_incref(json_object_get(file.lists, "modules"));
    f->env_names = env_types_names(json_object_get(file.lists, "secrets"), file.module_env);
    f->sites = json_incref(file.sites);
    if (inputs != NULL && file.sources != NULL)
        (void)json_array_extend(inputs, file.sources);
    if (inputs != NULL)
        (void)json_array_extend(inputs, file.inputs);
    const bool is_plain = json_array_size(file.sources) == 0 && file.translation == NULL;
    const bool ok = environment_check() && (!is_valid || wrangler_tool_check_used()) &&
                    (is_plain || bundle(f, &file, inputs));
    resource_file_finish(&file);
    return ok;
}

void server_file_args(const struct server_file *f, const char *option,
                      const char *args[SERVER_FILE_ARGS_MAX])
{
    size_t n = 0;
    args[n++] = NULL;
    if (f->path != NULL) {
        args[n++] = "-c";
        args[n++] = f->path;
    }
    if (f->is_strict)
        args[n++] = "--strict";
    args[n++] = option;
    args[n] = NULL;
}
