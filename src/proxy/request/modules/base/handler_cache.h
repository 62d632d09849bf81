/* Handler cache: the results that authenticate and upstreamModifier allow a worker to reuse, so that
 * requests need no call of JavaScript.
 *
 * A key begins with catalog_handler.identity, so other code, options or namespaces find no entry.
 * An entry ends at its time, or when a secret of its namespace changes. Namespaces share the cache
 * through core/base/fair_pool.h. */
#ifndef PROXY_REQUEST_MODULES_BASE_HANDLER_CACHE_H
#define PROXY_REQUEST_MODULES_BASE_HANDLER_CACHE_H

#include "proxy/request/proxy_request.h"

struct handler_cache;

enum { HANDLER_CACHE_PARTS_MAX = 16 };

struct handler_cache_key {
    uint64_t identity;       /* 0: nothing is found or stored */
    const struct str *parts; /* the inputs of the result; they have no line feed */
    size_t count;
};

struct handler_cache_result {
    struct policy_caller *caller; /* of authenticate; else NULL */
    struct str edits;             /* of upstreamModifier */
    uint16_t rejected_with;       /* the status by which an upstream has rejected them; 0: none */
};

/* c may be NULL. */
void handler_cache_destroy(struct handler_cache *c);

/* Returns the revision of the secrets of r's namespace. Read it before the handler is called. */
uint64_t handler_cache_revision(const struct proxy_request *r);

/* Returns NULL, or the result, which is valid until the next call to the cache. */
struct handler_cache_result *handler_cache_find(const struct proxy_request *r,
                                                const struct handler_cache_key *key);

/* Stores a copy of result until until_ms, on the modules' wall clock. */
void handler_cache_put(const struct proxy_request *r, const struct handler_cache_key *key,
                       const struct handler_cache_result *result, uint64_t revision,
                       int64_t until_ms);

#endif
