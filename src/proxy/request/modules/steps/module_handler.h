/* Module handler: a request's use of a catalog_handler. It has its own run and its own view of the
 * request, so it is independent of the route's chain. Any failure gives 503. */
#ifndef PROXY_REQUEST_MODULES_STEPS_MODULE_HANDLER_H
#define PROXY_REQUEST_MODULES_STEPS_MODULE_HANDLER_H

#include "proxy/request/proxy_request.h"

struct catalog_handler;

/* Initially zeroed. */
struct module_handler {
    struct proxy_request *request;
    const struct catalog_handler *config;
    struct route_modules *program; /* a reference */
    struct script_waiter waiter;   /* waits for the program's top-level code */
    uint64_t probe;                /* key of the circuit breaker that it probes; 0: none */
    uint64_t identity;             /* of program, for handler_cache.h */
    uint64_t revision;             /* handler_cache_revision() when the run began */
    struct arena arena;            /* for what the module adds */
    struct script_exchange x;
    struct script_run *run;        /* NULL: not begun */
    bool pending;                  /* a call is in progress */
    struct script_outcome outcome; /* of the last call; its text is in the arena */
};

/* Loads the module. Call it again after PROXY_SUSPEND. */
enum proxy_action module_handler_link(struct module_handler *h, struct proxy_request *r,
                                      struct catalog_handler *config);

/* Begins a run that sees a copy of headers, and ends the previous run. Returns false at an arena's
 * limit. */
bool module_handler_begin(struct module_handler *h, const struct http_headers *headers)
    __attribute__((warn_unused_result));

/* Starts a call. text is for js/runtime/policy_handlers.ts, and must stay valid during the call. */
void module_handler_call(struct module_handler *h, struct str text);

/* Returns PROXY_NEXT once the call has succeeded. Fails the request if the call has failed, or has
 * rejected it. challenge is as for module_reject_fail(). */
enum proxy_action module_handler_await(struct module_handler *h, struct str challenge);

/* Removes the first line from *text, a result of js/runtime/policy_handlers.ts, and returns it. */
struct str module_handler_next_line(struct str *text);

/* The same for a line with the time of reuseUntil(). Returns 0 if the handler did not call it. */
int64_t module_handler_next_time(struct str *text);

/* Fails the request because the result of a call is invalid. */
enum proxy_action module_handler_fail(struct module_handler *h, struct str detail);

/* Ends the run. A pending call continues, because other requests may await its promises. */
void module_handler_end(struct module_handler *h);

/* Releases everything, including the arena. Idempotent. */
void module_handler_finish(struct module_handler *h);

#endif
