#include "control/admin/status/admin_health.h"

#include "config/model/operations/hidden_fields.h"
#include "config/model/services/service_upstream.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/json/json_access.h"
#include "core/shm/node_counts.h"
#include "core/shm/node_endpoints.h"
#include "core/shm/node_failures.h"
#include "core/shm/node_health.h"
#include "core/shm/node_recoveries.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_upstream.h"
#include "proxy/upstream/balancer/balancer.h"
#include "proxy/upstream/balancer/slow_start.h"
#include "proxy/upstream/discovery/discovery.h"
#include "proxy/upstream/endpoint_set.h"
#include "proxy/upstream/health/endpoint_error.h"
#include "proxy/upstream/host_addresses.h"
#include "state/change/stored_resource.h"
#include "state/store/store.h"

static const char *const states[] = {
    [NODE_HEALTH_UNKNOWN] = "unknown", [NODE_HEALTH_UP] = "up", [NODE_HEALTH_DOWN] = "down"};

/* Adds the members that differ from those of a plain URL. */
static void add_rank(json_t *out, const struct endpoint_set *set, size_t i, uint32_t share)
{
    const uint32_t rank = set->ranks[i];
    if (set->weights[i] != 1)
        json_put_int(out, "weight", set->weights[i]);
    if ((rank & UINT16_MAX) != 0)
        json_put_int(out, "priority", rank & UINT16_MAX);
    if (endpoint_set_is_backup(set, rank))
        json_put_bool(out, "backup", true);
    if (endpoint_set_is_draining(rank))
        json_put_bool(out, "draining", true);
    if (share < SLOW_START_FULL)
        json_put_int(out, "slowStart", share * 100 / SLOW_START_FULL);
}

/* An error is current until a request or a check succeeds. With maxFails 0, successful requests
 * leave no record, so it is current for a minute. */
static void add_last_error(json_t *out, struct node_segment *node, uint64_t key,
                           const struct model_service *s, const struct node_health_info *info)
{
    char text[NODE_FAILURES_TEXT_MAX];
    char time[NOW_RFC3339_SIZE];
    struct node_failures_entry e;
    if (!node_failures_newest(node_segment_failures(node), key, false, text, &e))
        return;
    const int64_t age_ms = now_wall_ms() - e.time_ms;
    const bool is_unhealed = s->max_fails > 0
                                 ? info->fails > 0 && age_ms < NODE_SERIES_RECENT_MS
                                 : info->probe != NODE_HEALTH_UP && age_ms < MS_PER_MINUTE;
    now_rfc3339(e.time_ms, time);
    json_put(out, "lastError",
             json_pack("{s:s, s:o, s:o, s:b}", "time", time, "reason", json_text_string(e.reason),
                       "source", json_text_string(e.source), "current",
                       (int)(info->probe == NODE_HEALTH_DOWN || is_unhealed)));
    if (e.code.len > 0)
        json_put_str(json_object_get(out, "lastError"), "code", e.code);
}

/* Another service may have reached the endpoint's server since this one failed to connect. */
static void apply_recovery(json_t *out, struct node_segment *node, uint64_t key, struct str url)
{
    char text[NODE_FAILURES_TEXT_MAX];
    struct node_failures_entry e;
    json_t *error = json_object_get(out, "lastError");
    if (error == NULL || str_eq(json_text_member(out, "state"), STR("down")) ||
        !node_failures_newest(node_segment_failures(node), key, false, text, &e) ||
        !(str_eq(e.code, STR(ENDPOINT_ERROR_CONNECT)) ||
          str_eq(e.code, STR(ENDPOINT_ERROR_CONNECT_TIMEOUT))) ||
        !node_recoveries_since(node, url, e.time_ms))
        return;
    json_put_bool(error, "current", false);
    json_put_bool(out, "ejected", false);
    json_put_int(out, "fails", 0);
}

