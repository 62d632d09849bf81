/* Walks the trees of the newest meta page. A file copied during writes contains pages of later states, so the walk
 * checks that:
 *
 * - each page has its own number and the expected type, and is not used twice or both free and
 *   used;
 * - keys ascend across all pages of a table and respect the bounds in the branch pages;
 * - each table has the recorded number of entries;
 * - no value has a later revision than the store;
 * - the other meta page has no later state. */
#include "state/store/store_check.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/base/file.h"
#include "core/base/mem.h"
#include "state/store/store.h"
#include "state/store/store_marker.h"
#include "state/store/store_page.h"

enum {
    META_VERSION = 1,
    PAGE_SIZE_MIN = 512,
    PAGE_SIZE_MAX = 65536,
    DEPTH_MAX = 32,
};

struct check {
    int fd;
    bool is_live; /* a writer may commit meanwhile */
    size_t page_size;
    uint64_t page_count;
    unsigned char *seen; /* one bit per page: found in a tree or in the free list */
    uint64_t revision;   /* from META */
    uint64_t newest;     /* highest revision of any value */
    uint64_t last_txn;   /* the last key of the free list */
    size_t tables;
    size_t known_tables; /* those of STORE_TABLES */
    char problem[200];
};

enum kind {
    FREE_PAGES, /* transaction ID (native byte order) -> pages that it freed */
    TABLES,     /* name -> struct tree */
    TABLE,
};

/* State of one tree traversal. */
struct walk {
    struct check *check;
    enum kind kind;
    char name[32];
    uint64_t entries;
    unsigned char last[STORE_KEY_MAX]; /* the previous key, or the lower bound of the next one */
    size_t last_len;
    bool has_last;
    bool bound;
};

static bool corrupt(struct check *c, const char *fmt, ...) __attribute__((format(printf, 2, 3)));

static bool corrupt(struct check *c, const char *fmt, ...)
{
    va_list args;
    va_start(args, fmt);
    if (c->problem[0] == '\0')
        (void)vsnprintf(c->problem, sizeof(c->problem), fmt, args);
    va_end(args);
    return false;
}

static bool read_at(struct check *c, uint64_t page, size_t offset, void *to, size_t size)
{
    const off_t at = (off_t)(page * c->page_size + offset);
    const ssize_t n = pread(c->fd, to, size, at);
    if (n < 0)
        return corrupt(c, "cannot read page %llu: %s", (unsigned long long)page,
                       strerrordesc_np(errno));
    return (size_t)n == size ||
           corrupt(c, "the file is truncated: page %llu is missing", (unsigned long long)page);
}

/* Marks a page as seen. Fails if it already was. */
static bool mark_page(struct check *c, uint64_t page)
{
    if (page < META_PAGES || page >= c->page_count)
        return corrupt(c, "page %llu is out of range", (unsigned long long)page);
    const unsigned char bit = (unsigned char)(1U << (page % 8));
    if ((c->seen[page / 8] & bit) != 0)
        return corrupt(c, "page %llu is used twice", (unsigned long long)page);
    c->seen[page / 8] |= bit;
    return true;
}

static int compare(const struct walk *w, const unsigned char *key, size_t len)
{
    if (w->kind == FREE_PAGES) {
        uint64_t a = 0;
        uint64_t b = 0;
        memcpy(&a, key, sizeof(a));
        memcpy(&b, w->last, sizeof(b));
        return a < b ? -1 : a > b;
    }
    const size_t both = len < w->last_len ? len : w->last_len;
    const int order = memcmp(key, w->last, both);
    return order != 0 ? order : (len > w->last_len) - (len < w->last_len);
}

/* Checks key order: each key or bound must exceed the previous one, except that a key may equal the
 * bound just before it. */
static bool check_order(struct walk *w, const unsigned char *key, size_t len, bool bound)
{
    if (len == 0 || len > STORE_KEY_MAX || (w->kind == FREE_PAGES && len != sizeof(uint64_t)))
        return corrupt(w->check, "table %s has a key of %zu bytes", w->name, len);
    const int order = w->has_last ? compare(w, key, len) : 1;
    if (order < 0 || (order == 0 && !(w->bound && !bound)))
        return corrupt(w->check, "the keys of table %s are out of order", w->name);
    memcpy(w->last, key, len);
    w->last_len = len;
    w->has_last = true;
    w->bound = bound;
    return true;
}

/* Checks an overflow value. Only its first page has a header; a header on a later page shows that
 * the page was reused. */
