/* Settled entries: remembers at which revision the resource of an entry had no drift, so that the
 * next reload in this process need not decode and compare the entry again. */
#ifndef CONTROL_FILE_SYNC_INIT_SETTLED_H
#define CONTROL_FILE_SYNC_INIT_SETTLED_H

#include "config/model/model.h"
#include "core/base/hmap.h"
#include "state/store/store.h"

/* A zeroed struct is empty. */
struct init_settled {
    struct hmap entries;
    uint64_t written; /* the revision of the change that wrote the entries with revision 0 */
};

void init_settled_finish(struct init_settled *s); /* leaves it empty */

/* hash is that of the entry. revision is 0 if the resource is about to be written. */
void init_settled_add(struct init_settled *s, enum model_kind kind, const char *hash,
                      struct str key, uint64_t revision);

/* If the entry's resource still has its revision, returns that and sets *key, which is borrowed from
 * s. Otherwise returns 0. */
uint64_t init_settled_find(const struct init_settled *s, struct store_read *read,
                           enum model_kind kind, const char *hash, struct str *key);

#endif