static json_t *describe_address(struct node_segment *node, const struct model_service *s,
                                struct str url, const struct host_address *a, bool is_only)
{
    const struct str id = host_addresses_id(url, a->text);
    const uint64_t key = node_upstream_key(node, str_of(s->ns), str_of(s->name), id);
    struct node_health_info info;
    str_free(id);
    node_health_get(node_segment_health(node), key, &info);
    json_t *out = json_pack("{s:s, s:s, s:b, s:I}", "address", a->text, "state", states[info.probe],
                            "ejected", (int)(info.ejected_until_ns != 0 && s->max_fails > 0),
                            "fails", (json_int_t)info.fails);
    add_last_error(out, node, key, s, &info);
    if (is_only)
        apply_recovery(out, node, key, url);
    if (a->is_draining)
        json_put_bool(out, "draining", true);
    return out;
}

/* Returns a number that grows with the trouble of a described address. */
static int trouble_of(const json_t *address)
{
    if (str_eq(json_text_member(address, "state"), STR("down")))
        return 3;
    if (json_get_bool(address, "ejected"))
        return 2;
    return json_get_bool(json_object_get(address, "lastError"), "current");
}

/* A URL is as healthy as the best address that DNS lists. */
static void add_addresses(json_t *out, struct node_segment *node, const struct model_service *s,
                          struct str url)
{
    struct host_addresses list;
    const json_t *best = NULL;
    host_addresses_read(node, host_addresses_table_key(node, s, url), &list);
    if (list.count == 0)
        return;
    json_t *addresses = json_array();
    for (size_t i = 0; i < list.count; i++) {
        json_t *address = describe_address(node, s, url, &list.v[i], list.count == 1);
        json_push(addresses, address);
        if (!list.v[i].is_draining && (best == NULL || trouble_of(address) < trouble_of(best)))
            best = address;
    }
    if (str_eq(json_text_member(best, "state"), STR("down")))
        json_put_shared(out, "state", json_object_get(best, "state"));
    json_put_shared(out, "ejected", json_object_get(best, "ejected"));
    json_put_shared(out, "fails", json_object_get(best, "fails"));
    (void)json_object_del(out, "lastError");
    json_put_shared(out, "lastError", json_object_get(best, "lastError"));
    json_put(out, "addresses", addresses);
}

const json_t *admin_health_failing_address(const json_t *endpoint, size_t *from)
{
    const json_t *addresses = json_object_get(endpoint, "addresses");
    while (*from < json_array_size(addresses)) {
        const json_t *address = json_array_get(addresses, (*from)++);
        if (trouble_of(address) > 0 && json_object_get(address, "draining") == NULL)
            return address;
    }
    return NULL;
}

bool admin_health_is_failing(const json_t *endpoint)
{
    return trouble_of(endpoint) > 0 || admin_health_failing_address(endpoint, &(size_t){0}) != NULL;
}

static json_t *describe_url(struct node_segment *node, const struct model_service *s,
                            const struct endpoint_set *set, size_t i)
{
    char shown[HIDDEN_FIELDS_URL_SIZE];
    const struct str url = set->urls[i];
    uint64_t key = node_upstream_key(node, str_of(s->ns), str_of(s->name), url);
    struct node_health_info info;
    node_health_get(node_segment_health(node), key, &info);
    /* Requests in flight are counted only if the load-balancing algorithm uses them. */
    json_t *active = balancer_type_of(s->balance)->counts_in_flight
                         ? json_integer(node_counts_sum(node_segment_counts(node), key))
                         : json_null();
    json_t *out = json_pack("{s:o, s:s, s:b, s:I, s:o}", "url",
                            json_text_string(hidden_fields_show_url(s, url, shown)), "state",
                            states[info.probe], "ejected",
                            (int)(info.ejected_until_ns != 0 && s->max_fails > 0), "fails",
                            (json_int_t)info.fails, "active", active);
    add_last_error(out, node, key, s, &info);
    apply_recovery(out, node, key, url);
    if (host_addresses_are_used(s))
        add_addresses(out, node, s, url);
    add_rank(out, set, i,
             slow_start_share(info.started_ns, now_mono_ns(), (uint64_t)s->upstream.slow_start_ns));
    return out;
}

