#include "proxy/policies/static/static_response.h"

#include <inttypes.h>

#include "core/base/container.h"
#include "core/base/hash.h"
#include "core/codec/http/byte_ranges.h"
#include "proxy/policies/static/static_conditions.h"
#include "proxy/policies/static/static_download.h"
#include "proxy/policies/static/static_types.h"
#include "proxy/request/downstream/proxy_response.h"
#include "proxy/request/modules/base/module_conditions.h"
#include "proxy/request/modules/steps/module_response.h"
#include "proxy/request/proxy_error.h"

enum {
    OWN_HEADERS_MAX = 12,
    /* A response lets others run after it has sent this much, or compressed one chunk. */
    TURN_BYTES = 512 * 1024,
};

/* --- the head --- */

/* Skips an empty value. */
static void add(struct http_headers *list, struct str name, struct str value,
                enum http_header_id id)
{
    assert(list->n < list->cap);
    if (value.len > 0)
        list->v[list->n++] = (struct http_header){name, value, id};
}

/* The headers of more replace those of the same names, and may repeat. */
static bool merge(struct http_headers *list, struct arena *a, const struct http_headers *more)
{
    for (uint32_t i = 0; i < more->n; i++) {
        if (!str_eq_nocase(more->v[i].name, STR("Vary")))
            (void)http_head_remove(list, more->v[i].name);
    }
    for (uint32_t i = 0; i < more->n; i++) {
        if (!http_head_add(list, a, more->v[i].name, more->v[i].value))
            return false;
    }
    return true;
}

/* The proxy adds the server's headers by itself only on routes with a service. */
static bool add_global_headers(struct proxy_request *r, struct http_headers *own)
{
    return r->service != NULL || merge(own, &r->down->arena, &r->proxy->global_headers);
}

static void describe_file(const struct static_response *s, uint16_t status,
                          struct http_headers *own)
{
    const struct static_config *c = s->config;
    const struct static_file *f = s->file;
    const bool is_page = s->is_fallback || static_types_is_html(f->type);
    if (status < 400) {
        add(own, STR("ETag"), str_of(f->etag), HTTP_HEADER_OTHER);
        add(own, STR("Last-Modified"), str_of(f->last_modified), HTTP_HEADER_OTHER);
    }
    if (f->encoding != NULL)
        add(own, STR("Content-Encoding"), str_of(f->encoding->name), HTTP_HEADER_CONTENT_ENCODING);
    else if (status == 200)
        add(own, STR("Accept-Ranges"), STR("bytes"), HTTP_HEADER_OTHER);
    add(own, STR("Cache-Control"), is_page ? c->html_cache_control : c->cache_control,
        HTTP_HEADER_OTHER);
    if (c->encodings.v[0] != NULL)
        add(own, STR("Vary"), STR("Accept-Encoding"), HTTP_HEADER_OTHER);
    if (s->varies_by_accept)
        add(own, STR("Vary"), STR("Accept"), HTTP_HEADER_OTHER);
}

static struct str type_of(const struct static_response *s)
{
    return s->upstream_type.len > 0 ? s->upstream_type : s->file->type;
}

static bool content_range(struct arena *a, const struct byte_ranges_range *range, uint64_t size,
                          struct str *ret)
{
    return arena_printf(a, ret, "bytes %" PRIu64 "-%" PRIu64 "/%" PRIu64, range->offset,
                        range->offset + range->length - 1, size);
}

/* Builds a multipart/byteranges body (RFC 9110 section 14.6). Sets *type. */
static bool plan_multipart(struct arena *a, struct static_response *s,
                           const struct byte_ranges *ranges, struct str *type)
{
    const uint64_t boundary = hash_make_seed();
    s->parts = arena_alloc(a, (ranges->n + 1) * sizeof(*s->parts));
    if (s->parts == NULL)
        return false;
    s->part_count = ranges->n + 1;
    for (size_t i = 0; i < ranges->n; i++) {
        struct static_response_part *part = &s->parts[i];
        struct str range;
        part->offset = ranges->v[i].offset;
        part->length = ranges->v[i].length;
        if (!content_range(a, &ranges->v[i], s->file->size, &range) ||
            !arena_printf(a, &part->text,
                          "\r\n--%016" PRIx64
                          "\r\nContent-Type: %.*s\r\nContent-Range: %.*s\r\n\r\n",
                          boundary, STR_ARG(type_of(s)), STR_ARG(range)))
            return false;
    }
    return arena_printf(a, &s->parts[ranges->n].text, "\r\n--%016" PRIx64 "--\r\n", boundary) &&
           arena_printf(a, type, "multipart/byteranges; boundary=%016" PRIx64, boundary);
}

