#include "proxy/modules/module_breaker.h"

#include <string.h>

#include "base/now.h"
#include "catalog/catalog_route.h"
#include "codec/ip_prefix.h"
#include "model/model.h"
#include "node/node_breakers.h"
#include "node/node_segment.h"
#include "policy/policy_caller.h"
#include "proxy/client_ip.h"
#include "proxy/modules/module_error.h"
#include "proxy/proxy_error.h"

enum { TEXT_MAX = 640 };

struct str module_breaker_client(struct proxy_request *r)
{
    if (r->caller != NULL)
        return r->caller->id;
    char space[IP_ADDRESS_TEXT_SIZE];
    const struct str address = client_ip_address(r);
    if (address.len == 0 || memchr(address.p, ':', address.len) == NULL)
        return address;
    const struct str network = ip_prefix_of(address, r->proxy->options.limit_ipv6_prefix, space);
    struct str copy = {0};
    return network.p == space && arena_copy(&r->down->arena, network, &copy) ? copy : address;
}

/* Replaces the characters that need JSON escaping. Names may contain them, and the message is not
 * escaped later. */
static void sanitize(char *text)
{
    for (char *p = text; *p != '\0'; p++)
        if (*p == '"' || *p == '\\' || (unsigned char)*p < 0x20 || *p == 0x7F)
            *p = '?';
}

static const char *format_message(struct proxy_request *r, const struct node_breakers_info *info)
{
    char since[NOW_RFC3339_SIZE];
    char text[TEXT_MAX];
    now_rfc3339((int64_t)info->since_ms, since);
    (void)snprintf(text, sizeof(text),
                   "module %s of route %s is disabled since %s: %u %s; update the module or the "
                   "route, or enable the route again",
                   info->module, info->route, since, (unsigned)info->count,
                   info->reason == NODE_BREAKERS_KILLS ? "workers hung in it and were killed"
                                                       : "of its calls exceeded a limit");
    sanitize(text);
    struct str copy = {0};
    return arena_printf(&r->down->arena, &copy, "%s", text) ? copy.p : NULL;
}

/* Returns the route's breaker key. The first call after a code change clears the route's older
 * entries. */
static uint64_t key_of(struct catalog_route *route, struct node_breakers *s)
{
    if (route->fingerprint != 0)
        return route->fingerprint;
    char name[NODE_BREAKERS_ROUTE_SIZE];
    const struct str label =
        node_breakers_format_route(str_of(route->model->ns), str_of(route->model->name), name);
    const uint64_t key = catalog_route_fingerprint(route);
    (void)node_breakers_enable(s, label, key, (uint64_t)now_wall_ms());
    return key;
}

bool module_breaker_reject(struct proxy_request *r, enum proxy_action *action)
{
    if (r->proxy->options.node == NULL)
        return false;
    struct node_breakers *s = node_segment_breakers(r->proxy->options.node);
    if (!node_breakers_any_tripped(s))
        return false;
    struct node_breakers_info info = {0};
    if (!node_breakers_get(s, key_of(r->route, s), &info))
        return false;
    struct proxy_failure f = {.code = PROXY_CODE_MODULE_DISABLED,
                              .message = format_message(r, &info),
                              .skip_error_handler = true};
    if (!arena_copy(&r->down->arena, str_of(info.module), &f.module))
        f.module.len = 0;
    *action = f.message != NULL ? module_error_fail(r, &f) : proxy_error_out_of_memory(r);
    return true;
}
