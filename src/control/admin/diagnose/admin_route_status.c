#include "control/admin/diagnose/admin_route_status.h"

#include <stdio.h>

#include "config/model/policies/guard_settings.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_lookup.h"
#include "control/admin/admin_response.h"
#include "control/admin/diagnose/node_gather.h"
#include "control/admin/diagnose/route_chain.h"
#include "control/admin/diagnose/route_guards.h"
#include "control/admin/diagnose/route_health.h"
#include "control/admin/diagnose/route_targets.h"
#include "control/admin/module_labels.h"
#include "control/admin/resources/admin_stored.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"
#include "state/change/stored_resource.h"

enum { KEY_SIZE = 2 * MODEL_NAME_MAX + 2 };

struct listing {
    struct module_labels labels;
    const struct admin_options *options;
    json_t *health; /* by key_of(), and by route_health_digest() */
    struct route_guards guards;
    struct admin_request_page page;
    json_t *rows;
    size_t count;
};

static const char *key_of(struct str ns, struct str name, char out[KEY_SIZE])
{
    (void)snprintf(out, KEY_SIZE, "%.*s\n%.*s", STR_ARG(ns), STR_ARG(name));
    return out;
}

/* Expected errors on one node must not hide other errors on another. */
static int rank_of(const json_t *item)
{
    return json_object_get(item, "expected") != NULL ? 2 * ROUTE_HEALTH_HEALTHY + 1
                                                     : 2 * (int)route_health_state_of(item);
}

/* Returns a new object with the item of each route's worst node. */
static json_t *worst_health(const struct admin_request *rq,
                            const struct admin_node_call_result *others)
{
    json_t *items = node_gather_items(rq, others);
    json_t *by_route = json_object();
    for (size_t i = 0; i < json_array_size(items); i++) {
        char key[KEY_SIZE];
        json_t *item = json_array_get(items, i);
        (void)key_of(json_text_member(item, "namespace"), json_text_member(item, "name"), key);
        if (rank_of(item) > rank_of(json_object_get(by_route, key)))
            json_put_shared(by_route, key, item);
    }
    json_each_member (node, result, others->results)
        route_health_add_digests(by_route, result, node);
    json_decref(items);
    return by_route;
}

static bool has_deny_list(const struct model_route *route, const json_t *namespace)
{
    const struct model_namespace declared = {.policies = json_object_get(namespace, "policies")};
    const json_t *access =
        guard_settings_section((struct guard_settings){route, &declared}, "access");
    return !guard_settings_only_reports(access) &&
           (json_array_size(json_object_get(access, "deny")) > 0 ||
            json_array_size(json_object_get(access, "denyCountries")) > 0);
}

static void add_strings(struct model_strings *list, const json_t *array)
{
    json_each (item, array) {
        const struct str text = json_text_str(item);
        vec_push(list, mem_dup(text.p, text.len));
    }
}

/* Sets "moduleFiles" if the route lists files of a site. */
static void add_files(struct listing *l, json_t *row, const json_t *route, struct str ns)
{
    static const char *const lists[] = {"guards", "modules"};
    l->labels.read = l->guards.read;
    for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
        json_each (use, json_object_get(route, lists[i])) {
            const struct str name =
                json_is_string(use) ? json_text_str(use) : json_text_member(use, "name");
            json_t *path = module_labels_find(&l->labels, ns, name);
            if (path != NULL)
                json_put_shared(json_ensure_object(row, "moduleFiles"), name.p, path);
        }
    }
    module_labels_add(&l->labels, row, ns);
}

static json_t *row_of(struct listing *l, const struct model_ref *ref, struct str value)
{
    char key[KEY_SIZE];
    const struct str text = store_value_json(value);
    char digest[ROUTE_HEALTH_DIGEST_SIZE];
    json_t *brief = json_object_get(l->health, route_health_digest(ref->ns, ref->name, digest));
    json_t *row = json_object_get(l->health, key_of(ref->ns, ref->name, key));
    if (row != NULL && route_health_state_of(row) >= route_health_state_of(brief)) {
        json_incref(row);
    } else {
        row = json_pack("{s:o, s:o, s:s}", "namespace", json_text_string(ref->ns), "name",
                        json_text_string(ref->name), "health", "idle");
        (void)json_object_update(row, brief);
    }
    json_t *route = json_text_parse(text, NULL);
    struct model_route fields = {.policies = json_object_get(route, "policies"),
                                 .guards = json_object_get(route, "guards"),
                                 .match.when = json_object_get(route, "when"),
                                 .default_ports = json_get_bool(route, "defaultPorts")};
    add_strings(&fields.match.hosts, json_object_get(route, "hosts"));
    add_strings(&fields.tags, json_object_get(route, "tags"));
    json_t *guards =
        route_guards_of(&l->guards, ref->ns, &fields, json_object_get(route, "listeners"));
    model_strings_finish(&fields.match.hosts);
    model_strings_finish(&fields.tags);
    if (has_deny_list(&fields, l->guards.namespace) && !json_text_has_name(guards, STR("ip")))
        json_push(guards, json_string("deny"));
    json_put(row, "targets", route_targets_of(route, l->guards.namespace));
    json_put_string(row, "access", json_array_size(guards) > 0 ? "guarded" : "open");
    json_put(row, "guards", guards);
    json_t *site = l->options->site_of != NULL ? l->options->site_of(l->options->user, ref) : NULL;
    if (site != NULL)
        json_put(row, "site", site);
    add_files(l, row, route, ref->ns);
    json_decref(route);
    return row;
}

