/* A round exports all metrics in several request bodies. Each body covers some resources, is built
 * in its own loop iteration and is sent before the next one is built. */
#include "control/telemetry/metric_export.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "config/file/config.h"
#include "config/model/model.h"
#include "control/telemetry/custom_metrics.h"
#include "control/telemetry/named_series.h"
#include "control/telemetry/otlp_metrics.h"
#include "control/telemetry/otlp_sender.h"
#include "core/base/container.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "core/shm/node_segment.h"
#include "state/commit/job.h"
#include "state/store/store.h"

enum {
    NAME_SIZE = 96,
    WARN_INTERVAL_MS = 10 * 60 * 1000,
    DRAIN_MS = 1000,                /* for each request of the final export */
    WRITE_COST = 20,                /* cost of writing a series; a lookup costs 1 */
    WORK_BUDGET = 250 * WRITE_COST, /* budget per loop iteration */
};

struct metric_export {
    struct metric_export_options options;
    struct otlp_sender *sender;
    struct timeout timer;        /* starts the next round; while draining, the deadline */
    struct timeout body_timer;   /* builds the next body */
    struct buf from;             /* resource key where the next body starts; empty: a new round */
    struct named_series *series; /* of the current round; NULL: no round, or series are disabled */
    struct custom_metrics *custom; /* the rest of the round after the resources; NULL: none */
    bool restart;                  /* start another round after the body in flight */
    uint64_t warned_ms;
    void (*drained)(void *user); /* NULL: not draining */
    void *user;
};

/* State while one body is built. */
struct body_builder {
    struct metric_export *e;
    struct otlp_metrics *points;
    uint32_t work;
};

/* Converts "dgate_limit_hits_total" to "dgate.limit.hits". Prometheus exporters convert it back. */
static void otlp_name(const char *family, char out[NAME_SIZE])
{
    struct str name = str_of(family);
    const struct str total = STR("_total");
    if (str_ends(name, total))
        name.len -= total.len;
    assert(name.len < NAME_SIZE);
    for (size_t i = 0; i < name.len; i++)
        out[i] = name.p[i] == '_' ? '.' : name.p[i];
    out[name.len] = '\0';
}

/* Counts have an annotation as their unit: "1" would mean a ratio. */
static const char *unit_of(const char *family)
{
    static const struct {
        const char *word;
        const char *unit;
    } units[] = {{"request", "{request}"},
                 {"responses", "{response}"},
                 {"connections", "{connection}"},
                 {"websockets", "{connection}"},
                 {"handshake", "{handshake}"},
                 {"error", "{error}"},
                 {"retries", "{retry}"},
                 {"calls", "{call}"},
                 {"bytes", "By"}};
    for (size_t i = 0; i < ARRAY_LEN(units); i++) {
        if (str_contains(str_of(family), str_of(units[i].word)))
            return units[i].unit;
    }
    return "{event}";
}

static void write_counters(const struct body_builder *w)
{
    static const struct {
        const char *family;
        struct otlp_metrics_label label;
    } rows[] = {
#define X(symbol, family, label, value, help) {family, {label, {value, sizeof(value) - 1}}},
        PROXY_COUNTERS(X)
#undef X
    };
    const struct scoreboard *scoreboard = w->e->options.scoreboard;
    otlp_metrics_set_start_time(w->points, atomic_load(&scoreboard->started_ms));
    for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
        const struct otlp_metrics_label labels[] = {rows[i].label, {.name = NULL}};
        char name[NAME_SIZE];
        uint64_t n = 0;
        for (uint32_t slot = 0; slot < scoreboard->slots; slot++)
            n += atomic_load_explicit(&scoreboard->worker[slot].counts[i], memory_order_relaxed);
        otlp_name(rows[i].family, name);
        otlp_metrics_sum(w->points, name, unit_of(rows[i].family), labels, (double)n);
    }
}

static void write_sums(const struct body_builder *w, const char *kind_name, const char *what,
                       const char *unit, const struct otlp_metrics_label *labels, double value)
{
    char name[NAME_SIZE];
    (void)snprintf(name, sizeof(name), "dgate.%s.%s", kind_name, what);
    otlp_metrics_sum(w->points, name, unit, labels, value);
}

