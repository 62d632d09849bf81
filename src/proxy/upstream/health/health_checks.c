/* A service has one target per URL. A target is WAITING for its timer, QUEUED for a slot, or
 * CHECKING. Its streak survives changes to the service as long as the URL stays.
 *
 * A URL with addresses (proxy/upstream/host_addresses.h) has one more target for each. Its own
 * target is then IDLE, and its status sums up theirs. */
#include "proxy/upstream/health/health_checks.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "config/model/operations/hidden_fields.h"
#include "config/model/services/service_upstream.h"
#include "core/base/hash.h"
#include "core/base/hmap.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/io/loop.h"
#include "core/io/timeout.h"
#include "core/shm/node_health.h"
#include "core/shm/node_recoveries.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_upstream.h"
#include "http/client/buffered_request.h"
#include "http/client/raw_connect.h"
#include "http/tls/tls_client_config.h"
#include "proxy/upstream/endpoint_set.h"
#include "proxy/upstream/health/endpoint_error.h"
#include "proxy/upstream/health/health_grpc.h"
#include "proxy/upstream/health/health_head.h"
#include "proxy/upstream/health/health_slots.h"
#include "proxy/upstream/host_addresses.h"
#include "proxy/upstream/service_feed.h"
#include "proxy/upstream/upstream_transport.h"
#include "proxy/upstream/upstream_url.h"
#include "state/commit/engine.h"

enum {
    /* First checks are spread over this time, or over a millisecond for each that is pending if that
     * is longer, but at most over the interval. */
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
    char *url;              /* for an address: host_addresses_id() */
    struct target *parent;  /* for an address: the target of its URL; else NULL */
    struct ilist addresses; /* the targets whose parent this is */
    struct ilist_node sibling;
    char address[IP_ADDRESS_TEXT_SIZE];
    struct upstream_url parts; /* parsed from url */
    struct arena arena;        /* for parts */
    bool is_draining;
    bool is_unchecked; /* counted in health_checks.unchecked */
    uint64_t key;
    enum state state;
    enum node_health_probe probe;    /* the current health status */
    uint32_t streak;                 /* consecutive results that contradict probe */
    struct buffered_request request; /* active while CHECKING */
    struct health_grpc *grpc;        /* the same for a gRPC check; else NULL */
    struct raw_connect *connect;     /* the same for healthConnect */
    bool has_result;                 /* the result is recorded; only the body is outstanding */
    struct timeout timer;            /* until the next check, or the timeout of this one */
};

/* A service of the store, with or without active checks. */
struct checked_service {
    struct hmap_node node;
    struct health_checks *checks;
    struct model_resource *resource;
    const struct model_service *model;
    struct tls_client_config *tls_config; /* may be NULL */
    struct hmap by_url;                   /* the targets of URLs and addresses */
    size_t address_count;
    struct health_slots_service slots;
    bool seen; /* mark for a reload */
    char key[];
};

