#include "core/codec/http/http2_head.h"

#include <assert.h>
#include <string.h>

#include "core/codec/char_class.h"
#include "core/codec/url.h"

/* Bytes per header beyond its name and value: ": " and CR LF. */
enum { HEADER_OVERHEAD = 4 };

static void begin(struct http2_head *h, const struct http1_limits *limits, struct arena *a)
{
    *h = (struct http2_head){.limits = limits, .arena = a, .max = limits->head_max};
    h->head.version = HTTP_2;
    h->head.content_length = HTTP_LENGTH_UNKNOWN;
}

void http2_head_begin_request(struct http2_head *h, const struct http1_limits *limits,
                              struct arena *a)
{
    begin(h, limits, a);
    h->is_request = true;
}

void http2_head_begin_response(struct http2_head *h, const struct http1_limits *limits,
                               struct arena *a)
{
    begin(h, limits, a);
}

void http2_head_begin_trailers(struct http2_head *h, const struct http1_limits *limits,
                               struct arena *a)
{
    begin(h, limits, a);
    h->max = limits->trailer_max;
    h->is_trailers = true;
}

/* Returns the member that stores a request pseudo-header, or NULL for an unknown name. */
static struct str *pseudo_header_slot(struct http2_head *h, struct str name)
{
    if (str_eq(name, STR(":path")))
        return &h->head.target;
    if (str_eq(name, STR(":method")))
        return &h->head.method;
    if (str_eq(name, STR(":scheme")))
        return &h->head.scheme;
    if (str_eq(name, STR(":authority")))
        return &h->head.authority;
    return str_eq(name, STR(":protocol")) ? &h->protocol : NULL;
}

static const struct http1_error *add_status(struct http2_head *h, struct str value)
{
    uint64_t status = 0;
    if (value.len != 3 || !str_to_u64(value, 999, &status) || status < 100)
        return &http1_error_bad_status_line;
    h->head.status = (uint16_t)status;
    return NULL;
}

/* Scheme and authority are validated when the head is complete. */
static const struct http1_error *add_pseudo(struct http2_head *h, struct str name, struct str value)
{
    if (!h->is_request && !h->is_trailers)
        return add_status(h, value);
    struct str *slot = h->is_request && h->count == 0 ? pseudo_header_slot(h, name) : NULL;
    if (slot == NULL || slot->p != NULL || value.len == 0) {
        h->is_malformed = true;
        return &http1_error_bad_field_name;
    }
    if (!arena_copy(h->arena, value, slot))
        return &http1_error_head_too_large;
    if (slot == &h->head.method)
        return http_head_is_token(value) ? NULL : &http1_error_bad_method;
    if (slot == &h->protocol)
        return http_head_is_value(value) ? NULL : &http1_error_bad_field_value;
    if (slot != &h->head.target)
        return NULL;
    if (value.len > h->limits->line_max)
        return &http1_error_line_too_long;
    return char_class_all(value.p, value.len, CHAR_CLASS_TARGET) ? NULL : &http1_error_bad_target;
}

/* RFC 9113 sections 8.2.1 and 8.2.2. */
static bool is_forbidden(enum http_header_id id, struct str name, struct str value)
{
    bool has_upper = false;
    for (size_t i = 0; i < name.len; i++)
        has_upper |= name.p[i] >= 'A' && name.p[i] <= 'Z';
    return has_upper || id == HTTP_HEADER_CONNECTION || id == HTTP_HEADER_KEEP_ALIVE ||
           id == HTTP_HEADER_PROXY_CONNECTION || id == HTTP_HEADER_TRANSFER_ENCODING ||
           id == HTTP_HEADER_UPGRADE ||
           (id == HTTP_HEADER_TE && !str_eq_nocase(value, STR("trailers")));
}

static const struct http1_error *read_length(struct http2_head *h, struct str value)
{
    uint64_t length = 0;
    if (h->has_length || !str_to_u64(value, INT64_MAX, &length)) {
        h->is_malformed = true;
        return h->has_length ? &http1_error_several_content_lengths
                             : &http1_error_bad_content_length;
    }
    h->has_length = true;
    h->head.content_length = (int64_t)length;
    return NULL;
}

