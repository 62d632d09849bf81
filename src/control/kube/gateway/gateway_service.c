/* A Gateway that wants a Service and a Service of ours both post to the node that has the Service's
 * name. That node says what to apply, or that the Service is an orphan. */
#include "control/kube/gateway/gateway_service.h"

#include <inttypes.h>
#include <stdio.h>

#include "control/kube/gateway/gateway_plan.h"
#include "control/kube/gateway/gateway_ports.h"
#include "control/kube/http3_port.h"
#include "control/kube/kube_name.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_path.h"

#define CONTROLLER_LABEL   "dgate.io/controller"
#define GATEWAY_ANNOTATION "dgate.io/gateway"
#define DIGEST_ANNOTATION  "dgate.io/digest"

enum { LABEL_MAX = 63, ADDRESSES_MAX = 16, HASH_SIZE = 17, TEXT_MAX = 1024 * 1024 };

static const char *hash_text(const char *text, char out[HASH_SIZE])
{
    (void)snprintf(out, HASH_SIZE, "%016" PRIx64, kube_name_hash(text));
    return out;
}

static const char *entry_of(const json_t *object, const char *path, const char *key)
{
    return json_path_text(json_object_get(json_path_get(object, path), key), "");
}

static bool is_managed(const json_t *service, const struct kube_options *options)
{
    char hash[HASH_SIZE];
    return strcmp(entry_of(service, "metadata.labels", CONTROLLER_LABEL),
                  hash_text(options->controller_name, hash)) == 0;
}

static const char *id_of(struct kube_run *t, struct kube_key gateway)
{
    return kube_run_format(t, "%s/%s", gateway.ns, gateway.name);
}

/* A Service's name is a DNS label that begins with a letter. */
static struct kube_key key_in_mode(struct kube_run *t, struct kube_key gateway, bool is_beside_pods)
{
    char hash[HASH_SIZE];
    const char *name = kube_run_format(t, "%s-dgate", gateway.name);
    const char *base =
        is_beside_pods ? kube_run_format(t, "%s-%s", gateway.ns, gateway.name) : gateway.name;
    const bool has_letter = base[0] >= 'a' && base[0] <= 'z';
    if (is_beside_pods || !has_letter || strchr(name, '.') != NULL || strlen(name) > LABEL_MAX) {
        const size_t len = strcspn(base, ".");
        name = kube_run_format(t, "%s%.*s-%s", has_letter ? "" : "gw-", len < 43 ? (int)len : 43,
                               base, hash_text(id_of(t, gateway), hash));
    }
    return KUBE_KEY(KUBE_SERVICE, is_beside_pods ? kube_run_options(t)->own_namespace : gateway.ns,
                    name);
}

static struct kube_key key_of(struct kube_run *t, struct kube_key gateway)
{
    return key_in_mode(t, gateway, kube_run_options(t)->services_in_own_namespace);
}

const json_t *gateway_service_of(struct kube_run *t, struct kube_key gateway)
{
    const json_t *service = kube_run_get(t, key_of(t, gateway));
    const char *owner = entry_of(service, "metadata.annotations", GATEWAY_ANNOTATION);
    return is_managed(service, kube_run_options(t)) && strcmp(owner, id_of(t, gateway)) == 0
               ? service
               : NULL;
}

void gateway_service_request(struct kube_run *t)
{
    const struct kube_key gateway = kube_run_key(t);
    const struct kube_key service = key_of(t, gateway);
    kube_run_post(t, KUBE_KEY(KUBE_GATEWAY_SERVICE, service.ns, service.name),
                  json_pack("{s:s, s:s}", "ns", gateway.ns, "name", gateway.name));
}

/* --- watched Services --- */

static json_t *members_of(const json_t *object, const char *const *names)
{
    json_t *copy = json_object();
    for (; *names != NULL; names++)
        json_put_shared(copy, *names, json_object_get(object, *names));
    return copy;
}

