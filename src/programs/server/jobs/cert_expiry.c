/* Any change to a domain, service or listener triggers a full scan, in batches so that the control
 * process stays responsive. With thousands of resources a scan takes a while, so the next one waits
 * for a multiple of its duration. */
#include "programs/server/jobs/cert_expiry.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/file/config.h"
#include "config/model/fields/fields.h"
#include "config/model/model.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "core/codec/json/json_access.h"
#include "core/codec/prometheus.h"
#include "core/codec/x509/certificate.h"
#include "core/codec/x509/certificate_list.h"
#include "core/codec/x509/certificate_request.h"
#include "core/io/timeout.h"
#include "state/change/kv/system_entries.h"
#include "state/commit/engine.h"
#include "state/commit/job.h"
#include "state/store/store.h"

enum {
    SHOWN_MAX = 100,
    LOGGED_MAX = 20, /* log lines per report */
    BATCH = 50,
    BATCH_PAUSE_MS = 1,
    PAUSE_FACTOR = 20, /* pause between scans, as a multiple of the scan time */
    WARN_DAYS = 30,
};

/* Store key prefixes of the resource kinds that can have certificates; domains first. */
static const struct str kinds[] = {
    {"domain", sizeof("domain")}, {"service", sizeof("service")}, {"listener", sizeof("listener")}};

struct expiry {
    char *name; /* "proxy.tls", "domain default/shop", "service default/stock" */
    int64_t ends_ms;
    int64_t warn_from_ms; /* log warnings from this time on */
    size_t ns_len;        /* of the namespace in name */
};

struct expiry_list {
    VEC_OF(struct expiry);
};

struct cert_expiry {
    struct store *store;
    const struct config *config;
    struct expiry_list current; /* last complete scan, sorted by expiry */
    struct expiry_list found;   /* results of the scan in progress */
    struct store_read *snapshot;
    size_t kind;     /* index of the kind being scanned */
    struct buf next; /* key to resume at; empty: the start */
    struct timeout read;
    struct timeout day;
    uint64_t busy_ns; /* time spent in the last scan */
    uint64_t ended_ns;
    uint32_t left; /* resources left in this batch */
    bool more;     /* more resources follow this batch */
    bool scanning;
    bool rescan; /* something changed during the scan */
};

static void clear(struct expiry_list *list)
{
    for (size_t i = 0; i < list->n; i++)
        free(list->v[i].name);
    vec_finish(list);
    *list = (struct expiry_list){0};
}

static void add(struct cert_expiry *x, const char *name, struct str cert)
{
    int64_t ends_ms = 0;
    if (certificate_read_expiry(cert, &ends_ms))
        vec_push(&x->found, ((struct expiry){mem_strdup(name), ends_ms,
                                             ends_ms - (int64_t)WARN_DAYS * MS_PER_DAY, 0}));
}

/* An ACME certificate is renewed when a third of its lifetime is left, so warn only at a sixth. */
static void add_acme(struct cert_expiry *x, const char *name, struct str key)
{
    enum { SIXTH = 6 };
    struct certificate_request_renewal_info facts;
    json_t *c = system_entries_get(x->snapshot, SYSTEM_ENTRIES_CERTIFICATE, key, NULL);
    if (certificate_request_renewal_info(json_text_member(c, "cert"), &facts)) {
        vec_push(&x->found,
                 ((struct expiry){
                     mem_strdup(name), facts.not_after_ms,
                     facts.not_after_ms - (facts.not_after_ms - facts.not_before_ms) / SIXTH, 0}));
    }
    json_decref(c);
}

static void add_listener(struct cert_expiry *x, const char *name, const struct config_tls *t)
{
    if (t->enabled)
        add(x, name, str_of(t->cert));
}

/* Of a listener's several certificates, the one that expires first stands for all. */
static struct str first_to_expire(struct str chains, struct str keys)
{
    struct certificate_list list = {0};
    struct str first = chains;
    struct err e = {0};
    int64_t first_ms = INT64_MAX;
    if (certificate_list_split(chains, keys, &list, &e) != ERR_OK || list.n == 1)
        return chains;
    for (size_t i = 0; i < list.n; i++) {
        int64_t ends_ms = 0;
        if (certificate_read_expiry(list.v[i].chain, &ends_ms) && ends_ms < first_ms) {
            first = list.v[i].chain;
            first_ms = ends_ms;
        }
    }
    return first;
}

