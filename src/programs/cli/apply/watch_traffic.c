#include "programs/cli/apply/watch_traffic.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/verdict.h"
#include "core/codec/json/json_access.h"
#include "programs/cli/apply/watch_guards.h"
#include "programs/cli/client/api_call.h"
#include "programs/cli/client/api_query.h"
#include "programs/cli/term/diag.h"

enum { PATH_SIZE = 96, HISTORIES_MAX = 100, LISTED_MAX = 10 };

#define SERVER MODEL_KIND_COUNT

enum { QUERY_MAX = 4096 };

/* A new module adds CPU time on purpose, and a new guard rejections. */
static const struct verdict_limits LIMITS = {
    .max_errors = 5,
    .max_cpu = 300,
    .only_warns = {[VERDICT_REJECTIONS] = true, [VERDICT_CPU] = true},
};

/* The requests of one poll, or of one past minute. */
struct period {
    uint32_t requests;
    uint32_t counts[VERDICT_STATUS_RULES];
    double latency_ms;
    double cpu_us; /* per request */
};

struct periods {
    VEC_OF(struct period);
};

/* A row of the statistics. */
struct subject {
    enum model_kind kind;
    char *ns;
    char *name;
    char *label;
    bool is_changed;
    unsigned reported; /* as verdict.broken */
    uint64_t requests; /* since the change */
    /* The 4xx that the last failures gained in this poll. Statistics count only their sum. */
    uint64_t failures[VERDICT_STATUS_RULES];
    struct periods before;
    struct periods after;
};

struct watch_traffic {
    struct client *client;
    VEC_OF(struct subject *);
    json_t *indexes;        /* by label */
    json_t *failure_counts; /* of the last failures at the previous poll, by namespace or "" */
    bool is_by_namespace;   /* the account lacks a role in all namespaces */
    bool is_applied;
    bool rejects_more;
};

/* --- subjects --- */

static void label_of(const struct model_ref *ref, char out[MODEL_LABEL_SIZE])
{
    if (ref->kind == SERVER)
        (void)snprintf(out, MODEL_LABEL_SIZE, "server");
    else
        model_ref_label(ref, out);
}

static struct subject *find(const struct watch_traffic *t, struct model_ref ref)
{
    char label[MODEL_LABEL_SIZE];
    label_of(&ref, label);
    const json_t *index = json_object_get(t->indexes, label);
    return index != NULL && t->n > 0 ? t->v[json_integer_value(index)] : NULL;
}

static struct subject *add(struct watch_traffic *t, struct model_ref ref)
{
    char label[MODEL_LABEL_SIZE];
    struct subject *s = find(t, ref);
    if (s != NULL)
        return s;
    label_of(&ref, label);
    s = mem_alloc(sizeof(*s));
    *s = (struct subject){.kind = ref.kind,
                          .ns = mem_dup(ref.ns.p, ref.ns.len),
                          .name = mem_dup(ref.name.p, ref.name.len),
                          .label = mem_strdup(label)};
    json_put_int(t->indexes, label, (json_int_t)t->n);
    vec_push(t, s);
    return s;
}

static struct model_ref namespace_of(struct str name)
{
    return (struct model_ref){.kind = name.len > 0 ? MODEL_NAMESPACE : SERVER, .name = name};
}

/* A resource without statistics of its own counts as a change of its namespace. */
static void add_change(struct watch_traffic *t, const json_t *change)
{
    const struct model_ref ref = watch_guards_ref(change);
    const bool is_deleted = str_eq(json_text_member(change, "action"), STR("delete"));
    struct subject *s = add(t, namespace_of(json_text_member(change, "namespace")));
    if (!is_deleted &&
        (ref.kind == MODEL_ROUTE || ref.kind == MODEL_SERVICE || ref.kind == MODEL_MODULE))
        s = add(t, ref);
    s->is_changed = true;
    if (ref.kind == MODEL_DOMAIN || (ref.kind == MODEL_NAMESPACE && is_deleted))
        (void)add(t, namespace_of(STR(""))); /* requests may leave the namespace */
}

struct watch_traffic *watch_traffic_create(struct client *c, const json_t *changes)
{
    struct watch_traffic *t = mem_alloc(sizeof(*t));
    *t = (struct watch_traffic){
        .client = c, .indexes = json_object(), .failure_counts = json_object()};
    for (size_t i = 0; i < json_array_size(changes); i++)
        add_change(t, json_array_get(changes, i));
    return t;
}

