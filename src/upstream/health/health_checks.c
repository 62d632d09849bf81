/* A service has one target per URL. A target is WAITING for its timer, QUEUED for a slot, or
 * CHECKING. Its streak survives changes to the service as long as the URL stays. */
#include "upstream/health/health_checks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/hash.h"
#include "base/hmap.h"
#include "base/log.h"
#include "base/mem.h"
#include "config/config.h"
#include "engine/engine.h"
#include "engine/job.h"
#include "http/client/buffered_request.h"
#include "http/tls/tls_client_config.h"
#include "io/loop.h"
#include "io/timeout.h"
#include "model/model.h"
#include "node/node_health.h"
#include "node/node_segment.h"
#include "node/node_upstream.h"
#include "upstream/endpoint_set.h"
#include "upstream/health/health_slots.h"
#include "upstream/upstream_transport.h"
#include "upstream/upstream_url.h"

enum {
    /* First checks are spread over this time, or over the interval if that is shorter. */
    FIRST_CHECK_SPREAD_MS = 1000,
    JITTER_DIVISOR = 10,  /* intervals vary by up to 1/10 either way */
    DELAY_WARN_MS = 1000, /* a check that is queued this long is logged */
    DELAY_WARN_REPEAT_MS = 60 * 1000,
    BODY_MAX = 64 * 1024,
    URLS_MEMORY_MAX = 1 << 20,
};

enum state { IDLE, WAITING, QUEUED, CHECKING };

struct target {
    struct hmap_node node; /* in its service's by_url */
    struct health_slots_check slot;
    struct checked_service *service;
    char *url;
    struct upstream_url parts; /* parsed from url */
    uint64_t key;
    enum state state;
    enum node_health_probe probe;    /* the current health status */
    uint32_t streak;                 /* consecutive results that contradict probe */
    struct buffered_request request; /* active while CHECKING */
    bool has_result;                 /* the result is recorded; only the body is outstanding */
    struct timeout timer;            /* until the next check, or the timeout of this one */
};

/* A service of the store, with or without a healthPath. */
struct checked_service {
    struct hmap_node node;
    struct health_checks *checks;
    struct model_resource *resource;
    const struct model_service *model;
    struct arena arena;                   /* for the parsed URLs of the targets */
    struct tls_client_config *tls_config; /* may be NULL */
    struct target *targets;
    size_t target_count;
    struct hmap by_url;
    struct health_slots_service slots;
    bool seen; /* mark for reload() */
    char key[];
};

struct health_checks {
    struct loop *loop;
    struct health_checks_options options;
    struct node_health *health;
    struct hmap services;
    struct health_slots slots;
    uint64_t random;
    bool full_logged;
};

static void end_check(struct target *t);

static uint64_t random_below(struct health_checks *h, uint64_t n)
{
    h->random = hash_bytes(h->random + 1, STR("jitter"));
    return n > 0 ? h->random % n : 0;
}

static void wait_for_next(struct target *t)
{
    uint64_t ms = model_ns_to_ms(t->service->model->health_interval_ns);
    uint64_t spread = ms / JITTER_DIVISOR;
    t->state = WAITING;
    timeout_set(&t->timer, ms - spread + random_below(t->service->checks, 2 * spread + 1));
}

/* --- results --- */

static void set_probe(struct target *t, enum node_health_probe probe)
{
    struct health_checks *h = t->service->checks;
    t->probe = probe;
    t->streak = 0;
    if (node_health_set(h->health, t->key, probe) || h->full_logged)
        return;
    h->full_logged = true;
    log_warn(
        "health",
        "health table is full, so some upstreams are assumed healthy; raise limits.node_upstreams");
}

static void record_result(struct target *t, bool ok, const char *why)
{
    const struct model_service *s = t->service->model;
    t->has_result = true;
    if (t->probe == (ok ? NODE_HEALTH_UP : NODE_HEALTH_DOWN)) {
        t->streak = 0;
        return;
    }
    t->streak++;
    /* One success is enough if the status is unknown. */
    bool enough = ok ? t->probe == NODE_HEALTH_UNKNOWN || t->streak >= s->healthy_threshold
                     : t->streak >= s->unhealthy_threshold;
    if (!enough) {
        log_debug("health", "service %s/%s: %s: %s", s->ns, s->name, t->url, why);
        return;
    }
    if (ok)
        log_info("health", "service %s/%s: %s is up", s->ns, s->name, t->url);
    else {
        log_warn("health",
                 "service %s/%s: %s is down after %u consecutive failed checks; last error: %s",
                 s->ns, s->name, t->url, t->streak, why);
    }
    set_probe(t, ok ? NODE_HEALTH_UP : NODE_HEALTH_DOWN);
}

