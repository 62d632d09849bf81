#include "script/limits/regexp_watch.h"

#include <errno.h>
#include <limits.h>
#include <signal.h>
#include <sys/param.h>
#include <sys/resource.h>
#include <time.h>
#include <ucontext.h>
#include <unistd.h>

#include "base/log.h"
#include "base/now.h"
#include "base/time_units.h"
#include "script/jsc/interpose.h"
#include "script/vm/script_vm.h"

#define INTERPRET "_ZN3JSC4Yarr9interpretEPNS0_15BytecodePatternEN3WTF10StringViewEjPj"

enum {
    SAMPLE_MS = 20,
    BUDGET_CEILINGS = 6, /* the budget, as a multiple of limits.cpu_ceiling_ms */
    REFILL_DIVISOR = 20, /* it refills at this fraction of real time */
    /* The interpreter also gives up when its stack has more than 100 MiB, which may take less time. */
    SUSPECT_STACK_BYTES = 64 * 1024 * 1024,
    LONG_SUBJECT = 16 * 1024,
    /* A plain search of a long subject takes time too. The interpreter's 100 million steps take more. */
    SUSPECT_SEARCH_MS = 500,
};

uintptr_t jsc_code_start(void) __asm__("_ZN3JSC36startOfFixedExecutableMemoryPoolImplEv")
    __attribute__((weak));
uintptr_t jsc_code_end(void) __asm__("_ZN3JSC34endOfFixedExecutableMemoryPoolImplEv")
    __attribute__((weak));

static struct {
    struct script_vm *volatile vm; /* NULL: none is watched */
    timer_t timer;
    uintptr_t code_start;
    uintptr_t code_end;
    uint64_t refilled_ms; /* when the budget will be full again */
    volatile sig_atomic_t match_ms;
    volatile sig_atomic_t longest_ms;
} watch;

/* The engine's compiler threads match patterns too. */
static _Thread_local volatile sig_atomic_t is_interpreting;
static _Thread_local bool is_watched;

/* Such a match trips the circuit breaker, whatever its result. */
static bool exceeds_ceiling(void)
{
    const uint64_t ceiling_ms = watch.vm->limits.cpu_ceiling_ms;
    return ceiling_ms > 0 && (uint64_t)watch.longest_ms > ceiling_ms;
}

static long touched_bytes(void)
{
    struct rusage usage = {0};
    (void)getrusage(RUSAGE_THREAD, &usage);
    return usage.ru_minflt * getpagesize();
}

/* The subject is a StringView, which takes two registers. The second starts with its length. */
typedef unsigned interpret_fn(void *pattern, uintptr_t subject, uintptr_t subject_shape,
                              uintptr_t start, void *output);
interpret_fn regexp_watch_interpret INTERPOSE(INTERPRET);

unsigned regexp_watch_interpret(void *pattern, uintptr_t subject, uintptr_t subject_shape,
                                uintptr_t start, void *output)
{
    static _Atomic(interpose_fn) original;
    interpret_fn *interpret = (interpret_fn *)interpose_next(&original, INTERPRET);
    const bool is_long = (uint32_t)subject_shape >= LONG_SUBJECT;
    const long before = is_long ? touched_bytes() : 0;
    const sig_atomic_t earlier_ms = is_watched ? watch.longest_ms : 0;
    is_interpreting = true;
    const unsigned offset = interpret(pattern, subject, subject_shape, start, output);
    is_interpreting = false;
    const bool has_failed = offset == UINT_MAX;
    if (is_long && has_failed && touched_bytes() - before >= SUSPECT_STACK_BYTES) {
        watch.longest_ms = MAX(watch.longest_ms, REGEXP_WATCH_SUSPECT_MS);
    } else if (is_watched && !exceeds_ceiling() &&
               (!has_failed || (is_long && watch.match_ms < SUSPECT_SEARCH_MS))) {
        watch.match_ms = 0; /* it was not cut off */
        watch.longest_ms = earlier_ms;
    }
    return offset;
}

static bool is_in_generated_code(const ucontext_t *context)
{
#ifdef __aarch64__
    const uintptr_t pc = (uintptr_t)context->uc_mcontext.pc;
#else
    const uintptr_t pc = (uintptr_t)context->uc_mcontext.gregs[REG_RIP];
#endif
    return pc >= watch.code_start && pc < watch.code_end;
}

static bool take_budget(const struct script_vm *vm, uint64_t ms)
{
    const uint64_t now = now_mono_ns() / NS_PER_MS;
    const uint64_t debt = watch.refilled_ms > now ? watch.refilled_ms - now : 0;
    if (debt >= vm->limits.cpu_ceiling_ms * BUDGET_CEILINGS * REFILL_DIVISOR)
        return false;
    watch.refilled_ms = now + debt + (ms * REFILL_DIVISOR);
    return true;
}

static void on_sample(int signum, siginfo_t *info, void *context)
{
    const struct script_vm *vm = watch.vm;
    (void)signum;
    (void)info;
    if (vm == NULL || vm->entry == NULL || !(is_interpreting || is_in_generated_code(context))) {
        watch.match_ms = 0;
        return;
    }
    watch.match_ms += SAMPLE_MS;
    if (watch.match_ms < REGEXP_WATCH_SUSPECT_MS)
        return;
    if (watch.match_ms > watch.longest_ms)
        watch.longest_ms = watch.match_ms;
    if (vm->host.progressed != NULL && take_budget(vm, SAMPLE_MS))
        vm->host.progressed(vm->host.user);
}

uint32_t regexp_watch_take_ms(void)
{
    const uint32_t ms = (uint32_t)watch.longest_ms;
    watch.match_ms = 0;
    watch.longest_ms = 0;
    return ms;
}

void regexp_watch_start(struct script_vm *vm)
{
    const struct sigaction action = {.sa_sigaction = on_sample,
                                     .sa_flags = SA_SIGINFO | SA_RESTART};
    const struct timespec interval = {.tv_nsec = SAMPLE_MS * (long)NS_PER_MS};
    struct sigevent event = {
        .sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGVTALRM, ._sigev_un._tid = gettid()};
    if (watch.vm != NULL)
        return;
    const bool has_symbols = jsc_code_start != NULL && jsc_code_end != NULL;
    if (!has_symbols || sigaction(SIGVTALRM, &action, NULL) != 0 ||
        timer_create(CLOCK_THREAD_CPUTIME_ID, &event, &watch.timer) != 0) {
        log_warn("script", "cannot detect regular expressions that backtrack: %s",
                 has_symbols ? strerror(errno) : "the JavaScriptCore library lacks a symbol");
        return;
    }
    watch.code_start = jsc_code_start();
    watch.code_end = jsc_code_end();
    watch.vm = vm;
    is_watched = true;
    (void)timer_settime(watch.timer, 0, &(struct itimerspec){interval, interval}, NULL);
}

void regexp_watch_stop(const struct script_vm *vm)
{
    if (watch.vm != vm)
        return;
    is_watched = false;
    watch.vm = NULL;
    (void)timer_delete(watch.timer);
}
