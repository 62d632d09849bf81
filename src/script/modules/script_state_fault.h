/* State faults: tell a module's failure for lack of the store from its own errors. Modules may wrap
 * such an error, or share it through a promise, so the program records it. A program whose top-level
 * code throws after one fails with ERR_UNAVAILABLE. */
#ifndef SCRIPT_MODULES_SCRIPT_STATE_FAULT_H
#define SCRIPT_MODULES_SCRIPT_STATE_FAULT_H

#include <stdbool.h>

#include "core/base/err.h"

struct route_modules;

/* Records the error of a state request. p may be NULL. */
void script_state_fault_note(struct route_modules *p, const struct err *error);

/* Returns true if a state request of p has failed with ERR_UNAVAILABLE. */
bool script_state_fault_is_set(const struct route_modules *p);

/* Returns the code for an exception in p's top-level code. */
enum err_code script_state_fault_start_code(const struct route_modules *p);

#endif
