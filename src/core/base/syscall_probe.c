#include "core/base/syscall_probe.h"

#include <errno.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static bool has_mincore;

/* The child sends no SIGCHLD, which keeps other reapers away from it. */
bool syscall_probe_passes(bool (*probe)(void))
{
    if (prctl(PR_GET_SECCOMP) <= 0)
        return probe();
    const pid_t pid = (pid_t)syscall(SYS_clone, 0L, 0L, 0L, 0L, 0L);
    if (pid == 0) {
        (void)prctl(PR_SET_DUMPABLE, 0L);
        _exit(probe() ? EXIT_SUCCESS : EXIT_FAILURE);
    }
    if (pid < 0)
        return probe(); /* a full process table must not turn a sandbox layer off */
    int status = -1;
    while (waitpid(pid, &status, __WALL) < 0 && errno == EINTR) {
    }
    return status == 0;
}

static bool call_mincore(void)
{
    unsigned char state = 0;
    const uintptr_t own_page = (uintptr_t)&state & ~((uintptr_t)getpagesize() - 1);
    return syscall(SYS_mincore, own_page, 1L, &state) == 0;
}

static void probe_mincore(void)
{
    has_mincore = syscall_probe_passes(call_mincore);
}

bool syscall_probe_has_mincore(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, probe_mincore);
    return has_mincore;
}
