/* Module circuit breakers: routes whose modules are disabled on this node because they got workers
 * killed or kept hitting limits, and the failure counts that lead there. A key identifies the code
 * of a route (script_program_fingerprint()), so a changed module or route starts clean. Unused
 * entries are evicted when their slot is needed. */
#ifndef NODE_NODE_BREAKERS_H
#define NODE_NODE_BREAKERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/str.h"

enum { NODE_BREAKERS_ROUTE_SIZE = 256, NODE_BREAKERS_MODULE_SIZE = 104 };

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
    NODE_BREAKERS_KILLS, /* killed workers */
    NODE_BREAKERS_STOPS, /* calls stopped by a limit */
};

struct node_breakers_target {
    uint64_t key;
    struct str route; /* "namespace/name" */
    struct str module;
};

/* A disabled route. */
struct node_breakers_info {
    char route[NODE_BREAKERS_ROUTE_SIZE];
    char module[NODE_BREAKERS_MODULE_SIZE];
    uint64_t since_ms; /* Unix time */
    enum node_breakers_reason reason;
    uint32_t count; /* number of kills or stops */
};

/* Records a killed worker. Returns true if this disables the route, at max_kills kills within
 * window_ms. max_kills 0 means never. */
bool node_breakers_record_kill(struct node_breakers *s, const struct node_breakers_target *target,
                               uint32_t max_kills, uint64_t window_ms, uint64_t now_ms);

/* Disables the route. Returns false if it is already disabled or no slot is available. */
bool node_breakers_disable(struct node_breakers *s, const struct node_breakers_target *target,
                           enum node_breakers_reason reason, uint32_t count, uint64_t now_ms);

/* Returns true if any route was ever disabled. Costs one load. */
bool node_breakers_any_tripped(const struct node_breakers *s);

/* Fills *ret and returns true if the route is disabled. */
bool node_breakers_get(const struct node_breakers *s, uint64_t key, struct node_breakers_info *ret);

/* Re-enables all disabled versions of a route ("namespace/name") except except_key (0: none), and
 * resets their counts. Returns how many were enabled. */
uint32_t node_breakers_enable(struct node_breakers *s, struct str route, uint64_t except_key,
                              uint64_t now_ms);

/* Reads slot n, for listing. Returns false unless it holds a disabled route. */
bool node_breakers_at(const struct node_breakers *s, uint32_t n, struct node_breakers_info *ret);
uint32_t node_breakers_slots(const struct node_breakers *s);

#endif
