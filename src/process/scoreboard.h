/* Scoreboard: shared memory with a header and one page per worker slot (launch_slots()), mapped by
 * the supervisor, the control process and the workers. Access is lock-free, because a process may
 * be killed at any point. A member's comment names its writer in parentheses. */
#ifndef PROCESS_SCOREBOARD_H
#define PROCESS_SCOREBOARD_H

#include <stdatomic.h>

#include "core/base/err.h"
#include "core/base/str.h"
#include "core/shm/proxy_stats.h"

enum { SCOREBOARD_ROUTE_SIZE = 256, SCOREBOARD_MODULE_SIZE = 104, SCOREBOARD_FUNCTION_SIZE = 24 };

/* Per-worker gauges. */
#define SCOREBOARD_GAUGES(X)                                                                       \
    X(connections_active)                                                                          \
    X(body_memory)                                                                                 \
    X(buffer_disk)                                                                                 \
    X(module_heap_bytes)                                                                           \
    X(pubsub_subscribers)                                                                          \
    X(requests_active)

/* The module code that a worker is running. */
struct scoreboard_running {
    bool runs;                         /* false: no module is running */
    uint64_t program;                  /* route_modules_fingerprint(); 0: unknown */
    char route[SCOREBOARD_ROUTE_SIZE]; /* "namespace/name" */
    char module[SCOREBOARD_MODULE_SIZE];
    char function[SCOREBOARD_FUNCTION_SIZE];
};

struct scoreboard_histogram {
    _Atomic uint64_t classes[PROXY_DURATION_BUCKETS];
    _Atomic uint64_t sum;
};

struct scoreboard_worker {
    /* now_mono_ns(), or when the worker will wake if it is idle; 0 while not serving (worker) */
    _Atomic uint64_t heartbeat_ns;
    _Atomic uint64_t serves;           /* index of its listening socket, plus 1; 0: none (worker) */
    _Atomic uint64_t applied;          /* revision served; 0: none yet, or dead (worker) */
    _Atomic uint64_t required;         /* minimum revision to serve: see scoreboard_require() */
    _Atomic int64_t pid;               /* (supervisor) */
    _Atomic int64_t settings_from;     /* control's PID in its last MESSAGE_SETTINGS (worker) */
    _Atomic uint64_t restarts;         /* (supervisor) */
    _Atomic uint64_t kills;            /* kills due to a hung module (supervisor) */
    _Atomic uint64_t running_seq;      /* seqlock: odd while running is written (worker) */
    _Atomic uint64_t runs;             /* 1: a module is running (worker) */
    struct scoreboard_running running; /* its runs member is unused (worker) */
#define X(name) _Atomic uint64_t name;
    SCOREBOARD_GAUGES(X)
#undef X
    /* As in struct proxy_stats. Monotonic, even across worker restarts: see
     * programs/server/worker/worker_counters.h. */
    _Atomic uint64_t counts[PROXY_COUNTER_COUNT];
    struct scoreboard_histogram histograms[PROXY_HISTOGRAM_COUNT];
};

enum {
    SCOREBOARD_READY = 1,
    SCOREBOARD_EXCLUDED, /* a cluster node that should get no traffic */
    SCOREBOARD_STALLED,  /* one that also rejects it: control/cluster/ops/stall_watch.h */
};

struct scoreboard {
    _Atomic uint64_t revision; /* latest applied revision (control) */
    /* Not 0: init_resources are applied and links are open. One of the values above. */
    _Atomic uint32_t control_ready;
    /* server_keys_fingerprint() of the settings that all processes have; 0: they may differ
     * (supervisor). */
    _Atomic uint32_t settled_keys;
    _Atomic int64_t started_ms;        /* Unix time (supervisor) */
    _Atomic uint64_t control_restarts; /* (supervisor) */
    uint32_t layout;                   /* identifies this version's layout */
    uint32_t slots;
    /* The newest store format that the workers of the previous version read, until the last of them
     * has exited; 0: all workers read STORE_FORMAT (supervisor). */
    _Atomic uint32_t worker_format;
    /* 1: a reload is running, so rejected resources roll the configuration back (supervisor). */
    _Atomic uint32_t is_reloading;
    uint32_t workers;                  /* worker N has the slots N, N + workers, ... */
    _Atomic uint32_t is_store_damaged; /* 1: /readyz says so too (control) */
    struct scoreboard_worker worker[];
};

/* Creates and maps a scoreboard (supervisor), or maps an inherited one. Mapping returns ERR_INVALID
 * if the layout or the number of slots differs. */
enum err_code scoreboard_create(uint32_t workers, uint32_t slots, int *fd, struct scoreboard **ret,
                                struct err *e) __attribute__((warn_unused_result));
enum err_code scoreboard_map(int fd, uint32_t slots, struct scoreboard **ret, struct err *e)
    __attribute__((warn_unused_result));
void scoreboard_unmap(struct scoreboard *p);

/* The module function that a worker enters. The strings are borrowed. */
struct scoreboard_location {
    struct str ns;
    struct str route; /* empty: the code belongs to no route */
    struct str module;
    struct str function;
    uint64_t program;
};

/* Publishes the module function that the worker is running; NULL: none. */
void scoreboard_running_set(struct scoreboard_worker *w,
                            const struct scoreboard_location *location);

/* Reads the running function. During a concurrent update only ret->runs is set. */
void scoreboard_running_get(const struct scoreboard_worker *w, struct scoreboard_running *ret);

/* Requires the worker to load at least this revision before it serves again. */
void scoreboard_require(struct scoreboard_worker *w, uint64_t revision);

enum scoreboard_socket {
    SCOREBOARD_SOCKET_UNSERVED,
    SCOREBOARD_SOCKET_ASLEEP, /* its worker is idle, and sends no heartbeats for now */
    SCOREBOARD_SOCKET_SERVED,
};

/* Finds out for each of n listening sockets whether a live worker owns it and accepts from it. */
void scoreboard_read_sockets(const struct scoreboard *p, uint64_t now_ns, uint64_t late_ns,
                             enum scoreboard_socket *ret, uint32_t n);

enum scoreboard_health {
    SCOREBOARD_DOWN,
    SCOREBOARD_BLOCKED, /* it has had no heartbeat for ten seconds */
    SCOREBOARD_UP,
};

/* Returns the health of a worker, over all of its slots. */
enum scoreboard_health scoreboard_health_of(const struct scoreboard *p, uint32_t worker);

/* Returns the number of workers with that health. */
uint32_t scoreboard_count(const struct scoreboard *p, enum scoreboard_health health);

/* Returns true if any worker has begun to serve, even if it is blocked now. */
bool scoreboard_any_serving(const struct scoreboard *p);

/* Returns true if any worker process exists, including draining ones. */
bool scoreboard_has_workers(const struct scoreboard *p);

/* Returns true if the worker's last heartbeat is at most late_ns old. */
bool scoreboard_alive(const struct scoreboard_worker *w, uint64_t now_ns, uint64_t late_ns);

#endif
