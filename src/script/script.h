/* Module engine API: runs JavaScript on a worker's requests. A process has one VM, started by the
 * first program, one realm per namespace, and one program (linked modules) per route.
 *
 * script/ does not depend on the proxy. A request is a struct script_exchange that both sides read
 * and write. Modules reach all other services, except fetch, through struct script_host. */
#ifndef SCRIPT_SCRIPT_H
#define SCRIPT_SCRIPT_H

#include "config/model/model.h"
#include "core/base/arena.h"
#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/base/ilist.h"
#include "core/base/log.h"
#include "core/codec/http/http_head.h"
#include "script/source_location.h"

struct fetch_options;
struct http_client;
struct loop;
struct pubsub_hub;
struct script_clock;
struct script_http_cache;
struct script_metrics;
struct script_vm;
struct script_bindings;
struct route_modules;
struct script_log_fields;
struct script_quotas;
struct script_rate;
struct script_rate_result;
struct script_run;
struct tcp_client_pool;
struct websocket;
struct websocket_stats;

/* Module limits: symbol, and name in errors, logs and metrics. */
#define SCRIPT_LIMITS(X)                                                                           \
    X(CPU, cpu)                                                                                    \
    X(WALL, wall)                                                                                  \
    X(HEAP, heap)                                                                                  \
    X(BODY, body)                                                                                  \
    X(FETCHES, fetches)                                                                            \
    X(TIMERS, timers)                                                                              \
    X(LOG, log)                                                                                    \
    X(QUEUE, queue)

enum script_limit {
#define X(symbol, name) SCRIPT_LIMIT_##symbol,
    SCRIPT_LIMITS(X)
#undef X
        SCRIPT_LIMIT_COUNT,
};

/* Returns "cpu", ...; "" for SCRIPT_LIMIT_COUNT. */
const char *script_limit_name(enum script_limit limit);

/* Reasons for which the top-level variables of a namespace's modules are reset. */
enum script_reset {
    SCRIPT_RESET_EVICTED,    /* its realm was idle, and there were too many */
    SCRIPT_RESET_RELEASED,   /* it retained the most when the heap limit was exceeded */
    SCRIPT_RESET_RECYCLED,   /* the whole JavaScript engine instance was recycled */
    SCRIPT_RESET_TERMINATED, /* only those of a route, in which a limit terminated a run */
    SCRIPT_RESET_COUNT,
};

struct script_limits {
    uint64_t cpu_ms;     /* CPU time per call, including the microtasks that follow it */
    uint64_t wall_ms;    /* time until the call's promise settles */
    uint64_t idle_ms;    /* time between chunks of a body that a module streams; 0: unlimited */
    uint64_t heap_bytes; /* for the whole VM */
    size_t body_max;     /* size of a body that a module reads or writes */
    uint32_t fetches;    /* per request */
    uint32_t timers;     /* concurrent timers per request */
    uint32_t log_rate;   /* lines per second and module */
    /* Server-wide settings that a module cannot override. */
    uint32_t wait_until_max; /* requests whose ctx.waitUntil() work outlives the response */
    uint32_t raise_max;      /* factor by which a module may raise the limits above; 0 means 1 */
    uint32_t websockets_max; /* open WebSockets of a namespace */
    uint64_t cpu_ceiling_ms; /* upper bound for any module's cpu_ms; 0: none */
    uint64_t startup_ms;     /* CPU time of top-level code, if that is more than cpu_ms */
    uint64_t burst_ms;       /* burst allowance of a namespace (cpu_burst.h) */
    uint32_t stops_max;      /* cpu or heap terminations that trip the circuit breaker; 0: never */
    uint64_t stops_window_ms;
    uint32_t contexts_max; /* realms, above which idle ones are evicted; 0: unlimited */
    size_t buffers_max;    /* hard limit of all array buffers (jsc/heap_ledger.h); 0: none */
    uint64_t queue_ms;     /* backlog of a namespace above which it sheds load; 0: never */
    size_t wasm_bytes;     /* WebAssembly memories and tables of one module */
};

/* State operations, as args -> result. Both are JSON, in the format of the module API. */
enum script_state_op {
    /* A read has "namespace" in its args if that is not the module's own. */
    SCRIPT_GET_COLLECTION,    /* {"name"} -> collection or null */
    SCRIPT_GET_DOCUMENT,      /* {"id","collection"} -> document or null */
    SCRIPT_GET_DOCUMENTS,     /* {"collection","limit","offset"} -> array */
    SCRIPT_PUT_COLLECTION,    /* collection -> the stored collection */
    SCRIPT_PUT_DOCUMENT,      /* {"id","collection","data"} -> the stored document */
    SCRIPT_DELETE_COLLECTION, /* {"name"} -> null */
    SCRIPT_DELETE_DOCUMENT,   /* {"id","collection"} -> null */

    SCRIPT_GET_SECRET,  /* {"name"} -> its data or null; a read */
    SCRIPT_GET_SECRETS, /* {} -> {name: data}; a read */

