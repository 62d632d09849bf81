/* Every input schedules one task, so all events of a turn become one change, without a timer. The
 * task publishes endpoints first: a route never precedes the endpoints that were known with it. */
#include "control/kube/control/kube_controller.h"

#include <inttypes.h>
#include <stdio.h>
#include <unistd.h>

#include "config/file/keys/kubernetes_keys.h"
#include "control/kube/client/api_client.h"
#include "control/kube/client/api_lease.h"
#include "control/kube/client/api_path.h"
#include "control/kube/client/api_text.h"
#include "control/kube/client/api_watch.h"
#include "control/kube/control/controller_metrics.h"
#include "control/kube/control/controller_state.h"
#include "control/kube/control/crd_check.h"
#include "control/kube/control/namespace_owners.h"
#include "control/kube/control/object_fetcher.h"
#include "control/kube/control/service_writer.h"
#include "control/kube/control/slice_decode.h"
#include "control/kube/kube_run.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/codec/json/json_path.h"
#include "core/codec/x509/certificate.h"
#include "proxy/upstream/discovery/endpoint_slices.h"
#include "state/commit/job.h"

static void schedule(void *user)
{
    struct kube_controller *c = user;
    if (!c->is_stopping)
        loop_schedule(c->loop, &c->task);
}

/* --- watched objects --- */

static bool has_owners(const struct controller_state_watch *w)
{
    return w->id == KUBE_NAMESPACE && w->controller->owners != NULL;
}

static void on_begin_list(void *user)
{
    const struct controller_state_watch *w = user;
    kube_state_set_version(w->controller->state, w->id, api_watch_version(w->watch));
    kube_state_begin_list(w->controller->state, w->id);
    if (has_owners(w))
        namespace_owners_begin_list(w->controller->owners);
}

static void on_end_list(void *user)
{
    const struct controller_state_watch *w = user;
    kube_state_end_list(w->controller->state, w->id);
    if (has_owners(w))
        namespace_owners_end_list(w->controller->owners);
    schedule(w->controller);
}

static void on_put(void *user, json_t *object)
{
    const struct controller_state_watch *w = user;
    if (has_owners(w))
        namespace_owners_put(w->controller->owners, object);
    kube_state_put(w->controller->state, w->id, object);
    schedule(w->controller);
}

static void on_remove(void *user, json_t *object)
{
    const struct controller_state_watch *w = user;
    if (has_owners(w))
        namespace_owners_remove(w->controller->owners, object);
    kube_state_delete(w->controller->state,
                      KUBE_KEY(w->id, json_path_text(object, "metadata.namespace"),
                               json_path_text(object, "metadata.name")));
    schedule(w->controller);
}

static void on_resume(void *user)
{
    const struct controller_state_watch *w = user;
    schedule(w->controller);
}

static void on_begin_slices(void *user)
{
    const struct controller_state_watch *w = user;
    endpoint_slices_begin_list(w->controller->slices);
    service_writer_begin_list(w->controller->services);
}

static void on_end_slices(void *user)
{
    const struct controller_state_watch *w = user;
    endpoint_slices_end_list(w->controller->slices);
    service_writer_end_list(w->controller->services);
    schedule(w->controller);
}

static void on_put_slice(void *user, json_t *slice)
{
    const struct controller_state_watch *w = user;
    slice_decode_put(w->controller->slices, slice);
    service_writer_observe(w->controller->services, slice, false);
    schedule(w->controller);
}

static void on_remove_slice(void *user, json_t *slice)
{
    const struct controller_state_watch *w = user;
    endpoint_slices_remove(w->controller->slices, api_text_metadata(slice, "namespace"),
                           api_text_metadata(slice, "name"));
    service_writer_observe(w->controller->services, slice, true);
    schedule(w->controller);
}

