/* Resource model: the nine resource kinds, and accounts. One field table per kind
 * (config/model/fields/fields.h) drives decoding from JSON and YAML, defaults, validation,
 * encoding, CLI help and the OpenAPI document.
 *
 * A decoded resource is a struct model_resource that holds one of the structs below. It owns all
 * its strings and is immutable after decoding. */
#ifndef CONFIG_MODEL_MODEL_H
#define CONFIG_MODEL_MODEL_H

#include <jansson.h>

#include "core/base/buf.h"
#include "core/base/err.h"
#include "core/base/vec.h"

/* Size limits, in bytes. */
enum {
    MODEL_SOURCE_MAX = 8 * 1024 * 1024, /* with its source map: see module_source.h */
    MODEL_NAME_MAX = 100,
    MODEL_DOCUMENT_ID_MAX = 255,
    MODEL_PASSWORD_MAX = 511
};

/* Prefix of a route's limitBy when the limit key is a header. */
#define MODEL_LIMIT_BY_HEADER "header:"

/* Value of limitBy when the limit key is the authenticated caller. */
#define MODEL_LIMIT_BY_CALLER "caller"

/* The default of a route's ratePeriod. */
#define MODEL_RATE_PERIOD_NS INT64_C(1000000000)

/* Placeholder for a secret in output. */
#define MODEL_REDACTED "**redacted**"

/* kind, name */
#define MODEL_KINDS(X)                                                                             \
    X(NAMESPACE, "namespace")                                                                      \
    X(DOMAIN, "domain")                                                                            \
    X(SERVICE, "service")                                                                          \
    X(ROUTE, "route")                                                                              \
    X(MODULE, "module")                                                                            \
    X(COLLECTION, "collection")                                                                    \
    X(DOCUMENT, "document")                                                                        \
    X(SECRET, "secret")                                                                            \
    X(LISTENER, "listener")

/* Accounts of the admin API. They are not gateway configuration, so files, sets, exports, rollbacks
 * and modules exclude them. */
#define MODEL_ACCOUNTS(X)                                                                          \
    X(USER, "user")                                                                                \
    X(TOKEN, "token")

enum model_kind {
#define X(name, text) MODEL_##name,
    MODEL_KINDS(X) MODEL_KIND_COUNT, /* without accounts */
    MODEL_BEFORE_ACCOUNTS = MODEL_KIND_COUNT - 1,
    MODEL_ACCOUNTS(X)
#undef X
        MODEL_ALL_COUNT,
};

struct model_strings {
    VEC_OF(char *);
};

/* Frees the strings and the list's memory. */
void model_strings_finish(struct model_strings *list);

bool model_strings_has(const struct model_strings *list, const char *text);

/* Returns a new JSON array. */
json_t *model_strings_encode(const struct model_strings *list) __attribute__((warn_unused_result));

struct model_ints {
    VEC_OF(int64_t);
};

struct model_namespace {
    char *name;
    json_t *policies;                   /* see policies.h; NULL: omitted in the input */
    struct model_strings allowed_hosts; /* host patterns; empty: any host */
    json_t *rate_limits;                /* by name (rate_limits.h); NULL: none */
    struct model_strings modules;       /* for all its routes (namespace_modules.h) */
    json_t *module_options;             /* as in a route, like the next */
    json_t *given_options;
    struct model_strings allowed_sockets; /* rules of destination.h */
    struct model_strings tags;
    json_t *hidden_fields; /* see hidden_fields.h; NULL: no marks */
};

enum model_client_cert {
    MODEL_CLIENT_CERT_REQUIRED,
    MODEL_CLIENT_CERT_OPTIONAL,
    MODEL_CLIENT_CERT_FALLBACK, /* listeners only: an invalid certificate counts as none */
};

enum model_dns01_check { MODEL_DNS01_AUTHORITATIVE, MODEL_DNS01_RESOLVERS, MODEL_DNS01_NONE };

/* The DNS provider of a domain's ACME orders, and the wait for its records
 * (control/acme/acme_dns.h). */
struct model_dns01 {
    char *module;    /* "": the domain uses the other challenge types */
    json_t *options; /* may be NULL */
    int64_t check;   /* enum model_dns01_check */
    int64_t delay_ns;
    int64_t timeout_ns;
};

