#include "proxy/request/modules/next/module_target.h"

#include <string.h>

#include "core/codec/json/json_access.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/modules/base/module_state.h"
#include "proxy/request/modules/next/module_service.h"
#include "proxy/request/modules/next/proxy_fallback.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_health.h"

enum { CHECK_MEMORY_MAX = 64 * 1024 };

static enum err_code check(const struct proxy_request *r, const struct script_target *target,
                           struct arena *a, struct err *e)
{
    struct upstream_url url;
    struct str name;
    if (target->url.len > 0)
        return upstream_url_parse(a, target->url, &url, e);
    if (!str_has_control(target->service) && arena_copy(a, target->service, &name) &&
        catalog_backends_resolve(r->proxy->catalog, r->route->model->ns, name.p).service != NULL)
        return ERR_OK;
    return err_set(e, ERR_NOT_FOUND, "it does not exist or is not shared");
}

bool module_target_check(void *request, const struct script_target *target, struct err *e)
{
    struct arena a;
    arena_init(&a, CHECK_MEMORY_MAX);
    const enum err_code rc = check(request, target, &a, e);
    arena_finish(&a);
    return rc == ERR_OK;
}

/* The result borrows from the service. A continuation finds a fallback route by itself. */
static struct module_target current(const struct proxy_request *r)
{
    const bool is_of_fallback = r->fallback != NULL && !r->modules->has_chosen_service;
    return (struct module_target){.service = is_of_fallback ? STR("") : proxy_backend_name(r),
                                  .url = r->modules->chosen_url,
                                  .backend = r->backend,
                                  .is_set = true};
}

static bool remember(struct proxy_request *r)
{
    struct proxy_modules *m = r->modules;
    struct arena *a = &r->down->arena;
    struct module_target before = current(r);
    if (m->first_targets == NULL)
        m->first_targets = arena_alloc(a, SCRIPT_LAYERS_MAX * sizeof(*m->first_targets));
    if (m->first_targets == NULL || !arena_copy(a, before.service, &before.service))
        return false;
    for (uint32_t layer = 0; layer <= m->x.layer; layer++) {
        if (!m->first_targets[layer].is_set)
            m->first_targets[layer] = before;
    }
    return true;
}

bool module_target_choose(void *request, const struct script_target *target)
{
    struct proxy_request *r = request;
    if (!remember(r))
        return false;
    return target->url.len > 0 ? arena_copy(&r->down->arena, target->url, &r->modules->chosen_url)
                               : module_service_choose(r, target->service);
}

bool module_target_save(const struct proxy_request *r, const struct script_continuation *at,
                        const struct script_target *chosen, struct arena *a,
                        struct module_target *ret)
{
    const struct module_target *first = r->modules->first_targets;
    const bool is_changed =
        at->position != SCRIPT_POSITION_INNER && first != NULL && first[at->layer].is_set;
    *ret = is_changed ? first[at->layer] : current(r);
    if (chosen->service.len > 0)
        *ret = (struct module_target){.service = chosen->service, .is_set = true};
    else if (chosen->url.len > 0)
        ret->url = chosen->url;
    if (r->held != NULL)
        ret->service = STR("");
    return arena_copy(a, ret->service, &ret->service) &&
           (ret->url.len == 0 || arena_copy(a, ret->url, &ret->url));
}

enum err_code module_target_use_url(struct proxy_request *r, struct str url, struct err *e)
{
    const enum err_code rc = upstream_url_parse(&r->down->arena, url, &r->attempt.module_url, e);
    if (rc != ERR_OK)
        return rc;
    r->attempt.url = &r->attempt.module_url;
    if (r->target != NULL && !proxy_attempt_is_for_service(r))
        proxy_fallback_leave(r);
    return ERR_OK;
}

const struct model_service *module_target_fallback_service(void *request)
{
    const struct catalog_service *s = proxy_fallback_service(request);
    return s != NULL ? s->model : NULL;
}

/* Backup and draining endpoints have a higher rank than the first. */
bool module_target_list_endpoints(void *request, struct buf *out)
{
    const struct proxy_request *r = request;
    struct catalog_service *s = r->service != NULL ? r->service : proxy_fallback_service(r);
    if (s == NULL || s->is_pending)
        return buf_add(out, STR("[]"));
    json_auto_t *list = json_array();
    const bool is_foreign = strcmp(s->model->ns, r->route->model->ns) != 0;
    struct proxy_health health;
    proxy_health_read(r->proxy, s, &health);
    for (size_t i = 0; i < s->url_count && (s->ranks == NULL || s->ranks[i] == s->ranks[0]); i++) {
        const struct upstream_url *url = &s->urls[i];
        const struct str text = is_foreign ? upstream_url_shown(url) : url->text;
        json_push(list, json_pack("{s:o, s:b}", "url", json_text_string(text), "healthy",
                                  (int)balance_set_has(&health.usable, i)));
    }
    return json_text_write(out, list);
}
