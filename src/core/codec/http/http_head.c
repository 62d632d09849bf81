#include "core/codec/http/http_head.h"

#include <assert.h>
#include <string.h>

#include "core/base/container.h"
#include "core/codec/char_class.h"

enum { INITIAL_CAPACITY = 16, LONGEST_NAME = 19, NAMES_PER_LENGTH = 4 };

static const struct str names[HTTP_HEADER_COUNT] = {
#define X(name, text) [HTTP_HEADER_##name] = {text, sizeof(text) - 1},
    HTTP_HEADER_NAMES(X)
#undef X
};

/* Header ids by name length, so that a lookup compares few names. A name that is missing here fails
 * the unit test of http_head_header_id(). */
static const uint8_t ids_by_length[LONGEST_NAME + 1][NAMES_PER_LENGTH] = {
    [2] = {HTTP_HEADER_TE},
    [3] = {HTTP_HEADER_VIA},
    [4] = {HTTP_HEADER_HOST, HTTP_HEADER_DATE},
    [5] = {HTTP_HEADER_ALLOW},
    [6] = {HTTP_HEADER_COOKIE, HTTP_HEADER_SERVER, HTTP_HEADER_EXPECT},
    [7] = {HTTP_HEADER_UPGRADE, HTTP_HEADER_TRAILER},
    [8] = {HTTP_HEADER_LOCATION, HTTP_HEADER_CDN_LOOP},
    [9] = {HTTP_HEADER_X_REAL_IP, HTTP_HEADER_FORWARDED},
    [10] = {HTTP_HEADER_CONNECTION, HTTP_HEADER_USER_AGENT, HTTP_HEADER_SET_COOKIE,
            HTTP_HEADER_KEEP_ALIVE},
    [12] = {HTTP_HEADER_CONTENT_TYPE, HTTP_HEADER_X_REQUEST_ID},
    [13] = {HTTP_HEADER_AUTHORIZATION},
    [14] = {HTTP_HEADER_CONTENT_LENGTH},
    [15] = {HTTP_HEADER_ACCEPT_ENCODING, HTTP_HEADER_X_FORWARDED_FOR},
    [16] = {HTTP_HEADER_X_FORWARDED_HOST, HTTP_HEADER_PROXY_CONNECTION,
            HTTP_HEADER_CONTENT_ENCODING},
    [17] = {HTTP_HEADER_TRANSFER_ENCODING, HTTP_HEADER_X_FORWARDED_PROTO},
    [18] = {HTTP_HEADER_PROXY_AUTHENTICATE},
    [19] = {HTTP_HEADER_PROXY_AUTHORIZATION},
};

/* Compares two words case-insensitively. b contains only lower-case letters and "-". Letters have
 * bit 0x40 set, and bit 0x20 is their case. */
static bool words_equal_nocase(uint64_t a, uint64_t b)
{
    const uint64_t cases = (b >> 1) & 0x2020202020202020U;
    return ((a ^ b) & ~cases) == 0;
}

static uint64_t load32(const char *p)
{
    uint32_t n = 0;
    memcpy(&n, p, 4);
    return n;
}

static uint64_t load16(const char *p)
{
    uint16_t n = 0;
    memcpy(&n, p, 2);
    return n;
}

/* Compares in words, which may overlap. len is 2 to 24. */
static bool name_equals(const char *p, const char *expected, size_t len)
{
    if (len < 4)
        return words_equal_nocase(load16(p), load16(expected)) &&
               words_equal_nocase(load16(p + len - 2), load16(expected + len - 2));
    if (len < 8)
        return words_equal_nocase(load32(p), load32(expected)) &&
               words_equal_nocase(load32(p + len - 4), load32(expected + len - 4));
    return words_equal_nocase(char_class_load64(p), char_class_load64(expected)) &&
           words_equal_nocase(char_class_load64(p + len - 8),
                              char_class_load64(expected + len - 8)) &&
           (len <= 16 ||
            words_equal_nocase(char_class_load64(p + 8), char_class_load64(expected + 8)));
}

