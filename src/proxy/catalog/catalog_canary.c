#include "proxy/catalog/catalog_canary.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/fields/scalar.h"
#include "config/model/model.h"
#include "config/model/modules/canary_settings.h"
#include "core/base/hash_owner.h"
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

static int64_t key_part(int64_t share)
{
    return share % SCALAR_PERCENT == 0 ? share / SCALAR_PERCENT : -share;
}

static uint64_t former_key(const struct model_module *m, const char *ns, uint64_t fingerprint)
{
    const int64_t numbers[] = {key_part(m->share), key_part(m->max_errors), key_part(m->max_cpu)};
    uint64_t h = hash_bytes(fingerprint, (struct str){(const char *)numbers, sizeof(numbers)});
    h = hash_bytes(h, str_of(m->header));
    h = hash_bytes(h, str_of(m->cookie));
    return hash_owner_set(h, str_of(ns));
}

struct catalog_canary *catalog_canary_create(const struct model_module *m,
                                             const struct model_module *base,
                                             const struct model_route *route, uint64_t fingerprint)
{
    struct catalog_canary *t = mem_alloc(sizeof(*t));
    *t = (struct catalog_canary){
        .module = m,
        .selector =
            traffic_selector_parse((uint32_t)m->share, str_of(m->header), str_of(m->cookie)),
        .limits = canary_settings_limits(m),
        .key = canary_settings_key(canary_settings_digest(m, base), route),
        .former_key = former_key(m, route->ns, fingerprint),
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
