/* Stored modules in a worker. A worker runs the compiled code, and needs the source only to tell
 * versions apart. Decoding a large source would stall all its requests. */
#ifndef PROXY_CATALOG_STORED_MODULE_H
#define PROXY_CATALOG_STORED_MODULE_H

#include "config/model/model.h"

/* Like model_decode_stored() for a module, but only a small source or that of a canary may stay.
 * Others are replaced by a hash. */
struct model_resource *stored_module_decode(struct str json, struct err *e)
    __attribute__((warn_unused_result));

/* Each path that lists a file by itself has a stored module. This gives them one compiled form.
 * *known has those so far, and starts as NULL; the caller releases it. */
void stored_module_share(struct model_module *m, json_t **known);

#endif
