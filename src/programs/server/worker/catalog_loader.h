/* Catalog loader: brings a worker's catalog from one revision of the store to a later one. It works
 * in time slices, so requests are served from the old revision until all of the new one is ready
 * (docs/internals/design/store.md). */
#ifndef PROGRAMS_SERVER_WORKER_CATALOG_LOADER_H
#define PROGRAMS_SERVER_WORKER_CATALOG_LOADER_H

#include "core/io/ipc.h"

struct catalog;
struct catalog_loader;
struct node_segment;
struct scoreboard_worker;
struct store_read;

struct catalog_loader_options {
    struct catalog *catalog;        /* borrowed, like all pointers here */
    struct node_segment *node;      /* to reset the breakers of deleted routes; may be NULL */
    struct scoreboard_worker *page; /* for the heartbeat */
    /* Returns a snapshot of the latest state, or NULL. */
    struct store_read *(*begin_snapshot)(void *user);
    /* Called when the catalog has reached a revision. */
    void (*on_served)(void *user, uint64_t revision);
    /* Called when a read has failed. No change is served until catalog_loader_load_all() succeeds. */
    void (*on_failed)(void *user);
    void *user;
};

struct catalog_loader *catalog_loader_create(struct loop *loop,
                                             const struct catalog_loader_options *options);
void catalog_loader_destroy(struct catalog_loader *l);

/* Drops the queued changes and loads the whole store at once. Returns false, with no change, if
 * the store cannot be read. */
bool catalog_loader_load_all(struct catalog_loader *l) __attribute__((warn_unused_result));

/* Returns the revision of the last change that was queued or loaded. */
uint64_t catalog_loader_last_revision(const struct catalog_loader *l);

/* Queues the change that follows that revision. keys has count well-formed keys of a MESSAGE_STATE.
 * A small change is usually served when the call returns. */
void catalog_loader_add(struct catalog_loader *l, uint64_t revision, struct ipc_reader keys,
                        uint64_t count);

/* Loads the queued changes at once, as far as they can be loaded. */
void catalog_loader_complete(struct catalog_loader *l);

#endif
