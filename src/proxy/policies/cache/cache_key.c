#include "proxy/policies/cache/cache_key.h"

#include "config/model/routes/backends.h"
#include "config/model/services/service_upstream.h"
#include "core/base/hash_owner.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/http/front_proxy.h"
#include "core/codec/url.h"
#include "core/credentials/credential.h"
#include "core/shm/node_http_cache.h"
#include "core/shm/node_segment.h"
#include "proxy/catalog/catalog_route.h"
#include "proxy/policies/cache/cache_rules.h"
#include "proxy/policies/policy_table.h"
#include "proxy/policy_api/policy.h"
#include "proxy/policy_api/policy_caller.h"
#include "proxy/request/client_ip.h"
#include "proxy/request/forward/proxy_headers.h"
#include "proxy/request/forward/proxy_mtls.h"
#include "proxy/request/modules/call/module_call.h"
#include "proxy/request/modules/next/added_credentials.h"
#include "proxy/request/modules/next/module_next.h"
#include "proxy/request/modules/next/module_subrequest.h"
#include "proxy/request/proxy_policy.h"
#include "proxy/request/proxy_request.h"

enum { KEY_MAX = 8192 };

/* Tags that start the repeatable parts. */
static const struct str caller_part = {"caller", 6};
static const struct str credential_part = {"credential", 10};
static const struct str forwarded_part = {"forwarded", 9};
static const struct str set_part = {"set", 3};
static const struct str removed_part = {"removed", 7};

static bool put(struct cache_key *key, struct str part)
{
    const uint32_t len = (uint32_t)part.len;
    if (part.len + sizeof(len) > KEY_MAX - key->len)
        return false;
    memcpy(key->bytes + key->len, &len, sizeof(len));
    if (part.len > 0)
        memcpy(key->bytes + key->len + sizeof(len), part.p, part.len);
    key->len += sizeof(len) + part.len;
    return true;
}

static bool put_number(struct cache_key *key, uint32_t n)
{
    return put(key, (struct str){(const char *)&n, sizeof(n)});
}

/* Adds a value, or the SHA-256 of one that may have a credential of the gateway. The hash starts
 * with a NUL, which no header or query has. */
static bool put_value(struct cache_key *key, struct str value, bool is_secret)
{
    if (!is_secret)
        return put(key, value);
    char hash[1 + CREDENTIAL_ID_SIZE] = {0};
    return put(key, (struct str){hash, 1 + credential_id(value, hash + 1).len});
}

/* Adds each list item of an upstream request header as a part, then their count. It ignores
 * whitespace and how the list is split over header lines. */
static bool put_items(const struct proxy_request *r, struct cache_key *key, struct str name)
{
    const struct http_headers *fields = &r->headers;
    uint32_t count = 0;
    bool fits = true;
    for (uint32_t i = 0; i < fields->n; i++) {
        struct str rest = fields->v[i].value;
        struct str item;
        if (!str_eq_nocase(fields->v[i].name, name))
            continue;
        const bool is_secret = added_credentials_has_header(r, name, rest);
        for (; fits && str_next_item(&rest, &item); count++)
            fits = put_value(key, item, is_secret);
    }
    return fits && put_number(key, count);
}

/* --- the URL --- */

static uint64_t key_of_url(const struct proxy_request *r, struct str path, struct str query)
{
    const struct node_segment *node = r->proxy->options.node;
    const uint64_t at = node_segment_key(node, 'u', r->down->request->authority, path);
    return hash_owner_set(at ^ node_segment_key(node, 'q', query, (struct str){0}),
                          str_of(r->route->model->ns));
}

void cache_key_invalidate(struct proxy_request *r, struct str target)
{
    struct node_http_cache *cache = node_segment_http_cache(r->proxy->options.node);
    const unsigned flags = r->proxy->options.path_flags;
    struct str raw;
    struct str path;
    struct str query;
    bool has_query = false;
    url_split_target(target, &raw, &query, &has_query);
    if (url_path_normalize(raw, flags, &r->down->arena, &path) == URL_PATH_OK)
        node_http_cache_invalidate(cache, NODE_HTTP_CACHE_URL, key_of_url(r, path, query));
}

/* Returns the invalidation generation of the URL that the client requested, before any rewrite. */
static uint32_t generation_of_url(const struct proxy_request *r)
{
    struct str raw;
    struct str query;
    bool has_query = false;
    url_split_target(r->down->request->target, &raw, &query, &has_query);
    return node_http_cache_generation(node_segment_http_cache(r->proxy->options.node),
                                      NODE_HTTP_CACHE_URL, key_of_url(r, r->path, query));
}

static bool put_query(const struct proxy_request *r, struct cache_key *key)
{
    const bool is_sent = str_ends(module_subrequest_client_head(r)->target, r->query);
    return put_number(key, r->has_query) && put_value(key, r->query, !is_sent);
}

