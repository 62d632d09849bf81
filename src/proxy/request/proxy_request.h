/* Proxy request: the state of one request, and the table of steps that drives it. The object lives
 * in the arena of the client's exchange.
 *
 * An event from either exchange, a timer or a module updates the object and runs the current step.
 * The step inspects the state and either advances or stays suspended. Body data bypasses the steps:
 * proxy_events.c dispatches it as it arrives.
 *
 * Only proxy/ and policies/ include this header. See docs/internals/design/proxy.md. */
#ifndef PROXY_REQUEST_PROXY_REQUEST_H
#define PROXY_REQUEST_PROXY_REQUEST_H

#include "config/routing/router.h"
#include "core/base/buf.h"
#include "core/codec/http/grpc.h"
#include "core/codec/http/grpc_frames.h"
#include "core/io/loop.h"
#include "http/exchange.h"
#include "proxy/policy_api/policy.h"
#include "proxy/request/proxy_code.h"
#include "proxy/request/proxy_context.h"
#include "proxy/upstream/balance.h"
#include "proxy/upstream/upstream_url.h"
#include "script/script.h"

struct body_claim;
struct catalog_route;
struct catalog_service;
struct catalog_namespace;
struct memory_file;
struct model_service;
struct policy_caller;
struct proxy_address;
struct proxy_concurrency;
struct proxy_endpoint;
struct proxy_filter;
struct access_record;
struct proxy_modules;
struct proxy_trace;
struct proxy_variants;
struct module_canary;
struct module_subrequest;
struct spool;
struct trusted_proxies_claims;

/* The steps of a request, in order: X(name, function, condition). After PROXY_NEXT, the next step
 * whose condition holds runs. A jump ignores the target's condition. The steps after CLOSED are
 * reached only by jumps. */
