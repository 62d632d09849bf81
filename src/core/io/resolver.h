/* Asynchronous DNS resolver: c-ares on the event loop, using the hosts file, then DNS. One per
 * process.
 *
 * Answers are cached for the lowest TTL in the CNAME chain, or until the hosts file or resolv.conf
 * changes. A stale answer is still served for a short time during its refresh, and for as long as
 * refreshes fail. IP addresses, "localhost" and its subdomains need no query.
 *
 * A private address may pass to another container at any time, whatever the TTL. So
 * resolver_prepare_connect() and resolver_follow() query such a name again after a second, and
 * NXDOMAIN ends its answer. For a container's ID, such as "4f1c9a2b7e30.", any failure does. */
#ifndef CORE_IO_RESOLVER_H
#define CORE_IO_RESOLVER_H

#include <netinet/in.h>

#include "core/base/err.h"
#include "core/base/ilist.h"
#include "core/base/str.h"

struct loop;
struct resolver;
struct resolver_entry;

enum {
    RESOLVER_ADDRESSES_MAX = 16,
    RESOLVER_SUBSET_MIN = 3, /* an answer of this size may be a subset: Consul returns three */
};

struct resolver_options {
    uint64_t ttl_max_ms;     /* upper bound of the cache TTL; the lower bound is one second */
    uint64_t negative_ms;    /* how long a failure is cached */
    uint64_t timeout_ms;     /* per query attempt */
    uint32_t names_max;      /* per tenant, including pending names; the total is twice this */
    const char *resolv_conf; /* overrides /etc/resolv.conf if not NULL; for tests */
    const char *servers; /* "address[:port],..."; overrides the servers in resolv_conf; borrowed */
    /* If there are any, servers get only the names in these domains; borrowed. */
    char *const *domains;
    size_t domain_count;
    bool (*is_private)(const struct sockaddr *address); /* NULL: no address is */
};

union resolver_address {
    struct sockaddr any;
    struct sockaddr_in in;
    struct sockaddr_in6 in6;
};

/* n > 0, and ports are 0. Successive answers for a name rotate its addresses. */
struct resolver_answer {
    union resolver_address v[RESOLVER_ADDRESSES_MAX];
    uint32_t n;
    /* Only for names that need a query. */
    bool is_private;   /* one of the addresses is */
    uint64_t asked_ms; /* when the query began, in loop time */
};

/* The error of a query whose tenant has too many names pending. Compare the pointer. */
extern const char resolver_busy[];

/* Returns the name that c-ares and Node.js have for the error of a query, such as "ETIMEOUT". */
const char *resolver_error_code(const char *error);

/* A pending query, embedded in the caller's object. */
struct resolver_query {
    struct ilist_node node; /* private */
    struct resolver_entry *entry;
    bool is_rejected;  /* private */
    bool is_kept;      /* resolver_prepare_connect() saves the answers in resolver_sharing */
    struct str tenant; /* owner of a new cache entry; read only by resolver_resolve() */
    /* Called once from the loop, unless the query is canceled. On failure, answer is NULL and error
     * gives the reason. */
    void (*done)(struct resolver_query *q, const struct resolver_answer *answer, const char *error);
};

struct resolver *resolver_create(struct loop *loop, const struct resolver_options *options);

/* What the resolvers of a node's workers share. */
struct resolver_sharing {
    uint32_t processes; /* they divide the query rate of resolver_follow() */
    /* The last answers, which are loaded only if a query fails or is late. owner is the tenant's
     * tag (core/base/hash_owner.h). A NULL answer removes the saved one. */
    void (*save)(void *user, uint32_t owner, struct str host, const struct resolver_answer *answer);
    bool (*load)(void *user, struct str host, struct resolver_answer *ret);
    void *user;
};

void resolver_share(struct resolver *r, const struct resolver_sharing *sharing);

/* Frees the resolver and its cache. No query may be pending. r may be NULL. */
void resolver_destroy(struct resolver *r);

