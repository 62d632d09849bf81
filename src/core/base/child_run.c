#include "core/base/child_run.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/now.h"
#include "core/base/time_units.h"

enum { STREAMS = 2, CHUNK = 8192 };

/* Opens a pipe to the child's descriptor fd. Returns an errno value. */
static int redirect(posix_spawn_file_actions_t *files, int fd, int ends[2])
{
    return pipe2(ends, O_CLOEXEC) == 0 ? posix_spawn_file_actions_adddup2(files, ends[1], fd)
                                       : errno;
}

/* Returns an errno value. The caller closes the pipes, also after a failure. */
static int spawn(const struct child_run *run, int pipes[STREAMS][2], pid_t *pid)
{
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none;
    char *const *args = NULL;
    memcpy(&args, &run->args, sizeof(args)); /* posix_spawn() does not modify them */
    (void)sigemptyset(&none);
    (void)posix_spawnattr_init(&attributes);
    (void)posix_spawnattr_setsigmask(&attributes, &none);
    (void)posix_spawnattr_setflags(&attributes, run->unblocks_signals ? POSIX_SPAWN_SETSIGMASK : 0);
    (void)posix_spawn_file_actions_init(&files);
    int error = run->output != NULL ? redirect(&files, STDOUT_FILENO, pipes[0]) : 0;
    if (error == 0 && run->errors != NULL) {
        error = run->errors == run->output
                    ? posix_spawn_file_actions_adddup2(&files, STDOUT_FILENO, STDERR_FILENO)
                    : redirect(&files, STDERR_FILENO, pipes[1]);
    }
    if (error == 0 && run->has_no_input)
        error = posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (error == 0 && run->dir != NULL)
        error = posix_spawn_file_actions_addchdir_np(&files, run->dir);
    char *const *env = run->env != NULL ? run->env : environ;
    if (error == 0) {
        error = run->program != NULL
                    ? posix_spawn(pid, run->program, &files, &attributes, args, env)
                    : posix_spawnp(pid, args[0], &files, &attributes, args, env);
    }
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&attributes);
    return error;
}

/* Reads also when b is full, or the child would block. Returns false at the end. */
static bool read_some(struct child_run *run, int fd, struct buf *b)
{
    char chunk[CHUNK];
    const ssize_t n = TEMP_FAILURE_RETRY(read(fd, chunk, sizeof(chunk)));
    if (n > 0 && !buf_add(b, (struct str){chunk, (size_t)n})) {
        (void)!buf_add(b, (struct str){chunk, buf_available(b)});
        run->is_truncated = true;
    }
    return n > 0;
}

/* Returns the timeout for poll(). */
static int remaining_ms(const struct child_run *run, uint64_t begun_ns)
{
    const uint64_t used_ms = (now_mono_ns() - begun_ns) / NS_PER_MS;
    if (run->timeout_ms == 0)
        return -1;
    return used_ms < run->timeout_ms ? (int)(run->timeout_ms - used_ms) : 0;
}

static int collect(struct child_run *run, pid_t pid, int output, int errors)
{
    struct pollfd from[STREAMS] = {{.fd = output, .events = POLLIN},
                                   {.fd = errors, .events = POLLIN}};
    struct buf *const to[STREAMS] = {run->output, run->errors};
    const uint64_t begun_ns = now_mono_ns();
    int ms = remaining_ms(run, begun_ns);
    for (; ms != 0 && (from[0].fd >= 0 || from[1].fd >= 0); ms = remaining_ms(run, begun_ns)) {
        const bool is_ready = poll(from, STREAMS, ms) > 0;
        for (size_t i = 0; is_ready && i < STREAMS; i++)
            if (from[i].revents != 0 && !read_some(run, from[i].fd, to[i]))
                from[i].fd = -1;
    }
    /* waitpid() has no timeout. */
    pid_t found = 0;
    while (ms >= 0 && (found = waitpid(pid, &run->status, WNOHANG)) == 0 &&
           remaining_ms(run, begun_ns) > 0)
        (void)poll(NULL, 0, 1);
    if (ms >= 0 && found == 0)
        (void)kill(pid, SIGKILL);
    if (found == 0)
        found = (pid_t)TEMP_FAILURE_RETRY(waitpid(pid, &run->status, 0));
    return found < 0 ? errno : 0;
}

static void close_ends(int pipes[STREAMS][2], size_t end)
{
    for (size_t i = 0; i < STREAMS; i++)
        if (pipes[i][end] >= 0)
            (void)close(pipes[i][end]);
}

int child_run(struct child_run *run)
{
    int pipes[STREAMS][2] = {{-1, -1}, {-1, -1}};
    pid_t pid = 0;
    int error = spawn(run, pipes, &pid);
    close_ends(pipes, 1);
    if (error == 0)
        error = collect(run, pid, pipes[0][0], pipes[1][0]);
    close_ends(pipes, 0);
    return error;
}