#define PROXY_STEPS(X)                                                                             \
    X(CLIENT_IP, client_ip_resolve, true)                                                          \
    X(ALLOW_LIST, proxy_access_client, r->proxy->access.has_allow_list)                            \
    X(CLIENT_LIMITS, proxy_limits_client, r->proxy->has_client_limits && r->subrequest == NULL)    \
    X(PATH, proxy_match_path, true)                                                                \
    X(NAMESPACE, proxy_match_namespace, true)                                                      \
    X(SUBREQUEST, module_subrequest_check, r->subrequest != NULL)                                  \
    X(HOST, proxy_access_host, r->proxy->access.has_host_rules)                                    \
    X(CLIENT_CERT, proxy_mtls_check, catalog_lookup_uses_mtls(r->proxy->catalog))                  \
    X(OPTIONS, proxy_hops_options, proxy_hops_is_asterisk_form(r))                                 \
    X(BEFORE_ROUTE, proxy_policy_before_route, r->ns->reserved.types != 0)                         \
    X(MATCH, proxy_match_route, true)                                                              \
    X(REDIRECT_HTTPS, proxy_access_route, r->route->model->redirect_https)                         \
    X(INHERIT_CREDENTIAL, module_subrequest_inherit, r->subrequest != NULL)                        \
    X(GRPC, proxy_grpc_begin, !r->down->request->no_body)                                          \
    X(ACCESS, proxy_policy_step, policy_has(r->policy, POLICY_ACCESS))                             \
    X(EARLY_RESPONSE, proxy_policy_step, policy_has(r->policy, POLICY_EARLY_RESPONSE))             \
    X(ROUTE_LIMITS, proxy_limits_route, r->route->limits != NULL)                                  \
    X(BODY_LIMIT, proxy_upload_check_length, true)                                                 \
                                                                                                   \
    X(RETAIN_PROGRAM, proxy_program_retain,                                                        \
      policy_has(r->policy, POLICY_AUTHENTICATE) && proxy_program_is_needed(r))                    \
    X(AUTHENTICATE, proxy_policy_step, policy_has(r->policy, POLICY_AUTHENTICATE))                 \
    X(LINK_PROGRAM, proxy_program_link, proxy_program_is_needed(r) || r->held != NULL)             \
    X(PREPARE_HEADERS, proxy_headers_prepare, true)                                                \
    X(HIDE_CREDENTIAL, module_subrequest_hide, r->subrequest != NULL)                              \
    X(SELECT_SERVICE, proxy_policy_step,                                                           \
      policy_has(r->policy, POLICY_SELECT_SERVICE) && r->held == NULL)                             \
    X(AUTH_HEADERS, proxy_policy_step,                                                             \
      policy_has(r->policy, POLICY_AUTH_HEADERS) &&                                                \
          (r->held == NULL || r->route->holds_responses))                                          \
    X(GRPC_WEB, proxy_grpc_select_web_mode, r->grpc.kind >= GRPC_WEB)                              \
    X(HOPS, proxy_hops_check, r->service != NULL)                                                  \
    X(BUFFER_REQUEST, module_buffer_request, r->modules != NULL && module_buffer_wants_request(r)) \
    X(START_MODULES, proxy_modules_begin, r->modules != NULL)                                      \
    X(MODIFY_REQUEST, proxy_modules_modify_request,                                                \
      proxy_request_has_function(r, SCRIPT_REQUEST_MODIFIER))                                      \
    X(REQUEST_MODIFIED, proxy_modules_request_modified,                                            \
      proxy_request_has_function(r, SCRIPT_REQUEST_MODIFIER))                                      \
    X(NEXT_SEGMENT, module_next_begin, proxy_request_has_next(r)) /* may jump: AWAIT_INNER */      \
    X(CONTENT, proxy_policy_step, policy_has(r->policy, POLICY_CONTENT))                           \
    X(REQUEST_HANDLER, proxy_modules_handle, r->service == NULL)                                   \
    X(REQUEST_HANDLED, proxy_modules_handled, r->service == NULL) /* then MODULE_RESPONSE */       \
                                                                                                   \
    X(FETCH_UPSTREAM, proxy_modules_fetch_upstream,                                                \
      proxy_request_has_function(r, SCRIPT_FETCH_UPSTREAM))                                        \
    X(UPSTREAM_FETCHED, proxy_modules_upstream_fetched,                                            \
      proxy_request_has_function(r, SCRIPT_FETCH_UPSTREAM))                                        \
    X(MODULE_CHOICES, proxy_modules_apply_choices, r->modules != NULL)                             \
    X(REWRITE, proxy_policy_step, policy_has(r->policy, POLICY_REWRITE))                           \
    X(REQUEST_HEADERS, proxy_policy_step, policy_has(r->policy, POLICY_REQUEST_HEADERS))           \
    X(BEFORE_UPSTREAM, proxy_policy_step, policy_has(r->policy, POLICY_BEFORE_UPSTREAM))           \
    X(SPOOL_REQUEST, upload_spool_read,                                                            \
      (r->service_model->buffering & MODEL_BUFFERING_REQUESTS) != 0)                               \
    X(BALANCE, proxy_balancer_step, r->attempt.url == NULL)                                        \
    X(BEFORE_ATTEMPT, proxy_policy_step, policy_has(r->policy, POLICY_BEFORE_ATTEMPT))             \
    X(ATTEMPT, proxy_attempt_open, true)                                                           \
    X(AWAIT, proxy_attempt_await, true) /* may retry: ATTEMPT or BACKOFF */                        \
    X(UPSTREAM_HEAD, proxy_response_head, true)                                                    \
    X(UPSTREAM_RESPONSE, proxy_policy_step, policy_has(r->policy, POLICY_UPSTREAM_RESPONSE))       \
    X(BUFFER_RESPONSE, module_buffer_response,                                                     \
      r->modules != NULL && module_buffer_wants_response(r))                                       \
    X(MODIFY_RESPONSE, module_response_begin,                                                      \
      proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER))                                     \
    X(RESPONSE_MODIFIED, module_response_apply,                                                    \
      proxy_request_has_function(r, SCRIPT_RESPONSE_MODIFIER))                                     \
    X(FINAL_RESPONSE, proxy_policy_step,                                                           \
      policy_has(r->policy, POLICY_FINAL_RESPONSE) && !r->has_inner &&                             \
          r->response.responder == PROXY_RESPONDER_UPSTREAM)                                       \
                                                                                                   \
    X(SEND_HEAD, proxy_response_send_head, true)                                                   \
    X(RELAY, proxy_response_relay, r->response.source == PROXY_SOURCE_UPSTREAM)                    \
    X(SEND_FILE, proxy_response_send_file, r->response.source == PROXY_SOURCE_FILE)                \
    X(STREAM, module_stream_pull, r->response.source == PROXY_SOURCE_MODULE)                       \
    X(SEND_BODY, proxy_response_send_body, r->response.source == PROXY_SOURCE_MEMORY)              \
    X(CLOSED, proxy_end_wait, true)                                                                \
                                                                                                   \
    X(BACKOFF, proxy_attempt_backoff, true)              /* then ATTEMPT */                        \
    X(REPEAT, module_retry_repeat, true)                 /* then START_MODULES */                  \
    X(AWAIT_INNER, module_next_await, true)              /* then the responseModifiers */          \
    X(HOLD_RESPONSE, early_response_hold, true)          /* then the guards */                     \
    X(RELEASE_RESPONSE, early_response_release, true)    /* then the way back */                   \
    X(MODULE_RESPONSE, proxy_response_from_module, true) /* then the way back */                   \
    X(ERROR_HANDLER, proxy_modules_error_handler, true)                                            \
    X(ERROR_HANDLED, proxy_modules_error_handled, true) /* or MODULE_RESPONSE */                   \
    X(ERROR, proxy_response_error, true)                                                           \
    X(ERROR_PAGE, proxy_policy_error_page, policy_has(r->policy, POLICY_ERROR_PAGE))               \
    X(SEND_ERROR, proxy_response_send_error, true) /* then CLOSED */                               \
    X(ABORT, proxy_end_abort, true)                /* then CLOSED */

