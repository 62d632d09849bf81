/* Fake children for supervisor tests: the test program runs itself, and the first letter of the
 * launch settings selects the child's behaviour. Also sets up process slots for them. */
#ifndef UNIT_PROGRAMS_SERVER_FAKE_CHILD_H
#define UNIT_PROGRAMS_SERVER_FAKE_CHILD_H

#include <limits.h>
#include <linux/close_range.h>

#include "core/io/child.h"
#include "core/io/peer.h"
#include "core/io/shm.h"
#include "programs/server/supervisor/process_slot.h"
#include "programs/server/worker/worker.h"

enum { FAKE_WORKERS = 2, FAKE_EXTRA_SLOTS = 2 };
enum { FAKE_SLOTS = FAKE_WORKERS * (LAUNCH_SLOTS_PER_WORKER + FAKE_EXTRA_SLOTS) };

/* Launch settings that contain this word act like 'r'. */
#define FAKE_CONTROL_REJECTS "control-refuses"

/* Call first in main(). 's': serves until stopped; 'h': never serves; 'x': exits with 5; 'r': the
 * control process rejects the settings, workers serve; 'k': ignores LAUNCH_SIGNAL_RETIRE. */
static inline void fake_child_main(int argc, char **argv)
{
    struct launch_child identity = {0};
    struct scoreboard *scoreboard = NULL;
    struct err e = {0};
    pid_t parent = 0;
    sigset_t stop_signals;
    int got = 0;
    if (argc != 3 || strcmp(argv[1], "--role") != 0) {
        (void)close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
        return;
    }
    size_t len = 0;
    char *text = shm_get_text(LAUNCH_FD_SETTINGS, &len, &e);
    if (text == NULL || len == 0 || !launch_parse_role(argv[2], &identity, &parent))
        _exit(99);
    child_die_with_parent(parent);
    const char mode = strstr(text, FAKE_CONTROL_REJECTS) != NULL ? 'r' : text[0];
    if (mode == 'x')
        _exit(5);
    if (mode == 'r' && identity.role == LAUNCH_CONTROL)
        _exit(LAUNCH_EXIT_BAD_CONFIG);
    (void)sigemptyset(&stop_signals);
    (void)sigaddset(&stop_signals, SIGTERM);
    (void)signal(WORKER_SIGNAL_KEEP_STREAMS, SIG_IGN);
    if (mode != 'k')
        (void)sigaddset(&stop_signals, LAUNCH_SIGNAL_RETIRE);
    (void)sigprocmask(SIG_BLOCK, &stop_signals, NULL);
    if (scoreboard_map(LAUNCH_FD_SCOREBOARD, FAKE_SLOTS, &scoreboard, &e) != ERR_OK)
        _exit(98);
    if (mode != 'h' && identity.role == LAUNCH_CONTROL)
        atomic_store(&scoreboard->control_ready, 1);
    if (mode != 'h' && identity.role == LAUNCH_WORKER)
        atomic_store(&scoreboard->worker[identity.slot].serves, identity.index + 1);
    (void)sigwait(&stop_signals, &got);
    _exit(0);
}

struct fake_supervisor {
    struct sockets sockets;
    struct scoreboard *scoreboard;
    struct process_slot_shared shared;
    struct process_slot process_slots[1 + FAKE_WORKERS];
    bool restart; /* return value of on_empty */
    int emptied;
    int64_t status;
    int signum;
    int ended;
};

static inline bool fake_on_empty(void *user, struct process_slot *k, int64_t status, int signum)
{
    struct fake_supervisor *w = user;
    (void)k;
    w->emptied++;
    w->status = status;
    w->signum = signum;
    return w->restart;
}

static inline void fake_on_ended(void *user)
{
    struct fake_supervisor *w = user;
    w->ended++;
}

/* Sets the launch settings for future children. */
static inline void fake_settings(struct fake_supervisor *w, const char *text)
{
    struct err e = {0};
    int *fd = &w->sockets.fds[LAUNCH_FD_SETTINGS];
    if (*fd >= 0)
        (void)close(*fd);
    assert_int_equal(shm_put_text("test", str_of(text), fd, &e), ERR_OK);
    w->shared.generation++;
}

static inline void fake_supervisor_init(struct fake_supervisor *w)
{
    struct err e = {0};
    *w = (struct fake_supervisor){.restart = true};
    sockets_init(&w->sockets);
    assert_int_equal(scoreboard_create(FAKE_WORKERS, FAKE_SLOTS,
                                       &w->sockets.fds[LAUNCH_FD_SCOREBOARD], &w->scoreboard, &e),
                     ERR_OK);
    w->shared = (struct process_slot_shared){.loop = loop,
                                             .sockets = &w->sockets,
                                             .scoreboard = w->scoreboard,
                                             .workers = FAKE_WORKERS,
                                             .hang_cpu_ms = 1000,
                                             .drain_ms = 60000,
                                             .on_empty = fake_on_empty,
                                             .on_ended = fake_on_ended,
                                             .user = w};
    for (uint32_t i = 0; i < ARRAY_LEN(w->process_slots); i++)
        process_slot_init(&w->process_slots[i], &w->shared, i == 0 ? LAUNCH_CONTROL : LAUNCH_WORKER,
                          i == 0 ? 0 : i - 1);
    fake_settings(w, "s");
}

static inline size_t fake_running(const struct fake_supervisor *w)
{
    size_t n = 0;
    for (size_t i = 0; i < ARRAY_LEN(w->process_slots); i++)
        n += process_slot_running(&w->process_slots[i]);
    return n;
}

static inline bool fake_is_draining(const struct process_slot *slots, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (slots[i].old != NULL)
            return true;
    }
    return false;
}

static inline void fake_supervisor_finish(struct fake_supervisor *w)
{
    w->shared.stopping = true;
    for (size_t i = 0; i < ARRAY_LEN(w->process_slots); i++)
        process_slot_signal(&w->process_slots[i], SIGKILL);
    until(fake_running(w) == 0);
    for (size_t i = 0; i < ARRAY_LEN(w->process_slots); i++)
        process_slot_finish(&w->process_slots[i]);
    (void)close(w->sockets.fds[LAUNCH_FD_SETTINGS]);
    (void)close(w->sockets.fds[LAUNCH_FD_SCOREBOARD]);
    scoreboard_unmap(w->scoreboard);
}

#endif
