/* LMDB returns pointers into its mapping, so the page of a result is known. A key counts as present
 * if it is a node of an intact leaf. It counts as absent if the keys before and after it are. A
 * damaged branch page leads to no leaf, or to one whose keys are not those neighbors. */
#include "state/store/store_cursor.h"

#include <string.h>
#include <unistd.h>

#include "core/base/crash.h"
#include "state/store/store.h"
#include "state/store/store_page.h"

static void on_assertion(MDB_env *env, const char *message)
{
    (void)env;
    (void)message;
    crash_guard_escape();
}

int store_cursor_catch_assertions(MDB_env *env)
{
    return mdb_env_set_assert(env, on_assertion);
}

static int guard(crash_guard_fn fn, void *user)
{
    return crash_guard(fn, user, MDB_CORRUPTED);
}

static struct page_header header_at(const char *page)
{
    struct page_header head;
    memcpy(&head, page, sizeof(head));
    return head;
}

/* --- the mapping --- */

static bool is_meta(const char *page, uint64_t number)
{
    uint32_t magic = 0;
    memcpy(&magic, page + sizeof(struct page_header), sizeof(magic));
    return header_at(page).number == number && magic == META_MAGIC;
}

static int check_meta(void *user)
{
    const struct store_cursor_map *map = user;
    return is_meta(map->base, 0) && is_meta(map->base + map->page_size, 1) ? 0 : MDB_CORRUPTED;
}

int store_cursor_check_meta(const struct store_cursor_map *map)
{
    struct store_cursor_map copy = *map;
    return guard(check_meta, &copy);
}

struct locating {
    struct store_cursor_map map;
    MDB_txn *txn;
    MDB_cursor *cursor;
};

/* LMDB does not tell the address, but a leaf has its own number. The mapping is aligned only to the
 * system's pages, which may be smaller than the file's. */
static int locate(void *user)
{
    struct locating *l = user;
    const size_t size = l->map.page_size;
    const size_t system_size = (size_t)sysconf(_SC_PAGESIZE);
    const size_t step = size < system_size ? size : system_size;
    MDB_dbi tables = 0;
    MDB_val key = {0};
    int rc = mdb_dbi_open(l->txn, NULL, 0, &tables);
    if (rc == 0)
        rc = mdb_cursor_open(l->txn, tables, &l->cursor);
    if (rc == 0)
        rc = mdb_cursor_get(l->cursor, &key, NULL, MDB_FIRST);
    for (size_t back = (uintptr_t)key.mv_data % step; rc == 0 && back < size; back += step) {
        const char *page = (const char *)key.mv_data - back;
        const struct page_header head = header_at(page);
        if (head.number < l->map.bytes / size &&
            store_page_is(&head, head.number, PAGE_LEAF, size)) {
            l->map.base = page - head.number * size;
            return check_meta(&l->map);
        }
    }
    return rc == 0 || rc == MDB_NOTFOUND ? MDB_CORRUPTED : rc;
}

int store_cursor_find_map(MDB_env *env, struct store_cursor_map *ret)
{
    MDB_envinfo info = {0};
    MDB_stat stat = {0};
    (void)mdb_env_info(env, &info);
    (void)mdb_env_stat(env, &stat);
    struct locating l = {.map = {.bytes = info.me_mapsize, .page_size = stat.ms_psize}};
    int rc = mdb_txn_begin(env, NULL, MDB_RDONLY, &l.txn);
    if (rc != 0)
        return rc;
    rc = guard(locate, &l);
    mdb_cursor_close(l.cursor);
    mdb_txn_abort(l.txn);
    if (rc == 0)
        *ret = l.map;
    return rc;
}

/* --- one step --- */

/* The offset of p in the mapping; at least map->bytes if it is outside. */
static size_t offset_of(const struct store_cursor_map *map, const char *p)
{
    return (uintptr_t)p - (uintptr_t)map->base;
}

/* Returns true if a step to another page can end at the node that is listed at that offset. A
 * damaged page may point to any node nearby. */
static bool can_enter_at(const struct page_header *head, size_t at, MDB_cursor_op op)
{
    if (op == MDB_FIRST || op == MDB_NEXT)
        return at == sizeof(*head);
    return op == MDB_SET_RANGE || at + sizeof(uint16_t) == head->lower;
}