struct health_checks {
    struct loop *loop;
    struct health_checks_options options;
    struct node_health *health;
    struct hmap services;
    struct health_slots slots;
    uint64_t random;
    uint64_t unchecked; /* targets that wait for their first check */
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

static struct target *address_of(struct ilist_node *n)
{
    return container_of(n, struct target, sibling);
}

/* A URL is up if one address is, and down if no address is up and one is down. */
static void sum_up(struct target *url)
{
    enum node_health_probe probe = NODE_HEALTH_UNKNOWN;
    ilist_for_each (n, &url->addresses) {
        if (probe != NODE_HEALTH_UP && address_of(n)->probe != NODE_HEALTH_UNKNOWN)
            probe = address_of(n)->probe;
    }
    if (probe != url->probe)
        set_probe(url, probe);
}

static void record_result(struct target *t, bool ok, const char *code, const char *why)
{
    const struct model_service *s = t->service->model;
    t->has_result = true;
    if (!ok)
        node_upstream_add_error(t->service->checks->options.node, t->key, true, code, why, NULL);
    if (t->probe == (ok ? NODE_HEALTH_UP : NODE_HEALTH_DOWN)) {
        t->streak = 0;
        return;
    }
    t->streak++;
    /* One success is enough if the status is unknown. */
    bool enough = ok ? t->probe == NODE_HEALTH_UNKNOWN || t->streak >= s->healthy_threshold
                     : t->streak >= s->unhealthy_threshold;
    char space[HIDDEN_FIELDS_URL_SIZE];
    const char *url =
        hidden_fields_show_url(
            s, str_of(t->parent != NULL && s->hidden_fields != NULL ? t->parent->url : t->url),
            space)
            .p;
    if (!enough) {
        log_debug("health", "service %s/%s: %s: %s", s->ns, s->name, url, why);
        return;
    }
    if (ok)
        log_info("health", "service %s/%s: %s is up", s->ns, s->name, url);
    else {
        log_warn("health",
                 "service %s/%s: %s is down after %u consecutive failed checks; last error: %s",
                 s->ns, s->name, url, t->streak, why);
    }
    if (ok && t->probe == NODE_HEALTH_DOWN)
        node_recoveries_add(t->service->checks->options.node,
                            str_of(t->parent != NULL ? t->parent->url : t->url));
    set_probe(t, ok ? NODE_HEALTH_UP : NODE_HEALTH_DOWN);
    if (t->parent != NULL)
        sum_up(t->parent);
}

/* --- a single check --- */

static void cancel_check(struct target *t)
{
    buffered_request_cancel(&t->request);
    health_grpc_cancel(t->grpc);
    t->grpc = NULL;
    raw_connect_cancel(t->connect);
    t->connect = NULL;
}

static bool is_success(const struct model_service *s, uint16_t status)
{
    if (s->health_statuses.n == 0)
        return status >= 200 && status < 400;
    return model_ints_has(&s->health_statuses, status);
}

static void on_head(void *user, const struct http_head *head)
{
    struct target *t = user;
    char why[128];
    (void)snprintf(why, sizeof(why), "status %u%s", (unsigned)head->status,
                   health_head_hint(head->status));
    record_result(t, is_success(t->service->model, head->status), NULL, why);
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
        record_result(t, false, endpoint_error_code(why->code), text);
    }
    end_check(t);
}

static void end_check(struct target *t)
{
    cancel_check(t);
    wait_for_next(t);
    health_slots_release(&t->service->checks->slots, &t->slot);
}

static void send_check(struct target *t, const struct upstream_url *url)
{
    const struct model_service *s = t->service->model;
    struct health_head_headers headers;
    struct http_head head = {
        .method = STR("GET"),
        .target = str_of(s->health_path),
        .version = HTTP_1_1,
        .no_body = true,
    };
    health_head_set(&head, &headers, s, url,
                    (struct http_header){STR("Accept"), STR("*/*"), HTTP_HEADER_OTHER});
    struct http_client_request request = {
        .head = &head,
        .connect_timeout_ms = model_ns_to_ms(s->health_timeout_ns),
        .fresh = true, /* the upstream may be closing the connection of another check */
    };
    const struct buffered_request_options options = {
        .client = t->service->checks->options.client,
        .response_max = BODY_MAX,
        .on_head = on_head,
        .on_done = on_done,
        .user = t,
    };
    upstream_transport_set(&request, url, s, t->service->tls_config);
    buffered_request_start(&t->request, &request, &options);
}

static void on_grpc_done(void *user, bool ok, const char *code, const char *why)
{
    struct target *t = user;
    t->grpc = NULL;
    record_result(t, ok, code, why);
    end_check(t);
}

static void send_grpc_check(struct target *t, const struct upstream_url *url)
{
    const struct checked_service *c = t->service;
    t->grpc = health_grpc_start(&(struct health_grpc_options){.client = c->checks->options.client,
                                                              .service = c->model,
                                                              .url = url,
                                                              .tls_config = c->tls_config,
                                                              .done = on_grpc_done,
                                                              .user = t});
}

static void on_connect(void *user, struct http_wire *wire, const struct exchange_reset *why)
{
    struct target *t = user;
    (void)wire;
    t->connect = NULL;
    if (why != NULL) {
        on_done(t, &(struct buffered_request_result){.reset = *why});
        return;
    }
    record_result(t, true, NULL, "connected");
    end_check(t);
}

