#include "control/admin/diagnose/admin_service_health.h"

#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/status/admin_health.h"
#include "core/codec/json/json_access.h"
#include "state/store/store.h"

enum { SENT_MAX = 500 }; /* endpoints that a node sends to another */

/* --- the called side --- */

struct search {
    struct node_segment *node;
    struct str service; /* empty: all */
    json_t *items;
};

static void on_service(void *user, const struct model_ref *ref, struct str value)
{
    const struct search *s = user;
    if (s->service.len > 0 && !str_eq(s->service, ref->name))
        return;
    struct model_resource *r = admin_lookup_decode(MODEL_SERVICE, value);
    json_t *health = r != NULL ? admin_health_describe(s->node, &r->service) : NULL;
    const json_t *urls = json_object_get(health, "urls");
    for (size_t i = 0; i < json_array_size(urls) && json_array_size(s->items) < SENT_MAX; i++) {
        json_t *endpoint = json_array_get(urls, i);
        if (admin_health_is_failing(endpoint)) {
            json_push(s->items,
                      json_pack("{s:o, s:o, s:O}", "namespace", json_text_string(ref->ns), "name",
                                json_text_string(ref->name), "endpoint", endpoint));
        }
    }
    json_decref(health);
    model_destroy(r);
}

json_t *admin_service_health_find(const struct admin_node_env *env, const json_t *args,
                                  struct err *e)
{
    struct store_read *read = NULL;
    if (store_read_begin(env->store, &read, e) != ERR_OK)
        return NULL;
    struct search s = {env->node, json_text_member(args, "service"), json_array()};
    node_gather_each(read, args, MODEL_SERVICE, on_service, &s);
    if (store_read_end(read, e) != ERR_OK) {
        json_decref(s.items);
        return NULL;
    }
    return json_pack("{s:o}", "items", s.items);
}

/* --- the calling side --- */

static void add_other_nodes(json_t *service, const json_t *items)
{
    json_t *endpoints = json_array();
    const struct str ns = json_text_member(service, "namespace");
    const struct str name = json_text_member(service, "name");
    json_each (item, items) {
        json_t *endpoint = json_object_get(item, "endpoint");
        if (str_eq(json_text_member(item, "name"), name) &&
            str_eq(json_text_member(item, "namespace"), ns)) {
            json_put_shared(endpoint, "node", json_object_get(item, "node"));
            json_push_shared(endpoints, endpoint);
        }
    }
    json_put(service, "otherNodes", endpoints);
}

static void reply(struct admin_request *rq, const struct admin_node_call_result *others)
{
    json_t *data = json_object_get(rq->local_result, "data");
    json_t *items = node_gather_items(rq, others);
    if (others->self != NULL && json_is_object(data))
        add_other_nodes(data, items);
    for (size_t i = 0; others->self != NULL && i < json_array_size(data); i++)
        add_other_nodes(json_array_get(data, i), items);
    json_decref(items);
    node_gather_reply(rq, 200, json_incref(data), (size_t)json_get_int(rq->local_result, "count"),
                      others);
}

/* Takes data. Monitors poll this endpoint, so it asks other nodes only on request. */
static void start(struct admin_request *rq, json_t *data, size_t count)
{
    if (admin_request_param(rq, ADMIN_REQUEST_NODES).len == 0) {
        node_gather_reply(rq, 200, data, count, &(struct admin_node_call_result){0});
        return;
    }
    json_t *args = node_gather_args(rq);
    if (json_is_object(data)) {
        json_put_shared(args, "namespace", json_object_get(data, "namespace"));
        json_put_shared(args, "service", json_object_get(data, "name"));
    }
    const struct admin_node_call_spec spec = {
        .name = "failing-endpoints", .args = args, .is_optional = true};
    node_gather_start(rq, &spec, json_pack("{s:o, s:I}", "data", data, "count", (json_int_t)count),
                      reply);
}

void admin_service_health_get(struct admin_request *rq)
{
    json_t *health = admin_health_get(rq);
    if (health != NULL)
        start(rq, health, 0);
}

void admin_service_health_list(struct admin_request *rq)
{
    size_t count = 0;
    json_t *services = admin_health_list(rq, &count);
    if (services != NULL)
        start(rq, services, count);
}
