/* KV store: the replicated storage of modules. It holds JSON values by key and namespace, apart
 * from the resources. Every write is a proposal to the commit engine, guarded by the revisions of
 * the entry and its namespace.
 *
 * Calls for one key run in arrival order. Calls that queue up behind an in-flight proposal are
 * batched: they are applied in memory one by one, and the final value is proposed once. They
 * complete when it is committed. */
#ifndef STATE_CHANGE_KV_KV_STORE_H
#define STATE_CHANGE_KV_KV_STORE_H

#include <jansson.h>

#include "core/base/err.h"
#include "state/commit/engine.h"
#include "state/store/store.h"

struct kv_store;
struct loop;

struct kv_store_options {
    bool default_namespace; /* "default" exists implicitly */
    bool lacks_resources;   /* the store has no namespaces, so any namespace may write */
    uint32_t conflict_retries;
    uint32_t pending_max; /* maximum of pending calls; further ones fail with UNAVAILABLE */
    size_t value_max;     /* bytes of a value's JSON */
    uint64_t entries_max; /* per namespace */
    uint64_t bytes_max;   /* of keys and JSON, per namespace */
};

/* Copies options and borrows the rest. Never NULL. */
struct kv_store *kv_store_create(struct loop *loop, struct store *store, struct engine *engine,
                                 const struct kv_store_options *options);

/* Call after the commit engine is closed. Pending calls fail with CANCELED. */
void kv_store_destroy(struct kv_store *s);

enum kv_store_command {
    KV_STORE_READ,   /* -> the value, or null */
    KV_STORE_PUT,    /* value, ttl -> null */
    KV_STORE_DELETE, /* -> true if it existed */
    /* compare-and-set: expected (null: absent), value (null: delete), ttl -> true if set */
    KV_STORE_COMPARE,
    KV_STORE_INCREMENT, /* by, ttl (for a new entry only) -> the sum */
};

struct kv_store_request {
    enum kv_store_command command;
    struct str ns; /* copied, like the rest */
    struct str key;
    json_t *value; /* for PUT and COMPARE; never modified */
    const json_t *expected;
    double by;
    uint64_t ttl_ms; /* 0: no expiry */
    /* COMPARE returns a fencing token (fencing_token.h) instead of true */
    bool wants_fencing_token;
};

/* result is borrowed, and NULL on an error:
 *   INVALID    invalid key or value; INCREMENT of a non-number, or overflow
 *   NOT_FOUND  the namespace does not exist
 *   TOO_LARGE  the value or the namespace would exceed a limit, which the message names
 *   UNAVAILABLE, UNKNOWN_OUTCOME, NO_SPACE, IO, ...  as in state/change/change_request.h
 * Called exactly once, on the loop; from within kv_store_submit() if the request is not
 * admitted. */
typedef void (*kv_store_done_fn)(void *user, const json_t *result, const struct err *error);

void kv_store_submit(struct kv_store *s, const struct kv_store_request *request,
                     kv_store_done_fn done, void *user);

/* Return {"entries", "maxEntries", "bytes", "maxBytes"}: of a namespace, or NULL on an error; and
 * of the given numbers. The usage is an upper bound. */
json_t *kv_store_usage(struct kv_store *s, struct str ns, struct err *e);
json_t *kv_store_describe_usage(const struct kv_store_options *limits, int64_t entries,
                                int64_t bytes);

/* Schedules an expiry scan for an entry that other code wrote with that TTL. */
void kv_store_schedule_expiry(struct kv_store *s, uint64_t ttl_ms);

/* Call from the commit engine's on_applied. */
void kv_store_on_applied(struct kv_store *s, const struct engine_applied *applied);

#endif
