#include "programs/server/fake_child.h"
#include "programs/server/supervisor/rolling_restart.h"

struct fixture {
    struct fake_supervisor w;
    struct rolling_restart rolling;
    int done;
    int failed;
    const struct process_slot *failed_slot;
    const char *rollback_text; /* settings to roll back to after a failure; NULL: none */
};

static void on_done(void *user)
{
    struct fixture *r = user;
    r->done++;
}

static void on_failed(void *user, const struct process_slot *k)
{
    struct fixture *r = user;
    r->failed++;
    r->failed_slot = k;
    if (r->rollback_text == NULL)
        return;
    fake_settings(&r->w, r->rollback_text);
    rolling_restart_begin(&r->rolling);
}

static void setup(struct fixture *r)
{
    *r = (struct fixture){0};
    fake_supervisor_init(&r->w);
    r->rolling = (struct rolling_restart){.process_slots = r->w.process_slots,
                                          .count = ARRAY_LEN(r->w.process_slots),
                                          .shared = &r->w.shared,
                                          .on_done = on_done,
                                          .on_failed = on_failed,
                                          .user = r};
    for (size_t i = 0; i < ARRAY_LEN(r->w.process_slots); i++)
        process_slot_start(&r->w.process_slots[i]);
    until(atomic_load(&r->w.scoreboard->control_ready) == 1 &&
          atomic_load(&r->w.scoreboard->worker[0].serves) == 1 &&
          atomic_load(&r->w.scoreboard->worker[1].serves) == 2);
}

/* Steps once. Returns true if *count is positive afterwards. */
static bool stepped(struct fixture *r, const int *count)
{
    if (r->rolling.active)
        rolling_restart_step(&r->rolling);
    return *count > 0;
}

static void assert_all_current(const struct fixture *r)
{
    for (size_t i = 0; i < ARRAY_LEN(r->w.process_slots); i++) {
        assert_non_null(r->w.process_slots[i].now);
        assert_null(r->w.process_slots[i].next);
        assert_int_equal(r->w.process_slots[i].now->generation, r->w.shared.generation);
    }
}

static void test_everything_is_replaced(void **state)
{
    (void)state;
    struct fixture r;
    setup(&r);
    fake_settings(&r.w, "s");
    rolling_restart_begin(&r.rolling);
    until(stepped(&r, &r.done));
    assert_false(r.rolling.active);
    assert_all_current(&r);
    until(!fake_is_draining(r.rolling.process_slots, r.rolling.count));
    assert_int_equal(fake_running(&r.w), 3);
    assert_int_equal(r.failed + r.w.emptied, 0);
    fake_supervisor_finish(&r.w);
}

/* The control process goes first, so its rejection leaves the workers untouched. */
static void test_control_rejects(void **state)
{
    (void)state;
    struct fixture r;
    setup(&r);
    const struct process_slot_process *worker = r.w.process_slots[1].now;
    r.w.restart = false;
    fake_settings(&r.w, "r");
    rolling_restart_begin(&r.rolling);
    until(stepped(&r, &r.w.emptied));
    assert_int_equal(r.w.status, LAUNCH_EXIT_BAD_CONFIG);
    assert_ptr_equal(r.w.process_slots[1].now, worker);
    assert_null(r.w.process_slots[1].next);
    fake_settings(&r.w, "s");
    r.w.shared.generation = worker->generation; /* restore the previous settings */
    rolling_restart_begin(&r.rolling);
    until(stepped(&r, &r.done));
    assert_ptr_equal(r.w.process_slots[1].now, worker);
    assert_all_current(&r);
    fake_supervisor_finish(&r.w);
}

/* Replaces the control process, then switches to these settings for the workers. */
static void roll_up_to_the_workers(struct fixture *r, const char *text)
{
    fake_settings(&r->w, "s");
    rolling_restart_begin(&r->rolling);
    until(
        stepped(r, (const int[]){r->w.process_slots[0].now != NULL &&
                                 r->w.process_slots[0].now->generation == r->w.shared.generation}));
    until(atomic_load(&r->w.scoreboard->control_ready) == 1);
    const uint32_t generation = r->w.shared.generation;
    fake_settings(&r->w, text);
    r->w.shared.generation = generation;
}

/* After several failed worker starts the owner is notified and can roll back. */
static void test_a_worker_does_not_start(void **state)
{
    (void)state;
    struct fixture r;
    setup(&r);
    const struct process_slot_process *worker = r.w.process_slots[1].now;
    roll_up_to_the_workers(&r, "x");
    r.rollback_text = "s";
    until(stepped(&r, &r.failed));
    assert_ptr_equal(r.failed_slot, &r.w.process_slots[1]);
    assert_ptr_equal(r.w.process_slots[1].now, worker);
    until(stepped(&r, &r.done));
    assert_all_current(&r);
    fake_supervisor_finish(&r.w);
}

