/* Each pattern that is new, or whose priority rises, is compared with the stored claims near it.
 * For a claim of a namespace in which the caller is not an editor:
 *
 *   the caller's own claims already win all hosts of the pattern   accept
 *   one of the two covers the other                                reject
 *   they overlap in part, or it cannot be decided                  accept, in a new lowest tier
 *
 * The lowest tier takes no host from any domain, so it is also the result when the work limit is
 * hit.
 *
 * A pattern that no claim covers also gets hosts that "default" serves without a domain. That needs
 * the role editor in "default", or allowedHosts. */
#include "state/change/validate/domains/change_hosts.h"

#include <stdio.h>
#include <string.h>

#include "config/model/roles.h"
#include "config/routing/host_index.h"
#include "config/routing/host_pattern.h"
#include "core/codec/json/json_access.h"
#include "state/change/validate/change_check.h"
#include "state/change/validate/domains/change_allowed_hosts.h"
#include "state/change/validate/domains/default_hosts.h"

enum {
    STEPS_INITIAL = 2 * 1000 * 1000, /* initial work limit of a request */
    PATTERN_STEPS = 2000,            /* added per pattern */
    STEPS_MAX = 30 * 1000 * 1000,    /* upper bound */
    WARNINGS_MAX = 20,
    FIELD_SIZE = 32,
};

struct hosts {
    const struct change_hosts_request *request;
    const struct host_index *index;
    struct host_index *requested;  /* the domains of the request whose rank is known */
    bool is_restricted;            /* the caller is not an editor of all namespaces */
    bool has_fallback;             /* "default" serves the hosts that have no domain */
    struct host_index *of_default; /* see default_hosts.h; NULL until it is needed */
    struct str checked_ns;         /* the namespace that is_granted is about */
    bool is_granted;               /* it has allowedHosts */
    uint64_t steps;
    uint64_t steps_max;
    uint64_t shadow_steps; /* only for a warning, so they must not count toward steps_max */
    size_t warnings;
};

/* One pattern of a domain that the request puts. */
struct candidate {
    struct hosts *hosts;
    const struct change_part *part;
    const char *text;
    char field[FIELD_SIZE];
    struct host_pattern *pattern;
    struct host_rank rank;
    bool is_new;
    bool is_new_regex; /* new to its namespace, from a restricted caller: it gets the lowest tier */
    bool starts_acme;  /* the domain starts to order certificates for the pattern */
    bool is_lifted;    /* its tier number decreases, so it ranks higher */
    bool starts_mtls;  /* clientCa starts to apply to the pattern */
    /* Stored claims; NULL: none. */
    const struct host_index_claim *cover;    /* the caller's best one that covers the pattern */
    const struct host_index_claim *conflict; /* a foreign one that rejects it */
    const struct host_index_claim *loser;    /* of another namespace of the caller: loses hosts */
    const struct host_index_claim *winner; /* of another namespace of the caller: keeps all hosts */
    bool is_claimed;                       /* some claim covers the pattern */
    bool is_shadowed;                      /* another namespace serves all of its hosts */
    bool may_overlap;                      /* it may take foreign hosts */
};

bool change_hosts_is_written(const struct change_hosts_request *r, const struct change_part *part)
{
    return !part->same && roles_allow(r->roles, &part->ref, ROLES_WRITE);
}

size_t change_hosts_position(const struct model_domain *d, const char *pattern)
{
    size_t i = 0;
    while (i < d->patterns.n && strcmp(d->patterns.v[i], pattern) != 0)
        i++;
    return i;
}

static struct model_ref ref_of(const struct host_index_claim *claim)
{
    return (struct model_ref){.kind = MODEL_DOMAIN, .ns = claim->rank.ns, .name = claim->rank.name};
}

static bool is_foreign(const struct hosts *h, const struct host_index_claim *claim)
{
    return roles_in(h->request->roles, claim->rank.ns) < ROLES_EDITOR;
}

static bool precedes(const struct host_rank *a, const struct host_rank *b)
{
    return host_rank_compare(a, b) < 0;
}

static bool take_step(struct hosts *h)
{
    return ++h->steps <= h->steps_max;
}

static bool may_warn(struct hosts *h)
{
    return h->warnings++ < WARNINGS_MAX;
}

/* --- comparing a pattern with the stored claims --- */

