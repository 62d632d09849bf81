/* Cache state: the request slot and the worker slot that the files of the cache policy share. */
#ifndef PROXY_POLICIES_CACHE_CACHE_STATE_H
#define PROXY_POLICIES_CACHE_CACHE_STATE_H

#include "core/base/fair_pool.h"
#include "core/shm/node_cache.h"
#include "proxy/policies/cache/cache_copy.h"
#include "proxy/policies/cache/cache_entry.h"
#include "proxy/policies/cache/cache_key.h"
#include "proxy/policies/policy_table.h"
#include "proxy/request/proxy_policy.h"

/* Cache results and their access log names, in the order of PROXY_COUNTER_CACHE_*. */
#define CACHE_RESULTS(X)                                                                           \
    X(BYPASS, "bypass")   /* not cacheable */                                                      \
    X(MISS, "miss")       /* served by the upstream */                                             \
    X(HIT, "hit")         /* served fresh from the cache */                                        \
    X(STALE, "stale")     /* served stale from the cache */                                        \
    X(CHECKED, "checked") /* served after revalidation */

enum cache_result {
#define X(name, text) CACHE_RESULT_##name,
    CACHE_RESULTS(X)
#undef X
};

/* Private to the cache policy. */
struct cache_request {
    enum cache_result result;
    bool is_found;         /* entry holds a response, fresh or stale */
    bool may_store;        /* the response to this request may be stored */
    bool may_fill;         /* a range request whose whole response may be stored */
    bool has_module_url;   /* a module chose attempt.url */
    bool invalidates;      /* unsafe method: invalidates its URL */
    bool needs_permission; /* see cache_rules_response.needs_permission */
    bool is_conditional;   /* the upstream request revalidates entry */
    bool waits;
    bool is_background; /* a background revalidation, without a client */
    bool has_lock;      /* other requests wait for this one's response */
    uint64_t waits_since_ms;
    uint32_t wait_ms;
    struct cache_key key;
    struct str lock_key;         /* key of the cache lock */
    struct body_claim *claim;    /* for bytes and record; may be NULL */
    struct node_cache_item item; /* entry in shared memory */
    struct buf bytes;            /* the start of item: backing memory of entry */
    struct cache_copy *copy;     /* backing memory of a body that bytes lacks; may be NULL */
    struct str variant_key;      /* of the encoded body that record collects */
    struct cache_entry entry;
    struct buf record;        /* the entry being stored; empty: none */
    struct str if_none_match; /* the client's preconditions and range; empty if absent */
    struct str if_modified_since;
    struct str if_match;
    struct str if_unmodified_since;
    struct str range;
    struct str if_range;
};

struct cache_worker {
    struct ilist revalidations; /* in the background: cache_revalidate.c */
    struct fair_pool revalidation_shares;
    struct cache_copies copies;
};

/* NULL if the request has not reached the cache. */
static inline struct cache_request *cache_state_of(const struct proxy_request *r)
{
    return proxy_policy_state(r, POLICY_ID_CACHE);
}

static inline struct cache_worker *cache_state_worker(const struct proxy *p)
{
    return proxy_policy_worker(p, POLICY_ID_CACHE);
}

#endif
