#include <dirent.h>
#include <fcntl.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "state/store/store.h"
#include "state/store/store_check.h"
#include "state/store/store_lock.h"
#include "state/store/store_temp.h"
#include "state/store/store_view.h"
#include "testing.h"

enum { MAP = 32 * 1024 * 1024 };

static const char *const ROOTS[] = {"/nonexistent", "/proc", "/dev/shm", NULL};

struct fixture {
    char dir[STORE_TEMP_SIZE];
    int lock;
    char *view;
    struct store *store; /* opened through the view */
};

static int setup(void **state)
{
    struct fixture *f = mem_alloc(sizeof(*f));
    store_temp_create(f->dir);
    if (store_lock(f->dir, &f->lock, NULL) != ERR_OK)
        return -1;
    f->view = store_view_create(f->dir, f->lock, ROOTS);
    if (f->view == NULL || store_open(f->view, STORE_READ_WRITE, MAP, &f->store, NULL) != ERR_OK)
        return -1;
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    store_close(f->store);
    store_view_remove(f->view);
    (void)close(f->lock);
    store_temp_remove(f->dir);
    free(f->view);
    free(f);
    return 0;
}

static void put(struct store *s, struct str key, struct str value)
{
    struct store_write *w = NULL;
    assert_int_equal(store_write_begin(s, &w, NULL), ERR_OK);
    assert_int_equal(store_put(w, STORE_META, key, value, NULL), ERR_OK);
    assert_int_equal(store_write_commit(w, NULL), ERR_OK);
}

static void test_data_stays_in_storage_directory(void **state)
{
    struct fixture *f = *state;
    struct store *s = NULL;
    struct store_read *r = NULL;
    struct str value = {0};
    char path[STORE_TEMP_SIZE + 16];
    char *target = store_view_target(f->view);
    assert_string_equal(target, f->dir);
    free(target);
    assert_null(store_view_target(f->dir));
    put(f->store, STR("k"), STR("v"));
    store_close(f->store);
    f->store = NULL;
    (void)snprintf(path, sizeof(path), "%s/data.mdb", f->dir);
    assert_int_equal(access(path, F_OK), 0);
    /* Open it directly, as any version does. */
    assert_int_equal(store_open(f->dir, STORE_READ_WRITE, MAP, &s, NULL), ERR_OK);
    assert_int_equal(store_read_begin(s, &r, NULL), ERR_OK);
    assert_true(store_get(r, STORE_META, STR("k"), &value));
    assert_str(value, "v");
    store_read_close(r);
    store_close(s);
}

/* Writes to a mapped file block while its disk is frozen. */
static void test_no_file_of_the_disk_is_mapped_for_writing(void **state)
{
    struct fixture *f = *state;
    char line[1024];
    size_t maps = 0;
    put(f->store, STR("k"), STR("v"));
    FILE *in = fopen("/proc/self/maps", "re");
    assert_non_null(in);
    while (fgets(line, sizeof(line), in) != NULL) {
        if (strstr(line, f->dir) == NULL)
            continue;
        maps++;
        assert_null(strstr(line, " rw"));
    }
    (void)fclose(in);
    assert_in_range(maps, 1, 9);
}

static void test_find_view(void **state)
{
    struct fixture *f = *state;
    int lock = -1;
    struct err e = {0};
    char owner[64];
    put(f->store, STR("k"), STR("v"));
    char *found = store_view_find(f->dir);
    assert_string_equal(found, f->view);
    free(found);
    /* The lock still names its holder. */
    assert_int_equal(store_lock(f->dir, &lock, &e), ERR_CONFLICT);
    (void)snprintf(owner, sizeof(owner), "by process %d ", (int)getpid());
    assert_non_null(strstr(e.msg, owner));
    /* A recorded path that belongs to another store is ignored. */
    char other[STORE_TEMP_SIZE];
    store_temp_create(other);
    assert_true(store_lock_write_view_path(f->lock, other));
    found = store_view_find(f->dir);
    assert_string_equal(found, f->dir);
    free(found);
    store_temp_remove(other);
}

/* The view of a killed server is removed by the next server on that store, or by any server if the
 * store is gone. */
