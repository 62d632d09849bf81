#include <fcntl.h>
#include <limits.h>
#include <linux/close_range.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "core/io/peer.h"
#include "process/launch.h"
#include "programs/server/supervisor/upgrade_check.h"
#include "state/store/store.h"
#include "state/store/store_temp.h"

struct outcome {
    int calls;
    struct err e;
    char version[UPGRADE_CHECK_VERSION_MAX];
};

static void on_done(void *user, const char *version, const struct err *e)
{
    struct outcome *o = user;
    o->calls++;
    if (e != NULL)
        o->e = *e;
    (void)snprintf(o->version, sizeof(o->version), "%s", version);
}

static char dir[STORE_TEMP_SIZE];
static char program[STORE_TEMP_SIZE + 16];

static void write_script(const char *text)
{
    FILE *f = fopen(program, "we");
    assert_non_null(f);
    assert_true(fputs(text, f) >= 0);
    assert_int_equal(fclose(f), 0);
    assert_int_equal(chmod(program, 0700), 0);
}

static void test_scripts(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        const char *why; /* NULL: the check passes */
    } cases[] = {
        {"#!/bin/sh\n[ $1 = --check ] && [ \"$2 $3\" = '-c a file' ] || echo dgate-upgrade 1 3 "
         "9.9\n",
         NULL},
        {"#!/bin/sh\necho dgate-upgrade 3 4 9.9\n", "(9.9) cannot take over"},
        {"#!/bin/sh\necho dgate-upgrade 1 1 0.3.0\n", "(0.3.0) cannot take over"},
        {"#!/bin/sh\necho dgate-upgrade 0 0 9.9\n", "does not report"},
        {"#!/bin/sh\necho dgate-upgrade 1 1\n", "does not report"},
        {"#!/bin/sh\necho something else\n", "does not report"},
        {"#!/bin/sh\nexit 0\n", "does not report"},
        {"#!/bin/sh\nexit 3\n", "--upgrade-version ended with exit status 3"},
        {"#!/bin/sh\nkill -15 $$\n", "--upgrade-version ended with signal 15"},
        {"#!/bin/sh\n[ $1 = --check ] && exit 4\necho dgate-upgrade 1 2 9.9\n",
         "--check ended with exit status 4"},
        /* Excess output is truncated, and the check fails. */
        {"#!/bin/sh\nhead -c 1000000 /dev/zero\nexit 5\n", "exit status 5"},
        {"#!/nonexistent/interpreter\n", "cannot"},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct outcome o = {0};
        write_script(cases[i].text);
        (void)upgrade_check_start(loop, program, "a file", on_done, &o);
        until(o.calls == 1);
        if (cases[i].why == NULL) {
            assert_int_equal(o.e.code, ERR_OK);
            assert_string_equal(o.version, "9.9");
        } else if (strstr(o.e.msg, cases[i].why) == NULL) {
            fail_msg("%s: %s", cases[i].text, o.e.msg);
        }
    }
}

/* The new binary must support the store's format. */
static void test_store_format(void **state)
{
    (void)state;
    static const struct {
        const char *text;
        uint64_t format; /* of the store */
        const char *why;
    } cases[] = {
        {"#!/bin/sh\necho dgate-upgrade 1 2 9.9\n", 1, NULL},
        {"#!/bin/sh\necho dgate-upgrade 1 2 9.9\n", 2,
         "(9.9): this version cannot read store format 2: see service default/new"},
        {"#!/bin/sh\necho dgate-upgrade 1 2 9.9\necho store-format 1\n", 2, "service default/new"},
        {"#!/bin/sh\necho dgate-upgrade 1 2 9.9\necho store-format 2\n", 2, NULL},
        {"#!/bin/sh\necho dgate-upgrade 1 2 9.9\necho store-format 12\n", 2, NULL},
    };
    enum { MAP = 1024 * 1024 };
    char stored[STORE_TEMP_SIZE];
    store_temp_create(stored);
    struct config config = {.limits.store_map_mb = 1};
    const struct launch launch = {.config = &config, .store_dir = stored};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        struct outcome o = {0};
        struct store *s = NULL;
        struct store_write *w = NULL;
        char number[STORE_U64_SIZE];
        store_u64_key(cases[i].format, number);
        assert_int_equal(store_open(stored, STORE_READ_WRITE, MAP, &s, NULL), ERR_OK);
        assert_int_equal(store_write_begin(s, &w, NULL), ERR_OK);
        const struct str value = {number, sizeof(number)};
        assert_int_equal(store_put(w, STORE_META, STR("format"), value, NULL), ERR_OK);
        assert_int_equal(store_put(w, STORE_META, STR("needs\0service\0default\0new"), value, NULL),
                         ERR_OK);
        assert_int_equal(store_write_commit(w, NULL), ERR_OK);
        store_close(s);
        write_script(cases[i].text);
        upgrade_check_store(upgrade_check_start(loop, program, NULL, on_done, &o), &launch);
        until(o.calls == 1);
        if (cases[i].why == NULL)
            assert_int_equal(o.e.code, ERR_OK);
        else if (strstr(o.e.msg, cases[i].why) == NULL)
            fail_msg("%zu: %s", i, o.e.msg);
    }
    store_temp_remove(stored);
}

