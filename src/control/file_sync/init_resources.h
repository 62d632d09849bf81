/* The resources of the server's file: applied at startup if an entry is new or differs from its last
 * applied version. Top-level entries are also restored after others changed them. The store keeps a
 * hash of each entry, and a record of what the file wrote (state/change/apply/change_writer.h). */
#ifndef CONTROL_FILE_SYNC_INIT_RESOURCES_H
#define CONTROL_FILE_SYNC_INIT_RESOURCES_H

#include "config/file/config.h"
#include "control/cluster/join/node_identity.h"
#include "control/file_sync/init_hash.h"
#include "control/file_sync/init_settled.h"
#include "state/change/pipeline/change.h"

/* META key of the hash of the file with top-level entries that a cluster node applied last. */
#define INIT_RESOURCES_LAST_FILE STR("init\0last-file")

/* Called once; e is NULL on success. */
typedef void (*init_resources_done)(void *user, const struct err *e);

/* What a check finds. */
struct init_resources_check {
    json_t *removed; /* as in struct change_writer */
    bool has_broken_module;
};

/* What happens if the store lacks a secret that the file declares. */
enum init_resources_lack {
    INIT_RESOURCES_WAIT, /* the file is applied without it */
    INIT_RESOURCES_REJECT,
    INIT_RESOURCES_INVENT, /* a placeholder is stored: only in an offline gateway */
};

struct init_resources_request {
    struct change_sink *sink;
    struct store *store;
    const struct config *config;
    const char *node; /* the cluster node that has this file; NULL: there is no cluster */
    const struct init_hash *file_hash; /* of the node's resources; NULL without a cluster */
    struct init_settled *settled;      /* of the last run, and replaced by this one; may be NULL */
    /* The file may be stale. Only restores what no other file has written since, and records the
     * applied entries that have no record yet, so that a later file can remove them. Never fails. */
    bool only_records;
    /* NULL, or all nodes agree on this file (control/file_sync/init_takeover.h), so it is not
     * stale. */
    const json_t *nodes;
    /* NULL, or the store is a copy, so the log says what would happen. */
    struct init_resources_check *check;
    /* Only one file has written the store, and none will follow this one. So an unchanged entry has
     * no drift, and needs no new record. */
    bool is_pristine;
    enum init_resources_lack lack;
};

/* Creates the "default" namespace on the first start (unless disabled) and applies the entries as
 * one change. Before it calls done, it logs all problems and the resources that were removed from
 * the file. config must stay valid until then. */
void init_resources_run(const struct init_resources_request *request, init_resources_done done,
                        void *user);

/* Changes nothing, and passes the differences between the store and the top-level entries to
 * init_drift_report_restored(). */
void init_resources_audit(struct store *store, const struct config *config, const char *node);

/* Returns what messages call the resources of config. */
const char *init_resources_name(const struct config *config);

/* Returns the hash of the entry that any file last applied to a store key; empty if there is none. */
struct str init_resources_applied_hash(struct store_read *read, struct str key);

/* Returns the slot of the writer records of a node's file. node is as in the request. */
enum { INIT_RESOURCES_SLOT_SIZE = NODE_IDENTITY_NAME_SIZE + 8 };
struct str init_resources_slot(const char *node, char out[INIT_RESOURCES_SLOT_SIZE]);

#endif
