#include "programs/cli/client/credentials.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/mem.h"
#include "core/codec/text_encoding.h"
#include "programs/cli/term/diag.h"
#include "programs/cli/term/terminal.h"

enum { PROMPT_MAX = 512 };

/* Credentials go over an unencrypted connection only with the user's consent. */
static enum exit_status confirm_plain_http(struct target *t, const char *url)
{
    char prompt[PROMPT_MAX];
    if (target_is_secure(url) || t->plain_http)
        return EXIT_STATUS_OK;
    const char *what = t->user != NULL ? "password" : "token";
    if (!terminal_can_prompt()) {
        diag_error("the %s would be sent to %s unencrypted", what, url);
        diag_hint("use https, or add --yes to send it anyway");
        return EXIT_STATUS_USAGE;
    }
    (void)snprintf(prompt, sizeof(prompt),
                   "%.300s is not encrypted: others can read the %s. Send it? [y/N] ", url, what);
    t->plain_http = terminal_confirm(prompt);
    return t->plain_http ? EXIT_STATUS_OK : EXIT_STATUS_FAILED;
}

static enum exit_status prompt_password(struct target *t)
{
    char prompt[PROMPT_MAX];
    (void)snprintf(prompt, sizeof(prompt), "password for %.200s: ", t->user);
    t->password = terminal_prompt(prompt, true);
    return t->password != NULL
               ? EXIT_STATUS_OK
               : diag_usage("missing password for %s; use --auth USER:PASSWORD", t->user);
}

/* Uses the first line of output as the token. Reads the rest too, or the command would fail with
 * SIGPIPE. */
static enum exit_status run_token_command(struct target *t)
{
    char *line = NULL;
    size_t size = 0;
    FILE *from = popen(t->token_command, "re"); /* NOLINT(cert-env33-c): the user's command */
    while (from != NULL && getline(&line, &size, from) >= 0) {
        const struct str text = text_encoding_strip_bom((struct str){line, strcspn(line, "\r\n")});
        if (t->token == NULL)
            t->token = mem_dup(text.p, text.len);
    }
    free(line);
    if (from != NULL && pclose(from) == 0 && t->token != NULL && *t->token != '\0')
        return EXIT_STATUS_OK;
    return diag_usage("context %s: token_command failed or printed nothing: %s", t->context,
                      t->token_command);
}

enum exit_status credentials_prepare(struct target *t, const char *url)
{
    const bool has_token = t->token != NULL || t->token_command != NULL;
    if (t->user == NULL && !has_token)
        return EXIT_STATUS_OK;
    const enum exit_status status = confirm_plain_http(t, url);
    if (status != EXIT_STATUS_OK)
        return status;
    if (t->user != NULL)
        return t->password == NULL ? prompt_password(t) : EXIT_STATUS_OK;
    return t->token == NULL ? run_token_command(t) : EXIT_STATUS_OK;
}
