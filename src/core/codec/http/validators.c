#include "core/codec/http/validators.h"

#include "core/base/container.h"
#include "core/codec/http/http_date.h"

/* Strips the weakness indicator from an entity tag. */
static struct str opaque(struct str tag)
{
    return str_starts(tag, STR("W/")) ? str_skip(tag, 2) : tag;
}

/* Entity tags may contain commas. */
bool validators_has_tag(struct str list, struct str tag, bool is_strong)
{
    const struct str wanted = is_strong ? tag : opaque(tag);
    if (str_eq(str_trim(list), STR("*")))
        return true;
    for (size_t from = str_index(list, '"', 0); from < list.len;) {
        const size_t to = str_index(list, '"', from + 1);
        if (to == list.len)
            return false;
        const bool is_weak = str_ends(str_slice(list, 0, from), STR("W/"));
        if (str_eq(str_slice(list, from, to + 1), wanted) && !(is_strong && is_weak))
            return true;
        from = str_index(list, '"', to + 1);
    }
    return false;
}

bool validators_is_unchanged_since(struct str since, const struct http_headers *fields)
{
    const struct str changed = http_head_value(fields, STR("Last-Modified"));
    int64_t since_s = 0;
    int64_t modified = 0;
    return http_date_parse(since, &since_s) &&
           http_date_parse(changed.len > 0 ? changed : http_head_value(fields, STR("Date")),
                           &modified) &&
           modified <= since_s;
}

bool validators_is_not_modified(struct str if_none_match, struct str if_modified_since,
                                const struct http_headers *fields)
{
    if (if_none_match.len == 0)
        return if_modified_since.len > 0 &&
               validators_is_unchanged_since(if_modified_since, fields);
    const struct str tag = http_head_value(fields, STR("ETag"));
    return tag.len > 0 && validators_has_tag(if_none_match, tag, false);
}

void validators_make_304(struct http_head *head)
{
    static const enum http_header_id content_headers[] = {HTTP_HEADER_CONTENT_TYPE,
                                                          HTTP_HEADER_CONTENT_ENCODING};
    head->status = 304;
    head->reason = http_head_reason(304);
    head->content_length = HTTP_LENGTH_UNKNOWN;
    head->no_body = true;
    for (size_t i = 0; i < ARRAY_LEN(content_headers); i++)
        (void)http_head_remove_id(&head->headers, content_headers[i]);
}
