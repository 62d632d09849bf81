#include "programs/server/jobs/profiler.h"

#include <stdlib.h>

#include "control/admin/diagnose/admin_profile.h"
#include "core/base/container.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/codec/inspector/cpu_profile.h"
#include "core/codec/json/json.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "process/worker_links.h"
#include "script/jsc/jsc_sampler.h"
#include "state/commit/job.h"

enum { TICK_MS = 100 };

static const struct err STOPPING = {
    .code = ERR_UNAVAILABLE,
    .msg = "the server is reloading or stopping: record the profile again"};

struct recording {
    struct ilist_node node;
    struct admin_profile_request request;
    struct cpu_profile *profile;
    uint64_t end_ms;
};

struct profiler {
    struct loop *loop;
    struct worker_links *links;
    struct ilist recordings;
    struct timeout tick;
};

static void end(struct recording *r, const struct err *e)
{
    json_t *profile = e == NULL ? cpu_profile_write(r->profile) : NULL;
    ilist_remove(&r->node);
    r->request.done(r->request.user, profile, e);
    json_decref(profile);
    cpu_profile_destroy(r->profile);
    free(r);
}

static void on_tick(struct timeout *t)
{
    struct profiler *p = container_of(t, struct profiler, tick);
    ilist_for_each_safe (n, next, &p->recordings) {
        struct recording *r = container_of(n, struct recording, node);
        if (loop_now_ms(p->loop) >= r->end_ms || r->request.is_canceled(r->request.user))
            end(r, NULL);
    }
    if (ilist_empty(&p->recordings))
        return;
    worker_links_request_samples(p->links);
    timeout_set(t, TICK_MS);
}

void profiler_record(struct profiler *p, const struct admin_profile_request *request)
{
    struct err e = STOPPING;
    if (p == NULL || !jsc_sampler_is_available(&e)) {
        request->done(request->user, NULL, &e);
        return;
    }
    struct recording *r = mem_alloc(sizeof(*r));
    r->request = *request;
    r->profile = cpu_profile_create();
    r->end_ms = loop_now_ms(p->loop) + request->duration_ms + TICK_MS; /* for the last reports */
    ilist_push(&p->recordings, &r->node);
    if (!timeout_is_set(&p->tick))
        timeout_set(&p->tick, 0);
}

static void on_report(void *job, struct worker_links_call *call, struct str args)
{
    const struct profiler *p = job;
    json_t *report = json_text_parse(args, NULL);
    ilist_for_each (n, &p->recordings) {
        const struct recording *r = container_of(n, struct recording, node);
        cpu_profile_add(r->profile, report, r->request.includes, r->request.user);
    }
    json_decref(report);
    worker_links_reply(call, ERR_OK, STR(""));
}

static void *create(const struct job_env *env)
{
    struct profiler *p = mem_alloc(sizeof(*p));
    p->loop = env->loop;
    p->links = env->links;
    ilist_init(&p->recordings);
    timeout_init(&p->tick, env->loop, on_tick);
    return p;
}

static void destroy(void *job)
{
    struct profiler *p = job;
    ilist_for_each_safe (n, next, &p->recordings)
        end(container_of(n, struct recording, node), &STOPPING);
    timeout_finish(&p->tick);
    free(p);
}

const struct job_type profiler_job = {
    .name = "profiler",
    .stop_when = JOB_STOP_EARLY,
    .create = create,
    .call = on_report,
    .destroy = destroy,
};
