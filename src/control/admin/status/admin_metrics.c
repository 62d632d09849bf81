/* The samples of a family must be adjacent, so the names are collected first and each family
 * iterates over them. Resources without any request are omitted, except for failing endpoints. */
#include "control/admin/status/admin_metrics.h"

#include <assert.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "control/admin/admin_lookup.h"
#include "control/admin/admin_request.h"
#include "control/admin/status/admin_health.h"
#include "control/telemetry/custom_metrics.h"
#include "control/telemetry/named_series.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/time_units.h"
#include "core/base/vec.h"
#include "core/codec/compressor.h"
#include "core/codec/http/accept_encoding.h"
#include "core/codec/prometheus.h"
#include "core/io/loop.h"
#include "state/store/store.h"

enum {
    CHUNK_BYTES = 64 * 1024,
    CHUNK_MAX = CHUNK_BYTES + 4 * 1024 * 1024, /* includes the server's own metrics */
    CHUNK_ROWS = 2000,
    NAMES_MAX = 256 * 1024 * 1024,
    LABELS_MAX = 16 * 1024,
};

struct totals {
    uint64_t counts[NODE_SERIES_COUNTER_COUNT];
    uint64_t requests;
    uint64_t active;
    const uint64_t *durations; /* only for a histogram */
    uint64_t endpoints[2];     /* healthy and failing; only for write_endpoints() */
};

/* The subject of a sample: a resource, or one function of a module. */
struct subject {
    struct named_series_name name;
    struct str labels;
    struct totals totals; /* read once, for all families */
    uint32_t function;
    bool is_other;
};

struct admin_metrics {
    struct loop_task task;
    struct admin_request *rq;
    struct named_series *series;   /* NULL: statistics are disabled */
    struct custom_metrics *custom; /* NULL: there are none */
    struct arena names;
    VEC_OF(struct subject);
    size_t family;
    size_t at;  /* the next subject in this family */
    bool begun; /* this family's HELP and TYPE are written */
    struct buf text;
    struct compressor *gzip; /* NULL: the client does not accept it */
    struct buf compressed;
};

typedef bool (*write_fn)(struct buf *b, const char *name, struct str labels,
                         const struct totals *sums);

static bool write_responses(struct buf *b, const char *name, struct str labels,
                            const struct totals *sums)
{
    enum { CLASS_2XX = 1 }; /* 2xx is written even if 0, so that the family has a sample */
    static const char *const classes[] = {"1xx", "2xx", "3xx", "4xx", "5xx", "aborted"};
    bool ok = true;
    for (size_t i = 0; i < ARRAY_LEN(classes); i++) {
        struct buf all;
        buf_init(&all, LABELS_MAX);
        const uint64_t n = sums->counts[NODE_SERIES_1XX + i];
        if (n > 0 || i == CLASS_2XX) {
            ok = ok && buf_add(&all, labels) &&
                 prometheus_add_label(&all, "class", str_of(classes[i])) &&
                 prometheus_number(b, name, "", buf_str(&all), (double)n);
        }
        buf_finish(&all);
    }
    return ok;
}

static bool write_summary(struct buf *b, const char *name, struct str labels,
                          const struct totals *sums)
{
    return prometheus_number(b, name, "_sum", labels,
                             (double)sums->counts[NODE_SERIES_DURATION_NS] / NS_PER_S) &&
           prometheus_number(b, name, "_count", labels, (double)sums->requests);
}

static bool write_bucket(struct buf *b, const char *name, struct str labels, double bound,
                         uint64_t count)
{
    struct buf all;
    char le[32];
    buf_init(&all, LABELS_MAX);
    (void)snprintf(le, sizeof(le), isinf(bound) ? "+Inf" : "%.15g", bound);
    const bool ok = buf_add(&all, labels) && prometheus_add_label(&all, "le", str_of(le)) &&
                    prometheus_number(b, name, "_bucket", buf_str(&all), (double)count);
    buf_finish(&all);
    return ok;
}

