#include "programs/runtime/commands/check_command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "config/bundle/project_usage.h"
#include "config/file/file_text.h"
#include "core/base/arguments.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "programs/runtime/compiler_client.h"
#include "programs/runtime/diagnostics.h"
#include "programs/runtime/harness.h"
#include "programs/runtime/source_files.h"
#include "programs/runtime/sources.h"
#include "programs/runtime/trial_load.h"
#include "proxy/setup/script_setup.h"

enum { FILE_MAX = 8 * 1024 * 1024, REQUEST_BYTES = 4 * 1024 * 1024 };
enum { ROUNDS_MAX = 1000 }; /* of requests for files: two or three per level of imports */

enum { CONFIG, MODULE_API, ROOT, OPTION_HELP };
static const struct usage_option OPTIONS[] = {
    [CONFIG] = {"--config", "-c", "FILE",
                "configuration file with the limits to apply (default: built-in limits)"},
    [MODULE_API] = {"--module-api", NULL, SOURCES_APIS,
                    "module API, as in the moduleApi field of a module"},
    [ROOT] = {"--root", NULL, "FOLDER",
              "restrict imports to files below FOLDER, and never bundle (default: no restriction)"},
    [OPTION_HELP] = {"--help", "-h", NULL, "print this help and exit"},
};

const struct usage check_command_usage = {
    .program = "dgate-runtime check",
    .synopsis = "[OPTION]... [FILE|FOLDER]...",
    .summary = "compile files and check their types",
    .text =
        "Compiles files and runs their top-level code as an upload does, and type-checks them in "
        "strict mode against the DGate and ES2023 types. A folder includes all .ts and .js files "
        "below it; the default is the "
        "current folder. Problems go to standard output: FILE:LINE:COLUMN: error TS2322: TEXT",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
    .status = "0 no problems, 1 problems or no files, 2 usage error",
};

struct check {
    struct script_trial trial;
    const char *api;
    const char *root;    /* NULL: none */
    const char *project; /* the folder with its types */
    struct config *config;
    struct compiler_client *compiler;
    struct sources *sources;
    struct source_files files;
    struct source_list added; /* files passed to the type checker */
    json_t *locations;        /* "path:line:column" of printed problems */
    json_t *libraries;        /* paths of the files that a file other than a test imports */
    unsigned problems;
    bool checker_failed;
};

static void print_problems(struct check *c, const struct model_problems *problems)
{
    for (size_t i = 0; i < problems->n; i++) {
        const struct model_problem *p = &problems->v[i];
        (void)printf("%s: error: %s\n", p->path, p->text);
        json_put_bool(c->locations, p->path, true);
        c->problems++;
    }
}

static void print_error(struct check *c, const char *text)
{
    (void)printf("error: %s\n", text);
    c->problems++;
}

/* Sends a request to the type checker. Prints the first failure, and returns NULL from then on:
 * a checker that missed a request would report false problems. */
static json_t *call_checker(struct check *c, json_t *request)
{
    if (c->checker_failed) {
        json_decref(request);
        return NULL;
    }
    struct err e = {0};
    json_t *response = compiler_client_call_ok(c->compiler, request, &e);
    c->checker_failed = response == NULL;
    if (response == NULL)
        print_error(c, e.msg);
    return response;
}

static void compile(struct check *c, const struct source *file)
{
    struct model_problems problems = {0};
    struct source_list skipped = {0};
    for (size_t i = 0; i < c->added.n; i++)
        if (c->added.v[i] != file)
            vec_push(&skipped, c->added.v[i]); /* skip the others: each is compiled separately */
    (void)sources_load(c->sources, file, &skipped, &problems);
    print_problems(c, &problems);
    vec_finish(&skipped);
    model_problems_finish(&problems);
}

static bool is_test(const struct source *file)
{
    const struct str path = str_of(file->path);
    return str_ends(path, STR(".test.ts")) || str_ends(path, STR(".test.js"));
}

/* Reports what a server rejects when a route lists the file. A library may export anything. */
static void check_exports(struct check *c, const struct source *file, const json_t *result)
{
    const char *text = json_get_string(result, "unusable");
    if (text == NULL || is_test(file) || json_object_get(c->libraries, file->path) != NULL)
        return;
    (void)printf("%s: error: the module %s\n", sources_display_path(c->sources, file), text);
    c->problems++;
}

/* Without proxy.module_env, the variables of the server are unknown. */
static json_t *environment_of(const struct config *config)
{
    return config->proxy.module_env.n > 0 ? script_setup_environment(config) : NULL;
}

