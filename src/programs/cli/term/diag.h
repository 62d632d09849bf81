/* Diagnostics: messages on standard error. Control characters in them are escaped. */
#ifndef PROGRAMS_CLI_TERM_DIAG_H
#define PROGRAMS_CLI_TERM_DIAG_H

#include "programs/cli/term/exit_status.h"

/* Prints a status line: "route default/users created". */
void diag_note(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Prints an error, prefixed with the program's name. */
void diag_error(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Prints an indented hint below an error. */
void diag_hint(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

/* Like diag_error(), for invalid arguments. Returns EXIT_STATUS_USAGE. */
enum exit_status diag_usage(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