void watch_traffic_destroy(struct watch_traffic *t)
{
    for (size_t i = 0; i < t->n; i++) {
        struct subject *s = t->v[i];
        vec_finish(&s->before);
        vec_finish(&s->after);
        free(s->ns);
        free(s->name);
        free(s->label);
        free(s);
    }
    vec_finish(t);
    json_decref(t->indexes);
    json_decref(t->failure_counts);
    free(t);
}

/* Returns NULL unless it is watched. Each route of a watched namespace is. */
static struct subject *watched(struct watch_traffic *t, struct model_ref ref)
{
    const bool is_route = ref.kind == MODEL_ROUTE && ref.ns.len > 0 && ref.name.len > 0;
    return is_route && find(t, namespace_of(ref.ns)) != NULL ? add(t, ref) : find(t, ref);
}

/* Services and modules only show whether the change had traffic: a retry may hide their errors. */
static bool gets_verdict(const struct subject *s)
{
    return s->kind != MODEL_SERVICE && s->kind != MODEL_MODULE;
}

/* --- measuring --- */

static uint32_t count_of(const json_t *object, const char *name)
{
    return (uint32_t)json_get_int(object, name);
}

static void add_failure(struct watch_traffic *t, const json_t *f, const json_t *before,
                        json_t *counts)
{
    const enum verdict_rule rule = verdict_rule_of(count_of(f, "status"));
    const struct model_ref route = {.kind = MODEL_ROUTE,
                                    .ns = json_text_member(f, "namespace"),
                                    .name = json_text_member(f, "route")};
    json_t *key = json_sprintf("%.*s %.*s %u %.*s", STR_ARG(json_text_member(f, "node")),
                               STR_ARG(json_text_member(f, "firstTime")), count_of(f, "status"),
                               STR_ARG(json_text_member(f, "path")));
    const uint32_t count = count_of(f, "count");
    const uint32_t seen = count_of(before, json_string_value(key));
    json_put_int(counts, json_string_value(key), count);
    json_decref(key);
    struct subject *all[] = {watched(t, route), find(t, namespace_of(STR(""))),
                             route.ns.len > 0 ? find(t, namespace_of(route.ns)) : NULL};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        if (all[i] != NULL && rule != VERDICT_RULES && count > seen)
            all[i]->failures[rule] += count - seen;
    }
}

/* ns is NULL for all namespaces, here and below. */
static enum exit_status read_failures(struct watch_traffic *t, const char *ns)
{
    const struct api_query_parameter query[] = {
        {"status", "4xx"}, {"limit", "1000"}, {"namespace", ns}, {NULL, NULL}};
    const char *key = ns != NULL ? ns : "";
    struct client_response response = {0};
    const enum exit_status status = api_query_get(t->client, "/api/v1/failures", query, &response);
    if (status != EXIT_STATUS_OK)
        return status;
    const json_t *list = json_object_get(response.json, "data");
    json_t *counts = json_object();
    for (size_t i = 0; i < t->n; i++)
        memset(t->v[i]->failures, 0, sizeof(t->v[i]->failures));
    for (size_t i = 0; i < json_array_size(list); i++)
        add_failure(t, json_array_get(list, i), json_object_get(t->failure_counts, key), counts);
    json_put(t->failure_counts, key, counts);
    client_response_finish(&response);
    return EXIT_STATUS_OK;
}

/* Any doubt favors the change. A row has no histogram, so the latency is its median or its mean,
 * whichever does. 4xx of unknown status count as other 4xx before it, and as rejections after it. */
static struct period period_of(const json_t *row, const uint64_t *failures, bool is_applied)
{
    const json_t *latency = json_object_get(row, "latencyMs");
    const double median = json_get_number(latency, "p50");
    const double mean = json_get_number(latency, "mean");
    const uint32_t all_4xx = count_of(json_object_get(row, "responses"), "4xx");
    const uint64_t known = failures[VERDICT_CLIENT_ERRORS] + failures[VERDICT_REJECTIONS];
    struct period p = {.requests = count_of(row, "requests"),
                       .latency_ms = is_applied ? fmin(median, mean) : fmax(median, mean)};
    p.counts[VERDICT_ERRORS] = count_of(row, "errors");
    if (known > 0)
        p.counts[VERDICT_REJECTIONS] = (uint32_t)(all_4xx * failures[VERDICT_REJECTIONS] / known);
    else if (is_applied)
        p.counts[VERDICT_REJECTIONS] = all_4xx;
    p.counts[VERDICT_CLIENT_ERRORS] = all_4xx - p.counts[VERDICT_REJECTIONS];
    p.cpu_us = json_get_number(row, "processorMs") * US_PER_MS / fmax(p.requests, 1);
    return p;
}

