/* Server keys: connects the configured encryption keys with the store and with key files. */
#ifndef PROCESS_SERVER_KEYS_H
#define PROCESS_SERVER_KEYS_H

#include "config/file/config.h"
#include "core/encryption/keyring.h"

struct launch;
struct store;

/* Returns the configured keys; possibly none. */
struct keyring server_keys_of(const struct config *c);

/* Returns the id of the key that the configuration wants secrets to be encrypted with. */
struct keyring_id server_keys_wanted(const struct config *c);

/* Returns a nonzero number that changes with the encryption settings. */
uint32_t server_keys_fingerprint(const struct config *c);

/* Gives the keys to s. Returns INVALID if s is encrypted with another key. */
enum err_code server_keys_attach(const struct config *c, struct store *s, struct err *e)
    __attribute__((warn_unused_result));

/* The same check for the store of l, which is not changed. Other errors are left
 * to the control process. */
enum err_code server_keys_check(const struct config *c, const struct launch *l, struct err *e)
    __attribute__((warn_unused_result));

/* Writes a private key file, encrypted with the wanted key and bound to the file's name. */
enum err_code server_keys_write_file(const struct config *c, const char *path, struct str text,
                                     struct err *e) __attribute__((warn_unused_result));

/* Appends the plaintext of such a file, and rewrites the file if the wanted key has changed. */
enum err_code server_keys_read_file(const struct config *c, const char *path, struct buf *out,
                                    struct err *e) __attribute__((warn_unused_result));

#endif
