/* Event loop: a thin wrapper around epoll and libuv. One per process, single-threaded. A "turn" is
 * one iteration.
 *
 * Everything created on a loop (pollers, timeouts, sockets) must be closed before loop_destroy().
 * Closing has two phases: the object stops immediately, and its memory is freed in a later turn. */
#ifndef CORE_IO_LOOP_H
#define CORE_IO_LOOP_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/ilist.h"

struct loop;
struct send_batch;

/* Never returns NULL. */
struct loop *loop_create(void);

/* Completes pending closes, then frees the loop. Asserts that nothing is still open on it. */
void loop_destroy(struct loop *l);

/* Runs until loop_stop(), or until nothing is left to wait for: no task, watch, poller or
 * timeout. */
void loop_run(struct loop *l);
void loop_stop(struct loop *l);

/* Runs one turn, blocking for an event only if wait is true. For tests. */
void loop_turn(struct loop *l, bool wait);

/* Returns the cached monotonic time of this turn, in milliseconds. */
uint64_t loop_now_ms(const struct loop *l);

/* Returns monotonic nanoseconds, cached for at most a few callbacks. It is cheap enough to time
 * every callback. */
uint64_t loop_now_ns(struct loop *l);

/* Return how often the loop has polled, and how many descriptor events it has received. */
uint64_t loop_turns(const struct loop *l);
uint64_t loop_events(const struct loop *l);

/* Forces the next loop_now_ns() to read the clock. Call it after a slow callback. */
void loop_invalidate_clock(struct loop *l);

/* A deferred task, embedded in the caller's object. It runs once at the end of the current turn,
 * before the loop blocks. Scheduling it again before it runs has no effect. A task scheduled by a
 * task runs in the next turn, which then does not block. */
struct loop_task {
    struct ilist_node node;
    void (*run)(struct loop_task *t);
};
void loop_schedule(struct loop *l, struct loop_task *t);

/* Schedules the task for the end of a turn up to about 150 microseconds from now. An idle loop
 * sleeps until then without wakeups, and then handles all new events together. Use it when several
 * events are expected. */
void loop_schedule_soon(struct loop *l, struct loop_task *t);

/* Cancels a task. No effect if it is not scheduled. */
void loop_unschedule(struct loop_task *t);

/* A timer that is due. It fires at the end of a turn, once the loop has handled the events from before
 * due_ms. For timeout.c, which cancels it with ilist_remove(). */
struct loop_expiry {
    struct ilist_node node;
    uint64_t due_ms;
    void (*fire)(struct loop_expiry *e);
};
void loop_expire(struct loop *l, struct loop_expiry *e, uint64_t due_ms);

/* Enables the send batch, which runs after the tasks of each turn. Returns false with errno set if
 * the system does not support it. */
bool loop_enable_send_batch(struct loop *l);

/* Returns the send batch for tasks to add to, or NULL if it is not enabled. */
struct send_batch *loop_send_batch(const struct loop *l);

/* An edge-triggered socket watch, embedded in its owner. It is registered once, so a change of
 * interest needs no system call. For sock.c, listener.c and thread_queue.c; other code uses
 * poller.h. events is a mask of EPOLL* flags. */
struct loop_watch {
    void (*fire)(struct loop_watch *w, uint32_t events);
};

/* Watches fd for events, with EPOLLET added. Returns false with errno set on failure. */
bool loop_watch_add(struct loop *l, struct loop_watch *w, int fd, uint32_t events)
    __attribute__((warn_unused_result));

/* Changes the event mask. Events that are already pending are reported again. */
void loop_watch_change(struct loop *l, struct loop_watch *w, int fd, uint32_t events);

/* Redirects the descriptor's events from one watch to another. events must be the current mask. */
void loop_watch_move(struct loop *l, struct loop_watch *to, struct loop_watch *from, int fd,
                     uint32_t events);

/* Removes the watch; no callback follows. Unless keep_fd is true, the caller must close fd
 * immediately, which removes it from epoll. No other process may hold the descriptor in that
 * case. */
void loop_watch_remove(struct loop *l, struct loop_watch *w, int fd, bool keep_fd);

/* With false, one watch no longer keeps the loop alive. Undo that before removing it. */
void loop_watch_keep_loop(struct loop *l, bool keep);

/* Calls fn just before the loop next blocks, and again when it has woken, before any other callback.
 * After that the observer is removed. fn may move a timeout that is set, and may be NULL. */
typedef void (*loop_sleep_fn)(void *user, bool is_asleep);
void loop_observe_sleep(struct loop *l, loop_sleep_fn fn, void *user);

/* Runs work in the thread pool, then done on the loop. Never fails. */
void loop_work(struct loop *l, void (*work)(void *user), void (*done)(void *user), void *user);

/* Returns the uv_loop_t. Only for other files in io/. */
void *loop_uv(struct loop *l);

#endif
