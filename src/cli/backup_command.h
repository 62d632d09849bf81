/* dgate-cli backup */
#ifndef CLI_BACKUP_COMMAND_H
#define CLI_BACKUP_COMMAND_H

#include "cli/command.h"

extern const struct command backup_command;

/* Saves in file what the server answers at path. */
enum status backup_command_save(struct client *c, const char *path, const char *file);

#endif
