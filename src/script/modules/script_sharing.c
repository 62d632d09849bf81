#include "script/modules/script_sharing.h"

#include <string.h>

#include "config/model/modules/module_file.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

/* Returns the tag that the routes of a site have in common, or NULL. */
static const char *site_of(const struct model_route *route)
{
    for (size_t i = route->tags.n; i-- > 0;) {
        if (str_starts(str_of(route->tags.v[i]), STR(MODULE_FILE_SITE_TAG)))
            return route->tags.v[i];
    }
    return NULL;
}

/* Its metrics have the name as a label, and service bindings find a Worker by it. */
static bool needs_name(const struct model_module *m)
{
    return m->is_worker ||
           json_text_has_name(json_object_get(m->compiled, "imports"), STR("dgate/metrics"));
}

/* A route can have an instance only once. */
static bool is_taken(const struct script_module *modules, size_t count, const char *id)
{
    for (size_t i = 0; i < count; i++) {
        if (strcmp(modules[i].id, id) == 0)
            return true;
    }
    return false;
}

void script_sharing_identify(struct script_module *modules, size_t index,
                             const struct model_module *m, const struct model_route *route)
{
    struct script_module *u = &modules[index];
    const struct module_file f = module_file_of(m);
    const bool is_of_site = m->scope == MODEL_MODULE_SCOPE_ROUTE &&
                            (f.use == MODULE_FILE_SITE || f.use == MODULE_FILE_NAMED);
    const char *site = is_of_site ? site_of(route) : NULL;
    const bool is_by_file = site != NULL && f.use == MODULE_FILE_SITE && !needs_name(m) &&
                            !is_taken(modules, index, f.tag.p);
    u->id = mem_strdup(is_by_file ? f.tag.p : m->name);
    if (site == NULL)
        return;
    const struct model_module_limits *l = &m->limits;
    u->site_key =
        mem_printf("%s\n%s\n%d %d %lld %lld %lld %lld %lld %lld\n%s", site, u->id, (int)m->api,
                   (int)m->background, (long long)l->cpu_ns, (long long)l->wall_ns,
                   (long long)l->body, (long long)l->fetches, (long long)l->timers,
                   (long long)l->log_rate, u->options != NULL ? u->options : "");
}
