#include "config/model/modules/namespace_modules.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/modules/guard_modules.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

static bool runs(const struct model_route *r, const char *name)
{
    return !model_strings_has(&r->skip_modules, name) || guard_modules_has(r, name);
}

static json_t *options_of(const struct model_namespace *ns, const struct model_route *r,
                          const char *name)
{
    json_t *own = guard_modules_has(r, name) ? guard_modules_options(r, guard_modules_find(r, name))
                                             : json_object_get(r->module_options, name);
    return own != NULL ? own : json_object_get(ns->module_options, name);
}

const char *namespace_modules_first(const struct model_namespace *ns, const struct model_route *r)
{
    for (size_t i = 0; ns != NULL && i < ns->modules.n; i++)
        if (runs(r, ns->modules.v[i]))
            return ns->modules.v[i];
    return NULL;
}

static void add(struct model_route *view, const char *name, json_t *options)
{
    if (model_strings_has(&view->modules, name))
        return;
    vec_push(&view->modules, mem_strdup(name));
    if (options != NULL)
        json_put_shared(view->module_options, name, options);
}

struct model_route *namespace_modules_merge(const struct model_namespace *ns,
                                            const struct model_route *r, bool with_own)
{
    struct model_route *view = mem_alloc(sizeof(*view));
    *view = *r;
    view->modules = (struct model_strings){0};
    view->module_options = json_object();
    for (size_t i = 0; ns != NULL && i < ns->modules.n; i++)
        if (runs(r, ns->modules.v[i]))
            add(view, ns->modules.v[i], options_of(ns, r, ns->modules.v[i]));
    view->namespace_module_count = view->modules.n;
    for (size_t i = 0; i < guard_modules_count(r); i++)
        add(view, guard_modules_name(r, i), guard_modules_options(r, i));
    for (size_t i = 0; with_own && i < r->modules.n; i++)
        add(view, r->modules.v[i], json_object_get(r->module_options, r->modules.v[i]));
    return view;
}

void namespace_modules_destroy(struct model_route *view)
{
    if (view == NULL)
        return;
    model_strings_finish(&view->modules);
    json_decref(view->module_options);
    free(view);
}

bool namespace_modules_equal(const struct model_route *a, const struct model_route *b)
{
    if (a == NULL || b == NULL)
        return a == b;
    for (size_t i = 0; i < a->modules.n && i < b->modules.n; i++)
        if (strcmp(a->modules.v[i], b->modules.v[i]) != 0)
            return false;
    return a->modules.n == b->modules.n && a->namespace_module_count == b->namespace_module_count &&
           json_equal(a->module_options, b->module_options) != 0;
}

bool namespace_modules_cover(const struct model_namespace *ns, const struct model_route *a,
                             const struct model_route *b)
{
    for (size_t i = 0; ns != NULL && i < ns->modules.n; i++) {
        const char *name = ns->modules.v[i];
        const json_t *own = options_of(ns, a, name);
        const json_t *other = options_of(ns, b, name);
        if (runs(b, name) && (!runs(a, name) || (own != other && json_equal(own, other) == 0)))
            return false;
    }
    return true;
}
