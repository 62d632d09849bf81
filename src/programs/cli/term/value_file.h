/* Value files: reads user-written YAML or JSON. */
#ifndef PROGRAMS_CLI_TERM_VALUE_FILE_H
#define PROGRAMS_CLI_TERM_VALUE_FILE_H

#include <jansson.h>

#include "core/base/buf.h"
#include "core/base/err.h"

/* Parses a file; "-" is standard input. Returns a new reference, or NULL with e set to "route.yaml:
 * line 3: ...". */
json_t *value_file_read(const char *path, struct err *e) __attribute__((warn_unused_result));

/* The same with another parser, unless the extension is .json. */
json_t *value_file_read_with(const char *path, json_t *(*parse)(struct str text, struct err *e),
                             struct err *e) __attribute__((warn_unused_result));

/* Like value_file_read(), for text in memory. */
json_t *value_file_parse(struct str text, struct err *e) __attribute__((warn_unused_result));

/* The same for a resource: a number that would lose digits is an error. */
json_t *value_file_parse_exact(struct str text, struct err *e) __attribute__((warn_unused_result));

#endif