static bool check_overflow(struct walk *w, uint64_t first, size_t size)
{
    struct check *c = w->check;
    struct page_header head;
    const uint64_t pages = (sizeof(head) + size - 1) / c->page_size + 1;
    for (uint64_t i = 0; i < pages; i++) {
        if (!mark_page(c, first + i) || !read_at(c, first + i, 0, &head, sizeof(head)))
            return false;
        const bool has_own_number = head.number == first + i;
        const uint64_t count = (uint64_t)head.upper << 16 | head.lower;
        if (i == 0 ? !has_own_number || head.flags != PAGE_OVERFLOW || count != pages
                   : has_own_number && head.flags != 0 && head.flags <= PAGE_OVERFLOW)
            return corrupt(c, "page %llu is not part of a value of table %s",
                           (unsigned long long)first + i, w->name);
    }
    return true;
}

static bool check_tree(struct check *c, const struct tree *t, enum kind kind, struct str name);

/* Checks a free-list record: a count, followed by the page numbers. */
static bool check_free(struct check *c, const unsigned char *value, size_t size)
{
    uint64_t count = 0;
    memcpy(&count, value, size < sizeof(count) ? size : sizeof(count));
    if (size < sizeof(count) || count > size / sizeof(count) - 1)
        return corrupt(c, "the list of free pages is damaged");
    for (uint64_t i = 1; i <= count; i++) {
        uint64_t page = 0;
        memcpy(&page, value + i * sizeof(page), sizeof(page));
        if (!mark_page(c, page))
            return false;
    }
    return true;
}

static uint64_t big_endian(const unsigned char *p)
{
    char bytes[STORE_U64_SIZE];
    memcpy(bytes, p, sizeof(bytes));
    return store_u64_of((struct str){bytes, sizeof(bytes)});
}

/* Tracks the revisions in keys and values. value holds at least the first 8 bytes, if there are
 * that many. */
static void track_revision(const struct walk *w, const unsigned char *key, size_t key_len,
                           const unsigned char *value, size_t size)
{
    struct check *c = w->check;
    uint64_t revision = 0;
    const struct str name = str_of(w->name);
    const bool resource = str_eq(name, STR("resources")) || str_eq(name, STR("documents")) ||
                          str_eq(name, STR("entries"));
    if (str_eq(name, STR("log")) && key_len == STORE_U64_SIZE)
        revision = big_endian(key);
    else if (resource && size >= STORE_U64_SIZE)
        revision = big_endian(value);
    else if (str_eq(name, STR("meta")) && size == STORE_U64_SIZE &&
             str_eq((struct str){(const char *)key, key_len}, STR("revision")))
        c->revision = big_endian(value);
    if (revision > c->newest)
        c->newest = revision;
}

/* NOLINTBEGIN(misc-no-recursion): tables nest one level; depth is at most DEPTH_MAX */
static bool check_value(struct walk *w, const unsigned char *key, const struct node_header *n,
                        const unsigned char *data, size_t size)
{
    struct check *c = w->check;
    if (w->kind == TABLES) {
        struct tree t;
        if (n->flags != NODE_TABLE || size != sizeof(t))
            return corrupt(c, "the list of tables is damaged");
        memcpy(&t, data, sizeof(t));
        const struct str name = {(const char *)key, n->key_len};
#define X(symbol, text) c->known_tables += str_eq(name, STR(text));
        STORE_TABLES(X)
#undef X
        c->tables++;
        return check_tree(c, &t, TABLE, name);
    }
    if (w->kind == FREE_PAGES) {
        memcpy(&c->last_txn, key, sizeof(c->last_txn));
        return check_free(c, data, size);
    }
    track_revision(w, key, n->key_len, data, size);
    return true;
}

