#include "core/io/loop.h"

#include <assert.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/paused_time.h"
#include "core/base/time_units.h"
#include "core/io/send_batch.h"

enum { BATCH_MAX = 128, CALLBACKS_PER_CLOCK_READ = 4 };

/* The kernel adds up to 50 microseconds to a sleep (timer slack, prctl(2)). */
enum { SOON_NS = 100000 };

/* How long a backlog of events may hold up expired timers. A worker's heartbeat is one of them. */
enum { CATCH_UP_MAX_MS = 100 };

/* Follows the polls, to know up to when the loop has seen all events. */
struct progress {
    uint64_t last_poll_ms;
    uint64_t backlog_ms; /* when a poll may have left events in the kernel; 0: none did */
    uint64_t give_up_ms; /* when that backlog counts as seen */
    uint64_t seen_ms;    /* earlier events have been dispatched */
    uint64_t handled_ms; /* and the tasks that they scheduled have run */
};

/* Sockets are in our own epoll set, along with libuv's backend descriptor. A turn blocks on that
 * set, and enters libuv only when one of its timers or descriptors is ready. */
struct loop {
    uv_loop_t uv;
    struct ilist tasks;
    struct ilist soon; /* tasks due at soon_ns */
    uint64_t soon_ns;
    struct ilist expiries;
    struct progress progress;
    struct send_batch *sends; /* NULL: not enabled */
    bool stopped;
    bool uv_ready;
    int epoll;
    size_t watch_count;
    struct epoll_event batch[BATCH_MAX]; /* [batch_next, batch_count) awaits dispatch */
    int batch_next;
    int batch_count;
    loop_sleep_fn on_sleep; /* may be NULL */
    void *sleep_user;
    uint64_t turns;
    uint64_t events;
    uint64_t now_ns;     /* cached clock, read every turn; libuv's time may lag behind it */
    int clock_uses_left; /* callbacks until loop_now_ns() reads the clock again */
};

struct work {
    uv_work_t req;
    void (*work)(void *user);
    void (*done)(void *user);
    void *user;
};

static void read_clock(struct loop *l)
{
    l->now_ns = now_mono_ns();
    l->clock_uses_left = CALLBACKS_PER_CLOCK_READ;
}

struct loop *loop_create(void)
{
    struct loop *l = mem_alloc(sizeof(*l));
    ilist_init(&l->tasks);
    ilist_init(&l->soon);
    ilist_init(&l->expiries);
    l->epoll = epoll_create1(EPOLL_CLOEXEC);
    if (l->epoll < 0 || uv_loop_init(&l->uv) != 0)
        abort();
    read_clock(l);
    struct epoll_event e = {.events = EPOLLIN, .data.ptr = l};
    if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, uv_backend_fd(&l->uv), &e) != 0)
        abort();
    return l;
}

/* Runs only the tasks scheduled so far. Tasks that they schedule wait for the next turn. */
static void run_tasks(struct loop *l)
{
    if (ilist_empty(&l->tasks))
        return;
    struct ilist now;
    ilist_init(&now);
    struct ilist_node *n = NULL;
    while ((n = ilist_pop(&l->tasks)) != NULL)
        ilist_push(&now, n);
    while ((n = ilist_pop(&now)) != NULL) {
        struct loop_task *t = container_of(n, struct loop_task, node);
        l->clock_uses_left--;
        t->run(t);
    }
    if (l->sends != NULL)
        send_batch_run(l->sends);
}

/* Returns the milliseconds until libuv must run, by our clock, or -1 for no timeout. */
static int uv_timeout_ms(const struct loop *l)
{
    const int ms = uv_backend_timeout(&l->uv);
    const uint64_t lag = loop_now_ms(l) + paused_time_ms() - uv_now(&l->uv);
    if (ms <= 0)
        return ms;
    return lag < (uint64_t)ms ? ms - (int)lag : 0;
}

/* Like uv_timeout_ms(), but first runs libuv if it is due. libuv also reports 0 when it has nothing
 * to wait for, or has changes pending for its descriptor; one run distinguishes these cases. That
 * run may invoke callbacks, so the turn must not block afterwards. */
static int uv_wait_ms(struct loop *l)
{
    const int ms = uv_timeout_ms(l);
    if (ms != 0)
        return ms;
    (void)uv_run(&l->uv, UV_RUN_NOWAIT);
    return uv_loop_alive(&l->uv) ? 0 : -1;
}

