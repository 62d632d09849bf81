/* Run state: what lower layers read and mark in runs and programs. It runs no JavaScript. */
#ifndef SCRIPT_RUNS_RUN_STATE_H
#define SCRIPT_RUNS_RUN_STATE_H

#include "core/base/str.h"

struct route_modules;
struct script_run;

/* Return the request ID and the trace ID. */
struct str run_state_request_id(const struct script_run *r);
struct str run_state_trace_id(const struct script_run *r);

/* Returns a hash that identifies the client of the request; 0: there is none. */
uint64_t run_state_client(const struct script_run *r);

/* Reports that a limit terminated code of p. script_discard.h then discards it. */
void run_state_damage(struct route_modules *p);

/* Reports that p leaves its realm. */
void run_state_forget_damage(struct route_modules *p);

/* Returns the CPU time that a run of p may use above its limit even without a burst allowance. A
 * replacement has it once: its first calls are slow again, and their termination would replace it
 * again, without end. */
uint64_t run_state_take_grant(struct route_modules *p);

/* Reports a run that used extra_ns above its limit, and was not terminated. */
void run_state_note_burst(struct route_modules *p, uint64_t extra_ns);

#endif
