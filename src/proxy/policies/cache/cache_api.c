/* The key of a URL maps to the response or, if that has Vary, to a Vary record: an entry with
 * status 0 whose target is the Vary list. The key of a variant adds the record's body_id and the
 * values of those headers. So deleting the record deletes all variants. A response's target is its
 * reason phrase. A response for one caller varies by the pseudo-header CALLER. */
#include "proxy/policies/cache/cache_api.h"

#include "core/base/container.h"
#include "core/base/time_units.h"
#include "core/codec/http/byte_ranges.h"
#include "core/codec/http/cache_control.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/http/front_proxy.h"
#include "core/codec/json/json.h"
#include "core/credentials/credential.h"
#include "core/shm/node_cache_api.h"
#include "core/shm/node_http_cache.h"
#include "core/shm/node_segment.h"
#include "core/shm/proxy_stats.h"
#include "proxy/policies/cache/cache_entry.h"
#include "proxy/policies/cache/cache_response.h"

enum {
    KEY_MAX = 16 * 1024,
    HEAD_MAX = 32 * 1024, /* of an entry without its body; a lookup copies this under the lock */
};

#define CALLER ":caller"

/* One call. */
struct access {
    struct cache_api *api;
    const struct script_http_cache_request *q;
    struct node_cache *memory;
    struct buf key;
    struct node_cache_item item; /* of the last read_entry() */
    struct cache_entry entry;
};

static bool add_part(struct buf *key, struct str part)
{
    const uint32_t len = (uint32_t)part.len;
    return buf_add(key, (struct str){(const char *)&len, sizeof(len)}) && buf_add(key, part);
}

/* Returns false if the URL cannot be stored. Finish ret->key in either case. */
static bool begin(struct script_http_cache *script, const struct script_http_cache_request *q,
                  struct access *ret)
{
    *ret = (struct access){.api = container_of(script, struct cache_api, script), .q = q};
    buf_init(&ret->key, KEY_MAX);
    if (ret->api->node == NULL)
        return false;
    ret->memory = &node_segment_http_cache(ret->api->node)->cache;
    return node_cache_api_begin_key(&ret->key, q->ns, q->name) && add_part(&ret->key, q->url);
}

static void count(const struct access *a, enum proxy_counter counter)
{
    if (a->api->counts != NULL)
        a->api->counts[counter]++;
}

static uint64_t hash_of(const struct access *a)
{
    return node_cache_api_hash(a->api->node, a->q->ns, buf_str(&a->key));
}

static bool add_caller(struct access *a)
{
    const struct str parts[] = {a->q->caller, STR("\n"), a->q->certificate};
    unsigned char digest[CREDENTIAL_DIGEST_SIZE];
    credential_digest(parts, ARRAY_LEN(parts), digest);
    return buf_add(&a->key, (struct str){(const char *)digest, sizeof(digest)});
}

/* Turns the key into that of the request's variant. Modules' headers have one line per name. */
static bool add_variant(struct access *a, const struct cache_entry *record)
{
    struct str names = record->target;
    struct str name;
    bool fits =
        buf_add(&a->key, (struct str){(const char *)&record->body_id, sizeof(record->body_id)});
    while (fits && str_next_item(&names, &name)) {
        const struct http_header *h = http_head_find_name(&a->q->headers, name);
        fits = h != NULL ? buf_add(&a->key, STR("=")) && add_part(&a->key, h->value)
                         : buf_add(&a->key, STR("-"));
        fits = fits && (!str_eq(name, STR(CALLER)) || add_caller(a));
    }
    return fits;
}

/* --- match --- */

/* Reads the start of the key's entry into the arena. */
static bool read_entry(struct access *a)
{
    struct buf start;
    struct str copy;
    buf_init(&start, HEAD_MAX);
    a->item = (struct node_cache_item){.hash = hash_of(a), .key = buf_str(&a->key)};
    const bool found =
        node_cache_peek(a->memory, &a->item, a->q->now_ns, HEAD_MAX, &start) == NODE_CACHE_OK &&
        arena_copy(a->q->arena, buf_str(&start), &copy) &&
        cache_entry_read(copy, a->item.len, a->q->arena, &a->entry);
    buf_finish(&start);
    return found;
}

static bool read_body(const struct access *a, struct byte_ranges_range range, struct str *ret)
{
    const struct cache_entry *k = &a->entry;
    if (range.offset + range.length <= k->body.len) {
        *ret = str_slice(k->body, range.offset, range.offset + range.length);
        return true;
    }
    char *bytes = arena_alloc_uninit(a->q->arena, range.length);
    *ret = (struct str){bytes, range.length};
    return bytes != NULL &&
           node_cache_read(a->memory, &a->item, a->item.len - k->body_len + range.offset, bytes,
                           range.length);
}

