/* Auth cache: what a worker recently read from the store to authenticate requests. It holds the
 * data of credentials and secrets, and the callers of sessions. An entry is valid until its source
 * may have changed (proxy_options.revision), so a deleted credential stops working at once.
 * Namespaces share the cache through core/base/fair_pool.h. */
#ifndef PROXY_POLICIES_AUTH_AUTH_CACHE_H
#define PROXY_POLICIES_AUTH_AUTH_CACHE_H

#include "proxy/request/proxy_request.h"

struct policy_caller;
struct auth_cache;

/* c may be NULL. */
void auth_cache_destroy(struct auth_cache *c);

/* Return the member "data" (core/codec/json/json_view.h) of a document in the policy's collection,
 * or of a secret of the route's namespace. It is empty if there is none, and valid until the next
 * call to the cache. */
struct str auth_cache_credential(const struct proxy_request *r, struct str id);
struct str auth_cache_secret(const struct proxy_request *r, struct str name);

/* The second returns true, once, if a lookup for r was empty because the store cannot be read. */
void auth_cache_note_failure(const struct proxy_request *r);
bool auth_cache_take_failure(const struct proxy_request *r);

/* Returns a number that changes whenever auth_cache_credential() may change. */
uint64_t auth_cache_credential_revision(const struct proxy_request *r, struct str id);

/* Returns a new reference to the caller that presented this session to the same policy, or NULL. */
struct policy_caller *auth_cache_get_session(const struct proxy_request *r, struct str secret);

/* Caches the caller until until_ms (wall clock). */
void auth_cache_put_session(const struct proxy_request *r, struct str secret,
                            struct policy_caller *caller, int64_t until_ms);

#endif