static void write_responses(const struct body_builder *w, const char *kind_name,
                            const struct otlp_metrics_label where[3],
                            const struct node_series_sums *s)
{
    static const char *const classes[] = {"1xx", "2xx", "3xx", "4xx", "5xx", "aborted"};
    for (size_t i = 0; i < ARRAY_LEN(classes); i++) {
        const struct otlp_metrics_label labels[] = {
            where[0], where[1], {"class", str_of(classes[i])}, {.name = NULL}};
        const uint64_t n = s->counts[NODE_SERIES_1XX + i];
        if (n > 0)
            write_sums(w, kind_name, "responses", "{response}", labels, (double)n);
    }
}

static void write_durations(const struct body_builder *w, const char *kind_name,
                            const struct otlp_metrics_label *labels,
                            const struct node_series_sums *s)
{
    char name[NAME_SIZE];
    (void)snprintf(name, sizeof(name), "dgate.%s.duration", kind_name);
    otlp_metrics_durations(w->points, name, labels, s->durations,
                           (double)s->counts[NODE_SERIES_DURATION_NS] / NS_PER_S);
}

/* Writes the request metrics of a service or a route. */
static void write_requests(struct body_builder *w, const char *kind_name,
                           const struct named_series_name *name, const struct node_series_sums *s)
{
    const struct otlp_metrics_label labels[] = {
        {"namespace", name->ns}, {kind_name, name->name}, {.name = NULL}};
    const uint64_t *n = s->counts;
    char active[NAME_SIZE];
    if (node_histogram_count(s->durations) + s->active == 0)
        return;
    w->work += WRITE_COST;
    write_durations(w, kind_name, labels, s);
    write_responses(w, kind_name, labels, s);
    write_sums(w, kind_name, "errors", "{error}", labels, (double)n[NODE_SERIES_ERRORS]);
    write_sums(w, kind_name, "upstream", "s", labels,
               (double)n[NODE_SERIES_UPSTREAM_NS] / NS_PER_S);
    write_sums(w, kind_name, "modules", "s", labels, (double)n[NODE_SERIES_MODULES_NS] / NS_PER_S);
    write_sums(w, kind_name, "received", "By", labels, (double)n[NODE_SERIES_RECEIVED]);
    write_sums(w, kind_name, "sent", "By", labels, (double)n[NODE_SERIES_SENT]);
    if (n[NODE_SERIES_CACHED] > 0)
        write_sums(w, kind_name, "cached", "{response}", labels, (double)n[NODE_SERIES_CACHED]);
    (void)snprintf(active, sizeof(active), "dgate.%s.requests.active", kind_name);
    otlp_metrics_gauge(w->points, active, "{request}", labels, (double)s->active);
}

static void write_calls(struct body_builder *w, const struct named_series_name *name,
                        struct str function, const struct node_series_sums *s)
{
    const struct otlp_metrics_label labels[] = {
        {"namespace", name->ns}, {"module", name->name}, {"function", function}, {.name = NULL}};
    if (node_histogram_count(s->durations) == 0)
        return;
    w->work += WRITE_COST;
    write_durations(w, "module", labels, s);
    write_sums(w, "module", "errors", "{error}", labels, (double)s->counts[NODE_SERIES_ERRORS]);
    write_sums(w, "module", "processor", "s", labels,
               (double)s->counts[NODE_SERIES_CPU_NS] / NS_PER_S);
}

static bool wants_routes(const struct body_builder *w)
{
    return w->e->options.config->metrics.routes != CONFIG_ROUTE_METRICS_OFF;
}

static void write_resource(struct body_builder *w, const struct model_ref *ref)
{
    struct named_series_name name = {.kind = NODE_SERIES_MODULE, .ns = ref->ns, .name = ref->name};
    if (ref->kind == MODEL_MODULE) {
        for (uint32_t f = 0; f < NAMED_SERIES_FUNCTIONS; f++) {
            struct node_series_sums sums = {0};
            named_series_read_function(w->e->series, &name, f, &sums);
            write_calls(w, &name, named_series_function(f), &sums);
        }
    } else if (ref->kind == MODEL_SERVICE || (ref->kind == MODEL_ROUTE && wants_routes(w))) {
        struct node_series_sums sums = {0};
        name.kind = ref->kind == MODEL_ROUTE ? NODE_SERIES_ROUTE : NODE_SERIES_SERVICE;
        named_series_read(w->e->series, &name, &sums);
        write_requests(w, model_kind_name(ref->kind), &name, &sums);
    }
}

