/* Set-associative slots, common to the shared-memory tables. The low bits of a key select a set,
 * and the key may use any slot in it. */
#ifndef CORE_SHM_NODE_SLOTS_H
#define CORE_SHM_NODE_SLOTS_H

#include <stddef.h>
#include <stdint.h>

enum {
    NODE_WAYS = 8, /* slots per set */
    NODE_FREE = 0, /* no key is 0 or 1: see node_segment_key() */
    NODE_BUSY = 1, /* being reassigned to another key */
};

/* Returns the first slot of the key's set, in a table of mask + 1 slots. */
static inline uint32_t node_slots_first(uint64_t key, uint32_t mask)
{
    return (uint32_t)key & mask & ~(uint32_t)(NODE_WAYS - 1);
}

/* A snapshot of one set. The table defines the ranks: a lower rank is evicted first. */
struct node_slots_set {
    uint64_t keys[NODE_WAYS];
    uint64_t ranks[NODE_WAYS];
};

/* Returns the number of slots that the key's owner holds (core/base/hash_owner.h). */
uint32_t node_slots_held(const struct node_slots_set *set, uint64_t key);

/* Picks the slot for a new key: a free one, else the lowest-ranked one of the owner that holds the
 * most, counting the new key. Returns -1 if all slots are busy. */
int node_slots_victim(const struct node_slots_set *set, uint64_t key);

/* node_slots_victim() for a set in shared memory. first_key and first_rank point to the
 * _Atomic uint64_t members of its first slot. */
int node_slots_victim_shared(const void *first_key, const void *first_rank, size_t slot_size,
                             uint64_t key);

/* Returns how many worker slots a sum must read. Most are reserved for draining workers, and never
 * used. mark is in shared memory; NULL or 0: all slots. */
static inline uint32_t node_slots_workers_used(const uint32_t *mark, uint32_t workers)
{
    const uint32_t used = mark != NULL ? __atomic_load_n(mark, __ATOMIC_SEQ_CST) : 0;
    return used != 0 && used < workers ? used : workers;
}

#endif
