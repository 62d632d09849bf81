/* Program start: runs top-level code that awaits as a request of its own, so that it can use
 * fetch() and timers. */
#ifndef SCRIPT_MODULES_SCRIPT_START_H
#define SCRIPT_MODULES_SCRIPT_START_H

#include "script/script.h"

struct script_start;
struct script_module;

/* Begins the start, which p owns until it ends, possibly at once. module is the first module that
 * awaits. */
void script_start_begin(struct route_modules *p, struct script_module *module);

/* Aborts the start without notifying waiters, and releases its reference to p. */
void script_start_destroy(struct script_start *s);

/* Makes the program pending until the fair queue lets route_modules_load() run. Copies what it
 * needs of the modules. */
void script_start_queue(struct route_modules *p, const struct model_module *const *modules,
                        size_t count);

/* Returns true if another program is running top-level code with "await" whose instance p may share.
 * script_start_queue() then waits for it, within the wall limit. */
bool script_start_must_follow(const struct route_modules *p);

/* Turns an exception of top-level code into an error of the heap limit: see
 * vm_entry_lacked_memory(). Like every error of a limit, its text names the limit. */
void script_start_blame_heap(struct err *error);

/* Lets other programs run the top-level code that p was running for them. */
void script_start_give_way(const struct route_modules *p);

#endif
