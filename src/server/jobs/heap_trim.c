/* Heap trimming for the control process: returns freed memory to the system.
 *
 * A large request leaves hundreds of megabytes of small free chunks. glibc keeps them as long as
 * one chunk above them is in use.
 */
#include <malloc.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/container.h"
#include "base/mem.h"
#include "base/time_units.h"
#include "engine/job.h"
#include "io/timeout.h"

enum {
    MIB = 1024 * 1024,
    INTERVAL_MS = 500,
    /* Thresholds: an idle process is not trimmed. Heavy allocation or freeing exceeds one of
     * them. */
    BUSY_CPU_US = 20000,
    BUSY_PAGE_FAULTS = 1024,
};

struct activity {
    int64_t cpu_us;
    int64_t page_faults;
};

struct heap_trim {
    struct timeout timer;
    struct activity trimmed; /* after the last trim */
};

static struct activity activity_now(void)
{
    struct rusage usage = {0};
    (void)getrusage(RUSAGE_SELF, &usage);
    return (struct activity){
        .cpu_us = (int64_t)usage.ru_utime.tv_sec * US_PER_S + usage.ru_utime.tv_usec,
        .page_faults = usage.ru_minflt,
    };
}

static void on_timer(struct timeout *t)
{
    struct heap_trim *h = container_of(t, struct heap_trim, timer);
    const struct activity now = activity_now();
    if (now.cpu_us - h->trimmed.cpu_us >= BUSY_CPU_US ||
        now.page_faults - h->trimmed.page_faults >= BUSY_PAGE_FAULTS) {
        (void)malloc_trim(0);
        h->trimmed = activity_now();
    }
    timeout_set_from_now(t, INTERVAL_MS);
}

static void *create_job(const struct job_env *env)
{
    struct heap_trim *h = mem_alloc(sizeof(*h));
    /* malloc_trim() does not shrink the top of a thread's arena, and restores run on threads. */
    (void)mallopt(M_ARENA_MAX, 1);
    (void)mallopt(M_TRIM_THRESHOLD, 2 * MIB);
    (void)mallopt(M_MMAP_THRESHOLD, MIB);
    timeout_init(&h->timer, env->loop, on_timer);
    timeout_set(&h->timer, INTERVAL_MS);
    return h;
}

static void destroy_job(void *job)
{
    struct heap_trim *h = job;
    timeout_finish(&h->timer);
    free(h);
}

const struct job_type heap_trim_job = {
    .name = "heap_trim",
    .start_when = JOB_START_PROCESS, /* mallopt() must precede threads */
    .stop_when = JOB_STOP_EXIT,
    .create = create_job,
    .destroy = destroy_job,
};