/* UNTIL 0.4: only 0.3.0 is offered handover format 1. Each release passes a sealed memfd. */
static void test_recognizes_the_last_release(void **state)
{
    (void)state;
    static const struct {
        off_t size;
        int seals;
        const char *start;
    } cases[] = {
        {(off_t)1024 * 1024, F_SEAL_GROW, "dgate-upgrade 1 2 "}, /* 0.3.0 */
        {(off_t)16 * 1024, F_SEAL_GROW, "dgate-upgrade 2 2 "},   /* all earlier releases */
        {(off_t)1024 * 1024, 0, "dgate-upgrade 2 2 "},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char text[512] = "";
        const int output = memfd_create("output", MFD_CLOEXEC | MFD_ALLOW_SEALING);
        const int saved = fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0);
        assert_int_equal(ftruncate(output, cases[i].size), 0);
        assert_int_equal(fcntl(output, F_ADD_SEALS, cases[i].seals), 0);
        (void)fflush(stdout);
        (void)dup2(output, STDOUT_FILENO);
        upgrade_check_print_version();
        (void)fflush(stdout);
        (void)dup2(saved, STDOUT_FILENO);
        assert_true(pread(output, text, sizeof(text) - 1, 0) > 0);
        assert_true(str_starts(str_of(text), str_of(cases[i].start)));
        (void)close(output);
        (void)close(saved);
    }
}

static void test_cancel(void **state)
{
    (void)state;
    struct outcome o = {0};
    write_script("#!/bin/sh\nsleep 60\n");
    struct upgrade_check *c = upgrade_check_start(loop, program, NULL, on_done, &o);
    peer_turns(2);
    upgrade_check_cancel(c);
    upgrade_check_cancel(NULL);
    peer_turns(2);
    assert_int_equal(o.calls, 0);
}

static void assert_program(const char *argv0, const char *expected)
{
    char *found = upgrade_check_find_program(argv0);
    assert_non_null(found);
    assert_string_equal(found, expected);
    free(found);
}

static void test_finds_the_binary(void **state)
{
    (void)state;
    char self[PATH_MAX] = {0};
    char link[STORE_TEMP_SIZE + 16];
    assert_true(readlink("/proc/self/exe", self, sizeof(self) - 1) > 0);
    assert_program(self, self);
    assert_program(NULL, self);
    assert_program("/bin/sh", self); /* a different binary */
    assert_program("no-such-program", self);
    /* A symlink is not resolved, so that it can be repointed. */
    (void)snprintf(link, sizeof(link), "%s/linked", dir);
    assert_int_equal(symlink(self, link), 0);
    assert_program(link, link);
    assert_int_equal(setenv("PATH", "/nonexistent:relative:", 1), 0);
    assert_program("linked", self);
    assert_int_equal(setenv("PATH", dir, 1), 0);
    assert_program("linked", link);
    assert_int_equal(setenv("PATH", "/usr/bin:/bin", 1), 0);
    assert_int_equal(chdir(dir), 0);
    char expected[STORE_TEMP_SIZE + 16];
    (void)snprintf(expected, sizeof(expected), "%s/./linked", dir);
    assert_program("./linked", expected);
    assert_int_equal(chdir("/"), 0);
    assert_int_equal(unlink(link), 0);
}

static int make_dir(void **state)
{
    (void)state;
    store_temp_create(dir);
    (void)snprintf(program, sizeof(program), "%s/program", dir);
    return 0;
}

static int remove_dir(void **state)
{
    (void)state;
    (void)unlink(program);
    store_temp_remove(dir);
    return 0;
}

int main(void)
{
    /* The test runner may leak descriptors into this process. */
    (void)close_range(STDERR_FILENO + 1, UINT_MAX, CLOSE_RANGE_CLOEXEC);
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, peer_loop_setup, peer_loop_teardown)
        T(test_scripts), T(test_store_format),     T(test_recognizes_the_last_release),
        T(test_cancel),  T(test_finds_the_binary),
#undef T
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
