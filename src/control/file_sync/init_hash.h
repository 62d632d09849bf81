/* File hashes: identify the version of an entry, or of a whole file, among the nodes. They leave out
 * the contents of watched files (init_files.h), which each node renews at its own time. */
#ifndef CONTROL_FILE_SYNC_INIT_HASH_H
#define CONTROL_FILE_SYNC_INIT_HASH_H

#include "config/file/config.h"
#include "core/base/buf.h"
#include "core/codec/json/json_hash.h"

struct init_hash {
    char text[JSON_HASH_SIZE];
    char whole[JSON_HASH_SIZE]; /* with those contents, as releases up to 6d855a6 stored it */
};

/* files is from init_files_of(). */
struct init_hash init_hash_of_entry(json_t *entry, json_t *files);
struct init_hash init_hash_of_file(const struct config *config);

/* Returns the hash of a file like config, but without resources. */
struct init_hash init_hash_of_empty_file(const struct config *config);

bool init_hash_is(const struct init_hash *h, struct str stored);

/* META has the hash of the last applied entry under this prefix and the store key. */
#define INIT_HASH_PREFIX STR("init\0")

/* Appends that META key. Returns false if out is full. */
bool init_hash_key(struct buf *out, struct str key) __attribute__((warn_unused_result));

#endif
