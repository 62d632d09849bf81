#include "proxy/modules/module_route_info.h"

#include "catalog/catalog_route.h"
#include "codec/json/json.h"
#include "model/model.h"
#include "policy/policy.h"

bool module_route_info_write(struct buf *out, struct catalog_route *route,
                             const struct http_head *request)
{
    const struct model_route *m = route->model;
    const struct policy *p = catalog_route_policy(route);
    json_t *info =
        json_pack("{s:s, s:o, s:o, s:s, s:s, s:o}", "name", m->name, "paths",
                  model_strings_encode(&m->paths), "methods", model_strings_encode(&m->methods),
                  "summary", m->docs.summary, "description", m->docs.description, "parameters",
                  m->docs.parameters != NULL ? json_incref(m->docs.parameters) : json_array());
    for (unsigned id = 0; p != NULL && id < p->table->count; id++) {
        const struct policy_type *t = p->table->types[id];
        if (p->configs[id] != NULL && t->describe != NULL)
            t->describe(p->configs[id], json_object_get(p->source, t->section), request, info);
    }
    const bool fits = json_text_write(out, info);
    json_decref(info);
    return fits;
}
