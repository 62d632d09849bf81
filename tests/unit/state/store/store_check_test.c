/* The check never rejects an intact file. A damaged file is either rejected or still fully
 * usable. */
#include <fcntl.h>
#include <sys/wait.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "state/store/store.h"
#include "state/store/store_check.h"
#include "state/store/store_temp.h"
#include "testing.h"

enum { MAP = 64 * 1024 * 1024, KEYS = 300, VALUE_MAX = 20000, PAGE = 4096 };

struct fixture {
    char dir[STORE_TEMP_SIZE];
    char copy[STORE_TEMP_SIZE];
    struct store *store;
    uint64_t revision;
};

static uint32_t seed = 1;

static uint32_t pick(uint32_t below)
{
    seed = seed * 1664525 + 1013904223;
    return (seed >> 8) % below;
}

static int setup(void **state)
{
    struct fixture *f = mem_alloc(sizeof(*f));
    store_temp_create(f->dir);
    store_temp_create(f->copy);
    if (store_open(f->dir, STORE_READ_WRITE, MAP, &f->store, NULL) != ERR_OK)
        return -1;
    *state = f;
    return 0;
}

static int teardown(void **state)
{
    struct fixture *f = *state;
    store_close(f->store);
    store_temp_remove(f->dir);
    store_temp_remove(f->copy);
    free(f);
    return 0;
}

static void put(struct store_write *w, enum store_table t, struct str key, struct str value)
{
    assert_int_equal(store_put(w, t, key, value, NULL), ERR_OK);
}

static void remove_key(struct store_write *w, struct str key)
{
    struct str value = {0};
    if (store_write_get(w, STORE_DOCUMENTS, key, &value))
        assert_int_equal(store_delete(w, STORE_DOCUMENTS, key, NULL), ERR_OK);
}

/* Commits one change like the commit engine: some documents, a log entry and the revision. */
static void change(struct fixture *f)
{
    static char value[VALUE_MAX];
    char number[STORE_U64_SIZE];
    struct store_write *w = NULL;
    assert_int_equal(store_write_begin(f->store, &w, NULL), ERR_OK);
    store_u64_key(++f->revision, number);
    memset(value, '{', sizeof(value));
    memcpy(value, number, sizeof(number));
    for (uint32_t i = pick(4) + 1; i > 0; i--) {
        char key[64];
        (void)snprintf(key, sizeof(key), "document/%04u", (unsigned)pick(KEYS));
        const struct str content = {value, 8 + pick(pick(3) == 0 ? VALUE_MAX - 8 : 500)};
        if (pick(5) > 0)
            put(w, STORE_DOCUMENTS, str_of(key), content);
        else
            remove_key(w, str_of(key));
    }
    put(w, STORE_LOG, (struct str){number, sizeof(number)}, STR("{}"));
    put(w, STORE_META, STR("revision"), (struct str){number, sizeof(number)});
    assert_int_equal(store_write_commit(w, NULL), ERR_OK);
}

static void assert_intact(const char *dir)
{
    struct err e = {0};
    if (store_check(dir, &e) != ERR_OK)
        fail_msg("%s", e.msg);
}

static void test_accepts_intact_store(void **state)
{
    struct fixture *f = *state;
    size_t removed = 0;
    assert_intact(f->copy); /* no data file */
    assert_intact(f->dir);
    for (int i = 0; i < 150; i++) {
        change(f);
        assert_intact(f->dir);
    }
    struct store_write *w = NULL;
    assert_int_equal(store_write_begin(f->store, &w, NULL), ERR_OK);
    assert_int_equal(
        store_delete_range(w, STORE_DOCUMENTS, STR("document/"), STR(""), &removed, NULL), ERR_OK);
    assert_int_equal(store_write_commit(w, NULL), ERR_OK);
    assert_intact(f->dir);
    change(f);
    assert_intact(f->dir);
    assert_int_equal(store_copy(f->store, f->copy, NULL), ERR_OK);
    assert_intact(f->copy);
    assert_int_equal(store_copy(f->store, f->copy, NULL), ERR_CONFLICT);
}