    /* Replicated key-value storage. ttl is in seconds; 0 or absent: no expiry. */
    SCRIPT_STORAGE_GET,    /* {"key"} -> value or null; a read */
    SCRIPT_STORAGE_LIST,   /* {"prefix","after","limit"} -> [{"key","value"}]; a read */
    SCRIPT_STORAGE_READ,   /* {"key"} -> value or null; a linearizable read */
    SCRIPT_STORAGE_PUT,    /* {"key","value","ttl"} -> null */
    SCRIPT_STORAGE_DELETE, /* {"key"} -> whether the key existed */
    /* {"key","expected","value","ttl"} -> whether the value matched (null: absent) */
    SCRIPT_STORAGE_COMPARE,
    SCRIPT_STORAGE_INCREMENT, /* {"key","by","ttl"} -> the new number */
    SCRIPT_STORAGE_USAGE,     /* {} -> {"entries","maxEntries","bytes","maxBytes"} */

    SCRIPT_TOOL = 1000, /* not available to modules: see script_host.tool */
};

/* The error of storage calls on a pod that lacks the shared state. */
#define SCRIPT_STATE_NOT_LOADED "the shared state is not available on this pod"

/* Returns true if op only reads this node's data, and so completes synchronously. */
bool script_state_is_read(enum script_state_op op);

/* A state request. It is borrowed for the duration of the call that receives it. */
struct script_state_request {
    enum script_state_op op;
    struct str ns; /* the module's namespace */
    struct str module;
    struct str args;
};

/* Identifies the running code, for logs and the scoreboard. Valid during the callback. */
struct script_call_site {
    struct str ns;
    struct str route;    /* "": not the code of a program */
    struct str module;   /* "": unknown */
    struct str function; /* "requestHandler", "(top-level code)", ... */
    uint64_t program;    /* route_modules_fingerprint(); 0: none */
    struct str request;  /* request ID; "": none */
    struct str trace;    /* trace ID of the request; "": none */
    struct str label;    /* of a log line: what people see of the module; "": its name */
};

/* A log line from or about a module. */
struct script_line {
    enum log_level level;
    struct str text;
    struct source_location at;
    struct str values; /* the objects passed to console, as a JSON array; "": none */
};

/* On success error is NULL; on failure result is empty. Both are valid during the call. */
typedef void (*script_state_done)(void *user, struct str result, const struct err *error);

enum script_function {
    SCRIPT_FETCH_UPSTREAM,
    SCRIPT_REQUEST_MODIFIER,
    SCRIPT_RESPONSE_MODIFIER,
    SCRIPT_ERROR_HANDLER,
    SCRIPT_REQUEST_HANDLER,
    SCRIPT_FUNCTION_COUNT,
    SCRIPT_TOP_LEVEL = SCRIPT_FUNCTION_COUNT, /* not a function: runs when a module is loaded */
    SCRIPT_REQUEST_FINISHED = 6,              /* not a chain: see script_finish_begin() */
    SCRIPT_EVENT = 7, /* the onEvent of watchEvents(); a result that is not empty drops the event */
    /* The only function of a program that a policy selects (js/runtime/policy_handlers.ts). */
    SCRIPT_AUTHENTICATE = 8,
    SCRIPT_UPSTREAM_MODIFIER = 9,
    /* These have no request: script_scheduled.h, js/runtime/scheduled.ts. */
    SCRIPT_PRESENT = 13, /* of a DNS provider, like the next */
    SCRIPT_CLEANUP = 14,
    SCRIPT_SCHEDULED = 15,
    SCRIPT_BACKGROUND = 20, /* not a function: see script_background.h */
};

/* Returns true for the functions that a request waits for, and that may reject it. */
static inline bool script_function_decides(enum script_function f)
{
    return f < SCRIPT_FUNCTION_COUNT || f == SCRIPT_AUTHENTICATE || f == SCRIPT_UPSTREAM_MODIFIER;
}

/* Statistics of a finished call of a module function. Valid during the callback. */
struct script_call {
    struct str ns;
    struct str module;
    enum script_function function;
    uint64_t duration_ns; /* until its promise settled */
    uint64_t cpu_ns;      /* part of the duration spent in JavaScript */
    bool failed;
    uint64_t *scratch; /* SCRIPT_CALL_SCRATCH words per function for the host's use; initially 0 */
};
enum { SCRIPT_CALL_SCRATCH = 2 };

struct body_budget;

