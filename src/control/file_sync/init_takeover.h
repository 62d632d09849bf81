/* File takeover: decides whether a reload may treat this node's file as the cluster's. That is so if
 * every live node and every voter has the same resources in its file, or none
 * (docs/internals/design/cluster.md). */
#ifndef CONTROL_FILE_SYNC_INIT_TAKEOVER_H
#define CONTROL_FILE_SYNC_INIT_TAKEOVER_H

#include <jansson.h>

#include "control/file_sync/init_hash.h"
#include "core/io/timeout.h"

struct cluster;
struct config;
struct engine;
struct store;

/* The caller sets the first group of members, and zeroes the rest. */
struct init_takeover {
    const struct cluster *cluster;
    const struct engine *engine;
    struct store *store;
    const struct config *config;
    void (*done)(void *user);
    void *user;

    json_t *nodes; /* the result, for struct change_writer; NULL: the nodes do not agree */
    struct timeout timer;
    uint64_t since_ms;
    struct init_hash hash;
};

/* Calls done once, from the loop. If a node with another file has only just left, it waits a few
 * seconds: that node may be reloading too. */
void init_takeover_start(struct init_takeover *t, struct loop *loop);
void init_takeover_finish(struct init_takeover *t); /* t may be zeroed */

#endif