static uint64_t requests_in(const struct periods *all)
{
    uint64_t n = 0;
    for (size_t i = 0; i < all->n; i++)
        n += all->v[i].requests;
    return n;
}

static void add_row(struct watch_traffic *t, enum model_kind kind, const json_t *row)
{
    const struct model_ref ref = {.kind = kind,
                                  .ns = json_text_member(row, "namespace"),
                                  .name = json_text_member(row, "name")};
    struct subject *s = watched(t, ref);
    if (s == NULL || count_of(row, "requests") == 0)
        return;
    const struct period p = period_of(row, s->failures, t->is_applied);
    struct periods *to = t->is_applied ? &s->after : &s->before;
    vec_push(to, p);
    s->requests += t->is_applied ? p.requests : 0;
    while (requests_in(to) - to->v[0].requests >= VERDICT_WINDOW)
        memmove(to->v, to->v + 1, --to->n * sizeof(*to->v));
}

static void add_rows(struct watch_traffic *t, enum model_kind kind, const json_t *rows)
{
    for (size_t i = 0; i < json_array_size(rows); i++)
        add_row(t, kind, json_array_get(rows, i));
}

static enum exit_status poll_one(struct watch_traffic *t, const char *ns, unsigned seconds)
{
    struct buf path;
    struct client_response response = {0};
    buf_init(&path, QUERY_MAX);
    (void)!(buf_addf(&path, "/api/v1/stats?nodes=all&sort=requests&seconds=%u", seconds) &&
            api_query_add(&path, "namespace", ns));
    const struct client_request get = {
        .method = "GET", .path = buf_cstr(&path), .expected_s = seconds};
    enum exit_status status = api_call_send(t->client, &get, &response);
    buf_finish(&path);
    const json_t *data = json_object_get(response.json, "data");
    const json_t *total = ns == NULL ? json_object_get(data, "server")
                                     : json_array_get(json_object_get(data, "namespaces"), 0);
    if (count_of(json_object_get(total, "responses"), "4xx") > 0)
        status = read_failures(t, ns);
    if (status == EXIT_STATUS_OK) {
        if (ns == NULL)
            add_row(t, SERVER, total);
        add_rows(t, MODEL_NAMESPACE, json_object_get(data, "namespaces"));
        add_rows(t, MODEL_ROUTE, json_object_get(data, "routes"));
        add_rows(t, MODEL_SERVICE, json_object_get(data, "services"));
        add_rows(t, MODEL_MODULE, json_object_get(data, "modules"));
    }
    client_response_finish(&response);
    return status;
}

/* Each namespace gets its turn. The rules compare shares of requests, so a sample suffices. */
enum exit_status watch_traffic_poll(struct watch_traffic *t, unsigned seconds)
{
    enum exit_status status = t->is_by_namespace ? EXIT_STATUS_OK : poll_one(t, NULL, seconds);
    for (size_t i = 0; t->is_by_namespace && status == EXIT_STATUS_OK && i < t->n; i++) {
        if (t->v[i]->kind != MODEL_NAMESPACE)
            continue;
        status = read_failures(t, t->v[i]->name); /* those of the other turns do not count */
        if (status == EXIT_STATUS_OK)
            status = poll_one(t, t->v[i]->name, seconds);
    }
    return status;
}

static bool reads_all_namespaces(const struct watch_traffic *t)
{
    const struct client_request get = {.method = "GET", .path = "/api/v1/stats/server"};
    struct client_response response = {0};
    const bool is_forbidden =
        client_send(t->client, &get, &response) == EXIT_STATUS_OK && response.status == 403;
    client_response_finish(&response);
    return !is_forbidden;
}

