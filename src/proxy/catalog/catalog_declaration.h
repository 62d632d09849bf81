/* Catalog declaration: one version of a namespace resource. The catalog and its routes share it by
 * reference, since a request may hold a route that outlives that version. */
#ifndef PROXY_CATALOG_CATALOG_DECLARATION_H
#define PROXY_CATALOG_CATALOG_DECLARATION_H

struct catalog_declaration;
struct model_namespace;
struct model_resource;

/* In all functions, NULL stands for a namespace that is not declared. */

/* Takes ownership of r, a namespace. */
struct catalog_declaration *catalog_declaration_create(struct model_resource *r);

struct catalog_declaration *catalog_declaration_ref(struct catalog_declaration *d);
void catalog_declaration_unref(struct catalog_declaration *d);

/* The result is borrowed from d. */
const struct model_namespace *catalog_declaration_model(const struct catalog_declaration *d);

#endif
