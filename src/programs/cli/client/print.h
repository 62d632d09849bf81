/* Result output: prints to standard output in the requested format. */
#ifndef PROGRAMS_CLI_CLIENT_PRINT_H
#define PROGRAMS_CLI_CLIENT_PRINT_H

#include "config/model/model.h"
#include "programs/cli/client/global_options.h"

/* Returns true if a table is requested, or is the default. */
bool print_is_table(enum global_options_format format);

/* Returns true if the format prints every field of the response. */
bool print_shows_all_fields(enum global_options_format format);

/* Prints one resource. The default is editable YAML on a terminal, else JSON. */
void print_resource(enum global_options_format format, enum model_kind kind,
                    const json_t *resource);

/* Prints a list of resources. The default is a table on a terminal, else JSON. */
void print_resources(enum global_options_format format, enum model_kind kind, const json_t *list);

/* Prints objects that all have the same keys. The default is a table on a terminal, else JSON. */
void print_rows(enum global_options_format format, const json_t *list);

/* Prints any value. The default is YAML on a terminal, else JSON. */
void print_value(enum global_options_format format, const json_t *value);

/* Prints text verbatim, but escapes control characters on a terminal. */
void print_lines(struct str text);

/* Returns a new reference to the resource in human-readable form: sources as text, durations with
 * units, the manual's names, and no default or server-set fields. */
json_t *print_humanize(enum model_kind kind, const json_t *resource);

#endif
