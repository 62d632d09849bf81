#include "proxy/request/modules/call/module_breaker.h"

#include <string.h>

#include "config/model/model.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/ip_prefix.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/modules/base/module_error.h"
#include "proxy/request/proxy_error.h"

enum { TEXT_MAX = 640 };

/* Not inlined, so that other clients do not pay for clearing its buffer. */
__attribute__((noinline)) static struct str network_of(struct proxy_request *r, struct str address)
{
    char space[IP_ADDRESS_TEXT_SIZE];
    const struct str network = ip_prefix_of(address, r->proxy->options.limit_ipv6_prefix, space);
    struct str copy = {0};
    return network.p == space && arena_copy(&r->down->arena, network, &copy) ? copy : address;
}

struct str module_breaker_client(struct proxy_request *r)
{
    if (r->caller != NULL && !r->caller->is_of_guard) /* the breaker precedes the guards */
        return r->caller->id;
    const struct str address = client_ip_address(r);
    const bool is_ipv6 = address.len > 0 && memchr(address.p, ':', address.len) != NULL;
    return is_ipv6 ? network_of(r, address) : address;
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
    const bool is_for_all = info->reason == NODE_BREAKERS_KILLS;
    char since[NOW_RFC3339_SIZE];
    char text[TEXT_MAX];
    now_rfc3339((int64_t)info->since_ms, since);
    (void)snprintf(text, sizeof(text), "module %.*s of route %s is disabled since %s: %u %s",
                   STR_ARG(catalog_route_module_label(r->route, str_of(info->module))), info->route,
                   since, (unsigned)info->count,
                   is_for_all ? "workers hung in it and were killed"
                              : "of its calls exceeded a limit for this client; other clients are "
                                "not affected");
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

static enum proxy_action reject(struct proxy_request *r, const struct node_breakers_info *info,
                                uint64_t now_ms)
{
    struct proxy_failure f = {.code = PROXY_CODE_MODULE_DISABLED,
                              .message = format_message(r, info),
                              .skip_error_handler = true};
    if (info->until_ms > now_ms)
        f.retry_after_s = (uint32_t)((info->until_ms - now_ms + MS_PER_S - 1) / MS_PER_S);
    if (!arena_copy(&r->down->arena, str_of(info->module), &f.module))
        f.module.len = 0;
    return f.message != NULL ? module_error_fail(r, &f) : proxy_error_out_of_memory(r);
}

bool module_breaker_reject_program(struct proxy_request *r, uint64_t fingerprint, uint64_t *probe,
                                   enum proxy_action *action)
{
    struct node_segment *node = r->proxy->options.node;
    if (node == NULL || !node_breakers_any_tripped(node_segment_breakers(node)))
        return false;
    struct node_breakers *s = node_segment_breakers(node);
    struct node_breakers_info info;
    const uint64_t now = (uint64_t)now_wall_ms();
    const uint64_t key = fingerprint != 0 ? fingerprint : key_of(r->route, s);
    const uint64_t client =
        node_segment_key(node, NODE_BREAKERS_CLIENT, module_breaker_client(r), (struct str){0});
    if (!node_breakers_get(s, node_breakers_client_key(key, client), now, &info)) {
        if (!node_breakers_get(s, key, now, &info))
            return false;
        if (node_breakers_begin_probe(s, key, now)) {
            *probe = key;
            return false;
        }
    }
    *action = reject(r, &info, now);
    return true;
}

/* A probe that ends before its modules have run, or at their CPU limit, proves nothing. */
void module_breaker_end_probe(struct proxy_request *r)
{
    const uint64_t key = r->modules->probe;
    const bool is_stopped =
        r->failure.status != 0 && (r->failure.code == PROXY_CODE_MODULE_CPU_LIMIT ||
                                   r->failure.code == PROXY_CODE_MODULE_OVERLOADED);
    r->modules->probe = 0;
    if (r->script != NULL && r->response.status != 0 && !is_stopped)
        module_breaker_enable(r, key);
}

void module_breaker_enable(const struct proxy_request *r, uint64_t key)
{
    if (node_breakers_end_probe(node_segment_breakers(r->proxy->options.node), key,
                                (uint64_t)now_wall_ms())) {
        log_info("proxy", "the modules of route %s/%s are enabled again: a probe succeeded",
                 r->route->model->ns, r->route->model->name);
    }
}
