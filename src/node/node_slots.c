#include "node/node_slots.h"

#include "base/hash_owner.h"

uint32_t node_slots_held(const struct node_slots_set *set, uint64_t key)
{
    uint32_t held = 0;
    for (int i = 0; i < NODE_WAYS; i++)
        held += set->keys[i] > NODE_BUSY && hash_owner_of(set->keys[i]) == hash_owner_of(key);
    return held;
}

int node_slots_victim(const struct node_slots_set *set, uint64_t key)
{
    int victim = -1;
    uint32_t most = 0;
    for (int i = 0; i < NODE_WAYS; i++) {
        if (set->keys[i] == NODE_FREE)
            return i;
        if (set->keys[i] == NODE_BUSY)
            continue;
        const uint32_t held = node_slots_held(set, set->keys[i]) +
                              (hash_owner_of(set->keys[i]) == hash_owner_of(key));
        if (held > most || (held == most && set->ranks[i] < set->ranks[victim])) {
            victim = i;
            most = held;
        }
    }
    return victim;
}