static bool find_cover(void *user, const struct host_index_claim *claim)
{
    struct candidate *c = user;
    const bool is_better = !is_foreign(c->hosts, claim) &&
                           (c->cover == NULL || precedes(&claim->rank, &c->cover->rank));
    if ((is_better || !c->is_claimed) &&
        host_pattern_covers(claim->pattern, c->pattern, &c->hosts->steps)) {
        c->is_claimed = true;
        c->cover = is_better ? claim : c->cover;
    }
    return take_step(c->hosts);
}

/* Returns true if the caller gains nothing against claim: it had already won or lost the hosts. A
 * new pattern may not move closer to the winner either, where it would take over once the winner's
 * priority drops. */
static bool changes_nothing(const struct candidate *c, const struct host_index_claim *claim)
{
    if (c->cover == NULL)
        return false;
    if (precedes(&c->cover->rank, &claim->rank))
        return true;
    const bool moves_up =
        c->rank.tier < c->cover->rank.tier || c->rank.priority > c->cover->rank.priority;
    return precedes(&claim->rank, &c->rank) && !c->starts_acme && !(c->is_new && moves_up);
}

static void compare_foreign(struct candidate *c, const struct host_index_claim *claim)
{
    uint64_t *steps = &c->hosts->steps;
    if (c->is_new_regex) { /* behind a claim that covers it, it would never match */
        if (c->cover == NULL && host_pattern_covers(claim->pattern, c->pattern, steps))
            c->conflict = claim;
        return;
    }
    if (changes_nothing(c, claim))
        return;
    const enum host_pattern_overlap overlap =
        host_pattern_overlaps(c->pattern, claim->pattern, steps);
    c->may_overlap = c->may_overlap || overlap != HOST_PATTERN_DISJOINT;
    if (overlap == HOST_PATTERN_OVERLAP &&
        (host_pattern_covers(claim->pattern, c->pattern, steps) ||
         host_pattern_covers(c->pattern, claim->pattern, steps)))
        c->conflict = claim;
}

/* Returns false when the search is over. */
static bool find_winner(void *user, const struct host_index_claim *claim)
{
    struct candidate *c = user;
    const bool has_lost = c->cover != NULL && str_eq(c->cover->rank.ns, c->rank.ns) &&
                          precedes(&c->cover->rank, &claim->rank);
    if (c->winner != NULL || ++c->hosts->shadow_steps > STEPS_INITIAL)
        return false;
    if (!has_lost && !str_eq(claim->rank.ns, c->rank.ns) && precedes(&claim->rank, &c->rank) &&
        host_pattern_covers(claim->pattern, c->pattern, &c->hosts->shadow_steps))
        c->winner = claim;
    return true;
}

static void compare_permitted(struct candidate *c, const struct host_index_claim *claim)
{
    const struct model_ref ref = ref_of(claim);
    const bool has_lost = c->cover != NULL && str_eq(c->cover->rank.ns, c->rank.ns) &&
                          precedes(&c->cover->rank, &claim->rank);
    if (c->loser == NULL && !has_lost && precedes(&c->rank, &claim->rank) &&
        host_pattern_overlaps(c->pattern, claim->pattern, &c->hosts->steps) ==
            HOST_PATTERN_OVERLAP &&
        change_view_entry(c->hosts->request->view, &ref) == NULL)
        c->loser = claim;
    if (change_view_entry(c->hosts->request->view, &ref) == NULL)
        (void)find_winner(c, claim);
}

static bool compare(void *user, const struct host_index_claim *claim)
{
    struct candidate *c = user;
    if (c->starts_mtls && !c->is_shadowed && !str_eq(claim->rank.ns, c->rank.ns) &&
        precedes(&claim->rank, &c->rank) &&
        (c->cover == NULL || !precedes(&c->cover->rank, &claim->rank)))
        c->is_shadowed = host_pattern_covers(claim->pattern, c->pattern, &c->hosts->steps);
    if (is_foreign(c->hosts, claim))
        compare_foreign(c, claim);
    else if (!str_eq(claim->rank.ns, c->rank.ns))
        compare_permitted(c, claim);
    return c->conflict == NULL && take_step(c->hosts);
}