enum proxy_step {
#define X(name, function, needed) PROXY_##name,
    PROXY_STEPS(X)
#undef X
        PROXY_STEP_COUNT,
};

/* The maximum outstanding flow-control credit for each side. Together with exchange_send_space(),
 * it bounds the data that a request buffers. */
enum { PROXY_WINDOW = 64 * 1024 };

/* The request body. */
struct proxy_upload {
    struct buf buffer;        /* the whole body so far, while replayable */
    struct body_claim *claim; /* for buffer, while it is kept only for retries; may be NULL */
    struct spool *spool;      /* has the body in place of buffer (upload_spool.h); may be NULL */
    uint64_t received;
    uint64_t max;    /* limit on received; UINT64_MAX: none */
    size_t sent;     /* bytes of buffer or replacement sent in the current attempt */
    size_t fed;      /* bytes of buffer that a module has read as a stream */
    size_t credit;   /* granted to the client and not yet used */
    bool replayable; /* buffer holds everything received, so a retry is possible */
    bool may_send;   /* the client may get credit; false while it awaits 100 Continue */
    bool buffering;  /* the body is being buffered for modules */
    bool buffered;   /* buffer holds the complete body until the request ends */
    bool over_limit; /* the body is too large to buffer for modules */
    bool is_spooled; /* the service's buffering applies: the body is sent once it is complete */
    bool ended;
    bool end_sent;
    bool drops_trailers; /* a module has called removeTrailers() */
    bool replaced;       /* a module replaced the body: replacement is sent */
    struct str replacement;
    const struct http_headers *trailers; /* valid once ended; may be NULL */
};

/* The endpoints at which a request has failed. */
struct proxy_balancer_failures {
    struct balance_set tried;        /* in this round of retries */
    struct balance_set timed_out;    /* never retried */
    struct balance_set reported;     /* to the passive health check */
    struct proxy_address *addresses; /* a list */
};

/* The balancer's state for a request. */
struct proxy_balancer_state {
    bool selected;       /* false: no endpoint yet, or fetchUpstream chose the URL */
    bool counted;        /* counted in the endpoint's requests in flight */
    bool is_probe;       /* this request is the half-open probe of an ejected endpoint */
    uint32_t index;      /* into service->urls */
    uint32_t slot;       /* in node_counts, if counted */
    uint32_t pending_us; /* latency to report when the body ends (proxy_latency.h); 0: none */
    struct proxy_balancer_failures *failures; /* in the arena; NULL: none so far */
    struct proxy_address *address;            /* in the arena; NULL: the URL is one endpoint */
};

/* The concurrency limit of a service that rejected a request. */
enum proxy_shed { PROXY_SHED_NONE, PROXY_SHED_FIXED, PROXY_SHED_ADAPTIVE };

