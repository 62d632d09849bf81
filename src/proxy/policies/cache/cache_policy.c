/* Cache policy: an HTTP cache for upstream responses (RFC 9111).
 *
 * The cache takes the upstream's position: after modules, before load balancing. A cached response
 * passes through the remaining steps like an upstream's. One request at a time fetches a missing or
 * stale response; the others wait for it, or get the stale one.
 */
#include "core/base/backoff.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/time_units.h"
#include "core/codec/http/cache_control.h"
#include "core/codec/http/validators.h"
#include "core/shm/node_http_cache.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_series.h"
#include "proxy/policies/cache/cache_body.h"
#include "proxy/policies/cache/cache_response.h"
#include "proxy/policies/cache/cache_revalidate.h"
#include "proxy/policies/cache/cache_state.h"
#include "proxy/policies/cache/cache_storage.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/policy.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_pin.h"
#include "proxy/request/proxy_error.h"
#include "proxy/request/proxy_policy.h"

enum {
    REVALIDATIONS_MAX = 512, /* concurrent per worker, shared by the namespaces */
    WAIT_FIRST_MS = 2,
    WAIT_STEP_MAX_MS = 50,
    /* Longest wait for the request that holds the cache lock; also the lifetime of the lock. */
    WAIT_MAX_MS = 10000,
};

static const struct str no_detail;

/* --- the request --- */

static bool is_method(const struct proxy_request *r, struct str method)
{
    return str_eq(r->method, method);
}

static bool is_safe(const struct proxy_request *r)
{
    return is_method(r, STR("GET")) || is_method(r, STR("HEAD")) || is_method(r, STR("OPTIONS")) ||
           is_method(r, STR("TRACE"));
}

static void read_conditions(struct proxy_request *r)
{
    struct cache_request *c = cache_state_of(r);
    c->if_none_match = http_head_value(&r->headers, STR("If-None-Match"));
    c->if_modified_since = http_head_value(&r->headers, STR("If-Modified-Since"));
    c->if_match = http_head_value(&r->headers, STR("If-Match"));
    c->if_unmodified_since = http_head_value(&r->headers, STR("If-Unmodified-Since"));
    c->range = http_head_value(&r->headers, STR("Range"));
    c->if_range = http_head_value(&r->headers, STR("If-Range"));
}

/* Returns true if the cache may respond to the request. A program's continuation lacks the client's
 * credentials, which the key needs. */
static bool is_cacheable_request(const struct proxy_request *r)
{
    const struct http_head *head = r->down->request;
    const struct proxy_request *origin = proxy_request_origin(r);
    return (is_method(r, STR("GET")) || is_method(r, STR("HEAD"))) && head->no_body &&
           !r->upload.replaced && head->upgrade.len == 0 && origin != NULL &&
           !origin->is_continuation;
}

static bool begin(struct proxy_request *r)
{
    struct cache_request *c = proxy_policy_state_create(r, POLICY_ID_CACHE, sizeof(*c));
    if (c == NULL)
        return false;
    c->invalidates = !is_safe(r);
    if (!is_cacheable_request(r) || proxy_pin_is_private(r) || !cache_key_build(r, &c->key) ||
        !proxy_headers_complete(r))
        return false;
    read_conditions(r);
    const struct cache_control directives = cache_control_parse(&r->down->request->headers);
    const bool is_storable = is_method(r, STR("GET")) && !directives.no_store;
    c->may_store = is_storable && c->range.len == 0;
    c->may_fill = is_storable && c->range.len > 0;
    c->has_module_url = r->attempt.url != NULL;
    c->needs_permission = !cache_key_is_auth_verified(r);
    return true;
}

/* --- lookup --- */

static enum proxy_action forward(struct proxy_request *r, enum cache_result result)
{
    cache_state_of(r)->result = result;
    cache_state_of(r)->waits = false;
    return PROXY_NEXT;
}

static enum proxy_action serve(struct proxy_request *r, enum cache_result result)
{
    cache_state_of(r)->result = result;
    cache_state_of(r)->waits = false;
    return cache_response_send(r);
}

