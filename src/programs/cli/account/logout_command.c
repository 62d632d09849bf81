/* "dgate logout": removes the credentials from a context. */
#include "programs/cli/client/command.h"
#include "programs/cli/client/contexts.h"
#include "programs/cli/term/diag.h"

static const struct usage USAGE = {
    .program = "dgate logout",
    .synopsis = "[--context NAME]",
    .summary = "remove the stored credentials for a server",
    .text = "Removes the user, password and token from the context. The context itself remains.",
};

static enum exit_status log_out(struct command_call *call)
{
    const char *name = call->globals->context;
    struct contexts c;
    json_t *context = NULL;
    enum exit_status status = contexts_load(&c);
    if (status != EXIT_STATUS_OK)
        return status;
    name = name != NULL ? name : contexts_current(&c);
    status = name != NULL ? contexts_require(&c, name, &context)
                          : diag_usage("no current context; use --context NAME");
    if (status == EXIT_STATUS_OK) {
        contexts_clear_credentials(context);
        status = contexts_save(&c);
        if (status == EXIT_STATUS_OK)
            diag_note("logged out of %s", name);
    }
    contexts_finish(&c);
    return status;
}

const struct command logout_command = {.usage = &USAGE, .run = log_out};