/* The current upstream attempt, and the counters of all attempts. */
struct proxy_attempt {
    struct exchange *up; /* the upstream exchange; NULL: none is active */
    const struct upstream_url *url;
    struct upstream_url module_url; /* the target of url if fetchUpstream chose it */
    struct str target;              /* the request target sent to the upstream */
    /* Headers from secrets; NULL: none. They are added only to the head that is sent, so modules,
     * mirrors, caches and traces cannot see them. */
    const struct http_headers *secrets;
    /* Those of setPrivateHeader(), likewise; NULL: none. See proxy_attempt_add_private(). */
    const struct http_headers *private_headers;
    /* Replaces the request's headers in the same way, for this attempt; NULL: no. */
    const struct http_headers *headers;
    const struct http_headers *claimed; /* names that trailers must not have; may be NULL */
    struct proxy_balancer_state balancer;
    struct proxy_concurrency *concurrency; /* NULL: it counts toward no limit of the service */
    enum proxy_shed shed_by;
    uint32_t retries;             /* counted against the setting of that name */
    uint32_t stale_retries;       /* extra retries after stale keep-alive connections */
    uint32_t goaway_retries;      /* extra retries after a GOAWAY left the request out */
    uint32_t interim_count;       /* 1xx responses forwarded */
    uint16_t status;              /* of the last response head; 0: none */
    bool started;                 /* at least one attempt was made */
    size_t credit;                /* granted to the upstream and not yet used */
    uint64_t received;            /* response body bytes */
    const struct http_head *head; /* the response head; NULL until it arrives */
    bool ended;
    const struct http_headers *trailers; /* valid once ended; may be NULL */
    uint64_t last_progress_ns;           /* the start of the attempt, or the last upload progress */
    bool delayed;                        /* it was queued behind other requests */
    bool failed;
    bool timed_out;              /* the failure is the timeout for the response head */
    bool too_large;              /* the failure is a body above maxResponseBody */
    struct exchange_reset reset; /* the cause, if failed */
};

/* Who made the head of a response. A cached one counts as the upstream's. */
enum proxy_responder { PROXY_RESPONDER_UPSTREAM, PROXY_RESPONDER_GATEWAY, PROXY_RESPONDER_MODULE };

/* Where the body of a response comes from. A module may replace the source. */
enum proxy_source {
    PROXY_SOURCE_UPSTREAM, /* the attempt, or its watched events */
    PROXY_SOURCE_MEMORY,   /* response.body */
    PROXY_SOURCE_FILE,     /* response.file_source */
    PROXY_SOURCE_MODULE,   /* a module's stream */
};

/* A body that a policy takes from a file. Call one of the functions at each event of the request. */
struct proxy_file_source {
    /* Sends what the client has space for, and at last ends the response. */
    enum proxy_action (*send)(struct proxy_request *r, struct proxy_file_source *s);
    /* Writes up to attempt.credit bytes to reader. Returns PROXY_NEXT at the end of the body. */
    enum proxy_action (*read)(struct proxy_request *r, struct proxy_file_source *s,
                              struct proxy_filter *reader);
};

/* The response to the client. */
struct proxy_response {
    struct http_head head; /* the head to send */
    enum proxy_responder responder;
    enum proxy_source source;
    struct proxy_file_source *file_source; /* its policy owns it; may be NULL */
    bool buffering;                        /* the upstream's body goes to buffer, for modules */
    bool over_limit;
    bool tunnel; /* 101 was sent */
    struct buf buffer;
    struct str body;
    struct spool *spool; /* what the client has yet to read (response_spool.h); may be NULL */
    const struct memory_file *file;        /* that body is a part of; may be NULL */
    const struct proxy_variants *variants; /* of body, in step SEND_HEAD; may be NULL */
    size_t sent;
    uint16_t status;      /* the status sent, for statistics; 0: none, or aborted */
    uint16_t head_status; /* of the response whose headers are being built */
};