static void start(struct admin_request *rq, json_t *args, admin_node_call_reply_fn done)
{
    struct store_read *read = admin_request_snapshot(rq);
    json_t *local = NULL;
    if (read != NULL) {
        local =
            json_pack("{s:o}", "items",
                      route_health_list(rq->admin->options.node, read, args, ROUTE_HEALTH_UNKNOWN));
    }
    store_read_close(read);
    const struct admin_node_call_spec spec = {
        .name = "route-health", .args = args, .is_optional = true};
    node_gather_start(rq, &spec, local, done);
}

/* --- all routes --- */

static void on_route(void *user, const struct model_ref *ref, struct str value)
{
    struct listing *l = user;
    const size_t i = l->count++;
    if (i >= l->page.offset && i - l->page.offset < l->page.limit)
        json_push(l->rows, row_of(l, ref, value));
}

static void reply_list(struct admin_request *rq, const struct admin_node_call_result *others)
{
    struct listing l = {.options = &rq->admin->options};
    l.guards.read = admin_request_list_snapshot(rq, &l.page);
    if (l.guards.read == NULL)
        return;
    if (!admin_request_is_page(rq))
        l.page.limit = UINT64_MAX;
    json_t *args = node_gather_args(rq);
    l.health = worst_health(rq, others);
    l.rows = json_array();
    node_gather_each(l.guards.read, args, MODEL_ROUTE, on_route, &l);
    store_read_close(l.guards.read);
    route_guards_finish(&l.guards);
    module_labels_finish(&l.labels);
    json_decref(l.health);
    json_decref(args);
    node_gather_reply(rq, 200, l.rows, l.count, others);
}

void admin_route_status_list(struct admin_request *rq)
{
    struct admin_request_page page;
    if (admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(LIMIT) |
                                           ADMIN_REQUEST_BIT(OFFSET) | ADMIN_REQUEST_BIT(NODES)) &&
        admin_request_page(rq, &page))
        start(rq, node_gather_args(rq), reply_list);
}

/* --- one route --- */

static struct model_ref ref_of(const struct admin_request *rq)
{
    return (struct model_ref){.kind = MODEL_ROUTE,
                              .ns = rq->part_count > 1 ? rq->parts[0] : admin_request_ns(rq),
                              .name = rq->parts[rq->part_count - 1]};
}

static void reply_one(struct admin_request *rq, const struct admin_node_call_result *others)
{
    const struct model_ref ref = ref_of(rq);
    struct listing l = {.options = &rq->admin->options, .guards.read = admin_request_snapshot(rq)};
    struct str value = {0};
    if (l.guards.read == NULL)
        return;
    const bool exists = stored_resource_get(l.guards.read, &ref, &value);
    struct model_resource *route = exists ? admin_lookup_decode(MODEL_ROUTE, value) : NULL;
    if (route != NULL) {
        l.health = worst_health(rq, others);
        json_t *row = row_of(&l, &ref, value);
        json_put(row, "chain", route_chain_describe(rq, l.guards.read, route));
        module_labels_add(&l.labels, json_object_get(row, "chain"), ref.ns);
        node_gather_reply(rq, 200, row, 0, others);
    } else if (exists) {
        admin_stored_reply_unreadable(rq, &ref);
    } else {
        admin_stored_reply_not_found(rq, &ref);
    }
    store_read_close(l.guards.read);
    route_guards_finish(&l.guards);
    module_labels_finish(&l.labels);
    json_decref(l.health);
    model_destroy(route);
}

void admin_route_status_get(struct admin_request *rq)
{
    const struct model_ref ref = ref_of(rq);
    if (!admin_request_allow_params(rq, ADMIN_REQUEST_BIT(NAMESPACE) | ADMIN_REQUEST_BIT(NAME) |
                                            ADMIN_REQUEST_BIT(NODES)))
        return;
    if (ref.ns.len == 0) {
        admin_response_error(rq, ADMIN_CODE_NAMESPACE_REQUIRED, "namespace is required");
    } else if (admin_authz_check(rq, &ref, ROLES_READ)) {
        start(rq,
              json_pack("{s:o, s:o}", "namespace", json_text_string(ref.ns), "route",
                        json_text_string(ref.name)),
              reply_one);
    }
}
