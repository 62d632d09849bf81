/* Store checksums: one for each resource, document and earlier version of a resource. The store
 * maintains them once it is sealed. They are META keys of this node alone
 * (docs/internals/design/store.md):
 *
 *   "sum\0" LETTER KEY  the checksum of the stored bytes; LETTER stands for the table
 *   "sum\0"             the seal: identifies the state that the checksums describe
 *
 * An earlier release maintains neither, so its first change breaks the seal. */
#ifndef STATE_STORE_STORE_CHECKSUM_H
#define STATE_STORE_STORE_CHECKSUM_H

#include "state/store/store.h"

#define STORE_CHECKSUM_PREFIX STR("sum\0")

/* Computes all checksums, unless the store is sealed. */
enum err_code store_checksum_seal(struct store *s, struct err *e)
    __attribute__((warn_unused_result));
bool store_checksum_is_sealed(struct store_read *r);

/* Returns true if the store is sealed, and the record was altered, added or lost behind its back. */
bool store_checksum_is_damaged(struct store_read *r, enum store_table t, struct str key);

/* Gives the META key copy the checksum of the resource that it was copied from, so that the copy of
 * a damaged record is damaged too. */
enum err_code store_checksum_inherit(struct store_write *w, struct str copy, struct str resource,
                                     struct err *e) __attribute__((warn_unused_result));

/* Calls fn with the key of each damaged record of RESOURCES or DOCUMENTS. */
typedef void (*store_checksum_fn)(void *user, enum store_table t, struct str key);
void store_checksum_each_damaged(struct store_read *r, enum store_table t, store_checksum_fn fn,
                                 void *user);

/* Formats a key, which may be damaged too, as "route default/shop". Returns out. */
enum { STORE_CHECKSUM_LABEL_SIZE = 160 };
const char *store_checksum_label(struct str key, char out[STORE_CHECKSUM_LABEL_SIZE]);

/* Return INTERNAL, and name the damaged record: that one, or the first of the table. Return the
 * error of a snapshot that has failed. */
enum err_code store_checksum_check(struct store_read *r, enum store_table t, struct str key,
                                   struct err *e) __attribute__((warn_unused_result));
enum err_code store_checksum_check_table(struct store_read *r, enum store_table t, struct err *e)
    __attribute__((warn_unused_result));

/* A store_checksum_fn that sets such an error in user, a struct err, unless it has one. */
void store_checksum_report(void *user, enum store_table t, struct str key);

/* The rest is internal to store/. */

struct store_checksum_key {
    char bytes[STORE_KEY_MAX];
};

/* Returns the key of a record's checksum, or an empty string if it has none. key may be a prefix. */
struct str store_checksum_key(enum store_table t, struct str key, struct store_checksum_key *out);
uint64_t store_checksum_of(struct str value);
uint64_t store_checksum_seal_of(struct store_write *w);

#endif
