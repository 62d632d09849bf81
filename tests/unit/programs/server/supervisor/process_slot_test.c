#include "programs/server/fake_child.h"
#include "programs/server/supervisor/process_slot.h"

static uint64_t serves(const struct fake_supervisor *w, uint32_t slot)
{
    return atomic_load(&w->scoreboard->worker[slot].serves);
}

/* Sets up the fixture and starts the first worker. */
static struct process_slot *serving_worker(struct fake_supervisor *w)
{
    fake_supervisor_init(w);
    struct process_slot *k = &w->process_slots[1];
    process_slot_start(k);
    until(serves(w, 0) == 1);
    return k;
}

static void test_restart_after_death(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    struct process_slot *k = &w.process_slots[2];
    process_slot_start(k);
    until(serves(&w, 1) == 2);
    atomic_store(&w.scoreboard->worker[1].heartbeat_ns, 5);
    const pid_t first = child_pid(k->now->child);
    assert_int_equal(atomic_load(&w.scoreboard->worker[1].pid), first);
    child_signal(k->now->child, SIGKILL);
    until(w.emptied == 1);
    assert_int_equal(w.signum, SIGKILL);
    assert_int_equal(atomic_load(&w.scoreboard->worker[1].heartbeat_ns), 0);
    assert_int_equal(atomic_load(&w.scoreboard->worker[1].restarts), 1);
    until(serves(&w, 1) == 2);
    assert_true(child_pid(k->now->child) != first);
    /* The owner can decline the restart. */
    w.restart = false;
    child_signal(k->now->child, SIGKILL);
    until(w.emptied == 2);
    assert_null(k->now);
    assert_false(timeout_is_set(&k->restart));
    fake_supervisor_finish(&w);
}

static void test_back_off(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    fake_settings(&w, "x");
    process_slot_start(&w.process_slots[1]);
    until(w.emptied == 3);
    assert_int_equal(w.status, 5);
    assert_true(timeout_is_set(&w.process_slots[1].restart));
    assert_null(w.process_slots[1].now);
    until(w.emptied == 4);
    fake_supervisor_finish(&w);
}

static void test_a_worker_is_replaced(void **state)
{
    (void)state;
    struct fake_supervisor w;
    struct process_slot *k = serving_worker(&w);
    struct process_slot_process *first = k->now;
    for (uint32_t round = 0; round < 2; round++) {
        const uint32_t slot = round == 0 ? FAKE_WORKERS : 0; /* the slots alternate */
        fake_settings(&w, "s");
        process_slot_replace(k);
        assert_ptr_equal(k->now, first);
        assert_int_equal(k->next->slot, slot);
        assert_int_equal(process_slot_running(k), 2);
        until(process_slot_advance(k));
        assert_int_equal(k->now->slot, slot);
        assert_int_equal(k->now->generation, w.shared.generation);
        assert_int_equal(serves(&w, slot), 1);
        assert_ptr_equal(k->old, first);
        until(k->old == NULL);
        assert_int_equal(serves(&w, round == 0 ? 0 : FAKE_WORKERS), 0);
        first = k->now;
    }
    assert_int_equal(w.emptied, 0);
    assert_false(process_slot_advance(k));
    fake_supervisor_finish(&w);
}

static void test_drain_timeout(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    struct process_slot *k = &w.process_slots[1];
    fake_settings(&w, "k");
    w.shared.drain_ms = 30;
    process_slot_start(k);
    until(serves(&w, 0) == 1);
    fake_settings(&w, "s");
    process_slot_replace(k);
    until(process_slot_advance(k));
    until(k->old == NULL);
    assert_non_null(k->now);
    assert_int_equal(w.emptied, 0);
    assert_int_equal(atomic_load(&w.scoreboard->worker[0].restarts), 0);
    fake_supervisor_finish(&w);
}

