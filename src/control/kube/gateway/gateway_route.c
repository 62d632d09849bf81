/* HTTPRoutes, GRPCRoutes, TLSRoutes and TCPRoutes. Each match of each rule becomes one route
 * resource, which lists the listeners. Only where the rule acts differently on some of them, there
 * is one for each variant.
 *
 * A resource has the route's own hostnames: the listener does the intersection, and a more specific
 * hostname keeps its precedence.
 *
 * A rule that cannot be served as written still takes its requests, and responds 500. Otherwise a
 * broader rule would serve them without its filters. A match that cannot be expressed is dropped,
 * unless its rule may be a guard: a wider match then responds 500. */
#include "config/model/fields/fields.h"
#include "control/kube/gateway/route_parents.h"
#include "control/kube/gateway/rule_action.h"
#include "control/kube/gateway/rule_match.h"
#include "control/kube/kube_json.h"
#include "control/kube/kube_name.h"
#include "core/codec/json/json_path.h"

enum { MATCHES_PER_RULE_MAX = 1000 }; /* for the order; the API allows 64 */

struct route {
    struct kube_run *t;
    const json_t *object;
    struct route_parents parents;
    json_t *host_lists; /* the hostnames in lists that fit a resource; at least one */
    struct kube_problem refs;
    struct kube_problem invalid;
    bool has_valid_rule;
};

/* One resource. */
struct place {
    size_t rule;
    size_t match;
    size_t variant;
    const json_t *listeners;
    const json_t *hosts;
};

static const char *prefix_of(enum kube_kind_id kind)
{
    if (kind == KUBE_HTTP_ROUTE || kind == KUBE_GRPC_ROUTE)
        return kind == KUBE_HTTP_ROUTE ? "http" : "grpc";
    return kind == KUBE_TLS_ROUTE ? "tls" : "tcp";
}

static json_t *host_lists_of(struct kube_run *t, const json_t *hostnames)
{
    json_t *seen = kube_run_hold(t, json_object());
    json_t *lists = kube_run_hold(t, json_pack("[[]]"));
    json_each (host, hostnames) {
        if (json_object_get(seen, json_path_text(host, "")) != NULL)
            continue;
        if (json_object_size(seen) == json_array_size(lists) * FIELDS_LIST_MAX)
            json_push(lists, json_array());
        json_put_bool(seen, json_path_text(host, ""), true);
        json_push_shared(json_array_get(lists, json_array_size(lists) - 1), host);
    }
    return lists;
}

/* Returns NULL if the target must not serve the route. */
static const json_t *host_lists_on(const struct route *r, size_t target)
{
    const json_t *kept = json_array_get(r->parents.hostnames, target);
    if (!json_is_array(kept))
        return r->host_lists;
    return json_array_size(kept) > 0 ? host_lists_of(r->t, kept) : NULL;
}

static void set_invalid(struct route *r, size_t rule, struct kube_problem problem,
                        const char *consequence)
{
    if (problem.reason != NULL) {
        (void)kube_run_fail(r->t, &r->invalid, problem.reason, "Dropped Rule %zu (%s): %s", rule,
                            consequence, problem.message);
    }
}

/* Returns NULL, or why the resource cannot be added. */
static const char *add_resource(const struct route *r, const struct place *at, const json_t *match,
                                const json_t *action)
{
    struct kube_run *t = r->t;
    const struct kube_key key = kube_run_key(t);
    json_t *resource = kube_run_hold(t, json_copy(json_text_unconst(action)));
    const char *name =
        kube_run_format(t, "%s:%s:%zu:%zu", prefix_of(key.kind), key.name, at->rule, at->match);
    if (at->variant > 0)
        name = kube_run_format(t, "%s:%zu", name, at->variant);
    json_put_string(resource, "name", kube_name_fit(t, name, MODEL_NAME_MAX));
    json_put_string(resource, "namespace", key.ns);
    json_put_shared(resource, "listeners", at->listeners);
    json_put_shared(resource, "hosts", at->hosts);
    json_put_string(resource, "order",
                    kube_name_order(t, r->object, at->rule * MATCHES_PER_RULE_MAX + at->match));
    const char *error = rule_context_is_http(t) ? rule_match_apply(t, match, resource) : NULL;
    return error != NULL ? error : kube_run_add(t, MODEL_ROUTE, json_incref(resource));
}

/* A Module may reject requests, and an invalid Policy shows no sections. */
static bool may_guard(const json_t *rule, const json_t *action)
{
    json_each (filter, json_path_get(rule, "filters")) {
        if (json_path_is(filter, "type", "ExtensionRef"))
            return true;
    }
    return json_is_object(json_path_get(action, "policies.auth")) ||
           json_is_object(json_path_get(action, "policies.access"));
}

/* Returns false if not even the widest match can be expressed. */
static bool close_wider(const struct route *r, const struct place *at, const json_t *match)
{
    const json_t *closed = kube_run_hold(r->t, rule_action_closed());
    for (enum rule_match_width width = 0; width < RULE_MATCH_WIDTHS; width++) {
        if (add_resource(r, at, rule_match_widen(r->t, match, width), closed) == NULL)
            return true;
    }
    return false;
}

