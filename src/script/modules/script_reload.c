#include "script/modules/script_reload.h"

#include "core/base/backoff.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "script/modules/route_modules.h"
#include "script/vm/script_vm.h"

enum { PAUSE_MAX_S = 64 };

bool script_reload_is_needed(const struct route_modules *p)
{
    return p->discard.group != 0 && p->start == NULL && p->start_error == NULL;
}

static void postpone(struct route_modules *p, const char *why)
{
    struct script_reload *s = &p->reload;
    log_warn("script", "route %.*s/%s: cannot reload its modules, keeping their instances: %s",
             STR_ARG(p->site.ns), p->route, why);
    s->failures++;
    s->retry_ns =
        now_mono_ns() + ((uint64_t)backoff_doubled(s->failures, 1, PAUSE_MAX_S) * NS_PER_S);
    route_modules_unref(s->next);
    s->next = NULL;
}

static void begin(struct route_modules *p, const struct model_route *route,
                  const struct model_module *const *modules, size_t count)
{
    struct err e = {0};
    if (route_modules_create(p->vm, route, modules, count, &p->reload.next, &e) != ERR_OK) {
        postpone(p, e.msg);
        return;
    }
    const struct script_limits *l = &p->vm->limits;
    p->reload.next->reload = (struct script_reload){
        .warmup_ns = p->reload.warmup_ns,
        .grant_ns = l->burst_ms > 0 ? p->reload.warmup_ns + (l->cpu_ms * NS_PER_MS) : 0,
        .is_replacement = true,
    };
}

static bool has_started(const struct route_modules *p)
{
    return p != NULL && !script_start_is_pending(p) && script_start_error(p) == NULL;
}

static struct route_modules *replace(struct route_modules **p)
{
    struct route_modules *old = *p;
    *p = old->reload.next;
    (*p)->reload.is_replacement = false;
    old->reload.next = NULL;
    route_modules_unref(old);
    return *p;
}

struct route_modules *script_reload_step(struct route_modules **p, const struct model_route *route,
                                         const struct model_module *const *modules, size_t count)
{
    /* The requests that waited for the replacement may have got it discarded already. */
    if (has_started((*p)->reload.next) && !script_reload_is_needed(replace(p)))
        return *p;
    struct route_modules *old = *p;
    struct script_reload *s = &old->reload;
    if (old->realm == NULL) {
        route_modules_unref(old);
        return *p = NULL;
    }
    if (s->next == NULL && now_mono_ns() >= s->retry_ns)
        begin(old, route, modules, count);
    if (s->next != NULL && script_start_error(s->next) != NULL)
        postpone(old, script_start_error(s->next)->msg);
    if (s->next == NULL)
        return old;
    if (script_start_is_pending(s->next))
        return old->start_awaits ? old : s->next;
    return replace(p);
}

struct route_modules *script_reload_newest(struct route_modules *p)
{
    return p->reload.next != NULL ? p->reload.next : p;
}

bool script_reload_has_loaded(const struct route_modules *p)
{
    return has_started(p->reload.next);
}

bool script_reload_has_failed(const struct route_modules *p)
{
    return p->reload.is_replacement && p->start_error != NULL;
}
