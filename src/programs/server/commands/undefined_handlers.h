/* Undefined handlers: the stored modules that export a handler as undefined. UNTIL 0.4: 0.3.0 runs
 * without that handler, and this release fails the load, so they must not pass a live upgrade. */
#ifndef PROGRAMS_SERVER_COMMANDS_UNDEFINED_HANDLERS_H
#define PROGRAMS_SERVER_COMMANDS_UNDEFINED_HANDLERS_H

#include <stdbool.h>

struct compile_pool;
struct loop;
struct store;

/* Gives the modules a trial load, and runs the loop meanwhile. Logs an error for each such module.
 * Returns false if there is one. */
bool undefined_handlers_check(struct loop *loop, struct store *store, struct compile_pool *trials)
    __attribute__((warn_unused_result));

#endif
