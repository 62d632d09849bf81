/* Balance set: a set of endpoints of one service, as a bitmap of their indexes. */
#ifndef UPSTREAM_BALANCE_H
#define UPSTREAM_BALANCE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { BALANCE_MAX = 4096 };

/* An invalid endpoint index. */
#define BALANCE_NONE SIZE_MAX

struct balance_set {
    uint64_t bits[BALANCE_MAX / 64];
};

static inline bool balance_set_has(const struct balance_set *s, size_t i)
{
    return (s->bits[i / 64] >> (i % 64) & 1) != 0;
}

static inline void balance_set_add(struct balance_set *s, size_t i)
{
    s->bits[i / 64] |= (uint64_t)1 << (i % 64);
}

static inline void balance_set_remove(struct balance_set *s, size_t i)
{
    s->bits[i / 64] &= ~((uint64_t)1 << (i % 64));
}

#endif
