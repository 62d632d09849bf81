#include "proxy/catalog/catalog_service.h"

#include <assert.h>
#include <stdlib.h>

#include "config/model/fields/fields.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/policies/variable_key.h"
#include "config/model/services/service_upstream.h"
#include "config/routing/known_mistakes.h"
#include "core/base/log.h"
#include "core/base/mem.h"
#include "core/shm/node_endpoints.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_upstream.h"
#include "http/tls/tls_client_config.h"
#include "proxy/catalog/catalog_host.h"
#include "proxy/upstream/balancer/balancer.h"
#include "proxy/upstream/balancer/rotation.h"
#include "proxy/upstream/endpoint_set.h"
#include "proxy/upstream/health/health_summary.h"
#include "proxy/upstream/retry_budget.h"
#include "proxy/upstream/sticky_cookie.h"
#include "proxy/upstream/upstream_transport.h"
#include "proxy/upstream/upstream_url.h"

enum { URLS_MEMORY_MAX = 4 << 20 };

static_assert((int)FIELDS_LIST_MAX <= (int)BALANCE_MAX, "a balance set must hold every URL");

static void add_url(struct catalog_service *s, const struct node_segment *node, struct str text)
{
    const struct model_service *model = s->model;
    struct err e;
    char space[HIDDEN_FIELDS_URL_SIZE];
    const struct str shown = hidden_fields_show_url(model, text, space);
    if (upstream_url_parse_endpoint(&s->arena, text, &s->urls[s->url_count], &e) != ERR_OK) {
        log_error("proxy", "service %s/%s: ignoring invalid URL %s: %s", model->ns, model->name,
                  shown.p, e.msg);
        return;
    }
    if (shown.p != text.p && !arena_copy(&s->arena, shown, &s->urls[s->url_count].shown))
        s->urls[s->url_count].shown = STR(HIDDEN_FIELDS_PLACEHOLDER);
    if (s->health != NULL)
        s->health[s->url_count].key =
            node_upstream_key(node, str_of(model->ns), str_of(model->name), text);
    if (s->tokens != NULL)
        s->tokens[s->url_count] = sticky_cookie_token_of(model, text);
    s->url_count++;
}

static bool has_ranks(const struct model_service *model)
{
    const struct model_upstream *u = &model->upstream;
    return service_upstream_is_discovered(model) || u->backup_urls.n > 0 || u->draining.n > 0 ||
           u->slow_start_ns > 0 || u->sticky.cookie[0] != '\0';
}

/* Parses the endpoints and creates a balancer over the valid ones. A service with a known mistake
 * has none. */
static void use_endpoints(struct catalog_service *s, const struct node_segment *node)
{
    const struct endpoint_set *set = s->endpoints;
    assert(set->count <= BALANCE_MAX);
    const size_t size = set->count > 0 ? set->count : 1;
    struct str *urls = mem_calloc(size, sizeof(*urls));
    int64_t *weights = mem_calloc(size, sizeof(*weights));
    const bool is_sticky = s->model->upstream.sticky.cookie[0] != '\0';
    arena_init(&s->arena, URLS_MEMORY_MAX);
    s->url_count = 0;
    s->urls = mem_calloc(size, sizeof(*s->urls));
    s->health = node != NULL ? mem_calloc(size, sizeof(*s->health)) : NULL;
    s->health_summary = node != NULL && size >= HEALTH_SUMMARY_ENDPOINTS_MIN
                            ? mem_alloc(sizeof(*s->health_summary))
                            : NULL;
    s->ranks = has_ranks(s->model) ? mem_calloc(size, sizeof(*s->ranks)) : NULL;
    s->tokens = is_sticky ? mem_calloc(size + 1, sizeof(*s->tokens)) : NULL;
    struct known_mistake m __attribute__((uninitialized));
    const bool is_usable = !known_mistakes_of_resource(s->resource, &m);
    for (size_t i = 0; is_usable && i < set->count; i++) {
        urls[s->url_count] = set->urls[i];
        weights[s->url_count] = set->weights[i];
        if (s->ranks != NULL)
            s->ranks[s->url_count] = set->ranks[i];
        add_url(s, node, set->urls[i]);
    }
    if (is_sticky)
        s->tokens[s->url_count] = sticky_cookie_backend_base(s->model);
    s->hosts = catalog_host_create_all(s, node);
    s->balancer = balancer_create(balancer_type_of(s->model->balance), urls, weights, s->url_count);
    free(weights);
    free(urls);
}

/* Sets endpoints, table_version and is_pending. */
static void read_endpoints(struct catalog_service *s, const struct node_segment *node)
{
    if (s->table_key == 0) {
        s->endpoints = endpoint_set_of_service(s->model, NULL);
        return;
    }
    const struct node_endpoints *table = node_segment_endpoints(node);
    struct node_endpoints_record *record = node_endpoints_record_create();
    s->table_version = node_endpoints_read(table, s->table_key, record);
    s->is_pending = table->capacity > 0 && node_endpoints_is_pending(record);
    s->endpoints = endpoint_set_of_service(s->model, record);
    free(record);
}

