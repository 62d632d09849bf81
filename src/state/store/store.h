/* Store: one LMDB environment with a few tables of byte keys and values. The control process is the
 * only writer; any process may read. Each process opens one environment, after fork, as LMDB
 * requires.
 *
 * Any thread may begin a transaction, but only one thread at a time may use it. A commit whose sync
 * failed is never visible, to readers or to later commits. If LMDB declares the environment
 * unusable after such a failure, the store reopens it once this process has no open transaction.
 * Until then, beginning one fails with UNAVAILABLE. */
#ifndef STATE_STORE_STORE_H
#define STATE_STORE_STORE_H

#include "core/base/err.h"
#include "core/base/str.h"
#include "state/store/store_disk.h"

/* table, its name in LMDB */
#define STORE_TABLES(X)                                                                            \
    X(RESOURCES, "resources") /* model key -> u64 big-endian revision, JSON */                     \
    X(DOCUMENTS, "documents") /* likewise; only documents are here */                              \
    X(ENTRIES, "entries")     /* "entry\0ns\0key" -> u64 revision, value (kv_value.h) */           \
    X(LOG, "log")             /* u64 big-endian revision -> JSON change-log entry */               \
    X(META, "meta")           /* "format", "init\0...", and see state/commit/state_machine.h */

enum store_table {
#define X(name, text) STORE_##name,
    STORE_TABLES(X)
#undef X
        STORE_TABLE_COUNT,
};

struct keyring;
struct store;
struct store_read;
struct store_write;

/* Store format version. A program opens only stores whose format is at most its STORE_FORMAT. A
 * store's format rises above state/commit/format_floor.h only while its data needs that. A release whose resources
 * can hold something new must raise STORE_FORMAT. */
enum { STORE_FORMAT_FIRST = 1, STORE_FORMAT = 17 };

/* The RESOURCES key of the record that names the active encryption key. */
#define STORE_ENCRYPTION_RECORD STR("encryption\0\0key")

enum store_mode { STORE_READ_WRITE, STORE_READ_ONLY };

enum {
    STORE_KEY_MAX = 511,        /* keys have 1 to STORE_KEY_MAX bytes */
    STORE_READERS_MAX = 500,    /* concurrent snapshots, across all processes */
    STORE_READERS_BYTES = 32768 /* size of LMDB's reader table: 64 bytes per reader */
};

/* Opens the environment in dir, which may be a view (state/store/store_view.h). Read-write mode
 * creates the directory and the environment if needed. map_bytes is the maximum size (sparse).
 * Errors name the directory. Returns INVALID for a newer format, and NOT_FOUND if a read-only store
 * does not exist. */
enum err_code store_open(const char *dir, enum store_mode mode, size_t map_bytes,
                         struct store **ret, struct err *e) __attribute__((warn_unused_result));
void store_close(struct store *s);

/* Encryption at rest (state/store/store_encryption.h). Copies the keys; call it before other
 * threads use s. Snapshots then return decrypted values, and write transactions the stored bytes. A
 * value whose key is missing is logged and returned as it is, so it is not valid JSON. */
typedef bool (*store_secret_fn)(struct str key, struct str text);
void store_set_keys(struct store *s, const struct keyring *keys, store_secret_fn holds_secret);
const struct keyring *store_keys(const struct store *s);
/* Returns true if s has keys, and that plaintext must be encrypted. */
bool store_holds_secret(const struct store *s, struct str key, struct str text);
/* With false, the snapshot returns the stored bytes, even of a damaged value. Returns the previous setting. */
bool store_read_set_decrypting(struct store_read *r, bool decrypts);
struct store *store_of_write(struct store_write *w);

/* Returns the store's current format. */
uint64_t store_format(struct store_read *r);

/* Writes a consistent, durable copy into the existing directory dir. Returns CONFLICT if dir
 * already has a store. A failure leaves no copy. The copy of an encrypted store omits the free
 * pages, which may hold old plaintext. */
enum err_code store_copy(struct store *s, const char *dir, struct err *e)
    __attribute__((warn_unused_result));

/* Returns true, and the error, if a read in this process has met damage. */
bool store_is_damaged(struct store *s, struct err *e);
/* For a caller that has since read the whole store without an error. */
void store_clear_damage(struct store *s);

/* Reads all used pages, while the store may be in use. Returns IO if one is damaged. */
enum err_code store_verify(struct store *s, struct err *e) __attribute__((warn_unused_result));

/* Frees the reader slots of dead processes and returns their number. Stale slots prevent the reuse
 * of every page that those processes could read. */
size_t store_reap_readers(struct store *s);

/* Begins a consistent snapshot. Data read from it is valid until it ends or is renewed. Keep
 * snapshots short, since they pin old pages. store_read_renew() advances to the latest state.
 *
 * A read can fail. The snapshot then remembers the error, and looks empty until a renewal succeeds.
 * So "absent" is true only if the snapshot has no error afterwards. */
enum err_code store_read_begin(struct store *s, struct store_read **ret, struct err *e)
    __attribute__((warn_unused_result));
enum err_code store_read_renew(struct store_read *r, struct err *e)
    __attribute__((warn_unused_result));

/* Return the snapshot's first error, which replaces the one in e. The second also ends the
 * snapshot. r may be NULL. */
enum err_code store_read_error(const struct store_read *r, struct err *e)
    __attribute__((warn_unused_result));
enum err_code store_read_end(struct store_read *r, struct err *e)
    __attribute__((warn_unused_result));

/* Ends a snapshot whose error was handled, or goes to a sink, or for whose user missing data is
 * harmless. r may be NULL. */
void store_read_close(struct store_read *r);

