#include "programs/cli/resource/wrangler_tool.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "config/file/load/module_bundles.h"
#include "core/base/container.h"
#include "core/base/file.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/sibling.h"

enum { RESULT_MAX = 256 * 1024 * 1024 };

static json_t *chosen;
static const char *unused; /* an option that no translation has got yet */

static json_t *options(void)
{
    if (chosen == NULL) {
        const struct str env = str_of(getenv("CLOUDFLARE_ENV"));
        chosen = json_pack("{s:s, s:o*}", "command", "apply", "env",
                           env.len > 0 ? json_text_string(env) : NULL);
    }
    return chosen;
}

void wrangler_tool_set(const char *name, const char *value)
{
    const struct str before = json_text_member(options(), name);
    if (strcmp(name, "omit") == 0 && before.len > 0)
        json_put(options(), name, json_sprintf("%s,%s", before.p, value));
    else if (str_of(value).len > 0)
        json_put_str(options(), name, str_of(value));
}

bool wrangler_tool_take(const struct usage_option *option, const char *value)
{
    static const struct usage_option ours[] = {WRANGLER_TOOL_OPTIONS};
    if (strcmp(option->name, "--env") == 0) {
        environment_set(value);
        return true;
    }
    for (size_t i = 0; i < ARRAY_LEN(ours); i++) {
        if (strcmp(option->name, ours[i].name) == 0) {
            unused = ours[i].name;
            wrangler_tool_set(unused + strlen("--"), value);
            return true;
        }
    }
    return false;
}

void wrangler_tool_restore(const char *path)
{
    json_t *saved = path != NULL ? module_bundles_translation(path) : NULL;
    if (saved != NULL) {
        json_decref(chosen);
        chosen = json_incref(json_object_get(saved, "options"));
    }
    json_decref(saved);
}

bool wrangler_tool_check_used(void)
{
    if (unused != NULL)
        diag_error("%s has no effect without a wrangler file", unused);
    return unused == NULL;
}

static json_t *hyperdrive_variables(void)
{
    json_t *found = json_object();
    for (char **entry = environ; *entry != NULL; entry++) {
        const struct str name = {*entry, strcspn(*entry, "=")};
        if (name.p[name.len] == '=' && str_contains(name, STR("_HYPERDRIVE_LOCAL_")))
            (void)json_object_setn_new(found, name.p, name.len, json_string(name.p + name.len + 1));
    }
    return found;
}

static json_t *call_runtime(const json_t *input)
{
    struct err e = {0};
    struct buf text;
    const int in = memfd_create("input", MFD_CLOEXEC);
    const int out = memfd_create("result", MFD_CLOEXEC);
    const char *args[] = {NULL, "--wrangler", NULL};
    buf_init(&text, RESULT_MAX);
    const bool ok = in >= 0 && out >= 0 && json_dumpfd(input, in, JSON_COMPACT) == 0 &&
                    lseek(in, 0, SEEK_SET) == 0 &&
                    sibling_run_with(SIBLING_RUNTIME, args, in, out) == EXIT_STATUS_OK &&
                    lseek(out, 0, SEEK_SET) == 0 && file_read_fd(out, &text, &e) == ERR_OK;
    json_t *result = ok ? json_text_parse(buf_str(&text), &e) : NULL;
    buf_finish(&text);
    if (in >= 0)
        (void)close(in);
    if (out >= 0)
        (void)close(out);
    return result != NULL ? result
                          : json_pack("{s:s}", "error",
                                      SIBLING_RUNTIME " could not translate the wrangler file");
}

/* A command may translate its project several times. */
static void print_new_notes(json_t *notes)
{
    static json_t *printed;
    for (size_t i = 0; i < json_array_size(notes) && !json_equal(notes, printed); i++)
        diag_note("%s", json_string_value(json_array_get(notes, i)));
    json_decref(printed);
    printed = json_incref(notes);
}

json_t *wrangler_tool_translate(const char *path, json_t *subject)
{
    wrangler_tool_set("env", environment_name());
    environment_note_wrangler();
    char *dir = file_directory(path);
    char *folder = realpath(dir[0] != '\0' ? dir : ".", NULL);
    json_t *input = json_pack("{s:s?, s:O, s:O, s:o}", "folder", folder, "subject", subject,
                              "options", options(), "variables", hyperdrive_variables());
    json_t *result = call_runtime(input);
    print_new_notes(json_object_get(result, "notes"));
    (void)json_object_update_new(result,
                                 json_pack("{s:O, s:O}", "subject", subject, "options", options()));
    unused = NULL;
    json_decref(input);
    free(folder);
    free(dir);
    return result;
}