/* Checks the leaf entry at node. left is the number of bytes to the end of the page. */
static bool check_entry(struct walk *w, const unsigned char *node, size_t left)
{
    struct check *c = w->check;
    struct node_header n;
    memcpy(&n, node, sizeof(n));
    const unsigned char *key = node + sizeof(n);
    const size_t size = (size_t)n.high << 16 | n.low;
    const bool overflow = (n.flags & NODE_OVERFLOW) != 0;
    if (sizeof(n) + n.key_len + (overflow ? sizeof(uint64_t) : size) > left ||
        (w->kind != TABLES && n.flags > NODE_OVERFLOW))
        return corrupt(c, "an entry of table %s is damaged", w->name);
    if (!check_order(w, key, n.key_len, false))
        return false;
    w->entries++;
    const unsigned char *data = key + n.key_len;
    if (!overflow)
        return check_value(w, key, &n, data, size);
    uint64_t first = 0;
    memcpy(&first, data, sizeof(first));
    if (!check_overflow(w, first, size))
        return false;
    /* A free-list record is needed in full; other values only for their revision. */
    const size_t wanted = w->kind == FREE_PAGES ? size : STORE_U64_SIZE;
    unsigned char *value = mem_alloc(wanted);
    const bool ok = read_at(c, first, sizeof(struct page_header), value, wanted) &&
                    check_value(w, key, &n, value, wanted);
    free(value);
    return ok;
}

static bool check_page(struct walk *w, uint64_t number, unsigned levels);

/* Checks the child of a branch node. The key of the first node is unused. */
static bool check_child(struct walk *w, const unsigned char *node, size_t left, bool first,
                        unsigned levels)
{
    struct node_header n;
    memcpy(&n, node, sizeof(n));
    if (sizeof(n) + n.key_len > left)
        return corrupt(w->check, "a page of table %s is damaged", w->name);
    if (!first && !check_order(w, node + sizeof(n), n.key_len, true))
        return false;
    return check_page(w, (uint64_t)n.flags << 32 | (uint64_t)n.high << 16 | n.low, levels - 1);
}

static bool check_nodes(struct walk *w, const unsigned char *page, unsigned levels)
{
    struct page_header head;
    const size_t size = w->check->page_size;
    memcpy(&head, page, sizeof(head));
    for (size_t at = sizeof(head); at < head.lower; at += sizeof(uint16_t)) {
        uint16_t node = 0;
        memcpy(&node, page + at, sizeof(node));
        if (node < head.upper || node + sizeof(struct node_header) > size)
            return corrupt(w->check, "a page of table %s is damaged", w->name);
        if (levels > 1 ? !check_child(w, page + node, size - node, at == sizeof(head), levels)
                       : !check_entry(w, page + node, size - node))
            return false;
    }
    return true;
}

/* Checks a page and its subtree. levels is the height, 1 for a leaf. */
static bool check_page(struct walk *w, uint64_t number, unsigned levels)
{
    struct check *c = w->check;
    struct page_header head;
    if (!mark_page(c, number))
        return false;
    unsigned char *page = mem_alloc(c->page_size);
    bool ok = read_at(c, number, 0, page, c->page_size);
    memcpy(&head, page, sizeof(head));
    if (ok && !store_page_is(&head, number, levels > 1 ? PAGE_BRANCH : PAGE_LEAF, c->page_size))
        ok = corrupt(c, "page %llu is not part of table %s", (unsigned long long)number, w->name);
    ok = ok && check_nodes(w, page, levels);
    free(page);
    return ok;
}

static bool check_tree(struct check *c, const struct tree *t, enum kind kind, struct str name)
{
    struct walk w = {.check = c, .kind = kind};
    (void)snprintf(w.name, sizeof(w.name), "%.*s", STR_ARG(name));
    if (t->root == UINT64_MAX)
        return t->entries == 0 || corrupt(c, "table %s has no root page", w.name);
    if (t->depth == 0 || t->depth > DEPTH_MAX)
        return corrupt(c, "table %s is damaged", w.name);
    return check_page(&w, t->root, t->depth) &&
           (w.entries == t->entries ||
            corrupt(c, "table %s has %llu entries, not %llu", w.name, (unsigned long long)w.entries,
                    (unsigned long long)t->entries));
}

/* NOLINTEND(misc-no-recursion) */

/* Reads a meta page. LMDB also requires both. */
static bool read_meta(struct check *c, uint64_t number, struct meta *m)
{
    struct page_header head;
    if (!read_at(c, number, 0, &head, sizeof(head)) ||
        !read_at(c, number, sizeof(head), m, sizeof(*m)))
        return false;
    if ((head.flags & PAGE_META) == 0 || m->magic != META_MAGIC || m->version != META_VERSION)
        return corrupt(c, "not an LMDB file, or from another CPU architecture");
    const size_t size = m->free_list.page_size;
    if (size < PAGE_SIZE_MIN || size > PAGE_SIZE_MAX || (size & (size - 1)) != 0)
        return corrupt(c, "invalid meta page");
    c->page_size = size;
    return true;
}

