/* Shell completion backend: "dgate --complete WORD...", called by the scripts that "dgate
 * completion" prints. */
#ifndef PROGRAMS_CLI_COMPLETE_COMMAND_H
#define PROGRAMS_CLI_COMPLETE_COMMAND_H

#include "programs/cli/term/exit_status.h"

/* Prints the candidates for the last of words, a NULL-terminated array without the program name.
 * Each line has a candidate, a tab and a description; ":files" requests file name completion.
 * Resource names are omitted if the server does not respond within 300 ms. */
enum exit_status complete_command_run(char **words);

#endif
