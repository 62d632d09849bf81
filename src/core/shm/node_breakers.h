/* Module circuit breakers: routes whose modules are disabled on this node, and the failure counts
 * that lead there. Killed workers disable a route for all clients, until a probe succeeds. Calls
 * that keep hitting limits disable it for their client, for a pause. Each trip in a row doubles the
 * pause.
 *
 * A key identifies the code of a route (route_modules_fingerprint()), so a changed module or route
 * starts clean. Unused entries are evicted when their slot is needed. Times are Unix time. */
#ifndef CORE_SHM_NODE_BREAKERS_H
#define CORE_SHM_NODE_BREAKERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/base/str.h"

enum { NODE_BREAKERS_ROUTE_SIZE = 256, NODE_BREAKERS_MODULE_SIZE = 103 };

struct node_breakers_table;

/* A view of the shared table. */
struct node_breakers {
    struct node_breakers_table *table;
    uint32_t mask;
};

size_t node_breakers_size(uint32_t slots);
void node_breakers_attach(struct node_breakers *s, void *memory, uint32_t slots);

/* Formats "namespace/name" into out, truncated to fit, and returns it. A slash or backslash in the
 * namespace is escaped with a backslash, so that namespaces cannot collide. */
struct str node_breakers_format_route(struct str ns, struct str name,
                                      char out[NODE_BREAKERS_ROUTE_SIZE]);

/* The scheduled runs of a module count as a route with this prefix and the module's name. */
#define NODE_BREAKERS_CRON "cron:"

/* Formats that route name into out, truncated to fit, and returns it. */
struct str node_breakers_format_cron(struct str module, char out[NODE_BREAKERS_ROUTE_SIZE]);

/* Splits a string of node_breakers_format_route() in place. The results point into it. */
void node_breakers_split_route(char *route, struct str *ns, struct str *name);

enum node_breakers_reason {
    NODE_BREAKERS_KILLS, /* killed workers: disabled for all clients */
    NODE_BREAKERS_STOPS, /* calls stopped by a limit: disabled for one client */
};

struct node_breakers_target {
    uint64_t key;
    struct str route; /* "namespace/name" */
    struct str module;
    uint64_t backoff_ms; /* the first pause; 0: it stays disabled */
};

/* The kind of node_segment_key() for clients. */
enum { NODE_BREAKERS_CLIENT = 'B' };

/* Returns the key of one client in the code that key identifies. client is a node_segment_key(). */
uint64_t node_breakers_client_key(uint64_t key, uint64_t client);

/* A disabled route. */
struct node_breakers_info {
    char route[NODE_BREAKERS_ROUTE_SIZE];
    char module[NODE_BREAKERS_MODULE_SIZE];
    uint64_t since_ms;
    uint64_t until_ms; /* end of the pause; 0: it has none */
    enum node_breakers_reason reason;
    uint32_t count;   /* number of kills or stops */
    uint32_t clients; /* that it is disabled for; 0: all */
};

/* Records a killed worker. Returns true if this disables the route, at max_kills kills within
 * window_ms. max_kills 0 means never. A kill during a probe doubles the pause. */
bool node_breakers_record_kill(struct node_breakers *s, const struct node_breakers_target *target,
                               uint32_t max_kills, uint64_t window_ms, uint64_t now_ms);

/* Disables the route. Returns false if it is already disabled or no slot is available. */
bool node_breakers_disable(struct node_breakers *s, const struct node_breakers_target *target,
                           enum node_breakers_reason reason, uint32_t count, uint64_t now_ms);

/* Returns true if any route was ever disabled. Costs one load. */
bool node_breakers_any_tripped(const struct node_breakers *s);

/* Fills *ret and returns true if the route is disabled. */
bool node_breakers_get(const struct node_breakers *s, uint64_t key, uint64_t now_ms,
                       struct node_breakers_info *ret);

/* Returns true for one caller once the pause of a disabled route has ended. That caller may run the
 * route's code. If it reports no success and no worker is killed, another follows in 10 s. */
bool node_breakers_begin_probe(struct node_breakers *s, uint64_t key, uint64_t now_ms);

/* Enables the route after a successful probe. The kills remain counted for another window, so that
 * a single one disables it again. Returns false if it is not waiting for a probe. */
bool node_breakers_end_probe(struct node_breakers *s, uint64_t key, uint64_t now_ms);

/* Re-enables all disabled versions of a route ("namespace/name") except except_key (0: none) and
 * its clients, and resets their counts. Returns how many were enabled. */
uint32_t node_breakers_enable(struct node_breakers *s, struct str route, uint64_t except_key,
                              uint64_t now_ms);

/* Reads slot n, for listing. Returns false unless it holds a disabled route. The clients of a
 * route are reported together, in the first of their slots. */
bool node_breakers_at(const struct node_breakers *s, uint32_t n, uint64_t now_ms,
                      struct node_breakers_info *ret);
uint32_t node_breakers_slots(const struct node_breakers *s);

#endif
