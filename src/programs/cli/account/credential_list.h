/* Lists and revokes the API keys and passwords of callers, for "dgate credential". */
#ifndef PROGRAMS_CLI_ACCOUNT_CREDENTIAL_LIST_H
#define PROGRAMS_CLI_ACCOUNT_CREDENTIAL_LIST_H

#include "programs/cli/client/client.h"

struct credential_list_filter {
    const char *ns; /* NULL: the server's default */
    const char *collection;
    const char *caller; /* NULL: all */
};

enum exit_status credential_list_print(struct client *c, const struct credential_list_filter *f,
                                       enum global_options_format format);

/* Revokes the credential with that ID, or that API key. "-" reads either from standard input. */
enum exit_status credential_list_revoke(struct client *c, const struct credential_list_filter *f,
                                        const char *which);

#endif
