/* API watch: lists one kind of object, then follows its changes until it is destroyed. It retries
 * every failure, and lists again when its resourceVersion has expired. */
#ifndef KUBE_CLIENT_API_WATCH_H
#define KUBE_CLIENT_API_WATCH_H

#include <jansson.h>

#include "base/str.h"

struct api_client;
struct api_watch;

/* The callbacks come from the loop, borrow the object, and must not destroy the watch. */
struct api_watch_events {
    /* A list puts every object that exists. One that fails begins again without an end. A CRD that
     * the API server does not know has an empty list. */
    void (*begin_list)(void *user);
    void (*end_list)(void *user);
    void (*put)(void *user, json_t *object);
    void (*remove)(void *user, json_t *object);
    void (*resume)(void *user); /* the watch is current again */
};

struct api_watch_options {
    struct api_client *client;
    struct str path;    /* of the collection; copied */
    const char *name;   /* for the log; borrowed */
    bool metadata_only; /* the server sends nothing else */
    bool is_custom;     /* the kind has a CRD, which may be missing */
    uint64_t timeout_ms;
    const struct api_watch_events *events;
    void *user;
};

struct api_watch_stats {
    bool is_listed;  /* a list has ended, and no other has begun */
    bool is_current; /* and nothing has failed or expired since the last list or watch began */
    uint64_t lists;
    uint64_t events;
};

struct api_watch *api_watch_create(const struct api_watch_options *options);
void api_watch_destroy(struct api_watch *w);

const struct api_watch_stats *api_watch_stats(const struct api_watch *w);

#endif
