#include "config/routing/path_cover.h"
#include "config/routing/path_pattern.h"
#include "config/routing/router.h"
#include "core/base/container.h"
#include "testing.h"

static struct path_pattern *pattern_of(const char *text)
{
    struct path_pattern *p = NULL;
    struct err e = {0};
    assert_int_equal(path_pattern_create(str_of(text), &p, &e), ERR_OK);
    return p;
}

static void covers_the_paths_below(void **state)
{
    static const char *const rows[][3] = {
        /* pattern, a covered path, another path */
        {"/admin", "/admin/a/b", "/admins"},
        {"/admin/", "/admin/a", "/admin"},
        {"/admin/**", "/admin", "/a"},
        {"/u/{id}", "/u/7/keys", "/u"},
        {"/*.sql", "/a/b.sql", "/a/bxsql"},
        {"/v{n:[0-9]+}/*.sql", "/v1/a/b.sql/c", "/vx/b.sql"},
        {"/{name}.sql", "/a.sql/b", "/a/b.sql"},
        {"~/a/[0-9]+$", "/a/1/b", "/a/1b"},
        {"~/a|/b", "/a/c", "/c"},
        {"~(?!/open/)/.*", "/a/b", "/open/a"},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct path_pattern *p = pattern_of(rows[i][0]);
        struct path_pattern *cover = path_cover_create(p);
        assert_true(router_matches(cover, str_of(rows[i][1])));
        assert_false(router_matches(cover, str_of(rows[i][2])));
        path_pattern_unref(cover);
        path_pattern_unref(p);
    }
}

static void tells_a_wider_pattern(void **state)
{
    static const struct {
        const char *other;
        const char *guarded;
        bool is_wider;
    } rows[] = {
        {"/**", "/admin", true},
        {"/a/**", "/a/b/**", true},
        {"/{page}", "/admin", true},
        {"/admin/**", "/admin", false},
        {"/admin/x", "/admin/**", false},
        {"~.*\\.php", "/admin/**", false},
        {"/**", "/", false},
        {"/a/**", "/ab", false},
    };
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        struct path_pattern *other = pattern_of(rows[i].other);
        struct path_pattern *guarded = pattern_of(rows[i].guarded);
        assert_int_equal(path_cover_is_wider(other, guarded), rows[i].is_wider);
        path_pattern_unref(other);
        path_pattern_unref(guarded);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(covers_the_paths_below),
        cmocka_unit_test(tells_a_wider_pattern),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
