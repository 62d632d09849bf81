/* Rolling restart: replaces every child with a process that has the current launch settings. The
 * control process goes first, since it may reject them, then the workers one by one. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_ROLLING_RESTART_H
#define PROGRAMS_SERVER_SUPERVISOR_ROLLING_RESTART_H

#include "core/io/work_limit.h"
#include "programs/server/supervisor/process_slot.h"

struct rolling_restart {
    struct process_slot *process_slots; /* control, then the workers; borrowed */
    size_t count;
    struct process_slot_shared *shared;
    /* Called when all are replaced and no old process accepts connections. */
    void (*on_done)(void *user);
    /* Called when a slot cannot be filled. The callback may start another rolling restart;
     * otherwise this one keeps retrying. */
    void (*on_failed)(void *user, const struct process_slot *k);
    /* Called when the running control process rejects the settings. It must start another. */
    void (*on_rejected)(void *user);
    void *user;
    bool active;
    /* Set it after the start to offer the settings to the running control process first. It is
     * cleared if that process is replaced after all. */
    bool keeps_control;
    /* Workers of this generation stay if they get their settings from control in time; 0: none. */
    uint32_t kept_generation;
    uint64_t keep_until_ms;  /* that time; 0: control is not ready yet */
    uint32_t replaced;       /* workers so far */
    size_t slot_index;       /* index of the slot that the next four describe */
    bool waiting;            /* waiting for the new process to become ready */
    struct work_limit limit; /* limits that wait */
    uint64_t retry_at_ms;    /* earliest time of the next attempt */
    uint32_t attempts;       /* failed attempts for this slot */
};

/* Starts replacing all processes of older generations. shared must already have the new
 * settings. */
void rolling_restart_begin(struct rolling_restart *r);

/* The same if the new settings differ from those of generation only in what control tells the
 * workers (MESSAGE_SETTINGS) or keeps to itself. Its workers stay. */
void rolling_restart_begin_keeping(struct rolling_restart *r, uint32_t generation);

/* Advances as far as currently possible. Call every few milliseconds while active. */
void rolling_restart_step(struct rolling_restart *r);

#endif
