#include "proxy/policies/cache/cache_revalidate.h"

#include "config/model/model.h"
#include "config/routing/router.h"
#include "core/base/mem.h"
#include "core/shm/node_series.h"
#include "http/exchange_impl.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/catalog/catalog_service.h"
#include "proxy/policies/cache/cache_state.h"
#include "proxy/policy_api/policy.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/modules/next/added_credentials.h"
#include "proxy/request/modules/next/proxy_fallback.h"
#include "proxy/request/pipeline/proxy_events.h"

/* A downstream exchange without a client. */
struct revalidation {
    struct exchange x;
    struct ilist_node node;
    struct loop_task end_task;
    struct proxy *proxy;
    struct fair_pool_item slot;
    struct http_head request;
};

static struct revalidation *revalidation_of(struct exchange *x)
{
    return container_of(x, struct revalidation, x);
}

static void end(struct revalidation *f)
{
    loop_unschedule(&f->end_task);
    ilist_remove(&f->node);
    fair_pool_remove(&f->slot);
    exchange_impl_done(&f->x);
    free(f);
}

static void on_end_task(struct loop_task *t)
{
    end(container_of(t, struct revalidation, end_task));
}

static void grant(struct exchange *x, size_t n)
{
    (void)x;
    (void)n;
}

static void discard_head(struct exchange *x, const struct http_head *head)
{
    (void)x;
    (void)head;
}

static void discard_data(struct exchange *x, struct str data)
{
    (void)x;
    (void)data;
}

static void discard_end(struct exchange *x, const struct http_headers *trailers)
{
    (void)trailers;
    loop_schedule(revalidation_of(x)->proxy->loop, &revalidation_of(x)->end_task);
}

static size_t send_space(const struct exchange *x)
{
    (void)x;
    return PROXY_WINDOW;
}

static void reset(struct exchange *x, enum exchange_reset_code code)
{
    (void)code;
    loop_schedule(revalidation_of(x)->proxy->loop, &revalidation_of(x)->end_task);
}

static const struct exchange_impl impl = {
    .grant = grant,
    .send_info = discard_head,
    .send_head = discard_head,
    .send_data = discard_data,
    .send_end = discard_end,
    .send_space = send_space,
    .reset = reset,
};

/* Copies a URL that a module chose; its strings belong to the original request. */
static bool copy_url(const struct proxy_request *from, struct proxy_request *to)
{
    struct str text = {0};
    struct err e;
    if (!cache_state_of(from)->has_module_url)
        return true;
    to->attempt.url = &to->attempt.module_url;
    return arena_copy(&to->down->arena, from->attempt.url->text, &text) &&
           upstream_url_parse(&to->down->arena, text, &to->attempt.module_url, &e) == ERR_OK;
}

/* from may be NULL. */
static bool copy_list(struct arena *a, const struct http_headers *from,
                      const struct http_headers **ret)
{
    if (from == NULL)
        return true;
    struct http_head *copy = arena_alloc(a, sizeof(*copy));
    if (copy == NULL || !http_head_copy(a, &(struct http_head){.headers = *from}, copy))
        return false;
    *ret = &copy->headers;
    return true;
}

/* Copies the upstream request, including the changes by modules and policies. HEAD becomes GET,
 * because the response replaces the stored body. */
static bool copy_request(const struct proxy_request *from, struct proxy_request *to)
{
    struct arena *a = &to->down->arena;
    const struct http_head head = {.method = STR("GET"), .headers = from->headers};
    struct http_head copy;
    if (!http_head_copy(a, &head, &copy) || !arena_copy(a, from->client, &to->client) ||
        !arena_copy(a, from->forwarded_host, &to->forwarded_host) ||
        !arena_copy(a, from->path, &to->path) ||
        !arena_copy(a, from->upstream_path, &to->upstream_path) ||
        !arena_copy(a, from->stripped_prefix, &to->stripped_prefix) ||
        !arena_copy(a, from->query, &to->query) ||
        !arena_copy(a, from->upstream_host, &to->upstream_host) || !copy_url(from, to) ||
        !copy_list(a, from->attempt.secrets, &to->attempt.secrets) ||
        !copy_list(a, from->attempt.private_headers, &to->attempt.private_headers))
        return false;
    to->method = copy.method;
    to->headers = copy.headers;
    to->headers_complete = true;
    to->has_query = from->has_query;
    to->added_prefix_len = from->added_prefix_len;
    to->client_secure = from->client_secure;
    return proxy_fallback_share(from, to);
}

