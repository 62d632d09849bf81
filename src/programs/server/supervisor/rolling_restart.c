#include "programs/server/supervisor/rolling_restart.h"

#include "core/base/log.h"
#include "core/io/child.h"
#include "core/io/loop.h"

enum {
    /* Allows for a control process with much to compile; extended if it is starved of CPU. */
    READY_MS = 60000,
    RETRY_MS = 1000,
    ATTEMPTS_MAX = 3,
    KEEP_MS = 10000, /* a worker that has not linked to the new control process is replaced */
};

static void select_slot(struct rolling_restart *r, size_t slot_index)
{
    r->slot_index = slot_index;
    r->waiting = false;
    r->retry_at_ms = 0;
    r->attempts = 0;
}

void rolling_restart_begin_keeping(struct rolling_restart *r, uint32_t generation)
{
    r->active = true;
    r->keeps_control = false;
    r->kept_generation = generation;
    r->keep_until_ms = 0;
    r->replaced = 0;
    select_slot(r, 0);
}

void rolling_restart_begin(struct rolling_restart *r)
{
    rolling_restart_begin_keeping(r, 0);
}

static bool is_current(const struct rolling_restart *r, const struct process_slot *k)
{
    return k->now != NULL && k->now->generation == r->shared->generation && k->next == NULL;
}

/* Starts waiting for p, which may be NULL, to become ready. */
static void start_waiting(struct rolling_restart *r, const struct process_slot_process *p)
{
    r->waiting = true;
    work_limit_begin(&r->limit, p != NULL ? child_pid(p->child) : -1, READY_MS,
                     loop_now_ms(r->shared->loop));
}

/* Spawns the replacement, at most once per RETRY_MS. */
static void try_to_replace(struct rolling_restart *r, struct process_slot *k)
{
    uint64_t now = loop_now_ms(r->shared->loop);
    if (now < r->retry_at_ms)
        return;
    if (r->waiting && ++r->attempts >= ATTEMPTS_MAX) {
        r->attempts = 0;
        r->waiting = false;
        r->on_failed(r->user, k);
        return;
    }
    r->retry_at_ms = now + RETRY_MS;
    process_slot_replace(k);
    start_waiting(r, k->next);
}

static bool is_overdue(const struct rolling_restart *r)
{
    return r->waiting && work_limit_left(&r->limit, loop_now_ms(r->shared->loop)) == 0;
}

/* Returns true if the slot has a ready process of the current generation. */
static bool is_slot_done(const struct rolling_restart *r, const struct process_slot *k)
{
    if (!is_current(r, k))
        return false;
    return k->role == LAUNCH_CONTROL ? atomic_load(&r->shared->scoreboard->control_ready) != 0
                                     : process_slot_serves(k->now);
}

/* Waits for a running process to become ready. */
static void await_ready(struct rolling_restart *r, const struct process_slot *k)
{
    if (!r->waiting || r->limit.pid != child_pid(k->now->child))
        start_waiting(r, k->now);
    if (!is_overdue(r))
        return;
    log_error("server", "%s did not become ready in time", k->name);
    r->waiting = false;
    r->on_failed(r->user, k);
}

/* Returns false if the control process must be replaced. */
static bool try_to_reload(struct rolling_restart *r, struct process_slot *k)
{
    const enum reload_channel_reply reply = process_slot_reload(k);
    if (reply == RELOAD_CHANNEL_APPLIED) {
        k->now->generation = r->shared->generation;
    } else if (reply == RELOAD_CHANNEL_REJECTED) {
        r->on_rejected(r->user);
    } else if (reply == RELOAD_CHANNEL_DECLINED || is_overdue(r)) {
        r->keeps_control = false;
        return false;
    } else if (!r->waiting) {
        start_waiting(r, k->now);
    }
    return true;
}

static void step_control(struct rolling_restart *r, struct process_slot *k)
{
    if (is_current(r, k)) {
        r->keeps_control = false; /* it has died, and this is its successor */
        await_ready(r, k);
        return;
    }
    if (r->keeps_control && try_to_reload(r, k))
        return;
    if (k->old != NULL || timeout_is_set(&k->restart))
        return;
    atomic_store(&r->shared->scoreboard->control_ready, 0);
    process_slot_replace(k);
}

/* Returns false if the worker must be replaced. */
static bool try_to_keep(struct rolling_restart *r, const struct process_slot *k)
{
    if (r->kept_generation == 0 || k->now == NULL || k->now->generation != r->kept_generation)
        return false;
    if (process_slot_follows(k, &r->process_slots[0])) {
        k->now->generation = r->shared->generation;
        return true;
    }
    const uint64_t now = loop_now_ms(r->shared->loop);
    if (r->keep_until_ms == 0)
        r->keep_until_ms = now + KEEP_MS;
    return now < r->keep_until_ms;
}

static void step_worker(struct rolling_restart *r, struct process_slot *k)
{
    if (k->next != NULL) {
        if (process_slot_advance(k)) {
            r->replaced++;
        } else if (is_overdue(r)) {
            log_error("server", "%s did not start serving in time", k->name);
            process_slot_abort_replacement(k);
        }
    } else if (is_current(r, k)) {
        await_ready(r, k);
    } else if (!try_to_keep(r, k) && process_slot_make_room(k)) {
        try_to_replace(r, k);
    }
}

/* A replaced worker keeps accepting until it has handled the signal. */
static bool old_worker_serves(const struct rolling_restart *r)
{
    for (size_t i = 0; i < r->count; i++) {
        for (const struct process_slot_process *p = r->process_slots[i].old; p != NULL;
             p = p->older) {
            if (process_slot_serves(p))
                return true;
        }
    }
    return false;
}

void rolling_restart_step(struct rolling_restart *r)
{
    for (size_t i = 0; r->active && i < r->count; i++) {
        struct process_slot *k = &r->process_slots[i];
        if (is_slot_done(r, k))
            continue;
        if (i != r->slot_index)
            select_slot(r, i);
        if (k->role == LAUNCH_CONTROL)
            step_control(r, k);
        else
            step_worker(r, k);
        if (!is_slot_done(r, k))
            return;
    }
    if (!r->active || old_worker_serves(r))
        return;
    r->active = false;
    r->on_done(r->user);
}