static void send_connect_check(struct target *t, const struct upstream_url *url)
{
    const struct checked_service *c = t->service;
    const struct http_head head = {.authority = url->authority};
    struct http_client_request request = {
        .head = &head, .connect_timeout_ms = model_ns_to_ms(c->model->health_timeout_ns)};
    upstream_transport_set(&request, url, c->model, c->tls_config);
    t->connect =
        raw_connect_start(c->checks->options.client, &request, NULL, STR(""), on_connect, t);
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
    cancel_check(t);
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
    struct upstream_url url = t->parts;
    url.address = t->parent != NULL ? t->address : NULL;
    if (t->service->model->upstream.health_port != 0)
        url.port = (uint16_t)t->service->model->upstream.health_port;
    t->state = CHECKING;
    t->has_result = false;
    timeout_set(&t->timer, model_ns_to_ms(t->service->model->health_timeout_ns));
    if (t->service->model->upstream.health_grpc)
        send_grpc_check(t, &url);
    else if (t->service->model->health_connect)
        send_connect_check(t, &url);
    else
        send_check(t, &url);
}

static void end_first_wait(struct target *t)
{
    t->service->checks->unchecked -= t->is_unchecked;
    t->is_unchecked = false;
}

static void on_timer(struct timeout *timer)
{
    struct target *t = container_of(timer, struct target, timer);
    if (t->state == WAITING) {
        end_first_wait(t);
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
        record_result(t, false, NULL, "timed out");
    end_check(t);
}

/* --- targets and services --- */

static void stop(struct target *t)
{
    t->state = IDLE;
    end_first_wait(t);
    timeout_clear(&t->timer);
    cancel_check(t);
    health_slots_release(&t->service->checks->slots, &t->slot);
}

static void target_destroy(struct target *t)
{
    stop(t);
    hmap_remove(&t->service->by_url, &t->node);
    t->service->address_count -= t->address[0] != '\0';
    ilist_remove(&t->sibling);
    ilist_for_each_safe (n, next, &t->addresses) { /* the caller destroys them too */
        address_of(n)->parent = NULL;
        ilist_remove(n);
    }
    timeout_finish(&t->timer);
    arena_finish(&t->arena);
    free(t->url);
    free(t);
}

/* Resumes from the status that an earlier control process left in shared memory. */
static struct target *target_create(struct checked_service *c, struct str url)
{
    struct health_checks *h = c->checks;
    struct target *t = mem_alloc(sizeof(*t));
    struct node_health_info info;
    t->service = c;
    t->url = mem_dup(url.p, url.len);
    ilist_init(&t->addresses);
    arena_init(&t->arena, URLS_MEMORY_MAX);
    hmap_add(&c->by_url, &t->node, str_of(t->url));
    t->key = node_upstream_key(h->options.node, str_of(c->model->ns), str_of(c->model->name), url);
    timeout_init(&t->timer, h->loop, on_timer);
    node_health_get(h->health, t->key, &info);
    t->probe = info.probe;
    return t;
}

static void target_start(struct target *t)
{
    const struct model_service *s = t->service->model;
    struct err e;
    if (!service_upstream_has_health_check(s)) {
        if (t->probe != NODE_HEALTH_UNKNOWN)
            set_probe(t, NODE_HEALTH_UNKNOWN);
        return;
    }
    const struct str url = str_of(t->parent != NULL ? t->parent->url : t->url);
    if (t->parts.text.len == 0 &&
        upstream_url_parse_endpoint(&t->arena, url, &t->parts, &e) != ERR_OK)
        return;
    struct health_checks *h = t->service->checks;
    const uint64_t interval_ms = model_ns_to_ms(s->health_interval_ns);
    const uint64_t ms = h->unchecked < FIRST_CHECK_SPREAD_MS
                            ? random_below(h, FIRST_CHECK_SPREAD_MS)
                            : h->unchecked;
    h->unchecked++;
    t->is_unchecked = true;
    t->state = WAITING;
    timeout_set(&t->timer, ms < interval_ms ? ms : random_below(h, interval_ms));
}

static struct target *target_of(struct hmap_node *n)
{
    return n != NULL ? container_of(n, struct target, node) : NULL;
}

/* Call this before stopping the running checks, or their slots would go to checks that are about to
 * stop too. */
static void stop_queued(const struct checked_service *c)
{
    hmap_for_each (n, &c->by_url) {
        if (target_of(n)->state == QUEUED)
            stop(target_of(n));
    }
}

static void stop_all(const struct checked_service *c)
{
    stop_queued(c);
    hmap_for_each (n, &c->by_url)
        stop(target_of(n));
}

static void target_remove(struct target *t)
{
    node_health_remove(t->service->checks->health, t->key);
    target_destroy(t);
}

static void remove_targets_outside(struct checked_service *c, const struct endpoint_set *endpoints)
{
    struct hmap wanted = {0};
    struct hmap_node *nodes = mem_calloc(endpoints->count + 1, sizeof(*nodes));
    for (size_t i = 0; i < endpoints->count; i++) {
        if (hmap_get(&wanted, endpoints->urls[i]) == NULL)
            hmap_add(&wanted, &nodes[i], endpoints->urls[i]);
    }
    struct hmap_node *n = hmap_first(&c->by_url);
    while (n != NULL) {
        struct target *t = target_of(n);
        n = hmap_next(&c->by_url, n);
        if (hmap_get(&wanted, (t->parent != NULL ? t->parent : t)->node.key) == NULL)
            target_remove(t);
    }
    hmap_finish(&wanted);
    free(nodes);
}

static bool is_listed(const struct host_addresses *list, const char *address)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->v[i].text, address) == 0)
            return true;
    return false;
}

