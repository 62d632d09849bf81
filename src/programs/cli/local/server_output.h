/* Server output: prints the log of a local server for the person who edits its file. */
#ifndef PROGRAMS_CLI_LOCAL_SERVER_OUTPUT_H
#define PROGRAMS_CLI_LOCAL_SERVER_OUTPUT_H

#include "programs/cli/local/server_file.h"

/* Prints the problems of a result (config/file/reload/reload_result.h). One in a module gets the
 * location in its source file. */
void server_output_problems(const struct server_file *f, const json_t *result);

/* Returns true if a JSON line of the log is an error, and not about a request. */
bool server_output_is_server_error(const json_t *line);

/* Prints a JSON line of the access log or the server log. Of the latter, it prints only module
 * output, warnings and errors. */
void server_output_line(const json_t *line);

#endif
