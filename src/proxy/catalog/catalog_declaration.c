#include "proxy/catalog/catalog_declaration.h"

#include <stdlib.h>

#include "config/model/model.h"
#include "core/base/mem.h"

struct catalog_declaration {
    size_t refs;
    struct model_resource *resource;
};

struct catalog_declaration *catalog_declaration_create(struct model_resource *r)
{
    if (r == NULL)
        return NULL;
    struct catalog_declaration *d = mem_alloc(sizeof(*d));
    *d = (struct catalog_declaration){.refs = 1, .resource = r};
    return d;
}

struct catalog_declaration *catalog_declaration_ref(struct catalog_declaration *d)
{
    if (d != NULL)
        d->refs++;
    return d;
}

void catalog_declaration_unref(struct catalog_declaration *d)
{
    if (d == NULL || --d->refs > 0)
        return;
    model_destroy(d->resource);
    free(d);
}

const struct model_namespace *catalog_declaration_model(const struct catalog_declaration *d)
{
    return d != NULL ? &d->resource->namespace : NULL;
}
