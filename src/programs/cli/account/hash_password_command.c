/* "dgate hash-password": prints the hash of a password. */
#include <stdlib.h>

#include "core/credentials/password_hash.h"
#include "programs/cli/client/command.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/password_input.h"

static const struct usage USAGE = {
    .program = "dgate hash-password",
    .synopsis = "",
    .summary = "hash a password for a configuration file or user",
    .text = "Prompts for the password twice, or reads one line from standard input. The hash is "
            "accepted wherever a password is. In a shell, put it in single quotes.",
};

static enum exit_status print_hash(struct command_call *call)
{
    char hash[PASSWORD_HASH_SIZE];
    struct err e = {0};
    if (call->arguments.operands.n > 0) {
        return diag_usage("do not pass a password on the command line, where other users can see "
                          "it; dgate hash-password prompts for it");
    }
    char *password = password_input_read("password");
    if (password == NULL)
        return EXIT_STATUS_USAGE;
    const bool valid = password_hash_validate_password(str_of(password), &e) == ERR_OK;
    if (valid)
        password_hash_create(str_of(password), hash);
    explicit_bzero(password, strlen(password));
    free(password);
    if (!valid)
        return diag_usage("a password %s", e.msg);
    (void)puts(hash);
    return EXIT_STATUS_OK;
}

const struct command hash_password_command = {
    .usage = &USAGE,
    .max_operands = COMMAND_ANY_OPERANDS,
    .run = print_hash,
};
