/* Trace sessions: the running and recently ended request traces of this node, with their results.
 * The control process starts and reads them. Workers add results, and end a session that is full or
 * has expired, so a session ends even while the control process is down. */
#ifndef CORE_SHM_NODE_TRACES_H
#define CORE_SHM_NODE_TRACES_H

#include <stdatomic.h>

#include "core/base/buf.h"

struct node_traces_table;

/* A view of the shared table. */
struct node_traces {
    struct node_traces_table *table;
};

enum {
    NODE_TRACES_SESSIONS = 32,
    NODE_TRACES_COUNT_MAX = 20,         /* results per session */
    NODE_TRACES_RESULT_MAX = 16 * 1024, /* bytes */
    NODE_TRACES_NAME_SIZE = 104,
    NODE_TRACES_LIST_SIZE = 512,
};

enum node_traces_state {
    NODE_TRACES_RECORDING,
    NODE_TRACES_COMPLETE,
    NODE_TRACES_EXPIRED,
    NODE_TRACES_STOPPED,
};

/* X(member, size). An empty filter matches all requests. */
#define NODE_TRACES_STRINGS(X)                                                                     \
    X(ns, NODE_TRACES_NAME_SIZE) /* "*": all */                                                    \
    X(route, NODE_TRACES_NAME_SIZE)                                                                \
    X(status, 64) /* see core/codec/http/status_filter.h */                                        \
    X(method, 32)                                                                                  \
    X(path, 256)                           /* a prefix */                                          \
    X(show_headers, NODE_TRACES_LIST_SIZE) /* names, separated by commas */                        \
    X(show_query, NODE_TRACES_LIST_SIZE - NODE_TRACES_NAME_SIZE)                                   \
    X(caller, NODE_TRACES_NAME_SIZE) /* from the space of that list, so the layout stays */        \
    X(author, NODE_TRACES_NAME_SIZE)

struct node_traces_session {
    uint64_t id;            /* not 0 */
    uint64_t namespace_key; /* the series key of ns */
    uint64_t until_ns;      /* by now_mono_ns() */
    int64_t started_ms;     /* Unix time */
    uint32_t seconds;
    uint32_t count;
    uint32_t only_unmatched;
#define X(member, size) char member[size];
    NODE_TRACES_STRINGS(X)
#undef X
    /* Set on read: */
    enum node_traces_state state;
    uint32_t recorded;
};

size_t node_traces_size(void);
void node_traces_attach(struct node_traces *t, void *memory);

/* Returns the word in which bit i is set if slot i may be recording. It is 0 while tracing is
 * off. */
const _Atomic uint32_t *node_traces_active(const struct node_traces *t);

/* Starts a session in place of the oldest ended one. Returns false if all are recording. Control
 * process only. */
bool node_traces_start(struct node_traces *t, const struct node_traces_session *s, uint64_t now_ns);

/* Ends the slot's session, if it is recording. Control process only. */
void node_traces_stop(struct node_traces *t, uint32_t slot, uint64_t now_ns);

/* Copies the slot's session, or returns false if it has none. Clears the active bit of one that has
 * ended. */
bool node_traces_get(struct node_traces *t, uint32_t slot, uint64_t now_ns,
                     struct node_traces_session *ret);

/* Adds a result of at most NODE_TRACES_RESULT_MAX bytes, unless s is full or was replaced. */
void node_traces_add(struct node_traces *t, uint32_t slot, const struct node_traces_session *s,
                     struct str result);

/* Appends result i of s to out. Returns false if it does not exist. */
bool node_traces_read(const struct node_traces *t, uint32_t slot,
                      const struct node_traces_session *s, uint32_t i, struct buf *out);

#endif
