/* Launch protocol: the fixed descriptors and the JSON settings that the supervisor passes to its
 * children. */
#ifndef PROCESS_LAUNCH_H
#define PROCESS_LAUNCH_H

#include <signal.h>
#include <sys/types.h>

#include "config/file/config.h"
#include "core/base/err.h"

/* Descriptors that a child inherits, after stdin, stdout and stderr. */
enum {
    LAUNCH_FD_SETTINGS = 3,   /* struct launch as JSON */
    LAUNCH_FD_SCOREBOARD = 4, /* process/scoreboard.h */
    LAUNCH_FD_COMPILER = 4,   /* the compiler's socket; it has no scoreboard */
    LAUNCH_FD_CONTROL = 5,    /* listening socket for worker links; control only */
    LAUNCH_FD_LOCK = 6,       /* lock on the storage directory; control only */
    LAUNCH_FD_ADMIN = 7,      /* listening sockets; control only; may be closed */
    LAUNCH_FD_TEST = 8,
    LAUNCH_FD_NODE = 9,   /* core/shm/node_segment.h */
    LAUNCH_FD_PROXY = 10, /* and up: one per worker; each worker inherits all */
};

/* Tells a worker or control process that it is being replaced: it stops accepting, drains and
 * exits. SIGTERM instead means that the whole server stops. Terminals never send this signal. */
#define LAUNCH_SIGNAL_RETIRE SIGURG

/* Tells a worker to reopen its access log. Versions without a handler ignore this signal. */
#define LAUNCH_SIGNAL_REOPEN SIGWINCH

/* Per-process state (scoreboard pages, counter columns, links) has several slots per worker: one
 * for the process that serves, the others for its replacement and for draining processes. A server
 * keeps the number that it started with, since that is the layout of its shared memory. */
enum { LAUNCH_SLOTS_PER_WORKER = 2, LAUNCH_DRAINING_MAX = 16, LAUNCH_SLOTS_MAX = 1024 };

enum { LAUNCH_WORKERS_MAX = 256, LAUNCH_TOKEN_SIZE = 33, LAUNCH_ADDRESS_MAX = 108 };

/* Exit statuses of a control process that has logged why it cannot start: it cannot open the state
 * (possibly a transient disk fault), or it rejects the configuration. Both abort server startup; a
 * running server retries. */
enum { LAUNCH_EXIT_NO_STATE = 74, LAUNCH_EXIT_BAD_CONFIG = 78 };

/* Exit status of a control process that requests its own restart. */
enum { LAUNCH_EXIT_RESTART = 75 };

enum launch_role { LAUNCH_SUPERVISOR, LAUNCH_CONTROL, LAUNCH_WORKER, LAUNCH_COMPILER };

/* Identity of a child process. */
struct launch_child {
    enum launch_role role;
    uint32_t index; /* workers only: selects the listening socket */
    uint32_t slot;  /* workers only: selects the per-process state */
};

struct store;
struct store_files;

struct launch {
    struct config *config;
    uint32_t workers;
    uint32_t extra_slots; /* per worker */
    char *store_dir;
    /* Each process sets these four itself. */
    const struct store_files *store_files; /* NULL: the store is opened by its name */
    struct store *store; /* a worker opens it before it enters the sandbox; the replica closes it */
    struct store *state_store; /* likewise, if pods share state; otherwise NULL */
    int spill_fd; /* a worker opens it before that too (core/io/spill_file.h); -1: none */
    char token[LAUNCH_TOKEN_SIZE];    /* authenticates workers to the control process */
    char address[LAUNCH_ADDRESS_MAX]; /* of the control socket; abstract, starts with NUL */
    size_t address_len;
    int64_t proxy_port; /* as bound; differs from the configuration if that has 0 */
    int64_t tls_port;
    int64_t admin_port;
    int64_t admin_tls_port;
    int64_t test_port;
    int64_t health_port;
    int64_t memory; /* of the node; launch_write() reads it, because a sandboxed child cannot */
};

/* Serializes l into a new memfd. */
enum err_code launch_write(const struct launch *l, int *fd, struct err *e)
    __attribute__((warn_unused_result));

/* Reads the settings in a child. Release them with launch_finish(). */
enum err_code launch_read(int fd, struct launch *ret, struct err *e)
    __attribute__((warn_unused_result));
void launch_finish(struct launch *l);

/* Initializes a child: ties its lifetime to the parent, ignores operator signals and sets up
 * logging, without its thread. name is borrowed for the life of the process. */
void launch_init_child(const struct launch *l, pid_t parent, const char *name);

/* Returns launch.extra_slots for a new server. */
static inline uint32_t launch_extra_slots(uint32_t workers)
{
    const uint32_t fit = LAUNCH_SLOTS_MAX / workers;
    return (fit <= LAUNCH_DRAINING_MAX ? fit : LAUNCH_DRAINING_MAX + 1) - LAUNCH_SLOTS_PER_WORKER;
}

/* Returns the number of worker slots. */
static inline uint32_t launch_slots(const struct launch *l)
{
    return l->workers * (LAUNCH_SLOTS_PER_WORKER + l->extra_slots);
}

/* launch_args() builds a child's argv: name, "--role", "worker:3:7:4711" (role, index, slot, parent
 * pid). text needs LAUNCH_ROLE_SIZE bytes and must stay valid until the spawn. */
enum { LAUNCH_ROLE_SIZE = 64 };

/* The running binary, even if its file has been replaced. */
#define LAUNCH_PROGRAM "/proc/self/exe"

void launch_args(const struct launch_child *identity, char text[LAUNCH_ROLE_SIZE],
                 const char *args[4]);

/* Parses the --role argument in the child. Returns false if it is malformed. */
bool launch_parse_role(const char *text, struct launch_child *identity, pid_t *parent)
    __attribute__((warn_unused_result));

#endif
