#include "script/host/host_claim.h"

#include "core/base/container.h"
#include "core/base/mem.h"
#include "script/modules/route_modules.h"
#include "script/runs/script_pending.h"
#include "script/vm/vm_entry.h"
#include "script/vm/vm_state.h"

struct held {
    struct script_pending pending;
    const struct script_run *run;
    uint32_t id;
    struct body_claim *claim; /* may be NULL */
};

bool host_claim_take(const struct script_run *r, struct body_claim **claim, size_t size)
{
    struct body_budget *bodies = r->vm->host.bodies;
    if (size <= BODY_BUDGET_FREE || bodies == NULL) {
        body_budget_release(claim);
        return true;
    }
    const size_t most = body_budget_capacity(bodies) / 2;
    const size_t claimed = size < most ? size : most;
    if (!body_budget_take(bodies, claim, r->program->site.ns, claimed))
        return false;
    body_budget_set(bodies, claim, r->program->site.ns, claimed); /* it may have shrunk */
    return true;
}

static void drop(struct script_pending *p)
{
    struct held *h = container_of(p, struct held, pending);
    ilist_remove(&p->node);
    body_budget_release(&h->claim);
    free(h);
}

static const struct script_pending_kind kind = {.drop = drop};

static struct held *find(const struct host_claim *c)
{
    const struct script_run *r = vm_state_find(vm_entry_vm(), c->handle);
    if (r == NULL)
        return NULL;
    ilist_for_each (n, &r->pending) {
        struct held *h = container_of(n, struct held, pending.node);
        if (h->pending.kind == &kind && h->id == c->id)
            return h;
    }
    return NULL;
}

void host_claim_release(struct host_claim *c)
{
    struct held *h = find(c);
    if (h != NULL)
        drop(&h->pending);
    *c = (struct host_claim){0};
}

static struct held *create(struct script_run *r, struct host_claim *c)
{
    struct held *h = mem_alloc(sizeof(*h));
    h->pending = (struct script_pending){.kind = &kind, .is_unawaited = true};
    h->run = r;
    h->id = ++r->stream_count;
    ilist_push_front(&r->pending, &h->pending.node);
    *c = (struct host_claim){r->handle, h->id};
    return h;
}

bool host_claim_set(struct host_claim *c, size_t size)
{
    struct script_run *r = vm_entry_vm()->entry->run;
    struct held *h = find(c);
    if (h != NULL && (h->run != r || size <= BODY_BUDGET_FREE)) {
        host_claim_release(c);
        h = NULL;
    }
    if (r == NULL || r->is_background || size <= BODY_BUDGET_FREE)
        return true;
    if (h == NULL)
        h = create(r, c);
    if (host_claim_take(r, &h->claim, size))
        return true;
    if (r->x != NULL)
        r->x->shortage = SCRIPT_SHORTAGE_BODY_MEMORY;
    return false;
}