/* Makes each read of a resource or document compare its checksum (state/store/store_checksum.h). */
void store_read_set_verifying(struct store_read *r);

/* Fails the snapshot, because the caller has found the value of that key damaged. */
void store_read_reject(struct store_read *r, struct str key);

/* Makes a failing read copy its error to sink, which must outlive the reads. */
void store_read_set_sink(struct store_read *r, struct err *sink);

/* Returns false if the key is absent, or the snapshot has failed. */
bool store_get(struct store_read *r, enum store_table t, struct str key, struct str *value)
    __attribute__((warn_unused_result));

/* Reads a big-endian number from META, or 0 if it is absent. */
uint64_t store_get_number(struct store_read *r, struct str key);

/* Returns the revision of the last change, or 0. */
uint64_t store_revision(struct store_read *r);

/* Calls fn in byte order for every key that starts with prefix and is >= from (empty: no bound),
 * until fn returns false. */
typedef bool (*store_each_fn)(void *user, struct str key, struct str value);
void store_each(struct store_read *r, enum store_table t, struct str prefix, struct str from,
                store_each_fn fn, void *user);

/* Iterates over a whole table in reverse order, until fn returns false. */
void store_each_reverse(struct store_read *r, enum store_table t, store_each_fn fn, void *user);

/* Calls fn for each record of ENTRIES, LOG or META whose value is damaged. Other reads of it fail. */
void store_each_malformed(struct store_read *r, enum store_table t, store_each_fn fn, void *user);

/* Returns true if any key starts with prefix. */
bool store_has_prefix(struct store_read *r, enum store_table t, struct str prefix);

/* Counts the keys that start with prefix. Takes linear time unless prefix is empty. */
size_t store_count(struct store_read *r, enum store_table t, struct str prefix);

/* Store size in bytes. used counts the pages of all tables, not free ones. Takes constant time. */
struct store_usage {
    uint64_t used;
    uint64_t max;
    uint64_t tables[STORE_TABLE_COUNT]; /* the parts of used */
};
struct store_usage store_usage(struct store_read *r);
struct store_usage store_write_usage(struct store_write *w);

/* A store with less than this free is nearly full. */
static inline uint64_t store_reserve(const struct store_usage *usage)
{
    return usage->max / 8;
}

/* Returns the space that is free once pending more bytes are written. */
static inline uint64_t store_free_bytes(const struct store_usage *usage, uint64_t pending)
{
    return usage->used + pending < usage->max ? usage->max - usage->used - pending : 0;
}

/* Allocates the disk reserve (state/store/store_disk.h); every commit refills it. Does nothing for
 * a store in memory. Call it before other threads use s. */
void store_keep_disk_reserve(struct store *s);
/* Returns false if the store keeps no disk reserve. */
bool store_measure_disk(struct store *s, struct store_disk *ret);
/* Returns NO_SPACE if a write of that many bytes would take more of the reserve than it may. */
enum err_code store_check_disk(struct store *s, enum store_disk_priority priority, uint64_t bytes,
                               struct err *e) __attribute__((warn_unused_result));
/* Makes the commit check the same. By default a transaction may use the whole reserve. */
void store_write_set_priority(struct store_write *w, enum store_disk_priority priority);

/* Begins a write transaction. It needs read-write mode, must end on the same thread, and only one
 * may be open at a time. store_write_commit() returns once the data is durable (fsync). On failure
 * nothing is stored, and the code is NO_SPACE for ENOSPC or a full map, otherwise IO. Either way it
 * frees the transaction.
 *
 * After a read or a write fails, so do all later ones and the commit. store_write_error() returns
 * that error. NOT_FOUND, and INVALID for a bad key length, do not affect the commit. */
enum err_code store_write_begin(struct store *s, struct store_write **ret, struct err *e)
    __attribute__((warn_unused_result));
bool store_write_get(struct store_write *w, enum store_table t, struct str key, struct str *value)
    __attribute__((warn_unused_result));
void store_write_each(struct store_write *w, enum store_table t, struct str prefix,
                      store_each_fn fn, void *user);
enum err_code store_put(struct store_write *w, enum store_table t, struct str key, struct str value,
                        struct err *e) __attribute__((warn_unused_result));
/* Like store_get_number(). */
uint64_t store_write_get_number(struct store_write *w, struct str key);
enum err_code store_put_number(struct store_write *w, struct str key, uint64_t n, struct err *e)
    __attribute__((warn_unused_result));
/* Returns NOT_FOUND if the key is absent. */
enum err_code store_delete(struct store_write *w, enum store_table t, struct str key, struct err *e)
    __attribute__((warn_unused_result));
/* Removes all keys that start with prefix and are < until (empty: no bound). Sets *removed to their
 * number. */
enum err_code store_delete_range(struct store_write *w, enum store_table t, struct str prefix,
                                 struct str until, size_t *removed, struct err *e)
    __attribute__((warn_unused_result));
enum err_code store_write_commit(struct store_write *w, struct err *e)
    __attribute__((warn_unused_result));
void store_write_abort(struct store_write *w);
enum err_code store_write_error(const struct store_write *w, struct err *e)
    __attribute__((warn_unused_result));

/* Split a RESOURCES or DOCUMENTS value into its revision and its JSON. A value that is too short
 * gives 0 and an empty string. */
uint64_t store_value_revision(struct str value);
struct str store_value_json(struct str value);

/* Convert between u64 and 8 big-endian bytes, for keys that sort numerically. store_u64_of()
 * returns 0 for fewer than 8 bytes. */
enum { STORE_U64_SIZE = 8 };
void store_u64_key(uint64_t n, char out[STORE_U64_SIZE]);
uint64_t store_u64_of(struct str key);

#endif