struct catalog_service *catalog_service_create(struct model_resource *r,
                                               const struct node_segment *node)
{
    assert(r->kind == MODEL_SERVICE);
    const struct model_service *model = &r->service;
    struct catalog_service *s = mem_alloc(sizeof(*s));
    s->refs = 1;
    s->resource = r;
    s->model = model;
    s->hash_on = variable_key_of_hash(str_of(model->hash_on));
    s->retry_budget = mem_alloc(sizeof(*s->retry_budget));
    s->health_policy = (struct node_health_policy){.max_fails = (uint32_t)model->max_fails,
                                                   .fail_ns = (uint64_t)model->fail_timeout_ns,
                                                   .probe_ns = (uint64_t)model->fail_timeout_ns};
    if (node != NULL)
        s->series.key = node_segment_series_key(node, NODE_SERIES_SERVICE, 0, str_of(model->ns),
                                                str_of(model->name));
    if (node != NULL && service_upstream_is_discovered(model))
        s->table_key = endpoint_set_table_key(model, node);
    read_endpoints(s, node);
    use_endpoints(s, node);
    s->tls_config = upstream_transport_tls_config(model);
    return s;
}

struct catalog_service *catalog_service_rediscover(struct catalog_service *s,
                                                   const struct node_segment *node)
{
    if (s->table_key == 0 ||
        node_endpoints_version(node_segment_endpoints(node), s->table_key) == s->table_version)
        return NULL;
    struct catalog_service next = *s;
    read_endpoints(&next, node);
    /* A record is removed when its service changes. Until that change arrives, s keeps serving. */
    if (next.table_version == 0 ||
        (next.is_pending == s->is_pending && endpoint_set_equal(next.endpoints, s->endpoints))) {
        s->table_version = next.table_version;
        endpoint_set_unref(next.endpoints);
        return NULL;
    }
    struct catalog_service *copy = mem_alloc(sizeof(*copy));
    *copy = next;
    copy->refs = 1;
    copy->original = catalog_service_ref(s->original != NULL ? s->original : s);
    copy->original->latest = copy;
    copy->latest = NULL;
    use_endpoints(copy, node);
    return copy;
}

struct catalog_service *catalog_service_ref(struct catalog_service *s)
{
    assert(s->refs > 0 && s->refs < UINT32_MAX);
    s->refs++;
    return s;
}

/* NOLINTNEXTLINE(misc-no-recursion): one level; an original is no copy */
void catalog_service_unref(struct catalog_service *s)
{
    if (s == NULL)
        return;
    assert(s->refs > 0);
    if (--s->refs > 0)
        return;
    if (s->original == NULL) {
        free(s->retry_budget);
        model_destroy(s->resource);
        tls_client_config_release(s->tls_config);
    } else if (s->original->latest == s) {
        s->original->latest = NULL;
    }
    catalog_service_unref(s->original);
    balancer_destroy(s->balancer);
    endpoint_set_unref(s->endpoints);
    catalog_host_destroy_all(s->hosts, s->url_count);
    free(s->tokens);
    free(s->ranks);
    free(s->health_summary);
    free(s->health);
    free(s->urls);
    arena_finish(&s->arena);
    free(s);
}

/* Endpoints keep their order, so each search starts at *cursor, where the last one has ended. */
static size_t index_of(const struct catalog_service *s, struct str url, size_t *cursor)
{
    for (size_t step = 0; s != NULL && step < s->url_count; step++) {
        const size_t i = (*cursor + step) % s->url_count;
        if (str_eq(s->urls[i].text, url)) {
            *cursor = i;
            return i;
        }
    }
    return BALANCE_NONE;
}

void catalog_service_evict_removed(const struct catalog_service *old,
                                   const struct catalog_service *next, struct http_client *client)
{
    size_t cursor = 0;
    for (size_t i = 0; old->table_key != 0 && i < old->url_count; i++) {
        const struct upstream_url *url = &old->urls[i];
        if (index_of(next, url->text, &cursor) != BALANCE_NONE)
            continue;
        http_client_evict(client, &(struct http_client_request){.tenant = str_of(old->model->ns),
                                                                .host = url->host,
                                                                .port = url->port});
    }
}

void catalog_service_inherit(struct catalog_service *s, const struct catalog_service *old)
{
    if (endpoint_set_equal(s->endpoints, old->endpoints)) {
        balancer_inherit(s->balancer, old->balancer);
    } else if (s->table_key != 0) {
        size_t *from = mem_calloc(s->url_count + 1, sizeof(*from));
        size_t cursor = 0;
        for (size_t i = 0; i < s->url_count; i++)
            from[i] = index_of(old, s->urls[i].text, &cursor);
        rotation_carry_over(s->balancer->rotation, old->balancer->rotation, from);
        free(from);
    }
}