static void start_watch(struct kube_controller *c, size_t index, const struct kube_kind *kind,
                        const struct api_watch_events *events)
{
    struct controller_state_watch *w = &c->watches[index];
    const bool is_gateway_api = strcmp(kind->group, KUBE_GATEWAY_GROUP) == 0;
    const struct api_watch_options options = {
        .client = c->client,
        .kind = kind,
        .is_custom = is_gateway_api || strcmp(kind->group, "dgate.io") == 0,
        .lists_unknown = is_gateway_api,
        .is_guard = index == KUBE_POLICY || index == KUBE_BACKEND_TLS_POLICY,
        .timeout_ms = (uint64_t)c->config->watch_timeout_ms,
        .events = events,
        .user = w};
    *w = (struct controller_state_watch){c, (enum kube_kind_id)index, kind,
                                         api_watch_create(&options)};
}

static void stop_watches(struct kube_controller *c)
{
    for (size_t i = 0; i < ARRAY_LEN(c->watches); i++) {
        api_watch_destroy(c->watches[i].watch);
        c->watches[i].watch = NULL;
    }
}

static bool is_all_listed(const struct kube_controller *c)
{
    for (size_t i = 0; i < ARRAY_LEN(c->watches); i++) {
        if (c->watches[i].watch != NULL && !api_watch_stats(c->watches[i].watch)->is_listed)
            return false;
    }
    return true;
}

/* These kinds attach themselves to routes and Services, so nothing shows that one is missing. */
static bool knows_all_guards(struct kube_controller *c)
{
    if (c->due_ms == 0)
        c->due_ms = loop_now_ms(c->loop);
    const bool knows_policies = api_watch_confirm(c->watches[KUBE_POLICY].watch, c->due_ms);
    return api_watch_confirm(c->watches[KUBE_BACKEND_TLS_POLICY].watch, c->due_ms) &&
           knows_policies;
}

/* --- the leader's writes --- */

static void report_status(void *user, struct kube_key key)
{
    struct kube_controller *c = user;
    status_writer_add(&c->statuses, key);
}

static void report_event(void *user, struct kube_key key, const char *uid, const char *reason,
                         const char *message)
{
    struct kube_controller *c = user;
    log_warn("kubernetes", "%s %s%s%s: %s: %s", kube_kind_of(key.kind)->name, key.ns,
             key.ns[0] != '\0' ? "/" : "", key.name, reason, message);
    const struct kube_kind kind = kube_state_served(c->state, key.kind);
    event_writer_add(&c->events, &(struct event_writer_event){key, &kind, uid, reason, message});
}

static void report_service(void *user, const char *ns, const char *name, const json_t *desired,
                           bool needs_write)
{
    const struct kube_controller *c = user;
    service_writer_report(c->services, ns, name, desired, needs_write);
}

static void report_own_object(void *user, const char *name, const json_t *desired)
{
    struct kube_controller *c = user;
    own_object_writer_set(&c->own_objects, name, desired);
}

static struct kube_reports reports_of(struct kube_controller *c)
{
    if (!c->is_leader)
        return (struct kube_reports){.user = c};
    return (struct kube_reports){c, report_status, report_event, report_service, report_own_object};
}

static void on_leader(void *user, bool is_leader)
{
    struct kube_controller *c = user;
    c->is_leader = is_leader;
    write_queue_clear(c->statuses.queue);
    event_writer_clear(&c->events);
    own_object_writer_clear(&c->own_objects);
    service_writer_set_leader(c->services, is_leader);
    const struct kube_reports reports = reports_of(c);
    if (is_leader)
        kube_state_report_all(c->state, &reports);
}

/* --- changes --- */

static void complete(struct kube_controller *c)
{
    const struct api_lease_options lease = {.client = c->client,
                                            .ns = c->config->namespace,
                                            .name = c->config->service,
                                            .identity = c->identity,
                                            .duration_ms = (uint64_t)c->config->lease_duration_ms,
                                            .on_change = on_leader,
                                            .user = c};
    c->is_complete = true;
    object_fetcher_stop_waiting(c->fetcher);
    log_info("kubernetes", "the cluster's objects are applied, after %" PRIu64 " ms",
             loop_now_ms(c->loop) - c->started_ms);
    c->lease = api_lease_create(&lease);
    c->crds = crd_check_create(c->client);
    if (c->on_complete != NULL)
        c->on_complete(c->user);
}