enum http_header_id http_head_header_id(struct str name)
{
    if (name.len < 2 || name.len > LONGEST_NAME)
        return HTTP_HEADER_OTHER;
    const uint8_t *ids = ids_by_length[name.len];
    const char first = (char)(name.p[0] | 0x20); /* rules out most candidates */
    for (size_t i = 0; i < NAMES_PER_LENGTH && ids[i] != HTTP_HEADER_OTHER; i++) {
        const char *expected = names[ids[i]].p;
        if (first == expected[0] && name_equals(name.p, expected, name.len))
            return (enum http_header_id)ids[i];
    }
    return HTTP_HEADER_OTHER;
}

struct str http_head_header_name(enum http_header_id id)
{
    assert(id > HTTP_HEADER_OTHER && id < HTTP_HEADER_COUNT);
    return names[id];
}

const struct http_header *http_head_find(const struct http_headers *headers, enum http_header_id id)
{
    for (uint32_t i = 0; i < headers->n; i++)
        if (headers->v[i].id == id)
            return &headers->v[i];
    return NULL;
}

static bool is_named(const struct http_header *f, struct str name, enum http_header_id id)
{
    return f->id == id && (id != HTTP_HEADER_OTHER || str_eq_nocase(f->name, name));
}

const struct http_header *http_head_find_name(const struct http_headers *headers, struct str name)
{
    enum http_header_id id = http_head_header_id(name);
    for (uint32_t i = 0; i < headers->n; i++)
        if (is_named(&headers->v[i], name, id))
            return &headers->v[i];
    return NULL;
}

struct str http_head_value(const struct http_headers *headers, struct str name)
{
    const struct http_header *h = http_head_find_name(headers, name);
    return h != NULL ? h->value : (struct str){0};
}

static bool grow(struct http_headers *headers, struct arena *a)
{
    assert(headers->cap <= UINT32_MAX / 2);
    uint32_t cap = headers->cap == 0 ? INITIAL_CAPACITY : headers->cap * 2;
    struct http_header *v = arena_alloc_uninit(a, cap * sizeof(*v));
    if (v == NULL)
        return false;
    if (headers->n > 0)
        memcpy(v, headers->v, headers->n * sizeof(*v));
    headers->v = v;
    headers->cap = cap;
    return true;
}

bool http_head_add(struct http_headers *headers, struct arena *a, struct str name, struct str value)
{
    if (headers->n == headers->cap && !grow(headers, a))
        return false;
    headers->v[headers->n++] =
        (struct http_header){.name = name, .value = value, .id = http_head_header_id(name)};
    return true;
}

static uint32_t remove_named(struct http_headers *headers, struct str name, enum http_header_id id)
{
    uint32_t kept = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        if (is_named(&headers->v[i], name, id))
            continue;
        if (kept != i)
            headers->v[kept] = headers->v[i];
        kept++;
    }
    uint32_t removed = headers->n - kept;
    headers->n = kept;
    return removed;
}

bool http_head_set(struct http_headers *headers, struct arena *a, struct str name, struct str value)
{
    if (headers->n == headers->cap && !grow(headers, a))
        return false;
    const enum http_header_id id = http_head_header_id(name);
    (void)remove_named(headers, name, id);
    headers->v[headers->n++] = (struct http_header){.name = name, .value = value, .id = id};
    return true;
}

uint32_t http_head_remove(struct http_headers *headers, struct str name)
{
    return remove_named(headers, name, http_head_header_id(name));
}

uint32_t http_head_remove_id(struct http_headers *headers, enum http_header_id id)
{
    assert(id != HTTP_HEADER_OTHER);
    return remove_named(headers, (struct str){0}, id);
}

static void copy_str(char **to, struct str *s)
{
    if (s->p == NULL)
        return;
    memcpy(*to, s->p, s->len);
    s->p = *to;
    *to += s->len;
}

const struct http_header *http_head_find_equal(const struct http_headers *headers,
                                               const struct http_header *wanted)
{
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct http_header *f = &headers->v[i];
        if (f->id == wanted->id && str_eq(f->value, wanted->value) &&
            str_eq_nocase(f->name, wanted->name))
            return f;
    }
    return NULL;
}

bool http_head_copy_list(struct arena *a, const struct http_headers *from, struct http_headers *to)
{
    const size_t size = from->n * sizeof(*from->v);
    *to = (struct http_headers){.v = arena_alloc_uninit(a, size), .n = from->n, .cap = from->n};
    if (to->v != NULL && size > 0)
        memcpy(to->v, from->v, size);
    return to->v != NULL;
}

