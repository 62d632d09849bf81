#include "base/fair_queue.h"

#include <stdlib.h>

#include "base/mem.h"

enum { RESERVE_SHARES = 8 };

/* Exists while it has items. */
struct fair_queue_owner {
    struct hmap_node node;
    struct ilist_node turn;
    struct fair_queue *queue;
    struct ilist items;
    size_t held;
    char name[];
};

void fair_queue_init(struct fair_queue *q)
{
    *q = (struct fair_queue){.used = 0};
    ilist_init(&q->turns);
}

void fair_queue_finish(struct fair_queue *q)
{
    while (fair_queue_pop(q) != NULL)
        ;
    hmap_finish(&q->owners);
}

static struct fair_queue_owner *find(const struct fair_queue *q, struct str name)
{
    struct hmap_node *n = hmap_get(&q->owners, name);
    return n != NULL ? container_of(n, struct fair_queue_owner, node) : NULL;
}

static struct fair_queue_item *oldest_of(const struct fair_queue_owner *o)
{
    return container_of(o->items.head.next, struct fair_queue_item, node);
}

size_t fair_queue_held(const struct fair_queue *q, struct str owner)
{
    const struct fair_queue_owner *o = find(q, owner);
    return o != NULL ? o->held : 0;
}

bool fair_queue_allows(size_t limit, size_t used, size_t held, size_t weight)
{
    if (used + weight <= limit)
        return true;
    return used + weight <= 2 * limit && (held == 0 || held + weight <= limit / RESERVE_SHARES);
}

bool fair_queue_admits(const struct fair_queue *q, struct str owner, size_t weight, size_t limit)
{
    return fair_queue_allows(limit, q->used, fair_queue_held(q, owner), weight);
}

void fair_queue_push(struct fair_queue *q, struct fair_queue_item *item, struct str owner,
                     size_t weight)
{
    struct fair_queue_owner *o = find(q, owner);
    if (o == NULL) {
        o = mem_alloc(sizeof(*o) + owner.len);
        o->queue = q;
        ilist_init(&o->items);
        if (owner.len > 0)
            memcpy(o->name, owner.p, owner.len);
        hmap_add(&q->owners, &o->node, (struct str){o->name, owner.len});
        ilist_push(&q->turns, &o->turn);
    }
    ilist_push(&o->items, &item->node);
    item->owner = o;
    item->weight = weight;
    o->held += weight;
    q->used += weight;
}

void fair_queue_remove(struct fair_queue_item *item)
{
    struct fair_queue_owner *o = item->owner;
    if (o == NULL)
        return;
    ilist_remove(&item->node);
    item->owner = NULL;
    o->held -= item->weight;
    o->queue->used -= item->weight;
    if (!ilist_empty(&o->items))
        return;
    ilist_remove(&o->turn);
    hmap_remove(&o->queue->owners, &o->node);
    free(o);
}

struct fair_queue_item *fair_queue_pop(struct fair_queue *q)
{
    struct ilist_node *turn = ilist_pop(&q->turns);
    if (turn == NULL)
        return NULL;
    ilist_push(&q->turns, turn);
    struct fair_queue_item *item = oldest_of(container_of(turn, struct fair_queue_owner, turn));
    fair_queue_remove(item);
    return item;
}

struct fair_queue_item *fair_queue_victim(const struct fair_queue *q, struct str owner)
{
    const struct fair_queue_owner *largest = find(q, owner);
    ilist_for_each (n, &q->turns) {
        const struct fair_queue_owner *o = container_of(n, struct fair_queue_owner, turn);
        if (largest == NULL || o->held > largest->held)
            largest = o;
    }
    return largest != NULL ? oldest_of(largest) : NULL;
}

struct str fair_queue_owner_of(const struct fair_queue_item *item)
{
    return item->owner->node.key;
}