/* Uses exact bounds of the internal histogram, so that nothing is interpolated: 0.24 ms to 16 s,
 * doubling each time. */
static bool write_histogram(struct buf *b, const char *name, struct str labels,
                            const struct totals *sums)
{
    enum { FIRST = -12, LAST = 4, STEP = 1 << NODE_HISTOGRAM_SCALE };
    uint64_t count = 0;
    uint32_t class = 0;
    bool ok = true;
    for (int exponent = FIRST; exponent <= LAST; exponent++) {
        const uint32_t end = (uint32_t)(exponent - NODE_HISTOGRAM_LOWEST) * STEP;
        for (; class <= end; class ++)
            count += sums->durations[class];
        ok = ok && write_bucket(b, name, labels, node_histogram_bound(end), count);
    }
    return ok && write_bucket(b, name, labels, (double)INFINITY, sums->requests) &&
           write_summary(b, name, labels, sums);
}

#define COUNTER(symbol, divisor)                                                                   \
    static bool write_##symbol(struct buf *b, const char *name, struct str labels,                 \
                               const struct totals *sums)                                          \
    {                                                                                              \
        return prometheus_number(b, name, "", labels,                                              \
                                 (double)sums->counts[NODE_SERIES_##symbol] / (divisor));          \
    }
COUNTER(ERRORS, 1)
COUNTER(UPSTREAM_NS, NS_PER_S)
COUNTER(MODULES_NS, NS_PER_S)
COUNTER(CPU_NS, NS_PER_S)
COUNTER(RECEIVED, 1)
COUNTER(SENT, 1)
COUNTER(CACHED, 1)
#undef COUNTER

static bool write_active(struct buf *b, const char *name, struct str labels,
                         const struct totals *sums)
{
    return prometheus_number(b, name, "", labels, (double)sums->active);
}

static bool write_endpoints(struct buf *b, const char *name, struct str labels,
                            const struct totals *sums)
{
    static const char *const states[] = {"healthy", "failing"};
    bool ok = true;
    for (size_t i = 0; i < ARRAY_LEN(states); i++) {
        struct buf all;
        buf_init(&all, LABELS_MAX);
        ok = ok && buf_add(&all, labels) &&
             prometheus_add_label(&all, "state", str_of(states[i])) &&
             prometheus_number(b, name, "", buf_str(&all), (double)sums->endpoints[i]);
        buf_finish(&all);
    }
    return ok;
}

#define WITH_UPSTREAM(of, word)                                                                    \
    {of, "dgate_" word "_responses_total", PROMETHEUS_COUNTER, write_responses,                    \
     "Requests of the " word " that completed, by status class."},                                 \
        {of, "dgate_" word "_errors_total", PROMETHEUS_COUNTER, write_ERRORS,                      \
         "Requests that got a 5xx status, or that the gateway or upstream truncated."},            \
        {of, "dgate_" word "_upstream_seconds_total", PROMETHEUS_COUNTER, write_UPSTREAM_NS,       \
         "Total time to the upstream's response headers."},                                        \
        {of, "dgate_" word "_modules_seconds_total", PROMETHEUS_COUNTER, write_MODULES_NS,         \
         "Total time spent in modules."},                                                          \
        {of, "dgate_" word "_received_bytes_total", PROMETHEUS_COUNTER, write_RECEIVED,            \
         "Request body bytes."},                                                                   \
        {of, "dgate_" word "_sent_bytes_total", PROMETHEUS_COUNTER, write_SENT,                    \
         "Response body bytes."},                                                                  \
        {of, "dgate_" word "_cached_total", PROMETHEUS_COUNTER, write_CACHED,                      \
         "Requests served from the HTTP cache."},                                                  \
    {                                                                                              \
        of, "dgate_" word "_requests_active", PROMETHEUS_GAUGE, write_active,                      \
            "Requests of the " word " in flight."                                                  \
    }

static const char duration_help[] =
    "Time from the request headers to the end of the response, or until a tunnel "
    "is open.";

static const struct family {
    enum node_series_kind of;
    const char *name;
    enum prometheus_kind kind;
    write_fn write;
    const char *help;
} families[] = {
    {NODE_SERIES_SERVER, "dgate_request_duration_seconds", PROMETHEUS_HISTOGRAM, write_histogram,
     duration_help},
    WITH_UPSTREAM(NODE_SERIES_SERVICE, "service"),
    {NODE_SERIES_SERVICE, "dgate_service_duration_seconds", PROMETHEUS_HISTOGRAM, write_histogram,
     duration_help},
    {NODE_SERIES_SERVICE, "dgate_service_endpoints", PROMETHEUS_GAUGE, write_endpoints,
     "Endpoints of the service, by the result of their last requests and health checks."},
    WITH_UPSTREAM(NODE_SERIES_ROUTE, "route"),
    {NODE_SERIES_ROUTE, "dgate_route_duration_seconds", PROMETHEUS_SUMMARY, write_summary,
     duration_help},
    {NODE_SERIES_MODULE, "dgate_module_errors_total", PROMETHEUS_COUNTER, write_ERRORS,
     "Failed calls of the module function."},
    {NODE_SERIES_MODULE, "dgate_module_processor_seconds_total", PROMETHEUS_COUNTER, write_CPU_NS,
     "CPU time of the module function."},
    {NODE_SERIES_MODULE, "dgate_module_duration_seconds", PROMETHEUS_SUMMARY, write_summary,
     "Time from a call of the module function until its promise settled."},
};

/* Returns the current family. Route durations are histograms if configured. */
static struct family family_of(const struct admin_metrics *m)
{
    struct family f = families[m->family];
    if (f.of == NODE_SERIES_ROUTE && f.write == write_summary &&
        m->rq->admin->options.metrics_routes == ADMIN_METRICS_HISTOGRAMS) {
        f.kind = PROMETHEUS_HISTOGRAM;
        f.write = write_histogram;
    }
    return f;
}

/* The result points into sums. */
static struct totals read_subject(const struct admin_metrics *m, const struct subject *s,
                                  struct node_series_sums *sums)
{
    *sums = (struct node_series_sums){0};
    if (s->is_other)
        named_series_read_overflow(m->series, s->name.kind, sums);
    else
        named_series_read_function(m->series, &s->name, s->function, sums);
    struct totals t = {.requests = node_histogram_count(sums->durations),
                       .active = sums->active,
                       .durations = sums->durations};
    memcpy(t.counts, sums->counts, sizeof(t.counts));
    return t;
}

static bool write_labels(struct buf *b, const struct subject *s)
{
    static const char *const names[NODE_SERIES_KIND_COUNT] = {
        [NODE_SERIES_SERVICE] = "service",
        [NODE_SERIES_ROUTE] = "route",
        [NODE_SERIES_MODULE] = "module",
    };
    const bool ok = s->name.kind == NODE_SERIES_SERVER ||
                    (prometheus_add_label(b, "namespace", s->name.ns) &&
                     prometheus_add_label(b, names[s->name.kind], s->name.name));
    return ok &&
           (s->name.kind != NODE_SERIES_MODULE ||
            prometheus_add_label(b, "function",
                                 s->is_other ? s->name.name : named_series_function(s->function)));
}

static bool is_unused(const struct subject *s)
{
    return s->name.kind != NODE_SERIES_SERVER && s->totals.requests + s->totals.active == 0;
}

static void add_subject(struct admin_metrics *m, struct subject s)
{
    struct node_series_sums sums;
    struct buf labels;
    s.totals = read_subject(m, &s, &sums);
    s.totals.durations = NULL;
    if (is_unused(&s) && s.name.kind != NODE_SERIES_SERVICE)
        return;
    buf_init(&labels, LABELS_MAX);
    if (write_labels(&labels, &s) && arena_copy(&m->names, buf_str(&labels), &s.labels) &&
        arena_copy(&m->names, s.name.ns, &s.name.ns) &&
        arena_copy(&m->names, s.name.name, &s.name.name))
        vec_push(m, s);
    buf_finish(&labels);
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct admin_metrics *m = user;
    struct model_ref ref;
    (void)value;
    if (!model_key_parse(key, &ref))
        return true;
    struct subject s = {.name = {.ns = ref.ns, .name = ref.name}};
    if (ref.kind == MODEL_SERVICE) {
        s.name.kind = NODE_SERIES_SERVICE;
        add_subject(m, s);
    } else if (ref.kind == MODEL_ROUTE) {
        s.name.kind = NODE_SERIES_ROUTE;
        if (m->rq->admin->options.metrics_routes != ADMIN_METRICS_NO_ROUTES)
            add_subject(m, s);
    } else if (ref.kind == MODEL_MODULE) {
        s.name.kind = NODE_SERIES_MODULE;
        for (; s.function < NAMED_SERIES_FUNCTIONS; s.function++)
            add_subject(m, s);
    }
    return true;
}

static void add_others(struct admin_metrics *m)
{
    static const enum node_series_kind kinds[] = {NODE_SERIES_SERVER, NODE_SERIES_SERVICE,
                                                  NODE_SERIES_ROUTE, NODE_SERIES_MODULE};
    const bool routes = m->rq->admin->options.metrics_routes != ADMIN_METRICS_NO_ROUTES;
    for (size_t i = 0; i < ARRAY_LEN(kinds); i++) {
        if (kinds[i] != NODE_SERIES_ROUTE || routes)
            add_subject(m, (struct subject){.name = {.kind = kinds[i], .name = STR("(other)")},
                                            .is_other = true});
    }
}

/* Returns false if there is no such service. */
static bool count_endpoints(const struct admin_options *o, const struct subject *s,
                            struct totals *t)
{
    const struct model_ref ref = {.kind = MODEL_SERVICE, .ns = s->name.ns, .name = s->name.name};
    struct store_read *read = NULL;
    if (s->is_other || store_read_begin(o->store, &read, NULL) != ERR_OK)
        return false;
    struct model_resource *r = admin_lookup_read(read, &ref);
    store_read_close(read);
    if (r == NULL)
        return false;
    json_t *health = admin_health_describe(o->node, &r->service);
    const json_t *urls = json_object_get(health, "urls");
    for (size_t i = 0; i < json_array_size(urls); i++)
        t->endpoints[admin_health_is_failing(json_array_get(urls, i))]++;
    json_decref(health);
    model_destroy(r);
    return true;
}

static bool write_row(struct admin_metrics *m, const struct family *f, const struct subject *s)
{
    struct node_series_sums sums;
    struct totals totals = s->totals;
    if (f->write == write_endpoints && !count_endpoints(&m->rq->admin->options, s, &totals))
        return true;
    if (is_unused(s) && totals.endpoints[1] == 0)
        return true;
    if (f->kind == PROMETHEUS_HISTOGRAM)
        totals = read_subject(m, s, &sums);
    const bool ok = (m->begun || prometheus_family(&m->text, f->name, f->kind, f->help)) &&
                    f->write(&m->text, f->name, s->labels, &totals);
    m->begun = true;
    return ok;
}

/* Returns false at the end, or if the buffer is full, which the chunk size prevents. */
static bool write_chunk(struct admin_metrics *m)
{
    size_t rows = 0;
    for (; m->family < ARRAY_LEN(families); m->family++, m->at = 0, m->begun = false) {
        const struct family f = family_of(m);
        for (; m->at < m->n; m->at++) {
            if (m->v[m->at].name.kind != f.of)
                continue;
            if (rows++ == CHUNK_ROWS || m->text.len >= CHUNK_BYTES)
                return true;
            if (!write_row(m, &f, &m->v[m->at]))
                return false;
        }
    }
    return false;
}

static void send_head(const struct admin_metrics *m, int64_t length)
{
    struct http_header v[] = {
        {STR("Content-Type"), STR(PROMETHEUS_TYPE), HTTP_HEADER_CONTENT_TYPE},
        {STR("Date"), exchange_date(), HTTP_HEADER_DATE},
        {STR("Vary"), STR("Accept-Encoding"), HTTP_HEADER_OTHER},
        {STR("Content-Encoding"), STR("gzip"), HTTP_HEADER_CONTENT_ENCODING},
    };
    const struct http_head head = {
        .status = 200,
        .reason = http_head_reason(200),
        .content_length = length,
        .headers = {.v = v, .n = ARRAY_LEN(v) - (m->gzip == NULL), .cap = ARRAY_LEN(v)},
    };
    exchange_send_head(m->rq->x, &head);
}

/* Returns the text as it is sent. */
static struct str encode(struct admin_metrics *m, bool more)
{
    if (m->gzip == NULL)
        return buf_str(&m->text);
    buf_clear(&m->compressed);
    const bool ok = compressor_run(m->gzip, buf_str(&m->text),
                                   more ? COMPRESSOR_MORE : COMPRESSOR_END, &m->compressed);
    assert(ok);
    return buf_str(&m->compressed);
}

static void send_more(struct admin_metrics *m)
{
    struct exchange *x = m->rq->x;
    /* With a full send buffer, the exchange calls back when it has space again. */
    if (x->reset_done || x->end_sent || exchange_send_space(x) == 0)
        return;
    const bool more = (m->series != NULL && write_chunk(m)) ||
                      custom_metrics_write_prometheus(m->custom, &m->text, CHUNK_BYTES);
    const struct str data = encode(m, more);
    if (!x->head_sent)
        send_head(m, more ? HTTP_LENGTH_UNKNOWN : (int64_t)data.len);
    if (data.len > 0)
        exchange_send_data(x, data);
    buf_clear(&m->text);
    if (!more || str_eq(x->request->method, STR("HEAD")))
        exchange_send_end(x, NULL);
    else
        loop_schedule(m->rq->admin->options.loop, &m->task);
}

static void on_task(struct loop_task *t)
{
    send_more(container_of(t, struct admin_metrics, task));
}

static void on_writable(struct admin_request *rq)
{
    send_more(rq->metrics);
}

static void cleanup(struct admin_request *rq)
{
    struct admin_metrics *m = rq->metrics;
    if (m == NULL)
        return;
    rq->metrics = NULL;
    loop_unschedule(&m->task);
    named_series_close(m->series);
    custom_metrics_close(m->custom);
    arena_finish(&m->names);
    buf_finish(&m->text);
    buf_finish(&m->compressed);
    compressor_destroy(m->gzip);
    vec_finish(m);
    free(m);
}

static const struct admin_request_hooks hooks = {.on_writable = on_writable, .cleanup = cleanup};

void admin_metrics_reply(struct admin_request *rq, struct str first)
{
    struct admin_metrics *m = mem_alloc(sizeof(*m));
    struct store_read *read = NULL;
    struct err e = {0};
    *m = (struct admin_metrics){
        .task = {.run = on_task}, .rq = rq, .series = named_series_open(rq->admin->options.node)};
    m->custom = custom_metrics_open(rq->admin->options.node);
    arena_init(&m->names, NAMES_MAX);
    buf_init(&m->text, CHUNK_MAX);
    buf_init(&m->compressed, 2 * (size_t)CHUNK_MAX);
    if (accept_encoding_quality(&rq->x->request->headers, STR("gzip")) > 0)
        m->gzip = compressor_create_fast(STR("gzip"), -1);
    const bool ok = buf_add(&m->text, first);
    assert(ok);
    rq->metrics = m;
    rq->hooks = &hooks;
    if (m->series != NULL && store_read_begin(rq->admin->options.store, &read, &e) == ERR_OK) {
        add_others(m);
        store_each(read, STORE_RESOURCES, STR(""), STR(""), on_stored, m);
        store_read_close(read);
    }
    send_more(m);
}