/* Of the Services of others, only what a backend needs is stored. */
static void trim(json_t *service, const struct kube_options *options)
{
    static const char *const of_spec[] = {"type", "externalName", "clusterIP", NULL};
    static const char *const of_port[] = {"name",     "port",        "targetPort",
                                          "protocol", "appProtocol", NULL};
    if (is_managed(service, options) ||
        json_path_is(service, "metadata.namespace", options->own_namespace))
        return;
    json_t *spec = members_of(json_path_get(service, "spec"), of_spec);
    json_each (port, json_path_get(service, "spec.ports"))
        json_push(json_ensure_array(spec, "ports"), members_of(port, of_port));
    json_put(service, "spec", spec);
    (void)json_object_del(service, "status");
    (void)json_object_del(json_object_get(service, "metadata"), "labels");
    (void)json_object_del(json_object_get(service, "metadata"), "annotations");
}

static bool is_key(struct kube_key a, struct kube_key b)
{
    return strcmp(a.ns, b.ns) == 0 && strcmp(a.name, b.name) == 0;
}

/* A copy of our Service under another name is not ours to delete. */
static void translate_watched(struct kube_run *t, const json_t *service)
{
    const struct kube_key own = kube_run_key(t);
    const char *id = entry_of(service, "metadata.annotations", GATEWAY_ANNOTATION);
    const char *slash = strchr(id, '/');
    http3_port_keep(t, service);
    if (slash == NULL || !is_managed(service, kube_run_options(t)))
        return;
    const struct kube_key gateway = {KUBE_GATEWAY,
                                     kube_run_format(t, "%.*s", (int)(slash - id), id), slash + 1};
    if (is_key(own, key_in_mode(t, gateway, false)) || is_key(own, key_in_mode(t, gateway, true)))
        kube_run_post(t, KUBE_KEY(KUBE_GATEWAY_SERVICE, own.ns, own.name), json_true());
}

const struct kube_kind gateway_service_watched = {
    .name = "Service",
    .group = "",
    .version = "v1",
    .resource = "services",
    .keeps_labels = true,
    .keeps_annotations = true,
    .keeps_status = true,
    .trim = trim,
    .translate = translate_watched,
};

/* --- desired Services --- */

static json_t *copy_of(const json_t *gateway, const char *path)
{
    const json_t *given = json_path_get(gateway, path);
    return json_is_object(given) ? json_copy(json_text_unconst(given)) : json_object();
}

static void set_label(json_t *labels, const char *key, const char *value)
{
    if (strlen(value) <= LABEL_MAX)
        json_put_string(labels, key, value);
}

static json_t *metadata_of(struct kube_run *t, struct kube_key key, const json_t *gateway)
{
    char hash[HASH_SIZE];
    const struct kube_key own = kube_run_key(t);
    json_t *labels = copy_of(gateway, "spec.infrastructure.labels");
    json_t *annotations = copy_of(gateway, "spec.infrastructure.annotations");
    set_label(labels, "app.kubernetes.io/managed-by", "dgate");
    set_label(labels, CONTROLLER_LABEL, hash_text(kube_run_options(t)->controller_name, hash));
    set_label(labels, KUBE_GATEWAY_GROUP "/gateway-name", key.name);
    set_label(labels, KUBE_GATEWAY_GROUP "/gateway-class-name",
              json_path_text(gateway, "spec.gatewayClassName"));
    json_put_string(annotations, GATEWAY_ANNOTATION, id_of(t, key));
    json_t *metadata = json_pack("{s:s, s:s, s:o, s:o}", "name", own.name, "namespace", own.ns,
                                 "labels", labels, "annotations", annotations);
    if (strcmp(own.ns, key.ns) == 0) {
        json_put(metadata, "ownerReferences",
                 json_pack("[{s:s, s:s, s:s, s:s, s:b}]", "apiVersion",
                           kube_run_format(t, KUBE_GATEWAY_GROUP "/%s",
                                           kube_run_version(t, KUBE_GATEWAY)),
                           "kind", "Gateway", "name", key.name, "uid",
                           json_path_text(gateway, "metadata.uid"), "controller", true));
    }
    return metadata;
}

