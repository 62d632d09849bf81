#include "kube/extensions/policy_references.h"

#include <stdlib.h>

#include "kube/extensions/secret_copy.h"
#include "kube/gateway/kube_backend.h"
#include "kube/kube_json.h"
#include "model/policies.h"

struct walk {
    struct kube_run *t;
    json_t *policies;
    const char *policy_ns;
    const char *user_ns;
    struct kube_problem problem;
};

/* path may have one index, as in "mirror.targets[0].service". */
static json_t *value_at(const struct walk *w, const char *path)
{
    const char *open = strchr(path, '[');
    if (open == NULL)
        return policies_value_at(w->policies, path);
    char *close = NULL;
    const unsigned long index = strtoul(open + 1, &close, 10);
    const char *list = kube_run_format(w->t, "%.*s", (int)(open - path), path);
    return policies_value_at(json_array_get(policies_value_at(w->policies, list), index),
                             close + 2);
}

static const char *fail(struct walk *w, const char *reason, const char *path, const char *text)
{
    (void)kube_run_fail(w->t, &w->problem, reason, "spec.%s: %s", path, text);
    return NULL;
}

static const char *resolve_service(struct walk *w, const char *text, const char *path)
{
    const char *colon = strchr(text, ':');
    uint64_t number = 0;
    if (colon == NULL || strchr(text, '/') != NULL)
        return fail(w, "Invalid", path, "must be NAME:PORT of a Service in the same namespace");
    const bool is_number = str_to_u64(str_of(colon + 1), UINT16_MAX, &number);
    const struct kube_backend backend = {
        .route_ns = w->user_ns,
        .ns = w->policy_ns,
        .name = kube_run_format(w->t, "%.*s", (int)(colon - text), text),
        .port = is_number ? (int64_t)number : 0,
        .port_name = is_number ? NULL : colon + 1,
    };
    const struct kube_backend_result r = kube_backend_resolve(w->t, &backend);
    return r.service != NULL ? r.service : fail(w, "RefNotFound", path, r.problem.message);
}

static const char *resolve(struct walk *w, enum model_kind kind, const char *text, const char *path)
{
    struct kube_key secret = {KUBE_SECRET, w->policy_ns, text};
    struct secret_copy copy;
    const char *slash = strchr(text, '/');
    if (kind == MODEL_SERVICE)
        return resolve_service(w, text, path);
    if (kind == MODEL_COLLECTION) {
        copy = secret_copy_credentials(w->t, w->user_ns, secret, SECRET_COPY_CALLERS);
    } else if (kind == MODEL_SECRET && slash != NULL) {
        secret.name = kube_run_format(w->t, "%.*s", (int)(slash - text), text);
        copy = secret_copy_entry(w->t, w->user_ns, secret, slash + 1);
    } else {
        return fail(w, "Invalid", path, "must be NAME/KEY of a Secret in the same namespace");
    }
    if (copy.warning != NULL && kube_run_key(w->t).kind == KUBE_POLICY)
        kube_run_event(w->t, "CredentialsIgnored", copy.warning);
    return copy.name != NULL ? copy.name : fail(w, "RefNotFound", path, copy.error);
}

static void on_reference(void *user, enum model_kind kind, const char *name, const char *path)
{
    struct walk *w = user;
    const char *resolved = resolve(w, kind, kube_run_format(w->t, "%s", name), path);
    if (resolved != NULL)
        (void)json_string_set(value_at(w, path), resolved);
}

bool policy_references_resolve(struct kube_run *t, json_t *policies, const char *policy_ns,
                               const char *user_ns, struct kube_problem *problem)
{
    struct walk w = {.t = t, .policies = policies, .policy_ns = policy_ns, .user_ns = user_ns};
    policies_each_reference(policies, on_reference, &w);
    return w.problem.reason == NULL ||
           kube_run_fail(t, problem, w.problem.reason, "%s", w.problem.message);
}