bool http_head_copy(struct arena *a, const struct http_head *head, struct http_head *ret)
{
    struct http_head copy = *head;
    struct str *const members[] = {&copy.method, &copy.scheme, &copy.authority, &copy.host,
                                   &copy.target, &copy.reason, &copy.upgrade};
    size_t bytes = 1;
    for (size_t i = 0; i < ARRAY_LEN(members); i++)
        bytes += members[i]->len;
    for (uint32_t i = 0; i < head->headers.n; i++)
        bytes += head->headers.v[i].name.len + head->headers.v[i].value.len;

    char *to = arena_alloc(a, bytes);
    if (to == NULL)
        return false;
    copy.headers.cap = copy.headers.n;
    copy.headers.v = NULL;
    if (copy.headers.n > 0) {
        copy.headers.v = arena_alloc(a, copy.headers.n * sizeof(*copy.headers.v));
        if (copy.headers.v == NULL)
            return false;
        memcpy(copy.headers.v, head->headers.v, copy.headers.n * sizeof(*copy.headers.v));
    }

    for (size_t i = 0; i < ARRAY_LEN(members); i++)
        copy_str(&to, members[i]);
    for (uint32_t i = 0; i < copy.headers.n; i++) {
        copy_str(&to, &copy.headers.v[i].name);
        copy_str(&to, &copy.headers.v[i].value);
    }
    *ret = copy;
    return true;
}

bool http_head_is_token(struct str s)
{
    return s.len > 0 && char_class_all(s.p, s.len, CHAR_CLASS_TOKEN);
}

static bool is_blank(char c)
{
    return c == ' ' || c == '\t';
}

bool http_head_is_value(struct str s)
{
    const bool is_trimmed = s.len == 0 || (!is_blank(s.p[0]) && !is_blank(s.p[s.len - 1]));
    return is_trimmed && char_class_all_value(s.p, s.len);
}

bool http_head_is_managed(enum http_header_id id, bool is_response)
{
    static const bool managed[HTTP_HEADER_COUNT] = {
        [HTTP_HEADER_CONNECTION] = true,
        [HTTP_HEADER_CONTENT_LENGTH] = true,
        [HTTP_HEADER_HOST] = true,
        [HTTP_HEADER_KEEP_ALIVE] = true,
        [HTTP_HEADER_PROXY_CONNECTION] = true,
        [HTTP_HEADER_TE] = true,
        [HTTP_HEADER_TRAILER] = true,
        [HTTP_HEADER_TRANSFER_ENCODING] = true,
        [HTTP_HEADER_UPGRADE] = true,
    };
    return managed[id] || (id == HTTP_HEADER_EXPECT && !is_response);
}

bool http_head_allowed_in_trailers(const struct http_header *f)
{
    static const bool dropped[HTTP_HEADER_COUNT] = {
        [HTTP_HEADER_AUTHORIZATION] = true,
        [HTTP_HEADER_CONNECTION] = true,
        [HTTP_HEADER_CONTENT_LENGTH] = true,
        [HTTP_HEADER_CONTENT_TYPE] = true,
        [HTTP_HEADER_COOKIE] = true,
        [HTTP_HEADER_EXPECT] = true,
        [HTTP_HEADER_HOST] = true,
        [HTTP_HEADER_KEEP_ALIVE] = true,
        [HTTP_HEADER_PROXY_AUTHENTICATE] = true,
        [HTTP_HEADER_PROXY_AUTHORIZATION] = true,
        [HTTP_HEADER_PROXY_CONNECTION] = true,
        [HTTP_HEADER_SET_COOKIE] = true,
        [HTTP_HEADER_TE] = true,
        [HTTP_HEADER_TRAILER] = true,
        [HTTP_HEADER_TRANSFER_ENCODING] = true,
        [HTTP_HEADER_UPGRADE] = true,
    };
    return !dropped[f->id] && !str_eq_nocase(f->name, STR("content-encoding")) &&
           !str_eq_nocase(f->name, STR("content-range"));
}

bool http_head_method_idempotent(struct str method)
{
    static const struct str idempotent[] = {
        {"GET", 3}, {"HEAD", 4}, {"PUT", 3}, {"DELETE", 6}, {"OPTIONS", 7}, {"TRACE", 5},
    };
    for (size_t i = 0; i < ARRAY_LEN(idempotent); i++)
        if (str_eq(method, idempotent[i]))
            return true;
    return false;
}