struct model_domain {
    char *name;
    char *ns;
    struct model_strings patterns;
    int64_t priority; /* higher wins */
    char *cert;       /* PEM text or "" */
    char *key;
    bool acme; /* the certificate is obtained with ACME */
    struct model_dns01 dns01;
    char *client_ca; /* PEM text or "" */
    enum model_client_cert client_cert;
    /* Set by the server (state/change/validate/domains/change_hosts.h): */
    struct model_ints pattern_tiers; /* empty, or one per pattern: see host_rank.h */
    bool cert_restricted;            /* other namespaces do not get the certificate */
    struct model_strings tags;
    json_t *hidden_fields;
};

/* Returns the tier of the pattern at index i. */
static inline int64_t model_domain_tier(const struct model_domain *d, size_t i)
{
    return i < d->pattern_tiers.n ? d->pattern_tiers.v[i] : 0;
}

enum model_listener_protocol {
    MODEL_LISTENER_HTTP,
    MODEL_LISTENER_HTTPS,
    MODEL_LISTENER_TLS,
    MODEL_LISTENER_TCP,
};

enum model_listener_tls_mode { MODEL_LISTENER_PASSTHROUGH, MODEL_LISTENER_TERMINATE };

enum model_listener_proxy_protocol {
    MODEL_LISTENER_PROXY_INHERIT,
    MODEL_LISTENER_PROXY_OFF,
    MODEL_LISTENER_PROXY_ON,
};

/* config/model/model_listener.h has its functions. */
struct model_listener {
    char *name;
    int64_t port;
    int64_t public_port;             /* 0: same as port */
    int64_t protocol;                /* enum model_listener_protocol */
    int64_t tls_mode;                /* enum model_listener_tls_mode */
    struct model_strings hosts;      /* exact or "*.suffix", in lower case; empty: any host */
    struct model_strings namespaces; /* names, or exactly "*" */
    char *cert;                      /* PEM text or "", like the next two */
    char *key;
    char *client_ca;
    char *cert_from;     /* the listener whose cert and key it uses, or "" */
    int64_t client_cert; /* enum model_client_cert */
    struct model_strings alpn;
    struct model_strings trusted_proxies; /* empty: those of the configuration */
    char *client_ip_header;               /* "": X-Forwarded-For */
    int64_t proxy_protocol;               /* enum model_listener_proxy_protocol */
    bool strict_methods;
    bool any_sni;
    bool all_namespaces; /* every namespace counts as one of namespaces */
    struct model_strings tags;
    json_t *hidden_fields;
};

enum model_balance {
#define BALANCER(symbol, name, uses_hash_key) MODEL_BALANCE_##symbol,
#include "config/model/services/balancers.def"
#undef BALANCER
};

/* Returns true if the algorithm uses the request's hash key, which hashOn selects. */
static inline bool model_balance_uses_hash_key(int64_t balance)
{
    static const bool uses[] = {
#define BALANCER(symbol, name, uses_hash_key) uses_hash_key,
#include "config/model/services/balancers.def"
#undef BALANCER
    };
    return uses[balance];
}

/* Rewriting of responses that point to the upstream, so that they point to the gateway. */
enum model_redirects { MODEL_REDIRECTS_HOST, MODEL_REDIRECTS_PATHS, MODEL_REDIRECTS_OFF };

/* What upstreams get for gRPC-Web requests. AUTO passes them to HTTP/1.1 upstreams. */
enum model_grpc_web { MODEL_GRPC_WEB_AUTO, MODEL_GRPC_WEB_TRANSLATE, MODEL_GRPC_WEB_PASS };

/* The bodies that a service buffers for slow clients, as bits. */
enum model_buffering {
    MODEL_BUFFERING_REQUESTS = 1,
    MODEL_BUFFERING_RESPONSES = 2,
    MODEL_BUFFERING_ONLY_CHUNKED = 4, /* limits REQUESTS to bodies of unknown length */
};

enum model_discovery {
#define DISCOVERY_SOURCE(name, syntax, example, help) MODEL_DISCOVERY_##name,
#include "config/model/services/discovery_sources.def"
#undef DISCOVERY_SOURCE
    MODEL_DISCOVERY_COUNT,
};