static void survey(struct candidate *c)
{
    struct hosts *h = c->hosts;
    const bool has_others = host_index_namespace_count(h->index) >
                            (host_index_has_namespace(h->index, c->rank.ns) ? 1 : 0);
    h->steps_max += h->steps_max < STEPS_MAX ? PATTERN_STEPS : 0;
    if (take_step(h))
        (void)host_index_each_covering(h->index, c->pattern, find_cover, c);
    if (c->is_new && h->is_restricted && host_pattern_is_regex(c->pattern)) {
        /* One that moves to another domain of its namespace keeps its tier. */
        c->is_new_regex = c->cover == NULL || !str_eq(c->cover->rank.ns, c->rank.ns) ||
                          strcmp(c->cover->text, c->text) != 0;
        c->rank.tier = c->is_new_regex ? host_index_next_tier(h->index) : c->cover->rank.tier;
    }
    if (has_others &&
        !(take_step(h) && host_index_each_overlapping(h->index, c->pattern, compare, c)))
        c->may_overlap = h->is_restricted;
    (void)host_index_each_covering(h->requested, c->pattern, find_winner, c);
}

/* --- the hosts of "default" --- */

static bool is_disjoint(void *user, const struct host_index_claim *claim)
{
    struct candidate *c = user;
    return take_step(c->hosts) && host_pattern_overlaps(c->pattern, claim->pattern,
                                                        &c->hosts->steps) == HOST_PATTERN_DISJOINT;
}

/* Returns true if the pattern may take a host from a route of "default", and nothing grants it. */
static bool takes_from_default(struct candidate *c)
{
    struct hosts *h = c->hosts;
    if (!c->is_new || c->is_claimed || str_eq(c->rank.ns, STR("default")))
        return false;
    if (!str_eq(h->checked_ns, c->rank.ns)) {
        h->checked_ns = c->rank.ns;
        h->is_granted = change_allowed_hosts_is_set(h->request->view, c->rank.ns);
    }
    if (h->is_granted)
        return false;
    if (h->of_default == NULL)
        h->of_default = default_hosts_index(change_view_read(h->request->view), h->has_fallback);
    return !host_index_each_overlapping(h->of_default, c->pattern, is_disjoint, c);
}

/* Returns false after rejecting the pattern. An editor of "default" only gets a warning. */
static bool check_default(struct candidate *c)
{
    struct hosts *h = c->hosts;
    struct change_result *result = h->request->result;
    const bool may_take = roles_in(h->request->roles, STR("default")) >= ROLES_EDITOR;
    if ((may_take && !h->has_fallback) || !takes_from_default(c))
        return true;
    if (!may_take) {
        (void)err_set_reason(&result->error, ERR_REASON_HOST_CONFLICT,
                             "%s: %s: %.80s would take hosts that namespace default serves: ask a "
                             "global admin to add it to allowedHosts of namespace %.*s",
                             c->part->label.p, c->field, c->text, STR_ARG(c->rank.ns));
    } else if (may_warn(h)) {
        change_check_problem(&result->warnings, c->part->path, c->field,
                             "%s: %.80s claims hosts that namespace default served by fallback",
                             c->part->label.p, c->text);
    }
    return may_take;
}

/* --- the decision --- */

static void reject(const struct candidate *c)
{
    const struct change_hosts_request *r = c->hosts->request;
    char other[MODEL_LABEL_SIZE] = "a domain of another namespace";
    if (c->conflict != NULL) {
        const struct model_ref ref = ref_of(c->conflict);
        if (roles_allow(r->roles, &ref, ROLES_READ))
            model_ref_label(&ref, other);
    }
    (void)err_set_reason(
        &r->result->error, ERR_REASON_HOST_CONFLICT,
        "%s: %s: %.80s %s %s; this needs the role editor in that namespace too: choose "
        "other hosts, or ask an admin",
        c->part->label.p, c->field, c->text,
        c->conflict != NULL ? "overlaps" : "could take hosts from", other);
}

static void warn_of_winner(const struct candidate *c)
{
    const struct host_rank *rank = &c->winner->rank;
    change_check_problem(&c->hosts->request->result->warnings, c->part->path, c->field,
                         "%s: %.80s gets no requests: domain %.*s/%.*s (%.80s) takes them; set a "
                         "priority above %lld",
                         c->part->label.p, c->text, STR_ARG(rank->ns), STR_ARG(rank->name),
                         c->winner->text, (long long)rank->priority);
}