/* A new address of a URL that is down must pass its checks first. */
static struct target *address_get(struct target *url, const char *address, bool is_added)
{
    struct checked_service *c = url->service;
    const struct str id = host_addresses_id(url->node.key, address);
    struct target *t = target_of(hmap_get(&c->by_url, id));
    if (t == NULL) {
        t = target_create(c, id);
        t->parent = url;
        (void)snprintf(t->address, sizeof(t->address), "%s", address);
        ilist_push(&url->addresses, &t->sibling);
        c->address_count++;
        if (t->probe == NODE_HEALTH_UNKNOWN && url->probe == NODE_HEALTH_DOWN)
            set_probe(t, NODE_HEALTH_DOWN);
        if (is_added && c->model->upstream.slow_start_ns > 0)
            node_health_begin_slow_start(c->checks->health, t->key, now_mono_ns());
    }
    str_free(id);
    return t;
}

/* Gives each address of a URL a target, and starts the idle ones. Returns false if it has none. */
static bool update_addresses(struct target *url)
{
    const struct checked_service *c = url->service;
    const struct node_segment *node = c->checks->options.node;
    const bool had_addresses = !ilist_empty(&url->addresses);
    struct host_addresses list = {0};
    if (host_addresses_are_used(c->model))
        host_addresses_read(node, host_addresses_table_key(node, c->model, url->node.key), &list);
    ilist_for_each_safe (n, next, &url->addresses) {
        if (!is_listed(&list, address_of(n)->address))
            target_remove(address_of(n));
    }
    if (list.count == 0)
        return false;
    stop(url);
    for (size_t i = 0; i < list.count; i++) {
        struct target *t = address_get(url, list.v[i].text, had_addresses);
        if (t->state == IDLE)
            target_start(t);
    }
    sum_up(url);
    return true;
}

/* Gives each of the service's current endpoints a target, and starts the idle ones. Duplicate URLs
 * share a target. is_new: the service had no endpoints to compare with. */
