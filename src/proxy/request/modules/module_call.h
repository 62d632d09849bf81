/* Module calls: run one function of the route's modules. Each call takes two steps: the first
 * starts it, and the second waits for its outcome. */
#ifndef PROXY_REQUEST_MODULES_MODULE_CALL_H
#define PROXY_REQUEST_MODULES_MODULE_CALL_H

#include "core/base/body_growth.h"
#include "proxy/request/proxy_request.h"
#include "script/script.h"

struct first_event;
struct module_continuation;
struct module_events;
struct module_next;
struct module_restart;
struct module_retry;
struct module_websocket;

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
    uint8_t repeats;                           /* on a new instance, after a call was stranded */
    struct module_retry *saved;                /* NULL: the modules never retry */
    struct first_event *opening;               /* NULL: no response was withheld */
    struct module_events *events;              /* NULL: the response is not watched */
    struct module_websocket *websocket;        /* NULL: they use none of the request's */
    struct module_restart *event_stream;       /* NULL: the response carries none */
    struct module_next *next;                  /* NULL: the program has no middleware */
    struct str client_range; /* its Range, until the request starts over without */
    struct script_outcome outcome;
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

#define MODULE_CALL_CPU_MESSAGE    "module exceeded its CPU time limit"
#define MODULE_CALL_MEMORY_MESSAGE "module exceeded its memory limit"

/* Returns the protocol name that modules see, such as "HTTP/1.1". */
struct str module_call_proto(uint8_t version);

/* Starts a call. The next step must wait until pending is false, and then read outcome. */
enum proxy_action module_call_begin(struct proxy_request *r, enum script_function f);

/* The same for SCRIPT_EVENT, without a span. text must outlive the call. */
void module_call_event(struct proxy_request *r, struct str text);

/* Fails the request after a failed call. An exceeded limit overrides code and text. errorHandler is
 * skipped after a CPU or memory limit. */
enum proxy_action module_call_failed(struct proxy_request *r, enum proxy_code code,
                                     const char *text);

/* Fails the request because a successful call produced an invalid result. */
enum proxy_action module_call_reject_result(struct proxy_request *r, enum proxy_code code,
                                            const char *text, struct str detail);

/* Rejects the request because its namespace is overloaded. This is not an error of a module. */
enum proxy_action module_call_shed(struct proxy_request *r, uint32_t retry_after_s);

/* Copies the start of an outcome's text into the request's arena. Empty if that is full. */
struct str module_call_keep_text(struct proxy_request *r, struct str text);

#endif