/* RFC 9110 section 15, RFC 6585, RFC 8297, RFC 8470, RFC 7725, RFC 4918. */
#define REASONS(X)                                                                                 \
    X(100, "Continue")                                                                             \
    X(101, "Switching Protocols")                                                                  \
    X(102, "Processing")                                                                           \
    X(103, "Early Hints")                                                                          \
    X(200, "OK")                                                                                   \
    X(201, "Created")                                                                              \
    X(202, "Accepted")                                                                             \
    X(203, "Non-Authoritative Information")                                                        \
    X(204, "No Content")                                                                           \
    X(205, "Reset Content")                                                                        \
    X(206, "Partial Content")                                                                      \
    X(207, "Multi-Status")                                                                         \
    X(208, "Already Reported")                                                                     \
    X(226, "IM Used")                                                                              \
    X(300, "Multiple Choices")                                                                     \
    X(301, "Moved Permanently")                                                                    \
    X(302, "Found")                                                                                \
    X(303, "See Other")                                                                            \
    X(304, "Not Modified")                                                                         \
    X(305, "Use Proxy")                                                                            \
    X(307, "Temporary Redirect")                                                                   \
    X(308, "Permanent Redirect")                                                                   \
    X(400, "Bad Request")                                                                          \
    X(401, "Unauthorized")                                                                         \
    X(402, "Payment Required")                                                                     \
    X(403, "Forbidden")                                                                            \
    X(404, "Not Found")                                                                            \
    X(405, "Method Not Allowed")                                                                   \
    X(406, "Not Acceptable")                                                                       \
    X(407, "Proxy Authentication Required")                                                        \
    X(408, "Request Timeout")                                                                      \
    X(409, "Conflict")                                                                             \
    X(410, "Gone")                                                                                 \
    X(411, "Length Required")                                                                      \
    X(412, "Precondition Failed")                                                                  \
    X(413, "Content Too Large")                                                                    \
    X(414, "URI Too Long")                                                                         \
    X(415, "Unsupported Media Type")                                                               \
    X(416, "Range Not Satisfiable")                                                                \
    X(417, "Expectation Failed")                                                                   \
    X(421, "Misdirected Request")                                                                  \
    X(422, "Unprocessable Content")                                                                \
    X(423, "Locked")                                                                               \
    X(424, "Failed Dependency")                                                                    \
    X(425, "Too Early")                                                                            \
    X(426, "Upgrade Required")                                                                     \
    X(428, "Precondition Required")                                                                \
    X(429, "Too Many Requests")                                                                    \
    X(431, "Request Header Fields Too Large")                                                      \
    X(451, "Unavailable For Legal Reasons")                                                        \
    X(500, "Internal Server Error")                                                                \
    X(501, "Not Implemented")                                                                      \
    X(502, "Bad Gateway")                                                                          \
    X(503, "Service Unavailable")                                                                  \
    X(504, "Gateway Timeout")                                                                      \
    X(505, "HTTP Version Not Supported")                                                           \
    X(506, "Variant Also Negotiates")                                                              \
    X(507, "Insufficient Storage")                                                                 \
    X(508, "Loop Detected")                                                                        \
    X(511, "Network Authentication Required")

struct str http_head_method_kind(struct str method)
{
    if (str_eq(method, STR("HEAD")))
        return STR("HEAD");
    return str_eq(method, STR("CONNECT")) ? STR("CONNECT") : STR("GET");
}

bool http_head_is_bodiless(struct str method, uint16_t status)
{
    return status == 204 || status == 304 || str_eq(method, STR("HEAD"));
}

bool http_head_opens_tunnel(struct str method, uint16_t status)
{
    return status == 101 || (status / 100 == 2 && str_eq(method, STR("CONNECT")));
}

struct str http_head_reason(uint16_t status)
{
    static const struct str reasons[] = {
#define X(code, text) [code] = {text, sizeof(text) - 1},
        REASONS(X)
#undef X
    };
    if (status >= ARRAY_LEN(reasons) || reasons[status].p == NULL)
        return STR("");
    return reasons[status];
}