static bool put_url(const struct proxy_request *r, struct cache_key *key)
{
    struct node_segment *node = r->proxy->options.node;
    const struct node_http_cache *cache = node_segment_http_cache(node);
    const struct model_route *route = r->route->model;
    const struct model_strings *urls = &r->service_model->urls;
    const uint64_t route_key =
        node_segment_http_cache_key(node, str_of(route->ns), str_of(route->name));
    /* The empty part hides the entries of earlier releases, which read other generation slots. */
    bool fits =
        put(key, STR("")) &&
        put_number(key, node_http_cache_generation(cache, NODE_HTTP_CACHE_ROUTE, route_key)) &&
        put_number(key, generation_of_url(r)) && put(key, str_of(route->ns)) &&
        put(key, str_of(route->name)) &&
        put(key, client_ip_secure(r) ? STR("https") : STR("http")) &&
        put(key, r->down->request->authority) && put(key, client_ip_host(r)) &&
        put(key, r->upstream_host) && put(key, r->path) && put(key, r->upstream_path) &&
        put_query(r, key);
    /* The upstream gets a listener's port in X-Forwarded-Port. */
    fits = fits && put_number(key, r->down->listener_port);
    /* Services with the same URLs may differ in their client certificate or server name. */
    fits =
        fits && put(key, str_of(r->service_model->ns)) && put(key, str_of(r->service_model->name));
    /* Backends of one service may differ in the headers that they send. */
    if (r->backend != 0 &&
        backends_at(proxy_request_target(r)->model, r->backend - 1U).policies != NULL)
        fits = fits && put_number(key, r->backend);
    /* Include the upstream URLs, so that changing them bypasses the old responses. */
    if (r->attempt.url != NULL)
        return fits && put(key, r->attempt.url->text);
    if (urls->n == 0)
        return fits && put(key, service_upstream_source(r->service_model).target);
    for (size_t i = 0; fits && i < urls->n; i++)
        fits = put(key, str_of(urls->v[i]));
    return fits;
}

/* --- the caller --- */

bool cache_key_is_auth_verified(const struct proxy_request *r)
{
    return http_head_find(&r->down->request->headers, HTTP_HEADER_AUTHORIZATION) == NULL ||
           (r->caller != NULL && !r->caller->is_of_guard && r->policy->verifies_authorization);
}

/* A policy_key_fn. */
static bool put_part(void *key, struct str part)
{
    return put(key, part);
}

static bool put_lowercase(struct cache_key *key, struct str part)
{
    if (!put(key, part))
        return false;
    for (size_t i = key->len - part.len; i < key->len; i++)
        key->bytes[i] = str_lower(key->bytes[i]);
    return true;
}

static bool put_header(const struct proxy_request *r, struct cache_key *key, struct str tag,
                       const struct http_header *f)
{
    const bool is_secret = added_credentials_has_header(r, f->name, f->value);
    return put(key, tag) && put_lowercase(key, f->name) && put_value(key, f->value, is_secret);
}

/* Adds the request's credential headers with their names, because an upstream may read X_Api_Key
 * as X-Api-Key, or ignore it. */
static bool put_credentials(const struct proxy_request *r, const struct cache_rules *rules,
                            struct cache_key *key)
{
    const struct http_headers *sent = &r->down->request->headers;
    bool fits = true;
    for (uint32_t i = 0; fits && i < sent->n; i++) {
        const struct http_header *f = &sent->v[i];
        if (credential_name_matches(f->name) || cache_rules_names_credential(rules, f->name) ||
            (f->id == HTTP_HEADER_OTHER && front_proxy_classify(f->name) == FRONT_PROXY_USER))
            fits = put_header(r, key, credential_part, f);
    }
    return fits;
}

/* A guard may give one ID different rights in each request. */
static bool put_attributes(const struct proxy_request *r, struct cache_key *key)
{
    if (!r->caller->is_of_guard)
        return proxy_policy_caller_key(proxy_request_origin(r), put_part, key);
    return put(key, r->caller->name) &&
           put(key, policy_caller_groups(r->caller, &r->down->arena)) &&
           put(key, r->caller->claims);
}

/* Authenticated and anonymous requests never share responses, even without perCaller. */
static bool put_caller(const struct proxy_request *r, struct cache_key *key)
{
    const struct policy_caller *caller = r->caller;
    if (!put(key, caller_part) || !put_number(key, caller != NULL))
        return false;
    const struct cache_rules *rules = proxy_policy_config(r, POLICY_ID_CACHE);
    if (!rules->per_caller)
        return true;
    return put(key, caller != NULL ? caller->id : (struct str){0}) &&
           (caller == NULL || put_attributes(r, key)) && put(key, proxy_mtls_certificate(r)) &&
           put_credentials(r, rules, key);
}

/* An upstream may choose a page or build its links by X-Original-URL or X-Forwarded-Prefix. Many
 * proxies pass on those of the client, who could then poison the entry of the URL. */
