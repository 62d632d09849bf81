#include <errno.h>

#include "core/base/container.h"
#include "core/base/file.h"
#include "core/base/private_file.h"
#include "state/store/store_temp.h"
#include "testing.h"

static void test_read(void **state)
{
    (void)state;
    static char bytes[20000] = "a\0b";
    const struct str content = {bytes, sizeof(bytes)};
    char dir[STORE_TEMP_SIZE];
    char path[PATH_MAX];
    struct err e = {0};
    struct buf b;
    store_temp_create(dir);
    buf_init(&b, sizeof(bytes));
    assert_true(file_join(path, dir, "file"));
    assert_int_equal(file_read(path, &b, &e), ERR_IO);
    assert_string_equal(e.msg, "No such file or directory");
    assert_int_not_equal(file_read(dir, &b, &e), ERR_OK);
    assert_true(private_file_write(path, content));
    assert_int_equal(file_read(path, &b, &e), ERR_OK);
    assert_true(str_eq(buf_str(&b), content));
    buf_consume(&b, sizeof(bytes) - 1);
    assert_int_equal(file_read(path, &b, &e), ERR_TOO_LARGE);
    buf_finish(&b);
    store_temp_remove(dir);
}

static void test_join(void **state)
{
    (void)state;
    static const struct {
        const char *dir, *name, *joined, *resolved;
    } cases[] = {
        {"a", "b", "a/b", "a/b"}, {"a/", "b", "a/b", "a/b"}, {"/", "b", "/b", "/b"},
        {"", "b", "b", "b"},      {"a", "/b", "a//b", "/b"},
    };
    char out[PATH_MAX];
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        assert_true(file_join(out, cases[i].dir, cases[i].name));
        assert_string_equal(out, cases[i].joined);
        assert_true(file_resolve(out, cases[i].dir, cases[i].name));
        assert_string_equal(out, cases[i].resolved);
    }
}

static void test_join_limit(void **state)
{
    (void)state;
    char out[PATH_MAX];
    char dir[PATH_MAX] = "";
    memset(dir, 'd', PATH_MAX - 3);
    assert_true(file_join(out, dir, "a"));
    assert_int_equal(strlen(out), PATH_MAX - 1);
    assert_false(file_join(out, dir, "ab"));
    assert_int_equal(errno, ENAMETOOLONG);
    assert_string_equal(out, "");
}

static void test_directory(void **state)
{
    (void)state;
    static const char *const cases[][2] = {{"a", ""}, {"/a", "/"}, {"a/b/c", "a/b"}, {"", ""}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char *dir = file_directory(cases[i][0]);
        assert_string_equal(dir, cases[i][1]);
        free(dir);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_read),
        cmocka_unit_test(test_join),
        cmocka_unit_test(test_join_limit),
        cmocka_unit_test(test_directory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
