/* Catalog state: what catalog.c changes and catalog_lookup.c reads. Private to these two files. */
#ifndef PROXY_CATALOG_CATALOG_STATE_H
#define PROXY_CATALOG_CATALOG_STATE_H

#include "core/base/container.h"
#include "core/base/hmap.h"
#include "proxy/catalog/catalog.h"
#include "proxy/catalog/catalog_canary.h"
#include "proxy/catalog/catalog_declaration.h"
#include "proxy/catalog/catalog_entry.h"
#include "proxy/catalog/catalog_eviction.h"
#include "proxy/catalog/catalog_identity.h"

/* A namespace. It exists while it is declared or contains any resource. */
struct catalog_ns {
    struct hmap_node node;
    char *name;
    struct catalog_declaration *declared; /* NULL: not declared */
    struct catalog_namespace view;
    const struct catalog_index_namespace *routes; /* NULL: none */
    struct ilist built;                           /* struct catalog_route */
    struct hmap services;                         /* struct catalog_slot */
    struct hmap modules;                          /* struct catalog_slot */
    struct catalog_canaries canaries;
    struct catalog_identity identity;
    struct hmap domains; /* struct domain */
    size_t mtls_domains; /* domains that use mTLS */
    size_t required_mtls_domains;
};

struct catalog {
    struct script_vm *vm;
    struct catalog_options options;
    struct hmap namespaces;
    struct catalog_index *index;
    struct catalog_entry_owner owner;
    struct catalog_eviction eviction;
    struct router *no_routes;
    struct catalog_ns *fallback; /* "default", or NULL */
    struct host_table *hosts;
    struct ilist address_domains;
    size_t mtls_domains; /* domains that use mTLS */
    size_t mtls_listeners;
    size_t guarded_namespaces; /* those with guard settings for their routes */
    struct catalog_listeners *listeners;
    size_t counts[MODEL_KIND_COUNT]; /* except for routes */
    struct ilist handlers;           /* of struct catalog_handler */
};

static inline struct catalog_ns *catalog_state_find_ns(const struct catalog *c, struct str name)
{
    struct hmap_node *n = hmap_get(&c->namespaces, name);
    return n != NULL ? container_of(n, struct catalog_ns, node) : NULL;
}

#endif
