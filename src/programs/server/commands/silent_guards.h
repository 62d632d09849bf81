/* Silent guards: the stored guard modules that can end without a result. UNTIL 0.4: 0.3.0 admits
 * such a request, and this release responds 403, so they must not pass a live upgrade. */
#ifndef PROGRAMS_SERVER_COMMANDS_SILENT_GUARDS_H
#define PROGRAMS_SERVER_COMMANDS_SILENT_GUARDS_H

#include <stdbool.h>

struct compile_pool;
struct loop;
struct store;

/* Compiles the guards, and runs the loop meanwhile. Logs an error for each silent one. Returns false
 * if there is one. */
bool silent_guards_check(struct loop *loop, struct store *store, struct compile_pool *compilers)
    __attribute__((warn_unused_result));

#endif
