#include "control/admin/ops/admin_disabled_routes.h"

#include "control/admin/admin_authz.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/log.h"
#include "core/base/now.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_breakers.h"
#include "core/shm/node_segment.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

/* Named after limits.module_kills_max and limits.module_stops_max. */
static const char *const reasons[] = {
    [NODE_BREAKERS_KILLS] = "kills", [NODE_BREAKERS_STOPS] = "stops"};

static struct node_breakers *breakers(const struct admin_request *rq)
{
    return node_segment_breakers(rq->admin->options.node);
}

/* Returns false if the route or scheduled module was deleted in the meantime. Modifies
 * info->route; ret points into it. */
static bool find_route(struct store_read *read, struct node_breakers_info *info,
                       struct model_ref *ret)
{
    *ret = (struct model_ref){.kind = MODEL_ROUTE};
    node_breakers_split_route(info->route, &ret->ns, &ret->name);
    const struct str cron = STR(NODE_BREAKERS_CRON);
    if (stored_resource_exists(read, ret))
        return true;
    if (!str_starts(ret->name, cron))
        return false;
    const struct model_ref module = {
        .kind = MODEL_MODULE, .ns = ret->ns, .name = str_skip(ret->name, cron.len)};
    return stored_resource_exists(read, &module);
}

static json_t *describe(const struct node_breakers_info *info, const struct model_ref *ref)
{
    char since[NOW_RFC3339_SIZE];
    now_rfc3339((int64_t)info->since_ms, since);
    json_t *entry = json_pack("{s:o, s:o, s:o, s:s, s:s, s:I}", "namespace",
                              json_text_string(ref->ns), "route", json_text_string(ref->name),
                              "module", json_text_string(str_of(info->module)), "since", since,
                              "reason", reasons[info->reason], "count", (json_int_t)info->count);
    if (info->clients > 0) {
        json_put_int(entry, "clients", info->clients);
    } else if (info->until_ms > 0) {
        char until[NOW_RFC3339_SIZE];
        now_rfc3339((int64_t)info->until_ms, until);
        json_put(entry, "nextProbe", json_string(until));
    }
    return entry;
}

void admin_disabled_routes_list(struct admin_request *rq)
{
    struct admin_request_page page;
    struct store_read *read = admin_request_list_snapshot(rq, &page);
    if (read == NULL)
        return;
    const struct node_breakers *s = breakers(rq);
    const uint64_t now = (uint64_t)now_wall_ms();
    const struct str ns = admin_request_param(rq, ADMIN_REQUEST_NAMESPACE);
    const bool is_unpaged = !admin_request_is_page(rq);
    json_t *list = json_array();
    size_t count = 0;
    for (uint32_t i = 0; i < node_breakers_slots(s); i++) {
        struct node_breakers_info info;
        struct model_ref ref;
        if (!node_breakers_at(s, i, now, &info) || !find_route(read, &info, &ref) ||
            (ns.len > 0 && !str_eq(ns, STR("*")) && !str_eq(ns, ref.ns)) ||
            !roles_allow(rq->roles, &ref, ROLES_READ))
            continue;
        if (is_unpaged || (count >= page.offset && count - page.offset < page.limit))
            json_push(list, describe(&info, &ref));
        count++;
    }
    store_read_close(read);
    admin_response_list(rq, list, count);
}

/* Reads and authorizes the route in the path, and formats its "namespace/name". Returns false after
 * responding. */
static bool read_route(struct admin_request *rq, enum roles_access use, struct model_ref *ref,
                       char route[NODE_BREAKERS_ROUTE_SIZE])
{
    *ref = (struct model_ref){.kind = MODEL_ROUTE, .name = rq->parts[rq->part_count - 1]};
    ref->ns = rq->part_count > 1 ? rq->parts[0] : admin_request_ns(rq);
    if (ref->ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
        return false;
    }
    (void)node_breakers_format_route(ref->ns, ref->name, route);
    return admin_authz_check(rq, ref, use);
}

static void reply_not_disabled(struct admin_request *rq, const char *route)
{
    admin_response_error(rq, ADMIN_CODE_ROUTE_NOT_DISABLED,
                         "the modules of route %s are not disabled", route);
}

void admin_disabled_routes_get(struct admin_request *rq)
{
    char route[NODE_BREAKERS_ROUTE_SIZE];
    struct model_ref ref;
    if (!read_route(rq, ROLES_READ, &ref, route))
        return;
    const struct node_breakers *s = breakers(rq);
    const uint64_t now = (uint64_t)now_wall_ms();
    for (uint32_t i = 0; i < node_breakers_slots(s); i++) {
        struct node_breakers_info info;
        if (node_breakers_at(s, i, now, &info) && str_eq(str_of(info.route), str_of(route))) {
            admin_response_data(rq, 200, describe(&info, &ref));
            return;
        }
    }
    reply_not_disabled(rq, route);
}

void admin_disabled_routes_delete(struct admin_request *rq)
{
    char route[NODE_BREAKERS_ROUTE_SIZE];
    struct model_ref ref;
    if (!read_route(rq, ROLES_WRITE, &ref, route))
        return;
    if (node_breakers_enable(breakers(rq), str_of(route), 0, (uint64_t)now_wall_ms()) == 0) {
        reply_not_disabled(rq, route);
        return;
    }
    const struct str caller = rq->author.len > 0 ? rq->author : str_of(rq->x->peer.address);
    log_info("admin", "the modules of route %s were enabled by %.*s", route, STR_ARG(caller));
    admin_response_data(rq, 200, json_null());
}