struct model_sticky {
    char *cookie;       /* "": no sticky sessions */
    int64_t max_age_ns; /* 0: a session cookie */
    char *path;
    char *domain;
    int64_t same_site; /* enum service_upstream_same_site */
    char *salt;
};

/* See config/model/services/service_upstream.h. */
struct model_upstream {
    char *discover[MODEL_DISCOVERY_COUNT]; /* the target by source; at most one is not "" */
    int64_t scheme;                        /* index into service_upstream_schemes */
    struct model_strings backup_urls;
    struct model_strings draining;
    int64_t slow_start_ns; /* 0: none */
    struct model_sticky sticky;
    bool health_grpc;
    char *health_grpc_service;
    char *health_host;      /* "": the URL's host and port */
    int64_t health_port;    /* 0: the URL's */
    json_t *health_headers; /* strings by name; NULL: none */
};

struct model_service {
    char *name;
    char *ns;
    struct model_strings urls; /* empty if the endpoints are discovered */
    struct model_upstream upstream;
    int64_t balance;                 /* enum model_balance */
    char *hash_on;                   /* "ip" or "", "path", "header:NAME", "cookie:NAME" */
    struct model_ints weights;       /* empty, or one per URL */
    int64_t max_fails;               /* consecutive failures before ejection; 0: never */
    int64_t fail_timeout_ns;         /* duration of an ejection */
    struct model_ints fail_statuses; /* statuses that count as failures */
    bool fail_fast;                  /* try no URL when all are ejected or down */
    char *health_path;               /* for active health checks; "": disabled */
    int64_t health_interval_ns;
    int64_t health_timeout_ns;
    int64_t healthy_threshold;
    int64_t unhealthy_threshold;
    struct model_ints health_statuses; /* empty: 200 to 399 */
    int64_t retries;                   /* additional attempts */
    int64_t retry_timeout_ns;          /* delay before each retry */
    int64_t connect_timeout_ns;        /* 0: the server's default */
    int64_t request_timeout_ns;        /* until the response head; 0: the server's default */
    int64_t total_timeout_ns;          /* for the whole request; 0: none */
    int64_t idle_timeout_ns;           /* between bytes of the response; 0: the server's default */
    bool tls_skip_verify;
    char *tls_ca; /* PEM text or "", like the next two */
    char *tls_cert;
    char *tls_key;
    char *tls_server_name; /* "": the URL's host */
    bool tls_server_name_from_host;
    struct model_strings tls_subject_names; /* empty: the server name is verified */
    bool http2;                             /* offer HTTP/2 to TLS upstreams */
    bool http2_only;
    int64_t proxy_protocol; /* version; 0: none */
    bool health_connect;    /* the active health check only connects */
    bool hide_dgate_headers;
    bool disable_query_params;
    bool hide_via;
    bool keep_request_id;
    int64_t grpc_web;          /* enum model_grpc_web */
    int64_t rewrite_redirects; /* enum model_redirects */
    /* Rules of the form "FROM TO" (proxy/request/forward/proxy_location.h). */
    struct model_strings location_rewrites;
    struct model_strings cookie_path_rewrites;
    struct model_strings cookie_domain_rewrites;
    int64_t max_request_body;  /* bytes; 0: the server's limit */
    int64_t max_response_body; /* bytes; 0: no limit */
    int64_t buffering;         /* enum model_buffering */
    int64_t retry_budget;      /* share of the requests (scalar.h); 0: none */
    int64_t retry_budget_min;  /* retries per second beyond retry_budget */
    int64_t max_concurrent;    /* attempts per node; 0: no limit */
    bool adaptive_concurrency;
    struct model_strings shared_with; /* namespaces: see service_sharing.h */
    struct model_strings tags;
    json_t *hidden_fields;
};

/* What a request needs besides the path and the method (config/model/routes/route_match.h). */
struct model_route_match {
    struct model_strings hosts; /* exact or "*.suffix"; empty: any host */
    json_t *when;               /* NULL: no conditions */
    uint64_t digest;            /* route_match_digest() of when */
    char *order;                /* breaks ties; "": after all others */
};

