/* A hash of the host selects one of the records, because a ConfigMap holds only 1 MiB. Each has a
 * node, to which hosts post their line "HOST NAMESPACE". Its result is the stored text, or NULL
 * until that is fetched. A line "HOST,NAMESPACE,WIDER_NAMESPACE later" or "... first" is a verdict
 * of host_owners_is_later(). A post of null stops the record's writes. */
#include "control/kube/host_owners.h"

#include "control/kube/kube_name.h"
#include "core/base/buf.h"
#include "core/codec/json/json_path.h"

enum {
    RECORDS = 16, /* as in the chart's Role; a change would lose the stored owners */
    TEXT_MAX = 900 * 1024,
};

/* No object has this resourceVersion, so an apply with it can only create the ConfigMap. A POST
 * would need the right to create ConfigMaps of any name. */
static const char ABSENT_VERSION[] = "1";

static struct kube_key record_key(struct kube_run *t, unsigned index)
{
    const struct kube_options *o = kube_run_options(t);
    return KUBE_KEY(KUBE_HOST_OWNERS, o->own_namespace,
                    kube_run_format(t, "%s-hosts-%u",
                                    o->ingress_service != NULL ? o->ingress_service : "dgate",
                                    index));
}

static struct kube_key record_of(struct kube_run *t, const char *host)
{
    return record_key(t, (unsigned)(kube_name_hash(host) % RECORDS));
}

void host_owners_load(struct kube_run *t)
{
    for (unsigned i = 0; i < RECORDS; i++)
        kube_run_post(t, record_key(t, i), json_string(""));
}

static const char *recorded_owner(struct kube_run *t, struct kube_key record, const char *host)
{
    struct str rest = json_text_str(kube_run_result(t, record));
    const struct str start = str_of(kube_run_format(t, "%s ", host));
    while (rest.len > 0) {
        const size_t end = str_index(rest, '\n', 0);
        if (str_starts(rest, start) && end >= start.len)
            return kube_run_format(t, "%.*s", STR_ARG(str_trim(str_slice(rest, start.len, end))));
        rest = str_skip(rest, end < rest.len ? end + 1 : end);
    }
    return "";
}

static size_t count_claims(const json_t *claims, const char *ns)
{
    size_t count = 0;
    json_each (claim, claims)
        count += json_path_is(claim, "ns", ns);
    return count;
}

static json_t *new_line(const char *name, const char *value)
{
    return json_sprintf("%s %s\n", name, value);
}

/* This pod's own history, for the time until a record is written. */
static bool was_owner(struct kube_run *t, const char *host, const char *ns)
{
    return kube_run_was_posted(t, record_of(t, host), new_line(host, ns));
}

static const char *contested_owner(struct kube_run *t, const char *host, const json_t *claims)
{
    const char *recorded = recorded_owner(t, record_of(t, host), host);
    if (count_claims(claims, recorded) > 0)
        return recorded;
    json_each (claim, claims) {
        if (was_owner(t, host, json_path_text(claim, "ns")))
            return json_path_text(claim, "ns");
    }
    json_each (claim, claims) {
        if (json_path_get(claim, "alias") == NULL)
            return json_path_text(claim, "ns");
    }
    return json_path_text(json_array_get(claims, 0), "ns");
}

/* Only contested hosts read the record, so writing it does not translate the others again. */
const char *host_owners_choose(struct kube_run *t, const char *host, const json_t *claims)
{
    const char *owner = json_path_text(json_array_get(claims, 0), "ns");
    if (count_claims(claims, owner) < json_array_size(claims))
        owner = contested_owner(t, host, claims);
    kube_run_post(t, record_of(t, host), new_line(host, owner));
    return owner;
}

static bool is_fetched(struct kube_run *t, struct host_owners_claim claim)
{
    return kube_run_result(t, record_of(t, claim.host)) != NULL;
}

static bool is_recorded(struct kube_run *t, struct host_owners_claim claim)
{
    return strcmp(recorded_owner(t, record_of(t, claim.host), claim.host), claim.ns) == 0;
}

/* Compares only the times, because a namespace chooses the names. */
static bool is_older(const char *age, const char *other)
{
    age += age[0] == '~';
    other += other[0] == '~';
    return strncmp(age, other, strcspn(age, " ")) < 0;
}

static const char *kept_in(const struct kube_run *t, const char *member, const char *pair)
{
    return json_path_text(json_object_get(json_path_get(kube_run_last_result(t), member), pair),
                          "");
}

/* The verdict without the records. */
static const char *guess_order(struct kube_run *t, struct host_owners_claim own,
                               struct host_owners_claim wide)
{
    const bool had_own = was_owner(t, own.host, own.ns);
    if (had_own != was_owner(t, wide.host, wide.ns))
        return had_own ? "first" : "later";
    return is_older(own.age, wide.age) ? "first" : "later";
}

