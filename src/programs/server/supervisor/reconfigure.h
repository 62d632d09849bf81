/* Reload (SIGHUP) and binary upgrade (SIGUSR2) without losing connections. One runs at a time, and
 * one more can be queued. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_RECONFIGURE_H
#define PROGRAMS_SERVER_SUPERVISOR_RECONFIGURE_H

#include "config/file/reload/reload_result.h"
#include "process/storage_dir.h"
#include "programs/server/supervisor/rolling_restart.h"

struct handover;
struct upgrade_check;

/* In ascending priority: an upgrade includes a reload. */
enum reconfigure_kind { RECONFIGURE_NONE, RECONFIGURE_RELOAD, RECONFIGURE_UPGRADE };

/* The configuration to roll back to. */
struct reconfigure_previous {
    struct config *config; /* NULL: none */
    int settings_fd;
    uint32_t generation;
};

struct reconfigure {
    struct process_slot_shared *shared; /* borrowed from the supervisor, as are the next three */
    struct launch *launch;
    const struct storage_dir *storage;
    const char *flag; /* value of -c; may be NULL */
    char *program;    /* path of the binary; NULL: not found */
    struct rolling_restart rolling;
    struct reconfigure_previous previous;
    struct upgrade_check *check;
    enum reconfigure_kind running; /* purpose of the rolling restart */
    enum reconfigure_kind waiting;
    enum reload_result_outcome outcome; /* of the last reload; REJECTED until it has succeeded */
    char *upgraded_from;                /* old version, until the upgrade completes */
    uint32_t last_generation;
    bool is_unchanged;      /* the running reload only restores resources */
    uint64_t dirs_check_ms; /* when the static directories are checked next */
    bool stuck;             /* the rolling restart keeps failing */
};

/* The caller sets shared, launch, storage, flag and program first. The slots are borrowed. */
void reconfigure_init(struct reconfigure *r, struct process_slot *process_slots, size_t count);

/* Starts or queues a reload or an upgrade. */
void reconfigure_request(struct reconfigure *r, enum reconfigure_kind kind);

/* Returns true if a request would start at once. */
bool reconfigure_can_begin(const struct reconfigure *r);

/* Starts a reload; reconfigure_can_begin() must hold. cause is for the log. */
void reconfigure_reload(struct reconfigure *r, const char *cause);

/* Returns true if no request is running or queued. Replaced processes may still be draining. */
bool reconfigure_is_idle(const struct reconfigure *r);

/* Advances as far as currently possible. */
void reconfigure_step(struct reconfigure *r);

/* Handles a control process that exited before it was ready. Returns true if the previous
 * configuration was restored for its restart. */
bool reconfigure_control_failed(struct reconfigure *r);

/* Call first in the new program: starts replacing all adopted processes. */
void reconfigure_continue_upgrade(struct reconfigure *r, const struct handover *h);

/* Cancels running and queued requests at shutdown. */
void reconfigure_stop(struct reconfigure *r);
void reconfigure_finish(struct reconfigure *r);

/* Applies the settings that affect the supervisor itself. */
void reconfigure_apply(struct process_slot_shared *shared, const struct config *c);

#endif
