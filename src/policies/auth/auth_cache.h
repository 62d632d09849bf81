/* Auth cache: recently authenticated callers of a worker, by credential. An entry is dropped when
 * it expires, and all entries are dropped when the store revision changes, so a deleted credential
 * stops working at once. Namespaces share the cache through base/fair_pool.h. */
#ifndef POLICIES_AUTH_AUTH_CACHE_H
#define POLICIES_AUTH_AUTH_CACHE_H

#include "policies/auth/auth_config.h"
#include "proxy/proxy_request.h"

struct policy_caller;
struct auth_cache;

/* c may be NULL. */
void auth_cache_destroy(struct auth_cache *c);

/* Returns a new reference to the caller that presented this credential to the same policy, or NULL
 * on a miss. The kind of a session cookie is AUTH_CONFIG_NONE. */
struct policy_caller *auth_cache_get(const struct proxy_request *r, enum auth_config_kind kind,
                                     struct str credential);

/* Caches the caller until until_ms (wall clock). */
void auth_cache_put(struct proxy_request *r, enum auth_config_kind kind, struct str credential,
                    struct policy_caller *caller, int64_t until_ms);

#endif
