/* Contexts: named servers, stored in ~/.config/dgate/config.yaml. The file can contain passwords,
 * so only its owner may read it. */
#ifndef PROGRAMS_CLI_CLIENT_CONTEXTS_H
#define PROGRAMS_CLI_CLIENT_CONTEXTS_H

#include <jansson.h>

#include "programs/cli/term/exit_status.h"

struct contexts {
    char *path;    /* of the file */
    json_t *root;  /* the parsed file */
    json_t *named; /* member of root: the contexts by name */
};

/* Context keys: key, option of "dgate context add", value name (NULL: boolean), help. */
#define CONTEXTS_KEYS(X)                                                                           \
    X("url", "--url", "URL", "admin API URL")                                                      \
    X("namespace", "--default-namespace", "NAME", "default namespace")                             \
    X("user", "--user", "NAME", "user name; prompts for the password unless it is stored")         \
    X("password", NULL, "TEXT", "password of the user")                                            \
    X("token", NULL, "TEXT", "admin API token or key, instead of user and password")               \
    X("token_command", "--token-command", "COMMAND", "shell command that prints the token")        \
    X("token_header", "--token-header", "NAME",                                                    \
      "header that carries the token (default: X-DGate-Key)")                                      \
    X("plain_http", "--plain-http", NULL,                                                          \
      "send credentials to remote hosts over plain HTTP without confirmation")                     \
    X("protect", "--protect", NULL, "require confirmation for each change")

/* Loads the file; a missing file means no contexts. Reports errors. */
enum exit_status contexts_load(struct contexts *c);
void contexts_finish(struct contexts *c);

/* Returns the name of the current context, or NULL. That context may no longer exist. */
const char *contexts_current(const struct contexts *c);

/* Sets *ret to the named context, borrowed. Otherwise reports an error that lists the contexts. */
enum exit_status contexts_require(const struct contexts *c, const char *name, json_t **ret);

/* Removes the credentials, which must not be sent to another server. */
void contexts_clear_credentials(json_t *context);

/* Replaces the file atomically. */
enum exit_status contexts_save(const struct contexts *c);

#endif