static bool put_forwarded_url(const struct proxy_request *r, struct cache_key *key)
{
    const struct http_headers *sent = &r->down->request->headers;
    bool fits = true;
    for (uint32_t i = 0; r->is_behind_proxy && fits && i < sent->n; i++) {
        const struct http_header *f = &sent->v[i];
        if (f->id == HTTP_HEADER_OTHER && front_proxy_classify(f->name) == FRONT_PROXY_URL)
            fits = put_header(r, key, forwarded_part, f);
    }
    return fits;
}

/* --- header changes --- */

static uint32_t count_header(const struct http_headers *fields, const struct http_header *f)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < fields->n; i++) {
        count += fields->v[i].id == f->id && str_eq(fields->v[i].value, f->value) &&
                 str_eq_nocase(fields->v[i].name, f->name);
    }
    return count;
}

static bool has_header(const struct http_headers *fields, const struct http_header *f)
{
    return count_header(fields, f) > 0;
}

/* A client must not keep a policy's value out of the key by sending the same header itself. */
static bool is_set(const struct proxy_request *r, const struct http_headers *before,
                   const struct http_header *f)
{
    if (r->caller != NULL && r->caller->is_of_guard && policy_caller_is_header(f->name) &&
        !r->service_model->hide_dgate_headers && !proxy_headers_hide_client(r) &&
        !proxy_policy_owns(r, POLICY_REQUEST_HEADERS, f->name))
        return false; /* like those of auth, they are no change */
    return count_header(&r->headers, f) > count_header(before, f) ||
           (proxy_policy_owns(r, POLICY_REQUEST_HEADERS, f->name) &&
            has_header(&r->down->request->headers, f));
}

/* Headers that the gateway generates differ per request, so only their name is added. */
static bool put_removed(const struct proxy_request *r, struct cache_key *key,
                        const struct http_header *f)
{
    if (proxy_policy_owns(r, POLICY_REQUEST_HEADERS, f->name))
        return true; /* always removed */
    if (has_header(&r->down->request->headers, f))
        return put_header(r, key, removed_part, f);
    return put(key, removed_part) && put(key, f->name);
}

/* Builds the headers as they would be without changes by modules or policies. */
static bool build_original_headers(struct proxy_request *r, struct http_headers *ret)
{
    if (r->segment != NULL) {
        *ret = proxy_request_origin(r)->modules->next->prepared;
        return true;
    }
    const struct http_headers current = r->headers;
    const bool is_built = proxy_headers_prepare(r) == PROXY_NEXT &&
                          proxy_policy_run(r, POLICY_AUTH_HEADERS) == PROXY_NEXT;
    *ret = r->headers;
    r->headers = current;
    return is_built;
}

/* Adds every header that a module or a policy set or removed. */
static bool put_changes(struct proxy_request *r, struct cache_key *key)
{
    struct http_headers before;
    bool fits = true;
    if (r->script == NULL && !policy_has(r->policy, POLICY_REQUEST_HEADERS))
        return true;
    if (!build_original_headers(r, &before))
        return false;
    for (uint32_t i = 0; fits && i < r->headers.n; i++) {
        if (is_set(r, &before, &r->headers.v[i]))
            fits = put_header(r, key, set_part, &r->headers.v[i]);
    }
    for (uint32_t i = 0; fits && i < before.n; i++) {
        if (!has_header(&r->headers, &before.v[i]))
            fits = put_removed(r, key, &before.v[i]);
    }
    return fits;
}

static bool put_configured_vary(const struct proxy_request *r, struct cache_key *key)
{
    const struct cache_rules *cache = proxy_policy_config(r, POLICY_ID_CACHE);
    bool fits = true;
    for (size_t i = 0; fits && i < cache->vary_count; i++)
        fits = put_items(r, key, cache->vary[i]);
    return fits;
}

bool cache_key_build(struct proxy_request *r, struct cache_key *ret)
{
    struct cache_key key = {.bytes = arena_alloc_uninit(&r->down->arena, KEY_MAX)};
    /* The primary key starts with its length, so a secondary key cannot be mistaken for part of
     * it. */
    if (key.bytes == NULL || !put_number(&key, 0) || !put_url(r, &key) || !put_caller(r, &key) ||
        !put_forwarded_url(r, &key) || !put_changes(r, &key) || !put_configured_vary(r, &key))
        return false;
    const uint32_t primary_len = (uint32_t)key.len;
    memcpy(key.bytes + sizeof(primary_len), &primary_len, sizeof(primary_len));
    key.primary_len = key.len;
    *ret = key;
    return true;
}

bool cache_key_vary(const struct proxy_request *r, struct str names, struct cache_key *key)
{
    struct str name;
    bool fits = true;
    key->len = key->primary_len;
    while (fits && str_next_item(&names, &name))
        fits = put(key, name) && put_items(r, key, name);
    return fits;
}

bool cache_key_copy(struct arena *a, const struct cache_key *key, struct cache_key *ret)
{
    char *bytes = arena_alloc_uninit(a, KEY_MAX);
    if (bytes == NULL)
        return false;
    memcpy(bytes, key->bytes, key->len);
    *ret = (struct cache_key){.bytes = bytes, .len = key->len, .primary_len = key->primary_len};
    return true;
}