/* An upstreamModifier may choose its credential by the caller or by a path parameter. */
static bool copy_modifier_inputs(const struct proxy_request *from, struct proxy_request *to)
{
    struct arena *a = &to->down->arena;
    if (proxy_policy_config(from, POLICY_ID_UPSTREAM_MODIFIER) == NULL)
        return true;
    if (from->caller != NULL)
        to->caller = policy_caller_ref(from->caller);
    to->params = arena_alloc(a, (from->param_count + 1) * sizeof(*to->params));
    if (to->params == NULL ||
        !arena_copy(a, from->removed_authorization, &to->removed_authorization))
        return false;
    for (uint32_t i = 0; i < from->param_count; i++) {
        to->params[i].name = from->params[i].name;
        if (!arena_copy(a, from->params[i].value, &to->params[i].value))
            return false;
    }
    to->param_count = from->param_count;
    return true;
}

static bool copy_cache(const struct proxy_request *from, struct proxy_request *to)
{
    const struct cache_request *old = cache_state_of(from);
    struct cache_request *c = proxy_policy_state_create(to, POLICY_ID_CACHE, sizeof(*c));
    if (c == NULL || !cache_key_copy(&to->down->arena, &old->key, &c->key) ||
        !arena_copy(&to->down->arena, old->lock_key, &c->lock_key))
        return false;
    c->is_background = true;
    c->may_store = true;
    c->needs_permission = old->needs_permission;
    return true;
}

static void share_route(const struct proxy_request *from, struct proxy_request *to)
{
    const uint32_t worker = from->proxy->options.worker;
    to->route = catalog_route_ref(from->route);
    to->policy = policy_ref(from->policy);
    to->service = catalog_service_ref(from->service);
    to->service_model = from->service_model;
    to->series = from->series;
    if (from->proxy->series == NULL)
        return;
    node_series_enter(from->proxy->series, worker, to->series.route);
    if (to->series.service != 0)
        node_series_enter(from->proxy->series, worker, to->series.service);
}

/* Copies the received request. A revalidation does not know the client of a subrequest, so the
 * credentials that the calling module added must not look like the client's. */
static bool copy_received(const struct proxy_request *r, struct arena *a, struct http_head *head)
{
    if (!http_head_copy(a, r->down->request, head))
        return false;
    if (r->subrequest == NULL)
        return true;
    const size_t path_len = str_index(head->target, '?', 0);
    struct str query =
        str_skip(head->target, path_len < head->target.len ? path_len + 1 : path_len);
    const size_t query_len = query.len;
    if (!added_credentials_remove(r, a, &head->headers, &query))
        return false;
    if (query.len != query_len)
        head->target.len = path_len;
    return true;
}

void cache_revalidate_start(struct proxy_request *r)
{
    struct proxy *p = r->proxy;
    const struct str ns = str_of(r->route->model->ns);
    if (!fair_pool_admits(&cache_state_worker(p)->revalidation_shares, ns))
        return;
    struct revalidation *f = mem_alloc(sizeof(*f));
    f->proxy = p;
    fair_pool_add(&cache_state_worker(p)->revalidation_shares, &f->slot, ns, 1);
    f->end_task.run = on_end_task;
    exchange_impl_init(&f->x, &impl, r->down->arena.limit);
    f->x.peer = r->down->peer;
    f->x.secure = r->down->secure;
    f->x.end_received = true;
    f->x.request = &f->request;
    struct proxy_request *background = NULL;
    proxy_request_count(r, PROXY_COUNTER_REQUESTS);
    if (copy_received(r, &f->x.arena, &f->request)) {
        f->request.method = STR("GET");
        /* The response is discarded, so do not compress it. */
        (void)http_head_remove_id(&f->request.headers, HTTP_HEADER_ACCEPT_ENCODING);
        background = proxy_events_create_request(p, &f->x);
    }
    ilist_push(&cache_state_worker(p)->revalidations, &f->node);
    if (background == NULL) {
        exchange_detach(&f->x);
        end(f);
        return;
    }
    share_route(r, background);
    background->step = PROXY_BEFORE_UPSTREAM;
    if (!copy_request(r, background) || !copy_modifier_inputs(r, background) ||
        !copy_cache(r, background)) {
        exchange_reset(&f->x, EXCHANGE_TOO_LARGE);
        return;
    }
    cache_state_of(background)->has_lock = true;
    cache_state_of(r)->has_lock = false;
    loop_schedule(p->loop, &background->wake);
}

void cache_revalidate_stop_all(struct cache_worker *w)
{
    while (!ilist_empty(&w->revalidations))
        end(container_of(w->revalidations.head.next, struct revalidation, node));
}
