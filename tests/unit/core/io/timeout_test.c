#include <sys/epoll.h>
#include <sys/eventfd.h>

#include "core/io/peer.h"
#include "core/io/timeout.h"

struct counting_timeout {
    struct timeout timeout;
    int fires;
    uint64_t fired_ms;
    bool finish; /* finish in the callback */
    uint64_t again_ms;
};

static void on_timeout(struct timeout *t)
{
    struct counting_timeout *n = container_of(t, struct counting_timeout, timeout);
    assert_false(timeout_is_set(t));
    n->fires++;
    n->fired_ms = loop_now_ms(loop);
    if (n->finish)
        timeout_finish(t);
    else if (n->again_ms > 0)
        timeout_set(t, n->again_ms);
}

static void test_fires_once(void **state)
{
    (void)state;
    struct counting_timeout n = {0};
    timeout_init(&n.timeout, loop, on_timeout);
    assert_false(timeout_is_set(&n.timeout));
    const uint64_t begin = loop_now_ms(loop);
    timeout_set(&n.timeout, 10);
    assert_true(timeout_is_set(&n.timeout));
    until(n.fires == 1);
    assert_true(n.fired_ms - begin >= 10);
    peer_turns(5);
    assert_int_equal(n.fires, 1);
    timeout_set(&n.timeout, 0);
    until(n.fires == 2);
    timeout_finish(&n.timeout);
}

static void test_reschedule(void **state)
{
    (void)state;
    struct counting_timeout later = {0};
    struct counting_timeout sooner = {0};
    struct counting_timeout cleared = {0};
    timeout_init(&later.timeout, loop, on_timeout);
    timeout_init(&sooner.timeout, loop, on_timeout);
    timeout_init(&cleared.timeout, loop, on_timeout);
    const uint64_t begin = loop_now_ms(loop);
    timeout_set(&later.timeout, 5);
    timeout_set(&later.timeout, 40);
    timeout_set(&sooner.timeout, 60000);
    timeout_set(&sooner.timeout, 5);
    timeout_set(&cleared.timeout, 5);
    timeout_clear(&cleared.timeout);
    assert_false(timeout_is_set(&cleared.timeout));
    until(later.fires == 1);
    assert_true(later.fired_ms - begin >= 40);
    assert_int_equal(sooner.fires, 1);
    assert_true(sooner.fired_ms <= later.fired_ms);
    assert_int_equal(cleared.fires, 0);

    timeout_set(&cleared.timeout, UINT64_MAX); /* never fires; must not overflow */
    peer_turns(5);
    assert_int_equal(cleared.fires, 0);
    timeout_set(&cleared.timeout, 1);
    until(cleared.fires == 1);
    timeout_finish(&later.timeout);
    timeout_finish(&sooner.timeout);
    timeout_finish(&cleared.timeout);
}

static void test_from_now(void **state)
{
    (void)state;
    struct counting_timeout late = {0};
    struct counting_timeout early = {0};
    timeout_init(&late.timeout, loop, on_timeout);
    timeout_init(&early.timeout, loop, on_timeout);
    const uint64_t begin = loop_now_ms(loop);
    const uint64_t begin_ns = now_mono_ns();
    while (now_mono_ns() - begin_ns < 30 * 1000000ull)
        continue;
    assert_int_equal(loop_now_ms(loop), begin);
    timeout_set(&early.timeout, 20);
    timeout_set_from_now(&late.timeout, 20);
    until(late.fires == 1);
    assert_int_equal(early.fires, 1);
    assert_true(late.fired_ms - begin >= 49);
    timeout_set_from_now(&late.timeout, UINT64_MAX); /* never fires */
    peer_turns(5);
    assert_int_equal(late.fires, 1);
    timeout_finish(&late.timeout);
    timeout_finish(&early.timeout);
}

static void test_set_and_finish_in_callback(void **state)
{
    (void)state;
    struct counting_timeout again = {.again_ms = 1};
    struct counting_timeout finished = {.finish = true};
    timeout_init(&again.timeout, loop, on_timeout);
    timeout_init(&finished.timeout, loop, on_timeout);
    timeout_set(&again.timeout, 1);
    timeout_set(&finished.timeout, 1);
    until(again.fires == 3 && finished.fires == 1);
    timeout_finish(&again.timeout);
    timeout_finish(&again.timeout);
    peer_turns(3);
    assert_int_equal(again.fires, 3);
    struct timeout zeroed = {0};
    timeout_finish(&zeroed);
}

