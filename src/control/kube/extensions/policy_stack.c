#include "control/kube/extensions/policy_stack.h"

#include "config/model/policies/policies_sum.h"
#include "control/kube/extensions/policy_crd.h"
#include "core/base/container.h"
#include "core/codec/ip_address.h"
#include "core/codec/json/json_path.h"

struct policy_stack policy_stack_begin(struct kube_run *t, struct kube_problem *problem)
{
    return (struct policy_stack){
        .t = t,
        .problem = problem,
        .sections = kube_run_hold(t, json_object()),
        .origins = kube_run_hold(t, json_object()),
    };
}

static bool is_within(const json_t *range, const json_t *ranges)
{
    struct ip_address_cidr inner;
    struct ip_address_cidr outer;
    if (!ip_address_cidr_parse(json_text_str(range), &inner))
        return false;
    json_each (item, ranges) {
        if (ip_address_cidr_parse(json_text_str(item), &outer) &&
            ip_address_cidr_covers(&outer, &inner))
            return true;
    }
    return false;
}

static bool has_allow_list(const json_t *access)
{
    return json_array_size(json_object_get(access, "allow")) > 0 ||
           json_array_size(json_object_get(access, "allowCountries")) > 0;
}

static bool allows_only_within(const json_t *inner, const json_t *outer)
{
    json_each (range, json_object_get(inner, "allow")) {
        if (!is_within(range, json_object_get(outer, "allow")))
            return false;
    }
    json_each (code, json_object_get(inner, "allowCountries")) {
        if (!json_has_string(json_object_get(outer, "allowCountries"), json_string_value(code)))
            return false;
    }
    return true;
}

static void join_list(json_t *to, const json_t *from, const char *name)
{
    json_each (item, json_object_get(from, name)) {
        if (!json_has_string(json_object_get(to, name), json_string_value(item)))
            json_push(json_ensure_array(to, name), json_deep_copy(item));
    }
}

json_t *policy_stack_narrow_access(const json_t *outer, const json_t *inner)
{
    static const char *const fixed[] = {"clientSubject", "clientIntermediates"};
    if (!json_is_object(inner) || (has_allow_list(outer) && !allows_only_within(inner, outer)))
        return NULL;
    for (size_t i = 0; i < ARRAY_LEN(fixed); i++) {
        const json_t *a = json_object_get(outer, fixed[i]);
        const json_t *b = json_object_get(inner, fixed[i]);
        if (a != NULL && b != NULL && !json_equal(a, b))
            return NULL;
    }
    json_t *merged = json_deep_copy(inner);
    join_list(merged, outer, "deny");
    join_list(merged, outer, "denyCountries");
    json_t *rest = json_deep_copy(outer);
    /* The two allow lists add up, so those of inner replace both. */
    if (has_allow_list(inner)) {
        (void)json_object_del(rest, "allow");
        (void)json_object_del(rest, "allowCountries");
    }
    (void)json_object_update_missing(merged, rest);
    json_decref(rest);
    return merged;
}

/* Returns the value of a section that an object other than the target has locked, or NULL. An equal
 * auth of another namespace would name other Secrets. */
static json_t *within_lock(const struct policy_stack *s, const char *name, const json_t *value,
                           struct kube_key policy)
{
    const json_t *origin = json_object_get(s->origins, name);
    const json_t *locked = json_object_get(s->sections, name);
    json_t *allowed = NULL;
    if (strcmp(name, "access") == 0)
        allowed = policy_stack_narrow_access(locked, value);
    else if (json_equal(locked, value) && json_path_is(origin, "ns", policy.ns))
        allowed = json_share(value);
    if (allowed == NULL) {
        (void)kube_run_fail(s->t, s->problem, "OverrideNotAllowed",
                            "Policy %s/%s would weaken the %s of Policy %s/%s, which does not "
                            "list it in allowOverride",
                            policy.ns, policy.name, name, json_path_text(origin, "ns"),
                            json_path_text(origin, "name"));
    }
    return allowed;
}

/* The body limit is independent of the other limits, which share fields such as limitBy. */
static json_t *add_up_limits(const json_t *wider, const json_t *own)
{
    json_t *all = json_deep_copy(own);
    const json_t *body = json_object_get(own, "maxRequestBody");
    const bool has_only_body = body != NULL && json_object_size(own) == 1;
    json_each_member (key, value, wider) {
        if (strcmp(key, "maxRequestBody") == 0 ? body == NULL : has_only_body)
            json_put_shared(all, key, value);
    }
    return all;
}