/* Checks all nodes, because a damaged sector also cuts off the key or the value before it. */
static bool has_node(const char *page, size_t size, size_t node, MDB_cursor_op op)
{
    const struct page_header head = header_at(page);
    bool is_listed = false;
    for (size_t at = sizeof(head); at < head.lower; at += sizeof(uint16_t)) {
        uint16_t listed = 0;
        struct node_header n;
        memcpy(&listed, page + at, sizeof(listed));
        if (listed < head.upper || listed + sizeof(n) > size)
            return false;
        memcpy(&n, page + listed, sizeof(n));
        if (n.key_len == 0 || n.key_len > STORE_KEY_MAX || n.flags > NODE_TABLE)
            return false;
        is_listed = is_listed || (listed == node && can_enter_at(&head, at, op));
    }
    return is_listed;
}

static bool is_on_intact_leaf(struct store_cursor *c, MDB_cursor_op op)
{
    const size_t size = c->map->page_size;
    const size_t offset = offset_of(c->map, c->key.p);
    struct node_header n;
    c->is_large = false;
    if (offset >= c->map->bytes) /* a page that this transaction has copied, after checking it */
        return c->is_write;
    const size_t at = offset & (size - 1);
    const char *page = c->key.p - at;
    const struct page_header head = header_at(page);
    if (at < head.upper + sizeof(n) ||
        (page != c->page && !(store_page_is(&head, offset / size, PAGE_LEAF, size) &&
                              has_node(page, size, at - sizeof(n), op))))
        return false;
    c->page = page;
    memcpy(&n, c->key.p - sizeof(n), sizeof(n));
    c->is_large = n.flags == NODE_OVERFLOW;
    return c->key.len > 0 && c->key.len <= STORE_KEY_MAX &&
           at + c->key.len + (c->is_large ? sizeof(uint64_t) : c->value.len) <= size;
}

struct step {
    struct store_cursor *cursor;
    MDB_cursor_op op;
    struct str key; /* for MDB_SET_RANGE */
};

static int take_step(void *user)
{
    const struct step *s = user;
    struct store_cursor *c = s->cursor;
    const struct str before = c->key;
    MDB_val k = store_cursor_val(s->key);
    MDB_val v = {0};
    const int rc = mdb_cursor_get(c->lmdb, &k, &v, s->op);
    if (rc != 0)
        return rc;
    c->key = (struct str){k.mv_data, k.mv_size};
    c->value = (struct str){v.mv_data, v.mv_size};
    if (!is_on_intact_leaf(c, s->op))
        return MDB_CORRUPTED;
    /* A write may have moved the previous key. */
    const bool is_misplaced = (s->op == MDB_SET_RANGE && str_cmp(c->key, s->key) < 0) ||
                              (s->op == MDB_NEXT && !c->is_write && str_cmp(c->key, before) <= 0) ||
                              (s->op == MDB_PREV && !c->is_write && str_cmp(c->key, before) >= 0);
    return is_misplaced ? MDB_CORRUPTED : 0;
}

static int step(struct store_cursor *c, MDB_cursor_op op, struct str key)
{
    return guard(take_step, &(struct step){c, op, key});
}

/* --- cursors --- */

struct opening {
    struct store_cursor *cursor;
    MDB_dbi dbi;
};

/* The first call makes LMDB look the table up. A fault there loses no allocation. */
static int open_lmdb(void *user)
{
    const struct opening *o = user;
    MDB_stat stat;
    const int rc = mdb_stat(o->cursor->txn, o->dbi, &stat);
    return rc != 0 ? rc : mdb_cursor_open(o->cursor->txn, o->dbi, &o->cursor->lmdb);
}

int store_cursor_open(struct store_cursor *c, MDB_dbi dbi, const char *table)
{
    c->table = table;
    return guard(open_lmdb, &(struct opening){c, dbi});
}

void store_cursor_close(struct store_cursor *c)
{
    mdb_cursor_close(c->lmdb);
    c->lmdb = NULL;
}