static void on_written(void *user)
{
    struct kube_controller *c = user;
    const struct kube_reports reports = reports_of(c);
    kube_state_commit(c->state, &reports);
    if (!c->is_complete && !c->is_stopping)
        complete(c);
}

static void on_task(struct loop_task *t)
{
    struct kube_controller *c = container_of(t, struct kube_controller, task);
    endpoint_slices_flush(c->slices);
    c->is_listed = c->is_listed || is_all_listed(c);
    if (c->is_listed && (!c->is_complete || kube_state_is_dirty(c->state)) && knows_all_guards(c)) {
        c->due_ms = 0;
        set_writer_run(&c->resources);
    }
    object_fetcher_run(c->fetcher);
}

void kube_controller_start(struct kube_controller *c, void (*on_complete)(void *user), void *user)
{
    static const struct api_watch_events objects = {on_begin_list, on_end_list, on_put, on_remove,
                                                    on_resume};
    static const struct api_watch_events slices = {on_begin_slices, on_end_slices, on_put_slice,
                                                   on_remove_slice, on_resume};
    c->on_complete = on_complete;
    c->user = user;
    c->started_ms = loop_now_ms(c->loop);
    log_info("kubernetes", "watching %s as controller %s", c->config->api_server,
             c->config->controller_name);
    set_writer_adopt(&c->resources);
    start_watch(c, CONTROLLER_STATE_SLICES, &api_path_endpoint_slices, &slices);
    for (size_t i = 0; i < KUBE_KIND_COUNT; i++) {
        const struct kube_kind *kind = kube_kind_of((enum kube_kind_id)i);
        if (kind->resource != NULL)
            start_watch(c, i, kind, &objects);
    }
}

const struct model_strings *kube_controller_withheld(struct kube_controller *c,
                                                     void (*on_change)(void *user), void *user)
{
    return namespace_owners_withheld(c->owners, on_change, user);
}

json_t *kube_controller_takeovers(const struct kube_controller *c)
{
    return kube_state_takeovers(c->state);
}

/* --- the job (state/commit/job.h) --- */

/* Keeps a value, which may be NULL, as long as the options. */
static const json_t *hold(const struct kube_controller *c, json_t *value)
{
    json_push(c->option_values, value);
    return value;
}

/* No client trusts it, so each pod has its own, and it outlasts the pod. */
static json_t *new_self_signed(const struct config *config)
{
    enum { DAYS = 3650 };
    static const char *const names[] = {"ingress.local"};
    char *cert = NULL;
    char *key = NULL;
    struct err e = {0};
    if (config->kubernetes.ingress_class[0] == '\0' ||
        (config->proxy.tls.enabled && config->proxy.tls.cert[0] != '\0'))
        return NULL; /* listeners fall back to the certificate of proxy.tls */
    if (certificate_self_sign(names, 1, DAYS, &cert, &key, &e) != ERR_OK)
        log_error("kubernetes", "Ingresses have no default certificate: %s", e.msg);
    json_t *pair = json_pack("{s:s*, s:s*}", "cert", cert, "key", key);
    free(cert);
    free(key);
    return pair;
}

