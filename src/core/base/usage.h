/* Usage tables: one description per program or command, which drives parsing, --help, manual pages
 * and shell completions. */
#ifndef CORE_BASE_USAGE_H
#define CORE_BASE_USAGE_H

#include <stddef.h>
#include <stdio.h>

struct usage_option {
    const char *name;  /* "--grep" */
    const char *alias; /* "-t", or NULL */
    const char *value; /* argument placeholder, "TEXT"; NULL for a flag */
    const char *help;  /* NULL: hidden option */
};

struct usage {
    const char *program;  /* "dgate test"; NULL: summary is a heading among commands */
    const char *synopsis; /* "[OPTION]... [FILE]..." */
    const char *summary;  /* "run test files, print TAP" */
    const char *text;     /* long description, or NULL */
    const struct usage_option *options;
    size_t option_count;
    const struct usage *const *commands; /* NULL-terminated; may be NULL */
    const char *status;                  /* "0 all passed, 1 a test failed" */
};

/* Prints the --help text. */
void usage_print(const struct usage *u, FILE *to);

/* Prints tab-separated records for tools/manual.mjs: the program, its options, then each command in
 * the same form. */
void usage_describe(const struct usage *u, FILE *to);

#endif
