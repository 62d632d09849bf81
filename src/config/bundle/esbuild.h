/* esbuild as a child process: the project's own copy, else the one on PATH. */
#ifndef CONFIG_BUNDLE_ESBUILD_H
#define CONFIG_BUNDLE_ESBUILD_H

#include <jansson.h>

#include "core/base/buf.h"
#include "core/base/err.h"

/* Runs esbuild in folder with args, an array of strings, and waits for it. Its messages replace
 * the content of log. Returns NOT_FOUND if there is no esbuild, and INVALID if it failed. */
enum err_code esbuild_run(const char *folder, const json_t *args, struct buf *log, struct err *e)
    __attribute__((warn_unused_result));

/* An error in esbuild's log. The strings point into the log. */
struct esbuild_error {
    struct str text;
    struct str file;       /* relative to the folder of the run; empty: no location */
    uint64_t line, column; /* from 1 */
    struct str unresolved; /* the specifier, if the error is a failed import */
};

/* Consumes the log up to the next error. Returns false if there is none. */
bool esbuild_next_error(struct str *log, struct esbuild_error *ret);

#endif