static void copy_pages(const struct fixture *f, uint64_t from, uint64_t until)
{
    char path[STORE_TEMP_SIZE + 16];
    char page[PAGE];
    (void)snprintf(path, sizeof(path), "%s/data.mdb", f->dir);
    const int in = open(path, O_RDONLY | O_CLOEXEC);
    (void)snprintf(path, sizeof(path), "%s/data.mdb", f->copy);
    const int out = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    assert_true(in >= 0 && out >= 0);
    for (uint64_t i = from; i < until && pread(in, page, PAGE, (off_t)(i * PAGE)) == PAGE; i++)
        assert_int_equal(pwrite(out, page, PAGE, (off_t)(i * PAGE)), PAGE);
    (void)close(in);
    (void)close(out);
}

static bool count_entry(void *user, struct str key, struct str value)
{
    size_t *n = user;
    (*n)++;
    return key.len > 0 && value.len >= STORE_U64_SIZE;
}

/* Reads everything and writes every key, in a child process. */
static void use_copy(const struct fixture *f)
{
    const pid_t child = fork();
    if (child == 0) {
        struct store *s = NULL;
        struct store_read *r = NULL;
        struct store_write *w = NULL;
        size_t n = 0;
        bool ok = store_open(f->copy, STORE_READ_WRITE, MAP, &s, NULL) == ERR_OK &&
                  store_read_begin(s, &r, NULL) == ERR_OK;
        if (!ok)
            _exit(1);
        store_each(r, STORE_DOCUMENTS, STR(""), STR(""), count_entry, &n);
        ok = n == store_count(r, STORE_DOCUMENTS, STR(""));
        store_read_close(r);
        ok = ok && store_write_begin(s, &w, NULL) == ERR_OK;
        for (unsigned i = 0; i < KEYS && ok; i++) {
            char key[64];
            (void)snprintf(key, sizeof(key), "document/%04u", i);
            ok = store_put(w, STORE_DOCUMENTS, str_of(key), STR("12345678{}"), NULL) == ERR_OK;
        }
        ok = ok && store_write_commit(w, NULL) == ERR_OK;
        _exit(ok ? 0 : 1);
    }
    int end = 0;
    assert_int_equal(waitpid(child, &end, 0), child);
    assert_int_equal(end, 0);
}

/* Simulates cp, which reads pages sequentially while commits continue. */
static void test_copies_of_a_file_in_use(void **state)
{
    struct fixture *f = *state;
    size_t rejected = 0;
    char path[STORE_TEMP_SIZE + 16];
    (void)snprintf(path, sizeof(path), "%s/data.mdb", f->copy);
    for (int i = 0; i < 100; i++)
        change(f);
    for (int i = 0; i < 30; i++) {
        struct err e = {0};
        uint64_t at = 0;
        for (uint32_t parts = pick(6) + 1; parts > 0; parts--) {
            const uint64_t until = parts == 1 ? UINT32_MAX : at + 2 + pick(200);
            copy_pages(f, at, until);
            at = until;
            for (uint32_t changes = pick(8); changes > 0; changes--)
                change(f);
        }
        if (store_check(f->copy, &e) == ERR_OK) {
            use_copy(f);
        } else {
            assert_int_equal(e.code, ERR_INVALID);
            assert_non_null(strstr(e.msg, "--backup"));
            rejected++;
        }
        assert_int_equal(unlink(path), 0);
    }
    assert_in_range(rejected, 5, 29);
}

static void test_rejects_truncated_or_foreign_file(void **state)
{
    struct fixture *f = *state;
    struct err e = {0};
    char path[STORE_TEMP_SIZE + 16];
    (void)snprintf(path, sizeof(path), "%s/data.mdb", f->copy);
    for (int i = 0; i < 100; i++)
        change(f);
    copy_pages(f, 0, UINT32_MAX);
    assert_intact(f->copy);
    static const off_t sizes[] = {20 * PAGE, 3 * PAGE + 17, PAGE, 100, 1};
    for (size_t i = 0; i < ARRAY_LEN(sizes); i++) {
        assert_int_equal(truncate(path, sizes[i]), 0);
        assert_int_equal(store_check(f->copy, &e), ERR_INVALID);
        assert_non_null(strstr(e.msg, "truncated"));
    }
    assert_int_equal(truncate(path, 0), 0); /* LMDB initializes an empty file */
    assert_intact(f->copy);
    assert_int_equal(truncate(path, 10 * PAGE), 0);
    assert_int_equal(store_check(f->copy, &e), ERR_INVALID);
    assert_non_null(strstr(e.msg, "not an LMDB file"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
        T(test_accepts_intact_store),
        T(test_copies_of_a_file_in_use),
        T(test_rejects_truncated_or_foreign_file),
#undef T
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