static void update_targets(struct checked_service *c, bool is_new)
{
    struct endpoint_set *endpoints = endpoint_set_current(c->model, c->checks->options.node);
    const uint64_t now_ns = now_mono_ns();
    remove_targets_outside(c, endpoints);
    for (size_t i = 0; i < endpoints->count; i++) {
        struct target *t = target_of(hmap_get(&c->by_url, endpoints->urls[i]));
        const bool was_active = t != NULL && !t->is_draining;
        if (t == NULL)
            t = target_create(c, endpoints->urls[i]);
        t->is_draining = endpoint_set_is_draining(endpoints->ranks[i]);
        if (!is_new && !was_active && !t->is_draining && c->model->upstream.slow_start_ns > 0)
            node_health_begin_slow_start(c->checks->health, t->key, now_ns);
        const bool is_configured = c->model->urls.n > 0 || endpoint_set_tier(endpoints->ranks[i]) ==
                                                               ENDPOINT_SET_BACKUP_URL;
        if (!(is_configured && update_addresses(t)) && t->state == IDLE)
            target_start(t);
    }
    endpoint_set_unref(endpoints);
}

/* Returns true if the service has no endpoints but its backup URLs. */
static bool lacks_endpoints(const struct checked_service *c)
{
    return c->model == NULL ||
           c->by_url.count - c->address_count <= c->model->upstream.backup_urls.n;
}

/* Replaces the service's definition and takes ownership of resource. */
static void service_set(struct checked_service *c, struct model_resource *resource)
{
    const bool is_new = lacks_endpoints(c);
    if (c->resource == NULL)
        health_slots_join(&c->checks->slots, &c->slots, str_of(resource->service.ns));
    stop_all(c);
    model_destroy(c->resource);
    tls_client_config_release(c->tls_config);
    c->resource = resource;
    c->model = &resource->service;
    c->tls_config = upstream_transport_tls_config(c->model);
    update_targets(c, is_new);
}

static void service_free(struct checked_service *c)
{
    struct hmap_node *n = NULL;
    hmap_remove(&c->checks->services, &c->node);
    stop_queued(c);
    while ((n = hmap_any(&c->by_url)) != NULL)
        target_destroy(target_of(n));
    hmap_finish(&c->by_url);
    health_slots_leave(&c->checks->slots, &c->slots);
    tls_client_config_release(c->tls_config);
    model_destroy(c->resource);
    free(c);
}

static void service_remove(struct checked_service *c)
{
    hmap_for_each (n, &c->by_url)
        node_health_remove(c->checks->health, target_of(n)->key);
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

static void on_put(void *user, struct str key, struct str json)
{
    struct err e;
    struct model_resource *r = model_decode_stored(MODEL_SERVICE, json, &e);
    if (r == NULL)
        return; /* the workers log the error when they load the service */
    struct checked_service *c = service_get(user, key);
    service_set(c, r);
    c->seen = true;
}

static void on_remove(void *user, struct str key)
{
    struct checked_service *c = service_of(user, key);
    if (c != NULL)
        service_remove(c);
}

static void on_begin_reload(void *user)
{
    const struct health_checks *h = user;
    hmap_for_each (n, &h->services)
        container_of(n, struct checked_service, node)->seen = false;
}

static void on_end_reload(void *user)
{
    const struct health_checks *h = user;
    struct hmap_node *n = hmap_first(&h->services);
    while (n != NULL) {
        struct checked_service *c = container_of(n, struct checked_service, node);
        n = hmap_next(&h->services, n);
        if (!c->seen)
            service_remove(c);
    }
}

void health_checks_applied(void *user, const struct engine_applied *applied)
{
    static const struct service_feed_events events = {on_put, on_remove, on_begin_reload,
                                                      on_end_reload};
    struct health_checks *h = user;
    struct err e;
    if (service_feed_apply(h->options.store, applied, &events, h, &e) != ERR_OK) {
        log_warn("health",
                 "cannot read services, so health checks keep their previous settings: %s", e.msg);
    }
}

void health_checks_rediscovered(struct health_checks *h, const struct model_service *s)
{
    const struct model_ref ref = {
        .kind = MODEL_SERVICE, .ns = str_of(s->ns), .name = str_of(s->name)};
    struct buf key;
    buf_init(&key, STORE_KEY_MAX);
    struct checked_service *c = model_key(&key, &ref) ? service_of(h, buf_str(&key)) : NULL;
    buf_finish(&key);
    if (c != NULL)
        update_targets(c, lacks_endpoints(c));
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
