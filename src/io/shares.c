#include "io/shares.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/mem.h"

struct share {
    struct hmap_node node;
    uint32_t held;
    char tenant[];
};

static struct share *find(const struct shares *s, struct str tenant)
{
    struct hmap_node *n = hmap_get(&s->tenants, tenant);
    return n != NULL ? container_of(n, struct share, node) : NULL;
}

uint32_t shares_held(const struct share *share)
{
    return share != NULL ? share->held : 0;
}

uint32_t shares_held_by(const struct shares *s, struct str tenant)
{
    return shares_held(find(s, tenant));
}

struct share *shares_take(struct shares *s, struct str tenant, uint32_t size)
{
    struct share *share = find(s, tenant);
    if (shares_held(share) + s->used >= size)
        return NULL;
    if (share == NULL) {
        share = mem_alloc(sizeof(*share) + tenant.len);
        if (tenant.len > 0)
            memcpy(share->tenant, tenant.p, tenant.len);
        hmap_add(&s->tenants, &share->node, (struct str){share->tenant, tenant.len});
    }
    share->held++;
    s->used++;
    return share;
}

void shares_give(struct shares *s, struct share *share)
{
    assert(share->held > 0 && s->used > 0);
    s->used--;
    if (--share->held > 0)
        return;
    hmap_remove(&s->tenants, &share->node);
    free(share);
    if (s->used > 0)
        return;
    hmap_finish(&s->tenants);
    hmap_init(&s->tenants);
}
