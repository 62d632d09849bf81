/* Page layout of LMDB file format 1 (mdb.c: MDB_page, MDB_node, MDB_db, MDB_meta), for the code in
 * store/ that checks what LMDB trusts. */
#ifndef STATE_STORE_STORE_PAGE_H
#define STATE_STORE_STORE_PAGE_H

#include <assert.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define META_MAGIC UINT32_C(0xBEEFC0DE)

enum {
    META_PAGES = 2,
    PAGE_BRANCH = 0x01,
    PAGE_LEAF = 0x02,
    PAGE_OVERFLOW = 0x04,
    PAGE_META = 0x08,
    NODE_OVERFLOW = 0x01, /* the value is on overflow pages */
    NODE_TABLE = 0x02,    /* the value is a struct tree */
};

/* Header of every page, except the continuation pages of an overflow value. */
struct page_header {
    uint64_t number;
    uint16_t pad;
    uint16_t flags;
    uint16_t lower; /* end of the node offsets; on overflow pages, the page count (with upper) */
    uint16_t upper;
};

/* In a branch node, flags holds the top bits of the child page number. */
struct node_header {
    uint16_t low;
    uint16_t high;
    uint16_t flags;
    uint16_t key_len;
};

struct tree {
    uint32_t page_size; /* valid only in the free list's tree */
    uint16_t flags;
    uint16_t depth;
    uint64_t branch_pages;
    uint64_t leaf_pages;
    uint64_t overflow_pages;
    uint64_t entries;
    uint64_t root; /* UINT64_MAX: empty */
};

struct meta {
    uint32_t magic;
    uint32_t version;
    uint64_t address;
    uint64_t map_bytes;
    struct tree free_list;
    struct tree tables;
    uint64_t last_page;
    uint64_t txn_id;
};

static_assert(sizeof(struct page_header) == 16 && sizeof(struct node_header) == 8 &&
                  sizeof(struct tree) == 48 && sizeof(struct meta) == 136,
              "must match the file layout");

/* Returns true if head is that of the branch or leaf page with that number. */
static inline bool store_page_is(const struct page_header *head, uint64_t number, unsigned flags,
                                 size_t page_size)
{
    return head->number == number && head->flags == flags && head->lower > sizeof(*head) &&
           head->lower <= head->upper && head->upper <= page_size;
}

#endif