/* More descriptors than two polls report, and a stall that earns the longest wait for them. */
enum { READER_COUNT = 300, STALL_MS = 120, CATCH_UP_MS = 100 };

struct reader {
    struct loop_watch watch;
    struct loop_task task;
    int fd;
    bool is_endless;
    struct counting_timeout wait;
};

static struct reader readers[READER_COUNT];
static int reads;
static uint64_t stall_end_ms;

static void on_read_task(struct loop_task *t)
{
    struct reader *r = container_of(t, struct reader, task);
    reads++;
    timeout_clear(&r->wait.timeout);
    if (r->is_endless)
        assert_int_equal(eventfd_write(r->fd, 1), 0);
}

static void on_readable(struct loop_watch *w, uint32_t events)
{
    (void)events;
    loop_schedule(loop, &container_of(w, struct reader, watch)->task);
}

static void open_readers(bool is_endless)
{
    reads = 0;
    for (struct reader *r = readers; r < readers + READER_COUNT; r++) {
        *r = (struct reader){.watch.fire = on_readable,
                             .task.run = on_read_task,
                             .fd = eventfd(is_endless, EFD_NONBLOCK | EFD_CLOEXEC),
                             .is_endless = is_endless};
        assert_true(loop_watch_add(loop, &r->watch, r->fd, EPOLLIN));
        timeout_init(&r->wait.timeout, loop, on_timeout);
    }
}

static void close_readers(void)
{
    for (struct reader *r = readers; r < readers + READER_COUNT; r++) {
        loop_unschedule(&r->task);
        timeout_finish(&r->wait.timeout);
        loop_watch_remove(loop, &r->watch, r->fd, false);
        (void)close(r->fd);
    }
}

/* Holds the loop past the readers' timeouts. Their data arrives at the start. */
static void on_stall(struct loop_task *t)
{
    (void)t;
    for (struct reader *r = readers; r < readers + READER_COUNT; r++) {
        timeout_set(&r->wait.timeout, STALL_MS / 2);
        assert_int_equal(eventfd_write(r->fd, 1), 0);
    }
    assert_int_equal(usleep(STALL_MS * 1000), 0);
    loop_invalidate_clock(loop);
    stall_end_ms = loop_now_ns(loop) / 1000000;
}

static void test_events_of_a_stall_come_before_timeouts(void **state)
{
    (void)state;
    open_readers(false);
    struct loop_task stall = {.run = on_stall};
    loop_schedule(loop, &stall);
    until(reads == READER_COUNT);
    peer_turns(5);
    for (const struct reader *r = readers; r < readers + READER_COUNT; r++)
        assert_true(r->wait.fires == 0 || r->wait.fired_ms >= stall_end_ms + CATCH_UP_MS);
    close_readers();
}

struct restart {
    struct loop_task task;
    struct counting_timeout n;
    uint64_t delay_ms;
};

static void on_restart(struct loop_task *t)
{
    struct restart *r = container_of(t, struct restart, task);
    timeout_set(&r->n.timeout, r->delay_ms);
    assert_int_equal(usleep(5000), 0);
    loop_invalidate_clock(loop);
    (void)loop_now_ns(loop);
    loop_schedule(loop, t);
}

/* Every turn restarts the timer, and then stalls past its deadline. */
static void test_restart_replaces_an_expiry(void **state)
{
    (void)state;
    struct restart r = {.task.run = on_restart, .delay_ms = 1};
    timeout_init(&r.n.timeout, loop, on_timeout);
    loop_schedule(loop, &r.task);
    peer_turns(5);
    assert_int_equal(r.n.fires, 0);
    r.delay_ms = 0;
    until(r.n.fires > 0);
    loop_unschedule(&r.task);
    timeout_finish(&r.n.timeout);
}

static void test_fires_on_a_saturated_loop(void **state)
{
    (void)state;
    open_readers(true);
    struct counting_timeout n = {.again_ms = 1};
    timeout_init(&n.timeout, loop, on_timeout);
    timeout_set(&n.timeout, 1);
    until(n.fires >= 3);
    timeout_finish(&n.timeout);
    close_readers();
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, peer_loop_setup, peer_loop_teardown)
        T(test_fires_once),
        T(test_reschedule),
        T(test_from_now),
        T(test_set_and_finish_in_callback),
        T(test_events_of_a_stall_come_before_timeouts),
        T(test_restart_replaces_an_expiry),
        T(test_fires_on_a_saturated_loop),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
