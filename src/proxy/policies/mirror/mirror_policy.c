/* Mirror policy: sends copies of requests to other services. A copy outlives its request. Its
 * response is discarded, and a failure is only counted.
 */
#include <assert.h>

#include "config/model/model.h"
#include "config/model/policies/policies_fields.h"
#include "core/base/body_budget.h"
#include "core/base/container.h"
#include "core/base/fair_pool.h"
#include "core/base/hash.h"
#include "core/base/mem.h"
#include "http/client/http_client.h"
#include "proxy/catalog/catalog_backends.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/policy.h"
#include "proxy/request/forward/proxy_balancer.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_origin.h"
#include "proxy/request/modules/next/added_credentials.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/upstream/upstream_transport.h"
#include "proxy/upstream/upstream_url.h"

enum {
    COPIES_MAX = 2048, /* concurrent per worker, shared by the namespaces */
    WINDOW = 64 * 1024,
    TIMEOUT_MS = 60000, /* for the whole exchange, unless the service sets one */
};

struct target {
    const char *service; /* points into the section */
    uint32_t share;      /* parts of POLICIES_SHARE_ALL */
};

struct mirror_config {
    size_t n;
    struct target targets[];
};

struct mirror_worker {
    struct ilist copies;
    struct fair_pool shares;
    uint64_t sequence; /* requests that were considered */
};

struct copy {
    struct ilist_node node;
    struct proxy *proxy;
    struct fair_pool_item share;
    struct catalog_service *service;
    struct proxy_balancer_count in_flight;
    struct exchange *up; /* NULL: the exchange has ended */
    struct timeout timer;
    struct buf body;
    struct body_claim *claim;
    size_t sent;
    bool has_body;
    bool ended; /* the response head has arrived */
};

static struct mirror_worker *worker_of(const struct proxy *p)
{
    return proxy_policy_worker(p, POLICY_ID_MIRROR);
}

static void end(struct copy *c)
{
    struct exchange *up = c->up;
    c->up = NULL;
    if (up != NULL) {
        exchange_detach(up);
        exchange_reset(up, EXCHANGE_CANCELED);
    }
    ilist_remove(&c->node);
    fair_pool_remove(&c->share);
    timeout_finish(&c->timer);
    body_budget_release(&c->claim);
    buf_finish(&c->body);
    proxy_balancer_end_detached(c->proxy, c->in_flight);
    catalog_service_unref(c->service);
    free(c);
}

static void fail(struct copy *c)
{
    c->proxy->stats.counts[PROXY_COUNTER_MIRRORED_FAILED]++;
    end(c);
}

static void pump(struct copy *c)
{
    assert(c->up != NULL);
    while (c->sent < c->body.len) {
        const struct str rest = str_skip(buf_str(&c->body), c->sent);
        const size_t space = exchange_send_space(c->up);
        const size_t n = rest.len < space ? rest.len : space;
        if (n == 0)
            return;
        exchange_send_data(c->up, str_slice(rest, 0, n));
        c->sent += n;
    }
    if (c->has_body && !c->up->end_sent)
        exchange_send_end(c->up, NULL);
}

static void on_head(struct exchange *up, const struct http_head *head)
{
    struct copy *c = up->user;
    const enum proxy_counter which =
        head->status >= 500 ? PROXY_COUNTER_MIRRORED_FAILED : PROXY_COUNTER_MIRRORED;
    c->proxy->stats.counts[which]++;
    c->ended = true;
    exchange_grant(up, WINDOW);
}

static void on_data(struct exchange *up, struct str data)
{
    exchange_grant(up, data.len);
}

static void on_writable(struct exchange *up)
{
    pump(up->user);
}

static void on_reset(struct exchange *up, const struct exchange_reset *why)
{
    struct copy *c = up->user;
    const bool is_dropped = why->code == EXCHANGE_DESCRIPTORS;
    c->up = NULL;
    exchange_detach(up);
    c->proxy->stats.counts[PROXY_COUNTER_MIRRORED_DROPPED] += is_dropped;
    if (c->ended || is_dropped)
        end(c);
    else
        fail(c);
}

