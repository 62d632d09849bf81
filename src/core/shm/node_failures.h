/* Last failures: the most recent distinct failures of each route, namespace and endpoint on this
 * node. A repeated failure raises the count of its entry. Client errors and server errors have
 * separate entries, so a flood of 401s does not displace a 502.
 *
 * Any process writes without blocking. A full table evicts the key that failed longest ago, of the
 * namespace that holds the most. Memory is touched only by failures. */
#ifndef CORE_SHM_NODE_FAILURES_H
#define CORE_SHM_NODE_FAILURES_H

#include "core/base/str.h"

struct node_failures_table;

/* A view of the shared table. */
struct node_failures {
    struct node_failures_table *table;
};

enum {
    NODE_FAILURES_PER_CLASS = 8,
    NODE_FAILURES_PER_KEY = 2 * NODE_FAILURES_PER_CLASS,
    NODE_FAILURES_TEXT_MAX = 640, /* all strings of a failure; the last ones are truncated */
    NODE_FAILURES_CALLER_MAX = 100,
    NODE_FAILURES_NO_NAMESPACE = 2,   /* the key for requests that reach no namespace */
    NODE_FAILURES_PASSWORD_QUEUE = 3, /* the key for overflows of a password queue */
    NODE_FAILURES_WORKER_DEATH = 4,   /* the key for workers that died */
};

/* In place of a route name: the key for resets of a namespace's modules at the heap limit. */
#define NODE_FAILURES_HEAP "(heap)"

/* X(member, maximum size, whether it tells failures apart). */
#define NODE_FAILURES_STRINGS(X)                                                                   \
    X(code, 40, true)                                                                              \
    X(source, 16, true)                                                                            \
    X(reason, 300, true)                                                                           \
    X(method, 16, true)                                                                            \
    X(path, 160, true)                                                                             \
    X(request, 128, false)                                                                         \
    X(client, 48, false)                                                                           \
    X(name, 100, true) /* of the policy or module */                                               \
    X(host, 100, true)                                                                             \
    X(upstream, 128, true)

struct node_failures_entry {
    int64_t time_ms;  /* Unix time of the last occurrence */
    int64_t first_ms; /* set on read, like count */
    uint64_t count;
    uint64_t duration_us;
    uint16_t status; /* 0: no response */
    bool is_client_error;
    struct str caller; /* its name; it tells failures apart */
#define X(member, max, is_identifying) struct str member;
    NODE_FAILURES_STRINGS(X)
#undef X
};

size_t node_failures_size(void);
void node_failures_attach(struct node_failures *f, void *memory);

/* key is a series key of a route or namespace, a node_upstream_key(), or
 * NODE_FAILURES_NO_NAMESPACE. */
void node_failures_add(struct node_failures *f, uint64_t key, const struct node_failures_entry *e);

/* Records that a password queue was full. source is "proxy" or "admin API". */
void node_failures_add_password_overflow(struct node_failures *f, struct str source);

/* Records that a worker died. reason says how. */
void node_failures_add_worker_death(struct node_failures *f, struct str reason);

/* Returns false if the key has no failures. */
bool node_failures_has(const struct node_failures *f, uint64_t key);

/* Reads entry i < NODE_FAILURES_PER_KEY, or returns false if it is unused. Entries have no order.
 * The strings point into text. */
bool node_failures_read(const struct node_failures *f, uint64_t key, size_t i,
                        char text[NODE_FAILURES_TEXT_MAX], struct node_failures_entry *ret);

/* Like node_failures_read(), for the newest entry. With is_client_error, only that class counts;
 * otherwise only the other. */
bool node_failures_newest(const struct node_failures *f, uint64_t key, bool is_client_error,
                          char text[NODE_FAILURES_TEXT_MAX], struct node_failures_entry *ret);

#endif