/* Forwards the request. If a stale response has a validator, the request becomes conditional. */
static enum proxy_action fetch(struct proxy_request *r)
{
    static const struct str conditions[] = {
        {"If-None-Match", 13}, {"If-Modified-Since", 17}, {"If-Range", 8}, {"Range", 5}};
    struct cache_request *c = cache_state_of(r);
    struct arena *a = &r->down->arena;
    /* The entry may be evicted before the upstream confirms it, or fails. */
    c->is_found = c->is_found && cache_body_load(r, 0, c->entry.body_len);
    if (!c->may_store)
        return forward(r, CACHE_RESULT_MISS);
    for (size_t i = 0; i < ARRAY_LEN(conditions); i++)
        (void)http_head_remove(&r->headers, conditions[i]);
    if (!c->is_found)
        return forward(r, CACHE_RESULT_MISS);
    const struct http_header *tag = http_head_find_name(&c->entry.fields, STR("ETag"));
    const struct http_header *time = http_head_find_name(&c->entry.fields, STR("Last-Modified"));
    c->is_conditional = tag != NULL || time != NULL;
    if ((tag != NULL && !http_head_add(&r->headers, a, STR("If-None-Match"), tag->value)) ||
        (time != NULL && !http_head_add(&r->headers, a, STR("If-Modified-Since"), time->value)))
        return proxy_error_out_of_memory(r);
    return forward(r, CACHE_RESULT_MISS);
}

/* Another request holds the cache lock: polls with exponential backoff. */
static enum proxy_action wait_for_lock(struct proxy_request *r)
{
    struct cache_request *c = cache_state_of(r);
    const uint64_t now_ms = loop_now_ms(r->proxy->loop);
    if (!c->waits) {
        c->waits = true;
        c->waits_since_ms = now_ms;
        c->wait_ms = WAIT_FIRST_MS;
    } else if (now_ms - c->waits_since_ms >= WAIT_MAX_MS) {
        return fetch(r);
    }
    proxy_request_timer_set(r, c->wait_ms);
    c->wait_ms = (uint32_t)backoff_next(c->wait_ms, WAIT_STEP_MAX_MS);
    return PROXY_SUSPEND;
}

static enum proxy_action fetch_once(struct proxy_request *r)
{
    const struct cache_control directives = cache_control_parse(&r->down->request->headers);
    if (directives.only_if_cached)
        return proxy_error_reject(r, PROXY_CODE_NOT_CACHED, "response is not in the cache",
                                  no_detail);
    if (!cache_state_of(r)->may_store)
        return fetch(r);
    switch (cache_storage_lock(r, (uint64_t)WAIT_MAX_MS * NS_PER_MS)) {
    case CACHE_STORAGE_LOCK_BUSY:
        /* The lock may be that of an earlier next(), whose body nobody reads. */
        return r->is_further ? fetch(r) : wait_for_lock(r);
    case CACHE_STORAGE_LOCK_ACQUIRED:
    case CACHE_STORAGE_LOCK_PASS:
    default:
        return fetch(r);
    }
}

static enum proxy_action use_cached(struct proxy_request *r)
{
    struct cache_request *c = cache_state_of(r);
    const struct cache_rules_freshness *t = &c->entry.freshness;
    const int64_t age = cache_entry_age(&c->entry, now_mono_ns());
    if (age >= t->fresh + t->revalidate)
        return fetch_once(r);
    c->is_found = cache_response_load(r);
    if (!c->is_found)
        return fetch_once(r);
    if (age < t->fresh)
        return serve(r, CACHE_RESULT_HIT);
    if (cache_storage_lock(r, (uint64_t)WAIT_MAX_MS * NS_PER_MS) == CACHE_STORAGE_LOCK_ACQUIRED)
        cache_revalidate_start(r);
    return serve(r, CACHE_RESULT_STALE);
}

static enum proxy_action look_up(struct proxy_request *r, const void *config)
{
    (void)config;
    if (cache_state_of(r) == NULL) {
        if (r->proxy->options.node == NULL)
            return PROXY_NEXT;
        if (!begin(r))
            return cache_state_of(r) != NULL ? forward(r, CACHE_RESULT_BYPASS)
                                             : proxy_error_out_of_memory(r);
    } else if (cache_state_of(r)->is_background) {
        (void)http_head_remove(&r->headers, STR("If-Match"));
        (void)http_head_remove(&r->headers, STR("If-Unmodified-Since"));
        (void)!cache_storage_find(r);
        return fetch(r);
    } else if (cache_state_of(r)->waits) {
        if (!r->timer_fired)
            return PROXY_SUSPEND;
        proxy_request_timer_clear(r);
    }
    cache_state_of(r)->is_found = cache_storage_find(r) && cache_response_is_expected(r);
    return cache_state_of(r)->is_found ? use_cached(r) : fetch_once(r);
}

