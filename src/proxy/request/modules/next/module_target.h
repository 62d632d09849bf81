/* Target of next(): the service or URL that middleware chooses for one call. The first call changes
 * the request itself, so each layer remembers the target that its further calls get. */
#ifndef PROXY_REQUEST_MODULES_NEXT_MODULE_TARGET_H
#define PROXY_REQUEST_MODULES_NEXT_MODULE_TARGET_H

#include "proxy/request/proxy_request.h"

struct module_target {
    struct str service; /* NUL-terminated; empty: none */
    struct str url;     /* takes the place of the service's endpoints; empty: none */
    uint8_t backend;
    bool is_set;
};

/* script_stream_ops.check_target, choose_target, fallback_service and list_endpoints */
bool module_target_check(void *request, const struct script_target *target, struct err *e);
bool module_target_choose(void *request, const struct script_target *target);
const struct model_service *module_target_fallback_service(void *request);
bool module_target_list_endpoints(void *request, struct buf *out);

/* Copies the target of a continuation of r into a. Returns false at the arena's limit. */
bool module_target_save(const struct proxy_request *r, const struct script_continuation *at,
                        const struct script_target *chosen, struct arena *a,
                        struct module_target *ret) __attribute__((warn_unused_result));

/* Sends the request to a module's URL, in place of an endpoint of its service. */
enum err_code module_target_use_url(struct proxy_request *r, struct str url, struct err *e)
    __attribute__((warn_unused_result));

#endif
