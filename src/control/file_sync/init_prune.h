/* File pruning: deletes the resources and the set members that the file lacks. */
#ifndef CONTROL_FILE_SYNC_INIT_PRUNE_H
#define CONTROL_FILE_SYNC_INIT_PRUNE_H

#include <stddef.h>

struct init_attempt;

/* Adds the deletions to a, which must have all entries. entries is their number: a set keeps its
 * members if there are none. */
void init_prune(struct init_attempt *a, size_t entries);

#endif
