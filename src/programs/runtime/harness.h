/* Harness: runs modules without a server. It has an event loop, a VM with the configured limits,
 * and in-memory state and cache. Requests go through the real proxy
 * (programs/runtime/harness_route.h). */
#ifndef PROGRAMS_RUNTIME_HARNESS_H
#define PROGRAMS_RUNTIME_HARNESS_H

#include "config/file/config.h"
#include "http/fetch/fetch.h"
#include "programs/runtime/memory_state.h"
#include "proxy/policies/cache/cache_api.h"
#include "proxy/setup/module_cache.h"
#include "proxy/setup/module_metrics.h"
#include "script/script.h"

struct compiler_client;
struct http_client;
struct loop;
struct protected_listener;
struct resolver;

struct harness {
    struct loop *loop;
    const struct config *config;
    struct script_vm *vm;
    struct memory_state state;
    struct module_cache cache; /* node is NULL if creating it failed (already reported) */
    struct cache_api cache_api;
    struct module_metrics metrics;
    struct pubsub_hub *pubsub;
    struct node_segment *quotas; /* holds only the quota table; NULL like cache.node */
    /* for JSON Schema; NULL if it failed to start (already reported) */
    struct compiler_client *validator;
    struct resolver *resolver;
    struct tcp_client_pool *sockets; /* NULL in server mode */
    struct http_client *client;      /* for real upstreams */
    struct fetch_options fetch;
    uint64_t entries; /* counts entries into and exits from JavaScript */
    /* Serves "dgate/tool". Set it before harness_open(). */
    void (*tool)(void *user, struct str args, script_state_done done, void *done_user);
    void *tool_user;
    const struct protected_listener *denied; /* set before harness_open(); borrowed, may be NULL */
    /* Routes enforce their limits, cache responses and call identity providers, with the tables of
     * cache.node. Do not call harness_clear() then. */
    bool is_gateway;
};

/* Initializes a zeroed harness, in which tool, tool_user and denied may be set. Borrows config.
 * Forks the validator, and then starts using JavaScriptCore. */
void harness_open(struct harness *s, const struct config *config);

/* Closes the harness. Destroy all routes first. */
void harness_close(struct harness *s);

/* Empties the state, the cache, the metrics and the quota counts. */
void harness_clear(struct harness *s);

/* Runs the loop until is_done returns true. pump is called before the loop waits. It advances work
 * that the loop cannot see (in-memory exchanges), and returns true if it made progress. */
void harness_run(struct harness *s, bool (*pump)(void *user), bool (*is_done)(void *user),
                 void *user);

/* Loads a configuration file (NULL: the defaults), which the caller destroys. Prints the error and
 * returns NULL if it is invalid. Also directs log lines of level and above to standard error. */
struct config *harness_config(const char *file, enum log_level level);

#endif
