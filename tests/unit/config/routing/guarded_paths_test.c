#include "config/routing/guarded_paths.h"
#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/route_input.h"
#include "config/routing/route_table.h"
#include "core/base/container.h"
#include "testing.h"

static const char *const PATTERNS[] = {"/**", "/api/Admin", "/api/Admin/**", "/api/{v}/keys",
                                       "~/files/.*\\.sql"};

static enum router_result count_marks(void *count, void *group)
{
    *(size_t *)count += ((const struct guarded_paths_group *)group)->marks.n;
    return ROUTER_NO_PATH;
}

static size_t covering(const struct guarded_paths *g, const char *path)
{
    struct route_input in = {&(struct router_request){.path = str_of(path)}, ROUTE_INPUT_WORK_MAX};
    size_t count = 0;
    assert_int_equal(route_table_each_target(guarded_paths_covers(g), &in, count_marks, &count),
                     ROUTER_NO_PATH);
    return count;
}

static bool count_mark(void *count, const struct guarded_paths_mark *mark)
{
    (void)mark;
    ++*(size_t *)count;
    return true;
}

static void follows_its_marks(void **state)
{
    struct guarded_paths *g = NULL;
    struct path_pattern *patterns[ARRAY_LEN(PATTERNS)];
    struct err e = {0};
    size_t above = 0;
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(PATTERNS); i++) {
        assert_int_equal(path_pattern_create(str_of(PATTERNS[i]), &patterns[i], &e), ERR_OK);
        struct path_pattern *cover = path_cover_create(patterns[i]);
        guarded_paths_add(&g, &(struct guarded_paths_mark){&patterns[i], NULL, patterns[i], cover});
        path_pattern_unref(cover);
    }
    assert_int_equal(covering(g, "/api/Admin/keys/1"), 4);
    assert_int_equal(covering(g, "/files/a/b.sql"), 2);
    assert_int_equal(covering(g, "/shop"), 1);
    assert_int_equal(guarded_paths_each_above(g, STR("/API"), count_mark, &above),
                     guarded_paths_bit(STR("/admin/x")));
    assert_int_equal(above, 2);
    assert_true(guarded_paths_has_below(g, STR("/api/ADMIN/x"), strlen("/api")));
    assert_false(guarded_paths_has_below(g, STR("/api/admins"), strlen("/api")));

    assert_false(guarded_paths_remove(&g, &patterns[0], patterns[1]));
    assert_true(guarded_paths_remove(&g, &patterns[1], patterns[1]));
    assert_int_equal(covering(g, "/api/Admin/keys/1"), 3);
    for (size_t i = 0; i < ARRAY_LEN(PATTERNS); i++) {
        assert_int_equal(guarded_paths_remove(&g, &patterns[i], patterns[i]), i != 1);
        path_pattern_unref(patterns[i]);
    }
    assert_null(g);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(follows_its_marks)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
