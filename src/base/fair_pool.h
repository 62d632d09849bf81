/* Fair pool: a capacity that several owners (namespaces) share.
 *
 * Items are intrusive and have a weight: 1 for a slot, or a size in bytes. The pool only does the
 * accounting. A cache adds an item and then evicts fair_pool_victim() until there is none. A pool
 * of slots checks fair_pool_admits() before it adds one. Not thread-safe.
 */
#ifndef BASE_FAIR_POOL_H
#define BASE_FAIR_POOL_H

#include "base/hmap.h"
#include "base/ilist.h"

struct fair_pool_owner;

/* A zeroed item is in no pool. */
struct fair_pool_item {
    struct ilist_node node;
    struct fair_pool_owner *owner;
    size_t weight;
};

struct fair_pool {
    struct hmap owners;
    struct ilist order; /* of the owners */
    size_t used;
    size_t capacity;
};

void fair_pool_init(struct fair_pool *p, size_t capacity);

/* The pool must be empty. */
void fair_pool_finish(struct fair_pool *p);

/* Adds the item as the owner's newest, even past the capacity. The name is copied. */
void fair_pool_add(struct fair_pool *p, struct fair_pool_item *item, struct str owner,
                   size_t weight);

/* No effect if the item is in no pool. */
void fair_pool_remove(struct fair_pool *p, struct fair_pool_item *item);

/* Makes the item its owner's newest. */
void fair_pool_touch(struct fair_pool_item *item);

void fair_pool_resize(struct fair_pool *p, struct fair_pool_item *item, size_t weight);

/* The item to evict, or NULL while the pool is within its capacity. It is the oldest item of an
 * owner that holds more than an equal share, so an owner within its share never loses one. */
struct fair_pool_item *fair_pool_victim(struct fair_pool *p);

/* Whether the owner holds less than is free. One owner thus gets half of the capacity at most, and
 * each of n busy owners settles at capacity / (n + 1). */
bool fair_pool_admits(const struct fair_pool *p, struct str owner);

/* The oldest item of the next owner in round-robin order, or NULL. It stays in the pool. */
struct fair_pool_item *fair_pool_next(struct fair_pool *p);

/* Valid while the item is in the pool. */
struct str fair_pool_owner_name(const struct fair_pool_item *item);

#endif
