/* The resources of the server's file: applied at startup if an entry is new or differs from its last
 * applied version. Top-level entries are also restored after others changed them. The store keeps a
 * hash of each entry, and a record of what the file wrote (change/apply/change_writer.h). */
#ifndef SERVER_INIT_INIT_RESOURCES_H
#define SERVER_INIT_INIT_RESOURCES_H

#include "change/pipeline/change.h"
#include "config/config.h"

/* Called once; e is NULL on success. */
typedef void (*init_resources_done)(void *user, const struct err *e);

/* Creates the "default" namespace on the first start (unless disabled) and applies the entries as
 * one change. Before it calls done, it logs all problems and the resources that were removed from
 * the file. config must stay valid until then. */
void init_resources_apply(struct change_sink *sink, struct store *store,
                          const struct config *config, init_resources_done done, void *user);

struct init_resources_request {
    struct change_sink *sink;
    struct store *store;
    const struct config *config;
    const char *node;      /* the cluster node that has this file; NULL: there is no cluster */
    const char *file_hash; /* of the node's resources; NULL without a cluster */
    /* The file may be stale. Only restores what no other file has written since, and records the
     * applied entries that have no record yet, so that a later file can remove them. Never fails. */
    bool only_records;
    bool is_check; /* the store is a copy, so the log says what would happen */
};

/* Like init_resources_apply(). */
void init_resources_run(const struct init_resources_request *request, init_resources_done done,
                        void *user);

/* Returns what messages call the resources of config. */
const char *init_resources_name(const struct config *config);

#endif