/* --- the upstream response --- */

static void invalidate_urls(struct proxy_request *r)
{
    static const struct str location_headers[] = {{"Location", 8}, {"Content-Location", 16}};
    const struct http_head *head = &r->response.head;
    const struct str host = r->down->request->authority;
    if (head->status >= 400 || head->status == 101)
        return;
    cache_key_invalidate(r, r->down->request->target);
    for (size_t i = 0; i < ARRAY_LEN(location_headers); i++) {
        struct str target = http_head_value(&head->headers, location_headers[i]);
        const size_t scheme = str_starts(target, STR("http://"))    ? 7
                              : str_starts(target, STR("https://")) ? 8
                                                                    : 0;
        if (scheme > 0 && str_starts(str_skip(target, scheme), host))
            target = str_skip(target, scheme + host.len);
        if (str_starts(target, STR("/")))
            cache_key_invalidate(r, target);
    }
}

static bool is_upstream_error(uint16_t status)
{
    return status == 500 || status == 502 || status == 503 || status == 504;
}

static bool may_serve_stale(const struct proxy_request *r)
{
    const struct cache_request *c = cache_state_of(r);
    return c->is_found && !c->is_background &&
           cache_entry_age(&c->entry, now_mono_ns()) <
               c->entry.freshness.fresh + c->entry.freshness.error;
}

/* Handles a 304: updates the cached response with the new headers and serves it. */
static enum proxy_action serve_revalidated(struct proxy_request *r)
{
    if (!cache_storage_freshen(r))
        return proxy_error_out_of_memory(r);
    r->attempt.ended = true; /* a 304 has no body, so the connection can be reused */
    proxy_attempt_cancel(r);
    return serve(r, CACHE_RESULT_CHECKED);
}

/* Returns the fwd parameter of Cache-Status (RFC 9211). */
static const char *forward_reason(const struct cache_request *c)
{
    if (c->result == CACHE_RESULT_BYPASS)
        return c->invalidates ? "fwd=method" : "fwd=bypass";
    if (c->is_found)
        return "fwd=stale";
    return c->key.len > c->key.primary_len ? "fwd=vary-miss" : "fwd=uri-miss";
}

/* Another request may have filled the cache while this one waited for the upstream. */
static bool is_filled(struct proxy_request *r)
{
    struct cache_request *c = cache_state_of(r);
    const bool is_fresh = cache_storage_find(r) &&
                          cache_entry_age(&c->entry, now_mono_ns()) < c->entry.freshness.fresh;
    c->is_found = false; /* its body is not loaded */
    return is_fresh;
}

/* The client gets its range from the upstream, so it never waits for the bytes before that. */
static void fill_after_range(struct proxy_request *r)
{
    if (r->response.head.status == 200) { /* the upstream has ignored the range */
        cache_state_of(r)->may_store = true;
    } else if (r->response.head.status == 206 && cache_storage_admits_whole(r) &&
               cache_storage_lock(r, (uint64_t)WAIT_MAX_MS * NS_PER_MS) ==
                   CACHE_STORAGE_LOCK_ACQUIRED) {
        if (!is_filled(r))
            cache_revalidate_start(r);
        cache_storage_abandon(r); /* r keeps the lock if no fill has started */
    }
}

static enum proxy_action on_response(struct proxy_request *r, const void *config)
{
    struct cache_request *c = cache_state_of(r);
    struct http_head *head = &r->response.head;
    const struct cache_rules *rules = config;
    if (c == NULL)
        return PROXY_NEXT;
    if (c->invalidates)
        invalidate_urls(r);
    if (head->status == 304 && c->is_conditional)
        return serve_revalidated(r);
    if (is_upstream_error(head->status) && may_serve_stale(r)) {
        cache_storage_abandon(r);
        return serve(r, CACHE_RESULT_STALE);
    }
    const char *reason = forward_reason(c);
    if (c->may_fill && rules->fills_on_range)
        fill_after_range(r);
    const bool is_stored = c->may_store && cache_storage_begin(r);
    struct str result = {0};
    if (head->status == 101)
        return PROXY_NEXT;
    if (!arena_printf(&r->down->arena, &result, "dgate; %s%s", reason,
                      is_stored ? "; stored" : "") ||
        !cache_response_add_status(r, result))
        return proxy_error_out_of_memory(r);
    /* The client's preconditions were removed to get a storable response: evaluate them now. */
    if (c->may_store && head->status == 200 && cache_response_is_not_modified(r, &head->headers))
        validators_make_304(head);
    return PROXY_NEXT;
}

