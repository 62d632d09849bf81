/* A cluster in memory around the translation, for its tests and its fuzz target. It plays the API
 * server, the leader, a load balancer and the write path. */
#ifndef UNIT_CONTROL_KUBE_CLUSTER_H
#define UNIT_CONTROL_KUBE_CLUSTER_H

#include <assert.h>
#include <stdio.h>

#include "control/kube/kube_run.h"
#include "control/kube/kube_state.h"
#include "core/codec/json/json.h"
#include "core/codec/json/json_path.h"
#include "core/codec/yaml/yaml.h"

enum { CLUSTER_ID_SIZE = 1024, CLUSTER_ROUNDS_MAX = 100 };

struct cluster {
    struct kube_options options;
    struct kube_state *state;
    json_t *objects;   /* by "HTTPRoute shop/orders", like statuses */
    json_t *statuses;  /* each list of conditions is an object: {Accepted: "True" or the reason} */
    json_t *resources; /* by "route shop/NAME" or "listener NAME", as stored */
    json_t *events;    /* "HTTPRoute shop/orders: REASON" */
    json_t *writes;    /* of Services and ConfigMaps: [namespace, name, desired or null] */
    const char *rejected;   /* the write path rejects the resources whose JSON has this text */
    const char *unreadable; /* fetches of the objects with this name fail */
    const char *unwritable; /* writes of the ConfigMap with this name are lost */
    bool is_follower;       /* it writes no objects */
    size_t changes;         /* resources that were put or deleted */
    size_t fetches;
    int version;
};

static inline void cluster_init(struct cluster *c)
{
    *c = (struct cluster){.options = {.controller_name = "dgate.io/test",
                                      .own_namespace = "dgate",
                                      .service_type = "LoadBalancer",
                                      .first_port = 10000,
                                      .last_port = 10999,
                                      .ingress_class = "dgate",
                                      .ingress_service = "dgate",
                                      .ingress_http_port = 8080,
                                      .ingress_https_port = 8443},
                          .objects = json_object(),
                          .statuses = json_object(),
                          .resources = json_object(),
                          .events = json_array(),
                          .writes = json_array()};
    c->state = kube_state_create(&c->options);
}

static inline void cluster_finish(struct cluster *c)
{
    kube_state_destroy(c->state);
    json_decref(c->objects);
    json_decref(c->statuses);
    json_decref(c->resources);
    json_decref(c->events);
    json_decref(c->writes);
}

static inline const char *cluster_id(struct kube_key key, char id[CLUSTER_ID_SIZE])
{
    (void)snprintf(id, CLUSTER_ID_SIZE, "%s %s%s%s", kube_kind_of(key.kind)->name, key.ns,
                   key.ns[0] != '\0' ? "/" : "", key.name);
    return id;
}

/* The namespace defaults to "shop". Returns false for an unknown kind or an unusable name. */
static inline bool cluster_key_of(const json_t *object, struct kube_key *ret)
{
    for (int i = 0; i < KUBE_KIND_COUNT; i++) {
        const struct kube_kind *kind = kube_kind_of((enum kube_kind_id)i);
        const char *ns = json_path_text_or(object, "metadata.namespace", "shop");
        *ret = KUBE_KEY((enum kube_kind_id)i, kind->is_cluster_scoped ? "" : ns,
                        json_path_text(object, "metadata.name"));
        if (kind->resource != NULL && json_path_is(object, "kind", kind->name)) {
            return ns[0] != '\0' && strpbrk(ns, "/:") == NULL && strchr(ret->name, ':') == NULL &&
                   ret->name[0] != '\0' && strlen(ns) + strlen(ret->name) < CLUSTER_ID_SIZE / 2;
        }
    }
    return false;
}

/* Puts a copy of the object, or deletes it if it has "deleted: true". */
static inline void cluster_put_object(struct cluster *c, const json_t *given)
{
    char id[CLUSTER_ID_SIZE];
    char version[16];
    struct kube_key key;
    if (!cluster_key_of(given, &key))
        return;
    if (json_is_true(json_path_get(given, "deleted"))) {
        kube_state_delete(c->state, key);
        (void)json_object_del(c->statuses, cluster_id(key, id));
        (void)json_object_del(c->objects, id);
        return;
    }
    json_t *object = json_deep_copy(given);
    json_t *metadata = json_object_get(object, "metadata");
    (void)snprintf(version, sizeof(version), "%d", ++c->version);
    json_put_string(metadata, "resourceVersion", version);
    json_put_string(metadata, "uid", cluster_id(key, id));
    if (key.ns[0] != '\0')
        json_put_string(metadata, "namespace", key.ns);
    kube_state_put(c->state, key.kind, object);
    json_put(c->objects, id, object);
}

