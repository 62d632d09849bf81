#include "catalog/catalog_service.h"

#include <assert.h>
#include <stdlib.h>

#include "base/log.h"
#include "base/mem.h"
#include "http/tls/tls_client_config.h"
#include "model/fields.h"
#include "model/model.h"
#include "node/node_segment.h"
#include "node/node_upstream.h"
#include "upstream/balancer/balancer.h"
#include "upstream/endpoint_set.h"
#include "upstream/retry_budget.h"
#include "upstream/upstream_transport.h"
#include "upstream/upstream_url.h"

enum { URLS_MEMORY_MAX = 1 << 20 };

static_assert((int)FIELDS_LIST_MAX <= (int)BALANCE_MAX, "a balance set must hold every URL");

static void add_url(struct catalog_service *s, const struct node_segment *node, struct str text)
{
    const struct model_service *model = s->model;
    struct err e;
    if (upstream_url_parse_endpoint(&s->arena, text, &s->urls[s->url_count], &e) != ERR_OK) {
        log_error("proxy", "service %s/%s: ignoring invalid URL %s: %s", model->ns, model->name,
                  text.p, e.msg);
        return;
    }
    if (s->health != NULL)
        s->health[s->url_count].key =
            node_upstream_key(node, str_of(model->ns), str_of(model->name), text);
    s->url_count++;
}

/* Parses the endpoints and creates a balancer over the valid ones. */
static void use_endpoints(struct catalog_service *s, const struct node_segment *node)
{
    const struct endpoint_set *set = s->endpoints;
    struct str urls[BALANCE_MAX];
    int64_t weights[BALANCE_MAX];
    assert(set->count <= BALANCE_MAX);
    if (set->count > 0)
        s->urls = mem_calloc(set->count, sizeof(*s->urls));
    if (set->count > 0 && node != NULL)
        s->health = mem_calloc(set->count, sizeof(*s->health));
    for (size_t i = 0; i < set->count; i++) {
        urls[s->url_count] = set->urls[i];
        weights[s->url_count] = set->weights[i];
        add_url(s, node, set->urls[i]);
    }
    s->balancer = balancer_create(balancer_type_of(s->model->balance), urls, weights, s->url_count);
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
    s->retry_budget = mem_alloc(sizeof(*s->retry_budget));
    s->health_policy = (struct node_health_policy){.max_fails = (uint32_t)model->max_fails,
                                                   .fail_ns = (uint64_t)model->fail_timeout_ns,
                                                   .probe_ns = (uint64_t)model->fail_timeout_ns};
    if (node != NULL)
        s->series.key = node_segment_series_key(node, NODE_SERIES_SERVICE, 0, str_of(model->ns),
                                                str_of(model->name));
    arena_init(&s->arena, URLS_MEMORY_MAX);
    s->endpoints = endpoint_set_of_service(model);
    use_endpoints(s, node);
    s->tls_config = upstream_transport_tls_config(model);
    return s;
}

struct catalog_service *catalog_service_ref(struct catalog_service *s)
{
    assert(s->refs > 0 && s->refs < UINT32_MAX);
    s->refs++;
    return s;
}

void catalog_service_unref(struct catalog_service *s)
{
    if (s == NULL)
        return;
    assert(s->refs > 0);
    if (--s->refs > 0)
        return;
    model_destroy(s->resource);
    free(s->retry_budget);
    balancer_destroy(s->balancer);
    endpoint_set_unref(s->endpoints);
    tls_client_config_release(s->tls_config);
    free(s->health);
    free(s->urls);
    arena_finish(&s->arena);
    free(s);
}

void catalog_service_inherit(struct catalog_service *s, const struct catalog_service *old)
{
    if (endpoint_set_equal(s->endpoints, old->endpoints))
        balancer_inherit(s->balancer, old->balancer);
}
