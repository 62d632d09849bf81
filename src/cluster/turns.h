/* Lets nodes take turns at a key that several of them write. The node whose proposal was committed learns that first, so that its next
 * one would be the first again, and the others would have conflicts for ever. All see all conflicts: who won the last time rests when
 * another one loses. Proposals are told apart by their first key. Internal to cluster/.
 */
#ifndef CLUSTER_TURNS_H
#define CLUSTER_TURNS_H

#include "cluster/engine.h"

enum { TURNS_KEYS = 1024 };

/* Zeroed nobody rests. A key may take the place of another, which costs that one a turn. */
struct turns {
    struct turns_win {
        uint64_t key;
        uint64_t rest_until_ms;
    } wins[TURNS_KEYS];
};

/* 0: it cannot have a conflict. */
uint64_t turns_key(const struct engine_proposal *p);

/* What came of a proposal of this node. */
void turns_note_own(struct turns *t, uint64_t key, bool won);

/* One of another node had a conflict. */
void turns_note_loss(struct turns *t, uint64_t key, uint64_t rest_until_ms);

/* Before which this node should not propose it. */
uint64_t turns_next_ms(const struct turns *t, uint64_t key);

#endif
