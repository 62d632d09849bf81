/* Sandbox: confines a process that runs users' code, with Landlock for files and seccomp for system
 * calls. It protects the host, not tenants from each other (SECURITY.md). */
#ifndef PROCESS_SANDBOX_SANDBOX_H
#define PROCESS_SANDBOX_SANDBOX_H

#include <stddef.h>
#include <sys/types.h>

#include "config/file/config.h"
#include "core/base/err.h"

/* Sandbox profile: the access that a process needs besides its open descriptors. The zero value
 * fits the compiler. */
struct sandbox_profile {
    bool network;          /* outgoing connections, with the files for DNS and TLS */
    bool event_loop;       /* epoll; network implies it */
    const char *read_dir;  /* may be NULL */
    const char *log_file;  /* may be NULL or "" */
    bool static_dirs;      /* reads the directories of proxy.static_dirs */
    int spill_fd;          /* a file that it may write at any offset; 0 or less: none */
    const pid_t *children; /* processes that it may kill */
    size_t child_count;
};

/* Returns true if sandbox.mode enables the sandbox in this build. */
bool sandbox_is_enabled(const struct config *c);

/* Checks that the system has each layer. A missing one is an error for sandbox.mode "require".
 * Otherwise it is logged, once in the life of this process. So is a blocked mincore(). */
enum err_code sandbox_check(const struct config *c, struct err *e)
    __attribute__((warn_unused_result));

/* Confines this process for good, if the sandbox is enabled. The process must have only one thread.
 * Skips a missing layer unless it is required. After an error the caller must exit.
 *
 * A forbidden system call fails with ENOSYS. With DGATE_SANDBOX_FATAL=1 in the environment it
 * prints its number and kills the process. */
enum err_code sandbox_enter(const struct config *c, const struct sandbox_profile *p, struct err *e)
    __attribute__((warn_unused_result));

#endif
