/* Catalog handler: a module of which a policy calls one export, such as authenticate. It is a
 * program of its own, beside the route's chain, and is linked on first use. */
#ifndef PROXY_CATALOG_CATALOG_HANDLER_H
#define PROXY_CATALOG_CATALOG_HANDLER_H

#include "core/base/ilist.h"
#include "script/script.h"

struct catalog;

/* Embedded in a policy's config. Read-only outside the catalog. */
struct catalog_handler {
    enum script_function function;
    struct str module;             /* its name */
    json_t *options;               /* may be NULL */
    struct ilist_node node;        /* in the catalog's handlers, once it was used */
    char *ns;                      /* likewise */
    struct route_modules *program; /* NULL: not linked */
    uint64_t fingerprint;          /* of program */
    /* Equal for handlers with the same namespace, function, module code and options. Clients and
     * other namespaces cannot predict it. 0: not linked. */
    uint64_t identity;
    struct err *link_error; /* NULL unless linking failed */
    uint64_t link_failed_ns;
    uint32_t start_retries;
};

/* section is {name, options}, and must outlive h. */
void catalog_handler_init(struct catalog_handler *h, enum script_function function,
                          const json_t *section);
void catalog_handler_finish(struct catalog_handler *h);

/* Returns the program for a request to route, borrowed. On failure, returns NULL and sets e. */
struct route_modules *catalog_handler_link(struct catalog_handler *h, struct catalog *c,
                                           const struct model_route *route, struct err *e);

/* Drops the programs of the listed handlers that have this namespace and module. Empty: any. */
void catalog_handler_unlink(struct ilist *handlers, struct str ns, struct str module);

#endif