static void on_done(struct exchange *up)
{
    struct copy *c = up->user;
    c->up = NULL;
    end(c);
}

static void on_timeout(struct timeout *t)
{
    struct copy *c = container_of(t, struct copy, timer);
    if (c->ended)
        end(c);
    else
        fail(c);
}

/* Samples by a counter, so that no property of a request makes it always or never mirrored. */
static bool is_sampled(struct proxy *p, const struct target *t)
{
    const uint64_t sequence = ++worker_of(p)->sequence; /* 0 would hash to 0 */
    const uint64_t hash = hash_bytes(0, (struct str){(const char *)&sequence, sizeof(sequence)});
    return hash % POLICIES_SHARE_ALL < t->share;
}

static struct str body_of(const struct proxy_upload *u)
{
    return u->replaced ? u->replacement : buf_str(&u->buffer);
}

/* Builds the copy: the upstream request, with the mirror service's URL and name, and without the
 * credentials that the gateway added for the upstream. */
static bool build_head(const struct proxy_request *r, const struct catalog_service *s,
                       const struct upstream_url *url, struct arena *a, struct http_head *head)
{
    const struct http_head *received = r->down->request;
    struct str query = r->query;
    const struct str body = body_of(&r->upload);
    const struct http_head original = {.method = r->method, .headers = r->headers};
    if (!http_head_copy(a, &original, head) ||
        !added_credentials_remove(r, a, &head->headers, &query))
        return false;
    const bool is_emptied = query.len == 0 && r->query.len > 0;
    const bool has_query = r->has_query && !is_emptied && !s->model->disable_query_params;
    if (!upstream_url_target(a, url, r->upstream_path, (struct upstream_query){query, has_query},
                             &head->target))
        return false;
    head->scheme = url->secure ? STR("https") : STR("http");
    head->authority = proxy_request_target(r)->model->preserve_host &&
                              received->authority.len > 0 && !proxy_headers_hide_client(r)
                          ? received->authority
                          : url->authority;
    if (r->upstream_host.len > 0)
        head->authority = r->upstream_host;
    head->content_length = (int64_t)body.len;
    head->no_body = body.len == 0 && received->no_body;
    (void)http_head_remove(&head->headers, STR("X-DGate-Service"));
    return s->model->hide_dgate_headers || !http_head_is_value(str_of(s->model->name)) ||
           http_head_add(&head->headers, a, STR("X-DGate-Service"), str_of(s->model->name));
}

/* Returns false if the route's namespace has used up its share of copies or of memory. */
static bool open_copy(struct proxy_request *r, struct catalog_service *s,
                      const struct upstream_url *url, const struct http_head *head)
{
    static const struct exchange_events events = {.on_head = on_head,
                                                  .on_data = on_data,
                                                  .on_writable = on_writable,
                                                  .on_reset = on_reset,
                                                  .on_done = on_done};
    struct proxy *p = r->proxy;
    const struct str body = body_of(&r->upload);
    const uint64_t timeout_ms = s->model->request_timeout_ns > 0
                                    ? model_ns_to_ms(s->model->request_timeout_ns)
                                    : TIMEOUT_MS;
    const struct str ns = str_of(r->route->model->ns);
    struct body_claim *claim = NULL;
    if (!fair_pool_admits(&worker_of(p)->shares, ns) ||
        !body_budget_keep(p->options.bodies, &claim, ns, body.len))
        return false;
    struct copy *c = mem_alloc(sizeof(*c));
    struct http_client_request request = {.head = head,
                                          .lane = s->series.key,
                                          .is_mirror = true,
                                          .connect_timeout_ms = timeout_ms,
                                          .is_unrepeatable = !head->no_body,
                                          .events = &events,
                                          .user = c};
    c->proxy = p;
    c->claim = claim;
    fair_pool_add(&worker_of(p)->shares, &c->share, ns, 1);
    c->service = catalog_service_ref(s);
    c->in_flight = proxy_balancer_begin_detached(p, s, url);
    c->has_body = !head->no_body;
    buf_init(&c->body, body.len + 1);
    (void)!buf_add(&c->body, body);
    timeout_init(&c->timer, p->loop, on_timeout);
    timeout_set(&c->timer, timeout_ms);
    ilist_push(&worker_of(p)->copies, &c->node);
    upstream_transport_set(&request, proxy_balancer_address_detached(r, s, url), s->model,
                           s->tls_config);
    struct client_preface_origin origin __attribute__((uninitialized));
    if (request.proxy_protocol != 0)
        request.origin = proxy_origin_of(r, &origin);
    c->up = http_client_open(p->client, &request);
    pump(c);
    return true;
}