/* The state of a gRPC call (proxy_grpc.c). All zero for other requests. */
struct proxy_grpc {
    enum grpc_kind kind;
    int64_t timeout_ns; /* the client's grpc-timeout, if has_timeout */
    bool has_timeout;
    bool uses_client_deadline; /* the request's deadline is the client's grpc-timeout */
    bool expired;              /* the request's deadline has passed */
    bool trailers_in_body;     /* gRPC-Web: trailers are sent as a frame in the body */
    bool passes_web;           /* gRPC-Web: the upstream gets it untranslated */
    enum grpc_kind scanned;    /* the kind of response body that frames follows; NONE: none */
    struct grpc_frames frames;
    struct grpc_text_decoder response_decoder; /* for a scanned base64 body */
    bool has_status;
    uint8_t status;                   /* the grpc-status sent to the client */
    struct grpc_text_decoder decoder; /* for a base64 request body */
    struct buf decoded;               /* the most recent chunk, decoded */
    struct http_headers trailers;     /* from the head of a trailers-only response */
};

/* The state of bodies that modules stream (module_stream.c). */
struct proxy_flow {
    bool feeds_request;      /* the request body goes to a module */
    bool feeds_upstream;     /* the upstream's body goes to a module */
    bool is_watched;         /* the upstream's body goes to module_events.c */
    bool is_websocket;       /* the client's messages go to a module (module_websocket.h) */
    bool upstream_abandoned; /* modules no longer wait for the upstream */
    bool is_body_rejected;   /* see script_stream_ops.reject_body */
    bool is_body_slow;
    size_t credit; /* response body bytes that modules may still write */
    bool finished; /* the module's response body has ended or failed */
    bool failed;
};

/* The error code and headers of ctx.reject(). */
struct proxy_rejection {
    const char *code;
    struct http_headers headers;
};

/* An early response that waits for modules or guards (downstream/early_response.h). */
struct proxy_held {
    uint16_t status;
    struct http_headers headers;
    struct str body;
    uint8_t policy; /* the request's deciding_policy, while a module may still decide */
};

/* The failure of a request. message is for the client, detail for the log and errorHandler. */
struct proxy_failure {
    enum proxy_code code; /* NONE for a rejection: see proxy_error_code() */
    uint16_t status;      /* 0 when passed to proxy_error_fail(): the status of the code */
    const char *message;
    struct str detail;
    struct str log_text;                     /* replaces detail in logs; may be empty */
    const struct proxy_rejection *rejection; /* NULL: the gateway has failed the request */
    const char *limit;                       /* the module limit that was exceeded; NULL: none */
    struct str module;                       /* the module that failed; empty: none */
    struct str function;                     /* its function; empty: unknown */
    struct str allow;                        /* the Allow header of a 405 */
    struct str challenge;                    /* the WWW-Authenticate header of a 401 */
    uint32_t retry_after_s;                  /* the Retry-After header; 0: none */
    bool skip_error_handler;                 /* respond without calling errorHandler */
};

/* The state of a request that has limits (proxy_limits.c). */
struct proxy_limit_state {
    uint32_t client_slot; /* in node_counts, for a concurrency limit; or NODE_COUNTS_NONE */
    uint32_t route_slot;
    struct http_headers headers; /* for the response: RateLimit and the like */
};

/* Timings for the access log and statistics. */
struct proxy_times {
    int64_t begin_wall_ms; /* set only if there is an access log */
    uint64_t begin_ns;
    uint64_t duration_ns; /* total; 0 until the request ends */
    uint64_t tunnel_ns;   /* time until the tunnel opened; 0: no tunnel */
    uint64_t stream_ns;   /* time until a response of unknown length began; 0: none */
    uint64_t attempt_ns;  /* start of the last attempt */
    uint64_t head_ns;     /* its time to the response head; 0: no head arrived */
    uint64_t upstream_ns; /* sum over all attempts, each until its head or failure */
    uint64_t call_ns;     /* start of the last module call */
    uint64_t module_ns;   /* wall time of all module calls */
    uint64_t cpu_ns;      /* JavaScript CPU time */
};

/* The node_series slots in which the request is counted. */
struct proxy_series {
    uint32_t route;         /* the route's; without a route the namespace's, or else the server's */
    uint32_t service;       /* 0: none */
    uint64_t namespace_key; /* the series key of the host's namespace; 0: none */
};

/* Receives the events within the steps of a request that is being recorded (diagnose/). */
struct proxy_observer {
    /* A phase hook has returned. */
    void (*policy)(struct proxy_request *r, const struct policy_type *type,
                   enum proxy_action action);
    /* The response has these headers now: after the hook of type, or without one if it is NULL. */
    void (*response_headers)(const struct proxy_request *r, const struct policy_type *type,
                             const struct http_headers *headers);
};

