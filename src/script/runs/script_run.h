/* Run internals, shared with the host functions. A run is one request's use of a program. */
#ifndef SCRIPT_RUNS_SCRIPT_RUN_H
#define SCRIPT_RUNS_SCRIPT_RUN_H

#include <JavaScriptCore/JavaScript.h>

#include "core/base/ilist.h"
#include "core/io/timeout.h"
#include "script/runs/script_timing.h"
#include "script/script.h"

struct body_claim;
struct host_body_stream_producer;
struct host_stream;
struct realm;
struct script_module;
struct script_values_wait;

/* Result of a function call, as the runtime library reports it. */
enum script_run_outcome { SCRIPT_RUN_DONE, SCRIPT_RUN_PARKED, SCRIPT_RUN_THREW };

/* Must match settle() in js/runtime/main.ts. */
enum script_run_settlement { SCRIPT_RUN_REJECT, SCRIPT_RUN_RESOLVE, SCRIPT_RUN_AGAIN };

/* State of a run's streamed bodies. host/host_body_stream.c operates on it. */
struct script_body_stream {
    double ticket;     /* for events of the body that JavaScript produces; 0: there is none */
    bool finished;     /* the end of that body was passed to the proxy */
    size_t left;       /* bytes that JavaScript may write before the next pull */
    int64_t unwritten; /* bytes that its declared length still needs; -1: it has none */
    struct timeout idle;
    struct host_body_stream_producer *producer; /* writes in place of JavaScript; may be NULL */
    struct host_stream *in[SCRIPT_SIDE_COUNT];  /* incoming bodies that still have a source */
};

/* The request body, if the current call reads it from the client. */
struct script_received {
    size_t len; /* received so far */
    bool is_complete;
    struct buf copy;          /* to start over with; it is whole if it has len bytes */
    struct body_claim *claim; /* once it is collected (host/host_collector.h); may be NULL */
};

/* The bodies that the current call has parsed. script_values.c operates on it. */
struct script_values {
    struct ilist_node node;              /* in the VM's parsed_values */
    struct body_claim *claim;            /* may be NULL */
    struct script_values_wait *asking;   /* the parse for which the claim grows; may be NULL */
    struct script_values_wait *deferred; /* the call's wait before it begins; may be NULL */
    size_t size;                         /* estimated, of the bodies with a claim */
    size_t held;                         /* estimated, of all but small bodies */
    size_t expected;                     /* the part of held that is not parsed yet */
    bool has_request;                    /* size includes the request body */
};

struct script_run {
    struct script_vm *vm;
    struct route_modules *program; /* holds a reference */
    struct ilist_node node;        /* in the program's runs */
    struct script_module *module;  /* the module whose function was called last */
    struct script_module *watcher; /* the module that called watchEvents() */
    struct script_module *author;  /* see script_author.h; NULL: none */
    uint16_t author_status;
    struct script_exchange
        *x; /* NULL: detached; the request has ended but the run continues (script_wait_until.h) */
    double handle;

    char *request_id;  /* request ID, once x is NULL */
    char *trace_id;    /* trace ID, once x is NULL */
    char *traceparent; /* the same for the trace headers; NULL: none */
    char *tracestate;
    char *caller;      /* the same for the caller; NULL: anonymous */
    char *certificate; /* the same for its mTLS certificate */
    size_t certificate_len;
    char *host; /* the same for both hosts, if there is a caller, even a hidden one */
    char *client_host;
    bool hides_caller;      /* of its continuation */
    uint64_t client;        /* the same for run_state_client() */
    int unsettled;          /* unsettled promises of ctx.waitUntil() and of a cancelled call */
    bool is_cancelled;      /* set by script_run_cancel() */
    bool is_dropped;        /* destroy it even if promises are unsettled */
    char *untrusted_origin; /* see script_run_untrusted_origin(); NULL: not known yet */
    /* a fetch() handler may have been awaiting the service when the request ended */
    bool awaits_service;
    bool has_dropped_awaited; /* an awaited operation was dropped; JavaScript does not know yet */
    bool is_end_queued;       /* see script_job_end() */
    bool has_entered;         /* JavaScript knows the request */
    bool is_background;       /* of a module instance, not a request: script_background.h */
    bool has_websocket;       /* it has opened one */
    bool owns_sockets;        /* it has opened one that closes with it (host/host_socket.h) */
    bool is_cancel_queued;    /* see script_job_cancel() */
    bool has_effects; /* it has written to the store or a quota, or fetched by an unsafe method */
    bool has_long_match;             /* a regular expression has stopped it */
    struct ilist_node detached_node; /* in the VM's detached runs */
    struct ilist_node slot_node;     /* in the realm's detached runs; unlinked: holds no slot */

