/* Store environment: what store.c, which owns it, shares with store_read.c and store_write.c.
 * Internal to store/. */
#ifndef STATE_STORE_STORE_ENV_H
#define STATE_STORE_STORE_ENV_H

#include <lmdb.h>
#include <pthread.h>
#include <sys/types.h>

#include "core/base/vec.h"
#include "core/encryption/keyring.h"
#include "state/store/store.h"
#include "state/store/store_cursor.h"
#include "state/store/store_files.h"

/* Identifies the files that LMDB has open; 0: missing. */
struct files {
    ino_t data;
    ino_t lock;
};

struct store {
    char *path;                     /* the path that LMDB opens */
    char *dir;                      /* the real directory; differs from path for a view */
    const struct store_files *held; /* NULL: opened by name */
    enum store_mode mode;
    size_t map_bytes;
    pthread_mutex_t mutex; /* protects the members below */
    MDB_env *env;          /* NULL after a failed reopen */
    MDB_dbi tables[STORE_TABLE_COUNT];
    struct store_cursor_map map;
    struct err damage; /* the first that was met */
    bool is_stuck;     /* a write transaction could not be ended */
    size_t open_txns;  /* open transactions */
    int broken;        /* 0, MDB_PANIC or MDB_MAP_RESIZED: recover before the next transaction */
    struct files files;
    bool holds_page_buffers; /* of a large write */
    bool keeps_reserve;      /* set once, so the mutex is not needed */
    /* writer of a view: descriptor for store_view_has_external_readers(); else -1 */
    int external_fd;
    struct store_read *pinned; /* pins pages for external readers */
    struct keyring keys;       /* set once, so the mutex is not needed */
    store_secret_fn holds_secret;
};

struct store_read {
    struct store *store;
    MDB_txn *txn; /* NULL after a failed renewal */
    bool decrypts;
    bool verifies;
    struct err *error; /* of the first failed read; owned. NULL: none */
    struct err *sink;  /* may be NULL */
    struct {
        VEC_OF(struct str);
    } plaintexts; /* decrypted values that were handed out; owned */
};

struct store_write {
    struct store *store;
    MDB_txn *txn;
    size_t keys;    /* written or deleted */
    uint64_t bytes; /* of the written keys and values */
    enum store_disk_priority priority;
    bool is_abandoned; /* LMDB was interrupted, so txn cannot be ended */
    bool is_sealed;    /* it maintains the checksums */
    struct err error;  /* of the first failed operation */
};

extern const char *const store_table_names[STORE_TABLE_COUNT];

enum err_code store_env_fail(const struct store *s, int rc, const char *what, struct err *e);

bool store_env_is_damage(int rc);

/* Logs only the first damage. The mutex must not be held. */
enum err_code store_env_note_damage(struct store *s, const char *problem, struct err *e);

enum err_code store_env_describe_damage(const struct store *s, const char *problem, struct err *e);

enum err_code store_env_begin(struct store *s, unsigned flags, MDB_txn **ret, struct err *e);

/* Unregisters a transaction. rc is the last LMDB result. */
void store_env_leave(struct store *s, int rc);

bool store_env_is_durable(const struct store *s);

/* Calls fn with the keys that start with prefix and are < until (empty: no bound). Reads no value. */
void store_write_each_key(struct store_write *w, enum store_table t, struct str prefix,
                          struct str until, store_each_fn fn, void *user);

#endif