/* Extracts the same hop-by-hop and framing headers as the HTTP/1 parser. */
static const struct http1_error *extract_header(struct http2_head *h, enum http_header_id id,
                                                struct str value, bool *keep)
{
    *keep = false;
    switch ((int)id) {
    case HTTP_HEADER_CONTENT_LENGTH:
        return read_length(h, value);
    case HTTP_HEADER_HOST:
        if (h->host.p != NULL && h->is_request)
            return &http1_error_several_hosts;
        h->host = value;
        return NULL;
    case HTTP_HEADER_TE:
        h->head.te_trailers = h->is_request;
        return NULL;
    case HTTP_HEADER_EXPECT:
        h->expects = true;
        return h->is_request && !str_eq_nocase(value, STR("100-continue")) ? &http1_error_bad_expect
                                                                           : NULL;
    case HTTP_HEADER_TRAILER:
        h->head.has_trailers = h->is_request;
        return NULL;
    case HTTP_HEADER_CONNECTION:
    case HTTP_HEADER_KEEP_ALIVE:
    case HTTP_HEADER_PROXY_CONNECTION:
    case HTTP_HEADER_TRANSFER_ENCODING:
    case HTTP_HEADER_UPGRADE:
        return NULL;
    case HTTP_HEADER_PROXY_AUTHORIZATION:
        *keep = !h->is_request;
        return NULL;
    case HTTP_HEADER_PROXY_AUTHENTICATE:
        *keep = h->is_request;
        return NULL;
    default:
        *keep = true;
        return NULL;
    }
}

/* The value of f is in the arena already. */
static bool store(struct http2_head *h, struct http_header f)
{
    struct http_headers *list = &h->head.headers;
    if (f.id != HTTP_HEADER_OTHER)
        f.name = http_head_header_name(f.id);
    else if (!arena_copy(h->arena, f.name, &f.name))
        return false;
    if (list->n == list->cap)
        return http_head_add(list, h->arena, f.name, f.value);
    list->v[list->n++] = f;
    return true;
}

static const struct http1_error *add_header(struct http2_head *h, struct str name, struct str value)
{
    if (name.len > 0 && name.p[0] == ':')
        return add_pseudo(h, name, value);
    const enum http_header_id id = http_head_header_id(name);
    bool keep = false;
    struct str text;
    /* RFC 9113 section 8.2.1 forbids whitespace around a value, but real peers send it. */
    bool is_valid = http_head_is_value(value);
    if (!is_valid) {
        value = str_trim(value);
        is_valid = http_head_is_value(value);
    }
    h->is_malformed = h->is_malformed || is_forbidden(id, name, value);
    if (!is_valid)
        return &http1_error_bad_field_value;
    if (!arena_copy(h->arena, value, &text))
        return &http1_error_head_too_large;
    h->count += id != HTTP_HEADER_COOKIE || !h->has_cookie;
    h->has_cookie = h->has_cookie || id == HTTP_HEADER_COOKIE;
    if (h->count > h->limits->headers_max)
        return &http1_error_too_many_fields;
    if (id == HTTP_HEADER_OTHER && !http_head_is_token(name))
        return &http1_error_bad_field_name;
    const struct http1_error *error = NULL;
    if (h->is_trailers)
        keep = http_head_allowed_in_trailers(&(struct http_header){name, text, id});
    else
        error = extract_header(h, id, text, &keep);
    if (error != NULL || !keep)
        return error;
    return store(h, (struct http_header){name, text, id}) ? NULL : &http1_error_head_too_large;
}

void http2_head_add(struct http2_head *h, struct str name, struct str value)
{
    h->size += name.len + value.len + HEADER_OVERHEAD;
    if (h->error != NULL)
        return;
    h->error = h->size > h->max ? &http1_error_head_too_large : add_header(h, name, value);
}