static bool set_number(const struct access *a, struct script_http_cache_response *r,
                       struct str name, uint64_t n)
{
    struct str text;
    return arena_printf(a->q->arena, &text, "%llu", (unsigned long long)n) &&
           http_head_set(&r->headers, a->q->arena, name, text);
}

static void set_status(struct script_http_cache_response *r, uint16_t status)
{
    r->status = status;
    r->reason = http_head_reason(status);
}

/* Makes a 206 or 416 if the request has one range. Several ranges get the whole body. */
static bool select_range(const struct access *a, struct script_http_cache_response *r,
                         struct byte_ranges_range *range)
{
    const struct http_headers *request = &a->q->headers;
    const struct str if_range = http_head_value(request, STR("If-Range"));
    const struct str validator =
        str_starts(if_range, STR("\"")) ? STR("ETag") : STR("Last-Modified");
    const size_t size = a->entry.body_len;
    struct byte_ranges ranges;
    struct str text;
    if (r->status != 200 ||
        (if_range.len > 0 && !str_eq(if_range, http_head_value(&r->headers, validator))))
        return true;
    const enum byte_ranges_result result =
        byte_ranges_parse(http_head_value(request, STR("Range")), size, &ranges);
    if (result == BYTE_RANGES_IGNORED || (result == BYTE_RANGES_OK && ranges.n > 1))
        return true;
    const bool is_part = result == BYTE_RANGES_OK;
    *range = is_part ? ranges.v[0] : (struct byte_ranges_range){0};
    set_status(r, is_part ? 206 : 416);
    return (is_part ? arena_printf(a->q->arena, &text, "bytes %zu-%zu/%zu", (size_t)range->offset,
                                   (size_t)(range->offset + range->length - 1), size)
                    : arena_printf(a->q->arena, &text, "bytes */%zu", size)) &&
           http_head_set(&r->headers, a->q->arena, STR("content-range"), text);
}

static bool respond(const struct access *a, struct script_http_cache_response *r)
{
    const struct cache_entry *k = &a->entry;
    const int64_t age = cache_entry_age(k, a->q->now_ns);
    struct byte_ranges_range range = {0, k->body_len};
    *r = (struct script_http_cache_response){
        .status = k->status, .reason = k->target, .headers = k->fields, .body = STR("")};
    if (!set_number(a, r, STR("age"), age > 0 ? (uint64_t)age : 0))
        return false;
    if (k->status == 200 && cache_response_satisfies(&a->q->headers, &k->fields)) {
        set_status(r, 304);
        return true;
    }
    return select_range(a, r, &range) && read_body(a, range, &r->body) &&
           (k->status == 204 || set_number(a, r, STR("content-length"), range.length));
}

static bool match(struct script_http_cache *script, const struct script_http_cache_request *q,
                  struct script_http_cache_response *ret)
{
    struct access a;
    const bool found = begin(script, q, &a) && read_entry(&a) &&
                       (a.entry.status != 0 || (add_variant(&a, &a.entry) && read_entry(&a))) &&
                       respond(&a, ret);
    count(&a, found ? PROXY_COUNTER_CACHE_API_HIT : PROXY_COUNTER_CACHE_API_MISS);
    buf_finish(&a.key);
    return found;
}

/* --- put --- */

/* Forward auth may admit a caller without naming it. */
static bool names_caller(const struct script_http_cache_request *q)
{
    if (q->caller.len == 0)
        return q->certificate.len > 0;
    json_t *caller = json_text_parse(q->caller, NULL);
    const bool has_name = json_text_member(caller, "name").len > 0;
    json_decref(caller);
    return has_name;
}

/* Returns true for a credential that no variant keeps apart (RFC 9111 section 3.5). For a caller,
 * which has entries of its own, the gateway sets such headers as Client-Cert itself. */
static bool has_credential(const struct script_http_cache_request *q, struct str vary)
{
    for (uint32_t i = 0; i < q->headers.n; i++) {
        const struct str name = q->headers.v[i].name;
        const bool is_personal =
            credential_name_matches(name) ||
            (front_proxy_classify(name) == FRONT_PROXY_USER && !names_caller(q));
        if (str_eq_nocase(name, STR("Authorization")) || (is_personal && !str_has_item(vary, name)))
            return true;
    }
    return q->is_personal && !names_caller(q);
}

