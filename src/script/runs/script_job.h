/* Jobs: the work of a run that waits in the fair queue (script_queue.h). A job is a pending
 * operation of its run, so it is dropped with the run. */
#ifndef SCRIPT_RUNS_SCRIPT_JOB_H
#define SCRIPT_RUNS_SCRIPT_JOB_H

#include "script/modules/route_modules.h"
#include "script/runs/script_run.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"

/* A body stream that never waits yields to the queue after this time. Otherwise it would fill a
 * whole window in one run, and could exceed the CPU limit. */
enum { SCRIPT_JOB_STREAM_NS = 2 * SCRIPT_QUEUE_QUANTUM_NS };

/* Returns true if JavaScript of that realm must be queued. realm may be NULL. */
static inline bool script_job_must_wait(const struct realm *realm)
{
    return realm != NULL && realm->vm->host.is_fair &&
           script_queue_must_wait(&realm->vm->queue, &realm->share);
}

/* Returns true if the current VM entry began more than ns ago. */
bool script_job_has_run_for(const struct script_vm *vm, uint64_t ns);

/* Returns true if the queued job is an offender's (stop_counts.h). */
bool script_job_yields(struct script_queue_item *item);

/* Queues script_run_enter() for the current call. error_text must stay valid during the call. */
void script_job_call(struct script_run *r, struct str error_text);

/* Queues script_run_settle_now(). A repeating ticket has at most one job, with the latest value. */
void script_job_settle(struct script_run *r, double ticket, enum script_run_settlement how,
                       JSValueRef value);

/* Queues load(r->user), which runs the top-level code of a program. */
void script_job_load(struct script_run *r, void (*load)(void *user));

/* Returns true if the run waits for nothing but the queue, and has not begun its call. */
bool script_job_awaits_first_turn(const struct script_run *r);

/* Queues turn(r, ticket), for an operation that produces its value only when it may run. */
void script_job_turn(struct script_run *r, double ticket,
                     void (*turn)(struct script_run *r, double ticket));

/* Queues script_run_cancel_now(), ahead of the run's other jobs. */
void script_job_cancel(struct script_run *r, double ticket);

/* Queues the destruction of a detached run, which rejects what its code still awaits. */
void script_job_end(struct script_run *r);

#endif
