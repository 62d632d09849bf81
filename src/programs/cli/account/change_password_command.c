/* "dgate change-password": changes the current user's admin API password. */
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/command.h"
#include "programs/cli/client/contexts.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/password_input.h"
#include "programs/cli/term/terminal.h"

static const struct usage USAGE = {
    .program = "dgate change-password",
    .synopsis = "",
    .summary = "change your admin API password",
    .text = "Prompts for the old and the new password, or reads one line of standard input for "
            "each. A password stored in the context is updated too.",
};

static void wipe_and_free(char *secret)
{
    if (secret != NULL)
        explicit_bzero(secret, strlen(secret));
    free(secret);
}

/* Updates the password stored in the context, so that the next command can authenticate. */
static enum exit_status update_context(const struct target *t, const char *password)
{
    struct contexts c;
    json_t *context = NULL;
    if (t->context == NULL)
        return EXIT_STATUS_OK;
    enum exit_status status = contexts_load(&c);
    if (status != EXIT_STATUS_OK)
        return status;
    status = contexts_require(&c, t->context, &context);
    const char *user = json_get_string(context, "user");
    if (status == EXIT_STATUS_OK && user != NULL && t->user != NULL && strcmp(user, t->user) == 0 &&
        json_object_get(context, "password") != NULL) {
        json_put(context, "password", json_string(password));
        status = contexts_save(&c);
    }
    contexts_finish(&c);
    return status;
}

static enum exit_status send(struct command_call *call, const char *old, const char *password)
{
    struct client_response response = {0};
    json_t *body = json_pack("{s:s, s:s}", "oldPassword", old, "password", password);
    const struct client_request put = {
        .method = "PUT", .path = "/api/v1/whoami/password", .body = body};
    if (call->target.user != NULL && call->target.password == NULL)
        call->target.password = mem_strdup(old); /* avoids a second prompt */
    enum exit_status status = body != NULL ? api_call_send(call->client, &put, &response)
                                           : diag_usage("the password is not valid UTF-8");
    if (status == EXIT_STATUS_OK) {
        diag_note("password changed for %s",
                  call->target.user != NULL ? call->target.user : "your user");
        status = update_context(&call->target, password);
    }
    client_response_finish(&response);
    json_decref(body);
    return status;
}

static enum exit_status prompt_and_send(struct command_call *call)
{
    const bool is_interactive = terminal_can_prompt();
    char *old = terminal_prompt(is_interactive ? "old password: " : "", is_interactive);
    if (old == NULL)
        return diag_usage("missing old password");
    char *password = password_input_read("new password");
    const enum exit_status status =
        password != NULL ? send(call, old, password) : EXIT_STATUS_USAGE;
    wipe_and_free(old);
    wipe_and_free(password);
    return status;
}

static enum exit_status check(struct command_call *call)
{
    if (call->arguments.operands.n == 0)
        return EXIT_STATUS_OK;
    return diag_usage("do not pass a password on the command line, where other users can see it; "
                      "dgate change-password prompts for it");
}

const struct command change_password_command = {
    .usage = &USAGE,
    .max_operands = COMMAND_ANY_OPERANDS,
    .check = check,
    .needs_client = true,
    .run = prompt_and_send,
};