static void add_port(json_t *spec, const char *name, const char *protocol, int number, int target)
{
    json_push(json_object_get(spec, "ports"),
              json_pack("{s:s, s:s, s:i, s:i}", "name", name, "protocol", protocol, "port", number,
                        "targetPort", target));
}

/* spec.externalIPs is never used: it would let a tenant take traffic for any address. */
static json_t *spec_of(struct kube_run *t, struct kube_key key, const json_t *gateway,
                       const json_t *plan)
{
    const struct kube_options *options = kube_run_options(t);
    json_t *spec = json_pack("{s:s, s:[]}", "type", options->service_type, "ports");
    json_each (port, json_path_get(plan, "ports")) {
        const int number = (int)json_integer_value(port);
        const int target = gateway_ports_find(t, key, number).port;
        if (target == 0)
            continue;
        add_port(spec, kube_run_format(t, "port-%d", number), "TCP", number, target);
        if (options->has_http3 &&
            json_object_get(json_path_get(plan, "https"), kube_run_format(t, "%d", number)) != NULL)
            add_port(spec, kube_run_format(t, "udp-%d", number), "UDP", number, target);
    }
    /* Cluster is the default. Without the field, a user may still patch one Service. */
    if (options->keeps_client_addresses && json_path_is(spec, "type", "LoadBalancer"))
        json_put_string(spec, "externalTrafficPolicy", "Local");
    if (strcmp(kube_run_key(t).ns, options->own_namespace) == 0)
        json_put_shared(spec, "selector", options->pod_selector);
    json_each (address, json_path_get(gateway, "spec.addresses")) {
        struct ip_address parsed;
        const char *value = json_path_text(address, "value");
        if (json_path_is(spec, "type", "LoadBalancer") &&
            ip_address_parse(str_of(value), &parsed) &&
            json_path_get(spec, "loadBalancerIP") == NULL)
            json_put_string(spec, "loadBalancerIP", value);
    }
    return spec;
}

/* The digest shows that something was removed from the desired Service. */
static void add_digest(json_t *service)
{
    char hash[HASH_SIZE];
    struct buf b;
    buf_init(&b, TEXT_MAX);
    (void)!json_text_write(&b, service);
    json_put_string(json_ensure_object(json_object_get(service, "metadata"), "annotations"),
                    DIGEST_ANNOTATION, hash_text(buf_cstr(&b), hash));
    buf_finish(&b);
}

/* Returns true if actual has the members of wanted at path. It skips "ports". */
static bool has_members(const json_t *actual, const json_t *wanted, const char *path)
{
    json_each_member (key, value, json_text_unconst(json_path_get(wanted, path))) {
        if (!json_is_array(value) &&
            json_equal(value, json_object_get(json_path_get(actual, path), key)) == 0)
            return false;
    }
    return true;
}

static bool is_applied(const json_t *actual, const json_t *wanted)
{
    json_each (port, json_path_get(wanted, "spec.ports")) {
        bool found = false;
        json_each (other, json_path_get(actual, "spec.ports"))
            found = found || has_members(other, port, "");
        if (!found)
            return false;
    }
    return has_members(actual, wanted, "metadata.labels") &&
           has_members(actual, wanted, "metadata.annotations") &&
           has_members(actual, wanted, "spec");
}