static bool on_resource(void *user, struct str key, struct str value)
{
    struct cert_expiry *x = user;
    struct model_ref ref;
    struct err e = {0};
    char label[MODEL_LABEL_SIZE];
    if (x->left == 0) {
        x->more = true;
        buf_clear(&x->next);
        (void)!buf_add(&x->next, key); /* store keys always fit */
        return false;
    }
    x->left--;
    json_t *resource = json_text_parse(store_value_json(value), &e);
    if (model_key_parse(key, &ref)) {
        const char *field = fields_private_key(ref.kind)->certificate;
        const struct str cert = json_text_member(resource, field);
        const size_t before = x->found.n;
        model_ref_label(&ref, label);
        if (cert.len > 0 && ref.kind == MODEL_LISTENER)
            add(x, label, first_to_expire(cert, json_text_member(resource, "key")));
        else if (cert.len > 0)
            add(x, label, cert);
        else if (json_get_bool(resource, "acme"))
            add_acme(x, label, key);
        if (x->found.n > before)
            x->found.v[before].ns_len = ref.ns.len;
    }
    json_decref(resource);
    return true;
}

static int by_expiry(const void *a, const void *b)
{
    const struct expiry *x = a;
    const struct expiry *y = b;
    const int order = (x->ends_ms > y->ends_ms) - (x->ends_ms < y->ends_ms);
    return order != 0 ? order : strcmp(x->name, y->name);
}

/* Logging. */

static void log_expiry(const struct expiry *e, int64_t now_ms)
{
    char when[NOW_RFC3339_SIZE];
    now_rfc3339(e->ends_ms, when);
    if (e->ends_ms <= now_ms)
        log_error("tls", "the certificate of %s expired at %s", e->name, when);
    else
        log_warn("tls", "the certificate of %s expires in %d days, at %s", e->name,
                 (int)((e->ends_ms - now_ms) / MS_PER_DAY), when);
}

/* Logs the certificates in list that expire soon, except those in logged. */
static void log_expiring(const struct expiry_list *list, const struct expiry_list *logged)
{
    const int64_t now_ms = now_wall_ms();
    size_t n = 0;
    size_t k = 0;
    for (size_t i = 0; i < list->n; i++) {
        const struct expiry *e = &list->v[i];
        if (e->ends_ms >= now_ms + (int64_t)WARN_DAYS * MS_PER_DAY)
            break;
        while (k < logged->n && by_expiry(&logged->v[k], e) < 0)
            k++;
        if ((k < logged->n && by_expiry(&logged->v[k], e) == 0) || e->warn_from_ms > now_ms)
            continue;
        if (n++ < LOGGED_MAX)
            log_expiry(e, now_ms);
    }
    if (n > LOGGED_MAX)
        log_warn("tls", "%zu more certificates have expired or expire within %d days",
                 n - LOGGED_MAX, WARN_DAYS);
}

static void on_day(struct timeout *t)
{
    const struct cert_expiry *x = container_of(t, struct cert_expiry, day);
    log_expiring(&x->current, &(struct expiry_list){0});
    timeout_set(t, MS_PER_DAY);
}

/* Scanning. */

static void begin_scan(struct cert_expiry *x)
{
    x->scanning = true;
    x->rescan = false;
    x->busy_ns = 0;
    x->kind = 0;
    buf_clear(&x->next);
    clear(&x->found);
    add_listener(x, "proxy.tls", &x->config->proxy.tls);
    add_listener(x, "admin.tls", &x->config->admin.tls);
}

static void schedule_scan(struct cert_expiry *x)
{
    const uint64_t rest_ns = x->busy_ns * PAUSE_FACTOR;
    const uint64_t passed_ns = now_mono_ns() - x->ended_ns;
    timeout_set(&x->read,
                passed_ns < rest_ns ? (rest_ns - passed_ns) / NS_PER_MS + 1 : BATCH_PAUSE_MS);
}

static void finish_scan(struct cert_expiry *x)
{
    if (x->found.n > 0)
        qsort(x->found.v, x->found.n, sizeof(*x->found.v), by_expiry);
    log_expiring(&x->found, &x->current);
    clear(&x->current);
    x->current = x->found;
    x->found = (struct expiry_list){0};
    x->scanning = false;
    x->ended_ns = now_mono_ns();
    if (x->rescan)
        schedule_scan(x);
}

static void on_scan_timer(struct timeout *t)
{
    struct cert_expiry *x = container_of(t, struct cert_expiry, read);
    struct store_read *read = NULL;
    struct err e = {0};
    const uint64_t began_ns = now_mono_ns();
    if (!x->scanning)
        begin_scan(x);
    if (store_read_begin(x->store, &read, &e) != ERR_OK) {
        log_warn("tls", "cannot read certificates: %s", e.msg);
        finish_scan(x);
        return;
    }
    x->left = BATCH;
    x->more = false;
    x->snapshot = read;
    store_each(read, STORE_RESOURCES, kinds[x->kind], buf_str(&x->next), on_resource, x);
    if (store_read_end(read, &e) != ERR_OK)
        log_warn("tls", "cannot read certificates: %s", e.msg);
    if (!x->more) {
        buf_clear(&x->next);
        x->more = ++x->kind < ARRAY_LEN(kinds);
    }
    x->busy_ns += now_mono_ns() - began_ns;
    if (x->more)
        timeout_set(t, BATCH_PAUSE_MS);
    else
        finish_scan(x);
}