/* Joins Cookie crumbs into one header (RFC 9113 section 8.2.3). */
static const struct http1_error *join_cookies(struct http2_head *h)
{
    struct http_headers *headers = &h->head.headers;
    size_t len = 0;
    uint32_t n = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        if (headers->v[i].id != HTTP_HEADER_COOKIE)
            continue;
        len += headers->v[i].value.len + 2;
        n++;
    }
    if (n < 2)
        return NULL;
    char *text = arena_alloc(h->arena, len);
    if (text == NULL)
        return &http1_error_head_too_large;
    size_t at = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct str value = headers->v[i].value;
        if (headers->v[i].id != HTTP_HEADER_COOKIE)
            continue;
        if (at > 0) {
            memcpy(text + at, "; ", 2);
            at += 2;
        }
        if (value.len > 0)
            memcpy(text + at, value.p, value.len);
        at += value.len;
    }
    return http_head_set(headers, h->arena, STR("cookie"), (struct str){text, at})
               ? NULL
               : &http1_error_head_too_large;
}

/* If both Host and :authority are present, they must be equal (RFC 9113 section 8.3.1). */
static const struct http1_error *resolve_authority(struct http2_head *h)
{
    struct http_head *head = &h->head;
    uint16_t port = 0;
    if (head->authority.p == NULL)
        head->authority = h->host;
    else if (h->host.p != NULL && !str_eq_nocase(h->host, head->authority))
        return &http1_error_bad_host;
    if (head->authority.len > 0 && !url_split_authority(head->authority, &head->host, &port))
        return &http1_error_bad_host;
    if (!str_eq(head->method, STR("CONNECT")) || h->protocol.p != NULL)
        return NULL;
    head->target = head->authority;
    return port != 0 ? NULL : &http1_error_bad_target;
}

static const struct http1_error *check_target(struct http2_head *h)
{
    struct http_head *head = &h->head;
    if (str_eq(head->method, STR("CONNECT")) && h->protocol.p == NULL)
        return NULL;
    if (str_eq_nocase(head->scheme, STR("http")))
        head->scheme = STR("http");
    else if (str_eq_nocase(head->scheme, STR("https")))
        head->scheme = STR("https");
    else
        return &http1_error_bad_target;
    if (head->target.len > 0 && head->target.p[0] == '/')
        return NULL;
    const bool is_asterisk_form =
        str_eq(head->target, STR("*")) && str_eq(head->method, STR("OPTIONS"));
    return is_asterisk_form ? NULL : &http1_error_bad_target;
}

/* Checks for required and forbidden parts (RFC 9113 sections 8.3.1 and 8.5, RFC 8441 section 4). */
static bool is_well_formed(const struct http2_head *h, bool end_stream)
{
    const struct http_head *head = &h->head;
    const bool has_target = head->scheme.p != NULL && head->target.p != NULL;
    if (!str_eq(head->method, STR("CONNECT"))) {
        return head->method.p != NULL && has_target && h->protocol.p == NULL &&
               (head->authority.p != NULL || h->host.len > 0) &&
               !(end_stream && head->content_length > 0);
    }
    return head->authority.p != NULL &&
           (h->protocol.p != NULL ? has_target : head->scheme.p == NULL && head->target.p == NULL);
}

void http2_head_end_request(struct http2_head *h, bool end_stream)
{
    struct http_head *head = &h->head;
    if (h->error == NULL && !is_well_formed(h, end_stream))
        h->is_malformed = true;
    if (h->error == NULL)
        h->error = resolve_authority(h);
    if (h->error == NULL)
        h->error = check_target(h);
    if (h->error == NULL && h->has_cookie)
        h->error = join_cookies(h);
    if (h->protocol.p != NULL) {
        head->method = STR("GET");
        head->upgrade = h->protocol;
    }
    head->no_body = end_stream || h->protocol.p != NULL;
    head->has_length = head->content_length != HTTP_LENGTH_UNKNOWN;
    head->has_expect = h->expects;
    if (head->no_body)
        head->content_length = 0;
    head->expect_continue = h->expects && !head->no_body;
}

void http2_head_end_response(struct http2_head *h, bool end_stream, struct str request_method)
{
    struct http_head *head = &h->head;
    const bool interim = head->status < 200;
    if (h->error == NULL && (head->status == 101 || (interim && end_stream)))
        h->error = head->status == 101 ? &http1_error_bad_switch : &http1_error_unexpected_framing;
    head->no_body = end_stream || interim || http_head_is_bodiless(request_method, head->status);
    head->ends_message = head->no_body;
    if (interim || head->status == 204)
        head->content_length = 0;
}
