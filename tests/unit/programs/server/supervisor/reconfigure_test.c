#include "core/base/mem.h"
#include "programs/server/config_text.h"
#include "programs/server/fake_child.h"
#include "programs/server/supervisor/config_reload.h"
#include "programs/server/supervisor/reconfigure.h"

#define BASE     "version: v1\nlog_level: error\n"
#define REJECTED BASE "tags: [" FAKE_CONTROL_REJECTS "]\n"

struct fixture {
    struct fake_supervisor w;
    struct launch launch;
    struct storage_dir storage;
    struct reconfigure r;
    int rejected; /* configurations rejected by the control process */
};

static bool on_empty(void *user, struct process_slot *k, int64_t status, int signum)
{
    struct fixture *t = user;
    if (k->role == LAUNCH_CONTROL && signum == 0 && status == LAUNCH_EXIT_BAD_CONFIG &&
        reconfigure_control_failed(&t->r))
        t->rejected++;
    return true;
}

static void setup(struct fixture *t)
{
    struct err e = {0};
    *t = (struct fixture){0};
    fake_supervisor_init(&t->w);
    config_text_write(BASE);
    t->launch = (struct launch){.config = config_text_load(),
                                .workers = FAKE_WORKERS,
                                .extra_slots = FAKE_EXTRA_SLOTS,
                                .store_dir = mem_strdup(config_text_dir)};
    config_reload_fit_fd_limit(t->launch.config, FAKE_WORKERS, NULL);
    (void)close(t->w.sockets.fds[LAUNCH_FD_SETTINGS]);
    assert_int_equal(launch_write(&t->launch, &t->w.sockets.fds[LAUNCH_FD_SETTINGS], &e), ERR_OK);
    t->w.shared.on_empty = on_empty;
    t->w.shared.user = t;
    t->w.shared.on_ended = NULL;
    t->r = (struct reconfigure){.shared = &t->w.shared,
                                .launch = &t->launch,
                                .storage = &t->storage,
                                .flag = config_text_file};
    reconfigure_init(&t->r, t->w.process_slots, ARRAY_LEN(t->w.process_slots));
    for (size_t i = 0; i < ARRAY_LEN(t->w.process_slots); i++)
        process_slot_start(&t->w.process_slots[i]);
    until(atomic_load(&t->w.scoreboard->control_ready) == 1 &&
          atomic_load(&t->w.scoreboard->worker[0].serves) == 1 &&
          atomic_load(&t->w.scoreboard->worker[1].serves) == 2);
}

static void teardown(struct fixture *t)
{
    t->w.shared.on_ended = fake_on_ended;
    t->w.shared.user = &t->w;
    reconfigure_stop(&t->r);
    fake_supervisor_finish(&t->w);
    reconfigure_finish(&t->r);
    launch_finish(&t->launch);
}

/* Steps once. Returns true if nothing is running, queued or draining. */
static bool is_settled(struct fixture *t)
{
    reconfigure_step(&t->r);
    return !t->r.rolling.active && t->r.waiting == RECONFIGURE_NONE &&
           !fake_is_draining(t->r.rolling.process_slots, t->r.rolling.count);
}

static void assert_serves(const struct fixture *t, size_t tags)
{
    assert_int_equal(t->launch.config->tags.n, tags);
    assert_null(t->r.previous.config);
    for (size_t i = 0; i < ARRAY_LEN(t->w.process_slots); i++)
        assert_int_equal(t->w.process_slots[i].now->generation, t->w.shared.generation);
    assert_int_equal(fake_running(&t->w), ARRAY_LEN(t->w.process_slots));
}

static void test_reload(void **state)
{
    (void)state;
    struct fixture t;
    setup(&t);
    const pid_t before = child_pid(t.w.process_slots[1].now->child);
    config_text_write(BASE "tags: [a]\nlimits: {hang_cpu_ms: 3s}\n");
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    until(is_settled(&t));
    assert_serves(&t, 1);
    assert_int_not_equal(child_pid(t.w.process_slots[1].now->child), before);
    assert_int_equal(t.w.shared.hang_cpu_ms, 3000);
    teardown(&t);
}

static void test_nothing_to_do(void **state)
{
    (void)state;
    struct fixture t;
    setup(&t);
    const struct process_slot_process *before = t.w.process_slots[1].now;
    const uint32_t generation = t.w.shared.generation;
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    assert_false(t.r.rolling.active);
    config_text_write("version: v9\n");
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    assert_false(t.r.rolling.active);
    assert_ptr_equal(t.w.process_slots[1].now, before);
    assert_int_equal(t.w.shared.generation, generation);
    teardown(&t);
}

/* If the control process rejects a configuration that the supervisor accepted, the reload rolls
 * back. */
static void test_control_rejects(void **state)
{
    (void)state;
    struct fixture t;
    setup(&t);
    const struct process_slot_process *worker = t.w.process_slots[1].now;
    config_text_write(REJECTED);
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    until((reconfigure_step(&t.r), t.rejected == 1));
    until(is_settled(&t));
    assert_serves(&t, 0);
    assert_ptr_equal(t.w.process_slots[1].now, worker);
    config_text_write(BASE "tags: [a, b]\n"); /* the next reload succeeds */
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    until(is_settled(&t));
    assert_serves(&t, 2);
    teardown(&t);
}

/* One reload can queue behind another, and reads the file when it starts. */
static void test_one_reload_is_queued(void **state)
{
    (void)state;
    struct fixture t;
    setup(&t);
    config_text_write(BASE "tags: [a]\n");
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    assert_true(t.r.rolling.active);
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    assert_int_equal(t.r.waiting, RECONFIGURE_RELOAD);
    reconfigure_request(&t.r, RECONFIGURE_RELOAD);
    config_text_write(BASE "tags: [a, b, c]\n");
    until(is_settled(&t));
    assert_serves(&t, 3);
    teardown(&t);
}

/* An upgrade without a usable binary fails and changes nothing. */
static void test_no_program(void **state)
{
    (void)state;
    struct fixture t;
    setup(&t);
    reconfigure_request(&t.r, RECONFIGURE_UPGRADE);
    assert_null(t.r.check);
    assert_true(is_settled(&t));
    t.r.program = mem_strdup("/nonexistent/program");
    reconfigure_request(&t.r, RECONFIGURE_UPGRADE);
    until(t.r.check == NULL);
    assert_true(is_settled(&t));
    assert_serves(&t, 0);
    teardown(&t);
}

int main(int argc, char **argv)
{
    fake_child_main(argc, argv);
    log_configure(&(struct log_setup){.level = LOG_OFF});
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, peer_loop_setup, peer_loop_teardown)
        T(test_reload),          T(test_nothing_to_do),
        T(test_control_rejects), T(test_one_reload_is_queued),
        T(test_no_program),
#undef T
    };
    return cmocka_run_group_tests(tests, config_text_setup, config_text_teardown);
}
