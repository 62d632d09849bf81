#include "proxy/request/modules/base/module_restart.h"

#include <stdlib.h>

#include "core/base/hmap.h"
#include "core/base/mem.h"
#include "core/base/vec.h"
#include "core/codec/json/json.h"
#include "proxy/catalog/catalog_canary.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/request/modules/base/module_state.h"
#include "script/modules/script_reload.h"

/* Clients that are told to reconnect do so at once. So the connections close in batches, which
 * together take at most BATCHES * BATCH_INTERVAL_MS. */
enum { CHECK_INTERVAL_MS = 1000, BATCH_INTERVAL_MS = 100, BATCHES = 30, BATCH_MIN = 100 };

struct key {
    const struct catalog_route *route;
    const struct route_modules *program;
    const struct module_restart_kind *kind;
    json_t *policies;   /* of the namespace; the group holds a reference. May be NULL */
    size_t was_changed; /* nonzero: they changed during the request. The type leaves no padding */
};

/* Connections that become outdated together. It is never empty. */
struct module_restart_group {
    struct hmap_node node;
    struct key key;
    struct ilist members;
    size_t count;
};

struct module_restarts {
    struct hmap groups;
    size_t batch; /* 0: the last check left nothing to close */
    struct timeout timer;
};

static bool is_outdated(const struct proxy_request *r)
{
    if (!catalog_route_is_current(r->route) || script_reload_is_needed(r->program))
        return true;
    const struct catalog_route *route =
        r->held != NULL && r->route->early != NULL ? r->route->early : r->route;
    return route->program != r->program && (!route->is_canary_resolved || route->canary == NULL ||
                                            route->canary->program != r->program);
}

/* Requires a current route. */
static json_t *namespace_policies(const struct catalog_route *route)
{
    return route->ns != NULL ? route->ns->policies : NULL;
}

/* A route stays current when the policies that it inherits change. */
static bool has_other_policies(const struct key *key)
{
    const json_t *now = namespace_policies(key->route);
    return key->was_changed != 0 || (now != key->policies && !json_equal(now, key->policies));
}

static struct key key_of(const struct proxy_request *r, const struct module_restart_kind *kind)
{
    struct key key = {.route = r->route, .program = r->program, .kind = kind};
    if (catalog_route_is_current(r->route)) {
        key.policies = namespace_policies(r->route);
        key.was_changed = module_state_own_policy(r) != catalog_route_policy(r->route);
    }
    return key;
}

void module_restart_untrack(struct module_restart *m)
{
    struct module_restart_group *g = m->group;
    m->group = NULL;
    ilist_remove(&m->node);
    if (g == NULL || --g->count > 0)
        return;
    hmap_remove(&m->request->proxy->restarts->groups, &g->node);
    json_decref(g->key.policies);
    free(g);
}

static bool is_due(const struct module_restart_group *g)
{
    const struct proxy_request *r =
        container_of(g->members.head.next, struct module_restart, node)->request;
    return (r->proxy->is_draining && g->key.kind->closes_on_drain) || is_outdated(r) ||
           has_other_policies(&g->key);
}

static void on_check(struct timeout *t)
{
    struct module_restarts *all = container_of(t, struct module_restarts, timer);
    const size_t batch = all->batch > 0 ? all->batch : BATCH_MIN;
    struct {
        VEC_OF(struct module_restart *);
    } closing = {0};
    size_t due = 0;
    hmap_for_each (n, &all->groups) {
        const struct module_restart_group *g = container_of(n, struct module_restart_group, node);
        if (!is_due(g))
            continue;
        due += g->count;
        for (struct ilist_node *m = g->members.head.next;
             m != &g->members.head && closing.n < batch; m = m->next)
            vec_push(&closing, container_of(m, struct module_restart, node));
    }
    for (size_t i = 0; i < closing.n; i++) {
        const struct module_restart_kind *kind = closing.v[i]->group->key.kind;
        module_restart_untrack(closing.v[i]);
        kind->close(closing.v[i]->request);
    }
    vec_finish(&closing);
    all->batch = due <= batch ? 0 : due / BATCHES > batch ? due / BATCHES : batch;
    if (all->groups.count > 0)
        timeout_set(t, all->batch > 0 ? BATCH_INTERVAL_MS : CHECK_INTERVAL_MS);
}

static struct module_restart_group *group_of(struct module_restarts *all, const struct key *key)
{
    struct hmap_node *n = hmap_get(&all->groups, (struct str){(const char *)key, sizeof(*key)});
    if (n != NULL)
        return container_of(n, struct module_restart_group, node);
    struct module_restart_group *g = mem_alloc(sizeof(*g));
    g->key = *key;
    (void)json_incref(key->policies);
    ilist_init(&g->members);
    hmap_add(&all->groups, &g->node, (struct str){(const char *)&g->key, sizeof(*key)});
    return g;
}

void module_restart_track(struct module_restart *m, struct proxy_request *r,
                          const struct module_restart_kind *kind)
{
    struct proxy *p = r->proxy;
    if (p->restarts == NULL) {
        p->restarts = mem_alloc(sizeof(*p->restarts));
        timeout_init(&p->restarts->timer, p->loop, on_check);
    }
    m->request = r;
    const struct key key = key_of(r, kind);
    m->group = group_of(p->restarts, &key);
    m->group->count++;
    ilist_push(&m->group->members, &m->node);
    if (!timeout_is_set(&p->restarts->timer))
        timeout_set(&p->restarts->timer, CHECK_INTERVAL_MS);
}

void module_restart_drain(struct proxy *p)
{
    if (p->restarts != NULL)
        timeout_set(&p->restarts->timer, BATCH_INTERVAL_MS);
}

void module_restart_stop(struct proxy *p)
{
    if (p->restarts == NULL)
        return;
    timeout_finish(&p->restarts->timer);
    hmap_finish(&p->restarts->groups);
    free(p->restarts);
}