static void dispatch(struct loop *l)
{
    while (l->batch_next < l->batch_count) {
        const struct epoll_event *e = &l->batch[l->batch_next++];
        struct loop_watch *w = e->data.ptr;
        l->clock_uses_left--;
        if (e->data.ptr == l)
            l->uv_ready = true;
        else if (w != NULL)
            w->fire(w, e->events);
    }
}

static bool is_alive(const struct loop *l)
{
    return l->watch_count > 0 || !ilist_empty(&l->tasks) || !ilist_empty(&l->soon) ||
           !ilist_empty(&l->expiries) || uv_loop_alive(&l->uv);
}

/* A saturated loop never empties the kernel's list. So it waits for that only as long as it has not
 * polled: briefly under steady load, and longer after a stall. */
static void note_poll(struct progress *p, uint64_t now_ms, bool is_complete)
{
    if (is_complete) {
        p->seen_ms = now_ms;
        p->backlog_ms = 0;
    } else if (p->backlog_ms == 0 || now_ms >= p->give_up_ms) {
        p->seen_ms = MAX(p->seen_ms, p->backlog_ms);
        p->backlog_ms = now_ms;
        p->give_up_ms = now_ms + MIN(now_ms - p->last_poll_ms, (uint64_t)CATCH_UP_MAX_MS);
    }
    p->last_poll_ms = now_ms;
}

static void fire_expiries(struct loop *l)
{
    if (ilist_empty(&l->tasks))
        l->progress.handled_ms = l->progress.seen_ms;
    while (!ilist_empty(&l->expiries)) {
        struct loop_expiry *e = container_of(l->expiries.head.next, struct loop_expiry, node);
        if (e->due_ms > l->progress.handled_ms)
            return;
        ilist_remove(&e->node);
        e->fire(e);
    }
}

static void sleep_until_soon(const struct loop *l)
{
    const uint64_t now = now_mono_ns();
    if (now < l->soon_ns)
        (void)nanosleep(&(struct timespec){.tv_nsec = (long)(l->soon_ns - now)}, NULL);
}

void loop_turn(struct loop *l, bool wait)
{
    assert(l->batch_next == l->batch_count);
    run_tasks(l);
    l->progress.handled_ms = l->progress.seen_ms;
    int ms = uv_wait_ms(l);
    if (!wait || !ilist_empty(&l->tasks) || !ilist_empty(&l->expiries) || l->stopped ||
        !is_alive(l))
        ms = 0;
    if (ms != 0 && !ilist_empty(&l->soon)) {
        sleep_until_soon(l);
        ms = 0;
    }
    const loop_sleep_fn on_sleep = ms != 0 ? l->on_sleep : NULL;
    if (on_sleep != NULL) {
        on_sleep(l->sleep_user, true);
        ms = uv_timeout_ms(l);
    }
    const int n = epoll_wait(l->epoll, l->batch, BATCH_MAX, ms);
    l->batch_next = 0;
    l->batch_count = n > 0 ? n : 0;
    l->turns++;
    l->events += (uint64_t)l->batch_count;
    read_clock(l);
    note_poll(&l->progress, loop_now_ms(l), n >= 0 && n < BATCH_MAX);
    if (on_sleep != NULL) {
        l->on_sleep = NULL;
        on_sleep(l->sleep_user, false);
    }
    dispatch(l);
    while (!ilist_empty(&l->soon) && l->now_ns >= l->soon_ns)
        ilist_push(&l->tasks, ilist_pop(&l->soon));
    if (l->uv_ready || uv_timeout_ms(l) == 0) {
        l->uv_ready = false;
        (void)uv_run(&l->uv, UV_RUN_NOWAIT);
    }
    fire_expiries(l);
}

void loop_run(struct loop *l)
{
    while (!l->stopped && is_alive(l))
        loop_turn(l, true);
    l->stopped = false;
}

void loop_stop(struct loop *l)
{
    l->stopped = true;
}

static void on_detached_closed(uv_handle_t *handle)
{
    free(handle->data);
}

/* A detached child (child_detach()) that is still running has an open handle, so that it can be
 * reaped. */
static void close_detached(uv_handle_t *handle, void *user)
{
    (void)user;
    if (handle->type == UV_PROCESS && uv_has_ref(handle) == 0 && uv_is_closing(handle) == 0)
        uv_close(handle, on_detached_closed);
}

void loop_destroy(struct loop *l)
{
    if (l == NULL)
        return;
    do {
        while (!ilist_empty(&l->tasks))
            loop_turn(l, false);
        uv_walk(&l->uv, close_detached, NULL);
        (void)uv_run(&l->uv, UV_RUN_DEFAULT);
    } while (!ilist_empty(&l->tasks));
    assert(l->watch_count == 0);
    int rc = uv_loop_close(&l->uv);
    assert(rc == 0);
    (void)rc;
    send_batch_destroy(l->sends);
    (void)close(l->epoll);
    free(l);
}