struct script_host {
    void *user;
    /* Executes a state request. Calls done exactly once, on the loop, possibly before returning. */
    void (*state)(void *user, const struct script_state_request *request, script_state_done done,
                  void *done_user);
    /* Serves the module "dgate/tool", which uploaded modules cannot import. Completes like state.
     * NULL: that module does not exist. */
    void (*tool)(void *user, struct str args, script_state_done done, void *done_user);
    /* Writes a log line. Lines that modules print are already filtered by log_level. */
    void (*log)(void *user, const struct script_call_site *from, const struct script_line *line);
    enum log_level log_level;
    /* Called before JavaScript runs, and with NULL afterwards. Used for the scoreboard. */
    void (*running)(void *user, const struct script_call_site *what);
    /* A long run of JavaScript has advanced or ended, so the thread does not hang. Must be
     * async-signal-safe. May be NULL. */
    void (*progressed)(void *user);
    /* Records statistics. May be called while JavaScript runs. May be NULL. */
    void (*called)(void *user, const struct script_call *call);
    /* Trips the circuit breaker: limits terminated too many of a client's calls in a program. */
    void (*trip_breaker)(void *user, const struct script_call_site *site, struct str client,
                         uint32_t stops);
    /* The JavaScript engine was recycled. The host must release existing programs and recreate them
     * on demand. */
    void (*recycled)(void *user);
    /* Like recycled, for the programs of one namespace. May be NULL. */
    void (*retired)(void *user, struct str ns);
    /* The modules of a namespace are reset because of the heap limit. bytes is what they retain.
     * May be NULL. */
    void (*over_heap)(void *user, struct str ns, size_t bytes);
    /* A route's modules are reloaded because a limit terminated a run. May be NULL. */
    void (*discarded)(void *user, struct str ns, struct str route);
    /* A full connection pool has rejected a fetch() of that namespace. May be NULL. */
    void (*fetch_shed)(void *user, struct str ns, const char *reason);
    /* Requests of that namespace leave their sockets open. May be NULL. */
    void (*sockets_leaked)(void *user, struct str ns, const char *reason);
    /* A program has loaded the module that site names, whose compiled code is js. why is what is
     * wrong with its exports, or empty. May be NULL. */
    void (*export_fault)(void *user, const struct script_call_site *site, struct str js,
                         struct str why);
    /* Use the fair queue. Otherwise JavaScript always runs at once. */
    bool is_fair;
    /* Synchronous state() for operations that script_state_is_read() accepts. Appends the result,
     * or returns false and fills e. */
    bool (*state_sync)(void *user, const struct script_state_request *request, struct buf *out,
                       struct err *e);
    /* The node's module cache; values are JSON. cache_get appends the value, or returns false on a
     * miss. ttl_s is in seconds; negative: until evicted. cache_set fills e if it returns false. */
    bool (*cache_get)(void *user, struct str ns, struct str key, struct buf *out);
    bool (*cache_set)(void *user, struct str ns, struct str key, struct str value, double ttl_s,
                      struct err *e);
    bool (*cache_delete)(void *user, struct str ns, struct str key); /* true if it existed */
    /* Takes tokens for limit(). Returns false if the counts are not available. May be NULL. */
    bool (*take_token)(void *user, const struct script_rate *rate, struct script_rate_result *ret);
    struct script_http_cache *http_cache; /* for the Cache API; borrowed; NULL: not available */
    struct script_metrics *metrics; /* for dgate/metrics; borrowed; NULL: nothing is recorded */
    struct pubsub_hub *pubsub;      /* for dgate/pubsub; borrowed; NULL: not available */
    /* Names of the environment variables that modules may read. Borrowed; NULL: none. */
    const struct model_strings *environment;
    /* Namespaces that may use WebAssembly (config/model/modules/module_wasm.h). Borrowed; NULL:
     * none. */
    const struct model_strings *wasm_namespaces;
    /* For the bodies that modules collect, or send with fetch(). Borrowed; may be NULL. */
    struct body_budget *bodies;
    uint64_t body_wait_ms; /* how long a body waits for that budget; 0: it does not wait */
    const struct fetch_options *fetch; /* read when the VM is created; NULL: modules cannot fetch */
    struct tcp_client_pool *sockets;   /* borrowed; NULL: modules cannot open sockets */
};

/* A body that modules may read and replace. */
struct script_body {
    bool buffered; /* bytes holds the complete body */
    bool replaced; /* a module wrote it: send bytes */
    bool streamed; /* a module reads or has read it as a stream, and so consumes it */
    bool was_read; /* a module has read it, buffered or streamed */
    bool bodiless; /* the message cannot have a body: a function that reads it ends there */
    /* A module set a stream in place of bytes. JavaScript holds that stream. */
    bool has_stream;
    /* representation headers that the running module wrote (bits of host/body_headers.c) */
    uint16_t headers_set;
    /* Content-Encoding of bytes and of that stream, as the running module got them; "": none */
    struct str coding;
    struct str stream_coding;
    struct str bytes;
    /* Storage of bytes that a module wrote. The next write releases it. The creator of the exchange
     * finishes it, or moves it out first. */
    struct buf written;
};

/* Maximum size of the result of a state read or a dgate/storage listing. */
enum { SCRIPT_STATE_RESULT_MAX = 8 * 1024 * 1024 };
#define SCRIPT_STATE_RESULT_TOO_LARGE "the result is larger than 8 MiB: request fewer items"

enum script_side { SCRIPT_REQUEST_BODY, SCRIPT_UPSTREAM_BODY, SCRIPT_SIDE_COUNT };

/* Added to a saved position, it selects the anonymous copy of that continuation. */
enum { SCRIPT_POSITION_ANONYMOUS = 1 << 30 };

/* The position of an inner request. That of a further call of next() is its number. */
enum { SCRIPT_POSITION_INNER = 1 << 29 };

enum { SCRIPT_LAYERS_MAX = 8 };

