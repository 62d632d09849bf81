/* Admin request state, private to admin/.
 *
 * A request lives until its exchange is done and any change that it submitted has finished. Once x
 * is NULL, the client is gone and everything borrowed from the exchange (such as strs) is
 * invalid. */
#ifndef CONTROL_ADMIN_ADMIN_REQUEST_H
#define CONTROL_ADMIN_ADMIN_REQUEST_H

#include "config/model/model.h"
#include "control/admin/admin_options.h"
#include "control/admin/admin_quota.h"
#include "core/base/buf.h"
#include "core/base/ilist.h"
#include "http/exchange.h"
#include "state/change/pipeline/change.h"

struct store_read;

enum {
    ADMIN_REQUEST_PARTS_MAX = 3,
    ADMIN_REQUEST_LIMIT_MAX = 1000, /* entries per page */
    ADMIN_REQUEST_BODIES = 8,       /* bodies of the maximum size that are buffered at once */
};

/* The console sends it with each request (auth/admin_sessions.h). */
#define ADMIN_REQUEST_SESSION_HEADER "X-DGate-Session"

struct admin {
    struct admin_options options; /* without auth and version */
    struct admin_authn *authn;
    const struct admin_auth_config *auth; /* owned by authn */
    /* Returns true if the query parameter of this name carries a key. */
    bool (*is_key_param)(const struct admin_auth_config *auth, struct str name);
    bool has_auth;                        /* every caller needs a credential */
    struct admin_account_cache *accounts; /* NULL without a store */
    struct admin_stats_history *history;  /* NULL: statistics are disabled */
    struct change_index *log_index;       /* index of the change log */
    struct admin_page *last_page;         /* NULL until a list has a further page */
    struct admin_backup *backup;          /* the backup in progress, or NULL */
    bool is_restoring;                    /* a backup file is being parsed */
    char *version;
    struct ilist requests;
    struct admin_quota quota;
    struct admin_console *console; /* NULL until a console file is requested */
    struct ilist events;           /* open event streams (admin_events.c) */
    uint32_t event_count;
    const char *events_end_reason; /* why event streams are ended; NULL: they are not */
    uint32_t stats_waiting;        /* delayed responses of admin_stats.c */
    uint32_t node_calls;           /* requests that wait for other nodes */
    uint32_t probes;               /* connection tests in progress */
};

/* Query parameters. */
enum admin_request_param {
    ADMIN_REQUEST_NAMESPACE,
    ADMIN_REQUEST_COLLECTION,
    ADMIN_REQUEST_NAME,
    ADMIN_REQUEST_ID, /* a document's name */
    ADMIN_REQUEST_LIMIT,
    ADMIN_REQUEST_OFFSET,
    ADMIN_REQUEST_CONSISTENCY, /* allowed in every GET */
    /* The parameters from here on are known only to endpoints that call
     * admin_request_allow_params(). */
    ADMIN_REQUEST_SHARED,
    ADMIN_REQUEST_AUTHOR = ADMIN_REQUEST_SHARED,
    ADMIN_REQUEST_RESOURCE,
    ADMIN_REQUEST_SET,
    ADMIN_REQUEST_MODULE, /* the first one; admin_log_filter.c reads the others */
    ADMIN_REQUEST_ROUTE,
    ADMIN_REQUEST_LEVEL,
    ADMIN_REQUEST_REQUEST,
    ADMIN_REQUEST_SINCE,
    ADMIN_REQUEST_GREP,
    ADMIN_REQUEST_TOPICS,
    ADMIN_REQUEST_QUOTA,
    ADMIN_REQUEST_CALLER,
    ADMIN_REQUEST_FROM,
    ADMIN_REQUEST_TO,
    ADMIN_REQUEST_BY,
    ADMIN_REQUEST_SPLIT,
    ADMIN_REQUEST_FORMAT,
    ADMIN_REQUEST_SORT,
    ADMIN_REQUEST_SECONDS,
    ADMIN_REQUEST_MINUTES,
    ADMIN_REQUEST_NODES,
    ADMIN_REQUEST_STATUS,
    ADMIN_REQUEST_UNMATCHED,
    ADMIN_REQUEST_CONNECT,
    ADMIN_REQUEST_ACME,
    ADMIN_REQUEST_PARAMS,
};
static_assert(ADMIN_REQUEST_PARAMS <= 32, "each parameter needs an ADMIN_REQUEST_BIT()");

