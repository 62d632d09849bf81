/* "dgate restore": restores the server's state from a backup. */
#include <string.h>

#include "config/file/file_text.h"
#include "core/base/container.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/plan_input.h"
#include "programs/cli/apply/plan_run.h"
#include "programs/cli/client/command.h"
#include "programs/cli/term/diag.h"

enum { ALLOW_EMPTY, DELETES, KEY_FILE, DRY_RUN };
enum { FILE_MAX = 256 * 1024 * 1024, KEYS_MAX = 16 * 1024 };

static const struct usage_option OPTIONS[] = {
    [ALLOW_EMPTY] = {"--allow-empty", NULL, NULL,
                     "delete everything if the backup contains no resources"},
    [DELETES] = PLAN_INPUT_MAX_DELETES,
    [KEY_FILE] = {"--key-file", NULL, "FILE",
                  "file with the backup's encryption key, if the server no longer has it"},
    [DRY_RUN] = PLAN_INPUT_DRY_RUN,
};

static const struct usage USAGE = {
    .program = "dgate restore",
    .synopsis = "FILE",
    .summary = "restore the server state from a backup",
    .text = "Shows the plan and, on a terminal, asks for confirmation. Resources that are not in "
            "the backup are deleted. The restore is atomic. Use - for standard input. Requires the "
            "admin role.",
    .options = OPTIONS,
    .option_count = ARRAY_LEN(OPTIONS),
};

/* Returns a new object, or NULL after reporting an error. */
static json_t *read_backup(const char *path)
{
    struct err e = {0};
    struct buf text;
    buf_init(&text, FILE_MAX);
    const enum err_code code = file_text_read_argument(path, &text, &e);
    json_t *file = code == ERR_OK ? json_text_parse(buf_str(&text), &e) : NULL;
    buf_finish(&text);
    if (code != ERR_OK) {
        (void)diag_usage("%s: %s", path, e.msg);
    } else if (file == NULL) {
        (void)diag_usage("%s is not a backup, or is truncated: invalid JSON (%s)", path, e.msg);
    } else if (json_object_get(file, "dgateBackup") == NULL) {
        (void)diag_usage("%s is not a backup; use dgate apply for resource files", path);
        json_decref(file);
        file = NULL;
    }
    return file;
}

static enum exit_status add_keys(json_t *body, const char *path)
{
    struct err e = {0};
    struct buf text;
    buf_init(&text, KEYS_MAX);
    const bool ok = file_text_read_utf8(path, &text, &e) == ERR_OK;
    json_put_str(body, "encryptionKeys", buf_str(&text));
    buf_finish(&text);
    return ok ? EXIT_STATUS_OK : diag_usage("%s: %s", path, e.msg);
}

static enum exit_status restore(struct command_call *call)
{
    json_t *file = read_backup(call->arguments.operands.v[0]);
    if (file == NULL)
        return EXIT_STATUS_USAGE;
    json_put(call->body, "file", file);
    if (command_has(call, ALLOW_EMPTY))
        json_put_bool(call->body, "allowEmpty", true);
    const enum exit_status status =
        command_has(call, KEY_FILE) ? add_keys(call->body, call->values[KEY_FILE]) : EXIT_STATUS_OK;
    const struct plan_run r = {.call = call,
                               .path = "/api/v1/restore",
                               .body = call->body,
                               .max_deletes = call->numbers[DELETES],
                               .dry_run = command_has(call, DRY_RUN),
                               .all_namespaces = true};
    return status == EXIT_STATUS_OK ? plan_run(&r) : status;
}

const struct command restore_command = {
    .usage = &USAGE,
    .numbers = {[DELETES] = {.max = INT64_MAX, .fallback = PLAN_INPUT_DELETES_DEFAULT}},
    .checks_after_help = true,
    .max_operands = 1,
    .missing_operand = "missing backup file; usage: dgate restore FILE",
    .run = restore,
};