/* The part of a program with middleware that one request runs (js/runtime/middleware/segments.ts).
 * Unless it is the last, the segment that starts after its first layer follows it in memory. */
struct script_segment {
    uint32_t index;
    uint32_t functions;                    /* a bit for each enum script_function */
    uint32_t first[SCRIPT_FUNCTION_COUNT]; /* index of the module whose function is called first */
    uint32_t layers;  /* its middleware, as the last requestModifier and only responseModifier */
    bool has_program; /* as its only layer */
    bool has_ctx_functions; /* only these may need a buffered body */
    bool is_last;
};

/* The option service or url of next(). Both are empty for a call that chooses neither. */
struct script_target {
    struct str service;
    struct str url;
};

/* Where a subrequest continues its route (proxy/request/modules/next/module_continuation.h). */
struct script_continuation {
    uint32_t position; /* names it among those of its parent; never 0 */
    uint32_t layer;    /* of the parent's segment, after which it starts */
    uint32_t segment;  /* the index of its own */
    double handle;     /* of the run whose values it shares; 0: none */
    size_t stripped;   /* script_exchange.stripped, as that layer got it */
    bool is_detached;  /* it may outlive its parent */
    bool hides_caller; /* the client has a caller or uses mTLS, but this fetch is anonymous */
};

/* The transport of ctx.fetchRoute(), for one request. It may outlive the request.
 * http_client_destroy() of client releases the whole struct. */
struct script_routes {
    struct http_client *client; /* its exchanges go to the routes of the request's namespace */
    struct str origin;          /* "https://host:port" of the request */
    bool is_closed;             /* the proxy has stopped: open no more exchanges */
    /* Appends the JSON of ctx.describeRoute(). Returns false if out is full. */
    bool (*describe)(struct script_routes *routes, struct str name, struct buf *out);
    /* Returns true if ctx.fetchService() can call that service. */
    bool (*has_service)(struct script_routes *routes, const char *name);
    /* Saves the state of the request, which is stream_user, for continuations. */
    void (*save)(struct script_routes *routes, void *request, const struct script_continuation *c,
                 const struct script_target *target);
    /* Returns the transport to a saved position, borrowed from routes, or NULL. */
    struct http_client *(*find)(struct script_routes *routes, uint32_t position);
    /* Returns true if the response from that position is a failure of the gateway. */
    bool (*is_own_error)(struct script_routes *routes, uint32_t position);
};

/* Proxy callbacks for streamed bodies: those that a module reads (script_run_feed()) and the one
 * that it produces (script_run_pull()). They are called while JavaScript runs, so they must not end
 * the run or call any script_run_*() function other than script_run_feed*(). */
struct script_stream_ops {
    /* Starts streaming that body to a module. Returns false if that is not possible now. */
    bool (*open)(void *user, enum script_side side);
    /* Starts buffering the upstream's body for the current call, and sets awaits_body. Returns false
     * if that is not possible now. script_run_feed_end() reports that the body is complete. A
     * failure fails the request instead, so that no module can pass on what it could not read.
     * May be NULL. */
    bool (*buffer)(void *user);
    /* Sets the window: the total number of bytes that may be fed from now on. */
    void (*set_window)(void *user, enum script_side side, size_t window);
    /* Stops feeding that body. Also called if the run is destroyed before the body ends. */
    void (*cancel)(void *user, enum script_side side);
    /* Writes the next chunk of the response body. */
    void (*write)(void *user, struct str data);
    /* Abandons the upstream response. SCRIPT_ERROR_HANDLER delivers the modules' response. */
    void (*abandon_upstream)(void *user);
    /* Ends the response body, or aborts it if error is set. No call follows. error is valid during
     * the call. When a limit is exceeded, the call may come from the loop. */
    void (*finish)(void *user, const char *error);
    /* Like finish with an error, if the module is not at fault. */
    void (*disconnect)(void *user);
    /* Creates the transport of ctx.fetchRoute(), which the run then owns. May return NULL. */
    struct script_routes *(*open_routes)(void *user);
    /* Returns false if the exchange's headers select a route that the next layer must not skip. */
    bool (*may_enter_layer)(void *user);
    /* Sets the service of the request and its exchange. Returns false if there is no such one. */
    bool (*choose_service)(void *user, struct str name);
    /* Returns false and fills e if next() cannot go to that target. */
    bool (*check_target)(void *user, const struct script_target *target, struct err *e);
    /* Sets the target of the running layer's first next(). Returns false if that is not possible. */
    bool (*choose_target)(void *user, const struct script_target *target);
    /* Returns the service that a request without one gets if it is passed on, or NULL. It is valid
     * until the next change to the catalog. May be NULL. */
    const struct model_service *(*fallback_service)(void *user);
    /* Appends ctx.service().endpoints as JSON. Returns false if out is full. May be NULL. */
    bool (*list_endpoints)(void *user, struct buf *out);
    /* ctx.setCaller(); identity is JSON. Returns NULL, or why that is not possible. */
    const char *(*set_caller)(void *user, struct str module, struct str identity);
    /* request().pinEndpoint(). Returns false at the arena's limit. */
    bool (*pin_endpoint)(void *user, struct str id);
    /* upstream().endpoint; empty: unknown. */
    struct str (*endpoint_id)(void *user, bool *has_replicas);
    /* Makes the request start over after the current call. Returns false if it cannot. */
    bool (*retry)(void *user);
    /* Removes the client's credentials from the exchange. Returns false at the arena's limit. */
    bool (*remove_credentials)(void *user);
    /* request().hideClient() */
    void (*hide_client)(void *user);
    /* A module sets or deletes that request header: removes the client's other spellings and
     * trailers of it. Returns false at the arena's limit. May be NULL. */
    bool (*claim_header)(void *user, struct str name);
    /* Returns false if there is no memory for the exchange's bodies and extra more bytes. May be
     * NULL. */
    bool (*hold_body)(void *user, size_t extra);
    /* Returns body_budget_request.is_admitted for a body that a module reads. May be NULL. */
    bool (*is_body_admitted)(void *user);
    /* Fails the request, because the body budget has rejected its body, or evicted it as slow. May
     * be NULL. */
    void (*reject_body)(void *user, bool is_slow);
    /* Connects ws to the client (SCRIPT_REQUEST_BODY), once a 101 is sent, or to the upstream that
     * has sent one. Returns NULL, or why that is not possible. May be NULL. */
    const char *(*connect_websocket)(void *user, enum script_side side, struct websocket *ws);
    /* Logs why a limit closes the request's WebSockets. May be called from the loop. */
    void (*report_websocket)(void *user, const char *error);
};

