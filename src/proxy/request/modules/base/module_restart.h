/* Restarts of long connections: closes the WebSockets and event streams of a program once their
 * route no longer runs it, or inherits other policies. So a changed guard reaches clients that are
 * already connected. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_RESTART_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_RESTART_H

#include "proxy/request/proxy_request.h"

struct module_restart_group;

struct module_restart_kind {
    /* Tells the client to reconnect. Must not end any request before it returns. */
    void (*close)(struct proxy_request *r);
    bool closes_on_drain;
};

/* Embedded in its owner, zeroed. */
struct module_restart {
    struct proxy_request *request;
    struct module_restart_group *group; /* NULL: it is not tracked, or was closed */
    struct ilist_node node;
};

/* Borrows kind. */
void module_restart_track(struct module_restart *m, struct proxy_request *r,
                          const struct module_restart_kind *kind);

/* No effect if m is not tracked. */
void module_restart_untrack(struct module_restart *m);

/* Begins to close the connections of a proxy that is draining. */
void module_restart_drain(struct proxy *p);

/* Frees p->restarts. */
void module_restart_stop(struct proxy *p);

#endif
