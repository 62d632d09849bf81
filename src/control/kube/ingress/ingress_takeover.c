#include "control/kube/ingress/ingress_takeover.h"

#include "control/kube/host_owners.h"
#include "core/codec/json/json_path.h"

#define NO_HOST "*" /* in the records, and in kubernetes.ingress_shared_hosts */

enum { HOST_MAX = 253 };

/* A rule that only gives 404, or a default backend for all hosts, has no requests to lose. */
static const json_t *with_rules(struct kube_run *t, const json_t *claims)
{
    json_t *list = kube_run_hold(t, json_array());
    json_each (claim, claims) {
        if (json_is_true(json_path_get(claim, "serves")))
            json_push_shared(list, claim);
    }
    return list;
}

/* Returns {host, ns, age, sharedWith}, or NULL. */
static json_t *new_wide(struct kube_run *t, const char *host, const json_t *claims,
                        const char *owner)
{
    const json_t *oldest = json_array_get(with_rules(t, claims), 0);
    if (oldest == NULL)
        return NULL;
    json_t *wide = json_pack("{s:s, s:s, s:s}", "host", host, "ns", owner, "age",
                             json_path_text(oldest, "age"));
    host_owners_add_guests(t, host, claims, owner, wide);
    return wide;
}

void ingress_takeover_describe(struct kube_run *t, const json_t *claims, const char *owner,
                               json_t *result)
{
    if (kube_run_key(t).name[0] == '*')
        json_put(result, "wide", new_wide(t, kube_run_key(t).name, claims, owner));
}

/* Returns the rules that would get the requests without this host. A wildcard covers one label,
 * except with passthrough. */
static const json_t *wide_above(struct kube_run *t, const char *host)
{
    bool is_parent = host[0] != '*';
    const char *dot = strlen(host) <= HOST_MAX ? strchr(host, '.') : NULL;
    if (dot != NULL && !is_parent)
        dot = strchr(dot + 1, '.');
    for (; dot != NULL; dot = strchr(dot + 1, '.')) {
        const json_t *above =
            kube_run_result(t, KUBE_KEY(KUBE_INGRESS_HOST, "", kube_run_format(t, "*%s", dot)));
        if (json_path_get(above, "wide") != NULL &&
            (is_parent || json_path_get(above, "passthrough") != NULL))
            return json_path_get(above, "wide");
        is_parent = false;
    }
    return json_path_get(kube_run_result(t, KUBE_KEY(KUBE_INGRESS_HOST, "", "")), "wide");
}

static const json_t *choose_without_host(struct kube_run *t, const json_t *claims, json_t *result)
{
    json_t *wide = new_wide(t, NO_HOST, claims, host_owners_choose(t, NO_HOST, claims));
    json_put(result, "wide", wide);
    return wide;
}

static bool has_consent(struct kube_run *t, const json_t *wide, const char *ns)
{
    json_t *of_host = kube_run_hold(t, json_object());
    host_owners_add_guests(t, kube_run_key(t).name, NULL, json_path_text(wide, "ns"), of_host);
    return host_owners_has_guest(wide, ns) || host_owners_has_guest(of_host, ns);
}

/* Returns true if the rules of claim are rejected without consent. */
static bool needs_consent(struct kube_run *t, const json_t *claim, const json_t *wide,
                          json_t *result)
{
    const struct kube_options *o = kube_run_options(t);
    const struct host_owners_claim own = {kube_run_key(t).name, json_path_text(claim, "ns"),
                                          json_path_text(claim, "age")};
    const struct host_owners_claim other = {
        json_path_text(wide, "host"), json_path_text(wide, "ns"), json_path_text(wide, "age")};
    const bool is_protected =
        o->rejects_takeovers || (o->protects_wildcards && strcmp(other.host, NO_HOST) != 0);
    return is_protected && (own.host[0] == '\0' || host_owners_is_later(t, own, other, result));
}

static json_t *new_taker(struct kube_run *t, const char *ns, const json_t *wide, bool is_rejected)
{
    const char *host = kube_run_key(t).name;
    const char *wide_host = json_path_text(wide, "host");
    const char *subject = host[0] != '\0' ? host : "a rule without a host";
    const char *verb = host[0] != '\0' ? "takes" : "can take";
    json_t *message = json_sprintf(
        "%s %s requests from %s of namespace %s, which can add %s to dgate.io/share-hosts-with",
        subject, is_rejected ? "is not served: it would take" : verb,
        strcmp(wide_host, NO_HOST) != 0 ? wide_host : "the rules without a host",
        json_path_text(wide, "ns"), ns);
    return json_pack("{s:o, s:b}", "message", message, "isRejected", is_rejected);
}

const json_t *ingress_takeover_check(struct kube_run *t, const json_t *claims, json_t *result)
{
    const char *host = kube_run_key(t).name;
    const json_t *suspects = host[0] != '\0' ? claims : with_rules(t, claims);
    if (json_array_size(suspects) == 0)
        return claims;
    const json_t *wide =
        host[0] != '\0' ? wide_above(t, host) : choose_without_host(t, suspects, result);
    if (wide == NULL)
        return claims;
    json_t *takers = json_ensure_object(result, "takers");
    json_t *kept = kube_run_hold(t, json_array());
    json_each (claim, suspects) {
        const char *ns = json_path_text(claim, "ns");
        if (json_object_get(takers, ns) != NULL || json_path_is(wide, "ns", ns))
            continue;
        if (!has_consent(t, wide, ns))
            json_put(takers, ns, new_taker(t, ns, wide, needs_consent(t, claim, wide, result)));
        else if (kube_run_options(t)->protects_wildcards)
            (void)needs_consent(t, claim, wide, result); /* records it, for when the consent ends */
    }
    json_each (claim, claims) {
        const json_t *taker = json_object_get(takers, json_path_text(claim, "ns"));
        if (!json_is_true(json_path_get(taker, "isRejected")))
            json_push_shared(kept, claim);
    }
    return kept;
}