/* The arguments of upstream().watchEvents(). The lists are JSON arrays of member names. */
struct script_watch {
    struct str members; /* selects the events in which one is an object; empty: no watcher */
    struct str only;    /* the members that onEvent gets; empty: all */
    struct str secret;  /* what the client must not get; empty: nothing */
    size_t event_max;
    bool sees_opening; /* onOpening gets the next event, and the client has nothing yet */
};

struct script_param {
    struct str name;
    struct str value; /* percent-decoded */
};

/* Reports the fetch() calls of a traced request. Both functions get script_exchange.stream_user. */
struct script_fetch_observer {
    /* Returns the call's handle, or NULL if it is not recorded. */
    void *(*begin)(void *user, struct str method, struct str url);
    /* The response head has arrived, or with status 0 the call has failed. It may never come. */
    void (*end)(void *user, void *call, uint16_t status, struct str error);
    /* Records a step without a duration. type, phase and outcome are literals. */
    void (*step)(void *user, const char *type, const char *phase, struct str name,
                 const char *outcome);
};

/* The exhausted resource for which the worker rejected an operation of a module. */
enum script_shortage {
    SCRIPT_SHORTAGE_NONE,
    SCRIPT_SHORTAGE_BODY_MEMORY,
    SCRIPT_SHORTAGE_HEAP, /* room for a parsed body: see script_values.h */
    SCRIPT_SHORTAGE_FETCH_POOL,
    SCRIPT_SHORTAGE_DESCRIPTORS,
    SCRIPT_SHORTAGE_WEBSOCKETS,
};

/* The arguments of ctx.reject(). The status and headers are those of the modules' response. */
struct script_rejection {
    struct str code;    /* needs no escaping */
    struct str message; /* UTF-8 without control characters */
};

/* A request as modules see it. The proxy owns it; its contents live as long as the run. */
struct script_exchange {
    struct arena *arena; /* for data that modules add to the messages */
    struct str id;
    struct str trace;       /* trace ID for the log; "": none */
    struct str traceparent; /* headers for fetch(); "": none */
    struct str tracestate;

    struct str method;   /* modules may change it */
    struct str path;     /* normalized */
    bool path_written;   /* a module set the path, which is forwarded from stripped on */
    size_t stripped;     /* length of the path prefix that is not forwarded */
    unsigned path_flags; /* enum url_path_flags, for a path that a module sets */
    struct str query;    /* without "?" */
    bool query_written;  /* a module set the query */

    struct str raw_path; /* as received, on a route with rawPath; otherwise empty */
    struct str host;
    struct str client_host; /* of the client's URL, which a trusted proxy may name; empty: host */
    bool secure;            /* the client uses HTTPS */
    struct str certificate; /* mTLS client certificate (DER); empty: none */
    const char *tls_cipher; /* of the client's connection; never freed; NULL: no TLS */
    struct str proto;       /* "HTTP/1.1" */
    struct str remote_address;
    struct str country; /* never freed; empty: unknown */
    struct str client;  /* who pays for exceeded limits: the caller's ID, else the address */
    struct str caller;  /* {"id", "by", "name", "groups", "claims"} as JSON; "": anonymous */
    struct script_quotas *quotas;              /* for dgate/quota; NULL: none */
    bool has_access_log;                       /* modules can add fields to the request's line */
    struct script_log_fields *log_fields;      /* those fields; NULL: none. The proxy frees them */
    int64_t content_length;                    /* of the request as received; -1: unknown */
    struct http_headers request_headers;       /* changes are forwarded */
    const struct http_headers *client_headers; /* as received; NULL: none, or no longer known */
    struct http_headers claimed_headers;       /* names that the client's trailers must not have */
    struct http_headers private_headers;       /* of setPrivateHeader() */
    bool removes_trailers;                     /* a module has called removeTrailers() */
    bool headers_written; /* a module set or added a forwarded header, in either direction */
    /* Like client_headers, but a continuation has those of the request that it continues. They are
     * empty there unless the namespace has identity headers. */
    const struct http_headers *first_headers;
    struct script_body request_body;
    const struct script_param *params;
    size_t param_count;