struct admin_events;
struct admin_job;
struct admin_list;
struct admin_metrics;

struct admin_stats;
struct endpoint_probe;
struct admin_usage;
struct admin_login;
struct admin_workbench;
struct admin_request;
typedef void (*admin_request_fn)(struct admin_request *rq);

/* Callbacks of a handler that continues after it returns. Each may be NULL. */
struct admin_request_hooks {
    admin_request_fn on_writable; /* the client can accept more of the response */
    admin_request_fn on_reset;    /* the exchange was reset */
    admin_request_fn cleanup; /* the exchange is done and x is NULL: release the handler's state */
};

struct admin_request {
    struct ilist_node node; /* in admin->requests */
    struct admin *admin;    /* NULL: the admin was destroyed */
    struct exchange *x;     /* NULL: the exchange is done */
    admin_request_fn run;   /* called when the body is complete; NULL unless reading it */
    /* Set by the active handler, one at a time; points to static data. NULL: none. */
    const struct admin_request_hooks *hooks;
    /* Authenticates again once the body is complete; returns false after responding. NULL: not
     * needed. */
    bool (*reauthenticate)(struct admin_request *rq);
    /* Takes over the success response, to send it later. NULL: it is sent at once. */
    void (*hold_response)(struct admin_request *rq, uint16_t status,
                          const struct http_headers *extra, json_t *json);
    bool is_join; /* a cluster join request; its body is its credential */
    struct buf body;
    struct admin_quota_use quota;
    bool has_large_body; /* as large as a backup: it is excluded from the shared quotas */
    bool changing;       /* a change or other asynchronous work is pending */
    bool is_put;         /* the change is a PUT */
    bool is_dry_run;     /* the change is only validated: the path begins with /api/v1/dry-run/ */
    struct buf query;    /* the decoded parameter values, concatenated */
    size_t param_end[ADMIN_REQUEST_PARAMS];
    struct model_strings unknown; /* the first few unknown parameter names */
    enum model_kind kind;
    struct str parts[ADMIN_REQUEST_PARTS_MAX]; /* decoded path segments after the kind */
    size_t part_count;
    struct str author; /* the caller's name; owned */
    json_t *roles;     /* the caller's roles (config/model/roles.h); owned. NULL: unrestricted */
    /* The stored account's password hash or token digest at authentication, or the ID of an SSO
     * session; owned. NULL: an account of the configuration. */
    char *fingerprint;
    int64_t expires_ms;        /* when the caller's credential expires; 0: never */
    char *secret;              /* a newly created token or key, shown once; owned */
    const char *secret_name;   /* its member name in the response; NULL: "token" */
    bool is_credential;        /* the document has a password, which is stored as a hash */
    struct admin_login *login; /* the login in progress, or NULL */
    struct change_idempotency idempotency; /* an empty name: no Idempotency-Key */
    admin_request_fn run_if_new;           /* the handler to run if the key is new */
    bool is_monitoring;                    /* for a health check or the metrics */
    struct admin_list *list;               /* the list being sent, or NULL */
    struct admin_events *events;           /* the event stream, or NULL */
    json_t *patch;                         /* the body of a PATCH, or NULL; owned */
    json_t *warnings;                      /* strings to add to the response, or NULL; owned */
    json_t *local_result;         /* of this node, while others are called; owned; may be NULL */
    struct endpoint_probe *probe; /* the connection test in progress, or NULL */
    unsigned attempts;            /* attempts to apply the patch */
    admin_request_fn on_conflict; /* called instead of responding 412; may be NULL */
    struct admin_stats *stats;    /* the delayed statistics response, or NULL */
    struct admin_workbench *workbench; /* the module check or run, or NULL */
    struct admin_usage *usage;         /* the usage report or reset, or NULL */
    struct admin_metrics *metrics;     /* the metrics being sent, or NULL */
    struct admin_job *job;             /* the work on a thread, or NULL */
    struct str unsent;                 /* the rest of a console file that is being sent */
    struct err read_error;             /* of a snapshot; it replaces the JSON response */
    bool has_lists;                    /* the body may hold many resources; set before parsing */
    size_t parsed_bytes;               /* memory of the parsed body (admin_memory.h) */
};

/* Takes ownership of x. The request frees itself. */
struct admin_request *admin_request_create(struct admin *a, struct exchange *x);

/* Detaches rq from an admin that is being destroyed. Its change completes without a response. */
void admin_request_orphan(struct admin_request *rq);