/* Returns the value that a section has with a more specific one. The caller owns it. */
static json_t *add_up(const struct policy_stack *s, const char *name, const json_t *value)
{
    const json_t *wider = json_object_get(s->sections, name);
    if (!json_is_object(wider) || !json_is_object(value))
        return json_share(value);
    if (strcmp(name, "limits") == 0)
        return add_up_limits(wider, value);
    if (strcmp(name, "headers") == 0) {
        /* Secrets are looked up in the namespace of the last Policy, so only its own stay. */
        json_t *all = json_object();
        policies_sum_headers(all, wider, false);
        policies_sum_headers(all, value, true);
        return all;
    }
    /* The access of another object is either locked, or may be replaced. */
    const bool is_own =
        json_path_int(json_object_get(s->origins, name), "kind", -1) == s->level_kind;
    return strcmp(name, "access") == 0 && is_own ? policies_sum_access(wider, value)
                                                 : json_share(value);
}

static bool add_section(struct policy_stack *s, struct kube_key policy, const json_t *result,
                        const char *name, const json_t *value)
{
    json_t *origin = json_object_get(s->origins, name);
    const int64_t locked_by = json_path_int(origin, "lockedBy", -1);
    if (origin != NULL && json_path_int(origin, "level", 0) == s->level) {
        return s->level > 0 ||
               kube_run_fail(s->t, s->problem, "Conflicted", "Policies %s and %s both set %s",
                             json_path_text(origin, "name"), policy.name, name);
    }
    if (locked_by >= 0 && locked_by != s->level_kind) {
        json_t *allowed = within_lock(s, name, value, policy);
        json_put(s->sections, name, allowed);
        json_put_int(origin, "level", s->level);
        return allowed != NULL;
    }
    json_put(s->sections, name, add_up(s, name, value));
    origin = json_pack("{s:s, s:s, s:i, s:i}", "ns", policy.ns, "name", policy.name, "level",
                       s->level, "kind", (int)s->level_kind);
    if ((s->level_kind == KUBE_GATEWAY || s->level_kind == KUBE_LISTENER_SET ||
         s->level_kind == KUBE_INGRESS_CLASS) &&
        (strcmp(name, "auth") == 0 || strcmp(name, "access") == 0) && json_is_object(value) &&
        !json_has_string(json_path_get(result, "allowOverride"), name))
        json_put_int(origin, "lockedBy", s->level_kind);
    json_put(s->origins, name, origin);
    return true;
}

static bool add_policy(struct policy_stack *s, struct kube_key policy)
{
    const json_t *result = kube_run_result(s->t, policy);
    if (result == NULL) {
        return kube_run_fail(s->t, s->problem, "ExtensionNotFound", "Policy %s/%s not found",
                             policy.ns, policy.name);
    }
    if (json_path_get(result, "sections") == NULL) {
        return kube_run_fail(s->t, s->problem, "InvalidExtension", "Policy %s/%s is invalid: %s",
                             policy.ns, policy.name, json_path_text(result, "problem.message"));
    }
    json_each_member (name, value, json_object_get(result, "sections")) {
        if (!add_section(s, policy, result, name, value))
            return false;
    }
    return true;
}

static bool add_level(struct policy_stack *s, const json_t *attached, const char *ns,
                      const char *section)
{
    s->level = ++s->depth;
    json_each (entry, attached) {
        const char *name = policy_crd_name_for(entry, section);
        if (name != NULL && !add_policy(s, KUBE_KEY(KUBE_POLICY, ns, name)))
            return false;
    }
    return true;
}

bool policy_stack_add_target(struct policy_stack *s, struct kube_key target, const char *section)
{
    const json_t *attached = policy_crd_attached(s->t, target);
    s->level_kind = target.kind;
    return add_level(s, attached, target.ns, "") &&
           (section[0] == '\0' || add_level(s, attached, target.ns, section));
}

bool policy_stack_add_named(struct policy_stack *s, struct kube_key owner, const char *name)
{
    s->level = -1 - s->depth;
    s->level_kind = owner.kind;
    return add_policy(s, KUBE_KEY(KUBE_POLICY, owner.ns, name));
}

bool policy_stack_is_named(const struct policy_stack *s, const char *section)
{
    return json_path_int(json_object_get(s->origins, section), "level", 0) < 0;
}
