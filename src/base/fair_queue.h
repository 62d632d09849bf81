/* Fair queue: items grouped by owner (an account, a namespace, a client), so that one owner cannot
 * lock out the others. It counts what each owner holds and serves owners round-robin. Intrusive,
 * not thread-safe.
 */
#ifndef BASE_FAIR_QUEUE_H
#define BASE_FAIR_QUEUE_H

#include "base/hmap.h"
#include "base/ilist.h"

struct fair_queue_owner;

/* A zeroed item is in no queue. */
struct fair_queue_item {
    struct ilist_node node;
    struct fair_queue_owner *owner;
    size_t weight;
};

struct fair_queue {
    struct hmap owners;
    struct ilist turns; /* the owners; the first one is served next */
    size_t used;        /* the weight of all items */
};

void fair_queue_init(struct fair_queue *q);

/* Unlinks the remaining items, which stay valid. */
void fair_queue_finish(struct fair_queue *q);

/* The admission rule for a shared limit. Any owner may fill the limit. Past it there is a reserve
 * of the same size for owners that hold nothing, or stay within an eighth of the limit. used is the
 * weight of all owners, held that of the owner who asks for weight more. */
bool fair_queue_allows(size_t limit, size_t used, size_t held, size_t weight);

/* Applies fair_queue_allows() to the items in q. */
bool fair_queue_admits(const struct fair_queue *q, struct str owner, size_t weight, size_t limit);

/* Appends item to the owner's items. The owner's name is copied. */
void fair_queue_push(struct fair_queue *q, struct fair_queue_item *item, struct str owner,
                     size_t weight);

/* No effect if item is in no queue. */
void fair_queue_remove(struct fair_queue_item *item);

/* Removes and returns the oldest item of the owner whose turn it is; NULL if q is empty. */
struct fair_queue_item *fair_queue_pop(struct fair_queue *q);

/* The weight of the owner's items. */
size_t fair_queue_held(const struct fair_queue *q, struct str owner);

/* The item to evict for a new one of owner: the oldest of the owner that holds most, which is owner
 * itself on a tie. NULL if q is empty. Linear in the number of owners. */
struct fair_queue_item *fair_queue_victim(const struct fair_queue *q, struct str owner);

/* The name of the owner of item, which must be in a queue. */
struct str fair_queue_owner_of(const struct fair_queue_item *item);

#endif
