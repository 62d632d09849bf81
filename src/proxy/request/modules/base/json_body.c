#include "proxy/request/modules/base/json_body.h"

#include "core/codec/json/json_access.h"

/* Returns false if the header is absent, repeated or malformed. */
static bool find_media_type(const struct http_headers *headers, struct str *ret)
{
    size_t count = 0;
    for (uint32_t i = 0; i < headers->n; i++) {
        const struct http_header *h = &headers->v[i];
        if (!str_eq_nocase(h->name, STR("Content-Type")))
            continue;
        *ret = str_trim(str_slice(h->value, 0, str_index(h->value, ';', 0)));
        count++;
    }
    const size_t slash = str_index(*ret, '/', 0);
    return count == 1 && slash < ret->len && http_head_is_token(str_slice(*ret, 0, slash)) &&
           http_head_is_token(str_skip(*ret, slash + 1));
}

static bool is_json(struct str type)
{
    return str_eq_nocase(type, STR("application/json")) ||
           (str_starts_nocase(type, STR("application/")) && str_ends_nocase(type, STR("+json")));
}

static bool is_listed(struct str type, const json_t *ranges)
{
    json_each (item, ranges) {
        const struct str range = json_text_str(item);
        if (str_eq(range, STR("*/*")) || str_eq_nocase(type, range) ||
            (str_ends(range, STR("/*")) &&
             str_starts_nocase(type, str_slice(range, 0, range.len - 1))))
            return true;
    }
    return false;
}

bool json_body_may_be_json(const struct http_headers *headers)
{
    struct str type = {0};
    return !find_media_type(headers, &type) || is_json(type);
}

bool json_body_is_read(const struct http_headers *headers, int64_t length,
                       const json_t *other_types)
{
    struct str type = {0};
    if (length == 0 || !find_media_type(headers, &type) || is_json(type))
        return true;
    /* A wrong type is rejected, unless a body of unknown length turns out to be empty. */
    return length < 0 && !is_listed(type, other_types);
}