    const struct model_route *route;
    const struct model_service *service; /* NULL: none */
    /* Returns the origins that the client has sent and the configuration does not name, separated
     * by spaces. The caller frees them. NULL: none. It gets host_user, and may be NULL. */
    char *(*untrusted_origins)(const void *user);
    const void *host_user;
    bool has_held_response;          /* respond or redirect takes the place of the service */
    uint32_t default_timeout_ms;     /* replaces the server's upstream timeouts; 0: not set */
    uint32_t first_event_timeout_ms; /* of an attempt, up to its first watched event; 0: none */
    bool fails_fast;                 /* as if the service had failFast */
    bool hides_client;               /* a module has called hideClient() */
    const char *error_code;          /* of the failure that errorHandler gets */

    /* The upstream response, available while a responseModifier runs. */
    bool has_upstream;
    bool is_own_error; /* the response is a failure of the gateway, for middleware */
    bool awaits_body;  /* see script_stream_ops.buffer */
    /* source of the response; in an errorHandler the last URL tried; else empty */
    struct str upstream_url;
    struct str upstream_query; /* query sent to the upstream, without "?" */
    uint16_t upstream_status;
    struct str upstream_reason;
    struct str upstream_proto;
    int64_t upstream_length;
    struct http_headers upstream_headers; /* changes are forwarded */
    struct http_headers upstream_trailers;
    struct script_body upstream_body;
    struct script_watch watch;

    /* The response that modules generate. */
    uint16_t response_status;             /* 0: not set */
    struct http_headers response_headers; /* added to the upstream response if modules send none */
    /* script_run_create() initializes it with limits.body_max; the proxy finishes it */
    struct buf response_body;
    bool response_sent; /* a module called send(), json(), end(), redirect() or reject() */
    const struct script_rejection *rejection; /* in the arena; NULL: none */

    const struct script_stream_ops *stream_ops; /* NULL: bodies cannot be streamed */
    void *stream_user;
    /* For traces: a chain leaves that module for another. It gets stream_user. May be NULL. */
    void (*module_done)(void *user, struct str module);
    const struct script_fetch_observer *fetch_observer; /* may be NULL */
    /* A module streams the response body: that of its own response if response_sent, else a
     * replacement for the upstream body. script_run_pull() requests the data. */
    bool streams_body;
    int64_t stream_length;   /* of that stream; -1: unknown */
    bool handles_body_error; /* that stream goes on after the upstream's body has failed */
    /* a module listens to request.signal: the run lasts as long as the response */
    bool watches_client;
    enum script_shortage shortage; /* the last one; the proxy resets it after each call */
    unsigned depth;                /* of a subrequest of ctx.fetchRoute(); 0: a client's request */
    const struct script_segment *segment; /* NULL: the program has no middleware */
    double handle;                        /* of the run */
    uint32_t layer;                       /* the running one of that segment */
    struct str failure;       /* the upstream's response stands for this failure of the service */
    bool has_failure;         /* that, or a continuation, has failed */
    bool passes_failure;      /* a program has not caught it */
    uint32_t chosen_position; /* of the further next() whose response is sent; 0: none */
    bool used_partial; /* a further next() has got a 206 that its module does not just pass on */
    /* The client's conditions that were withheld from the upstream; empty: none. */
    struct str if_none_match;
    struct str if_modified_since;
    const struct script_continuation *continuation; /* NULL: the whole chain runs */
    /* For a program with SCRIPT_REQUEST_FINISHED, or if script_run_must_queue_cancel(): set before
     * the run is detached or cancelled. The run then switches to this copy, and waits for
     * script_finish_begin(). */
    struct script_exchange *successor;
};

/* Returns "fetchUpstream", ... */
struct str script_function_name(enum script_function f);

/* Sets the process-wide options that JavaScriptCore reads on first use. Call it early in a process
 * that will run modules: script_vm_create() does not require it, but threads that already exist
 * keep their signal mask. */
void vm_state_prepare_process(void);

/* Creates a VM. The JavaScript engine starts with the first program. Borrows loop and bindings
 * (script/host/host_bindings.h); copies limits and host. */
struct script_vm *script_vm_create(struct loop *loop, const struct script_limits *limits,
                                   const struct script_host *host,
                                   const struct script_bindings *bindings);

/* Returns the clock that modules see (script/vm/script_clock.h). The VM owns it. */
struct script_clock *script_vm_clock(struct script_vm *vm);

/* Calls on_idle once, from the loop, as soon as no detached run is left. */
void script_wait_until_on_idle(struct script_vm *vm, void (*on_idle)(void *user), void *user);

/* Destroys the VM. Destroy all programs and runs first, except detached runs. Accepts NULL. */
void script_vm_destroy(struct script_vm *vm);

