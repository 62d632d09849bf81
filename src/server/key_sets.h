/* Keys of those who sign tokens, for policies with auth.jwt: control fetches them, for all workers and once.
 *
 * A set is fetched when it is first asked for, when a key is asked for that it lacks, and when it is REFRESH_MS old, but never more than
 * once in RETRY_MS. Who asks for a key that is there does not wait for it. The last good one is kept in the store and serves for a day: neither a restart nor an issuer that is down changes
 * anything until then.
 *
 * Namespaces share the cache, the running fetches and the waiting calls by base/fair_pool.h.
 */
#ifndef SERVER_KEY_SETS_H
#define SERVER_KEY_SETS_H

#include "cluster/engine.h"
#include "store/store.h"

struct fetch_options;
struct key_sets;
struct links_call;
struct loop;

/* All is borrowed but the options, which are copied. */
struct key_sets *key_sets_create(struct loop *loop, struct store *store, struct engine *engine,
                                 const struct fetch_options *options);
void key_sets_destroy(struct key_sets *k);

/* args is {"namespace", "source", "kid"}. source is the URL of a set, or an issuer whose own description names it, which "issuer " goes before. Answers
 * the call with {"keys": [...], "provider": {...}, "fetchedAt": ms, "nextAt": ms}: before nextAt asking again changes nothing. provider has
 * the URLs of the issuer's description that logins need. */
void key_sets_answer(struct key_sets *k, struct links_call *call, struct str args);

#endif
