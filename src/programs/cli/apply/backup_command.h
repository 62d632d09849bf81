/* "dgate backup": saves the server's state to a file. */
#ifndef PROGRAMS_CLI_APPLY_BACKUP_COMMAND_H
#define PROGRAMS_CLI_APPLY_BACKUP_COMMAND_H

#include "programs/cli/client/command.h"

/* UNTIL 0.4: 0.3.0 omits the certificates without the parameter. */
#define BACKUP_COMMAND_PATH "/api/v1/backup?acme=true"

/* Sends a GET for path and saves the response body in file. */
enum exit_status backup_command_save(struct client *c, const char *path, const char *file);

/* The option of both commands that make a backup. */
extern const struct usage_option backup_command_acme;

#endif
