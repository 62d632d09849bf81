#include "programs/server/library_check.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/base/child_run.h"
#include "process/launch.h"
#include "script/jsc/jsc_library.h"
#include "script/vm/self_test.h"

enum { CPU_SECONDS = 5, WALL_SECONDS = 30, FULL_FACTOR = 6 };

static _Atomic(uint64_t) accepted; /* see jsc_library_file_id() */

int library_check_main(void)
{
    struct err e = {0};
    const bool is_full = getenv("DGATE_FULL_SELF_TEST") != NULL;
    const rlim_t cpu_seconds = is_full ? FULL_FACTOR * CPU_SECONDS : CPU_SECONDS;
    sigset_t none;
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    (void)signal(SIGUSR2, SIG_IGN); /* meant for the supervisor */
    (void)signal(SIGALRM, SIG_DFL);
    (void)alarm(is_full ? FULL_FACTOR * WALL_SECONDS : WALL_SECONDS);
    (void)setrlimit(RLIMIT_CPU, &(struct rlimit){cpu_seconds, cpu_seconds});
    if (self_test_run(is_full, &e))
        return EXIT_SUCCESS;
    (void)puts(e.msg);
    return EXIT_FAILURE;
}

bool library_check_run(struct err *e)
{
    const uint64_t file = jsc_library_file_id();
    if (file == accepted)
        return true;
    struct buf text; /* includes the errors of the dynamic loader */
    buf_init(&text, ERR_MESSAGE_MAX);
    struct child_run run = {.program = LAUNCH_PROGRAM,
                            .args = (const char *[]){"dgate-server", LIBRARY_CHECK_OPTION, NULL},
                            .output = &text,
                            .errors = &text};
    const int error = child_run(&run);
    if (error != 0) {
        (void)err_set(e, ERR_IO, "cannot test the JavaScriptCore library: %s", strerror(error));
    } else if (WIFSIGNALED(run.status)) {
        (void)err_set(e, ERR_INTERNAL,
                      "the JavaScriptCore library crashes or hangs in its self-test (signal %d)",
                      WTERMSIG(run.status));
    } else if (run.status != 0) {
        (void)err_set(e, ERR_INTERNAL, "%.*s", (int)str_index(buf_str(&text), '\n', 0),
                      buf_str(&text).p);
    } else {
        accepted = file;
    }
    buf_finish(&text);
    return error == 0 && run.status == 0;
}

void library_check_accept_installed(void)
{
    accepted = jsc_library_file_id();
}