/* NOLINTNEXTLINE(misc-no-recursion): as deep as a status */
static inline void cluster_condense(json_t *value)
{
    const char *key = NULL;
    json_t *member = NULL;
    for (size_t i = 0; i < json_array_size(value); i++)
        cluster_condense(json_array_get(value, i));
    json_object_foreach(value, key, member)
    {
        if (strcmp(key, "parentRef") != 0)
            cluster_condense(member);
    }
    if (!json_is_array(json_object_get(value, "conditions")))
        return;
    json_t *verdicts = json_object();
    json_each (condition, json_object_get(value, "conditions")) {
        const char *type = json_path_text(condition, "type");
        const char *reason = json_path_text(condition, "reason");
        const bool is_true = json_path_is(condition, "status", "True");
        assert(reason[0] != '\0' && json_path_get(condition, "observedGeneration") != NULL);
        json_put(verdicts, type,
                 is_true && strcmp(type, reason) == 0
                     ? json_string("True")
                     : json_sprintf("%s%s", is_true ? "True/" : "", reason));
    }
    json_put(value, "conditions", verdicts);
}

static inline void cluster_on_status(void *user, struct kube_key key)
{
    char id[CLUSTER_ID_SIZE];
    const struct cluster *c = user;
    struct kube_status status;
    if (!kube_state_status(c->state, key, &status))
        return;
    cluster_condense(status.desired);
    json_put(c->statuses, cluster_id(key, id), status.desired);
    json_decref(status.observed);
}

static inline void cluster_on_event(void *user, struct kube_key key, const char *uid,
                                    const char *reason, const char *message)
{
    const struct cluster *c = user;
    (void)key;
    (void)message;
    json_push(c->events, json_sprintf("%s: %s", uid, reason));
}

static inline void cluster_on_service(void *user, const char *ns, const char *name,
                                      const json_t *desired, bool needs_write)
{
    const struct cluster *c = user;
    if (needs_write && !c->is_follower)
        json_push(c->writes, json_pack("[s, s, O?]", ns, name, desired));
}

static inline void cluster_on_own_object(void *user, const char *name, const json_t *desired)
{
    const struct cluster *c = user;
    if (desired != NULL && !c->is_follower && !str_eq(str_of(name), str_of(c->unwritable)))
        json_push(c->writes, json_pack("[s, s, O]", c->options.own_namespace, name, desired));
}

/* The load balancer grants the addresses in 192.0.2.0/24. */
static inline void cluster_write_service(struct cluster *c, const json_t *write)
{
    json_t *service = json_deep_copy(json_array_get(write, 2));
    const char *ip = json_path_text(service, "spec.loadBalancerIP");
    if (json_path_is(service, "kind", "Service")) {
        json_put(service, "status",
                 json_pack("{s:{s:[{s:s}]}}", "loadBalancer", "ingress", "ip",
                           str_starts(str_of(ip), STR("192.0.2.")) ? ip : "192.0.2.1"));
    } else if (!json_is_object(service)) {
        service =
            json_pack("{s:s, s:b, s:{s:O, s:O}}", "kind", "Service", "deleted", true, "metadata",
                      "namespace", json_array_get(write, 0), "name", json_array_get(write, 1));
    }
    cluster_put_object(c, service);
    json_decref(service);
}

/* Returns false if it has rejected a change. */
static inline bool cluster_check_batch(struct cluster *c, const struct kube_batch *batch)
{
    bool ok = true;
    for (size_t i = 0; c->rejected != NULL && i < batch->n; i++) {
        if (batch->v[i].is_delete)
            continue;
        json_t *stored = model_encode(batch->v[i].resource, MODEL_TO_STORE);
        char *text = json_dumps(stored, JSON_COMPACT);
        if (strstr(text, c->rejected) != NULL) {
            kube_state_reject(c->state, i, "rejected by the test");
            ok = false;
        }
        free(text);
        json_decref(stored);
    }
    return ok;
}