/* Fills *ret and returns true if an answer is available without waiting. */
bool resolver_lookup(struct resolver *r, struct str host, struct resolver_answer *ret)
    __attribute__((warn_unused_result));

/* Fills *ret with the last cached answer, however old and in no particular order, and refreshes it
 * if it has expired. Returns false if there is none. */
bool resolver_lookup_stale(struct resolver *r, struct str host, struct resolver_answer *ret)
    __attribute__((warn_unused_result));

/* Starts a query. q->done must be set, and is never called synchronously. host is copied. */
void resolver_resolve(struct resolver *r, struct resolver_query *q, struct str host);

/* Finds the addresses for a new connection. Returns 0 if it has filled *ret. Otherwise it has started
 * q, and returns how many milliseconds to wait for it before resolver_fall_back(). */
uint64_t resolver_prepare_connect(struct resolver *r, struct resolver_query *q, struct str host,
                                  struct resolver_answer *ret) __attribute__((warn_unused_result));

/* Cancels the pending query q, and fills *ret with the last answer. If there is none, it returns
 * false, and q goes on. */
bool resolver_fall_back(struct resolver_query *q, struct resolver_answer *ret)
    __attribute__((warn_unused_result));

/* Reports a connect that fails or hangs. The next one needs a recent answer, even a public one. */
void resolver_suspect(struct resolver *r, struct str host);

/* Queries a name that is in use, if that is due. A private answer is due after a second, or later
 * if that would take more than 50 queries per second. */
void resolver_follow(struct resolver *r, struct str host, struct str tenant);

/* Lets the cached answer for host expire, unless it is less than a second old. */
void resolver_expire(struct resolver *r, struct str host);

/* Cancels the query, so that done is not called. No effect if it is not pending. */
void resolver_cancel(struct resolver_query *q);

/* Returns the time until the cached answer or failure for host expires; 0: there is none. */
uint64_t resolver_ttl_ms(const struct resolver *r, struct str host);

/* Returns true if host does not exist or has no address. A previous answer may still be served.
 * A timeout or a server failure does not change this. */
bool resolver_is_gone(const struct resolver *r, struct str host);

enum resolver_records_status {
    RESOLVER_RECORDS_ANSWERED,
    RESOLVER_RECORDS_NONE, /* the name does not exist, or has no such records */
    RESOLVER_RECORDS_FAILED,
};

struct resolver_records_result {
    enum resolver_records_status status;
    struct str message; /* ANSWERED: the DNS response, for codec/dns_*.h */
    const char *error;  /* NONE and FAILED: the reason */
};

struct resolver_records;

/* Queries the records of a type and a full name, without the cache and the search domains. A
 * truncated response is requested again over TCP. done is called once, from the loop; the query is
 * invalid from then on, and result after the call. */
struct resolver_records *resolver_records_start(
    struct resolver *r, struct str name, uint16_t type,
    void (*done)(void *user, const struct resolver_records_result *result), void *user);

/* Cancels the query, so that done is not called. q may be NULL. */
void resolver_records_cancel(struct resolver_records *q);

/* Returns true if host always resolves the same way: an IP address or a localhost name (RFC 6761
 * section 6.3). */
bool resolver_is_static(struct str host);

/* Compares two addresses, ignoring their ports. */
bool resolver_address_equal(const union resolver_address *a, const union resolver_address *b);

bool resolver_answer_has(const struct resolver_answer *answer,
                         const union resolver_address *address);

/* Fills *ret if host is an IPv4 or IPv6 address. */
bool resolver_is_address(struct str host, union resolver_address *ret);

/* Returns the address length for connect(). */
socklen_t resolver_address_size(const union resolver_address *a);

/* Writes "127.0.0.1" or "::1". */
void resolver_address_host(const union resolver_address *a, char ret[INET6_ADDRSTRLEN]);

/* Writes "127.0.0.1:80" or "[::1]:80". */
enum { RESOLVER_TEXT_SIZE = INET6_ADDRSTRLEN + 9 };
void resolver_address_text(const union resolver_address *a, char ret[RESOLVER_TEXT_SIZE]);

#endif