/* A route's backends, and the settings with which it overrides its services
 * (config/model/routes/backends.h). */
struct model_forwarding {
    json_t *backends;           /* NULL: none */
    int64_t total_timeout_ns;   /* 0: the service's, like the next two */
    int64_t attempt_timeout_ns; /* replaces request_timeout_ns */
    int64_t retry_timeout_ns;
    int64_t idle_timeout_ns;            /* 0: the service's */
    int64_t retries;                    /* -1: the service's */
    struct model_ints retry_on;         /* statuses */
    struct model_strings retry_methods; /* retried although they are not idempotent */
};

/* Rate limits besides rateLimit (config/model/routes/rate_limits.h). */
struct model_route_rates {
    struct model_strings windows;
    struct model_strings shared; /* names in the namespace's rate_limits */
    int64_t headers;             /* enum rate_limits_headers */
    int64_t ipv6_prefix;         /* 0: the server's */
    char *group;                 /* shares the counts of the route's own limits; "": none */
};

/* A route's documentation, for people and for MCP tools. It has no effect on requests. */
struct model_route_docs {
    char *summary;
    char *description;
    json_t *parameters; /* see route_parameters.h; NULL: none */
};

struct model_route {
    char *name;
    char *ns;
    struct model_strings paths;
    struct model_strings methods; /* upper-case names, or exactly "*" */
    struct model_route_match match;
    struct model_strings listeners; /* names; empty: proxy.port and proxy.tls.port */
    bool default_ports;             /* those two ports serve it besides the listeners */
    bool preserve_host;
    bool strip_path;
    bool raw_path;
    bool raw_path_fallback;
    bool redirect_https;
    int64_t redirect_https_status;
    char *service;            /* "" for none */
    int64_t max_request_body; /* bytes; 0: the service's limit */
    struct model_forwarding forwarding;
    struct model_strings modules;
    json_t *module_options; /* by module name (module_options.h); NULL: none */
    json_t *given_options;  /* those of the input, if the others are inherited; else NULL */
    struct model_strings skip_modules; /* those of the namespace that do not run here */
    json_t *guards;                    /* see guard_modules.h; NULL: off */
    size_t namespace_module_count;     /* only in a view of namespace_modules.h */
    int64_t rate_limit;                /* requests per rate_period_ns; 0: no limit */
    int64_t rate_period_ns;
    int64_t rate_burst;     /* 0: same as rate_limit */
    int64_t rate_scope;     /* enum rate_scope */
    int64_t rate_block;     /* 0: computed by rate_block() */
    int64_t max_concurrent; /* 0: no limit */
    char *limit_by;         /* limit key: "client" or "", "route", "caller", "header:NAME" */
    struct model_route_rates rates;
    struct model_route_docs docs;
    json_t *policies; /* as in a namespace */
    struct model_strings tags;
    json_t *hidden_fields;
};

enum model_module_type { MODEL_MODULE_TYPESCRIPT, MODEL_MODULE_JAVASCRIPT };

/* Versions of the ctx API: symbol, text. AUTO is detected from the source
 * (js/compiler/analyse.ts). */
#define MODEL_MODULE_APIS(X)                                                                       \
    X(AUTO, "auto")                                                                                \
    X(DGATE1, "dgate1")                                                                            \
    X(DGATE2, "dgate2")

enum model_module_api {
#define X(name, text) MODEL_MODULE_API_##name,
    MODEL_MODULE_APIS(X)
#undef X
};

/* Which requests of a worker share an instance of a module. */
enum model_module_scope { MODEL_MODULE_SCOPE_ROUTE, MODEL_MODULE_SCOPE_NAMESPACE };

/* Per-module limits; 0 selects the server's limit. */
struct model_module_limits {
    int64_t cpu_ns;
    int64_t wall_ns;
    int64_t body; /* bytes */
    int64_t fetches;
    int64_t timers;
    int64_t log_rate; /* lines per second */
};

