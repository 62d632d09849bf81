/* Module state: what a request with modules has beside its own members. */
#ifndef PROXY_REQUEST_MODULES_BASE_MODULE_STATE_H
#define PROXY_REQUEST_MODULES_BASE_MODULE_STATE_H

#include "core/base/body_growth.h"
#include "core/shm/node_canaries.h"
#include "proxy/request/proxy_request.h"
#include "script/script.h"
#include "script/script_author.h"

struct first_event;
struct module_continuation;
struct module_events;
struct module_restart;
struct module_retry;
struct module_target;
struct module_websocket;

/* The state of a request whose program has middleware. It lives in the request's arena. */
struct module_next {
    /* Unless it is nested: the request before any module. */
    struct http_headers prepared;
    struct str query;
    struct str stripped_prefix;

    struct proxy_failure failure; /* see script_exchange.has_failure */
    bool is_awaited;              /* middleware waits for the response phase */
    struct script_routes *routes; /* see module_subrequest_end(); may be NULL */
};

/* Lives in the request's arena. It holds copies, because the request may outlive the catalog's
 * canary. */
struct module_canary {
    uint64_t key;
    struct str module;
    struct str version_of;
    struct verdict_limits limits;
    double share;        /* 0 to 1 */
    uint64_t caller;     /* a hash */
    uint64_t latency_ns; /* until the response headers; 0: there are none yet */
    bool is_canary;
    bool is_warm; /* the JavaScript engine has warmed up, so times are measured */
    bool failed;  /* a module caused a failure */
};

/* Both references last as long as the request, because the state of policies borrows from them. */
struct proxy_fallback {
    struct catalog_route *route;
    struct policy *other; /* the policies that are not in r->policy */
};

struct proxy_modules {
    struct proxy_request *request;
    uint64_t probe;              /* key of the circuit breaker that this request probes; 0: none */
    struct script_waiter waiter; /* waits for the program's top-level code */
    struct arena arena;          /* for what modules add, except bodies */
    struct script_exchange x;
    struct buf sent_bodies[SCRIPT_SIDE_COUNT]; /* module-written bodies that are being sent */
    bool pending;                              /* a call is in progress */
    bool is_partial;                           /* the upstream sent a partial body (206) */
    bool has_passed_modifiers;                 /* no requestModifier responded or failed */
    bool has_chosen_service;                   /* since the last retry */
    bool is_retrying;                          /* the current call has asked for a retry */
    uint8_t retries;                           /* by ctx.retry() */
    uint8_t repeats;                           /* on a new instance, after a call was stranded */
    struct module_retry *saved;                /* NULL: the modules never retry */
    struct first_event *opening;               /* NULL: no response was withheld */
    struct module_events *events;              /* NULL: the response is not watched */
    const struct buf *held_events;             /* those that are not sent yet; may be NULL */
    struct module_websocket *websocket;        /* NULL: they use none of the request's */
    struct module_restart *event_stream;       /* NULL: the response carries none */
    struct module_next *next;                  /* NULL: the program has no middleware */
    /* By layer: the target before its first next(). NULL: no such call has chosen one. */
    struct module_target *first_targets;
    struct str chosen_url;   /* by next(); empty: none */
    struct str client_range; /* its Range, until the request starts over without */
    struct script_outcome outcome;
    struct script_author author;
    enum script_shortage shortage; /* of that call */
    /* Only in a continuation: its parent's state, and the path that the program has fetched. */
    const struct module_continuation *continuation;
    struct str fetched_path;
    /* See module_memory.h. */
    struct body_claim *claim; /* may be NULL */
    size_t reserved;          /* for the body that is being read; 0: nothing */
    struct body_wait waited;  /* by that body */
    bool awaits_memory;
};

/* Returns the inner request of r, or NULL if none is running. */
struct proxy_request *module_state_inner(const struct proxy_request *r);

/* Returns true while middleware waits for the response of its next(). */
static inline bool module_state_is_awaited(const struct proxy_request *r)
{
    return r->segment != NULL && r->run != NULL && r->modules != NULL &&
           r->modules->next->is_awaited;
}

/* Returns the request's policies without those of the target; may be NULL. */
static inline struct policy *module_state_own_policy(const struct proxy_request *r)
{
    return r->target != NULL ? r->fallback->other : r->policy;
}

#endif
