/* Fake commit engine: wraps a real one and behaves as badly as the contract allows. It completes
 * late, reports spurious conflicts and unknown outcomes (committed or not), and duplicates
 * proposals and notifications.
 *
 * The fault counters count down: each proposal consumes one of conflicts, unknown_committed,
 * unknown_lost and rejections, in this order. */
#ifndef CLUSTER_FAKE_ENGINE_H
#define CLUSTER_FAKE_ENGINE_H

#include <assert.h>
#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/ilist.h"
#include "core/base/mem.h"
#include "core/io/loop.h"
#include "state/commit/engine.h"

struct fake_engine {
    struct engine engine;
    struct engine *inner; /* owned */
    struct loop *loop;
    unsigned late;              /* loop iterations by which each result is delayed */
    unsigned conflicts;         /* CONFLICT without calling inner */
    unsigned unknown_committed; /* inner commits, but the result is UNKNOWN */
    unsigned unknown_lost;      /* UNKNOWN without calling inner */
    unsigned unknown_lookups;   /* lookups that return UNKNOWN */
    unsigned rejections;        /* REJECTED (NO_SPACE) without calling inner */
    bool twice;                 /* duplicate every proposal and notification */
    uint64_t oldest_format;     /* as in engine_status */
    size_t proposals;
    size_t lookups;
    size_t held; /* undelivered results */
    void (*closed)(void *user);
    void *closed_user;
    struct loop_task close_task;
};

struct fake_call {
    struct fake_engine *fake;
    struct loop_task task;
    unsigned turns;
    unsigned copies;   /* outstanding results of inner */
    bool hides_result; /* report UNKNOWN regardless of inner's result */
    struct engine_result result;
    engine_done_fn done;
    void *user;
};

static inline void fake_engine_deliver(struct loop_task *t)
{
    struct fake_call *c = container_of(t, struct fake_call, task);
    if (c->turns > 0) {
        c->turns--;
        loop_schedule(c->fake->loop, t);
        return;
    }
    c->fake->held--;
    c->done(c->user, &c->result);
    free(c);
}

static inline void fake_engine_on_inner(void *user, const struct engine_result *result)
{
    struct fake_call *c = user;
    if (c->result.outcome != ENGINE_COMMITTED || c->result.revision == 0)
        c->result = *result;
    if (--c->copies > 0)
        return;
    if (c->hides_result)
        c->result = (struct engine_result){.outcome = ENGINE_UNKNOWN};
    loop_schedule(c->fake->loop, &c->task);
}

static inline struct fake_call *fake_engine_call(struct fake_engine *f, engine_done_fn done,
                                                 void *user)
{
    struct fake_call *c = mem_alloc(sizeof(*c));
    *c = (struct fake_call){.fake = f, .turns = f->late, .done = done, .user = user};
    c->task.run = fake_engine_deliver;
    f->held++;
    return c;
}

static inline bool fake_engine_use(unsigned *knob)
{
    return *knob > 0 && (*knob)-- > 0;
}

static inline void fake_engine_fail(struct fake_call *c, enum engine_outcome outcome,
                                    enum err_code code)
{
    c->result.outcome = outcome;
    (void)err_set(&c->result.error, code, "the fake engine says so");
    loop_schedule(c->fake->loop, &c->task);
}

static inline void fake_engine_propose(struct engine *g, const struct engine_proposal *p,
                                       engine_done_fn done, void *user)
{
    struct fake_engine *f = container_of(g, struct fake_engine, engine);
    struct fake_call *c = fake_engine_call(f, done, user);
    f->proposals++;
    if (fake_engine_use(&f->conflicts)) {
        fake_engine_fail(c, ENGINE_CONFLICT, ERR_CONFLICT);
        return;
    }
    c->hides_result = fake_engine_use(&f->unknown_committed);
    if (!c->hides_result && fake_engine_use(&f->unknown_lost)) {
        fake_engine_fail(c, ENGINE_UNKNOWN, ERR_UNKNOWN_OUTCOME);
        return;
    }
    if (!c->hides_result && fake_engine_use(&f->rejections)) {
        fake_engine_fail(c, ENGINE_REJECTED, ERR_NO_SPACE);
        return;
    }
    c->copies = f->twice ? 2 : 1;
    const unsigned copies = c->copies;
    for (unsigned i = 0; i < copies; i++)
        engine_propose(f->inner, p, fake_engine_on_inner, c);
}

static inline void fake_engine_lookup(struct engine *g, struct str id, engine_done_fn done,
                                      void *user)
{
    struct fake_engine *f = container_of(g, struct fake_engine, engine);
    struct fake_call *c = fake_engine_call(f, done, user);
    f->lookups++;
    if (fake_engine_use(&f->unknown_lookups)) {
        fake_engine_fail(c, ENGINE_UNKNOWN, ERR_UNKNOWN_OUTCOME);
        return;
    }
    c->copies = 1;
    engine_lookup(f->inner, id, fake_engine_on_inner, c);
}

static inline void fake_engine_status(const struct engine *g, struct engine_status *ret)
{
    const struct fake_engine *f = (const void *)g;
    engine_status_get(f->inner, ret);
    ret->kind = "fake";
    ret->pending = f->held;
    ret->oldest_format = f->oldest_format;
}

/* Delivers the delayed results after the inner commit engine has closed. */
static inline void fake_engine_try_end(struct loop_task *t)
{
    struct fake_engine *f = container_of(t, struct fake_engine, close_task);
    if (f->held > 0) {
        loop_schedule(f->loop, t);
        return;
    }
    engine_notify_closed(&f->engine, f->closed, f->closed_user);
    free(f);
}

static inline void fake_engine_on_inner_closed(void *user)
{
    struct fake_engine *f = user;
    loop_schedule(f->loop, &f->close_task);
}

static inline void fake_engine_close(struct engine *g, void (*closed)(void *user), void *user)
{
    struct fake_engine *f = container_of(g, struct fake_engine, engine);
    f->closed = closed;
    f->closed_user = user;
    engine_close(f->inner, fake_engine_on_inner_closed, f);
}

static const struct engine_impl FAKE_ENGINE = {
    .propose = fake_engine_propose,
    .lookup = fake_engine_lookup,
    .status = fake_engine_status,
    .close = fake_engine_close,
};

/* The inner commit engine's on_applied. user points to the struct fake_engine pointer. */
static inline void fake_engine_on_applied(void *user, const struct engine_applied *applied)
{
    struct fake_engine *f = *(struct fake_engine **)user;
    for (int i = 0; i < (f->twice ? 2 : 1); i++)
        if (f->engine.on_applied != NULL)
            f->engine.on_applied(f->engine.user, applied);
}

/* Takes ownership of inner. */
static inline struct fake_engine *fake_engine_create(struct loop *l, struct engine *inner,
                                                     engine_applied_fn on_applied, void *user)
{
    struct fake_engine *f = mem_alloc(sizeof(*f));
    f->engine = (struct engine){.impl = &FAKE_ENGINE, .on_applied = on_applied, .user = user};
    f->inner = inner;
    f->loop = l;
    f->close_task.run = fake_engine_try_end;
    return f;
}

#endif