/* Three workers drain at once. The oldest makes room for a fourth, but not before its minimum. */
static void test_several_workers_drain(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    struct process_slot *k = &w.process_slots[1];
    fake_settings(&w, "k");
    process_slot_start(k);
    until(serves(&w, 0) == 1);
    struct process_slot_process *oldest = k->now;
    for (uint32_t round = 1; round <= 3; round++) {
        assert_true(process_slot_make_room(k));
        process_slot_replace(k);
        until(process_slot_advance(k));
        assert_int_equal(k->now->slot, round * FAKE_WORKERS);
    }
    assert_int_equal(process_slot_running(k), 4);
    assert_false(process_slot_make_room(k));
    assert_false(oldest->is_aborting);
    oldest->replaced_ms -= PROCESS_SLOT_DRAIN_MIN_MS;
    until(process_slot_make_room(k));
    assert_int_equal(process_slot_running(k), 3);
    assert_false(k->old->is_aborting || k->old->older->is_aborting);
    process_slot_replace(k);
    assert_int_equal(k->next->slot, 0);
    assert_int_equal(w.emptied, 0);
    fake_supervisor_finish(&w);
}

static void test_replacement_dies_or_is_aborted(void **state)
{
    (void)state;
    struct fake_supervisor w;
    struct process_slot *k = serving_worker(&w);
    const struct process_slot_process *first = k->now;
    fake_settings(&w, "x");
    process_slot_replace(k);
    until(k->next == NULL);
    fake_settings(&w, "h");
    process_slot_replace(k);
    peer_turns(5);
    assert_false(process_slot_advance(k));
    process_slot_abort_replacement(k);
    until(k->next == NULL);
    assert_ptr_equal(k->now, first);
    assert_int_equal(w.emptied, 0);
    fake_supervisor_finish(&w);
}

/* A stopped process acts on no signal but SIGKILL. */
static void test_worker_that_does_not_abort_is_killed(void **state)
{
    (void)state;
    struct fake_supervisor w;
    struct process_slot *k = serving_worker(&w);
    w.shared.drain_ms = 1;
    child_signal(k->now->child, SIGSTOP);
    process_slot_replace(k);
    until(process_slot_serves(k->next));
    assert_true(process_slot_advance(k));
    assert_non_null(k->old);
    until(k->old != NULL && k->old->is_aborting);
    until(k->old == NULL);
    fake_supervisor_finish(&w);
}

/* If the current worker dies, the replacement takes over, even if it is not serving yet. */
static void test_worker_dies_while_replacement_starts(void **state)
{
    (void)state;
    struct fake_supervisor w;
    struct process_slot *k = serving_worker(&w);
    fake_settings(&w, "s");
    process_slot_replace(k);
    const struct process_slot_process *next = k->next;
    child_signal(k->now->child, SIGKILL);
    until(k->now == next);
    assert_null(k->next);
    assert_int_equal(w.emptied, 0);
    fake_supervisor_finish(&w);
}

/* Two control processes never run at once. */
static void test_control_is_replaced(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    struct process_slot *k = &w.process_slots[0];
    process_slot_start(k);
    until(atomic_load(&w.scoreboard->control_ready) == 1);
    const pid_t first = child_pid(k->now->child);
    fake_settings(&w, "s");
    process_slot_replace(k);
    assert_null(k->now);
    process_slot_replace(k); /* no effect while the old one exits */
    until(k->now != NULL);
    assert_null(k->old);
    assert_int_equal(kill(first, 0), -1);
    assert_int_equal(k->now->generation, w.shared.generation);
    assert_int_equal(w.emptied, 0);
    fake_supervisor_finish(&w);
}

static void test_adopted_processes(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    struct process_slot *k = &w.process_slots[1];
    struct err e = {0};
    pid_t pids[2];
    for (size_t i = 0; i < 2; i++) {
        pids[i] = fork();
        if (pids[i] == 0) {
            (void)pause();
            _exit(0);
        }
    }
    const struct process_slot_process drains = {.slot = 2, .foreign_page = true};
    const struct process_slot_process serving = {.slot = 0, .generation = 1};
    assert_int_equal(process_slot_adopt(k, &drains, pids[0], true, &e), ERR_OK);
    assert_int_equal(process_slot_adopt(k, &serving, pids[1], false, &e), ERR_OK);
    assert_int_equal(process_slot_adopt(k, &serving, getppid(), false, &e), ERR_NOT_FOUND);
    assert_int_equal(process_slot_running(k), 2);
    assert_true(timeout_is_set(&k->old->grace));
    (void)kill(pids[0], SIGTERM);
    until(k->old == NULL);
    (void)kill(pids[1], SIGTERM);
    until(w.emptied == 1);
    assert_int_equal(w.signum, SIGTERM);
    until(serves(&w, 0) == 1); /* a spawned worker has replaced it */
    fake_supervisor_finish(&w);
}