/* --- a single check --- */

static bool is_success(const struct model_service *s, uint16_t status)
{
    if (s->health_statuses.n == 0)
        return status >= 200 && status < 400;
    return model_ints_has(&s->health_statuses, status);
}

static void on_head(void *user, const struct http_head *head)
{
    struct target *t = user;
    char why[32];
    (void)snprintf(why, sizeof(why), "status %u", (unsigned)head->status);
    record_result(t, is_success(t->service->model, head->status), why);
    if (head->status == 101)
        end_check(t);
}

/* The status decides, even if the body was too large or incomplete. */
static void on_done(void *user, const struct buffered_request_result *result)
{
    struct target *t = user;
    const struct exchange_reset *why = &result->reset;
    if (!t->has_result) {
        char text[256];
        (void)snprintf(text, sizeof(text), "%s%s%s", exchange_reset_text(why->code),
                       why->detail != NULL ? ": " : "", why->detail != NULL ? why->detail : "");
        record_result(t, false, text);
    }
    end_check(t);
}

static void end_check(struct target *t)
{
    buffered_request_cancel(&t->request);
    wait_for_next(t);
    health_slots_release(&t->service->checks->slots, &t->slot);
}

static void send_check(struct target *t)
{
    const struct model_service *s = t->service->model;
    struct http_header v[] = {
        {STR("User-Agent"), STR("dgate-health-check"), HTTP_HEADER_USER_AGENT},
        {STR("Accept"), STR("*/*"), HTTP_HEADER_OTHER},
    };
    const struct http_head head = {
        .method = STR("GET"),
        .scheme = t->parts.secure ? STR("https") : STR("http"),
        .authority = t->parts.authority,
        .target = str_of(s->health_path),
        .version = HTTP_1_1,
        .no_body = true,
        .headers = {.v = v, .n = 2, .cap = 2},
    };
    struct http_client_request request = {
        .head = &head,
        .connect_timeout_ms = model_ns_to_ms(s->health_timeout_ns),
    };
    const struct buffered_request_options options = {
        .client = t->service->checks->options.client,
        .response_max = BODY_MAX,
        .on_head = on_head,
        .on_done = on_done,
        .user = t,
    };
    upstream_transport_set(&request, &t->parts, s, t->service->tls_config);
    buffered_request_start(&t->request, &request, &options);
}

static void wait_for_slot(struct target *t)
{
    t->state = QUEUED;
    timeout_set(&t->timer, DELAY_WARN_MS);
}

/* A preempted check is neither a success nor a failure: it is sent again. */
static bool on_preempt(struct health_slots_check *slot)
{
    struct target *t = container_of(slot, struct target, slot);
    buffered_request_cancel(&t->request);
    if (t->has_result)
        wait_for_next(t);
    else
        wait_for_slot(t);
    return !t->has_result;
}

static void warn_delayed(struct target *t)
{
    const struct health_checks *h = t->service->checks;
    const struct model_service *s = t->service->model;
    if (health_slots_may_warn(&t->service->slots, loop_now_ms(h->loop))) {
        log_warn("health",
                 "service %s/%s: health checks are delayed: all %u slots are in use; lower "
                 "healthTimeout or raise limits.health_checks",
                 s->ns, s->name, (unsigned)h->options.active_max);
    }
    timeout_set(&t->timer, DELAY_WARN_REPEAT_MS);
}

static void on_start(struct health_slots_check *slot)
{
    struct target *t = container_of(slot, struct target, slot);
    t->state = CHECKING;
    t->has_result = false;
    timeout_set(&t->timer, model_ns_to_ms(t->service->model->health_timeout_ns));
    send_check(t);
}

static void on_timer(struct timeout *timer)
{
    struct target *t = container_of(timer, struct target, timer);
    if (t->state == WAITING) {
        wait_for_slot(t);
        health_slots_request(&t->service->checks->slots, &t->service->slots, &t->slot);
        return;
    }
    if (t->state == QUEUED) {
        warn_delayed(t);
        return;
    }
    assert(t->state == CHECKING);
    if (!t->has_result)
        record_result(t, false, "timed out");
    end_check(t);
}

/* --- targets and services --- */

static void stop(struct target *t)
{
    t->state = IDLE;
    timeout_clear(&t->timer);
    buffered_request_cancel(&t->request);
    health_slots_release(&t->service->checks->slots, &t->slot);
}