/* Replaces a small baseline with the last minutes of one node, if those have more requests. */
static void read_history(const struct watch_traffic *t, struct subject *s)
{
    const struct api_query_parameter query[] = {{"minutes", "15"},
                                                {"namespace", s->ns[0] != '\0' ? s->ns : NULL},
                                                {"name", s->name[0] != '\0' ? s->name : NULL},
                                                {NULL, NULL}};
    char path[PATH_SIZE];
    struct client_response response = {0};
    struct periods past = {0};
    (void)snprintf(path, sizeof(path), "/api/v1/stats/%s",
                   s->kind == SERVER ? "server" : model_kind_name(s->kind));
    if (api_query_try(t->client, path, query, &response) != EXIT_STATUS_OK)
        return;
    const json_t *minutes = json_object_get(json_object_get(response.json, "data"), "minutes");
    for (size_t i = json_array_size(minutes); i > 0 && requests_in(&past) < VERDICT_REQUESTS_MIN;
         i--)
        vec_push(&past, period_of(json_array_get(minutes, i - 1), s->failures, false));
    if (requests_in(&past) > requests_in(&s->before)) {
        vec_finish(&s->before);
        s->before = past;
    } else {
        vec_finish(&past);
    }
    client_response_finish(&response);
}

/* Failures just before the change are not its fault, and good minutes must not dilute them. */
static bool needs_history(const struct subject *s)
{
    if (s->before.n == 0)
        return true;
    const struct period *p = &s->before.v[0];
    const uint32_t failed = p->counts[VERDICT_ERRORS] + p->counts[VERDICT_CLIENT_ERRORS];
    return p->requests < VERDICT_REQUESTS_MIN && 2 * failed < p->requests;
}

enum exit_status watch_traffic_baseline(struct watch_traffic *t, unsigned seconds)
{
    size_t histories = 0;
    t->is_by_namespace = !reads_all_namespaces(t);
    enum exit_status status = t->is_by_namespace ? EXIT_STATUS_OK : read_failures(t, NULL);
    if (status == EXIT_STATUS_OK)
        status = watch_traffic_poll(t, seconds);
    for (size_t i = 0; status == EXIT_STATUS_OK && i < t->n; i++) {
        if (gets_verdict(t->v[i]) && needs_history(t->v[i]) && histories++ < HISTORIES_MAX)
            read_history(t, t->v[i]);
    }
    t->is_applied = true;
    return status;
}

/* --- verdicts --- */

static void sum(const struct periods *all, struct verdict_side *side)
{
    for (size_t i = 0; i < all->n; i++) {
        const struct period *p = &all->v[i];
        side->requests += p->requests;
        for (size_t k = 0; k < VERDICT_STATUS_RULES; k++)
            side->counts[k] += p->counts[k];
        verdict_add_times(side, p->requests, verdict_bucket((uint64_t)(p->latency_ms * US_PER_MS)),
                          p->cpu_us);
    }
    side->own_errors = side->counts[VERDICT_ERRORS];
}

static struct verdict verdict_on(const struct subject *s)
{
    struct verdict_input in = {.has_stable_traffic = requests_in(&s->before) > 0};
    struct verdict_limits limits = LIMITS;
    sum(&s->before, &in.stable);
    sum(&s->after, &in.candidate);
    if (in.stable.cpu_us <= 0) /* past minutes have none */
        limits.max_cpu = 0;
    return verdict_of(&in, &limits);
}

bool watch_traffic_is_bad(struct watch_traffic *t)
{
    bool is_bad = false;
    for (size_t i = 0; i < t->n; i++) {
        struct subject *s = t->v[i];
        if (!gets_verdict(s) || s->requests == 0)
            continue;
        const struct verdict v = verdict_on(s);
        if (v.level == VERDICT_BAD || (v.broken & ~s->reported) != 0)
            diag_note("%s%s: %s", v.level == VERDICT_BAD ? "" : "warning: ", s->label, v.text);
        s->reported |= v.broken;
        t->rejects_more |= (v.broken & 1U << VERDICT_REJECTIONS) != 0;
        is_bad |= v.level == VERDICT_BAD;
    }
    return is_bad;
}

bool watch_traffic_rejects_more(const struct watch_traffic *t)
{
    return t->rejects_more;
}

bool watch_traffic_is_enough(const struct watch_traffic *t)
{
    size_t idle = 0;
    bool has_changed_traffic = false;
    bool has_verdict = false;
    for (size_t i = 0; i < t->n; i++) {
        const struct subject *s = t->v[i];
        if (s->requests >= VERDICT_REQUESTS_MIN) {
            has_changed_traffic |= s->is_changed;
            has_verdict |= gets_verdict(s);
        } else if (s->is_changed && idle++ < LISTED_MAX) {
            diag_note("%s: %llu requests, and a verdict needs %d", s->label,
                      (unsigned long long)s->requests, VERDICT_REQUESTS_MIN);
        }
    }
    if (idle > LISTED_MAX)
        diag_note("%zu more changed resources had too few requests", idle - LISTED_MAX);
    return has_changed_traffic && has_verdict;
}
