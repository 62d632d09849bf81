#include "script/jsc/heap_census.h"
#include "script/jsc/heap_ledger.h"
#include "script/script.h"
#include "testing.h"

enum { MIB = 1 << 20, OWNERS = 80 };

struct world {
    JSContextGroupRef group;
    struct heap_handle heap;
    struct heap_owner owners[OWNERS];
    struct heap_root roots[OWNERS];
    struct heap_owner *ranking[OWNERS];
};

static int set_up(void **state)
{
    struct world *w = calloc(1, sizeof(*w));
    vm_state_prepare_process();
    w->group = JSContextGroupCreate();
    heap_handle_init(&w->heap, w->group);
    heap_census_init(&w->heap);
    for (size_t i = 0; i < OWNERS; i++) {
        heap_owner_init(&w->owners[i], JSGlobalContextCreateInGroup(w->group, NULL));
        w->ranking[i] = &w->owners[i];
    }
    *state = w;
    return 0;
}

static int tear_down(void **state)
{
    struct world *w = *state;
    for (size_t i = 0; i < OWNERS; i++) {
        heap_owner_drop(&w->roots[i]);
        heap_owner_finish(&w->owners[i], &w->heap);
        JSGlobalContextRelease(w->owners[i].ctx);
    }
    heap_handle_finish(&w->heap);
    JSContextGroupRelease(w->group);
    free(w);
    return 0;
}

static JSValueRef evaluate(const struct heap_owner *o, const char *source)
{
    JSStringRef text = JSStringCreateWithUTF8CString(source);
    heap_ledger_select(o->account);
    const JSValueRef v = JSEvaluateScript(o->ctx, text, NULL, NULL, 1, NULL);
    heap_ledger_select(NULL);
    JSStringRelease(text);
    assert_non_null(v);
    return v;
}

static void keep(struct world *w, size_t i, const char *source)
{
    heap_owner_hold(&w->owners[i], &w->roots[i], evaluate(&w->owners[i], source));
}

static void measures_what_is_retained(void **state)
{
    struct world *w = *state;
    assert_true(w->heap.has_census);
    keep(w, 0, "new Array(3 << 20).fill(0.5)");
    keep(w, 1, "new ArrayBuffer(16 << 20)");
    keep(w, 2, "(k => [k, new WeakMap([[k, new Array(1 << 20).fill(0.5)]])])({})");
    keep(w, 3, "new ArrayBuffer(64 << 20), {}");
    for (size_t i = 0; i < 4; i++)
        w->owners[i].weight = 1000 * (i + 1);
    heap_census_run(&w->heap, w->ranking, OWNERS, 0);
    for (size_t i = 0; i < 3; i++) {
        assert_ptr_equal(w->ranking[i], &w->owners[i]);
        assert_in_range(w->owners[i].bytes, (3 - i) * 7 * MIB, (3 - i) * 9 * MIB);
    }
}

static void finds_a_light_owner_by_repetition(void **state)
{
    struct world *w = *state;
    for (size_t i = 0; i < OWNERS; i++)
        w->owners[i].weight = OWNERS - i;
    keep(w, OWNERS - 1, "new Array(4 << 20).fill(0.5)");
    for (int round = 0; round < 2; round++) {
        heap_census_run(&w->heap, w->ranking, OWNERS, 0);
        for (size_t i = 0; i < OWNERS; i++)
            w->owners[i].weight = w->owners[i].bytes;
    }
    assert_ptr_equal(w->ranking[0], &w->owners[OWNERS - 1]);
    assert_in_range(w->ranking[0]->bytes, 30 * MIB, 36 * MIB);
}

static void keeps_everything_beside_a_concurrent_collection(void **state)
{
    struct world *w = *state;
    for (size_t i = 0; i < OWNERS; i++)
        keep(w, i, "globalThis.list = Array.from({length: 500}, (_, n) => ({n})), [42]");
    for (int round = 0; round < 4; round++) {
        heap_handle_start_collection(&w->heap, round % 2 == 0);
        heap_census_run(&w->heap, w->ranking, OWNERS, 0);
        heap_handle_collect(&w->heap);
    }
    for (size_t i = 0; i < OWNERS; i++) {
        JSContextRef ctx = w->owners[i].ctx;
        assert_int_equal(JSValueToNumber(ctx, evaluate(&w->owners[i], "list[499].n"), NULL), 499);
        assert_int_equal(JSValueToNumber(ctx, w->roots[i].value, NULL), 42);
    }
}

static void falls_back_to_weights(void **state)
{
    struct world *w = *state;
    w->heap.has_census = false;
    w->owners[7].weight = 1000 * OWNERS;
    heap_census_run(&w->heap, w->ranking, OWNERS, (size_t)100 * MIB);
    assert_ptr_equal(w->ranking[0], &w->owners[7]);
    assert_in_range(w->owners[7].bytes, 99 * MIB, 100 * MIB);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(measures_what_is_retained, set_up, tear_down),
        cmocka_unit_test_setup_teardown(finds_a_light_owner_by_repetition, set_up, tear_down),
        cmocka_unit_test_setup_teardown(keeps_everything_beside_a_concurrent_collection, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(falls_back_to_weights, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
