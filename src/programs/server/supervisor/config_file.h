/* Configuration file loading, with all validation that does not need the state. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_CONFIG_FILE_H
#define PROGRAMS_SERVER_SUPERVISOR_CONFIG_FILE_H

#include "config/file/config.h"

/* Finds the file (flag as in config_find()), loads it, compiles its host patterns and tests that
 * the access log can be opened. The caller owns *ret. On failure, it appends all errors to
 * problems, as from report_json(). */
bool config_file_load(const char *flag, struct config **ret, struct config_warnings *warnings,
                      json_t *problems) __attribute__((warn_unused_result));

/* Returns such a problem for an error that has no line. */
json_t *config_file_problem(const struct err *e) __attribute__((warn_unused_result));

#endif