uint64_t loop_now_ms(const struct loop *l)
{
    const uint64_t ms = l->now_ns / NS_PER_MS;
    const uint64_t uv_ms =
        uv_now(&l->uv) - paused_time_ms(); /* more recent inside libuv callbacks */
    return ms > uv_ms ? ms : uv_ms;
}

uint64_t loop_now_ns(struct loop *l)
{
    if (l->clock_uses_left <= 0)
        read_clock(l);
    return l->now_ns;
}

uint64_t loop_turns(const struct loop *l)
{
    return l->turns;
}

uint64_t loop_events(const struct loop *l)
{
    return l->events;
}

void loop_invalidate_clock(struct loop *l)
{
    l->clock_uses_left = 0;
}

void loop_schedule(struct loop *l, struct loop_task *t)
{
    assert(t->run != NULL);
    if (!ilist_linked(&t->node))
        ilist_push(&l->tasks, &t->node);
}

void loop_schedule_soon(struct loop *l, struct loop_task *t)
{
    assert(t->run != NULL);
    if (ilist_linked(&t->node))
        return;
    if (ilist_empty(&l->soon))
        l->soon_ns = now_mono_ns() + SOON_NS;
    ilist_push(&l->soon, &t->node);
}

void loop_unschedule(struct loop_task *t)
{
    ilist_remove(&t->node);
}

void loop_expire(struct loop *l, struct loop_expiry *e, uint64_t due_ms)
{
    if (ilist_linked(&e->node))
        return;
    e->due_ms = due_ms;
    ilist_push(&l->expiries, &e->node);
}

bool loop_enable_send_batch(struct loop *l)
{
    assert(l->sends == NULL);
    l->sends = send_batch_create();
    return l->sends != NULL;
}

struct send_batch *loop_send_batch(const struct loop *l)
{
    return l->sends;
}

bool loop_watch_add(struct loop *l, struct loop_watch *w, int fd, uint32_t events)
{
    assert(w->fire != NULL);
    struct epoll_event e = {.events = events | EPOLLET, .data.ptr = w};
    if (epoll_ctl(l->epoll, EPOLL_CTL_ADD, fd, &e) != 0)
        return false;
    l->watch_count++;
    return true;
}

void loop_watch_change(struct loop *l, struct loop_watch *w, int fd, uint32_t events)
{
    struct epoll_event e = {.events = events | EPOLLET, .data.ptr = w};
    const int rc = epoll_ctl(l->epoll, EPOLL_CTL_MOD, fd, &e);
    assert(rc == 0);
    (void)rc;
}

void loop_watch_keep_loop(struct loop *l, bool keep)
{
    l->watch_count = keep ? l->watch_count + 1 : l->watch_count - 1;
}

/* Retargets the events of this turn that await dispatch. */
static void redirect(struct loop *l, const struct loop_watch *from, struct loop_watch *to)
{
    for (int i = l->batch_next; i < l->batch_count; i++) {
        if (l->batch[i].data.ptr == from)
            l->batch[i].data.ptr = to;
    }
}

void loop_watch_move(struct loop *l, struct loop_watch *to, struct loop_watch *from, int fd,
                     uint32_t events)
{
    redirect(l, from, to);
    loop_watch_change(l, to, fd, events);
}

void loop_watch_remove(struct loop *l, struct loop_watch *w, int fd, bool keep_fd)
{
    assert(l->watch_count > 0);
    if (keep_fd)
        (void)epoll_ctl(l->epoll, EPOLL_CTL_DEL, fd, NULL);
    redirect(l, w, NULL);
    l->watch_count--;
}

void loop_observe_sleep(struct loop *l, loop_sleep_fn fn, void *user)
{
    l->on_sleep = fn;
    l->sleep_user = user;
}

static void on_work(uv_work_t *req)
{
    struct work *w = req->data;
    w->work(w->user);
}

static void on_work_done(uv_work_t *req, int status)
{
    (void)status;
    struct work *w = req->data;
    w->done(w->user);
    free(w);
}

void loop_work(struct loop *l, void (*work)(void *user), void (*done)(void *user), void *user)
{
    struct work *w = mem_alloc(sizeof(*w));
    w->work = work;
    w->done = done;
    w->user = user;
    w->req.data = w;
    if (uv_queue_work(&l->uv, &w->req, on_work, on_work_done) != 0)
        abort();
}

void *loop_uv(struct loop *l)
{
    return &l->uv;
}