/* Returns a new verdict, or "" while one of the two records is unread. */
static const char *decide(struct kube_run *t, struct host_owners_claim own,
                          struct host_owners_claim wide, const char *pair, json_t *result)
{
    /* Only a host that was served has a recorded owner. */
    if (kube_run_options(t)->protects_wildcards && is_recorded(t, own))
        return "first";
    const char *name = kube_run_format(t, "%s,%s", pair, wide.host);
    const char *guess = kept_in(t, "guesses", name);
    if (guess[0] == '\0')
        guess = guess_order(t, own, wide);
    if (is_fetched(t, own) && is_fetched(t, wide)) {
        const bool has_own = is_recorded(t, own);
        if (has_own == is_recorded(t, wide))
            return guess;
        return has_own ? "first" : "later";
    }
    /* Only the wider host is served meanwhile. That must not make it look earlier. */
    json_put_string(json_ensure_object(result, "guesses"), name, guess);
    kube_run_post(t, record_of(t, own.host), json_null());
    if (!is_recorded(t, wide))
        kube_run_post(t, record_of(t, wide.host), json_null());
    /* Without a wildcard, the hosts below it would lose their verdicts, in any record. */
    for (unsigned i = 0; strchr(own.host, '*') != NULL && i < RECORDS; i++)
        kube_run_post(t, record_key(t, i), json_null());
    return "";
}

bool host_owners_is_later(struct kube_run *t, struct host_owners_claim own,
                          struct host_owners_claim wide, json_t *result)
{
    const struct kube_key record = record_of(t, own.host);
    const char *pair = kube_run_format(t, "%s,%s,%s", own.host, own.ns, wide.ns);
    const char *stored = recorded_owner(t, record, pair);
    const char *verdict = stored[0] != '\0' ? stored : kept_in(t, "verdicts", pair);
    if (verdict[0] == '\0')
        verdict = recorded_owner(t, record_of(t, wide.host), pair);
    if (verdict[0] == '\0')
        verdict = decide(t, own, wide, pair, result);
    if (verdict[0] == '\0')
        return true;
    const bool is_later = strcmp(verdict, "first") != 0;
    json_put_string(json_ensure_object(result, "verdicts"), pair, verdict);
    kube_run_post(t, record, new_line(pair, verdict));
    /* The wider host's record may be written first. Alone, its line would mean "later". */
    if (!is_later && stored[0] == '\0' && !is_recorded(t, own))
        kube_run_post(t, record_of(t, wide.host), new_line(pair, verdict));
    return is_later;
}

bool host_owners_has_guest(const json_t *result, const char *ns)
{
    const json_t *shared = json_path_get(result, "sharedWith");
    return json_object_get(shared, ns) != NULL || json_object_get(shared, "*") != NULL;
}

static void add_guests(const json_t *namespaces, json_t *result)
{
    json_each (ns, namespaces)
        json_put_bool(json_ensure_object(result, "sharedWith"), json_string_value(ns), true);
}

static void add_group(const json_t *namespaces, const char *owner, json_t *result)
{
    if (json_has_string(namespaces, owner) || json_has_string(namespaces, "*"))
        add_guests(namespaces, result);
}

static void add_groups(struct kube_run *t, const char *pattern, const char *owner, json_t *result)
{
    json_each (group, json_object_get(kube_run_options(t)->ingress_shared_hosts, pattern))
        add_group(group, owner, result);
}

void host_owners_add_guests(struct kube_run *t, const char *host, const json_t *claims,
                            const char *owner, json_t *result)
{
    json_each (claim, claims) {
        if (json_path_is(claim, "ns", owner))
            add_guests(json_path_get(claim, "sharedWith"), result);
    }
    if (json_object_size(kube_run_options(t)->ingress_shared_hosts) == 0)
        return;
    add_groups(t, host, owner, result);
    add_groups(t, "*", owner, result);
    for (const char *dot = strchr(host, '.'); dot != NULL; dot = strchr(dot + 1, '.'))
        add_groups(t, kube_run_format(t, "*%s", dot), owner, result);
}

static void translate(struct kube_run *t, const json_t *object)
{
    const struct kube_key key = kube_run_key(t);
    const struct kube_key config_map = {KUBE_CONFIG_MAP, key.ns, key.name};
    (void)object;
    if (!kube_run_is_known(t, config_map))
        return;
    const json_t *record = kube_run_get(t, config_map);
    const char *stored = json_path_text(record, "data.owners");
    const char *version = json_path_text_or(record, "metadata.resourceVersion", ABSENT_VERSION);
    bool is_complete = true;
    struct buf text;
    buf_init(&text, TEXT_MAX);
    json_each (line, kube_run_posts(t, key)) {
        is_complete = is_complete && !json_is_null(line);
        (void)!buf_add(&text, json_text_str(line)); /* hosts beyond the limit go by age */
    }
    if (is_complete && !str_eq(buf_str(&text), str_of(stored))) {
        kube_run_own_object(t, json_pack("{s:s, s:s, s:{s:s, s:s, s:s}, s:{s:o}}", "apiVersion",
                                         "v1", "kind", "ConfigMap", "metadata", "namespace", key.ns,
                                         "name", key.name, "resourceVersion", version, "data",
                                         "owners", json_text_string(buf_str(&text))));
    }
    kube_run_set_result(t, json_string(stored));
    buf_finish(&text);
}

const struct kube_kind host_owners_kind = {.name = "HostOwners", .translate = translate};