struct model_module {
    char *name;
    char *ns;
    char *payload;    /* the source in base64 */
    int64_t type;     /* enum model_module_type */
    int64_t api;      /* enum model_module_api */
    int64_t scope;    /* enum model_module_scope */
    bool background;  /* its timers outlive their request */
    bool is_worker;   /* it runs as on Cloudflare Workers */
    json_t *bindings; /* see module_bindings.h; NULL: none */
    struct model_module_limits limits;
    char *version_of;         /* the stable module that this one is a canary of; "": none */
    int64_t share;            /* of callers that get the canary (scalar.h) */
    char *header;             /* "NAME" or "NAME=VALUE" that also selects the canary; "": none */
    char *cookie;             /* same format as header */
    int64_t max_errors;       /* allowed error rate above the stable module's, as a share */
    int64_t max_cpu;          /* share of the stable module's CPU time; 0: no limit */
    int64_t on_client_errors; /* enum canary_settings_action, like the next two */
    int64_t on_latency;
    int64_t on_rejections;
    struct model_strings schedules; /* cron expressions */
    struct model_strings tags;
    json_t *hidden_fields;
    json_t *options_schema;    /* JSON Schema of its options on a route; NULL: none */
    bool keeps_options_schema; /* omitted in the input: see model_inherit_omitted() */
    json_t *compiled; /* compiler output (script/compiler/compiler.h); not part of the API */
};

enum model_visibility {
    MODEL_VISIBILITY_NAMESPACE,
    MODEL_VISIBILITY_PUBLIC,
    MODEL_VISIBILITY_PRIVATE
};

struct model_collection {
    char *name;
    char *ns;
    json_t *schema;     /* JSON null when there is none */
    int64_t visibility; /* enum model_visibility */
    int64_t type;       /* only "document" */
    struct model_strings tags;
    json_t *hidden_fields;
};

struct model_document {
    char *id;
    char *ns;
    char *collection;
    char *created_at; /* RFC 3339, set by the server */
    char *updated_at;
    json_t *data;
};

struct model_secret {
    char *name;
    char *ns;
    char *data;
    char *created_at;
    char *updated_at;
    struct model_strings tags;
};

struct model_user {
    char *name;
    char *password; /* hash (password_hash.h); input may be plain text */
    json_t *roles;  /* roles.h */
    char *created_at;
    char *updated_at;
    struct model_strings tags;
};

struct model_token {
    char *name;
    json_t *roles;
    char *expires_at; /* RFC 3339 or ""; input may use any form of expiry.h */
    char *created_at;
    char *updated_at;
    char *last_used_at; /* not stored in this record */
    char *digest;       /* SHA-256 of the token, in hexadecimal */
    struct model_strings tags;
};

struct model_resource {
    enum model_kind kind;
    bool was_stored; /* decoded from the store, its history or a backup */
    /* The FIELDS_KEEP_IF_OMITTED fields that the input lacks, by position in the field table. */
    __uint128_t omitted;
    union {
        struct model_namespace namespace;
        struct model_domain domain;
        struct model_service service;
        struct model_route route;
        struct model_module module;
        struct model_collection collection;
        struct model_document document;
        struct model_secret secret;
        struct model_listener listener;
        struct model_user user;
        struct model_token token;
    };
};

enum model_problem_code {
#define X(symbol, code) MODEL_PROBLEM_##symbol,
#include "config/model/model_problem_code.def"
#undef X
};

/* The kind of mistake, which selects the hint for a site (config/file/sites/site_hints.h). Unlike a
 * code, it is not public. */
enum model_cause {
    MODEL_CAUSE_VALUE,     /* the value is wrong or missing */
    MODEL_CAUSE_NO_STRING, /* it has another type, and the message does not suggest quotes */
    MODEL_CAUSE_NO_NUMBER,
    MODEL_CAUSE_TYPO,  /* the key is unknown, and the message names a similar one */
    MODEL_CAUSE_OTHER, /* a conflict, an unreadable file, or a mistake whose message has the fix */
    /* Not mistakes, but notes of what a write has done: */
    MODEL_CAUSE_DELETED,  /* a resource */
    MODEL_CAUSE_REMOVED,  /* fields of a resource */
    MODEL_CAUSE_RESTORED, /* what others had changed */
};

/* Validation problems of one input. Each has a code, a path ("routes[0].paths[1]") and a
 * message. */
