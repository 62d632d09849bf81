#include "programs/cli/apply/backup_command.h"

#include <errno.h>
#include <string.h>

#include "core/base/private_file.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/term/diag.h"

const struct usage_option backup_command_acme = {
    "--acme", NULL, NULL, "no effect: a backup has the ACME certificates and accounts"};

static const struct usage USAGE = {
    .program = "dgate backup",
    .synopsis = "FILE",
    .summary = "save the full server state to a file",
    .text = "The backup includes documents, secrets, certificates, users and tokens, so only you "
            "can read the file. A failed backup leaves the file as it was. "
            "Use - for standard output, and dgate restore to restore it. Requires the admin role.",
    .options = &backup_command_acme,
    .option_count = 1,
};

static enum exit_status save(const struct client_response *response, const char *path)
{
    char why[128];
    const struct str text = buf_str(&response->text);
    if (json_get_string(response->json, "digest") == NULL) { /* a backup ends with it */
        diag_error("the response is not a complete backup, so nothing is written");
        return EXIT_STATUS_FAILED;
    }
    if (strcmp(path, "-") == 0) {
        if (fwrite(text.p, 1, text.len, stdout) == text.len && fflush(stdout) == 0)
            return EXIT_STATUS_OK;
    } else if (private_file_write(path, text)) {
        const char *key = json_get_string(response->json, "encryptionKeyId");
        diag_note("revision %lld saved in %s%s%s",
                  (long long)json_get_int(response->json, "revision"), path,
                  key != NULL ? ", encrypted with the key " : "", key != NULL ? key : "");
        return EXIT_STATUS_OK;
    }
    diag_error("cannot write %s: %s", path, strerror_r(errno, why, sizeof(why)));
    return EXIT_STATUS_FAILED;
}

enum exit_status backup_command_save(struct client *c, const char *path, const char *file)
{
    struct client_response response = {0};
    const struct client_request get = {.method = "GET", .path = path};
    enum exit_status status = api_call_send(c, &get, &response);
    if (status == EXIT_STATUS_OK)
        status = save(&response, file);
    if (status == EXIT_STATUS_OK) /* UNTIL 0.4: a pod of 0.3.0 says what its backup lacks */
        api_call_print_warnings(json_object_get(response.json, "warnings"));
    client_response_finish(&response);
    return status;
}

static enum exit_status run(struct command_call *call)
{
    return backup_command_save(call->client, BACKUP_COMMAND_PATH, call->arguments.operands.v[0]);
}

const struct command backup_command = {
    .usage = &USAGE,
    .max_operands = 1,
    .missing_operand = "missing file name; usage: dgate backup FILE",
    .needs_client = true,
    .run = run,
};
