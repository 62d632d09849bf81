/* Site users: expands users, usersFile and keys of a direct auth into a private collection of hashes
 * (config/model/site_credentials.h). No message contains a password, a key or a hash. */
#ifndef CONFIG_FILE_SITES_SITE_USERS_H
#define CONFIG_FILE_SITES_SITE_USERS_H

#include "config/file/sites/site_direct.h"

/* Adds the collection and its documents, and returns a new reference to the plain policy. auth stays
 * unchanged, and place is its path in the file. name is that of the block's route. */
json_t *site_users_expand(const struct site_direct_reader *d, json_t *auth, const char *name,
                          const char *place) __attribute__((warn_unused_result));

/* Reports these keys in the auth of a block's "policies". */
void site_users_check_policies(const struct site_block_setting *policies, struct report *r);

/* Adds them to the "properties" of auth's JSON Schema. */
void site_users_describe(json_t *properties);

#endif