/* Raises the body size limit and exempts the body from the shared quotas. Call it before reading
 * the body. */
void admin_request_raise_body_limit(struct admin_request *rq, size_t body_max);

/* Lowers the body size limit. Call it before reading the body. */
void admin_request_lower_body_limit(struct admin_request *rq, size_t body_max);

/* Stops reading the body and responds 503, unless a response was already sent. */
void admin_request_shed(struct admin_request *rq, const char *why);

/* Calls run, at once or when the body is complete. */
void admin_request_start(struct admin_request *rq, admin_request_fn run, bool with_body);

/* Parses the query parameters. Returns false after responding 400 if a value is not valid text, is
 * repeated with another value, or is an empty name or id (as an unset shell variable gives). */
bool admin_request_parse_query(struct admin_request *rq, struct str query)
    __attribute__((warn_unused_result));

/* Returns the parameter that an unknown name probably means, or NULL if none is similar. */
const char *admin_request_nearest_param(struct str name);

/* Responds 400 and returns true if a parameter looks misspelled. A change with such a parameter
 * could hit the wrong resource. */
bool admin_request_reject_misspelled(struct admin_request *rq) __attribute__((warn_unused_result));

/* Returns false after responding 400 if the query has parameters other than params. For endpoints
 * that have always been strict; the others only warn. */
#define ADMIN_REQUEST_BIT(param) (1U << ADMIN_REQUEST_##param)
bool admin_request_allow_params(struct admin_request *rq, unsigned params)
    __attribute__((warn_unused_result));

/* Returns false after responding 503 if a copy of this node's state would be incomplete. */
bool admin_request_check_loaded(struct admin_request *rq) __attribute__((warn_unused_result));

/* Returns the decoded value of a parameter; empty if absent. */
struct str admin_request_param(const struct admin_request *rq, enum admin_request_param id);

/* Returns the resource name from the query ("name" or "id"); empty if absent. */
struct str admin_request_name(const struct admin_request *rq);

/* Returns "default", or "" if the default namespace is disabled. */
struct str admin_request_default_ns(const struct admin_request *rq);

/* Returns the namespace from the query, or the default one. */
struct str admin_request_ns(const struct admin_request *rq);

/* Returns the namespace that the query filters by; empty if absent or "*". */
struct str admin_request_scope(const struct admin_request *rq);

/* Returns true if the query has limit or offset. */
bool admin_request_is_page(const struct admin_request *rq);

struct admin_request_page {
    uint64_t limit;
    uint64_t offset;
};

/* The functions below have responded when they return false or NULL. */

/* Parses a parameter that is true, false or absent. */
bool admin_request_flag(struct admin_request *rq, enum admin_request_param id, bool *ret)
    __attribute__((warn_unused_result));

/* Parses limit and offset. */
bool admin_request_page(struct admin_request *rq, struct admin_request_page *ret)
    __attribute__((warn_unused_result));

/* Open a snapshot of the node's store, or of the given one. If a read fails, its error replaces the
 * request's JSON response, so end it with store_read_close(). */
struct store_read *admin_request_snapshot(struct admin_request *rq)
    __attribute__((warn_unused_result));
struct store_read *admin_request_snapshot_of(struct admin_request *rq, struct store *store)
    __attribute__((warn_unused_result));

/* Parses limit and offset, then opens a snapshot. */
struct store_read *admin_request_list_snapshot(struct admin_request *rq,
                                               struct admin_request_page *ret)
    __attribute__((warn_unused_result));

/* Parses the body as JSON. Returns a new reference. */
json_t *admin_request_json(struct admin_request *rq) __attribute__((warn_unused_result));

/* Like admin_request_json(), but requires an object. An empty body is an empty object. */
json_t *admin_request_object(struct admin_request *rq) __attribute__((warn_unused_result));

/* The two steps of admin_request_object() for use on a thread: move the body out of the request,
 * then parse it there. Parsing does not respond; it returns NULL with e filled unless the body is
 * an object. */
void admin_request_take_body(struct admin_request *rq, struct buf *ret);
json_t *admin_request_parse_object(struct str body, struct err *e)
    __attribute__((warn_unused_result));

/* Bracket work that continues if the client disconnects. The first frees the body. The second
 * returns false, and frees rq, if the client is gone. */
void admin_request_begin_change(struct admin_request *rq);
bool admin_request_end_change(struct admin_request *rq) __attribute__((warn_unused_result));

#endif
