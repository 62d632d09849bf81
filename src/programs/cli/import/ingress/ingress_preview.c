#include "programs/cli/import/ingress/ingress_preview.h"

#include <stdlib.h>

#include "control/kube/kube_health.h"
#include "control/kube/kube_json.h"
#include "control/kube/kube_state.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_path.h"
#include "core/codec/x509/certificate.h"

#define CLASS_KEY   "kubernetes.io/ingress.class"
#define SAMPLE_HASH "{SHA}AAAAAAAAAAAAAAAAAAAAAAAAAAA="

struct preview {
    const json_t *objects;
    json_t *fetchable; /* Secrets and ConfigMaps, by "KIND NAMESPACE/NAME" */
    json_t *sample;    /* stands in for each absent Secret; NULL until it is needed */
    json_t *findings;
    json_t *assumed;
};

static json_t *id_of(const char *kind, const char *ns, const char *name)
{
    return json_sprintf("%s%s%s/%s", kind, kind[0] != '\0' ? " " : "", ns, name);
}

static json_t *id_of_object(const char *kind, const json_t *object)
{
    return id_of(kind, json_path_text(object, "metadata.namespace"),
                 json_path_text(object, "metadata.name"));
}

/* Steal id. */
static json_t *get_by_id(const json_t *map, json_t *id)
{
    json_t *value = json_object_get(map, json_path_text(id, ""));
    json_decref(id);
    return value;
}

static void set_by_id(json_t *map, json_t *id, json_t *value)
{
    json_put(map, json_path_text(id, ""), value);
    json_decref(id);
}

/* --- stand-ins --- */

static void set_encoded(json_t *data, const char *key, const char *text)
{
    struct buf b;
    buf_init(&b, 2 * str_of(text).len + 4);
    if (base64_encode(&b, str_of(text)))
        json_put_str(data, key, buf_str(&b));
    buf_finish(&b);
}

static const json_t *sample_secret(struct preview *p)
{
    static const char *const names[] = {"preview.invalid"};
    char *chain = NULL;
    char *key = NULL;
    struct err e;
    if (p->sample != NULL)
        return p->sample;
    p->sample = json_object();
    json_t *data = json_ensure_object(p->sample, "data");
    (void)!certificate_self_sign(names, 1, 1, &chain, &key, &e);
    set_encoded(data, "tls.crt", chain);
    set_encoded(data, "tls.key", key);
    set_encoded(data, "ca.crt", chain);
    set_encoded(data, "auth", "user:" SAMPLE_HASH);
    set_encoded(data, "user", SAMPLE_HASH);
    free(chain);
    free(key);
    return p->sample;
}

static void assume_port(json_t *services, const json_t *ingress, const json_t *backend)
{
    const char *ns = json_path_text(ingress, "metadata.namespace");
    const char *name = json_path_text(backend, "service.name");
    if (get_by_id(services, id_of("", ns, name)) == NULL) {
        set_by_id(services, id_of("", ns, name),
                  json_pack("{s:{s:s, s:s}, s:{s:[]}}", "metadata", "namespace", ns, "name", name,
                            "spec", "ports"));
    }
    json_t *spec = json_object_get(get_by_id(services, id_of("", ns, name)), "spec");
    json_push(json_object_get(spec, "ports"),
              json_pack("{s:I, s:s}", "port",
                        (json_int_t)json_path_int(backend, "service.port.number", 0), "name",
                        json_path_text(backend, "service.port.name")));
}

static void put_services(const struct preview *p, struct kube_state *s, const json_t *ingresses)
{
    json_t *services = json_object();
    json_each (ingress, ingresses) {
        assume_port(services, ingress, json_path_get(ingress, "spec.defaultBackend"));
        json_each (rule, json_path_get(ingress, "spec.rules")) {
            json_each (path, json_path_get(rule, "http.paths"))
                assume_port(services, ingress, json_path_get(path, "backend"));
        }
    }
    json_each_member (id, service, services)
        kube_state_put(s, KUBE_SERVICE, service);
    json_decref(services);
    json_each (object, p->objects) {
        if (json_path_is(object, "kind", "Service") && json_path_is(object, "apiVersion", "v1"))
            kube_state_put(s, KUBE_SERVICE, object);
    }
}

/* --- one class --- */

static void put_extensions(const struct preview *p, struct kube_state *s)
{
    enum kube_kind_id kind = KUBE_KIND_COUNT;
    json_each (object, p->objects) {
        if (str_starts(str_of(json_path_text(object, "apiVersion")), STR("dgate.io/")) &&
            kube_kind_find("dgate.io", json_path_text(object, "kind"), &kind))
            kube_state_put(s, kind, object);
    }
}

static void fetch_all(struct preview *p, struct kube_state *s)
{
    struct kube_key key;
    while (kube_state_next_fetch(s, &key)) {
        const json_t *object =
            get_by_id(p->fetchable, id_of(kube_kind_of(key.kind)->name, key.ns, key.name));
        if (object == NULL && key.kind == KUBE_SECRET) {
            object = sample_secret(p);
            json_push(p->assumed, id_of("", key.ns, key.name));
        }
        kube_state_fetched(s, key, object);
    }
}

