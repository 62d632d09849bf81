/* Each module gets a call of its own, so that a limit that terminates one does not skip the others.
 * These calls are synchronous: a promise that a function returns counts like one of
 * ctx.waitUntil(). Until the last call has run, the run holds no slot, and so cannot be evicted. */
#include "script/runs/script_finish.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_wait_until.h"
#include "script/script_log_fields.h"
#include "script/vm/script_vm.h"

struct script_finish {
    struct str outcome;
    uint32_t calls_left;
    void (*release)(void *user);
    void *user;
};

/* Leaves the run to its unsettled promises. It is destroyed from the loop. */
static void end_calls(struct script_run *r)
{
    if (r->x != NULL && r->x->log_fields != NULL) {
        script_log_fields_flush(r->x->log_fields);
        r->x->has_access_log = false;
    }
    script_wait_until_adjust(r, -1);
    if (r->unsettled <= 0)
        return;
    if (r->program->realm != NULL && script_wait_until_reserve_slot(r)) {
        ilist_remove(&r->detached_node);
        script_wait_until_add(r);
    } else {
        r->is_dropped = true;
        loop_schedule(r->vm->loop, &r->vm->deferred);
    }
}

static void on_done(void *user, const struct script_outcome *outcome)
{
    struct script_run *r = user;
    struct script_finish *f = r->finish;
    if (outcome->status != SCRIPT_OK && outcome->text.len > 0) {
        char *text = mem_dup(outcome->text.p, outcome->text.len);
        script_wait_until_log(r, text);
        free(text);
    }
    if (--f->calls_left > 0)
        script_run_call(r, SCRIPT_REQUEST_FINISHED, f->outcome, on_done, r);
    else
        end_calls(r);
}

void script_finish_begin(struct script_run *r, struct str outcome, void (*release)(void *user),
                         void *user)
{
    r->finish = mem_alloc(sizeof(*r->finish));
    *r->finish = (struct script_finish){outcome, r->program->finisher_count, release, user};
    script_wait_until_adjust(r, 1);
    ilist_push(&r->vm->detached, &r->detached_node); /* a draining worker waits for it */
    if (!r->is_cancel_queued)
        script_finish_call(r);
}

void script_finish_call(struct script_run *r)
{
    if (r->finish->calls_left > 0)
        script_run_call(r, SCRIPT_REQUEST_FINISHED, r->finish->outcome, on_done, r);
    else
        end_calls(r);
}

void script_finish_destroy(struct script_finish *f)
{
    f->release(f->user);
    free(f);
}