static void target_finish(struct target *t)
{
    stop(t);
    timeout_finish(&t->timer);
    free(t->url);
}

/* Resumes from the status that an earlier control process left in shared memory. */
static void target_init(struct target *t, struct checked_service *c, const char *url)
{
    struct health_checks *h = c->checks;
    struct node_health_info info;
    t->service = c;
    t->url = mem_strdup(url);
    hmap_add(&c->by_url, &t->node, str_of(t->url));
    t->key = node_upstream_key(h->options.node, str_of(c->model->ns), str_of(c->model->name),
                               str_of(url));
    timeout_init(&t->timer, h->loop, on_timer);
    node_health_get(h->health, t->key, &info);
    t->probe = info.probe;
}

static void target_start(struct target *t)
{
    const struct model_service *s = t->service->model;
    struct err e;
    if (s->health_path[0] == '\0') {
        if (t->probe != NODE_HEALTH_UNKNOWN)
            set_probe(t, NODE_HEALTH_UNKNOWN);
        return;
    }
    if (upstream_url_parse_endpoint(&t->service->arena, str_of(t->url), &t->parts, &e) != ERR_OK)
        return;
    uint64_t ms = model_ns_to_ms(s->health_interval_ns);
    t->state = WAITING;
    timeout_set(&t->timer, random_below(t->service->checks,
                                        ms < FIRST_CHECK_SPREAD_MS ? ms : FIRST_CHECK_SPREAD_MS));
}

static const struct target *find_target(const struct checked_service *c, const char *url)
{
    struct hmap_node *n = hmap_get(&c->by_url, str_of(url));
    return n != NULL ? container_of(n, struct target, node) : NULL;
}

/* Call this before stopping the running checks, or their slots would go to checks that are about to
 * stop too. */
static void stop_queued(const struct checked_service *c)
{
    for (size_t i = 0; i < c->target_count; i++) {
        if (c->targets[i].state == QUEUED)
            stop(&c->targets[i]);
    }
}

static void free_targets(struct checked_service *c)
{
    stop_queued(c);
    hmap_finish(&c->by_url);
    for (size_t i = 0; i < c->target_count; i++)
        target_finish(&c->targets[i]);
    free(c->targets);
}

/* Replaces the service's definition and takes ownership of resource. Duplicate URLs share a
 * target. */
static void service_set(struct checked_service *c, struct model_resource *resource)
{
    struct checked_service old = *c;
    struct endpoint_set *endpoints = endpoint_set_of_service(&resource->service);
    c->resource = resource;
    c->model = &resource->service;
    c->tls_config = upstream_transport_tls_config(c->model);
    arena_init(&c->arena, URLS_MEMORY_MAX);
    c->targets = mem_calloc(endpoints->count + 1, sizeof(*c->targets));
    c->target_count = 0;
    hmap_init(&c->by_url);
    if (old.resource == NULL)
        health_slots_join(&c->checks->slots, &c->slots, str_of(c->model->ns));
    for (size_t i = 0; i < endpoints->count; i++) {
        if (find_target(c, endpoints->urls[i].p) != NULL)
            continue;
        struct target *t = &c->targets[c->target_count++];
        target_init(t, c, endpoints->urls[i].p);
        const struct target *before = find_target(&old, endpoints->urls[i].p);
        if (before != NULL)
            t->streak = before->streak;
    }
    endpoint_set_unref(endpoints);
    for (size_t i = 0; i < old.target_count; i++) {
        old.targets[i].service = c;
        if (find_target(c, old.targets[i].url) == NULL)
            node_health_remove(c->checks->health, old.targets[i].key);
    }
    free_targets(&old);
    model_destroy(old.resource);
    tls_client_config_release(old.tls_config);
    arena_finish(&old.arena);
    for (size_t i = 0; i < c->target_count; i++)
        target_start(&c->targets[i]);
}

static void service_free(struct checked_service *c)
{
    hmap_remove(&c->checks->services, &c->node);
    free_targets(c);
    health_slots_leave(&c->checks->slots, &c->slots);
    tls_client_config_release(c->tls_config);
    arena_finish(&c->arena);
    model_destroy(c->resource);
    free(c);
}

static void service_remove(struct checked_service *c)
{
    for (size_t i = 0; i < c->target_count; i++)
        node_health_remove(c->checks->health, c->targets[i].key);
    service_free(c);
}

static struct checked_service *service_of(struct health_checks *h, struct str key)
{
    struct hmap_node *n = hmap_get(&h->services, key);
    return n != NULL ? container_of(n, struct checked_service, node) : NULL;
}