static bool on_stored(void *user, struct str key, struct str value)
{
    struct body_builder *w = user;
    struct model_ref ref;
    (void)value;
    if (w->work >= WORK_BUDGET) {
        const bool ok = buf_add(&w->e->from, key);
        assert(ok);
        return false;
    }
    w->work++;
    if (model_key_parse(key, &ref))
        write_resource(w, &ref);
    return true;
}

static void write_overflow_series(struct body_builder *w)
{
    struct named_series_name name = {.kind = NODE_SERIES_SERVICE, .name = STR("(other)")};
    struct node_series_sums server = {0};
    struct node_series_sums services = {0};
    struct node_series_sums routes = {0};
    struct node_series_sums modules = {0};
    named_series_read_overflow(w->e->series, NODE_SERIES_SERVER, &server);
    write_durations(w, "request", NULL, &server);
    named_series_read_overflow(w->e->series, NODE_SERIES_SERVICE, &services);
    write_requests(w, "service", &name, &services);
    named_series_read_overflow(w->e->series, NODE_SERIES_ROUTE, &routes);
    if (wants_routes(w))
        write_requests(w, "route", &name, &routes);
    named_series_read_overflow(w->e->series, NODE_SERIES_MODULE, &modules);
    write_calls(w, &name, name.name, &modules);
}

static void write_series(struct body_builder *w, struct str from)
{
    const struct metric_export_options *o = &w->e->options;
    const int64_t began_ms = node_series_began_ms(node_segment_series(o->node));
    struct store_read *read = NULL;
    struct err why = {0};
    if (began_ms != 0)
        otlp_metrics_set_start_time(w->points, began_ms);
    if (from.len == 0)
        write_overflow_series(w);
    if (store_read_begin(o->store, &read, &why) != ERR_OK)
        return;
    store_each(read, STORE_RESOURCES, STR(""), from, on_stored, w);
    store_read_close(read);
}

static void close_custom(struct metric_export *e)
{
    custom_metrics_close(e->custom);
    e->custom = NULL;
}

static json_t *build_custom_body(struct metric_export *e)
{
    struct otlp_metrics *points = otlp_metrics_create(now_wall_ms());
    if (!custom_metrics_write_otlp(e->custom, points, WORK_BUDGET / WRITE_COST))
        close_custom(e);
    return otlp_metrics_finish(points);
}

/* Builds the next body of the round. */
static json_t *build_body(struct metric_export *e)
{
    if (e->custom != NULL)
        return build_custom_body(e);
    struct body_builder w = {.e = e, .points = otlp_metrics_create(now_wall_ms())};
    struct buf from = e->from;
    buf_init(&e->from, STORE_KEY_MAX);
    otlp_metrics_set_start_time(w.points, atomic_load(&e->options.scoreboard->started_ms));
    if (from.len == 0) {
        write_counters(&w);
        named_series_close(e->series);
        e->series = named_series_open(e->options.node);
    }
    if (e->series != NULL)
        write_series(&w, buf_str(&from));
    if (e->from.len == 0) {
        named_series_close(e->series);
        e->series = NULL;
        e->custom = custom_metrics_open(e->options.node);
    }
    buf_finish(&from);
    return otlp_metrics_finish(w.points);
}

static void end_drain(struct metric_export *e)
{
    void (*drained)(void *user) = e->drained;
    e->drained = NULL;
    timeout_clear(&e->timer);
    timeout_clear(&e->body_timer);
    if (drained != NULL)
        drained(e->user);
}

/* Continues after a body was sent, or skipped because it was empty. */
static void schedule_next(struct metric_export *e)
{
    if (e->from.len > 0 || e->custom != NULL || e->restart)
        timeout_set(&e->body_timer, 0);
    else if (e->drained != NULL)
        end_drain(e);
    e->restart = false;
}