/* Returns true if the whole body is buffered and within the retry buffer's limit. */
static bool has_complete_body(const struct proxy_request *r)
{
    const struct proxy_upload *u = &r->upload;
    return (u->replaced || (u->replayable && u->ended)) &&
           body_of(u).len <= r->proxy->options.replay_max;
}

/* The head has an arena of its own, so that many mirrors cannot exhaust the request's. */
static bool send_copy(struct proxy_request *r, const struct target *t)
{
    struct http_head head;
    struct catalog_service *s =
        catalog_backends_resolve(r->proxy->catalog, r->route->model->ns, t->service).service;
    const struct upstream_url *url = s != NULL ? proxy_balancer_pick_detached(r, s) : NULL;
    struct arena memory;
    arena_init(&memory, r->down->arena.limit);
    const bool is_sent = url != NULL && has_complete_body(r) &&
                         build_head(r, s, url, &memory, &head) && open_copy(r, s, url, &head);
    arena_finish(&memory);
    return is_sent;
}

/* Sends the copies once the whole request is there, unless its body exceeds the retry buffer. The
 * request slot only records that the decision is made. */
static void send_copies(struct proxy_request *r, const void *config)
{
    const struct mirror_config *m = config;
    if (proxy_policy_state(r, POLICY_ID_MIRROR) != NULL || r->service == NULL ||
        !r->attempt.started || r->down->request->upgrade.len > 0 ||
        !(r->upload.ended || r->upload.replaced))
        return;
    if (proxy_policy_state_create(r, POLICY_ID_MIRROR, sizeof(bool)) == NULL) {
        proxy_request_count(r, PROXY_COUNTER_MIRRORED_DROPPED);
        return;
    }
    for (size_t i = 0; i < m->n; i++) {
        if (is_sampled(r->proxy, &m->targets[i]) && !send_copy(r, &m->targets[i]))
            proxy_request_count(r, PROXY_COUNTER_MIRRORED_DROPPED);
    }
}

static void *create(const json_t *section, const struct policy_scope *scope)
{
    const json_t *list = json_object_get(section, "targets");
    const size_t listed = json_array_size(list);
    const struct str service = policies_fields_string(section, "mirror.service");
    struct mirror_config *m = mem_alloc(sizeof(*m) + (1 + listed) * sizeof(m->targets[0]));
    (void)scope;
    if (service.len > 0) {
        m->targets[m->n++] =
            (struct target){service.p, policies_fields_share(section, "mirror.share")};
    }
    for (size_t i = 0; i < listed; i++) {
        const json_t *entry = json_array_get(list, i);
        m->targets[m->n++] =
            (struct target){policies_fields_string(entry, "mirror.targets.service").p,
                            policies_fields_share(entry, "mirror.targets.percent")};
    }
    return m;
}

static void *worker_create(void)
{
    struct mirror_worker *w = mem_alloc(sizeof(*w));
    ilist_init(&w->copies);
    fair_pool_init(&w->shares, COPIES_MAX);
    return w;
}

static void worker_destroy(void *state)
{
    struct mirror_worker *w = state;
    while (!ilist_empty(&w->copies))
        end(container_of(w->copies.head.next, struct copy, node));
    fair_pool_finish(&w->shares);
    free(w);
}

const struct policy_type mirror_policy = {
    .section = "mirror",
    .create = create,
    .destroy = free,
    .worker_create = worker_create,
    .worker_destroy = worker_destroy,
    .request_sent = send_copies,
};
