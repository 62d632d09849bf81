/* Store encryption, the writing side of encryption at rest. Snapshots decrypt by themselves
 * (store_set_keys()).
 *
 * One replicated record names the active key: {"keyId": ID} under STORE_ENCRYPTION_RECORD in
 * RESOURCES. Every value that holds a secret is encrypted with that key, or with none if the record
 * is absent. Each node rewrites its own values in the transaction that changes the record, so no
 * revision changes. See docs/internals/design/store.md. */
#ifndef STATE_STORE_STORE_ENCRYPTION_H
#define STATE_STORE_STORE_ENCRYPTION_H

#include "core/encryption/keyring.h"
#include "state/store/store.h"

enum { STORE_ENCRYPTION_RECORD_SIZE = 48 };

/* A wide record also covers the documents and the writer records that hold a secret. It needs this
 * store format. */
enum { STORE_ENCRYPTION_WIDE_FORMAT = 17 };
bool store_encryption_is_wide(struct store_read *r);

/* Builds the record's value. */
struct str store_encryption_record(const struct keyring_id *id, bool is_wide,
                                   char out[STORE_ENCRYPTION_RECORD_SIZE]);

/* Returns the id of the active key. */
struct keyring_id store_encryption_active(struct store_read *r);

/* Gets the active key from a new snapshot; NULL: the store is not encrypted. s owns the key. */
enum err_code store_encryption_key(struct store *s, const struct keyring_key **ret, struct err *e)
    __attribute__((warn_unused_result));

/* Returns UNAVAILABLE if the store's keyring lacks the active key. */
enum err_code store_encryption_check(struct store_write *w, struct err *e)
    __attribute__((warn_unused_result));

/* Prepares the value of a proposal: if it holds a secret, sets *ret to a new copy that is encrypted
 * with the active key. Otherwise sets *ret to an empty string. Free it with str_free(). */
enum err_code store_encryption_prepare(struct store *s, enum store_table t, struct str key,
                                       struct str value, struct str *ret, struct err *e)
    __attribute__((warn_unused_result));

/* Like store_put(), but converts a value that was prepared before the active key changed. Returns
 * UNAVAILABLE if that needs a missing key. */
enum err_code store_encryption_put(struct store_write *w, enum store_table t, struct str key,
                                   struct str value, struct err *e)
    __attribute__((warn_unused_result));

/* Converts all values to the active key. Call it after changing the record. */
enum err_code store_encryption_rewrite(struct store_write *w, struct err *e)
    __attribute__((warn_unused_result));

/* Encrypts the values that an earlier release did not count as secret, and sets *changed if there
 * are any. Does nothing without the active key. */
enum err_code store_encryption_complete(struct store_write *w, bool *changed, struct err *e)
    __attribute__((warn_unused_result));

/* Returns NO_SPACE if store_encryption_rewrite() may not fit into the store. */
enum err_code store_encryption_check_space(struct store *s, struct err *e)
    __attribute__((warn_unused_result));

#endif