struct proxy_request {
    struct proxy *proxy;
    struct exchange *down; /* the client's exchange */
    enum proxy_step step;
    bool running;     /* proxy_steps_run() is on the stack */
    bool is_observed; /* a trace session may want it: see diagnose/request_trace.h */
    bool timer_fired;
    bool is_continuation; /* a subrequest for the rest of a route: see module_continuation.h */
    bool is_service_call; /* a continuation with only a service: see service_call.h */
    /* A continuation that lacks its parent's identity. Policies add no credential: without a user
     * beside it, the upstream might grant the gateway's own rights. */
    bool hides_caller;
    /* See modules/next/module_next.h. */
    bool is_nested;  /* a continuation that cannot outlive its parent */
    bool is_inner;   /* it is the upstream of its parent, which logs and counts for both */
    bool is_further; /* it, or a request around it, is a further call of next() */
    bool has_inner;  /* attempt.up is such a request */
    bool released;   /* all resources outside the arena are released */
    struct proxy_limit_state *limits; /* in the arena; NULL: none */
    uint64_t began_ms;
    struct proxy_timer *timer;
    struct proxy_timer *deadline;  /* for totalTimeout or grpc-timeout; NULL: no deadline */
    struct ilist_node stream_node; /* in proxy.streams, or in no list */
    struct loop_task wake;         /* runs the current step from the event loop */

    struct str id;
    char generated_id[REQUEST_ID_SIZE];
    struct str client; /* read it with client_ip_address() */
    /* Client addresses that an unlisted proxy forwards; in the arena. Usually NULL. */
    const struct trusted_proxies_claims *claims;
    struct str forwarded_host; /* from a trusted proxy; read it with client_ip_host() */
    bool client_secure;
    bool is_behind_proxy;      /* the peer's forwarding headers are trusted */
    bool has_vendor_header;    /* client_ip_vendor_header() is not empty */
    bool client_cert_verified; /* down->certificate was verified against this host's client CA */
    struct str method;         /* as sent to the upstream */
    struct str path;           /* normalized */
    struct str query;
    bool has_query;
    bool is_plain_path;        /* path_readings_is_plain() */
    bool has_raw_path;         /* rawPath applies: upstream_path begins as the client's */
    uint8_t backend;           /* position in the route's backends, from 1; 0: none */
    uint8_t deciding_policy;   /* id + 1 of the policy that responded or failed it; 0: none */
    uint16_t added_prefix_len; /* bytes of upstream_path that replace stripped_prefix */

    struct catalog_namespace *ns; /* valid only until MATCH returns */
    struct catalog_route *route;
    struct policy *policy;        /* NULL: none, or not known yet */
    struct policy_caller *caller; /* a reference; NULL: not authenticated */
    struct caller_lease caller_lease;
    void **policy_slots;             /* by id, in the arena; NULL until a policy has state */
    policy_mask namespace_policies;  /* the types that reserve paths in the namespace */
    policy_mask suspended_policies;  /* the suspended hook's type and those after it; 0: none */
    enum proxy_step suspended_step;  /* the step of suspended_policies */
    struct catalog_service *service; /* NULL: none */
    const struct model_service *service_model; /* NULL: none */
    struct proxy_lease *lease;                 /* NULL: the service is not foreign */
    struct catalog_route *target;              /* its fallback route, while that is in use */
    struct proxy_fallback *fallback;           /* NULL: it has used none */
    struct str upstream_host;                  /* Host override from a policy; empty: none */
    struct str upstream_path;    /* the path for the upstream, after stripPath and rewrites */
    struct str stripped_prefix;  /* removed by stripPath or a rewrite; may be empty */
    struct router_param *params; /* copied for modules and policies */
    uint32_t param_count;
    uint32_t functions;            /* route_modules_functions(), once the program has started */
    struct proxy_modules *modules; /* NULL: the route runs no modules */
    struct route_modules *program;
    const struct script_segment *segment; /* of program; NULL: it has no middleware */
    struct proxy_request *const *outer;   /* if nested: its parent, which is NULL after its end */
    const struct access_record *inner_record; /* may be NULL */
    /* Returns the trailers to send in place of these. It may be NULL. */
    const struct http_headers *(*pass_trailers)(struct proxy_request *r,
                                                const struct http_headers *trailers);
    struct module_canary *canary; /* NULL: the request takes no part in a canary */
    struct proxy_held *held;      /* NULL: none */
    /* the modules' view of the request; NULL before START_MODULES */
    struct script_exchange *script;
    struct script_run *run;                     /* NULL: not started, or ended */
    const struct module_subrequest *subrequest; /* NULL: not made by a module */