static void warn(const struct candidate *c, bool is_lowered)
{
    struct hosts *h = c->hosts;
    struct model_problems *warnings = &h->request->result->warnings;
    const char *label = c->part->label.p;
    if (is_lowered && may_warn(h)) {
        change_check_problem(warnings, c->part->path, c->field,
                             "%s: %.80s ranks below the domains of other namespaces, whatever its "
                             "priority, because it may overlap them",
                             label, c->text);
    }
    if (c->is_lifted && may_warn(h)) {
        change_check_problem(warnings, c->part->path, c->field,
                             "%s: %.80s no longer ranks below the domains of other namespaces, and "
                             "may take their hosts",
                             label, c->text);
    }
    if (c->loser != NULL && !is_lowered && may_warn(h)) {
        change_check_problem(
            warnings, c->part->path, c->field,
            "%s: %.80s takes hosts from domain %.*s/%.*s (%.80s), whose routes and "
            "clientCa no longer apply to them",
            label, c->text, STR_ARG(c->loser->rank.ns), STR_ARG(c->loser->rank.name),
            c->loser->text);
    }
    if (c->is_shadowed && may_warn(h)) {
        change_check_problem(warnings, c->part->path, c->field,
                             "%s: clientCa does not apply to %.80s: a domain of another namespace "
                             "ranks first and serves these hosts",
                             label, c->text);
    }
    if (c->winner != NULL && !c->is_shadowed && may_warn(h))
        warn_of_winner(c);
}

/* Rejects the pattern or assigns its tier. */
static void decide(struct candidate *c)
{
    struct hosts *h = c->hosts;
    survey(c);
    if (c->conflict != NULL || (c->may_overlap && !c->is_new)) {
        reject(c);
        return;
    }
    if (!check_default(c))
        return;
    const bool is_lowered = c->may_overlap || c->is_new_regex;
    if (is_lowered)
        c->rank.tier = host_index_next_tier(h->index);
    warn(c, is_lowered);
}

/* Returns a pattern's tier before the comparison. at is its index in the stored domain. */
static int64_t initial_tier(const struct hosts *h, const struct change_part *part, size_t i,
                            size_t at)
{
    const struct model_domain *d = &part->resource->domain;
    const struct model_domain *before = part->before != NULL ? &part->before->domain : NULL;
    if (!h->is_restricted && part->resource->was_stored)
        return model_domain_tier(d, i);
    /* Raising the priority is a decision on the order, by a caller who may make it. */
    if (before == NULL || (!h->is_restricted && d->priority > before->priority))
        return 0;
    return model_domain_tier(before, at);
}

static int64_t check_pattern(struct hosts *h, const struct change_part *part, size_t i)
{
    const struct model_domain *d = &part->resource->domain;
    const struct model_domain *before = part->before != NULL ? &part->before->domain : NULL;
    const size_t at = before != NULL ? change_hosts_position(before, d->patterns.v[i]) : 0;
    struct candidate c = {
        .hosts = h,
        .part = part,
        .text = d->patterns.v[i],
        .rank = {initial_tier(h, part, i, at), d->priority, part->ref.name, part->ref.ns},
        .is_new = before == NULL || at == before->patterns.n,
    };
    c.is_lifted = before != NULL && c.rank.tier < model_domain_tier(before, at);
    c.starts_acme = d->acme && (before == NULL || c.is_new || !before->acme);
    c.starts_mtls =
        d->client_ca[0] != '\0' && (before == NULL || c.is_new || before->client_ca[0] == '\0');
    const bool gains = before == NULL || c.is_new || c.starts_acme || c.starts_mtls ||
                       d->priority > before->priority || c.is_lifted;
    (void)snprintf(c.field, sizeof(c.field), "patterns[%zu]", i);
    if (gains && host_pattern_create(str_of(c.text), &c.pattern, NULL) == ERR_OK)
        decide(&c);
    host_pattern_destroy(c.pattern);
    return c.rank.tier;
}

static void check_domain(struct hosts *h, const struct change_part *part)
{
    struct model_domain *d = &part->resource->domain;
    struct model_ints tiers = {0};
    bool any = false;
    for (size_t i = 0; i < d->patterns.n && h->request->result->error.code == ERR_OK; i++) {
        const int64_t tier = check_pattern(h, part, i);
        vec_push(&tiers, tier);
        any = any || tier > 0;
    }
    if (!any)
        vec_finish(&tiers);
    vec_finish(&d->pattern_tiers);
    d->pattern_tiers = tiers;
}

/* --- the limit of scanned patterns --- */

static json_int_t count_scanned(const struct model_resource *r)
{
    json_int_t n = 0;
    for (size_t i = 0; r != NULL && i < r->domain.patterns.n; i++) {
        struct host_pattern *p = NULL;
        if (r->domain.patterns.v[i][0] == '/') /* a regular expression: no need to compile it */
            n++;
        else if (host_pattern_create(str_of(r->domain.patterns.v[i]), &p, NULL) == ERR_OK)
            n += host_pattern_is_scanned(p);
        host_pattern_destroy(p);
    }
    return n;
}

