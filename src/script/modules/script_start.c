#include "script/modules/script_start.h"

#include <stdlib.h>

#include "core/base/arena.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/codec/json/json.h"
#include "script/modules/route_modules.h"
#include "script/modules/script_code.h"
#include "script/modules/script_state_fault.h"
#include "script/runs/script_job.h"
#include "script/runs/script_run.h"
#include "script/vm/vm_entry.h"

enum { MEMORY_MAX = 1024 * 1024 };

struct script_start {
    struct route_modules *program;
    struct script_run *run; /* holds a reference to program */
    struct script_exchange x;
    struct arena arena;
    struct ilist waiting;        /* of struct script_waiter */
    struct model_module *queued; /* partial copies, for a queued load; NULL: none */
    size_t queued_count;
    struct route_modules *leader; /* whose start it waits for; a reference; NULL: none */
    struct script_waiter follower;
};

bool script_start_is_pending(const struct route_modules *p)
{
    return p->start != NULL;
}

const struct err *script_start_error(const struct route_modules *p)
{
    return p->start_error;
}

void script_start_wait(struct route_modules *p, struct script_waiter *w)
{
    ilist_push(&p->start->waiting, &w->node);
}

uint64_t script_start_failed_ns(const struct route_modules *p)
{
    return p->start_failed_ns;
}

static enum err_code code_of(const struct route_modules *p, enum script_status status)
{
    switch (status) {
    case SCRIPT_CPU:
        return ERR_TIMEOUT;
    case SCRIPT_HEAP:
        return ERR_TOO_LARGE;
    case SCRIPT_THREW:
        return script_state_fault_start_code(p);
    case SCRIPT_OK:
    case SCRIPT_WALL:
    case SCRIPT_SHED:
    case SCRIPT_STRANDED:
    default:
        return ERR_INVALID;
    }
}

void script_start_blame_heap(struct err *error)
{
    const struct err thrown = *error;
    (void)err_set(error, ERR_TOO_LARGE, "%s (limit heap)", thrown.msg);
}

static void save_error(struct route_modules *p, const struct err *error)
{
    if (p->vm->trial == NULL)
        log_error("proxy", "route %.*s/%s: %s", STR_ARG(p->site.ns), p->route, error->msg);
    p->start_failed_ns = now_mono_ns();
    p->start_error = mem_alloc(sizeof(*p->start_error));
    *p->start_error = *error;
}

/* Ends the start, and wakes its waiters. */
static void finish(struct script_start *s, const struct err *error)
{
    struct route_modules *p = s->program;
    if (error->code != ERR_OK)
        save_error(p, error);
    struct ilist waiting;
    struct ilist_node *n = NULL;
    ilist_init(&waiting);
    while ((n = ilist_pop(&s->waiting)) != NULL)
        ilist_push(&waiting, n);
    p->start = NULL;
    script_start_destroy(s); /* waiters keep p alive */
    while ((n = ilist_pop(&waiting)) != NULL) {
        struct script_waiter *w = container_of(n, struct script_waiter, node);
        w->started(w);
    }
}

/* Called when the awaiting top-level code has finished. */
static void on_done(void *user, const struct script_outcome *outcome)
{
    struct script_start *s = user;
    struct err error = {0};
    if (outcome->status != SCRIPT_OK)
        (void)err_set(&error, code_of(s->program, outcome->status), "%.*s", STR_ARG(outcome->text));
    else
        (void)!route_modules_link(s->program, &error);
    if (outcome->status == SCRIPT_THREW && outcome->limit == SCRIPT_LIMIT_HEAP)
        script_start_blame_heap(&error);
    finish(s, &error);
}

static struct script_start *create(struct route_modules *p)
{
    struct script_start *s = mem_alloc(sizeof(*s));
    *s = (struct script_start){.program = p};
    ilist_init(&s->waiting);
    arena_init(&s->arena, MEMORY_MAX);
    s->x.arena = &s->arena;
    s->x.content_length = -1;
    s->run = script_run_create(p, &s->x);
    p->start = s;
    return s;
}

