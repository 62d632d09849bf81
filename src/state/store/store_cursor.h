/* Checked cursor, internal to store/. LMDB trusts its pages: on a damaged one it misses a key, fails
 * an assertion or reads outside the file. This cursor returns MDB_CORRUPTED in all three cases.
 *
 * Functions return 0, MDB_NOTFOUND or another LMDB error. */
#ifndef STATE_STORE_STORE_CURSOR_H
#define STATE_STORE_STORE_CURSOR_H

#include <lmdb.h>

#include "core/base/str.h"

/* LMDB's mapping of the data file. */
struct store_cursor_map {
    const char *base;
    size_t bytes;
    size_t page_size;
};

/* Set the first three members, and zero the others. */
struct store_cursor {
    const struct store_cursor_map *map;
    MDB_txn *txn;
    bool is_write;
    MDB_cursor *lmdb;
    const char *table; /* its name */
    const char *page;  /* of the current key */
    bool is_large;     /* the value is on overflow pages */
    struct str key;
    struct str value; /* unchecked before store_cursor_check_value() */
};

/* Makes LMDB's assertions end crash_guard() instead of the process. */
int store_cursor_catch_assertions(MDB_env *env);

/* Locates the mapping of an environment that has tables. Call it again after a remap. */
int store_cursor_find_map(MDB_env *env, struct store_cursor_map *ret);

/* Checks the meta pages, from which a transaction begins. */
int store_cursor_check_meta(const struct store_cursor_map *map);

/* Call store_cursor_close() after a failure too. */
int store_cursor_open(struct store_cursor *c, MDB_dbi dbi, const char *table);
void store_cursor_close(struct store_cursor *c);

/* Moves to key. After MDB_NOTFOUND the position is undefined. */
int store_cursor_find(struct store_cursor *c, struct str key);
/* Moves to the first key >= key, which may be empty. */
int store_cursor_seek(struct store_cursor *c, struct str key);
/* op is MDB_FIRST, MDB_LAST, MDB_NEXT or MDB_PREV. */
int store_cursor_move(struct store_cursor *c, MDB_cursor_op op);

/* Makes sure that all of the value can be accessed. */
int store_cursor_check_value(struct store_cursor *c);

static inline MDB_val store_cursor_val(struct str s)
{
    /* MDB_val is not const, but LMDB does not write through it. */
    union {
        const char *in;
        void *out;
    } p = {.in = s.p != NULL ? s.p : ""};
    return (MDB_val){.mv_size = s.len, .mv_data = p.out};
}

#endif
