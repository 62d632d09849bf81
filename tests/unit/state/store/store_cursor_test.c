/* With any one page damaged, each read of an open store is right or fails. */
#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

#include "core/base/crash.h"
#include "state/store/store.h"
#include "state/store/store_page.h"
#include "state/store/store_temp.h"
#include "testing.h"

enum {
    MAP = 16 * 1024 * 1024,
    ROUNDS = 2000,
    KEYS = 120,
    SMALL = 200,
    LARGE = 9000,
    SECTOR = 512,
    PAGE_MAX = 65536
};

static struct str key_of(unsigned i, char out[STORE_U64_SIZE])
{
    store_u64_key(i, out);
    return (struct str){out, STORE_U64_SIZE};
}

static struct str value_of(unsigned i)
{
    static char bytes[LARGE];
    memset(bytes, 'a' + (int)(i % 26), sizeof(bytes));
    return (struct str){bytes, i % 40 == 0 ? LARGE : SMALL};
}

/* Stores the even keys. */
static void fill(struct store *s)
{
    char key[STORE_U64_SIZE];
    struct store_write *w = NULL;
    assert_int_equal(store_write_begin(s, &w, NULL), ERR_OK);
    for (unsigned i = 0; i < KEYS; i += 2)
        assert_int_equal(store_put(w, STORE_LOG, key_of(i, key), value_of(i), NULL), ERR_OK);
    assert_int_equal(store_put_number(w, STR("revision"), KEYS, NULL), ERR_OK);
    assert_int_equal(store_write_commit(w, NULL), ERR_OK);
}

static bool count_right(void *user, struct str key, struct str value)
{
    unsigned *n = user;
    assert_int_equal(store_u64_of(key), 2 * *n);
    assert_true(str_eq(value, value_of(2 * (*n)++)));
    return true;
}

/* Returns false if the read fails. KEYS stands for all keys. */
static bool read_key(struct store *s, unsigned i)
{
    char key[STORE_U64_SIZE];
    struct store_read *r = NULL;
    struct str value = {0};
    struct err e = {0};
    unsigned n = 0;
    bool is_right = false;
    if (store_read_begin(s, &r, &e) == ERR_OK && i == KEYS) {
        store_each(r, STORE_LOG, STR(""), STR(""), count_right, &n);
        is_right = n == KEYS / 2;
    } else if (r != NULL) {
        const bool found = store_get(r, STORE_LOG, key_of(i, key), &value);
        is_right = i % 2 == 0 ? found && str_eq(value, value_of(i)) : !found;
    }
    if (r != NULL && store_read_end(r, &e) == ERR_OK) {
        assert_true(is_right);
        return true;
    }
    assert_non_null(strstr(e.msg, "is damaged"));
    assert_true(store_is_damaged(s, NULL));
    return false;
}

static unsigned count_failures(struct store *s)
{
    unsigned failures = 0;
    for (unsigned i = 0; i <= KEYS; i++)
        failures += !read_key(s, i);
    return failures;
}

static void ignore_report(struct str message, const struct log_field *fields, size_t count)
{
    (void)message;
    (void)fields;
    (void)count;
}

/* LMDB takes it for a leaf. */
static const char *random_page(size_t size)
{
    static char bytes[PAGE_MAX];
    static uint32_t seed = 1;
    const uint16_t flags = PAGE_LEAF;
    for (size_t i = 0; i < size; i++) {
        seed = seed * 1664525 + 1013904223;
        bytes[i] = (char)(seed >> 24);
    }
    memcpy(bytes + offsetof(struct page_header, flags), &flags, sizeof(flags));
    return bytes;
}

static void test_damaged_pages_and_sectors(void **state)
{
    static const char zeros[PAGE_MAX];
    static char saved[PAGE_MAX];
    const size_t page = (size_t)sysconf(_SC_PAGESIZE);
    char dir[STORE_TEMP_SIZE];
    char path[STORE_TEMP_SIZE + sizeof("/data.mdb")];
    struct store *s = NULL;
    unsigned failures = 0;
    (void)state;
    store_temp_create(dir);
    assert_int_equal(store_open(dir, STORE_READ_WRITE, MAP, &s, NULL), ERR_OK);
    fill(s);
    (void)signal(SIGBUS, SIG_DFL); /* instead of the handlers of cmocka and the sanitizer */
    (void)signal(SIGSEGV, SIG_DFL);
    crash_install(ignore_report);
    (void)snprintf(path, sizeof(path), "%s/data.mdb", dir);
    const int fd = open(path, O_RDWR | O_CLOEXEC);
    const off_t size = lseek(fd, 0, SEEK_END);
    for (off_t at = 0; at < size; at += SECTOR) {
        const size_t len = (size_t)at % page == 0 ? page : SECTOR;
        assert_int_equal(pread(fd, saved, len, at), len);
        assert_int_equal(pwrite(fd, zeros, len, at), len);
        failures += count_failures(s);
        assert_int_equal(pwrite(fd, saved, len, at), len);
    }
    for (unsigned round = 0; round < ROUNDS; round++) {
        const off_t at = (off_t)(round * page) % size;
        assert_int_equal(pread(fd, saved, page, at), page);
        assert_int_equal(pwrite(fd, random_page(page), page, at), page);
        failures += count_failures(s);
        assert_int_equal(pwrite(fd, saved, page, at), page);
    }
    assert_true(failures > 0);
    assert_int_equal(store_verify(s, NULL), ERR_OK);
    store_clear_damage(s);
    assert_int_equal(count_failures(s), 0);
    assert_false(store_is_damaged(s, NULL));
    (void)close(fd);
    store_close(s);
    store_temp_remove(dir);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_damaged_pages_and_sectors)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
