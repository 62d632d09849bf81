#include "core/codec/http/grpc.h"

#include "core/base/container.h"
#include "core/codec/base64.h"
#include "core/codec/url.h"

enum { GROUP = 4, DIGITS_MAX = 8, TRAILERS_MAX = 65536 };

static const int64_t YEAR_NS = INT64_C(31536000000000000);

static const struct str types[] = {
    [GRPC_PLAIN] = {"application/grpc", 16},
    [GRPC_WEB] = {"application/grpc-web", 20},
    [GRPC_WEB_TEXT] = {"application/grpc-web-text", 25},
};

enum grpc_kind grpc_kind_of(struct str content_type, struct str *suffix)
{
    for (unsigned kind = GRPC_WEB_TEXT; kind > GRPC_NONE; kind--) { /* longest first */
        const struct str type = types[kind];
        if (!str_starts_nocase(content_type, type))
            continue;
        *suffix = str_skip(content_type, type.len);
        if (suffix->len == 0 || suffix->p[0] == '+' || suffix->p[0] == ';' || suffix->p[0] == ' ')
            return (enum grpc_kind)kind;
    }
    return GRPC_NONE;
}

struct str grpc_kind_content_type(enum grpc_kind kind)
{
    return types[kind];
}

bool grpc_timeout_parse(struct str text, int64_t *ret)
{
    static const struct {
        char unit;
        int64_t ns;
    } units[] = {{'H', INT64_C(3600000000000)},
                 {'M', INT64_C(60000000000)},
                 {'S', 1000000000},
                 {'m', 1000000},
                 {'u', 1000},
                 {'n', 1}};
    uint64_t n = 0;
    if (text.len < 2 || text.len > DIGITS_MAX + 1 ||
        !str_to_u64(str_slice(text, 0, text.len - 1), UINT32_MAX, &n))
        return false;
    for (size_t i = 0; i < ARRAY_LEN(units); i++) {
        if (units[i].unit != text.p[text.len - 1])
            continue;
        *ret = (int64_t)n < YEAR_NS / units[i].ns ? (int64_t)n * units[i].ns : YEAR_NS;
        return true;
    }
    return false;
}

unsigned grpc_status_from_http(uint16_t http)
{
    enum { UNKNOWN = 2, DENIED = 7, EXHAUSTED = 8, UNIMPLEMENTED = 12, INTERNAL, UNAVAILABLE };
    enum { UNAUTHENTICATED = 16 };
    switch (http) {
    case 400:
        return INTERNAL;
    case 401:
        return UNAUTHENTICATED;
    case 403:
        return DENIED;
    case 404:
    case 405:
        return UNIMPLEMENTED;
    case 413:
        return EXHAUSTED;
    case 429:
    case 502:
    case 503:
    case 504:
        return UNAVAILABLE;
    default:
        return UNKNOWN;
    }
}

bool grpc_message_write(struct buf *out, struct str text)
{
    static const struct url_class plain = {.first = ' ', .last = '~', .except = {['%'] = true}};
    return url_encode_as(out, text, &plain);
}

bool grpc_trailers_write(struct buf *out, const struct http_headers *trailers)
{
    struct buf block;
    bool ok = true;
    buf_init(&block, TRAILERS_MAX);
    for (uint32_t i = 0; trailers != NULL && i < trailers->n && ok; i++) {
        const struct http_header *f = &trailers->v[i];
        ok = buf_add(&block, f->name) && buf_add(&block, STR(":")) && buf_add(&block, f->value) &&
             buf_add(&block, STR("\r\n"));
    }
    const size_t n = block.len;
    const char head[] = {(char)0x80, 0, (char)(n >> 16), (char)(n >> 8), (char)n};
    ok = ok && buf_add(out, (struct str){head, sizeof(head)}) && buf_add(out, buf_str(&block));
    buf_finish(&block);
    return ok;
}

bool grpc_text_decode(struct grpc_text_decoder *t, struct str data, struct buf *out)
{
    size_t i = 0;
    /* Complete the group that the previous chunk started. */
    while (t->n > 0 && t->n < GROUP && i < data.len)
        t->left[t->n++] = data.p[i++];
    if (t->n == GROUP) {
        t->n = 0;
        if (!base64_decode(out, (struct str){t->left, GROUP}, NULL))
            return false;
    }
    /* Decode whole groups, in runs that end at each padded group. */
    while (data.len - i >= GROUP) {
        size_t end = i;
        do
            end += GROUP;
        while (data.len - end >= GROUP && data.p[end - 1] != '=');
        if (!base64_decode(out, str_slice(data, i, end), NULL))
            return false;
        i = end;
    }
    while (i < data.len)
        t->left[t->n++] = data.p[i++];
    return true;
}

bool grpc_text_is_complete(const struct grpc_text_decoder *t)
{
    return t->n == 0;
}