static struct route_modules *find_leader(const struct route_modules *p)
{
    for (size_t i = 0; i < p->module_count; i++)
        if (p->modules[i].starts_once && p->modules[i].code->starter != NULL)
            return p->modules[i].code->starter;
    return NULL;
}

bool script_start_must_follow(const struct route_modules *p)
{
    return find_leader(p) != NULL;
}

void script_start_give_way(const struct route_modules *p)
{
    for (size_t i = 0; i < p->module_count; i++)
        if (p->modules[i].code != NULL && p->modules[i].code->starter == p)
            p->modules[i].code->starter = NULL;
}

void script_start_begin(struct route_modules *p, struct script_module *module)
{
    struct script_start *s = p->start != NULL ? p->start : create(p);
    for (size_t i = 0; i < p->module_count; i++)
        if (p->modules[i].starts_once)
            p->modules[i].code->starter = p;
    script_run_start(s->run, module, on_done, s);
}

static void load_queued(void *user);

static void stop_following(struct script_start *s)
{
    struct route_modules *leader = s->leader;
    s->leader = NULL;
    ilist_remove(&s->follower.node);
    route_modules_unref(leader);
}

static void on_leader_started(struct script_waiter *w)
{
    struct script_start *s = container_of(w, struct script_start, follower);
    stop_following(s);
    if (s->program->realm != NULL)
        script_job_load(s->run, load_queued);
}

static void follow(struct script_start *s, struct route_modules *leader)
{
    s->leader = route_modules_ref(leader);
    s->follower.started = on_leader_started;
    script_start_wait(leader, &s->follower);
    if (!timeout_is_set(&s->run->wall))
        timeout_set(&s->run->wall, s->run->module->limits.wall_ms);
}

static void load_queued(void *user)
{
    struct script_start *s = user;
    struct route_modules *leader = find_leader(s->program);
    if (leader != NULL) {
        follow(s, leader);
        return;
    }
    struct route_modules *p = route_modules_ref(s->program);
    const struct model_module **list = mem_calloc(s->queued_count, sizeof(*list));
    struct err error = {0};
    for (size_t i = 0; i < s->queued_count; i++)
        list[i] = &s->queued[i];
    (void)!route_modules_load(p, list, s->queued_count, &error); /* may finish s */
    free(list);
    if (p->start != NULL && s->run->call == 0) /* no top-level code awaits */
        finish(s, &error);
    route_modules_unref(p);
}

void script_start_queue(struct route_modules *p, const struct model_module *const *modules,
                        size_t count)
{
    struct script_start *s = create(p);
    s->queued = mem_calloc(count, sizeof(*s->queued));
    s->queued_count = count;
    for (size_t i = 0; i < count; i++) {
        s->queued[i].name = mem_strdup(modules[i]->name);
        if (modules[i]->version_of != NULL)
            s->queued[i].version_of = mem_strdup(modules[i]->version_of);
        s->queued[i].compiled = json_incref(modules[i]->compiled);
        s->queued[i].background = modules[i]->background;
        s->queued[i].is_worker = modules[i]->is_worker;
        s->queued[i].bindings = json_incref(modules[i]->bindings);
    }
    /* The run is in a call, so that on_done() learns if the realm is abandoned meanwhile. */
    s->run->calling = true;
    s->run->function = SCRIPT_TOP_LEVEL;
    s->run->done = on_done;
    s->run->user = s;
    script_job_load(s->run, load_queued);
}

void script_start_destroy(struct script_start *s)
{
    script_start_give_way(s->program);
    stop_following(s);
    script_run_destroy(s->run);
    buf_finish(&s->x.response_body);
    arena_finish(&s->arena);
    for (size_t i = 0; i < s->queued_count; i++) {
        free(s->queued[i].name);
        free(s->queued[i].version_of);
        json_decref(s->queued[i].compiled);
        json_decref(s->queued[i].bindings);
    }
    free(s->queued);
    free(s);
}
