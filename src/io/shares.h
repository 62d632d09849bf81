/* Fair shares of a fixed-size pool in one process. A tenant gets another slot only while it holds
 * fewer than are free: one tenant gets half of the pool at most, and two leave a third.
 */
#ifndef IO_SHARES_H
#define IO_SHARES_H

#include "base/hmap.h"

struct share;

/* Zeroed at first. It holds no memory while no slot is taken. */
struct shares {
    struct hmap tenants;
    uint32_t used;
};

/* Takes a slot of a pool that has size slots. NULL: the tenant has its share. */
struct share *shares_take(struct shares *s, struct str tenant, uint32_t size);

/* Returns one slot. */
void shares_give(struct shares *s, struct share *share);

/* The number of slots that a tenant holds. */
uint32_t shares_held(const struct share *share);
uint32_t shares_held_by(const struct shares *s, struct str tenant);

#endif
