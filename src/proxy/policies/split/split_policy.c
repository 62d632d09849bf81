/* Split policy: routes some callers to another service (canary release). */
#include <stdlib.h>

#include "config/model/policies/policies_fields.h"
#include "core/base/mem.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/policy_api/traffic_selector.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/observe/proxy_series.h"
#include "proxy/request/proxy_backend.h"
#include "proxy/request/proxy_error.h"

struct split_config {
    struct str service;
    struct traffic_selector selector;
};

static void *create(const json_t *section, const struct policy_scope *scope)
{
    struct split_config *s = mem_alloc(sizeof(*s));
    (void)scope;
    s->service = policies_fields_string(section, "split.service");
    s->selector = traffic_selector_parse(policies_fields_share(section, "split.share"),
                                         policies_fields_string(section, "split.header"),
                                         policies_fields_string(section, "split.cookie"));
    return s;
}

static enum proxy_action select_service(struct proxy_request *r, const void *config)
{
    const struct split_config *s = config;
    /* The split of a fallback route follows the guards, but must choose like any other. */
    const struct policy_caller *caller =
        r->caller != NULL && !r->caller->is_of_guard ? r->caller : NULL;
    if (r->service == NULL ||
        !traffic_selector_matches(&s->selector, r->down->request,
                                  caller != NULL ? caller->id : client_ip_address(r)))
        return PROXY_NEXT;
    const struct catalog_pick other =
        catalog_backends_resolve(r->proxy->catalog, r->route->model->ns, s->service.p);
    if (other.service == NULL)
        return PROXY_NEXT;
    if (!proxy_backend_use(r, &other))
        return proxy_error_out_of_memory(r);
    proxy_series_switch_service(r);
    return PROXY_NEXT;
}

const struct policy_type split_policy = {
    .section = "split",
    .create = create,
    .destroy = free,
    .phases[POLICY_SELECT_SERVICE] = select_service,
};