/* Returns false if the response must not be stored, or is stale already. */
static bool make_entry(const struct script_http_cache_request *q,
                       const struct script_http_cache_response *r, struct cache_entry *ret)
{
    static const struct cache_rules no_defaults = {0};
    const struct cache_rules_response response = {
        .status = r->status,
        .fields = &r->headers,
        .now = q->now_s,
        .needs_permission = has_credential(q, http_head_value(&r->headers, STR("Vary"))),
    };
    *ret = (struct cache_entry){.status = r->status, .target = r->reason, .fields = r->headers};
    if (!cache_rules_is_storable(&no_defaults, &response, &ret->freshness))
        return false;
    ret->born_ns = (int64_t)q->now_ns - ret->freshness.age * NS_PER_S;
    return ret->freshness.age < ret->freshness.fresh;
}

static size_t body_max(struct script_http_cache *script, const struct script_http_cache_request *q,
                       const struct script_http_cache_response *head)
{
    struct access a;
    struct cache_entry k;
    const bool may_store = begin(script, q, &a) && make_entry(q, head, &k);
    buf_finish(&a.key);
    return may_store ? node_cache_item_max(a.memory) : 0;
}

/* A cache that stays locked counts as having evicted the entry. Returns false if it is too large. */
static bool store(const struct access *a, const struct cache_entry *k, struct str body,
                  uint64_t expires_ns)
{
    struct buf bytes;
    buf_init(&bytes, node_cache_item_max(a->memory));
    const bool fits =
        cache_entry_write(k, &bytes) && bytes.len <= HEAD_MAX && buf_add(&bytes, body) &&
        node_cache_set(a->memory, hash_of(a), buf_str(&a->key), buf_str(&bytes), expires_ns) !=
            NODE_CACHE_TOO_LARGE;
    buf_finish(&bytes);
    return fits;
}

/* Stores the Vary record, and extends the key. Other variants stay if they vary in the same way. */
static bool store_vary(struct access *a, struct str names, uint64_t expires_ns)
{
    struct cache_entry record = {.target = names, .body_id = cache_entry_make_body_id()};
    if (read_entry(a) && a->entry.status == 0 && str_eq_nocase(a->entry.target, names)) {
        record.body_id = a->entry.body_id;
        if (a->item.expires_ns >= expires_ns)
            return add_variant(a, &record);
    }
    return store(a, &record, STR(""), expires_ns) && add_variant(a, &record);
}

static bool store_response(struct access *a, const struct cache_entry *k, struct str body)
{
    struct str vary = http_head_value(&k->fields, STR("Vary"));
    const struct cache_control control = cache_control_parse(&k->fields);
    if (a->q->is_personal && !cache_rules_permits_sharing(&control) &&
        !arena_printf(a->q->arena, &vary, CALLER ",%.*s", STR_ARG(vary)))
        return false;
    const uint64_t expires_ns = (uint64_t)(k->born_ns + k->freshness.fresh * NS_PER_S);
    return (vary.len == 0 || store_vary(a, vary, expires_ns)) && store(a, k, body, expires_ns);
}

static enum script_http_cache_result put(struct script_http_cache *script,
                                         const struct script_http_cache_request *q,
                                         const struct script_http_cache_response *r)
{
    static const enum proxy_counter counters[] = {
        [SCRIPT_HTTP_CACHE_STORED] = PROXY_COUNTER_CACHE_API_STORED,
        [SCRIPT_HTTP_CACHE_UNCACHEABLE] = PROXY_COUNTER_CACHE_API_UNCACHEABLE,
        [SCRIPT_HTTP_CACHE_TOO_LARGE] = PROXY_COUNTER_CACHE_API_TOO_LARGE,
    };
    struct access a;
    struct cache_entry k;
    const bool has_key = begin(script, q, &a);
    enum script_http_cache_result result = SCRIPT_HTTP_CACHE_TOO_LARGE;
    if (!make_entry(q, r, &k))
        result = SCRIPT_HTTP_CACHE_UNCACHEABLE;
    else if (has_key && r->body_len == r->body.len && store_response(&a, &k, r->body))
        result = SCRIPT_HTTP_CACHE_STORED;
    count(&a, counters[result]);
    buf_finish(&a.key);
    return result;
}

/* --- delete --- */

static bool remove_url(struct script_http_cache *script, const struct script_http_cache_request *q)
{
    struct access a;
    const bool has_key = begin(script, q, &a);
    const bool is_fresh = has_key && read_entry(&a);
    const bool is_deleted =
        has_key && node_cache_delete(a.memory, hash_of(&a), buf_str(&a.key)) == NODE_CACHE_OK;
    buf_finish(&a.key);
    return is_fresh && is_deleted;
}

void cache_api_init(struct cache_api *c, struct node_segment *node, uint64_t *counts)
{
    *c = (struct cache_api){
        .script = {.match = match, .body_max = body_max, .put = put, .remove = remove_url},
        .node = node,
    };
    c->counts = counts;
}
