/* Missing initial resources: warns about resources that were removed from the file but
 * remain in the store. */
#ifndef CONTROL_FILE_SYNC_INIT_MISSING_H
#define CONTROL_FILE_SYNC_INIT_MISSING_H

#include "core/base/hmap.h"
#include "state/store/store.h"

/* The set of entries in the file, by their META keys. A zeroed struct is empty. */
struct init_missing {
    struct hmap has;
    const char *name;  /* of the resources, for the message */
    bool prunes_owned; /* skip what a file wrote at its top level: pruning reports that */
};

void init_missing_finish(struct init_missing *m);
void init_missing_add(struct init_missing *m, struct str key);
bool init_missing_contains(const struct init_missing *m, struct str key);

/* Logs one line with the resources that were once applied and still exist, but are no longer in the
 * file. Skips members of set, which are deleted instead. */
void init_missing_log(const struct init_missing *m, struct store_read *read, struct str set);

#endif
