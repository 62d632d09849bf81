/* Backgrounds: the run in which the socket events and background timers of a module instance
 * execute (docs/internals/design/module-api.md). It has no request, and passes through the fair
 * queue like any run.
 *
 * It borrows a program that uses the instance, without a reference, and ends when that program
 * leaves its realm. The runtime library moves it before that if other programs share the instance.
 * A limit that terminates its code ends it too. */
#ifndef SCRIPT_RUNS_SCRIPT_BACKGROUND_H
#define SCRIPT_RUNS_SCRIPT_BACKGROUND_H

#include "script/runs/script_run.h"

/* A background may have this multiple of a request's timers. */
enum { SCRIPT_BACKGROUND_TIMER_FACTOR = 100 };

/* Creates one for a module of p. Returns NULL if the VM has too many runs. */
struct script_run *script_background_create(struct route_modules *p, struct script_module *module);
void script_background_move(struct script_run *r, struct route_modules *p,
                            struct script_module *module);

/* Renews the limits that a request has once. Call it before JavaScript runs. */
void script_background_resume(struct script_run *r);

/* Logs the limit that terminated its code, and destroys it. */
void script_background_stop(struct script_run *r, const char *reason);

/* Destroys the backgrounds that borrow p. Runs no JavaScript. */
void script_background_end_all(const struct route_modules *p);

/* Returns true if one that borrows p has an operation, which may wake a request. */
bool script_background_is_active(const struct route_modules *p);

/* For a worker that drains: returns true, for a short time, while a background has work under way
 * or soon due. The VM's deferred task then runs again. */
bool script_background_delays_exit(struct script_vm *vm);

void script_background_finish(struct script_vm *vm);

#endif
