#include "kube/rule_extensions.h"

#include "kube/kube_json.h"

bool rule_extensions_apply(struct kube_run *t, const struct rule_extensions_rule *rule,
                           struct kube_problem *problem)
{
    const json_t *ref = json_array_get(rule->refs, 0);
    return ref == NULL || kube_run_fail(t, problem, "InvalidKind", "unknown kind of filter: %s",
                                        kube_json_text(ref, "kind"));
}

bool rule_extensions_service(struct kube_run *t, struct kube_key service, const char *port_name,
                             json_t *resource, struct kube_problem *problem)
{
    (void)t;
    (void)service;
    (void)port_name;
    (void)resource;
    (void)problem;
    return true;
}
