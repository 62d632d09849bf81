#include "proxy/policies/cache/cache_response.h"

#include <inttypes.h>

#include "core/base/container.h"
#include "core/base/now.h"
#include "core/codec/http/http_date.h"
#include "core/codec/http/validators.h"
#include "proxy/policies/cache/cache_body.h"
#include "proxy/policies/cache/cache_state.h"
#include "proxy/request/downstream/proxy_response.h"
#include "proxy/request/forward/proxy_attempt.h"
#include "proxy/request/modules/base/module_conditions.h"
#include "proxy/request/modules/steps/module_response.h"
#include "proxy/request/proxy_error.h"

/* --- conditional requests --- */

bool cache_response_is_not_modified(const struct proxy_request *r,
                                    const struct http_headers *fields)
{
    const struct cache_request *c = cache_state_of(r);
    return validators_is_not_modified(c->if_none_match, c->if_modified_since, fields);
}

bool cache_response_satisfies(const struct http_headers *request, const struct http_headers *fields)
{
    return validators_is_not_modified(http_head_value(request, STR("If-None-Match")),
                                      http_head_value(request, STR("If-Modified-Since")), fields);
}

bool cache_response_is_expected(const struct proxy_request *r)
{
    const struct cache_request *c = cache_state_of(r);
    const struct http_headers *fields = &c->entry.fields;
    if (c->if_match.len > 0)
        return validators_has_tag(c->if_match, http_head_value(fields, STR("ETag")), true);
    return c->if_unmodified_since.len == 0 ||
           validators_is_unchanged_since(c->if_unmodified_since, fields);
}

/* --- range requests --- */

struct range {
    uint64_t from;
    uint64_t to; /* exclusive */
};

enum range_kind { RANGE_NONE, RANGE_SATISFIABLE, RANGE_UNSATISFIABLE };

/* Parses "bytes=0-9", "bytes=10-" or "bytes=-5". Multiple ranges get the full response (RFC 9110
 * section 14.2). */
static enum range_kind read_range(struct str text, uint64_t size, struct range *ret)
{
    uint64_t first = 0;
    uint64_t last = 0;
    if (!str_starts_nocase(text, STR("bytes=")))
        return RANGE_NONE;
    text = str_trim(str_skip(text, 6));
    const size_t dash = str_index(text, '-', 0);
    if (dash == text.len)
        return RANGE_NONE;
    const struct str begin = str_slice(text, 0, dash);
    const struct str end = str_skip(text, dash + 1);
    if (end.len > 0 && !str_to_u64(end, INT64_MAX, &last))
        return RANGE_NONE;
    if (begin.len == 0) {
        if (end.len == 0)
            return RANGE_NONE;
        *ret = (struct range){last < size ? size - last : 0, size};
        return last > 0 && size > 0 ? RANGE_SATISFIABLE : RANGE_UNSATISFIABLE;
    }
    if (!str_to_u64(begin, INT64_MAX, &first) || (end.len > 0 && last < first))
        return RANGE_NONE;
    *ret = (struct range){first, end.len > 0 && last < size ? last + 1 : size};
    return first < size ? RANGE_SATISFIABLE : RANGE_UNSATISFIABLE;
}

/* Evaluates If-Range (RFC 9110 section 13.1.5). */
static bool if_range_matches(const struct cache_request *c, const struct http_headers *fields)
{
    const struct str tag = http_head_value(fields, STR("ETag"));
    if (c->if_range.len == 0)
        return true;
    if (c->if_range.p[0] == '"')
        return str_eq(c->if_range, tag);
    return str_eq(c->if_range, http_head_value(fields, STR("Last-Modified")));
}

/* Sets *ret to the bytes of the body that the request asks for. */
static enum range_kind select_range(const struct proxy_request *r, struct range *ret)
{
    const struct cache_request *c = cache_state_of(r);
    const struct cache_entry *k = &c->entry;
    enum range_kind kind = RANGE_NONE;
    if (c->range.len > 0 && k->status == 200 && str_eq(r->method, STR("GET")) &&
        if_range_matches(c, &k->fields) &&
        !module_conditions_ignores_range(r, c->range,
                                         http_head_value(&k->fields, STR("Content-Type"))))
        kind = read_range(c->range, k->body_len, ret);
    if (kind != RANGE_SATISFIABLE)
        *ret = (struct range){0, kind == RANGE_NONE ? k->body_len : 0};
    return kind;
}

