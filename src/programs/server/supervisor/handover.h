/* Upgrade handover: the state that a supervisor passes to its replacement across execve().
 * Descriptors stay open; the rest is JSON in a memfd. The PID does not change, so the new program
 * keeps the children. */
#ifndef PROGRAMS_SERVER_SUPERVISOR_HANDOVER_H
#define PROGRAMS_SERVER_SUPERVISOR_HANDOVER_H

#include "core/base/vec.h"
#include "process/sockets.h"
#include "process/storage_dir.h"

/* The oldest format that this version reads, and the one that it writes. Each release raises both,
 * so that it takes over only from the last one, and is not downgraded while it runs. */
enum { HANDOVER_OLDEST = 1, HANDOVER_VERSION = 2 };

/* A child process. */
struct handover_process {
    struct launch_child identity;
    pid_t pid;
    bool drains;
};

struct handover {
    char *from;            /* version of the old program */
    uint64_t store_format; /* the newest that all its processes read */
    struct sockets sockets;
    struct storage_dir storage;
    VEC_OF(struct handover_process);
};

/* Serializes h into a new memfd. */
enum err_code handover_write(const struct handover *h, int *fd, struct err *e)
    __attribute__((warn_unused_result));

/* Reads the handover and closes fd. Returns ERR_INVALID if it is for another process or has an
 * unsupported format. */
enum err_code handover_read(int fd, struct handover *ret, struct err *e)
    __attribute__((warn_unused_result));

/* Frees h's memory except sockets.udp, which goes with the sockets; descriptors stay open. */
void handover_finish(struct handover *h);

/* Sets whether the descriptors, including the storage lock, stay open across execve(). */
void handover_keep_open(const struct handover *h, bool keep);

#endif