/* Sets the parts of the body, and adds the headers that describe them. */
static bool plan_body(struct arena *a, struct static_response *s, const struct byte_ranges *ranges,
                      struct http_headers *own)
{
    struct str type = type_of(s);
    struct str range = {0};
    s->whole = (struct static_response_part){.length = s->file->size};
    s->parts = &s->whole;
    s->part_count = 1;
    if (ranges->n == 1) {
        s->whole.offset = ranges->v[0].offset;
        s->whole.length = ranges->v[0].length;
    }
    if ((ranges->n == 1 && !content_range(a, &ranges->v[0], s->file->size, &range)) ||
        (ranges->n > 1 && !plan_multipart(a, s, ranges, &type)))
        return false;
    add(own, STR("Content-Type"), type, HTTP_HEADER_CONTENT_TYPE);
    add(own, STR("Content-Range"), range, HTTP_HEADER_OTHER);
    return true;
}

static enum proxy_action send_parts(struct proxy_request *r, struct static_response *s);

static enum proxy_action on_send(struct proxy_request *r, struct proxy_file_source *source)
{
    return static_response_send(r, container_of(source, struct static_response, source));
}

static enum proxy_action on_read(struct proxy_request *r, struct proxy_file_source *source,
                                 struct proxy_filter *reader)
{
    struct static_response *s = container_of(source, struct static_response, source);
    s->reader = reader;
    return send_parts(r, s);
}

static enum proxy_action send_head(struct proxy_request *r, struct static_response *s,
                                   uint16_t status, const struct byte_ranges *ranges)
{
    struct http_header space[OWN_HEADERS_MAX];
    struct http_headers own = {.v = space, .cap = OWN_HEADERS_MAX};
    struct http_head *head = &r->response.head;
    *head = (struct http_head){
        .status = status,
        .reason = http_head_reason(status),
        .version = HTTP_1_1,
        .no_body = http_head_is_bodiless(r->down->request->method, status),
    };
    if (!plan_body(&r->down->arena, s, ranges, &own))
        return proxy_error_out_of_memory(r);
    for (size_t i = 0; i < s->part_count; i++)
        head->content_length += (int64_t)(s->parts[i].text.len + s->parts[i].length);
    if (head->no_body)
        s->part_count = 0;
    if (s->file->fd >= 0 && !static_download_init(s, &r->down->arena))
        return proxy_error_out_of_memory(r);
    describe_file(s, status, &own);
    if (s->upstream_headers != NULL && !merge(&own, &r->down->arena, s->upstream_headers))
        return proxy_error_out_of_memory(r);
    if (!add_global_headers(r, &own))
        return proxy_error_out_of_memory(r);
    head->headers = own;
    if (module_response_is_awaited(r)) {
        s->source = (struct proxy_file_source){on_send, on_read};
        r->response.file_source = &s->source;
    }
    return proxy_response_begin(r, PROXY_RESPONDER_GATEWAY, PROXY_SOURCE_FILE);
}