/* Turns the response into a 206 or 416. Returns false at the arena's limit. */
static bool apply_range(struct proxy_request *r, enum range_kind kind, struct range range)
{
    const size_t size = cache_state_of(r)->entry.body_len;
    struct http_head *head = &r->response.head;
    struct arena *a = &r->down->arena;
    struct str text = {0};
    const bool is_written = kind == RANGE_UNSATISFIABLE
                                ? arena_printf(a, &text, "bytes */%zu", size)
                                : arena_printf(a, &text, "bytes %" PRIu64 "-%" PRIu64 "/%zu",
                                               range.from, range.to - 1, size);
    head->status = kind == RANGE_UNSATISFIABLE ? 416 : 206;
    head->reason = http_head_reason(head->status);
    head->content_length = (int64_t)(range.to - range.from);
    return is_written && http_head_add(&head->headers, a, STR("Content-Range"), text);
}

/* The response to a request: a 304, a range or the whole body. */
struct selection {
    bool is_not_modified;
    enum range_kind kind;
    struct range range; /* the bytes to send */
};

static struct selection select_response(const struct proxy_request *r)
{
    const struct cache_entry *k = &cache_state_of(r)->entry;
    struct selection s = {
        .is_not_modified = k->status == 200 && cache_response_is_not_modified(r, &k->fields),
        .kind = RANGE_NONE,
    };
    if (!s.is_not_modified && !http_head_is_bodiless(r->method, k->status))
        s.kind = select_range(r, &s.range);
    return s;
}

bool cache_response_load(struct proxy_request *r)
{
    const struct range range = select_response(r).range;
    return cache_body_load(r, range.from, range.to);
}

/* --- the response --- */

bool cache_response_add_status(struct proxy_request *r, struct str status)
{
    struct http_headers *fields = &r->response.head.headers;
    fields->cap = fields->n; /* force a copy: the array may belong to the upstream exchange */
    return cache_state_of(r)->is_background ||
           http_head_add(fields, &r->down->arena, STR("Cache-Status"), status);
}

static bool add_cache_headers(struct proxy_request *r, int64_t age)
{
    const struct cache_request *c = cache_state_of(r);
    const struct http_head *upstream_head = r->attempt.head;
    struct arena *a = &r->down->arena;
    struct str text = {0};
    struct str result = {0};
    const long long ttl = (long long)(c->entry.freshness.fresh - age);
    const char *outcome = r->attempt.started ? "fwd=stale" : "hit";
    char status[32] = "";
    if (r->attempt.started && upstream_head != NULL)
        (void)snprintf(status, sizeof(status), "; fwd-status=%u", (unsigned)upstream_head->status);
    return arena_printf(a, &text, "%lld", (long long)age) &&
           http_head_set(&r->response.head.headers, a, STR("Age"), text) &&
           arena_printf(a, &result, "dgate; %s%s; ttl=%lld", outcome, status, ttl) &&
           cache_response_add_status(r, result);
}

/* Modules see the upstream details of the original response. */
static bool describe_upstream(struct proxy_request *r)
{
    const struct cache_entry *k = &cache_state_of(r)->entry;
    struct proxy_attempt *a = &r->attempt;
    struct arena *memory = &r->down->arena;
    struct str url = {0};
    struct err e;
    if (!arena_copy(memory, k->upstream, &url) || !arena_copy(memory, k->target, &a->target) ||
        upstream_url_parse_endpoint(memory, url, &a->module_url, &e) != ERR_OK)
        return false;
    a->url = &a->module_url;
    return true;
}

enum proxy_action cache_response_send(struct proxy_request *r)
{
    struct cache_request *c = cache_state_of(r);
    struct proxy_response *y = &r->response;
    const struct selection s = select_response(r);
    const size_t offset = c->entry.body_offset;
    const struct str body =
        s.range.from < s.range.to
            ? str_slice(c->entry.body, s.range.from - offset, s.range.to - offset)
            : STR("");
    const uint16_t status = c->entry.status;
    y->head = (struct http_head){
        .status = status,
        .reason = http_head_reason(status),
        .version = HTTP_1_1,
        .headers = c->entry.fields,
        .content_length = (int64_t)c->entry.body_len,
        .no_body = http_head_is_bodiless(r->method, status),
    };
    if (!add_cache_headers(r, cache_entry_age(&c->entry, now_mono_ns())))
        return proxy_error_out_of_memory(r);
    if (s.is_not_modified)
        validators_make_304(&y->head);
    else if (s.kind != RANGE_NONE && !apply_range(r, s.kind, s.range))
        return proxy_error_out_of_memory(r);
    proxy_attempt_cancel(r);
    r->attempt.failed = false;
    r->attempt.trailers = NULL;
    y->body = body;
    if (!module_response_is_awaited(r)) {
        y->file = c->copy != NULL ? c->copy->file : NULL;
        y->variants = s.kind == RANGE_NONE && body.len > 0 ? &cache_body_variants : NULL;
    } else if (!describe_upstream(r)) {
        return proxy_error_out_of_memory(r);
    }
    return proxy_response_begin(r, PROXY_RESPONDER_UPSTREAM, PROXY_SOURCE_MEMORY);
}
