/* Write and sync failures: a failed commit must be invisible to this process, to a reader process,
 * to the next commit, and after a restart. The shim is linked into this program, so its symbols
 * override those that LMDB would take from libc. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <sys/wait.h>

#include <cmocka.h>

#include "../../../e2e/shim/fail_sync.c"
#include "core/base/container.h"
#include "state/store/store.h"
#include "state/store/store_temp.h"

enum { MAP = 16 * 1024 * 1024 };

struct fixture {
    char dir[STORE_TEMP_SIZE];
    struct store *store;
    pid_t reader; /* a process that has the store open throughout, or 0 */
    int request[2];
    int response[2];
};

/* Sets the shim's rules, or removes them for NULL. */
static void set_rules(const struct fixture *f, const char *rules)
{
    char path[STORE_TEMP_SIZE + 32];
    char temp[STORE_TEMP_SIZE + 32];
    (void)snprintf(path, sizeof(path), "%s/fail", f->dir);
    (void)snprintf(temp, sizeof(temp), "%s/fail.new", f->dir);
    if (rules == NULL) {
        (void)unlink(path);
        return;
    }
    int fd = open(temp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    assert_int_equal(shim_raw_write(fd, rules, strlen(rules)), strlen(rules));
    (void)close(fd);
    assert_int_equal(rename(temp, path), 0);
}

/* Returns the one-character value of "k", '-' if it is absent, or '!' if the store is
 * unreadable. */
static char value_of_k(struct store *s)
{
    struct store_read *r = NULL;
    struct str value = {0};
    if (store_read_begin(s, &r, NULL) != ERR_OK)
        return '!';
    char found = store_get(r, STORE_META, STR("k"), &value) ? value.p[0] : '-';
    store_read_close(r);
    return found;
}

static void serve_reader(const struct fixture *f)
{
    struct store *s = NULL;
    char byte = 0;
    (void)close(f->request[1]); /* so that the pipe reaches EOF when the test ends */
    if (store_open(f->dir, STORE_READ_ONLY, MAP, &s, NULL) != ERR_OK)
        _exit(1);
    byte = 'r';
    while (write(f->response[1], &byte, 1) == 1 && read(f->request[0], &byte, 1) == 1)
        byte = value_of_k(s);
    _exit(0);
}

static void start_reader(struct fixture *f)
{
    char byte = 0;
    assert_int_equal(pipe2(f->request, O_CLOEXEC), 0);
    assert_int_equal(pipe2(f->response, O_CLOEXEC), 0);
    f->reader = fork();
    if (f->reader == 0)
        serve_reader(f);
    assert_int_equal(read(f->response[0], &byte, 1), 1);
}

/* Returns the value that the reader process sees. */
static char reader_sees(const struct fixture *f)
{
    char byte = 'k';
    assert_int_equal(write(f->request[1], &byte, 1), 1);
    assert_int_equal(read(f->response[0], &byte, 1), 1);
    return byte;
}

static void open_store(struct fixture *f)
{
    struct err e = {0};
    if (store_open(f->dir, STORE_READ_WRITE, MAP, &f->store, &e) != ERR_OK)
        fail_msg("%s", e.msg);
}

static enum err_code put_k(struct store *s, const char *value, struct err *e)
{
    struct store_write *w = NULL;
    enum err_code code = store_write_begin(s, &w, e);
    if (code != ERR_OK)
        return code;
    code = store_put(w, STORE_META, STR("k"), str_of(value), e);
    if (code == ERR_OK) /* more than one page */
        code = store_put(w, STORE_DOCUMENTS, str_of(value), STR("document"), e);
    if (code == ERR_OK)
        return store_write_commit(w, e);
    store_write_abort(w);
    return code;
}

static int setup(void **state)
{
    static struct fixture f;
    f = (struct fixture){.store = NULL};
    store_temp_create(f.dir);
    if (setenv("DGATE_SHIM_DIR", f.dir, 1) != 0)
        return -1;
    open_store(&f);
    if (put_k(f.store, "1", NULL) != ERR_OK)
        return -1;
    store_close(f.store); /* the reader must be forked with the store closed */
    start_reader(&f);
    open_store(&f);
    *state = &f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    (void)close(f->request[1]);
    (void)waitpid(f->reader, NULL, 0);
    (void)close(f->request[0]);
    (void)close(f->response[0]);
    (void)close(f->response[1]);
    store_close(f->store);
    store_temp_remove(f->dir);
    return 0;
}

static const struct {
    const char *rules;
    enum err_code code;
} FAULTS[] = {
    {"sync EIO", ERR_IO},        {"sync EIO late", ERR_IO},       {"sync ENOSPC", ERR_NO_SPACE},
    {"write EIO", ERR_IO},       {"write EIO late", ERR_IO},      {"write ENOSPC", ERR_NO_SPACE},
    {"write EIO short", ERR_IO},

    {"meta EIO", ERR_IO},        {"meta ENOSPC", ERR_NO_SPACE},   {"meta EIO late", ERR_IO},
    {"meta EIO short", ERR_IO},  {"meta EIO\nwrite EIO", ERR_IO},
};

static void test_a_failed_commit_is_never_seen(void **state)
{
    struct fixture *f = *state;
    for (size_t i = 0; i < ARRAY_LEN(FAULTS); i++) {
        struct err e = {0};
        assert_int_equal(put_k(f->store, "2", &e), ERR_OK);
        set_rules(f, FAULTS[i].rules);
        enum err_code code = put_k(f->store, "3", &e);
        if (code != FAULTS[i].code)
            fail_msg("%s: %d %s", FAULTS[i].rules, (int)code, e.msg);
        assert_non_null(strstr(e.msg, f->dir));
        assert_int_equal(value_of_k(f->store), '2');
        assert_int_equal(reader_sees(f), '2');
        assert_int_equal(put_k(f->store, "4", &e), FAULTS[i].code); /* keeps failing */
        assert_int_equal(value_of_k(f->store), '2');
        set_rules(f, NULL);
        assert_int_equal(value_of_k(f->store), '2');
        assert_int_equal(reader_sees(f), '2');
        assert_int_equal(put_k(f->store, "5", &e), ERR_OK);
        assert_int_equal(value_of_k(f->store), '5');
        assert_int_equal(reader_sees(f), '5');
    }
}

/* The same, but the store is closed after the failure, and the next open is the only one. */
static void test_the_next_start_is_clean(void **state)
{
    struct fixture *f = *state;
    (void)close(
        f->request[1]); /* stop the reader, so that no process keeps LMDB's lock file open */
    assert_int_equal(waitpid(f->reader, NULL, 0), f->reader);
    for (size_t i = 0; i < ARRAY_LEN(FAULTS); i++) {
        struct err e = {0};
        assert_int_equal(put_k(f->store, "2", &e), ERR_OK);
        set_rules(f, FAULTS[i].rules);
        assert_int_equal(put_k(f->store, "3", &e), FAULTS[i].code);
        set_rules(f, NULL);
        store_close(f->store);
        open_store(f);
        if (value_of_k(f->store) != '2')
            fail_msg("%s: %c after the restart", FAULTS[i].rules, value_of_k(f->store));
        assert_int_equal(put_k(f->store, "5", &e), ERR_OK);
        assert_int_equal(value_of_k(f->store), '5');
    }
    start_reader(f);
}

/* After MDB_PANIC, an open snapshot stays readable. Recovery happens once it is renewed or
 * closed. */
static void test_open_snapshots_survive_a_failure(void **state)
{
    struct fixture *f = *state;
    struct store_read *r = NULL;
    struct str value = {0};
    struct err e = {0};
    assert_int_equal(store_read_begin(f->store, &r, &e), ERR_OK);
    set_rules(f, "meta EIO late");
    assert_int_equal(put_k(f->store, "2", &e), ERR_IO);
    set_rules(f, NULL);
    assert_true(store_get(r, STORE_META, STR("k"), &value));
    assert_true(str_eq(value, STR("1")));
    assert_int_equal(put_k(f->store, "3", &e), ERR_UNAVAILABLE); /* r blocks recovery */
    assert_int_equal(store_read_renew(r, &e), ERR_OK);
    assert_true(store_get(r, STORE_META, STR("k"), &value));
    assert_true(str_eq(value, STR("1")));
    assert_int_equal(put_k(f->store, "3", &e), ERR_OK);
    assert_int_equal(store_read_renew(r, &e), ERR_OK);
    assert_true(store_get(r, STORE_META, STR("k"), &value));
    assert_true(str_eq(value, STR("3")));
    store_read_close(r);
}

/* Kills the writer at each system call of a commit. The next process sees the complete old state,
 * or the complete new one if the meta page was written. */
static void test_killed_at_any_call(void **state)
{
    struct fixture *f = *state;
    static const struct {
        const char *rules;
        char value;
    } KILLS[] = {
        {"write KILL", '2'},     {"write KILL late", '2'}, {"sync KILL", '2'},
        {"sync KILL late", '2'}, {"meta KILL", '2'},       {"meta KILL late", '3'},
    };
    for (size_t i = 0; i < ARRAY_LEN(KILLS); i++) {
        struct err e = {0};
        int status = 0;
        assert_int_equal(put_k(f->store, "2", &e), ERR_OK);
        store_close(f->store);
        f->store = NULL;
        set_rules(f, KILLS[i].rules);
        pid_t child = fork();
        if (child == 0) {
            struct store *s = NULL;
            if (store_open(f->dir, STORE_READ_WRITE, MAP, &s, NULL) == ERR_OK)
                (void)put_k(s, "3", NULL);
            _exit(0);
        }
        assert_int_equal(waitpid(child, &status, 0), child);
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
        assert_int_equal(reader_sees(f), '2'); /* not published */
        set_rules(f, NULL);
        open_store(f);
        if (value_of_k(f->store) != KILLS[i].value)
            fail_msg("%s: %c", KILLS[i].rules, value_of_k(f->store));
        assert_int_equal(reader_sees(f), KILLS[i].value);
    }
}

/* The shim records the commit order: pages, sync, meta page. */
static void test_the_order_of_a_commit(void **state)
{
    struct fixture *f = *state;
    char path[STORE_TEMP_SIZE + 32];
    char text[4096] = "";
    struct err e = {0};
    (void)snprintf(path, sizeof(path), "%s/log", f->dir);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_int_equal(put_k(f->store, "2", &e), ERR_OK);
    assert_true(read(fd, text, sizeof(text) - 1) > 0);
    (void)close(fd);
    assert_int_equal(unlink(path), 0);
    const char *write = strstr(text, " write 0 ");
    const char *sync = strstr(text, " sync 0 ");
    const char *meta = strstr(text, " meta 0 ");
    assert_non_null(write);
    assert_true(sync > write);
    assert_true(meta > sync);
    assert_null(strstr(sync, " write "));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_a_failed_commit_is_never_seen, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_next_start_is_clean, setup, teardown),
        cmocka_unit_test_setup_teardown(test_open_snapshots_survive_a_failure, setup, teardown),
        cmocka_unit_test_setup_teardown(test_killed_at_any_call, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_order_of_a_commit, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