/* Reports top-level code that a server rejects. */
static void check_load(struct check *c, const struct source *file)
{
    if (file->compiled == NULL || is_test(file))
        return;
    struct model_resource *module = sources_module(file);
    module->module.background = true; /* the field is unknown here, so timers prove nothing */
    json_t *environment = environment_of(c->config);
    json_t *problem = trial_load_run(&c->trial, c->config, environment, &module->module);
    const char *origin = json_get_string(problem, "file");
    const int line = (int)json_get_int(problem, "line");
    if (json_object_get(problem, "unusable") != NULL) {
        if (json_object_get(file->compiled, "unusable") == NULL)
            check_exports(c, file, problem);
    } else if (problem != NULL && json_object_get(problem, "doubtful") == NULL) {
        (void)printf("%s", origin != NULL ? origin : sources_display_path(c->sources, file));
        if (line > 0)
            (void)printf(":%d:%d", line, (int)json_get_int(problem, "column"));
        (void)printf(": error: %s\n", json_get_string(problem, "text"));
        c->problems++;
    }
    json_decref(problem);
    json_decref(environment);
    model_destroy(module);
}

static void link_imports(struct check *c, const struct source *file, const json_t *imports);

/* Passes a file and its imports to the type checker. */
/* NOLINTNEXTLINE(misc-no-recursion): each file is entered once */
static void add(struct check *c, const struct source *file)
{
    for (size_t i = 0; i < c->added.n; i++)
        if (c->added.v[i] == file)
            return;
    vec_push(&c->added, file);
    json_t *response =
        call_checker(c, json_pack("{s:s, s:s, s:o}", "check", "file", "path", file->path, "source",
                                  json_text_string((struct str){file->text, file->length})));
    link_imports(c, file, json_object_get(response, "imports"));
    json_decref(response);
}

/* NOLINTNEXTLINE(misc-no-recursion): see add() */
static void link_imports(struct check *c, const struct source *file, const json_t *imports)
{
    json_each (name, imports) {
        struct model_problems problems = {0};
        const struct source *found =
            sources_find(c->sources, file, json_string_value(name), &problems);
        model_problems_finish(&problems);
        if (found == NULL)
            continue;
        if (!is_test(file))
            (void)json_object_set_new_nocheck(c->libraries, found->path, json_true());
        json_decref(call_checker(c, json_pack("{s:s, s:s, s:O, s:s}", "check", "link", "from",
                                              file->path, "name", name, "to", found->path)));
        add(c, found);
    }
}

static void print_diagnostic(struct check *c, const json_t *d)
{
    struct model_problems problems = {0};
    char location[MODEL_LABEL_SIZE + 4096];
    const char *path = json_get_string(d, "path");
    const struct source *file =
        path != NULL && path[0] != '\0' ? sources_read(c->sources, path, &problems) : NULL;
    (void)snprintf(location, sizeof(location), "%s:%d:%d",
                   file != NULL ? sources_display_path(c->sources, file) : "",
                   (int)json_get_int(d, "line"), (int)json_get_int(d, "column"));
    model_problems_finish(&problems);
    if (json_object_get(c->locations, location) != NULL)
        return;
    (void)printf("%s%serror TS%d: %s\n", file != NULL ? location : "", file != NULL ? ": " : "",
                 (int)json_get_int(d, "code"), json_get_string(d, "text"));
    c->problems++;
}

static json_t *read_type_file(const char *path, size_t *bytes)
{
    struct stat st;
    struct buf text;
    struct err e = {0};
    json_t *file = NULL;
    char *real = realpath(path, NULL);
    const bool exists = real != NULL && stat(real, &st) == 0;
    buf_init(&text, FILE_MAX);
    if (exists && S_ISDIR(st.st_mode))
        file = json_pack("{s:s}", "real", real);
    else if (exists && S_ISREG(st.st_mode) && file_text_read_utf8(real, &text, &e) == ERR_OK)
        file = json_pack("{s:s, s:o}", "real", real, "text", json_text_string(buf_str(&text)));
    *bytes += text.len;
    buf_finish(&text);
    free(real);
    return file != NULL ? file : json_null();
}

/* The type checker has no file system. Returns a new object that maps paths to {"real": PATH, "text":
 * TEXT} for a file, {"real": PATH} for a folder, and null for anything else. It omits the paths that
 * do not fit into one request. */
static json_t *read_type_files(const json_t *paths)
{
    json_t *files = json_object();
    size_t bytes = 0;
    for (size_t i = 0; i < json_array_size(paths) && bytes < REQUEST_BYTES; i++) {
        const char *path = json_string_value(json_array_get(paths, i));
        if (path != NULL)
            json_put(files, path, read_type_file(path, &bytes));
    }
    return files;
}

static void add_env_types(struct check *c)
{
    char path[PATH_MAX];
    size_t bytes = 0;
    json_auto_t *file = c->root == NULL && file_join(path, c->project, PROJECT_USAGE_ENV_TYPES)
                            ? read_type_file(path, &bytes)
                            : NULL;
    json_t *text = json_object_get(file, "text");
    if (text != NULL)
        json_decref(call_checker(c, json_pack("{s:s, s:O}", "check", "env", "source", text)));
}