/* Returns true if any match is served with the action. */
static bool add_matches(struct route *r, struct place at, const json_t *rule, const json_t *action)
{
    const json_t *matches = json_path_get(rule, "matches");
    const size_t count = json_array_size(matches) > 0 ? json_array_size(matches) : 1;
    bool is_served = false;
    for (at.match = 0; at.match < count && at.match < MATCHES_PER_RULE_MAX; at.match++) {
        const json_t *match = json_array_get(matches, at.match);
        const char *error = add_resource(r, &at, match, action);
        is_served = is_served || error == NULL;
        if (error == NULL)
            continue;
        const char *of_match =
            add_resource(r, &at, match, kube_run_hold(r->t, rule_action_closed()));
        const char *consequence = of_match != NULL ? "a match is ignored" : "its requests fail";
        if (of_match != NULL && may_guard(rule, action) && close_wider(r, &at, match))
            consequence = "all requests that it may guard fail";
        set_invalid(r, at.rule,
                    (struct kube_problem){"UnsupportedValue", of_match != NULL ? of_match : error},
                    consequence);
    }
    return is_served;
}

/* Adds the listener to the variant that has the action and hosts: {action, hostLists, listeners}. */
static void add_to_variants(json_t *variants, const json_t *action, const json_t *host_lists,
                            const json_t *listener)
{
    json_each (variant, variants) {
        json_t *listeners = json_object_get(variant, "listeners");
        if (json_array_size(listeners) < FIELDS_LIST_MAX &&
            json_equal(json_object_get(variant, "action"), action) != 0 &&
            json_equal(json_object_get(variant, "hostLists"), host_lists) != 0) {
            json_push_shared(listeners, listener);
            return;
        }
    }
    json_push(variants, json_pack("{s:O, s:O, s:[O]}", "action", action, "hostLists", host_lists,
                                  "listeners", listener));
}

static void add_rule(struct route *r, size_t index, const json_t *rule)
{
    json_t *variants = kube_run_hold(r->t, json_array());
    struct place at = {.rule = index};
    bool is_valid = false;
    for (size_t i = 0; i < r->parents.targets.n; i++) {
        struct rule_context c = {
            .t = r->t, .rule = rule, .target = &r->parents.targets.v[i], .refs = &r->refs};
        const json_t *listener = json_path_get(c.target->listener, "resource");
        const bool is_closed = !rule_action_build(&c);
        set_invalid(r, index, c.invalid, "its requests fail");
        is_valid = is_valid || c.invalid.reason == NULL || !is_closed;
        const json_t *host_lists = host_lists_on(r, i);
        if (listener != NULL && host_lists != NULL)
            add_to_variants(variants, c.route, host_lists, listener);
    }
    bool is_served = json_array_size(variants) == 0;
    json_each (variant, variants) {
        at.listeners = json_path_get(variant, "listeners");
        json_each (hosts, json_path_get(variant, "hostLists")) {
            at.hosts = hosts;
            is_served = add_matches(r, at, rule, json_path_get(variant, "action")) || is_served;
            at.variant++;
        }
    }
    r->has_valid_rule = r->has_valid_rule || (is_valid && is_served);
}

static json_t *status_of(const struct route *r, const struct route_parents_entry *parent)
{
    const struct kube_problem accepted =
        parent->problem.reason != NULL || r->has_valid_rule ? parent->problem : r->invalid;
    json_t *conditions = json_pack("[o, o]", kube_json_verdict(r->object, "Accepted", accepted),
                                   kube_json_verdict(r->object, "ResolvedRefs", r->refs));
    struct kube_problem partial = {0};
    if (parent->withheld.reason != NULL) {
        (void)kube_run_fail(r->t, &partial, parent->withheld.reason,
                            "Dropped Rules for some hosts: %s", parent->withheld.message);
    } else {
        partial = r->invalid;
    }
    if (accepted.reason == NULL && partial.reason != NULL)
        json_push(conditions, kube_json_condition(r->object, "PartiallyInvalid", true, partial));
    return json_pack("{s:O, s:s, s:o}", "parentRef", parent->ref, "controllerName",
                     kube_run_options(r->t)->controller_name, "conditions", conditions);
}

static void translate(struct kube_run *t, const json_t *object)
{
    struct route r = {.t = t,
                      .object = object,
                      .host_lists = host_lists_of(t, json_path_get(object, "spec.hostnames"))};
    const json_t *rules = json_path_get(object, "spec.rules");
    json_t *statuses = json_array();
    route_parents_init(&r.parents, t, object);
    for (size_t i = 0; r.parents.n > 0 && i < json_array_size(rules); i++)
        add_rule(&r, i, json_array_get(rules, i));
    for (size_t i = 0; i < r.parents.n; i++)
        json_push(statuses, status_of(&r, &r.parents.v[i]));
    kube_run_status(t, json_pack("{s:o}", "parents", statuses));
    route_parents_finish(&r.parents);
}

#define ROUTE_KIND(kind, plural, ...)                                                              \
    {                                                                                              \
        .name = (kind), .group = KUBE_GATEWAY_GROUP, .version = "v1", .resource = (plural),        \
        .older = {__VA_ARGS__}, .has_status = true, .translate = translate                         \
    }

const struct kube_kind gateway_route_http = ROUTE_KIND("HTTPRoute", "httproutes", "v1beta1");
const struct kube_kind gateway_route_grpc = ROUTE_KIND("GRPCRoute", "grpcroutes", "v1alpha2");
const struct kube_kind gateway_route_tls =
    ROUTE_KIND("TLSRoute", "tlsroutes", "v1alpha3", "v1alpha2");
const struct kube_kind gateway_route_tcp = ROUTE_KIND("TCPRoute", "tcproutes", "v1alpha2");