struct cert_expiry *cert_expiry_create(struct loop *loop, struct store *store,
                                       const struct config *c)
{
    struct cert_expiry *x = mem_alloc(sizeof(*x));
    *x = (struct cert_expiry){.store = store, .config = c};
    buf_init(&x->next, STORE_KEY_MAX);
    timeout_init(&x->read, loop, on_scan_timer);
    timeout_init(&x->day, loop, on_day);
    timeout_set(&x->day, MS_PER_DAY);
    schedule_scan(x);
    return x;
}

void cert_expiry_destroy(struct cert_expiry *x)
{
    if (x == NULL)
        return;
    timeout_finish(&x->read);
    timeout_finish(&x->day);
    clear(&x->current);
    clear(&x->found);
    buf_finish(&x->next);
    free(x);
}

void cert_expiry_applied(struct cert_expiry *x, const struct engine_applied *applied)
{
    bool affected = applied->reset;
    for (size_t i = 0; i < applied->key_count && !affected; i++) {
        const struct engine_key *k = &applied->keys[i];
        struct str key = k->key;
        const bool is_candidate = k->table == STORE_RESOURCES ||
                                  (k->table == STORE_ENTRIES &&
                                   system_entries_key_is(k->key, SYSTEM_ENTRIES_CERTIFICATE, &key));
        for (size_t n = 0; n < ARRAY_LEN(kinds) && is_candidate; n++)
            affected = affected || str_starts(key, kinds[n]);
    }
    if (!affected || x->rescan)
        return;
    x->rescan = x->scanning;
    if (!x->scanning && !timeout_is_set(&x->read))
        schedule_scan(x);
}

/* Reporting. */

static size_t shown(const struct cert_expiry *x)
{
    return x->current.n < SHOWN_MAX ? x->current.n : SHOWN_MAX;
}

bool cert_expiry_write(const struct cert_expiry *x, struct buf *b)
{
    static const char name[] = "dgate_certificate_expiry_seconds";
    bool ok =
        shown(x) == 0 ||
        prometheus_family(b, name, PROMETHEUS_GAUGE,
                          "Certificate expiry time, in Unix seconds, of the 100 certificates that "
                          "expire first.");
    for (size_t i = 0; i < shown(x); i++) {
        const struct expiry *e = &x->current.v[i];
        const struct prometheus_label label = {"certificate", str_of(e->name)};
        ok = ok && prometheus_sample(b, name, &label,
                                     e->ends_ms > 0 ? (uint64_t)e->ends_ms / MS_PER_S : 0);
    }
    return ok;
}

/* Splits a name into the members of its owner. A namespace's name may contain "/" too. */
static json_t *encode_due(const struct expiry *e)
{
    const struct str label = str_of(e->name);
    const size_t space = str_index(label, ' ', 0);
    if (space == label.len)
        return json_pack("{s:s, s:s, s:I}", "kind", "server", "name", e->name, "endsMs",
                         (json_int_t)e->ends_ms);
    const struct str rest = str_skip(label, space + 1);
    return json_pack("{s:o, s:o, s:o, s:I}", "kind", json_text_string(str_slice(label, 0, space)),
                     "namespace", json_text_string(str_slice(rest, 0, e->ns_len)), "name",
                     json_text_string(str_skip(rest, e->ns_len > 0 ? e->ns_len + 1 : 0)), "endsMs",
                     (json_int_t)e->ends_ms);
}

json_t *cert_expiry_due(const struct cert_expiry *x)
{
    json_t *list = json_array();
    const int64_t now_ms = now_wall_ms();
    for (size_t i = 0; x != NULL && i < x->current.n; i++) {
        if (x->current.v[i].warn_from_ms <= now_ms)
            json_push(list, encode_due(&x->current.v[i]));
    }
    return list;
}

json_t *cert_expiry_list(const struct cert_expiry *x)
{
    json_t *list = json_array();
    for (size_t i = 0; i < shown(x); i++) {
        char when[NOW_RFC3339_SIZE];
        now_rfc3339(x->current.v[i].ends_ms, when);
        json_push(list,
                  json_pack("{s:o, s:s}", "name", json_text_string(str_of(x->current.v[i].name)),
                            "expiresAt", when));
    }
    return list;
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    return cert_expiry_create(env->loop, env->store, env->config);
}

static void on_applied(void *job, const struct engine_applied *applied)
{
    cert_expiry_applied(job, applied);
}

static bool write_metrics(const void *job, struct buf *out)
{
    return cert_expiry_write(job, out);
}

static void add_stats(const void *job, json_t *row)
{
    if (shown(job) > 0)
        json_put(row, "certificates", cert_expiry_list(job));
}

static void destroy_job(void *job)
{
    cert_expiry_destroy(job);
}

const struct job_type cert_expiry_job = {
    .name = "cert_expiry",
    .create = create_job,
    .applied = on_applied,
    .write_metrics = write_metrics,
    .add_stats = add_stats,
    .destroy = destroy_job,
};
