#include "core/base/crash.h"

#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/time.h>
#include <unistd.h>

#include "core/base/container.h"
#include "core/base/stack_trace.h"
#include "core/base/version.h"

enum { STACK_SIZE = 128 * 1024, TIMEOUT_S = 3, STATUS_SIGNALED = 128 };
enum { NOT_BEGUN, UNWINDING, WRITING };

static const int FATAL_SIGNALS[] = {SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, SIGSYS, SIGTRAP};

static crash_write_fn writer;
static _Atomic pid_t reporter; /* the first thread that crashed */
static atomic_int first_signal;
static atomic_int stage;
static struct stack_trace trace;
static _Thread_local sigjmp_buf *guard;

int crash_guard(crash_guard_fn fn, void *user, int on_fault)
{
    sigjmp_buf here __attribute__((uninitialized));
    sigjmp_buf *const outer = guard;
    if (sigsetjmp(here, 0) != 0) {
        guard = outer;
        return on_fault;
    }
    guard = &here;
    const int result = fn(user);
    guard = outer;
    return result;
}

void crash_guard_escape(void)
{
    if (guard != NULL)
        siglongjmp(*guard, 1);
}

/* Blocks all other signals. JavaScriptCore calls the handler with these blocked too. */
static void allow_fatal_signals(void)
{
    sigset_t blocked;
    (void)sigfillset(&blocked);
    (void)sigdelset(&blocked, SIGALRM);
    for (size_t i = 0; i < ARRAY_LEN(FATAL_SIGNALS); i++)
        (void)sigdelset(&blocked, FATAL_SIGNALS[i]);
    (void)pthread_sigmask(SIG_SETMASK, &blocked, NULL);
}

static void die(int signum)
{
    (void)signum;
    (void)signal(first_signal, SIG_DFL);
    allow_fatal_signals();
    (void)raise(first_signal);
    _exit(STATUS_SIGNALED + first_signal); /* PID 1 ignores its own signals */
}

/* The report may wait for a lock that the crashed code holds, or for the log's reader. */
static void start_timeout(void)
{
    (void)sigaction(SIGALRM, &(struct sigaction){.sa_handler = die}, NULL);
    (void)setitimer(ITIMER_REAL, &(struct itimerval){.it_value.tv_sec = TIMEOUT_S}, NULL);
}

static void write_report(int signum)
{
    char message[96];
    char id[STACK_TRACE_ID_SIZE];
    char frames[STACK_TRACE_TEXT_SIZE];
    (void)snprintf(message, sizeof(message), "crashed with signal %d (%.48s)", signum,
                   sigdescr_np(signum));
    const struct log_field fields[] = {{"version", str_of(version_text())},
                                       {"commit", str_of(version_commit())},
                                       {"build_id", stack_trace_build_id(id)},
                                       {"frames", stack_trace_format(&trace, frames)}};
    writer(str_of(message), fields, ARRAY_LEN(fields));
}

/* A fault in one stage enters the handler again, which continues with the next stage. */
static void on_crash(int signum, siginfo_t *info, void *context)
{
    pid_t first = 0;
    if (guard != NULL && (signum == SIGBUS || signum == SIGSEGV) && info->si_code > 0) {
        (void)pthread_sigmask(SIG_SETMASK, &((ucontext_t *)context)->uc_sigmask, NULL);
        crash_guard_escape();
    }
    guard = NULL;
    if (!atomic_compare_exchange_strong(&reporter, &first, gettid()) && first != gettid()) {
        for (;;)
            (void)sleep(TIMEOUT_S);
    }
    allow_fatal_signals();
    if (stage == NOT_BEGUN) {
        first_signal = signum;
        stage = UNWINDING;
        start_timeout();
        stack_trace_capture(&trace);
    }
    if (stage == UNWINDING) {
        stage = WRITING;
        write_report(first_signal);
    }
    die(signum);
}

void crash_install(crash_write_fn write_line)
{
    static char stack[STACK_SIZE]; /* for a stack overflow */
    const struct sigaction action = {.sa_sigaction = on_crash, .sa_flags = SA_ONSTACK | SA_SIGINFO};
    stack_t existing = {0};
    writer = write_line;
    if (sigaltstack(NULL, &existing) == 0 && (existing.ss_flags & SS_DISABLE) != 0)
        (void)sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof(stack)}, NULL);
    for (size_t i = 0; i < ARRAY_LEN(FATAL_SIGNALS); i++) {
        struct sigaction a = {0};
        if (sigaction(FATAL_SIGNALS[i], NULL, &a) == 0 && a.sa_handler == SIG_DFL)
            (void)sigaction(FATAL_SIGNALS[i], &action, NULL);
    }
}
