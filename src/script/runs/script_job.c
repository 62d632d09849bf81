#include "script/runs/script_job.h"

#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "script/limits/leak_meter.h"
#include "script/limits/stop_counts.h"
#include "script/runs/script_pending.h"
#include "script/runs/script_wait_until.h"
#include "script/vm/vm_entry.h"

/* An offender's calls are shed after this fraction of the queue's limit (stop_counts.h). */
enum { OFFENDER_DIVISOR = 32 };

struct script_job {
    struct script_pending pending;
    struct script_queue_item item;
    struct script_run *run;
    uint32_t call; /* sequence number of the call */
    struct str error_text;
    void (*load)(void *user);
    void (*turn)(struct script_run *r, double ticket);
    double ticket; /* to settle; 0: the job settles none */
    enum script_run_settlement how;
    JSValueRef value; /* held by root; may be NULL */
    struct heap_root root;
};

bool script_job_has_run_for(const struct script_vm *vm, uint64_t ns)
{
    return now_mono_ns() - vm->entry->began_ns > ns;
}

static void set_value(struct script_job *j, JSValueRef value)
{
    if (value != NULL)
        heap_owner_hold(&j->run->program->realm->memory, &j->root, value);
    else
        heap_owner_drop(&j->root);
    j->value = value;
}

static void drop(struct script_pending *p)
{
    struct script_job *j = container_of(p, struct script_job, pending);
    j->run->is_end_queued = false;
    ilist_remove(&p->node);
    script_queue_remove(&j->item);
    set_value(j, NULL);
    free(j);
}

static const struct script_pending_kind kind = {.drop = drop};

static struct script_job *add(struct script_run *r,
                              void (*run)(struct script_queue_item *item, uint64_t waited_ns))
{
    struct script_job *j = mem_alloc(sizeof(*j));
    j->pending.kind = &kind;
    j->item.run = run;
    j->run = r;
    ilist_push_front(&r->pending, &j->pending.node);
    script_queue_add(&r->vm->queue, &r->program->realm->share, &j->item);
    return j;
}

/* Frees the job and returns a copy. The garbage collector finds the value on the stack. */
static struct script_job take(struct script_queue_item *item)
{
    struct script_job *j = container_of(item, struct script_job, item);
    const struct script_job copy = *j;
    ilist_remove(&j->pending.node);
    set_value(j, NULL);
    free(j);
    return copy;
}

/* Returns true if nothing has happened for the request yet, so that the client can retry it. */
static bool may_shed(const struct script_run *r)
{
    return r->call == 1 &&
           (r->function == SCRIPT_REQUEST_MODIFIER || r->function == SCRIPT_FETCH_UPSTREAM ||
            r->function == SCRIPT_REQUEST_HANDLER);
}

static void run_call(struct script_queue_item *item, uint64_t waited_ns)
{
    const struct script_job j = take(item);
    struct script_run *r = j.run;
    if (!r->calling || r->call != j.call)
        return; /* the call was cancelled, or a limit ended it */
    const uint64_t limit_ns =
        r->vm->limits.queue_ms * NS_PER_MS / (stop_counts_is_offender(r) ? OFFENDER_DIVISOR : 1);
    const bool is_late = limit_ns > 0 && waited_ns > limit_ns;
    if ((is_late || leak_meter_still_leaks(r->program->realm)) && may_shed(r)) {
        script_run_shed(r);
        return;
    }
    script_timing_resume(r);
    script_run_enter(r, j.error_text);
}

bool script_job_yields(struct script_queue_item *item)
{
    return stop_counts_is_offender(container_of(item, struct script_job, item)->run);
}

void script_job_call(struct script_run *r, struct str error_text)
{
    struct script_job *j = add(r, run_call);
    j->pending.is_unawaited = true;
    j->call = r->call;
    j->error_text = error_text;
}

static void run_settle(struct script_queue_item *item, uint64_t waited_ns)
{
    (void)waited_ns;
    const struct script_job j = take(item);
    script_run_settle_now(j.run, j.ticket, j.how, j.value);
}

static struct script_job *find_repeating(const struct script_run *r, double ticket)
{
    ilist_for_each (n, &r->pending) {
        struct script_job *j = container_of(n, struct script_job, pending.node);
        if (j->pending.kind == &kind && j->how == SCRIPT_RUN_AGAIN && !(j->ticket < ticket) &&
            !(j->ticket > ticket))
            return j;
    }
    return NULL;
}

void script_job_settle(struct script_run *r, double ticket, enum script_run_settlement how,
                       JSValueRef value)
{
    struct script_job *j = how == SCRIPT_RUN_AGAIN ? find_repeating(r, ticket) : NULL;
    if (j == NULL)
        j = add(r, run_settle);
    j->ticket = ticket;
    j->how = how;
    set_value(j, value);
}

static void run_load(struct script_queue_item *item, uint64_t waited_ns)
{
    (void)waited_ns;
    const struct script_job j = take(item);
    j.load(j.run->user);
}

void script_job_load(struct script_run *r, void (*load)(void *user))
{
    struct script_job *j = add(r, run_load);
    j->pending.is_unawaited = true;
    j->load = load;
}

bool script_job_awaits_first_turn(const struct script_run *r)
{
    if (r->has_entered)
        return false;
    ilist_for_each (n, &r->pending) {
        const struct script_job *j = container_of(n, struct script_job, pending.node);
        if (j->pending.kind != &kind || (j->item.run != run_call && j->item.run != run_load))
            return false;
    }
    return true;
}

static void run_turn(struct script_queue_item *item, uint64_t waited_ns)
{
    (void)waited_ns;
    const struct script_job j = take(item);
    j.turn(j.run, j.ticket);
}

void script_job_turn(struct script_run *r, double ticket,
                     void (*turn)(struct script_run *r, double ticket))
{
    struct script_job *j = add(r, run_turn);
    j->pending.is_unawaited = true;
    j->ticket = ticket;
    j->turn = turn;
}

static void run_cancel(struct script_queue_item *item, uint64_t waited_ns)
{
    (void)waited_ns;
    const struct script_job j = take(item);
    script_run_cancel_now(j.run, j.ticket);
}

void script_job_cancel(struct script_run *r, double ticket)
{
    struct script_job *first = add(r, run_cancel);
    first->ticket = ticket;
    r->is_cancel_queued = true;
    /* Continuations must find the signal aborted. Requeue them, oldest first. */
    for (struct ilist_node *n = r->pending.head.prev; n != &first->pending.node; n = n->prev) {
        struct script_pending *p = container_of(n, struct script_pending, node);
        if (p->kind != &kind)
            continue;
        struct script_job *j = container_of(p, struct script_job, pending);
        script_queue_remove(&j->item);
        script_queue_add(&r->vm->queue, &r->program->realm->share, &j->item);
    }
}

static void run_end(struct script_queue_item *item, uint64_t waited_ns)
{
    (void)waited_ns;
    script_wait_until_destroy(take(item).run);
}

void script_job_end(struct script_run *r)
{
    (void)add(r, run_end);
    r->is_end_queued = true;
}
