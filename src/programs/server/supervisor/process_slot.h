/* Process slot: keeps one position in the process tree filled, either the control process or the
 * worker of one listening socket. A process that dies is restarted immediately, with backoff from
 * the third death within ten seconds.
 *
 * A worker is replaced without a gap: the new one starts alongside the old one, with its own
 * scoreboard slot, and the old one drains once the new one serves. Several may drain. Only one control process runs at
 * a time, because it is the store's only writer: the old one exits first. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_PROCESS_SLOT_H
#define PROGRAMS_SERVER_SUPERVISOR_PROCESS_SLOT_H

#include "core/io/timeout.h"
#include "process/launch.h"
#include "process/reload_channel.h"
#include "process/scoreboard.h"
#include "process/sockets.h"
#include "programs/server/supervisor/block_watch.h"

struct child;
struct process_slot;
struct loop;
struct node_segment;
struct node_breakers;

/* One process in a process slot. */
struct process_slot_process {
    struct process_slot *owner;
    struct child *child;
    uint32_t slot;        /* workers only: scoreboard page and counter column */
    uint32_t generation;  /* of the launch settings that it received */
    bool foreign_page;    /* its page is in an older version's scoreboard */
    bool is_adopted;      /* the program before an upgrade started it */
    bool is_released;     /* UNTIL 0.4: a worker of 0.3.0, which WORKER_SIGNAL_END_STREAMS kills */
    uint32_t keys;        /* server_keys_fingerprint() of its settings; 0: unknown */
    uint64_t late_cpu_ns; /* CPU time when its heartbeat became late; 0: not late */
    uint64_t late_ns;     /* when that was */
    bool hung;            /* killed because it hung */
    struct block_watch blocked;
    uint64_t aborted_ns; /* when it got SIGABRT because it was blocked; 0: never */
    int channel;         /* control only: process/reload_channel.h; -1: none */
    bool is_reloading;   /* it has not replied there yet */
    /* The rest is for a draining process. */
    struct process_slot_process *older; /* the next one that drains; may be NULL */
    struct timeout grace;               /* its drain timeout */
    struct timeout streams;             /* ends its tunnels and event streams */
    uint64_t replaced_ms;
    uint64_t drain_ms;  /* counted from then */
    bool keeps_streams; /* its replacement differs only in the folders of its sandbox */
    bool is_aborting;   /* it got WORKER_SIGNAL_ABORT */
};

/* State shared by all process slots; the supervisor owns it. */
struct process_slot_shared {
    struct loop *loop;
    struct sockets *sockets; /* includes the current launch settings */
    struct scoreboard *scoreboard;
    uint32_t workers;
    uint32_t generation;      /* of the current launch settings */
    uint32_t keys;            /* their server_keys_fingerprint() */
    uint32_t adopted_workers; /* those that still run */
    uint64_t hang_cpu_ms;
    struct node_breakers *breakers; /* trip for routes whose modules hang workers */
    struct node_segment *node;      /* holds in-flight counts; may be NULL */
    uint32_t kills_max;             /* worker kills that trip a breaker; 0: never */
    uint64_t kills_window_ms;
    uint64_t backoff_ms; /* first pause of a tripped breaker */
    uint64_t drain_ms;   /* drain timeout of a replaced worker */
    bool ends_streams;   /* tunnels and event streams get only PROCESS_SLOT_DRAIN_MIN_MS of it */
    bool keeps_streams;  /* for the workers that are replaced now */
    bool stopping;       /* start no more processes */
    /* Called when an exit leaves the slot empty. Returns true to restart the process, or false if
     * the owner handles it. */
    bool (*on_empty)(void *user, struct process_slot *k, int64_t status, int signum);
    /* Called for every process exit while stopping. */
    void (*on_ended)(void *user);
    void *user;
};

enum { PROCESS_SLOT_IMMEDIATE_RESTARTS = 2 }; /* restarts without backoff within the window */

struct process_slot {
    struct process_slot_shared *shared;
    enum launch_role role;
    uint32_t index;
    char name[24];
    struct process_slot_process *now;  /* NULL between death and restart */
    struct process_slot_process *next; /* the starting replacement; workers only */
    struct process_slot_process *old;  /* the newest that drains; may be NULL */
    uint32_t ended_generation;         /* of the process that exited last */
    struct timeout restart;
    uint64_t deaths[PROCESS_SLOT_IMMEDIATE_RESTARTS + 1]; /* times in ms, newest first */
    uint64_t backoff_ms;
};

/* The time for tunnels and event streams, whose clients reconnect. No worker is closed for the sake
 * of a replacement before it had this long. */
enum { PROCESS_SLOT_DRAIN_MIN_MS = 30000 };

void process_slot_init(struct process_slot *k, struct process_slot_shared *shared,
                       enum launch_role role, uint32_t index);

/* Releases the timers. No process may be left. */
void process_slot_finish(struct process_slot *k);

/* Starts a process with the current launch settings. Retries later on failure. */
void process_slot_start(struct process_slot *k);

/* Adopts a process started before an upgrade: as the current one, or as the newest draining one. */
enum err_code process_slot_adopt(struct process_slot *k, const struct process_slot_process *p,
                                 pid_t pid, bool drains, struct err *e)
    __attribute__((warn_unused_result));

/* Returns true if a scoreboard slot is free for another worker. Otherwise closes the oldest draining
 * one, as soon as it has had PROCESS_SLOT_DRAIN_MIN_MS. */
bool process_slot_make_room(struct process_slot *k);

/* Starts replacing the current process. For a worker, spawns the replacement alongside it, and
 * process_slot_make_room() must hold. The control process is told to retire, and its replacement starts
 * after it exits. */
void process_slot_replace(struct process_slot *k);

/* Hands the current launch settings to the running control process on the first call. Call it again
 * until the result is not PENDING. */
enum reload_channel_reply process_slot_reload(struct process_slot *k);

/* Treats the draining workers that keep their streams as if they were replaced for a setting now. */
void process_slot_end_kept_streams(struct process_slot *k);

/* Gives the draining processes the current drain timeout, counted from their replacement. */
void process_slot_update_drains(struct process_slot *k);

/* Returns true if a draining process may lack one of the current encryption keys. */
bool process_slot_drains_other_keys(const struct process_slot *k);

/* Returns true if p is a worker that accepts connections and has a visible page. p may be NULL. */
bool process_slot_serves(const struct process_slot_process *p);

/* Returns true if the current worker has the settings that the current process of control sends. */
bool process_slot_follows(const struct process_slot *k, const struct process_slot *control);

/* Iterates over the slot's processes: returns the one after p, or the first if p is NULL. */
struct process_slot_process *process_slot_each(const struct process_slot *k,
                                               const struct process_slot_process *p);

/* If the replacement worker is serving, promotes it, drains the previous one and returns true. */
bool process_slot_advance(struct process_slot *k);

/* Kills a replacement that has not been promoted. */
void process_slot_abort_replacement(struct process_slot *k);

/* Sends a signal to all of the slot's processes. */
void process_slot_signal(struct process_slot *k, int signum);

/* Returns the number of processes in the slot. */
size_t process_slot_running(const struct process_slot *k);

/* Kills hung workers: those that use CPU time without a heartbeat. Aborts a blocked process of
 * either role (block_watch.h). */
void process_slot_watch(struct process_slot *k, uint64_t now_ns);

/* Returns the earliest time at which process_slot_watch() can find anything, or 0 while a process
 * starts or drains. */
uint64_t process_slot_watch_due_ns(const struct process_slot *k, uint64_t now_ns);

#endif