/* A namespace that already exceeds the limit may change, but not grow. */
static void check_scanned(const struct hosts *h)
{
    const struct change_hosts_request *r = h->request;
    json_t *added = json_object(); /* by namespace */
    for (size_t i = 0; i < r->n; i++) {
        const struct change_part *part = &r->parts[i];
        if (part->ref.kind != MODEL_DOMAIN || !change_hosts_is_written(r, part))
            continue;
        const struct str name = part->ref.ns;
        const json_int_t sum = json_integer_value(json_object_getn(added, name.p, name.len)) +
                               count_scanned(part->resource) - count_scanned(part->before);
        (void)json_object_setn_new(added, name.p, name.len, json_integer(sum));
    }
    json_each_member (ns, count, added) {
        const json_int_t more = json_integer_value(count);
        const size_t all = host_index_scanned_count(h->index, str_of(ns)) + (size_t)more;
        if (more > 0 && all > CHANGE_HOSTS_SCANNED_MAX) {
            change_check_problem(&r->result->problems, "", "patterns",
                                 "namespace %s would have %zu host patterns other than exact hosts "
                                 "and *.suffix; the limit is %d",
                                 ns, all, CHANGE_HOSTS_SCANNED_MAX);
        }
    }
    json_decref(added);
}

/* --- the request --- */

static bool is_domain_put(const struct change_hosts_request *r, const struct change_part *part)
{
    return change_part_is(part, CHANGE_PUT, MODEL_DOMAIN) && change_hosts_is_written(r, part);
}

static bool has_fallback(const struct hosts *h)
{
    const struct change_hosts_request *r = h->request;
    if (!r->default_namespace || host_index_has_namespace(h->index, STR("default")))
        return false;
    for (size_t i = 0; i < r->n; i++) {
        if (is_domain_put(r, &r->parts[i]) && str_eq(r->parts[i].ref.ns, STR("default")))
            return false;
    }
    return store_has_prefix(change_view_read(r->view), STORE_RESOURCES, STR("route\0default\0"));
}

/* The response shows the resource of the part, also if nothing is written. */
static void show_stored_tiers(const struct change_part *part)
{
    struct model_ints *tiers = &part->resource->domain.pattern_tiers;
    vec_finish(tiers);
    for (size_t i = 0; i < part->before->domain.pattern_tiers.n; i++)
        vec_push(tiers, part->before->domain.pattern_tiers.v[i]);
}

/* A tier is decided later for a restricted caller, and may be for a domain that has one. */
static struct host_index *index_request(const struct hosts *h)
{
    struct host_index *index = host_index_create();
    for (size_t i = 0; i < h->request->n && !h->is_restricted; i++) {
        const struct change_part *part = &h->request->parts[i];
        if (change_part_is(part, CHANGE_PUT, MODEL_DOMAIN) &&
            (part->before == NULL || part->before->domain.pattern_tiers.n == 0))
            host_index_add(index, (struct str){(const char *)&i, sizeof(i)},
                           &part->resource->domain);
    }
    return index;
}

void change_hosts_check(const struct change_hosts_request *r)
{
    bool any = false;
    for (size_t i = 0; i < r->n; i++) {
        any = any || is_domain_put(r, &r->parts[i]);
        if (change_part_is(&r->parts[i], CHANGE_PUT, MODEL_DOMAIN) && r->parts[i].same)
            show_stored_tiers(&r->parts[i]);
    }
    if (!any || r->is_restore)
        return;
    struct hosts h = {
        .request = r,
        .index = change_claims_get(r->claims, change_view_read(r->view)),
        .is_restricted = roles_everywhere(r->roles) < ROLES_EDITOR,
        .steps_max = STEPS_INITIAL,
    };
    h.has_fallback = has_fallback(&h);
    h.requested = index_request(&h);
    if (h.is_restricted) {
        change_claims_guard(r->claims, r->view);
        check_scanned(&h);
    }
    for (size_t i = 0; i < r->n && r->result->problems.n == 0; i++) {
        if (r->result->error.code == ERR_OK && is_domain_put(r, &r->parts[i]))
            check_domain(&h, &r->parts[i]);
    }
    host_index_destroy(h.requested);
    host_index_destroy(h.of_default);
}
