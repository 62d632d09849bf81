#include "script/runs/script_wait_until.h"

#include <assert.h>
#include <stdio.h>

#include "script/modules/route_modules.h"
#include "script/runs/run_state.h"
#include "script/runs/script_background.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"

enum { TEXT_MAX = 160 };

/* Returns the run to evict in favor of r, or NULL. */
static struct script_run *find_victim(const struct script_run *r)
{
    const struct realm *own = r->program->realm;
    const struct realm *largest = own;
    hmap_for_each (n, &own->engine->realms) {
        const struct realm *other = container_of(n, struct realm, node);
        if (other->detached_count > largest->detached_count &&
            other->detached_count > own->detached_count + 1)
            largest = other;
    }
    if (largest->detached_count == 0)
        return NULL;
    struct script_run *first =
        container_of(largest->detached.head.next, struct script_run, slot_node);
    return largest != own || (first->is_cancelled && !r->is_cancelled) ? first : NULL;
}

bool script_wait_until_reserve_slot(const struct script_run *r)
{
    const struct script_vm *vm = r->vm;
    if (vm->detached_count < vm->limits.wait_until_max)
        return true;
    struct script_run *victim = find_victim(r);
    char text[TEXT_MAX];
    (void)snprintf(
        text, sizeof(text),
        "%s: %u requests are still running after their response (limits.module_wait_until)",
        victim != NULL    ? "its remaining work is dropped for another request"
        : r->is_cancelled ? "the work of a cancelled request is dropped"
                          : "ctx.waitUntil() has no effect",
        (unsigned)vm->detached_count);
    if (victim != NULL)
        script_wait_until_end(victim, text);
    else
        script_wait_until_log(r, text);
    return victim != NULL;
}

static void release_slot(struct script_run *r)
{
    if (!ilist_linked(&r->slot_node))
        return;
    ilist_remove(&r->slot_node);
    r->program->realm->detached_count--;
    r->vm->detached_count--;
}

void script_wait_until_add(struct script_run *r)
{
    struct script_vm *vm = r->vm;
    assert((r->x == NULL || r->finish != NULL) && !ilist_linked(&r->detached_node));
    ilist_push(&vm->detached, &r->detached_node);
    if (r->is_end_queued)
        return; /* it needs no slot */
    struct realm *realm = r->program->realm;
    if (r->is_cancelled)
        ilist_push_front(&realm->detached, &r->slot_node);
    else
        ilist_push(&realm->detached, &r->slot_node);
    realm->detached_count++;
    vm->detached_count++;
    timeout_set(&r->wall, r->module->limits.wall_ms);
    if (r->unsettled <= 0)
        loop_schedule(vm->loop, &vm->deferred);
}

void script_wait_until_adjust(struct script_run *r, int change)
{
    r->unsettled += change;
    if (r->unsettled <= 0 && ilist_linked(&r->detached_node))
        loop_schedule(r->vm->loop, &r->vm->deferred);
}

void script_wait_until_log(const struct script_run *r, const char *text)
{
    const struct script_vm *vm = r->vm;
    struct script_call_site from = r->program->site;
    from.module = script_module_name(r->module);
    from.label = str_of(r->module->label);
    from.function = script_function_name(r->function);
    from.request = run_state_request_id(r);
    from.trace = run_state_trace_id(r);
    const struct script_line line = {.level = LOG_WARN, .text = str_of(text)};
    /* Clients can cause these lines at will. */
    if (r->is_cancelled && !script_module_may_log(r->module, loop_now_ms(vm->loop)))
        return;
    if (vm->host.log != NULL)
        vm->host.log(vm->host.user, &from, &line);
}

void script_wait_until_end(struct script_run *r, const char *text)
{
    script_wait_until_log(r, text);
    r->vm->bindings->socket_stop(r);
    r->is_dropped = true;
    release_slot(r);
    loop_schedule(r->vm->loop, &r->vm->deferred);
}

static void destroy(struct script_run *r)
{
    ilist_remove(&r->detached_node);
    release_slot(r);
    script_run_destroy(r);
}

void script_wait_until_destroy(struct script_run *r)
{
    struct script_vm *vm = r->vm;
    destroy(r);
    if (vm->on_idle != NULL)
        loop_schedule(vm->loop, &vm->deferred);
}

void script_wait_until_sweep(struct script_vm *vm)
{
    ilist_for_each_safe (n, next, &vm->detached) {
        struct script_run *r = container_of(n, struct script_run, detached_node);
        if ((r->unsettled <= 0 || r->is_dropped) && !script_run_defer_end(r))
            destroy(r);
    }
    if (ilist_empty(&vm->detached) && vm->on_idle != NULL && !script_background_delays_exit(vm)) {
        void (*on_idle)(void *user) = vm->on_idle;
        vm->on_idle = NULL;
        on_idle(vm->idle_user);
    }
}

void script_wait_until_drop_all(struct script_vm *vm)
{
    ilist_for_each_safe (n, next, &vm->detached) {
        destroy(container_of(n, struct script_run, detached_node));
    }
}

void script_wait_until_on_idle(struct script_vm *vm, void (*on_idle)(void *user), void *user)
{
    vm->on_idle = on_idle;
    vm->idle_user = user;
    loop_schedule(vm->loop, &vm->deferred);
}