/* Returns true if modules exceeded the heap limit and recycling did not reclaim the memory. The
 * process should then stop accepting work and be replaced. */
bool script_vm_wants_restart(const struct script_vm *vm);

/* Returns how often that limit was exceeded. */
uint64_t script_vm_limit_hits(const struct script_vm *vm, enum script_limit limit);

/* Returns the statistics of the modules' WebSockets. */
const struct websocket_stats *script_vm_websocket_stats(const struct script_vm *vm);

/* Returns the budget for parsed bodies (script_values.h), or NULL if there is none. */
const struct body_budget *script_vm_values(const struct script_vm *vm);

/* Returns the memory that counts for the heap limit, as of the last second. */
size_t script_vm_heap_bytes(const struct script_vm *vm);

/* Returns how many namespaces were reset for that reason. */
uint64_t script_vm_resets(const struct script_vm *vm, enum script_reset reason);

/* Reports a request of another namespace than the previous request's, with or without modules. The
 * fair queue leaves time for such requests after a long run of JavaScript. Accepts NULL. */
void script_vm_note_contention(struct script_vm *vm);

/* Load shedding: returns 0 if the program's namespace accepts another request. Otherwise counts the
 * rejection, and returns the seconds after which the client should retry. */
uint32_t route_modules_admit(const struct route_modules *p);

/* Returns a hash of a route and its modules, which changes when any of them does. Never below 2. */
uint64_t route_modules_fingerprint(const struct model_route *route,
                                   const struct model_module *const *modules, size_t count);

/* Links the modules of a route in the route's order, and runs their top-level code within the
 * limits. A module that another listed module imports is a library; the rest form the chain. An
 * error names the module, line and column; its code identifies an exceeded limit
 * (script_limit_of_link_error()). The caller may cache a link error in place of the program.
 * If the compiled form of a sole module has the member "handler", only that export is linked. */
enum err_code route_modules_create(struct script_vm *vm, const struct model_route *route,
                                   const struct model_module *const *modules, size_t count,
                                   struct route_modules **ret, struct err *e)
    __attribute__((warn_unused_result));
/* Maps an error code to the limit that terminated top-level code; SCRIPT_LIMIT_COUNT: none. */
enum script_limit script_limit_of_link_error(enum err_code rc);
struct route_modules *route_modules_ref(struct route_modules *p);

/* Returns true while top-level code awaits ("await fetch(...)"), at most for the wall limit. The
 * program has no functions until then. */
bool script_start_is_pending(const struct route_modules *p);

/* Returns the start error, with a code as in route_modules_create(). Returns NULL if the program
 * started or is still starting. */
const struct err *script_start_error(const struct route_modules *p);

/* Returns the time of the failure that script_start_error() reports, by now_mono_ns(). */
uint64_t script_start_failed_ns(const struct route_modules *p);

/* A waiter for a program's start. started is called once, after JavaScript has returned. Remove the
 * node to stop waiting. */
struct script_waiter {
    struct ilist_node node;
    void (*started)(struct script_waiter *w);
};
void script_start_wait(struct route_modules *p, struct script_waiter *w);
void route_modules_unref(struct route_modules *p);

/* Returns the functions in the chain: bit f stands for enum script_function f. */
uint32_t route_modules_functions(const struct route_modules *p);
static inline bool route_modules_has(const struct route_modules *p, enum script_function f)
{
    return ((route_modules_functions(p) >> f) & 1) != 0;
}

/* Returns the first segment, which the program owns, or NULL if it has no middleware. */
const struct script_segment *route_modules_segments(const struct route_modules *p);

/* Return true if a listed module may read that body. The proxy buffers a request's before the first
 * call, and a response's at the read. */
bool route_modules_reads_request_body(const struct route_modules *p);
bool route_modules_reads_response_body(const struct route_modules *p);

/* Returns true if a module cannot wait at the read, so the response is buffered before the call. */
bool route_modules_needs_whole_response(const struct route_modules *p);

/* If the validate policy reads JSON request bodies, returns the list of other media types that it
 * lets pass; otherwise NULL. route_modules_reads_request_body() does not count that policy. */
const json_t *route_modules_unread_types(const struct route_modules *p);

/* Whether the modules run without a request body that cannot be buffered. It is optional for the
 * validate policy in the mode "report". */
enum script_body_need {
    SCRIPT_BODY_REQUIRED,
    SCRIPT_BODY_OPTIONAL_IF_UNREAD, /* another module may stream the body, from its first byte */
    SCRIPT_BODY_OPTIONAL,
    SCRIPT_BODY_UNLESS_LARGE, /* required up to the size limit: "x-streams-large" */
};
enum script_body_need route_modules_body_need(const struct route_modules *p);

/* Returns true if the code of a module names a way to edit a response as it streams. */
bool route_modules_may_edit_response(const struct route_modules *p);

/* Returns true if the code of a module mentions ctx.retry(). */
bool route_modules_may_retry(const struct route_modules *p);

/* Returns true if the code of a module may read the messages of a proxied WebSocket. */
bool route_modules_may_read_messages(const struct route_modules *p);