static struct checked_service *service_get(struct health_checks *h, struct str key)
{
    struct checked_service *c = service_of(h, key);
    if (c != NULL)
        return c;
    c = mem_alloc(sizeof(*c) + key.len);
    c->checks = h;
    memcpy(c->key, key.p, key.len);
    hmap_add(&h->services, &c->node, (struct str){c->key, key.len});
    return c;
}

static void put(struct health_checks *h, struct str key, struct str value)
{
    struct err e;
    struct model_resource *r = model_decode_stored(MODEL_SERVICE, store_value_json(value), &e);
    if (r == NULL)
        return; /* the workers log the error when they load the service */
    struct checked_service *c = service_get(h, key);
    service_set(c, r);
    c->seen = true;
}

static bool on_stored(void *user, struct str key, struct str value)
{
    put(user, key, value);
    return true;
}

/* Reloads all services from the store. */
static void reload(struct health_checks *h, struct store_read *read)
{
    hmap_for_each (n, &h->services)
        container_of(n, struct checked_service, node)->seen = false;
    store_each(read, STORE_RESOURCES, STR("service\0"), STR(""), on_stored, h);
    struct hmap_node *n = hmap_first(&h->services);
    while (n != NULL) {
        struct checked_service *c = container_of(n, struct checked_service, node);
        n = hmap_next(&h->services, n);
        if (!c->seen)
            service_remove(c);
    }
}

static void apply_key(struct health_checks *h, struct store_read *read, struct str key)
{
    struct str value = {0};
    if (store_get(read, STORE_RESOURCES, key, &value)) {
        put(h, key, value);
        return;
    }
    struct checked_service *c = service_of(h, key);
    if (c != NULL)
        service_remove(c);
}

static bool is_service_key(const struct engine_key *k)
{
    return k->table == STORE_RESOURCES && str_starts(k->key, STR("service\0"));
}

/* The services that a change affects: none, individual ones, or possibly all. */
enum extent { NOTHING, SOME, ALL };

static enum extent extent_of(const struct engine_applied *applied)
{
    enum extent extent = applied->reset ? ALL : NOTHING;
    for (size_t i = 0; i < applied->key_count && extent != ALL; i++)
        if (is_service_key(&applied->keys[i]))
            extent = str_ends(applied->keys[i].key, STR("\0")) ? ALL : SOME;
    return extent;
}

void health_checks_applied(void *user, const struct engine_applied *applied)
{
    struct health_checks *h = user;
    struct store_read *read = NULL;
    struct err e;
    enum extent extent = extent_of(applied);
    if (extent == NOTHING)
        return;
    if (store_read_begin(h->options.store, &read, &e) != ERR_OK) {
        log_warn("health",
                 "cannot read services, so health checks keep their previous settings: %s", e.msg);
        return;
    }
    if (extent == ALL)
        reload(h, read);
    for (size_t i = 0; extent == SOME && i < applied->key_count; i++)
        if (is_service_key(&applied->keys[i]))
            apply_key(h, read, applied->keys[i].key);
    store_read_end(read);
}

struct health_checks *health_checks_create(struct loop *loop,
                                           const struct health_checks_options *options)
{
    struct health_checks *h = mem_alloc(sizeof(*h));
    h->loop = loop;
    h->options = *options;
    h->health = node_segment_health(options->node);
    h->random = hash_make_seed();
    health_slots_init(&h->slots, options->active_max,
                      (struct health_slots_events){on_start, on_preempt});
    health_checks_applied(h, &(struct engine_applied){.reset = true});
    return h;
}

void health_checks_destroy(struct health_checks *h)
{
    if (h == NULL)
        return;
    hmap_for_each (each, &h->services) /* so that no new check starts */
        stop_queued(container_of(each, struct checked_service, node));
    struct hmap_node *n = NULL;
    while ((n = hmap_any(&h->services)) != NULL)
        service_free(container_of(n, struct checked_service, node));
    hmap_finish(&h->services);
    health_slots_finish(&h->slots);
    free(h);
}

/* --- the job (engine/job.h) --- */

static void *create_job(const struct job_env *env)
{
    const struct health_checks_options options = {.store = env->store,
                                                  .client = env->client,
                                                  .node = env->node,
                                                  .active_max =
                                                      (uint32_t)env->config->limits.health_checks};
    return health_checks_create(env->loop, &options);
}

static void destroy_job(void *job)
{
    health_checks_destroy(job);
}

const struct job_type health_checks_job = {
    .name = "health_checks",
    .create = create_job,
    .applied = health_checks_applied,
    .destroy = destroy_job,
};