struct model_problem {
    enum model_problem_code code;
    enum model_cause cause;
    char *path;
    char *text;
    int line; /* in a module's source, with column; 0: none. text then starts with "line L, column C: " */
    int column;
};
struct model_problems {
    VEC_OF(struct model_problem);
};

enum { MODEL_PROBLEMS_MAX = 50 };

/* Adds a problem. After MODEL_PROBLEMS_MAX, it adds one "too many" problem and drops the rest. */
void model_problems_add(struct model_problems *ps, const char *path, const char *fmt, ...)
    __attribute__((format(printf, 3, 4)));

/* The same with a code other than MODEL_PROBLEM_INVALID_VALUE. */
void model_problems_add_as(struct model_problems *ps, enum model_problem_code code,
                           const char *path, const char *fmt, ...)
    __attribute__((format(printf, 4, 5)));

/* Set the code or the cause of the problem that was just added. */
void model_problems_set_code(struct model_problems *ps, enum model_problem_code code);
void model_problems_set_cause(struct model_problems *ps, enum model_cause cause);

/* Sets the source position of the last problem. */
void model_problems_set_position(struct model_problems *ps, int line, int column);

/* Returns the text of a problem without its source position. */
const char *model_problems_reason(const struct model_problem *p);

/* Adds a note that a write has done something, with the text that follows the cause's verb. */
void model_problems_add_note(struct model_problems *ps, enum model_cause cause, const char *fmt,
                             ...) __attribute__((format(printf, 3, 4)));

/* The verb of a note. Both forms are NULL for the cause of a mistake. */
struct model_problems_verb {
    const char *present; /* "delete" */
    const char *past;    /* "deleted", with which the text starts */
};
struct model_problems_verb model_problems_verb_of(enum model_cause cause);

/* Returns the public name of the code, such as "unknown_field". */
const char *model_problems_code_name(enum model_problem_code code);

void model_problems_finish(struct model_problems *ps);

/* Identifies a resource. ns is empty for namespaces, listeners and accounts; name is the ID for
 * documents. */
struct model_ref {
    enum model_kind kind;
    struct str ns;
    struct str collection; /* documents only */
    struct str name;
};

/* Convert between a kind and its singular name, such as "route". Parsing returns false for unknown
 * names; only the _all variant accepts accounts. */
const char *model_kind_name(enum model_kind kind);
bool model_kind_parse(struct str text, enum model_kind *ret) __attribute__((warn_unused_result));
bool model_kind_parse_all(struct str text, enum model_kind *ret)
    __attribute__((warn_unused_result));

static inline bool model_kind_is_account(enum model_kind kind)
{
    return kind >= MODEL_KIND_COUNT;
}

/* Returns true if resources of the kind belong to a namespace. */
static inline bool model_kind_has_namespace(enum model_kind kind)
{
    return kind != MODEL_NAMESPACE && kind != MODEL_LISTENER && !model_kind_is_account(kind);
}

/* The origin of an input, which determines the fields that it may have. */
enum model_source {
    MODEL_FROM_API, /* camelCase or snake_case fields; no server-set ones */
    /* also payloadRaw, payloadFile, certFile and keyFile, which config/ resolves before decoding */
    MODEL_FROM_CONFIG,
    MODEL_FROM_STORE, /* canonical form written by model_encode(MODEL_TO_STORE) */
};

/* Decodes and validates one resource and fills in defaults. It checks types, names, URLs, methods,
 * unknown fields and durations, but not references. base ("" or "routes[0]") is the prefix of each
 * problem's path. default_ns replaces an absent namespace; if it is NULL, the namespace is
 * required. On failure, returns NULL and adds at least one problem. */
struct model_resource *model_decode(enum model_kind kind, const json_t *input,
                                    enum model_source source, const char *default_ns,
                                    const char *base, struct model_problems *problems)
    __attribute__((warn_unused_result));

/* Decodes a stored resource. Returns NULL and sets e if it is invalid; e does not name the
 * resource. */
struct model_resource *model_decode_stored(enum model_kind kind, struct str text, struct err *e);

/* Converts a duration to milliseconds, rounding up. */
uint64_t model_ns_to_ms(int64_t ns);