    uint32_t call; /* sequence number of the current call */
    bool calling;  /* a call has begun and is not yet reported */
    bool ended;    /* the call's outcome is known */
    enum script_function function;
    enum script_status status;
    enum script_limit limit; /* exceeded in the current call; SCRIPT_LIMIT_COUNT: none */
    unsigned hits;           /* a bit for each exceeded limit */
    char *text;              /* of the outcome; owned */
    size_t text_len;         /* text may contain NULs */
    char *log_text;          /* of the outcome; owned; may be NULL */
    script_done_fn done;
    void *user;
    struct ilist_node finished_node;
    struct timeout wall;
    struct script_timing meter;
    uint64_t shared_entry_ns; /* shared_ns of the last VM entry that it shared with other runs */
    uint64_t shared_used_ns;  /* its CPU time in that VM entry */
    size_t late_bytes;        /* its part of the realm's late_bytes */

    struct ilist pending; /* of struct script_pending */
    uint32_t timer_count;
    uint32_t fetch_counts[SCRIPT_LAYERS_MAX]; /* total started */
    uint32_t layer;                           /* the index of the running module in that */
    uint32_t stream_count;                    /* total opened */
    struct script_body_stream body_stream;
    struct script_received received;
    struct script_values values;
    struct script_routes *routes;             /* owned; NULL until script_run_routes() */
    struct script_fetch_filter *fetch_filter; /* owned; may be NULL */
    struct script_quotas *quotas;             /* a reference; may be NULL */
    struct script_finish *finish;             /* owned; NULL until script_finish_begin() */
    struct str checked_json; /* a value of the received body that members() has found valid */
};

/* Runs the program's asynchronous top-level code as the call of this run, with the limits of
 * module. */
void script_run_start(struct script_run *r, struct script_module *module, script_done_fn done,
                      void *user);

/* Records the outcome of the current call; the first record wins. Takes ownership of text (len
 * bytes, malloc'ed, may be NULL). The outcome is reported after JavaScript has returned. */
void script_run_end(struct script_run *r, enum script_status status, char *text, size_t len);

/* Formats the log message for a limit that terminated a function. The caller frees it. */
char *script_run_limit_text(const char *name, struct str function, enum script_status status,
                            const struct script_limits *l);

/* Enters JavaScript to settle ticket, now or from the fair queue. A NULL value means undefined. May
 * destroy r. */
void script_run_settle(struct script_run *r, double ticket, enum script_run_settlement how,
                       JSValueRef value);

/* Like script_run_settle(), but bypasses the fair queue. */
void script_run_settle_now(struct script_run *r, double ticket, enum script_run_settlement how,
                           JSValueRef value);

/* Enter JavaScript for the call that script_run_call() began, or fail that call with SCRIPT_SHED.
 * Both may destroy r. */
void script_run_enter(struct script_run *r, struct str error_text);
void script_run_shed(struct script_run *r);

/* Prepares the destruction of a run whose request has ended. Returns true if that would enter
 * JavaScript out of turn and was queued instead. The run must then be detached. */
bool script_run_defer_end(struct script_run *r);

/* Runs the abort listeners of a cancelled run, then cancels the response body that had ticket (0:
 * none). The run has switched to its exchange's successor. */
void script_run_cancel_now(struct script_run *r, double ticket);

/* Counts and logs an exceeded limit that the module sees as an exception. */
void script_run_limit_exceeded(struct script_run *r, enum script_limit limit);

/* Drops pending operations and fails the call with SCRIPT_HEAP, because the JavaScript engine
 * instance is being destroyed. The caller must report the call. */
void script_run_abandon(struct script_run *r);

/* Fails the run with SCRIPT_HEAP if it has begun, and pending operations could resume it. The caller
 * must report the call. */
void script_run_stop_if_waiting(struct script_run *r);

/* Returns true if the request could start over: its modules have changed nothing outside it, and
 * have not used the upstream, and its body is unread or was kept. */
bool script_run_is_repeatable(const struct script_run *r);

/* Ends the call with SCRIPT_STRANDED. The caller must report it. */
void script_run_strand(struct script_run *r);

/* Returns script_exchange.untrusted_origins, or "". r owns them. */
const char *script_run_untrusted_origin(struct script_run *r);

/* Returns the transport of ctx.fetchRoute(), creating it on first use, or NULL. */
struct script_routes *script_run_routes(struct script_run *r);

/* Returns the JavaScript context of the run's modules. */
JSContextRef script_run_context(const struct script_run *r);

/* Frees the runs on the free list. */
void script_run_free_spare(struct script_vm *vm);

/* Calls done for each finished call. */
void script_run_report(struct script_vm *vm);

/* Returns true while a program waits for the rest of its route, or a call for the buffered
 * response. The route's timeouts then apply in place of the wall and idle limits. */
bool script_run_awaits_route(const struct script_run *r);

#endif