static struct kube_options options_of(const struct kube_controller *c)
{
    static const char *const types[] = {[CONFIG_SERVICE_LOAD_BALANCER] = "LoadBalancer",
                                        [CONFIG_SERVICE_NODE_PORT] = "NodePort",
                                        [CONFIG_SERVICE_CLUSTER_IP] = "ClusterIP"};
    const struct config_kubernetes *k = c->config;
    const struct kubernetes_keys_ports ports = kubernetes_keys_gateway_ports(k);
    return (struct kube_options){
        .controller_name = k->controller_name,
        .own_namespace = k->namespace,
        .pod_selector = hold(c, kubernetes_keys_pod_selector(k)),
        .services_in_own_namespace = k->services == CONFIG_SERVICES_OWN_NAMESPACE,
        .service_type = types[k->service_type],
        .keeps_client_addresses = k->external_traffic_policy == CONFIG_TRAFFIC_LOCAL,
        .first_port = ports.first,
        .last_port = ports.last,
        .allows_external_names = k->external_names,
        .module_namespaces = hold(c, model_strings_encode(&k->module_namespaces)),
        .ingress_class = k->ingress_class,
        .ingress_service = k->service,
        .ingress_http_port = (uint16_t)k->ingress_http_port,
        .ingress_https_port = (uint16_t)k->ingress_https_port,
        .ingress_certificate = k->ingress_default_certificate,
        .rejects_takeovers = k->reject_host_takeovers == CONFIG_TAKEOVERS_ALL,
        .protects_wildcards = k->reject_host_takeovers == CONFIG_TAKEOVERS_WILDCARDS,
        .ignores_ssl_passthrough = !k->ingress_ssl_passthrough,
        .ingress_shared_hosts = hold(c, kubernetes_keys_shared_hosts(k)),
    };
}

static void *create_job(const struct job_env *env)
{
    if (!env->config->kubernetes.enabled)
        return NULL;
    struct kube_controller *c = mem_alloc(sizeof(*c));
    c->loop = env->loop;
    c->config = &env->config->kubernetes;
    (void)snprintf(c->identity, sizeof(c->identity), "%s", env->config->node_id);
    if (c->identity[0] == '\0')
        (void)gethostname(c->identity, sizeof(c->identity) - 1);
    c->option_values = json_array();
    c->options = options_of(c);
    c->options.ingress_self_signed = hold(c, new_self_signed(env->config));
    c->options.has_http3 = env->config->proxy.enable_http3;
    c->options.shares_state = env->state.is_separate;
    c->state = kube_state_create(&c->options);
    c->slices = env->slices;
    c->client = api_client_create(env->loop, env->resolver, c->config);
    c->fetcher = object_fetcher_create(c->client, c->state, schedule, c);
    c->owners = env->state.is_separate ? namespace_owners_create(c->client, &env->state) : NULL;
    c->task.run = on_task;
    set_writer_init(&c->resources, &(struct set_writer_options){.loop = env->loop,
                                                                .store = env->store,
                                                                .changes = env->changes,
                                                                .state = c->state,
                                                                .on_written = on_written,
                                                                .on_idle = schedule,
                                                                .user = c});
    status_writer_init(&c->statuses, c->client, c->state, c->config->controller_name);
    event_writer_init(&c->events, c->client, c->config->controller_name, c->identity);
    own_object_writer_init(&c->own_objects, c->client);
    c->services = service_writer_create(c->client, c->config);
    return c;
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    const struct kube_controller *c = job;
    if (c->owners != NULL && !c->is_stopping)
        namespace_owners_applied(c->owners, applied);
}

/* The next control process of this pod has the same identity, so it continues the Lease. */
static void drain(void *job, bool replaced, void (*done)(void *user), void *user)
{
    struct kube_controller *c = job;
    c->is_stopping = true;
    loop_unschedule(&c->task);
    stop_watches(c);
    if (c->lease != NULL && !replaced)
        api_lease_release(c->lease, done, user);
    else
        done(user);
}

static void destroy_job(void *job)
{
    struct kube_controller *c = job;
    loop_unschedule(&c->task);
    stop_watches(c);
    crd_check_destroy(c->crds);
    api_lease_destroy(c->lease);
    service_writer_destroy(c->services);
    own_object_writer_finish(&c->own_objects);
    event_writer_finish(&c->events);
    status_writer_finish(&c->statuses);
    set_writer_finish(&c->resources);
    object_fetcher_destroy(c->fetcher);
    namespace_owners_destroy(c->owners);
    api_client_destroy(c->client);
    kube_state_destroy(c->state);
    json_decref(c->option_values);
    free(c);
}

const struct job_type kube_controller_job = {
    .name = "kube_controller",
    .stop_when = JOB_STOP_AFTER_CHANGES,
    .follows_state = true,
    .create = create_job,
    .applied = on_applied,
    .write_metrics = controller_metrics_write,
    .drain = drain,
    .destroy = destroy_job,
};