/* Sets c->seen, which the caller frees. */
static bool check_free_list(struct check *c, const struct meta *m)
{
    if (m->last_page >= (uint64_t)INT64_MAX / c->page_size ||
        m->last_page > m->map_bytes / c->page_size)
        return corrupt(c, "invalid meta page");
    c->page_count = m->last_page + 1;
    c->seen = mem_calloc(c->page_count / 8 + 1, 1);
    return check_tree(c, &m->free_list, FREE_PAGES, STR("of free pages"));
}

/* A damaged transaction ID selects the previous state, which is intact. Each transaction also leaves
 * its ID in the free list, and LMDB finds its meta page by the ID's parity. */
static bool check_is_newest(struct check *c, const struct meta metas[META_PAGES], size_t chosen)
{
    struct check other = {.fd = c->fd, .page_size = c->page_size};
    const bool has_later =
        check_free_list(&other, &metas[1 - chosen]) && other.last_txn > c->last_txn;
    free(other.seen);
    return (!has_later && metas[chosen].txn_id % META_PAGES == chosen) ||
           corrupt(c, "a meta page has a wrong transaction ID");
}

/* Reads until two results agree, since a commit may be writing one of the pages. */
static bool read_metas(struct check *c, struct meta metas[META_PAGES])
{
    struct meta before[META_PAGES];
    memset(metas, 0, sizeof(before));
    do {
        memcpy(before, metas, sizeof(before));
        if (!read_meta(c, 0, &metas[0]) || !read_meta(c, 1, &metas[1]))
            return false;
    } while (c->is_live && memcmp(before, metas, sizeof(before)) != 0);
    return true;
}

static bool check_file(struct check *c)
{
    struct meta metas[META_PAGES];
    if (!read_metas(c, metas))
        return false;
    const size_t chosen = metas[0].txn_id < metas[1].txn_id ? 1 : 0;
    const bool ok = check_free_list(c, &metas[chosen]) &&
                    (c->is_live || check_is_newest(c, metas, chosen)) &&
                    check_tree(c, &metas[chosen].tables, TABLES, STR("of tables")) &&
                    (c->newest <= c->revision ||
                     corrupt(c, "a value has revision %llu, but the store is at revision %llu",
                             (unsigned long long)c->newest, (unsigned long long)c->revision));
    free(c->seen);
    return ok;
}

/* LMDB would initialize an empty file, and create a table whose name is damaged. */
static bool check_tables(struct check *c, const char *dir)
{
    if (c->tables == 0 && store_marker_has_state(store_marker_read(dir)))
        return corrupt(c, "it is empty, but the store was in use");
    return c->known_tables == c->tables || c->known_tables == STORE_TABLE_COUNT ||
           corrupt(c, "the list of tables is damaged");
}

enum err_code store_check_live(int fd, struct err *e)
{
    struct check c = {.fd = fd, .is_live = true, .page_size = PAGE_SIZE_MIN};
    if (check_file(&c) &&
        (c.known_tables == STORE_TABLE_COUNT || corrupt(&c, "the list of tables is damaged")))
        return ERR_OK;
    return err_set(e, ERR_IO, "%s", c.problem);
}

enum err_code store_check_find(const char *dir, const char **remedy, struct err *e)
{
    char path[PATH_MAX];
    if (!file_join(path, dir, "data.mdb"))
        return err_set(e, ERR_INVALID, "the storage directory path is too long");
    struct check c = {.fd = open(path, O_RDONLY | O_CLOEXEC), .page_size = PAGE_SIZE_MIN};
    if (c.fd < 0 && errno == ENOENT)
        return ERR_OK;
    if (c.fd < 0)
        return err_set(e, err_from_errno(errno), "cannot open %s: %s", path,
                       strerrordesc_np(errno));

    const bool ok = (lseek(c.fd, 0, SEEK_END) == 0 || check_file(&c)) && check_tables(&c, dir);
    (void)close(c.fd);
    if (ok)
        return ERR_OK;
    *remedy = ". Restore a backup. Back up a running server with dgate-server --backup DIR, not by "
              "copying its files";
    return err_set(e, ERR_INVALID, "%s is damaged: %s", path, c.problem);
}

enum err_code store_check(const char *dir, struct err *e)
{
    const char *remedy = "";
    struct err found = {0};
    const enum err_code rc = store_check_find(dir, &remedy, &found);
    return rc == ERR_OK ? rc : err_set(e, rc, "%s%s", found.msg, remedy);
}
