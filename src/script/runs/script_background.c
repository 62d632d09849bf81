#include "script/runs/script_background.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "script/limits/script_values.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_pending.h"
#include "script/runs/script_wait_until.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_state.h"

enum { DRAIN_MS = 2000, DRAIN_POLL_MS = 20, TEXT_MAX = 512 };

struct script_backgrounds {
    struct script_vm *vm;
    struct ilist all;
    struct timeout poll;
    uint64_t deadline_ms; /* of the drain; 0: it has not begun */
};

struct background {
    struct ilist_node node;
    struct script_run *run; /* whose user is this struct */
    uint64_t renewed_ms;
};

static struct background *of(struct ilist_node *n)
{
    return container_of(n, struct background, node);
}

static void on_poll(struct timeout *t)
{
    struct script_vm *vm = container_of(t, struct script_backgrounds, poll)->vm;
    loop_schedule(vm->loop, &vm->deferred);
}

static struct script_backgrounds *backgrounds_of(struct script_vm *vm)
{
    if (vm->backgrounds == NULL) {
        vm->backgrounds = mem_alloc(sizeof(*vm->backgrounds));
        vm->backgrounds->vm = vm;
        ilist_init(&vm->backgrounds->all);
        timeout_init(&vm->backgrounds->poll, vm->loop, on_poll);
    }
    return vm->backgrounds;
}

struct script_run *script_background_create(struct route_modules *p, struct script_module *module)
{
    struct script_vm *vm = p->vm;
    struct script_run *r = mem_alloc(sizeof(*r));
    r->handle = vm_state_add(vm, r);
    if (r->handle < 0) {
        free(r);
        return NULL;
    }
    struct background *b = mem_alloc(sizeof(*b));
    b->run = r;
    ilist_push(&backgrounds_of(vm)->all, &b->node);
    r->vm = vm;
    r->user = b;
    r->is_background = true;
    r->function = SCRIPT_BACKGROUND;
    r->limit = SCRIPT_LIMIT_COUNT;
    ilist_init(&r->pending);
    script_background_move(r, p, module);
    return r;
}

void script_background_move(struct script_run *r, struct route_modules *p,
                            struct script_module *module)
{
    r->program = p;
    r->module = module;
}

void script_background_resume(struct script_run *r)
{
    struct background *b = r->user;
    const uint64_t now = loop_now_ms(r->vm->loop);
    if (r->values.asking == NULL && r->values.expected == 0)
        script_values_release(r);
    if (now - b->renewed_ms < MS_PER_S)
        return;
    b->renewed_ms = now;
    r->fetch_counts[0] = 0;
    r->hits = 0;
    r->program->realm->needs_sweep = true;
}

static void destroy(struct background *b)
{
    struct script_run *r = b->run;
    while (!ilist_empty(&r->pending)) {
        struct script_pending *p = container_of(r->pending.head.next, struct script_pending, node);
        p->kind->drop(p);
    }
    script_values_release(r);
    vm_state_remove(r->vm, r->handle);
    r->program->realm->needs_sweep = true;
    ilist_remove(&b->node);
    free(b);
    free(r);
}

void script_background_stop(struct script_run *r, const char *reason)
{
    char text[TEXT_MAX];
    (void)snprintf(text, sizeof(text), "%s; its sockets and background timers are closed", reason);
    script_wait_until_log(r, text);
    destroy(r->user);
}

void script_background_end_all(const struct route_modules *p)
{
    if (p->vm->backgrounds == NULL)
        return;
    ilist_for_each_safe (n, next, &p->vm->backgrounds->all) {
        if (of(n)->run->program == p)
            destroy(of(n));
    }
}

bool script_background_is_active(const struct route_modules *p)
{
    if (p->vm->backgrounds == NULL)
        return false;
    ilist_for_each (n, &p->vm->backgrounds->all)
        if (of(n)->run->program == p && !ilist_empty(&of(n)->run->pending))
            return true;
    return false;
}

static bool is_busy(const struct script_run *r, uint64_t deadline_ms)
{
    ilist_for_each (n, &r->pending) {
        struct script_pending *p = container_of(n, struct script_pending, node);
        if (p->kind->is_busy == NULL || p->kind->is_busy(p, deadline_ms))
            return true;
    }
    return false;
}

bool script_background_delays_exit(struct script_vm *vm)
{
    struct script_backgrounds *s = vm->backgrounds;
    const uint64_t now = loop_now_ms(vm->loop);
    if (s == NULL)
        return false;
    if (s->deadline_ms == 0)
        s->deadline_ms = now + DRAIN_MS;
    ilist_for_each (n, &s->all) {
        if (now < s->deadline_ms && is_busy(of(n)->run, s->deadline_ms)) {
            timeout_set(&s->poll, DRAIN_POLL_MS);
            return true;
        }
    }
    s->deadline_ms = 0;
    return false;
}

void script_background_finish(struct script_vm *vm)
{
    if (vm->backgrounds == NULL)
        return;
    ilist_for_each_safe (n, next, &vm->backgrounds->all) {
        destroy(of(n));
    }
    timeout_finish(&vm->backgrounds->poll);
    free(vm->backgrounds);
    vm->backgrounds = NULL;
}