/* The first worker confirms the new settings. The second one does not, and is replaced. */
static void test_workers_are_kept(void **state)
{
    (void)state;
    struct fixture r;
    setup(&r);
    const struct process_slot *slots = r.w.process_slots;
    const pid_t kept = child_pid(slots[1].now->child);
    const pid_t silent = child_pid(slots[2].now->child);
    const uint32_t generation = r.w.shared.generation;
    fake_settings(&r.w, "s");
    rolling_restart_begin_keeping(&r.rolling, generation);
    until((rolling_restart_step(&r.rolling), r.rolling.keep_until_ms != 0));
    atomic_store(&r.w.scoreboard->worker[0].settings_from, child_pid(slots[0].now->child));
    assert_false(stepped(&r, &r.done));
    r.rolling.keep_until_ms = 1;
    until(stepped(&r, &r.done));
    assert_all_current(&r);
    assert_int_equal(child_pid(slots[1].now->child), kept);
    assert_int_not_equal(child_pid(slots[2].now->child), silent);
    assert_int_equal(r.rolling.replaced, 1);
    fake_supervisor_finish(&r.w);
}

static void test_empty_slot(void **state)
{
    (void)state;
    struct fixture r;
    setup(&r);
    r.w.restart = false;
    child_signal(r.w.process_slots[2].now->child, SIGKILL);
    until(r.w.process_slots[2].now == NULL);
    fake_settings(&r.w, "s");
    rolling_restart_begin(&r.rolling);
    until(stepped(&r, &r.done));
    assert_all_current(&r);
    fake_supervisor_finish(&r.w);
}

/* A worker that died and restarted with the current settings counts only once it serves. */
static void test_a_worker_dies_meanwhile(void **state)
{
    (void)state;
    struct fixture r;
    setup(&r);
    roll_up_to_the_workers(&r, "h");
    child_signal(r.w.process_slots[1].now->child, SIGKILL);
    until(r.w.emptied == 1);
    for (int i = 0; i < 5; i++)
        rolling_restart_step(&r.rolling);
    assert_int_equal(r.rolling.slot_index, 1);
    assert_null(r.w.process_slots[2].next);
    const uint32_t generation = r.w.shared.generation;
    fake_settings(&r.w, "s");
    r.w.shared.generation = generation;
    child_signal(r.w.process_slots[1].now->child, SIGKILL);
    until(stepped(&r, &r.done));
    assert_all_current(&r);
    assert_int_equal(r.failed, 0);
    fake_supervisor_finish(&r.w);
}

/* The restart completes only when no old worker accepts connections. */
static void test_waits_for_old_workers_to_stop_accepting(void **state)
{
    (void)state;
    struct fixture r;
    setup(&r);
    fake_settings(&r.w, "k");
    rolling_restart_begin(&r.rolling);
    until(stepped(&r, &r.done));
    const struct process_slot_process *before = r.w.process_slots[1].now;
    r.done = 0;
    until(!fake_is_draining(r.rolling.process_slots, r.rolling.count));
    fake_settings(&r.w, "s");
    rolling_restart_begin(&r.rolling);
    until((rolling_restart_step(&r.rolling), r.w.process_slots[0].old != NULL));
    child_signal(r.w.process_slots[0].old->child, SIGKILL);
    until((rolling_restart_step(&r.rolling), r.w.process_slots[2].old != NULL));
    assert_all_current(&r);
    rolling_restart_step(&r.rolling);
    assert_int_equal(r.done, 0);
    assert_ptr_equal(r.w.process_slots[1].old, before);
    for (uint32_t i = 1; i <= FAKE_WORKERS; i++)
        atomic_store(&r.w.scoreboard->worker[r.w.process_slots[i].old->slot].serves, 0);
    rolling_restart_step(&r.rolling);
    assert_int_equal(r.done, 1);
    fake_supervisor_finish(&r.w);
}

int main(int argc, char **argv)
{
    fake_child_main(argc, argv);
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, peer_loop_setup, peer_loop_teardown)
        T(test_everything_is_replaced),  T(test_control_rejects),
        T(test_a_worker_does_not_start), T(test_empty_slot),
        T(test_a_worker_dies_meanwhile), T(test_waits_for_old_workers_to_stop_accepting),
        T(test_workers_are_kept),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