/* A module's stream that has replaced the upstream's response may last for hours. Other requests
 * must not wait for the entry until then. */
static bool on_response_body(struct proxy_request *r, const void *config, struct http_head *head)
{
    (void)config;
    (void)head;
    if (r->response.source == PROXY_SOURCE_MODULE && r->attempt.up == NULL &&
        cache_state_of(r) != NULL)
        cache_storage_abandon(r);
    return true;
}

/* stale-if-error (RFC 5861). */
static bool serve_stale(struct proxy_request *r, const void *config)
{
    (void)config;
    if (cache_state_of(r) == NULL || (r->step != PROXY_AWAIT && r->step != PROXY_BALANCE) ||
        !may_serve_stale(r))
        return false;
    cache_storage_abandon(r);
    (void)serve(r, CACHE_RESULT_STALE);
    return true;
}

/* --- logging and metrics --- */

static void log_result(const struct proxy_request *r, struct access_record *record)
{
    static const char *const texts[] = {
#define X(name, text) [CACHE_RESULT_##name] = (text),
        CACHE_RESULTS(X)
#undef X
    };
    if (cache_state_of(r) == NULL)
        return;
    if (!r->attempt.started)
        record->upstream = (struct str){0};
    const struct cache_request *c = cache_state_of(r);
    access_record_add(record, "cache",
                      c->is_background ? STR("refresh") : str_of(texts[c->result]));
}

static void count(struct proxy_request *r)
{
    struct node_series *s = r->proxy->series;
    const enum cache_result result = cache_state_of(r)->result;
    if (cache_state_of(r)->is_background)
        return;
    proxy_request_count(r, (enum proxy_counter)(PROXY_COUNTER_CACHE_BYPASS + (int)result));
    if (s == NULL || result == CACHE_RESULT_BYPASS || result == CACHE_RESULT_MISS)
        return;
    node_series_count(s, r->series.route, NODE_SERIES_CACHED);
    if (r->series.service != 0)
        node_series_count(s, r->series.service, NODE_SERIES_CACHED);
}

static void finish(struct proxy_request *r, void *state)
{
    (void)state;
    count(r);
    cache_body_release(r);
    cache_storage_finish(r);
}

/* --- the policy type --- */

static void *create(const json_t *section, const struct policy_scope *scope)
{
    (void)scope;
    return cache_rules_create(section);
}

static void destroy(void *config)
{
    cache_rules_destroy(config);
}

static enum policy_credential credential_at(const void *config, struct str name, bool is_query)
{
    return !is_query && cache_rules_names_credential(config, name) ? POLICY_CREDENTIAL_WHOLE
                                                                   : POLICY_CREDENTIAL_NONE;
}

static void *worker_create(void)
{
    struct cache_worker *w = mem_alloc(sizeof(*w));
    ilist_init(&w->revalidations);
    fair_pool_init(&w->revalidation_shares, REVALIDATIONS_MAX);
    cache_copy_init_all(&w->copies);
    return w;
}

static void worker_destroy(void *state)
{
    struct cache_worker *w = state;
    cache_revalidate_stop_all(w);
    fair_pool_finish(&w->revalidation_shares);
    cache_copy_finish_all(&w->copies);
    free(w);
}

const struct policy_type cache_policy = {
    .section = "cache",
    .create = create,
    .destroy = destroy,
    .worker_create = worker_create,
    .worker_destroy = worker_destroy,
    .finish = finish,
    .phases[POLICY_BEFORE_UPSTREAM] = look_up,
    .phases[POLICY_UPSTREAM_RESPONSE] = on_response,
    .response_body = on_response_body,
    .upstream_error = serve_stale,
    .credential = credential_at,
    .log = log_result,
};