/* Returns true if the code of a module may wait for a promise of another request. */
bool route_modules_may_await(const struct route_modules *p);

/* Returns the maximum body size to buffer for the program's modules. */
size_t route_modules_body_max(const struct route_modules *p);

/* Counts a body that exceeded that size. */
void route_modules_count_body_limit(const struct route_modules *p);

enum script_status {
    SCRIPT_OK,
    SCRIPT_THREW, /* text: the message with module:line:column */
    SCRIPT_CPU,   /* terminated by the CPU limit */
    SCRIPT_WALL,  /* its promise did not settle in time */
    SCRIPT_HEAP,  /* the VM exceeded the heap limit */
    SCRIPT_SHED,  /* not called: the first call of the request waited too long in the fair queue */
    /* It awaited a promise of a discarded instance (script_discard.h). */
    SCRIPT_STRANDED,
};

struct script_outcome {
    enum script_status status;
    bool is_repeatable; /* STRANDED: the request may start over on the next instance */
    bool responded;     /* a module sent the response, which is in x->response_* */
    /* The body to start over with, if a module has consumed it; else NULL. done may take it. */
    struct buf *request_body;
    /* FETCH_UPSTREAM: the URL, or empty to let the service choose. On failure: the message for the
     * log and the errorHandler. Valid during done. */
    struct str text;
    struct str log_text; /* THREW: text with the stack and causes, for logs only; may be empty */
    enum script_limit limit; /* the exceeded limit on failure; SCRIPT_LIMIT_COUNT: none */
    struct str module;   /* module whose function was called last; lives as long as the program */
    struct str function; /* name of that function */
};

/* Called exactly once per call, unless the run is destroyed first. May be called before
 * script_run_call() returns. */
typedef void (*script_done_fn)(void *user, const struct script_outcome *outcome);

/* Creates a run: one request's use of a program. Takes a reference to p; borrows x. */
struct script_run *script_run_create(struct route_modules *p, struct script_exchange *x);

/* Removes headers from each request of fetch(), also after a redirect. */
struct script_fetch_filter {
    void (*apply)(struct script_fetch_filter *f, struct str url, struct http_headers *headers);
    void (*destroy)(struct script_fetch_filter *f);
};

/* Takes ownership of f. Call it at most once. */
void script_run_set_fetch_filter(struct script_run *r, struct script_fetch_filter *f);

/* Calls the chain's functions of kind f: requestModifiers in order until one responds, the first
 * fetchUpstream, responseModifiers in reverse order, requestHandlers in order until one responds,
 * or errorHandlers in reverse order until one responds. error_text is only for
 * SCRIPT_ERROR_HANDLER and, as the event, for SCRIPT_EVENT. It must stay valid until done. Only one
 * call may be in progress. */
void script_run_call(struct script_run *r, enum script_function f, struct str error_text,
                     script_done_fn done, void *user);

/* Requests data of a response body that a module streams. window is the total number of bytes that
 * the client can accept; a chunk may exceed it somewhat. Data goes to the write() callback,
 * possibly at once. finish() is called if no chunk arrives within limits.idle_ms. Enters
 * JavaScript. */
void script_run_pull(struct script_run *r, size_t window);

/* Feed a streamed body to modules, within the window that they set. error is NULL at a normal end.
 * May enter JavaScript if none is running. */
void script_run_feed(struct script_run *r, enum script_side side, struct str data);
void script_run_feed_end(struct script_run *r, enum script_side side, const char *error);

/* Ends the current call without blaming its module, and calls done. */
void script_run_interrupt(struct script_run *r);

/* Destroys the run: drops its timers, rejects fetches and store calls with an AbortError, and never
 * calls done again. A streamed body is cancelled, which runs the modules' cancel handlers. Safe
 * inside done. */
void script_run_destroy(struct script_run *r);

/* Detaches the run from its finished request. Like script_run_destroy(), but ctx.waitUntil() work
 * continues for up to the module's limits.wall_ms. The VM then owns the run. */
void script_run_detach(struct script_run *r);

/* Reports that the client will not receive the whole response. Aborts request.signal, then acts
 * like script_run_detach(). The current call continues until its promise settles, within the same
 * limits. */
void script_run_cancel(struct script_run *r);

/* Returns true if ending the run now would run abort listeners or a stream's cancel() out of turn.
 * They wait in the fair queue if the exchange has a successor. */
bool script_run_must_queue_cancel(const struct script_run *r, bool is_disconnected);

/* Calls the requestFinished function of each module that the request reached, and takes ownership
 * of r, which has switched to its exchange's successor. outcome is JSON, as js/runtime/finished.ts
 * reads it. release is called when the run no longer needs outcome and that exchange. */
void script_finish_begin(struct script_run *r, struct str outcome, void (*release)(void *user),
                         void *user);

/* Returns true if the run has no timer, fetch or other work that may still call its modules. */
bool script_run_is_idle(const struct script_run *r);

/* Returns true if the current call has read the request body, and keeps its memory until it ends. */
bool script_run_holds_body(const struct script_run *r);

/* Returns the time that the run has spent in JavaScript. */
uint64_t script_run_cpu_ns(const struct script_run *r);

#endif