static void check_types(struct check *c)
{
    add_env_types(c);
    json_t *response =
        call_checker(c, json_pack("{s:s, s:b}", "check", "types", "resolves", c->root == NULL));
    for (int round = 0;
         round < ROUNDS_MAX && c->root == NULL && json_object_get(response, "needs") != NULL;
         round++) {
        json_t *files = read_type_files(json_object_get(response, "needs"));
        json_decref(response);
        response = call_checker(
            c, json_pack("{s:s, s:b, s:o}", "check", "types", "resolves", 1, "files", files));
    }
    if (json_object_get(response, "needs") != NULL)
        print_error(c, "the type declarations of the packages are nested too deeply");
    json_each (d, json_object_get(response, "diagnostics"))
        print_diagnostic(c, d);
    json_decref(response);
}

static void check_files(struct check *c)
{
    for (size_t i = 0; i < c->files.n; i++) {
        struct model_problems problems = {0};
        const struct source *file = sources_read(c->sources, c->files.v[i], &problems);
        print_problems(c, &problems);
        model_problems_finish(&problems);
        if (file != NULL)
            add(c, file);
    }
    for (size_t i = 0; i < c->added.n; i++) {
        compile(c, c->added.v[i]);
        check_exports(c, c->added.v[i], c->added.v[i]->compiled);
        check_load(c, c->added.v[i]);
    }
    script_trial_finish(&c->trial);
    check_types(c);
}

static int run(struct check *c)
{
    struct err e = {0};
    if (compiler_client_create((size_t)c->config->limits.compiler_memory_mb << 20, &c->compiler,
                               &e) != ERR_OK ||
        compiler_client_load_checker(c->compiler, &e) != ERR_OK) {
        (void)fprintf(stderr, "dgate-runtime: %s\n", e.msg);
        return ARGUMENTS_FAILED;
    }
    c->sources = sources_create(c->compiler, c->root != NULL ? c->root : ".",
                                (size_t)c->config->limits.module_source_max,
                                (size_t)c->config->limits.module_compiled_max);
    sources_set_api(c->sources, c->api);
    if (c->root != NULL)
        sources_confine(c->sources);
    c->locations = json_object();
    c->libraries = json_object();
    check_files(c);
    if (c->problems > 0)
        (void)fprintf(stderr, "%u problem%s\n", c->problems, c->problems == 1 ? "" : "s");
    sources_destroy(c->sources);
    json_decref(c->locations);
    json_decref(c->libraries);
    return c->problems == 0 ? ARGUMENTS_OK : ARGUMENTS_FAILED;
}

static int check(struct check *c, const struct arguments *a, const char *config)
{
    struct err e = {0};
    enum err_code rc = a->operands.n == 0 ? source_files_add(&c->files, ".", false, &e) : ERR_OK;
    for (size_t i = 0; i < a->operands.n && rc == ERR_OK; i++)
        rc = source_files_add(&c->files, a->operands.v[i], false, &e);
    if (rc == ERR_OK && c->files.n == 0)
        rc = err_set(&e, ERR_NOT_FOUND, "no files were found");
    if (rc != ERR_OK) {
        (void)fprintf(stderr, "dgate-runtime check: %s\n", e.msg);
        return ARGUMENTS_FAILED;
    }
    struct stat st;
    const bool is_folder =
        a->operands.n == 1 && stat(a->operands.v[0], &st) == 0 && S_ISDIR(st.st_mode);
    c->project = is_folder ? a->operands.v[0] : ".";
    c->config = harness_config(config, LOG_WARN);
    const int status = c->config != NULL ? run(c) : ARGUMENTS_FAILED;
    compiler_client_destroy(c->compiler);
    config_destroy(c->config);
    return status;
}

int check_command_run(char **args)
{
    struct check c = {.api = "auto"};
    struct arguments a;
    const char *config = NULL;
    int option = 0;
    int status = ARGUMENTS_OK;
    arguments_init(&a, &check_command_usage, args);
    while ((option = arguments_next(&a)) >= 0 && option != OPTION_HELP) {
        if (option == CONFIG)
            config = a.value;
        else if (option == ROOT)
            c.root = a.value;
        else if ((c.api = sources_parse_api(&a)) == NULL)
            break;
    }
    if (option == OPTION_HELP)
        usage_print(&check_command_usage, stdout);
    else
        status = option == ARGUMENTS_BAD || c.api == NULL ? ARGUMENTS_USAGE : check(&c, &a, config);
    vec_finish(&c.added);
    source_files_finish(&c.files);
    arguments_finish(&a);
    return status;
}