/* Reads the service's record into r. */
static json_t *describe_discovery(const struct node_segment *node, const struct model_service *s,
                                  struct node_endpoints_record *r)
{
    const struct service_upstream_source source = service_upstream_source(s);
    const bool exists =
        node_endpoints_read(node_segment_endpoints(node), endpoint_set_table_key(s, node), r) != 0;
    const uint32_t code = exists ? r->error : NODE_ENDPOINTS_TABLE_FULL;
    char changed[NOW_RFC3339_SIZE];
    json_t *error = NULL;
    now_rfc3339(r->changed_ms, changed);
    if (code != NODE_ENDPOINTS_OK) {
        error = json_pack("{s:s, s:o}", "code", node_endpoints_error_code(code), "message",
                          json_text_string(str_of(exists ? r->message : DISCOVERY_NO_RECORD)));
    }
    return json_pack("{s:s, s:o, s:b, s:s?, s:o?}", "source", source.name, "target",
                     json_text_string(source.target), "pending",
                     (int)(exists && node_endpoints_is_pending(r)), "changedAt",
                     r->changed_ms != 0 ? changed : NULL, "error", error);
}

json_t *admin_health_describe(struct node_segment *node, const struct model_service *s)
{
    struct node_endpoints_record *record = node_endpoints_record_create();
    json_t *urls = json_array();
    json_t *discovery =
        service_upstream_is_discovered(s) ? describe_discovery(node, s, record) : NULL;
    struct endpoint_set *endpoints = endpoint_set_of_service(s, discovery != NULL ? record : NULL);
    free(record);
    for (size_t i = 0; i < endpoints->count; i++)
        json_push(urls, describe_url(node, s, endpoints, i));
    endpoint_set_unref(endpoints);
    return json_pack("{s:o, s:o, s:o, s:o*}", "name", json_text_string(str_of(s->name)),
                     "namespace", json_text_string(str_of(s->ns)), "urls", urls, "discovery",
                     discovery);
}

struct list {
    const struct admin_request *rq;
    struct admin_request_page page;
    json_t *services;
    size_t count;
};

static bool on_service(void *user, struct str key, struct str value)
{
    struct list *l = user;
    if (!admin_authz_can_list(l->rq, key))
        return true;
    const size_t i = l->count++;
    if (i < l->page.offset || i - l->page.offset >= l->page.limit)
        return true;
    struct model_resource *r = admin_lookup_decode(MODEL_SERVICE, value);
    if (r != NULL)
        json_push(l->services, admin_health_describe(l->rq->admin->options.node, &r->service));
    model_destroy(r);
    return true;
}

json_t *admin_health_list(struct admin_request *rq, size_t *count)
{
    struct list l = {.rq = rq};
    const struct model_ref all = {.kind = MODEL_SERVICE, .ns = admin_request_scope(rq)};
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(LIMIT) |
                                            ADMIN_REQUEST_BIT(OFFSET) | ADMIN_REQUEST_BIT(NODES)))
        return NULL;
    struct store_read *read = admin_request_list_snapshot(rq, &l.page);
    if (read == NULL)
        return NULL;
    l.services = json_array();
    if (all.ns.len > 0)
        stored_resource_each(read, &all, on_service, &l);
    else
        stored_resource_each_of_kind(read, MODEL_SERVICE, on_service, &l);
    store_read_close(read);
    *count = l.count;
    return l.services;
}

json_t *admin_health_get(struct admin_request *rq)
{
    struct model_ref ref = {.kind = MODEL_SERVICE, .name = rq->parts[rq->part_count - 1]};
    ref.ns = rq->part_count > 1 ? rq->parts[0] : admin_request_ns(rq);
    if (ref.ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
        return NULL;
    }
    if (!admin_authz_check(rq, &ref, ROLES_READ))
        return NULL;
    struct str value = {0};
    struct store_read *read = admin_request_snapshot(rq);
    if (read == NULL)
        return NULL;
    bool found = stored_resource_get(read, &ref, &value);
    struct model_resource *r = found ? admin_lookup_decode(MODEL_SERVICE, value) : NULL;
    store_read_close(read);
    json_t *health = NULL;
    if (r != NULL)
        health = admin_health_describe(rq->admin->options.node, &r->service);
    else if (found)
        admin_stored_reply_unreadable(rq, &ref);
    else
        admin_stored_reply_not_found(rq, &ref);
    model_destroy(r);
    return health;
}
