/* The fair queue's decisions, with invented run times. */
#include <string.h>

#include "core/base/container.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "script/limits/script_queue.h"
#include "testing.h"

struct fixture {
    struct loop *loop;
    struct script_queue queue;
    struct script_share a, b;
    char order[16]; /* names of the work that has run */
};

struct work {
    struct script_queue_item item;
    struct fixture *f;
    char name;
};

static void run(struct script_queue_item *item, uint64_t waited_ns)
{
    (void)waited_ns;
    const struct work *w = container_of(item, struct work, item);
    w->f->order[strlen(w->f->order)] = w->name;
}

static void add(struct fixture *f, struct script_share *s, struct work *w, char name)
{
    *w = (struct work){.item.run = run, .f = f, .name = name};
    script_queue_add(&f->queue, s, &w->item);
}

static void charge(struct fixture *f, struct script_share *s, uint64_t ms)
{
    const uint64_t now = now_mono_ns();
    script_queue_charge(&f->queue, s, now - (ms * NS_PER_MS), now);
}

static void drain(struct fixture *f)
{
    while (f->a.count + f->b.count > 0)
        loop_turn(f->loop, true);
}

static int set_up(void **state)
{
    static struct fixture f;
    f = (struct fixture){.loop = loop_create()};
    script_queue_init(&f.queue, f.loop);
    script_queue_share_init(&f.a);
    script_queue_share_init(&f.b);
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    struct fixture *f = *state;
    script_queue_share_finish(&f->a);
    script_queue_share_finish(&f->b);
    script_queue_finish(&f->queue);
    loop_destroy(f->loop);
    return 0;
}

static void the_quantum_is_per_namespace_and_turn(void **state)
{
    struct fixture *f = *state;
    charge(f, &f->a, 2);
    assert_false(script_queue_must_wait(&f->queue, &f->a));
    charge(f, &f->a, 1);
    assert_true(script_queue_must_wait(&f->queue, &f->a));
    assert_false(script_queue_must_wait(&f->queue, &f->b));
    loop_turn(f->loop, false);
    assert_false(script_queue_must_wait(&f->queue, &f->a));
}

static void others_overtake_a_slow_namespace(void **state)
{
    struct fixture *f = *state;
    struct work w[3];
    charge(f, &f->a, 5000);
    add(f, &f->a, &w[0], 'a');
    add(f, &f->a, &w[1], 'A');
    add(f, &f->b, &w[2], 'b');
    drain(f);
    assert_string_equal(f->order, "baA");
    assert_true(script_queue_must_wait(&f->queue, &f->a));
}

static void a_pause_covers_namespaces_that_were_slow_earlier(void **state)
{
    struct fixture *f = *state;
    struct work w;
    charge(f, &f->a, 5000);
    add(f, &f->a, &w, 'a');
    drain(f);
    f->a.slow_until_ms = 1; /* many others have run since */
    loop_turn(f->loop, false);
    assert_false(script_queue_must_wait(&f->queue, &f->a));
    charge(f, &f->b, 5000);
    assert_true(script_queue_must_wait(&f->queue, &f->a));
    f->a.heavy_until_ms = 1;
    assert_false(script_queue_must_wait(&f->queue, &f->a));
}

static void the_namespace_that_ran_least_is_next(void **state)
{
    struct fixture *f = *state;
    struct work w[4];
    f->a.used_ns = 60 * NS_PER_S;
    add(f, &f->a, &w[0], 'a');
    add(f, &f->b, &w[1], 'b');
    add(f, &f->b, &w[2], 'x');
    add(f, &f->b, &w[3], 'B');
    script_queue_remove(&w[2].item);
    drain(f);
    assert_string_equal(f->order, "bBa");
}

static void an_idle_namespace_saves_no_credit(void **state)
{
    struct fixture *f = *state;
    struct work w;
    f->a.used_ns = 60 * NS_PER_S;
    add(f, &f->a, &w, 'a');
    drain(f);
    add(f, &f->b, &w, 'b');
    assert_int_equal(f->b.used_ns, 60 * NS_PER_S);
    drain(f);
}

static void one_stall_sheds_nothing(void **state)
{
    struct fixture *f = *state;
    struct work w[5];
    for (size_t i = 0; i < ARRAY_LEN(w); i++)
        add(f, &f->a, &w[i], 'a');
    /* They have waited for a stall and one short run. */
    f->a.longest_ns = 60 * NS_PER_S;
    f->a.longest_at_ns = f->a.longest_ns;
    f->a.counted_ns = f->a.longest_ns + NS_PER_MS;
    f->a.runs = 2;
    assert_int_equal(script_queue_excess_ns(&f->queue, &f->a, 2 * NS_PER_S), 0);
    /* And for another one, so that the two take 500 ms on average. */
    f->a.counted_ns += 999 * NS_PER_MS;
    f->a.runs++;
    assert_int_equal(script_queue_excess_ns(&f->queue, &f->a, 2 * NS_PER_S), 5 * NS_PER_S / 2);
    assert_int_equal(script_queue_excess_ns(&f->queue, &f->a, 3 * NS_PER_S), 0);
    drain(f);
}

static void a_held_queue_runs_nothing(void **state)
{
    struct fixture *f = *state;
    struct work w;
    script_queue_hold(&f->queue, true);
    assert_true(script_queue_must_wait(&f->queue, &f->a));
    add(f, &f->a, &w, 'a');
    loop_turn(f->loop, false);
    assert_string_equal(f->order, "");
    script_queue_hold(&f->queue, false);
    drain(f);
    assert_string_equal(f->order, "a");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(the_quantum_is_per_namespace_and_turn, set_up, tear_down),
        cmocka_unit_test_setup_teardown(others_overtake_a_slow_namespace, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_pause_covers_namespaces_that_were_slow_earlier, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(the_namespace_that_ran_least_is_next, set_up, tear_down),
        cmocka_unit_test_setup_teardown(an_idle_namespace_saves_no_credit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(one_stall_sheds_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_held_queue_runs_nothing, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