static inline void cluster_write_batch(struct cluster *c, const struct kube_batch *batch)
{
    const struct kube_reports reports = {c, cluster_on_status, cluster_on_event, cluster_on_service,
                                         cluster_on_own_object};
    if (!cluster_check_batch(c, batch)) {
        kube_state_abort(c->state);
        return;
    }
    for (size_t i = 0; i < batch->n; i++) {
        char label[MODEL_LABEL_SIZE];
        const struct kube_change *change = &batch->v[i];
        model_ref_label(&change->ref, label);
        c->changes++;
        if (change->is_delete)
            (void)json_object_del(c->resources, label);
        else
            json_put(c->resources, label, model_encode(change->resource, MODEL_TO_STORE));
    }
    kube_state_commit(c->state, &reports);
    json_each (write, c->writes)
        cluster_write_service(c, write);
    (void)json_array_clear(c->writes);
}

/* Fetches, translates and writes until nothing is left to do. */
static inline void cluster_settle(struct cluster *c)
{
    for (int round = 0;; round++) {
        char id[CLUSTER_ID_SIZE];
        struct kube_key key;
        assert(round < CLUSTER_ROUNDS_MAX);
        for (; kube_state_next_fetch(c->state, &key); c->fetches++) {
            if (c->unreadable != NULL && strcmp(key.name, c->unreadable) == 0)
                kube_state_fetch_failed(c->state, key);
            else
                kube_state_fetched(c->state, key, json_object_get(c->objects, cluster_id(key, id)));
        }
        if (!kube_state_is_dirty(c->state))
            return;
        const struct kube_batch *batch = kube_state_run(c->state);
        if (batch != NULL)
            cluster_write_batch(c, batch);
    }
}

/* Returns a new value. */
static inline json_t *cluster_parse(const char *yaml)
{
    struct err e = {0};
    json_t *value = yaml_parse(str_of(yaml), NULL, NULL, NULL, &e);
    if (value == NULL)
        (void)fprintf(stderr, "%s in:\n%s\n", e.msg, yaml);
    assert(value != NULL);
    return value;
}

/* Puts a YAML list of objects, and settles. */
static inline void cluster_apply(struct cluster *c, const char *yaml)
{
    json_t *objects = cluster_parse(yaml);
    json_each (object, objects)
        cluster_put_object(c, object);
    json_decref(objects);
    cluster_settle(c);
}

/* Returns true if actual has the members of expected, at any depth. Lists must have the same
 * length, and null stands for an absent member. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as expected */
static inline bool cluster_has(const json_t *actual, const json_t *expected)
{
    const char *key = NULL;
    json_t *member = NULL;
    if (json_is_null(expected))
        return actual == NULL;
    if (!json_is_object(expected) && !json_is_array(expected))
        return json_equal(actual, expected) != 0;
    bool ok = actual != NULL && json_typeof(actual) == json_typeof(expected) &&
              json_array_size(actual) == json_array_size(expected);
    for (size_t i = 0; ok && i < json_array_size(expected); i++)
        ok = cluster_has(json_array_get(actual, i), json_array_get(expected, i));
    json_object_foreach(json_text_unconst(expected), key, member)
    {
        ok = ok && cluster_has(json_object_get(actual, key), member);
    }
    return ok;
}

/* Checks a YAML map from the IDs of resources and statuses to their members. "object ID" is the
 * object itself. Prints what differs. */
static inline bool cluster_matches(const struct cluster *c, const char *yaml)
{
    json_t *expected = cluster_parse(yaml);
    const char *id = NULL;
    json_t *members = NULL;
    bool ok = json_object_size(expected) > 0;
    json_object_foreach(expected, id, members)
    {
        const json_t *actual = str_starts(str_of(id), STR("object "))
                                   ? json_object_get(c->objects, id + strlen("object "))
                                   : json_object_get(id[0] >= 'a' ? c->resources : c->statuses, id);
        if (cluster_has(actual, members))
            continue;
        char *text = actual != NULL ? json_dumps(actual, JSON_COMPACT) : NULL;
        (void)fprintf(stderr, "%s is %s\n", id, text != NULL ? text : "absent");
        free(text);
        ok = false;
    }
    json_decref(expected);
    return ok;
}

#endif
