#include "script/runs/run_state.h"

#include "core/base/hash.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_run.h"
#include "script/vm/script_vm.h"

struct str run_state_request_id(const struct script_run *r)
{
    return r->x != NULL ? r->x->id : str_of(r->request_id);
}

struct str run_state_trace_id(const struct script_run *r)
{
    return r->x != NULL ? r->x->trace : str_of(r->trace_id);
}

uint64_t run_state_client(const struct script_run *r)
{
    if (r->x == NULL)
        return r->client;
    return r->x->client.len > 0 ? hash_bytes(0, r->x->client) : 0;
}

void run_state_damage(struct route_modules *p)
{
    /* A terminated start fails, and a scheduled run has a program of its own. */
    if (p->startup_ms > 0 || p->route[0] == '\0' || p->is_kept || ilist_linked(&p->discard.node))
        return;
    p->discard.is_held = true;
    p->refs++;
    ilist_push(&p->vm->discard.damaged, &p->discard.node);
    loop_schedule(p->vm->loop, &p->vm->discard.task);
}

void run_state_forget_damage(struct route_modules *p)
{
    if (!p->discard.is_held)
        ilist_remove(&p->discard.node);
}

uint64_t run_state_take_grant(struct route_modules *p)
{
    const uint64_t grant_ns = p->reload.grant_ns;
    p->reload.grant_ns = 0;
    return grant_ns;
}

void run_state_note_burst(struct route_modules *p, uint64_t extra_ns)
{
    if (p->reload.warmup_ns == 0)
        p->reload.warmup_ns = extra_ns;
}