static void test_hung_worker_is_killed(void **state)
{
    (void)state;
    struct fake_supervisor w;
    struct process_slot *k = serving_worker(&w);
    const uint64_t second = 1000000000;
    atomic_store(&w.scoreboard->worker[0].heartbeat_ns, 10 * second);
    w.shared.hang_cpu_ms = 0;
    process_slot_watch(k, 10 * second);
    assert_int_equal(k->now->late_cpu_ns, 0);
    process_slot_watch(k, 20 * second);
    assert_true(k->now->late_cpu_ns > 0);
    atomic_store(&w.scoreboard->worker[0].heartbeat_ns, 20 * second);
    process_slot_watch(k, 20 * second);
    assert_int_equal(k->now->late_cpu_ns, 0);
    process_slot_watch(k, 30 * second);
    process_slot_watch(k, 30 * second);
    until(w.emptied == 1);
    assert_int_equal(w.signum, SIGKILL);
    fake_supervisor_finish(&w);
}

/* Returns a slot with a draining worker that only a signal without a handler ends. */
static struct process_slot *draining_worker(struct fake_supervisor *w)
{
    struct process_slot *k = &w->process_slots[1];
    fake_settings(w, "k");
    process_slot_start(k);
    until(process_slot_serves(k->now));
    process_slot_replace(k);
    until(process_slot_serves(k->next));
    assert_true(process_slot_advance(k));
    return k;
}

static void test_streams_end_before_requests(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    w.shared.drain_ms = 3600000;
    w.shared.ends_streams = true;
    w.shared.keeps_streams = true;
    struct process_slot *k = draining_worker(&w);
    assert_false(timeout_is_set(&k->old->streams));
    process_slot_end_kept_streams(k);
    assert_true(timeout_is_set(&k->old->streams));
    assert_true(k->old->streams.due_ms >= k->old->replaced_ms + PROCESS_SLOT_DRAIN_MIN_MS);
    assert_true(k->old->grace.due_ms >= k->old->replaced_ms + w.shared.drain_ms);
    timeout_set(&k->old->streams, 0);
    until(k->old == NULL);
    fake_supervisor_finish(&w);
}

static void test_draining_worker_follows_the_settings(void **state)
{
    (void)state;
    struct fake_supervisor w;
    fake_supervisor_init(&w);
    w.shared.drain_ms = 3600000;
    w.shared.keys = 7;
    struct process_slot *k = draining_worker(&w);
    assert_false(process_slot_drains_other_keys(k));
    w.shared.keys = 8;
    assert_true(process_slot_drains_other_keys(k));
    w.shared.drain_ms = 0;
    process_slot_update_drains(k);
    until(k->old == NULL);
    assert_false(process_slot_drains_other_keys(k));
    fake_supervisor_finish(&w);
}

static void test_number_of_slots(void **state)
{
    (void)state;
    for (uint32_t workers = 1; workers <= LAUNCH_WORKERS_MAX; workers++) {
        const struct launch l = {.workers = workers, .extra_slots = launch_extra_slots(workers)};
        assert_in_range(launch_slots(&l), 4 * workers, LAUNCH_SLOTS_MAX);
        if (workers <= 60)
            assert_int_equal(launch_slots(&l), 17 * workers);
    }
}

int main(int argc, char **argv)
{
    fake_child_main(argc, argv);
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, peer_loop_setup, peer_loop_teardown)
        T(test_restart_after_death),
        T(test_back_off),
        T(test_worker_that_does_not_abort_is_killed),
        T(test_a_worker_is_replaced),
        T(test_drain_timeout),
        T(test_several_workers_drain),
        T(test_replacement_dies_or_is_aborted),
        T(test_worker_dies_while_replacement_starts),
        T(test_control_is_replaced),
        T(test_adopted_processes),
        T(test_hung_worker_is_killed),
        T(test_streams_end_before_requests),
        T(test_draining_worker_follows_the_settings),
        T(test_number_of_slots),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