    struct http_headers headers;      /* of the upstream request */
    bool headers_complete;            /* proxy_headers_complete() has run */
    struct str removed_authorization; /* by removeCredentials(); only for an upstreamModifier */
    struct proxy_upload upload;
    struct proxy_attempt attempt;
    struct proxy_endpoint *endpoint; /* in the arena; NULL: no module has called pinEndpoint() */
    struct proxy_response response;
    struct proxy_filter *filters; /* response body filters; NULL: none */
    struct proxy_grpc grpc;
    struct proxy_flow flow;
    struct proxy_failure failure;
    enum exchange_reset_code abort_code; /* the argument of step ABORT */
    const char *abort_reason;            /* why the exchange ended early; NULL: it did not */
    bool truncated;                      /* the gateway aborted a response that it had begun */
    struct proxy_times times;
    struct proxy_series series;
    struct proxy_trace *trace;       /* NULL: not traced */
    struct proxy_observer *observer; /* NULL: not being recorded */
};

/* Set and clear the step timer. When it expires, timer_fired is set and the current step runs. */
void proxy_request_timer_set(struct proxy_request *r, uint64_t ms);
void proxy_request_timer_clear(struct proxy_request *r);

/* Set and clear the deadline of the whole request; at most one may be set. When it passes, the
 * request fails with 504, or is aborted if the response head was sent. */
void proxy_request_deadline_set(struct proxy_request *r, int64_t ns);
void proxy_request_deadline_clear(struct proxy_request *r);

/* Continues at the given step instead of the next one. */
static inline enum proxy_action proxy_request_jump(struct proxy_request *r, enum proxy_step step)
{
    r->step = step;
    return PROXY_JUMP;
}

/* Returns the route whose backends, retries and preserveHost apply. */
static inline struct catalog_route *proxy_request_target(const struct proxy_request *r)
{
    return r->target != NULL ? r->target : r->route;
}

/* Returns the event loop's monotonic time in nanoseconds, for durations. */
static inline uint64_t proxy_request_now(const struct proxy_request *r)
{
    return loop_now_ns(r->proxy->loop);
}

/* Returns true if the route's modules define the function. */
static inline bool proxy_request_has_function(const struct proxy_request *r, enum script_function f)
{
    return ((r->functions >> f) & 1) != 0;
}

/* Returns the request that has passed the route's guards: r, unless it is nested. NULL: it has
 * ended. */
static inline const struct proxy_request *proxy_request_origin(const struct proxy_request *r)
{
    while (r != NULL && r->is_nested)
        r = *r->outer;
    return r;
}

/* Returns true if another segment of the route's modules follows those of the request. */
static inline bool proxy_request_has_next(const struct proxy_request *r)
{
    return r->segment != NULL && !r->segment->is_last;
}

/* Returns true if middleware takes the place of the request's responseModifiers. */
static inline bool proxy_request_has_middleware(const struct proxy_request *r)
{
    return r->segment != NULL && r->segment->layers > 0;
}

/* Returns true if the request's responseModifiers may need the whole body. */
static inline bool proxy_request_reads_response(const struct proxy_request *r)
{
    return route_modules_reads_response_body(r->program) && !proxy_request_has_middleware(r);
}

/* Increments one of the worker's counters. */
static inline void proxy_request_count(struct proxy_request *r, enum proxy_counter counter)
{
    r->proxy->stats.counts[counter]++;
}

/* Aborts the request: resets the client's exchange, so that a partial response never looks
 * complete. */
static inline enum proxy_action proxy_request_abort(struct proxy_request *r,
                                                    enum exchange_reset_code code)
{
    r->abort_code = code;
    return proxy_request_jump(r, PROXY_ABORT);
}

/* Returns the name of the current step for logs, such as "AWAIT". */
const char *proxy_request_step_name(const struct proxy_request *r);

#endif
