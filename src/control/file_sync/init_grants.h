/* File grants: the users, keys and open exceptions of the sites in a cluster node's file. The node
 * records them, so that its next file adds only new ones. An old one that the store lacks was revoked
 * by the file of another node (docs/internals/design/configuration.md). */
#ifndef CONTROL_FILE_SYNC_INIT_GRANTS_H
#define CONTROL_FILE_SYNC_INIT_GRANTS_H

#include "config/model/model.h"
#include "core/base/buf.h"
#include "state/store/store.h"

#define INIT_GRANTS_PREFIX STR("init\0grants\0")

struct init_grants {
    struct buf key;   /* of the node's record in META */
    struct buf value; /* the record for the current file */
    json_t *withheld; /* a set of fingerprints; NULL: the struct is zeroed, and withholds nothing */
};

/* Reads the record of a writer's previous file. */
void init_grants_init(struct init_grants *g, struct store_read *read, struct str slot);
void init_grants_finish(struct init_grants *g);

struct init_grants_entry {
    struct model_ref ref;
    const json_t *fields; /* as in the file */
    const char *hash;     /* of fields */
    bool has_late_tag;    /* see init_sites.h */
    bool was_applied;     /* a file wrote the resource, and none has deleted it since */
};

/* Records an entry if it is a grant. Returns true if the previous file had that grant too, and it is
 * no longer in effect. */
bool init_grants_add(struct init_grants *g, const struct init_grants_entry *e);

#endif
