/* Child runner: starts a program, collects its output and waits for it. It blocks, and needs no
 * event loop. core/io/child.h has the children that run beside one. */
#ifndef CORE_BASE_CHILD_RUN_H
#define CORE_BASE_CHILD_RUN_H

#include "core/base/buf.h"

struct child_run {
    const char *program;     /* a path; NULL: args[0], which is looked up in PATH */
    const char *const *args; /* NULL-terminated */
    char *const *env;        /* the whole environment; NULL: ours */
    const char *dir;         /* the working directory; NULL: ours */
    struct buf *output;      /* receives standard output; NULL: it goes to ours */
    struct buf *errors;      /* likewise for standard error; may be the same buffer */
    uint32_t timeout_ms;     /* the program then gets SIGKILL; 0: none */
    bool has_no_input;       /* standard input is /dev/null instead of ours */
    bool unblocks_signals;   /* the program does not inherit our signal mask */

    /* Results. */
    int status;        /* as from waitpid() */
    bool is_truncated; /* a buffer was full, and the rest was dropped */
};

/* Returns when the program has exited and its output has ended. Returns 0, or an errno value if it
 * could not be started. ECHILD means that it ran, but another thread took its status. */
int child_run(struct child_run *run) __attribute__((warn_unused_result));

#endif