/* After a failure the round is abandoned: metrics are cumulative, so the next round covers it. */
static void on_sent(void *user, const char *why)
{
    struct metric_export *e = user;
    const uint64_t now = loop_now_ms(e->options.loop);
    if (why != NULL) {
        buf_clear(&e->from);
        close_custom(e);
        e->restart = false;
        if (e->warned_ms == 0 || now - e->warned_ms >= WARN_INTERVAL_MS) {
            log_warn("server", "metrics were not sent: %s (otlp.endpoint)", why);
            e->warned_ms = now;
        }
    } else if (e->drained != NULL) {
        timeout_set(&e->timer, DRAIN_MS);
    }
    schedule_next(e);
}

static void on_body_timer(struct timeout *t)
{
    struct metric_export *e = container_of(t, struct metric_export, body_timer);
    json_t *metrics = build_body(e);
    if (json_array_size(metrics) == 0) {
        json_decref(metrics);
        schedule_next(e);
        return;
    }
    otlp_sender_send(e->sender,
                     json_pack("{s:[{s:o, s:[{s:{s:s}, s:o}]}]}", "resourceMetrics", "resource",
                               otlp_sender_resource(e->sender), "scopeMetrics", "scope", "name",
                               "dgate", "metrics", metrics));
}

static void on_timer(struct timeout *t)
{
    struct metric_export *e = container_of(t, struct metric_export, timer);
    if (e->drained != NULL) {
        log_warn("server", "metrics were not sent: no response from the collector before shutdown "
                           "(otlp.endpoint)");
        end_drain(e);
        return;
    }
    timeout_set(t, (uint64_t)e->options.config->otlp.metrics_interval_ms);
    if (!otlp_sender_is_busy(e->sender) && !timeout_is_set(&e->body_timer))
        on_body_timer(&e->body_timer);
}

struct metric_export *metric_export_create(const struct metric_export_options *options)
{
    if (options->config->otlp.metrics_interval_ms == 0)
        return NULL;
    struct metric_export *e = mem_alloc(sizeof(*e));
    const struct otlp_sender_options sender = {
        .loop = options->loop,
        .config = options->config,
        .resolver = options->resolver,
        .path = "/v1/metrics",
        .job = JOB_FAILURES_OTLP_METRICS,
        .interval_ms = (uint64_t)options->config->otlp.metrics_interval_ms,
        .done = on_sent,
        .user = e};
    *e = (struct metric_export){.options = *options, .sender = otlp_sender_create(&sender)};
    if (e->sender == NULL) {
        free(e);
        return NULL;
    }
    buf_init(&e->from, STORE_KEY_MAX);
    timeout_init(&e->body_timer, options->loop, on_body_timer);
    timeout_init(&e->timer, options->loop, on_timer);
    timeout_set(&e->timer, (uint64_t)options->config->otlp.metrics_interval_ms);
    return e;
}

void metric_export_destroy(struct metric_export *e)
{
    if (e == NULL)
        return;
    timeout_finish(&e->timer);
    timeout_finish(&e->body_timer);
    otlp_sender_destroy(e->sender);
    named_series_close(e->series);
    close_custom(e);
    buf_finish(&e->from);
    free(e);
}

void metric_export_drain(struct metric_export *e, void (*done)(void *user), void *user)
{
    if (e == NULL) {
        done(user);
        return;
    }
    e->drained = done;
    e->user = user;
    buf_clear(&e->from);
    close_custom(e);
    timeout_set(&e->timer, DRAIN_MS);
    otlp_sender_stop_retrying(e->sender);
    e->restart = otlp_sender_is_busy(e->sender);
    if (!e->restart)
        timeout_set(&e->body_timer, 0);
}

/* The job (state/commit/job.h). */

static void *create_job(const struct job_env *env)
{
    const struct metric_export_options options = {.loop = env->loop,
                                                  .config = env->config,
                                                  .resolver = env->resolver,
                                                  .scoreboard = env->scoreboard,
                                                  .node = env->node,
                                                  .store = env->store};
    return metric_export_create(&options);
}

static void drain_job(void *job, bool replaced, void (*done)(void *user), void *user)
{
    /* The counters outlive this process, so the next control process sends them. */
    metric_export_drain(replaced ? NULL : job, done, user);
}

static void destroy_job(void *job)
{
    metric_export_destroy(job);
}

const struct job_type metric_export_job = {
    .name = "metric_export",
    .stop_when = JOB_STOP_BEFORE_LINKS,
    .create = create_job,
    .drain = drain_job,
    .destroy = destroy_job,
};
