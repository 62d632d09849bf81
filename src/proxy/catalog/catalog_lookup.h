/* Catalog lookups: read a catalog (proxy/catalog/catalog.h) and build no route. So the parts that
 * catalog.c updates may call them too. */
#ifndef PROXY_CATALOG_CATALOG_LOOKUP_H
#define PROXY_CATALOG_CATALOG_LOOKUP_H

#include "config/model/model.h"
#include "core/shm/node_series.h"
#include "proxy/catalog/catalog_reserved.h"

struct catalog;
struct catalog_index;
struct catalog_listeners;
struct catalog_service;
struct certificate;
struct host_table;
struct ilist;
struct policy;
struct router;
struct script_vm;
struct tls_client_ca;

/* Returns the router of the namespace that serves host, or NULL. Its targets are struct
 * catalog_route. It is borrowed until the next update. host has no port or brackets, and may be
 * empty.
 *
 * The first matching domain decides. Without a match, "default" serves the host if it has no domain
 * itself. If there are no domains at all, a sole namespace serves every host; a "default" without
 * routes does not count as a second one. */
const struct router *catalog_lookup_router(const struct catalog *c, struct str host);

/* The part of a namespace that requests use. */
struct catalog_namespace {
    struct catalog_namespace *original; /* itself, unless this is a copy with a listener's router */
    struct router *router;
    struct node_series_handle series; /* per-namespace statistics */
    struct policy *policy;            /* for requests that match no route; may be NULL */
    struct catalog_reserved reserved; /* paths reserved by its policies and those of its routes */
    /* Only in a copy: the router may have routes of another namespace with guard settings. */
    bool has_guarded_neighbors;
};

/* Returns the namespace that serves host, or NULL. It is selected as in catalog_lookup_router(). */
struct catalog_namespace *catalog_lookup_host(const struct catalog *c, struct str host);
const char *catalog_lookup_namespace_name(struct catalog_namespace *view);

/* Returns a namespace by name, or NULL. */
struct catalog_namespace *catalog_lookup_namespace(const struct catalog *c, struct str name);

/* Returns the resource of a namespace, borrowed until the next update, or NULL. */
const struct model_namespace *catalog_lookup_namespace_model(const struct catalog *c,
                                                             struct str name);

/* Sets *owner to the namespace whose domain claims host, or NULL; the pattern "*" claims none.
 * Returns false if the work limit leaves that undecided. */
bool catalog_lookup_owner(const struct catalog *c, struct str host,
                          struct catalog_namespace **owner) __attribute__((warn_unused_result));

/* Returns true if the pattern that decides the namespace of host matches no other host. */
bool catalog_lookup_names_host(const struct catalog *c, struct str host);

/* Returns the listeners (proxy/catalog/catalog_listeners.h). */
struct catalog_listeners *catalog_lookup_listeners(const struct catalog *c);

/* Returns true if host has no namespace because matching it exceeded the work limit. */
bool catalog_lookup_hit_match_limit(const struct catalog *c, struct str host);

/* Returns the server certificate for host (proxy/catalog/domain_tls.h), or NULL. It is borrowed
 * until the next update. */
struct certificate *catalog_lookup_certificate(const struct catalog *c, struct str host);

/* Returns the mTLS settings for host (proxy/catalog/domain_tls.h), or NULL. They are borrowed until
 * the next update. */
struct tls_client_ca *catalog_lookup_client_ca(const struct catalog *c, struct str host);

/* Returns a service, borrowed until the next update, or NULL. Routes get theirs through
 * proxy/catalog/catalog_backends.h, which checks the consent of other namespaces. */
struct catalog_service *catalog_lookup_service(const struct catalog *c, struct str ns,
                                               struct str name);

/* Returns a module, borrowed until the next update, or NULL. */
const struct model_module *catalog_lookup_module(const struct catalog *c, struct str ns,
                                                 struct str name);

/* Returns true if any domain or listener uses mTLS. */
bool catalog_lookup_uses_mtls(const struct catalog *c);

/* Returns true if any namespace has guard settings for its routes. */
bool catalog_lookup_has_guarded_namespace(const struct catalog *c);

/* Returns the number of resources of a kind. For tests. */
size_t catalog_lookup_count(const struct catalog *c, enum model_kind kind);

/* Return the values passed to catalog_create(). */
struct script_vm *catalog_lookup_vm(const struct catalog *c);
const struct policy_table *catalog_lookup_policy_table(const struct catalog *c);

/* --- private to this folder --- */

struct catalog_index *catalog_lookup_index(const struct catalog *c);
struct host_table *catalog_lookup_host_table(const struct catalog *c);

/* Returns the struct domain_tls that have addresses. */
const struct ilist *catalog_lookup_address_domains(const struct catalog *c);

/* Returns true if a domain matches host, or if the work limit leaves that undecided. */
bool catalog_lookup_may_have_domain(const struct catalog *c, struct str host);

/* Returns the list of handlers in use, for proxy/catalog/catalog_handler.c. */
struct ilist *catalog_lookup_handlers(struct catalog *c);

#endif