bool model_ints_has(const struct model_ints *list, int64_t n);

/* Returns true if both have the same decoded values. Server-set fields are ignored. */
bool model_equal(const struct model_resource *a, const struct model_resource *b);

/* Copies the security restrictions that r's input omitted from stored (may be NULL), so that a
 * client that does not know such a field cannot remove it. May be called again with a newer stored
 * resource. */
void model_inherit_omitted(struct model_resource *r, const struct model_resource *stored);

/* Returns true if r's input lacks the named FIELDS_KEEP_IF_OMITTED field. */
bool model_field_was_omitted(const struct model_resource *r, const char *name);

void model_destroy(struct model_resource *r);

/* A stored route or namespace may have this field, which decoding skips. Up to 0.3.0, it got the
 * code that ajv generates for the validate policy. */
#define MODEL_UNUSED_FIELD "validator"

enum model_target {
    MODEL_TO_API,    /* camelCase; secrets and private keys redacted; no compiled form */
    MODEL_TO_STORE,  /* everything */
    MODEL_TO_LOG,    /* change log: like the API, and with placeholders for hidden fields */
    MODEL_TO_FILE,   /* export: no defaults, secrets or timestamps; sources as plain text */
    MODEL_TO_MODULE, /* ctx.route(), ctx.service(): includes empty fields; no secrets */
};

/* Returns the resource as a new JSON object. */
json_t *model_encode(const struct model_resource *r, enum model_target target)
    __attribute__((warn_unused_result));

/* Returns the fields that differ, in table order, as a new array of
 * {"path":"methods","before":[...],"after":[...]}. A side without a value is missing, secrets are
 * MODEL_REDACTED, hidden fields have placeholders, and very large values are replaced by
 * "omitted":true. */
json_t *model_diff(const struct model_resource *before, const struct model_resource *after)
    __attribute__((warn_unused_result));

/* Applies a JSON Merge Patch (RFC 7396), which must be an object, to r. Returns a new input for
 * model_decode(MODEL_FROM_API). The patch may use any spelling of a name. A secret given as
 * MODEL_REDACTED is unchanged. */
json_t *model_merge(const struct model_resource *r, json_t *patch)
    __attribute__((warn_unused_result));

/* Returns the store format that r needs: the highest "since" of its set fields, policy fields and
 * built-in modules, or 0. */
uint64_t model_encode_format(const struct model_resource *r);

/* Returns the reference to r; its strings point into r. */
struct model_ref model_ref_of(const struct model_resource *r);

/* Formats a reference for messages: "route default/api", "namespace foo", "document
 * default/users/42". Truncates long ones. */
enum { MODEL_LABEL_SIZE = 384 };
void model_ref_label(const struct model_ref *ref, char out[MODEL_LABEL_SIZE]);

/* Builds the store key: kind, namespace, (collection,) and name joined with NUL, such as
 * "route\0default\0api". Without a namespace, the second part is empty: "namespace\0\0default". An
 * empty name gives the prefix of all resources of that kind and namespace. Returns false and leaves
 * out unchanged at its limit.
 *
 * The parse functions return references that point into key, and reject prefixes. Only the _all
 * variant accepts accounts. */
bool model_key(struct buf *out, const struct model_ref *ref) __attribute__((warn_unused_result));
bool model_key_parse(struct str key, struct model_ref *ret) __attribute__((warn_unused_result));
bool model_key_parse_all(struct str key, struct model_ref *ret) __attribute__((warn_unused_result));

/* Returns true if text is 1 to max bytes of UTF-8 without control characters. */
bool model_name_valid(struct str text, size_t max);

/* Parses a duration: "300ms", "1.5s", "1h15m" (Go's syntax) or "30d", in nanoseconds. */
bool model_duration_parse(struct str text, int64_t *ret_ns) __attribute__((warn_unused_result));

/* Detects a bare number of nanoseconds below 1 ms, which was probably meant as milliseconds, and
 * writes a hint such as: 5000 is 5 us: write "5s". Returns false for other values. */
enum { MODEL_DURATION_HINT_SIZE = 80 };
bool model_duration_parse_unit_hint(int64_t ns, char out[MODEL_DURATION_HINT_SIZE]);

#endif