static void test_stale_views_are_removed(void **state)
{
    struct fixture *f = *state;
    char gone[STORE_TEMP_SIZE];
    int lock = -1;
    char *next = store_view_create(f->dir, f->lock, ROOTS);
    assert_non_null(next);
    assert_int_equal(access(f->view, F_OK), -1);
    store_temp_create(gone);
    assert_int_equal(store_lock(gone, &lock, NULL), ERR_OK);
    char *left = store_view_create(gone, lock, ROOTS);
    assert_non_null(left);
    (void)close(lock);
    store_temp_remove(gone);
    free(f->view);
    f->view = store_view_create(f->dir, f->lock, ROOTS);
    assert_non_null(f->view);
    assert_int_equal(access(left, F_OK), -1);
    free(left);
    free(next);
}

static void test_no_view_without_tmpfs(void **state)
{
    struct fixture *f = *state;
    static const char *const none[] = {"/nonexistent", "/proc", NULL};
    assert_null(store_view_create(f->dir, f->lock, none));
    char *found = store_view_find(f->dir);
    assert_string_equal(found, f->dir);
    free(found);
}

/* mdb_copy or an older version reads the directory directly. LMDB's writer cannot see that reader,
 * but must not reuse its pages. */
static void test_external_reader_keeps_snapshot(void **state)
{
    struct fixture *f = *state;
    static char value[3000];
    int request[2];
    int response[2];
    char byte = 0;
    assert_true(pipe2(request, O_CLOEXEC) == 0 && pipe2(response, O_CLOEXEC) == 0);
    for (int i = 0; i < 50; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "k%02d", i);
        memset(value, 'a', sizeof(value));
        put(f->store, str_of(key), (struct str){value, sizeof(value)});
    }
    const pid_t child = fork();
    if (child == 0) {
        struct store *s = NULL;
        struct store_read *r = NULL;
        if (store_open(f->dir, STORE_READ_ONLY, MAP, &s, NULL) != ERR_OK ||
            store_read_begin(s, &r, NULL) != ERR_OK || write(response[1], "r", 1) != 1 ||
            read(request[0], &byte, 1) != 1)
            _exit(1);
        for (int i = 0; i < 50; i++) {
            char key[16];
            struct str found = {0};
            (void)snprintf(key, sizeof(key), "k%02d", i);
            memset(value, 'a', sizeof(value));
            if (!store_get(r, STORE_META, str_of(key), &found) ||
                !str_eq(found, (struct str){value, sizeof(value)}))
                _exit(2);
        }
        _exit(0);
    }
    assert_int_equal(read(response[0], &byte, 1), 1);
    for (int i = 0; i < 200; i++) {
        char key[16];
        (void)snprintf(key, sizeof(key), "k%02d", i % 50);
        memset(value, 'b', sizeof(value));
        put(f->store, str_of(key), (struct str){value, sizeof(value)});
    }
    assert_int_equal(write(request[1], "g", 1), 1);
    int end = 0;
    assert_int_equal(waitpid(child, &end, 0), child);
    assert_int_equal(end, 0);
    /* Without external readers, pages are reused. */
    char path[STORE_TEMP_SIZE + 16];
    struct stat before;
    struct stat after;
    (void)snprintf(path, sizeof(path), "%s/data.mdb", f->dir);
    assert_int_equal(stat(path, &before), 0);
    for (int i = 0; i < 300; i++)
        put(f->store, STR("k00"), (struct str){value, sizeof(value)});
    assert_int_equal(stat(path, &after), 0);
    assert_true(after.st_size <= before.st_size + 10 * 4096);
    assert_int_equal(store_check(f->dir, NULL), ERR_OK);
    (void)close(request[0]);
    (void)close(request[1]);
    (void)close(response[0]);
    (void)close(response[1]);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        T(test_data_stays_in_storage_directory),
        T(test_no_file_of_the_disk_is_mapped_for_writing),
        T(test_find_view),
        T(test_stale_views_are_removed),
        T(test_no_view_without_tmpfs),
        T(test_external_reader_keeps_snapshot),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
