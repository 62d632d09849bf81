#include "programs/cli/apply/offline_config.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config/file/env_file.h"
#include "config/file/json_file.h"
#include "config/file/load/entry_lines.h"
#include "config/file/load/module_bundles.h"
#include "config/file/load/resource_file.h"
#include "config/file/load/used_variables.h"
#include "config/file/reload/reload_socket.h"
#include "config/model/fields/fields.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/plan_credentials.h"
#include "programs/cli/client/environment.h"
#include "programs/cli/resource/module_bundle.h"
#include "programs/cli/term/diag.h"

enum { PREVIEW_TIMEOUT_S = 60, SHOWN_MAX = 20 };

static json_t *lists_of(const json_t *config)
{
    return json_object_get(json_object_get(json_object_get(config, "keys"), "proxy"),
                           "init_resources");
}

static void print_problems(struct model_problems *problems, json_t *variables)
{
    for (size_t i = 0; i < problems->n; i++) {
        const struct model_problem *p = &problems->v[i];
        plan_credentials_mask(p->text, variables);
        diag_error("%s%s%s", p->path, p->path[0] != '\0' ? ": " : "", p->text);
    }
}

bool offline_config_bundle(const char *path, json_t *config)
{
    struct resource_file file = {0};
    struct config_warnings warnings = {0};
    struct model_problems ignored = {0}; /* the server's environment may differ */
    struct model_problems problems = {0};
    struct err e = {0};
    struct stat st;
    const size_t n = json_array_size(json_object_get(lists_of(config), "modules"));
    if (n == 0 || path == NULL || stat(path, &st) != 0 || !S_ISREG(st.st_mode))
        return true;
    (void)!resource_file_load(path, &file, &warnings, &ignored, &e);
    const bool ok =
        json_array_size(file.sources) != n ||
        module_bundle_lists(lists_of(config), file.sources, file.folders, NULL, &problems);
    print_problems(&problems, NULL);
    model_problems_finish(&problems);
    model_problems_finish(&ignored);
    config_warnings_finish(&warnings);
    resource_file_finish(&file);
    return ok;
}

static void add_folder(json_t *config, const char *path)
{
    char real[PATH_MAX];
    char *dir = file_directory(path);
    if (realpath(dir[0] != '\0' ? dir : ".", real) != NULL)
        json_put_str(config, "folder", str_of(real));
    free(dir);
}

/* No store is opened, and two checkouts of a file have the same settings. */
static json_t *to_json(struct config *c)
{
    if (c->storage_dir_as_written != NULL) {
        free(c->storage_dir);
        c->storage_dir = c->storage_dir_as_written;
        c->storage_dir_as_written = NULL;
    }
    return config_to_json(c);
}

static json_t *load(const char *path, json_t *variables)
{
    struct config *c = NULL;
    struct config_warnings warnings = {0};
    struct model_problems problems = {0};
    struct err e = {0};
    module_bundles_ignore(true);
    entry_lines_disable();
    if (config_load(path, &c, &warnings, &problems, &e) != ERR_OK && problems.n == 0)
        model_problems_add(&problems, "", "%s", e.msg);
    used_variables_add(variables);
    for (size_t i = 0; i < warnings.n; i++) {
        plan_credentials_mask(warnings.v[i].text, variables);
        diag_note("warning: %s", warnings.v[i].text);
    }
    print_problems(&problems, variables);
    json_t *config = c != NULL ? to_json(c) : NULL;
    add_folder(config, path);
    config_destroy(c);
    model_problems_finish(&problems);
    config_warnings_finish(&warnings);
    if (offline_config_bundle(path, config))
        return config;
    json_decref(config);
    return NULL;
}

static bool load_into(int fd, const char *path)
{
    environment_prefer(path);
    json_t *variables = json_object();
    json_t *result =
        json_pack("{s:o, s:o}", "config", load(path, variables), "variables", variables);
    return result != NULL && json_file_write(fd, result); /* the process ends */
}

bool offline_config_load_both(const char *before, const char *after, json_t *input)
{
    json_t *variables = json_object_get(input, "variables");
    const int fd = json_file_create(NULL);
    const pid_t child = fd >= 0 ? fork() : -1;
    int status = 0;
    if (child == 0)
        _exit(load_into(fd, before) ? EXIT_SUCCESS : EXIT_FAILURE);
    const bool ok = json_object_set_new(input, "after", load(after, variables)) == 0;
    if (child > 0)
        (void)TEMP_FAILURE_RETRY(waitpid(child, &status, 0));
    if (child < 0 || WIFSIGNALED(status))
        diag_error("cannot load %s in a second process", before);
    json_t *old = json_file_read(fd);
    (void)close(fd);
    (void)json_object_update(variables, json_object_get(old, "variables"));
    (void)json_object_del(old, "variables");
    return json_object_set_new(input, "before", old) == 0 && ok;
}

enum exit_status offline_config_print(const char *path)
{
    env_file_enable();
    json_t *variables = json_object();
    json_t *config = load(path, variables);
    const bool ok = config != NULL && json_dumpf(config, stdout, JSON_COMPACT) == 0;
    json_decref(config);
    json_decref(variables);
    return ok ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}

json_t *offline_config_preview(const char *path)
{
    const struct timeval timeout = {.tv_sec = PREVIEW_TIMEOUT_S};
    const int fd = reload_socket_connect(path, RELOAD_SOCKET_PREVIEW);
    if (fd < 0)
        return NULL;
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof(timeout));
    json_t *preview = reload_socket_read(fd);
    (void)close(fd);
    return preview;
}

/* Returns the labels of the named entries as a set. Only top-level entries are ever deleted. */
static json_t *labels_of(const json_t *config, bool only_top_level)
{
    const json_t *firsts = json_object_get(json_object_get(config, "top_level"), "first");
    json_t *labels = json_object();
    json_each_member (kinds, list, lists_of(config)) {
        const json_t *first = json_object_get(firsts, kinds);
        const size_t top = first != NULL ? (size_t)json_integer_value(first) : SIZE_MAX;
        for (size_t i = only_top_level ? top : 0; i < json_array_size(list); i++) {
            char label[MODEL_LABEL_SIZE];
            const struct str ns =
                json_text_str(fields_member(json_array_get(list, i), "namespace"));
            struct model_ref ref = {
                .ns = ns.len > 0 ? ns : STR("default"),
                .name = json_text_str(fields_member(json_array_get(list, i), "name"))};
            if (ref.name.len == 0 || kinds[0] == '\0' ||
                !model_kind_parse((struct str){kinds, strlen(kinds) - 1}, &ref.kind))
                continue;
            model_ref_label(&ref, label);
            json_put_bool(labels, label, true);
        }
    }
    return labels;
}

void offline_config_warn_of_deletions(const char *path)
{
    json_t *preview = offline_config_preview(path);
    json_t *before = labels_of(json_object_get(json_object_get(preview, "before"), "config"), true);
    json_t *after = labels_of(json_object_get(preview, "after"), false);
    size_t found = 0;
    for (void *it = json_object_iter(before); it != NULL; it = json_object_iter_next(before, it)) {
        const char *label = json_object_iter_key(it);
        if (json_object_get(after, label) == NULL && found++ < SHOWN_MAX)
            diag_note("warning: a reload of %s would delete %s", path, label);
    }
    if (found > 0)
        diag_note("dgate reload --dry-run shows the whole plan of a reload");
    json_decref(before);
    json_decref(after);
    json_decref(preview);
}
