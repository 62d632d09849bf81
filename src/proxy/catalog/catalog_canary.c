#include "proxy/catalog/catalog_canary.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/model.h"
#include "config/model/modules/canary_settings.h"
#include "core/base/mem.h"
#include "script/script.h"

void catalog_canary_unregister(struct catalog_canaries *t, const struct model_module *m)
{
    for (size_t i = t->n; i > 0; i--)
        if (t->v[i - 1] == m)
            t->v[i - 1] = t->v[--t->n];
}

const struct model_module *catalog_canary_lookup(const struct catalog_canaries *t,
                                                 const char *module)
{
    for (size_t i = 0; i < t->n; i++)
        if (strcmp(t->v[i]->version_of, module) == 0)
            return t->v[i];
    return NULL;
}

struct catalog_canary *catalog_canary_create(const struct model_module *m,
                                             const struct model_module *base,
                                             const struct model_route *route)
{
    struct catalog_canary *t = mem_alloc(sizeof(*t));
    *t = (struct catalog_canary){
        .module = m,
        .selector =
            traffic_selector_parse((uint32_t)m->share, str_of(m->header), str_of(m->cookie)),
        .limits = canary_settings_limits(m),
        .key = canary_settings_key(canary_settings_digest(m, base), route),
    };
    return t;
}

void catalog_canary_destroy(struct catalog_canary *t)
{
    if (t == NULL)
        return;
    route_modules_unref(t->program);
    free(t);
}