/* Returns NULL if the Gateway gets no Service. One that is not accepted only keeps its Service. */
static json_t *desired_for(struct kube_run *t, struct kube_key key, const json_t *actual)
{
    const json_t *gateway = kube_run_get(t, key);
    const json_t *plan = gateway_plan_of(t, key);
    const bool is_ours = gateway_service_of(t, key) != NULL;
    if (plan == NULL || (!is_ours && (actual != NULL || json_path_get(plan, "problem") != NULL)))
        return NULL;
    json_t *spec = kube_run_hold(t, spec_of(t, key, gateway, plan));
    if (json_array_size(json_path_get(spec, "ports")) == 0)
        return NULL;
    json_t *service = json_pack("{s:s, s:s, s:o, s:O}", "apiVersion", "v1", "kind", "Service",
                                "metadata", metadata_of(t, key, gateway), "spec", spec);
    add_digest(service);
    return service;
}

static void translate_desired(struct kube_run *t, const json_t *object)
{
    const struct kube_key own = kube_run_key(t);
    const json_t *actual = kube_run_get(t, KUBE_KEY(KUBE_SERVICE, own.ns, own.name));
    json_t *desired = NULL;
    bool is_ours = false;
    (void)object;
    json_each (post, kube_run_posts(t, own)) {
        const struct kube_key gateway = {KUBE_GATEWAY, json_path_text(post, "ns"),
                                         json_path_text(post, "name")};
        is_ours = is_ours || json_is_true(post);
        if (desired == NULL && json_is_object(post))
            desired = desired_for(t, gateway, actual);
    }
    if (desired != NULL || is_ours)
        kube_run_service(t, desired, desired == NULL || !is_applied(actual, desired));
}

const struct kube_kind gateway_service_desired = {.name = "GatewayService",
                                                  .translate = translate_desired};

/* --- addresses --- */

static void add_address(json_t *list, const char *type, const char *value)
{
    if (value[0] != '\0' && json_array_size(list) < ADDRESSES_MAX)
        json_push(list, json_pack("{s:s, s:s}", "type", type, "value", value));
}

static bool has_address(const json_t *list, const char *value)
{
    struct ip_address parsed;
    char text[IP_ADDRESS_TEXT_SIZE];
    if (!ip_address_parse(str_of(value), &parsed))
        return false;
    json_each (address, list) {
        if (str_eq(str_of(json_path_text(address, "value")), ip_address_text(&parsed, text)))
            return true;
    }
    return false;
}

json_t *gateway_service_addresses(struct kube_run *t, const json_t *gateway,
                                  struct kube_problem *problem)
{
    const struct kube_key key = key_of(t, kube_run_key(t));
    const json_t *service = gateway_service_of(t, kube_run_key(t));
    json_t *list = json_array();
    size_t requested = 0;
    json_each (entry, json_path_get(service, "status.loadBalancer.ingress")) {
        add_address(list, "IPAddress", json_path_text(entry, "ip"));
        add_address(list, "Hostname", json_path_text(entry, "hostname"));
    }
    if (!json_path_is(service, "spec.type", "LoadBalancer")) {
        json_each (ip, json_path_get(service, "spec.clusterIPs"))
            add_address(list, "IPAddress", json_path_text(ip, ""));
    }
    if (service == NULL && kube_run_get(t, key) != NULL) {
        (void)kube_run_fail(t, problem, "NoResources",
                            "Service %s/%s exists, and does not belong to this Gateway", key.ns,
                            key.name);
    }
    json_each (address, json_path_get(gateway, "spec.addresses")) {
        const char *value = json_path_text(address, "value");
        requested += value[0] != '\0';
        if (value[0] != '\0' && !has_address(list, value) &&
            (requested > 1 || json_array_size(list) > 0)) {
            (void)kube_run_fail(t, problem, "AddressNotUsable",
                                "Service %s/%s did not get the address %s; a Service can request "
                                "one address, as its loadBalancerIP",
                                key.ns, key.name, value);
        }
    }
    if (json_array_size(list) == 0) {
        (void)kube_run_fail(t, problem, "AddressNotAssigned", "Service %s/%s has no address yet",
                            key.ns, key.name);
    }
    return list;
}