enum proxy_action static_response_begin(struct proxy_request *r, struct static_response *s)
{
    const struct http_head *request = r->down->request;
    struct byte_ranges ranges;
    struct str range;
    ranges.n = 0;
    if (s->is_fallback && s->config->fallback_status != 200)
        return send_head(r, s, s->config->fallback_status, &ranges);
    /* The conditions of other methods are about the upstream's resource. */
    if (s->upstream_headers != NULL && !str_eq(request->method, STR("GET")) &&
        !str_eq(request->method, STR("HEAD")))
        return send_head(r, s, 200, &ranges);
    switch (static_conditions_check(static_response_request(r), s->file, &range)) {
    case STATIC_CONDITIONS_FAILED:
        return proxy_error_reject(r, PROXY_CODE_PRECONDITION_FAILED,
                                  "the file does not match the precondition", (struct str){0});
    case STATIC_CONDITIONS_NOT_MODIFIED:
        return send_head(r, s, 304, &ranges);
    case STATIC_CONDITIONS_SEND:
        break;
    }
    const bool has_range = range.len > 0 && str_eq(request->method, STR("GET")) &&
                           !module_conditions_ignores_range(r, range, type_of(s));
    const enum byte_ranges_result result =
        has_range ? byte_ranges_parse(range, s->file->size, &ranges) : BYTE_RANGES_IGNORED;
    if (result == BYTE_RANGES_UNSATISFIABLE) {
        return proxy_error_reject(r, PROXY_CODE_RANGE_NOT_SATISFIABLE,
                                  "the range is outside the file", (struct str){0});
    }
    if (result == BYTE_RANGES_IGNORED)
        ranges.n = 0;
    return send_head(r, s, ranges.n > 0 ? 206 : 200, &ranges);
}

enum proxy_action static_response_redirect(struct proxy_request *r, uint16_t status,
                                           struct str path, const char *suffix)
{
    struct arena *a = &r->down->arena;
    const struct str target = r->down->request->target;
    const struct str query = str_skip(target, str_index(target, '?', 0));
    struct http_headers own = {0};
    struct str location;
    /* A client would take what follows "//" for a host. */
    const char *guard = str_starts(path, STR("//")) ? "/." : "";
    if (!arena_printf(a, &location, "%s%.*s%s%.*s", guard, (int)path.len, path.p, suffix,
                      (int)query.len, query.p) ||
        !http_head_add(&own, a, STR("Location"), location) || !add_global_headers(r, &own))
        return proxy_error_out_of_memory(r);
    return proxy_response_from_gateway(r, status, &own, (struct str){0});
}

/* --- the body --- */

void static_response_await_disk(struct proxy_request *r)
{
    if (r->proxy->options.request_timeout_ms > 0)
        proxy_request_timer_set(r, r->proxy->options.request_timeout_ms);
}

/* Returns PROXY_SUSPEND if the rest of the part must wait for the client, the disk or the next turn. */
static enum proxy_action send_part(struct proxy_request *r, struct static_response *s,
                                   uint64_t *sent)
{
    struct static_response_part *part = s->parts;
    struct proxy_filter *sink = static_response_sink(r, s);
    enum proxy_action action = PROXY_NEXT;
    if (part->text.len > 0)
        proxy_policy_write(r, sink, part->text);
    part->text.len = 0;
    while (action == PROXY_NEXT && part->length > 0) {
        const size_t space = s->reader != NULL ? r->attempt.credit : exchange_send_space(r->down);
        const uint64_t from = part->offset;
        if (space == 0)
            return PROXY_SUSPEND;
        if (*sent >= (sink != NULL ? STATIC_JOB_CHUNK : TURN_BYTES)) {
            loop_schedule(r->proxy->loop, &r->wake);
            return PROXY_SUSPEND;
        }
        if (s->download != NULL) {
            action = static_download_step(r, s);
        } else {
            const size_t n = part->length < space ? (size_t)part->length : space;
            proxy_policy_write(r, sink, (struct str){s->file->data + from, n});
            static_response_advance(part, n);
        }
        *sent += part->offset - from;
    }
    return action;
}

static enum proxy_action send_parts(struct proxy_request *r, struct static_response *s)
{
    enum proxy_action action = s->download != NULL ? static_download_resume(r, s) : PROXY_NEXT;
    if (action != PROXY_NEXT)
        return action;
    for (uint64_t sent = 0; s->part_count > 0; s->part_count--, s->parts++) {
        action = send_part(r, s, &sent);
        if (action != PROXY_NEXT)
            return action;
    }
    return PROXY_NEXT;
}

enum proxy_action static_response_send(struct proxy_request *r, struct static_response *s)
{
    const enum proxy_action action = send_parts(r, s);
    if (action != PROXY_NEXT)
        return action;
    proxy_policy_send_end(r, NULL);
    return proxy_request_jump(r, PROXY_CLOSED);
}