/* A table also looks empty if LMDB misses it in a damaged list of tables. */
static int confirm_empty(const struct store_cursor *of)
{
    struct store_cursor c = {.map = of->map, .txn = of->txn, .is_write = of->is_write};
    const struct str name = str_of(of->table);
    MDB_dbi tables = 0;
    MDB_stat stat = {0};
    int rc = mdb_dbi_open(c.txn, NULL, 0, &tables);
    if (rc == 0)
        rc = store_cursor_open(&c, tables, "");
    if (rc == 0)
        rc = step(&c, MDB_SET_RANGE, name);
    const bool is_listed = rc == 0 && str_eq(c.key, name);
    store_cursor_close(&c);
    return is_listed && mdb_stat(c.txn, mdb_cursor_dbi(of->lmdb), &stat) == 0 &&
                   stat.ms_entries == 0
               ? MDB_NOTFOUND
               : MDB_CORRUPTED;
}

int store_cursor_move(struct store_cursor *c, MDB_cursor_op op)
{
    const int rc = step(c, op, STR(""));
    return rc == MDB_NOTFOUND && (op == MDB_FIRST || op == MDB_LAST) ? confirm_empty(c) : rc;
}

/* Searches the current key from the root, since a damaged page may have pointed to it by chance.
 * Returns MDB_NOTFOUND if next follows it; NULL: nothing. */
static int confirm_neighbor(const struct store_cursor *of, const char *next)
{
    struct store_cursor c = {.map = of->map, .txn = of->txn};
    int rc = store_cursor_open(&c, mdb_cursor_dbi(of->lmdb), of->table);
    if (rc == 0)
        rc = step(&c, MDB_SET_RANGE, of->key);
    const bool is_reached = rc == 0 && c.key.p == of->key.p;
    if (is_reached)
        rc = step(&c, MDB_NEXT, STR(""));
    store_cursor_close(&c);
    return is_reached && (next != NULL ? rc == 0 && c.key.p == next : rc == MDB_NOTFOUND)
               ? MDB_NOTFOUND
               : MDB_CORRUPTED;
}

/* Moves to key, or else to the key before it. *has_next tells if a larger key exists. */
static int search(struct store_cursor *c, struct str key, bool *has_next)
{
    int rc = step(c, MDB_SET_RANGE, key);
    *has_next = rc == 0;
    const char *next = *has_next ? c->key.p : NULL;
    const char *next_page = *has_next ? c->page : NULL;
    if (rc == 0 ? str_eq(c->key, key) : rc != MDB_NOTFOUND)
        return rc;
    rc = store_cursor_move(c, *has_next ? MDB_PREV : MDB_LAST);
    if (rc != 0)
        return rc;
    if (str_cmp(c->key, key) >= 0)
        return MDB_CORRUPTED;
    return c->page == next_page || c->is_write ? MDB_NOTFOUND : confirm_neighbor(c, next);
}

int store_cursor_find(struct store_cursor *c, struct str key)
{
    bool has_next = false;
    return search(c, key, &has_next);
}

int store_cursor_seek(struct store_cursor *c, struct str key)
{
    bool has_next = false;
    if (key.len == 0)
        return store_cursor_move(c, MDB_FIRST);
    const int rc = search(c, key, &has_next);
    return rc == MDB_NOTFOUND && has_next ? step(c, MDB_SET_RANGE, key) : rc;
}

/* Touches each page, since one that the disk cannot deliver raises SIGBUS. */
static int check_overflow(void *user)
{
    const struct store_cursor *c = user;
    const size_t size = c->map->page_size;
    const size_t offset = offset_of(c->map, c->value.p);
    if (offset >= c->map->bytes)
        return c->is_write ? 0 : MDB_CORRUPTED;
    const char *first = c->value.p - sizeof(struct page_header);
    const struct page_header head = header_at(first);
    const size_t pages = (size_t)head.upper << 16 | head.lower;
    const size_t bytes = sizeof(head) + c->value.len;
    if (head.number != offset / size || head.flags != PAGE_OVERFLOW || bytes > pages * size)
        return MDB_CORRUPTED;
    for (size_t at = size; at < bytes; at += size)
        (void)*(const volatile char *)(first + at);
    return 0;
}

int store_cursor_check_value(struct store_cursor *c)
{
    return c->is_large ? guard(check_overflow, c) : 0;
}
