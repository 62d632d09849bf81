#include "state/change/validate/modules/module_facts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/modules/builtin_modules.h"
#include "config/model/modules/guard_modules.h"
#include "config/model/modules/module_file.h"
#include "config/model/modules/namespace_modules.h"
#include "core/base/mem.h"
#include "state/change/validate/change_check.h"

void module_facts_finish(struct module_facts *l)
{
    for (size_t i = 0; i <= l->route->modules.n; i++)
        validation_cache_finish_module(&l->read[i]);
    free(l->read);
    free(l->parts);
    free(l->facts);
    namespace_modules_destroy(l->view);
}

void module_facts_load(struct module_facts *l, struct change_view *v,
                       struct validation_cache *cache, size_t i, const char *name)
{
    struct str value = {0};
    struct model_ref ref = {.kind = MODEL_MODULE, .ns = str_of(l->route->ns), .name = str_of(name)};
    struct buf key;
    if (!change_view_get(v, &ref, &l->parts[i], &value) || l->parts[i] != NULL) {
        const struct model_module *m =
            l->parts[i] != NULL ? &l->parts[i]->resource->module : builtin_modules_find(ref.name);
        if (m != NULL) {
            validation_cache_read_module(m->compiled, &l->read[i]);
            if (module_file_is_label(module_file_of(m)))
                l->read[i].file = mem_strdup(module_file_label(m));
            l->facts[i] = &l->read[i];
        }
        return;
    }
    buf_init(&key, STORE_KEY_MAX);
    if (model_key(&key, &ref))
        l->facts[i] = validation_cache_module(cache, buf_str(&key), value);
    buf_finish(&key);
}

void module_facts_init(struct module_facts *l, struct change_view *v,
                       struct validation_cache *cache, const struct model_route *listing)
{
    struct model_route *view =
        guard_modules_count(listing) > 0 ? namespace_modules_merge(NULL, listing, true) : NULL;
    const struct model_route *route = view != NULL ? view : listing;
    const size_t n = route->modules.n + 1;
    *l = (struct module_facts){
        .route = route,
        .view = view,
        .listed = &listing->modules,
        .facts = mem_calloc(n, sizeof(struct change_module *)),
        .parts = mem_calloc(n, sizeof(struct change_part *)),
        .read = mem_calloc(n, sizeof(struct change_module)),
    };
    for (size_t i = 0; i < route->modules.n; i++)
        module_facts_load(l, v, cache, i, route->modules.v[i]);
}

void module_facts_field(const struct module_facts *l, size_t i, char out[MODULE_FACTS_FIELD_SIZE])
{
    const bool is_guard = i < guard_modules_count(l->route);
    size_t at = is_guard ? i : 0;
    while (!is_guard && strcmp(l->listed->v[at], l->route->modules.v[i]) != 0)
        at++;
    (void)snprintf(out, MODULE_FACTS_FIELD_SIZE, "%s[%zu]", is_guard ? "guards" : "modules", at);
}

void module_facts_report_missing(const struct module_facts *l, size_t i,
                                 const struct change_part *e, struct model_problems *problems)
{
    const char *name = l->route->modules.v[i];
    char *known = builtin_modules_has_prefix(str_of(name)) ? builtin_modules_names() : NULL;
    char field[MODULE_FACTS_FIELD_SIZE];
    module_facts_field(l, i, field);
    CHANGE_CHECK_PROBLEM_AS(
        problems, MODEL_PROBLEM_REFERENCE_NOT_FOUND, e->path, field, "module not found: %s%s%s",
        name, known != NULL ? "; the built-in modules are " : "", known != NULL ? known : "");
    free(known);
}