/* Some entries of the stand-in are no credentials, and its certificate has no host's name. */
static bool is_about_sample(const struct preview *p, const char *reason, const char *message)
{
    const struct str rest = str_of(strchr(message, ' '));
    if (rest.len == 0 ||
        (strcmp(reason, "CredentialsIgnored") != 0 && strcmp(reason, "CertificateMismatch") != 0))
        return false;
    json_each (id, p->assumed) {
        if (str_eq(json_text_str(id), str_slice(rest, 1, str_index(rest, ':', 1))))
            return true;
    }
    return false;
}

static void on_event(void *user, struct kube_key key, const char *uid, const char *reason,
                     const char *message)
{
    const struct preview *p = user;
    (void)uid;
    if (strcmp(reason, KUBE_HEALTH_TAKEOVER) == 0)
        return; /* ingress-nginx serves it in the same way */
    if (key.kind == KUBE_INGRESS && !is_about_sample(p, reason, message)) {
        json_push(get_by_id(p->findings, id_of("", key.ns, key.name)),
                  kube_json_from_problem((struct kube_problem){reason, message}));
    }
}

static void run_class(struct preview *p, const json_t *ingresses)
{
    json_t *any = json_pack("[s]", "*");
    const struct kube_options options = {
        .module_namespaces = any,
        .controller_name = "preview",
        .own_namespace = "dgate",
        .ingress_class = "dgate",
        .ingress_http_port = 80,
        .ingress_https_port = 443,
        .protects_wildcards = true,
    };
    struct kube_state *s = kube_state_create(&options);
    put_services(p, s, ingresses);
    put_extensions(p, s);
    json_each (given, ingresses) {
        json_t *ingress = json_deep_copy(given);
        json_put_string(json_ensure_object(ingress, "spec"), "ingressClassName",
                        options.ingress_class);
        kube_state_put(s, KUBE_INGRESS, ingress);
        json_decref(ingress);
    }
    while (kube_state_run(s) == NULL)
        fetch_all(p, s);
    kube_state_commit(s, &(struct kube_reports){.user = p, .event = on_event});
    kube_state_destroy(s);
    json_decref(any);
}

/* --- the file --- */

static bool enables_passthrough(const json_t *objects)
{
    json_each (object, objects) {
        json_each (container, json_path_get(object, "spec.template.spec.containers")) {
            const json_t *args = json_path_get(container, "args");
            if (json_has_string(args, "--enable-ssl-passthrough") ||
                json_has_string(args, "--enable-ssl-passthrough=true"))
                return true;
        }
    }
    return false;
}

static void check_passthrough(const struct preview *p, const json_t *ingress, json_t *findings)
{
    static const struct kube_problem applies = {
        "PassthroughApplies",
        "ssl-passthrough: ingress-nginx ignores it without --enable-ssl-passthrough; for the same, "
        "set the chart's ingress.sslPassthrough to false"};
    const json_t *value = json_object_get(json_path_get(ingress, "metadata.annotations"),
                                          "nginx.ingress.kubernetes.io/ssl-passthrough");
    if (str_eq_nocase(json_text_str(value), STR("true")) && !enables_passthrough(p->objects))
        json_push(findings, kube_json_from_problem(applies));
}

static void add_ingress(const struct preview *p, json_t *classes, const json_t *ingress)
{
    const json_t *annotation =
        json_object_get(json_path_get(ingress, "metadata.annotations"), CLASS_KEY);
    const char *class =
        json_path_text_or(ingress, "spec.ingressClassName", json_path_text(annotation, ""));
    const char *version = json_path_text_or(ingress, "apiVersion", "networking.k8s.io/v1");
    json_t *findings = json_array();
    const char *problem = NULL;
    if (strcmp(version, "networking.k8s.io/v1") != 0)
        problem = "apiVersion must be networking.k8s.io/v1";
    else if (json_path_text(ingress, "metadata.name")[0] == '\0')
        problem = "metadata.name is required";
    if (problem != NULL)
        json_push(findings, kube_json_from_problem((struct kube_problem){"Invalid", problem}));
    else
        json_push_shared(json_ensure_array(classes, class), ingress);
    check_passthrough(p, ingress, findings);
    set_by_id(p->findings, id_of_object("", ingress), findings);
}

json_t *ingress_preview_run(const json_t *objects)
{
    struct preview p = {objects, json_object(), NULL, json_object(), json_array()};
    json_t *classes = json_object();
    json_each (object, objects) {
        const char *kind = json_path_text(object, "kind");
        if (strcmp(kind, "Ingress") == 0)
            add_ingress(&p, classes, object);
        else
            set_by_id(p.fetchable, id_of_object(kind, object), json_share(object));
    }
    json_each_member (class, ingresses, classes)
        run_class(&p, ingresses);
    json_decref(classes);
    json_decref(p.fetchable);
    json_decref(p.sample);
    return json_pack("{s:o, s:o}", "ingresses", p.findings, "assumedSecrets", p.assumed);
}
